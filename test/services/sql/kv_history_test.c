/* Recorded histories of keys and values, held against what a register may do, while the
 * leader dies and members are cut off. Versions follow the log: the writes in their order
 * are the only candidate for a serial order, and it must agree with real time. */
#include <stdio.h>
#include <stdlib.h>

#include "fixture.h"

#include "command/change.h"
#include "frame/request.h"
#include "sample.h"

#define MEMBERS 3
#define KEYS    2
#define OPS     160

enum { GET, PUT, CAS };

struct record {
    int type;
    int key;
    int64_t value; /* written, or seen; a write's is its number, from 1 */
    dbr_time began;
    dbr_time ended; /* 0: nobody knows what became of it */
    struct dbr_moment version; /* given, or seen; zeroes: none */
    struct dbr_moment expected; /* CAS */
};

/* ---- The checker ------------------------------------------------------------------- */

static bool is_known(const struct record *r)
{
    return r->ended != 0;
}

static bool is_none(struct dbr_moment version)
{
    return version.index == 0;
}

static bool is_same(struct dbr_moment a, struct dbr_moment b)
{
    return dbr_moment_compare(a, b) == 0;
}

/* Whoever was there first has the lower version; of two that wrote, another one. */
static const char *check_time(const struct record *first, const struct record *then)
{
    int order = dbr_moment_compare(first->version, then->version);
    if (!is_known(first) || !is_known(then) || first->key != then->key ||
        first->ended >= then->began) {
        return NULL;
    }
    if (then->type == GET) {
        return order > 0 ? "a read misses what was there before it began" : NULL;
    }
    return order >= 0 ? "a write has no higher version than what was before it" : NULL;
}

/* What was read has been written, so and not later. */
static const char *check_origin(const struct record *all, int n,
                                const struct record *read)
{
    if (!is_known(read) || read->type != GET || is_none(read->version)) {
        return NULL;
    }
    for (int i = 0; i < n; i++) {
        const struct record *w = &all[i];
        if (w->type != GET && w->key == read->key && w->value == read->value) {
            return w->began > read->ended ? "a read sees the future"
                   : is_known(w) && !is_same(w->version, read->version)
                       ? "a value has another version than its write"
                       : NULL;
        }
    }
    return "a read sees what nobody has written";
}

/* Nothing came between the version that was expected and the one that was given. */
static const char *check_swap(const struct record *swap, const struct record *other)
{
    bool is_between = is_known(swap) && swap->type == CAS && other->key == swap->key &&
                      dbr_moment_compare(swap->expected, other->version) < 0 &&
                      dbr_moment_compare(other->version, swap->version) < 0;
    return is_between ? "a swap has overwritten what it did not expect" : NULL;
}

/* NULL: a register could have answered so. Swaps that failed are not among them. */
static const char *check(const struct record *all, int n)
{
    const char *wrong = NULL;
    for (int i = 0; i < n && wrong == NULL; i++) {
        wrong = check_origin(all, n, &all[i]);
        for (int k = 0; k < n && wrong == NULL; k++) {
            wrong = check_time(&all[i], &all[k]);
            wrong = wrong != NULL ? wrong : check_swap(&all[i], &all[k]);
        }
    }
    return wrong;
}

/* ---- Histories --------------------------------------------------------------------- */

static struct fixture f;
static struct sim_op *ops[OPS];
static struct record records[OPS];

static struct dbr_moment version_in(const debros_value *cell)
{
    struct dbr_moment version;
    assert_true(dbr_moment_read(&version, cell->as.bytes));
    return version;
}

/* Keeps it, or forgets a swap that found another version. */
static void note_answer(struct record *r, const struct sim_op *op)
{
    if (op->request.status != 0) {
        r->ended = 0;
        return;
    }
    const debros_result *rows = &op->request.sql->results[0];
    if (r->type == GET && rows->n_rows == 1) {
        memcpy(&r->value, rows->cells[1].as.bytes.data, sizeof(r->value));
        r->version = version_in(&rows->cells[2]);
    } else if (r->type != GET && rows->n_rows == 1) {
        r->version = version_in(&rows->cells[0]);
    } else if (r->type != GET) {
        r->ended = 0; /* refused, or sent again, and its version is not remembered */
    }
}

static void gather(void)
{
    for (int i = 0; i < OPS; i++) {
        if (ops[i] != NULL && ops[i]->done && records[i].ended == 0) {
            records[i].ended = f.world.now;
            note_answer(&records[i], ops[i]);
            sim_op_free(ops[i]);
            ops[i] = NULL;
        }
    }
}

static void begin(int i, struct dbr_rng *rng, enum debros_level level)
{
    static const char *const names[] = {DBR_COMMAND(DBR_CMD_KV_GET),
                                        DBR_COMMAND(DBR_CMD_KV_PUT),
                                        DBR_COMMAND(DBR_CMD_KV_CAS)};
    static char keys[OPS];
    static uint8_t versions[OPS][DBR_MOMENT_SIZE];
    struct record *r = &records[i];
    int node = (int)dbr_rng_below(rng, MEMBERS + 1);
    *r = (struct record){.type = (int)dbr_rng_below(rng, 3),
                         .key = (int)dbr_rng_below(rng, KEYS),
                         .value = i + 1,
                         .began = f.world.now};
    for (int k = i - 1; k >= 0 && r->type == CAS && is_none(r->expected); k--) {
        r->expected = records[k].key == r->key ? records[k].version : r->expected;
    }
    struct sim_op *op = sim_test_op(
        &f.world, node, r->type == GET ? DBR_REQUEST_QUERY : DBR_REQUEST_EXEC);
    if (f.world.nodes[node].core == NULL) {
        sim_op_free(op);
        return;
    }
    keys[i] = (char)('a' + r->key);
    op->params[0].type = op->params[1].type = op->params[2].type = DEBROS_BLOB;
    op->params[0].as.bytes = dbr_bytes(&keys[i], 1);
    op->params[1].as.bytes = dbr_bytes(&r->value, r->type == GET ? 0 : sizeof(r->value));
    op->params[2].as.bytes = dbr_moment_write(r->expected, versions[i]);
    op->statements[0] =
        (debros_statement){names[r->type], op->params, (size_t)r->type + 1};
    op->request.level = level;
    op->request.deadline = f.world.now + 3000;
    ops[i] = op;
    dbr_list_push_back(&f.world.nodes[node].ops, &op->link);
    dbr_core_request(f.world.nodes[node].core, &op->request, f.world.now);
    sim_drain(&f.world, node);
}

/* Partitions and deaths, each for a while, often of whoever leads. */
static void torment(int i, struct dbr_rng *rng)
{
    int leader = sim_leader(&f.world);
    int victim = leader >= 0 && dbr_rng_below(rng, 3) > 0
                     ? leader
                     : (int)dbr_rng_below(rng, MEMBERS);
    if (i % 40 == 10) {
        f.world.group[victim] = 1;
    } else if (i % 40 == 25) {
        memset(f.world.group, 0, sizeof(f.world.group));
    } else if (i % 40 == 30 && f.world.nodes[victim].core != NULL) {
        sim_crash_node(&f.world, victim, false);
        sim_restart_in(&f.world, victim, 1000);
    }
}

/* What the checker says of one seed. */
static const char *run(uint64_t seed, enum debros_level level)
{
    struct sim_config config = {
        .seed = seed, .n_nodes = MEMBERS, .read_lease = seed % 3 == 0};
    struct dbr_rng rng;
    dbr_rng_seed(&rng, seed);
    f.result = (struct sim_result){0};
    memset(records, 0, sizeof(records));
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    for (int i = 0; i < OPS; i++) {
        torment(i, &rng);
        begin(i, &rng, level);
        for (dbr_time end = f.world.now + dbr_rng_below(&rng, 120); f.world.now < end;) {
            sim_step_until(&f.world, f.world.now + 5);
            gather();
        }
    }
    sim_step_until(&f.world, f.world.now + 4000);
    gather();
    for (int i = 0; i < OPS; i++) {
        if (ops[i] != NULL) { /* its node died */
            sim_op_free(ops[i]);
            ops[i] = NULL;
        }
    }
    const char *wrong = check(records, OPS);
    assert_string_equal(f.result.why, "");
    sim_finish(&f.world);
    return wrong;
}

/* ---- Tests ------------------------------------------------------------------------- */

static void keys_are_linearizable(void **state)
{
    const char *more = getenv("DEBROS_KV_SEEDS");
    uint64_t first = test_first_seed();
    uint64_t count = more != NULL ? strtoull(more, NULL, 10) : 40 / test_stride(3);
    size_t n = 0;
    (void)state;
    for (uint64_t seed = first; seed < first + count; seed++) {
        const char *wrong = run(seed, DEBROS_LINEARIZABLE);
        if (wrong != NULL) {
            fail_msg("seed %llu: %s", (unsigned long long)seed, wrong);
        }
        for (int i = 0; i < OPS; i++) {
            n += is_known(&records[i]);
        }
    }
    assert_true(n > count * OPS / 3); /* else it says little */
}

/* Reads that ask nobody are stale, and some history shows it. */
static void stale_reads_are_found(void **state)
{
    bool is_found = false;
    (void)state;
    for (uint64_t seed = 1; seed <= 10 && !is_found; seed++) {
        is_found = run(seed, DEBROS_NONE) != NULL;
    }
    assert_true(is_found);
}

static struct dbr_moment at(uint64_t index)
{
    return (struct dbr_moment){.index = index};
}

static void planted_violations_are_found(void **state)
{
    (void)state;
    const struct record good[] = {{PUT, 0, 1, 1, 2, at(5), at(0)},
                                  {PUT, 0, 2, 3, 0, at(0), at(0)}, /* unknown, but */
                                  {GET, 0, 2, 5, 6, at(7), at(0)}, /* it happened */
                                  {CAS, 0, 4, 7, 8, at(9), at(7)},
                                  {GET, 0, 4, 9, 10, at(9), at(0)}};
    struct record bad[5];
    assert_null(check(good, 5));
    memcpy(bad, good, sizeof(good));
    bad[4].version = at(7); /* misses the swap */
    bad[4].value = 2;
    assert_non_null(check(bad, 5));
    memcpy(bad, good, sizeof(good));
    bad[2].value = 9; /* nobody's */
    assert_non_null(check(bad, 5));
    memcpy(bad, good, sizeof(good));
    bad[3].expected = at(5); /* overwrites the second */
    assert_non_null(check(bad, 5));
    memcpy(bad, good, sizeof(good));
    bad[0].version = at(8); /* out of order */
    assert_non_null(check(bad, 5));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(planted_violations_are_found),
        cmocka_unit_test(keys_are_linearizable),
        cmocka_unit_test(stale_reads_are_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

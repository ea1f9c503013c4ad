/* Commits overlap, and leaders end between an early answer and its commit. The callers
 * are on three nodes, so the next leader gets the lost commits in another order.
 *
 * A transaction reads a key, writes its number to a second one, and inserts a row. The
 * rows show the order of the commits. A single write only inserts. */
#include "base/check.h"
#include "lib/sample.h"
#include "sim/transactions.h"

#define VOTERS  3
#define CALLERS 3
#define WORKERS 6
#define KEYS    12
#define RECORDS 90
#define CUT_MS  350 /* a leader is without its followers before it ends */
#define LATE_MS 5000

enum step { BEGIN, READ, WRITE, NOTE, COMMIT };

struct record {
    int node;
    unsigned mode;
    bool is_single;
    bool rolls_back;
    int read_key, write_key;
    enum step step;
    bool has_read;
    int64_t seen;
    int64_t rowid;
    uint64_t began_at; /* the newest index that was acknowledged then */
    uint64_t read_at;  /* and that was committed, when the read had its answer */
    uint64_t index;    /* of its commit; 0: it has none */
};

static struct fixture f;
static struct record records[RECORDS + 1];
static struct sim_op *ops[WORKERS];
static uint64_t acknowledged;
static bool has_late_callers; /* they miss their place, so holders can conflict */
static size_t n_overlaps;     /* leaders that have lost several commits of holders */

static int pick(int n)
{
    return (int)dbr_rng_below(&f.world.load_rng, (uint64_t)n);
}

static uint64_t newest_committed(void)
{
    size_t i = f.world.n_entries - 1;
    while (f.world.entries[i].data.len == 0) {
        i--;
    }
    return i;
}

static struct sim_op *submit(int64_t id)
{
    static const char *const texts[] = {
        [READ] = "SELECT ifnull(max(v), 0) FROM r WHERE k = ?2",
        [WRITE] = "REPLACE INTO r VALUES (?2, ?1)",
        [NOTE] = "INSERT INTO t VALUES (?1) RETURNING rowid, ?2"};
    const struct record *r = &records[id];
    enum dbr_request_type end =
        r->rolls_back ? DBR_REQUEST_TX_ROLLBACK : DBR_REQUEST_TX_COMMIT;
    if (r->step == BEGIN || r->step == COMMIT) {
        return tx_start_call(&f, r->node, (debros_tx)id,
                             r->step == BEGIN ? DBR_REQUEST_TX_BEGIN : end,
                             r->step == BEGIN ? r->mode : 0);
    }
    struct sim_op *op =
        tx_op(&f, r->node, r->is_single ? 0 : (debros_tx)id, texts[r->step]);
    op->params[0] = dbr_sql_integer((uint64_t)id);
    op->params[1] =
        dbr_sql_integer((uint64_t)(r->step == READ ? r->read_key : r->write_key));
    op->statements[0].params = op->params;
    op->statements[0].n_params = 2;
    return tx_submit(&f, op, TX_TIMEOUT_MS);
}

static struct sim_op *start(int64_t id)
{
    struct record *r = &records[id];
    int kind = pick(10);
    *r = (struct record){.mode = kind == 0 ? 0 : DEBROS_TX_IMMEDIATE,
                         .is_single = kind == 1,
                         .rolls_back = kind == 2,
                         .step = kind == 1 ? NOTE : BEGIN,
                         .began_at = acknowledged};
    r->node = VOTERS + pick(CALLERS);
    r->read_key = pick(KEYS);
    r->write_key = pick(KEYS);
    return submit(id);
}

/* Returns the next call; NULL: the transaction has ended. */
static struct sim_op *go_on(struct sim_op *op)
{
    int64_t id = op->request.tx != 0 ? (int64_t)op->request.tx : op->params[0].as.integer;
    struct record *r = &records[id];
    bool may_conflict = has_late_callers || r->mode == 0;
    bool is_last = r->is_single || r->step == COMMIT;
    if (op->request.status != 0 &&
        !(op->request.status == DEBROS_ECONFLICT && may_conflict)) {
        fail_msg("seed %d, step %d: %s", (int)f.world.config.seed, r->step,
                 op->request.detail);
    }
    if (op->request.status == 0 && is_last && !r->rolls_back) {
        r->index = op->request.sql->index;
        acknowledged = r->index > acknowledged ? r->index : acknowledged;
    }
    int64_t result = tx_finish(&f, op);
    if (r->step == READ && result >= 0) {
        r->has_read = true;
        r->seen = result;
        r->read_at = newest_committed();
    }
    r->rowid = r->step == NOTE ? result : r->rowid;
    r->step += !is_last;
    return is_last || result < 0 ? NULL : submit(id);
}

static void cut_from_voters(int leader, bool is_cut)
{
    for (int i = 0; i < VOTERS; i++) {
        f.world.blocked[leader][i] = is_cut && i != leader;
    }
}

static void end_leader(int leader)
{
    size_t n = 0;
    for (int w = 0; w < WORKERS; w++) {
        n += ops[w] != NULL && ops[w]->request.type == DBR_REQUEST_TX_COMMIT &&
             records[ops[w]->request.tx].mode != 0;
    }
    n_overlaps += n > 1;
    sim_crash_node(&f.world, leader, true);
    for (struct sim_link *link = f.world.links; link != NULL; link = link->next) {
        if (link->node[0] == leader || link->node[1] == leader) {
            sim_cut(&f.world, link); /* or its entries would still arrive */
        }
    }
    cut_from_voters(leader, false);
    sim_restart_in(&f.world, leader, 3000);
    if (has_late_callers) {
        f.world.nodes[VOTERS + pick(CALLERS - 1)].paused_until = f.world.now + LATE_MS;
    }
}

static bool are_all_up(void)
{
    int i = 0;
    while (i < VOTERS && f.world.nodes[i].core != NULL) {
        i++;
    }
    return i == VOTERS;
}

static void run_load(void)
{
    int64_t last = 0;
    int64_t cut_from = 10;
    int doomed = -1;
    dbr_time end_at = 0;
    bool is_busy = true;
    for (int ms = 0; is_busy || doomed >= 0; ms++) {
        assert_true(ms < 600000);
        is_busy = false;
        for (int w = 0; w < WORKERS; w++) {
            ops[w] = ops[w] != NULL && ops[w]->done ? go_on(ops[w]) : ops[w];
            ops[w] = ops[w] == NULL && last < RECORDS ? start(++last) : ops[w];
            is_busy = is_busy || ops[w] != NULL;
        }
        int leader = sim_leader(&f.world);
        if (doomed < 0 && last >= cut_from && leader >= 0 && leader < VOTERS &&
            are_all_up()) {
            doomed = leader;
            end_at = f.world.now + CUT_MS - (dbr_time)pick(CUT_MS / 2);
            cut_from_voters(leader, true);
        } else if (doomed >= 0 && end_at <= f.world.now) {
            end_leader(doomed);
            doomed = -1;
            cut_from = last + 25;
        }
        tenant_wait(&f, 1);
    }
}

/* Also without a commit, it has seen a value that was committed at that time, and that
 * no acknowledged write had replaced at its start. */
static void check_read(const struct record *r)
{
    const struct record *writer = &records[r->seen];
    if (r->seen != 0) {
        assert_in_range(writer->index, 1, r->read_at);
    }
    for (const struct record *w = &records[1]; w <= &records[RECORDS]; w++) {
        assert_false(w->index != 0 && w->index <= r->began_at && !w->is_single &&
                     w->write_key == r->read_key && w->rowid > writer->rowid);
    }
}

static void check_history(const debros_result *rows)
{
    int64_t state[KEYS] = {0};
    size_t n_commits = 0;
    for (size_t i = 0; i < rows->n_rows; i++) {
        const struct record *r = &records[rows->cells[i].as.integer];
        assert_true(r->index > r->began_at);
        assert_int_equal(r->rowid, i + 1);
        if (!r->is_single) {
            assert_int_equal(r->seen, state[r->read_key]);
            state[r->write_key] = r - records;
        }
    }
    for (const struct record *r = &records[1]; r <= &records[RECORDS]; r++) {
        n_commits += r->index != 0;
        if (r->has_read) {
            check_read(r);
        }
    }
    assert_int_equal(rows->n_rows, n_commits);
}

static void run_seed(uint64_t seed)
{
    const struct sim_config config = {.seed = seed,
                                      .n_nodes = VOTERS + CALLERS - 1,
                                      .is_shipped = true,
                                      .read_lease = (seed + has_late_callers) % 2 == 0,
                                      .verbose = getenv("SIM_VERBOSE") != NULL};
    acknowledged = 0;
    f.result = (struct sim_result){0};
    f.client = config.n_nodes;
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    tenant_wait(&f, 3000);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop"), 0);
    assert_int_equal(tx_run(&f, 0, 0, "CREATE TABLE t(id)"), 0);
    assert_int_equal(tx_run(&f, 0, 0, "CREATE TABLE r(k INTEGER PRIMARY KEY, v)"), 0);
    run_load();
    tenant_wait(&f, LATE_MS);
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_QUERY, "shop");
    op->statements[0].sql = "SELECT id FROM t ORDER BY rowid";
    assert_int_equal(sim_test_run(&f.world, op, 20000), 0);
    check_history(op->request.sql->results);
    sim_op_free(op);
    fixture_down(&f);
}

static void run_seeds(void)
{
    const char *seeds = getenv("DEBROS_TX_SEEDS");
    uint64_t count = seeds != NULL ? strtoull(seeds, NULL, 10) : test_is_brief() ? 1 : 12;
    n_overlaps = 0;
    memset(ops, 0, sizeof(ops));
    for (uint64_t i = 0; i < count; i++) {
        run_seed(test_first_seed() + i);
    }
    assert_true(n_overlaps > 0);
}

static void holders_that_return_in_time_have_no_conflict(void **state)
{
    (void)state;
    has_late_callers = false;
    run_seeds();
}

static void histories_are_serializable_if_commits_come_late(void **state)
{
    (void)state;
    has_late_callers = true;
    run_seeds();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(holders_that_return_in_time_have_no_conflict),
        cmocka_unit_test(histories_are_serializable_if_commits_come_late),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* `cluster recover` from a copy of the founder's folder, which was made at any moment
 * while the cluster grew. The other members then join with their newer groups. */
#include "shop.h"

#include "seeds.h"
#include "sim/disaster.h"

#define MEMBERS   3
#define LOST_ROWS 10 /* which only the other members have */
#define NEW_ROWS  3

static struct sim_world *const w = &f.world;
static struct dbr_rng dice;

static uint64_t below(uint64_t n)
{
    return dbr_rng_below(&dice, n);
}

/* Returns the index of the last one. */
static uint64_t insert(int node, int rows)
{
    uint64_t index = 0;
    for (int i = 0; i < rows; i++) {
        struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_EXEC, "shop");
        op->statements[0].sql = INSERT;
        assert_int_equal(sim_test_run(w, op, 20000), 0);
        index = op->request.sql->index;
        sim_op_free(op);
    }
    return index;
}

static void found(uint64_t seed)
{
    const struct sim_config config = {.seed = seed,
                                      .n_nodes = MEMBERS,
                                      .n_late = MEMBERS - 1,
                                      .verbose = getenv("SIM_VERBOSE") != NULL};
    f = (struct fixture){.client = MEMBERS};
    dbr_rng_seed(&dice, seed);
    sim_init(w, &config, &f.result);
    sim_bring_up(w);
    groups_pass(&f, 2000);
    assert_int_equal(create_in(0, "shop", DEBROS_NEW_GROUP), 0);
    assert_int_equal(shop_exec(0, "CREATE TABLE t(id)"), 0);
}

static void join(int node)
{
    struct sim_op *op = fixture_ask(&f, 0, DBR_REQUEST_INVITE, NULL, 10000);
    assert_int_equal(op->request.status, 0);
    free(w->nodes[node].invite);
    w->nodes[node].invite = strdup(op->request.text);
    sim_op_free(op);
    sim_start_node(w, node);
}

/* It changes with each entry of the founder's two logs. */
static uint64_t progress(void)
{
    struct dbr_consensus_status home;
    struct dbr_consensus_status shop;
    dbr_group_raft_status(groups_at(&f, 0, 0), &home);
    dbr_group_raft_status(groups_at(&f, 0, 1), &shop);
    return home.last_index + shop.last_index;
}

/* Returns a copy from after one of these entries. */
static struct sim_disk *grow(void)
{
    struct sim_disk *copy = sim_disk_clone(w->nodes[0].disk, 1);
    uint64_t seen = progress();
    uint64_t n_copies = 1;
    for (int i = 1; i < f.client; i++) {
        join(i);
    }
    for (int ms = 0; ms < 8000; ms += 5) {
        if (seen != progress() && below(++n_copies) == 0) {
            sim_disk_destroy(copy);
            copy = sim_disk_clone(w->nodes[0].disk, 1);
        }
        seen = progress();
        groups_pass(&f, 5);
    }
    sim_settle(w, 60000);
    return copy;
}

/* The others get higher terms, and more rows. */
static uint64_t go_on_without_the_founder(void)
{
    sim_crash_node(w, 0, false);
    for (uint64_t n = below(4); n > 0; n--) {
        groups_pass(&f, 3000);
        int node = groups_leader(&f, 1) == 1 ? 1 : 2;
        sim_crash_node(w, node, false);
        sim_start_node(w, node);
    }
    groups_pass(&f, 3000);
    return insert(1, LOST_ROWS);
}

/* The second recovery must not forget what the first one has given up. */
static void recover_from(struct sim_disk *copy, bool is_alone)
{
    sim_disk_destroy(w->nodes[0].disk);
    w->nodes[0].disk = copy;
    for (int i = 0; i < w->n_nodes; i++) {
        sim_turn_off(w, i);
    }
    if (below(3) == 0) {
        assert_int_equal(sim_recover(w, 0, 0, below(2) == 0), 0);
    }
    assert_int_equal(sim_recover(w, 0, 0, is_alone), 0);
    sim_turn_on(w, 0);
    groups_pass(&f, 8000);
}

/* A member that is cut off at once does not hear that its replica has ended. */
static void let_the_others_return(bool are_cut_off)
{
    for (int i = 1; i < f.client; i++) {
        sim_rejoin(w, i, 0);
        for (int ms = 0; ms < 5000 && groups_at(&f, i, 1) == NULL; ms++) {
            groups_pass(&f, 1);
        }
        w->group[i] = are_cut_off;
        groups_pass(&f, below(2) * below(3000));
    }
    groups_pass(&f, are_cut_off ? 10000 : 0);
    memset(w->group, 0, sizeof(w->group));
}

static void expect_only(int64_t expected)
{
    for (int step = 0; step < 20; step++) {
        groups_pass(&f, 500);
        for (int i = 0; i < f.client; i++) {
            int64_t rows = sim_is_usable(w, i) ? shop_rows(i, DEBROS_LINEARIZABLE) : -1;
            assert_int_equal(rows < 0 ? expected : rows, expected);
        }
    }
    sim_settle(w, 120000);
    for (int i = 0; i < f.client; i++) {
        assert_int_equal(shop_rows(i, DEBROS_LINEARIZABLE), expected);
    }
}

/* A group that answers has decided for the copy. One that waits loses nothing. */
static void run_seed(uint64_t seed)
{
    bool is_alone = seed % 2 == 0;
    found(seed);
    struct sim_disk *copy = grow();
    uint64_t last = go_on_without_the_founder();
    recover_from(copy, is_alone);
    bool answers = shop_rows(0, DEBROS_LINEARIZABLE) == 0;
    assert_true(answers || !is_alone);
    if (answers) {
        assert_true(insert(0, NEW_ROWS) > last);
    }
    let_the_others_return(below(3) == 0);
    expect_only(answers ? NEW_ROWS : LOST_ROWS);
    fixture_down(&f);
}

static void all_members_go_on_with_one_history(void **state)
{
    (void)state;
    seeds_run(run_seed, 12);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_members_go_on_with_one_history),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* `cluster recover` from an old copy of a folder. It was made at any moment while a group
 * got its voters. The other members then join with their newer replicas, or the copy
 * joins one of them. */
#include "shop.h"

#include "sample.h"
#include "seeds.h"
#include "sim/disaster.h"

#define MEMBERS   3
#define LOST_ROWS 10 /* which only the other members have */
#define NEW_ROWS  3

enum flag { NO_FLAG, ALONE, OLD_COPY }; /* of the command */

static struct sim_world *const w = &f.world;
static struct dbr_rng dice;
static int copied; /* the node */

static uint64_t below(uint64_t n)
{
    return dbr_rng_below(&dice, n);
}

static int other(int i)
{
    return (copied + i) % MEMBERS;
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

static void join_all(void)
{
    for (int i = 1; i < MEMBERS; i++) {
        join(i);
    }
}

/* It changes with each entry of the two logs. */
static uint64_t progress(void)
{
    struct dbr_consensus_status status;
    uint64_t sum = 0;
    DBR_FOREACH_GROUP(group, w->nodes[copied].core)
    {
        dbr_group_raft_status(group, &status);
        sum += status.last_index;
    }
    return sum;
}

/* Returns a copy from after one of the next entries. */
static struct sim_disk *copy_meanwhile(void)
{
    struct sim_disk *copy = NULL;
    uint64_t seen = 0;
    uint64_t n_copies = 0;
    for (int ms = 0; ms < 8000; ms += 5) {
        if (seen != progress() && below(++n_copies) == 0) {
            sim_disk_destroy(copy);
            copy = sim_disk_clone(w->nodes[copied].disk, 1);
        }
        seen = progress();
        groups_pass(&f, 5);
    }
    return copy;
}

static struct sim_disk *copy_while_members_join(void)
{
    assert_int_equal(create_in(0, "shop", DEBROS_NEW_GROUP), 0);
    assert_int_equal(shop_exec(0, "CREATE TABLE t(id)"), 0);
    join_all();
    copied = 0;
    return copy_meanwhile();
}

static struct sim_disk *copy_while_the_only_member_founds_it(void)
{
    copied = 0;
    struct sim_op *op = begin(create_op(0, "shop", DEBROS_NEW_GROUP), 8000);
    struct sim_disk *copy = copy_meanwhile();
    assert_true(op->done && op->request.status == 0);
    sim_op_free(op);
    assert_int_equal(shop_exec(0, "CREATE TABLE t(id)"), 0);
    join_all();
    return copy;
}

static struct sim_disk *copy_while_the_group_begins(void)
{
    join_all();
    groups_pass(&f, 8000);
    copied = 1 + (int)below(2); /* one of them founds it */
    struct sim_op *op = begin(create_op(0, "shop", DEBROS_NEW_GROUP), 8000);
    struct sim_disk *copy = copy_meanwhile();
    assert_true(op->done && op->request.status == 0);
    sim_op_free(op);
    assert_int_equal(shop_exec(0, "CREATE TABLE t(id)"), 0);
    return copy;
}

/* The others get higher terms, and more rows. */
static uint64_t go_on_without_it(void)
{
    sim_settle(w, 60000);
    sim_crash_node(w, copied, false);
    for (uint64_t n = below(4); n > 0; n--) {
        groups_pass(&f, 3000);
        int node = groups_leader(&f, 1) == other(1) ? other(1) : other(2);
        sim_crash_node(w, node, false);
        sim_start_node(w, node);
    }
    groups_pass(&f, 3000);
    return insert(other(1), LOST_ROWS);
}

static void lose_all_but(struct sim_disk *copy)
{
    sim_disk_destroy(w->nodes[copied].disk);
    w->nodes[copied].disk = copy;
    for (int i = 0; i < w->n_nodes; i++) {
        sim_turn_off(w, i);
    }
}

/* The second recovery must not forget what the first one has given up. */
static void recover_the_copy(enum flag flag)
{
    if (flag == OLD_COPY) {
        assert_int_equal(sim_recover_old_copy(w, copied), 0);
    } else {
        if (below(3) == 0) {
            assert_int_equal(sim_recover(w, copied, 0, below(2) == 0), 0);
        }
        assert_int_equal(sim_recover(w, copied, 0, flag == ALONE), 0);
    }
    sim_turn_on(w, copied);
    groups_pass(&f, 8000);
}

/* A member that is cut off at once does not hear that its replica has ended. */
static void let_the_others_return(bool are_cut_off)
{
    for (int i = 1; i < MEMBERS; i++) {
        sim_rejoin(w, other(i), copied);
        for (int ms = 0; ms < 5000 && groups_at(&f, other(i), 1) == NULL; ms++) {
            groups_pass(&f, 1);
        }
        w->group[other(i)] = are_cut_off;
        groups_pass(&f, below(2) * below(3000));
    }
    groups_pass(&f, are_cut_off ? 10000 : 0);
    memset(w->group, 0, sizeof(w->group));
}

static void expect_only(int64_t expected)
{
    for (int step = 0; step < 20; step++) {
        groups_pass(&f, 500);
        for (int i = 0; i < MEMBERS; i++) {
            int64_t rows = sim_is_usable(w, i) ? shop_rows(i, DEBROS_LINEARIZABLE) : -1;
            assert_int_equal(rows < 0 ? expected : rows, expected);
        }
    }
    sim_settle(w, 120000);
    for (int i = 0; i < MEMBERS; i++) {
        assert_int_equal(shop_rows(i, DEBROS_LINEARIZABLE), expected);
    }
}

static struct sim_disk *found_and_copy(uint64_t seed)
{
    found(seed);
    return below(4) == 0   ? copy_while_the_only_member_founds_it()
           : below(2) == 0 ? copy_while_the_group_begins()
                           : copy_while_members_join();
}

/* A copy can be from before the table, or before the namespace. */
static bool goes_on_with_the_copy(uint64_t last)
{
    struct sim_op *op = tenant_op(&f, copied, DBR_REQUEST_EXEC, "shop");
    op->statements[0].sql = "CREATE TABLE IF NOT EXISTS t(id)";
    bool answers = sim_test_run(w, op, 10000) == 0;
    sim_op_free(op);
    assert_true(!answers || insert(copied, NEW_ROWS) > last);
    return answers;
}

/* A group that answers has decided for the copy. One that waits loses nothing. */
static void recover_from_the_copy(uint64_t seed)
{
    enum flag flag = (enum flag)(seed % 3);
    struct sim_disk *copy = found_and_copy(seed);
    uint64_t last = go_on_without_it();
    lose_all_but(copy);
    recover_the_copy(flag);
    bool answers = goes_on_with_the_copy(last);
    assert_true(!answers || flag != OLD_COPY);
    let_the_others_return(below(3) == 0);
    expect_only(answers ? NEW_ROWS : LOST_ROWS);
    fixture_down(&f);
}

/* The operator may have tried the copy first. */
static void recover_from_a_newer_folder(uint64_t seed)
{
    struct sim_disk *copy = found_and_copy(seed);
    (void)go_on_without_it();
    lose_all_but(copy);
    if (seed % 3 != 0) {
        assert_int_equal(sim_recover(w, copied, 0, false), 0);
    }
    if (seed % 3 == 2) {
        sim_turn_on(w, copied);
        groups_pass(&f, 8000);
        sim_turn_off(w, copied);
    }
    assert_int_equal(sim_recover(w, other(1), 0, false), 0);
    sim_turn_on(w, other(1));
    groups_pass(&f, 8000);
    int first = below(2) == 0 ? copied : other(2);
    sim_rejoin(w, first, other(1));
    groups_pass(&f, below(2) * below(8000));
    sim_rejoin(w, first == copied ? other(2) : copied, other(1));
    expect_only(LOST_ROWS);
    fixture_down(&f);
}

/* The operator tries the copy last, so its recovery has the higher numbers. It joins when
 * the group is open again. */
static void try_the_copy_last(uint64_t seed)
{
    uint8_t cluster_id[sizeof(w->cluster_id)];
    struct sim_disk *copy = found_and_copy(seed);
    (void)go_on_without_it();
    lose_all_but(copy);
    assert_int_equal(sim_recover(w, other(1), 0, false), 0);
    memcpy(cluster_id, w->cluster_id, sizeof(cluster_id));
    groups_pass(&f, below(2) * 60000);
    recover_the_copy(NO_FLAG);
    sim_turn_off(w, copied);
    memcpy(w->cluster_id, cluster_id, sizeof(cluster_id));
    sim_turn_on(w, other(1));
    groups_pass(&f, 8000);
    sim_rejoin(w, other(2), other(1));
    groups_pass(&f, 8000);
    sim_rejoin(w, copied, other(1));
    expect_only(LOST_ROWS);
    fixture_down(&f);
}

/* The leader of group 0 hangs just when the copy has joined. The copy then leads its
 * group for long. The late answer of the check must still stop it. */
static void let_the_check_be_late(uint64_t seed)
{
    struct sim_disk *copy = found_and_copy(seed);
    (void)go_on_without_it();
    lose_all_but(copy);
    assert_int_equal(sim_recover(w, other(1), 0, false), 0);
    sim_turn_on(w, other(1));
    groups_pass(&f, 8000);
    sim_rejoin(w, other(2), other(1));
    groups_pass(&f, 8000);
    sim_rejoin(w, copied, other(1));
    for (int ms = 0; ms < 5000 && groups_at(&f, copied, 1) == NULL; ms++) {
        groups_pass(&f, 1);
    }
    groups_pass(&f, 4 + below(3));
    w->nodes[other(1)].paused_until = w->now + 9700;
    groups_pass(&f, 20000); /* while group 0 is silent, the copy answers */
    sim_settle(w, 120000);
    expect_only(LOST_ROWS);
    fixture_down(&f);
}

static void all_members_go_on_with_one_history(void **state)
{
    (void)state;
    seeds_run(recover_from_the_copy, 20);
}

static void a_copy_that_joins_does_not_lead(void **state)
{
    (void)state;
    seeds_run(recover_from_a_newer_folder, 6);
    seeds_run(try_the_copy_last, 6);
}

static void a_late_check_still_stops_a_copy(void **state)
{
    (void)state;
    seeds_run(let_the_check_be_late, 6);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_members_go_on_with_one_history),
        TEST_SOAK(cmocka_unit_test(a_copy_that_joins_does_not_lead)),
        TEST_SOAK(cmocka_unit_test(a_late_check_still_stops_a_copy)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

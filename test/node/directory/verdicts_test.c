/* Seeded faults of members, disks and links, and the health of each member against the
 * truth: a member that cannot write to a group must be unhealthy. */
#include "shop.h"

#include <stdio.h>

#include "group/quorum.h"
#include "sample.h"
#include "sim/groups_cluster.h"

#define NOTICED_MS (DBR_QUORUM_STUCK_MS + 4000) /* and an election, and some looks */
#define WRITE_MS   3000
#define LOOKS      5 /* by then, the connections over a cut link have ended */
#define SEEDS      64
#define GROUPS     2

enum fault { HANG, KILL, CUT, DISK_HANGS, SPLIT, N_FAULTS };

static int n_members;
static bool is_away[SIM_NODES_MAX];
static char story[400];

static void cut(int a, int b)
{
    f.world.blocked[a][b] = f.world.blocked[b][a] = a != b;
}

/* The members `first` to `last` reach only each other. */
static void split(int first, int last)
{
    for (int in = first; in <= last; in++) {
        for (int out = 0; out < n_members; out++) {
            if (out < first || out > last) {
                cut(in, out);
            }
        }
    }
}

static void hang_disk(int node)
{
    f.world.nodes[node].disk_hangs_until = f.world.now + 600000;
    f.world.nodes[node].group_hangs_until = f.world.now + 600000;
    f.world.nodes[node].hanging_group = 1;
}

static void add_fault(struct dbr_rng *rng)
{
    static const char *const names[] = {"hang", "kill", "cut", "disk", "split"};
    int a = (int)dbr_rng_below(rng, (uint64_t)n_members);
    int b = (int)dbr_rng_below(rng, (uint64_t)n_members);
    enum fault fault = (enum fault)dbr_rng_below(rng, N_FAULTS);
    size_t len = strlen(story);
    (void)snprintf(story + len, sizeof(story) - len, "; %s %d %d", names[fault], a, b);
    if (fault == HANG) {
        f.world.nodes[a].paused_until = f.world.now + 600000;
        f.world.nodes[a].not_before = f.world.nodes[a].paused_until;
    } else if (fault == KILL && !is_away[a]) {
        sim_crash_node(&f.world, a, false);
    } else if (fault == CUT) {
        cut(a, b);
    } else if (fault == DISK_HANGS) {
        hang_disk(a);
    } else if (fault == SPLIT) {
        split(a, b);
    }
    is_away[a] |= fault == HANG || fault == KILL;
}

static bool is_unhealthy(int node)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 5000);
    assert_int_equal(op->request.status, 0);
    bool is = op->request.health->state == DEBROS_UNHEALTHY;
    sim_op_free(op);
    return is;
}

static struct sim_op *begin_write(int node, int group)
{
    struct sim_op *op =
        tenant_op(&f, node, DBR_REQUEST_EXEC, group == 0 ? "default" : "shop");
    op->statements[0].sql = group == 0 ? "INSERT INTO u VALUES(1)" : INSERT;
    return begin(op, WRITE_MS);
}

/* The truth can change while a write waits. So a member may say it before or after. */
static void look(bool judges)
{
    bool is_excused[SIM_NODES_MAX] = {false};
    struct sim_op *writes[SIM_NODES_MAX * GROUPS] = {NULL};
    for (int i = 0; i < n_members; i++) {
        is_excused[i] = is_away[i] || (judges && is_unhealthy(i));
    }
    for (int i = 0; i < n_members * GROUPS; i++) {
        writes[i] = is_excused[i / GROUPS] ? NULL : begin_write(i / GROUPS, i % GROUPS);
    }
    groups_pass(&f, WRITE_MS + 100);
    for (int i = 0; i < n_members * GROUPS; i++) {
        if (writes[i] == NULL) {
            continue;
        }
        assert_true(writes[i]->done);
        if (judges && writes[i]->request.status != 0 && !is_unhealthy(i / GROUPS)) {
            fail_msg("%s: member %d is not unhealthy, but gets %s from group %d", story,
                     i / GROUPS, debros_err_name(writes[i]->request.status), i % GROUPS);
        }
        sim_op_free(writes[i]);
    }
}

static void up(int members)
{
    n_members = members;
    memset(is_away, 0, sizeof(is_away));
    assert_int_equal(shop_up_with(n_members), 0);
    assert_int_equal(tenant_sql(&f, 0, DBR_REQUEST_EXEC, "default", "CREATE TABLE u(id)"),
                     0);
    sim_settle(&f.world, 30000);
    groups_pass(&f, 2000);
}

static void judge(void)
{
    look(false); /* only a write shows a disk that hangs */
    groups_pass(&f, NOTICED_MS - WRITE_MS);
    for (int i = 0; i < LOOKS; i++) {
        look(true);
    }
    fixture_down(&f);
}

static void try_seed(unsigned long long seed)
{
    struct dbr_rng rng;
    dbr_rng_seed(&rng, seed);
    up(3 + 2 * (int)dbr_rng_below(&rng, 4));
    (void)snprintf(story, sizeof(story), "seed %llu, %d members, leaders %d and %d", seed,
                   n_members, groups_leader(&f, 0), groups_leader(&f, 1));
    for (uint64_t n = 1 + dbr_rng_below(&rng, 4); n > 0; n--) {
        add_fault(&rng);
    }
    judge();
}

static void a_member_that_cannot_write_says_so(void **state)
{
    (void)state;
    for (unsigned i = 0; i < SEEDS; i += test_stride(20)) {
        try_seed(test_first_seed() + i);
    }
}

/* The seeds seldom meet this. */
static void two_disks_of_three_hang(void **state)
{
    (void)state;
    up(3);
    (void)snprintf(story, sizeof(story), "the disks of 1 and 2 hang");
    hang_disk(1);
    hang_disk(2);
    judge();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_member_that_cannot_write_says_so),
        cmocka_unit_test(two_disks_of_three_hang)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Seeded faults of members, disks and links, and the health of each member against the
 * truth, with and without groups:
 *
 *   - a member that cannot write to a group must be unhealthy;
 *   - no member is healthy while a voter is away, its disk hangs or its log is deleted;
 *   - no write succeeds while the voters with a log are no majority. */
#include "shop.h"

#include <stdio.h>

#include "group/quorum.h"
#include "membership/learner.h"
#include "runtime/replicas/folders.h"
#include "sample.h"
#include "sim/groups_cluster.h"
#include "swarm/swarm.h"

#define NOTICED_MS (DBR_QUORUM_STUCK_MS + 4000) /* and an election, and some looks */
#define WRITE_MS   3000
#define LOOKS      5 /* by then, the connections over a cut link have ended */
#define SEEDS      128
#define GROUPS     2

enum fault { HANG, KILL, CUT, DISK_HANGS, SPLIT, LOG_DELETED, N_FAULTS };

static int n_members;
static int n_groups;
static bool is_away[SIM_NODES_MAX];
static bool lacks_log[SIM_NODES_MAX][GROUPS];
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

static void delete_log(int node, int group)
{
    struct dbr_consensus_status status;
    char folder[DBR_PATH_MAX] = ".";
    char path[DBR_PATH_MAX];
    if (groups_at(&f, node, (uint32_t)group) == NULL || lacks_log[node][group]) {
        return;
    }
    dbr_group_raft_status(groups_at(&f, node, (uint32_t)group), &status);
    dbr_replica_folder_path(folder, (uint32_t)group, status.id);
    dbr_path_format(path, "%s%slog/vote", group != 0 ? folder : "",
                    group != 0 ? "/" : "");
    assert_int_equal(dbr_fs_remove_if_there(sim_disk_fs(f.world.nodes[node].disk), path),
                     0);
    lacks_log[node][group] = true;
}

static void add_fault(struct dbr_rng *rng)
{
    static const char *const names[] = {"hang", "kill", "cut", "disk", "split", "log"};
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
    } else if (fault == LOG_DELETED) {
        delete_log(a, b % n_groups);
    }
    is_away[a] |= fault == HANG || fault == KILL;
}

static enum debros_health_state health_of(int node)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 5000);
    assert_int_equal(op->request.status, 0);
    enum debros_health_state state = op->request.health->state;
    sim_op_free(op);
    return state;
}

static bool is_unhealthy(int node)
{
    return health_of(node) == DEBROS_UNHEALTHY;
}

/* By the newest leader. A standby can take the place of a voter. */
struct voters {
    int n;
    int n_with_log;
    int weak; /* one of them; -1: none */
};

static struct voters voters_of(int group)
{
    struct dbr_consensus_status status = {0};
    struct voters voters = {.weak = -1};
    char id[DBR_PEER_ID_TEXT_SIZE];
    int leader = groups_leader(&f, (uint32_t)group);
    if (leader >= 0) {
        dbr_group_raft_status(groups_at(&f, leader, (uint32_t)group), &status);
    }
    for (size_t at = 0; at < status.n_servers * (size_t)n_members; at++) {
        const struct dbr_server *server = &status.servers[at / (size_t)n_members];
        int i = (int)(at % (size_t)n_members);
        if (server->role == DBR_SERVER_VOTER &&
            strcmp(server->address, dbr_peer_id_text(&f.world.nodes[i].id, id)) == 0) {
            bool hangs = f.world.nodes[i].disk_hangs_until != 0;
            voters.n++;
            voters.n_with_log += !lacks_log[i][group];
            voters.weak = is_away[i] || hangs || lacks_log[i][group] ? i : voters.weak;
        }
    }
    return voters;
}

static void look_at_voters(int node, int group, bool has_written)
{
    bool is_healthy = health_of(node) == DEBROS_HEALTHY;
    struct voters voters = voters_of(group);
    if (is_healthy && voters.weak >= 0) {
        fail_msg("%s: member %d is healthy, but voter %d of group %d is weak", story,
                 node, voters.weak, group);
    }
    if (has_written && voters.n > 0 && 2 * voters.n_with_log <= voters.n) {
        fail_msg("%s: member %d has written to group %d, whose logs are deleted", story,
                 node, group);
    }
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
        bool tries = !is_away[i / GROUPS] && i % GROUPS < n_groups;
        writes[i] = tries ? begin_write(i / GROUPS, i % GROUPS) : NULL;
    }
    groups_pass(&f, WRITE_MS + 100);
    for (int i = 0; i < n_members * GROUPS; i++) {
        if (writes[i] == NULL) {
            continue;
        }
        assert_true(writes[i]->done);
        if (judges) {
            look_at_voters(i / GROUPS, i % GROUPS, writes[i]->request.status == 0);
        }
        if (judges && writes[i]->request.status != 0 && !is_excused[i / GROUPS] &&
            !is_unhealthy(i / GROUPS)) {
            fail_msg("%s: member %d is not unhealthy, but gets %s from group %d", story,
                     i / GROUPS, debros_err_name(writes[i]->request.status), i % GROUPS);
        }
        sim_op_free(writes[i]);
    }
}

static void up(int members, int groups)
{
    n_members = members;
    n_groups = groups;
    memset(is_away, 0, sizeof(is_away));
    memset(lacks_log, 0, sizeof(lacks_log));
    if (groups > 1) {
        assert_int_equal(shop_up_with(n_members), 0);
    } else {
        fixture_up(&f, n_members);
    }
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
    up(3 + 2 * (int)dbr_rng_below(&rng, 4), 1 + (int)(seed % GROUPS));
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
    for (unsigned i = 0; i < SEEDS; i += test_stride(31)) {
        try_seed(test_first_seed() + i);
    }
}

/* In these, a learner is cut off from its host or from the leader, and cannot write. */
static void the_known_seeds_pass(void **state)
{
    (void)state;
    try_seed(1070);
    try_seed(1108);
    try_seed(2056);
}

static int up_with_learner(void)
{
    int node = 0;
    up(6, 1);
    while (dbr_group_is_in_group(f.world.nodes[node].core->group)) {
        node++;
    }
    return node;
}

static int host_of(int node)
{
    const struct dbr_learner *learner = f.world.nodes[node].core->learner;
    int host = 0;
    while (!dbr_peer_id_equal(&f.world.nodes[host].id, &learner->host)) {
        host++;
    }
    return host;
}

static dbr_time pause_node(int node, uint32_t ms)
{
    f.world.nodes[node].paused_until = f.world.nodes[node].not_before = f.world.now + ms;
    return f.world.now + ms;
}

static void pause_host(int node, uint32_t pause_ms)
{
    dbr_time end = pause_node(host_of(node), pause_ms);
    groups_pass(&f, 1100); /* so long its last message counts */
    assert_int_equal(health_of(node), DEBROS_DEGRADED);
    groups_pass(&f, 100);
    assert_int_equal(host_of(node), groups_leader(&f, 0));
    for (; f.world.now + 2000 < end; groups_pass(&f, 500)) {
        assert_int_equal(health_of(node), DEBROS_DEGRADED);
    }
    for (; f.world.now < end + 10000; groups_pass(&f, 500)) {
        assert_false(is_unhealthy(node));
    }
    assert_int_equal(health_of(node), DEBROS_HEALTHY);
    assert_int_not_equal(host_of(node), groups_leader(&f, 0));
}

/* One silent voter is no outage, and no alarm stays after it. */
static void the_leader_stands_in_for_a_silent_host(void **state)
{
    (void)state;
    int node = up_with_learner();
    pause_host(node, 3000);
    pause_host(node, 7000);
    pause_host(node, 20000); /* its connections end */
    fixture_down(&f);
}

/* Only another voter can tell of the next leader. */
static void a_silent_leader_does_not_stand_in(void **state)
{
    (void)state;
    int node = up_with_learner();
    int host = host_of(node);
    pause_node(groups_leader(&f, 0), 20000);
    pause_node(host, 3000);
    groups_pass(&f, 1100);
    assert_int_not_equal(health_of(node), DEBROS_HEALTHY);
    groups_pass(&f, 100);
    assert_int_equal(host_of(node), host);
    fixture_down(&f);
}

static void a_host_that_ends_is_not_silent(void **state)
{
    (void)state;
    int node = up_with_learner();
    struct sim_node *host = &f.world.nodes[host_of(node)];
    pause_node(host_of(node), 20000);
    sim_op_free(fixture_ask(&f, node, DBR_REQUEST_STATUS, "", 5000));
    groups_pass(&f, 400);
    dbr_swarm_disconnect(f.world.nodes[node].core->swarm, &host->id, f.world.now);
    groups_pass(&f, 5000);
    assert_int_not_equal(host_of(node), groups_leader(&f, 0));
    fixture_down(&f);
}

/* The seeds seldom meet several voters. Seven members have two learners. */
static void hit_voters(enum fault fault, int n, int group, int groups)
{
    struct dbr_consensus_status status;
    up(7, groups);
    (void)snprintf(story, sizeof(story), "fault %d at %d voters of group %d of %d",
                   (int)fault, n, group, groups);
    for (int i = n_members - 1; i >= 0 && n > 0; i--) {
        const struct dbr_group *replica = groups_at(&f, i, (uint32_t)group);
        const struct dbr_server *place = NULL;
        if (replica != NULL) {
            dbr_group_raft_status(replica, &status);
            place = dbr_group_place(replica, &status);
        }
        if (place != NULL && place->role == DBR_SERVER_VOTER) {
            fault == DISK_HANGS ? hang_disk(i) : delete_log(i, group);
            n--;
        }
    }
    judge();
}

static void all_members_learn_of_the_disks_of_the_voters(void **state)
{
    (void)state;
    for (int i = 0; i < 2 * 3 * 3; i++) {
        int where = i / 6; /* without groups, group 0 beside another, or group 1 */
        hit_voters(i % 2 != 0 ? LOG_DELETED : DISK_HANGS, 1 + i / 2 % 3, where / 2,
                   where > 0 ? 2 : 1);
    }
}

static void two_disks_of_three_hang(void **state)
{
    (void)state;
    hit_voters(DISK_HANGS, 2, 0, 1);
}

static void two_logs_of_three_are_deleted(void **state)
{
    (void)state;
    hit_voters(LOG_DELETED, 2, 0, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST_SOAK(cmocka_unit_test(a_member_that_cannot_write_says_so)),
        TEST_SOAK(cmocka_unit_test(the_known_seeds_pass)),
        cmocka_unit_test(the_leader_stands_in_for_a_silent_host),
        cmocka_unit_test(a_silent_leader_does_not_stand_in),
        cmocka_unit_test(a_host_that_ends_is_not_silent),
        TEST_SOAK(cmocka_unit_test(all_members_learn_of_the_disks_of_the_voters)),
        cmocka_unit_test(two_disks_of_three_hang),
        cmocka_unit_test(two_logs_of_three_are_deleted)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Requests of operators about the members: the list, removal, change of the leader. */
#include <stdio.h>

#include "fixture.h"

#include "consensus/consensus.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "group/status.h"
#include "cluster/members/member_list.h"
#include "requests/members/cluster_requests.h"
#include "swarm/swarm.h"

static struct fixture f;

static void run(uint32_t ms)
{
    sim_step_until(&f.world, f.world.now + ms);
}

/* The leader among the running nodes. */
static struct dbr_core *leader(void)
{
    for (int i = 0; i < f.client; i++) {
        struct dbr_consensus_status status;
        struct dbr_core *core = f.world.nodes[i].core;
        if (core != NULL) {
            dbr_group_raft_status(core->group, &status);
            if (status.role == DBR_CONSENSUS_LEADER && status.ready) {
                return core;
            }
        }
    }
    fail_msg("nobody leads");
    return NULL;
}

/* The number of members of the group with this role. */
static int count(enum dbr_server_role role)
{
    struct dbr_consensus_status status;
    int n = 0;
    dbr_group_raft_status(leader()->group, &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        n += status.servers[i].role == role;
    }
    return n;
}

static void write_one(int id)
{
    char sql[64];
    snprintf(sql, sizeof(sql), "INSERT INTO t(id) VALUES(%d)", id);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, sql), 0);
}

static bool has_place(int node)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(leader()->group, &status);
    return dbr_group_find(&status, f.world.nodes[node].core != NULL
                                       ? f.world.nodes[node].core->server
                                       : 0) != NULL;
}

static const char *id_of(int node)
{
    static char text[DBR_PEER_ID_TEXT_SIZE];
    return dbr_peer_id_text(&f.world.nodes[node].core->self, text);
}

static const debros_member *find_member(const struct sim_op *op, const char *id)
{
    for (size_t i = 0; i < op->request.n_members; i++) {
        if (strcmp(op->request.members[i].id, id) == 0) {
            return &op->request.members[i];
        }
    }
    return NULL;
}

/* Whichever node is asked, the leader answers: itself, a follower, or the member of a
 * client. */
static void members_are_listed_from_anywhere(void **state)
{
    (void)state;
    fixture_up(&f, 4);
    run(5000);
    char leads[DBR_PEER_ID_TEXT_SIZE];
    dbr_peer_id_text(&leader()->self, leads);
    for (int node = 0; node <= f.client; node++) {
        struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_MEMBERS, "", 3000);
        assert_int_equal(op->request.status, 0);
        assert_int_equal(op->request.n_members, 4);
        assert_int_equal(find_member(op, leads)->role, DEBROS_ROLE_LEADER);
        const debros_member *last = find_member(op, id_of(3));
        assert_int_equal(last->role, DEBROS_ROLE_STANDBY);
        assert_true(last->connected && last->lag < 10 && last->silent_ms < 1000);
        assert_true(last->n_addrs > 0 && last->rtt_us > 0);
        assert_string_equal(last->http_url, "");
        sim_op_free(op);
    }
    fixture_down(&f);
}

static void restart_with(int node, const char *url)
{
    sim_crash_node(&f.world, node, false);
    f.world.nodes[node].http_url = url;
    sim_start_node(&f.world, node);
    run(8000);
}

static void assert_url(const char *id, const char *url)
{
    for (int node = 0; node <= f.client; node++) {
        if (f.world.nodes[node].core != NULL) {
            struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_MEMBERS, "", 3000);
            assert_int_equal(op->request.status, 0);
            assert_string_equal(find_member(op, id)->http_url, url);
            assert_true(find_member(op, id)->n_addrs > 0);
            sim_op_free(op);
        }
    }
}

static void every_node_knows_the_url_of_a_member(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    fixture_up(&f, 3);
    snprintf(id, sizeof(id), "%s", id_of(1));
    restart_with(1, "http://a:1");
    assert_url(id, "http://a:1");
    restart_with(1, NULL);
    assert_url(id, "");
    restart_with(1, "https://b");
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_TRANSFER, id), 0);
    run(1000);
    assert_url(id, "https://b");
    sim_crash_node(&f.world, 1, false);
    run(8000);
    assert_url(id, "https://b");
    /* What a leader of 0.7 answers. */
    debros_member old = {.http_url = ""};
    struct dbr_request request = {.members = &old, .n_members = 1};
    old.id = dbr_member_list_id(&request.arena, id, "", "");
    dbr_cluster_request_amend_members(f.world.nodes[0].core, &request);
    assert_string_equal(old.http_url, "https://b");
    dbr_arena_finish(&request.arena);
    fixture_down(&f);
}

static void another_one_leads_when_told(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    run(3000);
    int next = (fixture_leader(&f) + 1) % 3;
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_TRANSFER, id_of(next)), 0);
    assert_int_equal(fixture_leader(&f), next);
    assert_int_equal(fixture_status(&f, next, DBR_REQUEST_TRANSFER, ""), 0);
    assert_true(fixture_leader(&f) != next);
    fixture_down(&f);
}

static void who_is_removed_is_cut_off(void **state)
{
    (void)state;
    fixture_up(&f, 4);
    run(3000);
    int gone = fixture_leader(&f); /* it hands over first */
    char id[DBR_PEER_ID_TEXT_SIZE];
    snprintf(id, sizeof(id), "%s", id_of(gone));
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_REMOVE, id), 0);
    run(15000);
    assert_int_equal(count(DBR_SERVER_VOTER), 3);
    assert_false(has_place(gone));
    for (int i = 0; i < f.client; i++) {
        const struct dbr_core *core = f.world.nodes[i].core;
        struct dbr_peer_info info = {0};
        if (i != gone) {
            dbr_swarm_peer_info(core->swarm, &f.world.nodes[gone].core->self, &info);
            assert_int_equal(info.cls, DBR_PEER_STRANGER);
        }
    }
    struct sim_op *op = fixture_ask(&f, gone, DBR_REQUEST_HEALTH, "", 1000);
    assert_int_equal(op->request.health->state, DEBROS_UNHEALTHY);
    sim_op_free(op);
    assert_int_equal(fixture_status(&f, (gone + 1) % 4, DBR_REQUEST_REMOVE, id),
                     DEBROS_ENOTFOUND);
    write_one(1);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_are_listed_from_anywhere),
        cmocka_unit_test(every_node_knows_the_url_of_a_member),
        cmocka_unit_test(another_one_leads_when_told),
        cmocka_unit_test(who_is_removed_is_cut_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

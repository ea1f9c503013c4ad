/* Machines are lost for good, and others take their places. */
#include <stdio.h>

#include "fixture.h"

#include "consensus/consensus.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "group/status.h"

static struct fixture f;

static void run(uint32_t ms)
{
    sim_step_until(&f.world, f.world.now + ms);
}

/* Of those that run. */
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

/* How many in the group have the role. */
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

static void lose(int node)
{
    sim_crash_node(&f.world, node, false);
    sim_step_until(&f.world, f.world.now + 3000); /* an election, if it led */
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

static void standbys_take_the_votes_of_the_lost(void **state)
{
    (void)state;
    fixture_up(&f, 5);
    run(5000);
    for (int lost = 0; lost < 2; lost++) {
        lose(lost); /* 0 and 1 vote */
        assert_int_equal(count(DBR_SERVER_VOTER), 3);
        write_one(lost);
        run(30000);
        assert_int_equal(count(DBR_SERVER_VOTER), 3);
        assert_int_equal(count(DBR_SERVER_STANDBY), 1 - lost);
    }
    lose(2); /* of three voters, all alive until now */
    write_one(2);
    assert_int_equal(fixture_number(&f, f.client, "SELECT count(*) FROM t"), 3);
    fixture_down(&f);
}

static void a_standby_without_room_for_its_snapshot_takes_no_vote(void **state)
{
    (void)state;
    fixture_up(&f, 4);
    run(5000);
    struct sim_disk *disk = f.world.nodes[3].disk;
    sim_close_node(&f.world, 3);
    const char *large = "CREATE TABLE large AS SELECT randomblob(2000000)";
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, large), 0);
    for (int i = 1; i <= 100; i++) {
        write_one(i);
    }
    sim_disk_set_size(disk, sim_disk_used(disk) + 1000000);
    sim_start_node(&f.world, 3);
    lose(2);
    run(30000);
    sim_start_node(&f.world, 2);
    run(15000);
    assert_int_equal(count(DBR_SERVER_VOTER), 3);
    lose(1);
    write_one(0);
    fixture_down(&f);
}

/* It has missed the loss of its place. So it asks for votes, and is not silent. */
static void who_returns_gets_no_vote_before_it_tells_its_room(void **state)
{
    (void)state;
    fixture_up(&f, 4);
    run(5000);
    struct sim_node *away = &f.world.nodes[2];
    uint64_t server = away->core->server;
    lose(2);
    run(40000);
    char id[DBR_PEER_ID_TEXT_SIZE];
    dbr_peer_id_text(&f.world.nodes[1].id, id);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_REMOVE, id), 0);
    run(5000);
    assert_int_equal(count(DBR_SERVER_VOTER), 2);
    sim_disk_set_size(away->disk, sim_disk_used(away->disk) + 100000);
    sim_start_node(&f.world, 2);
    int standby_ms = 0;
    for (int ms = 0; ms < 15000; ms++) {
        struct dbr_consensus_status status;
        /* The leader's first entries reach it late. */
        f.world.blocked[0][2] = standby_ms > 0 && standby_ms < 2000;
        run(1);
        dbr_group_raft_status(leader()->group, &status);
        const struct dbr_server *place = dbr_group_find(&status, server);
        assert_true(place == NULL || place->role != DBR_SERVER_VOTER);
        standby_ms += place != NULL;
    }
    assert_true(standby_ms > 5000);
    fixture_down(&f);
}

static void a_short_absence_costs_no_place(void **state)
{
    (void)state;
    fixture_up(&f, 4);
    int away = (fixture_leader(&f) + 1) % 3;
    sim_crash_node(&f.world, away, false);
    run(15000);
    sim_start_node(&f.world, away);
    run(15000);
    assert_true(has_place(away));
    assert_int_equal(count(DBR_SERVER_VOTER), 3);
    fixture_down(&f);
}

/* The group is full again: who comes back learns of it, and works without a place. */
static void who_returns_is_told(void **state)
{
    (void)state;
    fixture_up(&f, 6);
    int away = (fixture_leader(&f) + 1) % 3;
    sim_crash_node(&f.world, away, false);
    run(40000);
    assert_int_equal(count(DBR_SERVER_VOTER) + count(DBR_SERVER_STANDBY), 5);
    sim_start_node(&f.world, away);
    run(10000);
    assert_false(has_place(away));
    assert_false(dbr_group_is_in_group(f.world.nodes[away].core->group));
    assert_int_equal(
        fixture_status(&f, away, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(9)"), 0);
    struct sim_op *op = fixture_ask(&f, away, DBR_REQUEST_HEALTH, "", 1000);
    assert_int_equal(op->request.health->state, DEBROS_HEALTHY);
    sim_op_free(op);
    fixture_down(&f);
}

static void up_with(int members, int voters)
{
    struct sim_config config = {.seed = 42, .n_nodes = members, .voters = voters};
    f.result = (struct sim_result){0};
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    f.client = members;
    assert_string_equal(f.result.why, "");
}

static void half_of_the_other_voters_may_fail_at_once(void **state)
{
    (void)state;
    for (int voters = 5; voters <= 7; voters += 2) {
        up_with(voters, voters);
        assert_int_equal(count(DBR_SERVER_VOTER), voters);
        int first = fixture_leader(&f);
        for (int i = 0; i < voters / 2; i++) {
            sim_crash_node(&f.world, (first + i) % voters, false);
        }
        write_one(1);
        lose((first + voters / 2) % voters);
        assert_int_not_equal(
            fixture_status(&f, f.client, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(2)"),
            0);
        fixture_down(&f);
    }
}

static bool tells_of_settings(int node)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 1000);
    bool tells = false;
    for (size_t i = 0; i < op->request.health->n_checks; i++) {
        tells |= strstr(op->request.health->checks[i].reason, "database.voters") != NULL;
    }
    assert_int_equal(op->request.health->state, DEBROS_HEALTHY);
    sim_op_free(op);
    return tells;
}

static void restart_with(int voters)
{
    for (int i = 0; i < f.client; i++) {
        f.world.nodes[i].voters = voters;
        sim_crash_node(&f.world, i, false);
        sim_start_node(&f.world, i);
        write_one(10 * voters + i);
        run(i == 0 ? 8000 : 1000);
        assert_true(i > 0 || tells_of_settings(1));
    }
    run(8000);
    for (int i = 0; i < f.client; i++) {
        assert_false(tells_of_settings(i));
    }
}

static void the_setting_changes_member_by_member(void **state)
{
    (void)state;
    up_with(6, 3);
    restart_with(5);
    assert_int_equal(count(DBR_SERVER_VOTER), 5);
    assert_int_equal(count(DBR_SERVER_STANDBY), 1);
    restart_with(3);
    assert_int_equal(count(DBR_SERVER_VOTER), 3);
    assert_int_equal(count(DBR_SERVER_STANDBY), 2);
    for (int i = 0; i < f.client; i++) {
        assert_int_equal(fixture_number(&f, i, "SELECT count(*) FROM t"), 12);
        assert_int_equal(dbr_group_is_in_group(f.world.nodes[i].core->group),
                         has_place(i));
    }
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(standbys_take_the_votes_of_the_lost),
        cmocka_unit_test(a_standby_without_room_for_its_snapshot_takes_no_vote),
        cmocka_unit_test(who_returns_gets_no_vote_before_it_tells_its_room),
        cmocka_unit_test(a_short_absence_costs_no_place),
        cmocka_unit_test(who_returns_is_told),
        cmocka_unit_test(half_of_the_other_voters_may_fail_at_once),
        cmocka_unit_test(the_setting_changes_member_by_member),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Which member answers a client, in a simulated cluster. */
#include "fixture.h"

#include "client/client.h"
#include "frame/frame.h"
#include "group/group.h"
#include "sim/activity.h"
#include "sql/internal.h"
#include "sql/route/near.h"
#include "sql/route/own_writes.h"
#include "sql/route/state.h"
#include "swarm/swarm.h"

static struct fixture f;

static void run(uint32_t ms)
{
    sim_step_until(&f.world, f.world.now + ms);
}

/* Starts the client again, with only this address. */
static void name_only(int member)
{
    struct sim_node *client = &f.world.nodes[f.client];
    sim_crash_node(&f.world, f.client, false);
    client->n_members = 1;
    client->members[0] = f.world.nodes[member].addr;
    sim_start_node(&f.world, f.client);
    run(3000); /* it finds the leader */
}

static int who_answers(enum debros_level level, uint32_t timeout_ms)
{
    struct sim_op *op = sim_test_op(&f.world, f.client, DBR_REQUEST_QUERY);
    int who = 0;
    op->statements[0].sql = "SELECT count(*) FROM t";
    op->request.level = level;
    assert_int_equal(sim_test_run(&f.world, op, timeout_ms), 0);
    while (who < f.client &&
           !dbr_peer_id_equal(&op->request.sql->by, &f.world.nodes[who].id)) {
        who++;
    }
    sim_op_free(op);
    return who;
}

static int member_with(enum debros_role role)
{
    for (int i = 0; i < f.client; i++) {
        struct sim_op *op = fixture_ask(&f, i, DBR_REQUEST_STATUS, "", 1000);
        bool has_it = op->request.node_status->role == role;
        sim_op_free(op);
        if (has_it) {
            return i;
        }
    }
    fail_msg("no member is a %s", debros_role_name(role));
    return -1;
}

static void only_the_level_none_goes_to_a_named_voter(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f), named = member_with(DEBROS_ROLE_FOLLOWER);
    name_only(named);
    assert_int_equal(who_answers(DEBROS_NONE, 1000), named);
    assert_int_equal(who_answers(DEBROS_AUTO, 1000), leader);
    assert_int_equal(who_answers(DEBROS_WEAK, 1000), leader);
    assert_int_equal(who_answers(DEBROS_LINEARIZABLE, 1000), leader);
    f.world.group[leader] = 1;
    assert_int_equal(who_answers(DEBROS_NONE, 1000), named);
    fixture_down(&f);
}

static void a_silent_member_is_replaced(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f), named = member_with(DEBROS_ROLE_FOLLOWER);
    name_only(named);
    f.world.nodes[named].paused_until = f.world.now + 60000;
    assert_int_equal(who_answers(DEBROS_NONE, 6000), leader);
    assert_int_equal(who_answers(DEBROS_NONE, 1000), leader);
    fixture_down(&f);
}

/* While it is down, voters fill the pool. */
static void a_named_standby_gets_the_reads_again_after_its_restart(void **state)
{
    (void)state;
    fixture_up(&f, 4);
    int leader = fixture_leader(&f), named = member_with(DEBROS_ROLE_STANDBY);
    name_only(named);
    assert_int_equal(who_answers(DEBROS_AUTO, 1000), named);
    sim_crash_node(&f.world, named, false);
    assert_int_equal(who_answers(DEBROS_NONE, 1000), leader);
    run(5000);
    struct dbr_core *client = f.world.nodes[f.client].core;
    assert_int_equal(dbr_swarm_connected_count(client->swarm), client->config.pool);
    sim_start_node(&f.world, named);
    run(DBR_NEAR_PAUSE_MS);
    assert_int_equal(who_answers(DEBROS_NONE, 1000), named);
    assert_int_equal(who_answers(DEBROS_LINEARIZABLE, 1000), leader);
    assert_int_equal(dbr_swarm_connected_count(client->swarm), client->config.pool);
    fixture_down(&f);
}

static void a_member_without_a_replica_is_asked_once(void **state)
{
    (void)state;
    fixture_up(&f, 6);
    int learner = member_with(DEBROS_ROLE_LEARNER);
    name_only(learner);
    const struct dbr_near *near =
        &dbr_group_sql(f.world.nodes[f.client].core->group)->router->near;
    assert_int_equal(who_answers(DEBROS_NONE, 1000), learner); /* it passes the read on */
    dbr_time paused_until = near->paused_until;
    assert_true(paused_until > f.world.now);
    assert_int_equal(who_answers(DEBROS_NONE, 1000), fixture_leader(&f));
    assert_int_equal(near->paused_until, paused_until);
    fixture_down(&f);
}

/* Returns the rows of t at level none, and adds the time of the read to `ms`. */
static int64_t count_rows(dbr_time *ms)
{
    struct sim_op *op = tx_op(&f, f.client, 0, "SELECT count(*) FROM t");
    op->request.type = DBR_REQUEST_QUERY;
    op->request.level = DEBROS_NONE;
    *ms += tx_await(&f, tx_submit(&f, op, TX_TIMEOUT_MS));
    return tx_finish(&f, op);
}

static void a_read_waits_a_moment_for_the_last_write_of_its_client(void **state)
{
    (void)state;
    const char *insert = "INSERT INTO t VALUES(1)";
    dbr_time ms = 0;
    (void)tx_up(&f);
    int named = member_with(DEBROS_ROLE_FOLLOWER);
    name_only(named);
    for (debros_tx n = 1; n <= 20; n++) {
        tx_begin(&f, f.client, n, 0);
        assert_int_equal(tx_run(&f, f.client, n % 2 == 0 ? n : 0, insert), 0);
        assert_int_equal(tx_commit(&f, f.client, n), 0);
        assert_int_equal(count_rows(&ms), n);
    }
    assert_in_range(ms / 20, 0, DBR_OWN_WRITE_WAIT_MS / 7); /* below a heartbeat */
    activity_hold(&f, named);
    assert_int_equal(tx_run(&f, f.client, 0, insert), 0);
    ms = 0;
    for (int i = 0; i < 3; i++) { /* only the first one waits */
        assert_int_equal(count_rows(&ms), 20);
    }
    assert_in_range(ms, DBR_OWN_WRITE_WAIT_MS, DBR_OWN_WRITE_WAIT_MS * 3 / 2);
    activity_resume(&f, named);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_level_none_goes_to_a_named_voter),
        cmocka_unit_test(a_silent_member_is_replaced),
        cmocka_unit_test(a_named_standby_gets_the_reads_again_after_its_restart),
        cmocka_unit_test(a_member_without_a_replica_is_asked_once),
        cmocka_unit_test(a_read_waits_a_moment_for_the_last_write_of_its_client),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

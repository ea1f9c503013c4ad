/* A second group on a member, with an empty log. It borrows only the swarm. */
#include "fixture.h"

#include "frame/frame.h"
#include "group/group.h"

#define GROUP_ID 7

static struct fixture f;
static struct dbr_schedule schedule;
static struct dbr_task task;
static struct dbr_task *heap[1];
static struct dbr_group_commons commons;
static struct dbr_group *group;

/* Visits the group until it sleeps. Returns its last event. */
static struct dbr_group_event visit(void)
{
    struct dbr_group_event last = {.type = DBR_GROUP_NOTHING};
    struct dbr_group_event event;
    for (int i = 0; i < 10 && dbr_schedule_take_ready(&schedule) != NULL; i++) {
        dbr_group_flush(group, f.world.now);
        while (dbr_group_poll(group, &event, f.world.now)) {
            last = event;
        }
    }
    assert_int_equal(schedule.n_ready, 0);
    return last;
}

static int set_up(void **state)
{
    const struct dbr_log_state empty = {.first_index = 1};
    struct dbr_group_replica replica = {.log_state = &empty};
    (void)state;
    fixture_up(&f, 1);
    const struct dbr_core *core = f.world.nodes[0].core;
    const struct dbr_group_config config = {.id = GROUP_ID,
                                            .replica = 41,
                                            .commons = &commons,
                                            .self = core->self,
                                            .agent = core->config.agent,
                                            .task = &task,
                                            .router = core->router,
                                            .swarm = core->swarm,
                                            .rng = core->rng,
                                            .wall_ms = &core->wall_ms,
                                            .access = core->access,
                                            .cluster_access = core->access,
                                            .election_ms = 1000};
    dbr_consensus_config_default(&replica.consensus);
    dbr_transfer_limits_default(&replica.transfer.limits);
    dbr_schedule_init(&schedule, heap, 1);
    dbr_schedule_add(&schedule, &task, false);
    assert_int_equal(dbr_group_create(&group, &config, &replica, f.world.now), 0);
    (void)visit();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    dbr_group_destroy(group);
    fixture_down(&f);
    return 0;
}

/* An idle member measures its disk each second. */
static struct dbr_apply_job *take_measurement(void)
{
    dbr_group_expire(group, f.world.now + 1000);
    struct dbr_group_event event = visit();
    assert_int_equal(event.type, DBR_GROUP_APPLY);
    return event.job;
}

static void jobs_name_their_group(void **state)
{
    const struct dbr_sql_read read = {.ns = DBR_SQL_SYSTEM_NAMESPACE,
                                      .statement.sql = "SELECT 1",
                                      .level = DEBROS_NONE};
    (void)state;
    struct dbr_apply_job *apply = take_measurement();
    assert_int_equal(apply->group, GROUP_ID);
    dbr_group_apply_done(group, apply, f.world.now);
    assert_int_equal(
        dbr_sql_read(dbr_group_sql(group), 1, &read, f.world.now + 5000, f.world.now), 0);
    struct dbr_group_event event = visit();
    assert_int_equal(event.type, DBR_GROUP_QUERY);
    struct dbr_query_job *query = event.job;
    assert_int_equal(query->group, GROUP_ID);
    dbr_query_job_destroy(query);
}

static void a_failure_is_an_event_of_this_group_alone(void **state)
{
    (void)state;
    struct dbr_apply_job *job = take_measurement();
    job->status = DEBROS_EIO;
    dbr_group_apply_done(group, job, f.world.now);
    struct dbr_group_event event = visit();
    assert_int_equal(event.type, DBR_GROUP_FAILED);
    assert_int_equal(event.status, DEBROS_EIO);
    assert_non_null(strstr(event.detail, "the database cannot go on"));
    assert_int_equal(fixture_number(&f, 0, "SELECT 3"), 3);
}

static void only_another_gateway_wakes_it(void **state)
{
    (void)state;
    dbr_group_set_gateway(group, NULL, false);
    assert_int_equal(schedule.n_ready, 0);
    dbr_group_set_gateway(group, &f.world.nodes[f.client].id, false);
    assert_int_equal(schedule.n_ready, 1);
    (void)visit();
    dbr_group_set_gateway(group, &f.world.nodes[f.client].id, false);
    assert_int_equal(schedule.n_ready, 0);
}

static void jobs_that_nobody_took_end_with_it(void **state)
{
    (void)state;
    dbr_group_expire(group, f.world.now + 1000);
    assert_int_equal(schedule.n_ready, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(jobs_name_their_group),
        TEST(a_failure_is_an_event_of_this_group_alone),
        TEST(only_another_gateway_wakes_it),
        TEST(jobs_that_nobody_took_end_with_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

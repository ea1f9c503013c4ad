/* Members of different versions: which rules their entries follow, and who may hold a
 * replica. */
#include "fixture.h"

#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "group/group.h"
#include "group/internal.h"
#include "group/status.h"
#include "group/versions/feature_level.h"
#include "sql/sql.h"

#define OLD "debros/0.1.0"

static struct fixture f;

static void restart_as(int node, const char *agent)
{
    sim_crash_node(&f.world, node, false);
    f.world.nodes[node].agent = agent;
    sim_start_node(&f.world, node);
}

static void run(uint32_t ms)
{
    sim_step_until(&f.world, f.world.now + ms);
}

static uint32_t feature_level(void)
{
    return f.world.nodes[fixture_leader(&f)].core->group->feature_level.used;
}

/* As the tables of a cluster that 0.1 has begun. */
static void forget_rules(void)
{
    struct dbr_core *core = f.world.nodes[fixture_leader(&f)].core;
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_END_GRANTS, DBR_TIME_NEVER);
    debros_statement statement = {.sql = "DELETE FROM cluster WHERE key = 'rules'"};
    assert_int_equal(dbr_sql_exec(dbr_group_sql(core->group), op->token,
                                  DBR_SQL_SYSTEM_NAMESPACE, &statement, 1, NULL,
                                  DBR_SQL_OF_NODE, f.world.now + 5000, f.world.now),
                     0);
}

static void a_new_cluster_has_the_newest(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    assert_int_equal(feature_level(), DBR_FEATURE_KNOWN);
    fixture_down(&f);
}

static void newer_rules_wait_for_the_last_replica(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    run(2000);
    int old = (fixture_leader(&f) + 1) % 3;
    restart_as(old, OLD);
    run(3000);
    forget_rules();
    run(10000);
    assert_int_equal(feature_level(), DBR_FEATURE_FIRST);
    sim_crash_node(&f.world, old, false); /* who is away may still be old */
    run(5000);
    assert_int_equal(feature_level(), DBR_FEATURE_FIRST);
    f.world.nodes[old].agent = NULL;
    sim_start_node(&f.world, old);
    run(5000);
    assert_int_equal(feature_level(), DBR_FEATURE_KNOWN);
    fixture_down(&f);
}

static void an_old_program_gets_no_replica(void **state)
{
    (void)state;
    struct sim_config config = {.seed = 7, .n_nodes = 3, .n_late = 1};
    f = (struct fixture){.client = 3};
    sim_init(&f.world, &config, &f.result);
    f.world.nodes[2].agent = OLD;
    sim_bring_up(&f.world);
    for (int i = 0; i < 10 && f.world.nodes[2].phase != SIM_MEMBER; i++) {
        sim_submit(&f.world, 0, SIM_OP_INVITE, 1000);
        run(2000);
    }
    run(10000);
    assert_false(dbr_group_is_in_group(f.world.nodes[2].core->group));
    assert_int_equal(
        fixture_status(&f, 2, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(1)"), 0);
    restart_as(2, NULL);
    run(10000);
    assert_true(dbr_group_is_in_group(f.world.nodes[2].core->group));
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_cluster_has_the_newest),
        cmocka_unit_test(newer_rules_wait_for_the_last_replica),
        cmocka_unit_test(an_old_program_gets_no_replica),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

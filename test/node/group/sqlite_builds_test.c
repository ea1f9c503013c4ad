/* Members whose SQLite or whose mathematical functions differ. */
#include "group/versions/sqlite_builds.h"

#include "fixture.h"

#include <sqlite3.h>

#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "group/applier.h"
#include "group/group.h"
#include "group/internal.h"
#include "group/status.h"
#include "pages/leader_file.h"
#include "sql/sql.h"
#include "store/internal.h"

#define DEBIAN12 "debros/0.5.0 sqlite/3.40.1 math/0000aaaa"
#define DEBIAN13 "debros/0.5.0 sqlite/3.46.1 math/0000aaaa"
#define ARM      "debros/0.5.0 sqlite/3.40.1 math/0000bbbb"
#define ROUND    "UPDATE t SET v = round(id * 0.5, 2)"
#define SINE     "UPDATE t SET v = sin(id)"

#define OLDER "debros/0.9.6 sqlite/3.40.1 math/0000aaaa"
#define NEWER "debros/0.9.6 sqlite/3.46.1 math/0000aaaa"

static struct fixture f;

static void restart_as(int node, const char *agent)
{
    sim_crash_node(&f.world, node, false);
    f.world.nodes[node].agent = agent;
    sim_start_node(&f.world, node);
    sim_step_until(&f.world, f.world.now + 3000);
}

/* As in a cluster with a member of 0.4: all members run all statements. */
static void use_old_rules(void)
{
    static const debros_statement statement = {
        .sql = "UPDATE cluster SET value = 3 WHERE key = 'rules'"};
    struct dbr_core *core = f.world.nodes[fixture_leader(&f)].core;
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_END_GRANTS, DBR_TIME_NEVER);
    assert_int_equal(dbr_sql_exec(dbr_group_sql(core->group), op->token,
                                  DBR_SQL_SYSTEM_NAMESPACE, &statement, 1, NULL,
                                  DBR_SQL_OF_NODE, f.world.now + 5000, f.world.now),
                     0);
    sim_step_until(&f.world, f.world.now + 500);
}

static void up(const char *first, const char *second)
{
    fixture_up(&f, 2);
    sim_step_until(&f.world, f.world.now + 2000);
    restart_as(0, first);
    restart_as(1, second);
    use_old_rules();
}

static int exec(int node, const char *sql)
{
    return fixture_status(&f, node, DBR_REQUEST_EXEC, sql);
}

static struct dbr_sql_builds builds_at(int node, uint32_t *n_silent)
{
    struct dbr_sql_builds builds;
    dbr_sqlite_builds(f.world.nodes[node].core->group, &builds, n_silent);
    return builds;
}

static void equal_members_may_do_all(void **state)
{
    uint32_t n_silent = 0;
    (void)state;
    up(DEBIAN12, DEBIAN12);
    struct dbr_sql_builds builds = builds_at(0, &n_silent);
    assert_int_equal(builds.oldest, 3040001);
    assert_int_equal(builds.newest, 3040001);
    assert_false(builds.math_differs);
    assert_int_equal(n_silent, 0);
    assert_int_equal(exec(0, ROUND), 0);
    assert_int_equal(exec(1, SINE), 0);
    fixture_down(&f);
}

static void unequal_versions_refuse_what_rounds(void **state)
{
    (void)state;
    up(DEBIAN12, DEBIAN13);
    int leader = fixture_leader(&f);
    assert_int_equal(exec(leader, ROUND), DEBROS_ESTATE);
    assert_int_equal(exec(leader, SINE), 0);
    assert_int_equal(exec(leader, "UPDATE t SET v = 1"), 0);
    fixture_down(&f);
}

static void unequal_processors_refuse_mathematics(void **state)
{
    (void)state;
    up(DEBIAN12, ARM);
    int leader = fixture_leader(&f);
    assert_int_equal(exec(leader, SINE), DEBROS_ESTATE);
    assert_int_equal(exec(leader, ROUND), 0);
    fixture_down(&f);
}

static void older_members_are_counted(void **state)
{
    uint32_t n_silent = 0;
    (void)state;
    up(DEBIAN12, "debros/0.4.0");
    struct dbr_sql_builds builds = builds_at(0, &n_silent);
    assert_int_equal(builds.newest, 3040001);
    assert_int_equal(n_silent, 1);
    assert_int_equal(exec(0, ROUND), 0);
    fixture_down(&f);
}

static int leader_of(const char *first, const char *second, const char *third)
{
    const char *agents[] = {first, second, third};
    fixture_up(&f, 3);
    for (int i = 0; i < 3; i++) {
        restart_as(i, agents[i]);
    }
    sim_step_until(&f.world, f.world.now + 15000);
    int leader = fixture_leader(&f);
    fixture_down(&f);
    return leader;
}

static void the_oldest_sqlite_leads(void **state)
{
    (void)state;
    assert_int_equal(leader_of(NEWER, OLDER, NEWER), 1);
    assert_int_equal(leader_of(NEWER, NEWER, OLDER), 2);
}

static void an_old_member_gets_no_new_replica(void **state)
{
    (void)state;
    struct dbr_consensus_status status;
    fixture_up_as(&f, (struct sim_config){.n_nodes = 4, .agent = NEWER});
    sim_step_until(&f.world, f.world.now + 3000);
    sim_crash_node(&f.world, 3, false);
    const struct dbr_group *group = f.world.nodes[0].core->group;
    sim_step_until(&f.world, f.world.now + group->config.replace_ms + 5000);
    f.world.nodes[3].agent = "debros/0.9.1 sqlite/3.40.1 math/0000aaaa";
    sim_start_node(&f.world, 3);
    sim_step_until(&f.world, f.world.now + 10000);
    dbr_group_raft_status(group, &status);
    assert_int_equal(status.n_servers, 3);
    restart_as(3, OLDER);
    dbr_group_raft_status(group, &status);
    assert_int_equal(status.n_servers, 4);
    fixture_down(&f);
}

static void first_argument(sqlite3_context *context, int n, sqlite3_value **values)
{
    (void)n;
    sqlite3_result_value(context, values[0]);
}

/* The SQLite of the nodes 1 and 2 is newer: it has abs() with two arguments. */
static int add_function(sqlite3 *sql, char **error, const void *api)
{
    sqlite3_vfs *vfs = NULL;
    (void)error;
    (void)api;
    (void)sqlite3_file_control(sql, "main", SQLITE_FCNTL_VFS_POINTER, &vfs);
    for (int i = 1; vfs != NULL && i < 3; i++) {
        const struct dbr_store *store = f.world.nodes[i].store;
        if (store != NULL && (strcmp(vfs->zName, dbr_leader_file_vfs(store->vfs)) == 0 ||
                              strcmp(vfs->zName, dbr_vfs_reader(store->vfs)) == 0)) {
            return sqlite3_create_function(sql, "abs", 2,
                                           SQLITE_UTF8 | SQLITE_DETERMINISTIC, NULL,
                                           first_argument, NULL, NULL);
        }
    }
    return SQLITE_OK;
}

static uint64_t term(void)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(f.world.nodes[1].core->group, &status);
    return status.term;
}

static void fill_disk(int node)
{
    struct sim_disk *disk = f.world.nodes[node].disk;
    sim_disk_set_size(disk, sim_disk_used(disk) + sim_disk_used(disk) / 24);
}

static void the_oldest_sqlite_does_not_lead_without_room(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    for (int i = 0; i < 3; i++) {
        restart_as(i, i == 0 ? OLDER : NEWER);
    }
    fill_disk(0);
    sim_step_until(&f.world, f.world.now + 15000);
    uint64_t before = term();
    sim_step_until(&f.world, f.world.now + 25000);
    assert_int_equal(term(), before);
    assert_int_not_equal(fixture_leader(&f), 0);
    sim_disk_set_size(f.world.nodes[0].disk, 0);
    sim_step_until(&f.world, f.world.now + 15000);
    assert_int_equal(fixture_leader(&f), 0);
    fixture_down(&f);
}

static void a_leader_without_room_passes_over_who_cannot_read_a_schema(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    restart_as(1, "debros/0.6.0 schema/unreadable");
    restart_as(2, "debros/0.6.0 schema/unreadable");
    fill_disk(0);
    sim_step_until(&f.world, f.world.now + 10000);
    assert_int_equal(fixture_leader(&f), 0);
    restart_as(2, NEWER);
    sim_step_until(&f.world, f.world.now + 10000);
    assert_int_equal(fixture_leader(&f), 2);
    fixture_down(&f);
}

static void a_member_that_cannot_read_a_schema_does_not_lead(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    for (int i = 0; i < 3; i++) {
        restart_as(i, i == 0 ? OLDER : NEWER);
    }
    sim_step_until(&f.world, f.world.now + 15000);
    assert_int_equal(sqlite3_auto_extension((void (*)(void))add_function), SQLITE_OK);
    assert_int_equal(exec(0, "CREATE TABLE other(a)"), 0);
    sim_step_until(&f.world, f.world.now + 1000);
    sim_crash_node(&f.world, 0, false);
    sim_step_until(&f.world, f.world.now + 5000);
    assert_int_equal(exec(1, "CREATE INDEX i ON t(abs(id, 1))"), 0);
    sim_start_node(&f.world, 0);
    sim_step_until(&f.world, f.world.now + 25000);
    uint64_t before = term();
    sim_step_until(&f.world, f.world.now + 25000);
    assert_int_equal(term(), before);
    assert_int_not_equal(fixture_leader(&f), 0);

    /* It may win an election. */
    struct dbr_core *leader = f.world.nodes[fixture_leader(&f)].core;
    assert_int_equal(
        dbr_group_transfer(leader->group, f.world.nodes[0].core->server, f.world.now), 0);
    sim_step_until(&f.world, f.world.now + 2000);
    assert_int_equal(term(), before + 2);
    assert_int_equal(exec(0, "UPDATE t SET v = 1"), 0);
    assert_string_equal(f.world.nodes[0].core->group->applier.unreadable.ns, "default");

    assert_int_equal(exec(0, "DROP INDEX i"), 0);
    sim_step_until(&f.world, f.world.now + 15000);
    assert_int_equal(fixture_leader(&f), 0);
    assert_int_equal(exec(0, "UPDATE t SET v = 2"), 0);
    sqlite3_reset_auto_extension();
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_members_may_do_all),
        cmocka_unit_test(unequal_versions_refuse_what_rounds),
        cmocka_unit_test(unequal_processors_refuse_mathematics),
        cmocka_unit_test(older_members_are_counted),
        cmocka_unit_test(the_oldest_sqlite_leads),
        cmocka_unit_test(an_old_member_gets_no_new_replica),
        cmocka_unit_test(the_oldest_sqlite_does_not_lead_without_room),
        cmocka_unit_test(a_leader_without_room_passes_over_who_cannot_read_a_schema),
        cmocka_unit_test(a_member_that_cannot_read_a_schema_does_not_lead),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

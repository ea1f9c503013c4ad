#include "store/slots.h"

#include "fixture.h"
#include "store/internal.h"

static struct fixture f;

static int up(void **state)
{
    (void)state;
    fixture_init_clock(&f);
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

/* Runs a command for an owner. Returns its status, or the first number of its answer. */
static int64_t run(enum dbr_command_type type, uint64_t owner, int64_t number)
{
    debros_value params[] = {dbr_sql_integer((uint64_t)number),
                             dbr_sql_text("VALUES(1), (2), (3)")};
    debros_statement statement = {DBR_COMMAND(type), params, 1};
    if (type == DBR_CMD_ROWS_BEGIN) {
        statement.n_params = 2;
    } else if (type == DBR_CMD_BACKUP_BEGIN || type == DBR_CMD_ROWS_SWEEP) {
        statement.n_params = 0;
    }
    dbr_query_job_destroy(f.query);
    f.query = dbr_query_job_create(1, "default", &statement);
    f.query->owner = owner;
    dbr_store_query(f.store, f.query, 0);
    const struct dbr_sql_reply *reply = f.query->reply;
    return reply->status != 0 ? reply->status : reply->results->cells->as.integer;
}

static size_t used(enum dbr_pool_kind kind)
{
    struct dbr_pool_view views[DBR_STORE_POOLS];
    dbr_store_view_pools(views, f.store, NULL);
    return views[kind].used;
}

static void only_the_slots_of_the_owner_end(void **state)
{
    (void)state;
    int64_t mine = run(DBR_CMD_ROWS_BEGIN, 1, 1);
    int64_t other = run(DBR_CMD_ROWS_BEGIN, 2, 1);
    int64_t backup = run(DBR_CMD_BACKUP_BEGIN, 1, 0);
    assert_int_equal(run(DBR_CMD_ROWS_LEAVE, 0, 1), 0);
    assert_int_equal(used(DBR_POOL_STREAMS), 1);
    assert_int_equal(used(DBR_POOL_BACKUPS), 0);
    fixture_now += DBR_OWNER_RETURN_MS;
    assert_int_equal(run(DBR_CMD_ROWS_SWEEP, 0, 0), 1);
    assert_int_equal(run(DBR_CMD_ROWS_KEEP, 1, mine), DEBROS_ENOTFOUND);
    assert_int_equal(run(DBR_CMD_BACKUP_COPY, 1, backup), DEBROS_ENOTFOUND);
    assert_int_equal(run(DBR_CMD_ROWS_KEEP, 2, other), other);
}

static void a_client_that_has_moved_keeps_its_backup(void **state)
{
    (void)state;
    int64_t early = run(DBR_CMD_BACKUP_BEGIN, 1, 0);
    int64_t late = run(DBR_CMD_BACKUP_BEGIN, 1, 0);
    assert_true(run(DBR_CMD_BACKUP_COPY, 2, early) >= 0);
    assert_int_equal(run(DBR_CMD_ROWS_LEAVE, 0, 1), 0);
    assert_int_equal(used(DBR_POOL_BACKUPS), 1);
    assert_true(run(DBR_CMD_BACKUP_COPY, 2, late) >= 0);
    fixture_now += DBR_OWNER_RETURN_MS;
    (void)run(DBR_CMD_ROWS_SWEEP, 0, 0);
    assert_int_equal(used(DBR_POOL_BACKUPS), 2);
}

static void what_has_lost_its_slot_makes_room_at_once(void **state)
{
    (void)state;
    for (uint64_t owner = 1; owner <= 3 * DBR_BACKUPS_MAX; owner++) {
        assert_true(run(DBR_CMD_BACKUP_BEGIN, owner, 0) > 0);
        assert_int_equal(run(DBR_CMD_ROWS_LEAVE, 0, (int64_t)owner), 0);
        assert_true(atomic_load(&f.store->n_pins) <= DBR_BACKUPS_MAX);
    }
}

static void a_canceled_job_takes_no_slot(void **state)
{
    (void)state;
    struct dbr_query_job job = {.ns = "default", .canceled = true};
    struct dbr_slot slot = {0};
    assert_int_equal(dbr_slot_take(f.store, &slot, DBR_POOL_STREAMS, &job, NULL),
                     DEBROS_ECANCELED);
    assert_int_equal(used(DBR_POOL_STREAMS), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_the_slots_of_the_owner_end),
        TEST(a_client_that_has_moved_keeps_its_backup),
        TEST(what_has_lost_its_slot_makes_room_at_once),
        TEST(a_canceled_job_takes_no_slot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

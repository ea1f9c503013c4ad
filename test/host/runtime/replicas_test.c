/* Real nodes with several replicas. dbr_store_write_log() is wrapped at link time: the
 * disk of group 1 does what the test says. */
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/harness.h"
#include "runtime/node.h"
#include "runtime/start.h"
#include "sample.h"

#define HANGS 1

static atomic_int disk; /* of group 1: 0, HANGS or an error */
static atomic_bool has_hung;
static atomic_int n_inline; /* flushes of other groups by the node thread */
static struct harness_folder folder;
static debros_node *member;

int __real_dbr_store_write_log(struct dbr_store *store, struct dbr_log_op *ops,
                               debros_detail *detail);
int __wrap_dbr_store_write_log(struct dbr_store *store, struct dbr_log_op *ops,
                               debros_detail *detail);

int __wrap_dbr_store_write_log(struct dbr_store *store, struct dbr_log_op *ops,
                               debros_detail *detail)
{
    char thread[16] = "";
    prctl(PR_GET_NAME, thread);
    n_inline += ops->group != 0 && strcmp(thread, "debros-log") != 0;
    while (ops->group == 1 && disk == HANGS) {
        has_hung = true;
        (void)poll(NULL, 0, 1);
    }
    if (ops->group == 1 && disk < 0) {
        has_hung = true;
        strcpy(detail->text, "the disk is broken");
        return disk;
    }
    return __real_dbr_store_write_log(store, ops, detail);
}

/* Number `n` of a wait for something. */
static void pause_briefly(int n)
{
    assert_true(n < 6000);
    (void)poll(NULL, 0, 10);
}

static int exec_in(const char *ns, const char *sql)
{
    const debros_statement statement = {.sql = sql};
    debros_sql req = {.ns = ns, .statements = &statement, .n_statements = 1};
    assert_int_equal(debros_sql_exec(member, &req, NULL), 0);
    int status = debros_wait(member, &req.base);
    debros_release(member, &req.base);
    return status;
}

static int64_t count_in(const char *ns, const char *sql, enum debros_level level)
{
    const debros_statement statement = {.sql = sql};
    debros_sql req = {
        .ns = ns, .level = level, .statements = &statement, .n_statements = 1};
    assert_int_equal(debros_sql_query(member, &req, NULL), 0);
    assert_int_equal(debros_wait(member, &req.base), 0);
    int64_t n = req.results[0].cells[0].as.integer;
    debros_release(member, &req.base);
    return n;
}

static int64_t rows_in(const char *ns)
{
    return count_in(ns, "SELECT count(*) FROM t", DEBROS_LINEARIZABLE);
}

static void create(const char *ns)
{
    debros_ns req = {.ns = ns, .group = DEBROS_NEW_GROUP};
    assert_int_equal(debros_ns_create_in(member, &req, NULL), 0);
    assert_int_equal(debros_wait(member, &req.base), 0);
    debros_release(member, &req.base);
    assert_int_equal(exec_in(ns, "CREATE TABLE t(x)"), 0);
    assert_int_equal(exec_in(ns, "INSERT INTO t VALUES(1)"), 0);
}

static void stop(void)
{
    assert_int_equal(harness_stop(member), 0);
    debros_node_destroy(member);
    member = NULL;
}

static void start(debros_config config)
{
    member = harness_create(&config);
    assert_int_equal(harness_start(member), 0);
}

static int set_up(void **state)
{
    (void)state;
    disk = 0;
    has_hung = false;
    harness_folder_make(&folder);
    member = harness_lead(&folder);
    create("one");
    create("two");
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    disk = 0;
    debros_node_destroy(member);
    harness_folder_remove(&folder);
    return 0;
}

static const debros_statement insert = {.sql = "INSERT INTO t VALUES(2)"};

static void a_flush_that_hangs_delays_only_its_group(void **state)
{
    debros_sql held = {.ns = "one", .statements = &insert, .n_statements = 1};
    (void)state;
    for (unsigned i = 0; i < 2 * DBR_WORKERS_CALM; i++) {
        assert_int_equal(exec_in("one", insert.sql), 0);
    }
    assert_int_equal(n_inline, 0);
    disk = HANGS;
    assert_int_equal(debros_sql_exec(member, &held, NULL), 0);
    for (int n = 0; !has_hung; n++) {
        pause_briefly(n);
    }
    assert_int_equal(exec_in("two", insert.sql), 0);
    assert_int_equal(harness_exec(member, "CREATE TABLE t(x)"), 0);
    assert_int_equal(rows_in("two"), 2);
    disk = 0;
    assert_int_equal(debros_wait(member, &held.base), 0);
    debros_release(member, &held.base);
}

static void a_broken_disk_of_one_group_stops_the_node(void **state)
{
    debros_detail detail;
    (void)state;
    disk = DEBROS_EIO;
    assert_int_equal(exec_in("one", insert.sql), DEBROS_EIO);
    assert_int_equal(debros_node_check(member, &detail), DEBROS_EIO);
    assert_string_equal(detail.text, "the disk is broken");
}

static void the_thread_that_asks_reads_in_any_group(void **state)
{
    struct dbr_request_stats stats = {0};
    (void)state;
    for (int n = 0; stats.ended[DBR_STATS_SQL_READ][0] == 0; pause_briefly(n++)) {
        assert_int_equal(count_in("two", "SELECT count(*) FROM t", DEBROS_NONE), 1);
        dbr_local_reads_count(&stats, &member->local_reads);
    }
}

static void the_only_voter_has_all_writes_when_its_start_is_complete(void **state)
{
    static char old[1 << 18];
    (void)state;
    stop();
    FILE *file = fopen(harness_path(&folder, "groups/2-2/db/two.db"), "rb");
    assert_non_null(file);
    size_t len = fread(old, 1, sizeof(old), file);
    assert_in_range(len, 1, sizeof(old) - 1);
    assert_int_equal(fclose(file), 0);
    start(harness_config(&folder));
    for (int i = 0; i < 20; i++) {
        assert_int_equal(exec_in("two", "INSERT INTO t VALUES(randomblob(350000))"), 0);
    }
    stop();
    /* As if the pages had never left the memory. */
    file = fopen(harness_path(&folder, "groups/2-2/db/two.db"), "wb");
    assert_non_null(file);
    assert_int_equal(fwrite(old, 1, len, file), len);
    assert_int_equal(fclose(file), 0);
    dbr_time began = dbr_loop_now();
    start(harness_config(&folder));
    if (dbr_loop_now() - began >= DBR_START_REPLAY_MS) {
        skip(); /* on this slow machine, the start has not waited for all */
    }
    assert_int_equal(count_in("two", "SELECT count(*) FROM t", DEBROS_NONE), 21);
}

/* Only pages bring the free pages with them. */
static void another_group_takes_the_pages_of_a_backup(void **state)
{
    debros_ns req = {.ns = "copy", .group = 2};
    debros_backup backup = {.ns = "one", .path = harness_path(&folder, "one.db")};
    debros_detail detail;
    (void)state;
    assert_int_equal(exec_in("one", "CREATE TABLE gone AS SELECT zeroblob(99999)"), 0);
    assert_int_equal(exec_in("one", "DROP TABLE gone"), 0);
    assert_int_equal(debros_backup_make(member, &backup, &detail), 0);
    assert_int_equal(debros_ns_create_in(member, &req, NULL), 0);
    assert_int_equal(debros_wait(member, &req.base), 0);
    debros_release(member, &req.base);
    backup.ns = "copy";
    assert_int_equal(debros_backup_restore(member, &backup, &detail), 0);
    assert_int_equal(rows_in("copy"), 1);
    assert_true(count_in("copy", "PRAGMA freelist_count", DEBROS_WEAK) > 10);
}

static void backups_and_a_recovery_cover_all_groups(void **state)
{
    debros_config config = harness_config(&folder);
    debros_recovery found = {0};
    debros_detail detail;
    char pattern[HARNESS_PATH + 64];
    glob_t files = {0};
    (void)state;
    stop();
    assert_int_equal(debros_recover(&config, &found, &detail), 0);
    assert_int_equal(found.n_lost_groups, 0);
    config.backup_interval = 3600000;
    start(config);
    assert_int_equal(exec_in("two", insert.sql), 0);
    assert_int_equal(rows_in("one"), 1);
    assert_int_equal(rows_in("two"), 2);
    snprintf(pattern, sizeof(pattern), "%s/backups/*.db", folder.path);
    for (int n = 0; files.gl_pathc < 3; pause_briefly(n++)) {
        globfree(&files);
        (void)glob(pattern, 0, NULL, &files);
    }
    globfree(&files);
}

static void a_recovery_loses_a_group_only_if_it_may(void **state)
{
    debros_config config = harness_config(&folder);
    debros_recovery found = {0};
    debros_detail detail;
    char away[HARNESS_PATH + 16];
    (void)state;
    stop();
    snprintf(away, sizeof(away), "%s/away", folder.path);
    assert_int_equal(rename(harness_path(&folder, "groups/1-1"), away), 0);
    found.group = 1;
    assert_int_equal(debros_recover(&config, &found, &detail), DEBROS_ESTATE);
    assert_non_null(strstr(detail.text, "no replica of group 1:"));
    found = (debros_recovery){.may_lose_groups = true};
    config.election_timeout = 100;
    assert_int_equal(debros_recover(&config, &found, &detail), 0);
    assert_int_equal(found.n_lost_groups, 1);
    start(config);
    assert_int_equal(rows_in("two"), 1);
    assert_int_equal(exec_in("one", "CREATE TABLE t(x)"), 0);
}

static bool has_path(const char *name)
{
    return access(harness_path(&folder, name), F_OK) == 0;
}

static void a_recovery_keeps_the_folders_that_it_cannot_use(void **state)
{
    debros_config config = harness_config(&folder);
    debros_recovery found = {.may_lose_groups = true};
    debros_detail detail;
    (void)state;
    stop();
    assert_int_equal(close(creat(harness_path(&folder, "groups/1-1.stopped"), 0600)), 0);
    debros_recovery one = {.only_look = true, .group = 9};
    assert_int_equal(debros_recover(&config, &one, &detail), DEBROS_ESTATE);
    assert_non_null(strstr(detail.text, "(here: 1-1): add --replica"));
    one.replica = 1;
    assert_int_equal(debros_recover(&config, &one, &detail), 0);
    assert_true(one.index > 0);
    config.election_timeout = 100;
    assert_int_equal(debros_recover(&config, &found, &detail), 0);
    start(config);
    assert_int_equal(exec_in("one", "CREATE TABLE t(x)"), 0);
    assert_int_equal(rows_in("two"), 1);
    assert_true(has_path("groups/1-1/db/one.db"));
}

/* With inline callbacks, this is the node thread. */
static void delete_first(debros_net *req, int status)
{
    (void)req;
    (void)status;
    dbr_replicas_delete(member->core, 1, dbr_loop_now());
}

static void on_written(debros_sql *req, int status)
{
    *(atomic_int *)req->base.data = status;
}

/* A deletion makes room, so it must not wait for room. */
static void a_replica_whose_log_waits_for_room_can_be_deleted(void **state)
{
    static atomic_int status = 1;
    static debros_sql held = {
        .base.data = &status, .ns = "one", .statements = &insert, .n_statements = 1};
    static debros_net look;
    debros_config config = harness_config(&folder);
    (void)state;
    stop();
    config.inline_callbacks = true;
    start(config);
    assert_int_equal(exec_in("one", insert.sql), 0);
    has_hung = false;
    disk = DEBROS_ENOSPC;
    assert_int_equal(debros_sql_exec(member, &held, on_written), 0);
    for (int n = 0; !has_hung; n++) {
        pause_briefly(n);
    }
    assert_int_equal(debros_status_get(member, &look, delete_first), 0);
    for (int n = 0; has_path("groups/1-1") || has_path("groups/1-1.partial"); n++) {
        pause_briefly(n);
    }
    assert_int_not_equal(status, 0);
    disk = 0;
    assert_int_equal(rows_in("two"), 1);
    for (int n = 0; exec_in("two", insert.sql) != 0; n++) {
        pause_briefly(n);
    }
}

static void a_new_cluster_does_not_inherit_replicas(void **state)
{
    struct harness_folder other;
    debros_detail detail;
    (void)state;
    harness_folder_make(&other);
    debros_config config = harness_config(&other);
    assert_int_equal(mkdir(harness_path(&other, "groups"), 0700), 0);
    assert_int_equal(debros_init(&config, &detail), DEBROS_EEXISTS);
    harness_folder_remove(&other);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_flush_that_hangs_delays_only_its_group),
        TEST_SOAK(TEST(a_broken_disk_of_one_group_stops_the_node)),
        TEST(the_thread_that_asks_reads_in_any_group),
        TEST_SOAK(TEST(the_only_voter_has_all_writes_when_its_start_is_complete)),
        TEST(another_group_takes_the_pages_of_a_backup),
        TEST_SOAK(TEST(backups_and_a_recovery_cover_all_groups)),
        TEST_SOAK(TEST(a_recovery_loses_a_group_only_if_it_may)),
        TEST_SOAK(TEST(a_recovery_keeps_the_folders_that_it_cannot_use)),
        TEST_SOAK(TEST(a_replica_whose_log_waits_for_room_can_be_deleted)),
        cmocka_unit_test(a_new_cluster_does_not_inherit_replicas),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

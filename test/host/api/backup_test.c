/* A namespace as a file and back, through a node and through a light client. */
#include <pthread.h>
#include <sqlite3.h>
#include <stdio.h>
#include <sys/stat.h>

#include "harness.h"
#include "sample.h"

static struct harness_pair pair;

static int set_up(void **state)
{
    (void)state;
    harness_pair_make(&pair);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    harness_pair_end(&pair);
    return 0;
}

static bool exists(const char *path)
{
    struct stat about;
    return stat(path, &about) == 0;
}

static char path[HARNESS_PATH];
static char unfinished[HARNESS_PATH + 20];

static void name(const char *file)
{
    snprintf(path, sizeof(path), "%s", harness_path(&pair.folder, file));
    snprintf(unfinished, sizeof(unfinished), "%s.unfinished", path);
}

static void a_namespace_moves_by_a_file(void **state)
{
    (void)state;
    debros_node *const nodes[] = {pair.node, pair.client};
    debros_detail detail = {{0}};
    assert_int_equal(harness_exec(pair.node, "CREATE TABLE t(a)"), 0);
    assert_int_equal(harness_exec(pair.node,
                                  "INSERT INTO t WITH RECURSIVE n(i) AS (SELECT "
                                  "1 UNION ALL SELECT i + 1 FROM n WHERE i < "
                                  "450) SELECT randomblob(20000) FROM n"),
                     0); /* several parts */
    for (size_t i = 0; i < 2; i++) {
        char ns[8];
        snprintf(ns, sizeof(ns), "copy%zu", i);
        name(ns);
        debros_backup backup = {.path = path};
        assert_int_equal(debros_backup_make(nodes[i], &backup, &detail), 0);
        assert_true(backup.bytes > 9000000 && backup.index > 0);
        assert_true(exists(path) && !exists(unfinished));
        assert_int_equal(debros_backup_make(nodes[i], &backup, &detail), DEBROS_EEXISTS);
        backup.replace = true;
        assert_int_equal(debros_backup_make(nodes[i], &backup, &detail), 0);
        debros_backup restore = {.path = path, .ns = ns};
        assert_int_equal(debros_backup_restore(nodes[i], &restore, &detail), 0);
        assert_true(restore.index > backup.index);
        debros_statement count = {.sql = "SELECT count(*), sum(length(a)) FROM t"};
        debros_sql req = {.ns = ns, .statements = &count, .n_statements = 1};
        assert_int_equal(debros_sql_query(nodes[i], &req, NULL), 0);
        assert_int_equal(debros_wait(nodes[i], &req.base), 0);
        assert_int_equal(req.results[0].cells[0].as.integer, 450);
        assert_int_equal(req.results[0].cells[1].as.integer, 9000000);
        debros_release(nodes[i], &req.base);
        assert_int_equal(debros_backup_restore(nodes[i], &restore, &detail),
                         DEBROS_EEXISTS);
    }
}

static _Thread_local bool is_caller;

static bool is_on_callers_thread(void *data, uint64_t bytes, uint64_t total)
{
    (void)data;
    (void)bytes;
    (void)total;
    return is_caller;
}

static void *restore_and_read(void *status)
{
    debros_backup restore = {
        .path = path, .ns = "deep", .progress = is_on_callers_thread};
    debros_statement read = {.sql = "SELECT b FROM deep"};
    debros_sql req = {.level = DEBROS_NONE, .statements = &read, .n_statements = 1};
    is_caller = true;
    debros_backup parted = {.path = path, .ns = "parted", .replace = true};
    int err = debros_backup_restore(pair.node, &restore, NULL);
    err = err == 0 ? debros_backup_make(pair.node, &parted, NULL) : err;
    err = err == 0 ? debros_sql_query(pair.node, &req, NULL) : err;
    *(int *)status = err == 0 ? debros_wait(pair.node, &req.base) : err;
    debros_release(pair.node, &req.base);
    return NULL;
}

static void a_caller_may_have_the_small_stack_of_musl(void **state)
{
    char sql[8192];
    pthread_attr_t attributes;
    pthread_t thread;
    int status = -1;
    (void)state;
    size_t len = (size_t)snprintf(sql, sizeof(sql), "CREATE TABLE deep(a, b AS (a");
    for (int i = 990; i >= 0; i--) {
        len += (size_t)snprintf(sql + len, sizeof(sql) - len, i > 0 ? " ISNULL" : "))");
    }
    assert_int_equal(harness_exec(pair.node, sql), 0);
    debros_ns create = {.ns = "parted", .group = DEBROS_ANY_GROUP, .partitions = 2};
    assert_int_equal(debros_ns_create_in(pair.node, &create, NULL), 0);
    assert_int_equal(debros_wait(pair.node, &create.base), 0);
    debros_release(pair.node, &create.base);
    debros_statement table = {.sql = sql};
    debros_sql exec = {.ns = "parted", .statements = &table, .n_statements = 1};
    assert_int_equal(debros_sql_exec(pair.node, &exec, NULL), 0);
    assert_int_equal(debros_wait(pair.node, &exec.base), 0);
    debros_release(pair.node, &exec.base);
    name("deep");
    debros_backup backup = {.path = path};
    assert_int_equal(debros_backup_make(pair.node, &backup, NULL), 0);
    assert_int_equal(pthread_attr_init(&attributes), 0);
    assert_int_equal(pthread_attr_setstacksize(&attributes, 128 << 10), 0);
    assert_int_equal(pthread_create(&thread, &attributes, restore_and_read, &status), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(pthread_attr_destroy(&attributes), 0);
    assert_int_equal(status, 0);
    assert_int_equal(harness_exec(pair.node, "DROP TABLE deep"), 0);
}

static void a_file_with_too_deep_views_is_refused(void **state)
{
    sqlite3 *file = NULL;
    sqlite3_str *sql = sqlite3_str_new(NULL);
    debros_detail detail = {{0}};
    (void)state;
    name("views");
    sqlite3_str_appendall(sql, "CREATE TABLE v(a); CREATE VIRTUAL TABLE f USING "
                               "fts4(content=v); DROP TABLE v; "
                               "CREATE VIEW v AS WITH s0 AS(SELECT 1)");
    for (int i = 0; i < 3000; i++) {
        sqlite3_str_appendf(sql,
                            ",s%d AS(SELECT*FROM(SELECT*FROM(SELECT*FROM(SELECT*FROM("
                            "SELECT*FROM(SELECT*FROM(SELECT*FROM(SELECT*FROM s%d))))))))",
                            i + 1, i);
    }
    sqlite3_str_appendall(sql, "SELECT * FROM s3000");
    assert_int_equal(sqlite3_open(path, &file), SQLITE_OK);
    assert_int_equal(sqlite3_exec(file, sqlite3_str_value(sql), NULL, NULL, NULL), 0);
    assert_int_equal(sqlite3_close(file), SQLITE_OK);
    sqlite3_free(sqlite3_str_finish(sql));
    debros_backup restore = {.path = path, .ns = "views"};
    assert_int_equal(debros_backup_restore(pair.node, &restore, &detail), DEBROS_ELIMIT);
    assert_non_null(strstr(detail.text, "depth limit"));
}

static void a_too_deep_expression_of_a_file_is_never_parsed(void **state)
{
    static const char sql[] = "CREATE VIEW v AS SELECT 1; PRAGMA writable_schema = ON; "
                              "UPDATE sqlite_schema SET sql = sql || "
                              "replace(hex(zeroblob(6000)), 0, ' COLLATE b')";
    sqlite3 *file = NULL;
    debros_detail detail = {{0}};
    (void)state;
    name("collate");
    assert_int_equal(sqlite3_open(path, &file), SQLITE_OK);
    assert_int_equal(sqlite3_exec(file, sql, NULL, NULL, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_close(file), SQLITE_OK);
    debros_backup restore = {.path = path, .ns = "collate"};
    assert_int_equal(debros_backup_restore(pair.node, &restore, &detail), DEBROS_ELIMIT);
    assert_non_null(strstr(detail.text, "the schema passes the depth limit"));
}

static bool until(void *data, uint64_t bytes, uint64_t total)
{
    (void)total;
    return bytes < *(uint64_t *)data;
}

static void who_stops_it_leaves_nothing(void **state)
{
    (void)state;
    debros_detail detail = {{0}};
    for (uint64_t most = 0; most <= 5000000; most += 5000000) {
        name("stopped");
        debros_backup backup = {.path = path, .progress = until, .data = &most};
        assert_int_equal(debros_backup_make(pair.client, &backup, &detail),
                         DEBROS_ECANCELED);
        assert_false(exists(path) || exists(unfinished));
    }
    debros_backup backup = {.path = path, .ns = "none"};
    assert_int_equal(debros_backup_make(pair.client, &backup, &detail), DEBROS_ENOTFOUND);
    assert_non_null(strstr(detail.text, "none"));
    assert_false(exists(path) || exists(unfinished));
}

/* The member forgets the copy that it has made. */
static bool restart(void *n_left, uint64_t bytes, uint64_t total)
{
    char addr[HARNESS_PATH];
    const char *listen = NULL;
    (void)total;
    if (bytes == 0 && (*(int *)n_left)-- > 0) {
        (void)harness_client(pair.node, &listen);
        snprintf(addr, sizeof(addr), "%.*s", (int)(strstr(listen, "/p2p") - listen),
                 listen);
        listen = addr;
        debros_config config = harness_config(&pair.folder);
        config.listen = &listen;
        assert_int_equal(harness_stop(pair.node), 0);
        debros_node_destroy(pair.node);
        pair.node = harness_create(&config);
        assert_int_equal(harness_start(pair.node), 0);
    }
    return true;
}

static void a_lost_copy_is_no_missing_namespace(void **state)
{
    (void)state;
    int n_left = 4; /* three for the first backup, and one for the second */
    name("lost.db");
    debros_backup backup = {.path = path, .progress = restart, .data = &n_left};
    assert_int_equal(debros_backup_make(pair.client, &backup, NULL), DEBROS_EBUSY);
    assert_int_equal(debros_backup_make(pair.client, &backup, NULL), 0);
}

static void a_backup_replaces_no_key(void **state)
{
    (void)state;
    debros_detail detail = {{0}};
    char id[64];
    name("app.key");
    assert_int_equal(debros_identity_new(path, id, &detail), 0);
    debros_backup backup = {.path = path, .replace = true};
    assert_int_equal(debros_backup_make(pair.client, &backup, &detail), DEBROS_EEXISTS);
    assert_int_equal(debros_identity_read(path, id, &detail), 0);
}

struct holder {
    debros_sql write;
    int calls;
};

/* The next write of the restore waits behind an endless one. */
static bool hold_and_stop(void *data, uint64_t bytes, uint64_t total)
{
    struct holder *holder = data;
    if (holder->calls == 0 && bytes > 0 && bytes < total) {
        assert_int_equal(debros_sql_exec(pair.client, &holder->write, NULL), 0);
        holder->calls++;
    }
    return holder->calls == 0 || holder->calls++ < 8;
}

static void a_restore_can_be_stopped_while_it_waits(void **state)
{
    static const debros_statement endless = {
        .sql = "INSERT INTO t WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
               "FROM n) SELECT count(*) FROM n"};
    (void)state;
    debros_detail detail = {{0}};
    struct holder holder = {
        .write = {.base.timeout = 600000, .statements = &endless, .n_statements = 1}};
    name("copy0");
    debros_backup backup = {
        .path = path, .ns = "waits", .progress = hold_and_stop, .data = &holder};
    assert_int_equal(debros_backup_restore(pair.client, &backup, &detail),
                     DEBROS_ECANCELED);
    assert_string_equal(detail.text, "stopped by the caller");
    debros_cancel(pair.client, &holder.write.base);
    assert_int_equal(debros_wait(pair.client, &holder.write.base), DEBROS_ECANCELED);
    debros_release(pair.client, &holder.write.base);
}

static void put_key(const char *ns)
{
    debros_kv req = {.ns = ns, .key = {(const uint8_t *)"a\nkey", 5}};
    assert_int_equal(debros_kv_put(pair.node, &req, NULL), 0);
    assert_int_equal(debros_wait(pair.node, &req.base), 0);
    debros_release(pair.node, &req.base);
}

static void a_restore_overwrites_no_key(void **state)
{
    (void)state;
    debros_detail detail = {{0}};
    debros_net create = {.target = "keys"};
    assert_int_equal(debros_ns_create(pair.node, &create, NULL), 0);
    assert_int_equal(debros_wait(pair.node, &create.base), 0);
    debros_release(pair.node, &create.base);
    put_key("keys");
    name("keys.db");
    debros_backup backup = {.path = path, .ns = "keys"};
    assert_int_equal(debros_backup_make(pair.node, &backup, &detail), 0);
    assert_int_equal(debros_backup_restore(pair.node, &backup, &detail), DEBROS_EEXISTS);
    assert_non_null(strstr(detail.text, "its key a?key"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_caller_may_have_the_small_stack_of_musl),
        cmocka_unit_test(a_file_with_too_deep_views_is_refused),
        cmocka_unit_test(a_too_deep_expression_of_a_file_is_never_parsed),
        cmocka_unit_test(a_namespace_moves_by_a_file),
        cmocka_unit_test(a_restore_overwrites_no_key),
        cmocka_unit_test(who_stops_it_leaves_nothing),
        cmocka_unit_test(a_backup_replaces_no_key),
        cmocka_unit_test(a_restore_can_be_stopped_while_it_waits),
        TEST_THREAD_SOAK(cmocka_unit_test(a_lost_copy_is_no_missing_namespace)),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

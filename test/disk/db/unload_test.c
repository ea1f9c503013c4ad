#include "db/backup/unload.h"

#include "command/command.h"
#include "db/backup/origin.h"
#include "db/backup/source.h"
#include "db/backup/unfinished.h"

#include <errno.h>
#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/test.h"

static char path[] = "/tmp/debros-unload-XXXXXX";

static int set_up(void **state)
{
    (void)state;
    int fd = mkstemp(path);
    return fd < 0 || close(fd) != 0;
}

static int tear_down(void **state)
{
    (void)state;
    return unlink(path);
}

static void run(sqlite3 *db, const char *sql)
{
    char *words = NULL;
    if (sqlite3_exec(db, sql, NULL, NULL, &words) != SQLITE_OK) {
        fail_msg("%s: %s", sql, words);
    }
}

/* The file holds what `sql` makes, and nothing else. */
static void make(const char *sql)
{
    sqlite3 *db = NULL;
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fclose(file);
    assert_int_equal(sqlite3_open(path, &db), SQLITE_OK);
    run(db, "BEGIN");
    run(db, sql);
    run(db, "COMMIT");
    sqlite3_close(db);
}

static size_t pairs; /* of keys and values */

static void run_statement(sqlite3 *db, const debros_statement *statement)
{
    bool expires = strcmp(statement->sql, DBR_COMMAND(DBR_CMD_KV_CREATE_TTL)) == 0;
    if (expires || strcmp(statement->sql, DBR_COMMAND(DBR_CMD_KV_CREATE)) == 0) {
        assert_int_equal(statement->n_params, 2 + expires);
        assert_true(!expires || statement->params[2].as.integer == 300);
        assert_int_equal(statement->params[0].type, DEBROS_BLOB);
        assert_int_equal(statement->params[1].type, DEBROS_BLOB);
        pairs++;
        return;
    }
    if (dbr_command_is(statement, DBR_CMD_RAW)) {
        const char *sql = (const char *)statement->params->as.bytes.data;
        run_statement(db, &(debros_statement){sql, statement->params + 1,
                                              statement->n_params - 1});
        return;
    }
    sqlite3_stmt *stmt = NULL;
    if (sqlite3_prepare_v2(db, statement->sql, -1, &stmt, NULL) != SQLITE_OK) {
        fail_msg("%s: %s", statement->sql, sqlite3_errmsg(db));
    }
    for (size_t i = 0; i < statement->n_params; i++) {
        const debros_value *value = &statement->params[i];
        int at = (int)i + 1;
        const char *data = (const char *)value->as.bytes.data;
        switch (value->type) {
        case DEBROS_INTEGER:
            sqlite3_bind_int64(stmt, at, value->as.integer);
            break;
        case DEBROS_REAL:
            sqlite3_bind_double(stmt, at, value->as.real);
            break;
        case DEBROS_TEXT:
            sqlite3_bind_text(stmt, at, data, (int)value->as.bytes.len, SQLITE_TRANSIENT);
            break;
        case DEBROS_BLOB:
            sqlite3_bind_blob(stmt, at, data, (int)value->as.bytes.len, SQLITE_TRANSIENT);
            break;
        case DEBROS_NULL:
            break;
        }
    }
    if (sqlite3_step(stmt) != SQLITE_DONE) {
        fail_msg("%s: %s", statement->sql, sqlite3_errmsg(db));
    }
    sqlite3_finalize(stmt);
}

static int open_file(struct dbr_unload **out, const char *name, debros_detail *detail)
{
    return dbr_unload_open(out, &(struct dbr_source){.path = name}, detail);
}

/* Runs all that comes, each batch a transaction. */
static sqlite3 *load(size_t *batches)
{
    struct dbr_unload *unload = NULL;
    struct dbr_unload_batch batch;
    debros_detail detail = {{0}};
    sqlite3 *db = NULL;
    assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
    if (open_file(&unload, path, &detail) != 0 ||
        dbr_unload_begin_all(unload, &detail) != 0) {
        fail_msg("%s", detail.text);
    }
    for (*batches = 0;; ++*batches) {
        if (dbr_unload_next(unload, &batch, &detail) != 0) {
            fail_msg("%s", detail.text);
        }
        if (batch.n == 0) {
            break;
        }
        assert_true(batch.n <= 1000 && batch.arena.used < (3u << 20));
        run(db, "BEGIN");
        for (size_t i = 0; i < batch.n; i++) {
            assert_true(i == 0 || !strstr(batch.statements[i].sql, "foreign_keys"));
            run_statement(db, &batch.statements[i]);
        }
        run(db, "COMMIT");
        dbr_unload_batch_finish(&batch);
    }
    dbr_unload_batch_finish(&batch);
    dbr_unload_close(unload);
    return db;
}

/* Both databases answer this alike. */
static void assert_same(sqlite3 *db, const char *sql)
{
    sqlite3 *from = NULL;
    sqlite3_stmt *a = NULL;
    sqlite3_stmt *b = NULL;
    assert_int_equal(sqlite3_open(path, &from), SQLITE_OK);
    assert_int_equal(sqlite3_prepare_v2(db, sql, -1, &a, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_prepare_v2(from, sql, -1, &b, NULL), SQLITE_OK);
    int rows = 0;
    int rc;
    while ((rc = sqlite3_step(a)) == SQLITE_ROW) {
        assert_int_equal(sqlite3_step(b), SQLITE_ROW);
        for (int i = 0; i < sqlite3_column_count(a); i++) {
            assert_int_equal(sqlite3_column_type(a, i), sqlite3_column_type(b, i));
            int len = sqlite3_column_bytes(a, i);
            assert_int_equal(len, sqlite3_column_bytes(b, i));
            if (len > 0) {
                assert_memory_equal(sqlite3_column_blob(a, i), sqlite3_column_blob(b, i),
                                    (size_t)len);
            }
        }
        rows++;
    }
    assert_int_equal(rc, SQLITE_DONE);
    assert_int_equal(sqlite3_step(b), SQLITE_DONE);
    assert_true(rows > 0);
    sqlite3_finalize(a);
    sqlite3_finalize(b);
    sqlite3_close(from);
}

static void every_kind_of_table_comes_back(void **state)
{
    (void)state;
    size_t n = 0;
    make("PRAGMA user_version = 7; PRAGMA application_id = -2;"
         "CREATE TABLE child(p REFERENCES parent(id), \"odd \"\"name\" TEXT, rowid);"
         "CREATE TABLE parent(id INTEGER PRIMARY KEY AUTOINCREMENT, up REFERENCES "
         "parent(id), twice AS (id * 2));"
         "CREATE TABLE flat(a, b, PRIMARY KEY(b, a)) WITHOUT ROWID;"
         "CREATE VIRTUAL TABLE words USING fts5(t);"
         "CREATE VIRTUAL TABLE outer_words USING fts5(a, content='flat_view', "
         "content_rowid='n');"
         "CREATE VIEW flat_view AS SELECT b AS n, a FROM flat;"
         "CREATE VIRTUAL TABLE box USING rtree(id, low, high);"
         "CREATE INDEX i ON flat(a) WHERE b > 1; CREATE TABLE log(what);"
         "INSERT INTO parent(id, up) VALUES(1, NULL), (5, 1), (8, 5);"
         "CREATE TRIGGER t AFTER INSERT ON parent BEGIN INSERT INTO log VALUES(1); END;"
         "INSERT INTO child VALUES(5, 'x', 9), (NULL, NULL, 1.5), (8, 'y', x'00');"
         "INSERT INTO flat VALUES('one', 1), ('two', 2);"
         "INSERT INTO words(rowid, t) VALUES(77, 'a long story');"
         "INSERT INTO box VALUES(3, 1.0, 2.0); INSERT INTO log VALUES('first');"
         "INSERT INTO outer_words(outer_words) VALUES('rebuild');"
         "DELETE FROM parent WHERE id = 99;");
    sqlite3 *db = load(&n);
    assert_same(db, "SELECT * FROM pragma_user_version, pragma_application_id");
    assert_same(db, "SELECT oid, * FROM child");
    assert_same(db, "SELECT * FROM parent");
    assert_same(db, "SELECT * FROM flat");
    assert_same(db, "SELECT * FROM log");
    assert_same(db, "SELECT * FROM box");
    assert_same(db, "SELECT * FROM sqlite_sequence");
    assert_same(db, "SELECT rowid, t FROM words WHERE words MATCH 'story'");
    assert_same(db, "SELECT rowid, a FROM outer_words WHERE outer_words MATCH 'two'");
    assert_same(db, "SELECT type, name, sql FROM sqlite_schema WHERE name NOT LIKE "
                    "'sqlite%' ORDER BY name");
    sqlite3_close(db);
}

static void keys_and_values_are_no_table(void **state)
{
    (void)state;
    size_t n = 0;
    make(
        "CREATE TABLE _debros_kv(key BLOB PRIMARY KEY, value BLOB, version BLOB) WITHOUT "
        "ROWID; INSERT INTO _debros_kv VALUES(x'6b', x'76', x'00'), ('l', x'', x'00'), "
        "('k', 'hidden by the blob', x'00')");
    pairs = 0;
    sqlite3_close(load(&n));
    assert_int_equal(pairs, 2);
    assert_int_equal(n, 1);
    make("CREATE TABLE _debros_kv(key BLOB PRIMARY KEY, version BLOB, deadline INTEGER, "
         "value BLOB) WITHOUT ROWID; CREATE TABLE _debros_kv_clock(id INTEGER PRIMARY "
         "KEY, ms INTEGER); INSERT INTO _debros_kv_clock VALUES(1, 700); INSERT INTO "
         "_debros_kv VALUES(x'6b', x'', NULL, x'76'), (x'6c', x'', 1000, x'')");
    pairs = 0;
    sqlite3_close(load(&n));
    assert_int_equal(pairs, 2);
    assert_int_equal(n, 2);
}

static void many_rows_come_in_parts(void **state)
{
    (void)state;
    size_t n = 0;
    make("CREATE TABLE t(a, b); INSERT INTO t WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL "
         "SELECT i + 1 FROM n WHERE i < 60007) SELECT i, hex(i) FROM n;"
         "INSERT INTO t VALUES(0, zeroblob(1500000)), (1, zeroblob(700000))");
    sqlite3 *db = load(&n);
    assert_true(n > 4 && n < 30);
    assert_same(db, "SELECT rowid, * FROM t");
    sqlite3_close(db);
}

static void small_tables_share_a_batch(void **state)
{
    (void)state;
    size_t n = 0;
    sqlite3_str *all = sqlite3_str_new(NULL);
    for (int i = 0; i < 100; i++) {
        sqlite3_str_appendf(all,
                            "CREATE TABLE t%d(a PRIMARY KEY %s);"
                            "WITH n(i) AS (VALUES (1) UNION SELECT i + 1 FROM n LIMIT %d)"
                            "INSERT INTO t%d SELECT i FROM n;"
                            "CREATE TRIGGER g%d INSERT ON t%d BEGIN DELETE FROM t1; END;",
                            i, i % 7 == 6 ? "REFERENCES t99" : "", i % 50, i, i, i);
    }
    make(sqlite3_str_value(all));
    sqlite3_free(sqlite3_str_finish(all));
    sqlite3 *db = load(&n);
    assert_in_range(n, 5, 8);
    assert_same(db, "SELECT name, sql FROM sqlite_schema ORDER BY name");
    for (int i = 0; i < 100; i++) {
        char sql[64];
        snprintf(sql, sizeof(sql), "SELECT count(*), sum(a) FROM t%d", i);
        assert_same(db, sql);
    }
    sqlite3_close(db);
}

static void empty_tables_do_not_fill_a_batch(void **state)
{
    (void)state;
    static const char *const behind[] = {
        "CREATE INDEX i ON t0(a)", "CREATE VIEW v AS SELECT 1", "PRAGMA user_version = 1",
        "INSERT INTO t299(a) VALUES (1)"};
    for (size_t k = 0; k < sizeof(behind) / sizeof(behind[0]); k++) {
        size_t n = 0;
        sqlite3_str *all = sqlite3_str_new(NULL);
        for (int i = 0; i < 300; i++) {
            sqlite3_str_appendf(all, "CREATE TABLE t%d(a, b, c, d, e, f, g, h, i);", i);
        }
        sqlite3_str_appendall(all, behind[k]);
        make(sqlite3_str_value(all));
        sqlite3_free(sqlite3_str_finish(all));
        sqlite3 *db = load(&n);
        assert_same(db, "SELECT name, sql FROM sqlite_schema ORDER BY name");
        assert_same(db, "SELECT count(*) FROM t299");
        assert_same(db, "PRAGMA user_version");
        sqlite3_close(db);
    }
}

static void other_files_are_refused(void **state)
{
    (void)state;
    struct dbr_unload *unload = NULL;
    debros_detail detail;
    FILE *file = fopen(path, "w");
    for (int i = 0; i < 1000; i++) {
        fputs("no database\n", file);
    }
    fclose(file);
    assert_int_equal(open_file(&unload, path, &detail), DEBROS_EINVAL);
    assert_non_null(strstr(detail.text, path));
    assert_int_equal(open_file(&unload, "/tmp/debros-no-such-file", &detail),
                     DEBROS_ENOTFOUND);
    make("CREATE TABLE t AS SELECT randomblob(100000) AS a");
    assert_int_equal(truncate(path, 40960), 0);
    assert_int_equal(open_file(&unload, path, &detail), DEBROS_EINVAL);
    assert_null(unload);
}

static void a_foreign_file_reaches_nothing_outside(void **state)
{
    (void)state;
    static const char *const refused[] = {
        "SELECT * FROM pointer", "SELECT * FROM library", "ATTACH ':memory:' AS other",
        "PRAGMA writable_schema = ON; DELETE FROM sqlite_temp_schema"};
    struct dbr_source source = {.path = path};
    make("CREATE VIEW pointer AS SELECT fts3_tokenizer('simple');"
         "CREATE VIEW library AS SELECT load_extension('none');"
         "CREATE VIRTUAL TABLE words USING fts4;"
         "CREATE VIEW plain AS SELECT * FROM words");
    assert_int_equal(dbr_source_open(&source, NULL, NULL), 0);
    run(source.sql, "SELECT * FROM plain; CREATE TEMP TABLE t(a)");
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
        assert_int_equal(sqlite3_exec(source.sql, refused[i], NULL, NULL, NULL),
                         SQLITE_ERROR);
    }
    sqlite3_close(source.sql);
}

static int good_reads;
static sqlite3_syscall_ptr usual_read;

static ssize_t read_but_once(int fd, void *out, size_t len, int64_t offset)
{
    if (good_reads-- == 0) {
        errno = EIO;
        return -1;
    }
    return pread(fd, out, len, (off_t)offset);
}

/* Read number `n` of SQLite fails; with -1, none does. */
static void fail_read(int n)
{
    sqlite3_vfs *vfs = sqlite3_vfs_find("unix");
    const char *name = vfs->xGetSystemCall(vfs, "pread64") != NULL ? "pread64" : "pread";
    usual_read = usual_read != NULL ? usual_read : vfs->xGetSystemCall(vfs, name);
    if (usual_read == NULL || sizeof(off_t) != sizeof(int64_t)) {
        skip();
    }
    good_reads = n;
    (void)vfs->xSetSystemCall(vfs, name,
                              n < 0 ? usual_read : (sqlite3_syscall_ptr)read_but_once);
}

static void a_failed_read_says_nothing_about_a_backup(void **state)
{
    (void)state;
    bool is_unfinished = false;
    bool is_empty = false;
    bool has_struck = true;
    make("CREATE TABLE _debros_kv AS SELECT 1; CREATE TABLE _debros_backup AS "
         "SELECT 'shop' AS namespace, 7 AS log_index, 1 AS time_ms");
    for (int n = 0; has_struck; n++) {
        sqlite3 *db = NULL;
        struct dbr_backup_origin origin;
        assert_true(n < 100);
        fail_read(n);
        int checked = dbr_unfinished_check(&is_unfinished, &is_empty, path, NULL);
        has_struck = good_reads < 0;
        fail_read(-1);
        assert_int_equal(checked, has_struck ? DEBROS_EIO : 0);
        assert_true(has_struck || !is_empty);
        assert_int_equal(sqlite3_open(path, &db), SQLITE_OK);
        run(db, "SELECT * FROM sqlite_schema");
        fail_read(n);
        int err = dbr_backup_origin_read(&origin, db);
        fail_read(-1);
        assert_true(err == DEBROS_EIO || (err == 0 && origin.indexes[0] == 7));
        sqlite3_close(db);
    }
    assert_int_equal(truncate(path, 1000), 0);
    assert_int_not_equal(dbr_unfinished_check(&is_unfinished, &is_empty, path, NULL),
                         DEBROS_EIO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_kind_of_table_comes_back),
        cmocka_unit_test(keys_and_values_are_no_table),
        cmocka_unit_test(many_rows_come_in_parts),
        cmocka_unit_test(small_tables_share_a_batch),
        cmocka_unit_test(empty_tables_do_not_fill_a_batch),
        cmocka_unit_test(other_files_are_refused),
        cmocka_unit_test(a_foreign_file_reaches_nothing_outside),
        cmocka_unit_test(a_failed_read_says_nothing_about_a_backup),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

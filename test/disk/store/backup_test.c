#include "store/backup/backup.h"

#include <sqlite3.h>
#include <stdio.h>

#include "vfs/page.h"
#include "leading.h"
#include "store/internal.h"

/* One step with numbers; its first answer's cells, or NULL: f->query->reply says why. */
static const debros_value *step(struct fixture *f, const char *ns, const char *text,
                                const int64_t *numbers, size_t n)
{
    debros_value params[3];
    for (size_t i = 0; i < n; i++) {
        params[i] = (debros_value){.type = DEBROS_INTEGER, .as.integer = numbers[i]};
    }
    debros_statement statement = {text, params, n};
    dbr_query_job_destroy(f->query);
    f->query = dbr_query_job_create(1, ns, &statement);
    dbr_store_query(f->store, f->query, 0);
    const struct dbr_sql_reply *reply = f->query->reply;
    return reply->status == 0 && reply->n_results == 1 ? reply->results[0].cells : NULL;
}

static int64_t begin(struct fixture *f)
{
    const debros_value *cells =
        step(f, "default", DBR_COMMAND(DBR_CMD_BACKUP_BEGIN), NULL, 0);
    assert_non_null(cells);
    assert_int_equal(f->query->reply->index, cells[1].as.integer);
    return cells[0].as.integer;
}

/* All of it, as a database in memory. */
static sqlite3 *read_all(struct fixture *f, int64_t id, int64_t size)
{
    sqlite3 *db = NULL;
    uint8_t *bytes = sqlite3_malloc64((uint64_t)size);
    for (int64_t at = 0; at < size;) {
        int64_t params[] = {id, at, 10000};
        const debros_value *part =
            step(f, "default", DBR_COMMAND(DBR_CMD_BACKUP_READ), params, 3);
        assert_non_null(part);
        assert_true(part->as.bytes.len > 0);
        memcpy(bytes + at, part->as.bytes.data, part->as.bytes.len);
        at += (int64_t)part->as.bytes.len;
    }
    assert_int_equal(sqlite3_open(":memory:", &db), SQLITE_OK);
    assert_int_equal(sqlite3_deserialize(db, "main", bytes, size, size,
                                         SQLITE_DESERIALIZE_FREEONCLOSE),
                     SQLITE_OK);
    return db;
}

static void assert_one(sqlite3 *db, const char *sql, const char *wanted)
{
    sqlite3_stmt *stmt = NULL;
    assert_int_equal(sqlite3_prepare_v2(db, sql, -1, &stmt, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_step(stmt), SQLITE_ROW);
    assert_string_equal((const char *)sqlite3_column_text(stmt, 0), wanted);
    sqlite3_finalize(stmt);
}

static void it_is_the_state_of_its_beginning(void **state)
{
    (void)state;
    struct fixture f;
    size_t steps = 0;
    int64_t left = 1;
    int64_t size = 0;
    char index[24];
    fixture_init_clock(&f);
    f.config.bulk_step = DBR_PAGE_SIZE;
    fixture_reopen(&f);
    fixture_must(&f, "default", "CREATE TABLE t AS SELECT randomblob(1500000) AS a");
    leading_write(&f, NULL, "DELETE FROM t WHERE a IS NULL RETURNING a");
    snprintf(index, sizeof(index), "%d", (int)f.index);
    int64_t id = begin(&f);
    while (left > 0) { /* writes go on between the steps */
        fixture_must(&f, "default", "INSERT INTO t VALUES(randomblob(5000))");
        const debros_value *cells =
            step(&f, "default", DBR_COMMAND(DBR_CMD_BACKUP_COPY), &id, 1);
        assert_non_null(cells);
        assert_true(cells[0].as.integer < left || steps == 0);
        left = cells[0].as.integer;
        size = cells[1].as.integer;
        steps++;
    }
    assert_true(steps > 3);
    assert_int_equal(atomic_load(&f.store->n_pins), 0);
    sqlite3 *db = read_all(&f, id, size);
    assert_one(db, "PRAGMA integrity_check", "ok");
    assert_one(db, "SELECT count(*) FROM t", "1");
    assert_one(db, "SELECT log_index FROM _debros_backup", index);
    assert_one(db,
               "SELECT group_concat(name) FROM sqlite_schema WHERE name GLOB '_debros*'",
               "_debros_backup");
    sqlite3_close(db);
    assert_non_null(
        step(&f, "default", DBR_COMMAND(DBR_CMD_BACKUP_COPY), &id, 1)); /* harmless */
    (void)step(&f, "default", DBR_COMMAND(DBR_CMD_BACKUP_END), &id, 1);
    assert_int_equal(f.query->reply->status, 0);
    assert_null(f.store->backups.list);
    (void)step(&f, "default", DBR_COMMAND(DBR_CMD_BACKUP_COPY), &id, 1);
    assert_int_equal(f.query->reply->status, DEBROS_ENOTFOUND);
    fixture_finish(&f);
}

static void others_questions_are_refused(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_clock(&f);
    int64_t id = begin(&f);
    (void)begin(&f);
    assert_null(step(&f, "default", DBR_COMMAND(DBR_CMD_BACKUP_BEGIN), NULL, 0));
    assert_int_equal(f.query->reply->status, DEBROS_EBUSY);
    assert_null(step(&f, "none", DBR_COMMAND(DBR_CMD_BACKUP_BEGIN), NULL, 0));
    assert_int_equal(f.query->reply->status, DEBROS_ENOTFOUND);
    assert_null(step(&f, "_system", DBR_COMMAND(DBR_CMD_BACKUP_BEGIN), NULL, 0));
    assert_int_equal(f.query->reply->status, DEBROS_ENOTFOUND);
    static const int64_t wrong[][2] = {
        {0, 10}, {-1, 10}, {0, 0}, {0, DBR_BACKUP_READ + 1}};
    for (size_t i = 0; i < DBR_COUNT(wrong); i++) { /* the first: it is not ready */
        int64_t params[] = {id, wrong[i][0], wrong[i][1]};
        assert_null(step(&f, "default", DBR_COMMAND(DBR_CMD_BACKUP_READ), params, 3));
        assert_int_equal(f.query->reply->status, DEBROS_EINVAL);
        while (i == 0 &&
               step(&f, "default", DBR_COMMAND(DBR_CMD_BACKUP_COPY), &id, 1)->as.integer >
                   0) {
        }
    }
    int64_t end[] = {id, INT64_MAX, 10};
    const debros_value *none =
        step(&f, "default", DBR_COMMAND(DBR_CMD_BACKUP_READ), end, 3);
    assert_true(none != NULL && none->as.bytes.len == 0);
    fixture_finish(&f);
}

/* Whoever asked has gone: the WAL must not grow for ever. */
static void who_does_not_ask_loses_it(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_clock(&f);
    int64_t id = begin(&f);
    fixture_now += DBR_BACKUP_KEEP_MS - 1;
    fixture_must(&f, "default", "CREATE TABLE t(a)");
    assert_int_equal(atomic_load(&f.store->n_pins), 1);
    fixture_now++;
    fixture_must(&f, "default", "INSERT INTO t VALUES(1)");
    assert_int_equal(atomic_load(&f.store->n_pins), 0);
    assert_null(step(&f, "default", DBR_COMMAND(DBR_CMD_BACKUP_COPY), &id, 1));
    fixture_finish(&f);
}

static void a_snapshot_ends_what_is_not_ready(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_clock(&f);
    int64_t ready = begin(&f);
    while (step(&f, "default", DBR_COMMAND(DBR_CMD_BACKUP_COPY), &ready, 1)->as.integer >
           0) {
    }
    int64_t begun = begin(&f);
    dbr_backups_cancel(f.store);
    assert_non_null(step(&f, "default", DBR_COMMAND(DBR_CMD_BACKUP_COPY), &ready, 1));
    assert_null(step(&f, "default", DBR_COMMAND(DBR_CMD_BACKUP_COPY), &begun, 1));
    fixture_finish(&f);
}

static void a_full_disk_is_told(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_clock(&f);
    fixture_must(&f, "default", "CREATE TABLE t AS SELECT randomblob(100000) AS a");
    int64_t id = begin(&f);
    sim_disk_set_full(f.disk, true);
    assert_null(step(&f, "default", DBR_COMMAND(DBR_CMD_BACKUP_COPY), &id, 1));
    assert_int_equal(f.query->reply->status, DEBROS_ENOSPC);
    sim_disk_set_full(f.disk, false);
    assert_null(f.store->backups.list);
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_the_state_of_its_beginning),
        cmocka_unit_test(others_questions_are_refused),
        cmocka_unit_test(who_does_not_ask_loses_it),
        cmocka_unit_test(a_snapshot_ends_what_is_not_ready),
        cmocka_unit_test(a_full_disk_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

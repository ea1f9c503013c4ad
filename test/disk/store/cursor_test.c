/* Results that are read in parts, from the side that answers. */
#include "store/read/cursor.h"

#include "fixture.h"
#include "store/internal.h"

static void up(struct fixture *f)
{
    fixture_init_clock(f);
    fixture_must(f, "default",
                 "CREATE TABLE t AS WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT "
                 "n + 1 FROM c WHERE n < 100) SELECT n FROM c");
}

/* One step, by another reader than the last one; the number that its answer begins with,
 * or -1: f->query->reply says why. */
static int64_t step(struct fixture *f, const char *text, const debros_value *params,
                    size_t n)
{
    static size_t reader;
    debros_statement statement = {text, params, n};
    dbr_query_job_destroy(f->query);
    f->query = dbr_query_job_create(1, "default", &statement);
    dbr_store_query(f->store, f->query, reader++ % 2);
    const struct dbr_sql_reply *reply = f->query->reply;
    return reply->status == 0 ? reply->results[0].cells[0].as.integer : -1;
}

static debros_value number(int64_t n)
{
    return (debros_value){.type = DEBROS_INTEGER, .as.integer = n};
}

static int64_t begin(struct fixture *f, const char *sql, int64_t bytes)
{
    debros_value params[] = {
        number(bytes),
        {.type = DEBROS_TEXT, .as.bytes = {(const uint8_t *)sql, strlen(sql)}}};
    return step(f, DBR_COMMAND(DBR_CMD_ROWS_BEGIN), params, 2);
}

static int64_t next(struct fixture *f, int64_t id, int64_t parts)
{
    debros_value params[] = {number(id), number(parts), number(1)};
    return step(f, DBR_COMMAND(DBR_CMD_ROWS_NEXT), params, 3);
}

static int64_t say(struct fixture *f, const char *text, int64_t id)
{
    debros_value param = number(id);
    return step(f, text, &param, 1);
}

/* The rows of the last answer. */
static const debros_result *rows(const struct fixture *f)
{
    assert_int_equal(f->query->reply->n_results, 2);
    return &f->query->reply->results[1];
}

static void assert_refused(const struct fixture *f, int64_t id, int err,
                           const char *words)
{
    assert_int_equal(id, -1);
    assert_int_equal(f->query->reply->status, err);
    assert_non_null(strstr(f->query->reply->detail, words));
}

static void parts_are_of_the_state_of_their_beginning(void **state)
{
    (void)state;
    struct fixture f;
    up(&f);
    uint64_t index = f.index;
    int64_t parts = 0;
    int64_t id = begin(&f, "SELECT n FROM t ORDER BY n", 1);
    while (id > 0) {
        assert_int_equal(rows(&f)->n_rows, 1);
        assert_int_equal(rows(&f)->cells[0].as.integer, ++parts);
        assert_int_equal(f.query->reply->index, index);
        fixture_must(&f, "default", "UPDATE t SET n = -n");
        id = next(&f, id, parts);
    }
    assert_int_equal(id, 0);
    assert_int_equal(parts, 100);
    assert_null(f.store->cursors.list);
    fixture_finish(&f);
}

static void a_short_result_has_one_part(void **state)
{
    (void)state;
    struct fixture f;
    up(&f);
    assert_int_equal(begin(&f, "SELECT n FROM t", 100000), 0);
    assert_int_equal(rows(&f)->n_rows, 100);
    assert_int_equal(begin(&f, "SELECT n FROM t WHERE n > 100", 1), 0);
    assert_int_equal(rows(&f)->n_columns, 1);
    assert_int_equal(rows(&f)->n_rows, 0);
    assert_null(f.store->cursors.list);
    fixture_finish(&f);
}

/* A part that did not arrive is not skipped, and none is told twice. */
static void another_part_is_refused(void **state)
{
    (void)state;
    struct fixture f;
    up(&f);
    int64_t id = begin(&f, "SELECT n FROM t", 1);
    assert_refused(&f, next(&f, id, 0), DEBROS_EPROTO, "another part");
    assert_refused(&f, next(&f, id, 2), DEBROS_EPROTO, "another part");
    assert_int_equal(next(&f, id, 1), id);
    assert_refused(&f, next(&f, id + 1, 2), DEBROS_ENOTFOUND, "no longer");
    assert_int_equal(say(&f, DBR_COMMAND(DBR_CMD_ROWS_END), id), 0);
    assert_refused(&f, next(&f, id, 2), DEBROS_ENOTFOUND, "no longer");
    fixture_finish(&f);
}

/* One row fits, two do not: the second one is the first of the next part. */
static void a_row_without_room_waits(void **state)
{
    (void)state;
    struct fixture f;
    up(&f);
    int64_t id = begin(&f,
                       "SELECT CASE n WHEN 1 THEN zeroblob(3000000) ELSE "
                       "zeroblob(14000000) END FROM t WHERE n < 3 ORDER BY n",
                       DBR_SQL_MAX_REPLY);
    assert_true(id > 0);
    assert_int_equal(rows(&f)->n_rows, 1);
    id = next(&f, id, 1);
    assert_int_equal(rows(&f)->n_rows, 1);
    assert_int_equal(rows(&f)->cells[0].as.bytes.len, 14000000);
    assert_int_equal(next(&f, id, 2), 0);
    assert_int_equal(rows(&f)->n_rows, 0);
    assert_refused(&f, begin(&f, "SELECT zeroblob(17000000)", 1), DEBROS_ELIMIT,
                   "substr");
    fixture_finish(&f);
}

static void nobody_keeps_a_state_for_ever(void **state)
{
    (void)state;
    struct fixture f;
    up(&f);
    int64_t left = begin(&f, "SELECT n FROM t", 1);
    fixture_now += DBR_ROWS_KEEP_MS - 1;
    int64_t kept = begin(&f, "SELECT n FROM t", 1);
    assert_int_equal(step(&f, DBR_COMMAND(DBR_CMD_ROWS_SWEEP), NULL, 0), 2);
    fixture_now++;
    assert_int_equal(step(&f, DBR_COMMAND(DBR_CMD_ROWS_SWEEP), NULL, 0), 1);
    assert_refused(&f, next(&f, left, 1), DEBROS_ENOTFOUND, "no longer");
    for (int64_t i = 0; i < DBR_CURSOR_AGE_MS; i += DBR_ROWS_KEEP_MS / 2) {
        assert_int_equal(say(&f, DBR_COMMAND(DBR_CMD_ROWS_KEEP), kept), kept);
        fixture_now += DBR_ROWS_KEEP_MS / 2;
    }
    assert_refused(&f, next(&f, kept, 1), DEBROS_ELIMIT, "more than 10 minutes");
    assert_null(f.store->cursors.list);
    fixture_finish(&f);
}

/* Its read transaction keeps the WAL from beginning anew. */
static void much_that_is_written_ends_them(void **state)
{
    (void)state;
    struct fixture f;
    up(&f);
    f.config.wal_pages = 100;
    fixture_reopen(&f);
    int64_t id = begin(&f, "SELECT n FROM t", 1);
    fixture_must(&f, "default", "CREATE TABLE much AS SELECT randomblob(7000000)");
    assert_int_equal(next(&f, id, 1), id);
    fixture_must(&f, "default", "INSERT INTO much SELECT randomblob(3000000)");
    assert_refused(&f, next(&f, id, 2), DEBROS_ELIMIT, "too much was written");
    fixture_finish(&f);
}

static void there_are_so_many_at_most(void **state)
{
    (void)state;
    struct fixture f;
    up(&f);
    for (size_t i = 0; i < DBR_CURSORS_MAX / 2; i++) {
        assert_true(begin(&f, "SELECT n FROM t", 1) > 0);
    }
    assert_refused(&f, begin(&f, "SELECT n FROM t", 1), DEBROS_EBUSY,
                   "64 streamed results");
    assert_int_equal(begin(&f, "SELECT n FROM t", 100000), 0);
    fixture_now += DBR_ROWS_KEEP_MS;
    assert_true(begin(&f, "SELECT n FROM t", 1) > 0);
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(parts_are_of_the_state_of_their_beginning),
        cmocka_unit_test(a_short_result_has_one_part),
        cmocka_unit_test(another_part_is_refused),
        cmocka_unit_test(a_row_without_room_waits),
        cmocka_unit_test(nobody_keeps_a_state_for_ever),
        cmocka_unit_test(much_that_is_written_ends_them),
        cmocka_unit_test(there_are_so_many_at_most),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Scripts as tools write them: what stands around their statements holds, for them alone.
 */
#include "store/fixture.h"

#define MAX 16

static struct fixture f;

/* Statements up to NULL, as one transaction. */
static const struct dbr_sql_reply *send_all(const char *const *texts)
{
    debros_statement list[MAX] = {{0}};
    size_t count = 0;
    while (texts[count] != NULL) {
        assert_true(count < MAX);
        list[count].sql = texts[count];
        count++;
    }
    return fixture_exec_list(&f, "default", list, count);
}

#define script(...) send_all((const char *const[]){__VA_ARGS__, NULL})

static const char *rows(const char *sql)
{
    return fixture_rows(&f, "default", sql);
}

static void must(const char *sql)
{
    fixture_must(&f, "default", sql);
}

static int setup(void **state)
{
    (void)state;
    fixture_init_default(&f);
    must("CREATE TABLE customer(id INTEGER PRIMARY KEY, name TEXT)");
    must("CREATE TABLE orders(id INTEGER PRIMARY KEY, customer INTEGER REFERENCES "
         "customer(id) ON DELETE CASCADE)");
    must("INSERT INTO customer VALUES (1, 'Ana'), (2, 'Bo')");
    must("INSERT INTO orders VALUES (1, 1), (2, 2), (3, 2)");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

#define REBUILD                                                                          \
    "CREATE TABLE customer_new(id INTEGER PRIMARY KEY, name TEXT NOT NULL)",             \
        "INSERT INTO customer_new SELECT id, name FROM customer", "DROP TABLE customer", \
        "ALTER TABLE customer_new RENAME TO customer"

static void a_table_is_made_anew_and_nothing_that_refers_to_it_goes(void **state)
{
    (void)state;
    assert_reply(script("PRAGMA foreign_keys=OFF", REBUILD, "PRAGMA foreign_keys=ON"), 0,
                 "");
    assert_reply(script("BEGIN", "pragma main.foreign_keys (0)", REBUILD, "END"), 0, "");
    assert_string_equal(rows("SELECT count(*) FROM orders"), "3");
    must("DELETE FROM customer WHERE id = 2"); /* on again, for who comes later */
    assert_string_equal(rows("SELECT id FROM orders"), "1");
    fixture_reopen(&f);
    assert_string_equal(rows("SELECT id FROM orders"), "1");
}

static void what_refers_to_nothing_is_named_and_undone(void **state)
{
    (void)state;
    assert_reply(
        script("PRAGMA foreign_keys=OFF", "DELETE FROM customer WHERE id = 2"),
        DEBROS_ESQL,
        "statement 2: FOREIGN KEY constraint failed: row 2 of orders refers to a "
        "row of customer that is not there");
    assert_reply(
        script("PRAGMA defer_foreign_keys=1", "INSERT INTO orders VALUES (9, 9)",
               "PRAGMA defer_foreign_keys=0"),
        DEBROS_ESQL,
        "statement 3: FOREIGN KEY constraint failed: row 9 of orders refers to a "
        "row of customer that is not there");
    assert_reply(script("PRAGMA foreign_keys=OFF", "DROP TABLE customer",
                        "CREATE TABLE customer(id)"),
                 DEBROS_ESQL,
                 "statement 3: foreign key mismatch - "
                 "\"orders\" referencing \"customer\"");
    assert_string_equal(rows("SELECT count(*) FROM customer"), "2");
    assert_string_equal(rows("SELECT count(*) FROM orders"), "3");
}

/* In entries of statements. See test/python/pragma_test.py for what a leader does. */
static void keys_are_off_from_there_to_there(void **state)
{
    (void)state;
    assert_reply(script("DELETE FROM customer WHERE id = 1", "PRAGMA foreign_keys=OFF",
                        "INSERT INTO orders VALUES (4, 4)",
                        "INSERT INTO customer VALUES (4, 'Di')", "PRAGMA foreign_keys=ON",
                        "DELETE FROM customer WHERE id = 2"),
                 0, "");
    assert_string_equal(rows("SELECT id FROM orders"), "4");
}

static void neighbours_in_an_entry_keep_their_keys(void **state)
{
    (void)state;
    const debros_statement off[] = {{.sql = "PRAGMA foreign_keys=OFF"},
                                    {.sql = "INSERT INTO orders VALUES (5, 5)"},
                                    {.sql = "PRAGMA foreign_keys=ON"},
                                    {.sql = "INSERT INTO customer VALUES (5, 'Ed')"}};
    const debros_statement bad = {.sql = "INSERT INTO orders VALUES (7, 7)"};
    struct dbr_sql_transaction t[] = {fixture_transaction(&f, "default", &bad, 1),
                                      fixture_transaction(&f, "default", off, 4),
                                      fixture_transaction(&f, "default", &bad, 1)};
    const int expected[] = {DEBROS_ESQL, 0, DEBROS_ESQL};
    assert_int_equal(fixture_apply(&f, fixture_entry(++f.index, t, 3)), 0);
    int i = 0;
    for (const struct dbr_apply_outcome *o = f.job->outcomes; o != NULL; o = o->next) {
        assert_int_equal(o->reply->status, expected[i++]);
    }
    assert_int_equal(i, 3);
    assert_string_equal(rows("SELECT count(*) FROM orders"), "4");
}

static void begin_and_commit_belong_together(void **state)
{
    (void)state;
    assert_reply(script("BEGIN IMMEDIATE TRANSACTION", "DELETE FROM orders", "COMMIT"), 0,
                 "");
    assert_int_equal(f.job->outcomes->reply->n_results, 3);
    assert_int_equal(f.job->outcomes->reply->results[2].n_columns, 0);
    assert_reply(script("BEGIN", "DELETE FROM customer"), DEBROS_ESQL,
                 "statement 2: BEGIN without COMMIT: the end of the script is missing");
    assert_reply(script("BEGIN", "BEGIN"), DEBROS_ESQL,
                 "statement 2: BEGIN within a transaction that has begun");
    assert_reply(script("DELETE FROM customer", "COMMIT"), DEBROS_ESQL,
                 "statement 2: there is no BEGIN that this ends");
    assert_reply(script("BEGIN", "CREATE TABLE t(a)", "DELETE FROM customer", "ROLLBACK",
                        "CREATE TABLE t(b)"),
                 0, "");
    assert_string_equal(rows("SELECT count(*) FROM customer"), "2");
    assert_string_equal(rows("SELECT name FROM pragma_table_info('t')"), "b");
    assert_int_equal(fixture_exec(&f, "default", "BEGIN")->status, DEBROS_EACCES);
}

static void savepoints_work(void **state)
{
    (void)state;
    assert_reply(script("SAVEPOINT a", "DELETE FROM orders", "SAVEPOINT b",
                        "DELETE FROM customer", "ROLLBACK TO b", "RELEASE a"),
                 0, "");
    assert_string_equal(rows("SELECT count(*) FROM customer"), "2");
    assert_string_equal(rows("SELECT count(*) FROM orders"), "0");
    assert_int_equal(script("DELETE FROM customer", "RELEASE debros")->status,
                     DEBROS_EACCES);
    assert_string_equal(rows("SELECT count(*) FROM customer"), "2");
}

static void settings_of_object_mappers_are_taken(void **state)
{
    (void)state;
    static const char *const taken[] = {
        "PRAGMA journal_mode = WAL",  "PRAGMA synchronous=NORMAL",
        "PRAGMA busy_timeout=5000",   "PRAGMA foreign_keys = ON",
        "PRAGMA cache_size=-2000",    "PRAGMA optimize",
        "PRAGMA encoding='UTF-8'",    "PRAGMA temp_store=MEMORY",
        "PRAGMA defer_foreign_keys=0"};
    for (size_t i = 0; i < DBR_COUNT(taken); i++) {
        assert_reply(fixture_exec(&f, "default", taken[i]), 0, "");
        assert_reply(fixture_query(&f, "default", taken[i]), 0, "");
    }
    assert_reply(
        fixture_exec(&f, "default", "PRAGMA foreign_keys = OFF"), DEBROS_EACCES,
        "statement 1: PRAGMA foreign_keys is not allowed: alone it would be "
        "forgotten at once: send it together with the statements that need it, as "
        "debros tx does");
    assert_int_equal(fixture_exec(&f, "default", "PRAGMA recursive_triggers=1")->status,
                     DEBROS_EACCES);
    must("PRAGMA user_version = 7");
    fixture_reopen(&f);
    assert_string_equal(rows("PRAGMA user_version"), "7");
    assert_string_equal(rows("PRAGMA foreign_keys"), "1");
    assert_string_equal(rows("PRAGMA journal_mode"), "wal");
}

static void a_renamed_table_leaves_references_where_tools_want_it(void **state)
{
    (void)state;
    assert_reply(script("PRAGMA foreign_keys=OFF", "PRAGMA legacy_alter_table=ON",
                        "ALTER TABLE customer RENAME TO old",
                        "CREATE TABLE customer(id INTEGER PRIMARY KEY)",
                        "INSERT INTO customer SELECT id FROM old", "DROP TABLE old"),
                 0, "");
    assert_string_equal(rows("SELECT \"table\" FROM pragma_foreign_key_list('orders')"),
                        "customer");
    must("ALTER TABLE customer RENAME TO client");
    assert_string_equal(rows("SELECT \"table\" FROM pragma_foreign_key_list('orders')"),
                        "client");
}

static void triggers_and_views_use_full_text_search(void **state)
{
    (void)state;
    must("CREATE TABLE post(id INTEGER PRIMARY KEY, body TEXT)");
    must("CREATE VIRTUAL TABLE post_fts USING fts5(body, content='post', "
         "content_rowid='id')");
    must("CREATE TRIGGER added AFTER INSERT ON post BEGIN INSERT INTO post_fts(rowid, "
         "body) VALUES (new.id, new.body); END");
    must("CREATE VIEW greetings AS SELECT rowid FROM post_fts WHERE post_fts MATCH "
         "'hello'");
    must("INSERT INTO post(body) VALUES ('hello world')");
    assert_string_equal(rows("SELECT * FROM greetings"), "1");
}

static void columns_with_conditions_are_added(void **state)
{
    (void)state;
    must("ALTER TABLE customer ADD COLUMN age INTEGER CHECK (age > 0)");
    must("ALTER TABLE customer ADD COLUMN upper TEXT AS (upper(name))");
    must("ALTER TABLE customer ADD COLUMN size INTEGER NOT NULL AS (length(name)) "
         "VIRTUAL");
    assert_reply(
        fixture_exec(&f, "default",
                     "ALTER TABLE customer ADD COLUMN x DEFAULT 0 CHECK (x > 0)"),
        DEBROS_ESQL, "statement 1: CHECK constraint failed");
    assert_int_equal(
        fixture_exec(&f, "default", "INSERT INTO customer(age) VALUES (0)")->status,
        DEBROS_ESQL);
    assert_string_equal(rows("SELECT upper, size FROM customer"), "ANA|3;BO|2");
}

/* Rows of debros load come before those that they refer to. */
static void references_of_loaded_rows_count_at_the_end(void **state)
{
    (void)state;
    must("CREATE TABLE _load_1(a REFERENCES later ON DELETE CASCADE)");
    must("INSERT INTO \"_load_1\" VALUES (1)");
    assert_reply(script("PRAGMA foreign_keys=OFF", "INSERT INTO orders VALUES (6, 1)"), 0,
                 "");
    assert_int_equal(
        fixture_exec(&f, "default", "INSERT INTO orders VALUES (7, 7)")->status,
        DEBROS_ESQL);
    assert_reply(
        fixture_exec(&f, "default", "ALTER TABLE _load_1 RENAME TO first"), DEBROS_ESQL,
        "statement 1: FOREIGN KEY constraint failed: row 1 of first refers to a row "
        "of later that is not there");
    assert_reply(script("PRAGMA foreign_keys=OFF", "ALTER TABLE _load_1 RENAME TO first",
                        "CREATE TABLE later(a PRIMARY KEY)",
                        "INSERT INTO later VALUES (1)"),
                 0, "");
    must("DELETE FROM later");
    assert_string_equal(rows("SELECT count(*) FROM first"), "0");
}

/* Entries of before do what they did. */
static void older_rules_know_none_of_it(void **state)
{
    (void)state;
    f.feature_level = DBR_FEATURE_DATES;
    assert_reply(script("PRAGMA foreign_keys=OFF", REBUILD), DEBROS_EACCES,
                 "statement 1: PRAGMA foreign_keys is not allowed: the store decides its "
                 "settings");
    assert_reply(script("BEGIN", "COMMIT"), DEBROS_EACCES,
                 "statement 1: BEGIN is not allowed: send the statements as one "
                 "transaction");
    assert_reply(script("SAVEPOINT a", "RELEASE a"), DEBROS_EACCES,
                 "statement 1: SAVEPOINT is not allowed: send the statements as one "
                 "transaction");
    assert_int_equal(fixture_exec(&f, "default", "PRAGMA user_version = 1")->status,
                     DEBROS_EACCES);
    assert_int_equal(fixture_exec(&f, "default", "PRAGMA user_version")->status,
                     DEBROS_EACCES);
    assert_int_equal(
        fixture_exec(&f, "default", "ALTER TABLE customer ADD COLUMN a CHECK (a > 0)")
            ->status,
        DEBROS_EACCES);
    assert_reply(script(REBUILD), 0, "");
    assert_string_equal(rows("SELECT count(*) FROM orders"), "0");
}

static void a_schema_with_json_functions_opens_again(void **state)
{
    (void)state;
    must("CREATE TABLE doc(body CHECK (json_valid(body)))");
    must("CREATE INDEX title ON doc(json_extract(body, '$.title'))");
    fixture_reopen(&f);
    must("INSERT INTO doc VALUES('{}')");
    assert_int_equal(script("INSERT INTO doc VALUES('{')")->status, DEBROS_ESQL);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_table_is_made_anew_and_nothing_that_refers_to_it_goes),
        TEST(what_refers_to_nothing_is_named_and_undone),
        TEST(keys_are_off_from_there_to_there),
        TEST(neighbours_in_an_entry_keep_their_keys),
        TEST(begin_and_commit_belong_together),
        TEST(savepoints_work),
        TEST(settings_of_object_mappers_are_taken),
        TEST(a_renamed_table_leaves_references_where_tools_want_it),
        TEST(triggers_and_views_use_full_text_search),
        TEST(columns_with_conditions_are_added),
        TEST(references_of_loaded_rows_count_at_the_end),
        TEST(a_schema_with_json_functions_opens_again),
        TEST(older_rules_know_none_of_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

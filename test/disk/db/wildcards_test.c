/* The functions that we replace, also those of substrings.h, beside SQLite's own. */
#include "db/functions/wildcards.h"

#include <stdlib.h>

#include "base/buf.h"
#include "db_fixture.h"

#define MANY(n) "hex(zeroblob(" #n "))"

static struct db_fixture f;
static sqlite3 *both[2]; /* SQLite's, and ours */

static int set_up(void **state)
{
    (void)state;
    static const char schema[] = "CREATE TABLE t(a TEXT, b TEXT COLLATE NOCASE, c); "
                                 "CREATE INDEX a ON t(a); CREATE INDEX b ON t(b); "
                                 "CREATE INDEX c ON t(instr(c, 'x'))";
    db_open(&f);
    assert_int_equal(dbr_builtin_exec(f.db, schema), SQLITE_OK);
    db_open_reader(&f);
    assert_int_equal(dbr_db_tell_planner(f.reader), SQLITE_OK);
    both[1] = f.reader->sql;
    assert_int_equal(sqlite3_open(":memory:", &both[0]), SQLITE_OK);
    return sqlite3_exec(both[0], schema, NULL, NULL, NULL);
}

static int tear_down(void **state)
{
    (void)state;
    db_close(&f);
    return sqlite3_close(both[0]);
}

/* Few letters at a time, so that many calls find something. */
static void bind_some(sqlite3_stmt **stmts, int at, struct dbr_rng *rng, size_t alphabet)
{
    static const char *const letters[][8] = {
        {"a", "A", "%", "%", "_", "\\", "b", "a"},
        {"a", "c", "*", "[", "]", "^", "-", "?"},
        {"[a-c]", "[^b]", "*", "[]-a]", "b", "-", "]", "[a-]"},
        {"é", "É", "\xc3", "\xa9", "%", "*", "_", "\xef\xbf\xbd"},
        {"", "1", "😀", "\xff", "%", "@", "`", "?"},
        {"aaaaaaaaaaaaaaaaa", "a", "aa", "b", "-", "%", "*", "aaaaaaaaa"}};
    struct dbr_buf text = {0};
    uint64_t type = dbr_rng_u64(rng) % 24;
    for (uint64_t n = dbr_rng_u64(rng) % (at == 3 ? 3 : 7); n > 0; n--) {
        const char *letter = letters[alphabet % DBR_COUNT(letters)][dbr_rng_u64(rng) % 8];
        dbr_buf_add(&text, letter, *letter == '\0' ? 1 : strlen(letter));
    }
    const char *data = text.len > 0 ? (const char *)text.data : "";
    for (int i = 0, len = (int)text.len; i < 2; i++) {
        (void)(type == 0   ? sqlite3_bind_null(stmts[i], at)
               : type == 1 ? sqlite3_bind_int(stmts[i], at, len)
               : type == 2 ? sqlite3_bind_double(stmts[i], at, len)
               : type == 3 ? sqlite3_bind_zeroblob(stmts[i], at, len)
               : type < 8 ? sqlite3_bind_blob(stmts[i], at, data, len, SQLITE_TRANSIENT)
                          : sqlite3_bind_text(stmts[i], at, data, len, SQLITE_TRANSIENT));
    }
    dbr_buf_finish(&text);
}

static void assert_same_step(sqlite3_stmt **stmts, int column)
{
    (void)sqlite3_step(stmts[0]);
    (void)sqlite3_step(stmts[1]);
    assert_string_equal(sqlite3_errmsg(both[0]), sqlite3_errmsg(both[1]));
    bool is_same =
        sqlite3_column_type(stmts[0], column) == sqlite3_column_type(stmts[1], column);
    const unsigned char *theirs = sqlite3_column_text(stmts[0], column);
    const unsigned char *ours = sqlite3_column_text(stmts[1], column);
    int len = sqlite3_column_bytes(stmts[0], column);
    if (!is_same || len != sqlite3_column_bytes(stmts[1], column) ||
        (len > 0 && memcmp(theirs, ours, (size_t)len) != 0)) {
        fail_msg("%s: %s, not %s", sqlite3_expanded_sql(stmts[0]), ours, theirs);
    }
    (void)sqlite3_reset(stmts[0]);
    (void)sqlite3_reset(stmts[1]);
}

static void compare(const char *sql, size_t rounds)
{
    struct dbr_rng rng;
    sqlite3_stmt *stmts[2];
    dbr_rng_seed(&rng, 1);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(sqlite3_prepare_v2(both[i], sql, -1, &stmts[i], NULL),
                         SQLITE_OK);
    }
    for (size_t round = 0; round < rounds; round++) {
        for (int at = 1; at <= sqlite3_bind_parameter_count(stmts[0]); at++) {
            bind_some(stmts, at, &rng, round);
        }
        assert_same_step(stmts, sqlite3_column_count(stmts[0]) - 1);
    }
    (void)sqlite3_finalize(stmts[0]);
    (void)sqlite3_finalize(stmts[1]);
}

static void results_are_those_of_sqlite(void **state)
{
    static const char *const texts[] = {"SELECT like(?, ?)",       "SELECT like(?, ?, ?)",
                                        "SELECT glob(?, ?)",       "SELECT instr(?, ?)",
                                        "SELECT replace(?, ?, ?)", "SELECT trim(?, ?)",
                                        "SELECT ltrim(?, ?)",      "SELECT rtrim(?, ?)"};
    size_t rounds = getenv("DEBROS_BRIEF") != NULL ? 20000 : 300000;
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        compare(texts[i], rounds);
    }
    if (sqlite3_libversion_number() >= 3041000) {
        compare("SELECT unhex(?, ?)", rounds);
    }
    compare("SELECT replace(" MANY(50000) ", '000', 'abcde')", 1);
    compare("SELECT 0 LIKE " MANY(25000), 1);
    compare("SELECT 0 LIKE 1 || " MANY(25000), 1);
}

#define PLAN "EXPLAIN QUERY PLAN SELECT * FROM t WHERE "

static void plans_are_those_of_sqlite(void **state)
{
    static const char *const texts[] = {PLAN "a LIKE 'x%'",
                                        PLAN "b LIKE 'x%'",
                                        PLAN "a GLOB 'x*'",
                                        PLAN "b GLOB 'x*'",
                                        PLAN "b LIKE 'x!%%' ESCAPE '!'",
                                        PLAN "b LIKE '_x'",
                                        PLAN "a GLOB '[x]'",
                                        PLAN "b LIKE ?",
                                        PLAN "a GLOB ?",
                                        PLAN "instr(c, 'x') = 1"};
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        compare(texts[i], 30);
    }
}

static int64_t count_looks(void *data)
{
    return ++*(int64_t *)data;
}

static void a_call_stops_at_the_deadline(void **state)
{
    static const char *const texts[] = {
        "SELECT " MANY(500000) " LIKE '%' || " MANY(20000) " || 1",
        "SELECT " MANY(500000) " GLOB '*[^' || " MANY(20000) " || ']'",
        "SELECT debros_like('%' || " MANY(20000) " || 1, " MANY(500000) ")",
        "SELECT rtrim(" MANY(500000) ", printf('%500000d', 0))",
        "SELECT unhex(printf('%500000s', ''), " MANY(500000) " || ' ')"};
    struct dbr_run run;
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        int64_t looks = 0;
        f.reader->deadline = (struct dbr_db_deadline){count_looks, &looks, 3};
        (void)dbr_run(&run, f.reader, f.vfs, &(debros_statement){.sql = texts[i]}, NULL);
        assert_int_equal(run.reason, SQLITE_INTERRUPT);
        f.reader->deadline = (struct dbr_db_deadline){0};
    }
}

static void an_entry_of_statements_counts_only_steps(void **state)
{
    const debros_statement slow = {
        .sql = "SELECT " MANY(2000) " LIKE '%' || " MANY(500) " || 1"};
    struct dbr_run run;
    (void)state;
    assert_int_equal(dbr_db_propose(f.db, 1), SQLITE_OK);
    assert_int_equal(dbr_db_propose(f.db, 0), SQLITE_OK);
    f.db->units_left = 1;
    assert_int_equal(dbr_run(&run, f.db, f.vfs, &slow, NULL), 0);
    assert_int_equal(f.db->units_left, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(results_are_those_of_sqlite),
        cmocka_unit_test(plans_are_those_of_sqlite),
        cmocka_unit_test(a_call_stops_at_the_deadline),
        cmocka_unit_test(an_entry_of_statements_counts_only_steps),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

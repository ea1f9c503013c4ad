#include "db/rewrite/like.h"

#include "answers.h"
#include "base/rng.h"
#include "command/like_mark.h"

#define ON  "PRAGMA case_sensitive_like = true"
#define OFF "PRAGMA case_sensitive_like = OFF"

/* Each expression runs with SQLite's own setting, and rewritten without it. */
struct pair {
    sqlite3 *theirs;
    sqlite3 *ours;
};

static void pair_open(struct pair *p)
{
    assert_int_equal(sqlite3_open(":memory:", &p->theirs), SQLITE_OK);
    assert_int_equal(sqlite3_open(":memory:", &p->ours), SQLITE_OK);
    assert_int_equal(sqlite3_exec(p->theirs, ON, NULL, NULL, NULL), SQLITE_OK);
    static struct dbr_work work;
    assert_int_equal(dbr_like_switch(p->ours, &work, true), SQLITE_OK);
}

static void pair_close(struct pair *p)
{
    assert_int_equal(sqlite3_close(p->theirs), SQLITE_OK);
    assert_int_equal(sqlite3_close(p->ours), SQLITE_OK);
}

static void first_value(char out[128], sqlite3 *sql, const char *text)
{
    sqlite3_stmt *stmt = NULL;
    if (sqlite3_prepare_v2(sql, text, -1, &stmt, NULL) != SQLITE_OK) {
        fail_msg("%s: %s", text, sqlite3_errmsg(sql));
    }
    for (int i = 1; i <= sqlite3_bind_parameter_count(stmt); i++) {
        (void)sqlite3_bind_text(stmt, i, "a%", -1, SQLITE_STATIC);
    }
    const char *value = sqlite3_step(stmt) == SQLITE_ROW
                            ? (const char *)sqlite3_column_text(stmt, 0)
                            : sqlite3_errmsg(sql);
    (void)snprintf(out, 128, "%s: %s", value == NULL ? "NULL" : value,
                   sqlite3_column_name(stmt, 0));
    (void)sqlite3_finalize(stmt);
}

static void compare(struct pair *p, const char *text)
{
    char theirs[128];
    char ours[128];
    struct dbr_rewrite rewrite;
    first_value(theirs, p->theirs, text);
    assert_int_equal(dbr_like_rewrite(&rewrite, &text), SQLITE_OK);
    first_value(ours, p->ours, text);
    if (strcmp(theirs, ours) != 0) {
        fail_msg("%s: %s, not %s", text, ours, theirs);
    }
    dbr_buf_finish(&rewrite.text);
}

/* clang-format off */
static const char *const forms[] = {
    "a LIKE 'a%'", "a not like'a%'AND 1", "NOT a LIKE p", "t.a LIKE t . \"p\"",
    "a LIKE ?", "a LIKE ?2 OR 0", "a LIKE :p", "a LIKE @p", "a LIKE $p", "? LIKE a",
    ":from LIKE a", "a LIKE 'a' || 'b' -- c\n", "a LIKE 'a' || '%' = 0", "a LIKE p <> 1",
    "a LIKE p IS NULL", "a LIKE p NOT IN (0)", "a LIKE p BETWEEN 1 AND 1",
    "1 LIKE 2 > 1", "3 LIKE 1 + - -2", "4 LIKE 1 << 2", "0.5 LIKE .5", "-1 LIKE ~0",
    "a || '''' LIKE 'a%'''", "a LIKE x'6125'", "a LIKE CAST(x'6125' AS TEXT)",
    "a LIKE lower('A%') COLLATE NOCASE", "a LIKE (SELECT p WHERE a LIKE '_b')",
    "a LIKE CASE WHEN a LIKE 'a%' THEN end ELSE CASE 1 WHEN 1 THEN 'x' END END",
    "a LIKE max(p) FILTER (WHERE 1) OVER ()", "a LIKE p LIKE 1",
    "CASE WHEN a LIKE p THEN 'x' ELSE 'y' END", "a LIKE 'a!b' ESCAPE '!' || '' AND 1",
    "a LIKE p ESCAPE 'no'", "a LIKE p ESCAPE ''", "a LIKE p ESCAPE NULL", "a LIKE NULL",
    "like(p, a)", "NOT like('a!b', a, '!')", "like", "t.like LIKE like", "NOT like",
    "by LIKE p", "glob LIKE p", "regexp NOT LIKE p", "with LIKE p", "\"like\"(p, a)",
    "a LIKE CASE WHEN 1 THEN by END", "a LIKE 1.", "1 GLOB like(p, a)",
    "1 AND[like](p, a)", "(SELECT 1 LIMIT 1 OFFSET like('a', 'A'))", "(a LIKE p) x",
    "a LIKE p /* c */ ", "like(x'6125', a)", "like(p, CAST(a AS BLOB))",
    "(WITH x AS (SELECT 1), like(y, z) AS (SELECT a, p) SELECT y LIKE z FROM like)",
    "(WITH RECURSIVE like AS (SELECT 1) SELECT a LIKE p FROM like)",
    "like NOT LIKE p", "'a LIKE b' /* LIKE */"};
/* clang-format on */

static void each_form_gives_what_sqlite_gives(void **state)
{
    struct pair p;
    char text[320];
    (void)state;
    pair_open(&p);
    for (size_t i = 0; i < 2 * DBR_COUNT(forms); i++) {
        (void)snprintf(
            text, sizeof(text),
            "SELECT %s FROM (SELECT '%s' AS a, 'a%%' AS p, 'a%%' AS end, "
            "'Ab' AS like, 'Ab' by, 'Ab' AS glob, 'Ab' AS regexp, 'Ab' with) t",
            forms[i / 2], i % 2 == 0 ? "ab" : "Ab");
        compare(&p, text);
    }
    pair_close(&p);
}

static void each_pattern_gives_what_sqlite_gives(void **state)
{
    static const char *const signs[] = {"a", "A", "é", "%", "%", "_", "*",
                                        "?", "[", "]", "^", "",  ""};
    struct pair p;
    struct dbr_rng rng;
    char text[128];
    (void)state;
    pair_open(&p);
    dbr_rng_seed(&rng, 1);
    for (size_t i = 0; i < 5000; i++) {
        const char *s[6];
        for (size_t k = 0; k < DBR_COUNT(s); k++) {
            s[k] = signs[dbr_rng_below(&rng, DBR_COUNT(signs))];
        }
        (void)snprintf(text, sizeof(text), "SELECT '%s%s' LIKE '%s%s%s' %s ESCAPE '%s'",
                       s[0], s[1], s[i % 3], s[3], s[4], i % 2 == 0 ? "--" : "", s[5]);
        compare(&p, text);
    }
    pair_close(&p);
}

#define ASK "SELECT 'A' LIKE 'a'"

static void it_lasts_for_a_script(void **state)
{
    static const debros_statement script[] = {{ASK}, {ON}, {ASK}, {OFF}, {ASK}, {ON}};
    static const debros_statement failing[] = {{ON}, {ASK}, {"SELECT no_column"}};
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    const struct dbr_sql_reply *reply = leading_exec_list(&f, script, DBR_COUNT(script));
    assert_int_equal(reply->status, 0);
    for (size_t i = 0; i <= 4; i += 2) {
        assert_int_equal(reply->results[i].cells->as.integer, i != 2);
    }
    assert_string_equal(leading_rows(&f, ASK), "1");
    assert_int_equal(leading_exec_list(&f, failing, 3)->status, DEBROS_ESQL);
    assert_string_equal(leading_rows(&f, ASK), "1");
    assert_non_null(strstr(leading_exec(&f, ON)->detail, "alone"));
    assert_non_null(strstr(fixture_query(&f, "default", ON)->detail, "alone"));
    fixture_finish(&f);
}

static void a_mark_counts_for_one_statement(void **state)
{
    static const struct answer answers[] = {
        {DBR_LIKE_MARK ON, ""},
        {ASK, "1"},
        {DBR_LIKE_MARK ASK, "0"},
        {DEBROS_STRICT_NAMES DBR_LIKE_MARK ASK " AS \"x\"", "0"},
        {ASK, "1"}};
    (void)state;
    assert_answers("", "", answers, DBR_COUNT(answers));
}

static void the_schema_keeps_its_meaning(void **state)
{
    static const debros_statement script[] = {
        {ON},
        {"CREATE TABLE t(a CHECK (a LIKE 'a%'), b AS (a LIKE 'ab') STORED, n)"},
        {"CREATE UNIQUE INDEX i ON t(a) WHERE a LIKE 'a%'"},
        {"INSERT INTO t(a) VALUES('AB'), ('ab'), ('AB') ON CONFLICT(a) WHERE a LIKE 'a%' "
         "DO UPDATE SET n = a LIKE 'ab'"},
        {"CREATE TABLE u AS SELECT a FROM t WHERE a LIKE 'a%'"}};
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    assert_int_equal(leading_exec_list(&f, script, DBR_COUNT(script))->status, 0);
    assert_string_equal(leading_rows(&f, "SELECT a || b || quote(n) FROM t"),
                        "AB10;ab1NULL");
    assert_string_equal(leading_rows(&f, "SELECT * FROM u"), "ab");
    assert_string_equal(fixture_rows(&f, "default", "PRAGMA integrity_check"), "ok");
    assert_int_equal(leading_exec(&f, "CREATE INDEX j ON t(debros_glob(a))")->status,
                     DEBROS_ESQL);
    fixture_finish(&f);
}

/* The index and the trigger still ignore the case. */
static void views_follow_the_statement(void **state)
{
    static const debros_statement script[] = {
        {ON},
        {"CREATE TABLE t(a TEXT COLLATE NOCASE)"},
        {"CREATE INDEX i ON t(a, a LIKE 'ab') WHERE a LIKE 'a%'"},
        {"CREATE VIEW v AS SELECT a, a LIKE 'ab' FROM t WHERE a LIKE 'a%'"},
        {"CREATE VIEW w AS SELECT count(*) || sum(\"a LIKE 'ab'\") FROM v"},
        {"INSERT INTO t VALUES('AB'), ('aB'), ('ab')"},
        {"CREATE TABLE u(seen)"},
        {"CREATE TRIGGER g AFTER INSERT ON u WHEN 'A' LIKE 'a' BEGIN "
         "INSERT INTO u SELECT * FROM w; END"},
        {"INSERT INTO u SELECT * FROM w"}};
    struct fixture f;
    (void)state;
    if (sqlite3_libversion_number() < 3053000) {
        skip(); /* that of the system lacks our change */
    }
    leading_open_newest(&f);
    assert_int_equal(leading_exec_list(&f, script, DBR_COUNT(script))->status, 0);
    assert_string_equal(leading_rows(&f, "SELECT * FROM u"), "21;33");
    for (int round = 0; round < 2; round++) { /* then SQLite prepares them again */
        const char *marked = DBR_LIKE_MARK "SELECT * FROM w";
        assert_string_equal(fixture_rows(&f, "default", marked), "21");
        assert_string_equal(fixture_rows(&f, "default", "SELECT * FROM w"), "33");
        assert_int_equal(leading_exec(&f, "DROP TABLE IF EXISTS u")->status, 0);
    }
    fixture_finish(&f);
}

static void nesting_has_a_limit(void **state)
{
    struct dbr_buf text = {0};
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    dbr_buf_str(&text, DBR_LIKE_MARK "SELECT ");
    for (size_t i = 0; i <= DBR_LIKE_MAX_DEPTH; i++) {
        dbr_buf_str(&text, "1 LIKE (");
    }
    dbr_buf_u8(&text, 0);
    assert_non_null(
        strstr(fixture_query(&f, "default", (char *)text.data)->detail, "use GLOB"));
    dbr_buf_finish(&text);
    fixture_finish(&f);
}

/* Other members have run such entries with an earlier program. */
static void entries_with_statements_run_as_before(void **state)
{
    static const debros_statement script[] = {{ON}, {ASK}};
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    assert_int_equal(fixture_exec_list(&f, "default", script, 2)->status, DEBROS_EACCES);
    const struct dbr_sql_reply *reply = fixture_exec(&f, "default", DBR_LIKE_MARK ASK);
    assert_string_equal(fixture_result_text(&f, reply->results), "1");
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_form_gives_what_sqlite_gives),
        cmocka_unit_test(each_pattern_gives_what_sqlite_gives),
        cmocka_unit_test(it_lasts_for_a_script),
        cmocka_unit_test(a_mark_counts_for_one_statement),
        cmocka_unit_test(the_schema_keeps_its_meaning),
        cmocka_unit_test(views_follow_the_statement),
        cmocka_unit_test(nesting_has_a_limit),
        cmocka_unit_test(entries_with_statements_run_as_before),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* An index gets the text that another SQLite would have made of a value. */
#include "db/reindex/search_drift.h"

#include <string.h>

#include "base/check.h"
#include "db/reindex/fts4_words.h"
#include "lib/test.h"

#define REAL     "1 / 7.0"
#define OLD_REAL "'0.142857142857142'"
#define ZERO     "'abc' || char(0) || 'def'"
#define OLD_ZERO "'abc'"
#define TRIGRAM  "fts5(a, b, content=c, tokenize=trigram)"

enum outcome { KEPT, FILLED, REFUSED };

static void must(sqlite3 *sql, char *text)
{
    if (sqlite3_exec(sql, text, NULL, NULL, NULL) != SQLITE_OK) {
        fail_msg("%s: %s", text, sqlite3_errmsg(sql));
    }
    sqlite3_free(text);
}

static int number(sqlite3 *sql, const char *text)
{
    sqlite3_stmt *stmt = NULL;
    assert_int_equal(sqlite3_prepare_v2(sql, text, -1, &stmt, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_step(stmt), SQLITE_ROW);
    int found = sqlite3_column_int(stmt, 0);
    (void)sqlite3_finalize(stmt);
    return found;
}

/* The builds of systems have this option. */
static bool is_private(void)
{
    return sqlite3_libversion_number() >= 3053000 &&
           !sqlite3_compileoption_used("ENABLE_UNLOCK_NOTIFY");
}

/* The table has `value` and 'two'. The index gets `indexed`, and `second` unless NULL. */
static enum outcome refill(const char *module, const char *value, const char *indexed,
                           const char *second)
{
    sqlite3 *sql = NULL;
    char *plan = NULL;
    char *create = sqlite3_mprintf("CREATE VIRTUAL TABLE f USING %s", module);
    assert_int_equal(sqlite3_open(":memory:", &sql), SQLITE_OK);
    must(sql, sqlite3_mprintf("CREATE TABLE c(a, b);"
                              "CREATE VIEW [order] AS SELECT rowid, * FROM c; %s;"
                              "INSERT INTO c VALUES('one', %s), ('one', 'two');"
                              "INSERT INTO f(rowid, a, b) VALUES(1, 'one', %s);"
                              "INSERT INTO f(rowid, a, b) SELECT 2, 'one', %Q WHERE %d",
                              create, value, indexed, second, second != NULL));
    int rc = dbr_search_plan_refill(&plan, sql, "f", create);
    enum outcome outcome = rc != SQLITE_OK ? REFUSED : plan != NULL ? FILLED : KEPT;
    assert_true(rc == SQLITE_OK || (rc == SQLITE_CONSTRAINT && plan == NULL));
    if (plan != NULL) {
        must(sql, plan);
    }
    if (outcome == FILLED && strstr(module, "content") != NULL) {
        assert_int_equal(number(sql, "SELECT count(*) FROM f WHERE f MATCH 'one'"),
                         1 + (second != NULL));
        assert_int_equal(
            number(sql, "SELECT count(*) FROM f WHERE f MATCH 'def OR 142857142857143'"),
            1);
    }
    sqlite3_free(create);
    assert_int_equal(sqlite3_close(sql), SQLITE_OK);
    return outcome;
}

static void a_refill_needs_a_reason(void **state)
{
    (void)state;
    assert_int_equal(refill("fts5(a UNINDEXED, b)", REAL, REAL, NULL), FILLED);
    assert_int_equal(refill("fts3(a, b)", REAL, REAL, NULL), FILLED);
    assert_int_equal(refill("fts5(a, b, tokenize = 'trigram')", ZERO, ZERO, NULL),
                     FILLED);
    assert_int_equal(refill("fts4(a, b, notindexed=a)", REAL, REAL, NULL), FILLED);
    assert_int_equal(refill("fts4(a, b, notindexed='B')", REAL, REAL, NULL), KEPT);
    assert_int_equal(refill("fts5(a, b)", ZERO, ZERO, NULL), KEPT);
    assert_int_equal(refill("fts5(a, b)", "19.99", "19.99", NULL), KEPT);
    assert_int_equal(refill("fts5(a, prefix = 2, b UNINDEXED)", REAL, REAL, NULL), KEPT);
    assert_int_equal(refill("fts5(a, b, content = '')", REAL, REAL, NULL), KEPT);
    assert_int_equal(refill("fts4(a, b, content='')", REAL, REAL, NULL), KEPT);
}

static void a_refill_changes_only_spellings(void **state)
{
    (void)state;
    static const struct {
        const char *module;
        enum outcome of_part;
    } all[] = {{"fts5(a, b, content = 'c', prefix=2)", FILLED},
               {"fts5(b, a, content=c, detail=column)", FILLED},
               {"fts5(a, b, content=c, detail=none)", FILLED},
               {TRIGRAM, FILLED},
               {"fts5(a, b, content=c, columnsize=0)", REFUSED},
               {"fts4(a, b, content=\"c\")", REFUSED},
               {"fts4(a, b, content=order)", REFUSED},
               {"fts4(a, b, content=c, order='desc', prefix=2)", REFUSED},
               {"fts4(content=c)", REFUSED}};
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        const char *m = all[i].module;
        assert_int_equal(refill(m, REAL, REAL, "two"), KEPT);
        assert_int_equal(refill(m, REAL, REAL, "other"), KEPT);
        assert_int_equal(refill(m, REAL, REAL, NULL), KEPT);
        assert_int_equal(refill(m, REAL, "'0.14 other'", "two"), KEPT);
        assert_int_equal(refill(m, REAL, OLD_REAL, "two"), FILLED);
        assert_int_equal(refill(m, REAL, "printf('%!.17g', " REAL ")", "two"), FILLED);
        assert_int_equal(refill(m, REAL, OLD_REAL, "other"), REFUSED);
        assert_int_equal(refill(m, REAL, OLD_REAL, NULL), all[i].of_part);
    }
    if (is_private()) {
        assert_int_equal(refill(TRIGRAM, ZERO, OLD_ZERO, NULL), FILLED);
        assert_int_equal(refill(TRIGRAM, ZERO, "'abc def'", "two"), KEPT);
        assert_int_equal(refill(TRIGRAM, ZERO, OLD_ZERO, "other"), REFUSED);
    }
}

static void the_same_words_in_other_places_are_other_texts(void **state)
{
    (void)state;
    static const char *const all[] = {"fts5(a, b, content=c)", "fts4(a, b, content=c)"};
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        assert_int_equal(refill(all[i], REAL, "'two'", "0.142857142857142"), KEPT);
        assert_int_equal(refill(all[i], REAL, "'142857142857142 0'", "two"), KEPT);
    }
}

/* Only the words of language 0 can be compared. */
static void an_index_with_languages_is_never_replaced(void **state)
{
    (void)state;
    static const char create[] =
        "CREATE VIRTUAL TABLE f USING fts4(a, content=c, languageid=l)";
    static const struct {
        const char *value, *indexed;
        int language, rc;
    } all[] = {{REAL, REAL, 0, SQLITE_OK},
               {"'word'", "'word'", 1, SQLITE_OK},
               {REAL, OLD_REAL, 0, SQLITE_CONSTRAINT},
               {REAL, OLD_REAL, 1, SQLITE_CONSTRAINT}};
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        sqlite3 *sql = NULL;
        char *plan = NULL;
        assert_int_equal(sqlite3_open(":memory:", &sql), SQLITE_OK);
        must(sql, sqlite3_mprintf("CREATE TABLE c AS SELECT %s a, %d l; %s;"
                                  "INSERT INTO f(rowid, a, l) SELECT 1, %s, l FROM c",
                                  all[i].value, all[i].language, create, all[i].indexed));
        assert_int_equal(dbr_search_plan_refill(&plan, sql, "f", create), all[i].rc);
        assert_null(plan);
        assert_int_equal(sqlite3_close(sql), SQLITE_OK);
    }
}

static void assert_same_words(sqlite3 *sql, bool is_descending)
{
    struct dbr_fts4_words words;
    struct dbr_word word;
    sqlite3_stmt *row = NULL;
    (void)sqlite3_prepare_v2(sql,
                             "SELECT term, iif(?, ~doc, doc), 1 + (col = 'b'), offset "
                             "FROM words ORDER BY 1, 2, 3, 4",
                             -1, &row, NULL);
    assert_int_equal(sqlite3_bind_int(row, 1, is_descending), SQLITE_OK);
    assert_int_equal(dbr_fts4_words_open(&words, sql, "f4", is_descending), SQLITE_OK);
    while (sqlite3_step(row) == SQLITE_ROW) {
        const char *term = (const char *)sqlite3_column_text(row, 0);
        assert_int_equal(dbr_fts4_words_next(&word, &words), SQLITE_ROW);
        assert_true(dbr_bytes_equal(word.term, dbr_bytes_str(term)));
        assert_int_equal(word.row, sqlite3_column_int64(row, 1));
        assert_int_equal(word.column, sqlite3_column_int64(row, 2));
        assert_int_equal(word.offset, sqlite3_column_int64(row, 3));
    }
    assert_int_equal(dbr_fts4_words_next(&word, &words), SQLITE_DONE);
    dbr_fts4_words_close(&words);
    (void)sqlite3_finalize(row);
}

/* With deleted and replaced rows, several levels, and merges that are half done. */
static void fts4_lists_what_fts5_lists(void **state)
{
    (void)state;
    static const char change[] =
        "WITH n(i) AS (SELECT %d UNION ALL SELECT i + 7 FROM n LIMIT 40) "
        "REPLACE INTO f%d(rowid, a, b) SELECT (i %% 200 - 100) << 40, "
        "printf('all w%%d all %%x', i %% 9, i * i), iif(i %% 3, i || ' all', '') FROM n;"
        "DELETE FROM f%d WHERE (rowid >> 40) %% 11 = %d";
    for (int is_descending = 0; is_descending < 2; is_descending++) {
        sqlite3 *sql = NULL;
        assert_int_equal(sqlite3_open(":memory:", &sql), SQLITE_OK);
        must(sql, sqlite3_mprintf(
                      "PRAGMA page_size = 512;"
                      "CREATE VIRTUAL TABLE f4 USING fts4(a, b, prefix=2, order=%s);"
                      "CREATE VIRTUAL TABLE f5 USING fts5(a, b);"
                      "CREATE VIRTUAL TABLE words USING fts5vocab(f5, instance)",
                      is_descending ? "desc" : "asc"));
        for (int i = 0; i < 40; i++) {
            must(sql, sqlite3_mprintf(change, i * 131, 4, 4, i % 11));
            must(sql, sqlite3_mprintf(change, i * 131, 5, 5, i % 11));
            if (i % 3 == 2) {
                must(sql, sqlite3_mprintf("INSERT INTO f4(f4) VALUES('merge=2,2')"));
            }
            assert_same_words(sql, is_descending);
        }
        assert_int_equal(sqlite3_close(sql), SQLITE_OK);
    }
}

static void a_row_is_deleted_in_each_spelling(void **state)
{
    (void)state;
    static const char *const options[] = {"prefix=2", "tokenize=trigram",
                                          "tokenize=trigram, detail=none, columnsize=0"};
    static const char *const values[][2] = {{REAL, OLD_REAL},
                                            {"-" REAL, "'-' || " OLD_REAL},
                                            {REAL, "printf('%!.17g', " REAL ")"},
                                            {ZERO, OLD_ZERO}};
    for (size_t i = 0; is_private() && i < DBR_COUNT(options) * DBR_COUNT(values); i++) {
        const char *const *value = values[i / DBR_COUNT(options)];
        sqlite3 *sql = NULL;
        assert_int_equal(sqlite3_open(":memory:", &sql), SQLITE_OK);
        must(sql,
             sqlite3_mprintf("CREATE VIRTUAL TABLE f USING fts5(a, content='', %s);"
                             "CREATE VIRTUAL TABLE words USING fts5vocab(f, instance);"
                             "INSERT INTO f(rowid, a) VALUES(1, %s), (2, 'def');"
                             "INSERT INTO f(f, rowid, a) VALUES('delete', 1, %s);"
                             "INSERT INTO f(f) VALUES('integrity-check')",
                             options[i % DBR_COUNT(options)], value[1], value[0]));
        assert_int_equal(number(sql, "SELECT sum(doc) FROM words"), 2);
        (void)sqlite3_close(sql);
    }
}

static void an_index_tells_of_values_with_spellings(void **state)
{
    (void)state;
#if SQLITE_VERSION_NUMBER >= 3053000
    static const char *const cases[][2] = {
        {"fts4(a)", REAL}, {"fts5(a)", REAL}, {"fts5(a, tokenize=trigram)", ZERO}};
    for (size_t i = 0; is_private() && i < DBR_COUNT(cases); i++) {
        sqlite3 *sql = NULL;
        int is_told = 0;
        assert_int_equal(sqlite3_open(":memory:", &sql), SQLITE_OK);
        (void)sqlite3_set_clientdata(sql, "debros_spellings", &is_told, NULL);
        must(sql, sqlite3_mprintf("CREATE VIRTUAL TABLE f USING %s;"
                                  "INSERT INTO f VALUES('word'), (19.99), (NULL)",
                                  cases[i][0]));
        assert_false(is_told);
        must(sql, sqlite3_mprintf("INSERT INTO f VALUES(%s)", cases[i][1]));
        assert_true(is_told);
        is_told = 0;
        must(sql, sqlite3_mprintf(DBR_SEARCH_REBUILD, "f", "f"));
        assert_true(is_told);
        (void)sqlite3_close(sql);
    }
#endif
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refill_needs_a_reason),
        cmocka_unit_test(a_refill_changes_only_spellings),
        cmocka_unit_test(the_same_words_in_other_places_are_other_texts),
        cmocka_unit_test(an_index_with_languages_is_never_replaced),
        cmocka_unit_test(fts4_lists_what_fts5_lists),
        cmocka_unit_test(a_row_is_deleted_in_each_spelling),
        cmocka_unit_test(an_index_tells_of_values_with_spellings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

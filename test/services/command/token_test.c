#include "command/token.h"

#include <stdio.h>

#include "fixture.h"

static void assert_tokens(const char *text, const char *expected)
{
    char all[256] = "";
    static const char types[] = "_wqs";
    for (struct dbr_sql_token token = dbr_sql_token(text); token.type != DBR_TOKEN_END;
         token = dbr_sql_token_after(token)) {
        size_t len = strlen(all);
        (void)snprintf(all + len, sizeof(all) - len, "%c%.*s ", types[token.type],
                       (int)token.len, token.at);
    }
    assert_string_equal(all, expected);
}

static void a_text_has_its_tokens(void **state)
{
    (void)state;
    assert_tokens("", "");
    assert_tokens(" -- only\n/* comments */ ; ", "");
    assert_tokens("a.b(1.5)", "wa s. wb s( w1 s. w5 s) ");
    assert_tokens("'it''s' \"a b\"[c d]`e`", "q'it' q's' q\"a b\" q[c d] q`e` ");
    assert_tokens("x'00'--c\n\xC3\xA4_$1", "wx q'00' w\xC3\xA4_$1 ");
    assert_tokens("'open", "q'open ");
    assert_tokens("/* open", "");
}

static void blanks_comments_and_semicolons_are_skipped(void **state)
{
    (void)state;
    assert_string_equal(dbr_sql_skip_blanks(" \n;-- a\n/* b */VACUUM"), "VACUUM");
    assert_string_equal(dbr_sql_skip_blanks("/* open"), "");
    assert_string_equal(dbr_sql_skip_blanks("-- all"), "");
    assert_string_equal(dbr_sql_skip_blanks("-1"), "-1");
    assert_string_equal(dbr_sql_skip_blanks(" \vVACUUM"), "\vVACUUM");
    assert_true(dbr_sql_token_is(dbr_sql_token(" \v\xef\xbb\xbfVACUUM"), "VACUUM"));
}

static void exact_tokens_have_semicolons_and_whole_strings(void **state)
{
    (void)state;
    assert_true(dbr_sql_token_is_sign(dbr_sql_token_exact(" /* ; */ ;a"), ';'));
    assert_int_equal(dbr_sql_token_exact("'it''s''a' 'x'").len, 10);
    assert_int_equal(dbr_sql_token_exact("`a``b").len, 5);
    assert_int_equal(dbr_sql_token_exact("'a'\"b\"").len, 3);
    assert_int_equal(dbr_sql_token_exact("[a][b]").len, 3);
    assert_int_equal(dbr_sql_token_exact("\xef\xbb\xbfTO").len, 5);
}

static void words_and_names_have_any_case(void **state)
{
    (void)state;
    assert_true(dbr_sql_token_is(dbr_sql_token("Temp.x"), "TEMP"));
    assert_false(dbr_sql_token_is(dbr_sql_token("temporary"), "TEMP"));
    assert_false(dbr_sql_token_is(dbr_sql_token("tem"), "TEMP"));
    assert_false(dbr_sql_token_is(dbr_sql_token("'temp'"), "TEMP"));
    static const char *const names[] = {"temp", "\"TEMP\"", "[temp]", "`Temp`", "'temp'"};
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        assert_true(dbr_sql_token_names(dbr_sql_token(names[i]), "TEMP"));
    }
    assert_false(dbr_sql_token_names(dbr_sql_token("\"temp "), "TEMP"));
    assert_false(dbr_sql_token_names(dbr_sql_token("'"), "TEMP"));
}

static void the_verb_may_stand_behind_with(void **state)
{
    (void)state;
    assert_true(dbr_sql_token_is(dbr_sql_verb("/**/insert into t"), "INSERT"));
    assert_true(dbr_sql_token_is(
        dbr_sql_verb("WITH a AS (SELECT ')'), \"select\"(b) AS (SELECT 1) UPDATE t"),
        "UPDATE"));
    assert_true(dbr_sql_token_is(
        dbr_sql_verb("WITH a AS (SELECT 1), replace(b) AS (SELECT 1) SELECT 2"),
        "SELECT"));
    assert_int_equal(dbr_sql_verb("WITH a AS (SELECT 1").type, DBR_TOKEN_END);
}

static void what_returns_rows_is_known_by_its_words(void **state)
{
    static const char *const all[] = {
        "SELECT 1",
        "/* one */ values(1)",
        "EXPLAIN DELETE FROM t",
        "PRAGMA table_info(t)",
        "INSERT INTO t VALUES(1) RETURNING id",
        "insert into t values(1)returning*",
        "REPLACE INTO t SELECT ')' RETURNING a -- all",
        "UPDATE t SET a = (SELECT 1) RETURNING a",
        "WITH a AS (SELECT 1) DELETE FROM t RETURNING *",
        "WITH a AS (SELECT 1) SELECT * FROM a",
        "WITH a AS (SELECT 1) VALUES(1)",
    };
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        if (!dbr_sql_returns_rows(all[i])) {
            fail_msg("%s", all[i]);
        }
    }
}

static void other_statements_return_none(void **state)
{
    static const char *const all[] = {
        "",
        "INSERT INTO t VALUES(1)",
        "INSERT INTO t VALUES('x RETURNING y')",
        "INSERT INTO t(\"returning\") VALUES(1) -- RETURNING id",
        "UPDATE t SET a = :returning WHERE b = @returning OR c = $returning",
        "UPDATE t SET a = \xc3\xa4returning",
        "UPDATE [returning] SET a = 1",
        "WITH a AS (SELECT 1) INSERT INTO t SELECT * FROM a",
        "CREATE TABLE t AS SELECT 1",
        "PRAGMA user_version = 3",
        "DROP TABLE t",
        "@kv.put",
        "BEGIN",
        "DELETE FROM t WHERE a = 'open",
    };
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        if (dbr_sql_returns_rows(all[i])) {
            fail_msg("%s", all[i]);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_text_has_its_tokens),
        cmocka_unit_test(blanks_comments_and_semicolons_are_skipped),
        cmocka_unit_test(exact_tokens_have_semicolons_and_whole_strings),
        cmocka_unit_test(words_and_names_have_any_case),
        cmocka_unit_test(the_verb_may_stand_behind_with),
        cmocka_unit_test(what_returns_rows_is_known_by_its_words),
        cmocka_unit_test(other_statements_return_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "command/redact.h"

#include <string.h>

#include "test.h"

static void expect(const char *sql, const char *text)
{
    struct dbr_redacted out = {0};
    dbr_redact(&out, dbr_bytes_str(sql));
    assert_string_equal(out.text, text);
}

static void literals_and_comments_go(void **state)
{
    (void)state;
    expect("INSERT INTO t2(a1) VALUES('it''s', x'00ff', X'', -1.5e+3, .5, 0x1F, 1_000)",
           "INSERT INTO t2(a1) VALUES(?, ?, ?, -?, ?, ?, ?)");
    expect(" /* a 'secret' **/ SELECT\n\t?12, :a1, $2 -- secret\n+1/*/ secret",
           "SELECT ?12, :a1, $2 +?");
    expect("SELECT [it's], `a``b`, 'no end", "SELECT [it's], `a``b`, ?");
    expect("SELECT '--', 'secret', '/*', 'secret'", "SELECT ?, ?, ?, ?");
}

static void double_quotes_stay_only_around_names(void **state)
{
    (void)state;
    expect("SELECT \"t\".\"a\" from \"t\" WHERE b = \"sec\"\"ret\"",
           "SELECT \"t\".\"a\" from \"t\" WHERE b = ?");
    expect("SELECT a IS DISTINCT FROM \"secret\"", "SELECT a IS DISTINCT FROM ?");
    expect("update \"t\" set a = 1", "update \"t\" set a = ?");
    expect("\"secret\"", "?");
}

static void it_is_one_line_of_text(void **state)
{
    (void)state;
    struct dbr_redacted out = {0};
    expect("SELECT \x1b[a\n\x07\xc2\x9b] \xff", "SELECT [a    ] ?");
    dbr_redact(&out, dbr_bytes("a [\0];", 6));
    dbr_redact(&out, dbr_bytes_str("b"));
    dbr_redact(&out, dbr_bytes_str("c"));
    assert_string_equal(out.text, "a [ ]; b; c");
}

static void long_texts_are_cut(void **state)
{
    (void)state;
    static char sql[2 * DBR_REDACT_READ];
    struct dbr_redacted out = {0};
    for (size_t i = 0; i + 2 < sizeof(sql); i += 2) {
        sql[i] = '\xc3';
        sql[i + 1] = '\xa4';
    }
    dbr_redact(&out, dbr_bytes_str(sql));
    dbr_redact(&out, dbr_bytes_str("more"));
    assert_int_equal(strlen(out.text), DBR_REDACT_MAX - 1);
    assert_string_equal(&out.text[out.len - 5], "\xc3\xa4...");
    sql[0] = '\'';
    expect(sql, "?...");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(literals_and_comments_go),
        cmocka_unit_test(double_quotes_stay_only_around_names),
        cmocka_unit_test(it_is_one_line_of_text),
        cmocka_unit_test(long_texts_are_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "sql/write/unequal.h"

#include "fixture.h"

static const struct dbr_sql_builds debian12_and_13 = {.oldest = 3040001,
                                                      .newest = 3046001};
static const struct dbr_sql_builds two_processors = {
    .oldest = 3040001, .newest = 3040001, .math_differs = true};

/* The function that is found, "" for none. */
static const char *find(const char *sql, const struct dbr_sql_builds *builds)
{
    static char name[DBR_SQL_FUNCTION_MAX];
    const debros_statement statements[] = {{.sql = "SELECT 1"}, {.sql = sql}};
    const struct dbr_sql_transaction transaction = {.statements = statements,
                                                    .n_statements = 2};
    name[0] = '\0';
    bool found = dbr_sql_finds_unequal(&transaction, builds, name);
    assert_int_equal(found, name[0] != '\0');
    return name;
}

static void unequal_functions_are_found(void **state)
{
    static const char *const rounding[] = {
        "UPDATE t SET a = round(a * 0.5, 2)",
        "UPDATE t SET a = ROUND /* half */ (a)",
        "UPDATE t SET a = \"round\"(a)",
        "UPDATE t SET a = [Round](a)",
        "CREATE TRIGGER u AFTER INSERT ON t BEGIN UPDATE t SET a = round(a); END",
    };
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(rounding); i++) {
        assert_string_equal(find(rounding[i], &debian12_and_13), "round");
    }
    assert_string_equal(find("INSERT INTO t SELECT concat(a) FROM u", &debian12_and_13),
                        "concat");
    assert_string_equal(find("INSERT INTO t SELECT sum(a) FROM u", &debian12_and_13),
                        "sum");
    assert_string_equal(find("INSERT INTO t VALUES(sin(1))", &two_processors), "sin");
}

static void what_is_equal_passes(void **state)
{
    static const struct dbr_sql_builds equal = {.oldest = 3040001, .newest = 3040001};
    static const struct dbr_sql_builds unknown = {0};
    static const char *const harmless[] = {
        "INSERT INTO t VALUES('round(1)')", "INSERT INTO round VALUES(1)",
        "INSERT INTO t VALUES(round)",      "INSERT INTO t VALUES(abs(-1)) -- round(1)",
        "INSERT INTO t VALUES(rounded(1))", "INSERT INTO t VALUES(sin(1))",
        "INSERT INTO t VALUES('round')",    "INSERT INTO t VALUES('round",
        "INSERT INTO t VALUES(unistr('a'))"};
    (void)state;
    assert_string_equal(find("UPDATE t SET a = round(a)", &equal), "");
    assert_string_equal(find("UPDATE t SET a = round(a)", &unknown), "");
    assert_string_equal(find("UPDATE t SET a = round(a)", &two_processors), "");
    for (size_t i = 0; i < DBR_COUNT(harmless); i++) {
        assert_string_equal(find(harmless[i], &debian12_and_13), "");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unequal_functions_are_found),
        cmocka_unit_test(what_is_equal_passes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

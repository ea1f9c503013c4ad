#include "db/depth.h"

#include "base/buf.h"
#include "db/functions/date_call.h"
#include "store/leading.h"

static struct dbr_buf text;

/* Valid until the next call. */
static const char *nest(const char *head, const char *before, const char *core,
                        const char *after, int n)
{
    text.len = 0;
    dbr_buf_str(&text, head);
    for (int i = -n; i <= n; i++) {
        dbr_buf_str(&text, i < 0 ? before : i == 0 ? core : after);
    }
    dbr_buf_u8(&text, 0);
    return (const char *)text.data;
}

static void wide_texts_pass_and_deep_ones_do_not(void **state)
{
    static const struct {
        const char *before, *core, *after;
        int n;
        bool is_deep;
    } forms[] = {
        {"", "a", " COLLATE b", DBR_DEPTH_MAX, false},
        {"", "a", " COLLATE b", DBR_DEPTH_MAX + 1, true},
        {"", "a", " \357\273\277COLLATE b", 11000, true},
        {"", "a", " IN(1,2)COLLATE b", 6000, true},
        {"", "a COLLATE b", "+$a(,')+:select", 6000, true},
        {"", "a COLLATE b OR", " ?1OR 0x1OR", 6000, true},
        {"(", "a", "+1+1+1+1+1+1)", 2000, true},
        {"CASE WHEN ", "a", " THEN end WHEN 1 THEN 1 END COLLATE b+1+1+1+1+1", 2000,
         true},
        {"", "a", ",-a COLLATE b", 11000, false},
        {"", "CASE", " WHEN a BETWEEN 1 AND 2 THEN CASE WHEN 1 THEN 2 END", 11000, false},
        {"", "'", "(", 11000, false},
    };
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(forms); i++) {
        const char *sql =
            nest("SELECT ", forms[i].before, forms[i].core, forms[i].after, forms[i].n);
        if (dbr_depth_is_passed_by_text(sql, false) != forms[i].is_deep) {
            fail_msg("%s", forms[i].after);
        }
    }
    assert_true(dbr_depth_is_passed_by_text(
        nest("WITH ", "a AS(SELECT 1),", "", "", 3000), true));
    dbr_buf_finish(&text);
}

static void the_refusal_names_the_limit(void **state)
{
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    dbr_buf_str(&text, "WITH s0 AS(SELECT 1)");
    for (int i = 0; i < 2500; i++) {
        dbr_buf_printf(&text,
                       ",s%d AS(SELECT(SELECT(SELECT(SELECT(SELECT(SELECT*FROM s%d))))))",
                       i + 1, i);
    }
    dbr_buf_str(&text, "SELECT * FROM s2500");
    dbr_buf_u8(&text, 0);
    for (int i = 0; i < 2; i++) {
        const struct dbr_sql_reply *reply =
            fixture_query(&f, "default", (char *)text.data);
        assert_int_equal(reply->status, DEBROS_ELIMIT);
        assert_non_null(strstr(reply->detail, "depth limit"));
        (void)nest("SELECT ", "", "1", " COLLATE binary", 11000);
    }
    assert_string_equal(fixture_rows(&f, "default", "SELECT 1"), "1");
    fixture_finish(&f);
    dbr_buf_finish(&text);
}

static void only_entries_of_statements_have_the_old_limits(void **state)
{
    static const char *const rows[] = {
        "CREATE TABLE r(id INTEGER PRIMARY KEY, up UNIQUE REFERENCES r ON DELETE "
        "CASCADE)",
        ("WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 999) "
         "INSERT INTO r SELECT i, nullif(i - 1, 0) FROM n")};
    const char *texts[] = {
        "DELETE FROM r WHERE id = 1 RETURNING id",
        nest("SELECT max(", "1,", "1)", "", 126),
        ("SELECT date(9,'0 day','0 day','0 day','0 day','0 day','0 day',"
         "'0 day','0 day','0 day','1 day') = date(10)")};
    struct fixture old;
    struct fixture f;
    (void)state;
    fixture_init_default(&old);
    leading_open_newest(&f);
    for (size_t i = 0; i < DBR_COUNT(rows); i++) {
        fixture_must(&old, "default", rows[i]);
        (void)leading_rows(&f, rows[i]);
    }
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        assert_non_null(
            strstr(fixture_exec(&old, "default", texts[i])->detail, "too many"));
        assert_string_equal(leading_rows(&f, texts[i]), "1");
    }
    assert_string_equal(
        leading_rows(&f, nest("SELECT length(x'", "abababab", "')", "", 150000)),
        "600000");
    fixture_finish(&old);
    fixture_finish(&f);
    dbr_buf_finish(&text);
}

static void only_operators_make_a_value_deep(void **state)
{
    static const char *const units[] = {" NOT \"a\"", " NOT_FOUND", " CANNOT",
                                        ",\"IS NOT SET\""};
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(units); i++) {
        debros_statement statement = {.sql = nest("SELECT '", units[i], "'", "", 11000)};
        assert_int_equal(dbr_depth_is_passed_by_values(NULL, &statement),
                         i == 0 && sqlite3_libversion_number() < 3053000);
    }
    dbr_buf_finish(&text);
}

static void a_long_date_call_never_ignores_subsec(void **state)
{
    struct fixture f;
    (void)state;
    leading_open_newest(&f);
    const char *sql = nest("SELECT time('12:00',", "'0 day',", "'subsec')", "", 10);
    if (dbr_date_lacks_subsec(NULL)) {
        assert_non_null(strstr(leading_exec(&f, sql)->detail, "too many modifiers"));
    } else {
        assert_string_equal(leading_rows(&f, sql), "12:00:00.000");
    }
    fixture_finish(&f);
    dbr_buf_finish(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wide_texts_pass_and_deep_ones_do_not),
        cmocka_unit_test(the_refusal_names_the_limit),
        cmocka_unit_test(only_entries_of_statements_have_the_old_limits),
        cmocka_unit_test(only_operators_make_a_value_deep),
        cmocka_unit_test(a_long_date_call_never_ignores_subsec),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

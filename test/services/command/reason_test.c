#include "command/reason.h"

#include "debros.h"
#include "test.h"

/* As members of 0.1 to 0.4 have said it. */
static void the_words_of_earlier_versions_have_reasons(void **state)
{
    (void)state;
    static const struct {
        int status;
        const char *detail;
        int reason;
    } cases[] = {
        {DEBROS_ESQL, "statement 2: UNIQUE constraint failed: t.a", 19},
        {DEBROS_ESQL, "statement 1: no such table: t", 0},
        {DEBROS_ESQL, "statement 1: near \"@rows\": syntax error",
         DEBROS_REASON_OLD_VERSION},
        {DEBROS_EINVAL, "statement 1: this statement writes: use exec",
         DEBROS_REASON_STATEMENT_WRITES},
        {DEBROS_EINVAL, "statement 1: 1 parameter given, 2 needed", 0},
        {DEBROS_ENOTFOUND, "there is no namespace 'a'", DEBROS_REASON_NO_SUCH_NAMESPACE},
        {DEBROS_ELIMIT, "the transaction is larger than 4194304 bytes: split it",
         DEBROS_REASON_TRANSACTION_TOO_LARGE},
        {DEBROS_EACCES, "statement 1: UNIQUE constraint failed: t.a", 0},
        {DEBROS_EIO, "", 0},
    };
    for (size_t i = 0; i < DBR_COUNT(cases); i++) {
        assert_int_equal(dbr_sql_reason_of_text(cases[i].status, cases[i].detail),
                         cases[i].reason);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_words_of_earlier_versions_have_reasons),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

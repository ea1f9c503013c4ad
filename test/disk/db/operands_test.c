#include "db/rewrite/operands.h"

#include "base/check.h"
#include "test.h"

static void the_place_of_a_word_tells_whether_it_is_a_name(void **state)
{
    static const struct {
        const char *sql;
        const char *operands; /* for each token: + if one has ended there */
    } cases[] = {{"ORDER BY by NOT LIKE like", "+-++-+"},
                 {"WITH x AS (SELECT with, recursive)", "-+---+-++"},
                 {"NOT :from OR t.by OR 1. OR ?", "--+-+-+-++-+"}};
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(cases); i++) {
        char found[32] = "";
        struct dbr_operands c = {.next = dbr_sql_token(cases[i].sql)};
        for (size_t n = 0; c.next.type != DBR_TOKEN_END; n++) {
            dbr_operands_take(&c);
            found[n] = c.has_operand ? '+' : '-';
        }
        assert_string_equal(found, cases[i].operands);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_place_of_a_word_tells_whether_it_is_a_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

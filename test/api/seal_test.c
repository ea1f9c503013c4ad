#include "with_seal.h"

static void another_reader_opens_a_value_in_its_place(void **state)
{
    (void)state;
    create_seal("sql");
    debros_sealed in = {
        .seal = "sql", .place = dbr_bytes_str("card/7"), .value = dbr_bytes_str("4111")};
    assert_int_equal(RUN(debros_seal, node, in), 0);
    assert_int_equal(in.result.len, 4 + 45);
    debros_sealed out = {.seal = seal, .place = in.place, .value = in.result};
    assert_int_equal(RUN(debros_open, client, out), 0);
    assert_text(out.result, "4111");
    out.place = dbr_bytes_str("card/8");
    assert_int_equal(RUN(debros_open, client, out), DEBROS_EAUTH);
    assert_int_equal(out.result.len, 0);
    out.seal = "sql"; /* for the client, this is another seal */
    assert_int_equal(RUN(debros_open, client, out), DEBROS_ENOTFOUND);
}

static void wrong_arguments_are_refused_at_once(void **state)
{
    (void)state;
    static const char long_name[] =
        "1234567890123456789012345678901234567890123456789012345678901234";
    debros_sealed wrong[] = {{.seal = NULL},
                             {.seal = ""},
                             {.seal = "a b"},
                             {.seal = "bob/a"},
                             {.seal = ABSENT "/"},
                             {.seal = long_name},
                             {.seal = "a", .ns = long_name},
                             {.seal = "a", .value.len = 1},
                             {.seal = "a", .n_peers = 1}};
    for (size_t i = 0; i < DBR_COUNT(wrong); i++) {
        assert_int_equal(debros_seal(node, &wrong[i], NULL), DEBROS_EINVAL);
    }
    debros_sealed large = {.seal = "a", .place = dbr_bytes("", 1025)};
    assert_int_equal(debros_seal(node, &large, NULL), DEBROS_ELIMIT);
    assert_int_equal(put(node, "", "a", dbr_bytes_str("b")), DEBROS_EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(another_reader_opens_a_value_in_its_place),
        cmocka_unit_test(wrong_arguments_are_refused_at_once),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

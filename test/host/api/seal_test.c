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
    assert_int_equal(RUN(debros_seal_open, client, out), 0);
    assert_text(out.result, "4111");
    debros_sealed older = {.seal = seal, .place = in.place, .value = in.result};
    assert_int_equal(RUN(debros_open, client, older), 0);
    assert_text(older.result, "4111");
    out.place = dbr_bytes_str("card/8");
    assert_int_equal(RUN(debros_seal_open, client, out), DEBROS_EAUTH);
    assert_int_equal(out.result.len, 0);
    out.seal = "sql"; /* for the client, this is another seal */
    assert_int_equal(RUN(debros_seal_open, client, out), DEBROS_ENOTFOUND);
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

static void an_owner_rotates_the_key(void **state)
{
    (void)state;
    create_seal("rotated");
    assert_int_equal(put(client, seal, "old", dbr_bytes_str("one")), 0);
    assert_int_equal(manage(debros_seal_rotate, client, NULL), DEBROS_EACCES);
    const char *ignored = ABSENT;
    debros_sealed req = {.seal = seal, .peers = &ignored, .n_peers = 1};
    assert_int_equal(RUN(debros_seal_rotate, node, req), 0);
    assert_int_equal(req.info->epoch, 2);
    assert_int_equal(req.info->n_readers, 3);
    assert_int_equal(put(client, seal, "new", dbr_bytes_str("two")), 0);
    assert_int_equal(get(node, NULL, "new", 0).data[1], 2); /* the epoch */
    assert_text(get(node, seal, "new", 0), "two");
    assert_text(get(node, seal, "old", 0), "one");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(another_reader_opens_a_value_in_its_place),
        cmocka_unit_test(an_owner_rotates_the_key),
        cmocka_unit_test(wrong_arguments_are_refused_at_once),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

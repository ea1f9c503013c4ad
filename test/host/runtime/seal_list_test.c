#include "api/with_seal.h"

static void a_namespace_without_the_table_has_no_seals(void **state)
{
    (void)state;
    debros_sealed list = {0};
    assert_int_equal(RUN(debros_seal_list, client, list), 0);
    assert_int_equal(list.n_seals, 0);
    list.ns = "absent";
    assert_int_equal(RUN(debros_seal_list, client, list), DEBROS_ENOTFOUND);
}

static void all_pages_are_listed_and_verified(void **state)
{
    (void)state;
    create_seal("real");
    /* Copies of the keyring under other names, and rows that no call can name. */
    debros_statement forge = {
        .sql = "WITH RECURSIVE n(i) AS (VALUES (10) UNION ALL SELECT i + 1 FROM n WHERE "
               "i < 49), bad(name, ring) AS (SELECT 'a' || i, keyring FROM n, "
               "debros_seals UNION ALL VALUES ('b', 7), ('c', zeroblob(800000)), "
               "('', 1), ('a b', 1), (x'00', 1), (hex(zeroblob(99)), 1)) "
               "INSERT INTO debros_seals "
               "SELECT debros_caller(), name, '', ring FROM bad"};
    debros_sql write = {.statements = &forge, .n_statements = 1};
    assert_int_equal(RUN(debros_sql_exec, node, write), 0);
    debros_sealed list = {0};
    assert_int_equal(RUN(debros_seal_list, client, list), 0);
    assert_int_equal(list.n_seals, 43);
    for (size_t i = 0; i < 42; i++) {
        assert_true(strcmp(list.seals[i]->name, list.seals[i + 1]->name) < 0);
        assert_int_equal(list.seals[i]->epoch + list.seals[i]->n_readers, 0);
    }
    assert_string_equal(list.seals[42]->name, seal);
    assert_int_equal(list.seals[42]->epoch, 1);
    assert_int_equal(list.seals[42]->n_readers, 3);
    assert_string_equal(list.seals[42]->owners[0], debros_node_peer_id(node));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_namespace_without_the_table_has_no_seals),
        cmocka_unit_test(all_pages_are_listed_and_verified),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

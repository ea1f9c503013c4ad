#include "api/with_seal.h"
#include "runtime/seal/internal.h"

static void a_missing_seal_is_found_after_its_creation(void **state)
{
    (void)state;
    assert_int_equal(put(node, "late", "a", dbr_bytes_str("1")), DEBROS_ENOTFOUND);
    get(node, NULL, "a", DEBROS_ENOTFOUND);
    create_seal("late");
    assert_int_equal(put(node, "late", "a", dbr_bytes_str("1")), 0);
}

static void an_older_keyring_is_refused(void **state)
{
    (void)state;
    create_seal("older");
    assert_int_equal(
        harness_exec(
            node,
            "CREATE TABLE old AS SELECT keyring FROM debros_seals WHERE name = 'older'"),
        0);
    assert_int_equal(manage(debros_seal_add, node, ABSENT), 0);
    assert_int_equal(manage(debros_seal_show, client, NULL), 0);
    assert_int_equal(
        harness_exec(
            node,
            "UPDATE debros_seals SET keyring = (SELECT * FROM old) WHERE name = 'older'"),
        0);
    assert_int_equal(manage(debros_seal_show, client, NULL), DEBROS_EAUTH);
    assert_int_equal(put(client, seal, "a", dbr_bytes_str("1")), DEBROS_EAUTH);
}

static void a_keyring_that_another_key_has_signed_is_refused(void **state)
{
    (void)state;
    debros_sealed own = {.seal = "forged"};
    create_seal("forged");
    assert_int_equal(RUN(debros_seal_create, client, own), 0);
    char sql[512];
    snprintf(sql, sizeof(sql),
             "UPDATE debros_seals SET keyring = (SELECT keyring FROM debros_seals WHERE "
             "creator = '%s') WHERE creator || '/' || name = '%s'",
             debros_node_peer_id(client), seal);
    assert_int_equal(harness_exec(node, sql), 0);
    assert_int_equal(put(client, seal, "a", dbr_bytes_str("1")), DEBROS_EAUTH);
}

static void a_seal_works_after_it_has_left_the_cache(void **state)
{
    (void)state;
    create_seal("first");
    assert_int_equal(put(node, seal, "a", dbr_bytes_str("1")), 0);
    for (unsigned i = 0; i < DBR_SEAL_CACHE_MAX; i++) {
        char name[16];
        snprintf(name, sizeof(name), "s%u", i);
        get(node, name, "a", DEBROS_ENOTFOUND);
    }
    assert_int_equal(HASH_COUNT(node->seals.cache), DBR_SEAL_CACHE_MAX);
    assert_text(get(node, seal, "a", 0), "1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_missing_seal_is_found_after_its_creation),
        cmocka_unit_test(an_older_keyring_is_refused),
        cmocka_unit_test(a_keyring_that_another_key_has_signed_is_refused),
        cmocka_unit_test(a_seal_works_after_it_has_left_the_cache),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

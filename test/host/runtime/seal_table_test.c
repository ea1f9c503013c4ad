#include "multi/peer_id.h"
#include "api/with_seal.h"

static void a_seal_is_created_once_and_changed_by_owners(void **state)
{
    (void)state;
    create_seal("once");
    assert_int_equal(manage(debros_seal_create, node, NULL), DEBROS_EEXISTS);
    assert_int_equal(manage(debros_seal_remove, client, ABSENT), DEBROS_EACCES);
    assert_int_equal(harness_exec(client, "DELETE FROM debros_seals"), DEBROS_ESQL);
    assert_int_equal(harness_exec(node, "DELETE FROM debros_seals"), 0);
    create_seal("once");
    assert_int_equal(put(node, seal, "a", dbr_bytes_str("1")), 0);
}

static void concurrent_changes_of_two_owners_all_count(void **state)
{
    (void)state;
    enum { N = 20 };
    static char ids[N][DBR_PEER_ID_TEXT_SIZE];
    static debros_sealed adds[N];
    static const char *peers[N];
    const char *second = debros_node_peer_id(client);
    create_seal("shared");
    debros_sealed req = {.seal = seal, .peers = &second, .n_peers = 1, .as_owner = true};
    assert_int_equal(RUN(debros_seal_add, node, req), 0);
    for (uint8_t i = 0; i < N; i++) {
        struct dbr_keypair key;
        struct dbr_peer_id id;
        dbr_keypair_from_seed(&key, (uint8_t[32]){1, i});
        dbr_peer_id_from_key(&id, key.public_key);
        peers[i] = dbr_peer_id_text(&id, ids[i]);
        adds[i] = (debros_sealed){.seal = seal, .peers = &peers[i], .n_peers = 1};
        assert_int_equal(debros_seal_add(i % 2 ? node : client, &adds[i], NULL), 0);
    }
    for (int i = 0; i < N; i++) {
        assert_int_equal(debros_wait(i % 2 ? node : client, &adds[i].base), 0);
    }
    assert_int_equal(RUN(debros_seal_show, node, req), 0);
    assert_int_equal(req.info->n_readers, 3 + N);
    assert_int_equal(req.info->n_owners, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_seal_is_created_once_and_changed_by_owners),
        cmocka_unit_test(concurrent_changes_of_two_owners_all_count),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

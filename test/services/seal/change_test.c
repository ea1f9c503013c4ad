#include "fault.h"
#include "fixture.h"

static void a_new_reader_gets_all_keys_and_a_removed_one_none(void **state)
{
    (void)state;
    struct dbr_keyring ring = {0}, got = {0};
    assert_int_equal(change(&ring, ALICE, ADD, ids[BOB]), 0);
    assert_int_equal(change(&ring, ALICE, REMOVE, ids[BOB]), 0);
    assert_int_equal(change(&ring, ALICE, ADD, ids[CAROL]), 0);
    assert_memory_not_equal(ring.keys.key[0], ring.keys.key[1], DBR_BOX_KEY_SIZE);
    assert_int_equal(hand_over(&got, &ring, ALICE, CAROL), 0);
    assert_int_equal(got.keys.epoch, 2);
    assert_memory_equal(got.keys.key, ring.keys.key, 2 * DBR_BOX_KEY_SIZE);
    assert_int_equal(hand_over(&got, &ring, ALICE, BOB), 0);
    assert_null(got.keys.key);
    dbr_keyring_finish(&ring);
    dbr_keyring_finish(&got);
}

static void owners_change_readers_and_the_creator_changes_owners(void **state)
{
    (void)state;
    struct dbr_keyring ring = {0};
    assert_int_equal(change(&ring, BOB, ADD, ids[BOB]), DEBROS_EACCES);
    assert_int_equal(change(&ring, ALICE, APPOINT, ids[BOB]), 0);
    assert_int_equal(change(&ring, BOB, ADD, ids[CAROL]), 0);
    assert_int_equal(change(&ring, CAROL, ADD, ids[DAVE]), DEBROS_EACCES);
    assert_int_equal(change(&ring, DAVE, ADD, ids[DAVE]), DEBROS_EACCES);
    assert_int_equal(change(&ring, BOB, APPOINT, ids[CAROL]), DEBROS_EACCES);
    assert_int_equal(change(&ring, BOB, REMOVE, ids[BOB]), DEBROS_EACCES);
    assert_int_equal(change(&ring, ALICE, REMOVE, ids[ALICE]), DEBROS_EACCES);
    assert_int_equal(change(&ring, BOB, REMOVE, ids[DAVE]), DEBROS_ENOTFOUND);
    assert_int_equal(change(&ring, BOB, ADD, "dave"), DEBROS_EINVAL);
    assert_int_equal(change(&ring, BOB, REMOVE, ids[CAROL]), 0);
    for (unsigned i = 0; i < PEOPLE; i++) {
        assert_int_equal(change(&ring, ALICE, APPOINT, ids[i]),
                         i < DBR_SEAL_OWNERS_MAX ? 0 : DEBROS_ELIMIT);
    }
    dbr_keyring_finish(&ring);
}

static void the_largest_keyring_can_be_read(void **state)
{
    (void)state;
    struct dbr_keyring ring = {0};
    for (unsigned i = 1; i <= DBR_SEAL_READERS_MAX; i++) {
        struct dbr_keypair key;
        struct dbr_peer_id id;
        char text[DBR_PEER_ID_TEXT_SIZE];
        dbr_keypair_generate(&key, &rng);
        dbr_peer_id_from_key(&id, key.public_key);
        assert_int_equal(change(&ring, ALICE, ADD, dbr_peer_id_text(&id, text)),
                         i < DBR_SEAL_READERS_MAX ? 0 : DEBROS_ELIMIT);
    }
    assert_int_equal(hand_over(&ring, &ring, ALICE, ALICE), 0);
    dbr_keyring_finish(&ring);
}

static void a_lack_of_memory_is_an_error(void **state)
{
    (void)state;
    bool has_failed = true;
    for (size_t n = 0; has_failed; n++) {
        struct dbr_keyring ring = {0};
        fault_after(n);
        int err = change(&ring, ALICE, ADD, ids[BOB]);
        err = err != 0 ? err : hand_over(&ring, &ring, ALICE, BOB);
        has_failed = fault_off();
        assert_int_equal(err, has_failed ? DEBROS_ENOMEM : 0);
        dbr_keyring_finish(&ring);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_reader_gets_all_keys_and_a_removed_one_none),
        cmocka_unit_test(owners_change_readers_and_the_creator_changes_owners),
        cmocka_unit_test(the_largest_keyring_can_be_read),
        cmocka_unit_test(a_lack_of_memory_is_an_error),
    };
    return cmocka_run_group_tests(tests, set_up, NULL);
}

#include "fixture.h"

static void a_changed_or_renamed_record_is_refused(void **state)
{
    (void)state;
    struct dbr_keyring ring = {0};
    struct dbr_buf record = {0};
    struct dbr_seal_name other = name;
    assert_int_equal(change(&ring, ALICE, ADD, ids[BOB]), 0);
    dbr_keyring_encode(&record, &ring, &people[ALICE], &rng);
    dbr_keyring_finish(&ring);
    debros_bytes all = dbr_bytes(record.data, record.len);
    for (size_t i = 0; i < record.len; i++) {
        assert_int_equal(dbr_keyring_decode(&ring, dbr_bytes(all.data, i), &name, people),
                         DEBROS_EAUTH);
        record.data[i] ^= 1;
        assert_int_equal(dbr_keyring_decode(&ring, all, &name, people), DEBROS_EAUTH);
        record.data[i] ^= 1;
    }
    other.text[0] = 'y';
    assert_int_equal(dbr_keyring_decode(&ring, all, &other, people), DEBROS_EAUTH);
    other = name;
    memcpy(other.creator, people[BOB].public_key, sizeof(other.creator));
    assert_int_equal(dbr_keyring_decode(&ring, all, &other, people), DEBROS_EAUTH);
    assert_int_equal(dbr_keyring_decode(&ring, all, &name, people), 0);
    dbr_keyring_finish(&ring);
    dbr_buf_finish(&record);
}

static void only_an_appointed_owner_can_sign(void **state)
{
    (void)state;
    struct dbr_keyring ring = {0}, got = {0};
    assert_int_equal(change(&ring, ALICE, ADD, ids[BOB]), 0);
    assert_int_equal(hand_over(&got, &ring, BOB, ALICE), DEBROS_EAUTH);
    dbr_keyring_appoint(&ring, &ring.readers[1], &people[BOB]);
    assert_int_equal(hand_over(&got, &ring, BOB, ALICE), DEBROS_EAUTH);
    dbr_keyring_appoint(&ring, &ring.readers[1], &people[ALICE]);
    assert_int_equal(hand_over(&got, &ring, BOB, ALICE), 0);
    ring.readers[1] = ring.readers[0];
    assert_int_equal(hand_over(&got, &ring, ALICE, ALICE), DEBROS_EAUTH);
    dbr_keyring_finish(&ring);
}

static void a_removed_owner_cannot_continue_the_keyring(void **state)
{
    (void)state;
    struct dbr_keyring ring = {0}, bobs = {0}, known = {0};
    assert_int_equal(change(&ring, ALICE, APPOINT, ids[BOB]), 0);
    assert_int_equal(hand_over(&bobs, &ring, ALICE, BOB), 0);
    assert_int_equal(change(&ring, ALICE, REMOVE, ids[BOB]), 0);
    assert_true(dbr_keyring_follows(&ring, &bobs));
    assert_false(dbr_keyring_follows(&bobs, &ring));
    assert_int_equal(change(&bobs, BOB, ADD, ids[DAVE]), 0);
    assert_int_equal(change(&bobs, BOB, REMOVE, ids[DAVE]), 0);
    assert_int_equal(hand_over(&known, &ring, ALICE, CAROL),
                     0); /* she cannot compare the keys */
    assert_false(dbr_keyring_follows(&bobs, &known));
    assert_int_equal(change(&bobs, ALICE, REMOVE, ids[BOB]),
                     0); /* now only the keys differ */
    assert_false(dbr_keyring_follows(&bobs, &ring));
    dbr_keyring_finish(&ring);
    dbr_keyring_finish(&bobs);
    dbr_keyring_finish(&known);
}

/* The bytes were built with PyNaCl, without this code. Stored data must stay readable. */
static void the_stored_formats_do_not_change(void **state)
{
    (void)state;
    struct test_bytes record = test_hex(
        "646562726f732d6b657972696e672d310161020000000200000001000000000000003b6a27bc"
        "ceb6a42d62a3a8d02a6f0d73653215771de243a63ac048a18b59da297be42f17c5956708e0eb"
        "848360f62db1cdc3c5907feaf49aeb15d1d9965c163fc10355261361e012462da26c1c0628e3"
        "cfb21d0fabfe672c0679de9be91950d63ee65e8d7d969ca460843058735898fd010000006a92"
        "23ad6163c2c0d3ec3e88094ed14f143e9aaad367644b12f4d450a439d347f862d04c89efdf9a"
        "b3a730928273939659b78e2ce85b76378566c666e801660e0102000000000000000000000000"
        "000000000000000000000000000000a1ea0d0111490a70e01dd490d3a6efa4e3cd20b73396ee"
        "d3f9e01e2b4a8a3b9ab804df5a326f239f7c88a4d48f7becf250ceda1b133c5196aedec00a3d"
        "bdd356b9bf4dfac07de262ad9681930a63c7d83ad8043c6ba1af6bc6395e5547564b7ab2f965"
        "00877271d3a96a29bafff03d09");
    struct test_bytes value = test_hex(
        "010100000000000000000000000000000000000000000000000000000032ab700701c4c98d82"
        "d092317157af2859baa680");
    struct dbr_seal_place place = {DBR_SEAL_KEY, dbr_bytes_str("card/7"), NULL};
    struct dbr_seal_name stored;
    struct dbr_keyring ring;
    struct dbr_keypair me;
    uint8_t plain[4];
    dbr_keypair_from_seed(&me, (uint8_t[32]){0});
    assert_true(dbr_seal_name_parse(
        &stored, "12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN/a"));
    assert_int_equal(dbr_keyring_decode(&ring, test_view(record), &stored, &me), 0);
    assert_null(dbr_seal_decrypt(plain, test_view(value), &place, &ring.keys));
    assert_memory_equal(plain, "4111", 4);
    dbr_keyring_finish(&ring);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_stored_formats_do_not_change),
        cmocka_unit_test(a_changed_or_renamed_record_is_refused),
        cmocka_unit_test(only_an_appointed_owner_can_sign),
        cmocka_unit_test(a_removed_owner_cannot_continue_the_keyring),
    };
    return cmocka_run_group_tests(tests, set_up, NULL);
}

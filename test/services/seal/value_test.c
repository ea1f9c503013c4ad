#include "fixture.h"

static uint8_t key[2][DBR_BOX_KEY_SIZE] = {{1}, {2}};
static const struct dbr_seal_keys keys = {key, 2};
static uint8_t sealed[4 + DBR_SEAL_OVERHEAD];

static bool opens(struct dbr_seal_place place, size_t len)
{
    uint8_t out[4];
    return dbr_seal_decrypt(out, dbr_bytes(sealed, len), &place, &keys) == NULL;
}

static void every_change_of_every_byte_is_refused(void **state)
{
    (void)state;
    struct dbr_seal_place place = {DBR_SEAL_KEY, dbr_bytes_str("card/7"), NULL};
    dbr_seal_encrypt(sealed, dbr_bytes_str("4111"), &place, &keys, &rng);
    for (size_t i = 0; i < sizeof(sealed); i++) {
        assert_false(opens(place, i));
        for (int n = 1; n <= 256; n++) {
            sealed[i]++;
            assert_int_equal(opens(place, sizeof(sealed)), n == 256);
        }
    }
}

static void a_value_opens_only_in_its_place(void **state)
{
    (void)state;
    static const uint8_t too_long[DBR_SEAL_PLACE_MAX];
    const struct dbr_seal_place places[] = {
        {DBR_SEAL_MESSAGE, dbr_bytes_str("a"), "bc"},
        {DBR_SEAL_MESSAGE, dbr_bytes_str("ab"), "c"},
        {DBR_SEAL_MESSAGE, dbr_bytes_str("b"), "bc"},
        {DBR_SEAL_MESSAGE, dbr_bytes_str("a"), "bd"},
        {DBR_SEAL_DATA, dbr_bytes("a\0bc", 4), NULL},
        {DBR_SEAL_MESSAGE, dbr_bytes(too_long, sizeof(too_long)), "bc"}};
    dbr_seal_encrypt(sealed, dbr_bytes_str("4111"), places, &keys, &rng);
    for (size_t i = 0; i < DBR_COUNT(places); i++) {
        assert_int_equal(opens(places[i], sizeof(sealed)), i == 0);
    }
}

static void equal_values_have_different_ciphertexts(void **state)
{
    (void)state;
    struct dbr_seal_place place = {.kind = DBR_SEAL_DATA};
    uint8_t other[sizeof(sealed)];
    dbr_seal_encrypt(sealed, dbr_bytes_str("4111"), &place, &keys, &rng);
    dbr_seal_encrypt(other, dbr_bytes_str("4111"), &place, &keys, &rng);
    assert_hex(sealed, 5, "01 02000000");
    assert_memory_not_equal(sealed + DBR_SEAL_HEADER, other + DBR_SEAL_HEADER, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_change_of_every_byte_is_refused),
        cmocka_unit_test(a_value_opens_only_in_its_place),
        cmocka_unit_test(equal_values_have_different_ciphertexts),
    };
    return cmocka_run_group_tests(tests, set_up, NULL);
}

#include "crypto/box.h"

#include "crypto/system.h"
#include "test.h"

static int set_up(void **state)
{
    (void)state;
    return dbr_crypto_init();
}

/* draft-irtf-cfrg-xchacha-03, A.3.1 */
static void the_cipher_is_xchacha20_poly1305(void **state)
{
    (void)state;
    debros_bytes plain =
        dbr_bytes_str("Ladies and Gentlemen of the class of '99: If I could offer you "
                      "only one tip for the future, sunscreen would be it.");
    struct test_bytes associated = test_hex("50515253c0c1c2c3c4c5c6c7");
    uint8_t key[32], nonce[32], out[130];
    for (int i = 0; i < 32; i++) {
        key[i] = (uint8_t)(0x80 + i);
        nonce[i] = (uint8_t)(0x40 + i);
    }
    dbr_box_encrypt(out, plain, test_view(associated), nonce, key);
    assert_hex(out + plain.len, 16, "c0875924c1c7987947deafd8780acf49");
    assert_true(dbr_box_decrypt(out, dbr_bytes(out, sizeof(out)), test_view(associated),
                                nonce, key));
    assert_memory_equal(out, plain.data, plain.len);
}

static void only_the_recipient_opens_a_box(void **state)
{
    (void)state;
    struct dbr_rng rng;
    struct dbr_keypair alice, bob;
    uint8_t key[32] = {7}, zero[32] = {0}, box[DBR_BOX_SIZE], back[32];
    dbr_rng_seed(&rng, 1);
    dbr_keypair_generate(&alice, &rng);
    dbr_keypair_generate(&bob, &rng);
    assert_false(dbr_box_wrap(box, key, zero, &rng));
    assert_true(dbr_box_wrap(box, key, alice.public_key, &rng));
    assert_false(dbr_box_unwrap(back, box, &bob));
    assert_true(dbr_box_unwrap(back, box, &alice));
    assert_memory_equal(back, key, sizeof(key));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_cipher_is_xchacha20_poly1305),
        cmocka_unit_test(only_the_recipient_opens_a_box),
    };
    return cmocka_run_group_tests(tests, set_up, NULL);
}

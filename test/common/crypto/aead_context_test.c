#include "test.h"

#include <stdlib.h>

#include "base/rng.h"
#include "crypto/aead_context.h"
#include "crypto/system.h"

#define SIZE 70000

struct fixture {
    struct dbr_rng rng;
    uint8_t key[DBR_AEAD_KEY_SIZE];
    struct dbr_aead_library *library;
    struct dbr_aead_context *seals;
    struct dbr_aead_context *opens;
    uint8_t text[SIZE];
    uint8_t slow[SIZE + DBR_AEAD_TAG_SIZE];
    uint8_t fast[SIZE + DBR_AEAD_TAG_SIZE];
};

static int set_up(void **state)
{
    struct fixture *f = calloc(1, sizeof(*f));
    dbr_rng_seed(&f->rng, 9);
    dbr_rng_fill(&f->rng, f->key, sizeof(f->key));
    dbr_rng_fill(&f->rng, f->text, sizeof(f->text));
    f->library = dbr_aead_library_create();
    f->seals = dbr_aead_context_create(f->library, f->key, true);
    f->opens = dbr_aead_context_create(f->library, f->key, false);
    *state = f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    dbr_aead_context_destroy(f->seals);
    dbr_aead_context_destroy(f->opens);
    dbr_aead_library_destroy(f->library);
    free(f);
    return 0;
}

static void it_says_the_same_as_libsodium(void **state)
{
    struct fixture *f = *state;
    debros_bytes none = dbr_bytes(NULL, 0);
    if (f->seals == NULL) {
        skip(); /* built without libcrypto */
    }
    for (size_t len = 0; len <= SIZE; len += len < 600 ? 1 : 9931) {
        uint64_t n = dbr_rng_u64(&f->rng);
        dbr_aead_encrypt(f->slow, dbr_bytes(f->text, len), none, n, f->key);
        memcpy(f->fast, f->text, len); /* in place, as connections do */
        dbr_aead_context_encrypt(f->seals, f->fast, dbr_bytes(f->fast, len), n);
        assert_memory_equal(f->fast, f->slow, len + DBR_AEAD_TAG_SIZE);
        assert_true(dbr_aead_context_decrypt(
            f->opens, f->fast, dbr_bytes(f->fast, len + DBR_AEAD_TAG_SIZE), n));
        assert_memory_equal(f->fast, f->text, len);
    }
}

static void every_flipped_bit_is_found(void **state)
{
    struct fixture *f = *state;
    const size_t len = 80 + DBR_AEAD_TAG_SIZE;
    if (f->seals == NULL) {
        skip();
    }
    dbr_aead_context_encrypt(f->seals, f->fast, dbr_bytes(f->text, 80), 7);
    for (size_t bit = 0; bit < 8 * len; bit++) {
        f->fast[bit / 8] ^= (uint8_t)(1 << bit % 8);
        assert_false(
            dbr_aead_context_decrypt(f->opens, f->slow, dbr_bytes(f->fast, len), 7));
        f->fast[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    assert_false(dbr_aead_context_decrypt(f->opens, f->slow, dbr_bytes(f->fast, len), 8));
    assert_false(dbr_aead_context_decrypt(f->opens, f->slow, dbr_bytes(f->fast, 15), 7));
    assert_true(dbr_aead_context_decrypt(f->opens, f->slow, dbr_bytes(f->fast, len), 7));
    assert_memory_equal(f->slow, f->text, 80);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(it_says_the_same_as_libsodium, set_up, tear_down),
        cmocka_unit_test_setup_teardown(every_flipped_bit_is_found, set_up, tear_down),
    };
    return dbr_crypto_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}

/* The input as the name of a seal, as a sealed value, and as a keyring. The keyring gets
 * a valid signature, so that the fuzzer reaches the code after its check. */
#include "fuzz.h"

#include "crypto/system.h"
#include "seal/keyring.h"

#define INPUT_MAX 4096

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t key[1][DBR_BOX_KEY_SIZE] = {{0}};
    uint8_t copy[INPUT_MAX + DBR_SIGNATURE_SIZE] = {0};
    struct dbr_seal_keys keys = {key, 1};
    struct dbr_seal_place place = {.kind = DBR_SEAL_DATA};
    struct dbr_seal_name name;
    struct dbr_keypair me;
    struct dbr_keyring ring;
    if (size == 0 || size > INPUT_MAX || dbr_crypto_init() != 0) {
        return 0;
    }
    memcpy(copy, data, size);
    dbr_assert(!dbr_seal_name_parse(&name, (const char *)copy) ||
               strstr((const char *)copy, name.text) != NULL);

    name = (struct dbr_seal_name){.text = "a"};
    dbr_keypair_from_seed(&me, key[0]);
    memcpy(name.creator, me.public_key, sizeof(name.creator));
    dbr_sign(copy + size, dbr_bytes(data, size), &me);
    int err =
        dbr_keyring_decode(&ring, dbr_bytes(copy, size + DBR_SIGNATURE_SIZE), &name, &me);
    dbr_assert((err == 0) == (ring.keys.key != NULL));
    dbr_keyring_finish(&ring);

    dbr_assert(dbr_seal_decrypt(copy, dbr_bytes(data, size), &place, &keys) != NULL);
    return 0;
}

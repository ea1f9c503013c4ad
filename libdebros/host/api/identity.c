/* The calls that make, read and export key files, and the key of an HTTP token. */
#include <string.h>

#include "access/http_token.h"
#include "base/detail.h"
#include "base/secret/secret.h"
#include "crypto/hash.h"
#include "crypto/system.h"
#include "multi/multibase.h"
#include "multi/peer_id.h"
#include "runtime/identity.h"

#define TEXT_SIZE 128 /* of debros_identity_export() */

static int load_alone(struct dbr_keypair *out, const char *path, debros_detail *detail)
{
    int err = path == NULL ? dbr_detail_set(detail, DEBROS_EINVAL, "no path")
                           : dbr_crypto_init();
    return err != 0 ? err : dbr_identity_load(out, path, detail);
}

int debros_identity_export(const char *path, char text[128], debros_detail *detail)
{
    const size_t prefix = strlen(DBR_KEY_PREFIX);
    struct dbr_keypair keypair;
    uint8_t message[DBR_PRIVATE_KEY_MESSAGE_SIZE];
    int err = load_alone(&keypair, path, detail);
    if (err != 0) {
        return err;
    }
    dbr_private_key_encode(message, &keypair);
    memcpy(text, DBR_KEY_PREFIX, sizeof(DBR_KEY_PREFIX));
    dbr_base64url_encode(text + prefix, TEXT_SIZE - prefix,
                         dbr_bytes(message, sizeof(message)));
    dbr_wipe(message, sizeof(message));
    dbr_keypair_wipe(&keypair);
    return 0;
}

int debros_identity_read(const char *path, char peer_id[64], debros_detail *detail)
{
    struct dbr_keypair keypair;
    struct dbr_peer_id id;
    int err = load_alone(&keypair, path, detail);
    if (err != 0) {
        return err;
    }
    dbr_peer_id_from_key(&id, keypair.public_key);
    dbr_peer_id_text(&id, peer_id);
    dbr_keypair_wipe(&keypair);
    return 0;
}

int debros_identity_new(const char *path, char peer_id[64], debros_detail *detail)
{
    struct dbr_keypair keypair;
    struct dbr_rng rng;
    int err = path == NULL ? dbr_detail_set(detail, DEBROS_EINVAL, "no path")
                           : dbr_crypto_init();
    if (err != 0) {
        return err;
    }
    dbr_rng_system(&rng);
    dbr_keypair_generate(&keypair, &rng);
    err = dbr_identity_save(&keypair, path, detail);
    dbr_keypair_wipe(&keypair);
    return err != 0 ? err : debros_identity_read(path, peer_id, detail);
}

int debros_http_token_peer(const char *token, char peer_id[64])
{
    struct dbr_peer_id id;
    int err = token == NULL ? DEBROS_EINVAL : dbr_crypto_init();
    err = err != 0 ? err : dbr_http_token_peer(&id, token);
    if (err == 0) {
        dbr_peer_id_text(&id, peer_id);
    }
    return err;
}

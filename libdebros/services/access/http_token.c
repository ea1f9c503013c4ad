#include "access/http_token.h"

#include <string.h>

#include "access/token_key.h"
#include "base/check.h"
#include "base/secret/secret.h"
#include "crypto/hash.h"
#include "multi/multibase.h"

#define PREFIX_LEN   (sizeof(DBR_HTTP_TOKEN_PREFIX) - 1)
#define RANDOM_BYTES 20u
#define TEXT_MAX     255u /* with white space */

void dbr_http_token_make(char out[DBR_HTTP_TOKEN_SIZE], struct dbr_rng *rng)
{
    uint8_t random[RANDOM_BYTES];
    dbr_rng_fill(rng, random, sizeof(random));
    memcpy(out, DBR_HTTP_TOKEN_PREFIX, sizeof(DBR_HTTP_TOKEN_PREFIX));
    int len = dbr_base32_encode(out + PREFIX_LEN, DBR_HTTP_TOKEN_SIZE - PREFIX_LEN,
                                dbr_bytes(random, sizeof(random)));
    dbr_assert(len == (int)DBR_HTTP_TOKEN_CHARS);
    dbr_wipe(random, sizeof(random));
}

static int derive(struct dbr_keypair *out, const char *text)
{
    static const char domain[] = "debros token 1";
    uint8_t seed[DBR_SHA256_SIZE];
    char token[TEXT_MAX + 1];
    if (strlen(text) > TEXT_MAX) {
        return DEBROS_EINVAL;
    }
    bool is_token = dbr_secret_strip(token, text) == DBR_HTTP_TOKEN_SIZE - 1 &&
                    strncmp(token, DBR_HTTP_TOKEN_PREFIX, PREFIX_LEN) == 0 &&
                    strspn(token + PREFIX_LEN, "abcdefghijklmnopqrstuvwxyz234567") ==
                        DBR_HTTP_TOKEN_CHARS;
    if (is_token) {
        dbr_sha256_two(seed, dbr_bytes(domain, sizeof(domain)), dbr_bytes_str(token));
        dbr_keypair_from_seed(out, seed);
    }
    dbr_wipe(seed, sizeof(seed));
    dbr_wipe(token, sizeof(token));
    return is_token ? 0 : DEBROS_EINVAL;
}

int dbr_http_token_peer(struct dbr_peer_id *out, const char *text)
{
    struct dbr_keypair keypair;
    int err = derive(&keypair, text);
    if (err == 0) {
        dbr_peer_id_from_key(out, keypair.public_key);
        dbr_keypair_wipe(&keypair);
    }
    return err;
}

int dbr_http_token_key(char out[DBR_TOKEN_KEY_SIZE], const char *text)
{
    const size_t prefix = strlen(DBR_KEY_PREFIX);
    struct dbr_keypair keypair;
    uint8_t message[DBR_PRIVATE_KEY_MESSAGE_SIZE];
    int err = derive(&keypair, text);
    if (err == 0) {
        dbr_private_key_encode(message, &keypair);
        memcpy(out, DBR_KEY_PREFIX, sizeof(DBR_KEY_PREFIX));
        dbr_base64url_encode(out + prefix, DBR_TOKEN_KEY_SIZE - prefix,
                             dbr_bytes(message, sizeof(message)));
        dbr_wipe(message, sizeof(message));
        dbr_keypair_wipe(&keypair);
    }
    return err;
}

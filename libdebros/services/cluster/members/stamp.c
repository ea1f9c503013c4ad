#include "cluster/members/stamp.h"

#include "base/reader.h"
#include "crypto/hash.h"

#define BODY_SIZE 8U

static void make_mac(uint8_t out[DBR_SHA256_SIZE], const void *body,
                     const struct dbr_keypair *identity, debros_bytes cluster)
{
    uint8_t keys[2][DBR_SHA256_SIZE];
    dbr_hmac_sha256(keys[0], dbr_bytes_str("debros-stamp"), identity->secret_key);
    dbr_hmac_sha256(keys[1], cluster, keys[0]);
    dbr_hmac_sha256(out, dbr_bytes(body, BODY_SIZE), keys[1]);
    dbr_wipe(keys, sizeof(keys));
}

void dbr_stamp_encode(struct dbr_buf *out, uint64_t index,
                      const struct dbr_keypair *identity, debros_bytes cluster)
{
    uint8_t mac[DBR_SHA256_SIZE];
    dbr_buf_le64(out, index);
    if (!out->failed) {
        make_mac(mac, out->data + out->len - BODY_SIZE, identity, cluster);
        dbr_buf_add(out, mac, sizeof(mac));
    }
}

uint64_t dbr_stamp_decode(debros_bytes message, const struct dbr_keypair *identity,
                          debros_bytes cluster)
{
    uint8_t mac[DBR_SHA256_SIZE];
    struct dbr_reader reader;
    if (message.len != BODY_SIZE + sizeof(mac)) {
        return 0;
    }
    dbr_reader_init(&reader, message);
    make_mac(mac, message.data, identity, cluster);
    bool is_own = dbr_hmac_equal(mac, (const uint8_t *)message.data + BODY_SIZE);
    return is_own ? dbr_reader_le64(&reader) : 0;
}

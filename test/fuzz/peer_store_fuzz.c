/* The kept peer store: whatever is in the file, the peer store keeps to its limits, and
 * written and read again it is the same. Runs with the input as it is, and as frames
 * under a right checksum. */
#include "crypto/hash.h"
#include "fuzz.h"
#include "swarm/peer_store/codec.h"

#define NOW  1000u
#define WALL 5000u

static void check(const struct dbr_peer_store *store)
{
    const struct dbr_stored_peer *peer;
    const struct dbr_stored_peer *tmp;
    dbr_assert(store->n <= store->config.limits.peers);
    HASH_ITER(hh, store->table, peer, tmp)
    {
        dbr_assert(!dbr_peer_id_equal(&peer->id, &store->config.self));
        dbr_assert(peer->addrs.n > 0 && peer->addrs.n <= store->config.limits.addrs);
        for (size_t i = 0; i < peer->addrs.n; i++) {
            const struct dbr_addr *addr = peer->addrs.items[i];
            struct dbr_multiaddr whole;
            dbr_assert(addr->source == DBR_ADDR_IDENTIFIED ||
                       addr->source == DBR_ADDR_SIGNED);
            dbr_assert(addr->until > NOW && addr->until <= NOW + 48ull * 3600 * 1000);
            dbr_assert(
                dbr_multiaddr_from_bytes(&whole, dbr_bytes(addr->bytes, addr->len)) == 0);
            dbr_assert(dbr_multiaddr_is_dialable(&whole));
        }
    }
}

static void read_it(debros_bytes bytes)
{
    struct dbr_peer_store_config config = {.self = {.len = 3, .bytes = {0, 1, 7}}};
    struct dbr_peer_store store;
    struct dbr_peer_store again;
    struct dbr_buf out = {0};
    struct dbr_buf out_again = {0};
    dbr_peer_store_limits_default(&config.limits);
    config.limits.peers = 4;
    dbr_peer_store_init(&store, &config);
    if (dbr_peer_store_decode(&store, bytes, NOW, WALL) == 0) {
        check(&store);
        dbr_peer_store_init(&again, &config);
        dbr_assert(dbr_peer_store_encode(&out, &store, NOW, WALL) == 0);
        dbr_assert(
            dbr_peer_store_decode(&again, dbr_bytes(out.data, out.len), NOW, WALL) == 0);
        dbr_assert(dbr_peer_store_encode(&out_again, &again, NOW, WALL) == 0);
        dbr_assert(dbr_bytes_equal(dbr_bytes(out.data, out.len),
                                   dbr_bytes(out_again.data, out_again.len)));
        dbr_peer_store_finish(&again);
        dbr_buf_finish(&out);
        dbr_buf_finish(&out_again);
    }
    dbr_peer_store_finish(&store);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_buf whole = {0};
    read_it(dbr_bytes(data, size));
    dbr_buf_str(&whole, "DBBOOK01");
    dbr_buf_add(&whole, data, size);
    dbr_buf_le32(&whole, dbr_crc32c(0, whole.data, whole.len));
    read_it(dbr_bytes(whole.data, whole.len));
    dbr_buf_finish(&whole);
    return 0;
}

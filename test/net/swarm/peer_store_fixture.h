/* Peers and addresses for the tests of the peer store. */
#ifndef DBR_TEST_SWARM_PEER_STORE_FIXTURE_H
#define DBR_TEST_SWARM_PEER_STORE_FIXTURE_H

#include "fields.h"

#include "swarm/peer_store/peer_store.h"
#include "texts.h"

#define SELF   9999u
#define MINUTE 60000u
#define HOUR   3600000u
#define WALL   1700000000000u

static inline struct dbr_peer_id id_of(uint32_t number)
{
    uint8_t key[DBR_PUBLIC_KEY_SIZE] = {(uint8_t)number, (uint8_t)(number >> 8),
                                        (uint8_t)(number >> 16)};
    struct dbr_peer_id id;
    dbr_peer_id_from_key(&id, key);
    return id;
}

static inline struct dbr_multiaddr addr_of(const char *text)
{
    struct dbr_multiaddr addr;
    assert_int_equal(dbr_multiaddr_parse(&addr, text, NULL), 0);
    return addr;
}

static inline struct dbr_peer_store_config store_config(void)
{
    struct dbr_peer_store_config config = {.self = id_of(SELF)};
    dbr_peer_store_limits_default(&config.limits);
    return config;
}

static inline int store_add(struct dbr_peer_store *store, uint32_t peer,
                            enum dbr_addr_source source, const char *text, dbr_time now)
{
    struct dbr_peer_id id = id_of(peer);
    struct dbr_multiaddr addr = addr_of(text);
    return dbr_peer_store_add(store, &id, source, &addr, 1, false, now);
}

static inline int store_sign(struct dbr_peer_store *store, uint32_t peer, uint64_t seq,
                             const char *text, dbr_time now)
{
    struct dbr_multiaddr addr = addr_of(text);
    struct dbr_peer_record record = {
        .peer = id_of(peer), .seq = seq, .addrs = &addr, .n_addrs = 1};
    return dbr_peer_store_add_record(store, &record, false, now);
}

static inline int store_connected(struct dbr_peer_store *store, uint32_t peer,
                                  const char *at, dbr_time now)
{
    struct dbr_peer_id id = id_of(peer);
    struct dbr_multiaddr addr = {0};
    if (at != NULL) {
        addr = addr_of(at);
    }
    return dbr_peer_store_connected(store, &id, at == NULL ? NULL : &addr, now,
                                    WALL + now);
}

static inline void store_disconnected(struct dbr_peer_store *store, uint32_t peer,
                                      dbr_time now)
{
    struct dbr_peer_id id = id_of(peer);
    dbr_peer_store_disconnected(store, &id, now, WALL + now);
}

static inline void store_failed(struct dbr_peer_store *store, uint32_t peer,
                                const char *at)
{
    struct dbr_peer_id id = id_of(peer);
    struct dbr_multiaddr addr = addr_of(at);
    dbr_peer_store_failed(store, &id, &addr);
}

static inline const struct dbr_stored_peer *store_find(const struct dbr_peer_store *store,
                                                       uint32_t peer)
{
    struct dbr_peer_id id = id_of(peer);
    return dbr_peer_store_find(store, &id);
}

/* The addresses to connect to, separated by spaces. */
static inline const char *store_dial(const struct dbr_peer_store *store, uint32_t peer,
                                     dbr_time now)
{
    struct dbr_multiaddr addrs[DBR_ADDRS_MAX];
    struct dbr_peer_id id = id_of(peer);
    return texts_of(addrs,
                    dbr_peer_store_dial_addrs(store, &id, addrs, DBR_ADDRS_MAX, now));
}

#endif

/* The peer store: the addresses of peers, their sources, and the results of dials. It is
 * a table that outlives connections and, with peer_store/codec.h, the process.
 *
 * A peer that is known only from hints never replaces another kind of peer. Peers that
 * are protected, connected or given are never removed. Of the others, peers that were
 * never connected are removed first, then those with the most failures, then those that
 * were not seen for the longest time. */
#ifndef DBR_SWARM_PEER_STORE_PEER_STORE_H
#define DBR_SWARM_PEER_STORE_PEER_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/hash.h"
#include "base/list.h"
#include "swarm/identify/peer_record.h"
#include "swarm/peer_store/addr_filter.h"
#include "swarm/peer_store/addrs.h"

struct dbr_peer_store_limits {
    uint32_t peers;         /* default 8,192 */
    uint32_t hinted;        /* peers that are known only from hints; default 2,048 */
    uint32_t addrs;         /* of a peer, beside given ones; default and at most 8 */
    uint32_t addrs_read;    /* how many addresses of one list are read; default 64 */
    uint32_t hint_ms;       /* how long a hint is kept; default 10 minutes */
    uint32_t identified_ms; /* after the last connection with the peer; default 24 h */
    uint32_t signed_ms;     /* after the last connection with the peer; default 48 h */
    uint32_t sweep_ms;      /* between two removals of expired addresses; default
                               60,000 */
};
void dbr_peer_store_limits_default(struct dbr_peer_store_limits *limits);

struct dbr_peer_store_config {
    struct dbr_peer_store_limits limits;
    struct dbr_peer_id self;
    bool loopback;  /* the cluster is on one machine */
    bool is_public; /* private addresses are only accepted if they are given */
};

struct dbr_stored_peer {
    struct dbr_peer_id id;
    struct dbr_addrs addrs;
    uint64_t seq;     /* of its signed record; 0: none */
    uint64_t seen_ms; /* Unix time of the last connection; 0: never */
    uint32_t rtt_us;
    uint32_t successes; /* of connections */
    uint32_t failures;  /* failed dials since the last connection */
    bool is_protected;
    bool is_connected;
    struct dbr_list in_order; /* of store.hinted or store.known, or of neither */
    bool is_hinted;
    UT_hash_handle hh;
};

struct dbr_peer_store_stats {
    uint64_t self;          /* addresses with the id of this node */
    uint64_t fit[DBR_ADDR_FILTER_RESULTS]; /* addresses, by the result of the filter */
    uint64_t excess;        /* addresses beyond limits.addrs_read and limits.addrs */
    uint64_t old_records;   /* signed records older than the one we have */
    uint64_t evicted;       /* peers that were removed to make room */
    uint64_t full;          /* peers for which there was no room */
};

struct dbr_peer_store {
    /* False: other peers cannot make this node use UDP. It dials only the QUIC addresses
     * that were given, or at which it has reached the peer. */
    bool listens_on_quic;
    struct dbr_peer_store_config config;
    struct dbr_stored_peer *table;
    size_t n;
    size_t n_hinted;
    uint64_t changes; /* number of changes so far; after a change, the saved copy is
                         old */
    struct dbr_list hinted; /* the oldest first */
    struct dbr_list known;
    dbr_time swept;
    struct dbr_peer_store_stats stats;
};

void dbr_peer_store_init(struct dbr_peer_store *store,
                         const struct dbr_peer_store_config *config);
void dbr_peer_store_finish(struct dbr_peer_store *store);
/* Which addresses are accepted from now on: see dbr_peer_store_config. */
void dbr_peer_store_set_reach(struct dbr_peer_store *store, bool loopback,
                              bool is_public);
/* NULL: unknown. Valid until the peer store changes. */
const struct dbr_stored_peer *dbr_peer_store_find(const struct dbr_peer_store *store,
                                                  const struct dbr_peer_id *id);

/* Adds addresses of a peer, with or without its /p2p. HINT and GIVEN addresses are added
 * to the others; IDENTIFIED ones replace earlier IDENTIFIED ones. DNS names are only
 * accepted as GIVEN. `local`: the peer has reported them over loopback, so they can be
 * loopback addresses. Addresses that the filter refuses are counted and skipped. 0;
 * EINVAL the id of this node; ELIMIT no room for the peer; ENOMEM. */
int dbr_peer_store_add(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                       enum dbr_addr_source source, const struct dbr_multiaddr *addrs,
                       size_t n, bool local, dbr_time now);
/* Adds the addresses of a verified record. They replace signed, identified and hinted
 * ones. Errors as for dbr_peer_store_add(), and ECONFLICT: older than the stored
 * record. */
int dbr_peer_store_add_record(struct dbr_peer_store *store,
                              const struct dbr_peer_record *record, bool local,
                              dbr_time now);
/* Sets the given addresses of a peer; an empty list removes them. Errors as for
 * dbr_peer_store_add(). */
int dbr_peer_store_give(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                        const struct dbr_multiaddr *addrs, size_t n, dbr_time now);

/* The peer is connected and authenticated. `at`: the address that was dialed, or NULL. */
int dbr_peer_store_connected(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                             const struct dbr_multiaddr *at, dbr_time now,
                             uint64_t wall_ms);
/* The last connection with the peer is closed. */
void dbr_peer_store_disconnected(struct dbr_peer_store *store,
                                 const struct dbr_peer_id *id, dbr_time now,
                                 uint64_t wall_ms);
/* A dial of this address has failed. */
void dbr_peer_store_failed(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                           const struct dbr_multiaddr *at);
void dbr_peer_store_rtt(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                        uint32_t rtt_us);
/* The peer is never removed; or, with false, it can be removed again. 0, EINVAL, ELIMIT,
 * ENOMEM. */
int dbr_peer_store_protect(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                           bool is_protected);

/* Addresses to dial, the best first. At most `n`. Returns their number. */
size_t dbr_peer_store_dial_addrs(const struct dbr_peer_store *store,
                                 const struct dbr_peer_id *id, struct dbr_multiaddr *out,
                                 size_t n, dbr_time now);
/* Addresses that can be told to other peers: no hints, and no addresses that only this
 * node can reach. */
size_t dbr_peer_store_known_addrs(const struct dbr_peer_store *store,
                                  const struct dbr_peer_id *id, struct dbr_multiaddr *out,
                                  size_t n, dbr_time now);

dbr_time dbr_peer_store_deadline(const struct dbr_peer_store *store);
void dbr_peer_store_expire(struct dbr_peer_store *store, dbr_time now);

/* For peer_store/codec.c: finds or adds a peer. `source` is the best source that it will
 * have. 0, EINVAL the id of this node, ELIMIT, ENOMEM. */
int dbr_peer_store_get(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                       enum dbr_addr_source source, struct dbr_stored_peer **out);
/* Whether an address from this source is accepted. Counts the result. */
bool dbr_peer_store_accepts(struct dbr_peer_store *store, const struct dbr_peer_id *id,
                            struct dbr_multiaddr *addr, enum dbr_addr_source source,
                            bool local);
/* Call it after a change of a peer's addresses or flags: updates its position in the
 * order, or removes it. */
void dbr_peer_store_settle(struct dbr_peer_store *store, struct dbr_stored_peer *peer);
uint32_t dbr_peer_store_ttl(const struct dbr_peer_store *store,
                            enum dbr_addr_source source);

#endif

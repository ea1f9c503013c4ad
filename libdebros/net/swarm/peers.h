/* The table of peers: their class, the result of identify, and their connections.
 * Addresses are in the peer store: see peer_store.h. */
#ifndef DBR_SWARM_PEERS_H
#define DBR_SWARM_PEERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/hash.h"
#include "base/list.h"
#include "dialer.h"
#include "pending_event.h"
#include "swarm.h"
#include "swarm/identify/identify.h"
#include "swarm/relay/search.h"
#include "token_bucket.h"

/* Above this number, the oldest unauthenticated peers without a connection are
 * removed. */
#define DBR_PEERS_MAX 8192

struct dbr_peer {
    struct dbr_peer_id id;
    enum dbr_peer_class cls;
    bool keep;
    dbr_time since;           /* since when it is connected */
    bool inbound;             /* of the connection that was reported by CONNECTED */
    struct dbr_list conns;    /* secured connections, the one for new streams first */
    struct dbr_conn *attempt; /* the oldest outbound attempt, or NULL */
    struct dbr_redial redial;
    struct dbr_relay_search search;
    struct dbr_identify_info info;
    uint64_t info_order; /* of the connection that it came by */
    uint32_t rtt_us;
    uint64_t exact_rtt_us;
    struct dbr_token_bucket pushes;
    struct dbr_token_bucket punches;
    struct dbr_pending_event connected;
    struct dbr_pending_event disconnected;
    struct dbr_pending_event identified;
    struct dbr_list in_order; /* of peers.connected or peers.others */
    struct dbr_list in_kept;  /* of the swarm's kept peers */
    UT_hash_handle hh;
};

struct dbr_peers {
    struct dbr_peer *table;
    struct dbr_list connected; /* oldest first */
    struct dbr_list others;
    size_t n;
    size_t n_connected;
    size_t max;
};

void dbr_peers_init(struct dbr_peers *peers);
void dbr_peers_finish(struct dbr_peers *peers);
struct dbr_peer *dbr_peers_find(const struct dbr_peers *peers,
                                const struct dbr_peer_id *id);
/* Finds or adds a peer. NULL: out of memory, or the table is full of more important
 * peers. */
struct dbr_peer *dbr_peers_get(struct dbr_peers *peers, const struct dbr_peer_id *id);
struct dbr_peer *dbr_peers_at(const struct dbr_peers *peers, size_t i);
void dbr_peers_set_connected(struct dbr_peers *peers, struct dbr_peer *peer,
                             bool connected);
/* Removes an unauthenticated peer without any data. */
void dbr_peers_release(struct dbr_peers *peers, struct dbr_peer *peer);

/* How important a peer is: unauthenticated peers, then clients, then members and other
 * kept peers. NULL counts as unauthenticated. */
static inline enum dbr_peer_class dbr_peer_rank(const struct dbr_peer *peer)
{
    return peer == NULL ? DBR_PEER_STRANGER : peer->keep ? DBR_PEER_MEMBER : peer->cls;
}

static inline bool dbr_peer_is_known(const struct dbr_peer *peer)
{
    return dbr_peer_rank(peer) != DBR_PEER_STRANGER;
}

static inline bool dbr_peer_is_connected(const struct dbr_peer *peer)
{
    return !dbr_list_is_empty(&peer->conns);
}

/* Stores the result of identify. */
void dbr_peer_set_info(struct dbr_peer *peer, struct dbr_identify_info *info);
/* Everything but the addresses. */
void dbr_peer_view(const struct dbr_peer *peer, struct dbr_peer_info *info);

#endif

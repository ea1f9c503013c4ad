/* The peers of own requests, and the connections that were opened for them. A connection
 * is closed when nobody uses it any more; one that other parts use is never closed
 * here. */
#include "dht/link/requests.h"

#include "base/alloc.h"

struct dbr_dht_link_peer *dbr_dht_link_peer_find(const struct dbr_dht_link *link,
                                                 const struct dbr_peer_id *id)
{
    struct dbr_dht_link_peer *peer;
    HASH_FIND(hh, link->peers, id, sizeof(*id), peer);
    return peer;
}

struct dbr_dht_link_peer *dbr_dht_link_peer_get(struct dbr_dht_link *link,
                                                const struct dbr_peer_id *id)
{
    struct dbr_dht_link_peer *peer = dbr_dht_link_peer_find(link, id);
    if (peer != NULL) {
        return peer;
    }
    peer = dbr_calloc(1, sizeof(*peer));
    if (peer == NULL) {
        return NULL;
    }
    peer->id = *id;
    peer->idle_at = DBR_TIME_NEVER;
    dbr_list_init(&peer->pending);
    dbr_list_init(&peer->node);
    HASH_ADD(hh, link->peers, id, sizeof(peer->id), peer);
    if (!dbr_hash_added(peer)) {
        dbr_free(peer);
        return NULL;
    }
    return peer;
}

void dbr_dht_link_peer_free(struct dbr_dht_link *link, struct dbr_dht_link_peer *peer)
{
    HASH_DEL(link->peers, peer);
    dbr_list_remove(&peer->node);
    dbr_free(peer);
}

static void set_idle(struct dbr_dht_link *link, struct dbr_dht_link_peer *peer,
                     dbr_time now)
{
    peer->idle_at = dbr_time_add(now, link->config.limits.idle_ms);
    link->idle_at = dbr_time_min(link->idle_at, peer->idle_at);
}

/* No request to the peer is left. */
void dbr_dht_link_peer_release(struct dbr_dht_link *link, struct dbr_dht_link_peer *peer,
                               dbr_time now)
{
    if (!dbr_list_is_empty(&peer->pending) || peer->dial == DBR_DHT_DIALING) {
        return;
    }
    if (peer->dial == DBR_DHT_QUEUED) {
        peer->dial = DBR_DHT_NO_DIAL;
        dbr_list_remove(&peer->node);
    }
    if (peer->ours) {
        set_idle(link, peer, now);
    } else {
        dbr_dht_link_peer_free(link, peer);
    }
}

/* ---- Idle connections ------------------------------------------------------------ */

static void close_idle(struct dbr_dht_link *link, struct dbr_dht_link_peer *peer,
                       dbr_time now)
{
    struct dbr_peer_info info;
    struct dbr_peer_id id = peer->id;
    bool known = dbr_swarm_peer_info(link->config.swarm, &id, &info);
    bool lonely = known && info.connected && !info.kept && !peer->claimed &&
                  dbr_swarm_connected_count(link->config.swarm) > link->wanted;
    if (lonely && info.n_streams > 0) {
        set_idle(link, peer, now);
        return;
    }
    dbr_dht_link_peer_free(link, peer);
    if (lonely) {
        dbr_swarm_disconnect(link->config.swarm, &id, now);
    }
}

static bool is_idle(const struct dbr_dht_link_peer *peer)
{
    return peer->ours && peer->dial == DBR_DHT_NO_DIAL &&
           dbr_list_is_empty(&peer->pending);
}

void dbr_dht_link_peers_expire(struct dbr_dht_link *link, dbr_time now)
{
    struct dbr_dht_link_peer *peer;
    struct dbr_dht_link_peer *tmp;
    if (link->idle_at > now) {
        return;
    }
    link->idle_at = DBR_TIME_NEVER;
    HASH_ITER(hh, link->peers, peer, tmp)
    {
        if (is_idle(peer) && peer->idle_at <= now) {
            close_idle(link, peer, now);
        } else if (is_idle(peer)) {
            link->idle_at = dbr_time_min(link->idle_at, peer->idle_at);
        }
    }
}

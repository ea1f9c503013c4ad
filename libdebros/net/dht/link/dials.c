/* Connects to peers for own requests. The swarm itself connects to the peers that it
 * keeps. */
#include "dht/link/requests.h"

#define DIAL_BIT (UINT64_C(1) << 62) /* in a token: a connection attempt, not a ping */

/* Uses the addresses of the peer store. */
static void dial(struct dbr_dht_link *link, struct dbr_dht_link_peer *peer, dbr_time now)
{
    struct dbr_multiaddr addr = {0};
    dbr_multiaddr_set_peer(&addr, &peer->id);
    peer->token = DBR_DHT_TOKEN | DIAL_BIT | ++link->next_token;
    dbr_swarm_connect(link->config.swarm, &addr, peer->token, now);
}

/* Sends the requests that wait for the connection, or fails them when there is none. */
static void end_dial(struct dbr_dht_link *link, struct dbr_dht_link_peer *peer,
                     dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    bool connected = dbr_swarm_is_connected(link->config.swarm, &peer->id);
    link->n_dials -= peer->dial == DBR_DHT_DIALING;
    peer->dial = DBR_DHT_DIALING; /* so that the last request does not free the peer */
    DBR_LIST_FOREACH(item, tmp, &peer->pending)
    {
        struct dbr_dht_link_request *pending =
            DBR_LIST_ENTRY(item, struct dbr_dht_link_request, node);
        if (!pending->sent && connected) {
            dbr_dht_link_request_send(link, pending, now);
        } else if (!pending->sent) {
            dbr_dht_link_request_fail(link, pending, now);
        }
    }
    peer->dial = DBR_DHT_NO_DIAL;
    dbr_list_remove(&peer->node);
    dbr_dht_link_peer_release(link, peer, now);
}

static void dial_queued(struct dbr_dht_link *link, dbr_time now)
{
    while (link->n_dials < link->config.limits.dials &&
           !dbr_list_is_empty(&link->queued)) {
        struct dbr_dht_link_peer *peer =
            DBR_LIST_ENTRY(link->queued.next, struct dbr_dht_link_peer, node);
        dbr_list_remove(&peer->node);
        dbr_list_push_back(&link->dialing, &peer->node);
        peer->dial = DBR_DHT_DIALING;
        link->n_dials++;
        dial(link, peer, now);
    }
}

/* The swarm connects to the peers that it keeps, with a back-off of its own. */
bool dbr_dht_may_dial(const struct dbr_dht_link *link, const struct dbr_peer_id *peer)
{
    struct dbr_peer_info info = {.cls = DBR_PEER_STRANGER};
    bool known = dbr_swarm_peer_info(link->config.swarm, peer, &info);
    return !(known && info.kept) &&
           (link->config.open || info.cls == DBR_PEER_MEMBER);
}

void dbr_dht_dial_queue(struct dbr_dht_link *link, struct dbr_dht_link_peer *peer,
                        const struct dbr_dht_event *event, dbr_time now)
{
    if (peer->dial != DBR_DHT_NO_DIAL) {
        return;
    }
    dbr_swarm_hint(link->config.swarm, &peer->id, event->addrs, event->n_addrs, now);
    peer->dial = DBR_DHT_QUEUED;
    dbr_list_push_back(&link->queued, &peer->node);
    dial_queued(link, now);
}

void dbr_dht_link_request_dialed(struct dbr_dht_link *link, uint64_t token, int status,
                                 dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &link->dialing)
    {
        struct dbr_dht_link_peer *peer =
            DBR_LIST_ENTRY(item, struct dbr_dht_link_peer, node);
        struct dbr_peer_info info;
        if (peer->token != token) {
            continue;
        }
        peer->ours = status == 0 &&
                     dbr_swarm_peer_info(link->config.swarm, &peer->id, &info) &&
                     info.connected && !info.inbound;
        end_dial(link, peer, now);
        break;
    }
    dial_queued(link, now);
}

void dbr_dht_link_request_connected(struct dbr_dht_link *link,
                                    const struct dbr_peer_id *id, dbr_time now)
{
    struct dbr_dht_link_peer *peer = dbr_dht_link_peer_find(link, id);
    if (peer != NULL && peer->dial == DBR_DHT_QUEUED) {
        end_dial(link, peer, now);
    }
}

void dbr_dht_link_request_disconnected(struct dbr_dht_link *link,
                                       const struct dbr_peer_id *id)
{
    struct dbr_dht_link_peer *peer = dbr_dht_link_peer_find(link, id);
    if (peer == NULL) {
        return;
    }
    peer->ours = peer->claimed = false;
    if (dbr_list_is_empty(&peer->pending) && peer->dial == DBR_DHT_NO_DIAL) {
        dbr_dht_link_peer_free(link, peer);
    }
}

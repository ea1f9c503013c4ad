#include "swarm/relay/search.h"

#include <string.h>

#include "crypto/hash.h"
#include "swarm/internal.h"

/* Often both ends search at the same moment. The one with the larger id waits so long, so
 * that one circuit is enough. */
#define YIELD_MS 250u

static bool is_searching(const struct dbr_peer *peer)
{
    return !dbr_list_is_empty(&peer->search.in_swarm);
}

static struct dbr_peer *peer_at(const struct dbr_list *item)
{
    return DBR_LIST_ENTRY(item, struct dbr_peer, search.in_swarm);
}

/* Whether a connect that has named no address waits for a direct dial. */
static bool has_request(const struct dbr_conn *attempt)
{
    for (const struct dbr_list *item = attempt->requests.next; item != &attempt->requests;
         item = item->next) {
        if (DBR_LIST_ENTRY(item, struct dbr_swarm_request, pending.node)->addr.len == 0) {
            return true;
        }
    }
    return false;
}

static bool needs_circuit(const struct dbr_peer *peer)
{
    const struct dbr_conn *conn = dbr_conn_of(peer);
    if (conn != NULL) {
        return dbr_conn_is_circuit(conn) && dbr_circuit_is_silent(conn);
    }
    return peer->keep || !dbr_list_is_empty(&peer->search.requests) ||
           (peer->attempt != NULL && has_request(peer->attempt));
}

/* ---- Whom to ask ----------------------------------------------------------- */

static bool offers_hop(const struct dbr_peer *peer)
{
    for (size_t i = 0; i < peer->info.n_protocols; i++) {
        if (strcmp(peer->info.protocols[i], DBR_RELAY_HOP_ID) == 0) {
            return true;
        }
    }
    return false;
}

static bool can_relay(const struct dbr_swarm *swarm, const struct dbr_conn *conn)
{
    return dbr_relay_may_carry(swarm, conn) && !conn->gone && !conn->stopping &&
           !conn->is_mute && offers_hop(conn->peer);
}

/* Members that this node has dialed come first, because the target can most likely dial
 * them too. Among them, each pair has its own order, which spreads the circuits. Never
 * 0. */
static uint64_t rank_of(const struct dbr_swarm *swarm, const struct dbr_peer *target,
                        const struct dbr_conn *conn)
{
    uint32_t sum = dbr_crc32c(0, swarm->self.bytes, swarm->self.len) +
                   dbr_crc32c(0, target->id.bytes, target->id.len);
    sum ^= dbr_crc32c(0, conn->peer->id.bytes, conn->peer->id.len);
    uint64_t mixed = (sum * UINT64_C(0x9e3779b97f4a7c15)) >> 2;
    return 1 + mixed + ((uint64_t)conn->inbound << 62);
}

/* The connection with the next member to ask. NULL: all were asked. */
static struct dbr_conn *next_relay(const struct dbr_swarm *swarm, struct dbr_peer *target)
{
    const struct dbr_list *head = &swarm->peers.connected;
    struct dbr_conn *best = NULL;
    uint64_t least = UINT64_MAX;
    for (const struct dbr_list *item = head->next; item != head; item = item->next) {
        struct dbr_conn *conn =
            dbr_conn_of(DBR_LIST_ENTRY(item, struct dbr_peer, in_order));
        uint64_t rank = conn->peer != target && can_relay(swarm, conn)
                            ? rank_of(swarm, target, conn)
                            : 0;
        if (rank > target->search.last_rank && rank < least) {
            least = rank;
            best = conn;
        }
    }
    target->search.last_rank = best != NULL ? least : 0;
    return best;
}

/* True: this node has dialed all its members, so it may be behind a router, and all of
 * them have a version without a relay. */
static bool has_only_old_members(const struct dbr_swarm *swarm)
{
    const struct dbr_list *head = &swarm->peers.connected;
    bool has_member = false;
    for (const struct dbr_list *item = head->next; item != head; item = item->next) {
        const struct dbr_peer *peer = DBR_LIST_ENTRY(item, struct dbr_peer, in_order);
        if (peer->cls != DBR_PEER_MEMBER || peer->info.n_protocols == 0) {
            continue;
        }
        if (peer->inbound || offers_hop(peer)) {
            return false;
        }
        has_member = true;
    }
    return has_member;
}

/* ---- Rounds ---------------------------------------------------------------- */

static void fail_requests(struct dbr_swarm *swarm, struct dbr_relay_search *search)
{
    struct dbr_list *item;
    while ((item = dbr_list_pop_front(&search->requests)) != NULL) {
        dbr_list_push_back(&swarm->pending_events, item); /* it has its result */
    }
}

static void stop(struct dbr_swarm *swarm, struct dbr_relay_search *search)
{
    fail_requests(swarm, search);
    dbr_list_remove(&search->in_swarm);
    search->no_route = DBR_NO_ROUTE_UNKNOWN;
}

/* All members were asked. */
static void end_cycle(struct dbr_relay_search *search)
{
    search->no_route = search->is_refused ? DBR_NO_ROUTE_REFUSED : DBR_NO_ROUTE_UNKNOWN;
    search->is_refused = false;
}

static void end_round(struct dbr_swarm *swarm, struct dbr_relay_search *search)
{
    if (search->last_rank == 0) {
        end_cycle(search);
    } else if (search->is_refused) {
        search->no_route = DBR_NO_ROUTE_REFUSED;
    }
    if (search->n_asked == 0 && has_only_old_members(swarm)) {
        search->no_route = DBR_NO_ROUTE_NO_RELAY;
    }
    search->n_asked = 0;
    fail_requests(swarm, search);
    dbr_redial_back_off(&search->pause, swarm->limits.redial_min_ms,
                        swarm->limits.redial_max_ms, swarm->rng, swarm->now);
}

static void ask_next(struct dbr_swarm *swarm, struct dbr_peer *peer)
{
    struct dbr_relay_search *search = &peer->search;
    while (search->n_asked < DBR_RELAY_ROUND && dbr_conn_can_dial(swarm, peer)) {
        bool may_wrap = search->n_asked == 0 && search->last_rank != 0;
        struct dbr_conn *carrier = next_relay(swarm, peer);
        if (carrier == NULL && may_wrap) {
            end_cycle(search);
            continue;
        }
        if (carrier == NULL) {
            break;
        }
        search->n_asked++;
        search->attempt = dbr_circuit_dial(swarm, carrier, &peer->id);
        if (search->attempt != NULL) {
            uint32_t ms = DBR_RELAY_ANSWER_MS + search->pause.delay_ms / 2;
            search->attempt->dial_at = dbr_time_add(swarm->now, ms);
            return;
        }
        search->is_refused = true; /* the connection with this relay is full */
    }
    end_round(swarm, search);
}

void dbr_relay_search_start(struct dbr_swarm *swarm, struct dbr_peer *peer,
                            uint32_t after_ms)
{
    struct dbr_relay_search *search = &peer->search;
    const struct dbr_conn *conn = dbr_conn_of(peer);
    if (!swarm->relays || peer->cls != DBR_PEER_MEMBER ||
        (conn != NULL && !needs_circuit(peer))) {
        return;
    }
    bool yields = peer->keep && memcmp(&swarm->self, &peer->id, sizeof(peer->id)) > 0;
    dbr_time at = dbr_time_add(swarm->now, (uint64_t)after_ms + (yields ? YIELD_MS : 0));
    if (!is_searching(peer)) {
        search->pause = (struct dbr_redial){.at = at};
        search->last_rank = search->n_asked = 0;
        search->is_refused = false;
        dbr_list_push_back(&swarm->searches, &search->in_swarm);
    } else if (search->pause.delay_ms == 0) {
        search->pause.at = dbr_time_min(search->pause.at, at);
    }
}

static bool has_relay(const struct dbr_swarm *swarm)
{
    const struct dbr_list *head = &swarm->peers.connected;
    for (const struct dbr_list *item = head->next; item != head; item = item->next) {
        if (can_relay(swarm,
                      dbr_conn_of(DBR_LIST_ENTRY(item, struct dbr_peer, in_order)))) {
            return true;
        }
    }
    return false;
}

void dbr_relay_search_hold(struct dbr_swarm *swarm, struct dbr_peer *peer,
                           struct dbr_swarm_request *request)
{
    if (!has_relay(swarm) || dbr_peer_is_connected(peer)) {
        return;
    }
    dbr_relay_search_start(swarm, peer, 0);
    if (!is_searching(peer) || (peer->keep && peer->search.pause.delay_ms != 0)) {
        return; /* the relays were asked a short time ago */
    }
    peer->search.pause.at = swarm->now;
    dbr_list_remove(&request->pending.node);
    dbr_list_push_back(&peer->search.requests, &request->pending.node);
}

void dbr_relay_search_connected(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    struct dbr_peer *peer = conn->peer;
    struct dbr_relay_search *search = &peer->search;
    dbr_swarm_requests_done(swarm, &search->requests, 0, &peer->id, "");
    stop(swarm, search);
    if (search->attempt == conn) {
        search->attempt = NULL;
    } else if (search->attempt != NULL && search->attempt->state == DBR_CONN_DIALING) {
        dbr_conn_end(swarm, search->attempt, DBR_CONN_DEAD, DEBROS_ECANCELED,
                     "another connection with the peer has come first");
    }
}

void dbr_relay_search_identified(struct dbr_swarm *swarm, const struct dbr_conn *conn)
{
    if (conn->inbound || !conn->peer->keep || !can_relay(swarm, conn)) {
        return;
    }
    for (struct dbr_list *item = swarm->searches.next; item != &swarm->searches;
         item = item->next) {
        struct dbr_redial *pause = &peer_at(item)->search.pause;
        if (pause->delay_ms > swarm->limits.redial_min_ms) {
            pause->delay_ms = 0;
            dbr_redial_back_off(pause, swarm->limits.redial_min_ms,
                                swarm->limits.redial_max_ms, swarm->rng, swarm->now);
        }
    }
}

void dbr_relay_search_failed(struct dbr_swarm *swarm, struct dbr_conn *conn, int status)
{
    struct dbr_peer *peer = dbr_peers_find(&swarm->peers, &conn->expected);
    dbr_assert(peer != NULL && peer->search.attempt == conn);
    peer->search.attempt = NULL;
    peer->search.is_refused = peer->search.is_refused || status == DEBROS_ELIMIT;
}

void dbr_relay_search_cancel(struct dbr_swarm *swarm, struct dbr_peer *peer)
{
    if (!peer->keep || peer->cls != DBR_PEER_MEMBER) {
        stop(swarm, &peer->search);
    }
    if (peer->search.attempt != NULL) {
        dbr_conn_end(swarm, peer->search.attempt, DBR_CONN_DEAD, DEBROS_ECANCELED,
                     "canceled by this node");
    }
}

/* ---- Time ------------------------------------------------------------------ */

dbr_time dbr_relay_search_deadline(const struct dbr_swarm *swarm)
{
    dbr_time deadline = DBR_TIME_NEVER;
    for (const struct dbr_list *item = swarm->searches.next; item != &swarm->searches;
         item = item->next) {
        const struct dbr_relay_search *search = &peer_at(item)->search;
        if (search->attempt == NULL) {
            deadline = dbr_time_min(deadline, search->pause.at);
        }
    }
    return deadline;
}

void dbr_relay_search_expire(struct dbr_swarm *swarm)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &swarm->searches)
    {
        struct dbr_peer *peer = peer_at(item);
        if (peer->search.attempt != NULL || peer->search.pause.at > swarm->now) {
            continue;
        }
        if (needs_circuit(peer)) {
            ask_next(swarm, peer);
        } else {
            stop(swarm, &peer->search);
        }
    }
}

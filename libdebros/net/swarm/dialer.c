#include "dialer.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/detail.h"
#include "base/failpoint.h"
#include "base/logger.h"
#include "internal.h"

/* ---- Back-off -------------------------------------------------------------- */

void dbr_redial_back_off(struct dbr_redial *redial, uint32_t min_ms, uint32_t max_ms,
                         struct dbr_rng *rng, dbr_time now)
{
    uint64_t delay = redial->delay_ms == 0 ? min_ms : (uint64_t)redial->delay_ms * 2;
    delay = delay > max_ms ? max_ms : delay;
    redial->delay_ms = (uint32_t)delay;
    redial->at = dbr_time_add(now, delay - dbr_rng_below(rng, delay / 2 + 1));
}

static void back_off(struct dbr_swarm *swarm, struct dbr_peer *peer)
{
    dbr_redial_back_off(&peer->redial, swarm->limits.redial_min_ms,
                        swarm->limits.redial_max_ms, swarm->rng, swarm->now);
    dbr_timers_peer_changed(&swarm->timers);
    /* A firewall can have old state for one pair of ports, and drop all its packets. */
    peer->redial.avoids_listen_port =
        !peer->redial.avoids_listen_port &&
        peer->redial.delay_ms == swarm->limits.redial_max_ms;
}

/* ---- Rounds ---------------------------------------------------------------- */

/* Returns the next address of this round, or of a new round. False: the round has ended,
 * or the peer store has no address. */
static bool next_addr(struct dbr_swarm *swarm, struct dbr_peer *peer,
                      struct dbr_multiaddr *addr)
{
    if (peer->redial.round == NULL) {
        dbr_round_begin(swarm, peer, NULL, 0);
    }
    if (!dbr_round_has_more(peer)) {
        dbr_round_end(peer);
        return false;
    }
    *addr = peer->redial.round[peer->redial.next++];
    return true;
}

/* ---- Waiters --------------------------------------------------------------- */

struct dbr_swarm_request *dbr_swarm_request_create(enum dbr_swarm_event_type type,
                                                   uint64_t token)
{
    struct dbr_swarm_request *request = dbr_calloc(1, sizeof(*request));
    if (request != NULL) {
        dbr_pending_event_init(&request->pending, type);
        request->token = token;
    }
    return request;
}

void dbr_swarm_request_done(struct dbr_swarm *swarm, struct dbr_swarm_request *request,
                            int status, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)dbr_detail_vset(&request->detail, status, format, args);
    va_end(args);
    request->status = status;
    dbr_pending_event_cancel(&request->pending);
    dbr_pending_event_push(&swarm->pending_events, &request->pending);
}

void dbr_swarm_requests_done(struct dbr_swarm *swarm, struct dbr_list *requests,
                             int status, const struct dbr_peer_id *peer,
                             const char *detail)
{
    while (!dbr_list_is_empty(requests)) {
        struct dbr_swarm_request *request =
            DBR_LIST_ENTRY(requests->next, struct dbr_swarm_request, pending.node);
        if (peer != NULL) {
            request->peer = *peer;
        }
        dbr_swarm_request_done(swarm, request, status, "%s", detail);
    }
}

/* ---- Attempts -------------------------------------------------------------- */

static enum dbr_dial_source source_for(const struct dbr_swarm *swarm,
                                       const struct dbr_peer *peer,
                                       const struct dbr_multiaddr *addr)
{
    struct dbr_endpoint to;
    bool is_local = dbr_multiaddr_endpoint(addr, &to) && dbr_endpoint_is_loopback(&to);
    bool is_avoided = peer != NULL && peer->redial.avoids_listen_port;
    return swarm->n_listen == 0 || is_local || is_avoided || dbr_multiaddr_is_quic(addr)
               ? DBR_DIAL_ANY_PORT
               : DBR_DIAL_LISTEN_PORT;
}

/* Starts a connection attempt; DIAL follows. On failure it returns NULL and a reason. */
static struct dbr_conn *start_attempt(struct dbr_swarm *swarm, struct dbr_peer *peer,
                                      const struct dbr_multiaddr *addr, int *status)
{
    DBR_FAILPOINT("swarm.dialer.start_attempt");
    if (!dbr_conn_can_dial(swarm, peer)) {
        swarm->stats.full++;
        *status = DEBROS_ELIMIT;
        return NULL;
    }
    struct dbr_conn *conn = dbr_conn_create(swarm, swarm->next_conn, false, addr);
    if (conn == NULL) {
        *status = DEBROS_ENOMEM;
        return NULL;
    }
    swarm->next_conn += 2;
    conn->source = source_for(swarm, peer, addr);
    conn->dial_at = dbr_time_add(swarm->now, swarm->limits.dial_ms);
    if (peer != NULL) {
        conn->expected = peer->id;
        dbr_attempts_add(swarm, peer, conn);
    }
    swarm->stats.dialed++;
    dbr_pending_event_push(&swarm->pending_events, &conn->dial);
    return conn;
}

/* Finds an attempt without an expected peer, or a connection that was opened to
 * `addr`. */
static struct dbr_conn *find_dialed(struct dbr_swarm *swarm,
                                    const struct dbr_multiaddr *addr)
{
    struct dbr_conn *conn;
    struct dbr_conn *tmp;
    HASH_ITER(hh, swarm->conns, conn, tmp) {
        bool open = conn->state == DBR_CONN_SECURED && !conn->gone && !conn->stopping;
        bool attempt =
            conn->state < DBR_CONN_SECURED && dbr_peer_id_is_none(&conn->expected);
        if (!conn->inbound && (open || attempt) &&
            dbr_multiaddr_equal(&conn->remote, addr)) {
            return conn;
        }
    }
    return NULL;
}

/* The message for an attempt that could not start. */
static const char *start_words(int status)
{
    return status == DEBROS_ELIMIT
               ? "the limit of connections is reached: close some, or raise the limit"
               : "out of memory";
}

static void cannot_start(struct dbr_swarm *swarm, struct dbr_swarm_request *request,
                         const struct dbr_multiaddr *addr, int status)
{
    char text[DBR_MULTIADDR_TEXT_SIZE];
    dbr_swarm_request_done(swarm, request, status, "cannot dial %s: %s",
                           dbr_multiaddr_text(addr, text), start_words(status));
}

/* Waits for `conn`, or for a new attempt to `addr`. */
static void attach(struct dbr_swarm *swarm, struct dbr_conn *conn, struct dbr_peer *peer,
                   const struct dbr_multiaddr *addr, struct dbr_swarm_request *request)
{
    int status = 0;
    if (conn == NULL) {
        conn = start_attempt(swarm, peer, addr, &status);
    }
    if (conn != NULL) {
        dbr_list_push_back(&conn->requests, &request->pending.node);
    } else {
        cannot_start(swarm, request, addr, status);
    }
}

/* A request without an address waits for the present attempt or for the next one of the
 * round. False: there is none, and the round has ended. */
static bool attach_to_round(struct dbr_swarm *swarm, struct dbr_peer *peer,
                            struct dbr_swarm_request *request)
{
    struct dbr_multiaddr addr = {0};
    if (peer->attempt == NULL && !next_addr(swarm, peer, &addr)) {
        return false;
    }
    attach(swarm, peer->attempt, peer, &addr, request);
    return true;
}

static void connect_anybody(struct dbr_swarm *swarm, struct dbr_swarm_request *request)
{
    struct dbr_conn *conn = find_dialed(swarm, &request->addr);
    if (conn != NULL && conn->state == DBR_CONN_SECURED) {
        request->peer = conn->peer->id;
        dbr_swarm_request_done(swarm, request, 0, "%s", "");
        return;
    }
    attach(swarm, conn, NULL, &request->addr, request);
}

static void connect_peer(struct dbr_swarm *swarm, const struct dbr_peer_id *id,
                         struct dbr_swarm_request *request)
{
    char id_text[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer *peer = dbr_peers_get(&swarm->peers, id);
    request->peer = *id;
    if (peer == NULL) {
        dbr_swarm_request_done(swarm, request, DEBROS_ENOMEM, "out of memory");
        return;
    }
    if (dbr_peer_is_connected(peer)) {
        dbr_swarm_request_done(swarm, request, 0, "%s", "");
        return;
    }
    if (request->addr.len > 0) {
        attach(swarm, peer->attempt, peer, &request->addr, request);
    } else if (attach_to_round(swarm, peer, request)) {
        dbr_relay_search_start(swarm, peer,
                               peer->keep ? DBR_RELAY_AFTER_MS : DBR_RELAY_REQUEST_MS);
    } else {
        dbr_swarm_request_done(swarm, request, DEBROS_EUNREACHABLE,
                               "no address of %s is known",
                               dbr_peer_id_text(id, id_text));
        dbr_relay_search_hold(swarm, peer, request);
    }
    dbr_peers_release(&swarm->peers, peer);
}

void dbr_dialer_connect(struct dbr_swarm *swarm, const struct dbr_multiaddr *addr,
                        struct dbr_swarm_request *request)
{
    struct dbr_peer_id expected;
    request->addr = *addr;
    dbr_multiaddr_cut_peer(&request->addr);
    if (!dbr_multiaddr_peer(addr, &expected)) {
        connect_anybody(swarm, request);
    } else if (dbr_peer_id_equal(&expected, &swarm->self)) {
        char id_text[DBR_PEER_ID_TEXT_SIZE];
        dbr_swarm_request_done(swarm, request, DEBROS_EINVAL, "%s is this node itself",
                               dbr_peer_id_text(&expected, id_text));
    } else {
        connect_peer(swarm, &expected, request);
    }
}

void dbr_dialer_probe(struct dbr_swarm *swarm, struct dbr_peer *peer)
{
    struct dbr_multiaddr addr;
    int status;
    if (peer->attempt == NULL && next_addr(swarm, peer, &addr)) {
        (void)start_attempt(swarm, peer, &addr, &status);
    }
}

void dbr_dialer_dial_beside(struct dbr_swarm *swarm, const struct dbr_conn *attempt)
{
    struct dbr_peer *peer = dbr_peers_find(&swarm->peers, &attempt->expected);
    const struct dbr_multiaddr *addr = dbr_attempts_take_due(swarm, peer);
    int status;
    if (addr != NULL) {
        (void)start_attempt(swarm, peer, addr, &status);
    }
}

void dbr_dialer_cancel_unanswered(struct dbr_swarm *swarm, struct dbr_peer *peer)
{
    struct dbr_conn *next;
    dbr_round_end(peer);
    for (struct dbr_conn *conn = peer->attempt; conn != NULL; conn = next) {
        next = conn->next_attempt;
        if (!dbr_attempt_is_answered(conn)) {
            dbr_conn_end(swarm, conn, DBR_CONN_DEAD, DEBROS_ECANCELED,
                         "the peer answers on another connection");
        }
    }
}

void dbr_dialer_succeeded(struct dbr_swarm *swarm, struct dbr_conn *conn,
                          struct dbr_peer *peer)
{
    dbr_swarm_requests_done(swarm, &conn->requests, 0, &peer->id, "");
    if (peer->attempt != NULL) {
        /* If the peer has connected to us, our own attempts continue. */
        dbr_swarm_requests_done(swarm, &peer->attempt->requests, 0, &peer->id, "");
    }
    if (dbr_attempts_remove(swarm, peer, conn)) {
        dbr_dialer_cancel_unanswered(swarm, peer);
    } else if (!dbr_conn_is_circuit(conn)) {
        dbr_round_end(peer);
    }
}

/* Completes the requests for the address that failed; the others wait for another
 * address. */
static void settle_waiters(struct dbr_swarm *swarm, struct dbr_conn *conn, int status,
                           const char *words, struct dbr_list *others)
{
    bool is_known = !dbr_peer_id_is_none(&conn->expected);
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &conn->requests)
    {
        struct dbr_swarm_request *request =
            DBR_LIST_ENTRY(item, struct dbr_swarm_request, pending.node);
        request->reason = conn->reason;
        if (!is_known || status == DEBROS_ECANCELED ||
            dbr_multiaddr_equal(&request->addr, &conn->remote)) {
            dbr_swarm_request_done(swarm, request, status, "%s", words);
        } else {
            dbr_list_remove(item);
            dbr_list_push_back(others, item);
        }
    }
}

/* Requests with an address of their own come first; the others use the attempts that
 * these start. */
static void try_again(struct dbr_swarm *swarm, struct dbr_peer *peer,
                      struct dbr_list *others, int status, const char *words)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, others) {
        struct dbr_swarm_request *request =
            DBR_LIST_ENTRY(item, struct dbr_swarm_request, pending.node);
        if (request->addr.len > 0) {
            dbr_list_remove(item);
            attach(swarm, peer->attempt, peer, &request->addr, request);
        }
    }
    bool is_over = false;
    while ((item = dbr_list_pop_front(others)) != NULL) {
        struct dbr_swarm_request *request =
            DBR_LIST_ENTRY(item, struct dbr_swarm_request, pending.node);
        is_over = is_over || !attach_to_round(swarm, peer, request);
        if (is_over) {
            dbr_swarm_request_done(swarm, request, status, "%s", words);
            dbr_relay_search_hold(swarm, peer, request);
        }
    }
}

static void move_requests(struct dbr_conn *to, struct dbr_conn *from)
{
    while (to != from && !dbr_list_is_empty(&from->requests)) {
        dbr_list_push_back(&to->requests, dbr_list_pop_front(&from->requests));
    }
}

/* An error on this side says nothing about the address. */
static bool is_its_fault(int status)
{
    return status != DEBROS_ECANCELED && status != DEBROS_ELIMIT &&
           status != DEBROS_ENOMEM;
}

void dbr_dialer_failed(struct dbr_swarm *swarm, struct dbr_conn *conn, int status,
                       const char *why)
{
    DBR_FAILPOINT("swarm.dialer.failed");
    char text[DBR_MULTIADDR_TEXT_SIZE];
    debros_detail words;
    struct dbr_list others;
    dbr_list_init(&others);
    dbr_detail_set(&words, status, "%s: %s", dbr_multiaddr_text(&conn->remote, text),
                   why);
    if (dbr_peer_id_is_none(&conn->expected)) {
        settle_waiters(swarm, conn, status, words.text, &others);
        return;
    }
    struct dbr_peer *peer = dbr_peers_find(&swarm->peers, &conn->expected);
    dbr_assert(peer != NULL && peer->attempt != NULL);
    move_requests(conn, peer->attempt);
    settle_waiters(swarm, conn, status, words.text, &others);
    (void)dbr_attempts_remove(swarm, peer, conn);
    if (is_its_fault(status)) {
        dbr_peer_store_failed(&swarm->peer_store, &peer->id, &conn->remote);
    }
    try_again(swarm, peer, &others, status, words.text);
    if (peer->keep && peer->attempt == NULL && !dbr_conn_is_direct_with(peer)) {
        if (dbr_round_has_more(peer)) {
            peer->redial.at = swarm->now;
        } else {
            dbr_round_end(peer);
            back_off(swarm, peer);
            dbr_relay_search_start(swarm, peer, 0);
        }
    }
    dbr_peers_release(&swarm->peers, peer);
}

bool dbr_dialer_crossed(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    int status;
    if (conn->state != DBR_CONN_HANDSHAKE || conn->source != DBR_DIAL_LISTEN_PORT) {
        return false;
    }
    struct dbr_peer *peer = dbr_peers_find(&swarm->peers, &conn->expected);
    struct dbr_conn *next = start_attempt(swarm, peer, &conn->remote, &status);
    if (next == NULL) {
        return false;
    }
    next->source = DBR_DIAL_ANY_PORT;
    if (peer != NULL) {
        (void)dbr_attempts_remove(swarm, peer, conn);
    }
    move_requests(peer != NULL ? peer->attempt : next, conn);
    conn->expected = (struct dbr_peer_id){0}; /* it is not the peer's attempt now */
    dbr_conn_end(swarm, conn, DBR_CONN_BROKEN, DEBROS_ECANCELED,
                 "both ends may have dialed at the same moment; dialing again");
    return true;
}

/* ---- Kept peers ------------------------------------------------------------ */

void dbr_dialer_keep(struct dbr_swarm *swarm, struct dbr_peer *peer, bool keep)
{
    if (peer->keep == keep) {
        return;
    }
    peer->keep = keep;
    dbr_timers_peer_changed(&swarm->timers);
    dbr_list_remove(&peer->in_kept);
    (void)dbr_peer_store_protect(&swarm->peer_store, &peer->id, keep);
    if (keep) {
        dbr_list_push_back(&swarm->kept, &peer->in_kept);
        peer->redial.at = swarm->now;
        peer->redial.delay_ms = 0;
        if (!dbr_peer_is_connected(peer)) {
            dbr_relay_search_start(swarm, peer, DBR_RELAY_AFTER_MS);
        }
    }
}

void dbr_dialer_found(struct dbr_swarm *swarm, const struct dbr_peer_id *id)
{
    struct dbr_peer *peer = dbr_peers_find(&swarm->peers, id);
    if (peer != NULL && peer->keep && peer->redial.at == DBR_TIME_NEVER) {
        peer->redial.at = swarm->now;
        dbr_timers_peer_changed(&swarm->timers);
    }
}

void dbr_dialer_disconnected(struct dbr_swarm *swarm, struct dbr_peer *peer,
                             uint64_t lived_ms)
{
    if (!peer->keep) {
        return;
    }
    /* A peer that accepts connections and closes them at once counts as failing. */
    if (lived_ms >= swarm->limits.redial_max_ms) {
        peer->redial.delay_ms = 0;
    }
    back_off(swarm, peer);
}

static bool is_idle(const struct dbr_peer *peer)
{
    return !dbr_conn_is_direct_with(peer) && peer->attempt == NULL;
}

dbr_time dbr_dialer_deadline(const struct dbr_swarm *swarm)
{
    dbr_time deadline = DBR_TIME_NEVER;
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &swarm->kept) {
        const struct dbr_peer *peer = DBR_LIST_ENTRY(item, struct dbr_peer, in_kept);
        if (is_idle(peer)) {
            deadline = dbr_time_min(deadline, peer->redial.at);
        }
    }
    return deadline;
}

static void dial_next(struct dbr_swarm *swarm, struct dbr_peer *peer)
{
    struct dbr_multiaddr addr;
    int status = 0;
    if (!next_addr(swarm, peer, &addr)) {
        /* There is no address yet. dbr_dialer_found() continues when one is found. */
        const struct dbr_stored_peer *entry =
            dbr_peer_store_find(&swarm->peer_store, &peer->id);
        if (entry == NULL || entry->addrs.n == 0) {
            peer->redial.at = DBR_TIME_NEVER;
            dbr_timers_peer_changed(&swarm->timers);
        } else {
            back_off(swarm, peer); /* memory is short, or the addresses are used up */
        }
        return;
    }
    if (start_attempt(swarm, peer, &addr, &status) == NULL) {
        char id_text[DBR_PEER_ID_TEXT_SIZE];
        dbr_peer_id_text(&peer->id, id_text);
        dbr_log_peer(swarm->logger, DEBROS_LOG_WARN, DBR_SWARM_MODULE, id_text,
                     "cannot dial %s: %s", id_text, start_words(status));
        dbr_round_end(peer);
        back_off(swarm, peer);
    }
}

void dbr_dialer_expire(struct dbr_swarm *swarm)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &swarm->kept) {
        struct dbr_peer *peer = DBR_LIST_ENTRY(item, struct dbr_peer, in_kept);
        if (is_idle(peer) && peer->redial.at <= swarm->now) {
            dial_next(swarm, peer);
        }
    }
}

#include "swarm/identify/server.h"

#include <string.h>

#include "base/check.h"
#include "base/logger.h"
#include "swarm/identify/peer_record.h"
#include "swarm/internal.h"
#include "swarm/relay/dcutr.h"

void dbr_identify_server_init(struct dbr_identify_server *identify_server)
{
    *identify_server =
        (struct dbr_identify_server){.version = 1, .push_at = DBR_TIME_NEVER};
}

void dbr_identify_server_finish(struct dbr_identify_server *identify_server)
{
    dbr_buf_finish(&identify_server->record);
}

void dbr_identify_server_changed(struct dbr_swarm *swarm)
{
    struct dbr_identify_server *ours = &swarm->identify_server;
    ours->version++;
    if (ours->push_at == DBR_TIME_NEVER && swarm->n_secured > 0) {
        ours->push_at = dbr_time_add(swarm->now, DBR_IDENTIFY_PUSH_DELAY_MS);
    }
}

/* ---- What changes ---------------------------------------------------------- */

void dbr_swarm_wall(struct dbr_swarm *swarm, int64_t wall_ms)
{
    swarm->identify_server.wall_ms = wall_ms;
}

void dbr_swarm_set_agent(struct dbr_swarm *swarm, const char *agent, dbr_time now)
{
    dbr_swarm_set_now(swarm, now);
    dbr_assert(strlen(agent) <= DBR_SWARM_AGENT_MAX);
    memcpy(swarm->agent, agent, strlen(agent) + 1);
    dbr_identify_server_changed(swarm);
}

static size_t find_addr(const struct dbr_multiaddr *addrs, size_t n,
                        const struct dbr_multiaddr *addr)
{
    size_t i = 0;
    while (i < n && !dbr_multiaddr_equal(&addrs[i], addr)) {
        i++;
    }
    return i;
}

static bool is_loopback(const struct dbr_multiaddr *addr)
{
    struct dbr_endpoint endpoint;
    return dbr_multiaddr_endpoint(addr, &endpoint) && dbr_endpoint_is_loopback(&endpoint);
}

/* An own address that any host on the Internet could reach. */
static bool is_public(const struct dbr_swarm *swarm, const struct dbr_multiaddr *addr)
{
    struct dbr_addr_filter_rules rules = {0};
    struct dbr_multiaddr copy = *addr;
    return dbr_addr_filter_check(&copy, &swarm->self, rules) == DBR_ADDR_FILTER_PASS;
}

void dbr_identify_server_moved(struct dbr_swarm *swarm)
{
    struct dbr_multiaddr own[DBR_SWARM_LISTEN_MAX];
    size_t n = dbr_swarm_own_addrs(swarm, own, DBR_SWARM_LISTEN_MAX);
    bool loopback = true;
    bool has_public = false;
    for (size_t i = 0; i < n; i++) {
        loopback = loopback && is_loopback(&own[i]);
        has_public = has_public || is_public(swarm, &own[i]);
    }
    swarm->peer_store.listens_on_quic = false;
    for (size_t i = 0; i < swarm->n_listen; i++) {
        swarm->peer_store.listens_on_quic |= dbr_multiaddr_is_quic(&swarm->listen[i]);
    }
    /* A node on the open network does not need the private addresses of unknown peers. */
    dbr_peer_store_set_reach(&swarm->peer_store, loopback, swarm->open && has_public);
    dbr_identify_server_changed(swarm);
    dbr_pending_event_push(&swarm->pending_events, &swarm->moved);
}

static void add_addr(struct dbr_swarm *swarm, struct dbr_multiaddr *list, size_t *n,
                     size_t max, const struct dbr_multiaddr *addr)
{
    struct dbr_multiaddr plain = *addr;
    struct dbr_endpoint endpoint;
    dbr_multiaddr_cut_peer(&plain);
    bool is_wildcard = dbr_multiaddr_endpoint(&plain, &endpoint) &&
                       dbr_endpoint_is_wildcard(&endpoint);
    if (!is_wildcard && *n < max && find_addr(list, *n, &plain) == *n) {
        list[(*n)++] = plain;
        dbr_identify_server_moved(swarm);
    }
}

void dbr_swarm_listening(struct dbr_swarm *swarm, const struct dbr_multiaddr *addr)
{
    add_addr(swarm, swarm->listen, &swarm->n_listen, DBR_COUNT(swarm->listen), addr);
    for (const struct dbr_peer *p = swarm->peers.table; p != NULL; p = p->hh.next) {
        dbr_identify_server_seen(swarm, p);
    }
}

void dbr_swarm_advertise(struct dbr_swarm *swarm, const struct dbr_multiaddr *addr)
{
    add_addr(swarm, swarm->advertised, &swarm->n_advertised,
             DBR_COUNT(swarm->advertised), addr);
}

void dbr_swarm_not_listening(struct dbr_swarm *swarm, const struct dbr_multiaddr *addr)
{
    struct dbr_multiaddr plain = *addr;
    dbr_multiaddr_cut_peer(&plain);
    size_t i = find_addr(swarm->listen, swarm->n_listen, &plain);
    if (i < swarm->n_listen) {
        swarm->n_listen--;
        swarm->n_seen -= i < swarm->n_seen;
        memmove(&swarm->listen[i], &swarm->listen[i + 1],
                (swarm->n_listen - i) * sizeof(swarm->listen[0]));
        dbr_identify_server_moved(swarm);
    }
}

void dbr_identify_server_seen(struct dbr_swarm *swarm, const struct dbr_peer *peer)
{
    struct dbr_endpoint seen;
    bool has_moved = false;
    if (peer->cls != DBR_PEER_MEMBER ||
        !dbr_multiaddr_endpoint(&peer->info.observed, &seen)) {
        return;
    }
    for (size_t i = swarm->n_seen; i < swarm->n_listen; i++) {
        struct dbr_multiaddr addr = swarm->listen[i];
        struct dbr_endpoint own;
        bool has_ip = dbr_multiaddr_endpoint(&addr, &own);
        own.port = seen.port; /* that of a dial can be temporary */
        if (has_ip && dbr_endpoint_same_place(&own, &seen)) {
            struct dbr_multiaddr *place = &swarm->listen[swarm->n_seen];
            has_moved = has_moved || i > swarm->n_seen;
            memmove(place + 1, place, (i - swarm->n_seen++) * sizeof(addr));
            *place = addr;
        }
    }
    if (has_moved) {
        dbr_identify_server_moved(swarm);
    }
}

void dbr_swarm_offer(struct dbr_swarm *swarm, uint32_t protocol, bool offered)
{
    dbr_assert(protocol < swarm->n_protocols);
    if (swarm->hidden[protocol] == offered) {
        swarm->hidden[protocol] = !offered;
        dbr_identify_server_changed(swarm);
    }
}

bool dbr_swarm_is_offered(const struct dbr_swarm *swarm, uint32_t protocol)
{
    dbr_assert(protocol < swarm->n_protocols);
    return !swarm->hidden[protocol];
}

size_t dbr_swarm_offered(const struct dbr_swarm *swarm, const char **out)
{
    size_t n = 0;
    for (uint32_t i = 0; i < swarm->n_protocols; i++) {
        if (!swarm->hidden[i]) {
            out[n++] = swarm->protocols[i].id;
        }
    }
    return n;
}

/* ---- The message ----------------------------------------------------------- */

struct own_addrs {
    struct dbr_multiaddr *out;
    size_t n;
    size_t max;
    bool is_quic; /* the kind that is added now */
};

static void own(struct own_addrs *list, const struct dbr_multiaddr *addr, bool loopback)
{
    if (list->n < list->max && is_loopback(addr) == loopback &&
        dbr_multiaddr_is_quic(addr) == list->is_quic &&
        find_addr(list->out, list->n, addr) == list->n) {
        list->out[list->n++] = *addr;
    }
}

/* The listen addresses, then those at a router that other peers have seen. Of too many,
 * the unused ones come last. */
static void own_all(const struct dbr_swarm *swarm, struct own_addrs *list, bool loopback)
{
    size_t n_first =
        swarm->n_listen < DBR_ADDRS_LEARNED ? swarm->n_listen : swarm->n_seen;
    for (size_t i = 0; i < n_first; i++) {
        own(list, &swarm->listen[i], loopback);
    }
    for (size_t i = 0; i < swarm->observed.n; i++) {
        const struct dbr_observed_addr *seen = &swarm->observed.addrs[i];
        if (dbr_observed_is_confirmed(seen)) {
            own(list, &seen->addr, loopback);
        }
    }
    for (size_t i = n_first; i < swarm->n_listen; i++) {
        own(list, &swarm->listen[i], loopback);
    }
}

/* TCP comes first: some lists have room for one address, and not all peers have QUIC. */
size_t dbr_swarm_own_addrs(const struct dbr_swarm *swarm, struct dbr_multiaddr *out,
                           size_t n)
{
    struct own_addrs list = {.out = out, .max = n};
    for (int kind = 0; kind < 2; kind++) {
        size_t before = list.n;
        list.is_quic = kind == 1;
        for (size_t i = 0; i < swarm->n_advertised; i++) {
            own(&list, &swarm->advertised[i], is_loopback(&swarm->advertised[i]));
        }
        if (swarm->n_advertised > 0) {
            continue;
        }
        own_all(swarm, &list, false);
        if (list.n == before && (before == 0 || is_loopback(&out[0]))) {
            own_all(swarm, &list, true);
        }
    }
    return list.n;
}

/* The record is signed again after each change. A later record has a higher number, even
 * after a restart, as long as the system's clock does not go back. */
static debros_bytes record_of(struct dbr_swarm *swarm, const struct dbr_multiaddr *addrs,
                              size_t n_addrs)
{
    struct dbr_identify_server *ours = &swarm->identify_server;
    if (ours->signed_version != ours->version) {
        uint64_t wall_ns =
            ours->wall_ms > 0 ? (uint64_t)ours->wall_ms * 1000000 : ours->seq + 1;
        ours->seq = wall_ns > ours->seq ? wall_ns : ours->seq + 1;
        dbr_buf_finish(&ours->record);
        dbr_buf_init(&ours->record);
        if (dbr_peer_record_seal(&ours->record, swarm->identity, ours->seq, addrs,
                                 n_addrs) != 0) {
            return dbr_bytes(NULL, 0); /* the answer is sent without the record */
        }
        ours->signed_version = ours->version;
    }
    return dbr_bytes(ours->record.data, ours->record.len);
}

static int encode(struct dbr_swarm *swarm, const struct dbr_conn *conn,
                  struct dbr_buf *out)
{
    const char *protocols[DBR_IDENTIFY_OWN_MAX] = {DBR_IDENTIFY_ID, DBR_PING_ID,
                                                   DBR_IDENTIFY_PUSH_ID};
    struct dbr_multiaddr addrs[DBR_SWARM_LISTEN_MAX];
    struct dbr_identify_answer answer = {
        .identity = swarm->identity,
        .agent = swarm->agent,
        .protocols = protocols,
        .n_protocols = DBR_IDENTIFY_STOCK,
        .addrs = addrs,
        .n_addrs = dbr_swarm_own_addrs(swarm, addrs, DBR_SWARM_LISTEN_MAX),
        .observed = dbr_conn_is_circuit(conn) ? (struct dbr_multiaddr){0} : conn->remote,
    };
    for (size_t i = 0; i < swarm->n_protocols; i++) {
        if (!swarm->hidden[i]) {
            protocols[answer.n_protocols++] = swarm->protocols[i].id;
        }
    }
    /* Only members can use them. Other libp2p programs would ask for reservations. */
    if (swarm->relays && conn->peer->cls == DBR_PEER_MEMBER) {
        protocols[answer.n_protocols++] = DBR_RELAY_HOP_ID;
        protocols[answer.n_protocols++] = DBR_RELAY_STOP_ID;
        protocols[answer.n_protocols++] = DBR_DCUTR_ID;
    }
    answer.record = record_of(swarm, addrs, answer.n_addrs);
    return dbr_identify_encode(out, &answer);
}

/* Sends everything and ends this side of the stream. False: the stream is gone. */
static bool send_answer(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    struct dbr_conn *conn = stream->conn;
    struct dbr_buf out;
    dbr_buf_init(&out);
    int err = encode(swarm, conn, &out);
    if (err == 0) {
        err = dbr_session_send(conn->session, stream->raw, dbr_bytes(out.data, out.len));
    }
    dbr_buf_finish(&out);
    if (err != 0) {
        dbr_stream_abort(swarm, stream, err);
        return false;
    }
    conn->told_version = swarm->identify_server.version;
    dbr_stream_finish(swarm, stream);
    return true;
}

void dbr_identify_server_answer(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    (void)send_answer(swarm, stream);
}

/* ---- Pushes ---------------------------------------------------------------- */

static bool speaks_push(const struct dbr_peer *peer)
{
    for (size_t i = 0; i < peer->info.n_protocols; i++) {
        if (strcmp(peer->info.protocols[i], DBR_IDENTIFY_PUSH_ID) == 0) {
            return true;
        }
    }
    return false;
}

/* A peer that has not asked yet will get the newest data anyway. js-libp2p accepts one
 * push at a time. */
static void push_newest(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    uint32_t raw;
    if (conn->state != DBR_CONN_SECURED || conn->gone || conn->stopping ||
        conn->told_version == 0 || conn->told_version == swarm->identify_server.version ||
        conn->push != NULL || !speaks_push(conn->peer) ||
        dbr_session_open(conn->session, &raw, dbr_bytes_str(DBR_IDENTIFY_PUSH_ID),
                         swarm->now) != 0) {
        return;
    }
    conn->push = dbr_stream_create(swarm, conn, raw, DBR_STREAM_IDENTIFY_PUSH, 0);
    dbr_conn_touch(swarm, conn);
    if (conn->push == NULL) {
        dbr_session_reset(conn->session, raw);
    } else if (!send_answer(swarm, conn->push)) {
        conn->push = NULL;
    }
}

void dbr_identify_server_outdated(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (conn->told_version != 0) {
        conn->told_version = UINT64_MAX;
        dbr_identify_server_identified(swarm, conn);
    }
}

void dbr_identify_server_identified(struct dbr_swarm *swarm, struct dbr_conn *conn)
{
    if (swarm->identify_server.push_at == DBR_TIME_NEVER) {
        push_newest(swarm, conn);
    }
}

void dbr_identify_server_pushed(struct dbr_swarm *swarm, struct dbr_stream *stream)
{
    struct dbr_conn *conn = stream->conn;
    if (conn->push == stream) {
        conn->push = NULL;
        if (conn->told_version != swarm->identify_server.version) {
            dbr_identify_server_identified(swarm, conn);
        }
    }
}

dbr_time dbr_identify_server_deadline(const struct dbr_swarm *swarm)
{
    return swarm->identify_server.push_at;
}

void dbr_identify_server_expire(struct dbr_swarm *swarm)
{
    struct dbr_conn *conn;
    struct dbr_conn *tmp;
    if (dbr_observed_expire(&swarm->observed, swarm->now)) {
        dbr_identify_server_moved(swarm);
    }
    if (swarm->now < swarm->identify_server.push_at) {
        return;
    }
    swarm->identify_server.push_at = DBR_TIME_NEVER;
    HASH_ITER(hh, swarm->conns, conn, tmp)
    {
        push_newest(swarm, conn);
    }
}

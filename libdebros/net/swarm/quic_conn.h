/* The connections of the swarm that QUIC carries. They share sockets, so the swarm finds
 * them by the key in their connection ids.
 *
 * When a process is killed, its kernel closes no connection of QUIC. So we knock at a
 * known peer that has become silent: we send a datagram with its connection id and random
 * bytes. A living peer drops it, and answers nothing. If the process is gone, its kernel
 * answers with ICMP. If it has started again, it answers with a stateless reset. */
#ifndef DBR_SWARM_QUIC_CONN_H
#define DBR_SWARM_QUIC_CONN_H

#include "base/hash.h"
#include "base/list.h"
#include "conn.h"
#include "conn/quic.h"
#include "multi/datagrams.h"
#include "token_bucket.h"

/* The first knock comes after three times the usual gap between the packets of the peer,
 * and at the latest when a heartbeat of Raft is missing. Then the pauses double. */
#define DBR_QUIC_KNOCK_MIN_MS 20u
#define DBR_QUIC_KNOCK_MS     125u
#define DBR_QUIC_KNOCK_MAX_MS 1000u
/* After so long without an answer, a dial tries the next address of its name. */
#define DBR_QUIC_TRY_MS 3000u
/* While so many inbound handshakes run, each new peer must prove its address first. It is
 * below limits.conns_per_ip, so false senders cannot lock an address out. */
#define DBR_QUIC_UNPROVEN_MAX   4u
#define DBR_QUIC_UNPROVEN_PER_S 20u
#define DBR_QUIC_ANSWERS_MAX    64u /* without a connection, that wait to be sent */

#define DBR_QUIC_HEAD_SIZE 21u /* the first byte of a packet, and the longest id */
#define DBR_QUIC_MARKS     8u
#define DBR_QUIC_BUCKETS   256u

struct dbr_quic_conn {
    struct dbr_conn *conn;
    uint64_t key;
    struct dbr_path path;
    bool is_unproven; /* inbound, and the address of the peer can be false */
    bool has_failed;  /* the session gives at most its last datagram */
    const char *lost; /* the peer is gone, for this reason; events are still reported */
    dbr_time try_by;  /* a dial takes the next address then; NEVER: there is none */
    dbr_time knock_at;
    uint32_t knock_ms;
    uint32_t gap_ms; /* a moving average */
    bool must_knock;
    uint8_t head[DBR_QUIC_HEAD_SIZE]; /* of our last packet after the handshake */
    bool has_head;
    /* Bytes of our last datagrams. ICMP counts only if it quotes one of them, which a
     * sender outside of the path cannot guess. */
    uint64_t marks[DBR_QUIC_MARKS];
    uint64_t n_marks;
    size_t held; /* its part of swarm->held */
    struct dbr_list in_sending;
    struct dbr_list in_bucket;
    UT_hash_handle hh;
};

struct dbr_quic_reply {
    struct dbr_path path;
    size_t len;
    uint8_t bytes[DBR_QUIC_ANSWER_MAX];
};

/* A swarm has it from its first use of QUIC on. */
struct dbr_quic_conns {
    struct dbr_quic_conn *by_key;
    struct dbr_list by_remote[DBR_QUIC_BUCKETS];
    struct dbr_list sending; /* those that may have output; they take turns */
    struct dbr_token_bucket unproven;
    bool is_leaving;
    size_t n_replies;
    struct dbr_quic_reply replies[DBR_QUIC_ANSWERS_MAX];
    struct dbr_datagrams taken;
    uint8_t out[DBR_QUIC_BATCH_MAX];
};

/* NULL: a build without QUIC, or no memory. */
struct dbr_quic_conns *dbr_quic_conns_get(struct dbr_swarm *swarm);
struct dbr_quic_conn *dbr_quic_conn_find(const struct dbr_quic_conns *conns,
                                         uint64_t key);
/* The list of `in_bucket` that has all connections with this remote address. */
struct dbr_list *dbr_quic_bucket(struct dbr_quic_conns *conns,
                                 const struct dbr_endpoint *remote);

/* Creates the session. `first`: the datagram that starts an inbound one. On an error it
 * ends `conn`. */
void dbr_quic_conn_start(struct dbr_swarm *swarm, struct dbr_conn *conn,
                         const struct dbr_path *path, uint64_t key, debros_bytes first);
/* Frees `conn->quic`, which may be NULL. */
void dbr_quic_conn_destroy(struct dbr_swarm *swarm, struct dbr_conn *conn);
void dbr_quic_conn_recv(struct dbr_swarm *swarm, struct dbr_conn *conn,
                        debros_bytes datagram, const struct dbr_endpoint *from);
/* As dbr_swarm_unreachable(), for a connection with this remote address. */
void dbr_quic_conn_unreachable(struct dbr_swarm *swarm, struct dbr_conn *conn,
                               debros_bytes quote, int reason, const char *detail);
/* The session has no more events: it gets its turn to send, or the connection ends. */
void dbr_quic_conn_flush(struct dbr_swarm *swarm, struct dbr_conn *conn);
/* Whether this is a dial that has got no answer yet. */
bool dbr_quic_conn_is_unanswered(const struct dbr_conn *conn);
/* What conn_timeouts.c does not do for all connections. */
dbr_time dbr_quic_conn_deadline(const struct dbr_conn *conn);
/* False: the peer is gone, and the session must not run any more. */
bool dbr_quic_conn_expire(struct dbr_swarm *swarm, struct dbr_conn *conn);

#endif

/* Connections, from the dial or accept through the handshake to the last written byte,
 * and the choice between several connections with the same peer. */
#ifndef DBR_SWARM_CONN_H
#define DBR_SWARM_CONN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/hash.h"
#include "base/list.h"
#include "conn/session.h"
#include "gate.h"
#include "peers.h"
#include "pending_event.h"
#include "ping.h"
#include "stream.h"
#include "swarm/identify/client.h"
#include "swarm/relay/punch.h"

/* Bytes that the driver has and has not written yet. */
#define DBR_CONN_OUTPUT_MAX (1u << 20)
#define DBR_CONN_DRAIN_MS   2000 /* timeout for the last bytes before a close */
/* If two connections with a peer complete their handshakes within this time, both sides
 * have dialed at the same moment. If the second one comes later, the peer has lost the
 * first one. */
#define DBR_CONN_SIMULTANEOUS_MS 10000
#define DBR_CONN_RETIRE_MS       1000 /* minimum life of a spare connection */
/* A node that joins and a key with an access code are unknown at first. While tenants use
 * the last connections, a few such peers stay for a moment above the limit. */
#define DBR_CONN_GUESTS_MAX 8u
#define DBR_CONN_GUEST_MS   10000u
#define DBR_CONN_BULK_SIZE  1000u /* a full packet has more bytes, on any path */

enum dbr_conn_state {
    DBR_CONN_DIALING,
    DBR_CONN_HANDSHAKE,
    DBR_CONN_SECURED,
    DBR_CONN_CLOSING /* sends the last bytes, then CLOSE */
};

enum dbr_conn_ending {
    DBR_CONN_POLITELY, /* with GoAway */
    DBR_CONN_BROKEN,   /* the session failed; it can have last bytes to send */
    DBR_CONN_DEAD      /* nothing more can be sent to the peer */
};

struct dbr_conn {
    uint64_t id;
    uint64_t order; /* of those that were secured */
    enum dbr_conn_state state;
    struct dbr_route route; /* TCP, unless it is set right after dbr_conn_create() */
    bool inbound;
    bool gone;     /* the socket is closed; received data is still processed */
    bool stopping; /* GoAway received: open no new streams */
    bool spare;    /* another connection with the peer is preferred */
    bool is_silent; /* nothing was received since dbr_swarm_probe() */
    bool is_tenant; /* the node has said so; the class follows later */
    bool is_guest;  /* it does not count for limits.connections yet */
    bool is_ending; /* its streams end because it ends */
    bool is_mute;   /* it carries circuits, and has not answered a ping in time */
    bool is_stalled; /* see stall.h */
    bool dial_told;
    enum dbr_dial_source source;
    enum dbr_punch_role punch_role;
    struct dbr_punch *punch;     /* of a circuit, or NULL */
    bool stale;                  /* `deadline` must be computed again */
    struct dbr_multiaddr remote; /* without /p2p */
    struct dbr_peer_id expected; /* the peer that was dialed; none: any peer */
    struct dbr_peer *peer;       /* from SECURED on */
    struct dbr_session *session; /* NULL until the transport is connected */
    struct dbr_quic_conn *quic;  /* only QUIC; NULL until the dial has a socket */
    struct dbr_buf tail;         /* the last bytes of the session */
    size_t in_flight;            /* bytes that the driver has */
    struct dbr_gate_pass pass;   /* inbound */
    struct dbr_stream *streams;
    struct dbr_stream *pipe;     /* of a circuit; NULL: it has ended */
    uint32_t n_relay_streams[2]; /* of the peer, and ours */
    uint32_t n_carried;          /* of those: the pipes of own circuits */
    uint64_t successor_of;       /* the last circuit whose streams have moved here */
    uint32_t n_messages;         /* streams of registered protocols, relays and moves */
    uint32_t n_choked;
    uint32_t n_waiting;              /* streams with bytes in their own queue */
    uint16_t n_in[DBR_STREAM_SLOTS]; /* streams of the peer, by dbr_stream_slot() */
    size_t queued;                   /* bytes in the streams' own queues */
    size_t partial; /* incomplete messages of the peer: see limits.peer_memory */
    struct dbr_list requests; /* connects that wait for this connection */
    struct dbr_conn *next_attempt; /* a later one with the same peer */
    int reason;               /* of a failed attempt: DEBROS_REASON_*, or 0 */
    struct dbr_pinger pinger;
    struct dbr_identify_exchange asked;
    struct dbr_identify_exchange pushed;
    struct dbr_identify_exchange late; /* an identify push that waits for its turn,
                                          without a stream */
    struct dbr_stream *push;           /* our identify push, or NULL */
    uint64_t told_version; /* version of our identify information that the peer has; 0:
                              none */
    dbr_time dial_at;
    dbr_time beside_at; /* the oldest attempt of a peer: when the next one begins */
    dbr_time setup_at;
    dbr_time progress_at; /* the driver has received or written output */
    dbr_time unread_at;   /* when to check for streams that the peer does not read */
    dbr_time secured_at;
    dbr_time stranger_at;
    dbr_time received_at;
    dbr_time bulk_at;   /* see dbr_swarm_bulk_at() */
    dbr_time asked_at;  /* the first message sent since `received_at`, or NEVER */
    dbr_time answer_by; /* it ends if it receives nothing until then */
    dbr_time retire_at;
    dbr_time drain_at;
    dbr_time deadline;
    struct dbr_pending_event dial;
    struct dbr_pending_event write;
    struct dbr_pending_event close;
    struct dbr_list in_peer;
    struct dbr_list in_ready; /* the session may have events */
    struct dbr_list in_stale; /* see timers.h */
    struct dbr_list in_dirty; /* the session may have output */
    UT_hash_handle hh;
};

static inline bool dbr_conn_is_circuit(const struct dbr_conn *conn)
{
    return conn->route.kind == DBR_CONN_CIRCUIT;
}

struct dbr_conn *dbr_conn_find(const struct dbr_swarm *swarm, uint64_t id);
/* NULL: out of memory. */
struct dbr_conn *dbr_conn_create(struct dbr_swarm *swarm, uint64_t id, bool inbound,
                                 const struct dbr_multiaddr *remote);
void dbr_conn_destroy(struct dbr_swarm *swarm, struct dbr_conn *conn);
/* The transport is connected: creates a session of this kind, which starts its
 * handshake. */
void dbr_conn_start(struct dbr_swarm *swarm, struct dbr_conn *conn,
                    const struct dbr_session_ops *ops);
void dbr_conn_start_with(struct dbr_swarm *swarm, struct dbr_conn *conn,
                         const struct dbr_session_ops *ops,
                         const struct dbr_quic_start *quic);
/* Call it after everything that can cause events, output or another deadline of the
 * session. */
void dbr_conn_touch(struct dbr_swarm *swarm, struct dbr_conn *conn);
/* Ends the connection: completes its streams, pings and attempts, logs one line, then
 * CLOSE. */
#ifdef __GNUC__
__attribute__((format(printf, 5, 6)))
#endif
void dbr_conn_end(struct dbr_swarm *swarm, struct dbr_conn *conn,
                  enum dbr_conn_ending ending, int status, const char *format, ...);
/* The session has failed with `err`. */
void dbr_conn_broken(struct dbr_swarm *swarm, struct dbr_conn *conn, int err);
/* Tells the driver to close the socket, if it has one. */
void dbr_conn_close(struct dbr_swarm *swarm, struct dbr_conn *conn);
void dbr_conn_set_state(struct dbr_swarm *swarm, struct dbr_conn *conn,
                        enum dbr_conn_state state);
/* The peer has sent `len` bytes. */
void dbr_conn_heard(struct dbr_swarm *swarm, struct dbr_conn *conn, size_t len);
void dbr_conn_recv(struct dbr_swarm *swarm, struct dbr_conn *conn, debros_bytes bytes);
/* Processes one event of the session. False: there is none. */
bool dbr_conn_step(struct dbr_swarm *swarm, struct dbr_conn *conn);
/* Queues WRITE or CLOSE if necessary. */
void dbr_conn_flush(struct dbr_swarm *swarm, struct dbr_conn *conn);
struct dbr_buf dbr_conn_take_output(struct dbr_swarm *swarm, struct dbr_conn *conn);

/* ---- conn_choice.c -------------------------------------------------------------- */

/* The connection for new streams with `peer`, or NULL. */
struct dbr_conn *dbr_conn_of(const struct dbr_peer *peer);
/* Whether `peer` has a connection that is no circuit. */
bool dbr_conn_is_direct_with(const struct dbr_peer *peer);
/* Puts the best connection first; the others are spare. */
void dbr_conn_choose(struct dbr_swarm *swarm, struct dbr_peer *peer);
/* Enforces limits.conns_per_peer and conns_per_known: closes the oldest connection. If
 * all others have pending work, it closes the newest one, and that peer tries again. */
void dbr_conn_retire_oldest(struct dbr_swarm *swarm, struct dbr_conn *newcomer);
/* Whether there is room for one more secured connection. It can close a less important
 * one. */
bool dbr_conn_have_room(struct dbr_swarm *swarm, struct dbr_conn *conn,
                        const struct dbr_peer *peer);
/* The time of a guest is over: it gets room like a new connection, or it ends. */
void dbr_conn_settle_guest(struct dbr_swarm *swarm, struct dbr_conn *conn);
/* Whether the limit allows one more attempt; `peer` may be NULL. */
bool dbr_conn_can_dial(struct dbr_swarm *swarm, const struct dbr_peer *peer);

/* ---- conn_incoming.c ------------------------------------------------------------ */

/* Answers the proposal of the peer for a new stream. */
void dbr_conn_incoming(struct dbr_swarm *swarm, struct dbr_conn *conn,
                       const struct dbr_session_event *event);

/* ---- conn_timeouts.c ------------------------------------------------------------ */

/* Closes a spare or stopping connection that is not used. */
void dbr_conn_check_idle(struct dbr_swarm *swarm, struct dbr_conn *conn);
dbr_time dbr_conn_deadline(const struct dbr_swarm *swarm, struct dbr_conn *conn);
void dbr_conn_expire(struct dbr_swarm *swarm, struct dbr_conn *conn);

#endif

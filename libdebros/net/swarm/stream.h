/* A stream of a connection. Streams of registered protocols have messages: a uvarint
 * length and a body. Identify and ping read bytes. */
#ifndef DBR_SWARM_STREAM_H
#define DBR_SWARM_STREAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "conn/session.h"
#include "pending_event.h"
#include "splitter.h"
#include "swarm/relay/migration.h"
#include "swarm/relay/stream.h"

struct dbr_conn;
struct dbr_swarm;

#define DBR_STREAM_CHUNK     65536 /* bytes that the session gets at once */
#define DBR_STREAM_KEEP_SIZE 8192 /* buffers above it are freed when empty */
#define DBR_STREAM_BACKLOG_MS 250 /* a shorter backlog does not show a slow line */

/* Kinds of streams that a peer can open: one for each protocol, and the standard ones of
 * libp2p. */
#define DBR_STREAM_SLOTS (DBR_SWARM_PROTOCOLS_MAX + 4)

enum dbr_stream_kind {
    DBR_STREAM_MESSAGES,     /* a registered protocol */
    DBR_STREAM_IDENTIFY_ASK, /* ours */
    DBR_STREAM_IDENTIFY_ANSWER,
    DBR_STREAM_IDENTIFY_PUSH, /* ours */
    DBR_STREAM_IDENTIFY_PUSHED,
    DBR_STREAM_RELAY,     /* relay/stream.h */
    DBR_STREAM_MIGRATION, /* relay/migration.h */
    DBR_STREAM_PUNCH,     /* punch.h */
    DBR_STREAM_PING_ASK,  /* ours */
    DBR_STREAM_PING_ECHO
};

/* Bytes that wait to be sent, or the received part of a message. */
struct dbr_stream_backlog {
    dbr_time since; /* without a break */
    dbr_time moved_at;
};

struct dbr_stream {
    uint64_t id;  /* for the machines above; 0 for identify and ping */
    uint32_t raw; /* id in the session */
    enum dbr_stream_kind kind;
    uint32_t protocol;
    struct dbr_conn *conn; /* NULL: closed, only its last events are left */
    struct dbr_peer_id peer;
    struct dbr_buf in; /* received part of an incomplete message */
    size_t in_pos;
    struct dbr_splitter splitter; /* before `in`, if the protocol splits */
    struct dbr_buf out;           /* bytes that the session has not accepted yet */
    size_t out_pos;
    bool inbound;   /* the peer opened it */
    bool owes;      /* the peer opened it, and its last message has no answer yet */
    bool confirmed; /* both sides have agreed on the protocol */
    bool finish_asked;
    bool finish_told;  /* the session knows that our side is finished */
    bool choked;       /* send() has returned EBUSY since the last WRITABLE */
    int status;        /* of CLOSED */
    bool waits;        /* `out` has bytes; counted in conn->n_waiting */
    size_t queued;     /* its share of conn->queued */
    size_t partial;    /* its share of conn->partial */
    dbr_time moved_at; /* when the session has last accepted bytes of `out` */
    struct dbr_stream_backlog sending;
    struct dbr_stream_backlog receiving;
    dbr_time progress_at;
    size_t unmoved; /* so many bytes wait if none has left since `sending.moved_at` */
    uint64_t flush_ping;      /* the ping that follows its bytes; 0: none was needed */
    struct dbr_stream *other; /* its partner at a relay, or during a migration */
    struct dbr_relay_stream relay;
    enum dbr_migration_state migration;
    struct dbr_pending_event opened;
    struct dbr_pending_event message;
    struct dbr_pending_event finished;
    struct dbr_pending_event writable;
    struct dbr_pending_event closed;
    UT_hash_handle hh;      /* the swarm's, by id */
    UT_hash_handle in_conn; /* the connection's, by raw */
};

/* Its index in conn->n_in. */
uint32_t dbr_stream_slot(enum dbr_stream_kind kind, uint32_t protocol);
/* A stream that the session has opened or announced. NULL: out of memory. */
struct dbr_stream *dbr_stream_create(struct dbr_swarm *swarm, struct dbr_conn *conn,
                                     uint32_t raw, enum dbr_stream_kind kind,
                                     uint32_t protocol);
/* Frees the stream at once, without an event. */
void dbr_stream_destroy(struct dbr_swarm *swarm, struct dbr_stream *stream);
/* The stream is closed: CLOSED follows after its waiting events, then it is freed. */
void dbr_stream_drop(struct dbr_swarm *swarm, struct dbr_stream *stream, int status);
/* Also resets it on the wire. */
void dbr_stream_abort(struct dbr_swarm *swarm, struct dbr_stream *stream, int status);
/* `stream` and `rest`, of the kind MIGRATION, take each other's place in the sessions.
 * False: out of memory; abort both. */
bool dbr_stream_exchange(struct dbr_swarm *swarm, struct dbr_stream *stream,
                         struct dbr_stream *rest);

/* An event of the session for this stream. */
void dbr_stream_event(struct dbr_swarm *swarm, struct dbr_stream *stream,
                      const struct dbr_session_event *event);

/* ---- Messages: stream_messages.c --------------------------------------------------- */

/* `owner`: NULL, or the buffer that is `message`; the stream may take its memory. */
int dbr_stream_send(struct dbr_swarm *swarm, struct dbr_stream *stream,
                    debros_bytes message, struct dbr_buf *owner);
dbr_time dbr_stream_progress_at(const struct dbr_swarm *swarm, struct dbr_stream *stream);
bool dbr_stream_flush(struct dbr_swarm *swarm, struct dbr_stream *stream);
void dbr_stream_finish(struct dbr_swarm *swarm, struct dbr_stream *stream);
/* Returns the next complete message, and queues the event for the following one. False:
 * there is none. */
bool dbr_stream_take_message(struct dbr_swarm *swarm, struct dbr_stream *stream,
                             debros_bytes *message);
/* After the session has framed data: WRITABLE for a stream that was full and has room
 * again. */
void dbr_stream_check_writable(struct dbr_swarm *swarm, struct dbr_stream *stream);
/* Resets the stream if the peer has not read any of its many waiting bytes for
 * stall_ms. */
void dbr_stream_check_unread(struct dbr_swarm *swarm, struct dbr_stream *stream);
/* Passes on as many bytes as the session accepts. False: the stream is broken. */
bool dbr_stream_pump(struct dbr_swarm *swarm, struct dbr_stream *stream);
/* The peer has sent bytes, or has finished its side. */
void dbr_stream_message_data(struct dbr_swarm *swarm, struct dbr_stream *stream,
                             debros_bytes data);
void dbr_stream_message_end(struct dbr_swarm *swarm, struct dbr_stream *stream);

/* ---- Memory: stream_memory.c ------------------------------------------------------- */

/* Call it after a change of `in` or `out`. */
void dbr_stream_account(struct dbr_swarm *swarm, struct dbr_stream *stream);
/* Sets the number of waiting bytes of a counted stream. */
void dbr_stream_hold(struct dbr_swarm *swarm, struct dbr_stream *stream, size_t queued,
                     size_t partial);
/* What a session keeps for the wire has changed from `before` to `bytes`. */
void dbr_stream_hold_wire(struct dbr_swarm *swarm, size_t before, size_t bytes);
/* Whether `conn` must end, because its session keeps `bytes` for the wire. */
bool dbr_stream_met_limit_wire(const struct dbr_swarm *swarm, const struct dbr_conn *conn,
                               size_t bytes);
/* The counter of the limit that forbids one more message of `size` bytes, or NULL. If
 * limits.memory forbids it, the stream tries again when there is room. */
uint64_t *dbr_stream_met_limit(struct dbr_swarm *swarm, const struct dbr_stream *stream,
                               size_t size);
/* The counter of the limit that forbids to wait for the rest of a message, or NULL. */
uint64_t *dbr_stream_met_limit_in(struct dbr_swarm *swarm,
                                  const struct dbr_stream *stream);

#endif

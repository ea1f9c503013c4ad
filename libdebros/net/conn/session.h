/* A session is a connection as the swarm sees it: a proven peer, and streams with a
 * protocol. It is a machine behind a table of functions, so the swarm does not know how
 * it encrypts and multiplexes. stack.h is the session for a byte pipe.
 *
 * Pass received bytes to recv(), call poll() until it returns false, send the bytes in
 * out(), and call expire() when `now` has passed deadline(). After an error, call only
 * reason(), out() for the last bytes, and destroy(). */
#ifndef DBR_CONN_SESSION_H
#define DBR_CONN_SESSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/rng.h"
#include "conn/limits.h"
#include "crypto/keypair.h"
#include "multi/peer_id.h"

struct dbr_aead_library;
struct dbr_buf;
struct dbr_quic_start;

enum dbr_session_event_type {
    /* The handshake is complete, `peer` is proven, and streams can be opened. */
    DBR_SESSION_SECURED,
    /* The peer has opened `stream` and proposes `protocol`. Answer with accept(),
     * refuse() or reset() before the next poll(). After a refusal, the peer can propose
     * another protocol; that is a new event. */
    DBR_SESSION_INCOMING,
    DBR_SESSION_OPENED,   /* the peer has confirmed our `stream` */
    DBR_SESSION_REFUSED,  /* the peer does not support our protocol; `stream` is closed */
    DBR_SESSION_DATA,     /* `data` has arrived on `stream`; call consume() for it */
    DBR_SESSION_WRITABLE, /* `stream` was full, and accepts bytes again */
    DBR_SESSION_FINISHED, /* the peer sends nothing more on `stream` */
    DBR_SESSION_RESET,    /* `stream` is closed in both directions */
    DBR_SESSION_CLOSED,   /* both sides have finished `stream`; its id is not valid now */
    DBR_SESSION_GOAWAY    /* the peer accepts no new streams */
};

struct dbr_session_event {
    enum dbr_session_event_type type;
    uint32_t stream;
    struct dbr_peer_id peer;
    debros_bytes protocol; /* INCOMING */
    debros_bytes data;     /* DATA; valid until the next call on this machine */
};

struct dbr_session_config {
    bool dialer;
    const struct dbr_keypair *identity;  /* borrowed until destroy() */
    const struct dbr_aead_library *aead; /* borrowed until destroy(); may be NULL */
    struct dbr_peer_id expected;         /* dialer: the expected peer; none: any peer */
    struct dbr_stack_limits limits;
    const struct dbr_quic_start *quic; /* only for a session of quic.h */
};

/* A member of the struct of each kind of session. */
struct dbr_session {
    const struct dbr_session_ops *ops;
};

/* All functions are required. The id of a stream that is gone is never an error of the
 * caller: the functions without a result ignore it. */
struct dbr_session_ops {
    /* `rng` is borrowed until destroy(). Errors: ENOMEM. */
    int (*create)(struct dbr_session **out, const struct dbr_session_config *config,
                  struct dbr_rng *rng, dbr_time now);
    void (*destroy)(struct dbr_session *session);

    /* ---- The wire ---- */

    /* Errors: EPROTO, EAUTH (wrong key, bad signature), ELIMIT, ENOMEM. Poll after each
     * call: a session keeps only a limited amount of input whose events wait. */
    int (*recv)(struct dbr_session *session, debros_bytes bytes, dbr_time now);
    /* Turns queued data into bytes for the wire, and returns their buffer. The caller
     * consumes it. While it is full, data stays in the queues of the streams. */
    struct dbr_buf *(*out)(struct dbr_session *session);

    /* ---- The whole session ---- */

    /* False: there is no event. */
    bool (*poll)(struct dbr_session *session, struct dbr_session_event *event);
    dbr_time (*deadline)(struct dbr_session *session);
    /* Errors: ETIMEDOUT, and those of recv(). */
    int (*expire)(struct dbr_session *session, dbr_time now);
    /* A text about the error; never NULL. It belongs to the session. */
    const char *(*reason)(struct dbr_session *session);
    /* Tells the peer that the session ends. Then send the output and close. */
    void (*goaway)(struct dbr_session *session);

    /* ---- Streams ---- */

    /* Opens a stream and proposes `protocol` (1 to 1,000 bytes, else EINVAL). You can
     * send data at once; it follows the proposal. ELIMIT: too many open streams, or
     * GoAway was sent or received; ESTATE: not SECURED yet; ENOMEM. */
    int (*open)(struct dbr_session *session, uint32_t *stream, debros_bytes protocol,
                dbr_time now);
    /* The answers to INCOMING. */
    void (*accept)(struct dbr_session *session, uint32_t stream);
    void (*refuse)(struct dbr_session *session, uint32_t stream);
    /* Queues all of `data`, or nothing. EBUSY: the queue is full, wait for WRITABLE (an
     * empty queue accepts data of any size); ENOTFOUND: the stream does not exist, or our
     * side is finished; ENOMEM. */
    int (*send)(struct dbr_session *session, uint32_t stream, debros_bytes data);
    /* The same, with the length of `data` as a uvarint before it. */
    int (*send_message)(struct dbr_session *session, uint32_t stream, debros_bytes data);
    /* Bytes of `stream` that are queued, and not in out() yet. */
    size_t (*queued)(struct dbr_session *session, uint32_t stream);
    /* `len` received bytes were processed, so the peer can send as many again. */
    void (*consume)(struct dbr_session *session, uint32_t stream, size_t len);
    /* Data of `stream` is sent before that of other streams. It is for pings, which have
     * few bytes. */
    void (*urge)(struct dbr_session *session, uint32_t stream);
    /* Closes our side of the stream. */
    void (*finish)(struct dbr_session *session, uint32_t stream);
    /* Closes both sides at once. No event of this stream follows. */
    void (*reset)(struct dbr_session *session, uint32_t stream);
};

/* NULL is allowed. */
static inline void dbr_session_destroy(struct dbr_session *session)
{
    if (session != NULL) {
        session->ops->destroy(session);
    }
}

static inline int dbr_session_recv(struct dbr_session *session, debros_bytes bytes,
                                   dbr_time now)
{
    return session->ops->recv(session, bytes, now);
}

static inline struct dbr_buf *dbr_session_out(struct dbr_session *session)
{
    return session->ops->out(session);
}

static inline bool dbr_session_poll(struct dbr_session *session,
                                    struct dbr_session_event *event)
{
    return session->ops->poll(session, event);
}

static inline dbr_time dbr_session_deadline(struct dbr_session *session)
{
    return session->ops->deadline(session);
}

static inline int dbr_session_expire(struct dbr_session *session, dbr_time now)
{
    return session->ops->expire(session, now);
}

static inline const char *dbr_session_reason(struct dbr_session *session)
{
    return session->ops->reason(session);
}

static inline void dbr_session_goaway(struct dbr_session *session)
{
    session->ops->goaway(session);
}

static inline int dbr_session_open(struct dbr_session *session, uint32_t *stream,
                                   debros_bytes protocol, dbr_time now)
{
    return session->ops->open(session, stream, protocol, now);
}

static inline void dbr_session_accept(struct dbr_session *session, uint32_t stream)
{
    session->ops->accept(session, stream);
}

static inline void dbr_session_refuse(struct dbr_session *session, uint32_t stream)
{
    session->ops->refuse(session, stream);
}

static inline int dbr_session_send(struct dbr_session *session, uint32_t stream,
                                   debros_bytes data)
{
    return session->ops->send(session, stream, data);
}

static inline int dbr_session_send_message(struct dbr_session *session, uint32_t stream,
                                           debros_bytes data)
{
    return session->ops->send_message(session, stream, data);
}

static inline size_t dbr_session_queued(struct dbr_session *session, uint32_t stream)
{
    return session->ops->queued(session, stream);
}

static inline void dbr_session_consume(struct dbr_session *session, uint32_t stream,
                                       size_t len)
{
    session->ops->consume(session, stream, len);
}

static inline void dbr_session_urge(struct dbr_session *session, uint32_t stream)
{
    session->ops->urge(session, stream);
}

static inline void dbr_session_finish(struct dbr_session *session, uint32_t stream)
{
    session->ops->finish(session, stream);
}

static inline void dbr_session_reset(struct dbr_session *session, uint32_t stream)
{
    session->ops->reset(session, stream);
}

#endif

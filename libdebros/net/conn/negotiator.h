/* Streams with a protocol: multistream-select on each stream of a muxer. The muxer is
 * yamux or QUIC. This machine turns its events into those of session.h, whose functions
 * with the same names describe the ones here. */
#ifndef DBR_CONN_NEGOTIATOR_H
#define DBR_CONN_NEGOTIATOR_H

#include "base/list.h"
#include "base/ring.h"
#include "conn/session.h"

struct dbr_muxer_event {
    /* INCOMING: the peer has opened the stream. RESET and CLOSED: call forget(). There is
     * no SECURED, OPENED or REFUSED. */
    enum dbr_session_event_type type;
    uint32_t id;
    void *stream;      /* NULL for GOAWAY */
    debros_bytes data; /* valid until the next poll() */
};

/* The functions of yamux.h with these names describe them. */
struct dbr_muxer_ops {
    bool (*poll)(void *muxer, struct dbr_muxer_event *event);
    void **(*user)(void *stream);
    int (*open)(void *muxer, void **stream, uint32_t *id, dbr_time now);
    int (*send_extra)(void *muxer, void *stream, debros_bytes data);
    void (*consume)(void *muxer, void *stream, size_t len);
    void (*reset)(void *muxer, void *stream);
    void (*forget)(void *muxer, void *stream);
};

struct dbr_negotiation;

struct dbr_negotiator {
    const struct dbr_muxer_ops *ops;
    void *muxer; /* NULL until start() */
    struct dbr_peer_id peer;
    uint32_t negotiate_ms;
    struct dbr_list negotiating;    /* ordered by deadline */
    struct dbr_negotiation *asked;  /* INCOMING was reported, and is not answered yet */
    struct dbr_muxer_event current; /* its DATA is returned in parts */
    struct dbr_ring events;         /* returned before those of the muxer */
};

void dbr_negotiator_init(struct dbr_negotiator *n, const struct dbr_stack_limits *limits);
void dbr_negotiator_finish(struct dbr_negotiator *n);
/* `peer` is proven: the first event is SECURED. 0 or DEBROS_ENOMEM. */
int dbr_negotiator_start(struct dbr_negotiator *n, const struct dbr_muxer_ops *ops,
                         void *muxer, const struct dbr_peer_id *peer);

bool dbr_negotiator_poll(struct dbr_negotiator *n, struct dbr_session_event *event,
                         dbr_time now);
int dbr_negotiator_open(struct dbr_negotiator *n, uint32_t *id, debros_bytes protocol,
                        dbr_time now);
/* accept() or refuse(). 0 or DEBROS_ENOMEM. */
int dbr_negotiator_answer(struct dbr_negotiator *n, uint32_t id, bool accepts);
void dbr_negotiator_reset(struct dbr_negotiator *n, void *stream);
/* False: the stream with this user() is the peer's, and is not accepted yet. */
bool dbr_negotiator_can_send(const struct dbr_negotiation *user);

dbr_time dbr_negotiator_deadline(const struct dbr_negotiator *n);
/* 0 or DEBROS_ENOMEM. */
int dbr_negotiator_expire(struct dbr_negotiator *n, dbr_time now);

#endif

/* A stream of circuit relay v2. It begins with one CONNECT and one STATUS. After the
 * status OK, it carries the bytes of a circuit. relay.h has the two streams of the
 * relay, and circuit.h the stream of each end. */
#ifndef DBR_SWARM_RELAY_STREAM_H
#define DBR_SWARM_RELAY_STREAM_H

#include <stdbool.h>

#include "base/list.h"
#include "conn/session.h"
#include "swarm/relay/message.h"

struct dbr_conn;
struct dbr_peer;
struct dbr_stream;
struct dbr_swarm;

/* Of one connection, in each direction. The rest of stack.streams_in is for the own work
 * of the two members. */
#define DBR_RELAY_STREAMS_MAX 96u

enum dbr_relay_phase {
    DBR_RELAY_READING, /* it waits for the message of the peer */
    DBR_RELAY_WAITING, /* the relay waits for the answer of the target */
    DBR_RELAY_OPEN,
    DBR_RELAY_OVER /* our side is finished, and input is dropped */
};

struct dbr_relay_stream {
    enum dbr_relay_protocol protocol;
    enum dbr_relay_phase phase;
    bool is_ours;             /* this node has opened it */
    struct dbr_conn *circuit; /* at an end: the connection that it carries */
    struct dbr_list in_relay; /* at the relay: the HOP stream of each circuit */
};

/* Whether a connection may carry circuits: it is direct, and its peer is a member. */
bool dbr_relay_may_carry(const struct dbr_swarm *swarm, const struct dbr_conn *conn);
/* Opens a stream and sends CONNECT with `peer`. NULL: there is no room for it. */
struct dbr_stream *dbr_relay_stream_open(struct dbr_swarm *swarm, struct dbr_conn *conn,
                                         enum dbr_relay_protocol protocol,
                                         const struct dbr_peer_id *peer);
/* Accepts a stream of HOP or STOP. False: it is another protocol, or the peer may not use
 * it. */
bool dbr_relay_stream_incoming(struct dbr_swarm *swarm, struct dbr_conn *conn,
                               const struct dbr_session_event *event);
/* Sends STATUS. Any other than OK finishes the stream. False: the stream is gone. */
bool dbr_relay_stream_answer(struct dbr_swarm *swarm, struct dbr_stream *stream,
                             uint32_t status);
void dbr_relay_stream_event(struct dbr_swarm *swarm, struct dbr_stream *stream,
                            const struct dbr_session_event *event);
/* The stream leaves its connection. Its circuit ends. */
void dbr_relay_stream_unlink(struct dbr_swarm *swarm, struct dbr_stream *stream);
/* The peer is no member any more: ends the circuits from it, to it and through it. */
void dbr_relay_expel(struct dbr_swarm *swarm, struct dbr_peer *peer);

#endif

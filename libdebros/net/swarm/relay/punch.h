/* Hole punching: runs dcutr.h on each circuit, and makes its dials. A connection that
 * results is a direct one like any other, so the streams move to it and the circuit ends.
 *
 * Only members have circuits. A member cannot choose whom another one dials: the relay
 * tells each end the IP address of the other one, and only this address is dialed. */
#ifndef DBR_SWARM_RELAY_PUNCH_H
#define DBR_SWARM_RELAY_PUNCH_H

#include <stdbool.h>

#include "base/clock.h"
#include "conn/session.h"
#include "multi/multiaddr.h"

#define DBR_PUNCH_ADDRS_MAX 2 /* dials of one try, for each transport */
/* Tries with one peer, whatever its circuits and its messages. */
#define DBR_PUNCH_BURST    6
#define DBR_PUNCH_EVERY_MS 30000
#define DBR_PUNCH_DIAL_MS  2500 /* time for a repeated SYN, and less than a try */
#define DBR_PUNCH_ROLE_MS  1000 /* see dbr_punch_dialed() */

struct dbr_conn;
struct dbr_punch;
struct dbr_stream;
struct dbr_swarm;

/* What a connection is for hole punching. */
enum dbr_punch_role {
    DBR_PUNCH_NONE,
    DBR_PUNCH_CLIENT, /* of the handshake: a dial of the responder, or by QUIC */
    DBR_PUNCH_SERVER, /* a dial of the initiator */
    DBR_PUNCH_WAITING /* the same, connected: it waits for the first bytes */
};

/* The relay of `circuit` has a connection with its peer at `seen_at`. Without this call,
 * the circuit does not punch. */
void dbr_punch_prepare(struct dbr_swarm *swarm, struct dbr_conn *circuit,
                       const struct dbr_multiaddr *seen_at);
/* Accepts a stream of DBR_DCUTR_ID. False: it is another protocol, or the peer may not
 * use it. */
bool dbr_punch_incoming(struct dbr_swarm *swarm, struct dbr_conn *conn,
                        const struct dbr_session_event *event);
void dbr_punch_event(struct dbr_swarm *swarm, struct dbr_stream *stream,
                     const struct dbr_session_event *event);
/* The stream leaves its circuit. */
void dbr_punch_unlink(struct dbr_swarm *swarm, struct dbr_stream *stream);

/* A TCP dial is connected. True: its handshake must wait.
 *
 * If the two dials have met, the responder begins the handshake. But the dial of the
 * initiator can also have reached a listener, which waits too. So the initiator becomes
 * the client if no byte comes for DBR_PUNCH_ROLE_MS. */
bool dbr_punch_dialed(struct dbr_swarm *swarm, struct dbr_conn *conn);
/* Bytes have arrived on `conn`. If it waits, it becomes the server, and inbound. */
void dbr_punch_heard(struct dbr_swarm *swarm, struct dbr_conn *conn);
/* The `dial_at` of a dial has passed. */
void dbr_punch_expire_dial(struct dbr_swarm *swarm, struct dbr_conn *conn);

/* For each secured connection. */
dbr_time dbr_punch_deadline(const struct dbr_conn *conn);
void dbr_punch_expire(struct dbr_swarm *swarm, struct dbr_conn *conn);

#endif

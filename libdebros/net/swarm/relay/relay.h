/* The relay: a member that passes bytes between two other members. It has a direct
 * connection with both; this connection is the reservation.
 *
 * The relay consumes only the bytes that the other stream has taken. So the window of a
 * stream slows its sender down, and a circuit holds at most a window and a send buffer in
 * each direction. */
#ifndef DBR_SWARM_RELAY_RELAY_H
#define DBR_SWARM_RELAY_RELAY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/list.h"
#include "multi/peer_id.h"

struct dbr_stream;
struct dbr_swarm;

/* The defaults of limits.circuits and relay_memory. One relay must be enough for all
 * pairs of the 64 hubs of pub/sub, which are 2,016, and for the other members. */
#define DBR_RELAY_CIRCUITS 4096u
#define DBR_RELAY_MEMORY   (64u << 20)

struct dbr_relay {
    struct dbr_list circuits; /* their HOP streams; `other` is the STOP stream */
    size_t held;              /* at least the bytes that wait in all of them */
};

/* These two functions return false if the stream is gone. */
bool dbr_relay_connect(struct dbr_swarm *swarm, struct dbr_stream *hop,
                       const struct dbr_peer_id *target);
bool dbr_relay_answered(struct dbr_swarm *swarm, struct dbr_stream *stop,
                        uint32_t status);
void dbr_relay_forward(struct dbr_swarm *swarm, struct dbr_stream *from,
                       debros_bytes data);
/* Gives the session of `to` the bytes that wait for it. */
void dbr_relay_pump(struct dbr_swarm *swarm, struct dbr_stream *to);
void dbr_relay_lost(struct dbr_swarm *swarm, struct dbr_stream *stream);

#endif

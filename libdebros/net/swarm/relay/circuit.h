/* The end of a circuit: a connection whose byte pipe is a stream with a relay. It has its
 * own session, so the relay cannot read or change the bytes. The driver sees nothing of
 * it. The connection with the relay is its carrier. */
#ifndef DBR_SWARM_RELAY_CIRCUIT_H
#define DBR_SWARM_RELAY_CIRCUIT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "multi/multiaddr.h"
#include "multi/peer_id.h"

struct dbr_conn;
struct dbr_stream;
struct dbr_swarm;

/* A relay that has lost its power or its network closes nothing. So a quiet carrier gets
 * a ping, and is silent if nothing arrives after it. */
#define DBR_CIRCUIT_QUIET_MS  1000u
#define DBR_CIRCUIT_SILENT_MS 2000u

/* Asks the peer of `carrier` for a circuit. NULL: there is no room for it. */
struct dbr_conn *dbr_circuit_dial(struct dbr_swarm *swarm, struct dbr_conn *carrier,
                                  const struct dbr_peer_id *target);
/* These two functions return false if the stream is gone. */
bool dbr_circuit_answered(struct dbr_swarm *swarm, struct dbr_stream *hop,
                          uint32_t status, const struct dbr_multiaddr *seen_at);
bool dbr_circuit_accept(struct dbr_swarm *swarm, struct dbr_stream *stop,
                        const struct dbr_peer_id *source,
                        const struct dbr_multiaddr *seen_at);
/* `conn` is a new connection of any kind. If it or an older one is a circuit, the older
 * one must show that it still works. */
void dbr_circuit_check_older(struct dbr_swarm *swarm, struct dbr_conn *conn);

void dbr_circuit_recv(struct dbr_swarm *swarm, struct dbr_stream *stream,
                      debros_bytes data);
/* Moves output of the circuit into its stream. */
void dbr_circuit_write(struct dbr_swarm *swarm, struct dbr_conn *conn,
                       struct dbr_buf *out);
/* The stream has ended before its circuit. */
void dbr_circuit_lost(struct dbr_swarm *swarm, struct dbr_stream *stream);
/* The circuit is destroyed before its stream. */
void dbr_circuit_release(struct dbr_swarm *swarm, struct dbr_conn *conn);

/* Whether the circuit or its carrier does not answer. */
bool dbr_circuit_is_silent(const struct dbr_conn *conn);
/* For each secured connection. expire() can end it. */
dbr_time dbr_circuit_deadline(const struct dbr_conn *conn);
void dbr_circuit_expire(struct dbr_swarm *swarm, struct dbr_conn *conn);

#endif

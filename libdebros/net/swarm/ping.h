/* Ping: the peer sends 32 bytes back, on a stream that stays open.
 *
 * Spec: github.com/libp2p/specs/blob/master/ping/ping.md */
#ifndef DBR_SWARM_PING_H
#define DBR_SWARM_PING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/list.h"

#define DBR_PING_ID       "/ipfs/ping/1.0.0"
#define DBR_PING_SIZE     32
#define DBR_PING_FIRST_MS 1000 /* when the round-trip time of a new member is measured */
/* Number of timeouts (limits.ping_timeout_ms) without an answer that are allowed while
 * the peer sends other data. */
#define DBR_PING_PATIENCE 6

struct dbr_conn;
struct dbr_stream;
struct dbr_swarm;
struct dbr_swarm_request;

/* Our pings on one connection. js-libp2p answers at most two ping streams, so all pings
 * use the same stream, one after the other. */
struct dbr_pinger {
    struct dbr_stream *stream; /* NULL: to be opened */
    bool waiting;              /* a ping is running */
    bool retried; /* with a new stream, because the peer had closed the old one */
    bool refused; /* the peer does not support ping */
    uint8_t sent[DBR_PING_SIZE];
    uint64_t n_started;
    uint64_t answered; /* the number of the last ping that was, counted from 1 */
    size_t got; /* bytes of the answer so far */
    dbr_time sent_at;
    uint64_t sent_us;
    dbr_time tried_at;      /* last start, successful or not */
    struct dbr_list queued; /* requests for the next ping */
    struct dbr_list flying; /* requests for the current ping */
};

void dbr_pinger_init(struct dbr_pinger *pinger);
/* Adds a request; PING_DONE follows. */
void dbr_ping_request(struct dbr_swarm *swarm, struct dbr_conn *conn,
                      struct dbr_swarm_request *request);
/* True if ping `number` or a later one was answered, or the peer answers none. Otherwise
 * a ping is running now. */
bool dbr_ping_await(struct dbr_swarm *swarm, struct dbr_conn *conn, uint64_t number);
/* See dbr_swarm_is_silent(). */
bool dbr_ping_watch(struct dbr_swarm *swarm, struct dbr_conn *conn, uint32_t ms);
/* Completes all requests of a connection that ends. */
void dbr_ping_abort(struct dbr_swarm *swarm, struct dbr_conn *conn, int status,
                    const char *detail);
dbr_time dbr_ping_deadline(const struct dbr_swarm *swarm, const struct dbr_conn *conn);
/* False: the peer has not answered in time, and the connection must be closed. */
bool dbr_ping_expire(struct dbr_swarm *swarm, struct dbr_conn *conn);

void dbr_ping_answered(struct dbr_swarm *swarm, struct dbr_stream *stream,
                       debros_bytes data);
/* Our ping stream is closed; `refused`: the peer does not support ping. */
void dbr_ping_lost(struct dbr_swarm *swarm, struct dbr_stream *stream, bool refused);
/* Data on a ping stream of the peer: sends back every 32 bytes. */
void dbr_ping_echo(struct dbr_swarm *swarm, struct dbr_stream *stream, debros_bytes data);

#endif

/* The server side of identify: sends the addresses, the protocols and the signed record
 * of this node as an answer, and as a push after a change. */
#ifndef DBR_SWARM_IDENTIFY_SERVER_H
#define DBR_SWARM_IDENTIFY_SERVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/clock.h"
#include "multi/multiaddr.h"

struct dbr_conn;
struct dbr_peer;
struct dbr_stream;
struct dbr_swarm;

/* Changes within this time share one push, as in js-libp2p. */
#define DBR_IDENTIFY_PUSH_DELAY_MS 1000

struct dbr_identify_server {
    uint64_t version;      /* counts changes, from 1 */
    struct dbr_buf record; /* signed; of `signed_version` */
    uint64_t signed_version;
    uint64_t seq;
    int64_t wall_ms; /* unix time, 0: unknown */
    dbr_time push_at;
};

void dbr_identify_server_init(struct dbr_identify_server *identify_server);
void dbr_identify_server_finish(struct dbr_identify_server *identify_server);
/* The information for identify has changed. */
void dbr_identify_server_changed(struct dbr_swarm *swarm);
/* The addresses of this node have changed. */
void dbr_identify_server_moved(struct dbr_swarm *swarm);
/* Tables, tokens and files have room for only the first addresses of a node. If `peer` is
 * a member, the address at which it sees this node goes before the unused ones. */
void dbr_identify_server_seen(struct dbr_swarm *swarm, const struct dbr_peer *peer);
/* Answers on an accepted identify stream. */
void dbr_identify_server_answer(struct dbr_swarm *swarm, struct dbr_stream *stream);
/* The protocols of the peer are known: it can need a push, if something has changed since
 * our answer. */
void dbr_identify_server_identified(struct dbr_swarm *swarm, struct dbr_conn *conn);
/* The stream of a push is closed. */
void dbr_identify_server_pushed(struct dbr_swarm *swarm, struct dbr_stream *stream);
/* The answer for this peer alone has changed. */
void dbr_identify_server_outdated(struct dbr_swarm *swarm, struct dbr_conn *conn);
dbr_time dbr_identify_server_deadline(const struct dbr_swarm *swarm);
void dbr_identify_server_expire(struct dbr_swarm *swarm);

#endif

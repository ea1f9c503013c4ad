/* Requests about single peers: connect, disconnect, ping, identify, and the list of
 * peers. */
#ifndef DBR_REQUESTS_PEER_REQUESTS_H
#define DBR_REQUESTS_PEER_REQUESTS_H

#include "base/clock.h"
#include "debros.h"
#include "multi/peer_id.h"

struct dbr_core;
struct dbr_swarm_event;
struct dbr_operation;

/* Parses a peer id, or a multiaddr that ends in one. 0; EINVAL, with detail. */
int dbr_peer_request_target(struct dbr_peer_id *out, const char *text,
                            debros_detail *detail);
/* The same, or the unique name of a member. It asks only the table of this node. */
int dbr_peer_request_member(struct dbr_peer_id *out, const struct dbr_core *core,
                            const char *text, debros_detail *detail);
void dbr_peer_request_list(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
void dbr_peer_request_dial(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
void dbr_peer_request_disconnect(struct dbr_core *core, struct dbr_operation *op,
                                 dbr_time now);
/* The answers of the swarm to an operation. */
void dbr_peer_request_connected(struct dbr_core *core, struct dbr_operation *op,
                                const struct dbr_swarm_event *event, dbr_time now);
void dbr_peer_request_pinged(struct dbr_core *core, struct dbr_operation *op,
                             const struct dbr_swarm_event *event, dbr_time now);
void dbr_peer_request_identified(struct dbr_core *core, const struct dbr_peer_id *peer,
                                 dbr_time now);

#endif

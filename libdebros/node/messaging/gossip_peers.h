/* The request for the gossipsub peers of a member. */
#ifndef DBR_MESSAGING_GOSSIP_PEERS_H
#define DBR_MESSAGING_GOSSIP_PEERS_H

#include "base/buf.h"
#include "base/bytes.h"
#include "base/clock.h"

struct dbr_core;
struct dbr_operation;
struct dbr_request;

void dbr_gossip_peers_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
/* The result on the wire: see frame/request_kind.h. */
void dbr_gossip_peers_encode(struct dbr_buf *out, const struct dbr_request *request);
int dbr_gossip_peers_decode(struct dbr_request *request, debros_bytes payload,
                            debros_detail *detail);

#endif

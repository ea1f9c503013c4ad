/* Calls between the programs of two members: see debros_rpc_call(). All calls to one
 * member share a stream, and none is sent twice. */
#ifndef DBR_REQUESTS_RPC_H
#define DBR_REQUESTS_RPC_H

#include "swarm/swarm.h"

/* Of the calls that the program has not accepted yet. */
#define DBR_RPC_INBOX_CALLS 4096u
#define DBR_RPC_INBOX_SIZE  (64u << 20)
/* Then a stream without calls ends, because it would keep its connection open. */
#define DBR_RPC_IDLE_MS 30000u

struct dbr_core;
struct dbr_operation;

int dbr_rpc_create(struct dbr_core *core, dbr_time now);
void dbr_rpc_destroy(struct dbr_core *core);
dbr_time dbr_rpc_deadline(const struct dbr_core *core);
void dbr_rpc_expire(struct dbr_core *core, dbr_time now);

/* Runs a request of one of the kinds RPC_*. */
void dbr_rpc_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
/* The dial for an RPC_CALL has ended, with any result. */
void dbr_rpc_dialed(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
void dbr_rpc_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                    dbr_time now);

#endif

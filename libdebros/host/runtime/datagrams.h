/* QUIC between the driver and the core. */
#ifndef DBR_RUNTIME_DATAGRAMS_H
#define DBR_RUNTIME_DATAGRAMS_H

#include "base/clock.h"
#include "debros.h"
#include "multi/datagrams.h"

/* Events for struct dbr_loop_handler; `data` is the node. */
void dbr_datagrams_routed(void *data, uint64_t conn, const struct dbr_path *path,
                          bool has_more);
void dbr_datagrams_unreachable(void *data, const struct dbr_datagrams *sent, int reason,
                               const char *detail);
/* Tells the peers of QUIC that the core ends. Returns when to call it again at the
 * latest; NEVER: all of them know it. */
dbr_time dbr_datagrams_leave(debros_node *node);

#endif

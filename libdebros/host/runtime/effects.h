/* Carries out the core's effects, and passes events of sockets to the core. Node thread
 * only. */
#ifndef DBR_RUNTIME_EFFECTS_H
#define DBR_RUNTIME_EFFECTS_H

#include "core/core.h"
#include "driver/loop.h"

/* The most rounds in one turn. A new round begins when writing has made room for more. */
#define DBR_EFFECTS_MAX_ROUNDS 32
/* After so many bytes received in one turn, the node answers before it reads more. */
#define DBR_EFFECTS_MAX_RECEIVED (1u << 20)

void dbr_effects_carry_out(debros_node *node, const struct dbr_effect *effect);
/* Carries out effects until the core has none left. True: it stopped at the limit before
 * that. */
bool dbr_effects_drain(debros_node *node);

/* Socket events for struct dbr_loop_handler; `data` is the node. */
void dbr_effects_accepted(void *data, uint64_t conn, const struct dbr_endpoint *remote,
                          dbr_time now);
void dbr_effects_dialed(void *data, uint64_t conn, dbr_time now);
void dbr_effects_dial_failed(void *data, uint64_t conn, int reason, const char *detail,
                             dbr_time now);
void dbr_effects_received(void *data, uint64_t conn, debros_bytes bytes, dbr_time now);
void dbr_effects_datagrams(void *data, const struct dbr_datagrams *datagrams);
void dbr_effects_written(void *data, uint64_t conn, size_t len, dbr_time now);
void dbr_effects_closed(void *data, uint64_t conn, dbr_time now);
void dbr_effects_multicast(void *data, debros_bytes packet, bool same_host, dbr_time now);
void dbr_effects_network_changed(void *data, dbr_time now);

#endif

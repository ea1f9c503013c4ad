/* The start of a node on the node thread: data folder, keys, store, sockets, core. */
#ifndef DBR_RUNTIME_START_H
#define DBR_RUNTIME_START_H

#include "core/core.h"

#define DBR_START_REPLAY_MS 5000u /* the longest wait for the entries of the own log */

/* Opens everything, including the kind of core that the configuration asks for. On an
 * error, the end of the node closes what was opened. Errors: those of
 * debros_node_start(). */
int dbr_start_open(debros_node *node, debros_detail *detail);
/* The effect READY: the start is complete, unless the only voter still applies its log
 * (core/replay.h). */
void dbr_start_ready(debros_node *node);
/* In each turn: completes such a start. Returns the time for the next call. */
dbr_time dbr_start_go_on(debros_node *node, dbr_time now);
/* The effect JOINED: saves the admin key and cluster.json. */
void dbr_start_joined(debros_node *node, const struct dbr_joined *joined);
/* Call it after JOINED, when the core has no effects left: replaces the JOINER by a
 * MEMBER. */
void dbr_start_as_member(debros_node *node);
void dbr_start_close_store(debros_node *node);
/* Makes the peer id available to debros_node_peer_id(). */
void dbr_start_publish_peer_id(debros_node *node, const struct dbr_keypair *identity);

#endif

/* How a peer is reached, as the text of debros_peer_route(). */
#ifndef DBR_CLUSTER_ROUTE_TEXT_H
#define DBR_CLUSTER_ROUTE_TEXT_H

#include "base/arena.h"
#include "base/bytes.h"

#define DBR_ROUTE_TEXT_SIZE 128

/* Copies a route that may come from another node. It becomes "" unless it is a short line
 * of printable ASCII. NULL: out of memory. */
const char *dbr_route_text_copy(struct dbr_arena *arena, debros_bytes route);

/* A debros_peer cannot grow, so its route lies behind the end of its `id`. The library
 * makes the `id` of each one with this function. NULL: out of memory. */
const char *dbr_route_text_attach(struct dbr_arena *arena, const char *id,
                                  debros_bytes route);
const char *dbr_route_text_of(const debros_peer *peer);

#endif

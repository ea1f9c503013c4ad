/* Peers for the public API, in request->arena. 0 or ENOMEM. */
#ifndef DBR_REQUESTS_VIEWS_H
#define DBR_REQUESTS_VIEWS_H

#include <stddef.h>

#include "cluster/route_text.h"
#include "frame/request.h"
#include "multi/multiaddr.h"

struct dbr_core;
struct dbr_peer_info;

/* The text of debros_peer_route(). It may lie in `out`. */
debros_bytes dbr_view_route(char out[DBR_ROUTE_TEXT_SIZE],
                            const struct dbr_peer_info *info);

/* Known nodes, and connected clients. */
int dbr_view_peers(const struct dbr_core *core, struct dbr_request *request);
size_t dbr_view_count_peers(const struct dbr_core *core);
/* Also EUNREACHABLE: the peer is no longer connected. */
int dbr_view_peer(const struct dbr_core *core, struct dbr_request *request,
                  const struct dbr_peer_id *peer);
/* Peers from a lookup, including this node. The swarm may not know them. */
int dbr_view_found(const struct dbr_core *core, struct dbr_request *request,
                   const struct dbr_peer_id *ids, size_t n);
/* A peer with exactly these addresses. */
int dbr_view_addrs(struct dbr_request *request, debros_peer *peer,
                   const struct dbr_multiaddr *addrs, size_t n);

#endif

/* The answer of debros_cluster_can_stop() on the wire. */
#ifndef DBR_CLUSTER_MEMBERS_OBSTACLES_H
#define DBR_CLUSTER_MEMBERS_OBSTACLES_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/bytes.h"

#define DBR_OBSTACLES_MAX 4096

void dbr_obstacles_encode(struct dbr_buf *out, const debros_obstacle *all, size_t n);
/* Into `arena`. 0, EPROTO or ENOMEM. */
int dbr_obstacles_decode(debros_obstacle **out, size_t *n, struct dbr_arena *arena,
                         debros_bytes bytes);

#endif

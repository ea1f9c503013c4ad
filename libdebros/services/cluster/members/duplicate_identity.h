/* Two processes with the key of the same member: a folder was copied, or a machine was
 * cloned, and both run. Other nodes mistake one for the other, and one of them waits for
 * ever.
 *
 * Other members detect it by the raft messages: one process uses one stream, and does not
 * return to an older one again and again. The two processes detect it by the table of
 * members, where each replaces the addresses of the other. */
#ifndef DBR_CLUSTER_MEMBERS_DUPLICATE_IDENTITY_H
#define DBR_CLUSTER_MEMBERS_DUPLICATE_IDENTITY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "multi/multiaddr.h"

/* Own addresses that are remembered, one for each change. */
#define DBR_DUPLICATE_TOLD 8

/* State for another member. */
struct dbr_duplicate_heard {
    uint64_t stream;  /* of its last message; newer streams have higher numbers */
    uint64_t older;   /* the older stream to which it has returned, */
    uint32_t returns; /* how often */
    dbr_time at;      /* when the last return was counted */
};

/* State for this node. */
struct dbr_duplicate_listed {
    uint32_t told[DBR_DUPLICATE_TOLD]; /* checksums of the addresses that it has written
                                          to the table */
    size_t n_told;
    bool was_ours;  /* the table had the addresses of this node before */
    uint32_t times; /* how often they were replaced */
    dbr_time at;
    struct dbr_multiaddr addr; /* address of the other process */
};

/* A message has arrived on `stream`. Returns true once: there are two processes. */
bool dbr_duplicate_hear(struct dbr_duplicate_heard *heard, uint64_t stream, dbr_time now);
bool dbr_duplicate_is_heard(const struct dbr_duplicate_heard *heard, dbr_time now);

/* This node writes its addresses to the table. */
void dbr_duplicate_tell(struct dbr_duplicate_listed *listed,
                        const struct dbr_multiaddr *addrs, size_t n);
/* The table has these addresses for this node. Returns true once: another process writes
 * them. */
bool dbr_duplicate_look(struct dbr_duplicate_listed *listed,
                        const struct dbr_multiaddr *addrs, size_t n, dbr_time now);
bool dbr_duplicate_is_listed(const struct dbr_duplicate_listed *listed, dbr_time now);

#endif

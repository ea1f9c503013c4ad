/* UDP datagrams and their way, as the swarm and the driver hand them to each other. */
#ifndef DBR_MULTI_DATAGRAMS_H
#define DBR_MULTI_DATAGRAMS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "multiaddr.h"

struct dbr_path {
    uint64_t socket;  /* only the driver knows its meaning */
    bool is_listener; /* new connections may arrive at this socket */
    /* The source address of what is sent. A wildcard: the kernel chooses it. */
    struct dbr_endpoint local;
    struct dbr_endpoint remote;
};

/* One datagram, or several that follow each other in memory. */
struct dbr_datagrams {
    struct dbr_path path;
    debros_bytes bytes;
    size_t segment; /* the size of each one, at least 1; the last one can be shorter */
};

/* The datagram that begins at `offset`. */
static inline debros_bytes dbr_datagrams_at(const struct dbr_datagrams *datagrams,
                                            size_t offset)
{
    size_t left = datagrams->bytes.len - offset;
    return dbr_bytes(datagrams->bytes.data + offset,
                     left < datagrams->segment ? left : datagrams->segment);
}

#endif

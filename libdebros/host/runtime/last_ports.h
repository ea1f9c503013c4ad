/* For port 0, a member listens on the port of its last run, because the other members
 * know no other one. peer.info in its folder has these ports. Node thread only. */
#ifndef DBR_RUNTIME_LAST_PORTS_H
#define DBR_RUNTIME_LAST_PORTS_H

#include "debros.h"
#include "multi/multiaddr.h"

/* A port of the last run for a listen address with port 0, after `skip` others. 0: there
 * is no more. It leaves out the ports of the other listen addresses. */
uint16_t dbr_last_ports_find(const debros_node *node, const struct dbr_endpoint *wanted,
                             size_t skip);
/* Writes peer.info, if the addresses are new. After an error the node works without the
 * file, and the next call tries again. */
void dbr_last_ports_keep(debros_node *node);

#endif

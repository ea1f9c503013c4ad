/* The addresses that the node listens on: its sockets, and for wildcard addresses the
 * addresses of the machine, which may change while the node runs. Node thread only. */
#ifndef DBR_RUNTIME_ADDRESSES_H
#define DBR_RUNTIME_ADDRESSES_H

#include "core/core.h"

#define DBR_ADDRESSES_LOOK_MS 1000

/* Opens the listen addresses of the configuration. Errors: those of dbr_tcp_listen(). */
int dbr_addresses_listen(debros_node *node, debros_detail *detail);
/* Reports all addresses to a new core. */
void dbr_addresses_tell(debros_node *node);
/* Call it when the machine's addresses may have changed: reports new and lost addresses
 * to the core. debros_node_listen_addr() still returns the addresses of the start. */
void dbr_addresses_look(debros_node *node);
/* Looks from time to time, and brings peer.info up to date. */
dbr_time dbr_addresses_deadline(const debros_node *node);
void dbr_addresses_expire(debros_node *node, dbr_time now);

#endif

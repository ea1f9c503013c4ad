/* Joins multicast DNS and the node. Without config.mdns it does nothing. */
#ifndef DBR_DISCOVERY_MDNS_LINK_H
#define DBR_DISCOVERY_MDNS_LINK_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "multi/peer_id.h"

struct dbr_core;
struct dbr_effect;
struct dbr_mdns;

#define DBR_MDNS_AGAIN_MS 10000u /* minimum time between two queries because of lost
                                    connections */

struct dbr_mdns_link {
    struct dbr_mdns *machine; /* config.mdns */
    dbr_time again_at;        /* when a lost connection can cause the next query */
};

int dbr_mdns_link_create(struct dbr_core *core, dbr_time now);
void dbr_mdns_link_destroy(struct dbr_core *core);
void dbr_mdns_link_restart(struct dbr_core *core, dbr_time now);
void dbr_mdns_link_recv(struct dbr_core *core, debros_bytes packet, bool same_host,
                        dbr_time now);
/* The last connection with `peer` is closed: it may have another address now. */
void dbr_mdns_link_lost(struct dbr_core *core, const struct dbr_peer_id *peer,
                        dbr_time now);
/* Passes found addresses to the swarm and the contacts. True: `effect` is a packet to
 * send. */
bool dbr_mdns_link_poll(struct dbr_core *core, struct dbr_effect *effect, dbr_time now);
dbr_time dbr_mdns_link_deadline(const struct dbr_core *core);
void dbr_mdns_link_expire(struct dbr_core *core, dbr_time now);

#endif

/* Joins gossipsub, the swarm and the pub/sub of the cluster, on a member. */
#ifndef DBR_MESSAGING_GOSSIP_LINK_H
#define DBR_MESSAGING_GOSSIP_LINK_H

#include "gossip/gossip.h"
#include "pubsub/pubsub.h"

#define DBR_GOSSIP_FIRST_FEED (UINT64_C(1) << 62) /* above those of the application */

struct dbr_core;
struct dbr_swarm_event;

struct dbr_gossip_link {
    struct dbr_gossip *machine; /* NULL until the first peer comes */
    uint64_t n_feeds;
    bool has_new_rights; /* a peer that is already connected may have got a role */
    dbr_time list_at;    /* when to ask for the raw topics of the cluster again */
};

int dbr_gossip_link_create(struct dbr_core *core, dbr_time now);
void dbr_gossip_link_destroy(struct dbr_core *core);
void dbr_gossip_link_identified(struct dbr_core *core, const struct dbr_peer_id *peer,
                                dbr_time now);
void dbr_gossip_link_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                            dbr_time now);
/* True: the event was for this link, which has freed it. */
bool dbr_gossip_link_take(struct dbr_core *core, const struct dbr_pubsub_event *event,
                          dbr_time now);
bool dbr_gossip_link_pump(struct dbr_core *core, dbr_time now);
bool dbr_gossip_link_flush(struct dbr_core *core, dbr_time now); /* dbr_gossip_flush() */
dbr_time dbr_gossip_link_deadline(const struct dbr_core *core);
void dbr_gossip_link_expire(struct dbr_core *core, dbr_time now);

#endif

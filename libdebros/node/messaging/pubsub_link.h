/* Joins pub/sub and the swarm, and runs the requests for pub/sub. */
#ifndef DBR_MESSAGING_PUBSUB_LINK_H
#define DBR_MESSAGING_PUBSUB_LINK_H

#include <stdbool.h>

#include "base/clock.h"
#include "messaging/gossip_link.h"
#include "messaging/pubsub_rights.h"
#include "messaging/raw_topics.h"
#include "multi/peer_id.h"

#define DBR_PUBSUB_SILENT_MAX 64u

struct dbr_core;
struct dbr_pubsub;
struct dbr_swarm_event;
struct dbr_operation;

struct dbr_pubsub_link {
    struct dbr_pubsub *machine; /* not JOINER */
    dbr_time look_at;           /* when to check whether a peer needs a stream */
    bool is_leaf;
    struct dbr_peer_id hub; /* that this leaf uses or dials */
    dbr_time dial_until;    /* then it tries the next hub; 0: it does not dial */
    dbr_time opened_at;     /* of the last stream to a hub */
    /* Hubs that do not answer. They may not know it, so this hub opens the next stream.
     */
    struct dbr_peer_id silent[DBR_PUBSUB_SILENT_MAX];
    size_t n_silent;
    struct dbr_pubsub_rights rights;
    struct dbr_raw_topics raw;
    struct dbr_gossip_link gossip;
};

extern const struct dbr_membership_listener dbr_pubsub_link_listener;

int dbr_pubsub_link_create(struct dbr_core *core, dbr_time now);
void dbr_pubsub_link_destroy(struct dbr_core *core);
void dbr_pubsub_link_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                            dbr_time now);
/* Ends the subscriptions and requests of the application. `why` is static. */
void dbr_pubsub_link_refuse(struct dbr_core *core, int status, const char *why,
                            dbr_time now);
bool dbr_pubsub_link_pump(struct dbr_core *core, dbr_time now);
/* The members have changed. */
void dbr_pubsub_link_changed(struct dbr_core *core, dbr_time now);
/* A peer has a new connection, or other protocols. */
void dbr_pubsub_link_identified(struct dbr_core *core, const struct dbr_peer_id *peer,
                                dbr_time now);
/* The health check `hubs`. Its texts are static. */
debros_check dbr_pubsub_link_health(const struct dbr_core *core);
void dbr_pubsub_request_run(struct dbr_core *core, struct dbr_operation *op,
                            dbr_time now);
dbr_time dbr_pubsub_link_deadline(const struct dbr_core *core);
void dbr_pubsub_link_expire(struct dbr_core *core, dbr_time now);

#endif

/* The client side of the cluster protocol. A client dials a few members and stays
 * connected with them; one of them serves it. A joiner tries one member after the
 * other. */
#ifndef DBR_CLIENT_CLIENT_H
#define DBR_CLIENT_CLIENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "cluster/invite.h"
#include "frame/effects.h"
#include "frame/contacts.h"

struct dbr_core;
struct dbr_cluster_frame;
struct dbr_swarm_event;

struct dbr_client {
    struct dbr_peer_id leader; /* the leader, as members report it */
    uint64_t leader_term;
    struct dbr_peer_id keeper; /* the member that keeps its records of the DHT */
    uint64_t seen; /* as a member has last told it: see cluster.proto */
    dbr_time connect_by; /* deadline for the first answer of a member */
    dbr_time fallback_at; /* when to add the fallback addresses; NEVER: there are none */
    dbr_time grow_at;    /* when to open more than one connection */
    bool is_ready;
    bool is_refused; /* the cluster has removed the key of this client */
    bool has_code;   /* `invite` is an access code that no member has accepted yet */
                     /* JOINER */
    struct dbr_invite invite;
    struct dbr_joined joined;
    struct dbr_multiaddr joined_members[DBR_INVITE_MAX_MEMBERS];
};

void dbr_client_start(struct dbr_core *core, dbr_time now);
void dbr_client_connected(struct dbr_core *core, const struct dbr_peer_id *peer,
                          dbr_time now);
void dbr_client_disconnected(struct dbr_core *core, const struct dbr_peer_id *peer,
                             dbr_time now);
void dbr_client_reached(struct dbr_core *core, const struct dbr_peer_id *peer,
                        const struct dbr_swarm_event *event, dbr_time now);
void dbr_client_redirected(struct dbr_core *core, const struct dbr_peer_id *leader,
                           const struct dbr_multiaddr *addrs, size_t n_addrs,
                           dbr_time now);
/* False: the stream does not belong to the client. */
bool dbr_client_recv(struct dbr_core *core, const struct dbr_swarm_event *event,
                     const struct dbr_cluster_frame *frame, dbr_time now);
bool dbr_client_stream_closed(struct dbr_core *core, const struct dbr_swarm_event *event,
                              dbr_time now);
dbr_time dbr_client_deadline(const struct dbr_core *core);
void dbr_client_expire(struct dbr_core *core, dbr_time now);
void dbr_client_finish(struct dbr_core *core);

#endif

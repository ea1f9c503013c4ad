/* Peers that have sent hello to this member. Each one gets the list of members and the
 * leader, and gets them again after a change. */
#ifndef DBR_MEMBERSHIP_CLIENTS_H
#define DBR_MEMBERSHIP_CLIENTS_H

#include <stdint.h>

#include "base/clock.h"
#include "base/hash.h"
#include "swarm/swarm.h"

struct dbr_cluster_frame;
struct dbr_core;
struct dbr_sql_reply;
struct dbr_operation;

#define DBR_CLIENTS_MORE                                                                 \
    1024u /* streams that get updates, beyond one for each connection */
/* How long the hello of an unknown peer is kept: it may be listed in log entries that
 * this member does not have yet. */
#define DBR_HELLO_PATIENCE_MS 3000u
#define DBR_HELLO_CHECKS_MAX                                                             \
    64u /* unknown peers about which the leader is asked at the                          \
           same time */

/* A stream on which a peer has sent hello. */
struct dbr_client_conn {
    UT_hash_handle hh;
    uint64_t stream;
    struct dbr_peer_id peer;
};

struct dbr_clients {
    struct dbr_client_conn *table; /* by stream */
    dbr_time tell_at;              /* when to send updates */
};

void dbr_clients_recv_hello(struct dbr_core *core, const struct dbr_swarm_event *event,
                            const struct dbr_cluster_frame *hello,
                            enum dbr_peer_class cls, dbr_time now);
void dbr_clients_stream_closed(struct dbr_core *core, uint64_t stream);
/* The leader's tables have answered about the unknown peer of a hello. */
void dbr_clients_checked(struct dbr_core *core, struct dbr_operation *op,
                         const struct dbr_sql_reply *reply, dbr_time now);
/* The cluster has removed the peer: it is told before its connections are closed. */
void dbr_clients_removed(struct dbr_core *core, const struct dbr_peer_id *peer,
                         dbr_time now);
/* The leader or the members have changed: clients are told soon. */
void dbr_clients_changed(struct dbr_core *core, dbr_time now);
/* Only members are told the faults of the voters. */
void dbr_clients_faults_changed(struct dbr_core *core, dbr_time now);
/* If the peer is a member, its services may have changed. */
void dbr_clients_identified(struct dbr_core *core, const struct dbr_peer_id *peer,
                            dbr_time now);
/* Unauthenticated peers that wait for an answer can be members now. */
void dbr_clients_members_changed(struct dbr_core *core, dbr_time now);
dbr_time dbr_clients_deadline(const struct dbr_core *core);
void dbr_clients_expire(struct dbr_core *core, dbr_time now);
void dbr_clients_finish(struct dbr_core *core);

#endif

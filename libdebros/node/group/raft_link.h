/* Consensus messages over streams of /debros/raft: each node sends on streams that it
 * opened, one for each server. In group 0 every stream begins with the cluster's id, and
 * in the others with the head of streams.h.
 *
 * While such a stream has a backlog, a second one carries the messages that may overtake.
 * An empty message marks it as such a bypass. */
#ifndef DBR_GROUP_RAFT_LINK_H
#define DBR_GROUP_RAFT_LINK_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/hash.h"
#include "cluster/members/quorum_faults.h"
#include "cluster/members/duplicate_identity.h"
#include "multi/peer_id.h"

struct dbr_group;
struct dbr_swarm_event;

/* One peer of the raft group. */
struct dbr_raft_link {
    UT_hash_handle hh; /* by server id */
    uint64_t server;
    struct dbr_peer_id peer;
    uint64_t stream;   /* ours, for sending; 0: none */
    uint64_t bypass;   /* the same */
    bool is_congested; /* `stream` has had a backlog lately */
    uint64_t staging_stream; /* the same for staging_part.h */
    uint64_t staging_inbound; /* that has brought its last such message */
    dbr_time heard_at; /* its last message; 0: none yet */
    struct dbr_duplicate_heard duplicate;
};

/* An inbound raft stream that has shown our cluster's id. */
struct dbr_raft_inbound {
    UT_hash_handle hh;
    uint64_t stream;
    uint64_t server; /* of the peer */
    dbr_time message_at;
    dbr_time crowded_at; /* bytes have come while a message was overdue; 0: never */
    bool is_bypass;
    char peer[DBR_PEER_ID_TEXT_SIZE];
};

struct dbr_raft_links {
    struct dbr_raft_link *links;
    struct dbr_raft_inbound *inbound;
    dbr_time leader_heard_at; /* the last message of a leader, or this node led */
    bool has_led;             /* at that time */
    uint64_t told_leader;     /* whom the log has named */
    uint64_t counted_term;    /* of the last leader that the statistics count */
    uint64_t waiting_index;   /* the first entry that is not committed; 0: none */
    dbr_time waits_since;     /* and the network is not the cause */
    struct dbr_quorum_faults faults; /* at the last tick */
};

void dbr_raft_send(struct dbr_group *group, uint64_t server, const char *address,
                   debros_bytes message, dbr_time now);
/* Sends it on the bypass. False: there is none. */
bool dbr_raft_overtake(struct dbr_group *group, uint64_t server, debros_bytes message,
                       dbr_time now);
/* Before each tick of the log: tells the machines what slow lines are doing. */
void dbr_raft_links_tick(struct dbr_group *group, dbr_time now);
void dbr_raft_stream(struct dbr_group *group, const struct dbr_swarm_event *event,
                     dbr_time now);
/* A connection with the peer was opened, or has closed. */
void dbr_raft_connection(struct dbr_group *group, uint64_t server,
                         const struct dbr_peer_id *peer, dbr_time now);
void dbr_raft_links_finish(struct dbr_group *group);

#endif

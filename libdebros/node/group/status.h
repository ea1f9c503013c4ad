/* What a group knows. These functions change nothing, and do not wake the group. Those
 * about the log are for members only. */
#ifndef DBR_GROUP_STATUS_H
#define DBR_GROUP_STATUS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "command/job.h"
#include "consensus/consensus.h"
#include "multi/peer_id.h"
#include "staging/staging.h"
#include "transfer/transfer.h"

struct dbr_group;
struct dbr_sql;

/* The replica of a member. Pointers are valid until the next input of the group. */
struct dbr_replica_status {
    uint64_t applied;
    uint64_t handed_over; /* the last entry that the databases were given */
    dbr_time moved_at;    /* when the databases last began or finished a job */
    uint64_t database_size;
    uint32_t feature_level;
    const char *bad_index; /* see command/job.h */
    const char *differs;   /* how the databases differ from the leader's; "": not */
    const struct dbr_damage *damage;
    bool has_no_source; /* all other replicas were asked in vain, or there are none */
    const char *advice; /* what a person must do about the damage; "": nothing */
    const struct dbr_unreadable_schemas *unreadable;
    const struct dbr_disk *disk;
    bool has_bad_disk;  /* see consensus/slow_disk.h */
    bool is_at_reserve; /* a voter whose disk has no room for a small write */
    struct dbr_transfer_progress snapshot;
};

/* What a leader knows of another server. */
struct dbr_server_status {
    uint64_t match_index;
    bool lags;          /* or its disk is full */
    bool is_full;       /* its disk. A follower knows this of itself */
    bool has_damage;    /* a follower knows this of its leader too */
    bool awaits_repair; /* and another server may have what it lacks */
    /* Its disk takes no more data. A full one is at its reserve too. */
    bool is_at_reserve;
    bool lacks_log; /* it has lost a file */
};

/* What has happened since the start of the node. */
struct dbr_group_stats {
    uint64_t leader_changes;
    uint64_t snapshots_sent;
    uint64_t snapshots_received;
    uint64_t snapshot_bytes_sent;
    uint64_t snapshot_bytes_received;
    uint64_t pages_scrubbed;
    uint64_t damage_found; /* see command/damage.h */
    uint64_t damage_repaired;
};

const struct dbr_group_stats *dbr_group_stats(const struct dbr_group *group);
const struct dbr_staging_stats *dbr_group_staging_stats(const struct dbr_group *group);
uint32_t dbr_group_id(const struct dbr_group *group);
/* The id of this node in raft. In a group above 0, it is the number of the replica. */
uint64_t dbr_group_server(const struct dbr_group *group);
/* The same for a peer. In a group above 0, it is 0 if the group does not know one. */
uint64_t dbr_group_server_of(const struct dbr_group *group,
                             const struct dbr_peer_id *peer);
/* The access table from the group's own _system. */
const struct dbr_access *dbr_group_access(const struct dbr_group *group);
/* For the functions of sql/ that only read. */
const struct dbr_sql *dbr_group_sql_view(const struct dbr_group *group);
void dbr_group_raft_status(const struct dbr_group *group,
                           struct dbr_consensus_status *out);
void dbr_group_replica_status(const struct dbr_group *group,
                              struct dbr_replica_status *out);
struct dbr_server_status dbr_group_server_status(const struct dbr_group *group,
                                                 uint64_t server);
uint64_t dbr_group_applied(const struct dbr_group *group);

/* The server with this id. NULL: it is not in the group. */
const struct dbr_server *dbr_group_find(const struct dbr_consensus_status *status,
                                        uint64_t id);
bool dbr_group_leads(const struct dbr_group *group);
/* By the newest configuration in its log. */
bool dbr_group_is_sole_voter(const struct dbr_group *group);
/* This node among the servers. NULL: its log does not list it, or it was replaced. */
const struct dbr_server *dbr_group_place(const struct dbr_group *group,
                                         const struct dbr_consensus_status *status);
bool dbr_group_is_in_group(const struct dbr_group *group);
bool dbr_group_is_replaced(const struct dbr_group *group);
bool dbr_group_has_rows(const struct dbr_group *group);
/* Its _system differs (command/damage.h), so the replica can tell nothing. */
bool dbr_group_lacks_system(const struct dbr_group *group);
/* And no leader has a good one, so the group serves no request. */
bool dbr_group_is_unusable(const struct dbr_group *group);
/* The start has found a fault and no feature level. The first job will tell more. */
bool dbr_group_may_lack_system(const struct dbr_group *group);
/* This node is in the group, and its _system has rows. False on a client. */
bool dbr_group_has_replica(const struct dbr_group *group);

/* For the questions of command/feature_gates.h. `peer` may be this node. NULL: it is not
 * connected, or has not told its version yet. */
const char *dbr_group_peer_agent(const struct dbr_group *group,
                                 const struct dbr_peer_id *peer);

/* When the last message of a server came; 0: none has. */
dbr_time dbr_group_heard_at(const struct dbr_group *group, uint64_t server);
/* The same for any leader. A leader counts the messages of all servers. */
dbr_time dbr_group_leader_heard_at(const struct dbr_group *group);
/* Finds up to `max` servers that run in two processes. Returns their number. */
size_t dbr_group_duplicates(const struct dbr_group *group, struct dbr_peer_id *out,
                            size_t max, dbr_time now);

/* The job has changed _system, and has the new access table. */
bool dbr_group_job_changed_system(const struct dbr_apply_job *job);

#endif

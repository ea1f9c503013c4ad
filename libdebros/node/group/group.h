/* One raft group as a state machine: its log, its SQL requests, its snapshots and its
 * voters. The group calls the swarm itself. Everything else leaves it as an event: it
 * knows nothing of the node. status.h has the functions that only read.
 *
 * Each input wakes the group's task. When the task is ready, call dbr_group_flush(), and
 * then dbr_group_poll() until it returns false. A group that is not woken needs no call
 * before its deadline. */
#ifndef DBR_GROUP_GROUP_H
#define DBR_GROUP_GROUP_H

#include <stdbool.h>
#include <stdint.h>

#include "base/schedule.h"
#include "cluster/members/members.h"
#include "command/job.h"
#include "consensus/consensus.h"
#include "sql/sql.h"
#include "staging/staging.h"
#include "swarm/swarm.h"
#include "transfer/transfer.h"

struct dbr_group;

/* The tokens of the caller's SQL requests are below this one. */
#define DBR_GROUP_OWN_TOKENS (UINT64_MAX - 1)

/* What the groups of one node have in common. It begins zeroed. */
struct dbr_group_commons {
    struct dbr_group_stream *streams; /* see streams.h */
    uint32_t n_replicas;              /* on the disk of the node; see disk.h */
    uint64_t owed;                    /* the sum of their dbr_disk.owed */
    uint32_t n_lost_logs;             /* those whose log has lost a file */
    uint32_t n_unreadable;            /* those with a schema that SQLite cannot read */
    uint32_t n_senders;               /* of snapshots: they share the rate */
    dbr_time archive_read_at;         /* that rate allows its next pages then */
    /* The node sets these, and wakes the groups if a flag changes. */
    bool is_removed;   /* from the cluster: only a replica that leads still serves */
    bool is_old_image; /* no replica leads: see membership/old_image.h */
    /* Group 0 has not said yet whether a sole voter of another group is an old copy. */
    bool is_unchecked;
    /* The highest feature levels in a cluster with groups: see feature_level.c. */
    uint32_t level_of_members;
    uint32_t level_of_cluster;
};

/* Everything behind a pointer is borrowed until dbr_group_destroy(). */
struct dbr_group_config {
    uint32_t id;      /* each job of the group has it */
    uint64_t replica; /* its number, in a group above 0 */
    struct dbr_group_commons *commons;
    debros_bytes cluster;
    struct dbr_peer_id self;
    const char *agent;
    struct dbr_task *task;
    struct dbr_router *router;
    struct dbr_swarm *swarm;
    const struct dbr_members *members; /* of the cluster; NULL or empty: not known */
    struct {
        uint32_t raft;
        uint32_t sql;
        uint32_t snapshot;
        uint32_t staging;
    } protocols; /* the swarm's indexes */
    struct dbr_rng *rng;
    const int64_t *wall_ms; /* Unix time, which the node keeps current */
    const uint64_t *now_us; /* see dbr_time_us() */
    const struct dbr_access *access;
    const struct dbr_access *cluster_access; /* that of group 0 */
    const struct dbr_logger *logger;         /* may be NULL */
    struct dbr_sql_limits sql_limits;
    uint32_t election_ms;
    uint32_t replace_ms;       /* a voter that is silent so long is replaced */
    uint32_t voters;           /* that this node wants as the leader */
    uint64_t scrub_ms;         /* see scrub.h; 0: only on request */
    uint64_t max_retained_log; /* bytes; 0: by the size of the databases */
};

/* What a member starts its replica with. */
struct dbr_group_replica {
    struct dbr_consensus_config consensus; /* the group sets id, address and times */
    struct dbr_transfer_config transfer;
    const struct dbr_log_state *log_state;
    const struct dbr_staged_list *stages;
    uint32_t staging_chunk; /* pages; 0: default */
    bool has_rows;          /* the databases have applied an entry */
    uint32_t feature_level;
    struct dbr_expiry expiry;
    struct dbr_disk disk;
    struct dbr_unreadable_schemas unreadable;
};

/* `replica` is borrowed for the call. NULL: the group has no log here, and sends all
 * requests to a peer. Errors: EINVAL, EIO, ENOMEM. */
int dbr_group_create(struct dbr_group **out, const struct dbr_group_config *config,
                     const struct dbr_group_replica *replica, dbr_time now);
void dbr_group_destroy(struct dbr_group *group);

/* ---- In: the node ---------------------------------------------------------------- */

/* For the input functions of sql/sql.h. It wakes the group, so do not keep the result. */
struct dbr_sql *dbr_group_sql(struct dbr_group *group);
/* The peer that takes requests while this node is not in the group. NULL: none. The
 * group forgets it when this node is in the group. */
void dbr_group_set_gateway(struct dbr_group *group, const struct dbr_peer_id *peer,
                           bool votes);
/* A client's member for reads that need no leader (sql/route/near.h). NULL: none. */
void dbr_group_set_near(struct dbr_group *group, const struct dbr_peer_id *peer,
                        bool votes);
/* Other members say whether this node has lost its place, which its own log does not
 * show. The next message of a leader ends this state. */
void dbr_group_set_replaced(struct dbr_group *group, bool is_replaced);
/* The log or the databases wait for a resource (base/exhaustion.h); 0: no longer. */
void dbr_group_set_short(struct dbr_group *group, int of, dbr_time now);
/* The table of members has changed. */
void dbr_group_members_changed(struct dbr_group *group, dbr_time now);
/* A whole new access table has replaced `old`. */
void dbr_group_access_replaced(struct dbr_group *group, const struct dbr_access *old);
/* The answer to NEEDS_MEMBERS. Give none while the table may be old. */
void dbr_group_choose_voters(struct dbr_group *group, const struct dbr_members *members,
                             dbr_time now);
/* A replica that a group above 0 should have. */
struct dbr_group_assignment {
    uint64_t number;
    struct dbr_peer_id peer;
    bool is_leaving;  /* it loses its place when all other assignments vote */
    bool should_lead; /* see lead.h */
    bool may_copy;    /* the group is not open, and has no index that it could misread */
};
/* The answer to NEEDS_MEMBERS in a group above 0. The leader makes one step: each
 * assignment becomes a standby, and a voter when it has the log. A server without an
 * assignment is removed. Give none while the list may be old. */
void dbr_group_fill_assignments(struct dbr_group *group,
                                const struct dbr_group_assignment *assignments, size_t n,
                                dbr_time now);
/* Makes `server` the leader; 0: the best voter. After 0, TRANSFERRED follows. */
int dbr_group_transfer(struct dbr_group *group, uint64_t server, dbr_time now);
/* The node stops. True: another voter becomes the leader, and TRANSFERRED follows. */
bool dbr_group_stop(struct dbr_group *group, dbr_time now);
/* The node has failed. The group sends no more requests. */
void dbr_group_halt(struct dbr_group *group);
/* A group above 0 ends, and the node goes on. Its streams are reset, and local requests
 * are DONE with ECANCELED. Poll it for these, and then give it no more input. */
void dbr_group_end(struct dbr_group *group, dbr_time now);

/* ---- In: the network ------------------------------------------------------------- */

/* An event of a stream of the raft, the snapshot or the staging protocol. */
void dbr_group_stream(struct dbr_group *group, const struct dbr_swarm_event *event,
                      dbr_time now);
/* The same for a group above 0. It finds the group of the stream. `find` is for the head
 * of a new stream, and returns NULL for a group that does not run here. */
void dbr_group_route_stream(const struct dbr_group_commons *commons,
                            struct dbr_swarm *swarm, const struct dbr_swarm_event *event,
                            struct dbr_group *(*find)(void *data, uint32_t id),
                            void *data, dbr_time now);
void dbr_group_connected(struct dbr_group *group, const struct dbr_peer_id *peer,
                         dbr_time now);
void dbr_group_disconnected(struct dbr_group *group, const struct dbr_peer_id *peer,
                            dbr_time now);
/* A peer has told its version. */
void dbr_group_identified(struct dbr_group *group, const struct dbr_peer_id *peer);

/* ---- In: jobs that the store has done; the group takes them ---------------------- */

/* All operations before `op` are durable too. */
void dbr_group_log_done(struct dbr_group *group, const struct dbr_log_op *op,
                        dbr_time now);
void dbr_group_log_read_done(struct dbr_group *group, struct dbr_log_read *read,
                             dbr_time now);
void dbr_group_apply_done(struct dbr_group *group, struct dbr_apply_job *job,
                          dbr_time now);
void dbr_group_query_done(struct dbr_group *group, struct dbr_query_job *job,
                          dbr_time now);
void dbr_group_bulk_done(struct dbr_group *group, struct dbr_bulk_job *job, dbr_time now);

/* ---- Out ------------------------------------------------------------------------- */

enum dbr_group_event_type {
    DBR_GROUP_NOTHING, /* never reported */
    /* The receiver owns `job`, and gives it to the store. */
    DBR_GROUP_LOG,        /* struct dbr_log_op */
    DBR_GROUP_LOG_READ,   /* struct dbr_log_read */
    DBR_GROUP_APPLY,      /* struct dbr_apply_job */
    DBR_GROUP_WRITER,     /* the same, for a writer thread */
    DBR_GROUP_CHECKPOINT, /* the same, for the checkpoint thread */
    DBR_GROUP_QUERY,      /* struct dbr_query_job */
    DBR_GROUP_BULK,       /* struct dbr_bulk_job */
    /* `sql` is the event DBR_SQL_DONE or DBR_SQL_REDIRECT. */
    DBR_GROUP_DONE,
    DBR_GROUP_REDIRECT,
    DBR_GROUP_CHANGED,       /* the role, the leader or the term, or a change has ended */
    DBR_GROUP_SERVERS,       /* the group has other servers, or they have other roles */
    DBR_GROUP_FAULTS,        /* dbr_quorum_faults() has changed */
    DBR_GROUP_NEEDS_MEMBERS, /* answer with dbr_group_choose_voters() */
    DBR_GROUP_TRANSFERRED,   /* `status`; 0: another server leads */
    DBR_GROUP_FAILED         /* the group cannot continue: `status`, `detail` */
};

struct dbr_group_event {
    enum dbr_group_event_type type;
    int status;
    void *job;
    const struct dbr_sql_event *sql; /* valid until the next poll */
    const char *detail;
};

/* Sends the requests that wait. All writes among them share one entry. */
void dbr_group_flush(struct dbr_group *group, dbr_time now);
bool dbr_group_poll(struct dbr_group *group, struct dbr_group_event *event, dbr_time now);

/* ---- Time ------------------------------------------------------------------------ */

dbr_time dbr_group_deadline(const struct dbr_group *group);
void dbr_group_expire(struct dbr_group *group, dbr_time now);

#endif

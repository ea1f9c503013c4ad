/* The struct debros_node, and what all parts of the node thread do with it. */
#ifndef DBR_RUNTIME_NODE_H
#define DBR_RUNTIME_NODE_H

#include <stdatomic.h>

#include "core/core.h"
#include "crypto/aead_context.h"
#include "crypto/system.h"
#include "db/build.h"
#include "driver/loop.h"
#include "driver/mailbox.h"
#include "os/thread.h"
#include "runtime/backup/schedule.h"
#include "runtime/cluster_file.h"
#include "runtime/calls/completion.h"
#include "runtime/config.h"
#include "runtime/handle.h"
#include "runtime/health.h"
#include "runtime/known_keys.h"
#include "runtime/workers/local_read.h"
#include "runtime/log_sink.h"
#include "runtime/next_start.h"
#include "runtime/seal/seals.h"
#include "runtime/workers/workers.h"
#include "runtime/storage.h"

enum dbr_node_state {
    DBR_NODE_NEW,
    DBR_NODE_STARTING,
    DBR_NODE_RUNNING,
    DBR_NODE_STOPPING, /* refuses new requests, completes the ones that it has */
    DBR_NODE_STOPPED
};

/* The steps of a node's life as the node thread sees them. */
enum dbr_node_phase {
    DBR_PHASE_JOINING, /* a JOINER is talking to the cluster */
    DBR_PHASE_WAITING, /* waits until the core is ready */
    DBR_PHASE_RUNNING,
    DBR_PHASE_LEAVING, /* waits until the core has stopped */
    DBR_PHASE_CLOSING  /* waits until every socket has sent its data */
};

#define DBR_NODE_MAX_ADDRS 64u
/* The node ends a core that has not reported STOPPED after this time. The core's own
 * limit is three seconds. */
#define DBR_NODE_STOP_MS 3500u

struct debros_node {
    struct dbr_handle handle; /* zeroed: this is a node */
    struct dbr_list link; /* used by fork.c */
    struct dbr_config config;
    struct dbr_completion completion;
    struct dbr_log_sink sink;
    struct dbr_logger logger;
    struct dbr_loop *loop;
    struct dbr_mailbox *mailbox;
    struct dbr_thread thread;
    struct dbr_thread backup_thread;
    bool has_thread;
    bool has_backup_thread;
    struct dbr_mail end; /* the message that debros_node_destroy() sends */
    struct dbr_backup_schedule backup_schedule;
    struct dbr_local_reads local_reads;
    struct dbr_aead_library *aead; /* may be NULL */
    struct dbr_quic *quic;         /* the same; it lives as long as the cores */

    /* Protected by completion.lock. */
    enum dbr_node_state state;
    int failure; /* why the node stopped without being asked to, or 0 */
    debros_detail failure_detail;
    struct dbr_open_transaction *transactions; /* open_transactions.h; by id */
    size_t n_begun;                            /* those of them that the core has had */
    struct dbr_known_keys known_keys;

    /* Written once and then published. */
    char peer_id[DBR_PEER_ID_TEXT_SIZE];
    atomic_bool has_peer_id;
    char *addr_texts[DBR_NODE_MAX_ADDRS];
    atomic_size_t n_addr_texts;
    _Atomic int64_t wall_correction_ms; /* that of the core, for readers */

    /* The rest belongs to the node thread, or to the borrower of its loop. */
    enum dbr_node_phase phase;
    int told_short;  /* the shortage that was last reported to the core */
    dbr_time look_at; /* when open files are counted again */
    bool in_turn;    /* an event of this turn has been reported */
    bool keys_are_old; /* `known_keys` could not be renewed */
    bool ending;     /* the node closes at the end of this turn, or has closed */
    size_t received; /* bytes since the core's effects were last carried out */
    struct dbr_rng rng;
    struct dbr_rng_buffered core_rng; /* each batch of writes needs a seed */
    char agent[DBR_DB_BUILD_MAX + 32]; /* the program's name and version for other
                                          members */
    struct dbr_keypair identity;
    /* Without a key file, debros_node_create() sets `identity` or finds this error. */
    bool has_key_file;
    int identity_status;
    debros_detail identity_detail;
    struct dbr_keypair operator_key;
    struct dbr_cluster_file cluster;
    bool has_kept_ports;  /* peer.info has `addrs` */
    uint64_t members_sum; /* of members.info, as this node has written it; 0: not yet */
    struct dbr_endpoint listening[DBR_CONFIG_MAX_LISTEN]; /* the addresses of its
                                                             sockets */
    size_t n_listening;
    struct dbr_multiaddr addrs[DBR_NODE_MAX_ADDRS]; /* the addresses that it listens on
                                                       now */
    size_t n_addrs;
    dbr_time addrs_look_at;
    size_t n_texts; /* number of addr_texts */
    struct dbr_fs *fs;
    struct dbr_store_config store_config; /* of all its stores */
    struct dbr_log *log;                  /* of group 0; `workers` has the others */
    struct dbr_store *store;
    struct dbr_peer_cache_db peer_cache;
    struct dbr_core *core;
    struct dbr_workers workers;
    struct dbr_gauges gauges;
    struct dbr_next_start next_start;
    struct dbr_seals seals;
    struct dbr_list finished; /* completed calls that will be published next */
    struct dbr_call *start_call;
    struct dbr_call *stop_call;
    dbr_time start_deadline; /* limit for JOINING and WAITING */
    dbr_time stop_deadline;  /* limit for LEAVING */
    uint64_t replay_end;     /* WAITING lasts until this entry is applied (0: none), */
    dbr_time replay_until;   /* but not longer than this; 0: the core is not ready */
    bool joined;             /* the next core will be a MEMBER */
    int end_status;          /* for requests that the end of the node cancels */
    debros_detail end_detail;
    char dial_detail[160]; /* message of the last connection attempt that failed */
};

/* The node that does the work of a node or a handle. It has all rights. */
static inline debros_node *dbr_node_behind(const debros_node *any)
{
    debros_node *member = dbr_handle_of(any)->member;
    return member != NULL ? member : (debros_node *)any;
}

/* Any thread: the places, of which some may be empty. Place 0 is that of group 0. */
static inline size_t dbr_workers_count(const debros_node *owner)
{
    return 1 + atomic_load(&owner->workers.n_others);
}

static inline struct dbr_replica_workers *dbr_workers_at(debros_node *owner, size_t place)
{
    return place == 0 ? &owner->workers.first
                      : &owner->workers.others[place - 1]->workers;
}

/* Any thread: counts a request that is refused before it reaches the core. */
void dbr_node_count_refusal(debros_node *node, const struct dbr_request *request,
                            int status);

/* ---- Node thread only ---- */

/* Begins a turn if this is its first event. Returns the time. */
dbr_time dbr_node_now(debros_node *node);
/* Any thread: the Unix time that SQL and grants use. */
int64_t dbr_node_sql_wall_ms(const debros_node *node);
/* The node closes at the end of this turn, as requested or because of an error. */
void dbr_node_end(debros_node *node);
void dbr_node_fail(debros_node *node, int status, int reason, const char *detail);
/* Copies the keys of the access table to `known_keys`. */
void dbr_node_renew_keys(debros_node *node);
void dbr_node_renew_key(debros_node *node, const struct dbr_peer_id *peer);
/* The resource that writes wait for; 0: none. */
int dbr_node_short_of(debros_node *node);

/* Passes a call to the core. False: the node refuses it; the error is its answer. */
bool dbr_node_submit(debros_node *node, struct dbr_call *call);
/* Makes the reason why the node ends the answer of the call. */
void dbr_node_cut_off(const debros_node *node, struct dbr_call *call);
/* The call has its final answer. The application gets it at the end of the turn. */
void dbr_node_complete(debros_node *node, struct dbr_call *call);
/* Puts an event into the queue of its feed. False: the feed has ended. */
bool dbr_node_tell(debros_node *node, struct dbr_event *event);

#endif

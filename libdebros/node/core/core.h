/* The whole node as one state machine: events in, effects out. No I/O, no clock, no
 * threads.
 *
 * Report events with the functions below, then call dbr_core_poll() until it returns
 * false. Call dbr_core_expire() when `now` has passed dbr_core_deadline(). Report all
 * events of a turn before you poll, so that requests share one log entry, and messages
 * share one write. */
#ifndef DBR_CORE_CORE_H
#define DBR_CORE_CORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "access/pools.h"
#include "base/clock.h"
#include "base/dial_source.h"
#include "base/event.h"
#include "base/logger.h"
#include "base/rng.h"
#include "command/job.h"
#include "consensus/log_op.h"
#include "core/jobs.h"
#include "frame/replicas.h"
#include "frame/request.h"
#include "crypto/keypair.h"
#include "dht/job.h"
#include "discovery/discovery.h"
#include "multi/datagrams.h"
#include "multi/multiaddr.h"
#include "transfer/job.h"

struct dbr_core;
struct dbr_quic;

#define DBR_CLUSTER_ID_SIZE 16

enum dbr_core_mode {
    DBR_CORE_MEMBER, /* a member of the cluster: stores data, can vote */
    DBR_CORE_CLIENT, /* a client: stores no data and does not vote */
    DBR_CORE_JOINER  /* joins a cluster with an invite, reports DBR_CORE_JOINED, and
                        ends */
};

struct dbr_core_config {
    enum dbr_core_mode mode;
    const struct dbr_keypair *identity;     /* borrowed */
    const struct dbr_aead_library *aead;    /* borrowed, may be NULL */
    struct dbr_quic *quic;                  /* borrowed; NULL: a build without QUIC */
    const struct dbr_keypair *operator_key; /* JOINER: the local admin key, which gets
                                               access to the cluster; may be NULL */
    uint8_t cluster_id[DBR_CLUSTER_ID_SIZE]; /* MEMBER. CLIENT: zeroes accept any
                                                cluster */
    bool open;
    const struct dbr_multiaddr *bootstrap; /* copied; each ends in /p2p/ID */
    size_t n_bootstrap;
    size_t n_fallback; /* CLIENT: so many at the end of `bootstrap` are dialed only if the
                          others do not answer at the start */
    const struct dbr_multiaddr *advertise; /* borrowed for create; addresses that others
                                              get instead of the listen addresses */
    size_t n_advertise;
    struct dbr_discovery_limits discovery; /* zeroed: defaults */
    const char *invite;          /* JOINER; CLIENT: an access code, or NULL; copied */
    const char *dht_protocol;    /* borrowed; NULL: DBR_DHT_PROTOCOL */
    bool mdns;                   /* find peers on the local network */
    bool disable_gossipsub;
    uint32_t max_connections;    /* 0: default */
    uint32_t max_per_key;        /* connections of one client or member; 0: half of
                                    max_connections */
    size_t max_memory;           /* swarm's limits.memory; 0: default */
    uint32_t no_leader_ms;       /* of struct dbr_sql_limits; 0: default */
    uint32_t slow_ms;            /* the same */
    /* CLIENT, JOINER; 0: default */
    uint32_t connect_ms;     /* until the first member answers; 30,000 */
    uint32_t attempts;       /* how often one request is sent; 4 */
    uint32_t retry_delay_ms; /* longest pause between two attempts; after this time of
                                silence another member gets the request too; 5,000 */
    uint32_t pool;           /* connections to members; 3 */
    uint32_t max_pending;    /* calls of the application; 0: any number */
    uint32_t election_ms;    /* 0: 1,000 */
    uint32_t replace_ms; /* after this time of silence, another member replaces a voter or
                            standby; 20,000 */
    uint32_t voters;     /* 3, 5 or 7; 0: 3 */
    uint32_t snapshot_threshold; /* 0: default (entries) */
    uint32_t snapshot_trailing;  /* 0: default */
    size_t log_bytes;            /* that the log's entries may have; 0: default */
    size_t snapshot_bytes;       /* 0: default; half of it is kept after a snapshot */
    size_t log_cache_bytes;      /* 0: default; half of it is a follower's window */
    uint64_t max_retained_log;   /* bytes; 0: by the size of the databases */
    uint64_t snapshot_rate;      /* bytes per second for sent snapshots; 0: default */
    uint64_t scrub_ms;           /* for one pass over all pages; 0: none */
    uint32_t snapshot_chunk;     /* bytes in one chunk; 0: default */
    uint32_t staging_chunk;      /* pages in one message; 0: default */
    /* MEMBER: the state of the store; borrowed for create. */
    const struct dbr_log_state *log_state;
    const struct dbr_staged_list *stages; /* that the store has found */
    uint64_t applied;
    uint64_t committed; /* the newest entry that any database holds */
    uint32_t feature_level;   /* feature level of the cluster, from the databases */
    struct dbr_expiry expiry; /* expiry of keys, from the databases */
    struct dbr_disk disk;
    struct dbr_unreadable_schemas unreadable; /* from the databases too */
    /* MEMBER: the folders of groups above 0, by number; borrowed for create. The core
     * opens those that are STARTING, and deletes those that are DELETING. */
    const struct dbr_replica_info *replicas;
    size_t n_replicas;
    uint64_t replicas_made;
    /* from the same folder; borrowed for create */
    const struct dbr_recovery_request *recovery_requests;
    size_t n_recovery_requests;
    const char *data_dir; /* MEMBER: for debros_survey_member; borrowed, may be NULL */
    const char *http_url; /* MEMBER: cluster/members/http_url.h; borrowed; NULL: none */
    const char *name;     /* MEMBER: cluster/members/names.h; the same */
    const char *zone;
    const char *agent; /* the agent string for identify; NULL: this version of
                          libdebros */
    /* The peer cache from the disk. NULL: nothing stores it, so there are no jobs for
     * it. */
    const struct dbr_peer_cache_batch *network;
    const struct dbr_logger *logger; /* borrowed, may be NULL */
    bool bare;                       /* tests: consensus without repairs */
};

/* Whether every node uses this protocol id for something other than Kademlia. */
bool dbr_core_speaks(const char *protocol);
/* `rng` is borrowed until dbr_core_destroy(). `wall_ms`: Unix time. Errors: EINVAL
 * (detail), EIO, ENOMEM. */
int dbr_core_create(struct dbr_core **out, const struct dbr_core_config *config,
                    struct dbr_rng *rng, dbr_time now, int64_t wall_ms,
                    debros_detail *detail);
/* Ends at once, like a crash. Before this, call dbr_core_abort() and poll, so that all
 * requests are returned. Jobs that the executor still has must have come back, or must
 * have been destroyed. */
void dbr_core_destroy(struct dbr_core *core);

/* ---- In: time ---------------------------------------------------------------- */

/* Call it once per turn, before other events. `wall_ms` is the Unix time in milliseconds,
 * which entries contain. */
void dbr_core_wall(struct dbr_core *core, int64_t wall_ms);
/* Tells the next `now` in microseconds, and returns it in milliseconds. Only the metrics
 * need the finer time; without this call they count whole milliseconds. */
dbr_time dbr_core_clock(struct dbr_core *core, uint64_t now_us);
dbr_time dbr_core_deadline(struct dbr_core *core);
void dbr_core_expire(struct dbr_core *core, dbr_time now);

/* ---- In: the network; see swarm/swarm.h for the meaning ------------------------ */

void dbr_core_listening(struct dbr_core *core, const struct dbr_multiaddr *addr,
                        dbr_time now);
void dbr_core_not_listening(struct dbr_core *core, const struct dbr_multiaddr *addr,
                            dbr_time now);
/* A packet of multicast DNS: see swarm/mdns/mdns.h. Ignored without config.mdns. */
void dbr_core_multicast(struct dbr_core *core, debros_bytes packet, bool same_host,
                        dbr_time now);
/* The network interfaces or addresses of the machine have changed: mDNS asks again. */
void dbr_core_network_changed(struct dbr_core *core, dbr_time now);
void dbr_core_accepted(struct dbr_core *core, uint64_t conn,
                       const struct dbr_multiaddr *remote, dbr_time now);
void dbr_core_dialed(struct dbr_core *core, uint64_t conn, dbr_time now);
void dbr_core_dial_failed(struct dbr_core *core, uint64_t conn, int reason,
                          const char *detail, dbr_time now);
void dbr_core_recv(struct dbr_core *core, uint64_t conn, debros_bytes bytes,
                   dbr_time now);
void dbr_core_closed(struct dbr_core *core, uint64_t conn, dbr_time now);
void dbr_core_written(struct dbr_core *core, uint64_t conn, size_t len, dbr_time now);

/* ---- QUIC; see swarm/udp.h for the meaning ------------------------------------- */

void dbr_core_routed(struct dbr_core *core, uint64_t conn, const struct dbr_path *path,
                     bool has_more, dbr_time now);
void dbr_core_datagram(struct dbr_core *core, const struct dbr_datagrams *datagrams,
                       dbr_time now);
void dbr_core_unreachable(struct dbr_core *core, const struct dbr_datagrams *sent,
                          int reason, const char *detail, dbr_time now);
/* These two replace dbr_core_poll() between STOPPED and dbr_core_destroy(). */
dbr_time dbr_core_leave(struct dbr_core *core, dbr_time now);
const struct dbr_datagrams *dbr_core_take_datagrams(struct dbr_core *core, dbr_time now);

/* ---- In: the store ------------------------------------------------------------- */

/* The core owns `job` again. For log operations, the last one completes all operations
 * before it. */
void dbr_core_job_done(struct dbr_core *core, enum dbr_job_kind kind, void *job,
                       dbr_time now);

/* The log or the databases wait for a resource (base/exhaustion.h); 0: they no longer
 * wait. A leader transfers leadership to another voter if there is one, and refuses
 * writes until then. */
void dbr_core_short(struct dbr_core *core, int of, dbr_time now);
/* MEMBER, at the start: the databases that have reached their limit (the core takes
 * ownership). Later, the jobs of the applier report this. */
void dbr_core_full(struct dbr_core *core, struct dbr_full *full);

/* ---- In: the world outside ------------------------------------------------------- */

/* Measurements that the core cannot make itself. */
struct dbr_host {
    const char *folder;        /* the data folder, for people */
    uint64_t loop_lag_us;      /* the maximum of the last minute */
    uint64_t flush_p99_us;     /* log flushes of the last minute; 0: none */
    uint64_t flush_running_us; /* the flush that is running; 0: none */
    uint64_t disk_free;       /* free bytes for the node; UINT64_MAX: unknown */
    uint64_t log_waits_ms;    /* the log waits for a resource; 0: it does not */
    int log_short_of;         /* DEBROS_E* */
    uint64_t apply_waits_ms;  /* the databases cannot be written; 0: they can */
    const char *apply_detail; /* the reason */
    bool lacks_memory_limit;  /* SQLite does not use our allocator */
    bool makes_backups;
    bool has_all_backups;      /* the trouble is another one, such as a deletion */
    uint64_t backup_late_ms;   /* since a backup has failed; 0: the last one succeeded */
    const char *backup_detail; /* the reason */
    uint32_t pending;         /* requests of the application */
    uint32_t max_pending;
    const struct dbr_host_metrics *metrics; /* requests/metrics/metrics.h; can be NULL */
    struct dbr_pool_view pools[DBR_STORE_POOLS];
};

/* The answer to the effect MEASURE. */
void dbr_core_measured(struct dbr_core *core, const struct dbr_host *host, dbr_time now);

/* ---- In: the application -------------------------------------------------------- */

/* Lends `request` to the core; DBR_CORE_DONE returns it. */
void dbr_core_request(struct dbr_core *core, struct dbr_request *request, dbr_time now);
void dbr_core_cancel(struct dbr_core *core, struct dbr_request *request, dbr_time now);
/* The application has closed `feed`. */
void dbr_core_close_feed(struct dbr_core *core, debros_feed feed, dbr_time now);
/* The application has received or dropped this number of events of a feed that can block
 * publishers. */
void dbr_core_drained(struct dbr_core *core, debros_feed feed, size_t events, size_t size,
                      dbr_time now);
/* Stops in an orderly way: refuses new requests, transfers leadership, writes the peer
 * cache, closes connections. STOPPED follows at most 3 seconds after `now`. */
void dbr_core_stop(struct dbr_core *core, dbr_time now);
/* All requests of the core are returned with `status`, by DONE in the next polls. */
void dbr_core_abort(struct dbr_core *core, int status);

/* ---- Out -------------------------------------------------------------------------- */

enum dbr_effect_type {
    DBR_CORE_DIAL,     /* connect a socket to `endpoint` as `conn` */
    DBR_CORE_WRITE,    /* dbr_core_take_output(conn) has bytes for the socket */
    DBR_CORE_CLOSE,    /* flush and close `conn` */
    DBR_CORE_JOB,      /* `job` of a `kind` of jobs.h is for the store; you own it */
    DBR_CORE_DONE,     /* `request` has completed */
    DBR_CORE_EVENT,    /* `event` is for its feed; you own it */
    DBR_CORE_MEASURE,  /* answer with dbr_core_measured() */
    DBR_CORE_SETTINGS, /* the settings of namespaces may have changed: dbr_core_access()
                        */
    DBR_CORE_MEMBERS,  /* the members may have changed: dbr_core_members() */
    DBR_CORE_READY,    /* CLIENT: connected with a member that answers; MEMBER: at once */
    DBR_CORE_JOINED,   /* JOINER: accepted; store `joined` */
    /* the request for `group` is decided: remove it from the folder */
    DBR_CORE_RECOVERED,
    DBR_CORE_STOPPED,  /* after dbr_core_stop() */
    DBR_CORE_FATAL,    /* the node cannot continue: `status`, `detail` */
    DBR_CORE_SEND_TO,  /* send `datagrams` */
    DBR_CORE_MULTICAST /* send `packet` to the multicast DNS groups, or only to this
                          machine (`same_host`) */
};

struct dbr_joined {
    uint8_t cluster_id[DBR_CLUSTER_ID_SIZE];
    const struct dbr_multiaddr *members; /* addresses with /p2p/ID */
    size_t n_members;
};

struct dbr_effect {
    enum dbr_effect_type type;
    uint64_t conn;
    bool by_name; /* DIAL: use dbr_core_dial_name() instead of `endpoint` */
    struct dbr_endpoint endpoint;
    enum dbr_dial_source source; /* DIAL */
    enum dbr_job_kind kind;
    void *job;
    struct dbr_request *request;
    struct dbr_event *event;
    const struct dbr_joined *joined; /* valid until the next call */
    const struct dbr_datagrams *datagrams; /* valid until the next call */
    debros_bytes packet; /* valid until the next call */
    bool same_host;      /* MULTICAST: only for processes of this machine */
    uint32_t group;      /* RECOVERED */
    int status;
    int reason;         /* FATAL: the reason of `status`, DEBROS_REASON_* or 0 */
    const char *detail; /* valid until the next call; never NULL */
};

bool dbr_core_poll(struct dbr_core *core, struct dbr_effect *effect, dbr_time now);
/* Takes an effect that is ready; the caller need not read the clock for it. False: call
 * dbr_core_poll(). */
bool dbr_core_take_effect(struct dbr_core *core, struct dbr_effect *effect);
/* The number of reads and writes, of all callers, that wait for their answer here. */
size_t dbr_core_sql_pending(const struct dbr_core *core);
/* False: the databases in the store are left over from an earlier time as a replica. */
bool dbr_core_has_replica(const struct dbr_core *core);
/* Valid until the next call. */
const struct dbr_access *dbr_core_access(const struct dbr_core *core);
/* The same. */
const struct dbr_members *dbr_core_members(const struct dbr_core *core);
struct dbr_buf dbr_core_take_output(struct dbr_core *core, uint64_t conn);
/* The name to resolve for a DIAL with `by_name`. False: `conn` was closed meanwhile. */
bool dbr_core_dial_name(const struct dbr_core *core, uint64_t conn,
                        struct dbr_name *name);

/* ---- A new cluster ---------------------------------------------------------------- */

/* The log operations that start a cluster: term 1; entry 1, a configuration with this
 * node as the only voter; entry 2, the tables of the cluster with the node, its admin key
 * and the namespace `default`. Appends them to a list of operations that live in
 * `arena`. */
int dbr_core_bootstrap(struct dbr_log_op **ops, struct dbr_arena *arena,
                       const uint8_t cluster_id[DBR_CLUSTER_ID_SIZE],
                       const uint8_t node_key[DBR_PUBLIC_KEY_SIZE],
                       const uint8_t operator_key[DBR_PUBLIC_KEY_SIZE],
                       struct dbr_rng *rng, int64_t wall_ms);
/* The log operations for disaster recovery, if all other voters are lost. They follow
 * after the entries in `state`, which all count as committed. Then this node is the only
 * member, and the cluster has another id. `operator_key` can be NULL. `sure`: see
 * dbr_recovery_send_away(). The caller then lets the log leap to `leap`. */
int dbr_core_recover(struct dbr_log_op **ops, struct dbr_arena *arena,
                     const struct dbr_log_state *state,
                     const uint8_t cluster_id[DBR_CLUSTER_ID_SIZE],
                     const uint8_t node_key[DBR_PUBLIC_KEY_SIZE],
                     const uint8_t *operator_key, const char *sure, uint64_t leap,
                     struct dbr_rng *rng, int64_t wall_ms);

#endif

/* What a node is created with. */
#ifndef DBR_FRAME_CONFIG_H
#define DBR_FRAME_CONFIG_H

#include "base/clock.h"
#include "base/logger.h"
#include "command/job.h"
#include "consensus/log_op.h"
#include "crypto/keypair.h"
#include "dht/job.h"
#include "frame/replicas.h"
#include "multi/multiaddr.h"

struct dbr_quic;

#define DBR_CLUSTER_ID_SIZE 16

enum dbr_core_mode {
    DBR_CORE_MEMBER, /* a member of the cluster: stores data, can vote */
    DBR_CORE_CLIENT, /* a client: stores no data and does not vote */
    DBR_CORE_JOINER  /* joins a cluster with an invite, reports DBR_CORE_JOINED, and
                        ends */
};

struct dbr_discovery_limits {
    uint32_t interval_ms; /* between two checks; default 10,000 */
    uint32_t dials;       /* parallel dials; default 3, as documented for the original */
    uint32_t low_water;   /* connections; default 8 */
    uint32_t high_water;  /* default 64 */
    uint32_t grace_ms;    /* younger connections are not closed; default 20,000 */
    uint32_t mesh;        /* the most hubs (membership/hubs.h); default 64 */
};

struct dbr_core_config {
    enum dbr_core_mode mode;
    const struct dbr_keypair *identity;      /* borrowed */
    const struct dbr_aead_library *aead;     /* borrowed, may be NULL */
    struct dbr_quic *quic;                   /* borrowed; NULL: a build without QUIC */
    const struct dbr_keypair *operator_key;  /* JOINER: the local admin key, which gets
                                               access to the cluster; may be NULL */
    uint8_t cluster_id[DBR_CLUSTER_ID_SIZE]; /* MEMBER. CLIENT: zeroes accept any
                                                cluster */
    bool open;
    const struct dbr_multiaddr *bootstrap; /* copied; each ends in /p2p/ID */
    size_t n_bootstrap;
    /* MEMBER: so many at the start of `bootstrap` are members, as the operator says. */
    size_t n_trusted;
    size_t n_fallback; /* CLIENT: so many at the end of `bootstrap` are dialed only if the
                          others do not answer at the start */
    const struct dbr_multiaddr *advertise; /* borrowed for create; addresses that others
                                              get instead of the listen addresses */
    size_t n_advertise;
    struct dbr_discovery_limits discovery; /* zeroed: defaults */
    const char *invite;       /* JOINER; CLIENT: an access code, or NULL; copied */
    const char *dht_protocol; /* borrowed; NULL: DBR_DHT_PROTOCOL */
    bool mdns;                /* find peers on the local network */
    bool disable_gossipsub;
    uint32_t max_connections; /* 0: default */
    uint32_t max_per_key;     /* connections of one client or member; 0: half of
                                    max_connections */
    size_t max_memory;        /* swarm's limits.memory; 0: default */
    uint32_t no_leader_ms;    /* of struct dbr_sql_limits; 0: default */
    uint32_t slow_ms;         /* the same */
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
    uint32_t read_lease_ms; /* with its clock: see struct dbr_consensus_config */
    dbr_time (*lease_clock)(void *data);
    void *lease_clock_data;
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
    uint64_t committed;       /* the newest entry that any database holds */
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

#endif

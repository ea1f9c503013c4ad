/* The node as its parts see it. Each part has its own struct, behind a pointer. A file
 * that needs the struct includes the header of the part. */
#ifndef DBR_FRAME_FRAME_H
#define DBR_FRAME_FRAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "access/pools.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/ring.h"
#include "base/rng.h"
#include "frame/config.h"
#include "frame/effects.h"
#include "swarm/token_bucket.h"

#define DBR_STOP_MS 3000u /* a stop that is not complete after this time ends at once */

struct dbr_core {
    struct dbr_core_config config;
    struct dbr_peer_id self;
    uint64_t server; /* id in the raft group; stored because it is a hash */
    struct dbr_rng *rng;
    dbr_time started;
    dbr_time now; /* of the last pump */
    uint64_t now_us; /* see dbr_core_clock() */
    int64_t wall_ms;
    int64_t sql_wall_ms; /* the same, corrected by membership/wall_clocks.h */
    struct {
        struct dbr_multiaddr *addrs;
        size_t n;
    } bootstrap;

    /* The machines below. */
    struct dbr_swarm *swarm;
    struct dbr_router *router; /* of SQL requests; not JOINER */
    struct dbr_group *group;   /* group 0; not JOINER */
    struct dbr_groups *groups; /* the others: see groups.h */
    struct dbr_replicas *replicas;

    /* The frame's own. */
    struct dbr_ring effects;
    struct dbr_wakeups *wakeups;
    struct dbr_operations *operations;
    struct dbr_handles *handles;
    struct dbr_ns_sweep *sweep;
    struct dbr_core_stats *stats;
    struct {
        dbr_time at; /* when STOPPED is due if everything is written and sent;
                        else at `by` */
        dbr_time by;
        uint32_t handing_over; /* a bit for each group whose leader changes */
        bool has_messages; /* of pub/sub, which peers may not have received yet */
    } stop;
    bool is_stopping;
    bool is_fatal;
    debros_detail detail; /* of FATAL */
    int short_of;         /* the resource that writes wait for (base/exhaustion.h); 0:
                             none */

    /* membership/ */
    struct dbr_membership *membership;
    struct dbr_access *access; /* MEMBER; else empty */
    struct dbr_tenants *tenants;
    struct dbr_learner *learner;
    struct dbr_advertised_addrs *advertised;
    struct dbr_clients *clients;
    struct dbr_token_bucket joins;
    struct dbr_other_clusters *others;
    struct dbr_health *health;
    struct dbr_wall_clocks *clocks;
    struct dbr_old_image *old_image;

    struct dbr_directory_state *directory;

    /* discovery/ */
    struct dbr_discovery *discovery;
    struct dbr_dht_part *dht;
    struct dbr_offers *offers;
    struct dbr_peer_cache *peer_cache;
    struct dbr_mdns_link *mdns;

    /* messaging/, sessions/, requests/ */
    struct dbr_pubsub_link *pubsub;
    struct dbr_transaction *transactions; /* by id */
    dbr_time heartbeat_at;                /* of those with a lease; 0: none has one */
    struct dbr_watch *watches;            /* by feed */
    struct dbr_pool watch_bytes;          /* in their queues */
    struct dbr_stream_reader *stream_readers; /* by feed; they use that pool too */
    struct dbr_pool stream_reads;             /* that run for handles */
    debros_feed next_stream_reader;           /* it gets the next slot there */
    struct dbr_partition_count *partition_counts; /* by name */
    size_t n_fanned_out;                          /* see fan_out.h */
    struct dbr_result_cursor *cursors; /* by feed */
    struct dbr_lags *lags;             /* NULL until the first request for metrics */
    struct dbr_rpc *rpc;               /* MEMBER */

    /* CLIENT, JOINER */
    struct dbr_client *client;
    struct dbr_contacts *contacts;
    struct dbr_peer_id route; /* the member that serves this node */
    bool is_joined;
};

static inline debros_bytes dbr_core_cluster(const struct dbr_core *core)
{
    return dbr_bytes(core->config.cluster_id, DBR_CLUSTER_ID_SIZE);
}

#endif

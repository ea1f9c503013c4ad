#include "core/parts.h"

#include "base/check.h"
#include "client/client.h"
#include "cluster/group_report.h"
#include "cluster/message.h"
#include "cluster/tables.h"
#include "core/cluster_link.h"
#include "core/group_part.h"
#include "core/handles.h"
#include "core/ns_sweep.h"
#include "core/replica_part.h"
#include "core/sql_answers.h"
#include "dht/dht.h"
#include "dht/link/link.h"
#include "dht/message.h"
#include "directory/directory_part.h"
#include "directory/forwarders.h"
#include "directory/reports.h"
#include "directory/tables_part.h"
#include "discovery/dht_part.h"
#include "discovery/discovery.h"
#include "discovery/mdns_link.h"
#include "discovery/offers.h"
#include "discovery/peer_cache.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/wake.h"
#include "membership/advertised.h"
#include "membership/clients.h"
#include "membership/learner.h"
#include "membership/membership.h"
#include "membership/old_image.h"
#include "membership/other_clusters.h"
#include "membership/tenants.h"
#include "membership/wall_clocks.h"
#include "messaging/gossip_link.h"
#include "messaging/pubsub_link.h"
#include "pubsub/wire/message.h"
#include "recovery/recovery_part.h"
#include "requests/rpc.h"
#include "requests/rpc_frame.h"
#include "sessions/result_cursor.h"
#include "sessions/streams/reader.h"
#include "sessions/tx/transaction.h"
#include "sessions/watch.h"
#include "staging/message.h"
#include "swarm/swarm.h"
#include "transfer/message.h"

#define MESSAGE_MAX       (20u << 20) /* SQL messages: the largest answer and its frame */
#define RAFT_MESSAGE_MAX  (16u << 20) /* entries, or the description of a snapshot */
#define PUBSUB_SEND_QUEUE (4u << 20)
#define SNAPSHOT_SEND_QUEUE ((DBR_TRANSFER_WINDOW_MAX + 4) * DBR_TRANSFER_MESSAGE)
#define STAGING_SEND_QUEUE  (2 * DBR_STAGING_WINDOW * DBR_STAGED_ITEM)

enum {
    MEMBERS = 1u << DBR_CORE_MEMBER,
    CLIENTS = 1u << DBR_CORE_CLIENT,
    JOINERS = 1u << DBR_CORE_JOINER,
    ALL = MEMBERS | CLIENTS | JOINERS
};

/* ---- The parts ------------------------------------------------------------------- */

static bool pump_forwarders(struct dbr_core *core, dbr_time now)
{
    return dbr_forwarders_pump(core, now, dbr_sql_answer_take);
}

/* The directory may create the first replica, which recovery/ must watch at once. */
static void expire_directory(struct dbr_core *core, dbr_time now)
{
    if (dbr_directory_part_deadline(core) <= now) {
        dbr_directory_part_expire(core, now);
        dbr_recovery_watch_replicas(core, now);
    }
}

/* The parts are created and expire from the first to the last, and are destroyed from the
 * last to the first. All of them use the swarm, which core.c and pump.c call themselves.
 */
static const struct dbr_part parts[DBR_PARTS] = {
    [DBR_PART_GROUP] = {.name = "group",
                        .nodes = MEMBERS | CLIENTS,
                        .create = dbr_group_part_create,
                        .destroy = dbr_group_part_destroy,
                        .deadline = dbr_group_part_deadline,
                        .expire = dbr_group_part_expire,
                        .pump = dbr_group_part_pump,
                        .wakes_exactly = true},
    [DBR_PART_REPLICAS] = {.name = "replicas",
                           .nodes = MEMBERS,
                           .create = dbr_replica_part_create,
                           .destroy = dbr_replica_part_destroy,
                           .deadline = dbr_replica_part_deadline,
                           .pump = dbr_replica_part_pump},
    [DBR_PART_DHT] = {.name = "dht",
                      .nodes = MEMBERS,
                      .create = dbr_dht_part_create,
                      .destroy = dbr_dht_part_destroy,
                      .deadline = dbr_dht_part_deadline,
                      .expire = dbr_dht_part_expire,
                      .pump = dbr_dht_part_pump},
    [DBR_PART_PUBSUB] = {.name = "pubsub",
                         .nodes = MEMBERS | CLIENTS,
                         .create = dbr_pubsub_link_create,
                         .destroy = dbr_pubsub_link_destroy,
                         .deadline = dbr_pubsub_link_deadline,
                         .expire = dbr_pubsub_link_expire,
                         .pump = dbr_pubsub_link_pump,
                         .wakes_exactly = true},
    [DBR_PART_GOSSIP] = {.name = "gossip",
                         .nodes = MEMBERS,
                         .create = dbr_gossip_link_create,
                         .destroy = dbr_gossip_link_destroy,
                         .deadline = dbr_gossip_link_deadline,
                         .expire = dbr_gossip_link_expire,
                         .pump = dbr_gossip_link_pump},
    [DBR_PART_PEER_CACHE] = {.name = "peer cache",
                             .nodes = MEMBERS,
                             .deadline = dbr_peer_cache_deadline,
                             .pump = dbr_peer_cache_pump},
    [DBR_PART_MEMBERSHIP] = {.name = "membership",
                             .nodes = MEMBERS,
                             .deadline = dbr_membership_deadline,
                             .expire = dbr_membership_expire},
    [DBR_PART_ADVERTISED] = {.name = "advertised",
                             .nodes = MEMBERS,
                             .deadline = dbr_advertised_deadline,
                             .expire = dbr_advertised_expire},
    [DBR_PART_CLOCKS] = {.name = "clocks",
                         .nodes = MEMBERS,
                         .create = dbr_wall_clocks_create,
                         .deadline = dbr_wall_clocks_deadline,
                         .expire = dbr_wall_clocks_expire,
                         .wakes_exactly = true},
    [DBR_PART_OLD_IMAGE] = {.name = "old image",
                            .nodes = MEMBERS,
                            .create = dbr_old_image_create,
                            .deadline = dbr_old_image_deadline,
                            .expire = dbr_old_image_expire,
                            .wakes_exactly = true},
    [DBR_PART_TENANTS] = {.name = "tenants",
                          .nodes = MEMBERS,
                          .create = dbr_tenants_create,
                          .destroy = dbr_tenants_destroy,
                          .deadline = dbr_tenants_deadline,
                          .expire = dbr_tenants_expire},
    [DBR_PART_HANDLES] = {.name = "handles",
                          .nodes = MEMBERS,
                          .deadline = dbr_handles_deadline,
                          .expire = dbr_handles_expire},
    [DBR_PART_NS_SWEEP] = {.name = "ns sweep",
                           .nodes = MEMBERS,
                           .deadline = dbr_ns_sweep_deadline,
                           .expire = dbr_ns_sweep_expire},
    [DBR_PART_DIRECTORY] = {.name = "directory",
                            .nodes = MEMBERS,
                            .destroy = dbr_directory_part_destroy,
                            .deadline = dbr_directory_part_deadline,
                            .expire = expire_directory},
    [DBR_PART_TABLES] = {.name = "tables",
                         .nodes = MEMBERS,
                         .create = dbr_tables_part_create,
                         .destroy = dbr_tables_part_destroy,
                         .deadline = dbr_tables_part_deadline,
                         .expire = dbr_tables_part_expire},
    [DBR_PART_RECOVERY] = {.name = "recovery",
                           .nodes = MEMBERS,
                           .create = dbr_recovery_create,
                           .destroy = dbr_recovery_destroy,
                           .deadline = dbr_recovery_deadline,
                           .expire = dbr_recovery_expire},
    [DBR_PART_FORWARDERS] = {.name = "forwarders",
                             .nodes = MEMBERS,
                             .create = dbr_forwarders_create,
                             .destroy = dbr_forwarders_destroy,
                             .deadline = dbr_forwarders_deadline,
                             .expire = dbr_forwarders_expire,
                             .pump = pump_forwarders,
                             .wakes_exactly = true},
    [DBR_PART_CLIENTS] = {.name = "clients",
                          .nodes = MEMBERS,
                          .destroy = dbr_clients_finish,
                          .deadline = dbr_clients_deadline,
                          .expire = dbr_clients_expire},
    [DBR_PART_LEARNER] = {.name = "learner",
                          .nodes = MEMBERS,
                          .deadline = dbr_learner_deadline,
                          .expire = dbr_learner_expire},
    [DBR_PART_DISCOVERY] = {.name = "discovery",
                            .nodes = MEMBERS,
                            .deadline = dbr_discovery_deadline,
                            .expire = dbr_discovery_expire},
    [DBR_PART_OFFERS] = {.name = "offers",
                         .nodes = MEMBERS,
                         .deadline = dbr_offers_deadline,
                         .expire = dbr_offers_expire},
    [DBR_PART_OTHER_CLUSTERS] = {.name = "other clusters",
                                 .nodes = MEMBERS,
                                 .deadline = dbr_other_clusters_deadline,
                                 .expire = dbr_other_clusters_expire},
    [DBR_PART_WATCHES] = {.name = "watches",
                          .nodes = MEMBERS | CLIENTS,
                          .destroy = dbr_watches_finish,
                          .deadline = dbr_watches_deadline,
                          .pump = dbr_watches_pump,
                          .wakes_exactly = true},
    [DBR_PART_STREAM_READERS] = {.name = "stream readers",
                                 .nodes = MEMBERS | CLIENTS,
                                 .destroy = dbr_stream_readers_finish,
                                 .deadline = dbr_stream_readers_deadline,
                                 .pump = dbr_stream_readers_pump,
                                 .wakes_exactly = true},
    [DBR_PART_CURSORS] = {.name = "cursors",
                          .nodes = MEMBERS | CLIENTS,
                          .destroy = dbr_result_cursors_finish,
                          .deadline = dbr_result_cursors_deadline,
                          .expire = dbr_result_cursors_expire},
    [DBR_PART_TRANSACTIONS] = {.name = "transactions",
                               .nodes = MEMBERS | CLIENTS,
                               .destroy = dbr_transactions_finish,
                               .deadline = dbr_transactions_deadline,
                               .expire = dbr_transactions_expire,
                               .wakes_exactly = true},
    [DBR_PART_RPC] = {.name = "rpc",
                      .nodes = MEMBERS,
                      .create = dbr_rpc_create,
                      .destroy = dbr_rpc_destroy,
                      .deadline = dbr_rpc_deadline,
                      .expire = dbr_rpc_expire},
    [DBR_PART_CLIENT] = {.name = "client",
                         .nodes = CLIENTS | JOINERS,
                         .destroy = dbr_client_finish,
                         .deadline = dbr_client_deadline,
                         .expire = dbr_client_expire},
    [DBR_PART_MDNS] = {.name = "mdns",
                       .nodes = ALL,
                       .create = dbr_mdns_link_create,
                       .destroy = dbr_mdns_link_destroy,
                       .deadline = dbr_mdns_link_deadline,
                       .expire = dbr_mdns_link_expire},
    [DBR_PART_OPERATIONS] = {.name = "operations",
                             .nodes = ALL,
                             .destroy = dbr_operations_finish,
                             .deadline = dbr_operations_deadline,
                             .expire = dbr_operations_expire},
};

static bool is_among(const struct dbr_core *core, unsigned nodes)
{
    return (nodes & (1U << core->config.mode)) != 0;
}

const struct dbr_part *dbr_part(enum dbr_part_id id)
{
    return &parts[id];
}

int dbr_parts_create(struct dbr_core *core, dbr_time now)
{
    struct dbr_wakeups *wakeups = core->wakeups;
    int err = 0;
    dbr_schedule_init(&wakeups->schedule, wakeups->heap, DBR_COUNT(wakeups->heap));
    wakeups->route_is_old = true;
    for (size_t i = 0; i < DBR_PARTS && err == 0; i++) {
        if (!is_among(core, parts[i].nodes)) {
            continue;
        }
        if (parts[i].deadline != NULL) {
            dbr_schedule_add(&wakeups->schedule, &wakeups->tasks[i],
                             parts[i].pump == NULL);
        }
        if (parts[i].create != NULL) {
            err = parts[i].create(core, now);
        }
    }
    return err;
}

void dbr_parts_destroy(struct dbr_core *core)
{
    for (size_t i = DBR_PARTS; i-- > 0;) {
        if (is_among(core, parts[i].nodes) && parts[i].destroy != NULL) {
            parts[i].destroy(core);
        }
    }
}

/* From DBR_PARTS on, the tasks are those of the groups above 0. */
static size_t index_of(const struct dbr_core *core, const struct dbr_task *task)
{
    return (size_t)(task - core->wakeups->tasks);
}

dbr_time dbr_parts_deadline(struct dbr_core *core)
{
    struct dbr_schedule *schedule = &core->wakeups->schedule;
    struct dbr_task *task = NULL;
    while ((task = dbr_schedule_untimed(schedule)) != NULL) {
        size_t i = index_of(core, task);
        dbr_task_set_deadline(task, i < DBR_PARTS
                                        ? parts[i].deadline(core)
                                        : dbr_group_slot_deadline(core, i - DBR_PARTS));
    }
    return dbr_schedule_deadline(schedule);
}

void dbr_parts_expire(struct dbr_core *core, dbr_time now)
{
    bool is_due[DBR_PARTS] = {false};
    size_t due_slots[DBR_GROUP_SLOTS];
    size_t n_slots = 0;
    const struct dbr_task *task = NULL;
    if (dbr_parts_deadline(core) > now) {
        return;
    }
    while ((task = dbr_schedule_take_due(&core->wakeups->schedule, now)) != NULL) {
        size_t i = index_of(core, task);
        if (i < DBR_PARTS) {
            is_due[i] = true;
        } else {
            due_slots[n_slots++] = i - DBR_PARTS;
        }
    }
    for (size_t i = 0; i < n_slots; i++) {
        dbr_group_slot_expire(core, due_slots[i], now);
    }
    for (size_t i = 0; i < DBR_PARTS; i++) {
        if (is_due[i] && parts[i].expire != NULL) {
            parts[i].expire(core, now);
            if (!parts[i].wakes_exactly) {
                dbr_wake_all(core);
            }
        }
    }
}

void dbr_parts_pump(struct dbr_core *core, dbr_time now)
{
    struct dbr_schedule *schedule = &core->wakeups->schedule;
    for (size_t n = schedule->n_ready; n > 0; n--) {
        size_t i = index_of(core, dbr_schedule_take_ready(schedule));
        if (i >= DBR_PARTS) {
            (void)dbr_group_slot_pump(core, i - DBR_PARTS, now);
        } else if (parts[i].pump(core, now) && !parts[i].wakes_exactly) {
            dbr_wake_all(core);
        }
    }
}

/* ---- The protocols --------------------------------------------------------------- */

#define MESHSUB(minor)                                                                   \
    {                                                                                    \
        .nodes = MEMBERS, .stream = dbr_gossip_link_stream, .wakes_exactly = true,       \
        .protocol = {DBR_PROTOCOL_MESHSUB_ID(minor), DBR_PEER_TENANT,                    \
                     DBR_GOSSIP_RPC_MAX, PUBSUB_SEND_QUEUE, .splits = true}              \
    }

/* A protocol of a group has two rows: for group 0, and for the others. */
#define OF_GROUPS(index, name, max_message, send_queue)                                  \
    [index] = {.nodes = MEMBERS,                                                         \
               .stream = dbr_group_part_stream,                                          \
               .wakes_exactly = true,                                                    \
               .protocol = {name "/1.0.0", DBR_PEER_MEMBER, max_message, send_queue}},   \
    [index##_2] = {                                                                      \
        .nodes = MEMBERS,                                                                \
        .stream = dbr_group_slot_stream,                                                 \
        .wakes_exactly = true,                                                           \
        .protocol = {name "/2.0.0", DBR_PEER_MEMBER, max_message, send_queue}}

static const struct {
    unsigned nodes; /* that speak it */
    /* Gets the events of its streams: DBR_SWARM_STREAM_*. */
    void (*stream)(struct dbr_core *core, const struct dbr_swarm_event *event,
                   dbr_time now);
    bool wakes_exactly; /* false: the node wakes all parts for each of them */
    struct dbr_swarm_protocol protocol;
} protocols[DBR_PROTOCOLS] = {
    OF_GROUPS(DBR_PROTOCOL_RAFT, "/debros/raft", RAFT_MESSAGE_MAX, 2 * RAFT_MESSAGE_MAX),
    [DBR_PROTOCOL_SQL] = {.nodes = MEMBERS | CLIENTS,
                          .stream = dbr_group_part_sql_stream,
                          .wakes_exactly = true,
                          .protocol = {DBR_PROTOCOL_SQL_ID, DBR_PEER_TENANT, MESSAGE_MAX,
                                       2 * MESSAGE_MAX}},
    [DBR_PROTOCOL_CLUSTER] = {.nodes = ALL,
                              .stream = dbr_cluster_link_stream,
                              .protocol = {"/debros/cluster/1.0.0", DBR_PEER_STRANGER,
                                           DBR_CLUSTER_MAX_MESSAGE,
                                           2 * DBR_CLUSTER_MAX_MESSAGE}},
    OF_GROUPS(DBR_PROTOCOL_SNAPSHOT, "/debros/snapshot", DBR_TRANSFER_MESSAGE,
              SNAPSHOT_SEND_QUEUE),
    /* The configuration has its protocol id. */
    [DBR_PROTOCOL_DHT] = {.nodes = MEMBERS,
                          .stream = dbr_dht_part_stream,
                          .protocol = {DBR_DHT_PROTOCOL, DBR_PEER_CLIENT,
                                       DBR_DHT_MESSAGE_MAX, DBR_DHT_SEND_QUEUE}},
    [DBR_PROTOCOL_PUBSUB] = {.nodes = MEMBERS | CLIENTS,
                             .stream = dbr_pubsub_link_stream,
                             .wakes_exactly = true,
                             .protocol = {DBR_PROTOCOL_PUBSUB_ID, DBR_PEER_TENANT,
                                          DBR_PUBSUB_FRAME_MAX, PUBSUB_SEND_QUEUE}},
    [DBR_PROTOCOL_GROUPS] = {.nodes = MEMBERS,
                             .stream = dbr_reports_stream,
                             .wakes_exactly = true,
                             .protocol = {"/debros/groups/1.0.0", DBR_PEER_MEMBER,
                                          DBR_GROUP_REPORT_MAX,
                                          2 * DBR_GROUP_REPORT_MAX}},
    [DBR_PROTOCOL_MESHSUB_1_0] = MESHSUB(0),
    [DBR_PROTOCOL_MESHSUB_1_1] = MESHSUB(1),
    [DBR_PROTOCOL_MESHSUB_1_2] = MESHSUB(2),
    OF_GROUPS(DBR_PROTOCOL_STAGING, "/debros/staging", DBR_STAGING_MESSAGE,
              STAGING_SEND_QUEUE),
    [DBR_PROTOCOL_TABLES] = {.nodes = MEMBERS,
                             .stream = dbr_tables_part_stream,
                             .protocol = {DBR_PROTOCOL_TABLES_ID, DBR_PEER_MEMBER,
                                          DBR_TABLES_MAX, 2 * (size_t)DBR_TABLES_MAX}},
    [DBR_PROTOCOL_CLOCK] = {.nodes = MEMBERS,
                            .stream = dbr_wall_clocks_stream,
                            .wakes_exactly = true,
                            .protocol = {"/debros/clock/1.0.0", DBR_PEER_MEMBER,
                                         DBR_CLOCKS_MESSAGE_MAX,
                                         16 * (size_t)DBR_CLOCKS_MESSAGE_MAX}},
    [DBR_PROTOCOL_STAMP] = {.nodes = MEMBERS,
                            .stream = dbr_old_image_stream,
                            .wakes_exactly = true,
                            .protocol = {"/debros/stamp/1.0.0", DBR_PEER_STRANGER,
                                         DBR_STAMP_MAX, 8 * (size_t)DBR_STAMP_MAX}},
    [DBR_PROTOCOL_RPC] = {.nodes = MEMBERS,
                          .stream = dbr_rpc_stream,
                          .wakes_exactly = true,
                          .protocol = {"/debros/rpc/1.0.0", DBR_PEER_MEMBER,
                                       DBR_RPC_FRAME_MAX, 2 * (size_t)DBR_RPC_FRAME_MAX}},
};

void dbr_parts_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                      dbr_time now)
{
    uint32_t i = event->protocol;
    if (i < DBR_PROTOCOLS && is_among(core, protocols[i].nodes)) {
        if (!protocols[i].wakes_exactly) {
            dbr_wake_all(core);
        }
        protocols[i].stream(core, event, now);
    } else if (event->type != DBR_SWARM_STREAM_CLOSED) {
        dbr_swarm_reset(core->swarm, event->stream, now);
    }
}

const struct dbr_swarm_protocol *dbr_parts_protocol(uint32_t index)
{
    dbr_assert(index < DBR_PROTOCOLS);
    return &protocols[index].protocol;
}

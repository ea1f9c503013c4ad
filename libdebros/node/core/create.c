/* Creates and destroys the parts of a node. Which parts there are depends on the kind of
 * node. */
#include "base/alloc.h"
#include "base/detail.h"
#include "base/event.h"
#include "base/hash.h"
#include "base/ring.h"
#include "client/client.h"
#include "cluster/invite.h"
#include "cluster/members/members.h"
#include "cluster/server_id.h"
#include "core/core.h"
#include "frame/frame.h"
#include "frame/group_table.h"
#include "core/handles.h"
#include "core/jobs.h"
#include "core/ns_sweep.h"
#include "frame/operations.h"
#include "core/parts.h"
#include "frame/replica_list.h"
#include "frame/stats.h"
#include "frame/wake.h"
#include "dht/dht.h"
#include "directory/state.h"
#include "directory/tables_state.h"
#include "discovery/dht_part.h"
#include "discovery/discovery.h"
#include "discovery/mdns_link.h"
#include "discovery/offers.h"
#include "discovery/peer_cache.h"
#include "membership/advertised.h"
#include "membership/clients.h"
#include "membership/connection_shares.h"
#include "health/health.h"
#include "membership/learner.h"
#include "membership/membership.h"
#include "membership/old_image.h"
#include "membership/other_clusters.h"
#include "membership/tenants.h"
#include "membership/wall_clocks.h"
#include "messaging/pubsub_link.h"
#include "swarm/identify/identify.h"
#include "swarm/ping.h"
#include "requests/metrics/lags.h"
#include "requests/partitions/counts.h"
#include "swarm/swarm.h"

#define EFFECTS_MAX            (1u << 20)
/* A client leaves a member that is silent for the sum of these two. */
#define CLIENT_PING_MS         2000
#define CLIENT_PING_TIMEOUT_MS 3000

bool dbr_core_speaks(const char *protocol)
{
    static const char *const others[] = {"/multistream/1.0.0", DBR_IDENTIFY_ID,
                                         DBR_IDENTIFY_PUSH_ID, DBR_PING_ID};
    for (size_t i = 0; i < DBR_COUNT(others); i++) {
        if (strcmp(protocol, others[i]) == 0) {
            return true;
        }
    }
    for (uint32_t i = 0; i < DBR_PROTOCOLS; i++) {
        if (i != DBR_PROTOCOL_DHT && strcmp(protocol, dbr_parts_protocol(i)->id) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- Parts ----------------------------------------------------------------------- */

/* A web server has one or more processes for each processor core, all with the same
 * key. */
static void set_per_key(struct dbr_swarm_limits *limits, uint32_t given)
{
    uint32_t most = given != 0 ? given : limits->connections / 2;
    limits->conns_per_known =
        most > limits->conns_per_peer ? most : limits->conns_per_peer;
}

static int create_swarm(struct dbr_core *core, dbr_time now)
{
    struct dbr_swarm_protocol all[DBR_PROTOCOLS];
    struct dbr_swarm_config config = {
        .identity = core->config.identity,
        .aead = core->config.aead,
        .quic = core->config.quic,
        .agent = core->config.agent,
        .open = core->config.open,
        .relays = core->config.mode == DBR_CORE_MEMBER,
        .protocols = all,
        .n_protocols = DBR_PROTOCOLS,
        .now_us = &core->now_us,
        .tenants = {dbr_connection_shares_judge, core},
        .logger = core->config.logger,
    };
    for (uint32_t i = 0; i < DBR_PROTOCOLS; i++) {
        all[i] = *dbr_parts_protocol(i);
        if (core->config.open && i >= DBR_PROTOCOL_MESHSUB_1_0 &&
            i <= DBR_PROTOCOL_MESHSUB_1_2) {
            all[i].min_class = DBR_PEER_STRANGER;
        }
    }
    all[DBR_PROTOCOL_DHT].id = core->config.dht_protocol;
    all[DBR_PROTOCOL_DHT].min_class =
        core->config.open ? DBR_PEER_STRANGER : DBR_PEER_CLIENT;
    dbr_swarm_limits_default(&config.limits);
    if (core->config.mode == DBR_CORE_CLIENT) {
        config.limits.idle_ping_ms = CLIENT_PING_MS;
        config.limits.ping_timeout_ms = CLIENT_PING_TIMEOUT_MS;
    }
    if (core->config.max_connections != 0) {
        config.limits.connections = core->config.max_connections;
    }
    set_per_key(&config.limits, core->config.max_per_key);
    if (core->config.max_memory != 0) {
        config.limits.memory = core->config.max_memory;
    }
    int err = dbr_swarm_create(&core->swarm, &config, core->rng, now);
    if (err != 0) {
        return err;
    }
    for (uint32_t i = 0; i < DBR_PROTOCOLS; i++) {
        if (i == DBR_PROTOCOL_DHT || i == DBR_PROTOCOL_TABLES || i == DBR_PROTOCOL_RPC ||
            core->config.mode != DBR_CORE_MEMBER) {
            dbr_swarm_offer(core->swarm, i, false); /* no part serves it, or not yet */
        }
    }
    dbr_swarm_offer(core->swarm, DBR_PROTOCOL_GROUPS, false);
    for (size_t i = 0; i < core->config.n_advertise; i++) {
        dbr_swarm_advertise(core->swarm, &core->config.advertise[i]);
    }
    return 0;
}

static int copy_bootstrap(struct dbr_core *core, debros_detail *detail)
{
    const struct dbr_core_config *config = &core->config;
    const struct dbr_invite *invite = &core->client->invite;
    bool is_invited = config->mode == DBR_CORE_JOINER || config->n_bootstrap == 0;
    size_t n = is_invited ? invite->n_members : config->n_bootstrap;
    const struct dbr_multiaddr *from = is_invited ? invite->members : config->bootstrap;
    core->bootstrap.addrs = dbr_calloc(n + 1, sizeof(*core->bootstrap.addrs));
    if (core->bootstrap.addrs == NULL) {
        return DEBROS_ENOMEM;
    }
    for (size_t i = 0; i < n; i++) {
        struct dbr_peer_id peer;
        if (!dbr_multiaddr_peer(&from[i], &peer)) {
            char text[DBR_MULTIADDR_TEXT_SIZE];
            return dbr_detail_set(detail, DEBROS_EINVAL,
                                  "bootstrap address %s must end in /p2p/PEER-ID",
                                  dbr_multiaddr_text(&from[i], text));
        }
        core->bootstrap.addrs[i] = from[i];
    }
    core->bootstrap.n = n;
    return 0;
}

/* ---- Memory ---------------------------------------------------------------------- */

/* The node and its parts are one block of memory, for every kind of node. */
struct node {
    struct dbr_core core; /* the first member, so its address is that of the block */
    struct dbr_wakeups wakeups;
    struct dbr_groups groups;
    struct dbr_replicas replicas;
    struct dbr_operations operations;
    struct dbr_handles handles;
    struct dbr_core_stats stats;
    struct dbr_mdns_link mdns;
    struct dbr_learner learner;
    struct dbr_access access;
    struct dbr_tenants tenants;
    struct dbr_ns_sweep sweep;
    struct dbr_wall_clocks clocks;
    struct dbr_old_image old_image;
    struct dbr_membership membership;
    struct dbr_advertised_addrs advertised;
    struct dbr_discovery discovery;
    struct dbr_clients clients;
    struct dbr_dht_part dht;
    struct dbr_offers offers;
    struct dbr_other_clusters others;
    struct dbr_peer_cache peer_cache;
    struct dbr_health health;
    struct dbr_directory_state directory;
    struct dbr_tables_state tables;
    struct dbr_pubsub_link pubsub;
    struct dbr_client client;
    struct dbr_contacts contacts;
};

static struct dbr_core *allocate(void)
{
    struct node *node = dbr_calloc(1, sizeof(*node));
    if (node == NULL) {
        return NULL;
    }
    struct dbr_core *core = &node->core;
    core->wakeups = &node->wakeups;
    core->groups = &node->groups;
    core->replicas = &node->replicas;
    core->operations = &node->operations;
    core->stats = &node->stats;
    dbr_calls_init(&core->operations->calls);
    core->handles = &node->handles;
    dbr_list_init(&core->handles->held);
    core->mdns = &node->mdns;
    core->learner = &node->learner;
    core->access = &node->access;
    core->tenants = &node->tenants;
    core->sweep = &node->sweep;
    core->clocks = &node->clocks;
    core->old_image = &node->old_image;
    core->membership = &node->membership;
    core->advertised = &node->advertised;
    core->discovery = &node->discovery;
    core->clients = &node->clients;
    core->dht = &node->dht;
    core->offers = &node->offers;
    core->others = &node->others;
    core->peer_cache = &node->peer_cache;
    core->health = &node->health;
    core->directory = &node->directory;
    core->directory->tables = &node->tables;
    core->pubsub = &node->pubsub;
    core->client = &node->client;
    core->contacts = &node->contacts;
    core->membership->directory = &node->directory.table;
    core->membership->listener = &dbr_pubsub_link_listener;
    return core;
}

/* ---- The whole ------------------------------------------------------------------- */

static void defaults(struct dbr_core_config *config)
{
    config->agent = config->agent != NULL ? config->agent : "debros/" DEBROS_VERSION;
    config->http_url = config->http_url != NULL ? config->http_url : "";
    config->name = config->name != NULL ? config->name : "";
    config->zone = config->zone != NULL ? config->zone : "";
    config->dht_protocol =
        config->dht_protocol != NULL ? config->dht_protocol : DBR_DHT_PROTOCOL;
    config->connect_ms = config->connect_ms != 0 ? config->connect_ms : 30000;
    config->attempts = config->attempts != 0 ? config->attempts : 4;
    config->retry_delay_ms = config->retry_delay_ms != 0 ? config->retry_delay_ms : 5000;
    config->replace_ms = config->replace_ms != 0 ? config->replace_ms : 20000;
    config->voters = config->voters != 0 ? config->voters : DBR_VOTERS_DEFAULT;
    config->pool = config->pool != 0 ? config->pool : 3;
    config->election_ms = config->election_ms != 0 ? config->election_ms : 1000;
}

static int take_invite(struct dbr_core *core, debros_detail *detail)
{
    struct dbr_client *client = core->client;
    int err = dbr_invite_decode(&client->invite, core->config.invite, detail);
    client->has_code = client->invite.rights != 0;
    if (err == 0 && client->has_code && core->config.mode != DBR_CORE_CLIENT) {
        return dbr_detail_set(detail, DEBROS_EACCES,
                              "this is an access code for a client: a node needs a join "
                              "token (debros invite)");
    }
    return err;
}

static int create_parts(struct dbr_core *core, dbr_time now, debros_detail *detail)
{
    int err = 0;
    const struct dbr_log_state *log = core->config.log_state;
    if (core->config.committed > 0 && log->n_entries == 0 && log->snapshot_index == 0) {
        return dbr_detail_set(detail, DEBROS_EIO,
                              "log/ is missing or empty, and db/ has data: this member "
                              "has lost its votes; restore it from the others (a new "
                              "folder, then join)");
    }
    if (core->config.invite != NULL) {
        err = take_invite(core, detail);
    }
    if (err == 0) {
        err = copy_bootstrap(core, detail);
    }
    if (err == 0) {
        err = create_swarm(core, now);
    }
    return err != 0 ? err : dbr_parts_create(core, now);
}

int dbr_core_create(struct dbr_core **out, const struct dbr_core_config *config,
                    struct dbr_rng *rng, dbr_time now, int64_t wall_ms,
                    debros_detail *detail)
{
    struct dbr_core *core = allocate();
    if (core == NULL) {
        return DEBROS_ENOMEM;
    }
    core->config = *config;
    defaults(&core->config);
    core->rng = rng;
    core->started = core->now = now;
    dbr_health_limits_default(&core->health->limits);
    core->wall_ms = core->sql_wall_ms = wall_ms;
    core->membership->look_at = core->advertised->announce_at = DBR_TIME_NEVER;
    core->offers->register_at = core->others->ask_at = DBR_TIME_NEVER;
    core->stop.at = core->operations->due_at = core->clients->tell_at = DBR_TIME_NEVER;
    dbr_ring_init(&core->effects, sizeof(struct dbr_effect), EFFECTS_MAX);
    dbr_peer_id_from_key(&core->self, config->identity->public_key);
    core->server = dbr_server_id(&core->self);
    int err = create_parts(core, now, detail);
    if (err != 0 && detail != NULL && detail->text[0] == '\0') {
        (void)dbr_detail_set(detail, err, "the node cannot start: %s",
                             debros_strerror(err));
    }
    if (err != 0) {
        dbr_core_destroy(core);
        return err;
    }
    core->config.log_state = NULL;
    core->config.advertise = NULL;
    core->config.network = NULL;
    dbr_swarm_wall(core->swarm, wall_ms);
    if (config->mode == DBR_CORE_MEMBER) {
        dbr_peer_cache_start(core, config->network, now);
        dbr_membership_start(core, now);
        dbr_offers_start(core, now);
    } else {
        dbr_client_start(core, now);
    }
    *out = core;
    return 0;
}

void dbr_core_destroy(struct dbr_core *core)
{
    if (core == NULL) {
        return;
    }
    dbr_parts_destroy(core);
    dbr_partition_counts_finish(core);
    dbr_lags_finish(core);
    dbr_swarm_destroy(core->swarm);
    dbr_members_finish(&core->membership->members);
    struct dbr_effect effect;
    while (dbr_ring_pop(&core->effects, &effect)) {
        if (effect.type == DBR_CORE_JOB) {
            dbr_job_destroy(effect.kind, effect.job);
        } else if (effect.type == DBR_CORE_EVENT) {
            dbr_event_destroy(effect.event);
        }
    }
    dbr_ring_finish(&core->effects);
    dbr_free(core->bootstrap.addrs);
    dbr_free(core);
}

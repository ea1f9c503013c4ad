/* The members of the cluster, as its tables list them, and what follows for each peer:
 * its permissions, its addresses, and whether a connection is kept. */
#include "membership/membership.h"

#include "base/failpoint.h"
#include "cluster/members/members.h"
#include "cluster/server_id.h"
#include "command/types.h"
#include "consensus/consensus.h"
#include "dht/link/link.h"
#include "discovery/dht_part.h"
#include "discovery/discovery.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/advertised.h"
#include "membership/clients.h"
#include "membership/event_log.h"
#include "membership/group_peers.h"
#include "membership/group_view.h"
#include "membership/hubs.h"
#include "membership/learner.h"
#include "membership/old_image.h"
#include "membership/other_clusters.h"
#include "membership/tenants.h"
#include "sql/router.h"
#include "swarm/swarm.h"

#define RETRY_MS   500   /* wait after the table could not be read */
#define REFRESH_MS 5000  /* interval for a member without a replica, */
#define FIRST_MS   3000  /* after its start it waits at most so long, */
#define SPREAD_MS  3     /* plus so long for each peer that it knows, */
#define TOLD_MS    60000 /* or this interval, while a voter reports changes */

/* The servers of the Raft group are members and are needed, whatever the table says. A
 * node that has lost the table, or has not received it yet, gets it from them. */
static void keep_servers(struct dbr_core *core, const struct dbr_consensus_status *status,
                         dbr_time now)
{
    for (size_t i = 0; i < status->n_servers; i++) {
        struct dbr_peer_id peer;
        const char *address = status->servers[i].address;
        if (dbr_peer_id_parse(&peer, address, strlen(address)) == 0 &&
            !dbr_peer_id_equal(&peer, &core->self)) {
            dbr_swarm_set_class(core->swarm, &peer, DBR_PEER_MEMBER, now);
            dbr_swarm_keep(core->swarm, &peer, true, now);
        }
    }
}

/* Whether the i-th bootstrap address belongs to this peer. */
static bool is_bootstrap_of(const struct dbr_core *core, size_t i,
                            const struct dbr_peer_id *peer)
{
    struct dbr_peer_id named;
    return dbr_multiaddr_peer(&core->bootstrap.addrs[i], &named) &&
           dbr_peer_id_equal(&named, peer);
}

/* Sets the addresses of a peer: from the table (`member`, which may be NULL) and from the
 * configuration. */
static void give_addrs(struct dbr_core *core, const struct dbr_peer_id *peer,
                       const struct dbr_member *member, dbr_time now)
{
    struct dbr_multiaddr addrs[2 * DBR_MEMBER_ADDRS];
    size_t n = member != NULL ? member->n_addrs : 0;
    if (n > 0) {
        memcpy(addrs, member->addrs, n * sizeof(addrs[0]));
    }
    for (size_t i = 0; i < core->bootstrap.n && n < DBR_COUNT(addrs); i++) {
        if (is_bootstrap_of(core, i, peer)) {
            addrs[n++] = core->bootstrap.addrs[i];
        }
    }
    dbr_swarm_give_addrs(core->swarm, peer, addrs, n, now);
}

static bool is_bootstrap(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    for (size_t i = 0; i < core->bootstrap.n; i++) {
        if (is_bootstrap_of(core, i, peer)) {
            return true;
        }
    }
    return false;
}

/* Members outside the Raft group ask others, and many may start at the same time. */
static uint32_t first_delay(const struct dbr_core *core)
{
    size_t spread = SPREAD_MS * dbr_swarm_known_count(core->swarm) + 1;
    spread = spread < FIRST_MS ? spread : FIRST_MS;
    return dbr_group_is_in_group(core->group)
               ? 0
               : (uint32_t)dbr_rng_below(core->rng, spread);
}

/* Until the table is known, the configured bootstrap peers count as members. */
void dbr_membership_start(struct dbr_core *core, dbr_time now)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    keep_servers(core, &status, now);
    for (size_t i = 0; i < core->bootstrap.n; i++) {
        struct dbr_peer_id peer;
        dbr_multiaddr_peer(&core->bootstrap.addrs[i], &peer);
        if (dbr_peer_id_equal(&peer, &core->self)) {
            continue;
        }
        dbr_swarm_set_class(core->swarm, &peer, DBR_PEER_MEMBER, now);
        give_addrs(core, &peer, NULL, now);
        dbr_swarm_keep(core->swarm, &peer, true, now);
    }
    dbr_discovery_start(core, now);
    core->learner->ask_at = now;
    core->membership->start_index = status.last_index;
    core->membership->look_at = dbr_time_add(now, first_delay(core));
    struct dbr_effect effect = {.type = DBR_CORE_READY};
    dbr_core_effect(core, &effect);
}

void dbr_membership_changed(struct dbr_core *core, dbr_time now)
{
    core->membership->look_at = now;
}

static bool has_tables(const struct dbr_core *core)
{
    return dbr_group_is_in_group(core->group) && !dbr_group_lacks_system(core->group);
}

static void look(struct dbr_core *core, dbr_time now)
{
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_MEMBERS, DBR_TIME_NEVER);
    bool is_local = has_tables(core);
    core->membership->reads_replica = is_local;
    /* A replica gets each later access table from its applier. */
    core->membership->reads_access = !is_local || !core->access->is_current;
    struct dbr_sql_read read = {.ns = DBR_SQL_SYSTEM_NAMESPACE,
                                .statement.sql = core->membership->reads_access
                                                     ? dbr_members_access_query
                                                     : dbr_members_query,
                                .level = is_local ? DEBROS_NONE : DEBROS_LINEARIZABLE};
    int err = op == NULL
                  ? DEBROS_ENOMEM
                  : dbr_router_query(core->router, op->token, &read, true,
                                     dbr_time_add(now, DBR_INTERNAL_TIMEOUT_MS), now);
    core->membership->is_looking = err == 0;
    core->membership->look_at = err == 0 ? DBR_TIME_NEVER : dbr_time_add(now, RETRY_MS);
    if (err != 0) {
        dbr_operation_destroy(core, op);
    }
}

static void welcome(struct dbr_core *core, const struct dbr_member *member, dbr_time now)
{
    if (!dbr_peer_id_equal(&member->peer, &core->self)) {
        dbr_swarm_set_class(core->swarm, &member->peer,
                            member->is_client ? DBR_PEER_CLIENT : DBR_PEER_MEMBER, now);
        give_addrs(core, &member->peer, member, now);
    }
}

/* A hub keeps connections to all other hubs. Every member keeps those to group 0 and to
 * the bootstrap peers. group_peers.h has the other groups, and discovery.h the rest. */
static bool is_kept(const struct dbr_core *core,
                    const struct dbr_consensus_status *status,
                    const struct dbr_member *member, bool are_hubs)
{
    return !member->is_client &&
           (are_hubs || dbr_group_find(status, dbr_server_id(&member->peer)) != NULL ||
            dbr_group_knows_voter(core, &member->peer) ||
            is_bootstrap(core, &member->peer));
}

/* In an open network a bootstrap peer need not belong to the cluster. */
static void dismiss(struct dbr_core *core, const struct dbr_peer_id *peer, dbr_time now)
{
    if (dbr_members_find(&core->membership->members, peer) != NULL) {
        return;
    }
    if (!core->config.open || !is_bootstrap(core, peer)) {
        dbr_swarm_keep(core->swarm, peer, false, now);
        dbr_swarm_give_addrs(core->swarm, peer, NULL, 0, now);
    }
    dbr_swarm_set_class(core->swarm, peer, DBR_PEER_STRANGER, now);
}

/* Whether the peer was a member and is now neither in the table nor in the Raft group. */
static bool find_removed(const struct dbr_core *core,
                         const struct dbr_consensus_status *status,
                         const struct dbr_group_peers *group_peers,
                         struct dbr_peer_id *peer)
{
    struct dbr_peer_info info;
    for (size_t i = 0; dbr_swarm_peer_at(core->swarm, i, &info); i++) {
        if (info.cls == DBR_PEER_MEMBER &&
            dbr_members_find(&core->membership->members, &info.id) == NULL &&
            dbr_group_find(status, dbr_server_id(&info.id)) == NULL &&
            !dbr_group_peers_has(group_peers, &info.id)) {
            *peer = info.id;
            return true;
        }
    }
    return false;
}

static void expel_removed(struct dbr_core *core,
                          const struct dbr_consensus_status *status,
                          const struct dbr_group_peers *group_peers, dbr_time now)
{
    struct dbr_peer_id peer;
    while (core->membership->is_known && find_removed(core, status, group_peers, &peer)) {
        dismiss(core, &peer, now);
        dbr_swarm_disconnect(core->swarm, &peer, now);
    }
}

void dbr_membership_keep(struct dbr_core *core, dbr_time now)
{
    struct dbr_consensus_status status;
    struct dbr_group_peers group_peers;
    dbr_group_raft_status(core->group, &status);
    dbr_removed_voters_look(core, NULL);
    dbr_old_image_look(core, now);
    dbr_group_peers_list(&group_peers, core);
    size_t n_hubs = dbr_hubs_is_leaf(core, &core->self) ? 0 : dbr_hubs_count(core);
    keep_servers(core, &status, now);
    for (size_t i = 0; i < core->membership->members.n; i++) {
        const struct dbr_member *member = &core->membership->members.items[i];
        dbr_swarm_keep(core->swarm, &member->peer,
                       is_kept(core, &status, member, i < n_hubs) ||
                           dbr_group_peers_has(&group_peers, &member->peer),
                       now);
    }
    dbr_group_peers_keep(core, &group_peers, now);
    expel_removed(core, &status, &group_peers, now);
    dbr_discovery_soon(core, now);
}

static void take_members(struct dbr_core *core, const debros_result *rows, uint64_t index,
                         dbr_time now)
{
    DBR_FAILPOINT("core.membership.take_members");
    struct dbr_members old = core->membership->members;
    core->membership->members = (struct dbr_members){0};
    if (dbr_members_take(&core->membership->members, rows) != 0) {
        dbr_log(core->config.logger, DEBROS_LOG_ERROR, "core",
                "the table of members is not valid: the node uses the last valid one");
        core->membership->members = old;
        return;
    }
    /* A cluster that was restored from older copies has an older table. */
    dbr_removed_voters_look(core, index >= core->membership->index ? &old : NULL);
    if (index >= core->membership->index) {
        dbr_introductions_note_removals(core, &old);
    }
    core->membership->index = index;
    dbr_event_log_members(core, &old);
    for (size_t i = 0; i < core->membership->members.n; i++) {
        welcome(core, &core->membership->members.items[i], now);
    }
    struct dbr_group_peers group_peers;
    dbr_group_peers_list(&group_peers, core);
    for (size_t i = 0; i < old.n; i++) {
        const struct dbr_peer_id *peer = &old.items[i].peer;
        if (old.items[i].is_client) {
            dbr_tenants_classify(core, peer, now); /* it can have roles left */
        } else if (!dbr_group_peers_has(&group_peers, peer)) {
            dismiss(core, peer, now);
        }
    }
    for (size_t i = 0; !core->membership->is_known && i < core->bootstrap.n; i++) {
        struct dbr_peer_id peer;
        dbr_multiaddr_peer(&core->bootstrap.addrs[i], &peer);
        if (!dbr_group_peers_has(&group_peers, &peer)) {
            dismiss(core, &peer, now);
        }
    }
    dbr_membership_keep(core, now);
    for (size_t i = 0; i < core->membership->members.n; i++) {
        dbr_dht_link_identified(core->dht->link, &core->membership->members.items[i].peer,
                                now);
    }
    dbr_members_finish(&old);
    if (!core->membership->is_known) {
        dbr_other_clusters_start(core, now);
    }
    bool is_first = !core->membership->is_known;
    core->membership->is_known = true;
    core->membership->listener->members_changed(core, now);
    if (is_first) { /* it may lack a peer that was introduced */
        dbr_membership_keep(core, now);
    }
    dbr_clients_members_changed(core, now);
    dbr_clients_changed(core, now);
    core->advertised->announce_at = dbr_time_min(core->advertised->announce_at, now);
    dbr_group_members_changed(core->group, now);
    dbr_core_effect(core, &(struct dbr_effect){.type = DBR_CORE_MEMBERS});
}

void dbr_membership_take(struct dbr_core *core, const debros_result *rows, uint64_t index,
                         dbr_time now)
{
    dbr_tenants_take(core, dbr_access_create(rows, index), index, now);
    take_members(core, rows, index, now);
}

/* A new replica replays tables that are older than the one that it has fetched. They lack
 * valid keys, and have removed ones. So a table must be of this entry, or a later one. */
static uint64_t least_index(const struct dbr_membership *m)
{
    return m->reads_replica && m->index > m->fed_index ? m->index : m->fed_index;
}

/* That entry may have no command. Then no database of this member has its index. */
static bool is_new_enough(const struct dbr_core *core, uint64_t index, uint64_t least)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    bool has_all = status.given_index >= least && index >= status.last_command;
    return index >= least || (core->membership->reads_replica && has_all);
}

void dbr_membership_loaded(struct dbr_core *core, const struct dbr_sql_reply *reply,
                           dbr_time now)
{
    bool changed_meanwhile = core->membership->look_at != DBR_TIME_NEVER;
    uint64_t least = least_index(core->membership);
    core->membership->is_looking = false;
    if (reply == NULL || reply->status != 0 || reply->n_results != 1 ||
        !is_new_enough(core, reply->index, least)) {
        core->membership->look_at =
            dbr_time_min(core->membership->look_at, dbr_time_add(now, RETRY_MS));
        return;
    }
    uint64_t index = reply->index > least ? reply->index : least;
    if (core->membership->reads_access) {
        dbr_membership_take(core, reply->results, index, now);
    } else {
        take_members(core, reply->results, index, now);
    }
    if (!changed_meanwhile && !core->access->is_current) {
        core->membership->look_at = dbr_time_add(now, RETRY_MS);
    } else if (!changed_meanwhile && core->membership->reads_access && has_tables(core)) {
        core->membership->look_at = now; /* that query lacks the leaders' zone */
    } else if (!changed_meanwhile && !dbr_group_has_replica(core->group)) {
        bool is_told = core->learner->ask_at == DBR_TIME_NEVER;
        core->membership->look_at = dbr_time_add(now, is_told ? TOLD_MS : REFRESH_MS);
    }
}

/* ---- Time ------------------------------------------------------------------------ */

dbr_time dbr_membership_deadline(const struct dbr_core *core)
{
    const struct dbr_membership *membership = core->membership;
    return membership->is_looking || membership->is_fed ? DBR_TIME_NEVER
                                                        : membership->look_at;
}

void dbr_membership_expire(struct dbr_core *core, dbr_time now)
{
    if (dbr_membership_deadline(core) <= now) {
        look(core, now);
    }
}

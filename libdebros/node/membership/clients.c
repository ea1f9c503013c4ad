/* The peers that have sent HELLO to this member. Each is told who belongs to the cluster
 * and who the leader is, and told again after changes. */
#include "membership/clients.h"

#include "base/alloc.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "cluster/members/members.h"
#include "cluster/message.h"
#include "cluster/server_id.h"
#include "command/types.h"
#include "consensus/consensus.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/protocols.h"
#include "frame/services.h"
#include "group/group.h"
#include "group/quorum.h"
#include "group/status.h"
#include "membership/group_view.h"
#include "membership/learner.h"
#include "membership/membership.h"
#include "sql/router.h"
#include "swarm/swarm.h"

#define TELL_MS 50 /* changes within this time are sent together */

/* The services of a member, as far as it has announced them to this node. */
static size_t list_services(const struct dbr_core *core, const struct dbr_peer_id *peer,
                            const char *names[DBR_SERVICES])
{
    enum dbr_service services[DBR_SERVICES];
    struct dbr_peer_info info;
    size_t n = 0;
    if (dbr_peer_id_equal(peer, &core->self)) {
        const char *protocols[DBR_PROTOCOLS];
        size_t n_protocols = dbr_swarm_offered(core->swarm, protocols);
        n = dbr_services_of(core, protocols, n_protocols, services);
    } else if (dbr_swarm_peer_info(core->swarm, peer, &info)) {
        n = dbr_services_of(core, info.protocols, info.n_protocols, services);
    }
    for (size_t i = 0; i < n; i++) {
        names[i] = dbr_service_name(services[i]);
    }
    return n;
}

static bool votes_here(const struct dbr_core *core,
                       const struct dbr_consensus_status *status,
                       const struct dbr_peer_id *peer)
{
    const struct dbr_server *server = dbr_group_find(status, dbr_server_id(peer));
    return (server != NULL && server->role == DBR_SERVER_VOTER) ||
           dbr_group_knows_voter(core, peer);
}

/* The voters first, then the others, as far as there is room. Members have the table, so
 * they need only the voters. */
static size_t list_members(const struct dbr_core *core,
                           const struct dbr_consensus_status *status,
                           enum dbr_peer_class cls,
                           struct dbr_listed_member out[DBR_CLUSTER_MAX_LISTED],
                           const char *names[][DBR_SERVICES])
{
    size_t n = 0;
    for (int votes = 1; votes >= (cls == DBR_PEER_MEMBER ? 1 : 0); votes--) {
        for (size_t i = 0; i < core->membership->members.n && n < DBR_CLUSTER_MAX_LISTED;
             i++) {
            const struct dbr_member *member = &core->membership->members.items[i];
            if (!member->is_client &&
                votes_here(core, status, &member->peer) == (votes == 1)) {
                out[n] = (struct dbr_listed_member){
                    .peer = member->peer,
                    .votes = votes == 1,
                    .addrs = member->addrs,
                    .n_addrs = member->n_addrs,
                    .services = names[n],
                    .n_services = list_services(core, &member->peer, names[n])};
                n++;
            }
        }
    }
    return n;
}

static const uint32_t on_the_wire[] = {
    [DBR_PEER_TENANT] = 1, [DBR_PEER_CLIENT] = 1, [DBR_PEER_MEMBER] = 2};

/* Whether it passes on the leader that another member has named. Members must not confirm
 * a lost leader to each other. One of the group would hear the leader of its own term. */
static bool trusts_named_leader(const struct dbr_core *core,
                                const struct dbr_consensus_status *status)
{
    return dbr_swarm_is_connected(core->swarm, &core->learner->leader) &&
           (!dbr_group_is_in_group(core->group) || core->learner->term > status->term);
}

static void answer_hello(struct dbr_core *core, uint64_t stream, uint64_t id,
                         enum dbr_peer_class cls, dbr_time now)
{
    struct dbr_listed_member listed[DBR_CLUSTER_MAX_LISTED];
    const char *names[DBR_CLUSTER_MAX_LISTED][DBR_SERVICES];
    struct dbr_consensus_status status;
    struct dbr_cluster_frame reply = {.id = id,
                                      .kind = DBR_CLUSTER_HELLO_REPLY,
                                      .cluster_id = dbr_core_cluster(core),
                                      .cls = on_the_wire[cls],
                                      .listed = listed};
    dbr_group_raft_status(core->group, &status);
    if (dbr_group_is_unlisted(core)) {
        /* It can do nothing for a client. But a member may know nobody else. */
        cls = cls == DBR_PEER_MEMBER ? cls : DBR_PEER_STRANGER;
        reply.cls = on_the_wire[DBR_PEER_STRANGER];
        reply.is_removed = true;
    }
    if (cls == DBR_PEER_MEMBER) {
        reply.members_index = core->membership->index;
        reply.faults = dbr_quorum_last_faults(core->group);
    }
    if (cls != DBR_PEER_STRANGER) {
        const char *leader = status.leader_address;
        reply.n_listed = list_members(core, &status, cls, listed, names);
        reply.term = status.term;
        reply.seen = core->access->index;
        if (dbr_peer_id_parse(&reply.leader, leader, strlen(leader)) != 0) {
            if (trusts_named_leader(core, &status)) {
                reply.leader = core->learner->leader;
            }
            if (core->learner->term > status.term || dbr_group_is_replaced(core->group)) {
                reply.term = core->learner->term;
            }
        }
    } else if (status.leader_address[0] == '\0' &&
               !dbr_swarm_is_connected(core->swarm, &core->learner->leader)) {
        reply.unsure_index = core->membership->index;
    }
    dbr_cluster_frame_send(core->swarm, stream, &reply, now);
}

/* ---- Who is told ----------------------------------------------------------------- */

static void welcome(struct dbr_core *core, const struct dbr_swarm_event *event)
{
    struct dbr_client_conn *client;
    HASH_FIND(hh, core->clients->table, &event->stream, sizeof(event->stream), client);
    uint32_t most = dbr_swarm_max_connections(core->swarm) + DBR_CLIENTS_MORE;
    if (client != NULL || HASH_COUNT(core->clients->table) >= most) {
        return;
    }
    client = dbr_calloc(1, sizeof(*client));
    if (client == NULL) {
        return;
    }
    client->stream = event->stream;
    client->peer = event->peer;
    HASH_ADD(hh, core->clients->table, stream, sizeof(client->stream), client);
    if (!dbr_hash_added(client)) {
        dbr_free(client);
    }
}

void dbr_clients_stream_closed(struct dbr_core *core, uint64_t stream)
{
    struct dbr_client_conn *client;
    HASH_FIND(hh, core->clients->table, &stream, sizeof(stream), client);
    if (client != NULL) {
        HASH_DELETE(hh, core->clients->table, client);
        dbr_free(client);
    }
}

void dbr_clients_finish(struct dbr_core *core)
{
    struct dbr_client_conn *client;
    struct dbr_client_conn *tmp;
    HASH_ITER(hh, core->clients->table, client, tmp)
    {
        HASH_DELETE(hh, core->clients->table, client);
        dbr_free(client);
    }
}

dbr_time dbr_clients_deadline(const struct dbr_core *core)
{
    return core->clients->tell_at;
}

void dbr_clients_changed(struct dbr_core *core, dbr_time now)
{
    core->clients->tell_at =
        dbr_time_min(core->clients->tell_at, dbr_time_add(now, TELL_MS));
}

void dbr_clients_faults_changed(struct dbr_core *core, dbr_time now)
{
    const struct dbr_client_conn *client = core->clients->table;
    for (; client != NULL; client = client->hh.next) {
        struct dbr_peer_info info = {0};
        dbr_swarm_peer_info(core->swarm, &client->peer, &info);
        if (info.cls == DBR_PEER_MEMBER) {
            answer_hello(core, client->stream, 0, info.cls, now);
        }
    }
}

void dbr_clients_identified(struct dbr_core *core, const struct dbr_peer_id *peer,
                            dbr_time now)
{
    struct dbr_peer_info info;
    if (dbr_swarm_peer_info(core->swarm, peer, &info) && info.cls == DBR_PEER_MEMBER) {
        dbr_clients_changed(core, now);
    }
}

void dbr_clients_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_client_conn *client;
    struct dbr_client_conn *tmp;
    if (core->clients->tell_at > now) {
        return;
    }
    core->clients->tell_at = DBR_TIME_NEVER;
    HASH_ITER(hh, core->clients->table, client, tmp)
    {
        struct dbr_peer_info info = {0};
        dbr_swarm_peer_info(core->swarm, &client->peer, &info);
        if (dbr_group_is_unlisted(core) &&
            dbr_operations_has_write_of(core, &client->peer)) {
            dbr_clients_changed(core, now); /* it may wait for the removal of this node */
        } else if (info.cls != DBR_PEER_STRANGER) {
            answer_hello(core, client->stream, 0, info.cls, now);
        }
    }
}

void dbr_clients_removed(struct dbr_core *core, const struct dbr_peer_id *peer,
                         dbr_time now)
{
    const struct dbr_client_conn *client = core->clients->table;
    for (; client != NULL; client = client->hh.next) {
        if (dbr_peer_id_equal(&client->peer, peer)) {
            answer_hello(core, client->stream, 0, DBR_PEER_STRANGER, now);
        }
    }
}

/* ---- Hello ----------------------------------------------------------------------- */

static void answer(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_peer_info info = {0};
    dbr_swarm_peer_info(core->swarm, &op->peer, &info);
    answer_hello(core, op->stream, op->id, info.cls, now);
    dbr_operation_destroy(core, op);
}

/* A refusal ends a client, so a member that may be behind its leader says nothing. The
 * peer hears of the next table, or asks again. A listed key can have expired. */
static bool may_refuse(const struct dbr_core *core, const struct dbr_operation *op)
{
    bool knows_best = op->listed_at != 0
                          ? dbr_group_has_roles_of(core, op->listed_at)
                          : !op->asks_leader || !dbr_group_reaches_leader(core);
    bool learns_soon = dbr_group_is_replaying(core) && dbr_group_reaches_leader(core);
    return knows_best && !learns_soon && !dbr_access_admits(core->access, &op->peer);
}

static void answer_late(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    if (core->membership->is_known && may_refuse(core, op)) {
        answer(core, op, now);
    } else {
        dbr_operation_destroy(core, op);
    }
}

static bool may_check(const struct dbr_core *core)
{
    size_t n = 0;
    const struct dbr_operation *op = core->operations->table;
    for (; op != NULL; op = op->hh.next) {
        n += op->kind == DBR_OPERATION_HELLO;
    }
    return n <= DBR_HELLO_CHECKS_MAX;
}

/* When there is no answer or no leader, the deadline of the operation ends it. */
static void check(struct dbr_core *core, const struct dbr_operation *op, dbr_time now)
{
    char peer[DBR_PEER_ID_TEXT_SIZE];
    dbr_peer_id_text(&op->peer, peer);
    const debros_value param = {.type = DEBROS_TEXT,
                                .as.bytes = dbr_bytes(peer, strlen(peer))};
    const struct dbr_sql_read read = {.ns = DBR_SQL_SYSTEM_NAMESPACE,
                                      .statement = {dbr_members_find_query, &param, 1},
                                      .level = DEBROS_LINEARIZABLE};
    (void)dbr_router_query(core->router, op->token, &read, true, op->deadline, now);
}

void dbr_clients_checked(struct dbr_core *core, struct dbr_operation *op,
                         const struct dbr_sql_reply *reply, dbr_time now)
{
    if (reply == NULL || reply->status != 0 || reply->n_results != 1) {
        return;
    }
    if (reply->results[0].n_rows == 0) {
        answer(core, op, now);
    } else {
        op->listed_at = reply->index;
        core->membership->look_at = now; /* our copy of the table is old; the next reading
                                            answers */
    }
}

/* A peer that is unknown now may be known soon, because a node that has just started or
 * is behind has not read the whole table. The leader knows for certain. */
void dbr_clients_recv_hello(struct dbr_core *core, const struct dbr_swarm_event *event,
                            const struct dbr_cluster_frame *hello,
                            enum dbr_peer_class cls, dbr_time now)
{
    DBR_FAILPOINT("core.clients.recv_hello");
    struct dbr_operation *op = NULL;
    uint32_t patience = DBR_HELLO_PATIENCE_MS;
    if (hello->timeout_ms != 0 && hello->timeout_ms / 2 < patience) {
        patience = hello->timeout_ms / 2; /* to learn that it is unknown */
    }
    welcome(core, event);
    if (cls == DBR_PEER_STRANGER) {
        op = dbr_operation_create(core, DBR_OPERATION_HELLO, dbr_time_add(now, patience));
    }
    if (op == NULL) {
        answer_hello(core, event->stream, hello->id, cls, now);
        return;
    }
    op->expire = answer_late;
    op->stream = event->stream;
    op->id = hello->id;
    op->peer = event->peer;
    op->asks_leader = may_check(core);
    if (op->asks_leader) {
        check(core, op, now);
    }
}

void dbr_clients_members_changed(struct dbr_core *core, dbr_time now)
{
    struct dbr_operation *op;
    struct dbr_operation *tmp;
    HASH_ITER(hh, core->operations->table, op, tmp)
    {
        struct dbr_peer_info info;
        if (op->kind == DBR_OPERATION_HELLO &&
            dbr_swarm_peer_info(core->swarm, &op->peer, &info) &&
            info.cls != DBR_PEER_STRANGER) {
            answer(core, op, now);
        }
    }
}

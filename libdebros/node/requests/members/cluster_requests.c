/* Requests of operators about the members: the list with what the leader knows of each,
 * and change of the leader. */
#include "requests/members/cluster_requests.h"

#include "base/detail.h"
#include "base/hash.h"
#include "cluster/members/member_list.h"
#include "cluster/members/names.h"
#include "cluster/server_id.h"
#include "consensus/consensus.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "group/group.h"
#include "group/quorum.h"
#include "group/status.h"
#include "membership/membership.h"
#include "requests/ask_leader.h"
#include "requests/peer_requests.h"
#include "requests/views.h"
#include "swarm/swarm.h"

/* ---- The list -------------------------------------------------------------------- */

static enum debros_role role_of(const struct dbr_consensus_status *status,
                                const struct dbr_server *server)
{
    if (server == NULL || server->role == DBR_SERVER_SPARE) {
        return DEBROS_ROLE_LEARNER;
    }
    return server->role == DBR_SERVER_STANDBY ? DEBROS_ROLE_STANDBY
           : server->id == status->leader     ? DEBROS_ROLE_LEADER
                                              : DEBROS_ROLE_FOLLOWER;
}

/* The table can be a moment behind the setting of this node. */
static const char *url_of(const struct dbr_core *core, const struct dbr_member *member,
                          struct dbr_arena *arena)
{
    const char *url = dbr_peer_id_equal(&member->peer, &core->self)
                          ? core->config.http_url
                          : member->http_url;
    url = url != NULL ? dbr_arena_strdup(arena, url) : NULL;
    return url != NULL ? url : "";
}

static const char *id_of(const struct dbr_core *core, const struct dbr_member *member,
                         struct dbr_arena *arena)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_member_marks marks = member->marks;
    if (dbr_peer_id_equal(&member->peer, &core->self)) {
        dbr_name_copy(marks.name, dbr_bytes_str(core->config.name));
        dbr_name_copy(marks.zone, dbr_bytes_str(core->config.zone));
    }
    return dbr_member_list_id(arena, dbr_peer_id_text(&member->peer, id), marks.name,
                              marks.zone);
}

static uint32_t count_assignments(const struct dbr_core *core,
                                  const struct dbr_peer_id *peer)
{
    const struct dbr_directory *table = &core->directory->table;
    uint32_t n = 0;
    for (size_t i = 0; i < table->n_assignments; i++) {
        n += dbr_assignment_is_live(&table->assignments[i]) &&
             dbr_peer_id_equal(&table->assignments[i].peer, peer);
    }
    return n;
}

static void fill_member(const struct dbr_core *core, struct dbr_request *request,
                        const struct dbr_consensus_status *status,
                        const struct dbr_member *member, debros_member *out)
{
    const struct dbr_server *server =
        dbr_group_find(status, dbr_server_id(&member->peer));
    char text[DBR_MULTIADDR_TEXT_SIZE];
    bool is_self = dbr_peer_id_equal(&member->peer, &core->self);
    const char **addrs =
        dbr_arena_calloc(&request->arena, member->n_addrs + 1, sizeof(*addrs));
    for (size_t i = 0; addrs != NULL && i < member->n_addrs; i++) {
        addrs[i] = dbr_arena_strdup(&request->arena,
                                    dbr_multiaddr_text(&member->addrs[i], text));
    }
    *out = (debros_member){
        .id = id_of(core, member, &request->arena),
        .addrs = addrs,
        .n_addrs = addrs != NULL ? member->n_addrs : 0,
        .role = role_of(status, server),
        .connected = is_self || dbr_swarm_is_connected(core->swarm, &member->peer),
        .http_url = url_of(core, member, &request->arena),
        .needs_relay = member->marks.reach != DBR_REACH_DIRECT,
        .route = "",
        .replicas = count_assignments(core, &member->peer),
        .leads = dbr_reports_count_leads(core, &member->peer),
    };
    struct dbr_peer_info info;
    if (!is_self && out->connected &&
        dbr_swarm_peer_info(core->swarm, &member->peer, &info)) {
        char route[DBR_ROUTE_TEXT_SIZE];
        const char *copy =
            dbr_route_text_copy(&request->arena, dbr_view_route(route, &info));
        out->route = copy != NULL ? copy : "";
        out->rtt_us = info.exact_rtt_us;
    }
    if (server != NULL && !is_self) {
        uint64_t match = dbr_group_server_status(core->group, server->id).match_index;
        dbr_time heard_at = dbr_group_heard_at(core->group, server->id);
        out->lag = status->last_index > match ? status->last_index - match : 0;
        out->silent_ms = heard_at != 0 ? core->now - heard_at : DEBROS_NEVER_HEARD;
    } else if (!out->connected) {
        out->silent_ms = DEBROS_NEVER_HEARD;
    }
}

static void list_members(struct dbr_core *core, struct dbr_operation *op,
                         const struct dbr_members *table, dbr_time now)
{
    struct dbr_request *request = op->request;
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    debros_member *members =
        dbr_arena_calloc(&request->arena, table->n + 1, sizeof(*members));
    size_t n = 0;
    for (size_t i = 0; members != NULL && i < table->n; i++) {
        if (!table->items[i].is_client) {
            fill_member(core, request, &status, &table->items[i], &members[n++]);
            members = members[n - 1].id != NULL ? members : NULL;
        }
    }
    request->members = members;
    request->n_members = members != NULL ? n : 0;
    dbr_operation_done(core, op, members == NULL ? DEBROS_ENOMEM : 0, NULL, now);
}

static void take_members(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const debros_result *rows = dbr_question_rows(op->request->sql);
    struct dbr_members table = {0};
    if (rows == NULL) {
        dbr_operation_sql_done(core, op, now);
        return;
    }
    int err = dbr_members_take(&table, rows);
    if (err == 0) {
        list_members(core, op, &table, now);
    } else {
        dbr_operation_done(core, op, err, NULL, now);
    }
    dbr_members_finish(&table);
}

/* The only voter leads before it has read the table. */
static void run_members(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    if (core->membership->is_known) {
        list_members(core, op, &core->membership->members, now);
        return;
    }
    op->then = take_members;
    dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                        (debros_statement){.sql = dbr_members_query}, now);
}

void dbr_cluster_request_write_members(struct dbr_buf *out,
                                       const struct dbr_request *request)
{
    dbr_member_list_encode(out, request->members, request->n_members);
}

int dbr_cluster_request_read_members(struct dbr_request *request, debros_bytes payload,
                                     debros_detail *detail)
{
    (void)detail;
    return dbr_member_list_decode(&request->members, &request->n_members, &request->arena,
                                  payload);
}

void dbr_cluster_request_amend_members(const struct dbr_core *core,
                                       struct dbr_request *request)
{
    for (size_t i = 0; i < request->n_members; i++) {
        debros_member *out = &request->members[i];
        struct dbr_peer_id peer;
        const struct dbr_member *member =
            dbr_peer_id_parse(&peer, out->id, strlen(out->id)) == 0
                ? dbr_members_find(&core->membership->members, &peer)
                : NULL;
        bool is_self = member != NULL && dbr_peer_id_equal(&peer, &core->self);
        if (member != NULL && (is_self || out->http_url[0] == '\0')) {
            out->http_url = url_of(core, member, &request->arena);
        }
        if (member != NULL && (is_self || dbr_member_list_name(out)[0] == '\0')) {
            const char *id = id_of(core, member, &request->arena);
            out->id = id != NULL ? id : out->id;
        }
    }
}

/* ---- Another leader -------------------------------------------------------------- */

static void run_transfer(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const char *target = op->request->target;
    struct dbr_consensus_status status;
    struct dbr_peer_id peer = {0};
    debros_detail detail = {{0}};
    uint64_t server = 0;
    int err = 0;
    dbr_group_raft_status(core->group, &status);
    if (target != NULL && target[0] != '\0') {
        err = dbr_peer_request_member(&peer, core, target, &detail);
        server = dbr_server_id(&peer);
        const struct dbr_server *known = dbr_group_find(&status, server);
        if (err == 0 && (known == NULL || !dbr_quorum_may_lead(core->group, known))) {
            err = dbr_detail_set(
                &detail, DEBROS_EINVAL,
                "%.64s is not a voter: `debros cluster members` lists the voters",
                target);
        }
    }
    if (err == 0 && server == core->server) {
        dbr_operation_done(core, op, 0, NULL, now);
        return;
    }
    if (err == 0) {
        err = dbr_group_transfer(core->group, server, now);
        if (err != 0) {
            dbr_detail_set(&detail, err, "no other member can become the leader now: %s",
                           debros_strerror(err));
        }
    }
    if (err != 0) {
        dbr_operation_done(core, op, err, detail.text, now);
    } else {
        op->state = DBR_OPERATION_TRANSFERRING;
    }
}

void dbr_cluster_transferred(struct dbr_core *core, int status, dbr_time now)
{
    struct dbr_operation *op;
    struct dbr_operation *tmp;
    HASH_ITER(hh, core->operations->table, op, tmp)
    {
        if (op->state != DBR_OPERATION_TRANSFERRING) {
            continue;
        }
        if (status != 0 && dbr_group_leads(core->group) && op->deadline > now) {
            run_transfer(core, op, now); /* the other member was not ready */
        } else {
            dbr_operation_done(core, op, status, NULL, now);
        }
    }
}

/* ---- All ------------------------------------------------------------------------- */

/* A leader of an older version knows no names. */
static void replace_name(const struct dbr_core *core, struct dbr_request *request)
{
    struct dbr_peer_id peer;
    debros_detail why;
    char id[DBR_PEER_ID_TEXT_SIZE];
    if (request->type != DBR_REQUEST_TRANSFER || request->target == NULL ||
        dbr_member_by_name(&peer, &core->membership->members, request->target, &why) !=
            0) {
        return;
    }
    const char *copy = dbr_arena_strdup(&request->arena, dbr_peer_id_text(&peer, id));
    request->target = copy != NULL ? copy : request->target;
}

void dbr_cluster_request_run(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now)
{
    if (!dbr_group_leads(core->group)) {
        replace_name(core, op->request);
        dbr_ask_leader(core, op, now);
    } else if (op->request->type == DBR_REQUEST_TRANSFER) {
        run_transfer(core, op, now);
    } else {
        run_members(core, op, now);
    }
}

/* Requests that are transactions on the cluster's own tables: namespaces and join
 * tokens. */
#include "requests/system_requests.h"

#include <stdio.h>

#include "cluster/commands.h"
#include "cluster/groups.h"
#include "cluster/expired.h"
#include "cluster/invite.h"
#include "cluster/members/members.h"
#include "command/types.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "directory/loads.h"
#include "membership/advertised.h"
#include "membership/membership.h"
#include "membership/wall_clocks.h"
#include "sql/sql.h"

#define INVITE_TTL_S     3600

bool dbr_system_request_has_new_name(struct dbr_core *core, struct dbr_operation *op,
                                     dbr_time now)
{
    if (!dbr_namespace_is_valid(op->request->target)) {
        dbr_operation_done(core, op, DEBROS_EINVAL,
                           "the name of a namespace has a-z, 0-9, _ and -, at most 63 "
                           "characters, and begins with a letter or digit",
                           now);
        return false;
    }
    return true;
}

void dbr_system_request_add_namespace(struct dbr_commands *commands,
                                      const struct dbr_core *core, const char *ns)
{
    if (core->access->has_groups) {
        dbr_groups_need_files(commands, ns);
    }
    dbr_commands_ns_create(commands, ns);
}

void dbr_system_request_ns_create(struct dbr_core *core, struct dbr_operation *op,
                                  dbr_time now)
{
    struct dbr_commands commands;
    if (!dbr_system_request_has_new_name(core, op, now)) {
        return;
    }
    dbr_operation_commands(&commands, op, DBR_ALL_NAMESPACES);
    dbr_loads_suggest(&commands, core, op);
    dbr_groups_place_anywhere(&commands, op->request->target);
    dbr_system_request_add_namespace(&commands, core, op->request->target);
    (void)dbr_operation_propose(core, op, &commands, now);
}

void dbr_system_request_ns_list(struct dbr_core *core, struct dbr_operation *op,
                                dbr_time now)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    debros_value tenant = {.type = DEBROS_NULL};
    if (op->caller.kind == DBR_CALLER_TENANT) {
        tenant = dbr_sql_text(dbr_peer_id_text(&op->caller.peer, id));
    }
    dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                        (debros_statement){dbr_commands_ns_list, &tenant, 1}, now);
}

void dbr_system_request_invite(struct dbr_core *core, struct dbr_operation *op,
                               dbr_time now)
{
    struct dbr_commands commands;
    struct dbr_keypair key;
    struct dbr_multiaddr addrs[1];
    char by[DBR_PEER_ID_TEXT_SIZE];
    uint32_t ttl = op->request->ttl_s != 0 ? op->request->ttl_s : INVITE_TTL_S;
    if (ttl > DBR_INVITE_TTL_MAX_S) {
        dbr_operation_done(core, op, DEBROS_EINVAL,
                           "an invite is valid for at most 604,800 seconds", now);
        return;
    }
    if (dbr_advertised_addrs(core, addrs, 1) == 0) {
        dbr_operation_done(core, op, DEBROS_ESTATE,
                           "this node does not listen, so no node could join through it",
                           now);
        return;
    }
    dbr_rng_fill(core->rng, op->seed, sizeof(op->seed));
    op->expires = (uint64_t)(core->sql_wall_ms / 1000) + ttl;
    dbr_keypair_from_seed(&key, op->seed);
    dbr_operation_commands(&commands, op, DBR_ALL_NAMESPACES);
    dbr_expired_delete_invites(&commands, dbr_wall_clocks_prove(core, now));
    dbr_commands_invite(&commands, key.public_key, op->expires,
                        dbr_peer_id_text(&op->caller.peer, by));
    (void)dbr_operation_propose(core, op, &commands, now);
    dbr_keypair_wipe(&key);
}

/* ---- Answers --------------------------------------------------------------------- */

static void add_others(const struct dbr_core *core, struct dbr_invite *invite,
                       bool are_hidden)
{
    for (size_t i = 0;
         i < core->membership->members.n && invite->n_members < DBR_INVITE_MAX_MEMBERS;
         i++) {
        const struct dbr_member *member = &core->membership->members.items[i];
        if (!member->is_client && member->n_addrs > 0 &&
            (member->marks.reach == DBR_REACH_HIDDEN) == are_hidden &&
            !dbr_peer_id_equal(&member->peer, &core->self)) {
            invite->members[invite->n_members++] = member->addrs[0];
        }
    }
}

/* The addresses of this node, then those of other members; hidden ones last. */
static void fill_invite(const struct dbr_core *core, const struct dbr_operation *op,
                        struct dbr_invite *invite)
{
    *invite = (struct dbr_invite){.expires = op->expires, .rights = op->request->rights};
    if (invite->rights != 0) {
        (void)snprintf(invite->ns, sizeof(invite->ns), "%s", op->request->target);
    }
    memcpy(invite->cluster_id, core->config.cluster_id, sizeof(invite->cluster_id));
    memcpy(invite->seed, op->seed, sizeof(invite->seed));
    invite->n_members =
        dbr_advertised_addrs(core, invite->members, DBR_INVITE_MAX_MEMBERS / 2);
    add_others(core, invite, false);
    add_others(core, invite, true);
    /* The first member does not know yet which of its addresses others can reach. */
    struct dbr_multiaddr own[DBR_INVITE_MAX_MEMBERS];
    size_t n = dbr_advertised_addrs(core, own, DBR_COUNT(own));
    for (size_t i = DBR_INVITE_MAX_MEMBERS / 2;
         i < n && invite->n_members < DBR_INVITE_MAX_MEMBERS; i++) {
        invite->members[invite->n_members++] = own[i];
    }
}

static void invite_done(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_invite invite;
    struct dbr_buf text = {0};
    struct dbr_request *request = op->request;
    fill_invite(core, op, &invite);
    int err = dbr_invite_encode(&text, &invite);
    if (err == 0) {
        request->text = dbr_arena_strdup(&request->arena, (const char *)text.data);
    }
    dbr_buf_finish_secret(&text);
    dbr_operation_done(core, op, err, NULL, now);
}

static void ns_list_done(struct dbr_core *core, struct dbr_operation *op,
                         const struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_request *request = op->request;
    const debros_result *rows = &reply->results[0];
    const char **names =
        dbr_arena_calloc(&request->arena, rows->n_rows + 1, sizeof(*names));
    for (size_t i = 0; names != NULL && i < rows->n_rows; i++) {
        debros_bytes name = rows->cells[i].as.bytes;
        names[i] = dbr_arena_strndup(&request->arena, (const char *)name.data, name.len);
    }
    request->names = names;
    request->n_names = names != NULL ? rows->n_rows : 0;
    dbr_operation_done(core, op, names != NULL ? 0 : DEBROS_ENOMEM, NULL, now);
}

static void group_opened(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    bool is_open = op->request->sql->status == 0;
    op->request->reason = op->request->sql->reason;
    dbr_operation_done(core, op, is_open ? 0 : DEBROS_ETIMEDOUT,
                       is_open ? NULL : DBR_GROUP_IS_NOT_OPEN, now);
}

void dbr_system_request_done(struct dbr_core *core, struct dbr_operation *op,
                             const struct dbr_sql_reply *reply, dbr_time now)
{
    enum dbr_request_type type = op->request->type;
    if (reply->status == DEBROS_ECONFLICT && type == DBR_REQUEST_NS_CREATE) {
        const struct dbr_access_namespace *ns =
            dbr_access_namespace(core->access, dbr_bytes_str(op->request->target));
        dbr_operation_done(core, op, DEBROS_EEXISTS,
                           ns != NULL && (ns->dropped != 0 || ns->erasing != 0)
                               ? "a dropped namespace has this name: bring it back "
                                 "(debros ns undrop), or erase it (debros ns drop --now)"
                               : "the namespace already exists",
                           now);
    } else if (reply->status != 0) {
        op->request->reason = reply->reason;
        dbr_operation_done(core, op, reply->status, reply->detail, now);
    } else if (type == DBR_REQUEST_INVITE || type == DBR_REQUEST_NS_CODE) {
        invite_done(core, op, now);
    } else if (type == DBR_REQUEST_NS_CREATE && reply->has_groups) {
        op->has_committed = true;
        op->then = group_opened; /* a read waits for a group that is new */
        dbr_operation_query(core, op, op->request->target,
                            (debros_statement){.sql = "SELECT 1"}, now);
    } else if (type == DBR_REQUEST_NS_LIST && reply->n_results == 1) {
        ns_list_done(core, op, reply, now);
    } else {
        dbr_operation_done(core, op, 0, NULL, now);
    }
}

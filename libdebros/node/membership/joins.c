/* Nodes that want to join with a token. A member accepts them with a transaction that
 * uses up the token. Clients with an access code come the same way, and get a role. */
#include "membership/joins.h"

#include "access/access.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "cluster/commands.h"
#include "cluster/invite.h"
#include "cluster/members/members.h"
#include "cluster/message.h"
#include "cluster/tenancy.h"
#include "command/types.h"
#include "frame/audit.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "group/status.h"
#include "membership/advertised.h"
#include "membership/group_view.h"
#include "membership/membership.h"
#include "swarm/swarm.h"
#include "swarm/token_bucket.h"

static void answer_join(struct dbr_core *core, uint64_t stream, uint64_t id, int status,
                        const char *detail, dbr_time now)
{
    DBR_FAILPOINT("core.joins.answer_join");
    struct dbr_multiaddr addrs[DBR_MEMBER_ADDRS];
    struct dbr_cluster_frame reply = {.id = id,
                                      .kind = DBR_CLUSTER_JOIN_REPLY,
                                      .status = status,
                                      .detail = detail,
                                      .cluster_id = dbr_core_cluster(core),
                                      .members = addrs};
    reply.n_members =
        status == 0 ? dbr_advertised_addrs(core, addrs, DBR_MEMBER_ADDRS) : 0;
    dbr_cluster_frame_send(core->swarm, stream, &reply, now);
}

/* Anybody may try to join, but each attempt costs a log entry. */
static bool too_many_joins(struct dbr_core *core, dbr_time now)
{
    size_t n = 0;
    struct dbr_operation *op;
    struct dbr_operation *tmp;
    HASH_ITER(hh, core->operations->table, op, tmp)
    {
        n += op->kind == DBR_OPERATION_JOIN;
    }
    return n >= DBR_JOINS_MAX || !dbr_token_bucket_take(&core->joins, DBR_JOINS_BURST,
                                                        1000 * DBR_JOINS_EVERY_MS, now);
}

static void build(struct dbr_commands *commands, const struct dbr_cluster_frame *frame,
                  const struct dbr_peer_id *peer)
{
    struct dbr_peer_id operator_id = {0};
    char id[DBR_PEER_ID_TEXT_SIZE];
    if (frame->rights != 0) {
        struct dbr_code code = {
            .key = frame->invite_key.data, .ns = frame->ns, .rights = frame->rights};
        dbr_tenancy_redeem(commands, &code, dbr_peer_id_text(peer, id));
        return;
    }
    if (frame->operator_key.len != 0) {
        dbr_peer_id_from_key(&operator_id, frame->operator_key.data);
    }
    dbr_commands_join(commands, frame->invite_key.data, peer, &operator_id);
}

void dbr_joins_recv(struct dbr_core *core, const struct dbr_swarm_event *event,
                    const struct dbr_cluster_frame *frame, dbr_time now)
{
    DBR_FAILPOINT("core.joins.recv_join");
    struct dbr_commands commands;
    struct dbr_arena arena;
    if (!dbr_invite_verify(frame->signature, frame->invite_key.data,
                           core->config.cluster_id, &event->peer, frame->operator_key)) {
        dbr_audit_join(core, &event->peer, DEBROS_EACCES, NULL, now);
        answer_join(core, event->stream, frame->id, DEBROS_EACCES,
                    "the signature of the invite is not valid: the invite is damaged, or "
                    "for another cluster",
                    now);
        return;
    }
    if (dbr_group_is_unlisted(core) && !dbr_group_leads(core->group)) {
        answer_join(core, event->stream, frame->id, DEBROS_EUNREACHABLE,
                    "this member was removed, or has just joined", now);
        return;
    }
    uint32_t rights = dbr_access_rights(core->access, &event->peer, frame->ns);
    if (frame->rights != 0 &&
        (frame->rights & ~rights) == 0) { /* it has used the code before */
        answer_join(core, event->stream, frame->id, 0, "", now);
        return;
    }
    if (too_many_joins(core, now)) {
        answer_join(core, event->stream, frame->id, DEBROS_EBUSY,
                    "too many nodes are joining: try again later", now);
        return;
    }
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_JOIN, DBR_TIME_NEVER);
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    commands.is_full = dbr_access_is_full(core->access);
    build(&commands, frame, &event->peer);
    int err = dbr_operation_propose(core, op, &commands, now);
    dbr_arena_finish(&arena);
    if (err != 0) {
        answer_join(core, event->stream, frame->id, err, "try again later", now);
        return;
    }
    op->stream = event->stream;
    op->id = frame->id;
    op->peer = event->peer;
    op->audit = dbr_audit_join_line(frame, &event->peer);
    for (size_t i = 0; i < commands.n; i++) {
        if (commands.refusals[i] != NULL &&
            commands.refusals[i]->reason == DEBROS_REASON_QUOTA) {
            op->needs_grant = i + 1;
        }
    }
}

void dbr_joins_done(struct dbr_core *core, const struct dbr_operation *op,
                    const struct dbr_sql_reply *reply, dbr_time now)
{
    dbr_audit_join(core, &op->peer, reply != NULL ? reply->status : DEBROS_ENOMEM,
                   op->audit, now);
    if (reply == NULL) {
        answer_join(core, op->stream, op->id, DEBROS_ENOMEM, "out of memory", now);
    } else if (reply->status == DEBROS_ECONFLICT && op->needs_grant != 0 &&
               reply->failed == op->needs_grant) {
        answer_join(core, op->stream, op->id, DEBROS_EACCES,
                    "the access code is valid, but its namespace has its whole share of "
                    "the grants: ask its admin to revoke some",
                    now);
    } else if (reply->status == DEBROS_ECONFLICT &&
               dbr_members_find(&core->membership->members, &op->peer) != NULL) {
        answer_join(core, op->stream, op->id, DEBROS_EACCES,
                    "the cluster has a member with this key: remove it first (debros "
                    "cluster remove), and ask for a new invite",
                    now);
    } else if (reply->status == DEBROS_ECONFLICT) {
        answer_join(core, op->stream, op->id, DEBROS_EACCES,
                    "the invite is unknown, used or expired: ask for a new one "
                    "(debros invite)",
                    now);
    } else {
        answer_join(core, op->stream, op->id, reply->status, reply->detail, now);
    }
}

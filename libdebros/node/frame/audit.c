#include "frame/audit.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/log_limit.h"
#include "cluster/invite.h"
#include "cluster/message.h"
#include "crypto/hash.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "frame/request_kind.h"
#include "group/group.h"
#include "multi/base58.h"
#include "sql/activity/request_log.h"

#define LINE_SIZE 400

/* The id of the code or token that the request has made. */
static const char *new_id(char id[DBR_INVITE_ID_SIZE], const struct dbr_operation *op)
{
    struct dbr_invite invite = {0};
    memcpy(invite.seed, op->seed, sizeof(invite.seed));
    dbr_invite_id(id, &invite);
    dbr_wipe(invite.seed, sizeof(invite.seed));
    return id;
}

/* `text` is an id, or a secret, which must not be logged. */
static const char *id_of(char id[DBR_INVITE_ID_SIZE], const char *text)
{
    struct dbr_invite invite;
    debros_detail why;
    if (dbr_invite_is_id(text)) {
        return text;
    }
    if (dbr_invite_decode(&invite, text, &why) != 0) {
        return "?";
    }
    dbr_invite_id(id, &invite);
    dbr_wipe(invite.seed, sizeof(invite.seed));
    return id;
}

/* False: the request changes no key's access. */
static bool tell_access(char line[LINE_SIZE], const struct dbr_operation *op)
{
    const struct dbr_request *r = op->request;
    char id[DBR_INVITE_ID_SIZE];
    if (r->type == DBR_REQUEST_NS_REVOKE &&
        (dbr_invite_is_code(r->subject) || dbr_invite_is_id(r->subject))) {
        (void)snprintf(line, LINE_SIZE, "canceled the access code %s of '%s'",
                       id_of(id, r->subject), r->target);
    } else if (r->type == DBR_REQUEST_NS_REVOKE) {
        (void)snprintf(line, LINE_SIZE, "revoked the roles in '%s' from %s", r->target,
                       r->subject);
    } else if (r->type == DBR_REQUEST_NS_CODE) {
        (void)snprintf(line, LINE_SIZE, "made the access code %s for %s in '%s'",
                       new_id(id, op), dbr_roles_text(r->rights), r->target);
    } else if (r->type == DBR_REQUEST_INVITE) {
        (void)snprintf(line, LINE_SIZE, "made the invite %s", new_id(id, op));
    } else if (r->type == DBR_REQUEST_INVITE_CANCEL) {
        (void)snprintf(line, LINE_SIZE, "canceled the invite %s", id_of(id, r->subject));
    } else if (r->type == DBR_REQUEST_CANCEL_REMOVE) {
        (void)snprintf(line, LINE_SIZE, "canceled the removal of %s", r->target);
    } else if (r->type == DBR_REQUEST_REMOVE || r->type == DBR_REQUEST_FORCE_REMOVE) {
        (void)snprintf(line, LINE_SIZE, "removed %s from the cluster", r->target);
    } else {
        return false;
    }
    return true;
}

/* False: the request changes no namespace. */
static bool tell_namespace(char line[LINE_SIZE], const struct dbr_operation *op)
{
    const struct dbr_request *r = op->request;
    const char *verb = "created";
    if (r->type == DBR_REQUEST_NS_SET && strcmp(r->subject, "leader_zone") == 0) {
        (void)snprintf(line, LINE_SIZE, "set leader_zone=%.63s in '*'", r->note);
        return true;
    }
    if (r->type == DBR_REQUEST_NS_SET) {
        (void)snprintf(line, LINE_SIZE, "set %s=%" PRIu64 " in '%s'", r->subject,
                       r->number, r->target);
        if (strcmp(r->subject, "archived_until") == 0) {
            return r->number == 0; /* an archiver sets it every few minutes */
        }
        return op->caller.kind != DBR_CALLER_MEMBER ||
               strcmp(r->subject, "last_backup") != 0;
    }
    if (r->type == DBR_REQUEST_GROUP_END) {
        (void)snprintf(line, LINE_SIZE, "ended group %" PRIu64, r->number);
        return true;
    }
    if (r->type == DBR_REQUEST_NS_MOVE) {
        (void)snprintf(line, LINE_SIZE, "moved '%.300s' to a new group", r->subject);
        return true;
    }
    if (r->type == DBR_REQUEST_NS_DROP) {
        verb = r->number == DBR_DROP_KEEP ? "dropped" : "erased";
    } else if (r->type == DBR_REQUEST_NS_MOVE_CANCEL) {
        verb = "canceled the move of";
    } else if (r->type == DBR_REQUEST_NS_UNDROP) {
        verb = "brought back";
    } else if (r->type != DBR_REQUEST_NS_CREATE && r->type != DBR_REQUEST_NS_CREATE_IN) {
        return false;
    }
    (void)snprintf(line, LINE_SIZE, "%s the namespace '%s'", verb, r->target);
    return true;
}

void dbr_audit_request(struct dbr_core *core, const struct dbr_operation *op,
                       dbr_time now)
{
    const struct dbr_request *r = op->request;
    char line[LINE_SIZE];
    char by[DBR_PEER_ID_TEXT_SIZE];
    bool is_unknown = r->reason == DEBROS_REASON_OUTCOME_UNKNOWN ||
                      (r->status == DEBROS_ETIMEDOUT && r->refusals != NULL);
    bool is_for_other = op->stream != 0 || op->caller.kind != DBR_CALLER_MEMBER;
    if (r->status == DEBROS_EACCES && is_for_other) {
        dbr_request_log_refusal(dbr_group_sql(core->group), &op->caller, "a request",
                                op->row->is_for_namespace ? r->target : "",
                                r->detail != NULL ? r->detail : "no right", now);
    } else if ((r->status == 0 || is_unknown) &&
               (tell_access(line, op) || tell_namespace(line, op))) {
        dbr_peer_id_text(&op->caller.peer, by);
        dbr_log_peer(core->config.logger, DEBROS_LOG_INFO, DBR_LOG_ACCESS, by,
                     "%s%s, by %s", r->status != 0 ? "may have " : "", line, by);
    }
}

char *dbr_audit_join_line(const struct dbr_cluster_frame *frame,
                          const struct dbr_peer_id *peer)
{
    char id[DBR_INVITE_ID_SIZE];
    char key[DBR_PEER_ID_TEXT_SIZE] = "";
    char by[DBR_PEER_ID_TEXT_SIZE];
    char *line = dbr_calloc(1, LINE_SIZE);
    if (line == NULL) {
        return NULL;
    }
    dbr_hex_encode(id, dbr_bytes(frame->invite_key.data, DBR_INVITE_ID_SIZE / 2));
    dbr_peer_id_text(peer, by);
    if (frame->rights != 0) {
        (void)snprintf(line, LINE_SIZE, "used the access code %s for %s in '%.*s', by %s",
                       id, dbr_roles_text(frame->rights), (int)frame->ns.len,
                       frame->ns.len > 0 ? (const char *)frame->ns.data : "", by);
        return line;
    }
    if (frame->operator_key.len != 0) {
        struct dbr_peer_id admin;
        dbr_peer_id_from_key(&admin, frame->operator_key.data);
        dbr_peer_id_text(&admin, key);
    }
    (void)snprintf(line, LINE_SIZE, "used the invite %s%s%s, by %s", id,
                   key[0] != '\0' ? " and added the admin key " : "", key, by);
    return line;
}

void dbr_audit_join(struct dbr_core *core, const struct dbr_peer_id *peer, int status,
                    const char *line, dbr_time now)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    const struct dbr_caller caller = {*peer, DBR_CALLER_TENANT};
    if (status == DEBROS_EACCES || status == DEBROS_ECONFLICT) {
        dbr_request_log_refusal(dbr_group_sql(core->group), &caller, "a join", "",
                                "its invite or access code is not valid", now);
    } else if ((status == 0 || status == DEBROS_ETIMEDOUT) && line != NULL) {
        dbr_log_peer(core->config.logger, DEBROS_LOG_INFO, DBR_LOG_ACCESS,
                     dbr_peer_id_text(peer, id), "%s%s", status != 0 ? "may have " : "",
                     line);
    }
}

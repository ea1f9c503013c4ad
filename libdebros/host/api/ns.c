/* The calls about namespaces and access: each checks its arguments and submits a call. */
#include <string.h>

#include "access/access.h"
#include "access/http_token.h"
#include "base/check.h"
#include "base/secret/secret.h"
#include "cluster/invite.h"
#include "cluster/moves/ns_move.h"
#include "cluster/tenancy.h"
#include "core/request_kinds.h"
#include "crypto/hash.h"
#include "crypto/system.h"
#include "runtime/calls/call.h"
#include "runtime/handle.h"

static const char *or_empty(const char *text)
{
    return text != NULL ? text : "";
}

static bool is_token(const char *text)
{
    return debros_secret_kind(or_empty(text)) == DEBROS_SECRET_HTTP_TOKEN;
}

/* A member would see it, and the cluster would store a note. */
static bool has_whole_token(const char *text)
{
    char token[DBR_HTTP_TOKEN_SIZE] = "";
    char peer[DBR_PEER_ID_TEXT_SIZE];
    for (text = or_empty(text); (text = strstr(text, DBR_HTTP_TOKEN_PREFIX)) != NULL;
         text++) {
        strncpy(token, text, sizeof(token) - 1);
        if (debros_http_token_peer(token, peer) == 0) {
            return true;
        }
    }
    return false;
}

/* Makes the call. On an error, which is also in the request, `out` does not change. */
static int prepare(struct dbr_call **out, debros_ns *req, debros_ns_cb cb,
                   enum dbr_request_type type, const char *subject, uint64_t number)
{
    uint32_t rights = 0;
    bool has_name = dbr_request_kind(type)->is_for_namespace ||
                    type == DBR_REQUEST_NS_MOVE || type == DBR_REQUEST_NS_MOVE_CANCEL ||
                    type == DBR_REQUEST_NS_UNDROP || type == DBR_REQUEST_NS_CREATE_IN;
    if (has_name && or_empty(req->ns)[0] == '\0') {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL,
                               "the name of the namespace is missing");
    }
    if (strlen(or_empty(req->ns)) > DBR_SQL_MAX_NAME ||
        strlen(or_empty(subject)) + strlen(or_empty(req->note)) > DBR_INVITE_MAX_TEXT) {
        return dbr_call_refuse(
            &req->base, DEBROS_EINVAL,
            "an argument is too long: a name has at most 63 bytes, a note 200");
    }
    if (has_whole_token(req->ns) || has_whole_token(req->note) || is_token(subject)) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL,
                               "an HTTP token is in the wrong place: it can only stand "
                               "for a peer id");
    }
    if ((type == DBR_REQUEST_NS_GRANT || type == DBR_REQUEST_NS_GRANT_FOR ||
         type == DBR_REQUEST_NS_CODE) &&
        !dbr_roles_parse(&rights, dbr_bytes_str(or_empty(req->roles)))) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL,
                               "unknown role: use reader, publisher, writer or admin, or "
                               "several with commas between them");
    }
    struct dbr_call *call = dbr_call_begin(DBR_CALL_NS, &req->base, type, cb != NULL);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    call->callback.ns = cb;
    call->request.target = or_empty(req->ns);
    call->request.subject = or_empty(subject);
    call->request.note = or_empty(req->note);
    call->request.rights = rights;
    call->request.number = number;
    call->request.ttl_s = req->ttl_s;
    *out = call;
    return 0;
}

static int submit(debros_node *node, debros_ns *req, debros_ns_cb cb,
                  enum dbr_request_type type, const char *subject, uint64_t number)
{
    struct dbr_call *call = NULL;
    dbr_assert(node != NULL);
    int err = prepare(&call, req, cb, type, subject, number);
    return call == NULL ? err : dbr_call_submit(node, call);
}

/* Only the peer id of a token leaves the process. `is_new`: the call made the token. */
static int submit_token(debros_node *node, debros_ns *req, debros_ns_cb cb,
                        enum dbr_request_type type, const char *token, bool is_new)
{
    struct dbr_call *call = NULL;
    char peer[DBR_PEER_ID_TEXT_SIZE];
    dbr_assert(node != NULL);
    if (debros_http_token_peer(token, peer) != 0) {
        return dbr_call_refuse(
            &req->base, DEBROS_EINVAL,
            "the HTTP token is damaged: it is dbt_ and 32 characters. "
            "Copy all of it, or use its peer id from `debros ns grants`");
    }
    int err = prepare(&call, req, cb, type, peer, 0);
    if (call == NULL) {
        return err;
    }
    call->request.subject = dbr_arena_strdup(&call->request.arena, peer);
    call->http_token = is_new ? dbr_arena_strdup(&call->request.arena, token) : NULL;
    if (call->request.subject == NULL || (is_new && call->http_token == NULL)) {
        dbr_call_destroy(call);
        return dbr_call_refuse(&req->base, DEBROS_ENOMEM, "out of memory");
    }
    return dbr_call_submit(node, call);
}

/* For the calls about the key in `peer`. */
static int submit_peer(debros_node *node, debros_ns *req, debros_ns_cb cb,
                       enum dbr_request_type type)
{
    const char *peer = or_empty(req->peer);
    bool is_of_token =
        is_token(peer) ||
        (debros_secret_kind(peer) == DEBROS_SECRET_NONE && dbr_secret_has_token(peer));
    return is_of_token ? submit_token(node, req, cb, type, peer, false)
                       : submit(node, req, cb, type, peer, 0);
}

int debros_ns_create_in(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    struct dbr_call *call = NULL;
    dbr_assert(node != NULL);
    int err = prepare(&call, req, cb, DBR_REQUEST_NS_CREATE_IN, NULL, req->group);
    if (call == NULL) {
        return err;
    }
    call->request.partitions =
        req->partitions < UINT32_MAX ? (uint32_t)req->partitions : UINT32_MAX;
    return dbr_call_submit(node, call);
}

/* Whether it can stand in a list with spaces. The member looks for the namespace. */
static bool is_one_name(const char *name)
{
    return name[0] != '\0' && strlen(name) <= DBR_SQL_MAX_NAME &&
           strchr(name, ' ') == NULL && !has_whole_token(name);
}

int debros_ns_move(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    struct dbr_call *call = NULL;
    struct dbr_buf list = {0};
    dbr_assert(node != NULL);
    int err = prepare(&call, req, cb, DBR_REQUEST_NS_MOVE, NULL, 0);
    if (call == NULL) {
        return err;
    }
    bool is_good = is_one_name(req->ns);
    dbr_buf_str(&list, req->ns);
    for (size_t i = 0; is_good && req->names != NULL && req->names[i] != NULL; i++) {
        is_good = i + 1 < DBR_NS_MOVE_NAMES_MAX && is_one_name(req->names[i]);
        dbr_buf_printf(&list, " %.64s", req->names[i]);
    }
    call->request.subject =
        list.failed
            ? NULL
            : dbr_arena_strndup(&call->request.arena, (const char *)list.data, list.len);
    dbr_buf_finish(&list);
    if (is_good && call->request.subject != NULL) {
        return dbr_call_submit(node, call);
    }
    dbr_call_destroy(call);
    return is_good ? dbr_call_refuse(&req->base, DEBROS_ENOMEM, "out of memory")
                   : dbr_call_refuse(&req->base, DEBROS_EINVAL,
                                     "a move takes 1 to 256 names of namespaces, each "
                                     "with 1 to 63 bytes and no space");
}

int debros_ns_move_cancel(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_MOVE_CANCEL, NULL, 0);
}

int debros_ns_grant(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit_peer(node, req, cb, DBR_REQUEST_NS_GRANT);
}

int debros_ns_grant_for(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit_peer(node, req, cb, DBR_REQUEST_NS_GRANT_FOR);
}

int debros_ns_revoke(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit_peer(node, req, cb, DBR_REQUEST_NS_REVOKE);
}

int debros_ns_token(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    char token[DBR_HTTP_TOKEN_SIZE];
    struct dbr_rng rng;
    dbr_rng_system(&rng);
    dbr_http_token_make(token, &rng);
    enum dbr_request_type type =
        req->ttl_s != 0 ? DBR_REQUEST_NS_GRANT_FOR : DBR_REQUEST_NS_GRANT;
    int err = submit_token(node, req, cb, type, token, true);
    dbr_wipe(token, sizeof(token));
    return err;
}

int debros_ns_code(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_CODE, NULL, req->uses);
}

int debros_ns_codes(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_CODES, NULL, 0);
}

int debros_ns_show(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_SHOW, NULL, 0);
}

int debros_ns_set(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    struct dbr_call *call = NULL;
    dbr_assert(node != NULL);
    bool has_text = strcmp(or_empty(req->setting), "leader_zone") == 0;
    const char *text = has_text ? or_empty(req->text) : "";
    if (strlen(text) > DBR_SQL_MAX_NAME || has_whole_token(text)) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL,
                               "leader_zone takes the name of a zone, with at most 63 "
                               "characters");
    }
    int err = prepare(&call, req, cb, DBR_REQUEST_NS_SET, req->setting, req->value);
    if (call == NULL) {
        return err;
    }
    call->request.note = text;
    return dbr_call_submit(node, call);
}

int debros_ns_drop(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_DROP, NULL,
                  req->now ? DBR_DROP_ERASE : DBR_DROP_KEEP);
}

int debros_ns_undrop(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_UNDROP, NULL, 0);
}

int debros_whoami(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_WHOAMI, NULL, 0);
}

int debros_ns_grants(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit_peer(node, req, cb, DBR_REQUEST_NS_GRANTS);
}

int debros_ns_list_dropped(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_LIST_DROPPED, NULL, 0);
}

int debros_invite_list(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_INVITE_LIST, NULL, 0);
}

int debros_invite_cancel(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_INVITE_CANCEL, req->peer, 0);
}

int debros_group_end(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    struct dbr_call *call = NULL;
    dbr_assert(node != NULL);
    int err = prepare(&call, req, cb, DBR_REQUEST_GROUP_END, NULL, req->group);
    if (call == NULL) {
        return err;
    }
    call->request.want = req->now;
    return dbr_call_submit(node, call);
}

int debros_group_move(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    struct dbr_call *call = NULL;
    dbr_assert(node != NULL);
    if (strlen(or_empty(req->to_peer)) > DBR_INVITE_MAX_TEXT ||
        has_whole_token(req->to_peer)) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL, "to_peer is not a peer id");
    }
    int err = prepare(&call, req, cb, DBR_REQUEST_GROUP_MOVE, req->peer, req->group);
    if (call == NULL) {
        return err;
    }
    call->request.note = or_empty(req->to_peer);
    return dbr_call_submit(node, call);
}

int debros_group_list(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_GROUP_LIST, NULL, 0);
}

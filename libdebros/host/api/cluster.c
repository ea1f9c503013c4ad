/* Calls about the members of the cluster: each checks its arguments and submits a
 * call. */
#include "base/check.h"
#include "cluster/members/member_list.h"
#include "runtime/handle.h"

static int submit(debros_node *node, debros_cluster *req, debros_cluster_cb cb,
                  enum dbr_request_type type)
{
    dbr_assert(node != NULL && req != NULL);
    bool is_named = req->target != NULL && req->target[0] != '\0';
    bool needs_name = type == DBR_REQUEST_REMOVE || type == DBR_REQUEST_FORCE_REMOVE ||
                      type == DBR_REQUEST_CANCEL_REMOVE || type == DBR_REQUEST_CAN_STOP;
    if (needs_name && !is_named) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL, "the peer id is missing");
    }
    struct dbr_call *call =
        dbr_call_begin(DBR_CALL_CLUSTER, &req->base, type, cb != NULL);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    call->callback.cluster = cb;
    call->request.target = req->target;
    return dbr_call_submit(node, call);
}

const char *debros_member_name(const debros_member *member)
{
    return member != NULL && member->id != NULL ? dbr_member_list_name(member) : "";
}

const char *debros_member_zone(const debros_member *member)
{
    return member != NULL && member->id != NULL ? dbr_member_list_zone(member) : "";
}

int debros_cluster_members(debros_node *node, debros_cluster *req, debros_cluster_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_MEMBERS);
}

int debros_cluster_remove(debros_node *node, debros_cluster *req, debros_cluster_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_REMOVE);
}

int debros_cluster_survey(debros_node *node, debros_cluster *req, debros_cluster_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_SURVEY);
}

int debros_cluster_force_remove(debros_node *node, debros_cluster *req,
                                debros_cluster_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_FORCE_REMOVE);
}

int debros_cluster_cancel_remove(debros_node *node, debros_cluster *req,
                                 debros_cluster_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_CANCEL_REMOVE);
}

int debros_cluster_can_stop(debros_node *node, debros_cluster *req, debros_cluster_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_CAN_STOP);
}

int debros_cluster_transfer(debros_node *node, debros_cluster *req, debros_cluster_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_TRANSFER);
}

int debros_cluster_verify(debros_node *node, debros_verify *req, debros_verify_cb cb)
{
    dbr_assert(node != NULL && req != NULL);
    const char *ns = req->ns != NULL ? req->ns : "";
    if (strlen(ns) > DBR_SQL_MAX_NAME) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL,
                               "the name of a namespace has at most 63 bytes");
    }
    struct dbr_call *call =
        dbr_call_begin(DBR_CALL_VERIFY, &req->base, DBR_REQUEST_VERIFY, cb != NULL);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    call->callback.verify = cb;
    call->request.target = ns;
    call->request.number = req->run;
    return dbr_call_submit(node, call);
}

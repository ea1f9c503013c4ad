/* Calls about peers, namespaces and the cluster: each checks its arguments and submits a
 * call. */
#include "base/check.h"
#include "cluster/route_text.h"
#include "runtime/handle.h"

#define DEFAULT_TTL_S 3600u
#define MAX_TTL_S     604800u

const char *debros_role_name(enum debros_role role)
{
    switch (role) {
    case DEBROS_ROLE_NONE:
        return "none";
    case DEBROS_ROLE_LEADER:
        return "leader";
    case DEBROS_ROLE_FOLLOWER:
        return "follower";
    case DEBROS_ROLE_CANDIDATE:
        return "candidate";
    case DEBROS_ROLE_STANDBY:
        return "standby";
    case DEBROS_ROLE_LEARNER:
        return "learner";
    case DEBROS_ROLE_CLIENT:
        return "client";
    }
    return "unknown";
}

const char *debros_health_name(enum debros_health_state state)
{
    switch (state) {
    case DEBROS_HEALTHY:
        return "healthy";
    case DEBROS_DEGRADED:
        return "degraded";
    case DEBROS_UNHEALTHY:
        return "unhealthy";
    }
    return "unknown";
}

static int submit(debros_node *node, debros_net *req, debros_net_cb cb,
                  enum dbr_request_type type)
{
    dbr_assert(node != NULL && req != NULL);
    struct dbr_call *call = dbr_call_begin(DBR_CALL_NET, &req->base, type, cb != NULL);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    call->callback.net = cb;
    call->request.target = req->target;
    call->request.service = req->service;
    call->request.ttl_s = req->ttl_s == 0 ? DEFAULT_TTL_S : req->ttl_s;
    return dbr_call_submit(node, call);
}

static int submit_target(debros_node *node, debros_net *req, debros_net_cb cb,
                         enum dbr_request_type type)
{
    dbr_assert(req != NULL);
    bool takes_id = type == DBR_REQUEST_FIND_PEER || type == DBR_REQUEST_DISCONNECT;
    if (req->target == NULL || req->target[0] == '\0') {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL,
                               type == DBR_REQUEST_NS_CREATE
                                   ? "the name of the namespace is missing"
                               : takes_id ? "the peer id is missing"
                                          : "the address is missing");
    }
    return submit(node, req, cb, type);
}

int debros_status_get(debros_node *node, debros_net *req, debros_net_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_STATUS);
}

int debros_health_get(debros_node *node, debros_net *req, debros_net_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_HEALTH);
}

int debros_peers(debros_node *node, debros_net *req, debros_net_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_PEERS);
}

const char *debros_peer_route(const debros_peer *peer)
{
    return peer != NULL && peer->id != NULL ? dbr_route_text_of(peer) : "";
}

int debros_connect(debros_node *node, debros_net *req, debros_net_cb cb)
{
    return submit_target(node, req, cb, DBR_REQUEST_CONNECT);
}

int debros_find_peer(debros_node *node, debros_net *req, debros_net_cb cb)
{
    return submit_target(node, req, cb, DBR_REQUEST_FIND_PEER);
}

int debros_disconnect(debros_node *node, debros_net *req, debros_net_cb cb)
{
    return submit_target(node, req, cb, DBR_REQUEST_DISCONNECT);
}

int debros_ping(debros_node *node, debros_net *req, debros_net_cb cb)
{
    return submit_target(node, req, cb, DBR_REQUEST_PING);
}

int debros_identify(debros_node *node, debros_net *req, debros_net_cb cb)
{
    return submit_target(node, req, cb, DBR_REQUEST_IDENTIFY);
}

int debros_ns_create(debros_node *node, debros_net *req, debros_net_cb cb)
{
    return submit_target(node, req, cb, DBR_REQUEST_NS_CREATE);
}

int debros_ns_list(debros_node *node, debros_net *req, debros_net_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_LIST);
}

int debros_invite(debros_node *node, debros_net *req, debros_net_cb cb)
{
    dbr_assert(req != NULL);
    if (req->ttl_s > MAX_TTL_S) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL,
                               "an invite is valid for at most 604,800 seconds");
    }
    return submit(node, req, cb, DBR_REQUEST_INVITE);
}

/* Calls between the programs of members: each function checks its arguments and submits
 * a call. */
#include "base/check.h"
#include "requests/rpc_frame.h"
#include "runtime/calls/call.h"

static int submit(debros_node *node, debros_rpc *req, debros_rpc_cb cb,
                  enum dbr_request_type type)
{
    dbr_assert(node != NULL && req != NULL);
    bool sends = type != DBR_REQUEST_RPC_ACCEPT;
    if (sends && req->message.data == NULL && req->message.len > 0) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL,
                               "the message has a length, but no data");
    }
    if (sends && req->message.len > DBR_RPC_MESSAGE_MAX) {
        return dbr_call_refuse(&req->base, DEBROS_ELIMIT,
                               "the message has more than 17 MiB: send it in parts");
    }
    struct dbr_call *call = dbr_call_begin(DBR_CALL_RPC, &req->base, type, cb != NULL);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    call->callback.rpc = cb;
    call->request.target = req->member != NULL ? req->member : "";
    call->request.value = req->message;
    call->request.index = req->id.opaque[0];
    call->request.number = req->id.opaque[1];
    return dbr_call_submit(node, call);
}

int debros_rpc_call(debros_node *node, debros_rpc *req, debros_rpc_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_RPC_CALL);
}

int debros_rpc_accept(debros_node *node, debros_rpc *req, debros_rpc_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_RPC_ACCEPT);
}

int debros_rpc_reply(debros_node *node, debros_rpc *req, debros_rpc_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_RPC_REPLY);
}

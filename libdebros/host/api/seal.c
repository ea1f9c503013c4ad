/* The calls for seals: each checks its arguments and submits a call. */
#include "api/seal_attach.h"
#include "base/check.h"
#include "runtime/seal/call.h"

#define VALUE_MAX (16u << 20)

static const char *check(const debros_sealed *req, enum dbr_seal_op op, int *err)
{
    *err = DEBROS_ELIMIT;
    if (req->n_peers > DBR_SEAL_READERS_MAX) {
        return "a seal has at most 1,024 readers";
    }
    if (req->place.len > DBR_SEAL_PLACE_MAX) {
        return "a place has at most 1,024 bytes";
    }
    if (req->value.len > VALUE_MAX + (op == DBR_SEAL_OP_OPEN ? DBR_SEAL_OVERHEAD : 0)) {
        return "a value to seal has at most 16 MiB";
    }
    *err = DEBROS_EINVAL;
    if (req->seal == NULL && op != DBR_SEAL_OP_LIST) {
        return "the name of the seal is missing";
    }
    if ((req->place.len > 0 && req->place.data == NULL) ||
        (req->value.len > 0 && req->value.data == NULL)) {
        return "a place or value has a length, but its data is NULL";
    }
    for (size_t i = 0; i < req->n_peers; i++) {
        if (req->peers == NULL || req->peers[i] == NULL) {
            return "a peer id is NULL";
        }
    }
    bool needs_peers = op == DBR_SEAL_OP_ADD || op == DBR_SEAL_OP_REMOVE;
    return needs_peers && req->n_peers == 0 ? "the list of peer ids is empty" : NULL;
}

static int submit(debros_node *node, debros_sealed *req, debros_sealed_cb cb,
                  enum dbr_seal_op op)
{
    dbr_assert(node != NULL && req != NULL);
    int err = 0;
    const char *wrong = check(req, op, &err);
    if (wrong != NULL) {
        return dbr_call_refuse(&req->base, err, wrong);
    }
    struct dbr_call *call =
        dbr_call_begin(DBR_CALL_SEAL, &req->base, DBR_REQUEST_EXEC, cb != NULL);
    const char *seal = op == DBR_SEAL_OP_LIST ? "all" : req->seal; /* any valid name */
    err = call == NULL ? DEBROS_ENOMEM : dbr_seal_attach(call, req->ns, seal);
    if (err != 0) {
        return err;
    }
    call->callback.sealed = cb;
    call->request.ns = call->sealed->id.ns;
    call->sealed->op = op;
    if (op == DBR_SEAL_OP_SEAL || op == DBR_SEAL_OP_OPEN) {
        call->sealed->result = req->value;
    }
    struct dbr_seal_place place = {.kind = DBR_SEAL_DATA, .name = req->place};
    if (op == DBR_SEAL_OP_SEAL &&
        !dbr_seal_values_add(call, &call->sealed->result, place, 1)) {
        return dbr_seal_refuse(call, DEBROS_ENOMEM, "out of memory");
    }
    if (op == DBR_SEAL_OP_LIST && !dbr_seal_list_begin(call)) {
        return dbr_seal_refuse(call, DEBROS_ENOMEM, "out of memory");
    }
    return dbr_call_submit(node, call);
}

int debros_seal(debros_node *node, debros_sealed *req, debros_sealed_cb cb)
{
    return submit(node, req, cb, DBR_SEAL_OP_SEAL);
}

int debros_seal_open(debros_node *node, debros_sealed *req, debros_sealed_cb cb)
{
    return submit(node, req, cb, DBR_SEAL_OP_OPEN);
}

int debros_open(debros_node *node, debros_sealed *req, debros_sealed_cb cb)
{
    return debros_seal_open(node, req, cb);
}

int debros_seal_create(debros_node *node, debros_sealed *req, debros_sealed_cb cb)
{
    return submit(node, req, cb, DBR_SEAL_OP_CREATE);
}

int debros_seal_add(debros_node *node, debros_sealed *req, debros_sealed_cb cb)
{
    return submit(node, req, cb, DBR_SEAL_OP_ADD);
}

int debros_seal_remove(debros_node *node, debros_sealed *req, debros_sealed_cb cb)
{
    return submit(node, req, cb, DBR_SEAL_OP_REMOVE);
}

int debros_seal_rotate(debros_node *node, debros_sealed *req, debros_sealed_cb cb)
{
    return submit(node, req, cb, DBR_SEAL_OP_ROTATE);
}

int debros_seal_list(debros_node *node, debros_sealed *req, debros_sealed_cb cb)
{
    return submit(node, req, cb, DBR_SEAL_OP_LIST);
}

int debros_seal_show(debros_node *node, debros_sealed *req, debros_sealed_cb cb)
{
    return submit(node, req, cb, DBR_SEAL_OP_SHOW);
}

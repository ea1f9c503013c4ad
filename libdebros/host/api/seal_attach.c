#include "api/seal_attach.h"

#include <string.h>

#include "pubsub/wire/message.h"
#include "runtime/seal/call.h"
#include "seal/replay.h"

#define KV_VALUE_MAX (DBR_KV_VALUE_MAX - DBR_SEAL_OVERHEAD)
#define PAYLOAD_MAX  (DBR_PUBSUB_PAYLOAD_MAX - DBR_SEAL_OVERHEAD - DBR_SEAL_STAMP)
#define NO_ADD       "members cannot add to a sealed value: use get and cas"

int dbr_seal_refuse(struct dbr_call *call, int err, const char *why)
{
    debros_req *req = call->req;
    dbr_call_destroy(call);
    return dbr_call_refuse(req, err, why);
}

int dbr_seal_attach(struct dbr_call *call, const char *ns, const char *seal)
{
    if (seal == NULL) {
        return 0;
    }
    ns = ns == NULL ? DBR_API_NAMESPACE : ns;
    call->sealed = dbr_arena_calloc(&call->request.arena, 1, sizeof(*call->sealed));
    if (call->sealed == NULL) {
        return dbr_seal_refuse(call, DEBROS_ENOMEM, "out of memory");
    }
    if (strlen(ns) > DBR_SQL_MAX_NAME) {
        return dbr_seal_refuse(call, DEBROS_EINVAL,
                               "the name of a namespace has at most 63 bytes");
    }
    memcpy(call->sealed->id.ns, ns, strlen(ns));
    if (!dbr_seal_name_parse(&call->sealed->id.name, seal)) {
        return dbr_seal_refuse(call, DEBROS_EINVAL,
                               "the name of the seal is not valid: use NAME or "
                               "PEER_ID/NAME, with 1 to 63 of a-z, A-Z, 0-9 and ._-");
    }
    return 0;
}

static int attach_value(struct dbr_call *call, debros_bytes *value, debros_bytes key,
                        size_t n)
{
    struct dbr_seal_place place = {.kind = DBR_SEAL_KEY, .name = key};
    if (value->len > KV_VALUE_MAX) {
        return dbr_seal_refuse(call, DEBROS_ELIMIT,
                               "a sealed value has at most 1,048,531 bytes");
    }
    return dbr_seal_values_add(call, value, place, n)
               ? 0
               : dbr_seal_refuse(call, DEBROS_ENOMEM, "out of memory");
}

static int attach_ops(struct dbr_call *call, debros_kv *req)
{
    debros_kv_op *ops =
        dbr_arena_memdup(&call->request.arena, req->ops, req->n_ops * sizeof(*ops));
    int err = 0;
    if (ops == NULL) {
        return dbr_seal_refuse(call, DEBROS_ENOMEM, "out of memory");
    }
    req->ops = ops;
    for (size_t i = 0; err == 0 && i < req->n_ops; i++) {
        enum debros_kv_type type = ops[i].type;
        if (type == DEBROS_KV_ADD) {
            err = dbr_seal_refuse(call, DEBROS_EINVAL, NO_ADD);
        } else if (type == DEBROS_KV_PUT || type == DEBROS_KV_CREATE ||
                   type == DEBROS_KV_CAS) {
            err = attach_value(call, &ops[i].value, ops[i].key, req->n_ops);
        }
    }
    return err;
}

int dbr_seal_attach_kv(struct dbr_call *call, debros_kv *req,
                       const struct dbr_kv_kind *kind)
{
    int err = dbr_seal_attach(call, req->ns, req->seal);
    if (err != 0 || req->seal == NULL) {
        return err;
    }
    const struct dbr_command *command = &dbr_commands[kind->command];
    if (dbr_command_place(command, DBR_PARAM_VALUE) != SIZE_MAX) {
        return attach_value(call, &req->value, req->key, 1);
    }
    if (command->stores) { /* the member would compute the value */
        return dbr_seal_refuse(call, DEBROS_EINVAL, NO_ADD);
    }
    return kind->shape == DBR_KV_COMMIT ? attach_ops(call, req) : 0;
}

/* Checks what the encryption depends on. The core checks the rest. */
static const char *check_posts(const debros_post *posts, size_t n, int *err)
{
    size_t size = 0;
    *err = n > DBR_PUBSUB_POSTS_MAX ? DEBROS_ELIMIT : DEBROS_EINVAL;
    if (posts == NULL || n == 0 || n > DBR_PUBSUB_POSTS_MAX) {
        return "a call publishes 1 to 1,024 messages";
    }
    for (size_t i = 0; i < n; i++) {
        if (posts[i].topic == NULL || strlen(posts[i].topic) > DBR_TOPIC_MAX) {
            return "a topic has 1 to 256 bytes";
        }
        if (posts[i].payload.len > 0 && posts[i].payload.data == NULL) {
            return "a payload has a length, but its data is NULL";
        }
        size += posts[i].payload.len;
        if (posts[i].payload.len > PAYLOAD_MAX || size > DBR_PUBSUB_POSTS_SIZE) {
            *err = DEBROS_ELIMIT;
            return "a sealed payload has at most 1,044,419 bytes, and a call 16 MiB";
        }
    }
    return NULL;
}

int dbr_seal_attach_pubsub(struct dbr_call *call, const char *seal)
{
    struct dbr_request *request = &call->request;
    size_t n = request->n_posts;
    if (seal == NULL || request->type == DBR_REQUEST_TOPICS ||
        (request->type == DBR_REQUEST_PUBLISH && n == 0)) {
        return 0;
    }
    int err = dbr_seal_attach(call, request->ns, seal);
    if (err != 0 || request->type == DBR_REQUEST_SUBSCRIBE) {
        return err;
    }
    const char *wrong = check_posts(request->posts, n, &err);
    if (wrong != NULL) {
        return dbr_seal_refuse(call, err, wrong);
    }
    debros_post *posts =
        dbr_arena_memdup(&request->arena, request->posts, n * sizeof(*posts));
    bool ok = posts != NULL;
    for (size_t i = 0; ok && i < n; i++) {
        struct dbr_seal_place place = {.kind = DBR_SEAL_MESSAGE,
                                       .name = dbr_bytes_str(posts[i].topic)};
        ok = dbr_seal_values_add(call, &posts[i].payload, place, n);
    }
    request->posts = posts;
    return ok ? 0 : dbr_seal_refuse(call, DEBROS_ENOMEM, "out of memory");
}

/* Calls of the key-value store. Each is one transaction or one query with commands. */
#include "api/seal_attach.h"
#include "base/check.h"
#include "runtime/calls/kv_statement.h"
#include "runtime/handle.h"

#define LIST_DEFAULT 1000u
#define DEFAULT_NS   "default"
#define NO_SUCH_KEY  "the key does not exist"

/* ---- The operations --------------------------------------------------------------- */

static const struct dbr_kv_kind put = {.command = DBR_CMD_KV_PUT,
                                       .with_ttl = DBR_CMD_KV_PUT_TTL};
static const struct dbr_kv_kind create = {.command = DBR_CMD_KV_CREATE,
                                          .with_ttl = DBR_CMD_KV_CREATE_TTL,
                                          .if_no_row = DEBROS_EEXISTS,
                                          .why = "the key exists already"};
static const struct dbr_kv_kind cas = {.command = DBR_CMD_KV_CAS,
                                       .with_ttl = DBR_CMD_KV_CAS_TTL};
static const struct dbr_kv_kind take = {.command = DBR_CMD_KV_TAKE,
                                        .gives_value = true,
                                        .if_no_row = DEBROS_ENOTFOUND,
                                        .why = NO_SUCH_KEY};
static const struct dbr_kv_kind erase = {.command = DBR_CMD_KV_DELETE};
static const struct dbr_kv_kind get = {.command = DBR_CMD_KV_GET,
                                       .gives_value = true,
                                       .if_no_row = DEBROS_ENOTFOUND,
                                       .why = NO_SUCH_KEY};
static const struct dbr_kv_kind touch = {
    .command = DBR_CMD_KV_TOUCH, .if_no_row = DEBROS_ENOTFOUND, .why = NO_SUCH_KEY};
static const struct dbr_kv_kind add = {
    .command = DBR_CMD_KV_ADD,
    .gives_value = true,
    .if_no_row = DEBROS_ECONFLICT,
    .why = "the value is not an integer, or the sum does not fit into 64 bits"};
static const struct dbr_kv_kind compare = {.command = DBR_CMD_KV_CHECK,
                                           .without_version = DBR_CMD_KV_ABSENT};
static const struct dbr_kv_kind exists = {DBR_KV_EXISTS, DBR_CMD_KV_LIST};
static const struct dbr_kv_kind list = {DBR_KV_LIST, DBR_CMD_KV_LIST};
static const struct dbr_kv_kind clear = {DBR_KV_CLEAR, DBR_CMD_KV_CLEAR};
static const struct dbr_kv_kind get_many = {DBR_KV_GET_MANY, DBR_CMD_KV_MANY};
static const struct dbr_kv_kind commit = {DBR_KV_COMMIT};

/* What debros_kv_commit() takes. */
static const struct {
    const struct dbr_kv_kind *kind;
    int32_t expect; /* the rows that it must change; -1: any number */
} steps[] = {
    [DEBROS_KV_GET] = {&get, -1},      [DEBROS_KV_PUT] = {&put, 1},
    [DEBROS_KV_CREATE] = {&create, 1}, [DEBROS_KV_CAS] = {&cas, 1},
    [DEBROS_KV_DELETE] = {&erase, -1}, [DEBROS_KV_ADD] = {&add, 1},
    [DEBROS_KV_TOUCH] = {&touch, 1},   [DEBROS_KV_CHECK] = {&compare, 1},
};

static size_t count_statements(const debros_kv *req)
{
    size_t n = 0;
    for (size_t i = 0; i < req->n_ops; i++) {
        n += dbr_kv_count_statements(&req->ops[i]);
    }
    return n;
}

/* ---- Checks ------------------------------------------------------------------------ */

static debros_kv_op as_op(const debros_kv *req)
{
    return (debros_kv_op){.key = req->key,
                          .value = req->value,
                          .version = req->version,
                          .ttl_ms = req->ttl_ms,
                          .delta = req->delta};
}

static const char *check_ops(const debros_kv *req, const struct dbr_kv_kind *kind,
                             int *err)
{
    if (req->n_ops > 0 && req->ops == NULL) {
        return "the request has n_ops, but ops is NULL";
    }
    if (req->n_ops > DBR_KV_MANY) {
        *err = DEBROS_ELIMIT;
        return "there are at most 128 operations in one call";
    }
    for (size_t i = 0; i < req->n_ops; i++) {
        const debros_kv_op *op = &req->ops[i];
        size_t type = kind == &get_many ? DEBROS_KV_GET : (size_t)op->type;
        if (type >= DBR_COUNT(steps) || steps[type].kind == NULL) {
            *err = DEBROS_EINVAL;
            return "the operation is not valid";
        }
        bool has_check = kind == &commit && dbr_kv_count_statements(op) > 1;
        const char *wrong =
            dbr_kv_check(has_check ? &compare : steps[type].kind, op, err);
        if (wrong != NULL) {
            return wrong;
        }
    }
    return NULL;
}

static const char *check_range(const debros_kv *req, const struct dbr_kv_kind *kind,
                               int *err)
{
    if (req->key.len > 0 && req->key.data == NULL) {
        return "a key or value has a length, but its data is NULL";
    }
    if (kind == &clear && req->key.data == NULL) {
        return "the prefix is missing: to delete all keys, use a length of 0 with data "
               "that is not NULL";
    }
    *err = DEBROS_ELIMIT;
    if (req->key.len > DBR_KV_KEY_MAX || req->after.len > DBR_KV_KEY_MAX) {
        return "a key has at most 1,024 bytes";
    }
    return req->limit > DBR_KV_LIST_MAX
               ? "a list has at most 10,000 keys: use `after` to get more"
               : NULL;
}

static const char *check(const debros_kv *req, const struct dbr_kv_kind *kind, int *err)
{
    *err = DEBROS_EINVAL;
    if (req->level < DEBROS_LINEARIZABLE || req->level > DEBROS_AUTO) {
        return "the consistency level is not valid";
    }
    if (kind == &get_many || kind == &commit) {
        return check_ops(req, kind, err);
    }
    if (kind == &list || kind == &clear) {
        return check_range(req, kind, err);
    }
    debros_kv_op one = as_op(req);
    return dbr_kv_check(kind == &exists ? &get : kind, &one, err);
}

/* ---- Calls ------------------------------------------------------------------------- */

static bool build_commit(struct dbr_request *request, const debros_kv *req,
                         debros_statement *out)
{
    struct dbr_arena *arena = &request->arena;
    int32_t *expect = dbr_arena_calloc(arena, request->n_statements, sizeof(*expect));
    request->expect = expect;
    if (expect == NULL) {
        return false;
    }
    for (size_t i = 0; i < req->n_ops; i++) {
        const debros_kv_op *op = &req->ops[i];
        for (size_t left = dbr_kv_count_statements(op); left > 0; left--) {
            enum debros_kv_type type = left > 1 ? DEBROS_KV_CHECK : op->type;
            *expect++ = steps[type].expect;
            if (!dbr_kv_build(arena, steps[type].kind, op, out++)) {
                return false;
            }
        }
    }
    return true;
}

static bool build(struct dbr_call *call, const debros_kv *req,
                  const struct dbr_kv_kind *kind)
{
    struct dbr_request *request = &call->request;
    struct dbr_arena *arena = &request->arena;
    size_t n = kind == &commit ? count_statements(req) : 1;
    debros_statement *out = dbr_arena_calloc(arena, n, sizeof(*out));
    request->statements = out;
    request->n_statements = n;
    if (out == NULL) {
        return false;
    }
    call->limit = req->limit == 0 ? LIST_DEFAULT : req->limit;
    debros_kv_op one = as_op(req);
    switch (kind->shape) {
    case DBR_KV_ONE_KEY:
        return dbr_kv_build(arena, kind, &one, out);
    case DBR_KV_EXISTS:
        return dbr_kv_build_exists(arena, req->key, out);
    case DBR_KV_LIST:
        return dbr_kv_build_list(arena, req, call->limit, out);
    case DBR_KV_CLEAR:
        return dbr_kv_build_clear(arena, req, call->limit, out);
    case DBR_KV_GET_MANY:
        return dbr_kv_build_get_many(arena, req->ops, req->n_ops, out);
    case DBR_KV_COMMIT:
        return build_commit(request, req, out);
    }
    dbr_unreachable();
}

static int submit(debros_node *node, debros_kv *req, debros_kv_cb cb,
                  const struct dbr_kv_kind *kind)
{
    dbr_assert(node != NULL && req != NULL);
    int err = 0;
    const char *wrong = check(req, kind, &err);
    if (wrong != NULL) {
        return dbr_call_refuse(&req->base, err, wrong);
    }
    bool is_query = kind != &commit && dbr_commands[kind->command].in_query;
    struct dbr_call *call =
        dbr_call_begin(DBR_CALL_KV, &req->base,
                       is_query ? DBR_REQUEST_QUERY : DBR_REQUEST_EXEC, cb != NULL);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    debros_kv in = *req;
    err = dbr_seal_attach_kv(call, &in, kind);
    if (err != 0) {
        return err;
    }
    if (!build(call, &in, kind)) {
        dbr_call_destroy(call);
        return dbr_call_refuse(&req->base, DEBROS_ENOMEM, "out of memory");
    }
    call->callback.kv = cb;
    call->kv = kind;
    call->request.ns = req->ns == NULL ? DEFAULT_NS : req->ns;
    call->request.level = req->level;
    return dbr_call_submit(node, call);
}

int debros_kv_put(debros_node *node, debros_kv *req, debros_kv_cb cb)
{
    return submit(node, req, cb, &put);
}

int debros_kv_create(debros_node *node, debros_kv *req, debros_kv_cb cb)
{
    return submit(node, req, cb, &create);
}

int debros_kv_cas(debros_node *node, debros_kv *req, debros_kv_cb cb)
{
    return submit(node, req, cb, &cas);
}

int debros_kv_take(debros_node *node, debros_kv *req, debros_kv_cb cb)
{
    return submit(node, req, cb, &take);
}

int debros_kv_delete(debros_node *node, debros_kv *req, debros_kv_cb cb)
{
    return submit(node, req, cb, &erase);
}

int debros_kv_get(debros_node *node, debros_kv *req, debros_kv_cb cb)
{
    return submit(node, req, cb, &get);
}

int debros_kv_exists(debros_node *node, debros_kv *req, debros_kv_cb cb)
{
    return submit(node, req, cb, &exists);
}

int debros_kv_list(debros_node *node, debros_kv *req, debros_kv_cb cb)
{
    return submit(node, req, cb, &list);
}

int debros_kv_touch(debros_node *node, debros_kv *req, debros_kv_cb cb)
{
    return submit(node, req, cb, &touch);
}

int debros_kv_add(debros_node *node, debros_kv *req, debros_kv_cb cb)
{
    return submit(node, req, cb, &add);
}

int debros_kv_clear(debros_node *node, debros_kv *req, debros_kv_cb cb)
{
    return submit(node, req, cb, &clear);
}

int debros_kv_get_many(debros_node *node, debros_kv *req, debros_kv_cb cb)
{
    return submit(node, req, cb, &get_many);
}

int debros_kv_commit(debros_node *node, debros_kv *req, debros_kv_cb cb)
{
    return submit(node, req, cb, &commit);
}

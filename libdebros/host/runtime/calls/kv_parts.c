/* Answers that are larger than one message: the call asks several times, for less each
 * time.
 *
 * A list returns fewer keys and says that there are more. get_many reads the keys in
 * parts, and then the version of each key once more. If no version has changed, all keys
 * had these values at the same time, between the last part and the first version. */
#include <string.h>

#include "base/check.h"
#include "runtime/calls/kv_answer.h"
#include "runtime/calls/kv_statement.h"

#define PART_MIN 8u /* as many values of 1 MiB fit into an answer */
/* Parts that are read again because they were changed meanwhile. */
#define REREADS_MAX 16u

/* Completes the call with an error. */
static bool give_up(struct dbr_request *request, int status, const char *why)
{
    request->status = status;
    request->detail = why;
    return false;
}

/* ---- What is asked next ------------------------------------------------------------ */

/* Makes room for the next statement; NULL: out of memory. */
static debros_statement *prepare(struct dbr_request *request)
{
    debros_statement *out = dbr_arena_calloc(&request->arena, 1, sizeof(*out));
    dbr_sql_reply_destroy(request->sql);
    request->sql = NULL;
    request->status = 0;
    request->detail = NULL;
    request->statements = out;
    return out;
}

static bool list_fewer(struct dbr_call *call, const debros_kv *req)
{
    struct dbr_request *request = &call->request;
    debros_statement *out = prepare(request);
    call->limit = call->limit / 4 > PART_MIN ? call->limit / 4 : PART_MIN;
    return (out != NULL && dbr_kv_build_list(&request->arena, req, call->limit, out)) ||
           give_up(request, DEBROS_ENOMEM, "out of memory");
}

static bool read_part(struct dbr_call *call, const debros_kv *req, size_t begin)
{
    struct dbr_kv_parts *parts = call->kv_parts;
    struct dbr_request *request = &call->request;
    debros_statement *out = prepare(request);
    size_t left = req->n_ops - begin;
    parts->begin = begin;
    parts->end = begin + (left < PART_MIN ? left : PART_MIN);
    return (out != NULL && dbr_kv_build_get_many(&request->arena, &req->ops[begin],
                                                 parts->end - begin, out)) ||
           give_up(request, DEBROS_ENOMEM, "out of memory");
}

static bool check_next(struct dbr_call *call, const debros_kv *req)
{
    struct dbr_request *request = &call->request;
    debros_statement *out = prepare(request);
    debros_bytes key = req->ops[call->kv_parts->n_checked].key;
    return (out != NULL && dbr_kv_build_exists(&request->arena, key, out)) ||
           give_up(request, DEBROS_ENOMEM, "out of memory");
}

/* ---- What was answered ------------------------------------------------------------- */

/* The memory of the answer is freed before the call ends. */
static bool keep(struct dbr_arena *arena, debros_bytes *bytes)
{
    if (bytes->len > 0) {
        bytes->data = dbr_arena_memdup(arena, bytes->data, bytes->len);
    }
    return bytes->len == 0 || bytes->data != NULL;
}

static bool keep_part(struct dbr_call *call, const debros_kv *req)
{
    struct dbr_kv_parts *parts = call->kv_parts;
    struct dbr_arena *arena = &call->request.arena;
    dbr_kv_match(&parts->pairs[parts->begin], &req->ops[parts->begin],
                 parts->end - parts->begin, &call->request.sql->results[0]);
    for (size_t i = parts->begin; i < parts->end; i++) {
        parts->pairs[i].key = req->ops[i].key;
        if (!keep(arena, &parts->pairs[i].value) ||
            !keep(arena, &parts->pairs[i].version)) {
            return false;
        }
    }
    parts->n_read = parts->end > parts->n_read ? parts->end : parts->n_read;
    parts->n_checked = 0;
    return true;
}

static bool is_unchanged(const struct dbr_call *call, const debros_kv *req)
{
    const struct dbr_kv_parts *parts = call->kv_parts;
    debros_pair now;
    dbr_kv_match(&now, &req->ops[parts->n_checked], 1, &call->request.sql->results[0]);
    return dbr_bytes_equal(now.version, parts->pairs[parts->n_checked].version);
}

static bool read_on(struct dbr_call *call, const debros_kv *req)
{
    struct dbr_kv_parts *parts = call->kv_parts;
    struct dbr_request *request = &call->request;
    bool is_part = parts->begin < parts->end;
    if (request->sql->n_results != 1) {
        return give_up(request, DEBROS_EPROTO, "the member's answer is malformed");
    }
    if (is_part && !keep_part(call, req)) {
        return give_up(request, DEBROS_ENOMEM, "out of memory for the values");
    }
    if (!is_part && !is_unchanged(call, req)) {
        return ++parts->n_rereads > REREADS_MAX
                   ? give_up(request, DEBROS_EBUSY,
                             "the keys changed while their values were read: get fewer "
                             "keys at a time")
                   : read_part(call, req, parts->n_checked);
    }
    if (is_part && parts->n_read < req->n_ops) {
        return read_part(call, req, parts->n_read);
    }
    parts->n_checked += !is_part;
    parts->begin = parts->end;
    return parts->n_checked < req->n_ops && check_next(call, req);
}

static bool begin(struct dbr_call *call, const debros_kv *req)
{
    struct dbr_arena *arena = &call->request.arena;
    call->kv_parts = dbr_arena_calloc(arena, 1, sizeof(*call->kv_parts));
    debros_pair *pairs = dbr_arena_calloc(arena, req->n_ops, sizeof(*pairs));
    if (call->kv_parts == NULL || pairs == NULL) {
        return give_up(&call->request, DEBROS_ENOMEM, "out of memory");
    }
    call->kv_parts->pairs = pairs;
    return read_part(call, req, 0);
}

bool dbr_kv_go_on(struct dbr_call *call)
{
    const debros_kv *req = (const debros_kv *)call->req;
    struct dbr_request *request = &call->request;
    if (request->sql != NULL && request->sql->index > request->min_index) {
        request->min_index = request->sql->index; /* later answers must not be older */
        request->min_log = request->sql->log;
    }
    if (call->kv_parts != NULL) {
        return request->status == 0 && request->sql != NULL && read_on(call, req);
    }
    if (request->status != DEBROS_ELIMIT) {
        return false;
    }
    if (call->kv->shape == DBR_KV_LIST && req->with_values && call->limit > PART_MIN) {
        return list_fewer(call, req);
    }
    return call->kv->shape == DBR_KV_GET_MANY && req->n_ops > PART_MIN &&
           begin(call, req);
}

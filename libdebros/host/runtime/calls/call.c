#include "runtime/calls/call.h"

#include "base/alloc.h"
#include "base/check.h"

struct dbr_call *dbr_call_create(enum dbr_call_kind kind, debros_req *req)
{
    struct dbr_call *call = dbr_calloc(1, sizeof(*call));
    if (call == NULL) {
        return NULL;
    }
    call->kind = kind;
    call->req = req;
    call->refs = 1;
    call->submit = (struct dbr_mail){.type = DBR_MAIL_SUBMIT, .call = call};
    call->cancel = (struct dbr_mail){.type = DBR_MAIL_CANCEL, .call = call};
    dbr_list_init(&call->link);
    dbr_list_init(&call->request.link);
    dbr_arena_init(&call->request.arena, 0);
    return call;
}

void dbr_call_destroy(struct dbr_call *call)
{
    dbr_sql_reply_destroy(call->request.sql);
    dbr_event_destroy(call->request.reply);
    dbr_arena_finish(&call->request.arena);
    dbr_free(call);
}

struct dbr_call *dbr_call_begin(enum dbr_call_kind kind, debros_req *req,
                                enum dbr_request_type type, bool has_callback)
{
    struct dbr_call *call = dbr_call_create(kind, req);
    if (call == NULL) {
        (void)dbr_call_refuse(req, DEBROS_ENOMEM, "out of memory");
        return NULL;
    }
    call->has_callback = has_callback;
    call->request.type = type;
    return call;
}

/* Status and reason share one pointer, which has only 32 bits on some machines. */
#define STATUS_BITS 8

void dbr_call_set_outcome(debros_req *req, int status, int reason)
{
    unsigned code = 0U - (unsigned)status;
    dbr_assert(code >> STATUS_BITS == 0);
    req->reserved[1] = (void *)((uintptr_t)reason << STATUS_BITS | code);
    req->reserved[2] = req; /* there is an outcome */
}

int dbr_call_last_status(const debros_req *req)
{
    return -(int)((uintptr_t)req->reserved[1] & ((1U << STATUS_BITS) - 1));
}

int dbr_call_last_reason(const debros_req *req)
{
    return (int)((uintptr_t)req->reserved[1] >> STATUS_BITS);
}

int dbr_call_refuse(debros_req *req, int err, const char *why)
{
    req->detail = why;
    dbr_call_set_outcome(req, err, 0);
    return err;
}

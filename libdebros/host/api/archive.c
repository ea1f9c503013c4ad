/* The call of an archiver. node/group/archive/ answers it. */
#include "command/archive.h"

#include "base/check.h"
#include "runtime/calls/call.h"

struct command {
    debros_statement statement;
    debros_value param;
};

int debros_archive_fetch(debros_node *node, debros_archive *req, debros_archive_cb cb)
{
    struct dbr_archive_request request;
    dbr_assert(node != NULL && req != NULL);
    if (req->request.data == NULL ||
        !dbr_archive_request_decode(&request, req->request)) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL,
                               "the request of the archiver is malformed");
    }
    struct dbr_call *call =
        dbr_call_begin(DBR_CALL_ARCHIVE, &req->base, DBR_REQUEST_QUERY, cb != NULL);
    struct command *command =
        call != NULL ? dbr_arena_alloc(&call->request.arena, sizeof(*command)) : NULL;
    if (command == NULL) {
        if (call != NULL) {
            dbr_call_destroy(call);
        }
        return dbr_call_refuse(&req->base, DEBROS_ENOMEM, "out of memory");
    }
    *command = (struct command){{DBR_COMMAND(DBR_CMD_ARCHIVE), &command->param, 1},
                                dbr_sql_blob(req->request.data, req->request.len)};
    call->callback.archive = cb;
    call->request.ns = DBR_SQL_SYSTEM_NAMESPACE;
    call->request.statements = &command->statement;
    call->request.n_statements = 1;
    return dbr_call_submit(node, call);
}

#include "core/sql_answers.h"

#include "core/handles.h"
#include "core/remote_requests.h"
#include "directory/sync.h"
#include "frame/operations.h"
#include "frame/request_kind.h"
#include "frame/wake.h"
#include "membership/advertised.h"
#include "membership/clients.h"
#include "membership/joins.h"
#include "membership/membership.h"
#include "messaging/pubsub_rights.h"
#include "requests/sql_requests.h"
#include "sessions/result_cursor.h"
#include "sessions/watch.h"
#include "sql/sql.h"

static bool wakes_exactly(const struct dbr_operation *op)
{
    return op->row != NULL
               ? op->row->wakes_exactly
               : op->kind == DBR_OPERATION_WATCH || op->kind == DBR_OPERATION_STREAM ||
                     op->kind == DBR_OPERATION_PARTITION ||
                     op->kind == DBR_OPERATION_STREAM_STEP;
}

static void deliver(struct dbr_core *core, struct dbr_operation *op,
                    struct dbr_sql_reply *reply, dbr_time now)
{
    int status = reply != NULL ? reply->status : DEBROS_ENOMEM;
    if (!wakes_exactly(op)) {
        dbr_wake_all(core);
    }
    switch (op->kind) {
    case DBR_OPERATION_REQUEST:
        if (op->then != NULL) {
            dbr_operation_resume(core, op, reply, now);
        } else {
            dbr_sql_request_done(core, op, reply, now);
        }
        return;
    case DBR_OPERATION_DIRECTORY:
    case DBR_OPERATION_PARTITION:
    case DBR_OPERATION_STREAM_STEP:
        op->answered(core, op, reply, now);
        reply = NULL;
        break;
    case DBR_OPERATION_MEMBERS:
        dbr_membership_loaded(core, reply, now);
        break;
    case DBR_OPERATION_ANNOUNCE:
        dbr_advertised_announced(core, status, now);
        break;
    case DBR_OPERATION_JOIN:
        dbr_joins_done(core, op, reply, now);
        break;
    case DBR_OPERATION_RIGHTS:
        dbr_pubsub_rights_answered(core, op->token, reply, now);
        dbr_handles_answered(core, op->token, reply, now);
        break;
    case DBR_OPERATION_WATCH:
        dbr_watch_answered(core, op, reply, now);
        break;
    case DBR_OPERATION_STREAM:
        dbr_result_cursor_answered(core, op, reply, now);
        break;
    case DBR_OPERATION_HELLO:
        dbr_clients_checked(core, op, reply, now);
        dbr_sql_reply_destroy(reply);
        return; /* the operation goes with the answer */
    case DBR_OPERATION_END_GRANTS:
    case DBR_OPERATION_REACH:
    case DBR_OPERATION_DISCOVERY:
    case DBR_OPERATION_SEARCH:
    case DBR_OPERATION_BOOTSTRAP:
    case DBR_OPERATION_SERVICE:
    case DBR_OPERATION_SURVEY:
        break;
    }
    dbr_sql_reply_destroy(reply);
    dbr_operation_destroy(core, op);
}

void dbr_sql_answer_take(struct dbr_core *core, const struct dbr_sql_event *event,
                         dbr_time now)
{
    struct dbr_operation *op = dbr_operation_find(core, event->token);
    struct dbr_sql_reply *reply = event->reply;
    if (op == NULL || (reply != NULL && reply->status != 0 &&
                       dbr_remote_requests_repeat(core, op, reply, now))) {
        dbr_sql_reply_destroy(reply);
    } else if (reply == NULL || !reply->has_groups ||
               !dbr_sync_begin(core, op, reply, deliver, now)) {
        deliver(core, op, reply, now);
    }
}

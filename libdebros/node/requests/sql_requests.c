/* The SQL requests of the public API. */
#include "requests/sql_requests.h"

#include "base/detail.h"
#include "cluster/commands.h"
#include "command/description.h"
#include "command/types.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "requests/partitions/counts.h"
#include "requests/partitions/merge.h"
#include "requests/partitions/partitions.h"
#include "requests/system_requests.h"
#include "sessions/result_cursor.h"
#include "sessions/streams/reader.h"
#include "sessions/watch.h"
#include "sql/route/archiver.h"
#include "sql/router.h"

/* Sends it by op->partitions. */
static void send(struct dbr_core *core, struct dbr_operation *op,
                 const debros_statement *statement, dbr_time now)
{
    struct dbr_request *request = op->request;
    char name[DBR_PARTITION_NAME_SIZE];
    const char *ns = op->partitions == 0
                         ? request->ns
                         : dbr_partitions_choose(name, request, op->partitions);
    int err;
    if (ns == NULL) {
        dbr_merge_begin(core, op, dbr_sql_request_done, now);
        return;
    }
    op->state = DBR_OPERATION_IN_SQL;
    if (request->type == DBR_REQUEST_STREAM) {
        err = dbr_result_cursor_look(core, op, now);
    } else if (request->type == DBR_REQUEST_EXEC) {
        const struct dbr_sql_transaction write = {.caller = op->caller,
                                                  .ns = ns,
                                                  .partitions = op->partitions,
                                                  .statements = request->statements,
                                                  .n_statements = request->n_statements,
                                                  .seen = request->seen,
                                                  .scope = request->scope,
                                                  .expect = request->expect};
        err =
            dbr_router_exec_for(core->router, op->token, &write, request->deadline, now);
    } else {
        struct dbr_sql_read read = {.ns = ns,
                                    .partitions = op->partitions,
                                    .caller = op->caller,
                                    .statement = *statement,
                                    .level = request->level,
                                    .freshness_ms = request->freshness_ms,
                                    .min_index = request->min_index,
                                    .min_log = request->min_log};
        if (op->partitions != 0) {
            read.level = dbr_partitions_level(request);
            read.min_index = read.min_log = 0;
        } else {
            read.partitions = request->partitions; /* of a backup */
        }
        read.may_be_near = dbr_sql_level_is_local(read.level);
        err = dbr_router_query(core->router, op->token, &read, false, request->deadline,
                               now);
    }
    if (err != 0) {
        dbr_operation_done(core, op, err, DBR_OPERATION_TOO_MANY, now);
    }
}

static bool is_of_archiver(const struct dbr_request *request)
{
    return request->type == DBR_REQUEST_QUERY &&
           dbr_archiver_is_request(request->ns, request->statements);
}

static void send_of_archiver(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now)
{
    struct dbr_request *request = op->request;
    struct dbr_sql_read read = {.caller = op->caller, .statement = *request->statements};
    debros_detail why;
    int err = dbr_archiver_admit(&read, core->router, &op->caller, &why);
    if (err != 0) {
        request->reason = debros_detail_reason(&why);
        dbr_operation_done(core, op, err, why.text, now);
        return;
    }
    op->state = DBR_OPERATION_IN_SQL;
    err = dbr_router_query(core->router, op->token, &read, true, request->deadline, now);
    if (err != 0) {
        dbr_operation_done(core, op, err, DBR_OPERATION_TOO_MANY, now);
    }
}

void dbr_sql_request_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    if (is_of_archiver(request)) {
        send_of_archiver(core, op, now);
        return;
    }
    if (!dbr_partitions_allow_name(request)) {
        debros_detail detail;
        dbr_detail_set(&detail, DEBROS_EINVAL,
                       "\"%.64s\" is not the name of a namespace: use a-z, 0-9, _ and -, "
                       "at most 63 characters, and begin with a letter or digit",
                       request->ns);
        dbr_operation_done(core, op, DEBROS_EINVAL, detail.text, now);
        return;
    }
    if (request->reads_system) {
        op->then = dbr_operation_sql_done;
        dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE, *request->statements,
                            now);
        return;
    }
    if (request->type == DBR_REQUEST_EXEC && request->n_statements == 0) {
        dbr_operation_done(core, op, 0, NULL, now);
        return;
    }
    const debros_statement *statement =
        request->describes
            ? dbr_description_command(&request->arena, 0, request->statements->sql)
            : request->statements;
    if (request->describes && statement == NULL) {
        dbr_operation_done(core, op, DEBROS_ENOMEM, NULL, now);
        return;
    }
    if ((core->partition_counts != NULL || core->access->has_partitions) &&
        dbr_partitions_concern(request)) {
        op->partitions = dbr_partition_count(core, op);
        if (request->type == DBR_REQUEST_EXEC && dbr_partition_count_holds(core, op)) {
            return;
        }
    }
    send(core, op, statement, now);
}

static void end(struct dbr_core *core, struct dbr_operation *op,
                struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_request *request = op->request;
    if (reply == NULL) {
        dbr_operation_done(core, op, DEBROS_ENOMEM, "out of memory", now);
    } else if (request->type == DBR_REQUEST_EXEC || request->type == DBR_REQUEST_QUERY) {
        if (request->describes) {
            dbr_description_check(reply);
        } else if (is_of_archiver(request)) {
            dbr_archiver_explain(reply);
        }
        request->sql = reply;
        dbr_operation_sql_done(core, op, now);
    } else if (request->type == DBR_REQUEST_STREAM) {
        dbr_result_cursor_begin(core, op, reply, now);
    } else if (request->type == DBR_REQUEST_STREAM_READ) {
        dbr_stream_reader_begin(core, op, reply, now);
    } else if (request->type == DBR_REQUEST_WATCH) {
        char name[DBR_PARTITION_NAME_SIZE];
        const char *ns = dbr_partitions_choose(name, op->request, op->partitions);
        dbr_watch_begin(core, op, ns, reply, now);
        dbr_sql_reply_destroy(reply);
    } else {
        dbr_operation_explain(core, op, reply, now);
        dbr_system_request_done(core, op, reply, now);
        dbr_sql_reply_destroy(reply);
    }
}

void dbr_sql_request_done(struct dbr_core *core, struct dbr_operation *op,
                          struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_list released;
    bool may_differ =
        core->partition_counts != NULL || (reply != NULL && reply->status != 0);
    if (!may_differ || !dbr_partitions_concern(op->request)) {
        end(core, op, reply, now);
        return;
    }
    bool goes_on = reply != NULL && dbr_partitions_reroute(core, op, reply);
    dbr_list_init(&released);
    dbr_partition_count_release(&released, core, op);
    if (goes_on) {
        dbr_sql_reply_destroy(reply);
        send(core, op, op->request->statements, now);
    } else {
        end(core, op, reply, now);
    }
    while (!dbr_list_is_empty(&released)) {
        op = DBR_LIST_ENTRY(dbr_list_pop_front(&released), struct dbr_operation, held);
        op->partitions = dbr_partition_count(core, op);
        send(core, op, op->request->statements, now);
    }
}

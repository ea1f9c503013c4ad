#include "directory/questions.h"

#include "frame/frame.h"
#include "sql/router.h"

static struct dbr_operation *create(struct dbr_core *core, uint64_t id,
                                    dbr_operation_cb answered)
{
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_DIRECTORY, DBR_TIME_NEVER);
    if (op != NULL) {
        op->id = id;
        op->answered = answered;
    }
    return op;
}

struct dbr_operation *dbr_question_ask(struct dbr_core *core, struct dbr_sql_read read,
                                       uint64_t id, dbr_time deadline,
                                       dbr_operation_cb answered, dbr_time now)
{
    struct dbr_operation *op = create(core, id, answered);
    read.ns = read.ns != NULL ? read.ns : DBR_SQL_SYSTEM_NAMESPACE;
    if (op == NULL ||
        dbr_router_query(core->router, op->token, &read, true, deadline, now) != 0) {
        dbr_operation_destroy(core, op);
        return NULL;
    }
    return op;
}

struct dbr_operation *dbr_question_ask_replica(struct dbr_core *core, struct dbr_sql *sql,
                                               struct dbr_sql_read read, uint64_t id,
                                               dbr_time deadline,
                                               dbr_operation_cb answered, dbr_time now)
{
    struct dbr_operation *op = create(core, id, answered);
    read.ns = DBR_SQL_SYSTEM_NAMESPACE;
    if (op == NULL || dbr_sql_read(sql, op->token, &read, deadline, now) != 0) {
        dbr_operation_destroy(core, op);
        return NULL;
    }
    return op;
}

bool dbr_question_propose(struct dbr_core *core, const struct dbr_commands *commands,
                          uint64_t id, dbr_operation_cb answered, dbr_time now)
{
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_DIRECTORY, DBR_TIME_NEVER);
    if (dbr_operation_propose(core, op, commands, now) != 0) {
        return false;
    }
    op->id = id;
    op->answered = answered;
    return true;
}

const debros_result *dbr_question_rows(const struct dbr_sql_reply *reply)
{
    return reply != NULL && reply->status == 0 && reply->n_results == 1 ? reply->results
                                                                        : NULL;
}

#include "frame/stats.h"

#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"

enum dbr_stats_kind dbr_core_stats_kind(const struct dbr_request *request)
{
    switch (request->type) {
    case DBR_REQUEST_EXEC:
    case DBR_REQUEST_QUERY:
        return request->n_statements == 0
                   ? DBR_STATS_SQL_WRITE
                   : dbr_stats_kind_of(request->statements,
                                       request->type == DBR_REQUEST_QUERY);
    case DBR_REQUEST_STREAM_TAKE: /* a wait is no latency */
        return request->streams != NULL && request->streams->wait_ms != 0
                   ? DBR_STATS_NONE
                   : DBR_STATS_SQL_WRITE;
    case DBR_REQUEST_STREAM:
    case DBR_REQUEST_STREAM_READ:
        return DBR_STATS_SQL_READ;
    case DBR_REQUEST_WATCH:
        return DBR_STATS_KV_READ;
    case DBR_REQUEST_TX_RUN:
    case DBR_REQUEST_TX_COMMIT:
        return DBR_STATS_TRANSACTION;
    case DBR_REQUEST_FIND_PEER:
    case DBR_REQUEST_DHT_PUT:
    case DBR_REQUEST_DHT_GET:
    case DBR_REQUEST_DHT_REMOVE:
    case DBR_REQUEST_DHT_PROVIDE:
    case DBR_REQUEST_DHT_UNPROVIDE:
    case DBR_REQUEST_DHT_PROVIDERS:
    case DBR_REQUEST_DHT_TABLE:
        return DBR_STATS_DHT;
    /* A client sends no request for these, so they do not count for a program either. */
    case DBR_REQUEST_TX_BEGIN:
    case DBR_REQUEST_TX_ROLLBACK:
    case DBR_REQUEST_SUBSCRIBE:
    case DBR_REQUEST_PUBLISH:
    case DBR_REQUEST_TOPICS:
    case DBR_REQUEST_ASK:
    case DBR_REQUEST_RPC_CALL:
    case DBR_REQUEST_RPC_ACCEPT:
    case DBR_REQUEST_RPC_REPLY:
        return DBR_STATS_NONE;
    default:
        return DBR_STATS_ADMIN;
    }
}

/* A member that passes a request on counts it itself. */
void dbr_core_stats_begin(const struct dbr_core *core, struct dbr_operation *op,
                          dbr_time now)
{
    bool is_passed_on = op->stream != 0 && op->caller.kind == DBR_CALLER_MEMBER;
    op->stats_kind = is_passed_on ? DBR_STATS_NONE : dbr_core_stats_kind(op->request);
    op->began_us = dbr_time_us(&core->now_us, now);
}

void dbr_core_stats_end(struct dbr_core *core, const struct dbr_operation *op,
                        dbr_time now)
{
    const struct dbr_request *request = op->request;
    /* debros_sql_run() sends such a query again as a write. */
    if (request->reason != DEBROS_REASON_STATEMENT_WRITES) {
        dbr_request_stats_add(&core->stats->requests, op->stats_kind, request->status,
                              dbr_time_since_us(op->began_us, &core->now_us, now));
    }
}

size_t dbr_core_stats_pending(const struct dbr_core *core)
{
    size_t n = 0;
    for (const struct dbr_operation *op = core->operations->table; op != NULL;
         op = op->hh.next) {
        n += op->stats_kind != DBR_STATS_NONE && op->state != DBR_OPERATION_MEASURING;
    }
    return n;
}

#include "api/talk.h"

#include "api/sql.h"
#include "base/deadline.h"
#include "base/check.h"
#include "base/detail.h"
#include "command/command.h"
#include "command/types.h"
#include "runtime/handle.h"

#define REPORT_MS 100 /* while a long statement runs */

int dbr_talk_complain(const struct dbr_talk *t, debros_sql *req, int err)
{
    int reason = debros_reason(&req->base);
    t->progress->missed_partitions = dbr_sql_missed_partitions(req);
    if (reason == DEBROS_REASON_OLD_VERSION) {
        dbr_detail_set(
            t->detail, err,
            "the member that answered has a version without backups: update it");
    } else {
        dbr_detail_set(t->detail, err, "%s",
                       req->base.detail != NULL ? req->base.detail
                                                : debros_strerror(err));
    }
    debros_release(t->node, &req->base);
    return dbr_detail_reason(t->detail, reason, err);
}

int dbr_talk_explain(const struct dbr_talk *t, debros_req *req, int err)
{
    if (err != 0) {
        dbr_detail_set(t->detail, err, "%s",
                       req->detail != NULL ? req->detail : debros_strerror(err));
    }
    debros_release(t->node, req);
    return err;
}

debros_msec dbr_talk_long_timeout(const struct dbr_talk *t)
{
    return t->backup->timeout != 0 ? t->backup->timeout : DEBROS_NO_DEADLINE;
}

int dbr_talk_await(const struct dbr_talk *t, debros_sql *req)
{
    while (!dbr_completion_await(dbr_handle_completion(t->node), &req->base, REPORT_MS)) {
        if (dbr_talk_report(t, t->progress->bytes, t->progress->total) != 0) {
            debros_cancel(t->node, &req->base);
        }
    }
    int err = debros_wait(t->node, &req->base);
    if (err == DEBROS_ECANCELED && t->progress->is_stopped) {
        debros_release(t->node, &req->base);
        return err;
    }
    return err == 0 ? 0 : dbr_talk_complain(t, req, err);
}

int dbr_talk_report(const struct dbr_talk *t, uint64_t bytes, uint64_t total)
{
    const debros_backup *b = t->backup;
    bool is_stopped = t->progress->is_stopped ||
                      (b->progress != NULL && !b->progress(b->data, t->before + bytes,
                                                           t->before + total + t->after));
    *t->progress = (struct dbr_talk_progress){.bytes = bytes,
                                              .total = total,
                                              .is_stopped = is_stopped,
                                              .helper = t->progress->helper};
    return is_stopped
               ? dbr_detail_set(t->detail, DEBROS_ECANCELED, "stopped by the caller")
               : 0;
}

int dbr_talk_send(const struct dbr_talk *t, struct dbr_talk_question *q, const char *text,
                  size_t n)
{
    q->statement = (debros_statement){text, q->params, n};
    q->req = (debros_sql){.base.timeout = t->backup->timeout,
                          .ns = t->ns,
                          .level = t->level,
                          .statements = &q->statement,
                          .n_statements = 1};
    if (t->is_inner) {
        dbr_completion_mark_inner(&q->req.base);
    }
    int err = t->partitions != 0
                  ? dbr_sql_query_with_count(t->node, &q->req, t->partitions)
                  : debros_sql_query(t->node, &q->req, NULL);
    q->asked = err == 0;
    return err == 0 ? 0 : dbr_talk_complain(t, &q->req, err);
}

int dbr_talk_ask(const struct dbr_talk *t, struct dbr_talk_question *q, const char *text,
                 const uint64_t *params, size_t n)
{
    *q = (struct dbr_talk_question){0};
    for (size_t i = 0; i < n; i++) {
        q->params[i] = dbr_sql_integer(params[i]);
    }
    return dbr_talk_send(t, q, text, n);
}

int dbr_talk_hear(const struct dbr_talk *t, struct dbr_talk_question *q, size_t n_columns,
                  const debros_value **row)
{
    int err = debros_wait(t->node, &q->req.base);
    q->asked = false;
    if (err != 0) {
        return dbr_talk_complain(t, &q->req, err);
    }
    const debros_result *result = q->req.n_results == 1 ? &q->req.results[0] : NULL;
    if (result == NULL || result->n_columns != n_columns ||
        (n_columns > 0 && result->n_rows != 1)) {
        debros_release(t->node, &q->req.base);
        return dbr_detail_set(t->detail, DEBROS_EPROTO,
                              "the answer of the member is not valid");
    }
    *row = result->cells;
    return 0;
}

int dbr_talk_ask_two(const struct dbr_talk *t, const char *text, const uint64_t *params,
                     size_t n, uint64_t out[2])
{
    struct dbr_talk_question q;
    const debros_value *row = NULL;
    int err = dbr_talk_ask(t, &q, text, params, n);
    if (err == 0) {
        err = dbr_talk_hear(t, &q, 2, &row);
    }
    if (err == 0) {
        dbr_assert(row != NULL);
        out[0] = (uint64_t)row[0].as.integer;
        out[1] = (uint64_t)row[1].as.integer;
        debros_release(t->node, &q.req.base);
    }
    return err;
}

void dbr_talk_cancel(const struct dbr_talk *t, struct dbr_talk_question *list, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (list[i].asked) {
            debros_cancel(t->node, &list[i].req.base);
            (void)debros_wait(t->node, &list[i].req.base);
            debros_release(t->node, &list[i].req.base);
        }
    }
}

void dbr_talk_end(const struct dbr_talk *t, uint64_t id)
{
    struct dbr_talk_question q;
    const debros_value *none = NULL;
    struct dbr_talk quiet = *t;
    quiet.detail = NULL;
    if (dbr_talk_ask(&quiet, &q, DBR_COMMAND(DBR_CMD_BACKUP_END), &id, 1) == 0 &&
        dbr_talk_hear(&quiet, &q, 0, &none) == 0) {
        debros_release(t->node, &q.req.base);
    }
}

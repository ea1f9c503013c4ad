/* Frames to peers: requests, cancels, notices and answers. */
#include "base/buf.h"
#include "base/deadline.h"
#include "sql/internal.h"
#include "sql/route/state.h"

static int send_frame(struct dbr_sql *sql, uint64_t stream, struct dbr_buf *frame,
                      dbr_time now)
{
    int err = frame->failed ? DEBROS_ENOMEM
              : frame->len > DBR_SQL_MAX_REQUEST
                  ? DEBROS_ELIMIT
                  : dbr_swarm_send_buf(sql->config.swarm, stream, frame, now);
    dbr_buf_finish(frame);
    return err;
}

static void add_losses(struct dbr_buf *frame, const struct dbr_sql *sql,
                       const struct dbr_pending *p, dbr_time now)
{
    dbr_time age_ms = p->route.n_losses > 0 ? now - p->route.first_lost_at : 0;
    const struct dbr_sql_losses losses = {.n = p->route.n_losses,
                                          .age_ms =
                                              (uint32_t)dbr_time_min(age_ms, UINT32_MAX),
                                          .peer = p->route.first_lost_peer,
                                          .sender_stops = sql->router->is_stopping};
    dbr_sql_frame_losses(frame, &losses);
}

int dbr_sql_send_request(struct dbr_sql *sql, uint64_t stream, struct dbr_pending *p,
                         dbr_time now)
{
    struct dbr_buf frame = {0};
    uint32_t left =
        p->route.is_capped ? DEBROS_NO_DEADLINE : dbr_deadline_left(p->deadline, now);
    struct dbr_sql_transaction t = p->transaction;
    if (p->origin.is_local && t.caller.kind == DBR_CALLER_MEMBER) {
        t.caller = (struct dbr_caller){0}; /* the connection names it */
    }
    if (p->is_query) {
        struct dbr_sql_read read = {.ns = t.ns,
                                    .caller = t.caller,
                                    .owner = p->account.owner,
                                    .statement = t.statements[0],
                                    .level = p->read.level,
                                    .freshness_ms = p->read.freshness_ms,
                                    .min_index = p->read.min_index,
                                    .min_log = p->read.min_log,
                                    .group = sql->config.group,
                                    .partitions = t.partitions,
                                    .route_epoch = p->route.epoch,
                                    .min_copied = p->read.min_copied,
                                    .own_index = p->read.own_index,
                                    .scope = t.scope,
                                    .lease = t.lease};
        dbr_sql_frame_query(&frame, p->id, left, p->origin.hops + 1, &read);
    } else {
        t.confirmed = dbr_sql_confirmed(sql, p);
        t.group = sql->config.group;
        t.route_epoch = p->route.epoch;
        t.is_repeated = t.is_repeated || p->attempts > 0;
        p->write.first_try_at = t.is_repeated ? p->write.first_try_at : (int64_t)now;
        t.age_ms = now - (uint64_t)p->write.first_try_at;
        dbr_sql_frame_exec(&frame, p->id, left, p->origin.hops + 1, &t);
    }
    add_losses(&frame, sql, p, now);
    p->route.n_bytes = frame.len;
    return send_frame(sql, stream, &frame, now);
}

void dbr_sql_call_off(struct dbr_sql *sql, uint64_t stream, uint64_t id, dbr_time now)
{
    struct dbr_buf frame = {0};
    dbr_sql_frame_cancel(&frame, id);
    /* else it ends at its deadline */
    (void)send_frame(sql, stream, &frame, now);
}

void dbr_sql_send_notice(struct dbr_sql *sql, const struct dbr_pending *p, dbr_time now)
{
    struct dbr_buf frame = {0};
    if (p->origin.takes_notices && p->origin.stream != 0) {
        dbr_sql_frame_notice(&frame, p->origin.remote_id);
        add_losses(&frame, sql, p, now);
        /* the next one may get through */
        (void)send_frame(sql, p->origin.stream, &frame, now);
    }
}

void dbr_sql_answer(struct dbr_sql *sql, uint64_t stream, uint64_t id,
                    const struct dbr_sql_reply *reply, dbr_time now)
{
    if (stream == 0) {
        return;
    }
    struct dbr_buf frame = {0};
    dbr_sql_frame_reply(&frame, id, reply);
    int err = frame.failed ? DEBROS_ENOMEM
                           : dbr_swarm_send_buf(sql->config.swarm, stream, &frame, now);
    dbr_buf_finish(&frame);
    if (err != 0 && err != DEBROS_ENOTFOUND) {
        dbr_swarm_reset(sql->config.swarm, stream, now); /* never leave it waiting */
    }
}

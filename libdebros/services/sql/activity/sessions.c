#include "sql/activity/sessions.h"

#include <stdio.h>

#include "base/alloc.h"
#include "sql/activity/describe.h"
#include "sql/internal.h"
#include "sql/read/state.h"

#define SWEEP_MS 1000U

#define SESSION_OF(item) DBR_LIST_ENTRY(item, struct dbr_session, link)

void dbr_sessions_init(struct dbr_sessions *sessions)
{
    *sessions = (struct dbr_sessions){0};
    dbr_list_init(&sessions->order);
}

void dbr_sessions_finish(struct dbr_sessions *sessions)
{
    struct dbr_list *item = NULL;
    HASH_CLEAR(hh, sessions->table);
    while ((item = dbr_list_pop_front(&sessions->order)) != NULL) {
        dbr_free(SESSION_OF(item));
    }
}

struct dbr_session *dbr_session_find(const struct dbr_sessions *sessions, uint64_t id)
{
    struct dbr_session *session = NULL;
    HASH_FIND(hh, sessions->table, &id, sizeof(id), session);
    return session;
}

void dbr_session_remove(struct dbr_sessions *sessions, struct dbr_session *session)
{
    if (session != NULL && sessions->table != NULL) {
        HASH_DELETE(hh, sessions->table, session);
        dbr_list_remove(&session->link);
        dbr_free(session);
    }
}

/* ---- Ends without a call ----------------------------------------------------------- */

void dbr_session_free_in_databases(struct dbr_sql *sql, const struct dbr_session *session)
{
    struct dbr_buf head = {0};
    debros_value param = dbr_sql_integer(session->number);
    debros_statement end = {DBR_COMMAND(DBR_CMD_ROWS_END), &param, 1};
    if (session->kind == DBR_ACTIVITY_TRANSACTION) {
        dbr_tx_head_encode(
            &head, &(struct dbr_tx_head){.step = DBR_TX_END, .seed = session->number});
        param = dbr_sql_blob(head.data, head.len);
        end.sql = DBR_COMMAND(DBR_CMD_TX);
    }
    struct dbr_query_job *job =
        head.failed ? NULL : dbr_query_job_create(0, session->ns, &end);
    dbr_buf_finish(&head);
    if (job != NULL) {
        job->caller = session->caller;
        dbr_sql_reads_push(sql->reads, job);
    }
}

static bool holds_lease(const struct dbr_sql *sql, const struct dbr_session *session)
{
    const struct dbr_lease *lease = dbr_lease_find(&sql->leases, session->ns);
    return session->kind == DBR_ACTIVITY_TRANSACTION && lease != NULL &&
           lease->state == DBR_LEASE_TAKEN && lease->holder.seed == session->number;
}

void dbr_sessions_sweep(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_sessions *sessions = &sql->sessions;
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    sessions->sweep_at = dbr_time_add(now, SWEEP_MS);
    DBR_LIST_FOREACH(item, tmp, &sessions->order)
    {
        struct dbr_session *session = SESSION_OF(item);
        dbr_time idle_ms = now - session->used_at;
        if (idle_ms < DBR_ROWS_KEEP_MS) {
            return;
        }
        if (idle_ms >= DBR_TX_AGE_MS || !holds_lease(sql, session)) {
            dbr_session_remove(sessions, session);
        }
    }
}

void dbr_sessions_connection_lost(struct dbr_sessions *sessions, uint64_t stream)
{
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    DBR_LIST_FOREACH(item, tmp, &sessions->order)
    {
        if (SESSION_OF(item)->stream == stream) {
            dbr_session_remove(sessions, SESSION_OF(item));
        }
    }
}

void dbr_sessions_owner_left(struct dbr_sessions *sessions, uint64_t owner)
{
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    DBR_LIST_FOREACH(item, tmp, &sessions->order)
    {
        if (SESSION_OF(item)->owner == owner) {
            dbr_session_remove(sessions, SESSION_OF(item));
        }
    }
}

void dbr_sessions_call_off(struct dbr_sql *sql, uint64_t stream, uint64_t id)
{
    const struct dbr_list *order = &sql->sessions.order;
    for (struct dbr_list *item = order->prev; item != order; item = item->prev) {
        struct dbr_session *session = SESSION_OF(item);
        if (session->opened_on == stream && session->opened_by == id) {
            dbr_siblings_wake(sql);
            dbr_session_free_in_databases(sql, session);
            dbr_session_remove(&sql->sessions, session);
            return;
        }
    }
}

void dbr_sessions_leave(struct dbr_sessions *sessions)
{
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    DBR_LIST_FOREACH(item, tmp, &sessions->order)
    {
        if (SESSION_OF(item)->kind == DBR_ACTIVITY_TRANSACTION) {
            dbr_session_remove(sessions, SESSION_OF(item));
        }
    }
}

/* ---- Calls ------------------------------------------------------------------------- */

static void make_room(struct dbr_sessions *sessions, const struct dbr_peer_id *caller)
{
    struct dbr_list *order = &sessions->order;
    struct dbr_list *item = order->next;
    while (item != order && !dbr_peer_id_equal(&SESSION_OF(item)->caller, caller)) {
        item = item->next;
    }
    dbr_session_remove(sessions, SESSION_OF(item != order ? item : order->next));
}

/* NULL: out of memory. Then it is only missing in the list. */
static struct dbr_session *add(struct dbr_sql *sql, const struct dbr_pending *p,
                               uint64_t id, dbr_time now)
{
    struct dbr_sessions *sessions = &sql->sessions;
    if (sessions->sweep_at <= now) {
        dbr_sessions_sweep(sql, now);
    }
    if (HASH_COUNT(sessions->table) >= DBR_SESSIONS_MAX) {
        make_room(sessions, &p->transaction.caller.peer);
    }
    struct dbr_session *session = dbr_calloc(1, sizeof(*session));
    if (session == NULL) {
        return NULL;
    }
    session->id = id;
    session->kind = dbr_describe_kind(p);
    session->caller = p->transaction.caller.peer;
    session->began_at = p->account.began_at;
    (void)snprintf(session->ns, sizeof(session->ns), "%s", p->transaction.ns);
    session->created = dbr_describe_created(sql, session->ns);
    dbr_list_init(&session->link);
    HASH_ADD(hh, sessions->table, id, sizeof(session->id), session);
    if (!dbr_hash_added(session)) {
        dbr_free(session);
        return NULL;
    }
    return session;
}

static void touch(struct dbr_sessions *sessions, struct dbr_session *session,
                  const struct dbr_pending *p, uint64_t number, dbr_time now)
{
    session->number = number;
    session->used_at = now;
    session->owner = p->account.owner;
    session->stream = p->origin.hops > 1 ? 0 : p->origin.stream;
    dbr_list_remove(&session->link);
    dbr_list_push_back(&sessions->order, &session->link);
}

/* An id needs a SHA-256, and the steps of a holder follow each other. */
static uint64_t id_of_step(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    const struct dbr_list *order = &sql->sessions.order;
    const struct dbr_session *last =
        dbr_list_is_empty(order) ? NULL : SESSION_OF(order->prev);
    bool is_same = last != NULL && last->kind == DBR_ACTIVITY_TRANSACTION &&
                   last->number == dbr_lease_seed_of(p) &&
                   dbr_peer_id_equal(&last->caller, &p->transaction.caller.peer);
    return is_same ? last->id : dbr_describe_id(sql, p);
}

static void note_step(struct dbr_sql *sql, const struct dbr_pending *p, bool has_run,
                      dbr_time now)
{
    uint64_t id = id_of_step(sql, p);
    struct dbr_session *session = dbr_session_find(&sql->sessions, id);
    enum dbr_tx_step step = dbr_sql_tx_step(p);
    if (step == DBR_TX_COMMIT || step == DBR_TX_END) {
        /* After its first write, a transaction gives back only its snapshot. */
        bool goes_on = step == DBR_TX_END && p->transaction.lease != DBR_LEASE_DONE &&
                       session != NULL && session->has_written;
        dbr_session_remove(&sql->sessions, goes_on ? NULL : session);
        return;
    }
    if (session == NULL && has_run && sql->route == DBR_SQL_ROUTE_SELF) {
        session = add(sql, p, id, now);
    }
    if (session != NULL) {
        session->has_written = session->has_written || (has_run && step == DBR_TX_TRY);
        dbr_describe_sql(&session->sql, p);
        touch(&sql->sessions, session, p, dbr_lease_seed_of(p), now);
    }
}

/* The cursor that stays open after this reply (store/read/cursor.h); 0: none does. */
static int64_t open_cursor(const struct dbr_sql_reply *reply)
{
    bool has_cell = reply != NULL && reply->status == 0 && reply->n_results > 0 &&
                    reply->results->n_rows > 0 && reply->results->n_columns > 0;
    return has_cell ? reply->results->cells->as.integer : 0;
}

static void note_part(struct dbr_sql *sql, const struct dbr_pending *p, int64_t open,
                      dbr_time now)
{
    int64_t named = dbr_describe_cursor(p);
    if (named == 0 && open == 0) {
        return;
    }
    uint64_t id = dbr_describe_stream_id(sql, named != 0 ? named : open);
    struct dbr_session *session = dbr_session_find(&sql->sessions, id);
    if (open == 0) {
        dbr_session_remove(&sql->sessions, session);
        return;
    }
    if (session == NULL && (session = add(sql, p, id, now)) != NULL) {
        dbr_describe_sql(&session->sql, p);
    }
    if (session != NULL) {
        touch(&sql->sessions, session, p, (uint64_t)open, now);
        session->opened_on = named == 0 ? p->origin.stream : 0;
        session->opened_by = p->origin.remote_id;
    }
}

void dbr_sessions_drop_answer(struct dbr_sql *sql, const struct dbr_query_job *job)
{
    if (dbr_command_is(&job->statement, DBR_CMD_ROWS_BEGIN) &&
        open_cursor(job->reply) != 0) {
        struct dbr_session unheard = {.kind = DBR_ACTIVITY_STREAM,
                                      .number = (uint64_t)open_cursor(job->reply),
                                      .caller = job->caller};
        (void)snprintf(unheard.ns, sizeof(unheard.ns), "%s", job->ns);
        dbr_session_free_in_databases(sql, &unheard);
    }
}

void dbr_sessions_note(struct dbr_sql *sql, const struct dbr_pending *p,
                       const struct dbr_sql_reply *reply, dbr_time now)
{
    if (p->transaction.lease == DBR_LEASE_ALIVE || dbr_lease_is_pin(p)) {
        return;
    }
    if (dbr_lease_seed_of(p) != 0) {
        note_step(sql, p, reply != NULL && reply->status == 0, now);
    } else if (dbr_describe_kind(p) == DBR_ACTIVITY_STREAM) {
        note_part(sql, p, open_cursor(reply), now);
    }
}

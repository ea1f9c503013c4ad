#include "sql/activity/cancel.h"

#include <stdio.h>

#include "base/alloc.h"
#include "sql/activity/describe.h"
#include "sql/batch.h"
#include "sql/internal.h"
#include "sql/write/abandon.h"

struct dbr_canceled {
    UT_hash_handle hh;
    struct dbr_cancel cancel;
    dbr_time ends_at;
};

/* ---- The ids that were canceled ---------------------------------------------------- */

static uint64_t bit_of(const struct dbr_peer_id *caller)
{
    return UINT64_C(1) << (caller->bytes[DBR_PEER_ID_MAX / 2] % 64);
}

static struct dbr_canceled *find(const struct dbr_cancels *cancels, uint64_t id)
{
    struct dbr_canceled *canceled = NULL;
    HASH_FIND(hh, cancels->table, &id, sizeof(id), canceled);
    return canceled;
}

static void forget(struct dbr_cancels *cancels, struct dbr_canceled *canceled)
{
    HASH_DELETE(hh, cancels->table, canceled);
    dbr_free(canceled);
    cancels->callers = cancels->table != NULL ? cancels->callers : 0;
}

static void forget_old(struct dbr_cancels *cancels, dbr_time now)
{
    struct dbr_canceled *canceled = NULL;
    struct dbr_canceled *tmp = NULL;
    HASH_ITER(hh, cancels->table, canceled, tmp)
    {
        if (canceled->ends_at > now) {
            return;
        }
        forget(cancels, canceled);
    }
}

void dbr_cancels_finish(struct dbr_cancels *cancels)
{
    forget_old(cancels, DBR_TIME_NEVER);
}

/* What has to go for a cancel of `by`; NULL: there is room. Tenants push out only the
 * cancels of tenants, and first their own. */
static struct dbr_canceled *choose_oldest(const struct dbr_cancels *cancels,
                                          const struct dbr_caller *by)
{
    struct dbr_canceled *own = NULL;
    struct dbr_canceled *of_tenant = NULL;
    size_t n_own = 0;
    for (struct dbr_canceled *c = cancels->table; c != NULL; c = c->hh.next) {
        if (c->cancel.by.kind != DBR_CALLER_TENANT) {
            continue;
        }
        of_tenant = of_tenant != NULL ? of_tenant : c;
        if (dbr_peer_id_equal(&c->cancel.by.peer, &by->peer) && n_own++ == 0) {
            own = c;
        }
    }
    if (n_own >= DBR_CANCELS_PER_KEY) {
        return own;
    }
    if (HASH_COUNT(cancels->table) < DBR_CANCELS_MAX) {
        return NULL;
    }
    return of_tenant != NULL ? of_tenant : cancels->table;
}

/* False: out of memory. */
static bool remember(struct dbr_cancels *cancels, const struct dbr_cancel *cancel,
                     dbr_time now)
{
    forget_old(cancels, now);
    if (find(cancels, cancel->id) != NULL) {
        return true;
    }
    struct dbr_canceled *oldest = choose_oldest(cancels, &cancel->by);
    if (oldest != NULL) {
        forget(cancels, oldest);
    }
    struct dbr_canceled *canceled = dbr_calloc(1, sizeof(*canceled));
    if (canceled == NULL) {
        return false;
    }
    canceled->cancel = *cancel;
    canceled->ends_at = dbr_time_add(now, DBR_CANCELS_MS);
    HASH_ADD(hh, cancels->table, cancel.id, sizeof(cancel->id), canceled);
    if (!dbr_hash_added(canceled)) {
        dbr_free(canceled);
        return false;
    }
    cancels->callers |= bit_of(&cancel->caller);
    return true;
}

/* ---- Ending what has the id -------------------------------------------------------- */

static bool can_commit(const struct dbr_pending *p)
{
    return !p->is_query && dbr_sql_tx_step(p) != DBR_TX_TRY;
}

static void fail(struct dbr_sql *sql, struct dbr_pending *p,
                 const struct dbr_cancel *cancel, dbr_time now)
{
    char by[DBR_PEER_ID_TEXT_SIZE];
    bool is_unknown = cancel->may_have_happened && can_commit(p);
    dbr_sql_fail_for(sql, p, now, is_unknown ? DEBROS_ETIMEDOUT : DEBROS_ESTATE,
                     DBR_SQL_REASON_CANCELED, "canceled by %s%s",
                     dbr_peer_id_text(&cancel->by.peer, by),
                     is_unknown ? "; it was sent before, so the write may have happened"
                                : "");
}

static struct dbr_lease *find_lease(const struct dbr_sql *sql, uint64_t id)
{
    struct dbr_lease *l = sql->leases.table;
    while (l != NULL &&
           (l->state != DBR_LEASE_TAKEN ||
            dbr_describe_transaction_id(&l->holder.peer, l->holder.seed) != id)) {
        l = l->hh.next;
    }
    return l;
}

static void end_all(struct dbr_sql *sql, const struct dbr_cancel *cancel, dbr_time now)
{
    struct dbr_pending *p = NULL;
    struct dbr_pending *tmp = NULL;
    const struct dbr_session *session = dbr_session_find(&sql->sessions, cancel->id);
    if (session != NULL) {
        dbr_session_free_in_databases(sql, session);
    }
    HASH_ITER(hh, sql->table, p, tmp)
    {
        if (dbr_peer_id_equal(&p->transaction.caller.peer, &cancel->caller) &&
            dbr_describe_is_shown(p) && dbr_describe_id(sql, p) == cancel->id &&
            dbr_describe_state(sql, p) != DBR_ACTIVITY_COMMITTING) {
            fail(sql, p, cancel, now);
        }
    }
    dbr_session_remove(&sql->sessions, dbr_session_find(&sql->sessions, cancel->id));
    struct dbr_lease *lease = find_lease(sql, cancel->id);
    if (lease != NULL) {
        dbr_lease_release(lease);
        sql->leases.has_news = true;
    }
}

/* ---- A cancel ---------------------------------------------------------------------- */

/* What this member has with one id. */
struct found {
    struct dbr_peer_id caller; /* none: nothing */
    char ns[DBR_SQL_MAX_NAME + 1];
    enum dbr_activity_kind kind;
    bool is_in_log;
    bool can_commit;
    bool is_new; /* no log can have it */
};

static void take(struct found *found, const struct dbr_peer_id *caller, const char *ns,
                 enum dbr_activity_kind kind)
{
    found->caller = *caller;
    found->kind = kind;
    (void)snprintf(found->ns, sizeof(found->ns), "%s", ns);
}

static void take_request(struct found *found, const struct dbr_sql *sql,
                         const struct dbr_pending *p)
{
    enum dbr_activity_state state = dbr_describe_state(sql, p);
    take(found, &p->transaction.caller.peer, p->transaction.ns, dbr_describe_kind(p));
    found->is_in_log = found->is_in_log || state == DBR_ACTIVITY_COMMITTING;
    if (can_commit(p)) {
        found->can_commit = true;
        found->is_new = found->is_new || dbr_abandon_is_new(sql, p);
    }
}

/* A request that was passed on is a matter for the member that has it now. */
static struct found search(const struct dbr_sql *sql, const struct dbr_cancel *cancel)
{
    struct found found = {0};
    const struct dbr_session *session = dbr_session_find(&sql->sessions, cancel->id);
    const struct dbr_lease *lease = find_lease(sql, cancel->id);
    if (lease != NULL) {
        take(&found, &lease->holder.peer, lease->ns, DBR_ACTIVITY_TRANSACTION);
    } else if (session != NULL &&
               !dbr_describe_is_hidden(sql, &cancel->by, &session->caller, session->ns,
                                       session->created)) {
        take(&found, &session->caller, session->ns, session->kind);
    }
    for (const struct dbr_pending *p = sql->table; p != NULL; p = p->hh.next) {
        const struct dbr_sql_transaction *t = &p->transaction;
        if (p->state != DBR_PENDING_FORWARDED && dbr_describe_is_shown(p) &&
            dbr_describe_may_see(sql, &cancel->by, &t->caller.peer, t->ns) &&
            dbr_describe_id(sql, p) == cancel->id) {
            take_request(&found, sql, p);
        }
    }
    return found;
}

static int cancel_here(struct dbr_sql *sql, struct dbr_cancel *cancel, dbr_time now)
{
    char id[DBR_ACTIVITY_ID_SIZE];
    char caller[DBR_PEER_ID_TEXT_SIZE];
    char by[DBR_PEER_ID_TEXT_SIZE];
    dbr_sessions_sweep(sql, now);
    struct found found = search(sql, cancel);
    if (dbr_peer_id_is_none(&found.caller) ||
        !dbr_describe_may_see(sql, &cancel->by, &found.caller, found.ns)) {
        return DEBROS_ENOTFOUND;
    }
    if (found.is_in_log) {
        return DEBROS_ESTATE;
    }
    cancel->caller = found.caller;
    cancel->may_have_happened = found.can_commit && !found.is_new;
    if (!remember(&sql->cancels, cancel, now)) {
        return DEBROS_ENOMEM;
    }
    dbr_request_log(sql, DBR_LOG_CANCELED, &cancel->by, now, "%s %s of %s in '%s', by %s",
                    dbr_activity_kind_name(found.kind),
                    dbr_activity_id_text(cancel->id, id),
                    dbr_peer_id_text(&found.caller, caller), found.ns,
                    dbr_peer_id_text(&cancel->by.peer, by));
    end_all(sql, cancel, now);
    return cancel->may_have_happened ? DEBROS_ETIMEDOUT : 0;
}

int dbr_cancel_request(struct dbr_router *router, struct dbr_cancel *cancel, dbr_time now)
{
    int err = DEBROS_ENOTFOUND;
    for (struct dbr_sql *sql = dbr_siblings_first(router);
         sql != NULL && err == DEBROS_ENOTFOUND; sql = dbr_siblings_next(sql)) {
        dbr_siblings_wake(sql);
        err = cancel_here(sql, cancel, now);
    }
    return err;
}

void dbr_cancel_learn(struct dbr_router *router, const struct dbr_cancel *cancel,
                      dbr_time now)
{
    DBR_FOREACH_SIBLING(sql, router)
    {
        dbr_siblings_wake(sql);
        if (remember(&sql->cancels, cancel, now)) {
            end_all(sql, cancel, now);
        }
    }
}

bool dbr_cancel_refuse(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    struct dbr_cancels *cancels = &sql->cancels;
    forget_old(cancels, now);
    if ((cancels->callers & bit_of(&p->transaction.caller.peer)) == 0 ||
        !dbr_describe_is_shown(p)) {
        return false;
    }
    const struct dbr_canceled *canceled = find(cancels, dbr_describe_id(sql, p));
    if (canceled != NULL) {
        fail(sql, p, &canceled->cancel, now);
    }
    return canceled != NULL;
}

bool dbr_cancel_forbids(const struct dbr_sql *sql, const struct dbr_apply_job *job)
{
    const struct dbr_sql_entry *entry = &job->write.batch.entry;
    for (size_t i = 0; sql->cancels.table != NULL && i < entry->n_transactions; i++) {
        const struct dbr_sql_transaction *t = &entry->transactions[i];
        bool may_be = dbr_peer_id_is_none(&t->caller.peer) || /* see gather.c */
                      (sql->cancels.callers & bit_of(&t->caller.peer)) != 0;
        if (may_be && find(&sql->cancels, dbr_describe_write_id(t)) != NULL) {
            return true;
        }
    }
    return false;
}

void dbr_cancel_clear_batch(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    DBR_LIST_FOREACH(item, tmp, &dbr_sql_running(sql)->items)
    {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, batch);
        const struct dbr_canceled *canceled =
            find(&sql->cancels, dbr_describe_write_id(&p->transaction));
        if (canceled != NULL) {
            fail(sql, p, &canceled->cancel, now);
        }
    }
}

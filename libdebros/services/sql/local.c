/* The requests of this node and its application: they come in, or are taken back. */
#include "base/check.h"
#include "command/token.h"
#include "sql/internal.h"
#include "sql/route/own_writes.h"
#include "sql/route/reroute.h"
#include "sql/route/state.h"
#include "sql/write/abandon.h"

static bool is_user_namespace(const char *ns)
{
    return ns[0] != '_';
}

/* On the wire, such a text of the application would become a command. */
static bool refuse_names(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    size_t i = 0;
    while (i < t->n_statements &&
           dbr_command_type(t->statements[i].sql) != DBR_CMD_UNKNOWN) {
        i++;
    }
    if (i == t->n_statements) {
        return false;
    }
    if (dbr_sql_tx_step(p) != DBR_TX_NONE) {
        dbr_sql_fail(sql, p, now, DEBROS_EINVAL, DBR_TX_ONLY_SQL);
        return true;
    }
    struct dbr_sql_token word = dbr_sql_token(t->statements[i].sql);
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (reply != NULL) {
        (void)dbr_sql_reply_fail(reply, DEBROS_ESQL,
                                 "statement %zu: near \"%.*s\": syntax error", i + 1,
                                 (int)(word.len < 40 ? word.len : 40), word.at);
        reply->reason = DBR_SQLITE_ERROR;
        reply->failed = i + 1;
    }
    dbr_sql_finish(sql, p, reply, now);
    return true;
}

/* Answers a request that may not be. */
static bool refuse(struct dbr_sql *sql, struct dbr_pending *p, bool may_be_internal,
                   dbr_time now)
{
    if (strlen(p->transaction.ns) > DBR_SQL_MAX_NAME) { /* no frame could hold it */
        dbr_sql_fail_for(sql, p, now, DEBROS_ENOTFOUND, DEBROS_REASON_NO_SUCH_NAMESPACE,
                         "there is no namespace '%.64s...': a name has at most %u bytes",
                         p->transaction.ns, DBR_SQL_MAX_NAME);
        return true;
    }
    if (may_be_internal) {
        return false;
    }
    if (!is_user_namespace(p->transaction.ns)) {
        dbr_sql_fail(sql, p, now, DEBROS_EACCES, "namespace %s is the cluster's own",
                     p->transaction.ns);
        return true;
    }
    const struct dbr_command *command = dbr_sql_members_command(p);
    if (command != NULL) {
        dbr_sql_fail(sql, p, now, DEBROS_EACCES, DBR_SQL_MEMBERS_ONLY, command->name);
        return true;
    }
    return refuse_names(sql, p, now) || !dbr_sql_take_share(sql, p, now);
}

/* The application can act for a key. Its request is then like that of a client. */
static void make_local(struct dbr_sql *sql, struct dbr_pending *p, uint64_t token,
                       const struct dbr_caller *caller, dbr_time now)
{
    p->origin.is_local = true;
    p->origin.token = token;
    if (caller->kind == DBR_CALLER_MEMBER) {
        return;
    }
    p->transaction.caller = *caller;
    p->transaction.alias = p->transaction.key; /* it has this key in each role */
    if (p->is_query || caller->kind == DBR_CALLER_TENANT) {
        p->route.is_capped = p->deadline == DBR_TIME_NEVER;
        p->deadline = dbr_time_min(p->deadline, now + DBR_SQL_MAX_TIMEOUT_MS);
        dbr_sql_note_deadline(sql, p);
    }
}

/* ---- Writes ------------------------------------------------------------------------ */

/* `is_routed`: the router has chosen `sql`. It is NULL if that has failed. */
static int submit(struct dbr_sql *sql, uint64_t token,
                  struct dbr_sql_transaction transaction, bool internal, bool is_routed,
                  dbr_time deadline, dbr_time now)
{
    if (sql == NULL) {
        return DEBROS_ENOMEM;
    }
    transaction.key = dbr_router_next_key(sql->router);
    transaction.knows_groups = internal && transaction.for_user;
    bool fits = dbr_sql_entry_fits(&transaction);
    transaction.n_statements = fits ? transaction.n_statements : 0; /* no copy */
    struct dbr_pending *p = dbr_sql_admit(sql, &transaction, deadline);
    if (p == NULL) {
        return DEBROS_EBUSY;
    }
    make_local(sql, p, token, &transaction.caller, now);
    p->internal = internal;
    p->route.is_routed = is_routed;
    dbr_list_push_back(&sql->router->own, &p->write.own);
    if (!refuse(sql, p, internal, now) && !fits) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ELIMIT, DEBROS_REASON_TRANSACTION_TOO_LARGE,
                         DBR_SQL_TOO_LARGE, DBR_SQL_MAX_REQUEST);
    }
    return 0;
}

int dbr_sql_exec(struct dbr_sql *sql, uint64_t token, const char *ns,
                 const debros_statement *statements, size_t n_statements,
                 const int32_t *expect, enum dbr_sql_origin origin, dbr_time deadline,
                 dbr_time now)
{
    struct dbr_sql_transaction transaction = {.ns = ns,
                                              .statements = statements,
                                              .n_statements = n_statements,
                                              .expect = expect,
                                              .for_user = origin != DBR_SQL_OF_NODE};
    return submit(sql, token, transaction, origin != DBR_SQL_OF_USER, false, deadline,
                  now);
}

int dbr_router_exec_in(struct dbr_router *router, uint64_t token,
                       const struct dbr_sql_transaction *transaction, dbr_time deadline,
                       dbr_time now)
{
    struct dbr_sql_transaction for_user = *transaction;
    for_user.for_user = true;
    struct dbr_sql *sql =
        dbr_siblings_choose(router, transaction->group, transaction->ns);
    return submit(sql, token, for_user, true, true, deadline, now);
}

int dbr_router_exec_for(struct dbr_router *router, uint64_t token,
                        const struct dbr_sql_transaction *transaction, dbr_time deadline,
                        dbr_time now)
{
    struct dbr_sql_transaction of_user = *transaction;
    dbr_assert(!dbr_peer_id_is_none(&transaction->caller.peer));
    of_user.for_user = true;
    struct dbr_sql *sql =
        dbr_siblings_choose(router, transaction->group, transaction->ns);
    return submit(sql, token, of_user, false, true, deadline, now);
}

/* ---- Reads ------------------------------------------------------------------------- */

/* NULL: there is no machine, or it has no room. */
static struct dbr_pending *admit_read(struct dbr_sql *sql, uint64_t token,
                                      const struct dbr_sql_read *read, dbr_time deadline,
                                      dbr_time now)
{
    struct dbr_pending *p = sql != NULL ? dbr_sql_admit_read(sql, read, deadline) : NULL;
    if (p != NULL) {
        make_local(sql, p, token, &read->caller, now);
    }
    return p;
}

int dbr_sql_read(struct dbr_sql *sql, uint64_t token, const struct dbr_sql_read *read,
                 dbr_time deadline, dbr_time now)
{
    struct dbr_pending *p = admit_read(sql, token, read, deadline, now);
    if (p == NULL) {
        return DEBROS_EBUSY;
    }
    p->internal = true;
    refuse(sql, p, true, now);
    return 0;
}

int dbr_router_query(struct dbr_router *router, uint64_t token,
                     const struct dbr_sql_read *read, bool internal, dbr_time deadline,
                     dbr_time now)
{
    dbr_assert(internal || !dbr_peer_id_is_none(&read->caller.peer));
    struct dbr_sql *sql = dbr_siblings_choose(router, read->group, read->ns);
    struct dbr_pending *p = admit_read(sql, token, read, deadline, now);
    if (p == NULL) {
        return DEBROS_EBUSY;
    }
    p->route.is_routed = true;
    p->internal = internal;
    p->route.may_be_near = read->may_be_near && dbr_sql_is_client(sql);
    if (dbr_sql_level_is_local(p->read.level) && !dbr_sql_is_watch(p)) {
        p->read.own_index = dbr_own_writes_index(&router->own_writes, read->ns);
    }
    refuse(sql, p, internal, now);
    return 0;
}

int dbr_router_query_at(struct dbr_router *router, uint64_t token,
                        const struct dbr_peer_id *peer, const struct dbr_sql_read *read,
                        dbr_time deadline, dbr_time now)
{
    struct dbr_sql *sql = dbr_siblings_choose(router, read->group, read->ns);
    struct dbr_pending *p = admit_read(sql, token, read, deadline, now);
    if (p == NULL) {
        return DEBROS_EBUSY;
    }
    p->route.is_routed = true;
    p->route.only = *peer;
    refuse(sql, p, false, now);
    return 0;
}

int dbr_router_probe(struct dbr_router *router, uint64_t token,
                     const struct dbr_peer_id *peer, const struct dbr_sql_read *read,
                     dbr_time deadline, dbr_time now)
{
    struct dbr_sql *sql = dbr_siblings_of_group(router, read->group);
    struct dbr_pending *p = admit_read(sql, token, read, deadline, now);
    if (p == NULL) {
        return DEBROS_EBUSY;
    }
    dbr_siblings_wake(sql);
    p->route.only = *peer;
    p->internal = true;
    return 0;
}

/* ---- Ends without an answer -------------------------------------------------------- */

/* The reason of an answer that says nothing of what has become of `p`. */
static int outcome(const struct dbr_pending *p)
{
    return p->sent && !p->is_query ? DEBROS_REASON_OUTCOME_UNKNOWN : 0;
}

void dbr_router_cancel(struct dbr_router *router, uint64_t token, dbr_time now)
{
    struct dbr_pending *p = NULL;
    struct dbr_pending *tmp = NULL;
    dbr_siblings_wake(dbr_siblings_first(router));
    DBR_FOREACH_SIBLING(sql, router)
    {
        HASH_ITER(hh, sql->table, p, tmp)
        {
            if (p->origin.is_local && p->origin.token == token) {
                dbr_siblings_wake(sql);
                dbr_sql_fail_for(sql, p, now, DEBROS_ECANCELED, outcome(p), "canceled%s",
                                 outcome(p) != 0 ? "; the write may still happen" : "");
                return;
            }
        }
    }
}

void dbr_sql_refuse(struct dbr_sql *sql, int status, const char *why, dbr_time now)
{
    struct dbr_pending *p = NULL;
    struct dbr_pending *tmp = NULL;
    HASH_ITER(hh, sql->table, p, tmp)
    {
        if (p->origin.is_local && (p->is_query || !p->sent)) {
            dbr_sql_fail(sql, p, now, status, "%s", why);
        }
    }
}

static void abort_all(struct dbr_sql *sql, int status, dbr_time now)
{
    struct dbr_pending *p = NULL;
    struct dbr_pending *tmp = NULL;
    if (sql->writes != NULL) {
        dbr_abandon_all(sql);
    }
    HASH_ITER(hh, sql->table, p, tmp)
    {
        if (p->is_query && dbr_sql_is_rollback(p) && p->origin.is_local) {
            continue; /* nobody waits for it */
        }
        if (p->origin.is_local) {
            dbr_sql_fail_for(sql, p, now, status, outcome(p), "the node stopped%s",
                             outcome(p) != 0 ? "; the write may have happened" : "");
        } else if (p->is_query) {
            dbr_sql_finish(sql, p, NULL, now);
        }
    }
}

void dbr_sql_abort(struct dbr_sql *sql, int status, dbr_time now)
{
    dbr_reroute_evacuate(sql, now);
    abort_all(sql, status, now);
    dbr_sql_close_streams(sql, now);
}

void dbr_router_abort(struct dbr_router *router, int status, dbr_time now)
{
    DBR_FOREACH_SIBLING(sql, router)
    {
        dbr_siblings_wake(sql);
        abort_all(sql, status, now);
    }
}

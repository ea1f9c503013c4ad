#include "sql/owners.h"

#include "base/alloc.h"
#include "sql/internal.h"
#include "sql/read/state.h"

#define TELL_MS 10000u /* the time to find a leader */

struct dbr_sql_owner {
    UT_hash_handle hh;
    uint64_t conn;
};

/* The pool from which a query can take a slot; DBR_POOLS: none. */
static enum dbr_pool_kind pool_of(const debros_statement *statement)
{
    enum dbr_command_type type = dbr_command_type(statement->sql);
    if (type == DBR_CMD_TX) {
        return DBR_POOL_SNAPSHOTS;
    }
    if (dbr_command_is_backup(type)) {
        return DBR_POOL_BACKUPS;
    }
    return type >= DBR_CMD_ROWS_BEGIN && type <= DBR_CMD_ROWS_END ? DBR_POOL_STREAMS
                                                                  : DBR_POOLS;
}

/* Each start of a member has another random base, so ids are unique in the cluster. */
static uint64_t id_of(const struct dbr_sql *sql, uint64_t conn)
{
    debros_bytes client = dbr_router_client_id(sql->router);
    uint64_t base = 0;
    for (size_t i = 0; i < sizeof(base); i++) {
        base = base << 8 | client.data[i];
    }
    return (base >> 2) + conn;
}

static struct dbr_sql_owner *find(const struct dbr_sql *sql, uint64_t conn)
{
    struct dbr_sql_owner *owner = NULL;
    HASH_FIND(hh, sql->owners.table, &conn, sizeof(conn), owner);
    return owner;
}

void dbr_owners_finish(struct dbr_sql_owners *owners)
{
    struct dbr_sql_owner *owner = owners->table;
    HASH_CLEAR(hh, owners->table);
    while (owner != NULL) {
        struct dbr_sql_owner *next = owner->hh.next;
        dbr_free(owner);
        owner = next;
    }
}

/* Without memory, the slots of this connection end only with their time. */
static void add(struct dbr_sql *sql, uint64_t conn)
{
    struct dbr_sql_owner *owner = dbr_calloc(1, sizeof(*owner));
    if (owner == NULL) {
        return;
    }
    owner->conn = conn;
    HASH_ADD(hh, sql->owners.table, conn, sizeof(owner->conn), owner);
    if (!dbr_hash_added(owner)) {
        dbr_free(owner);
    }
}

void dbr_owners_note(struct dbr_sql *sql, struct dbr_pending *p,
                     const struct dbr_sql_frame *frame)
{
    if (!p->is_query || (pool_of(p->transaction.statements) == DBR_POOLS &&
                         !dbr_command_is(p->transaction.statements, DBR_CMD_ARCHIVE))) {
        return;
    }
    if (!p->origin.is_client && frame->hops > 1) {
        p->account.owner = frame->query.owner; /* 0 from a member of version 0.7 */
        return;
    }
    uint64_t conn = dbr_swarm_conn_of_stream(sql->config.swarm, p->origin.stream);
    if (conn == 0) {
        return;
    }
    p->account.owner = id_of(sql, conn);
    if (find(sql, conn) == NULL) {
        add(sql, conn);
    }
}

void dbr_owners_prepare(const struct dbr_sql *sql, const struct dbr_pending *p,
                        struct dbr_query_job *job)
{
    enum dbr_pool_kind kind = pool_of(&job->statement);
    job->owner = p->account.owner;
    if (kind != DBR_POOLS) {
        job->slot_limit =
            dbr_pool_limit(kind, sql->config.access, dbr_bytes_str(job->ns));
    }
}

void dbr_owners_job_done(struct dbr_sql *sql, const struct dbr_query_job *job,
                         dbr_time now)
{
    enum dbr_pool_kind kind = pool_of(&job->statement);
    if (dbr_command_is(&job->statement, DBR_CMD_ROWS_LEAVE)) {
        dbr_sessions_owner_left(&sql->sessions,
                                (uint64_t)job->statement.params->as.integer);
        /* The store has its own clock, which may have been read a moment later. */
        dbr_time at = dbr_time_add(now, DBR_OWNER_RETURN_MS + 100);
        sql->reads->sweep_at = dbr_time_min(sql->reads->sweep_at, at);
    } else if (kind != DBR_POOLS && job->reply != NULL &&
               job->reply->reason == DEBROS_REASON_QUOTA) {
        dbr_pool_refused(&sql->owners.logs[kind], sql->config.logger, kind,
                         dbr_bytes_str(job->ns), now);
    }
}

/* Nobody waits for the answer. A leader of version 0.7 refuses the command. */
static void tell(struct dbr_sql *sql, uint64_t owner, enum debros_level level,
                 dbr_time now)
{
    debros_value param = dbr_sql_integer(owner);
    struct dbr_sql_read read = {.ns = DBR_SQL_SYSTEM_NAMESPACE,
                                .statement = {DBR_COMMAND(DBR_CMD_ROWS_LEAVE), &param, 1},
                                .level = level};
    struct dbr_pending *p = dbr_sql_admit_read(sql, &read, dbr_time_add(now, TELL_MS));
    if (p != NULL) {
        p->origin.is_local = true;
        p->internal = true;
    }
}

void dbr_owners_wake(struct dbr_router *router)
{
    DBR_FOREACH_SIBLING(sql, router)
    {
        if (sql->owners.table != NULL) {
            dbr_siblings_wake(sql);
        }
    }
}

void dbr_owners_flush(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_sql_owners *owners = &sql->owners;
    struct dbr_sql_owner *owner = NULL;
    struct dbr_sql_owner *tmp = NULL;
    if (owners->table == NULL ||
        owners->n_ended == dbr_swarm_ended_count(sql->config.swarm)) {
        return;
    }
    owners->n_ended = dbr_swarm_ended_count(sql->config.swarm);
    HASH_ITER(hh, owners->table, owner, tmp)
    {
        if (dbr_swarm_has_conn(sql->config.swarm, owner->conn)) {
            continue;
        }
        tell(sql, id_of(sql, owner->conn), DEBROS_NONE, now);
        if (sql->route != DBR_SQL_ROUTE_SELF) {
            tell(sql, id_of(sql, owner->conn), DEBROS_WEAK, now);
        }
        HASH_DELETE(hh, owners->table, owner);
        dbr_free(owner);
    }
}

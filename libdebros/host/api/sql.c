/* The calls that run SQL: each checks its arguments and submits a call. */
#include "api/sql.h"

#include <stdio.h>
#include <string.h>

#include "access/partitions.h"
#include "base/check.h"
#include "command/reason.h"
#include "command/codec.h"
#include "command/writes.h"
#include "runtime/handle.h"
#include "runtime/workers/local_read.h"

#define TOO_LONG "a statement is longer than 16 MiB"

/* Returns NULL, or what is wrong with the value. */
static const char *check_value(const debros_value *value)
{
    switch (value->type) {
    case DEBROS_NULL:
    case DEBROS_INTEGER:
    case DEBROS_REAL:
        return NULL;
    case DEBROS_TEXT:
    case DEBROS_BLOB:
        return value->as.bytes.data == NULL && value->as.bytes.len > 0
                   ? "a parameter has a length, but its data is NULL"
                   : NULL;
    }
    return "the type of a parameter is not valid";
}

static const char *check_statement(const debros_statement *statement)
{
    if (statement->sql == NULL) {
        return "a statement has no SQL";
    }
    if (strnlen(statement->sql, DBR_SQL_MAX_TEXT + 1) > DBR_SQL_MAX_TEXT) {
        return TOO_LONG;
    }
    if (statement->params == NULL && statement->n_params > 0) {
        return "a statement has n_params, but params is NULL";
    }
    if (statement->n_params > DBR_SQL_MAX_PARAMS) {
        return "a statement has more than 32,766 parameters";
    }
    for (size_t i = 0; i < statement->n_params; i++) {
        const char *wrong = check_value(&statement->params[i]);
        if (wrong != NULL) {
            return wrong;
        }
    }
    return NULL;
}

const char *dbr_sql_check(const debros_sql *req, enum dbr_request_type type)
{
    bool query = type == DBR_REQUEST_QUERY;
    if (query && (req->statements == NULL || req->n_statements != 1)) {
        return "a query takes 1 statement";
    }
    if (req->n_statements > DBR_SQL_MAX_STATEMENTS) {
        return "exec takes at most 250,000 statements";
    }
    if (req->statements == NULL && req->n_statements > 0) {
        return "the request has n_statements, but statements is NULL";
    }
    if (query && (req->level < DEBROS_LINEARIZABLE || req->level > DEBROS_AUTO)) {
        return "the consistency level of the query is not valid";
    }
    if (query && req->freshness != 0 && req->level != DEBROS_NONE &&
        req->level != DEBROS_AUTO) {
        return "freshness is only for queries with level none or auto";
    }
    for (size_t i = 0; i < req->n_statements; i++) {
        const char *wrong = check_statement(&req->statements[i]);
        if (wrong != NULL) {
            return wrong;
        }
    }
    return NULL;
}

const char *dbr_sql_check_describe(const debros_sql *req)
{
    if (req->statements == NULL || req->n_statements != 1) {
        return "describe takes 1 statement";
    }
    return check_statement(&(debros_statement){.sql = req->statements->sql});
}

/* ---- The setting strict_names ------------------------------------------------------ */

/* The text stays as it is if it has no name in double quotes, or is a command. */
static bool lacks_mark(const debros_node *node, const char *sql)
{
    return dbr_handle_config(node)->strict_names &&
           dbr_command_type(sql) == DBR_CMD_SQL && !dbr_sql_is_strict(sql) &&
           strchr(sql, '"') != NULL;
}

/* False: out of memory. */
static bool mark(const debros_node *node, struct dbr_arena *arena, debros_statement *s)
{
    if (!lacks_mark(node, s->sql)) {
        return true;
    }
    size_t size = sizeof(DEBROS_STRICT_NAMES) + strlen(s->sql);
    char *text = dbr_arena_alloc(arena, size);
    if (text != NULL) {
        (void)snprintf(text, size, "%s%s", DEBROS_STRICT_NAMES, s->sql);
        s->sql = text;
    }
    return text != NULL;
}

int dbr_sql_submit(debros_node *node, struct dbr_call *call)
{
    struct dbr_request *request = &call->request;
    size_t n = request->n_statements;
    if (!dbr_handle_config(node)->strict_names || n == 0) {
        return dbr_call_submit(node, call);
    }
    debros_statement *all =
        dbr_arena_memdup(&request->arena, request->statements, n * sizeof(*all));
    int err = all == NULL ? DEBROS_ENOMEM : 0;
    for (size_t i = 0; err == 0 && i < n; i++) {
        err = !mark(node, &request->arena, &all[i])   ? DEBROS_ENOMEM
              : strlen(all[i].sql) > DBR_SQL_MAX_TEXT ? DEBROS_EINVAL
                                                      : 0;
    }
    if (err != 0) {
        debros_req *req = call->req;
        dbr_call_destroy(call);
        return dbr_call_refuse(req, err,
                               err == DEBROS_EINVAL ? TOO_LONG : "out of memory");
    }
    request->statements = all;
    return dbr_call_submit(node, call);
}

/* False: the query must take the usual way. */
static bool read_here(debros_node *node, debros_sql *req, debros_statement statement)
{
    if (req->level != DEBROS_NONE || !lacks_mark(node, statement.sql)) {
        return dbr_local_read(node, req, &statement);
    }
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    bool is_read =
        mark(node, &arena, &statement) && dbr_local_read(node, req, &statement);
    dbr_arena_finish(&arena);
    return is_read;
}

/* ---- Calls ------------------------------------------------------------------------- */

enum { MAY_WRITE = 1, DESCRIBES = 2 };

/* `in` is the request, or a copy with other statements. */
static int submit(debros_node *node, debros_sql *req, debros_sql_cb cb,
                  enum dbr_request_type type, const debros_sql *in, unsigned flags)
{
    dbr_assert(node != NULL && req != NULL);
    const char *wrong = dbr_sql_check(in, type);
    if (wrong != NULL) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL, wrong);
    }
    bool describes = (flags & DESCRIBES) != 0;
    if (type == DBR_REQUEST_QUERY && cb == NULL && !describes &&
        read_here(node, req, *in->statements)) {
        return 0;
    }
    struct dbr_call *call = dbr_call_begin(DBR_CALL_SQL, &req->base, type, cb != NULL);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    call->callback.sql = cb;
    call->may_write = (flags & MAY_WRITE) != 0;
    call->request.ns = req->ns == NULL ? DBR_API_NAMESPACE : req->ns;
    call->request.describes = describes;
    call->request.statements = describes ? req->statements : in->statements;
    call->request.n_statements = in->n_statements;
    call->request.level = req->level;
    call->request.freshness_ms = req->freshness;
    return dbr_sql_submit(node, call);
}

int debros_sql_exec(debros_node *node, debros_sql *req, debros_sql_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_EXEC, req, MAY_WRITE);
}

int dbr_sql_exec_as_is(debros_node *node, debros_sql *req, struct dbr_sql_seen seen)
{
    const char *wrong = dbr_sql_check(req, DBR_REQUEST_EXEC);
    if (wrong != NULL) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL, wrong);
    }
    struct dbr_call *call =
        dbr_call_begin(DBR_CALL_SQL, &req->base, DBR_REQUEST_EXEC, false);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    call->may_write = true;
    call->request.ns = req->ns;
    call->request.seen = seen;
    call->request.statements = req->statements;
    call->request.n_statements = req->n_statements;
    return dbr_call_submit(node, call);
}

struct dbr_sql_seen dbr_sql_seen(const debros_sql *req)
{
    const struct dbr_call *call = req->base.reserved[0];
    const struct dbr_sql_reply *reply = call != NULL ? call->request.sql : NULL;
    return reply != NULL && reply->status == 0
               ? (struct dbr_sql_seen){reply->index, reply->log}
               : (struct dbr_sql_seen){0};
}

int dbr_sql_query_with_count(debros_node *node, debros_sql *req, uint32_t partitions)
{
    struct dbr_call *call =
        dbr_call_begin(DBR_CALL_SQL, &req->base, DBR_REQUEST_QUERY, false);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    call->request.ns = req->ns;
    call->request.partitions = partitions;
    call->request.statements = req->statements;
    call->request.n_statements = req->n_statements;
    return dbr_call_submit(node, call);
}

int dbr_sql_query_system(debros_node *node, debros_sql *req)
{
    struct dbr_call *call =
        dbr_call_begin(DBR_CALL_SQL, &req->base, DBR_REQUEST_QUERY, false);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    call->request.ns = req->ns;
    call->request.reads_system = true;
    call->request.statements = req->statements;
    call->request.n_statements = req->n_statements;
    return dbr_call_submit(node, call);
}

uint32_t dbr_sql_missed_partitions(const debros_sql *req)
{
    const struct dbr_call *call = req->base.reserved[0];
    const struct dbr_sql_reply *reply = call != NULL ? call->request.sql : NULL;
    return reply != NULL && dbr_partitions_are_valid(reply->partitions) &&
                   strchr(call->request.ns, DBR_PARTITION_MARK) == NULL &&
                   strlen(call->request.ns) <= DBR_PARENT_NAME_MAX
               ? reply->partitions
               : 0;
}

int debros_sql_query(debros_node *node, debros_sql *req, debros_sql_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_QUERY, req, 0);
}

int debros_sql_run(debros_node *node, debros_sql *req, debros_sql_cb cb)
{
    dbr_assert(node != NULL && req != NULL);
    if (req->statements == NULL || req->n_statements != 1) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL,
                               "run takes 1 statement: use exec for a transaction");
    }
    bool writes = debros_sql_is_write(req->statements[0].sql);
    return submit(node, req, cb, writes ? DBR_REQUEST_EXEC : DBR_REQUEST_QUERY, req,
                  MAY_WRITE);
}

int debros_sql_describe(debros_node *node, debros_sql *req, debros_sql_cb cb)
{
    dbr_assert(node != NULL && req != NULL);
    const char *wrong = dbr_sql_check_describe(req);
    if (wrong != NULL) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL, wrong);
    }
    debros_statement without_params = {.sql = req->statements->sql};
    debros_sql in = *req;
    in.statements = &without_params;
    return submit(node, req, cb, DBR_REQUEST_QUERY, &in, DESCRIBES);
}

/* It is an ordinary query, so that members of every version can answer it. It does not
 * list columns of views, because a view whose table was dropped would make the whole
 * query fail. */
static const debros_statement schema = {
    .sql =
        "WITH object AS (SELECT s.rowid AS place, s.type AS kind, s.name, s.sql, "
        "iif(l.type = 'virtual', 'virtual', '') AS type FROM sqlite_schema s JOIN "
        "temp.pragma_table_list l ON l.schema = 'main' AND l.name = s.name "
        "WHERE s.type IN "
        "('table', 'view') AND l.type <> 'shadow' AND s.name NOT GLOB 'sqlite_*' AND "
        "s.name NOT GLOB '_debros_*') "
        "SELECT \"table\", kind, name, type, not_null, \"default\", \"key\", refers_to, "
        "sql FROM (SELECT place, 0 AS part, 0 AS number, name AS \"table\", kind, name, "
        "type, NULL AS not_null, NULL AS \"default\", NULL AS \"key\", NULL AS "
        "refers_to, sql FROM object "
        "UNION ALL SELECT place, 1, c.cid, o.name, 'column', c.name, c.type, "
        "c.\"notnull\", c.dflt_value, c.pk, (SELECT f.\"table\" || ifnull('(' || "
        "f.\"to\" || ')', '') FROM temp.pragma_foreign_key_list(o.name) f WHERE "
        "f.\"from\" = c.name), "
        "NULL FROM object o, temp.pragma_table_xinfo(o.name) c WHERE o.kind = 'table' "
        "AND c.hidden <> 1 "
        "UNION ALL SELECT place, 2, -i.seq, o.name, 'index', i.name, iif(i.\"unique\", "
        "'unique', ''), NULL, NULL, NULL, (SELECT group_concat(ifnull(name, "
        "'(expression)'), ', ') FROM temp.pragma_index_info(i.name)), (SELECT sql FROM "
        "sqlite_schema WHERE type = 'index' AND name = i.name) FROM object o, "
        "temp.pragma_index_list(o.name) i WHERE o.kind = 'table' AND i.origin <> 'pk' "
        "UNION ALL SELECT place, 3, t.rowid, o.name, 'trigger', t.name, '', NULL, NULL, "
        "NULL, NULL, t.sql FROM object o JOIN sqlite_schema t ON t.type = 'trigger' AND "
        "t.tbl_name = o.name) ORDER BY place, part, number"};

int debros_sql_schema(debros_node *node, debros_sql *req, debros_sql_cb cb)
{
    dbr_assert(req != NULL);
    debros_sql in = *req;
    in.statements = &schema;
    in.n_statements = 1;
    return submit(node, req, cb, DBR_REQUEST_QUERY, &in, 0);
}

const char *debros_sql_message(const debros_req *req)
{
    dbr_assert(req != NULL);
    return dbr_sql_detail_message(req->detail != NULL ? req->detail : "");
}

/* ---- For threads that have nothing else to do -------------------------------------- */

typedef int (*submit_call)(debros_node *node, debros_sql *req, debros_sql_cb cb);

static int run_now(debros_node *node, debros_sql *req, submit_call call)
{
    dbr_assert(node != NULL && req != NULL);
    if (dbr_callback_is_in(&dbr_handle_completion(node)->feeds)) {
        return dbr_call_refuse(&req->base, DEBROS_ESTATE,
                               "a callback cannot wait for another request: submit the "
                               "request with its own callback");
    }
    dbr_completion_mark_awaited(&req->base);
    int err = call(node, req, NULL);
    return err != 0 ? err : debros_wait(node, &req->base);
}

int debros_sql_exec_now(debros_node *node, debros_sql *req)
{
    return run_now(node, req, debros_sql_exec);
}

int debros_sql_query_now(debros_node *node, debros_sql *req)
{
    return run_now(node, req, debros_sql_query);
}

bool debros_sql_is_write(const char *sql)
{
    return dbr_sql_is_write(sql);
}

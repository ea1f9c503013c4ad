#include "requests/listing_requests.h"

#include "cluster/listings.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "requests/ns_requests.h"

static void list(struct dbr_core *core, struct dbr_operation *op,
                 debros_statement statement, dbr_time now)
{
    op->then = dbr_operation_sql_done;
    dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE, statement, now);
}

/* `peer` can be NULL. */
static void list_for(struct dbr_core *core, struct dbr_operation *op, const char *sql,
                     const char *peer, dbr_time now)
{
    debros_value params[] = {{.type = DEBROS_NULL}, {.type = DEBROS_NULL}};
    if (peer != NULL) {
        params[1] = dbr_sql_text(peer);
    }
    list(core, op, (debros_statement){sql, params, 2}, now);
}

void dbr_listing_request_whoami(struct dbr_core *core, struct dbr_operation *op,
                                dbr_time now)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    list_for(core, op, dbr_listing_whoami, dbr_peer_id_text(&op->caller.peer, id), now);
}

void dbr_listing_request_grants(struct dbr_core *core, struct dbr_operation *op,
                                dbr_time now)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    if (op->request->subject[0] == '\0') {
        list_for(core, op, dbr_listing_grants, NULL, now);
    } else if (dbr_ns_request_has_peer(id, core, op, now)) {
        list_for(core, op, dbr_listing_grants, id, now);
    }
}

static void list_codes(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_sql_reply *table = op->request->sql;
    debros_value ns = dbr_sql_text(op->request->target);
    if (dbr_listing_has_rows(table) && table->results->n_rows > 0) {
        list(core, op, (debros_statement){dbr_listing_codes, &ns, 1}, now);
    } else {
        dbr_operation_sql_done(core, op, now);
    }
}

void dbr_listing_request_codes(struct dbr_core *core, struct dbr_operation *op,
                               dbr_time now)
{
    if (dbr_ns_request_has_scope(core, op, now)) {
        op->then = list_codes;
        dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                            (debros_statement){.sql = dbr_listing_has_codes}, now);
    }
}

void dbr_listing_request_invites(struct dbr_core *core, struct dbr_operation *op,
                                 dbr_time now)
{
    list(core, op, (debros_statement){.sql = dbr_listing_invites}, now);
}

void dbr_listing_request_dropped(struct dbr_core *core, struct dbr_operation *op,
                                 dbr_time now)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    bool is_tenant = op->caller.kind == DBR_CALLER_TENANT;
    list_for(core, op, dbr_listing_dropped,
             is_tenant ? dbr_peer_id_text(&op->caller.peer, id) : NULL, now);
}

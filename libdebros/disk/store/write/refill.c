#include "store/write/refill.h"

#include "command/token.h"
#include "db/reindex/reindex.h"
#include "store/write/budget.h"

/* The way out if a disk has no room to fill it. */
static bool drops_index(const char *sql)
{
    struct dbr_sql_token verb = dbr_sql_token(sql);
    return dbr_sql_token_is(verb, "DROP") &&
           dbr_sql_token_is(dbr_sql_token_after(verb), "INDEX");
}

static bool may_use_index(const struct dbr_sql_transaction *transaction)
{
    for (size_t i = 0; i < transaction->n_statements; i++) {
        const char *sql = transaction->statements[i].sql;
        enum dbr_command_type type = dbr_command_type(sql);
        if ((type == DBR_CMD_SQL && !drops_index(sql)) || type == DBR_CMD_TX ||
            type == DBR_CMD_RAW) {
            return true;
        }
    }
    return false;
}

int dbr_refill_admit(struct dbr_apply *a, const struct dbr_apply_item *item,
                     struct dbr_namespace *ns)
{
    bool is_due = false;
    ns->db->stale.old_replicas.exist =
        item->request != NULL && item->request->has_old_replica;
    int rc = dbr_reindex_is_due(&is_due, ns->db);
    if (is_due && !may_use_index(item->transaction)) {
        return 0;
    }
    if (is_due && a->is_inline) {
        return DBR_APPLY_LATER;
    }
    if (is_due && dbr_budget_has_lanes(a, ns)) {
        dbr_assert(item->request != NULL); /* only a job of requests has lanes */
        item->request->awaits_refill = !item->request->refills;
        return DBR_APPLY_LATER;
    }
    /* A trial can be dropped at any time, and the connection would keep the mark. */
    rc = rc == SQLITE_OK && ns->db->trial == 0 ? dbr_reindex(ns->db) : rc;
    return rc == SQLITE_OK ? 0 : dbr_apply_storage_error(a, ns, rc);
}

int dbr_refill_run(struct dbr_apply *a, const struct dbr_apply_item *item,
                   struct dbr_namespace *ns)
{
    dbr_apply_use_item(a, item, ns->db);
    ns->db->may_stop = true;
    int rc = dbr_reindex(ns->db);
    ns->db->may_stop = false;
    return rc == SQLITE_OK ? 0 : dbr_apply_storage_error(a, ns, rc);
}

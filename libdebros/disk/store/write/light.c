#include "store/write/light.h"

#include "command/tx.h"
#include "pages/leader_file.h"

/* Nothing must be opened or loaded first. */
static bool is_ready(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    return ns != NULL && ns != store->system && !ns->is_idle && ns->hold == NULL &&
           !ns->differs && !dbr_namespace_needs_renewal(store, ns) &&
           ns->db->dates_known && dbr_namespace_has_sum(ns);
}

static bool is_light(const struct dbr_db *db)
{
    return db->trial_bytes < DBR_LIGHT_BYTES && db->trial_steps < DBR_LIGHT_STEPS &&
           db->trial_ms < DBR_LIGHT_MS && !db->schema_changed &&
           !db->script.orphans.are_possible && !db->has_large_rowid &&
           dbr_leader_file_written(dbr_pages_of(db)) == 0;
}

/* The history counts too, because it may be replayed. */
static bool has_quick_statements(struct dbr_db *db,
                                 const struct dbr_sql_transaction *call)
{
    uint32_t steps = 0;
    for (size_t i = 1; i < call->n_statements; i++) {
        uint32_t last = dbr_quick_steps(db, call->statements[i].sql, true);
        steps += last;
        if (last == 0 || steps > DBR_QUICK_STEPS) {
            return false;
        }
    }
    return true;
}

static bool has_step(const struct dbr_sql_entry *entry)
{
    for (size_t i = 0; i < entry->n_transactions; i++) {
        const struct dbr_sql_transaction *t = &entry->transactions[i];
        if (t->n_statements > 0 && dbr_command_is(t->statements, DBR_CMD_TX)) {
            return true;
        }
    }
    return false;
}

bool dbr_light_admits(struct dbr_store *store, const struct dbr_apply_job *job)
{
    const struct dbr_sql_entry *entry = &job->write.batch.entry;
    if (!has_step(entry)) {
        return true;
    }
    /* A batch runs again as a whole, so a neighbour that stops would undo this step. */
    if (entry->n_transactions > 1 || store->registry_stale) {
        return false;
    }
    const struct dbr_sql_transaction *call = entry->transactions;
    struct dbr_namespace *ns = dbr_namespace_find(store, call->ns);
    if (!is_ready(store, ns) || (ns->db->trial != 0 && !is_light(ns->db)) ||
        call->lease == DBR_LEASE_NEEDED ||
        dbr_sql_transaction_size(call) >= DBR_LIGHT_BYTES) {
        return false;
    }
    /* A full-text index merges its segments in the commit, and nothing can stop that. */
    return job->write.is_trial ? has_quick_statements(ns->db, call)
                               : !ns->db->has_virtual_table;
}

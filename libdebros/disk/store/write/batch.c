#include "store/write/batch.h"

#include "base/check.h"
#include "base/failpoint.h"
#include "db/changes.h"
#include "db/reindex/reindex.h"
#include "pages/leader_file.h"

void dbr_apply_discard(struct dbr_namespace *ns)
{
    if (sqlite3_get_autocommit(ns->db->sql) != 0) {
        return;
    }
    bool is_cache_wrong = dbr_leader_file_skip_journal(ns->db->sql);
    if (dbr_builtin_run(ns->db, DBR_BUILTIN_ROLLBACK) != SQLITE_OK || is_cache_wrong) {
        ns->is_stale = true;
    }
}

void dbr_tx_drop(struct dbr_namespace *ns)
{
    struct dbr_db *db = ns->db;
    if (db->trial == 0) {
        return;
    }
    db->trial = 0;
    db->is_restricted = false;
    dbr_script_end(db);
    dbr_apply_discard(ns);
    if (db->schema_changed) {
        dbr_db_clear_cache(db);
    }
}

/* SQLite's transaction has begun, if `rc` says so. */
static int use_transaction(struct dbr_apply *a, struct dbr_namespace *ns, int rc)
{
    rc = rc == SQLITE_OK ? a->mode->begun(a, ns) : rc;
    if (rc != SQLITE_OK) {
        return dbr_apply_storage_error(a, ns, rc);
    }
    ns->begun = true;
    return 0;
}

int dbr_apply_adopt_trial(struct dbr_apply *a, struct dbr_namespace *ns)
{
    dbr_assert(ns->db->trial != 0 && !ns->begun && a->proposes != 0);
    int64_t id = sqlite3_last_insert_rowid(ns->db->sql);
    ns->db->trial = 0;
    ns->db->is_restricted = false;
    ns->in_entry = true;
    int err = use_transaction(a, ns, dbr_db_propose(ns->db, a->proposes));
    int rc = err == 0 ? dbr_reindex_skip(ns->db) : SQLITE_OK;
    sqlite3_set_last_insert_rowid(ns->db->sql, id);
    return rc == SQLITE_OK ? err : dbr_apply_storage_error(a, ns, rc);
}

int dbr_apply_begin(struct dbr_apply *a, struct dbr_namespace *ns)
{
    dbr_assert(atomic_load(&a->store->is_applying) && a->mode != NULL);
    ns->in_entry = true;
    if (ns->begun) {
        return 0;
    }
    int err = a->mode->admit != NULL ? a->mode->admit(a, ns) : 0;
    if (err != 0) {
        return err;
    }
    if (a->is_inline &&
        (dbr_namespace_needs_renewal(a->store, ns) || ns->db->trial != 0)) {
        return DBR_APPLY_LATER;
    }
    if (a->proposes == 0 && dbr_namespace_is_staged(ns)) { /* a committed entry */
        if (a->is_inline) {
            return DBR_APPLY_LATER;
        }
        dbr_tx_drop(ns);
        dbr_stage_list_drop(a->store, ns);
    }
    dbr_tx_drop(ns);
    err = dbr_namespace_renew(a->store, ns, &a->job->detail);
    if (err != 0) {
        return err;
    }
    int rc = dbr_db_propose(ns->db, a->proposes);
    if (rc == SQLITE_OK && sqlite3_get_autocommit(ns->db->sql) == 0) {
        /* A rollback had no memory. */
        rc = dbr_builtin_run(ns->db, DBR_BUILTIN_ROLLBACK);
    }
    if (rc == SQLITE_OK) {
        rc = dbr_builtin_run(ns->db, DBR_BUILTIN_BEGIN);
    }
    return use_transaction(a, ns, rc);
}

void dbr_apply_use_item(const struct dbr_apply *a, const struct dbr_apply_item *item,
                        struct dbr_db *db)
{
    const struct dbr_store_config *config = &a->store->config;
    db->feature_level = item->feature_level;
    db->stale.is_checked = true;
    db->number = item->number;
    db->kv.clock_ms = item->clock_ms;
    db->caller = item->transaction->caller.peer;
    db->is_restricted = item->transaction->is_restricted;
    dbr_db_trust_schema(db, dbr_level_trusts_schema(item->feature_level));
    struct dbr_apply_request *request = item->request;
    db->stale.old_replicas.exist = request != NULL && request->has_old_replica;
    db->stale.awaits_refill = request != NULL ? &request->awaits_refill : NULL;
    db->deadline = (struct dbr_db_deadline){
        .canceled = request != NULL ? &request->is_abandoned : NULL};
    bool has_limits = a->mode->limits_time && request != NULL;
    dbr_usage_set(db, has_limits ? &request->limits : NULL,
                  has_limits ? &request->excess : NULL, config->now_ms,
                  config->clock_data);
}

static int commit_one(struct dbr_apply *a, struct dbr_namespace *ns)
{
    DBR_FAILPOINT("store.apply.commit_one");
    const struct dbr_kv before = ns->db->kv;
    int rc = dbr_dedup_flush(ns->db);
    if (rc == SQLITE_OK) {
        rc = dbr_kv_commit(ns->db);
    }
    if (rc == SQLITE_OK) {
        rc = dbr_dedup_set_applied(ns->db, ns->reached, ns->in_entry);
    }
    uint64_t size = 0;
    if (rc == SQLITE_OK && dbr_namespace_limit(a->store, ns) != 0) {
        rc = dbr_db_size(ns->db, &size);
    }
    if (rc == SQLITE_OK) {
        rc = dbr_builtin_run(ns->db, DBR_BUILTIN_COMMIT);
    }
    if (rc != SQLITE_OK) {
        ns->db->kv.newest_ms = before.newest_ms;
        ns->db->kv.due_ms = before.due_ms;
        return dbr_apply_storage_error(a, ns, rc);
    }
    ns->begun = false;
    ns->size = size;
    a->mode->committed(a, ns);
    dbr_changes_take(ns->db, &a->job->changes);
    a->job->system_changed =
        a->job->system_changed || (ns == a->store->system && a->system_ran);
    dbr_apply_keep_outcomes(a, ns);
    return 0;
}

int dbr_apply_commit(struct dbr_apply *a)
{
    struct dbr_namespace *ns = NULL;
    for (ns = a->store->open; ns != NULL; ns = ns->next_open) {
        int err = ns->begun ? commit_one(a, ns) : 0;
        if (err != 0) {
            return err;
        }
    }
    return 0;
}

void dbr_apply_rollback(struct dbr_apply *a)
{
    if (a->store->system->begun) {
        dbr_store_forget_journal(a->store);
    }
    DBR_FOREACH_NOT_HELD(ns, a->store)
    {
        if (ns->db->trial == 0 && sqlite3_get_autocommit(ns->db->sql) == 0) {
            (void)dbr_builtin_run(ns->db, DBR_BUILTIN_ROLLBACK);
        }
        if (ns->begun) {
            dbr_db_clear_cache(ns->db);
        }
        dbr_dedup_drop(ns->db);
        ns->db->kv.used_ms = 0;
        dbr_changes_drop(ns->db);
        ns->begun = false;
        ns->in_entry = false;
        ns->reached = ns->applied;
    }
    /* The node thread does not write _system. */
    a->store->registry_stale = a->store->registry_stale || !a->is_inline;
    if (a->mode != NULL && a->mode->rolled_back != NULL) {
        a->mode->rolled_back(a);
    }
    dbr_apply_drop_outcomes(a);
}

static int try_once(struct dbr_apply *a, int (*run)(struct dbr_apply *a))
{
    for (struct dbr_namespace *ns = a->store->open; ns != NULL; ns = ns->next_open) {
        dbr_assert(!ns->begun);
        ns->reached = ns->applied;
    }
    a->store->n_runs++;
    a->n_namespaces = 0;
    a->lacks_room = false;
    int err = run(a);
    if (err == 0) {
        dbr_apply_keep_outcomes(a, NULL);
        dbr_assert(a->pending == NULL); /* all namespaces have committed */
    }
    return err;
}

int dbr_apply_retry(struct dbr_apply *a, int (*run)(struct dbr_apply *a))
{
    int err = try_once(a, run);
    if (err == DBR_APPLY_WITH_SAVEPOINTS && !a->is_inline) {
        dbr_apply_rollback(a);
        a->with_savepoints = true;
        err = try_once(a, run);
        dbr_assert(err != DBR_APPLY_WITH_SAVEPOINTS);
    }
    if (err == DBR_APPLY_ONE_BY_ONE && !a->is_inline) {
        dbr_apply_rollback(a);
        a->with_savepoints = a->one_by_one = true;
        err = try_once(a, run);
        dbr_assert(err != DBR_APPLY_ONE_BY_ONE);
    }
    return err;
}

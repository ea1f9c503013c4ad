#include "store/erase.h"

#include <stdio.h>

#include "db/dedup/dedup.h"
#include "pages/proposals.h"
#include "store/repair/quarantine.h"
#include "store/write/replicate.h"

#define FAR_STEP (1U << 29)

/* This is the way out for a namespace without a good copy. So it needs no old page. */
static int give_up(struct dbr_store *store, struct dbr_namespace *ns,
                   debros_detail *detail)
{
    if ((!ns->differs && ns->checks.n_damaged == 0) || ns->fault.is_erased || ns->begun ||
        dbr_proposals_exist(dbr_pages_of(ns->db))) {
        return 0;
    }
    dbr_fault_begin(store, ns, "%s is damaged, and is being erased",
                    ns->checks.checksums.database);
    int err = dbr_quarantine(store, ns, detail);
    err = err == 0 ? dbr_keep_and_empty(store, ns, true, detail) : err;
    ns->fault.is_erased = err == 0;
    return err;
}

int dbr_erase_find(struct dbr_apply *a, const char *name, struct dbr_namespace **out)
{
    struct dbr_store *store = a->store;
    sqlite3_stmt *stmt = NULL;
    /* A late copy of the command must not hit a new namespace with this name. */
    int rc = dbr_builtin_get(store->system->db, DBR_BUILTIN_IS_ERASING, &stmt);
    if (rc == SQLITE_OK) {
        (void)sqlite3_bind_text(stmt, 1, name, -1, SQLITE_STATIC);
        rc = dbr_builtin_step(store->system->db, stmt);
        (void)sqlite3_reset(stmt);
    }
    if (rc != SQLITE_ROW) {
        *out = NULL;
        return rc == SQLITE_DONE ? 0 : dbr_apply_storage_error(a, store->system, rc);
    }
    int err = a->is_inline ? DBR_APPLY_LATER
                           : dbr_namespace_open(store, name, 0, out, &a->job->detail);
    err = err == 0 ? dbr_idle_use(store, *out, &a->job->detail) : err;
    return err == 0 ? give_up(store, *out, &a->job->detail) : err;
}

/* As sqlite3.h describes it for SQLITE_DBCONFIG_RESET_DATABASE. The schema version goes
 * on counting, because readers notice a new schema by it. */
static int reset(struct dbr_db *db, uint64_t step)
{
    char pragma[48];
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(db, DBR_BUILTIN_SCHEMA_VERSION, &stmt);
    rc = rc == SQLITE_OK ? dbr_builtin_step(db, stmt) : rc;
    int64_t version = rc == SQLITE_ROW ? sqlite3_column_int64(stmt, 0) : 0;
    (void)sqlite3_reset(stmt);
    if (rc != SQLITE_ROW) {
        return rc;
    }
    (void)snprintf(pragma, sizeof(pragma), "PRAGMA schema_version = %lld",
                   (long long)version + (long long)step);
    (void)sqlite3_limit(db->sql, SQLITE_LIMIT_ATTACHED, 1);
    (void)sqlite3_db_config(db->sql, SQLITE_DBCONFIG_DEFENSIVE, 0, NULL);
    (void)sqlite3_db_config(db->sql, SQLITE_DBCONFIG_RESET_DATABASE, 1, NULL);
    rc = dbr_builtin_exec(db, "VACUUM");
    (void)sqlite3_db_config(db->sql, SQLITE_DBCONFIG_RESET_DATABASE, 0, NULL);
    rc = rc == SQLITE_OK ? dbr_builtin_exec(db, pragma) : rc;
    return rc == SQLITE_OK ? dbr_dedup_make(db) : rc;
}

int dbr_erase_run(struct dbr_apply *a, struct dbr_namespace *ns)
{
    int err = dbr_apply_commit(a);
    if (err == 0) { /* the old connection has triggers on the table of keys */
        err = dbr_namespace_open_again(a->store, ns, DBR_DATES_FIRST_SET,
                                       &a->job->detail);
    }
    if (err != 0) {
        return err;
    }
    ns->db->proposes = a->proposes;
    ns->is_stale = true; /* no statement of a user may run with the settings of reset() */
    /* An emptied database has lost its count, and must not meet that of the others. */
    uint64_t step = ns->fault.is_erased ? FAR_STEP + a->proposes % FAR_STEP : 1;
    struct dbr_fences fences;
    int rc = dbr_fences_save(&fences, ns->db);
    if (rc == SQLITE_CORRUPT && ns->checks.n_damaged == 0) {
        rc = SQLITE_OK; /* no repair mends that, and give_up() does not see it */
    }
    rc = rc == SQLITE_OK ? reset(ns->db, step) : rc;
    err = rc == SQLITE_OK ? dbr_apply_begin(a, ns) : 0;
    rc = rc == SQLITE_OK && err == 0 ? dbr_fences_restore(ns->db, &fences) : rc;
    return rc == SQLITE_OK ? err : dbr_apply_storage_error(a, ns, rc);
}

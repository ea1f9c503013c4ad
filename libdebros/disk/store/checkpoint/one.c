/* The applier itself makes the checkpoint of one WAL, by a call of SQLite. The writes
 * of all namespaces wait meanwhile; wal_plan.h says when this is needed. */
#include "base/check.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "db/checkpointer.h"
#include "pages/pages.h"
#include "store/checkpoint/write_back.h"
#include "store/disk.h"
#include "store/write/batch.h"
#include "vfs/vfs_file.h"

static int run(struct dbr_store *store, struct dbr_namespace *ns, bool cuts,
               debros_detail *detail)
{
    /* A writer thread could begin the WAL anew: the WAL-reset bug of wal_append.c. */
    dbr_assert(ns->hold == NULL);
    char words[DBR_VFS_DAMAGE];
    const char *why = "a flush has failed before";
    struct dbr_db *db = ns->db;
    struct dbr_wal *wal = &dbr_pages_of(db)->wal;
    if (ns->fault.is_closed) {
        return 0;
    }
    int err = dbr_background_complete(store, ns, detail);
    err = err == 0 ? dbr_write_back_one(store, ns, detail) : err;
    if (err != 0 || dbr_namespace_is_staged(ns) || !dbr_disk_fits_checkpoint(store, ns)) {
        return err; /* the WAL keeps the pages, and the log can give its room back */
    }
    int rc = SQLITE_IOERR;
    dbr_vfs_error(store->vfs, true);
    dbr_checks_set_met(NULL);
    if (dbr_wal_exclude_checkpoints(wal)) {
        rc = cuts ? dbr_checkpointer_cut(db->checkpointer, &db->wal_pages)
                  : dbr_db_checkpoint(db, &why, words);
        why = cuts ? sqlite3_errstr(rc) : why;
        dbr_wal_admit_checkpoints(wal);
    }
    ns->is_replaced = ns->is_replaced && !(cuts && rc == SQLITE_OK);
    if (rc == SQLITE_OK || (rc & 0xff) == SQLITE_BUSY) {
        return 0;
    }
    err = dbr_run_trouble(rc, dbr_vfs_error(store->vfs, true));
    if (dbr_fault_met(err) == ns) {
        return 0; /* the WAL keeps its pages until they are repaired */
    }
    return dbr_detail_set(detail, err == 0 ? DEBROS_EIO : err,
                          "%s/db/%s.db: checkpoint: %s", store->fs->root, ns->name, why);
}

int dbr_apply_cut_wal(struct dbr_store *store, struct dbr_namespace *ns,
                      debros_detail *detail)
{
    DBR_FAILPOINT("store.shrink.shrink");
    debros_detail why = {.text = ""};
    int err = run(store, ns, true, &why);
    return err == 0 || dbr_is_exhaustion(err)
               ? 0
               : dbr_detail_set(detail, DEBROS_EIO, "%s", why.text);
}

/* With a checkpoint thread, a TIDY cuts the WAL of a large change. */
static bool must_cut(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    uint64_t bytes = dbr_pages_wal_bytes(dbr_pages_of(ns->db));
    return ns->db->wal_pages == 0 &&
           ((bytes > DBR_WAL_KEPT && store->config.checkpoint_pages == 0) ||
            dbr_disk_is_wal_large(store, ns));
}

int dbr_apply_checkpoint_one(struct dbr_store *store, struct dbr_namespace *ns,
                             debros_detail *detail)
{
    DBR_FAILPOINT("store.apply.checkpoint_one");
    if (ns->hold != NULL) {
        return 0;
    }
    /* When all is backfilled, and nobody reads what the WAL had until then, the next
     * write begins it anew. */
    int err = run(store, ns, false, detail);
    return err == 0 && must_cut(store, ns) ? dbr_apply_cut_wal(store, ns, detail) : err;
}

int dbr_apply_sync_system(struct dbr_apply *a, const struct dbr_namespace *ns)
{
    struct dbr_namespace *system = a->store->system;
    if (ns == system || (ns->created != 0 && !a->job->system_changed)) {
        return 0;
    }
    if (a->is_inline) {
        return DBR_APPLY_LATER;
    }
    sqlite3_file *wal = &dbr_pages_of(system->db)->wal.file->base;
    int rc = wal->pMethods->xSync(wal, SQLITE_SYNC_NORMAL);
    return rc == SQLITE_OK ? 0 : dbr_apply_storage_error(a, system, rc);
}

/* The errors that end a job of the write path. */
#include "base/detail.h"
#include "base/exhaustion.h"
#include "store/write/batch.h"

int dbr_apply_storage_error(struct dbr_apply *a, const struct dbr_namespace *ns, int rc)
{
    char words[DBR_VFS_DAMAGE];
    int disk = dbr_vfs_error(a->store->vfs, false);
    int err = dbr_run_trouble(rc, disk);
    if (a->proposes != 0 && disk == 0 && !dbr_is_exhaustion(err)) {
        /* The files are whole, and nothing is in the log: only these statements fail. */
        return dbr_detail_set(&a->job->detail, DEBROS_ESQL,
                              "SQLite cannot commit this, and nothing has changed: %s",
                              (rc & 0xff) == SQLITE_CORRUPT
                                  ? "the new schema cannot be read"
                                  : dbr_db_message(ns->db, words));
    }
    return dbr_detail_set(&a->job->detail, err == 0 ? DEBROS_EIO : err, "%s/db/%s.db: %s",
                          a->store->fs->root, ns->name, dbr_db_message(ns->db, words));
}

int dbr_apply_pages_error(struct dbr_apply *a, struct dbr_namespace *ns, int rc)
{
    return rc == SQLITE_MISMATCH ? DEBROS_ENOTFOUND : dbr_apply_storage_error(a, ns, rc);
}

int dbr_apply_abandon(struct dbr_apply *a, const struct dbr_namespace *ns)
{
    return dbr_detail_set(&a->job->detail, DEBROS_ECANCELED,
                          "a write to the namespace %s was stopped, because nobody waits "
                          "for it any more",
                          ns->name);
}

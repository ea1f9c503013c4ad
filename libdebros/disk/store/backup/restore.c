#include "store/backup/restore.h"

#include "db/backup/restore.h"
#include "store/backup/upload.h"

bool dbr_store_restore_is(const struct dbr_apply_item *item)
{
    return item->transaction->n_statements == 1 &&
           dbr_command_is(item->transaction->statements, DBR_CMD_RESTORE);
}

/* Like VACUUM, it has no limit for its time: the size of the file bounds it. */
static int run(struct dbr_apply *a, const struct dbr_apply_item *item,
               struct dbr_namespace *ns, const struct dbr_upload *upload)
{
    const struct dbr_restore from = {.path = upload->path,
                                     .filled_by = upload->trailer.filled_by,
                                     .max_size = dbr_namespace_limit(a->store, ns)};
    ns->db->deadline = (struct dbr_db_deadline){.canceled = &item->request->is_abandoned};
    ns->db->feature_level = item->feature_level;
    ns->is_stale = true;
    return dbr_restore_run(ns->db, &from);
}

int dbr_store_restore(struct dbr_apply *a, const struct dbr_apply_item *item,
                      struct dbr_namespace *ns, bool *is_done)
{
    int64_t id = item->transaction->statements->params->as.integer;
    struct dbr_upload *upload = NULL;
    struct dbr_backup *taken = dbr_backup_take_upload(a->store, ns->name, id, &upload);
    int rc = taken != NULL && dbr_upload_end(upload) ? run(a, item, ns, upload)
                                                     : SQLITE_MISMATCH;
    dbr_backup_destroy(a->store, taken);
    *is_done = rc == SQLITE_OK;
    return *is_done || rc == SQLITE_MISMATCH ? 0 : dbr_apply_storage_error(a, ns, rc);
}

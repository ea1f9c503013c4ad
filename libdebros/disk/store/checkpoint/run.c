/* Checkpoints of all namespaces: after each commit, and when the log asks for one. */
#include "base/detail.h"
#include "base/failpoint.h"
#include "pages/pages.h"
#include "store/checkpoint/checkpoint.h"
#include "store/checkpoint/sums.h"
#include "store/checkpoint/write_back.h"
#include "store/disk.h"
#include "store/repair/missed.h"
#include "store/write/batch.h"
#include "store/write/replicate.h"
#include "vfs/wal_dirty.h"

int dbr_apply_checkpoint_grown(struct dbr_store *store, debros_detail *detail)
{
    bool is_long = false;
    if (atomic_load(&store->n_pins) > 0) {
        (void)dbr_backups_expire(store);
    }
    if (dbr_write_back_is_due(store)) {
        int err = dbr_write_back_start(store, DBR_WAL_DIRTY, detail);
        if (err != 0) {
            return err;
        }
    }
    DBR_FOREACH_NOT_HELD(ns, store)
    {
        dbr_pages_catch_up(dbr_pages_of(ns->db));
        if (ns->db->wal_pages < store->config.wal_pages &&
            atomic_load(&ns->wal.is_long)) {
            atomic_store(&ns->wal.is_long, false);
        }
        int err =
            dbr_wal_plan_is_due(store, ns) ? dbr_wal_plan(store, ns, false, detail) : 0;
        if (err != 0) {
            return err;
        }
        is_long = is_long || atomic_load(&ns->wal.is_long);
    }
    dbr_store_rest_queries(store, is_long);
    return 0;
}

bool dbr_apply_needs_checkpoint(const struct dbr_store *store)
{
    const struct dbr_namespace *ns = store->open;
    while (ns != NULL && (ns->hold != NULL || !dbr_wal_plan_is_due(store, ns))) {
        ns = ns->next_open;
    }
    return ns != NULL || dbr_write_back_is_due(store);
}

/* Only the flushes of the WALs come before db/checkpoint. Their own checkpoints run
 * meanwhile. */
static int plan_checkpoint(struct dbr_store *store, debros_detail *detail)
{
    dbr_write_back_prepare(store);
    DBR_FOREACH_NOT_HELD(ns, store)
    {
        ns->wal.checkpoints_all = dbr_wal_has_dirty(&dbr_pages_of(ns->db)->wal);
        dbr_pages_catch_up(dbr_pages_of(ns->db));
        bool is_due = ns->db->wal_pages > 0 && !ns->wal.checkpoints_all;
        int err = is_due ? dbr_wal_plan(store, ns, true, detail) : 0;
        if (err != 0) {
            return err;
        }
    }
    return dbr_background_add_store_checkpoint(store, detail);
}

static int write_files(struct dbr_store *store, debros_detail *detail)
{
    struct dbr_buf content;
    dbr_sums_save(store);
    dbr_checkpoint_encode(&content, store);
    int err = dbr_checkpoint_write(store->fs, &content, detail);
    dbr_buf_finish(&content);
    if (err == 0) {
        atomic_store(&store->checkpointed, atomic_load(&store->applied));
    }
    return err;
}

static int make_checkpoint(struct dbr_store *store, debros_detail *detail)
{
    int err = 0;
    for (struct dbr_namespace *ns = store->open; ns != NULL && err == 0;
         ns = ns->next_open) {
        err = dbr_background_complete(store, ns, detail); /* also of a held one */
        err = err == 0 ? dbr_apply_checkpoint_one(store, ns, detail) : err;
    }
    err = err == 0 ? dbr_write_back_all(store, detail) : err;
    if (err != 0) {
        return err;
    }
    /* Pages that a reader held back are safe in the WAL. */
    err = dbr_store_sync(store, detail);
    return err == 0 ? write_files(store, detail) : err;
}

void dbr_apply_checkpoint(struct dbr_store *store, struct dbr_apply_job *job)
{
    DBR_FAILPOINT("store.apply.checkpoint");
    dbr_assert(job->type == DBR_APPLY_CHECKPOINT);
    /* The log must keep the parts of a change that is not whole. So the checkpoint ends
     * before them, at `applied` of the report. */
    if (store->partial != 0 && store->partial - 1 <= atomic_load(&store->checkpointed)) {
        job->status = dbr_detail_set(&job->detail, DEBROS_EBUSY,
                                     "checkpoint: entry %llu is not whole yet",
                                     (unsigned long long)store->partial);
        return;
    }
    job->status = job->checkpoint.has_no_repair ? dbr_missed_save(store, &job->detail)
                                                : dbr_replicate_check(store, job);
    job->status = job->status == 0 ? dbr_missed_tidy(store, &job->detail) : job->status;
    if (job->status != 0) {
        return;
    }
    dbr_vfs_error(store->vfs, true);
    /* On a disk that is almost full, the next entries need the room of the log. */
    if (store->config.checkpoint_pages == 0 ||
        dbr_disk_is_short(&store->config, store->log)) {
        job->status = make_checkpoint(store, &job->detail);
    } else {
        job->status = plan_checkpoint(store, &job->detail);
        job->checkpoint.goes_on = job->status == 0;
    }
}

#include "store/checkpoint/write_back.h"

#include "base/alloc.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "pages/pages.h"
#include "store/disk.h"
#include "store/internal.h"
#include "vfs/wal_dirty.h"

#define SPARE_SHARE 5u /* of the memory: for the commits during a write */

static struct dbr_wal *wal_of(const struct dbr_namespace *ns)
{
    return &dbr_pages_of(ns->db)->wal;
}

bool dbr_write_back_is_due(const struct dbr_store *store)
{
    struct dbr_dirty_pool *pool = dbr_vfs_dirty_pool(store->vfs);
    return atomic_load(&pool->n_used) > pool->allowed - pool->allowed / SPARE_SHARE &&
           !atomic_load(&store->background.is_writing);
}

/* ---- On the applier ---- */

static int explain(const struct dbr_store *store, const char *path, int err,
                   debros_detail *detail)
{
    return dbr_detail_set(detail, dbr_wal_checkpoint_is_put_off(err) ? err : DEBROS_EIO,
                          "%s/%s-wal: cannot be written: %s", store->fs->root, path,
                          debros_strerror(err));
}

static int run_steps(struct dbr_wal_checkpoint *cp)
{
    int err = 0;
    while (err == 0 && !cp->is_done) {
        err = dbr_wal_checkpoint_step(cp, DBR_STORE_CHECKPOINT_PAGES);
    }
    return err;
}

/* Then the WAL can begin anew, and the pages get the room of its old frames. */
static int backfill(struct dbr_store *store, struct dbr_namespace *ns)
{
    struct dbr_wal_state state;
    struct dbr_wal_checkpoint cp;
    dbr_wal_look(wal_of(ns), &state);
    if (ns->wal.task != NULL || dbr_namespace_is_staged(ns) ||
        state.safe == state.backfilled || !dbr_disk_fits_checkpoint(store, ns)) {
        return DEBROS_ENOSPC;
    }
    dbr_wal_checkpoint_pages(&cp, wal_of(ns), &state);
    int err = run_steps(&cp);
    dbr_wal_checkpoint_finish(&cp);
    return err == DEBROS_EBUSY ? DEBROS_ENOSPC : err;
}

int dbr_write_back_one(struct dbr_store *store, struct dbr_namespace *ns,
                       debros_detail *detail)
{
    int err = dbr_wal_write_dirty(wal_of(ns));
    if (err == DEBROS_ENOSPC) {
        err = backfill(store, ns);
        err = err == 0 ? dbr_wal_write_dirty(wal_of(ns)) : err;
    }
    dbr_pages_catch_up(dbr_pages_of(ns->db));
    if (err == 0) {
        return 0;
    }
    char path[DBR_PATH_MAX];
    dbr_namespace_path(path, ns->name);
    return explain(store, path, err, detail);
}

/* Steps have their own files, so they can write a namespace that is held. */
static int run_flushes(struct dbr_store *store, enum dbr_wal_choice which,
                       debros_detail *detail)
{
    struct dbr_wal_checkpoint *flushes = NULL;
    size_t n = 0;
    int err = 0;
    if (dbr_wal_checkpoint_flushes(&flushes, &n, store->vfs, which) != 0) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "checkpoint: out of memory");
    }
    for (size_t i = 0; i < n && err == 0; i++) {
        err = run_steps(&flushes[i]);
        err = err == 0
                  ? 0
                  : explain(store, dbr_wal_checkpoint_path(&flushes[i]), err, detail);
    }
    dbr_free(flushes);
    return err;
}

int dbr_write_back_all(struct dbr_store *store, debros_detail *detail)
{
    DBR_FOREACH_NOT_HELD(ns, store)
    {
        int err = dbr_write_back_one(store, ns, detail);
        if (err != 0) {
            return err;
        }
    }
    return run_flushes(store, DBR_WAL_UNFLUSHED, detail);
}

/* ---- For the checkpoint thread ---- */

void dbr_write_back_prepare(struct dbr_store *store)
{
    DBR_FOREACH_NOT_HELD(ns, store)
    {
        struct dbr_wal *wal = wal_of(ns);
        if (dbr_wal_has_dirty(wal) && ns->wal.task == NULL &&
            dbr_wal_count_frames(wal) > 0 && dbr_wal_forget(wal)) {
            ns->db->wal_pages = 0;
        }
    }
}

int dbr_write_back_start(struct dbr_store *store, enum dbr_wal_choice which,
                         debros_detail *detail)
{
    debros_detail why = {.text = ""};
    int err = 0;
    if (atomic_load(&store->background.is_writing)) {
        return 0;
    }
    dbr_write_back_prepare(store);
    if (store->config.checkpoint_pages != 0) {
        dbr_background_add_write(store, which);
    } else if (which == DBR_WAL_OLD) {
        err = run_flushes(store, which, &why);
    } else {
        err = dbr_write_back_all(store, &why);
    }
    if (err == 0 || dbr_wal_checkpoint_is_put_off(err)) {
        return 0;
    }
    *detail = why;
    return err;
}

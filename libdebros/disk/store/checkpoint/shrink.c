/* Gives room back to the file system. Only a write begins a WAL anew, and only a
 * checkpoint cuts a database. Without this job, a namespace that gets no more writes
 * would keep its largest WAL, its size before VACUUM, and the rows that were erased. */
#include "store/write/batch.h"
#include "pages/incoming.h"
#include "pages/pages.h"
#include "store/disk.h"
#include "store/write/proposed.h"
#include "store/checkpoint/write_back.h"
#include "vfs/wal_dirty.h"

#define AT_A_TIME 8u /* namespaces: each needs two flushes, and writes wait */

static bool is_oversized(const struct dbr_namespace *ns)
{
    return ns->is_replaced || dbr_pages_spare_bytes(dbr_pages_of(ns->db)) > 0;
}

static bool has_long_wal(const struct dbr_namespace *ns)
{
    struct dbr_pages *pages = dbr_pages_of(ns->db);
    return dbr_pages_wal_bytes(pages) + dbr_wal_owed_bytes(&pages->wal) >
           DBR_DISK_IDLE_WAL;
}

/* A version that ran out of room may have filled the disk with them. */
void dbr_shrink_tails(struct dbr_store *store)
{
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        struct dbr_wal *wal = &dbr_pages_of(ns->db)->wal;
        if (!dbr_namespace_is_staged(ns)) {
            (void)dbr_wal_cut_tail(wal, DBR_DISK_IDLE_WAL);
        }
        uint32_t n_frames = dbr_wal_count_frames(wal);
        ns->db->wal_pages = (int)n_frames;
        /* It may have a staged change, whose checkpoint is too long for the applier. */
        bool is_long = n_frames >= store->config.stage_pages &&
                       dbr_pages_missing_bytes(dbr_pages_of(ns->db)) <= DBR_DISK_IDLE_WAL;
        ns->wal.staged_end = is_long ? n_frames : ns->wal.staged_end;
    }
    dbr_vfs_error(store->vfs, true);
}

/* Whether the WAL may have the only copy of some pages: see dbr_pages_move(). */
static bool may_be_moving(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    const struct dbr_pages *pages = dbr_pages_of(ns->db);
    return (store->proposed != NULL && ns->proposed_at >= store->proposed->index) ||
           (dbr_incoming_is_there(pages) && dbr_incoming_is_large(pages));
}

int dbr_shrink_for_room(struct dbr_store *store, debros_detail *detail)
{
    int err = 0;
    bool lacks_room = true;
    for (struct dbr_namespace *ns = store->open; ns != NULL && err == 0 && lacks_room;
         ns = ns->next_open) {
        if (ns->hold == NULL && dbr_pages_wal_bytes(dbr_pages_of(ns->db)) > 0 &&
            !ns->differs && !may_be_moving(store, ns)) {
            lacks_room = dbr_disk_is_short(&store->config, store->log) ||
                         dbr_disk_missing(store) > 0;
            err = lacks_room ? dbr_apply_cut_wal(store, ns, detail) : 0;
        }
    }
    return err;
}

/* A TIDY cuts a WAL only between two writes. But the old pages of a database that was
 * replaced must go in any case: if the thread has tried in vain, the applier does it. */
static bool is_for_thread(const struct dbr_store *store, const struct dbr_namespace *ns,
                          bool is_idle)
{
    return dbr_wal_plan_has_thread(store, ns) &&
           (is_idle || !ns->is_replaced || ns->wal.cut_at == 0 ||
            dbr_pages_wal_bytes(dbr_pages_of(ns->db)) > DBR_WAL_KEPT);
}

void dbr_apply_shrink(struct dbr_store *store, struct dbr_apply_job *job)
{
    dbr_assert(job->type == DBR_APPLY_SHRINK);
    struct dbr_dirty_pool *pool = dbr_vfs_dirty_pool(store->vfs);
    size_t n = 0;
    job->upkeep.needs_shrink = false;
    for (struct dbr_namespace *ns = store->open; ns != NULL && job->status == 0;
         ns = ns->next_open) {
        if (ns->hold != NULL || dbr_namespace_is_staged(ns)) {
            job->upkeep.needs_shrink = true;
            continue;
        }
        dbr_pages_catch_up(dbr_pages_of(ns->db));
        bool is_idle = ns->shrink_applied == ns->applied;
        bool is_due = is_oversized(ns) || (is_idle && has_long_wal(ns));
        ns->shrink_applied = ns->applied;
        if (is_due && !ns->differs && is_for_thread(store, ns, is_idle)) {
            ns->wal.cut_at = ns->applied;
            ns->wal.checkpoints_all =
                is_idle && dbr_wal_has_dirty(&dbr_pages_of(ns->db)->wal);
            job->status =
                ns->wal.checkpoints_all ? 0 : dbr_wal_plan(store, ns, true, &job->detail);
        } else if (is_due && n < AT_A_TIME && !ns->differs) {
            job->status = dbr_apply_cut_wal(store, ns, &job->detail);
            n += !is_oversized(ns) && !has_long_wal(ns);
        }
        job->upkeep.needs_shrink =
            job->upkeep.needs_shrink || is_oversized(ns) || has_long_wal(ns);
    }
    if (job->status == 0) {
        job->status = dbr_write_back_start(store, DBR_WAL_OLD, &job->detail);
    }
    job->upkeep.needs_shrink = job->upkeep.needs_shrink || atomic_load(&pool->n_used) > 0;
    dbr_dirty_pool_trim(pool);
}

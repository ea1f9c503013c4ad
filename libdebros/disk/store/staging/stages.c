#include "store/staging/stages.h"

#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/detail.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "pages/stage_record.h"
#include "store/disk.h"
#include "store/repair/fork.h"
#include "store/write/hold.h"
#include "store/write/proposed.h"
#include "store/write/replicate.h"
#include "vfs/leftovers.h"

#define LONG_WAL   4u         /* times config.stage_pages */
#define READ_BYTES (4u << 20) /* of the log, at a time */
#define READ_COUNT 4096u

static int explain(struct dbr_store *store, const struct dbr_namespace *ns, int err,
                   debros_detail *detail)
{
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s/%s/%s.db: staged pages: %s",
                                     store->fs->root, DBR_DB_FOLDER, ns->name,
                                     debros_strerror(err));
}

int dbr_stages_recover_one(struct dbr_store *store, struct dbr_namespace *ns,
                           debros_detail *detail)
{
    struct dbr_pages *pages = dbr_pages_of(ns->db);
    struct dbr_stage *stage = NULL;
    int err = dbr_stage_recover(&stage, pages, ns->applied, DBR_STORE_BLANK_PAGES);
    int found = dbr_stage_record_find_lost(store->fs, pages->wal.database->path);
    if (found == 0) {
        ns->lost = DBR_LOST_PAGES;
    }
    if (stage != NULL) {
        struct dbr_staged staged = *dbr_stage_prepared(stage);
        memcpy(staged.ns, ns->name, sizeof(staged.ns));
        err = dbr_stage_list_add(store, stage, &staged);
    }
    if (stage != NULL && err != 0) {
        dbr_stage_close(stage, pages);
    }
    err = err == 0 && found != DEBROS_ENOTFOUND ? found : err;
    (void)dbr_vfs_error(store->vfs, true);
    dbr_checks_set_met(NULL);
    return explain(store, ns, err, detail);
}

int dbr_stages_recover(struct dbr_store *store, debros_detail *detail)
{
    int err = 0;
    for (struct dbr_namespace *ns = store->open; ns != NULL && err == 0;
         ns = ns->next_open) {
        /* inventory.h has done it for those that it would have closed. */
        err = dbr_namespace_is_staged(ns) ? 0 : dbr_stages_recover_one(store, ns, detail);
    }
    return err;
}

static bool may_be_commit_record(const struct dbr_log_entry *entry,
                                 struct dbr_stage_id id)
{
    struct dbr_arena arena;
    struct dbr_sql_entry decoded;
    if (entry->type != DBR_ENTRY_COMMAND || entry->term != id.term) {
        return false;
    }
    dbr_arena_init(&arena, 0);
    bool may_be = dbr_sql_entry_decode(&decoded, &arena, entry->data) != 0;
    for (size_t i = 0; !may_be && i < decoded.n_pages; i++) {
        may_be = decoded.pages[i].staged.number == id.number;
    }
    dbr_arena_finish(&arena);
    return may_be;
}

/* Also true if the log cannot be read. */
static bool may_have_commit_record(struct dbr_log *log, const struct dbr_staged *staged)
{
    const struct dbr_log_state *state = dbr_log_state(log);
    uint64_t end = state->first_index + state->n_entries;
    uint64_t at = staged->base > state->snapshot_index ? staged->base + 1
                                                       : state->snapshot_index + 1;
    bool may_have = false;
    while (!may_have && at < end) {
        struct dbr_log_read read = {
            .range = {.first = at,
                      .last = (end - at < READ_COUNT ? end : at + READ_COUNT) - 1,
                      .max_bytes = READ_BYTES}};
        dbr_log_read(log, &read);
        may_have = read.status != 0 || read.n_entries == 0;
        for (size_t i = 0; !may_have && i < read.n_entries; i++) {
            may_have = may_be_commit_record(&read.entries[i], staged->id);
        }
        at += read.n_entries;
        dbr_log_read_finish(&read);
    }
    return may_have;
}

void dbr_stages_look_for_commit_records(struct dbr_store *store)
{
    for (struct dbr_staged_list *i = store->stages.items; i != NULL; i = i->next) {
        dbr_stage_list_find(store, i->staged.ns)->had_no_commit_record =
            i->staged.id.term != 0 && !may_have_commit_record(store->log, &i->staged);
    }
}

void dbr_stages_drop(struct dbr_store *store, struct dbr_namespace *ns)
{
    if (ns->is_idle) {
        return;
    }
    dbr_hold_end(store, ns);
    struct dbr_pages *pages = dbr_pages_of(ns->db);
    if (dbr_stage_of(pages) == NULL) {
        return;
    }
    dbr_tx_drop(ns); /* it may be the stage of this trial */
    if (dbr_proposals_commit_record_index(pages) != 0 && dbr_proposals_exist(pages)) {
        dbr_proposed_drop(store, dbr_proposals_commit_record_index(pages));
    }
    if (dbr_proposals_commit_record_index(pages) != 0) {
        dbr_replicate_forget(ns);
    }
    dbr_stage_list_drop(store, ns);
}

int dbr_stages_begin(struct dbr_store *store, struct dbr_namespace *ns,
                     const struct dbr_staged *staged, debros_detail *detail)
{
    struct dbr_stage *stage = NULL;
    dbr_assert(strcmp(staged->ns, ns->name) == 0);
    dbr_stages_drop(store, ns);
    dbr_tx_drop(ns);
    (void)dbr_vfs_error(store->vfs, true);
    int err = dbr_stage_create(&stage, dbr_pages_of(ns->db));
    err = err == 0 ? dbr_stage_list_add(store, stage, staged) : err;
    if (err != 0 && stage != NULL) {
        dbr_stage_drop(stage, dbr_pages_of(ns->db));
    }
    return explain(store, ns, err, detail);
}

int dbr_stages_commit(struct dbr_store *store, struct dbr_namespace *ns,
                      debros_detail *detail)
{
    struct dbr_pages *pages = dbr_pages_of(ns->db);
    dbr_tx_drop(ns);
    dbr_replicate_forget(ns);
    dbr_lost_stage_forget(store, ns);
    const struct dbr_stage_item *item = dbr_stage_list_close(store, ns);
    dbr_assert(item != NULL && item->is_prepared && !dbr_proposals_exist(pages));
    int err = dbr_stage_commit(item->stage, pages, NULL, item->head.staged.n_pages);
    if (err == 0) {
        dbr_page_sum_set(pages, item->head.staged.sum);
        ns->is_stale = true;
        dbr_stage_list_after_commit(store, ns);
    }
    return explain(store, ns, err, detail);
}

int dbr_stages_shorten_wal(struct dbr_store *store, struct dbr_namespace *ns,
                           debros_detail *detail)
{
    struct dbr_pages *pages = dbr_pages_of(ns->db);
    if (dbr_stage_of(pages) == NULL && dbr_wal_plan_has_leftovers(ns)) {
        return dbr_detail_set(detail, DEBROS_EBUSY,
                              "the files of the namespace %s are still being cut after a "
                              "large change that was dropped",
                              ns->name);
    }
    /* A damaged frame cannot be backfilled. */
    if (dbr_stage_of(pages) != NULL || ns->checks.n_damaged > 0 ||
        dbr_wal_count_frames(&pages->wal) / LONG_WAL < store->config.stage_pages) {
        return 0;
    }
    int err = dbr_wal_plan(store, ns, true, detail);
    const struct dbr_background_task *task = ns->wal.task;
    if (err == 0 && task != NULL && task->wal.kind != DBR_WAL_TIDY) {
        return dbr_detail_set(detail, DEBROS_EBUSY,
                              "the last large change of the namespace %s is still moving "
                              "to its database",
                              ns->name);
    }
    if (err == 0 && task == NULL && dbr_wal_count_frames(&pages->wal) > 0) {
        (void)dbr_wal_forget(&pages->wal);
    }
    return err;
}

void dbr_stages_give_room(struct dbr_store *store)
{
    DBR_FOREACH_NOT_HELD(ns, store)
    {
        const struct dbr_stage_item *item = dbr_stage_list_find(store, ns->name);
        if (dbr_namespace_is_staged(ns) &&
            (item == NULL || dbr_stage_prepared(item->stage) == NULL)) {
            dbr_stages_drop(store, ns);
        }
        dbr_wal_plan_cut_leftovers(store, ns);
    }
    dbr_leftovers_close_all(store->vfs);
}

/* ---- The jobs of a follower ---- */

static int check_base(struct dbr_store *store, struct dbr_namespace *ns,
                      const struct dbr_staged *staged, debros_detail *detail)
{
    uint32_t n_pages = 0;
    int rc = dbr_pages_count(dbr_pages_of(ns->db), DBR_PAGES_COMMITTED, &n_pages);
    bool fits = staged->is_image ||
                (rc == SQLITE_OK && !ns->differs && n_pages == staged->n_before);
    return !dbr_fork_note_stage(store, ns, staged) && fits && ns->applied <= staged->base
               ? 0
               : dbr_detail_set(detail, DEBROS_ESTATE,
                                "the database of the namespace %s is not in the state of "
                                "entry %" PRIu64,
                                ns->name, staged->base);
}

/* Only the pages of an image that differ take room, so its writes find that out. Without
 * growth a change may take a part of the reserve: deletions must work. */
static int check_room(struct dbr_store *store, struct dbr_namespace *ns,
                      const struct dbr_staged *staged, debros_detail *detail)
{
    struct dbr_pages *pages = dbr_pages_of(ns->db);
    struct dbr_wal_state wal;
    dbr_wal_look(&pages->wal, &wal);
    dbr_disk_measure(store, true);
    struct dbr_room_need need = dbr_disk_need_of_stage(staged);
    uint64_t frames = need.bytes - need.growth;
    uint64_t bytes = need.growth + dbr_pages_missing_bytes(pages) +
                     (frames > wal.spare_bytes ? frames - wal.spare_bytes : 0) +
                     store->disk.reserve / (need.growth > 0 ? 1 : DBR_DISK_KEPT_SHARE);
    return staged->is_image || bytes <= store->disk.free
               ? 0
               : dbr_detail_set(detail, DEBROS_ENOSPC,
                                "no space left in '%s': a large write needs %" PRIu64
                                " bytes more",
                                store->fs->root, bytes - store->disk.free);
}

static int stage(struct dbr_store *store, struct dbr_apply_job *job)
{
    struct dbr_staged *staged = &job->stage.staged;
    struct dbr_namespace *ns = dbr_namespace_find(store, staged->ns);
    if (atomic_load(&store->applied) < staged->base &&
        (ns == NULL || ns->applied < staged->base)) {
        return DEBROS_EAGAIN;
    }
    if (ns == NULL || staged->id.term == 0 || staged->id.number == 0 ||
        staged->n_pages == 0) {
        return dbr_detail_set(&job->detail, DEBROS_ESTATE,
                              "a staged change names no database of this member");
    }
    dbr_hold_end(store, ns);
    const struct dbr_stage_item *had = dbr_stage_list_find(store, ns->name);
    const struct dbr_staged *prepared =
        had != NULL ? dbr_stage_prepared(had->stage) : NULL;
    if (had != NULL && dbr_stage_id_equal(had->head.staged.id, staged->id)) {
        job->stage.is_prepared = prepared != NULL;
        return 0;
    }
    if (had != NULL && had->head.staged.id.term == 0) { /* its INSTALL may be logged */
        return dbr_detail_set(&job->detail, DEBROS_ESTATE,
                              "the database of the namespace %s waits for a snapshot",
                              ns->name);
    }
    if (prepared != NULL) {
        *staged = *prepared;
        return DEBROS_EBUSY;
    }
    int err = dbr_idle_use(store, ns, &job->detail);
    err = err == 0 ? check_base(store, ns, staged, &job->detail) : err;
    if (err == 0 && ns->fault.is_closed) {
        err = dbr_keep_and_empty(store, ns, false, &job->detail);
    }
    if (err != 0) {
        return err;
    }
    dbr_stages_drop(store, ns);
    err = dbr_stages_shorten_wal(store, ns, &job->detail);
    err = err == DEBROS_EBUSY ? DEBROS_EAGAIN : err;
    err = err == 0 ? check_room(store, ns, staged, &job->detail) : err;
    return err == 0 ? dbr_stages_begin(store, ns, staged, &job->detail) : err;
}

void dbr_stages_apply(struct dbr_store *store, struct dbr_apply_job *job)
{
    dbr_assert(job->type == DBR_APPLY_STAGE || job->type == DBR_APPLY_UNSTAGE);
    job->stage.is_prepared = false;
    if (job->type == DBR_APPLY_STAGE) {
        job->status = stage(store, job);
        job->status = dbr_fault_met(job->status) != NULL ? DEBROS_ESTATE : job->status;
        return;
    }
    const struct dbr_stage_item *item = dbr_stage_list_find(store, job->stage.staged.ns);
    if (item != NULL && dbr_stage_id_equal(item->head.staged.id, job->stage.staged.id)) {
        dbr_stages_drop(store, dbr_namespace_find(store, job->stage.staged.ns));
    }
}

#include "store/catch_up.h"

#include <string.h>

#include "base/detail.h"
#include "base/failpoint.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "snapshot/install.h"
#include "snapshot/receive_pages.h"
#include "store/checkpoint/checkpoint.h"
#include "store/checkpoint/sums.h"
#include "store/checkpoint/write_back.h"
#include "store/internal.h"
#include "store/keep_files.h"
#include "store/repair/quarantine.h"
#include "store/staging/stages.h"
#include "store/write/hold.h"
#include "store/write/proposed.h"
#include "store/write/replicate.h"
#include "store/write/tx_trial.h"

/* ---- Before the transfer ---- */

static void drop_stage(struct dbr_store *store, const char *name)
{
    struct dbr_namespace *ns = dbr_namespace_find(store, name);
    if (ns != NULL) {
        dbr_stages_drop(store, ns);
    }
}

void dbr_catch_up_cancel(struct dbr_store *store)
{
    struct dbr_snapshot_targets *targets = dbr_snapshot_targets(store->snapshots);
    if (!store->expects_snapshot) {
        return;
    }
    store->expects_snapshot = false;
    atomic_store(&targets->is_valid, false);
    for (size_t i = 0; i < targets->descriptor.n_files; i++) {
        if (targets->files[i].way == DBR_SNAPSHOT_STAGED) {
            drop_stage(store, targets->descriptor.files[i].name);
        }
    }
}

/* A database that cannot be read is replaced. */
static enum dbr_snapshot_way choose(struct dbr_store *store, struct dbr_namespace *ns,
                                    const struct dbr_descriptor_file *file)
{
    if (ns == NULL || ns->hold != NULL || !ns->is_paged || ns->applied == 0 ||
        ns->applied > file->index || atomic_load(&ns->checks.is_lost) ||
        (ns->differs && (!ns->fault.is_behind || ns->applied == file->index))) {
        return DBR_SNAPSHOT_WHOLE;
    }
    uint32_t n_pages = ns->idle.n_pages;
    uint64_t sum = ns->idle.sum;
    struct dbr_pages *pages = ns->is_idle ? NULL : dbr_pages_of(ns->db);
    if (pages != NULL &&
        (dbr_pages_count(pages, DBR_PAGES_COMMITTED, &n_pages) != SQLITE_OK ||
         dbr_page_sum(pages, DBR_PAGES_COMMITTED, &sum) != SQLITE_OK)) {
        return DBR_SNAPSHOT_WHOLE;
    }
    if (ns->applied == file->index) {
        bool is_same =
            sum == file->sum && (uint64_t)n_pages * DBR_PAGE_SIZE == file->size;
        return is_same ? DBR_SNAPSHOT_SAME : DBR_SNAPSHOT_WHOLE;
    }
    /* The log may have the commit record of a prepared stage, so it stays until the
     * INSTALL. */
    bool is_small = file->size <= store->config.bulk_step / DBR_CATCH_UP_SMALL_SHARE;
    return is_small || dbr_stages_prepared(store, ns) != NULL ? DBR_SNAPSHOT_WHOLE
                                                              : DBR_SNAPSHOT_STAGED;
}

/* This member has promised these pages to no log. They would only keep the snapshot from
 * having a stage. */
static void drop_stages_without_commit_record(struct dbr_store *store)
{
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        const struct dbr_stage_item *item = dbr_stage_list_find(store, ns->name);
        if (item != NULL && item->had_no_commit_record) {
            dbr_stages_drop(store, ns);
        }
    }
}

/* Its files take no write, and resume.h does not run while a snapshot is offered. */
static int close_if_lost(struct dbr_store *store, struct dbr_namespace *ns,
                         debros_detail *detail)
{
    if (!ns->differs || ns->fault.is_closed || !atomic_load(&ns->checks.is_lost)) {
        return 0;
    }
    dbr_hold_end(store, ns);
    dbr_proposed_drop(store, 1);
    ns->fault.is_due = true;
    return dbr_quarantine(store, ns, detail);
}

/* The INSTALL deletes the log. So what stays of a database must be in its files. */
static int write_bases(struct dbr_store *store, debros_detail *detail)
{
    int err = 0;
    for (struct dbr_namespace *ns = store->open; ns != NULL && err == 0;
         ns = ns->next_open) {
        err = close_if_lost(store, ns, detail);
        err = err == 0 ? dbr_background_complete(store, ns, detail) : err;
    }
    err = err == 0 ? dbr_write_back_all(store, detail) : err;
    err = err == 0 ? dbr_shrink_for_room(store, detail) : err;
    return err == 0 ? dbr_store_sync(store, detail) : err;
}

static int prepare_file(struct dbr_store *store, size_t i, debros_detail *detail)
{
    struct dbr_snapshot_targets *targets = dbr_snapshot_targets(store->snapshots);
    struct dbr_snapshot_target *target = &targets->files[i];
    const struct dbr_descriptor_file *file = &targets->descriptor.files[i];
    struct dbr_namespace *ns = dbr_namespace_find(store, file->name);
    enum dbr_snapshot_way way = choose(store, ns, file);
    if (way == DBR_SNAPSHOT_STAGED && ns->is_idle) { /* a stage keeps it open */
        bool is_open = dbr_idle_make_room(store) && dbr_idle_use(store, ns, detail) == 0;
        way = is_open ? choose(store, ns, file) : DBR_SNAPSHOT_WHOLE;
    }
    (void)dbr_vfs_error(store->vfs, true);
    if (way != DBR_SNAPSHOT_STAGED || target->must_be_whole) {
        target->way = way == DBR_SNAPSHOT_SAME ? way : DBR_SNAPSHOT_WHOLE;
        bool has_old_file = ns != NULL && ns->fault.is_closed && !target->must_be_whole &&
                            ns->checks.checksums.n_pages > 0 &&
                            ns->fault.base < file->index;
        target->since = has_old_file ? ns->fault.base : 0;
        return 0;
    }
    struct dbr_staged staged = {.id = dbr_snapshot_stage_id(&targets->descriptor),
                                .base = ns->applied,
                                .n_pages = (uint32_t)(file->size / DBR_PAGE_SIZE),
                                .sum = file->sum};
    memcpy(staged.ns, file->name, sizeof(staged.ns));
    int err = dbr_stages_shorten_wal(store, ns, detail);
    err = err == DEBROS_EBUSY ? DEBROS_EAGAIN : err;
    err = err == 0 ? dbr_stages_begin(store, ns, &staged, detail) : err;
    if (err == 0) {
        target->way = way;
        target->since = ns->applied;
    }
    return err;
}

/* The log says what is right, not the leader's disk. */
static int check_sums(struct dbr_store *store, const struct dbr_descriptor *d,
                      debros_detail *detail)
{
    for (size_t i = 0; i < d->n_files; i++) {
        const struct dbr_descriptor_file *file = &d->files[i];
        const struct dbr_namespace *ns = dbr_namespace_find(store, file->name);
        struct dbr_committed known =
            ns != NULL ? dbr_fault_committed(ns) : (struct dbr_committed){0};
        if (known.has_sum && known.index <= d->index && file->index <= known.index &&
            file->sum != known.sum) {
            return dbr_detail_set(detail, DEBROS_EPROTO,
                                  "a snapshot is refused: its namespace %s is not what "
                                  "entry %llu has committed; check the leader's disk",
                                  file->name, (unsigned long long)known.index);
        }
    }
    return 0;
}

static int prepare_all(struct dbr_store *store, debros_bytes descriptor,
                       debros_detail *detail)
{
    struct dbr_snapshot_targets *targets = dbr_snapshot_targets(store->snapshots);
    int err = dbr_snapshot_targets_begin(store->snapshots, descriptor);
    if (err != 0) {
        return dbr_detail_set(detail, err, "the description of a snapshot: %s",
                              debros_strerror(err));
    }
    err = check_sums(store, &targets->descriptor, detail);
    err = err == 0 ? write_bases(store, detail) : err;
    dbr_keep_mark_own(store);
    store->expects_snapshot = true;
    for (size_t i = 0; err == 0 && i < targets->descriptor.n_files; i++) {
        err = prepare_file(store, i, detail);
    }
    atomic_store(&targets->is_valid, err == 0);
    if (err != 0) {
        dbr_catch_up_cancel(store);
    }
    return dbr_fault_met(err) != NULL ? DEBROS_EBUSY : err;
}

/* The same snapshot again: only the stages that were given up lose their pages. */
static void prepare_again(struct dbr_store *store, struct dbr_snapshot_targets *targets)
{
    for (size_t i = 0; i < targets->descriptor.n_files; i++) {
        struct dbr_snapshot_target *target = &targets->files[i];
        if (target->way == DBR_SNAPSHOT_STAGED && target->must_be_whole) {
            drop_stage(store, targets->descriptor.files[i].name);
            *target = (struct dbr_snapshot_target){.must_be_whole = true};
        }
    }
}

void dbr_catch_up_prepare(struct dbr_store *store, struct dbr_apply_job *job)
{
    DBR_FAILPOINT("store.catch_up.prepare");
    dbr_assert(job->type == DBR_APPLY_PREPARE);
    struct dbr_snapshot_targets *targets = dbr_snapshot_targets(store->snapshots);
    debros_bytes descriptor =
        dbr_bytes(job->prepare.descriptor.data, job->prepare.descriptor.len);
    uint8_t id[DBR_SNAPSHOT_ID_SIZE];
    (void)dbr_vfs_error(store->vfs, true);
    if (descriptor.len == 0) {
        dbr_catch_up_cancel(store);
        return;
    }
    dbr_descriptor_id(id, descriptor);
    if (atomic_load(&targets->is_valid) &&
        memcmp(id, targets->descriptor.id, sizeof(id)) == 0) {
        prepare_again(store, targets);
        return;
    }
    dbr_catch_up_cancel(store);
    if (!job->prepare.has_accepted_commit_record) {
        drop_stages_without_commit_record(store);
    }
    job->status = prepare_all(store, descriptor, &job->detail);
}

/* ---- After the INSTALL ---- */

static bool is_staged(struct dbr_store *store, const struct dbr_namespace *ns,
                      const struct dbr_descriptor *d)
{
    const struct dbr_staged *prepared = dbr_stages_prepared(store, ns);
    return prepared != NULL && dbr_stage_id_equal(prepared->id, dbr_snapshot_stage_id(d));
}

int dbr_catch_up_close(struct dbr_store *store, const struct dbr_descriptor *d,
                       debros_detail *detail)
{
    struct dbr_namespace *ns = NULL;
    struct dbr_namespace *next = NULL;
    dbr_holds_end(store);
    HASH_ITER(hh, store->namespaces, ns, next)
    {
        bool stays = false;
        int err = d->by_ranges ? dbr_snapshot_install_is_in_place(
                                     &stays, store->snapshots, d, ns->name, detail)
                               : 0;
        if (err != 0) {
            return err;
        }
        if (!ns->is_idle) {
            dbr_tx_drop(ns);
            dbr_replicate_forget(ns);
        }
        if (!stays || !is_staged(store, ns, d)) {
            dbr_stages_drop(store, ns);
        }
        if (!stays && ns->differs) {
            dbr_keep_and_remove(store, ns);
        } else if (!stays) {
            dbr_namespace_remove(store, ns);
        }
    }
    return 0;
}

static void note_pages(struct dbr_store *store, struct dbr_namespace *ns,
                       const struct dbr_descriptor *d,
                       const struct dbr_descriptor_file *file)
{
    struct dbr_stage *stage =
        dbr_stages_borrow(store, ns->name, dbr_snapshot_stage_id(d));
    if (stage != NULL) {
        dbr_ranges_begin(&ns->ranges, ns->applied, file->index,
                         (uint32_t)(file->size / DBR_PAGE_SIZE));
        dbr_ranges_note_stage(&ns->ranges, stage);
        dbr_stages_give_back(store, stage);
    }
}

/* Up to 0.9.2, this file had the index that a database lacks after a snapshot. */
static int find_loss(struct dbr_store *store, struct dbr_namespace *ns,
                     debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    struct dbr_buf content = {0};
    struct dbr_reader r;
    dbr_path_format(path, DBR_DB_FOLDER "/%s.lost", ns->name);
    bool exists = false;
    int err = dbr_fs_look(&exists, store->fs, path, detail);
    if (err != 0 || !exists) {
        return err;
    }
    err = dbr_fs_read_file(store->fs, path, &content, sizeof(uint64_t) + 1);
    dbr_reader_init(&r, dbr_bytes(content.data, content.len));
    uint64_t index = dbr_reader_le64(&r);
    dbr_buf_finish(&content);
    if (err == 0 && ns->applied < index &&
        (err = dbr_namespace_wake(store, ns, detail)) == 0) {
        dbr_replicate_differs(store, ns, index);
        dbr_fault_miss(ns, (struct dbr_committed){.index = index});
    }
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s/%s: %s", store->fs->root, path,
                                     debros_strerror(err));
}

/* Its stage may be gone: damaged, or dropped by another SQLite while the node was down.
 * Then it differs, and the checkpoint has the state that it lacks. */
static int commit_file(struct dbr_store *store, const struct dbr_descriptor *d,
                       const struct dbr_descriptor_file *file, debros_detail *detail)
{
    DBR_FAILPOINT("store.catch_up.commit");
    struct dbr_namespace *ns = dbr_namespace_find(store, file->name);
    uint64_t sum = 0;
    if (ns->is_idle && ns->idle.sum == file->sum) {
        dbr_fault_note_state(ns, ns->is_paged);
        return 0;
    }
    int failed = dbr_namespace_wake(store, ns, detail);
    if (failed != 0) {
        return failed;
    }
    if (is_staged(store, ns, d)) {
        note_pages(store, ns, d, file);
        ns->generation++;
        int err = dbr_stages_commit(store, ns, detail);
        if (err != 0 && dbr_fault_met(err) != ns) {
            return err;
        }
        ns->applied = ns->reached = err == 0 ? file->index : ns->applied;
    }
    dbr_stages_drop(store, ns);
    (void)dbr_vfs_error(store->vfs, true);
    if (ns->fault.is_closed || !dbr_page_sum_get(dbr_pages_of(ns->db), &sum) ||
        sum != file->sum) {
        if (!ns->differs) {
            dbr_replicate_differs(store, ns, file->index);
        }
        ns->fault.committed = (struct dbr_committed){file->index, true, file->sum};
        return 0;
    }
    if (ns->differs) {
        dbr_fault_end(store, ns);
    }
    int err = dbr_namespace_renew(store, ns, detail);
    dbr_fault_note_state(ns, ns->is_paged);
    (void)dbr_vfs_error(store->vfs, true);
    return dbr_fault_met(err) == ns ? 0 : err;
}

/* The WALs may have the only copy of the snapshot, so a start must check them. */
static int write_checkpoint(struct dbr_store *store, debros_detail *detail)
{
    struct dbr_buf content;
    dbr_sums_save(store);
    dbr_checkpoint_encode(&content, store);
    int err = dbr_checkpoint_write(store->fs, &content, detail);
    dbr_buf_finish(&content);
    return err;
}

static int commit_all(struct dbr_store *store, debros_detail *detail)
{
    struct dbr_descriptor d;
    int err = dbr_snapshot_install_read(store->snapshots, &d, detail);
    for (size_t i = 0; err == 0 && i < d.n_files; i++) {
        err = commit_file(store, &d, &d.files[i], detail);
    }
    /* A process that died may have written a commit without its sync. */
    err = err == 0 ? dbr_store_sync(store, detail) : err;
    err = err == 0 ? write_checkpoint(store, detail) : err;
    err = err == 0 ? dbr_snapshot_install_done(store->snapshots, &d, detail) : err;
    dbr_descriptor_finish(&d);
    return err;
}

int dbr_catch_up_commit(struct dbr_store *store, debros_detail *detail)
{
    store->expects_snapshot = false;
    dbr_snapshot_targets_end(store->snapshots);
    bool has_begun = false;
    int err = dbr_snapshot_install_has_begun(&has_begun, store->snapshots, detail);
    err = err == 0 && has_begun ? commit_all(store, detail) : err;
    for (struct dbr_namespace *ns = store->namespaces; ns != NULL && err == 0;
         ns = ns->hh.next) {
        const struct dbr_staged *prepared = dbr_stages_prepared(store, ns);
        if (prepared != NULL && prepared->id.term == 0) {
            dbr_stages_drop(store, ns);
        }
        err = find_loss(store, ns, detail);
    }
    return err;
}

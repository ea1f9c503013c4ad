#include "snapshot_jobs.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/detail.h"
#include "command/archive.h"
#include "db/run.h"
#include "pages/examine.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "snapshot/install.h"
#include "snapshot/send_pages.h"
#include "snapshot/legacy/take.h"
#include "internal.h"
#include "store/catch_up.h"
#include "store/checkpoint/checkpoint.h"
#include "store/write/hold.h"
#include "store/idle/notes.h"
#include "store/write/proposed.h"
#include "store/checkpoint/write_back.h"
#include "vfs/wal_dirty.h"
#include "store/write/replicate.h"
#include "store/repair/inventory.h"
#include "store/repair/quarantine.h"

#define PAGE_COUNT 28 /* in page 1: be32, the size of the database */

static int compare_names(const void *a, const void *b)
{
    const struct dbr_snapshot_source *x = a;
    const struct dbr_snapshot_source *y = b;
    return strcmp(x->name, y->name);
}

static void describe_held(struct dbr_snapshot_source *out, const struct dbr_hold *hold)
{
    struct dbr_reader r;
    dbr_reader_init(&r, dbr_bytes(hold->first_page + PAGE_COUNT, 4));
    out->first_page = hold->first_page;
    out->wal = &dbr_pages_of(hold->ns.db)->wal;
    out->n_pages = dbr_reader_be32(&r);
    out->has_sum = hold->has_sum;
    out->sum = hold->sum;
}

/* SQLite's code. */
static int describe(struct dbr_snapshot_source *out, struct dbr_namespace *ns)
{
    dbr_ranges_check(&ns->ranges, ns->applied);
    *out = (struct dbr_snapshot_source){.name = ns->name, .ranges = &ns->ranges};
    if (ns->hold != NULL) {
        describe_held(out, ns->hold);
        return SQLITE_OK;
    }
    if (ns->is_idle) {
        out->checks = &ns->checks;
        out->n_pages = ns->idle.n_pages;
        out->has_sum = dbr_namespace_sum(ns, &out->sum);
        return SQLITE_OK;
    }
    out->pages = dbr_pages_of(ns->db);
    out->wal = &out->pages->wal;
    out->has_sum = dbr_page_sum_get(out->pages, &out->sum);
    return dbr_pages_count(out->pages, DBR_PAGES_COMMITTED, &out->n_pages);
}

/* Only a flush can write the pages of a namespace that is held. */
static int write_dirty(struct dbr_store *store, debros_detail *detail)
{
    int err = 0;
    for (struct dbr_namespace *ns = store->open; ns != NULL && err == 0;
         ns = ns->next_open) {
        if (ns->hold == NULL) {
            err = dbr_write_back_one(store, ns, detail);
        } else if (dbr_wal_has_dirty(&dbr_pages_of(ns->hold->ns.db)->wal)) {
            return dbr_write_back_all(store, detail);
        }
    }
    return err;
}

/* After a start, files can be ahead of the snapshot's index. Its receiver then gets the
 * entries in between, also those for a database that is erased by now. */
static bool may_get_entries(const struct dbr_store *store, const struct dbr_namespace *ns,
                            uint64_t index)
{
    return ns->applied != 0 && (ns->applied > index || store->system->applied > index);
}

/* By name: _system, the namespaces that it lists, and other files with content. They can
 * be listed again, after a drop or a move, and then each replica needs them. */
static int list_sources(struct dbr_store *store, struct dbr_snapshot_source *list,
                        size_t *count, uint64_t index, debros_detail *detail)
{
    for (struct dbr_namespace *ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
        bool is_left_out = !dbr_namespace_exists(store, ns) && ns->hold == NULL &&
                           !may_get_entries(store, ns, index);
        int rc = describe(&list[*count], ns);
        if (rc == SQLITE_OK && is_left_out) {
            rc = dbr_namespace_is_blank(ns, DBR_PAGES_COMMITTED, &is_left_out);
        }
        *count += !is_left_out;
        if (rc != SQLITE_OK) {
            int err = dbr_run_trouble(rc, dbr_vfs_error(store->vfs, true));
            return dbr_detail_set(detail, err == 0 ? DEBROS_EIO : err,
                                  "%s/" DBR_DB_FOLDER "/%s.db: cannot be frozen: %s",
                                  store->fs->root, ns->name, sqlite3_errstr(rc));
        }
    }
    qsort(list, *count, sizeof(*list), compare_names);
    return 0;
}

/* The pages of an old WAL have no checksums. */
static bool can_use_ranges(const struct dbr_store *store)
{
    for (const struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        const struct dbr_db *db = ns->hold != NULL ? ns->hold->ns.db : ns->db;
        if (dbr_wal_is_old(&dbr_pages_of(db)->wal)) {
            return false;
        }
    }
    return dbr_level_has_range_snapshots(store->feature_level);
}

/* A snapshot of whole files needs a connection to each database. */
static int wake_all(struct dbr_store *store, debros_detail *detail)
{
    int err = 0;
    for (struct dbr_namespace *ns = store->namespaces; ns != NULL && err == 0;
         ns = ns->hh.next) {
        err = dbr_namespace_wake(store, ns, detail);
    }
    return err;
}

/* A receiver has got a wrong sum. */
static void check_sums(struct dbr_store *store, debros_detail *detail)
{
    for (struct dbr_namespace *ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
        if (ns->is_idle && dbr_examine_sum_of_file(&ns->checks) == ns->idle.sum) {
            dbr_checksums_release(&ns->checks.checksums);
        } else if (ns->hold == NULL && dbr_idle_use(store, ns, detail) == 0) {
            (void)dbr_fault_look(store, ns, detail);
        }
    }
}

void dbr_snapshot_job_take(struct dbr_store *store, struct dbr_apply_job *job)
{
    dbr_assert(job->type == DBR_APPLY_FREEZE && store->ready);
    if (dbr_snapshot_view_take_doubts(store->snapshots)) {
        check_sums(store, &job->detail);
    }
    bool by_ranges = can_use_ranges(store);
    job->status = by_ranges ? 0 : wake_all(store, &job->detail);
    job->status = job->status == 0 ? dbr_replicate_check(store, job) : job->status;
    if (job->status != 0) {
        return;
    }
    if (store->partial != 0 && job->snapshot.index >= store->partial) {
        job->status = dbr_detail_set(&job->detail, DEBROS_EBUSY,
                                     "snapshot: entry %llu is not whole yet",
                                     (unsigned long long)store->partial);
        return;
    }
    /* The log of a move's founder begins behind its files, and only its first command
     * lists them. After a power failure, that may have to be applied again. */
    if (job->snapshot.index != 0 && store->system->applied == 0) {
        job->status = dbr_detail_set(&job->detail, DEBROS_EBUSY,
                                     "snapshot: the namespaces are not listed yet");
        return;
    }
    size_t count = 0;
    struct dbr_snapshot_source *sources =
        dbr_calloc(HASH_COUNT(store->namespaces), sizeof(*sources));
    if (sources == NULL) {
        job->status =
            dbr_detail_set(&job->detail, DEBROS_ENOMEM, "freeze: out of memory");
        return;
    }
    /* The last entries of the log may be barriers or configurations, which the store
     * never sees. All commands up to its index are applied before this job runs. */
    uint64_t applied = atomic_load(&store->applied);
    uint64_t index = job->snapshot.index > applied ? job->snapshot.index : applied;
    (void)dbr_vfs_error(store->vfs, true);
    job->status = list_sources(store, sources, &count, index, &job->detail);
    if (job->status == 0 && by_ranges) {
        job->status = write_dirty(store, &job->detail);
    }
    if (job->status == 0 && by_ranges) {
        job->status = dbr_snapshot_view_begin(store->snapshots, job->snapshot.freeze,
                                              index, sources, count, &job->detail);
    } else if (job->status == 0) {
        job->status = dbr_snapshot_take_begin(store->snapshots, job->snapshot.freeze,
                                              index, sources, count, &job->detail);
    }
    dbr_free(sources);
}

/* Entries of the log may be missing in a file: after a start, _system can be ahead. */
static bool holds_all_of_system(const struct dbr_store *store)
{
    return store->partial == 0 && !store->system->differs &&
           atomic_load(&store->applied) >= store->system->applied;
}

static int describe_sound(struct dbr_snapshot_source *out, struct dbr_namespace *ns,
                          debros_detail *detail)
{
    int rc = ns->differs ? SQLITE_CORRUPT : describe(out, ns);
    if (rc == SQLITE_OK && (ns->is_idle || !dbr_wal_is_old(out->wal))) {
        return 0;
    }
    return dbr_detail_set(detail, DEBROS_EIO, "the namespace %s cannot be copied: %s",
                          ns->name,
                          rc == SQLITE_OK ? "its files have an old format"
                          : ns->differs   ? "it differs from the leader's"
                                          : sqlite3_errstr(rc));
}

static int list_exports(struct dbr_store *store, struct dbr_apply_job *job,
                        struct dbr_snapshot_source *list, size_t *count)
{
    struct dbr_reader names;
    dbr_reader_init(&names, dbr_bytes(job->export.names.data, job->export.names.len));
    job->export.clock_ms = dbr_store_clock(store);
    job->export.gap_from = store->gap_from;
    job->export.gap_to = store->gap_to;
    while (dbr_reader_left(&names) > 0 && *count < HASH_COUNT(store->namespaces)) {
        debros_bytes name = dbr_reader_until(&names, ' ');
        struct dbr_namespace *ns = NULL;
        HASH_FIND(hh, store->namespaces, name.data, name.len, ns);
        if (ns == NULL || !dbr_namespace_exists(store, ns) ||
            !holds_all_of_system(store)) {
            return dbr_detail_set(&job->detail, DEBROS_EAGAIN, "the replica is behind");
        }
        int err = describe_sound(&list[*count], ns, &job->detail);
        if (err != 0) {
            return err;
        }
        job->export.bytes += (uint64_t)list[(*count)++].n_pages * DBR_PAGE_SIZE;
        if (job->export.freeze == 0 && ns->moving != 0) {
            job->export.clock_ms = 0; /* its keys stand still already */
        }
    }
    return 0;
}

void dbr_snapshot_job_export(struct dbr_store *store, struct dbr_apply_job *job)
{
    dbr_assert(job->type == DBR_APPLY_EXPORT);
    size_t count = 0;
    struct dbr_snapshot_source *sources =
        dbr_calloc(HASH_COUNT(store->namespaces), sizeof(*sources));
    (void)dbr_vfs_error(store->vfs, true);
    job->status = sources != NULL
                      ? list_exports(store, job, sources, &count)
                      : dbr_detail_set(&job->detail, DEBROS_ENOMEM, "out of memory");
    if (job->status == 0 && job->export.freeze != 0) {
        dbr_checkpoint_encode_some(&job->export.checkpoint, store, sources, count);
        job->status = job->export.checkpoint.failed
                          ? dbr_detail_set(&job->detail, DEBROS_ENOMEM, "out of memory")
                          : write_dirty(store, &job->detail);
    }
    if (job->status == 0 && job->export.freeze != 0) {
        job->status = dbr_snapshot_view_begin(store->snapshots, job->export.freeze,
                                              atomic_load(&store->applied), sources,
                                              count, &job->detail);
    }
    dbr_free(sources);
}

static int list_for_archive(struct dbr_store *store, struct dbr_buf *out)
{
    for (struct dbr_namespace *ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
        struct dbr_archive_database item = {.index = ns->applied};
        if (!dbr_namespace_exists(store, ns)) {
            continue;
        }
        memcpy(item.name, ns->name, sizeof(item.name));
        if (ns->differs) {
            item.index = atomic_load(&store->applied);
        } else if (ns->hold != NULL) {
            item.sum = ns->hold->has_sum ? ns->hold->sum : 0;
        } else if (!ns->is_paged || !dbr_namespace_sum(ns, &item.sum)) {
            item.sum = 0; /* before its first write, each replica has other bytes */
        }
        dbr_archive_add_database(out, &item);
    }
    return out->failed ? DEBROS_ENOMEM : 0;
}

static int freeze_for_archive(struct dbr_store *store, struct dbr_apply_job *job)
{
    struct dbr_namespace *ns = dbr_namespace_find(store, job->archive.ns);
    struct dbr_snapshot_source source;
    uint64_t applied = atomic_load(&store->applied);
    if (ns == NULL || !dbr_namespace_exists(store, ns)) {
        return dbr_detail_set(&job->detail, DEBROS_ENOTFOUND, DBR_ARCHIVE_NOT_HERE,
                              job->archive.ns);
    }
    int err =
        ns->applied > applied ? DEBROS_EAGAIN : describe_sound(&source, ns, &job->detail);
    if (err == 0 && !ns->is_idle) {
        err = ns->hold != NULL ? write_dirty(store, &job->detail)
                               : dbr_write_back_one(store, ns, &job->detail);
    }
    return err != 0 ? err
                    : dbr_snapshot_view_begin(store->snapshots, job->archive.freeze,
                                              applied, &source, 1, &job->detail);
}

void dbr_snapshot_job_archive(struct dbr_store *store, struct dbr_apply_job *job)
{
    const struct dbr_namespace *system = store->system;
    (void)dbr_vfs_error(store->vfs, true);
    if (system->differs || system->applied > atomic_load(&store->applied)) {
        job->status = DEBROS_EAGAIN;
    } else if (job->archive.freeze != 0) {
        job->status = freeze_for_archive(store, job);
    } else if (system->applied > job->archive.listed) {
        /* The registry of a leader also shows a drop that is not committed. */
        int err = dbr_proposals_exist(dbr_pages_of(system->db)) ? DEBROS_EAGAIN
                  : store->registry_stale ? dbr_namespaces_reload(store, &job->detail)
                                          : 0;
        job->status = err != 0 ? err : list_for_archive(store, &job->archive.databases);
    }
}

/* After an error the same job comes again, and goes on where this one stopped. */
static int swap_files(struct dbr_store *store, uint64_t *index, debros_detail *detail)
{
    bool has_begun = false;
    bool is_noted = false;
    int err = dbr_snapshot_install_has_begun(&has_begun, store->snapshots, detail);
    if (err == 0 && has_begun && store->ready) {
        err = dbr_snapshot_install_is_noted(&is_noted, store->snapshots, *index, detail);
    }
    if (err != 0) {
        return err;
    }
    if (!has_begun || is_noted) {
        if (!store->ready) {
            return 0; /* an earlier attempt has swapped them */
        }
        err = dbr_snapshot_install_begin(store->snapshots, *index, detail);
        if (err != 0) {
            return err;
        }
    }
    store->ready = false;
    struct dbr_descriptor d;
    err = dbr_snapshot_install_read(store->snapshots, &d, detail);
    if (err != 0) {
        return err;
    }
    err = dbr_catch_up_close(store, &d, detail);
    dbr_descriptor_finish(&d);
    err = err == 0 ? dbr_inventory_keep_foreign(store, detail) : err;
    return err == 0 ? dbr_snapshot_install_swap(store->snapshots, index, detail) : err;
}

static int open_again(struct dbr_store *store, debros_detail *detail)
{
    int err = dbr_inventory_open(store, false, detail);
    if (err == 0) {
        err = dbr_catch_up_commit(store, detail);
    }
    if (err == 0) {
        err = dbr_namespaces_follow(store, detail);
    }
    if (err == 0) {
        dbr_namespaces_publish(store);
    }
    return err;
}

void dbr_snapshot_job_install(struct dbr_store *store, struct dbr_apply_job *job)
{
    dbr_assert(job->type == DBR_APPLY_RESTORE);
    uint64_t index = job->snapshot.index;
    (void)dbr_vfs_error(store->vfs, true);
    dbr_proposed_drop(store, 1);
    store->partial = 0;
    store->logged_clock = (struct dbr_logged_clock){0}; /* it may have fallen since */
    store->durable = index;
    dbr_store_forget_journal(store);
    dbr_quarantine_begin(store);
    int err = swap_files(store, &index, &job->detail);
    if (err == 0) {
        err = open_again(store, &job->detail);
    }
    if (err == 0) {
        dbr_idle_notes_write_all(store);
        store->ready = true;
        atomic_store(&store->applied, index);
        dbr_namespaces_forget_changes(store);
        job->system_changed = true;
        dbr_snapshot_install_end(store->snapshots, job->snapshot.index);
    }
    dbr_store_resume_queries(store);
    job->status = err;
}

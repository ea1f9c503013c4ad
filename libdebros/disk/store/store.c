#include "store.h"


#include "base/check.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "store/checkpoint/checkpoint.h"
#include "db/changes.h"
#include "disk.h"
#include "snapshot/install.h"
#include "snapshot/send_pages.h"
#include "store/catch_up.h"
#include "store/idle/notes.h"
#include "store/keep_files.h"
#include "store/write/light.h"
#include "store/write/long_write.h"
#include "store/write/proposed.h"
#include "store/write/reserve.h"
#include "snapshot_jobs.h"
#include "store/checkpoint/sums.h"
#include "vfs/leftovers.h"
#include "vfs/page.h"
#include "internal.h"
#include "store/repair/inventory.h"
#include "store/repair/jobs.h"
#include "store/repair/resume.h"
#include "store/staging/stages.h"

#define DEFAULT_SEGMENT_SIZE (16u << 20)
#define DEFAULT_LOG_BYTES    (16u << 20)
#define DEFAULT_READERS      2u
#define DEFAULT_STEPS        300u
#define DEFAULT_WAL_PAGES    16384
#define DEFAULT_PART_SIZE    (1u << 20)
#define DEFAULT_BULK_STEP    (8u << 20)
#define DEFAULT_BULK_SYNC    (16u << 20)

void dbr_store_config_default(struct dbr_store_config *config)
{
    *config =
        (struct dbr_store_config){.segment_size = DEFAULT_SEGMENT_SIZE,
                                  .log_bytes = DEFAULT_LOG_BYTES,
                                  .n_readers = DEFAULT_READERS,
                                  .max_open = DBR_STORE_MAX_OPEN,
                                  .journal_from = DBR_NAMESPACES_MANY,
                                  .request_horizon = DBR_SQL_REQUEST_HORIZON,
                                  .max_steps = DEFAULT_STEPS,
                                  .wal_pages = DEFAULT_WAL_PAGES,
                                  .part_size = DEFAULT_PART_SIZE,
                                  .stage_pages = DBR_STORE_STAGE_BYTES / DBR_PAGE_SIZE,
                                  .bulk_step = DEFAULT_BULK_STEP,
                                  .bulk_sync = DEFAULT_BULK_SYNC};
}

/* ---- Opening --------------------------------------------------------------------- */

static int open_databases(struct dbr_store *store, debros_detail *detail)
{
    DBR_FAILPOINT("store.store.open_databases");
    int err = dbr_inventory_open(store, true, detail);
    if (err == 0) {
        err = dbr_stages_recover(store, detail);
    }
    if (err == 0) {
        err = dbr_catch_up_commit(store, detail);
    }
    if (err == 0) {
        dbr_shrink_tails(store);
        err = dbr_shrink_for_room(store, detail);
    }
    if (err == 0) {
        err = dbr_namespaces_follow(store, detail);
    }
    if (err == 0) {
        dbr_namespaces_publish(store);
        dbr_store_set_clock(store, dbr_store_expiry(store).clock_ms);
        dbr_namespaces_forget_changes(store);
        dbr_idle_notes_write_all(store);
        store->ready = true;
    }
    return err;
}

static void init_parts(struct dbr_store *store)
{
    dbr_mutex_init(&store->lock);
    dbr_mutex_init_recursive(&store->opening);
    dbr_cond_init(&store->changed);
    dbr_backups_init(&store->backups);
    dbr_cursors_init(&store->cursors);
    dbr_slots_init(&store->own_slots);
    dbr_background_init(&store->background);
}

static struct dbr_stage *borrow_stage(void *store, const char *ns, struct dbr_stage_id id)
{
    return dbr_stages_borrow(store, ns, id);
}

static void give_back_stage(void *store, struct dbr_stage *stage)
{
    dbr_stages_give_back(store, stage);
}

/* Memory only: no file is touched yet. */
static int create_parts(struct dbr_store *store, debros_detail *detail)
{
    const struct dbr_store_config *config = &store->config;
    struct dbr_vfs_clock clock = {.wall_ms = config->wall_ms, .data = config->clock_data};
    int err = dbr_vfs_create(&store->vfs, store->fs, &clock);
    if (err == 0 && config->neighbor != NULL) {
        dbr_vfs_share_memory(store->vfs, config->neighbor->vfs);
    }
    if (err == 0 && config->checkpoint_pages != 0) {
        dbr_wal_checkpoints_enable(store->vfs);
        dbr_leftovers_enable(store->vfs,
                             (uint64_t)config->checkpoint_pages * DBR_PAGE_SIZE);
    }
    if (err == 0) {
        struct dbr_snapshot_store_config snapshots = {.vfs = store->vfs,
                                                      .n_pins = &store->n_pins,
                                                      .bulk_step = config->bulk_step,
                                                      .bulk_sync = config->bulk_sync,
                                                      .borrow_stage = borrow_stage,
                                                      .give_back_stage = give_back_stage,
                                                      .data = store};
        err = dbr_snapshot_store_create(&store->snapshots, store->fs, &snapshots);
    }
    return err == 0 ? 0 : dbr_detail_set(detail, err, "store: out of memory");
}

static int keep_foreign_before_swap(struct dbr_store *store, debros_detail *detail)
{
    bool swaps = false;
    int err = dbr_snapshot_install_has_begun(&swaps, store->snapshots, detail);
    if (err == 0 && !swaps) {
        err = dbr_snapshot_install_is_noted(&swaps, store->snapshots, store->durable,
                                            detail);
    }
    return err == 0 && swaps ? dbr_inventory_keep_foreign(store, detail) : err;
}

int dbr_store_open(struct dbr_store **out, const struct dbr_store_config *config,
                   struct dbr_log *log, debros_detail *detail)
{
    dbr_assert(config->fs != NULL && config->n_readers > 0 && log != NULL);
    struct dbr_store *store = dbr_calloc(1, sizeof(*store));
    if (store == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "store: out of memory");
    }
    store->config = *config;
    store->fs = config->fs;
    store->log = log;
    dbr_list_init(&store->unpublished);
    init_parts(store);
    store->slots = config->neighbor != NULL ? config->neighbor->slots : &store->own_slots;
    store->own_slots.max_open = config->max_open;
    atomic_fetch_add(&store->slots->n_stores, 1);
    int err = create_parts(store, detail);
    if (err == 0) {
        const struct dbr_log_state *state = dbr_log_state(log);
        store->durable = state->snapshot_index;
        store->logged_at_open =
            state->n_entries > 0 ? state->first_index + state->n_entries - 1 : 0;
        /* The log of a new replica has term 1, and is older than its databases. */
        store->was_empty =
            state->term > 1 && dbr_fs_is_missing(store->fs, DBR_DB_FOLDER "/_system.db");
        dbr_checks_set_met(NULL);
        err = dbr_keep_recover(store->fs, detail);
    }
    if (err == 0) {
        err = keep_foreign_before_swap(store, detail);
    }
    if (err == 0) {
        err = dbr_snapshot_install_recover(store->snapshots, store->durable, detail);
    }
    if (err == 0) {
        err = open_databases(store, detail);
    }
    if (err != 0) {
        dbr_store_close(store);
        return err;
    }
    *out = store;
    return 0;
}

int dbr_store_start(struct dbr_store *store, debros_detail *detail)
{
    dbr_assert(store->ready);
    dbr_stages_look_for_commit_records(store);
    /* What a checkpoint has made durable may be gone from the log. */
    uint64_t snapshot = dbr_log_state(store->log)->snapshot_index;
    uint64_t applied = dbr_namespaces_applied(store);
    store->applied_at_open = applied > snapshot ? applied : snapshot;
    store->committed_at_open = dbr_namespaces_newest(store);
    atomic_store(&store->applied, store->applied_at_open);
    dbr_store_find_clock(store);
    int err =
        dbr_snapshot_install_forget_old(store->snapshots, store->applied_at_open, detail);
    if (err == 0) {
        dbr_disk_measure(store, true);
    }
    return err;
}

void dbr_store_close(struct dbr_store *store)
{
    if (store == NULL) {
        return;
    }
    dbr_background_finish(store);
    dbr_proposed_drop(store, 1);
    dbr_snapshot_store_destroy(store->snapshots);
    dbr_backups_finish(store);
    dbr_cursors_finish(store);
    atomic_fetch_sub(&store->slots->n_stores, 1);
    dbr_slots_finish(&store->own_slots);
    dbr_namespaces_close(store);
    dbr_buf_finish(&store->sorted);
    dbr_staged_list_destroy(store->stages.ended);
    dbr_vfs_destroy(store->vfs);
    dbr_cond_finish(&store->changed);
    dbr_mutex_finish(&store->lock);
    dbr_mutex_finish(&store->opening);
    dbr_free(store);
}

uint64_t dbr_store_applied(const struct dbr_store *store)
{
    return store->applied_at_open;
}

uint64_t dbr_store_committed(const struct dbr_store *store)
{
    return store->committed_at_open;
}

const char *dbr_store_system_fault(const struct dbr_store *store)
{
    return store->system->fault.why;
}

uint32_t dbr_store_feature_level(const struct dbr_store *store)
{
    return store->feature_level;
}

struct dbr_expiry dbr_store_expiry(struct dbr_store *store)
{
    const struct dbr_namespace *newest = dbr_idle_summary(store)->newest;
    struct dbr_expiry expiry = {.clock_ms = newest != NULL ? newest->idle.newest_ms : 0,
                                .logged_ms = store->logged_clock.ms};
    const struct dbr_namespace *first = NULL;
    for (const struct dbr_namespace *ns = store->open; ns != NULL;
         ns = ns->next_open) {
        bool is_held = ns->hold != NULL; /* its keys expire afterwards */
        uint64_t due_ms = is_held || ns->moving != 0 ? 0 : ns->db->kv.due_ms;
        if (ns->clock_ms > expiry.clock_ms) {
            expiry.clock_ms = ns->clock_ms;
        }
        expiry.lacks_clock = expiry.lacks_clock || ns->differs ||
                             (!is_held && dbr_db_is_unreadable(ns->db));
        bool is_stuck = ns->differs || (ns->checks.n_damaged > 0 &&
                                        ns->checks.n_repaired < ns->expires_after);
        if (ns->visible && !is_stuck && due_ms != 0 &&
            (first == NULL || due_ms < first->db->kv.due_ms)) {
            first = ns;
        }
    }
    if (first != NULL) {
        expiry.due_ms = first->db->kv.due_ms;
        memcpy(expiry.ns, first->name, sizeof(expiry.ns));
    }
    expiry.lacks_clock = expiry.lacks_clock || dbr_idle_summary(store)->n_unreadable > 0;
    first = dbr_idle_summary(store)->first_due;
    if (first != NULL && (expiry.due_ms == 0 || first->idle.due_ms < expiry.due_ms)) {
        expiry.due_ms = first->idle.due_ms;
        memcpy(expiry.ns, first->name, sizeof(expiry.ns));
    }
    return expiry;
}

struct dbr_unreadable_schemas dbr_store_unreadable(struct dbr_store *store)
{
    const struct dbr_idle_summary *idle = dbr_idle_summary(store);
    struct dbr_unreadable_schemas all = {.n = idle->n_unreadable};
    if (all.n > 0) {
        memcpy(all.ns, idle->unreadable->name, sizeof(all.ns));
        memcpy(all.why, idle->unreadable->idle.unreadable, sizeof(all.why));
    }
    DBR_FOREACH_NOT_HELD(ns, store)
    {
        if (ns->visible && dbr_db_is_unreadable(ns->db) && all.n++ == 0) {
            memcpy(all.ns, ns->name, sizeof(all.ns));
            memcpy(all.why, ns->db->unreadable.why, sizeof(all.why));
        }
    }
    return all;
}

struct dbr_access *dbr_store_access(struct dbr_store *store)
{
    return dbr_namespaces_access(store);
}

bool dbr_store_counts_memory(void)
{
    return dbr_meter_counts_memory();
}

static void add_if_full(struct dbr_full **list, const struct dbr_store *store,
                        struct dbr_namespace *ns)
{
    uint64_t limit = dbr_namespace_limit(store, ns);
    dbr_reserve_update(ns);
    /* If there is no memory for an item, the next job reports it. */
    if (limit != 0 && ns != store->system && ns->visible && ns->size >= limit &&
        dbr_full_add(list, ns->name, ns->size, limit)) {
        (*list)->is_own = ns->max_size != 0;
    }
}

struct dbr_full *dbr_store_full(struct dbr_store *store)
{
    struct dbr_full *list = NULL;
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        add_if_full(&list, store, ns);
    }
    for (struct dbr_namespace *ns = dbr_idle_summary(store)->full; ns != NULL;
         ns = ns->idle.next_full) {
        add_if_full(&list, store, ns);
    }
    return list;
}

/* ---- Work ------------------------------------------------------------------------ */

int dbr_store_write_log(struct dbr_store *store, struct dbr_log_op *ops,
                        debros_detail *detail)
{
    /* A snapshot is noted before the log says that it counts. */
    for (const struct dbr_log_op *op = ops; op != NULL; op = op->next) {
        if (op->type == DBR_LOG_INSTALL || op->descriptor.len > 0) {
            int err = dbr_snapshot_install_note(store->snapshots, op->index,
                                                op->descriptor, detail);
            if (err != 0) {
                return dbr_is_exhaustion(err) ? err : DEBROS_EIO;
            }
        }
    }
    int err = dbr_log_write(store->log, ops, detail);
    if (err == DEBROS_ENOSPC) {
        dbr_snapshot_view_give_room(store->snapshots);
    }
    return err;
}

static bool waits_for_snapshot(struct dbr_store *store, struct dbr_apply_job *job)
{
    if (job->type == DBR_APPLY_ENTRIES || job->type == DBR_APPLY_EXECUTE ||
        job->type == DBR_APPLY_HOLD) {
        dbr_catch_up_cancel(store);
    }
    /* The log may have the INSTALL already, so the snapshot must keep its pages. */
    return job->type == DBR_APPLY_STAGE && store->expects_snapshot;
}

static void run_job(struct dbr_store *store, struct dbr_apply_job *job)
{
    if (waits_for_snapshot(store, job)) {
        job->status = dbr_detail_set(&job->detail, DEBROS_EAGAIN,
                                     "stage: a snapshot is being received");
        return;
    }
    switch (job->type) {
    case DBR_APPLY_ENTRIES:
        dbr_apply_entries(store, job);
        break;
    case DBR_APPLY_EXECUTE:
        (void)dbr_execute(store, job, false);
        break;
    case DBR_APPLY_HOLD:
        dbr_execute_long(store, job);
        break;
    case DBR_APPLY_RELEASE:
        dbr_long_write_release(store, job->write.lane);
        break;
    case DBR_APPLY_STAGE:
    case DBR_APPLY_UNSTAGE:
        dbr_stages_apply(store, job);
        break;
    case DBR_APPLY_SKIP_LOST:
        dbr_lost_stage_skip(store);
        break;
    case DBR_APPLY_RESUME:
        dbr_resume_all(store, job);
        break;
    case DBR_APPLY_CHECKPOINT:
        dbr_apply_checkpoint(store, job);
        break;
    case DBR_APPLY_PLAN_WALS:
        dbr_wal_plan_next(store, job);
        break;
    case DBR_APPLY_SHRINK:
        dbr_apply_shrink(store, job);
        break;
    case DBR_APPLY_PREPARE:
        dbr_catch_up_prepare(store, job);
        break;
    case DBR_APPLY_RESTORE:
        dbr_snapshot_job_install(store, job);
        break;
    case DBR_APPLY_FREEZE:
        dbr_snapshot_job_take(store, job);
        break;
    case DBR_APPLY_ARCHIVE:
        dbr_snapshot_job_archive(store, job);
        break;
    case DBR_APPLY_EXPORT:
        dbr_snapshot_job_export(store, job);
        break;
    default:
        dbr_unreachable();
    }
}

void dbr_store_write_long(struct dbr_store *store, struct dbr_apply_job *job)
{
    dbr_assert(job->type == DBR_APPLY_LONG);
    dbr_execute_long(store, job);
}

void dbr_store_bulk(struct dbr_store *store, struct dbr_bulk_job *job)
{
    dbr_checks_set_met(NULL);
    if (!dbr_stages_bulk(store, job) && !dbr_repair_jobs_run(store, job)) {
        dbr_snapshot_store_run(store->snapshots, job);
    }
}

static uint64_t first_index(const struct dbr_apply_job *job)
{
    if (job->type == DBR_APPLY_RESTORE) {
        return job->snapshot.index;
    }
    const struct dbr_apply_entry *first = dbr_apply_job_entries(job);
    return first != NULL ? first->index : 0;
}

/* Entries that failed must not be passed over, nor a snapshot in whose place the
 * databases are old: only the same job may go on, or a newer snapshot. */
static bool is_blocked(const struct dbr_store *store, const struct dbr_apply_job *job)
{
    if (store->failed_at == 0) {
        return false;
    }
    if (store->failed_restore) {
        return job->type != DBR_APPLY_RESTORE || job->snapshot.index < store->failed_at;
    }
    return job->type != DBR_APPLY_ENTRIES || first_index(job) != store->failed_at;
}

/* What only runs before the log has it may fail. */
static void note_failure(struct dbr_store *store, const struct dbr_apply_job *job)
{
    if (first_index(job) != 0) {
        store->failed_at = job->status == 0 ? 0 : first_index(job);
        store->failed_restore = job->type == DBR_APPLY_RESTORE;
    }
}

/* One that is not equal everywhere, as far as is known here. */
static void tell_resync(struct dbr_store *store, struct dbr_apply_job *job)
{
    struct dbr_store_report *report = &job->report;
    const struct dbr_namespace *ns = store->open;
    const struct dbr_namespace *other = dbr_idle_summary(store)->unpaged;
    report->resync[0] = report->differs[0] = '\0';
    bool takes_turns = job->type == DBR_APPLY_MEASURE &&
                       job->upkeep.damage.n_differing > 0 && !store->system->differs;
    uint64_t skip = takes_turns ? job->upkeep.turn % job->upkeep.damage.n_differing : 0;
    for (; ns != NULL; ns = ns->next_open) {
        report->disk.has_fault = report->disk.has_fault || dbr_namespace_has_fault(ns);
        if (ns->differs && skip-- == 0) {
            break;
        }
        bool is_equal = ns->is_paged && ns->lost != DBR_LOST_SKIPPED;
        other = is_equal || !dbr_namespace_exists(store, ns) ? other : ns;
    }
    if (ns != NULL) {
        memcpy(report->differs, ns->fault.why, sizeof(report->differs));
    }
    ns = ns == NULL ? other : ns;
    if (ns != NULL) {
        memcpy(report->resync, ns->name, sizeof(report->resync));
    }
}

/* On a full disk, committed entries need the room of the pages that views have saved. */
static void tell_disk(struct dbr_store *store, struct dbr_apply_job *job)
{
    job->report.disk = store->disk;
    if (store->disk.is_full || (job->status == DEBROS_ENOSPC && first_index(job) != 0)) {
        dbr_snapshot_view_give_room(store->snapshots);
    }
}

/* What every job tells. */
static void end_job(struct dbr_store *store, struct dbr_apply_job *job)
{
    struct dbr_store_report *report = &job->report;
    report->applied = atomic_load(&store->applied);
    report->feature_level = store->feature_level;
    report->expiry = dbr_store_expiry(store);
    if (job->type == DBR_APPLY_RESTORE) {
        dbr_store_set_clock(store, report->expiry.clock_ms);
    }
    report->changes_from = store->changes_from;
    report->is_partial = store->partial != 0;
    dbr_wal_plan_leftovers(store);
    report->needs_step = report->needs_step || store->background.has_news ||
                         dbr_leftovers_have_files(store->vfs);
    store->background.has_news = false;
    if (job->type == DBR_APPLY_RESUME) {
        dbr_resume_tell(store, job);
    }
    dbr_stage_list_tell(store, job);
    report->database_size = dbr_store_size(store);
    dbr_disk_measure(store,
                     job->type != DBR_APPLY_ENTRIES && !dbr_apply_job_is_write(job));
    tell_disk(store, job);
    report->disk.has_fault = dbr_repair_look_at_files(store);
    tell_resync(store, job);
    dbr_full_destroy(report->full); /* of an attempt before */
    report->full = dbr_store_full(store);
    report->tells_full = true;
    report->unreadable = dbr_store_unreadable(store);
    if (store->bad_index[0] != '\0') {
        memcpy(report->bad_index, store->bad_index, sizeof(report->bad_index));
    }
}

static bool apply_inline(struct dbr_store *store, struct dbr_apply_job *job)
{
    if (job->type == DBR_APPLY_EXECUTE) {
        return dbr_light_admits(store, job) && dbr_execute(store, job, true);
    }
    return job->type == DBR_APPLY_ENTRIES && dbr_apply_entries_inline(store, job);
}

bool dbr_store_apply_inline(struct dbr_store *store, struct dbr_apply_job *job)
{
    if (!dbr_turn_try(store)) {
        return false;
    }
    bool done = store->ready && store->failed_at == 0 && !store->expects_snapshot &&
                apply_inline(store, job);
    if (done) {
        job->status = 0;
        end_job(store, job);
    }
    dbr_turn_end(store);
    return done;
}

void dbr_store_apply(struct dbr_store *store, struct dbr_apply_job *job)
{
    dbr_turn_take(store);
    job->status = 0;
    job->detail.text[0] = '\0';
    if (job->type == DBR_APPLY_MEASURE) {
        dbr_disk_measure(store, true);
        (void)dbr_repair_look_at_files(store);
        tell_disk(store, job);
        dbr_resume_tell(store, job);
        job->report.expiry = dbr_store_expiry(store);
        tell_resync(store, job);
        dbr_idle_tidy(store, job);
        dbr_turn_end(store);
        return;
    }
    if (!store->ready && job->type != DBR_APPLY_RESTORE) {
        job->status =
            dbr_detail_set(&job->detail, DEBROS_EIO,
                           "%s: the databases wait for a snapshot", store->fs->root);
    } else if (is_blocked(store, job)) {
        job->status = dbr_detail_set(
            &job->detail, DEBROS_EIO, "%s: %s %llu could not be applied", store->fs->root,
            store->failed_restore ? "the snapshot at entry" : "entry",
            (unsigned long long)store->failed_at);
    } else {
        run_job(store, job);
        note_failure(store, job);
    }
    bool has_new_system = job->type == DBR_APPLY_RESTORE ||
                          (job->system_changed && (job->type == DBR_APPLY_ENTRIES ||
                                                   job->type == DBR_APPLY_RESUME));
    if (job->status == 0 && has_new_system) {
        dbr_access_destroy(job->access);
        job->access = dbr_namespaces_next_access(store);
    }
    dbr_idle_tidy(store, job);
    end_job(store, job);
    dbr_turn_end(store);
}

#include "store/checkpoint/wal_plan.h"

#include "base/alloc.h"
#include "base/exhaustion.h"
#include "pages/pages.h"
#include "store/disk.h"
#include "store/write/batch.h"
#include "vfs/leftovers.h"
#include "vfs/wal_dirty.h"

#define FULL_UNITS   4u /* a WAL of this length should begin anew */
#define REST_SHARE   4u /* the applier copies this part of a unit itself */
#define ROUNDS_TRIED 6u /* after so many checkpoints in a row, it copies a whole unit */

static uint32_t unit_of(const struct dbr_store *store)
{
    return (uint32_t)store->config.checkpoint_pages;
}

static uint32_t few_frames(const struct dbr_store *store)
{
    return (unit_of(store) + REST_SHARE - 1) / REST_SHARE;
}

static bool is_full(const struct dbr_store *store, uint32_t n_frames)
{
    return n_frames >= FULL_UNITS * unit_of(store);
}

static struct dbr_wal *wal_of(const struct dbr_namespace *ns)
{
    return &dbr_pages_of(ns->db)->wal;
}

bool dbr_wal_plan_has_thread(const struct dbr_store *store,
                             const struct dbr_namespace *ns)
{
    return unit_of(store) != 0 && !dbr_wal_is_old(wal_of(ns)) &&
           !dbr_disk_is_wal_large(store, ns);
}

bool dbr_wal_plan_is_due(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    const struct dbr_wal_plan *plan = &ns->wal;
    uint32_t n_frames = (uint32_t)ns->db->wal_pages;
    if (dbr_namespace_is_staged(ns) || ns->fault.is_closed ||
        dbr_idle_is_leaving(&ns->use)) {
        return false;
    }
    if (unit_of(store) == 0) {
        return n_frames >= DBR_APPLY_WAL_PAGES;
    }
    return (n_frames > 0 &&
            (n_frames >= plan->look_at || n_frames < plan->seen ||
             dbr_wal_count_dirtied(wal_of(ns)) > plan->look_at_dirtied)) ||
           (plan->task != NULL && plan->task->wal.kind == DBR_WAL_TIDY);
}

/* ---- Readers ---- */

/* Call it when only readers can keep the WAL long, and not a checkpoint. */
static void press_readers(struct dbr_store *store, struct dbr_namespace *ns)
{
    int n_frames = ns->db->wal_pages;
    if (n_frames >= DBR_APPLY_WAL_PAGES) {
        dbr_cursors_expire(store, ns,
                           n_frames / DBR_CURSOR_WALS >= store->config.wal_pages);
    }
    atomic_store(&ns->wal.is_long,
                 n_frames >= store->config.wal_pages && atomic_load(&store->n_pins) == 0);
}

/* ---- On the applier ---- */

static int checkpoint_here(struct dbr_store *store, struct dbr_namespace *ns,
                           debros_detail *detail)
{
    int err = dbr_apply_checkpoint_one(store, ns, detail);
    ns->wal.n_rounds = 0;
    return dbr_is_exhaustion(err) ? 0 : err;
}

static int plan_without_thread(struct dbr_store *store, struct dbr_namespace *ns,
                               bool checkpoints_all, debros_detail *detail)
{
    bool is_grown = ns->db->wal_pages >= DBR_APPLY_WAL_PAGES;
    bool is_pinned = atomic_load(&store->n_pins) > 0; /* none could be copied */
    ns->wal.look_at = DBR_APPLY_WAL_PAGES;
    ns->wal.look_at_dirtied = UINT64_MAX;
    press_readers(store, ns);
    return checkpoints_all || (is_grown && !is_pinned)
               ? checkpoint_here(store, ns, detail)
               : 0;
}

/* The checkpoint thread does not keep up. */
static bool is_behind(const struct dbr_store *store, const struct dbr_wal_plan *plan)
{
    uint64_t allowed = (uint64_t)DBR_WAL_BEHIND_UNITS * unit_of(store);
    return plan->n_rounds > 0 &&
           plan->seen > plan->base + allowed + 2 * (uint64_t)plan->largest;
}

/* Whether the WAL can begin anew after a short checkpoint. */
static bool is_time_to_rest(const struct dbr_store *store,
                            const struct dbr_wal_plan *plan,
                            const struct dbr_wal_state *state)
{
    uint32_t left = state->last - state->backfilled;
    return is_full(store, state->last) && left > 0 && !state->has_readers &&
           left <=
               (plan->n_rounds >= ROUNDS_TRIED ? unit_of(store) : few_frames(store)) &&
           (state->last >= plan->rest_at || atomic_load(&plan->is_long));
}

/* ---- For the checkpoint thread ---- */

/* NULL: there is no memory, and the next look tries again. */
static struct dbr_background_task *create_task(struct dbr_wal_plan *plan,
                                               const struct dbr_wal_state *state)
{
    struct dbr_background_task *task = dbr_calloc(1, sizeof(*task));
    if (task != NULL && plan->n_rounds++ == 0) {
        plan->base = state->backfilled;
        plan->largest = state->last - state->backfilled;
    }
    return task;
}

static void start_pages(struct dbr_store *store, struct dbr_namespace *ns,
                        const struct dbr_wal_state *state)
{
    struct dbr_background_task *task =
        dbr_disk_fits_checkpoint(store, ns) ? create_task(&ns->wal, state) : NULL;
    if (task != NULL) {
        dbr_wal_checkpoint_pages(&task->wal, wal_of(ns), state);
        dbr_background_add(store, ns, task);
    }
}

static void start_tidy(struct dbr_store *store, struct dbr_namespace *ns,
                       const struct dbr_wal_state *state)
{
    bool is_cut = ns->wal.cut_at == ns->applied ||
                  dbr_pages_wal_bytes(dbr_pages_of(ns->db)) > DBR_WAL_KEPT;
    ns->wal.n_rounds = 0;
    struct dbr_background_task *task = create_task(&ns->wal, state);
    if (task != NULL) {
        dbr_wal_checkpoint_tidy(&task->wal, wal_of(ns), is_cut ? 0 : DBR_WAL_KEPT);
        dbr_background_add(store, ns, task);
    }
}

/* Until the files are short again, the applier makes no checkpoint of them. */
static void start_leftovers(struct dbr_store *store, struct dbr_namespace *ns)
{
    struct dbr_wal_state state;
    if (!dbr_leftovers_need_tidy(wal_of(ns)) || dbr_namespace_is_staged(ns)) {
        return;
    }
    ns->wal.staged_end = UINT32_MAX;
    if (ns->wal.task != NULL) {
        return;
    }
    dbr_wal_look(wal_of(ns), &state);
    ns->wal.n_rounds = 0;
    struct dbr_background_task *task = create_task(&ns->wal, &state);
    if (task != NULL) {
        dbr_wal_checkpoint_leftovers(&task->wal, wal_of(ns));
        dbr_background_add(store, ns, task);
    }
}

void dbr_wal_plan_leftovers(struct dbr_store *store)
{
    if (!store->ready || !dbr_leftovers_need_plan(store->vfs)) {
        return;
    }
    bool are_left = store->holds != NULL;
    DBR_FOREACH_NOT_HELD(ns, store)
    {
        start_leftovers(store, ns);
        are_left = are_left || dbr_leftovers_need_tidy(wal_of(ns));
    }
    dbr_leftovers_set_need_plan(store->vfs, are_left);
}

bool dbr_wal_plan_has_leftovers(const struct dbr_namespace *ns)
{
    return dbr_leftovers_need_tidy(wal_of(ns)) ||
           (ns->wal.task != NULL && ns->wal.task->wal.is_for_leftovers);
}

/* A task that fails has marked the files as broken, so the next one fails too. */
void dbr_wal_plan_cut_leftovers(struct dbr_store *store, struct dbr_namespace *ns)
{
    debros_detail unused;
    if (dbr_wal_plan_has_leftovers(ns)) {
        (void)dbr_background_complete(store, ns, &unused);
        start_leftovers(store, ns);
        (void)dbr_background_complete(store, ns, &unused);
    }
}

static void start_task(struct dbr_store *store, struct dbr_namespace *ns,
                       struct dbr_wal_state *state, bool checkpoints_all)
{
    struct dbr_wal_plan *plan = &ns->wal;
    bool must_cut = plan->cut_at == ns->applied && state->spare_bytes > 0;
    bool is_all = checkpoints_all || must_cut ||
                  (is_full(store, state->last) && dbr_wal_has_dirty(wal_of(ns)));
    uint32_t enough = is_all                        ? 1
                      : is_full(store, state->last) ? few_frames(store) + 1
                                                    : unit_of(store);
    if (state->backfilled == state->last) {
        ns->db->wal_pages = 0;
    }
    if (state->safe - state->backfilled >= enough) {
        start_pages(store, ns, state);
    } else if (state->backfilled == state->last && state->last > 0) {
        if (dbr_wal_forget(wal_of(ns))) {
            *state = (struct dbr_wal_state){0};
            start_tidy(store, ns, state);
        }
    } else if ((must_cut && state->last == 0) || state->spare_bytes > DBR_WAL_KEPT) {
        start_tidy(store, ns, state);
    }
}

static int plan_with_thread(struct dbr_store *store, struct dbr_namespace *ns,
                            bool checkpoints_all, debros_detail *detail)
{
    struct dbr_wal_plan *plan = &ns->wal;
    struct dbr_wal_state state;
    dbr_wal_look(wal_of(ns), &state);
    if (is_behind(store, plan) || (plan->task == NULL && !dbr_wal_has_dirty(wal_of(ns)) &&
                                   is_time_to_rest(store, plan, &state))) {
        plan->rest_at = state.last + few_frames(store);
        int err = checkpoint_here(store, ns, detail);
        if (err != 0) {
            return err;
        }
        press_readers(store, ns);
        dbr_wal_look(wal_of(ns), &state);
    }
    if (plan->task == NULL) {
        start_task(store, ns, &state, checkpoints_all);
        plan->n_rounds = plan->task == NULL ? 0 : plan->n_rounds;
        if (plan->task == NULL ||
            (state.has_readers && state.last - state.backfilled <= unit_of(store))) {
            press_readers(store, ns);
        }
    }
    plan->seen = state.last;
    plan->rest_at = state.backfilled == 0 ? 0 : plan->rest_at;
    plan->look_at = plan->task == NULL && is_full(store, state.last)
                        ? state.last + 1
                        : state.last + few_frames(store);
    plan->look_at_dirtied = dbr_wal_count_dirtied(wal_of(ns)) +
                            (atomic_load(&plan->is_long) ? 0 : few_frames(store));
    return 0;
}

int dbr_wal_plan(struct dbr_store *store, struct dbr_namespace *ns, bool checkpoints_all,
                 debros_detail *detail)
{
    struct dbr_wal_plan *plan = &ns->wal;
    if (dbr_namespace_is_staged(ns) || ns->fault.is_closed) {
        return 0;
    }
    bool has_dirty = dbr_wal_has_dirty(wal_of(ns));
    dbr_pages_catch_up(dbr_pages_of(ns->db));
    uint32_t n_frames = dbr_wal_count_frames(wal_of(ns));
    if (n_frames < plan->seen) { /* it has begun anew */
        plan->seen = plan->base = 0;
        plan->n_rounds = plan->task != NULL;
    }
    if (n_frames - plan->seen > plan->largest) {
        plan->largest = n_frames - plan->seen;
    }
    plan->seen = n_frames;
    start_leftovers(store, ns);
    if (plan->task == NULL && n_frames < plan->staged_end &&
        dbr_pages_wal_bytes(dbr_pages_of(ns->db)) <= DBR_WAL_KEPT) {
        plan->staged_end = 0;
    }
    if (plan->task == NULL && !has_dirty && dbr_wal_is_cut(wal_of(ns))) {
        ns->is_replaced = false;
        plan->cut_at = 0;
    }
    return dbr_wal_plan_has_thread(store, ns)
               ? plan_with_thread(store, ns, checkpoints_all, detail)
               : plan_without_thread(store, ns, checkpoints_all, detail);
}

static int plan_written(struct dbr_store *store, struct dbr_namespace *ns,
                        debros_detail *detail)
{
    int n_before = ns->db->wal_pages;
    dbr_pages_catch_up(dbr_pages_of(ns->db));
    bool checkpoints_all = ns->wal.checkpoints_all && ns->db->wal_pages > 0;
    ns->wal.checkpoints_all = ns->wal.checkpoints_all && !checkpoints_all;
    return checkpoints_all || ns->db->wal_pages != n_before
               ? dbr_wal_plan(store, ns, checkpoints_all, detail)
               : 0;
}

void dbr_wal_plan_next(struct dbr_store *store, struct dbr_apply_job *job)
{
    struct dbr_namespace *ns = NULL;
    int err = 0;
    while (job->status == 0 &&
           (ns = dbr_background_take_done(store, &err, &job->detail)) != NULL) {
        if (err != 0) { /* after a shortage, later writes try again */
            job->status = dbr_wal_checkpoint_is_put_off(err) ? 0 : err;
        } else if (ns->hold != NULL || dbr_idle_is_leaving(&ns->use)) {
            ns->wal.look_at = 0;
        } else {
            job->status = dbr_wal_plan(store, ns, false, &job->detail);
        }
    }
    DBR_FOREACH_NOT_HELD(written, store)
    {
        job->status =
            job->status == 0 ? plan_written(store, written, &job->detail) : job->status;
    }
}

#include "store/checkpoint/wal_plan.h"

#include "base/alloc.h"
#include "base/exhaustion.h"
#include "pages/pages.h"
#include "store/disk.h"
#include "store/write/batch.h"
#include "vfs/leftovers.h"
#include "vfs/wal_waiting.h"

#define FULL_UNITS   4u /* a WAL of this length should begin anew */
#define REST_SHARE   4u /* the applier moves this part of a unit itself */
#define ROUNDS_TRIED 6u /* after so many moves in a row, it moves a whole unit */

static uint32_t unit_of(const struct dbr_store *store)
{
    return (uint32_t)store->config.move_pages;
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
    return (n_frames > 0 && (n_frames >= plan->look_at || n_frames < plan->seen ||
                             dbr_wal_count_waited(wal_of(ns)) > plan->look_at_waited)) ||
           (plan->move != NULL && plan->move->wal.kind == DBR_WAL_TIDY);
}

/* ---- Readers ---- */

/* Call it when only readers can keep the WAL long, and not a move. */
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

static int move_here(struct dbr_store *store, struct dbr_namespace *ns,
                     debros_detail *detail)
{
    int err = dbr_apply_checkpoint_one(store, ns, detail);
    ns->wal.n_rounds = 0;
    return dbr_is_exhaustion(err) ? 0 : err;
}

static int plan_without_thread(struct dbr_store *store, struct dbr_namespace *ns,
                               bool moves_all, debros_detail *detail)
{
    bool is_grown = ns->db->wal_pages >= DBR_APPLY_WAL_PAGES;
    bool is_pinned = atomic_load(&store->n_pins) > 0; /* no page could move */
    ns->wal.look_at = DBR_APPLY_WAL_PAGES;
    ns->wal.look_at_waited = UINT64_MAX;
    press_readers(store, ns);
    return moves_all || (is_grown && !is_pinned) ? move_here(store, ns, detail) : 0;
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
    uint32_t left = state->last - state->moved;
    return is_full(store, state->last) && left > 0 && !state->has_readers &&
           left <=
               (plan->n_rounds >= ROUNDS_TRIED ? unit_of(store) : few_frames(store)) &&
           (state->last >= plan->rest_at || atomic_load(&plan->is_long));
}

/* ---- For the checkpoint thread ---- */

/* NULL: there is no memory, and the next look tries again. */
static struct dbr_move *create_move(struct dbr_wal_plan *plan,
                                    const struct dbr_wal_state *state)
{
    struct dbr_move *move = dbr_calloc(1, sizeof(*move));
    if (move != NULL && plan->n_rounds++ == 0) {
        plan->base = state->moved;
        plan->largest = state->last - state->moved;
    }
    return move;
}

static void start_pages(struct dbr_store *store, struct dbr_namespace *ns,
                        const struct dbr_wal_state *state)
{
    struct dbr_move *move =
        dbr_disk_fits_checkpoint(store, ns) ? create_move(&ns->wal, state) : NULL;
    if (move != NULL) {
        dbr_wal_move_pages(&move->wal, wal_of(ns), state);
        dbr_moves_add(store, ns, move);
    }
}

static void start_tidy(struct dbr_store *store, struct dbr_namespace *ns,
                       const struct dbr_wal_state *state)
{
    bool is_cut = ns->wal.cut_at == ns->applied ||
                  dbr_pages_wal_bytes(dbr_pages_of(ns->db)) > DBR_WAL_KEPT;
    ns->wal.n_rounds = 0;
    struct dbr_move *move = create_move(&ns->wal, state);
    if (move != NULL) {
        dbr_wal_move_tidy(&move->wal, wal_of(ns), is_cut ? 0 : DBR_WAL_KEPT);
        dbr_moves_add(store, ns, move);
    }
}

/* Until the files are short again, the applier makes no checkpoint of them. */
static void start_leftovers(struct dbr_store *store, struct dbr_namespace *ns)
{
    struct dbr_wal_state state;
    if (!dbr_leftovers_need_move(wal_of(ns)) || dbr_namespace_is_staged(ns)) {
        return;
    }
    ns->wal.staged_end = UINT32_MAX;
    if (ns->wal.move != NULL) {
        return;
    }
    dbr_wal_look(wal_of(ns), &state);
    ns->wal.n_rounds = 0;
    struct dbr_move *move = create_move(&ns->wal, &state);
    if (move != NULL) {
        dbr_wal_move_leftovers(&move->wal, wal_of(ns));
        dbr_moves_add(store, ns, move);
    }
}

void dbr_wal_plan_leftovers(struct dbr_store *store)
{
    if (!store->ready || !dbr_leftovers_need_moves(store->vfs)) {
        return;
    }
    bool are_left = store->holds != NULL;
    DBR_FOREACH_NOT_HELD(ns, store)
    {
        start_leftovers(store, ns);
        are_left = are_left || dbr_leftovers_need_move(wal_of(ns));
    }
    dbr_leftovers_set_need_moves(store->vfs, are_left);
}

bool dbr_wal_plan_has_leftovers(const struct dbr_namespace *ns)
{
    return dbr_leftovers_need_move(wal_of(ns)) ||
           (ns->wal.move != NULL && ns->wal.move->wal.is_for_leftovers);
}

/* A move that fails has marked the files as broken, so the next one fails too. */
void dbr_wal_plan_cut_leftovers(struct dbr_store *store, struct dbr_namespace *ns)
{
    debros_detail unused;
    if (dbr_wal_plan_has_leftovers(ns)) {
        (void)dbr_moves_complete(store, ns, &unused);
        start_leftovers(store, ns);
        (void)dbr_moves_complete(store, ns, &unused);
    }
}

static void start_move(struct dbr_store *store, struct dbr_namespace *ns,
                       struct dbr_wal_state *state, bool moves_all)
{
    struct dbr_wal_plan *plan = &ns->wal;
    bool must_cut = plan->cut_at == ns->applied && state->spare_bytes > 0;
    bool is_all = moves_all || must_cut ||
                  (is_full(store, state->last) && dbr_wal_has_waiting(wal_of(ns)));
    uint32_t enough = is_all                        ? 1
                      : is_full(store, state->last) ? few_frames(store) + 1
                                                    : unit_of(store);
    if (state->moved == state->last) {
        ns->db->wal_pages = 0;
    }
    if (state->movable - state->moved >= enough) {
        start_pages(store, ns, state);
    } else if (state->moved == state->last && state->last > 0) {
        if (dbr_wal_forget(wal_of(ns))) {
            *state = (struct dbr_wal_state){0};
            start_tidy(store, ns, state);
        }
    } else if ((must_cut && state->last == 0) || state->spare_bytes > DBR_WAL_KEPT) {
        start_tidy(store, ns, state);
    }
}

static int plan_with_thread(struct dbr_store *store, struct dbr_namespace *ns,
                            bool moves_all, debros_detail *detail)
{
    struct dbr_wal_plan *plan = &ns->wal;
    struct dbr_wal_state state;
    dbr_wal_look(wal_of(ns), &state);
    if (is_behind(store, plan) ||
        (plan->move == NULL && !dbr_wal_has_waiting(wal_of(ns)) &&
         is_time_to_rest(store, plan, &state))) {
        plan->rest_at = state.last + few_frames(store);
        int err = move_here(store, ns, detail);
        if (err != 0) {
            return err;
        }
        press_readers(store, ns);
        dbr_wal_look(wal_of(ns), &state);
    }
    if (plan->move == NULL) {
        start_move(store, ns, &state, moves_all);
        plan->n_rounds = plan->move == NULL ? 0 : plan->n_rounds;
        if (plan->move == NULL ||
            (state.has_readers && state.last - state.moved <= unit_of(store))) {
            press_readers(store, ns);
        }
    }
    plan->seen = state.last;
    plan->rest_at = state.moved == 0 ? 0 : plan->rest_at;
    plan->look_at = plan->move == NULL && is_full(store, state.last)
                        ? state.last + 1
                        : state.last + few_frames(store);
    plan->look_at_waited = dbr_wal_count_waited(wal_of(ns)) +
                           (atomic_load(&plan->is_long) ? 0 : few_frames(store));
    return 0;
}

int dbr_wal_plan(struct dbr_store *store, struct dbr_namespace *ns, bool moves_all,
                 debros_detail *detail)
{
    struct dbr_wal_plan *plan = &ns->wal;
    if (dbr_namespace_is_staged(ns) || ns->fault.is_closed) {
        return 0;
    }
    bool has_waiting = dbr_wal_has_waiting(wal_of(ns));
    dbr_pages_catch_up(dbr_pages_of(ns->db));
    uint32_t n_frames = dbr_wal_count_frames(wal_of(ns));
    if (n_frames < plan->seen) { /* it has begun anew */
        plan->seen = plan->base = 0;
        plan->n_rounds = plan->move != NULL;
    }
    if (n_frames - plan->seen > plan->largest) {
        plan->largest = n_frames - plan->seen;
    }
    plan->seen = n_frames;
    start_leftovers(store, ns);
    if (plan->move == NULL && n_frames < plan->staged_end &&
        dbr_pages_wal_bytes(dbr_pages_of(ns->db)) <= DBR_WAL_KEPT) {
        plan->staged_end = 0;
    }
    if (plan->move == NULL && !has_waiting && dbr_wal_is_cut(wal_of(ns))) {
        ns->is_replaced = false;
        plan->cut_at = 0;
    }
    return dbr_wal_plan_has_thread(store, ns)
               ? plan_with_thread(store, ns, moves_all, detail)
               : plan_without_thread(store, ns, moves_all, detail);
}

static int plan_written(struct dbr_store *store, struct dbr_namespace *ns,
                        debros_detail *detail)
{
    int n_before = ns->db->wal_pages;
    dbr_pages_catch_up(dbr_pages_of(ns->db));
    bool moves_all = ns->wal.moves_all && ns->db->wal_pages > 0;
    ns->wal.moves_all = ns->wal.moves_all && !moves_all;
    return moves_all || ns->db->wal_pages != n_before
               ? dbr_wal_plan(store, ns, moves_all, detail)
               : 0;
}

void dbr_wal_plan_moved(struct dbr_store *store, struct dbr_apply_job *job)
{
    struct dbr_namespace *ns = NULL;
    int err = 0;
    while (job->status == 0 &&
           (ns = dbr_moves_take_done(store, &err, &job->detail)) != NULL) {
        if (err != 0) { /* after a shortage, later writes try again */
            job->status = dbr_wal_move_is_put_off(err) ? 0 : err;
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

/* Decides which databases are closed, and makes their files whole before. */
#include "store/idle/idle.h"

#include <string.h>

#include "base/exhaustion.h"
#include "db/streams/streams.h"
#include "pages/examine.h"
#include "pages/incoming.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "store/checkpoint/write_back.h"
#include "store/idle/notes.h"
#include "store/internal.h"
#include "store/read/tx_snapshot.h"
#include "store/usage.h"
#include "store/write/batch.h"
#include "store/write/proposed.h"
#include "vfs/vfs_file.h"
#include "vfs/wal_dirty.h"

#define TRIES         8U  /* to close a database, for one that is opened */
#define AT_A_TIME     16U /* databases that one job closes or prepares: writes wait */
#define AT_A_LOOK     128U
#define NEWCOMERS_LAG 3U /* with so many times their number, the applier flushes them */
#define TRIAL_LOOKS   1200U /* an hour: an open transaction has been forgotten by then */

/* ---- One database ---- */

static bool has_change(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    const struct dbr_pages *pages = dbr_pages_of(ns->db);
    return ns->begun || ns->in_entry || dbr_proposals_exist(pages) ||
           (store->proposed != NULL && ns->proposed_at >= store->proposed->index) ||
           ns->incoming.counted != 0 || dbr_incoming_is_there(pages) ||
           dbr_namespace_is_staged(ns) || dbr_wal_plan_has_leftovers(ns);
}

/* The checkpoint of a staged change can be too long for the applier. */
static bool is_needed(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    return ns == store->system || ns == store->idle.spared || ns->hold != NULL ||
           dbr_namespace_has_fault(ns) || !ns->checks.is_trusted ||
           ns->lost != DBR_LOST_NOTHING || has_change(store, ns) ||
           (ns->wal.task != NULL && ns->wal.staged_end != 0);
}

/* Whether closing it needs no flush. */
static bool is_backfilled(const struct dbr_namespace *ns)
{
    struct dbr_wal *wal = &dbr_pages_of(ns->db)->wal;
    struct dbr_wal_state state;
    if (ns->wal.task != NULL || dbr_wal_has_dirty(wal)) {
        return false;
    }
    dbr_wal_look(wal, &state);
    return state.backfilled == state.last;
}

/* A second flush may report success for what the first one has lost. So the next
 * checkpoint must fail, and stop the node. */
static void note_failure(struct dbr_store *store, struct dbr_namespace *ns,
                         const debros_detail *why)
{
    if (!atomic_exchange(&ns->checks.node->is_broken, true)) {
        dbr_log(store->config.logger, DEBROS_LOG_ERROR, "store", "%s", why->text);
    }
}

static bool empty_wal(struct dbr_store *store, struct dbr_namespace *ns)
{
    debros_detail why = {.text = ""};
    if (dbr_apply_cut_wal(store, ns, &why) != 0) {
        note_failure(store, ns, &why);
        return false;
    }
    return is_backfilled(ns) && dbr_pages_wal_bytes(dbr_pages_of(ns->db)) == 0;
}

/* A stale connection may know the keys and the schema of another state. */
static bool note_state(struct dbr_store *store, struct dbr_namespace *ns)
{
    struct dbr_idle_state *state = &ns->idle;
    debros_detail unused;
    if (dbr_namespace_renew(store, ns, &unused) != 0) {
        return false;
    }
    struct dbr_pages *pages = dbr_pages_of(ns->db);
    state->due_ms = ns->db->kv.due_ms;
    state->newest_ms = ns->db->kv.newest_ms;
    memcpy(state->unreadable, ns->db->unreadable.why, sizeof(state->unreadable));
    state->has_streams =
        dbr_streams_load(ns->db) == SQLITE_OK && dbr_streams_exist(ns->db);
    state->has_sum =
        dbr_page_sum_get(pages, &state->sum) || dbr_examine_sum(pages, &state->sum) == 0;
    return state->has_sum &&
           dbr_pages_count(pages, DBR_PAGES_COMMITTED, &state->n_pages) == SQLITE_OK &&
           dbr_pages_used(pages, &state->used) == SQLITE_OK &&
           dbr_namespace_is_blank(ns, DBR_PAGES_COMMITTED, &state->is_blank) == SQLITE_OK;
}

static bool try_close(struct dbr_store *store, struct dbr_namespace *ns)
{
    dbr_tx_drop(ns);
    dbr_tx_snapshots_close_free(store, ns->name);
    if (!empty_wal(store, ns) || !note_state(store, ns)) {
        return false;
    }
    dbr_checksums_flush(&ns->checks.checksums);
    dbr_background_forget_flushes(store, ns->checks.node);
    return !atomic_load(&ns->checks.node->is_broken) &&
           dbr_namespace_put_to_sleep(store, ns);
}

bool dbr_idle_close(struct dbr_store *store, struct dbr_namespace *ns)
{
    if (is_needed(store, ns)) {
        return false;
    }
    bool is_closed = try_close(store, ns);
    ns->use.leaves_after = 0;
    if (is_closed) {
        ns->use.closing = store->ready ? ++store->idle.n_closings : 0;
        dbr_store_note_usage_of(store, ns);
        dbr_idle_notes_write(store, ns);
    } else { /* the others come first */
        ns->use.is_regular = true;
        dbr_idle_touch(store, ns);
    }
    (void)dbr_vfs_error(store->vfs, true);
    dbr_checks_set_met(NULL);
    return is_closed;
}

/* ---- Room ---- */

static bool is_newcomer(const struct dbr_namespace *ns)
{
    return !ns->use.is_regular && !ns->differs && ns->hold == NULL && ns->db->trial == 0;
}

static size_t count_newcomers(const struct dbr_store *store)
{
    size_t n = 0;
    for (const struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        n += is_newcomer(ns);
    }
    return n;
}

/* An open transaction must run again after its close. So they get half of the room. */
static struct dbr_namespace *find_oldest(struct dbr_store *store, bool must_be_newcomer)
{
    struct dbr_namespace *oldest = NULL;
    size_t n_trials = 0;
    DBR_FOREACH_NOT_HELD(ns, store)
    {
        n_trials += ns->db->trial != 0;
    }
    bool keeps_trials =
        n_trials <= DBR_IDLE_KEPT || n_trials <= dbr_idle_share(store) / 2;
    DBR_FOREACH_NOT_HELD(ns, store)
    {
        if ((oldest == NULL || ns->use.number < oldest->use.number) &&
            (!must_be_newcomer || is_newcomer(ns)) &&
            (!keeps_trials || ns->db->trial == 0) && !is_needed(store, ns)) {
            oldest = ns;
        }
    }
    return oldest;
}

bool dbr_idle_make_room(struct dbr_store *store)
{
    for (unsigned i = 0; i < TRIES; i++) {
        bool is_at_bound = dbr_idle_is_at_bound(store);
        bool is_full = is_at_bound || count_newcomers(store) >=
                                          NEWCOMERS_LAG * dbr_idle_max_newcomers(store);
        struct dbr_namespace *oldest = is_full ? find_oldest(store, !is_at_bound) : NULL;
        if (oldest == NULL) {
            break;
        }
        (void)dbr_idle_close(store, oldest);
    }
    return !dbr_idle_is_at_bound(store);
}

static uint64_t count_looks(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    return store->idle.n_looks - ns->use.look;
}

void dbr_idle_give_files_back(struct dbr_store *store)
{
    struct dbr_namespace *oldest = NULL;
    for (unsigned i = 0; i < TRIES && (oldest = find_oldest(store, false)) != NULL; i++) {
        (void)dbr_idle_close(store, oldest);
    }
}

int dbr_idle_use(struct dbr_store *store, struct dbr_namespace *ns, debros_detail *detail)
{
    if (!ns->is_idle) {
        dbr_idle_touch(store, ns);
        return 0;
    }
    ns->use.is_regular = ns->use.closing != 0 &&
                         count_looks(store, ns) <= DBR_IDLE_LOOKS &&
                         store->idle.n_closings - ns->use.closing < dbr_idle_share(store);
    (void)dbr_idle_make_room(store);
    int err = dbr_namespace_wake(store, ns, detail);
    if (err == DEBROS_ELIMIT) {
        dbr_idle_give_files_back(store);
        err = dbr_namespace_wake(store, ns, detail);
    }
    return err;
}

void dbr_idle_wake_damaged(struct dbr_store *store)
{
    debros_detail unused;
    if (!store->ready || (!dbr_checks_take_news(store->vfs) && !store->idle.has_faults)) {
        return;
    }
    store->idle.has_faults = false;
    for (struct dbr_namespace *ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
        if (!ns->is_idle || !dbr_namespace_has_fault(ns)) {
            continue;
        }
        /* They stay open until their repair, so the rest may have to wait. */
        bool has_room = dbr_idle_make_room(store) || store->idle.n_open < DBR_IDLE_KEPT;
        if (!has_room || dbr_namespace_wake(store, ns, &unused) != 0) {
            store->idle.has_faults = true;
            return;
        }
    }
}

/* ---- In the background ---- */

/* The job PLAN_WALS comes here again. */
static void leave(struct dbr_store *store, struct dbr_namespace *ns)
{
    debros_detail why = {.text = ""};
    bool is_first = ns->use.leaves_after == 0;
    ns->use.leaves_after = ns->use.number;
    if (is_first && ns->wal.task == NULL && !is_backfilled(ns) &&
        dbr_wal_plan_has_thread(store, ns)) {
        int err = dbr_write_back_one(store, ns, &why);
        err = err == 0 ? dbr_wal_plan(store, ns, true, &why) : err;
        if (err != 0 && !dbr_wal_checkpoint_is_put_off(err)) {
            note_failure(store, ns, &why);
        }
    }
    if (ns->wal.task == NULL) {
        (void)dbr_idle_close(store, ns);
    }
}

static bool is_unused(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    return count_looks(store, ns) > (ns->db->trial != 0 ? TRIAL_LOOKS : DBR_IDLE_LOOKS);
}

static void leave_some(struct dbr_store *store, size_t max)
{
    size_t n_newcomers = count_newcomers(store);
    size_t n_staying = store->idle.n_open;
    struct dbr_namespace *next = NULL;
    for (struct dbr_namespace *ns = store->open; ns != NULL && max > 0; ns = next) {
        next = ns->next_open;
        if (ns->use.leaves_after != 0 && !dbr_idle_is_leaving(&ns->use)) {
            n_newcomers -= is_newcomer(ns);
            ns->use.leaves_after = 0;
            ns->use.is_regular = true;
        }
        bool is_due =
            ns->use.leaves_after != 0 ||
            (n_staying > store->slots->max_open && ns->hold == NULL &&
             ns->db->trial == 0) ||
            (is_newcomer(ns) && n_newcomers > dbr_idle_max_newcomers(store)) ||
            (ns->hold == NULL && n_staying > DBR_IDLE_KEPT && is_unused(store, ns));
        if (is_due && !is_needed(store, ns)) {
            n_newcomers -= is_newcomer(ns);
            n_staying--;
            max--;
            leave(store, ns);
        }
    }
}

void dbr_idle_tidy(struct dbr_store *store, struct dbr_apply_job *job)
{
    bool is_look = job->type == DBR_APPLY_SHRINK;
    if (!store->ready) {
        return;
    }
    if (job->status == DEBROS_ELIMIT) {
        dbr_idle_give_files_back(store);
    }
    store->idle.n_looks += is_look;
    if (job->status == 0 &&
        (is_look || job->type == DBR_APPLY_PLAN_WALS || job->type == DBR_APPLY_ENTRIES ||
         job->type == DBR_APPLY_EXECUTE)) {
        leave_some(store, is_look ? AT_A_LOOK : AT_A_TIME);
    }
    if (is_look || job->type == DBR_APPLY_MEASURE) {
        job->upkeep.needs_shrink =
            job->upkeep.needs_shrink || store->idle.n_open > DBR_IDLE_KEPT;
    }
}

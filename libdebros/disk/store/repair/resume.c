#include "store/repair/resume.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/exhaustion.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "store/internal.h"
#include "store/repair/erased.h"
#include "store/repair/fork.h"
#include "store/repair/inventory.h"
#include "store/repair/missed.h"
#include "store/repair/quarantine.h"
#include "store/staging/stages.h"
#include "store/write/hold.h"
#include "store/write/replicate.h"
#include "vfs/vfs_file.h"

_Static_assert(DBR_CHECKS_DAMAGED == DBR_DAMAGE_PAGES, "one want names all of them");
_Static_assert(DBR_DAMAGE_WHAT == DBR_DIFFERS, "they have the same words");

static bool is_lost(const struct dbr_namespace *ns)
{
    return !ns->fault.is_closed && atomic_load(&ns->checks.is_lost);
}

static bool is_busy(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    return ns->hold != NULL || !store->ready || store->failed_at != 0 ||
           store->expects_snapshot || store->partial != 0 ||
           dbr_proposals_exist(dbr_pages_of(ns->db));
}

static bool can_replace(struct dbr_store *store, const struct dbr_namespace *ns)
{
    return !is_busy(store, ns) && dbr_erased_is_due(store, ns);
}

static bool can_resume(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    const struct dbr_fault *fault = &ns->fault;
    bool has_news = fault->is_due || fault->n_repaired != ns->checks.n_repaired;
    if (!ns->differs || is_busy(store, ns)) {
        return false;
    }
    if (fault->is_closed) {
        return has_news && ns->checks.n_damaged == 0;
    }
    /* After a start, the log must first hand out the entries that it lacks. */
    return is_lost(ns) || (has_news && fault->committed.index <= store->applied);
}

/* ---- Going on ---- */

struct replay {
    struct dbr_apply *a;
    struct dbr_namespace *ns;
};

static int replay_entry(void *data, uint64_t index, const struct dbr_sql_entry *entry)
{
    const struct replay *r = data;
    int err = 0;
    for (size_t i = 0; err == 0 && i < entry->n_pages; i++) {
        if (strcmp(entry->pages[i].ns, r->ns->name) == 0) {
            err = dbr_replicate_again(r->a, r->ns, index, &entry->pages[i]);
        }
    }
    return err == 0 && !r->ns->fault.is_replaying ? DEBROS_ENOTFOUND : err;
}

/* A log that lacks entries is no error: the database stays behind. */
static int replay(struct dbr_apply *a, struct dbr_namespace *ns)
{
    struct replay r = {a, ns};
    ns->fault.is_replaying = ns->applied < ns->fault.committed.index;
    int err =
        ns->fault.is_replaying ? dbr_missed_walk(a->store, ns, replay_entry, &r) : 0;
    err = err == DEBROS_ENOTFOUND ? 0 : err;
    err = err == 0 ? dbr_replicate_show(a) : err;
    dbr_replicate_forget(ns);
    ns->fault.is_replaying = false;
    return err;
}

static int open_again(struct dbr_store *store, struct dbr_namespace *ns,
                      debros_detail *detail)
{
    int err = is_lost(ns) ? dbr_quarantine(store, ns, detail) : 0;
    err = err == 0 ? dbr_inventory_open_again(store, ns, detail) : err;
    ns->fault.is_behind = err == 0 && !ns->fault.is_closed;
    return ns->fault.is_behind ? dbr_stages_recover_one(store, ns, detail) : err;
}

static int resume(struct dbr_apply *a, struct dbr_namespace *ns)
{
    struct dbr_store *store = a->store;
    struct dbr_fault *fault = &ns->fault;
    bool is_open = !fault->is_closed && !is_lost(ns) && ns->checks.is_trusted;
    fault->is_due = false;
    fault->n_repaired = ns->checks.n_repaired;
    int err = is_open ? 0 : open_again(store, ns, &a->job->detail);
    if (err != 0 || !fault->is_behind) {
        return err;
    }
    err = replay(a, ns);
    if (err != 0 || ns->applied < fault->committed.index) {
        fault->is_due = fault->committed.index > store->applied;
        return err;
    }
    dbr_log(store->config.logger, DEBROS_LOG_WARN, "store",
            "%s/%s is repaired, and has entry %" PRIu64, store->fs->root,
            ns->checks.checksums.database, ns->applied);
    ns->is_stale = true;
    store->changes_from =
        ns->applied > store->changes_from ? ns->applied : store->changes_from;
    /* Before readers come: they must find their namespaces. */
    if (ns == store->system) {
        a->job->system_changed = true;
        return dbr_namespaces_resume(store, &a->job->detail);
    }
    dbr_fault_end(store, ns);
    return 0;
}

void dbr_resume_all(struct dbr_store *store, struct dbr_apply_job *job)
{
    dbr_assert(job->type == DBR_APPLY_RESUME);
    struct dbr_apply a = {.store = store, .job = job};
    for (struct dbr_namespace *ns = store->open; ns != NULL && job->status == 0;
         ns = ns->next_open) {
        (void)dbr_vfs_error(store->vfs, true);
        int err = can_resume(store, ns) ? resume(&a, ns) : 0;
        err = err == 0 && can_replace(store, ns) ? dbr_erased_replace(&a, ns) : err;
        ns->fault.is_due = ns->fault.is_due || dbr_is_exhaustion(err);
        /* EBUSY: its name now leads to a file that is open elsewhere. */
        job->status =
            err == DEBROS_EBUSY || dbr_is_exhaustion(err) || dbr_fault_met(err) != NULL
                ? 0
                : err;
    }
    dbr_changes_cut(&job->changes, NULL); /* they come too late for watches */
    job->system_changed = job->system_changed && !store->system->differs;
}

/* ---- Telling ---- */

/* A repair opens the files by their names, and the connections must have the same. */
static bool is_replaced(struct dbr_fs *fs, const struct dbr_namespace *ns)
{
    const struct dbr_wal *wal = &dbr_pages_of(ns->db)->wal;
    return fs->ops->find_file(fs, wal->database->file, wal->database->path) ==
               DEBROS_ENOTFOUND ||
           fs->ops->find_file(fs, wal->file->file, wal->file->path) == DEBROS_ENOTFOUND;
}

static void look_for_loss(struct dbr_store *store, struct dbr_namespace *ns)
{
    if (ns->checks.n_damaged > 0 && ns->hold == NULL && !ns->fault.is_closed &&
        is_replaced(store->fs, ns)) {
        atomic_store(&ns->checks.is_lost, true);
    }
    if (is_lost(ns) && !ns->differs) {
        (void)store->fs->ops->mkdir(store->fs, DBR_DB_FOLDER);
        dbr_hold_end(store, ns);
        dbr_fault_begin(store, ns, "%s or its WAL was removed, cut or replaced",
                        ns->checks.checksums.database);
        dbr_replicate_leave_out(ns);
    }
}

static void describe(struct dbr_damage *out, struct dbr_namespace *ns)
{
    memcpy(out->ns, ns->name, sizeof(out->ns));
    if (ns->differs) {
        memcpy(out->what, ns->fault.why, sizeof(out->what));
        return;
    }
    (void)snprintf(out->what, sizeof(out->what),
                   "page %" PRIu32 " of " DBR_DB_FOLDER "/%s.db is damaged",
                   dbr_checks_damaged(&ns->checks, 0), ns->name);
}

void dbr_resume_tell(struct dbr_store *store, struct dbr_apply_job *job)
{
    dbr_assert(job->type == DBR_APPLY_MEASURE || job->type == DBR_APPLY_RESUME);
    struct dbr_damage *out = &job->upkeep.damage;
    dbr_idle_wake_damaged(store);
    *out = (struct dbr_damage){.n_repaired = store->n_repaired,
                               .has_fork = dbr_fork_exists(store),
                               .was_empty = store->was_empty};
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        look_for_loss(store, ns);
        struct dbr_checks_counts counts = dbr_checks_count(&ns->checks);
        if (ns->differs ? out->n_differing == 0 || ns == store->system
                        : counts.n_damaged > 0 && out->ns[0] == '\0') {
            describe(out, ns);
        }
        out->n_pages += counts.n_damaged;
        out->n_repaired += counts.n_repaired;
        out->n_differing += ns->differs;
        out->can_resume =
            out->can_resume || can_resume(store, ns) || can_replace(store, ns);
    }
    out->n_found = out->n_repaired + out->n_pages + out->n_differing;
}

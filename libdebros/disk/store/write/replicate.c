#include "base/check.h"
#include "store/write/replicate.h"

#include <stdio.h>
#include <string.h>

#include "base/detail.h"
#include "base/failpoint.h"
#include "pages/incoming.h"
#include "pages/pages.h"
#include "store/write/deferred.h"
#include "store/repair/fork.h"
#include "store/write/tx_trial.h"
#include "pages/proposals.h"
#include "store/checkpoint/sums.h"

/* ---- One database ----------------------------------------------------------------- */

/* Whether the last part of its newest change is missing. */
static bool is_partial(const struct dbr_namespace *ns)
{
    return ns->incoming.is_deferred || dbr_incoming_is_partial(dbr_pages_of(ns->db));
}

static bool needs_image(const struct dbr_namespace *ns)
{
    return ns->differs && !ns->fault.is_replaying;
}

/* An erasure, or the image of a leader that had no good copy either. */
static bool gives_up(const struct dbr_namespace *ns, const struct dbr_sql_pages *part)
{
    return part->is_image && part->is_first &&
           (part->sum_replaced == 0 || part->sum_replaced != dbr_fault_committed(ns).sum);
}

static void lack_pages(struct dbr_store *store, struct dbr_namespace *ns, uint64_t index)
{
    dbr_fault_begin(store, ns,
                    "the namespace %s differs: the pages of entry %llu are lost (if no "
                    "member has them, run `debros cluster recover`)",
                    ns->name, (unsigned long long)index);
    ns->lost = DBR_LOST_COMMIT_RECORD;
    dbr_replicate_leave_out(ns);
}

void dbr_replicate_differs(struct dbr_store *store, struct dbr_namespace *ns,
                           uint64_t index)
{
    if (!ns->fault.is_replaying) { /* else the first cause says more */
        dbr_fault_begin(store, ns,
                        "the database of the namespace %s differs from the leader's "
                        "since entry %llu",
                        ns->name, (unsigned long long)index);
    }
    ns->fault.is_replaying = false;
    dbr_replicate_leave_out(ns);
}

/* Damage stops only this database. */
static int survive(struct dbr_store *store, struct dbr_namespace *ns, int err)
{
    dbr_checks_blame(&ns->checks);
    if (dbr_fault_met(err) != ns) {
        return err;
    }
    dbr_fault_stall(store, ns);
    dbr_replicate_leave_out(ns);
    return 0;
}

/* A member that cannot read the schema must know that before it is asked to lead. The
 * pages are applied in any case: after an error, its first write as a leader looks. */
static void read_schema(struct dbr_store *store, struct dbr_namespace *ns)
{
    debros_detail detail;
    (void)dbr_namespace_renew(store, ns, &detail);
    (void)dbr_vfs_error(store->vfs, true);
}

/* An image may erase a namespace that has moved, in the same job as the entry of _system
 * that says so. The end of that job shows what _system knows. */
static void hide_before_image(const struct dbr_apply *a, struct dbr_namespace *ns)
{
    const struct dbr_namespace *system = a->store->system;
    if (ns->incoming.has_image && ns != system &&
        (a->job->system_changed ||
         (system->incoming.taken != 0 && !is_partial(system)))) {
        dbr_mutex_lock(&a->store->lock);
        ns->visible = false;
        dbr_mutex_unlock(&a->store->lock);
        dbr_list_remove(&ns->unpublished);
        dbr_list_push_back(&a->store->unpublished, &ns->unpublished);
    }
}

/* It has got an image. After a start, the log may have later changes of it too. */
static int end_fault(struct dbr_apply *a, struct dbr_namespace *ns)
{
    struct dbr_store *store = a->store;
    ns->fault.is_behind = ns->fault.is_due = true;
    if (ns->applied < ns->fault.committed.index) {
        return 0;
    }
    store->changes_from =
        ns->applied > store->changes_from ? ns->applied : store->changes_from;
    if (ns == store->system) {
        return dbr_namespaces_resume(store, &a->job->detail);
    }
    dbr_fault_end(store, ns);
    return 0;
}

static int show(struct dbr_apply *a, struct dbr_namespace *ns)
{
    struct dbr_namespace_incoming *in = &ns->incoming;
    bool has_new_schema =
        ns != a->store->system && dbr_incoming_changes_schema(dbr_pages_of(ns->db));
    if (a->is_inline && (has_new_schema || dbr_incoming_is_slow(dbr_pages_of(ns->db)) ||
                         dbr_namespace_is_staged(ns))) {
        return DBR_APPLY_LATER;
    }
    if (needs_image(ns) && ns->applied != 0 && !in->is_kept) {
        in->is_kept = true;
        dbr_keep_different(a->store, ns, in->gives_up);
    }
    hide_before_image(a, ns);
    dbr_incoming_note(dbr_pages_of(ns->db), &ns->ranges, ns->applied, in->number);
    bool is_commit_record = dbr_proposals_commit_record_index(dbr_pages_of(ns->db)) != 0;
    dbr_stage_list_before_commit(a->store, ns);
    int rc = dbr_incoming_show(dbr_pages_of(ns->db));
    if (rc != SQLITE_OK) {
        return dbr_apply_storage_error(a, ns, rc);
    }
    if (is_commit_record) {
        dbr_stage_list_after_commit(a->store, ns);
    }
    ns->applied = ns->reached = in->number;
    dbr_fault_note_state(ns, true);
    if (is_commit_record) {
        dbr_sums_save_stamped(a->store, ns);
    }
    ns->is_stale = ns->is_paged = true;
    ns->is_replaced = ns->is_replaced || in->has_image;
    ns->generation += in->has_image;
    if (dbr_namespace_limit(a->store, ns) != 0) {
        (void)dbr_pages_used(dbr_pages_of(ns->db), &ns->size); /* or with the next one */
    }
    ns->db->kv.due_ms = in->due_ms;
    ns->clock_ms = ns->db->kv.newest_ms = in->clock_ms;
    dbr_changes_join(&a->job->changes, &in->changes);
    if (ns == a->store->system) {
        a->job->system_changed = true;
        a->store->registry_stale = true;
        if (in->has_image) {
            dbr_store_forget_journal(a->store);
        }
    }
    dbr_replicate_forget(ns);
    if (has_new_schema) {
        read_schema(a->store, ns);
    }
    return needs_image(ns) ? end_fault(a, ns) : 0;
}

static int lack_memory(struct dbr_apply *a, uint64_t index)
{
    return dbr_detail_set(&a->job->detail, DEBROS_ENOMEM,
                          "keys of entry %llu: out of memory", (unsigned long long)index);
}

/* Keys that cannot be read are news for nobody; the pages have them. */
static int read_keys(struct dbr_apply *a, struct dbr_namespace *ns, uint64_t index)
{
    struct dbr_namespace_incoming *in = &ns->incoming;
    struct dbr_changes changes = {0};
    int err = dbr_changes_decode(&changes, ns->name, index,
                                 dbr_bytes(in->keys.data, in->keys.len));
    int rc =
        err == 0 ? dbr_incoming_fill_values(dbr_pages_of(ns->db), &changes) : SQLITE_OK;
    if (rc != SQLITE_OK) {
        err = rc == SQLITE_MISMATCH ? DEBROS_EPROTO : dbr_apply_storage_error(a, ns, rc);
    } else if (err == DEBROS_ENOMEM) {
        (void)lack_memory(a, index);
    }
    if (err == 0) {
        dbr_changes_join(&in->changes, &changes);
        return 0;
    }
    dbr_changes_cut(&changes, NULL);
    if (err == DEBROS_EPROTO) {
        dbr_log(a->store->config.logger, DEBROS_LOG_ERROR, "store",
                "entry %llu: the changed keys cannot be read, so watches list again",
                (unsigned long long)index);
        a->store->changes_from =
            index > a->store->changes_from ? index : a->store->changes_from;
        return 0;
    }
    return err;
}

static int take_keys(struct dbr_apply *a, struct dbr_namespace *ns,
                     const struct dbr_sql_pages *part)
{
    struct dbr_namespace_incoming *in = &ns->incoming;
    size_t had = part->is_first ? 0 : in->keys.len;
    in->keys.len = had;
    dbr_buf_add(&in->keys, part->keys.data, part->keys.len);
    int err = in->keys.failed ? lack_memory(a, part->number)
              : part->is_last ? read_keys(a, ns, part->number)
                              : 0;
    if (err != 0) { /* the part comes again */
        in->keys.len = had;
        in->keys.failed = false;
        return err;
    }
    in->gives_up = in->gives_up || gives_up(ns, part);
    if (part->is_last) {
        dbr_buf_finish(&in->keys);
        in->number = part->number;
        in->sum = part->sum_after;
        in->has_image = in->has_image || part->is_image;
        in->due_ms = part->due_ms;
        in->clock_ms = part->clock_ms;
    }
    return 0;
}

/* ENOTFOUND: the database differs. */
static int take_pages(struct dbr_apply *a, struct dbr_namespace *ns, uint64_t index,
                      const struct dbr_sql_pages *part)
{
    struct dbr_namespace_incoming *in = &ns->incoming;
    if (index > in->counted) {
        in->counted = index;
        in->n_pages += dbr_incoming_count(part);
    }
    if (!part->is_last && dbr_deferred_keeps(a->store, ns, part)) {
        return 0;
    }
    int err = in->is_deferred ? dbr_deferred_load(a, ns, index, part) : 0;
    int rc = err == 0 ? dbr_incoming_add(dbr_pages_of(ns->db), index, part) : SQLITE_OK;
    return rc == SQLITE_OK ? err : dbr_apply_pages_error(a, ns, rc);
}

/* Whether the database can take the part. If it differs, it needs all pages.
 *
 * After a start, a database that differs gets the entries again that it has left out.
 * They must not end the image that is staged on top of them. */
static bool can_take(struct dbr_store *store, struct dbr_namespace *ns, uint64_t index,
                     const struct dbr_sql_pages *part)
{
    const struct dbr_staged *staged =
        dbr_namespace_is_staged(ns) ? dbr_stages_prepared(store, ns) : NULL;
    bool has_image = staged != NULL && staged->is_image && staged->id.term != 0;
    if (has_image && part->number <= staged->base) {
        if (!ns->differs) {
            dbr_replicate_differs(store, ns, index);
        }
        return false;
    }
    if (ns->fault.is_closed || (ns->differs && atomic_load(&ns->checks.is_lost))) {
        return false;
    }
    return !needs_image(ns) || part->is_image ||
           (has_image && dbr_stage_id_equal(staged->id, part->staged));
}

static int look_for_fork(struct dbr_apply *a, struct dbr_namespace *ns,
                         const struct dbr_sql_pages *part)
{
    struct dbr_store *store = a->store;
    if (ns->differs || is_partial(ns) || !dbr_fork_begins(store, ns, part)) {
        return 0;
    }
    int err = a->is_inline ? DBR_APPLY_LATER : ns->incoming.taken != 0 ? show(a, ns) : 0;
    return err == 0 && dbr_fork_begins(store, ns, part)
               ? dbr_fork_keep(store, ns, part->number, &a->job->detail)
               : err;
}

/* A job that was short of something comes again: what was taken stays taken. */
static int try_part(struct dbr_apply *a, struct dbr_namespace *ns, uint64_t index,
                    const struct dbr_sql_pages *part)
{
    if (part->number <= ns->applied || index <= ns->incoming.taken) {
        return 0;
    }
    if (needs_image(ns) && ns->incoming.taken != 0 && !is_partial(ns)) {
        int err = show(a, ns); /* it has got all pages */
        if (err != 0) {
            return err;
        }
    }
    if (!can_take(a->store, ns, index, part)) {
        return 0;
    }
    int forked = look_for_fork(a, ns, part);
    if (forked != 0 || ns->fault.is_closed) {
        return forked;
    }
    struct dbr_pages *pages = dbr_pages_of(ns->db); /* show() may renew the connection */
    dbr_tx_drop(ns);
    /* What is whole must not go with a large change that stays without its end. And what
     * is large must not grow, because the disk may have no room for more. */
    if (part->is_first && dbr_incoming_is_there(pages) && !is_partial(ns) &&
        (!part->is_last || part->staged.number != 0 || dbr_incoming_is_large(pages))) {
        int err = show(a, ns);
        if (err != 0) {
            return err;
        }
    }
    int err = take_pages(a, ns, index, part);
    if (err == DEBROS_ENOTFOUND) {
        if (part->staged.number != 0 && ns->lost != DBR_LOST_NOTHING) {
            lack_pages(a->store, ns, index);
        } else {
            dbr_replicate_differs(a->store, ns, index);
        }
        /* No stage that is here can have a later commit record. */
        if (part->staged.number != 0) {
            dbr_stage_list_drop(a->store, ns);
        }
        return 0;
    }
    err = err == 0 ? take_keys(a, ns, part) : err;
    ns->incoming.taken = err == 0 ? index : ns->incoming.taken;
    return err;
}

/* An image may erase a namespace, after an entry of _system in the same job. */
static int show_system_before(struct dbr_apply *a, const struct dbr_namespace *ns)
{
    struct dbr_namespace *system = a->store->system;
    bool is_whole = ns != system && system->incoming.taken != 0 && !is_partial(system);
    int err = is_whole ? survive(a->store, system, show(a, system)) : 0;
    return err == 0 ? dbr_apply_sync_system(a, ns) : err;
}

/* The files of a closed database may still be repaired. An old image is no reason to give
 * them up: the log may lack the pages of later changes. */
static int take_part(struct dbr_apply *a, struct dbr_namespace *ns, uint64_t index,
                     const struct dbr_sql_pages *part)
{
    struct dbr_store *store = a->store;
    bool replaces = ns->fault.is_closed && part->is_image && part->is_first &&
                    index > store->logged_at_open;
    int err = ns->fault.forked_at != 0
                  ? dbr_fork_keep(store, ns, ns->fault.forked_at, &a->job->detail)
                  : 0;
    if (err == 0 && replaces) {
        err = dbr_keep_and_empty(store, ns, gives_up(ns, part), &a->job->detail);
    }
    err = err == 0 ? survive(store, ns, try_part(a, ns, index, part)) : err;
    if (err == 0 && needs_image(ns) && part->is_last) {
        dbr_fault_miss(ns, (struct dbr_committed){part->number, true, part->sum_after});
        const struct dbr_staged *staged =
            dbr_namespace_is_staged(ns) ? dbr_stages_prepared(store, ns) : NULL;
        if (ns->incoming.taken == 0 && staged != NULL &&
            dbr_stage_id_equal(staged->id, part->staged)) {
            dbr_stage_list_drop(store, ns);
        }
    }
    return err;
}

int dbr_replicate_again(struct dbr_apply *a, struct dbr_namespace *ns, uint64_t index,
                        const struct dbr_sql_pages *part)
{
    if (part->is_first && is_partial(ns)) {
        dbr_replicate_forget(ns);
    }
    return take_part(a, ns, index, part);
}

/* ---- Entries ---------------------------------------------------------------------- */

/* Its leader was lost before the last part was in the log. */
static void drop_partial(struct dbr_store *store)
{
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        if (ns->incoming.taken != 0 && is_partial(ns)) {
            dbr_replicate_forget(ns);
        }
    }
    store->partial = 0;
}

/* *out stays idle only if it has the part already. */
static int find(struct dbr_apply *a, const struct dbr_sql_pages *part,
                struct dbr_namespace **out)
{
    struct dbr_store *store = a->store;
    struct dbr_namespace *ns = *out = dbr_namespace_find(store, part->ns);
    int err = 0;
    if (ns != NULL && ns->is_idle && part->number <= ns->applied) {
        return 0;
    }
    if ((ns == NULL || ns->is_idle) && a->is_inline) {
        return DBR_APPLY_LATER;
    }
    /* What has gathered keeps its databases open. */
    if ((ns == NULL || ns->is_idle) && !dbr_idle_make_room(store)) {
        err = dbr_replicate_show(a);
    }
    if (err == 0 && ns == NULL) {
        err = dbr_namespace_open(store, part->ns, 0, out, &a->job->detail);
    }
    return err == 0 ? dbr_idle_use(store, *out, &a->job->detail) : err;
}

int dbr_replicate_entry(struct dbr_apply *a, const struct dbr_apply_entry *entry,
                        const struct dbr_sql_entry *decoded)
{
    DBR_FAILPOINT("store.replicate.entry");
    dbr_assert(atomic_load(&a->store->is_applying) && a->proposes == 0);
    struct dbr_store *store = a->store;
    uint64_t number = decoded->n_pages == 0 ? entry->index : decoded->pages[0].number;
    if (entry->index < store->overtaken_at) {
        return 0; /* the job comes again, and the first parts are forgotten */
    }
    if (decoded->has_more && number < entry->index && store->partial != number) {
        return 0; /* its leader has cut this change; else its last part tells the gap */
    }
    if (store->partial != 0 && store->partial != number) {
        if (number > store->partial) {
            store->overtaken_at = entry->index;
        }
        drop_partial(store);
    }
    for (size_t i = 0; i < decoded->n_pages; i++) {
        const struct dbr_sql_pages *part = &decoded->pages[i];
        struct dbr_namespace *ns = NULL;
        int err = dbr_namespace_name_ok(part->ns)
                      ? find(a, part, &ns)
                      : dbr_detail_set(&a->job->detail, DEBROS_EPROTO,
                                       "entry %llu names no namespace",
                                       (unsigned long long)entry->index);
        if (err == 0 && ns->is_idle) {
            continue;
        }
        if (err == 0 && a->is_inline && ns == store->system) {
            return DBR_APPLY_LATER; /* the registry has to be read */
        }
        if (err == 0 && a->is_inline &&
            (!dbr_namespace_has_sum(ns) || ns->differs || dbr_namespace_is_staged(ns))) {
            return DBR_APPLY_LATER;
        }
        if (err == 0 && part->is_image && part->is_first && ns->is_paged) {
            err = show_system_before(a, ns); /* which may close others */
            err = err == 0 ? dbr_idle_use(store, ns, &a->job->detail) : err;
        }
        if (err == 0) {
            err = take_part(a, ns, entry->index, part);
        }
        if (err != 0) {
            return err;
        }
    }
    store->partial = decoded->has_more ? number : 0;
    return 0;
}

int dbr_replicate_show(struct dbr_apply *a)
{
    for (struct dbr_namespace *ns = a->store->open; ns != NULL; ns = ns->next_open) {
        bool is_whole = ns->incoming.taken != 0 && !is_partial(ns);
        int err = is_whole ? survive(a->store, ns, show(a, ns)) : 0;
        if (err != 0) {
            return err;
        }
    }
    return 0;
}

int dbr_replicate_settle(struct dbr_apply *a)
{
    if (a->store->partial != 0) {
        drop_partial(a->store);
    }
    return dbr_replicate_show(a);
}

int dbr_replicate_check(const struct dbr_store *store, struct dbr_apply_job *job)
{
    const struct dbr_namespace *ns = store->open;
    while (ns != NULL && !ns->differs) {
        ns = ns->next_open;
    }
    return ns == NULL
               ? 0
               : dbr_detail_set(&job->detail, DEBROS_EBUSY,
                                "%s: it needs a member with a good copy", ns->fault.why);
}

#include "store/write/proposed.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "pages/stage.h"
#include "store/checkpoint/sums.h"
#include "store/write/encode.h"

/* ---- What was run ----------------------------------------------------------------- */

static void destroy(struct dbr_proposed *p)
{
    dbr_apply_outcomes_destroy(p->outcomes);
    dbr_changes_cut(&p->changes, NULL);
    dbr_free(p);
}

void dbr_proposed_undo(struct dbr_store *store, uint64_t from)
{
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        if (ns->proposed_at < from) {
            continue;
        }
        ns->proposed_at = from - 1;
        ns->image_at = ns->image_at < from ? ns->image_at : 0;
        ns->erased_at = ns->erased_at < from ? ns->erased_at : 0;
        if (dbr_proposals_drop(dbr_pages_of(ns->db), from)) {
            dbr_namespace_note_undone(ns);
            if (ns == store->system) {
                store->registry_stale = true;
                dbr_store_forget_journal(store);
            }
        }
    }
}

void dbr_proposed_drop(struct dbr_store *store, uint64_t from)
{
    DBR_FAILPOINT("store.propose.drop");
    struct dbr_proposed **at = &store->proposed;
    while (*at != NULL && (*at)->index < from) {
        at = &(*at)->next;
    }
    if (*at != NULL) {
        dbr_proposed_undo(store, (*at)->index);
        dbr_encode_drop(store);
    }
    while (*at != NULL) {
        struct dbr_proposed *p = *at;
        *at = p->next;
        destroy(p);
    }
}

struct dbr_proposed *dbr_proposed_add(struct dbr_apply *a)
{
    dbr_assert(a->job->type == DBR_APPLY_EXECUTE);
    struct dbr_proposed *p = dbr_calloc(1, sizeof(*p));
    struct dbr_proposed **end = &a->store->proposed;
    if (p == NULL) {
        return NULL;
    }
    while (*end != NULL) {
        dbr_assert((*end)->index < a->proposes);
        end = &(*end)->next;
    }
    *end = p;
    p->index = a->proposes;
    p->term = a->job->write.term;
    p->clock_ms = a->job->write.batch.entry.clock_ms;
    p->system_ran = a->system_ran;
    p->lost_changes = a->lost_changes;
    p->outcomes = a->job->outcomes;
    a->job->outcomes = NULL;
    dbr_changes_join(&p->changes, &a->job->changes);
    return p;
}

uint64_t dbr_proposed_last(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    uint64_t last = 0;
    for (const struct dbr_proposed *p = store->proposed; p != NULL; p = p->next) {
        if (dbr_proposals_find(dbr_pages_of(ns->db), p->index) != NULL) {
            last = p->index + p->n_parts - 1;
        }
    }
    return last;
}

/* ---- Committed -------------------------------------------------------------------- */

static int show(struct dbr_apply *a, const struct dbr_proposed *p)
{
    for (struct dbr_namespace *ns = a->store->open; ns != NULL; ns = ns->next_open) {
        struct dbr_pages *pages =
            ns->proposed_at < p->index ? NULL : dbr_pages_of(ns->db);
        const struct dbr_proposal *proposal =
            pages == NULL ? NULL : dbr_proposals_find(pages, p->index);
        if (proposal == NULL) {
            continue; /* or an attempt before got so far */
        }
        if (a->is_inline &&
            (dbr_page_set_is_large(&proposal->pages) || dbr_namespace_is_staged(ns) ||
             dbr_pages_must_write_dirty(pages, &proposal->pages, proposal->n_pages))) {
            return DBR_APPLY_LATER;
        }
        bool is_image = proposal->is_image;
        int err = is_image ? dbr_apply_sync_system(a, ns) : 0;
        if (err != 0) {
            return err;
        }
        dbr_ranges_begin(&ns->ranges, ns->applied, p->index, proposal->n_pages);
        dbr_ranges_note_set(&ns->ranges, &proposal->pages);
        if (dbr_proposals_commit_record_index(pages) != 0) {
            dbr_ranges_note_stage(&ns->ranges, dbr_stage_of(pages));
        }
        bool is_commit_record = dbr_proposals_commit_record_index(pages) != 0;
        uint64_t clock_ms = proposal->clock_ms;
        dbr_stage_list_before_commit(a->store, ns);
        int rc = dbr_proposals_commit(pages, p->index);
        if (rc != SQLITE_OK) {
            return dbr_apply_storage_error(a, ns, rc);
        }
        if (is_commit_record) {
            dbr_stage_list_after_commit(a->store, ns);
        }
        ns->applied = ns->reached = p->index;
        ns->clock_ms = clock_ms;
        dbr_fault_note_state(ns, true);
        if (is_commit_record) {
            dbr_sums_save_stamped(a->store, ns);
        }
        ns->is_replaced = ns->is_replaced || is_image;
        ns->generation += is_image;
        if (ns->fault.is_erased) {
            dbr_fault_end(a->store, ns);
        }
    }
    return 0;
}

static void hand_out(struct dbr_apply *a, struct dbr_proposed *p, bool is_wanted)
{
    struct dbr_apply_outcome **end = &a->job->outcomes;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    if (is_wanted) {
        *end = p->outcomes;
        p->outcomes = NULL;
    }
    dbr_changes_join(&a->job->changes, &p->changes);
    if (p->lost_changes && p->index > a->store->changes_from) {
        a->store->changes_from = p->index;
    }
    a->job->system_changed = a->job->system_changed || p->system_ran;
}

int dbr_proposed_commit(struct dbr_apply *a, const struct dbr_apply_entry *entry,
                        bool *done)
{
    DBR_FAILPOINT("store.propose.commit");
    struct dbr_store *store = a->store;
    struct dbr_proposed *p = store->proposed;
    *done = false;
    if (p == NULL) {
        return 0;
    }
    /* An attempt before got so far, or it is the rest of a change that was cut. But a
     * later leader can have replaced the barriers before the proposal. */
    if (entry->index < p->index && entry->term <= p->term) {
        *done = true;
        return 0;
    }
    if (entry->term != p->term || entry->index - p->index >= p->n_parts) {
        dbr_proposed_drop(store, 1);
        return 0;
    }
    *done = true;
    dbr_store_note_clock(store, entry->index, p->clock_ms);
    if (!p->is_whole || entry->index - p->index + 1 < p->n_parts) {
        store->partial = p->index;
        return 0;
    }
    if (a->is_inline && p->system_ran) {
        return DBR_APPLY_LATER;
    }
    int err = show(a, p);
    if (err == 0) {
        store->partial = 0;
        store->proposed = p->next;
        hand_out(a, p, entry->wanted);
        destroy(p);
    }
    return err;
}

#include "store/repair/fork.h"

#include "pages/pages.h"
#include "store/internal.h"

/* A snapshot leaves out an erased database, so a leader may rightly have another one. */
static bool has_right_copy(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    uint32_t n_pages = 0;
    return !ns->differs && !store->system->differs && dbr_fault_committed(ns).has_sum &&
           (dbr_pages_count(dbr_pages_of(ns->db), DBR_PAGES_COMMITTED, &n_pages) !=
                SQLITE_OK ||
            n_pages > DBR_STORE_BLANK_PAGES);
}

bool dbr_fork_begins(const struct dbr_store *store, const struct dbr_namespace *ns,
                     const struct dbr_sql_pages *part)
{
    uint64_t base = part->is_image ? part->sum_replaced : part->sum_before;
    bool has_gathered = ns->incoming.number != 0;
    bool is_other =
        part->staged.number != 0
            ? dbr_stage_id_equal(part->staged, ns->forked_stage)
            : base != 0 && base != (has_gathered ? ns->incoming.sum : ns->logged.sum);
    return part->is_first && is_other && (has_gathered || has_right_copy(store, ns));
}

bool dbr_fork_note_stage(const struct dbr_store *store, struct dbr_namespace *ns,
                         const struct dbr_staged *staged)
{
    bool forks = ns->applied != staged->base && has_right_copy(store, ns);
    ns->forked_stage = forks ? staged->id : ns->forked_stage;
    return forks;
}

#include "store/write/hold.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "db/dedup/dedup.h"
#include "pages/leader_file.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "vfs/wal_dirty.h"

bool dbr_hold_is_possible(const struct dbr_namespace *ns)
{
    return ns->hold == NULL && !ns->differs && ns->incoming.taken == 0 &&
           !dbr_proposals_exist(dbr_pages_of(ns->db));
}

struct dbr_hold *dbr_hold_create(struct dbr_namespace *ns, uint64_t lane)
{
    struct dbr_pages *pages = dbr_pages_of(ns->db);
    struct dbr_hold *hold = dbr_calloc(1, sizeof(*hold));
    if (hold == NULL ||
        dbr_pages_get(pages, DBR_PAGES_COMMITTED, 1, hold->first_page) != SQLITE_OK) {
        dbr_free(hold);
        return NULL;
    }
    hold->lane = lane;
    hold->lender = ns;
    hold->missing_bytes =
        dbr_pages_missing_bytes(pages) + dbr_wal_owed_bytes(&pages->wal);
    hold->has_sum = dbr_page_sum_get(pages, &hold->sum);
    return hold;
}

void dbr_hold_lend(struct dbr_store *store, struct dbr_hold *hold)
{
    struct dbr_namespace *lender = hold->lender;
    struct dbr_namespace *ns = &hold->ns;
    memcpy(ns->name, lender->name, sizeof(ns->name));
    ns->is_partition = lender->is_partition;
    ns->db = lender->db;
    ns->size = lender->size;
    ns->max_size = lender->max_size;
    ns->partitions = lender->partitions;
    ns->reserve_from = lender->reserve_from;
    ns->is_stale = lender->is_stale;
    ns->db->ends = &hold->ends;
    hold->needs_image = lender->image_at == DBR_PROPOSAL_UNNUMBERED;
    hold->store = store;
    dbr_leader_file_stage_above(dbr_pages_of(ns->db),
                                hold->may_stage ? store->config.stage_pages : 0);
    lender->db = NULL;
    lender->hold = hold;
    lender->begun = lender->in_entry = false;
    lender->proposed_at = lender->image_at = 0; /* so no entry looks for its pages here */
    dbr_mutex_lock(&store->lock);
    hold->next = store->holds;
    store->holds = hold;
    dbr_mutex_unlock(&store->lock);
}

static struct dbr_hold **find(struct dbr_store *store, uint64_t lane)
{
    struct dbr_hold **at = &store->holds;
    while (*at != NULL && (*at)->lane != lane) {
        at = &(*at)->next;
    }
    return at;
}

struct dbr_hold *dbr_hold_take_back(struct dbr_store *store, uint64_t lane)
{
    dbr_mutex_lock(&store->lock);
    struct dbr_hold **at = find(store, lane); /* only this thread changes the list */
    struct dbr_hold *hold = *at;
    if (hold != NULL) {
        *at = hold->next;
        atomic_store(&hold->ends, true);
    }
    while (hold != NULL && hold->is_running) {
        dbr_cond_wait(&store->changed, &store->lock);
    }
    dbr_mutex_unlock(&store->lock);
    if (hold != NULL) {
        struct dbr_namespace *lender = hold->lender;
        dbr_assert(lender->hold == hold && lender->db == NULL);
        lender->hold = NULL;
        lender->db = hold->ns.db;
        lender->db->ends = NULL;
        dbr_leader_file_stage_above(dbr_pages_of(lender->db), 0);
        lender->db->deadline.canceled = NULL; /* its request may be freed already */
        lender->is_stale = lender->is_stale || hold->ns.is_stale;
    }
    return hold;
}

void dbr_hold_destroy(struct dbr_hold *hold)
{
    if (hold == NULL) {
        return;
    }
    struct dbr_namespace *ns = hold->lender;
    struct dbr_db *db = ns->db;
    if (db->trial == 0 && sqlite3_get_autocommit(db->sql) == 0) {
        (void)dbr_leader_file_skip_journal(db->sql);
        (void)dbr_builtin_run(db, DBR_BUILTIN_ROLLBACK);
        dbr_dedup_drop(db);
        ns->is_stale = true;
    }
    if (dbr_proposals_drop(dbr_pages_of(db), DBR_PROPOSAL_UNNUMBERED)) {
        dbr_namespace_note_undone(ns);
    }
    if (hold->is_staged) {
        dbr_stage_list_drop(hold->store, ns);
    }
    dbr_sql_reply_destroy(hold->reply);
    dbr_changes_cut(&hold->deletions, NULL);
    dbr_buf_finish(&hold->result.pairs);
    dbr_free(hold);
}

void dbr_hold_end(struct dbr_store *store, const struct dbr_namespace *ns)
{
    if (ns != NULL && ns->hold != NULL) {
        dbr_hold_destroy(dbr_hold_take_back(store, ns->hold->lane));
    }
}

void dbr_holds_end(struct dbr_store *store)
{
    /* So they all stop at the same time. */
    for (struct dbr_hold *hold = store->holds; hold != NULL; hold = hold->next) {
        atomic_store(&hold->ends, true);
    }
    while (store->holds != NULL) {
        dbr_hold_end(store, store->holds->lender);
    }
}

struct dbr_hold *dbr_hold_enter(struct dbr_store *store, uint64_t lane)
{
    dbr_mutex_lock(&store->lock);
    struct dbr_hold *hold = *find(store, lane);
    if (hold != NULL) {
        dbr_assert(!hold->is_running);
        hold->is_running = true;
    }
    dbr_mutex_unlock(&store->lock);
    return hold;
}

void dbr_hold_leave(struct dbr_store *store, struct dbr_hold *hold)
{
    dbr_mutex_lock(&store->lock);
    hold->is_running = false;
    dbr_cond_broadcast(&store->changed);
    dbr_mutex_unlock(&store->lock);
}

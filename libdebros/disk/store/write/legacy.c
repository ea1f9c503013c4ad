#include "store/write/legacy.h"

#include "base/check.h"
#include "base/detail.h"
#include "store/write/attempt.h"
#include "store/write/refill.h"
#include "store/write/replicate.h"
#include "store/write/transaction.h"
#include "store/write/vacuum.h"
#include "vfs/old_sqlite.h"

/* Each member runs it at the same entry, because rows without a key may get other
 * numbers. The file shrinks with the checkpoint. */
static int vacuum(struct dbr_apply *a, const struct dbr_apply_item *item,
                  struct dbr_namespace *ns)
{
    int err = dbr_vacuum_run(a, item, ns);
    if (err != 0) {
        return err;
    }
    err = dbr_apply_checkpoint_one(a->store, ns, &a->job->detail);
    err = err != 0 && err != DEBROS_ENOSPC ? err : dbr_apply_begin(a, ns);
    return err != 0 ? err : dbr_attempt_run(a, item, ns, DBR_ATTEMPT_DONE);
}

/* Statements need their database, and _system to find it. */
static bool leaves_out(struct dbr_store *store, const struct dbr_apply_item *item)
{
    struct dbr_namespace *ns = dbr_namespace_find(store, item->transaction->ns);
    if (!store->system->differs && (ns == NULL || !ns->differs)) {
        return false;
    }
    if (ns != NULL && item->index > ns->applied) {
        if (!ns->differs) {
            dbr_replicate_differs(store, ns, item->index);
        }
        dbr_fault_miss(ns, (struct dbr_committed){.index = item->index});
    }
    return true;
}

/* After the begin of its transaction, which has tried to load it. */
static int check_sqlite(struct dbr_apply *a, const struct dbr_apply_item *item,
                        const struct dbr_namespace *ns)
{
    const char *why = dbr_old_sqlite_error();
    if (why == NULL || !a->store->config.loads_old_sqlite || !a->store->is_in_old_entry ||
        ns == a->store->system) {
        return 0;
    }
    return dbr_detail_set(&a->job->detail, DEBROS_ESTATE,
                          "nothing is lost, but entry %llu has statements of version 0.4 "
                          "or older, which need the system's SQLite: %s",
                          (unsigned long long)item->index, why);
}

static int run(struct dbr_apply *a, const struct dbr_apply_item *item)
{
    struct dbr_namespace *ns = NULL;
    bool is_answered = false;
    int err = dbr_apply_use(a, dbr_namespace_find(a->store, item->transaction->ns));
    if (err != 0 || leaves_out(a->store, item)) {
        return err;
    }
    err = dbr_namespace_for(a->store, item->transaction->ns, item->index, &ns,
                            &a->job->detail);
    err = err == 0 ? dbr_apply_use(a, ns) : err; /* new namespaces may have closed it */
    if (err == 0 && leaves_out(a->store, item)) {
        return 0;
    }
    if (err == 0) {
        err = dbr_apply_skip_item(a, item, ns, &is_answered);
    }
    if (err == 0 && !is_answered) {
        err = dbr_apply_begin_item(a, item, ns, &is_answered);
    }
    if (err == 0 && !is_answered) {
        err = check_sqlite(a, item, ns);
        err = err == 0 ? dbr_refill_admit(a, item, ns) : err;
    }
    if (err != 0 || is_answered) {
        return err;
    }
    if (dbr_vacuum_is(item, ns)) {
        return vacuum(a, item, ns);
    }
    err = dbr_attempt_use_dates(a, item, ns);
    return err != 0 ? err : dbr_attempt_run(a, item, ns, DBR_ATTEMPT_STATEMENTS);
}

/* From now on, the other replicas may hold the same rows on other pages. */
static int begun(struct dbr_apply *a, struct dbr_namespace *ns)
{
    bool was_paged = false;
    int rc = dbr_dedup_set_paged(ns->db, false, &was_paged);
    if (rc == SQLITE_OK) {
        ns->is_paged = false;
        ns->image_at = was_paged ? 0 : ns->image_at;
    }
    (void)a;
    return rc;
}

static void committed(struct dbr_apply *a, struct dbr_namespace *ns)
{
    ns->applied = ns->reached;
    ns->clock_ms = ns->db->kv.newest_ms;
    if (ns->db->lost_changes && ns->reached > a->store->changes_from) {
        a->store->changes_from = ns->reached;
    }
}

int dbr_legacy_replay(struct dbr_apply *a, const struct dbr_apply_entry *entry,
                      const struct dbr_sql_entry *decoded)
{
    static const struct dbr_apply_mode replay = {
        .run = run, .begun = begun, .committed = committed};
    dbr_assert(a->proposes == 0 && decoded->n_transactions > 0);
    int err = dbr_replicate_settle(a);
    a->mode = &replay;
    if (err == 0) {
        a->store->is_in_old_entry = !dbr_level_replicates_pages(decoded->feature_level);
        err = dbr_apply_transactions(a, decoded, entry->index, entry->wanted);
        a->store->is_in_old_entry = false;
    }
    return err;
}

#include "store/write/long_write.h"

#include <string.h>

#include "base/check.h"
#include "base/detail.h"
#include "base/failpoint.h"
#include "db/changes.h"
#include "pages/leader_file.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "store/backup/restore.h"
#include "store/disk.h"
#include "store/staging/stages.h"
#include "store/write/attempt.h"
#include "store/write/refill.h"
#include "store/write/transaction.h"
#include "store/write/tx_trial.h"
#include "store/write/vacuum.h"

#define PREPARE_STEP 256u /* pages between two looks whether it must stop */

static struct dbr_apply_item item_of(const struct dbr_apply *a)
{
    const struct dbr_apply_batch *batch = &a->job->write.batch;
    dbr_assert(batch->entry.n_transactions == 1 && a->job->write.n_requests == 1);
    return (struct dbr_apply_item){.index = batch->index,
                                   .feature_level = batch->entry.feature_level,
                                   .seed = batch->entry.seed,
                                   .clock_ms = batch->entry.clock_ms,
                                   .time_ms = batch->entry.time_ms,
                                   .transaction = batch->entry.transactions,
                                   .request = a->job->write.requests};
}

/* ---- HOLD -------------------------------------------------------------------------- */

static int begin_write(struct dbr_apply *a, const struct dbr_apply_item *item,
                       struct dbr_hold *hold)
{
    struct dbr_namespace *ns = hold->lender;
    bool is_known = false;
    ns->reached = ns->applied;
    hold->commits_trial =
        dbr_tx_can_commit(ns, item) && dbr_apply_is_new_item(a, item, ns);
    if (hold->commits_trial) {
        return dbr_apply_adopt_trial(a, ns);
    }
    int err = dbr_apply_begin_item(a, item, ns, &is_known);
    if (err != 0 || is_known || dbr_db_is_unreadable(ns->db) ||
        (!item->request->refills && dbr_refill_admit(a, item, ns) != 0)) {
        return DEBROS_EAGAIN;
    }
    /* These two need to be outside of a transaction. */
    return dbr_vacuum_is(item, ns) || dbr_store_restore_is(item)
               ? dbr_apply_commit(a)
               : dbr_attempt_use_dates(a, item, ns);
}

int dbr_long_write_hold(struct dbr_apply *a)
{
    const struct dbr_apply_item item = item_of(a);
    struct dbr_namespace *ns = NULL;
    int err = dbr_namespace_for(a->store, item.transaction->ns, item.index, &ns,
                                &a->job->detail);
    err = err == 0 ? dbr_apply_use(a, ns) : err;
    if (err != 0 || ns == NULL || ns == a->store->system || !dbr_hold_is_possible(ns)) {
        return DEBROS_EAGAIN;
    }
    bool may_stage =
        a->job->write.may_stage && dbr_level_stages_changes(item.feature_level);
    if (may_stage && dbr_stage_list_find(a->store, ns->name) != NULL) {
        dbr_stages_drop(a->store, ns);
    }
    err = may_stage ? dbr_stages_shorten_wal(a->store, ns, &a->job->detail) : 0;
    bool is_blank = false;
    if (err == 0 && ns->applied < ns->created &&
        dbr_namespace_is_blank(ns, DBR_PAGES_COMMITTED, &is_blank) != SQLITE_OK) {
        return DEBROS_EAGAIN;
    }
    struct dbr_hold *hold = err == 0 ? dbr_hold_create(ns, a->job->write.lane) : NULL;
    if (hold == NULL) {
        return err == DEBROS_EBUSY ? err : DEBROS_EAGAIN;
    }
    /* The blank files of the replicas have any index up to that of the creation. */
    hold->base = is_blank ? ns->created : ns->applied;
    hold->may_stage = may_stage;
    dbr_vfs_set_time(a->store->vfs, item.time_ms);
    err = a->job->write.is_trial ? dbr_tx_prepare(a, &item, ns, &hold->must_replay)
                                 : begin_write(a, &item, hold);
    if (err != 0) { /* the short lane meets the same error, and reports it */
        dbr_tx_drop(ns);
        dbr_apply_rollback(a);
        ns->proposed_at = 0;
        ns->is_stale = ns->is_stale || hold->commits_trial; /* it has its settings */
        dbr_hold_destroy(hold);
        return DEBROS_EAGAIN;
    }
    dbr_hold_lend(a->store, hold);
    return 0;
}

/* ---- On the writer thread ---------------------------------------------------------- */

/* It takes as long as the statement, so it is not left to the applier. */
static void roll_back(struct dbr_namespace *ns)
{
    dbr_apply_discard(ns);
    dbr_dedup_drop(ns->db);
    dbr_db_clear_cache(ns->db);
    dbr_changes_drop(ns->db);
    ns->db->kv.used_ms = 0;
    /* A stage that is not prepared. */
    if (dbr_proposals_commit_record_index(dbr_pages_of(ns->db)) != 0) {
        (void)dbr_proposals_drop(dbr_pages_of(ns->db), DBR_PROPOSAL_UNNUMBERED);
        ns->is_stale = true;
    }
}

static int commit(struct dbr_apply *a, struct dbr_hold *hold)
{
    struct dbr_db *db = hold->ns.db;
    int rc = dbr_kv_commit(db);
    rc = rc == SQLITE_OK ? dbr_builtin_run(db, DBR_BUILTIN_COMMIT) : rc;
    hold->lost_deletions = db->lost_changes;
    dbr_changes_take(db, &hold->deletions);
    return rc == SQLITE_OK ? 0 : dbr_apply_storage_error(a, &hold->ns, rc);
}

/* The leader's own pages stay where they are. */
static int stage_image(struct dbr_apply *a, struct dbr_hold *hold)
{
    struct dbr_pages *pages = dbr_pages_of(hold->ns.db);
    uint32_t n_pages = 0;
    int rc = dbr_pages_count(pages, DBR_PAGES_NEWEST, &n_pages);
    if (rc == SQLITE_OK && n_pages > a->store->config.stage_pages) {
        rc = dbr_leader_file_stage(pages);
    }
    return rc == SQLITE_OK ? 0 : dbr_apply_storage_error(a, &hold->ns, rc);
}

static int prepare(struct dbr_apply *a, const struct dbr_apply_item *item)
{
    DBR_FAILPOINT("store.long_write.seal");
    struct dbr_hold *hold = a->hold;
    struct dbr_pages *pages = dbr_pages_of(hold->ns.db);
    struct dbr_stage *stage = dbr_stage_of(pages);
    struct dbr_staged staged = {
        .id = a->job->write.staged.id, .base = hold->base, .is_image = hold->needs_image};
    dbr_assert(staged.id.term != 0 && staged.id.number != 0);
    memcpy(staged.ns, hold->ns.name, sizeof(staged.ns));
    (void)dbr_pages_count(pages, DBR_PAGES_NEWEST, &staged.n_pages); /* the stage's */
    int err = 0;
    while (err == 0 && dbr_stage_prepared(stage) == NULL) {
        err = atomic_load(&hold->ends) || dbr_apply_is_abandoned(item)
                  ? DEBROS_ECANCELED
                  : dbr_stage_prepare(stage, &staged, false, PREPARE_STEP);
    }
    err = err == 0 ? dbr_stage_list_add(a->store, stage, dbr_stage_prepared(stage)) : err;
    if (err != 0) {
        dbr_stage_drop(stage, pages);
        hold->ns.is_stale = true;
        return dbr_detail_set(&a->job->detail, err, "%s/%s/%s.db: staged pages: %s",
                              a->store->fs->root, DBR_DB_FOLDER, staged.ns,
                              debros_strerror(err));
    }
    hold->is_staged = a->job->write.is_staged = true;
    a->job->write.staged = *dbr_stage_prepared(stage);
    a->job->write.need = dbr_disk_need_of_stage(&a->job->write.staged);
    return 0;
}

/* The write is committed as a proposal. */
static int end_write(struct dbr_apply *a, const struct dbr_apply_item *item)
{
    struct dbr_hold *hold = a->hold;
    struct dbr_pages *pages = dbr_pages_of(hold->ns.db);
    int err = hold->may_stage && hold->needs_image && dbr_stage_of(pages) == NULL
                  ? stage_image(a, hold)
                  : 0;
    return err == 0 && dbr_proposals_commit_record_index(pages) != 0 ? prepare(a, item)
                                                                     : err;
}

static int run_write(struct dbr_apply *a, const struct dbr_apply_item *item)
{
    struct dbr_hold *hold = a->hold;
    struct dbr_namespace *ns = &hold->ns;
    enum dbr_attempt_kind kind = DBR_ATTEMPT_STATEMENTS;
    if (dbr_tx_step_of(item->transaction->statements) == DBR_TX_COMMIT) {
        kind = hold->commits_trial ? DBR_ATTEMPT_OPEN_TRIAL : DBR_ATTEMPT_TX_COMMIT;
    }
    if (dbr_command_is(item->transaction->statements, DBR_CMD_IMAGE)) {
        kind = DBR_ATTEMPT_DONE;
        hold->needs_image = true;
    }
    bool is_done = dbr_vacuum_is(item, ns);
    hold->reply = dbr_sql_reply_create();
    if (hold->reply == NULL) {
        return dbr_detail_set(&a->job->detail, DEBROS_ENOMEM, "apply: out of memory");
    }
    int err = is_done ? dbr_vacuum_rewrite(a, item, ns) : 0;
    if (dbr_store_restore_is(item)) {
        err = dbr_store_restore(a, item, ns, &is_done);
    } else if (item->request->refills) {
        err = dbr_refill_run(a, item, ns);
    }
    if (err == 0) {
        err = dbr_attempt_run_long(a, item, is_done ? DBR_ATTEMPT_DONE : kind);
    }
    if (err == 0 && hold->result.stays && !is_done) {
        err = commit(a, hold);
    }
    if (err == 0 && hold->result.stays) {
        err = end_write(a, item);
    }
    if (err != 0 || !hold->result.stays) {
        roll_back(ns);
    }
    /* The failure is not remembered: a client may send the request again. */
    return dbr_apply_is_abandoned(item) ? dbr_apply_abandon(a, ns) : err;
}

int dbr_long_write_run(struct dbr_apply *a)
{
    const struct dbr_apply_item item = item_of(a);
    struct dbr_vfs_thread vfs = {.is_proposing = true};
    struct dbr_hold *hold = dbr_hold_enter(a->store, a->job->write.lane);
    int err = 0;
    if (hold == NULL) {
        return DEBROS_EAGAIN;
    }
    a->hold = hold;
    a->job->write.is_staged = false;
    a->job->write.damaged[0] = '\0';
    vfs.is_awaited = &hold->ends;
    dbr_vfs_enter(&vfs);
    dbr_vfs_set_time(a->store->vfs, item.time_ms);
    if (a->job->write.is_trial) {
        err = dbr_tx_try_long(a, &item);
        err = atomic_load(&hold->ends) ? DEBROS_EAGAIN : err;
        a->job->write.needs_release =
            hold->ns.db->trial == 0 && (hold->ns.is_stale || hold->ns.db->is_outdated);
    } else {
        dbr_assert(!hold->has_run);
        hold->status = run_write(a, &item);
        hold->detail = a->job->detail;
    }
    dbr_checks_blame(&hold->lender->checks);
    hold->met = dbr_checks_met();
    if (err != 0 && dbr_checks_met() != NULL) {
        memcpy(a->job->write.damaged, hold->ns.name, sizeof(a->job->write.damaged));
        err = DEBROS_ECANCELED;
    }
    hold->has_run = true;
    dbr_vfs_leave();
    dbr_hold_leave(a->store, hold);
    return err;
}

/* ---- The commit record ------------------------------------------------------------- */

static int answer(struct dbr_apply *a, const struct dbr_apply_item *item,
                  struct dbr_namespace *ns)
{
    struct dbr_sql_reply *reply = NULL;
    int err = dbr_apply_add_outcome(a, item, ns, &reply);
    if (err != 0) {
        return err;
    }
    struct dbr_sql_reply empty = *reply;
    *reply = *a->hold->reply;
    *a->hold->reply = empty;
    reply->index = item->index;
    return dbr_apply_save(a, item, ns, reply);
}

static void tell_watches(struct dbr_apply *a, struct dbr_hold *hold, uint64_t index)
{
    for (struct dbr_change *c = hold->deletions.first; c != NULL; c = c->next) {
        dbr_assert(c->is_deletion);
        c->at = dbr_moment_deletion((struct dbr_moment){.index = index}, c->at.deletion);
    }
    dbr_changes_join(&a->job->changes, &hold->deletions);
    a->lost_changes = a->lost_changes || hold->lost_deletions;
}

int dbr_long_write_add_commit_record(struct dbr_apply *a,
                                     const struct dbr_apply_item *item,
                                     struct dbr_namespace *ns)
{
    DBR_FAILPOINT("store.long_write.stamp");
    const struct dbr_hold *hold = a->hold;
    const struct dbr_hold_result *result = &hold->result;
    dbr_assert(hold->lender == ns && hold->has_run && !ns->begun);
    ns->proposed_at = a->proposes;
    if (hold->status != 0) {
        ns->is_stale = true;
        a->job->detail = hold->detail;
        dbr_checks_set_met(hold->met);
        return hold->status;
    }
    dbr_proposals_number(dbr_pages_of(ns->db), a->proposes);
    ns->image_at = hold->needs_image && !hold->is_staged ? a->proposes : ns->image_at;
    tell_watches(a, a->hold, item->index);
    struct dbr_dedup_record record = {.index = item->index,
                                      .status = result->status,
                                      .failed = result->failed,
                                      .detail = dbr_bytes_str(result->detail)};
    if (result->status == 0) {
        record.results = dbr_bytes(result->pairs.data, result->pairs.len);
    }
    int err = dbr_apply_begin(a, ns);
    if (err == 0 && dbr_vacuum_is(item, ns)) {
        err = dbr_vacuum_tell_streams(a, item, ns);
    }
    err = err == 0 ? dbr_attempt_remember(a, item, ns, &record) : err;
    return err == 0 ? answer(a, item, ns) : err;
}

/* ---- Without a commit record ------------------------------------------------------- */

/* SQLite keeps its temporary files until the connection is closed. After an error, the
 * next write tries again. */
static void renew(struct dbr_store *store, struct dbr_namespace *ns)
{
    debros_detail unused;
    (void)dbr_namespace_renew(store, ns, &unused);
    (void)dbr_vfs_error(store->vfs, true);
}

void dbr_long_write_release(struct dbr_store *store, uint64_t lane)
{
    struct dbr_hold *hold = dbr_hold_take_back(store, lane);
    struct dbr_namespace *ns = hold != NULL ? hold->lender : NULL;
    dbr_hold_destroy(hold);
    if (ns != NULL && ns->db->trial == 0) {
        renew(store, ns);
    }
}

void dbr_long_writes_give_room(struct dbr_store *store)
{
    while (store->holds != NULL) {
        struct dbr_namespace *ns = store->holds->lender;
        dbr_hold_end(store, ns);
        dbr_tx_drop(ns);
        ns->is_stale = true;
        renew(store, ns);
    }
}

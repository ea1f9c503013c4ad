/* The leader runs a batch of requests before the log has it. What it changes stays a
 * proposal (proposed.h), and the job gets the changed pages as entries (encode.h). */
#include "base/check.h"
#include "base/detail.h"
#include "base/failpoint.h"
#include "pages/proposals.h"
#include "store/write/attempt.h"
#include "store/write/budget.h"
#include "store/disk.h"
#include "store/write/encode.h"
#include "store/erase.h"
#include "store/write/long_write.h"
#include "store/write/refill.h"
#include "store/write/replicate.h"
#include "store/backup/restore.h"
#include "store/write/transaction.h"
#include "store/write/tx_trial.h"
#include "store/write/vacuum.h"
#include "pages/leader_file.h"
#include "pages/pages.h"

/* ---- One request ------------------------------------------------------------------- */

/* Whether the transaction is this command and nothing else. */
static bool is_command(const struct dbr_apply_item *item, enum dbr_command_type type)
{
    return item->transaction->n_statements == 1 &&
           dbr_command_is(item->transaction->statements, type);
}

/* Only IMAGE and ERASE find the database of a dropped namespace. */
static int find(struct dbr_apply *a, const struct dbr_apply_item *item,
                struct dbr_namespace **out)
{
    const char *name = item->transaction->ns;
    int err = dbr_namespace_for(a->store, name, item->index, out, &a->job->detail);
    if (err == 0 && *out == NULL && is_command(item, DBR_CMD_IMAGE)) {
        *out = dbr_namespace_find(a->store, name);
    }
    if (err == 0 && is_command(item, DBR_CMD_ERASE)) {
        err = dbr_erase_find(a, name, out);
    }
    /* The leader sends no write to a held namespace. */
    dbr_assert(err != 0 || *out == NULL || (*out)->hold == NULL);
    return err;
}

/* The leader has run it before, and has found no room for it. */
static int refuse(struct dbr_apply *a, const struct dbr_apply_item *item,
                  struct dbr_namespace *ns)
{
    struct dbr_sql_reply *reply = NULL;
    const char *why = item->request->refusal;
    const struct dbr_dedup_record request = {
        .index = item->index, .status = DEBROS_ENOSPC, .detail = dbr_bytes_str(why)};
    int err = item->wanted ? dbr_apply_add_outcome(a, item, ns, &reply) : 0;
    if (err != 0) {
        return err;
    }
    if (reply != NULL) {
        (void)dbr_sql_reply_fail(reply, DEBROS_ENOSPC, "%s", why);
        reply->reason = DEBROS_REASON_DISK_FULL;
    }
    return dbr_attempt_remember(a, item, ns, &request);
}

static int commit_open_trial(struct dbr_apply *a, const struct dbr_apply_item *item,
                             struct dbr_namespace *ns)
{
    /* Its commit checks all foreign keys, or drops TEMP tables. The budget cannot end
     * that, because the trial would be lost. */
    const struct dbr_script *script = &ns->db->script;
    if (dbr_leader_file_is_staged(dbr_pages_of(ns->db)) ||
        ((script->orphans.are_possible || script->has_temp) &&
         dbr_budget_applies(a, item, ns))) {
        dbr_budget_move(a, item);
        return DEBROS_EAGAIN;
    }
    int err = dbr_apply_adopt_trial(a, ns);
    if (err != 0) {
        ns->is_stale = true; /* it has the settings of the trial */
        return err;
    }
    return dbr_attempt_run(a, item, ns, DBR_ATTEMPT_OPEN_TRIAL);
}

/* All pages of a large database are staged, and so they need the long lane. */
static bool stages_image(const struct dbr_apply *a, const struct dbr_apply_item *item,
                         struct dbr_namespace *ns)
{
    uint32_t n_pages = 0;
    bool can_move =
        is_command(item, DBR_CMD_IMAGE)
            ? ns != a->store->system && ns->created != 0 && !dbr_db_is_unreadable(ns->db)
            : ns->image_at == a->proposes && dbr_budget_applies(a, item, ns);
    return can_move && dbr_budget_may_stage(a, item) &&
           dbr_pages_count(dbr_pages_of(ns->db), DBR_PAGES_NEWEST, &n_pages) ==
               SQLITE_OK &&
           n_pages > a->store->config.stage_pages;
}

static int run_new(struct dbr_apply *a, const struct dbr_apply_item *item,
                   struct dbr_namespace *ns)
{
    if (is_command(item, DBR_CMD_IMAGE)) {
        int err = a->is_inline ? DBR_APPLY_LATER
                               : dbr_fault_look(a->store, ns, &a->job->detail);
        if (err != 0) {
            return err;
        }
    }
    if (stages_image(a, item, ns)) {
        return DBR_APPLY_LATER;
    }
    if (dbr_vacuum_is(item, ns)) { /* the file shrinks later: see shrink.c */
        int err = dbr_budget_applies(a, item, ns) ? DBR_APPLY_LATER
                                                  : dbr_vacuum_run(a, item, ns);
        err = err != 0 ? err : dbr_apply_begin(a, ns);
        err = err != 0 ? err : dbr_vacuum_tell_streams(a, item, ns);
        return err != 0 ? err : dbr_attempt_run(a, item, ns, DBR_ATTEMPT_DONE);
    }
    if (dbr_store_restore_is(item) && dbr_budget_applies(a, item, ns)) {
        return DBR_APPLY_LATER;
    }
    bool erases = is_command(item, DBR_CMD_ERASE);
    int err = erases ? dbr_erase_run(a, ns) : dbr_attempt_use_dates(a, item, ns);
    if (err != 0) {
        return err;
    }
    if (erases || is_command(item, DBR_CMD_IMAGE)) {
        ns->image_at = a->proposes;
        ns->erased_at = erases ? a->proposes : ns->erased_at;
        return dbr_attempt_run(a, item, ns, DBR_ATTEMPT_DONE);
    }
    bool commits = dbr_tx_step_of(item->transaction->statements) == DBR_TX_COMMIT;
    return dbr_attempt_run(a, item, ns,
                           commits ? DBR_ATTEMPT_TX_COMMIT : DBR_ATTEMPT_STATEMENTS);
}

static int run(struct dbr_apply *a, const struct dbr_apply_item *item)
{
    struct dbr_namespace *ns = NULL;
    bool is_answered = false;
    int err = find(a, item, &ns);
    if (err != 0 || dbr_budget_puts_off(a, item, ns)) {
        return err;
    }
    err = dbr_apply_use(a, ns);
    err = err == 0 ? dbr_apply_skip_item(a, item, ns, &is_answered) : err;
    if (err != 0 || is_answered) {
        return err;
    }
    if (a->hold != NULL) {
        return dbr_long_write_add_commit_record(a, item, ns);
    }
    bool is_refused = item->request != NULL && item->request->refusal != NULL;
    if (!is_refused && dbr_tx_can_commit(ns, item) &&
        dbr_apply_is_new_item(a, item, ns)) {
        return commit_open_trial(a, item, ns);
    }
    err = dbr_apply_begin_item(a, item, ns, &is_answered);
    if (err != 0 || is_answered) {
        return err;
    }
    err = is_refused ? refuse(a, item, ns) : dbr_refill_admit(a, item, ns);
    err = is_refused || err != 0 ? err : run_new(a, item, ns);
    if (err == DBR_APPLY_LATER && !a->is_inline) {
        dbr_budget_move(a, item);
        return DEBROS_EAGAIN;
    }
    return err;
}

/* ---- Transactions of SQLite -------------------------------------------------------- */

static int admit(struct dbr_apply *a, struct dbr_namespace *ns)
{
    if (ns->differs && !ns->fault.is_erased) { /* all others would get what it holds */
        return dbr_fault_refuse(ns, &a->job->detail);
    }
    return a->is_inline && !dbr_namespace_has_sum(ns) ? DBR_APPLY_LATER : 0;
}

/* Only the first proposal does. */
static bool owes_image(struct dbr_namespace *ns)
{
    const struct dbr_pages *pages = dbr_pages_of(ns->db);
    return ns->lost == DBR_LOST_SKIPPED && !dbr_proposals_exist(pages) &&
           dbr_proposals_commit_record_index(pages) == 0;
}

/* A snapshot leaves out an erased database. So until the first write after a new
 * creation, some replicas have the erased file and others a new one. SQLite's code. */
static int begins_blank(const struct dbr_apply *a, const struct dbr_namespace *ns,
                        bool *out)
{
    bool is_erased = ns->created == 0 && ns != a->store->system;
    *out = (is_erased || ns->applied < ns->created) &&
           dbr_proposals_commit_record_index(dbr_pages_of(ns->db)) == 0;
    return *out ? dbr_namespace_is_blank(ns, a->proposes, out) : SQLITE_OK;
}

/* After a replay, the other replicas may hold the same rows on other pages. Then the
 * entry gets all pages. */
static int begun(struct dbr_apply *a, struct dbr_namespace *ns)
{
    bool was_replayed = false;
    bool is_blank = false;
    ns->proposed_at = a->proposes;
    int rc = dbr_dedup_set_paged(ns->db, true, &was_replayed);
    rc = rc == SQLITE_OK ? begins_blank(a, ns, &is_blank) : rc;
    if (rc == SQLITE_OK && ns == a->store->system) {
        rc = dbr_namespaces_add_journal(a->store);
    }
    if (rc == SQLITE_OK) {
        ns->is_paged = true;
        ns->image_at =
            was_replayed || is_blank || owes_image(ns) ? a->proposes : ns->image_at;
    }
    return rc;
}

static void committed(struct dbr_apply *a, struct dbr_namespace *ns)
{
    a->lost_changes = a->lost_changes || ns->db->lost_changes;
}

/* What the batch has committed so far is undone too. */
static void rolled_back(struct dbr_apply *a)
{
    dbr_proposed_undo(a->store, a->proposes);
    dbr_apply_job_clear(a->job);
}

static const struct dbr_apply_mode execute = {.run = run,
                                              .admit = admit,
                                              .begun = begun,
                                              .committed = committed,
                                              .rolled_back = rolled_back,
                                              .limits_time = true,
                                              .limits_size = true,
                                              .saves_answers = true,
                                              .rolls_back_schema = true};

/* ---- The batch --------------------------------------------------------------------- */

/* After the entry `index` was undone, its databases still tell the size and the next
 * expiry that it had left. And after a failed write SQLite keeps its temporary files,
 * whose room committed entries may need. A new connection ends both. */
static void renew_undone(struct dbr_store *store, uint64_t index)
{
    debros_detail unused;
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        if (ns->proposed_at == index - 1) { /* as dbr_proposed_undo() leaves it */
            ns->is_stale = true;
            dbr_tx_drop(ns);
            (void)dbr_namespace_renew(store, ns, &unused);
        }
    }
    dbr_vfs_error(store->vfs, true);
}

/* Those of the present leadership that are in the log stay. The others never got there.
 */
static int drop_lost(struct dbr_apply *a)
{
    const struct dbr_proposed *p = a->store->proposed;
    while (p != NULL && p->term == a->job->write.term &&
           p->index <= a->job->write.after) {
        p = p->next;
    }
    if (p == NULL) {
        return 0;
    }
    if (a->is_inline) {
        return DBR_APPLY_LATER;
    }
    uint64_t index = p->index;
    dbr_proposed_drop(a->store, index);
    renew_undone(a->store, index);
    return 0;
}

/* SQLite could not commit: what its connections and virtual tables know now is not to be
 * relied on. */
static void distrust(struct dbr_store *store)
{
    for (struct dbr_namespace *ns = store->open; ns != NULL; ns = ns->next_open) {
        ns->is_stale = ns->is_stale || ns->begun;
    }
}

static int run_all(struct dbr_apply *a)
{
    int err = dbr_apply_transactions(a, &a->job->write.batch.entry, a->proposes, true);
    return err == 0 ? dbr_apply_commit(a) : err;
}

static int propose(struct dbr_apply *a)
{
    int err = dbr_apply_retry(a, run_all);
    if (err != 0) {
        return err;
    }
    struct dbr_proposed *p = dbr_proposed_add(a);
    if (p == NULL) {
        return dbr_detail_set(&a->job->detail, DEBROS_ENOMEM, "entry: out of memory");
    }
    err = dbr_encode_begin(a, p, &a->job->write.batch.entry);
    if (err == 0) {
        a->job->write.need = dbr_disk_need(a->store, a->proposes, a->job);
    }
    return err;
}

static int run_batch(struct dbr_apply *a)
{
    a->mode = &execute;
    a->proposes = a->job->write.batch.index;
    dbr_vfs_set_proposing(a->store->vfs, true);
    int err =
        a->job->write.is_trial ? dbr_tx_try(a, &a->job->write.batch.entry) : propose(a);
    dbr_vfs_set_proposing(a->store->vfs, false);
    dbr_checks_blame(&a->store->system->checks); /* it concerns each request */
    if (err == DEBROS_ESQL || dbr_fault_met(err) != NULL) {
        distrust(a->store);
    }
    if (err != 0) {
        dbr_apply_rollback(a);
        dbr_proposed_drop(a->store, a->proposes);
    }
    if (err == DEBROS_ENOSPC) {
        renew_undone(a->store, a->proposes);
    }
    return err;
}

static int execute_batch(struct dbr_apply *a)
{
    struct dbr_store *store = a->store;
    if (a->job->write.lane != 0) {
        if (a->is_inline) {
            return DBR_APPLY_LATER;
        }
        a->hold = dbr_hold_take_back(store, a->job->write.lane);
        if (a->hold == NULL) {
            return DEBROS_EAGAIN; /* the applier has needed its namespace */
        }
        store->idle.spared = a->hold->lender;
    }
    int err = drop_lost(a);
    if (err == 0 && store->proposed == NULL) {
        err = dbr_replicate_settle(a);
    }
    if (err == 0 && store->system->differs) { /* the rights may be old */
        err = dbr_fault_refuse(store->system, &a->job->detail);
    }
    err = err == 0 ? run_batch(a) : err;
    a->job->write.is_staged = false;
    if (err == 0 && a->hold != NULL && a->hold->is_staged &&
        dbr_proposals_commit_record_index(dbr_pages_of(a->hold->lender->db)) ==
            a->proposes) {
        a->job->write.is_staged = true;
        a->hold->is_staged = false; /* the stage stays */
    }
    dbr_hold_destroy(a->hold);
    store->idle.spared = NULL;
    return err;
}

/* Nothing is in the log, so damage ends only these requests. */
static void tell_damage(struct dbr_apply_job *job)
{
    const struct dbr_sql_entry *entry = &job->write.batch.entry;
    struct dbr_namespace *ns = dbr_fault_met(job->status);
    job->write.damaged[0] = '\0';
    if (ns != NULL) {
        memcpy(job->write.damaged, ns->name, sizeof(job->write.damaged));
        job->status = DEBROS_ECANCELED;
        if (entry->n_transactions == 1 && entry->transactions->n_statements == 1 &&
            dbr_command_is(entry->transactions->statements, DBR_CMD_KV_EXPIRE)) {
            ns->expires_after = ns->checks.n_repaired + 1;
        }
    }
}

void dbr_execute_long(struct dbr_store *store, struct dbr_apply_job *job)
{
    dbr_assert(job->type == DBR_APPLY_HOLD || job->type == DBR_APPLY_LONG);
    struct dbr_apply a = {.store = store,
                          .job = job,
                          .mode = &execute,
                          .is_long = job->type == DBR_APPLY_LONG,
                          .proposes = DBR_PROPOSAL_UNNUMBERED};
    if (a.is_long) {
        dbr_checks_set_met(NULL);
        job->status = dbr_long_write_run(&a);
        return;
    }
    dbr_vfs_error(store->vfs, true);
    dbr_vfs_set_proposing(store->vfs, true);
    job->status = dbr_long_write_hold(&a);
    dbr_vfs_set_proposing(store->vfs, false);
}

bool dbr_execute(struct dbr_store *store, struct dbr_apply_job *job, bool is_inline)
{
    DBR_FAILPOINT("store.propose.run");
    dbr_assert(job->type == DBR_APPLY_EXECUTE);
    struct dbr_apply a = {.store = store, .job = job, .is_inline = is_inline};
    dbr_vfs_error(store->vfs, true);
    if (job->write.batch.index != 0) {
        job->status = execute_batch(&a);
    } else if (store->encoding.proposed == NULL || is_inline) {
        job->status = DEBROS_ECANCELED; /* it was dropped */
    } else {
        job->status = dbr_encode_run(&a);
    }
    tell_damage(job);
    return !is_inline || job->status == 0;
}

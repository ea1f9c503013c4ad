#include "store/write/tx_trial.h"

#include <stdio.h>

#include "base/detail.h"
#include "base/reader.h"
#include "command/description.h"
#include "command/token.h"
#include "db/dedup/dedup.h"
#include "db/pragma.h"
#include "db/temp.h"
#include "pages/leader_file.h"
#include "store/write/budget.h"
#include "store/write/hold.h"
#include "store/write/proposed.h"
#include "store/write/refill.h"
#include "store/write/reserve.h"
#include "store/write/shadow.h"

/* An open trial with so many bytes of statements goes on in the long lane. The budget
 * would roll it back, and its client may not have all statements any more. */
#define HEAVY_BYTES (1u << 20)

/* One request while it runs. */
struct trial {
    struct dbr_db *db;
    struct dbr_tx_head head;
    const debros_statement *statements; /* without the head */
    size_t n_statements;
    size_t n_known;     /* so many have a digest */
    bool describes;     /* the only new one is DBR_CMD_DESCRIBE */
    struct dbr_run run; /* of the last statement, or the error of the request */
    bool sees_proposals;
    struct dbr_shadow *shadow; /* or NULL */
};

static int fail(struct trial *t, int err, const char *why)
{
    t->run.err = err;
    t->run.reason = 0;
    (void)snprintf(t->run.detail, sizeof(t->run.detail), "%.399s", why);
    return err;
}

static int read_request(struct trial *t, const struct dbr_apply_item *item)
{
    struct dbr_tx_head *head = &t->head;
    t->statements = item->transaction->statements + 1;
    t->n_statements = item->transaction->n_statements - 1;
    bool is_sound = dbr_tx_head_decode(head, item->transaction->statements);
    t->n_known = head->digests.len / DBR_TX_DIGEST_SIZE;
    if (!is_sound || (head->step == DBR_TX_COMMIT ? t->n_known != t->n_statements
                                                  : t->n_known >= t->n_statements)) {
        return fail(t, DEBROS_EINVAL, "the head of the transaction is malformed");
    }
    t->describes = t->n_known + 1 == t->n_statements &&
                   dbr_description_ends_trial(item->transaction);
    for (size_t i = 0; i < (t->describes ? t->n_known : t->n_statements); i++) {
        if (dbr_command_type(t->statements[i].sql) != DBR_CMD_SQL) {
            return fail(t, DEBROS_EINVAL, DBR_TX_ONLY_SQL);
        }
    }
    head->time_ms = head->time_ms != 0 ? head->time_ms : item->time_ms;
    /* The statements of an admin key may take any time, and so may its transaction. */
    bool has_limit = item->request == NULL || item->request->limits.time_ms != 0;
    if (head->time_ms < (has_limit ? item->time_ms - DBR_TX_AGE_MS : 0) ||
        head->time_ms > item->time_ms + DBR_TX_AGE_MS) {
        return fail(t, DEBROS_ELIMIT, DBR_TX_TOO_OLD ", by the clock of the leader");
    }
    return 0;
}

/* Takes the code of a function of db/temp.h. */
static int check_temp(struct trial *t, int rc)
{
    char why[128];
    if (rc == SQLITE_OK) {
        return 0;
    }
    int trouble = dbr_run_trouble(rc, dbr_vfs_error(t->db->vfs, false));
    t->run.trouble = trouble != 0;
    t->run.undone = sqlite3_get_autocommit(t->db->sql) != 0;
    (void)snprintf(why, sizeof(why), "TEMP tables have failed: %s", sqlite3_errstr(rc));
    return fail(t, trouble != 0 ? trouble : DEBROS_ESQL, why);
}

/* Returns 0 also if the statement fails in a way that a replay repeats: see t->run. */
static int run_statement(struct trial *t, size_t i, struct dbr_rows *rows,
                         debros_result *out)
{
    if (dbr_db_is_over_budget(t->db)) {
        return fail(t, DEBROS_EAGAIN, "it needs the long lane");
    }
    if (check_temp(t, dbr_temp_allow(t->db, t->statements[i].sql)) != 0) {
        return t->run.err;
    }
    dbr_rng_seed(&t->db->rng, t->head.seed + t->head.first + i);
    dbr_vfs_set_time(t->db->vfs, t->head.time_ms);
    if (dbr_run(&t->run, t->db, t->db->vfs, &t->statements[i], rows) != 0) {
        bool is_replayed = !t->describes || i < t->n_known;
        bool ends = t->run.trouble || (t->run.err == DEBROS_ELIMIT && is_replayed) ||
                    t->run.err == DEBROS_ENOSPC || t->db->stopped ||
                    t->run.reason == DEBROS_REASON_LOCKED ||
                    t->run.reason == DEBROS_REASON_STALE_RECEIPT;
        return ends ? t->run.err : 0;
    }
    if (rows->too_large) {
        fail(t, DEBROS_ELIMIT, "the results of one call are larger than 16 MiB");
        t->run.reason = DEBROS_REASON_RESULT_TOO_LARGE;
        return t->run.err;
    }
    dbr_rows_end(rows, out);
    out->rows_affected = t->run.rows_affected;
    /* A read must not show the id that an earlier statement has hidden. */
    out->last_insert_id = t->run.rows_affected != 0 ? t->run.last_insert_id : 0;
    t->run.trouble = rows->failed;
    return rows->failed ? fail(t, DEBROS_ENOMEM, "out of memory for the result") : 0;
}

/* Members before 0.10.39 know only the plain digest, so it stays wherever it says all. */
static uint64_t digest_of(const struct trial *t, size_t i, const debros_result *result,
                          bool shows_id)
{
    uint64_t plain = dbr_tx_digest(t->run.err, t->run.reason, result);
    if (t->run.err == DEBROS_ESQL && (t->run.reason & 0xff) == SQLITE_CONSTRAINT) {
        return dbr_tx_digest_with(plain, t->run.detail); /* which one has failed */
    }
    if (shows_id && result->rows_affected != 0 && result->last_insert_id == 0) {
        struct dbr_sql_token verb = dbr_sql_verb(t->statements[i].sql);
        if (dbr_sql_token_is(verb, "INSERT") || dbr_sql_token_is(verb, "REPLACE")) {
            return dbr_tx_digest_with(plain, "0"); /* a hidden id is 0 too */
        }
    }
    return plain;
}

/* ---- Replay ------------------------------------------------------------------------ */

static bool is_same(const struct trial *t, size_t i, debros_result *result,
                    uint64_t digest)
{
    char text[DBR_PRAGMA_SIZE];
    const char *sql = t->statements[i].sql;
    /* Only a reader answers some PRAGMAs. They are about its connection, not rows. */
    if (i < t->head.n_reads &&
        (t->run.err == DEBROS_EACCES || dbr_pragma_question(text, sql) != sql)) {
        return true;
    }
    if (digest_of(t, i, result, true) == digest) {
        return true;
    }
    result->last_insert_id = 0;
    return dbr_tx_digest(t->run.err, t->run.reason, result) == digest;
}

static int replay(struct trial *t)
{
    struct dbr_reader digests;
    int err = 0;
    dbr_reader_init(&digests, t->head.digests);
    for (size_t i = 0; err == 0 && i < t->n_known; i++) {
        debros_result result = {0};
        struct dbr_arena arena;
        struct dbr_rows rows;
        dbr_arena_init(&arena, 0);
        dbr_rows_init(&rows, &arena, DBR_SQL_MAX_REPLY);
        err = run_statement(t, i, &rows, &result);
        if (err == 0 &&
            (t->run.undone || !is_same(t, i, &result, dbr_reader_le64(&digests)))) {
            char why[128];
            (void)snprintf(
                why, sizeof(why),
                "another write has changed the result of statement %zu" DBR_TX_AGAIN,
                i + 1);
            err = fail(t, DEBROS_ECONFLICT, why);
        }
        dbr_shadow_note(t->shadow, &t->statements[i], &t->run, &result);
        dbr_rows_finish(&rows);
        dbr_arena_finish(&arena);
    }
    return err;
}

static int replay_all(struct trial *t)
{
    return t->head.first == 0
               ? replay(t)
               : fail(t, DEBROS_ECONFLICT,
                      "the leader has rolled the transaction back, which is too large to "
                      "be replayed" DBR_TX_AGAIN);
}

void dbr_tx_replay(struct dbr_run *out, struct dbr_namespace *ns,
                   const struct dbr_apply_item *item, bool is_open)
{
    struct dbr_db *db = ns->db;
    struct trial t = {.db = db};
    bool is_equal = read_request(&t, item) == 0 && (is_open || replay_all(&t) == 0);
    if (is_equal && db->script.has_temp) {
        is_equal = check_temp(&t, dbr_temp_drop(db)) == 0;
        ns->is_stale = true; /* only a new connection gives their file back */
    }
    *out = is_equal ? (struct dbr_run){0} : t.run;
    /* The client may have hidden it so far. Now it cannot change any more. */
    out->last_insert_id = dbr_counters_last_id(db);
    dbr_vfs_set_time(db->vfs, item->time_ms);
}

/* ---- Trials ------------------------------------------------------------------------ */

static bool can_resume(const struct trial *t, const struct dbr_namespace *ns,
                       const struct dbr_apply_item *item)
{
    struct dbr_db *db = ns->db;
    struct dbr_dates_set dates;
    return db->trial != 0 && db->trial == t->head.resumes && !ns->is_stale &&
           db->is_restricted == item->transaction->is_restricted &&
           dbr_peer_id_equal(&db->caller, &item->transaction->caller.peer) &&
           dbr_dates_needed(db, item->feature_level, item->transaction, &dates) ==
               SQLITE_OK &&
           dbr_dates_cover(db->dates, dates);
}

/* A replay runs after the indexes that another machine has filled are made anew: see
 * db/reindex/reindex.h. */
static bool equals_replay(struct dbr_db *db)
{
    bool is_same = false;
    return dbr_dedup_is_filled_by(db, db->build, &is_same) == SQLITE_OK && is_same;
}

bool dbr_tx_can_commit(const struct dbr_namespace *ns, const struct dbr_apply_item *item)
{
    struct trial t = {0};
    if (ns->db->trial == 0 || ns->differs ||
        !dbr_tx_head_decode(&t.head, item->transaction->statements)) {
        return false;
    }
    return t.head.step == DBR_TX_COMMIT && can_resume(&t, ns, item) &&
           (t.head.first > 0 || equals_replay(ns->db));
}

static int begin(struct dbr_apply *a, struct dbr_namespace *ns,
                 const struct dbr_apply_item *item)
{
    struct dbr_dates_set dates = DBR_DATES_FIRST_SET;
    dbr_tx_drop(ns);
    int err = dbr_namespace_renew(a->store, ns, &a->job->detail);
    if (err != 0) {
        return err;
    }
    int rc = dbr_dates_needed(ns->db, item->feature_level, item->transaction, &dates);
    if (rc == SQLITE_OK && !dbr_dates_equal(dates, ns->db->dates)) {
        err = a->is_inline
                  ? DBR_APPLY_LATER
                  : dbr_namespace_open_again(a->store, ns, dates, &a->job->detail);
    }
    if (err != 0) {
        return err;
    }
    ns->db->trial = 1;
    ns->db->trial_ms = 0;
    ns->db->trial_bytes = ns->db->trial_steps = 0;
    rc = rc == SQLITE_OK ? dbr_db_propose(ns->db, a->proposes) : rc;
    rc = rc == SQLITE_OK ? dbr_builtin_run(ns->db, DBR_BUILTIN_BEGIN) : rc;
    if (rc != SQLITE_OK) {
        return dbr_apply_storage_error(a, ns, rc);
    }
    dbr_apply_use_item(a, item, ns->db);
    dbr_db_begin_transaction(ns->db, item->seed, item->index);
    dbr_script_begin(ns->db, item->transaction);
    return dbr_refill_admit(a, item, ns);
}

/* A request that was sent twice, or a call that the client has given up, leaves another
 * state than the one that the client names next. */
static uint64_t name_state(const struct dbr_apply_item *item)
{
    debros_result of = {.last_insert_id = (int64_t)item->seed};
    return dbr_tx_digest(0, 0, &of) | 1;
}

/* Runs the new statements until one fails. */
static int run_new(struct trial *t, uint64_t state, struct dbr_sql_reply *reply)
{
    struct dbr_buf digests = {0};
    struct dbr_rows rows;
    size_t n = 1;
    int err = 0;
    size_t n_new = t->describes ? DBR_DESCRIPTION_RESULTS : t->n_statements - t->n_known;
    debros_result *results = dbr_arena_calloc(&reply->arena, 1 + n_new, sizeof(*results));
    if (results == NULL) {
        return fail(t, DEBROS_ENOMEM, "out of memory");
    }
    dbr_rows_init(&rows, &reply->arena, DBR_SQL_MAX_REPLY);
    t->run.err = 0;
    for (size_t i = t->n_known; t->run.err == 0 && i < t->n_statements; i++, n++) {
        err = run_statement(t, i, &rows, &results[n]);
        if (t->head.hides_insert_id) {
            results[n].last_insert_id = 0;
        }
        dbr_buf_le64(&digests, digest_of(t, i, &results[n], !t->head.hides_insert_id));
        dbr_shadow_note(t->shadow, &t->statements[i], &t->run, &results[n]);
    }
    for (; t->describes && t->run.err == 0 && n <= n_new; n++) {
        results[n] = t->run.described[n - 2];
        dbr_buf_le64(&digests, 0);
    }
    struct dbr_tx_outcome outcome = {.time_ms = t->head.time_ms,
                                     .state = t->run.undone ? 0 : state,
                                     .digests = dbr_bytes(digests.data, digests.len),
                                     .status = t->run.err,
                                     .reason = t->run.reason,
                                     .detail = dbr_bytes_str(t->run.detail)};
    if (err == 0 &&
        (digests.failed || !dbr_tx_outcome_encode(results, &reply->arena, &outcome))) {
        err = fail(t, DEBROS_ENOMEM, "out of memory");
    }
    reply->results = results;
    reply->n_results = n;
    reply->counters = t->db->counters.own;
    dbr_rows_finish(&rows);
    dbr_buf_finish(&digests);
    return err;
}

/* The call has failed, and has changed nothing. */
static bool has_only_read(const struct trial *t, int64_t changes_before)
{
    return t->run.reason == DEBROS_REASON_RESULT_TOO_LARGE &&
           t->n_statements == t->n_known + 1 &&
           sqlite3_total_changes64(t->db->sql) == changes_before;
}

/* `is_open`: the earlier statements have run in the trial that `ns` has begun. */
static int run_call(struct trial *t, struct dbr_apply *a, struct dbr_namespace *ns,
                    const struct dbr_apply_item *item, bool is_open,
                    struct dbr_sql_reply *reply)
{
    struct dbr_db *db = t->db = ns->db;
    int64_t changes_before = sqlite3_total_changes64(db->sql);
    db->trial = t->describes && is_open ? db->trial : name_state(item);
    dbr_apply_use_item(a, item, db);
    (void)dbr_reserve_limit(a, ns, item->transaction);
    dbr_budget_begin(a, item, ns);
    int err = is_open ? 0 : replay(t);
    err = err == 0 ? run_new(t, db->trial, reply) : err;
    db->trial_ms += dbr_budget_used(a);
    dbr_budget_end(ns);
    if (db->stopped) {
        db->stopped = false;
        dbr_tx_drop(ns);
        return DBR_APPLY_LATER;
    }
    if (err != 0 && is_open && has_only_read(t, changes_before)) {
        db->trial = t->head.resumes;
    } else if (err != 0 || t->run.undone) {
        dbr_tx_drop(ns);
        ns->is_stale = ns->is_stale || t->run.trouble;
    }
    return err;
}

static bool is_heavy(struct dbr_apply *a, struct dbr_namespace *ns,
                     const struct dbr_apply_item *item)
{
    bool is_staged = dbr_leader_file_is_staged(dbr_pages_of(ns->db));
    return dbr_budget_applies(a, item, ns) &&
           (ns->db->trial_ms >= DBR_LANE_BUDGET_MS ||
            ns->db->trial_bytes >= HEAVY_BYTES || is_staged);
}

/* DBR_APPLY_LATER: it needs the long lane; there: it needs the applier to begin. */
static int try_in(struct trial *t, struct dbr_apply *a, struct dbr_namespace *ns,
                  const struct dbr_apply_item *item, struct dbr_sql_reply *reply)
{
    if (ns->differs) {
        return fail(t, dbr_fault_refuse(ns, NULL), ns->fault.why);
    }
    bool has_begun = a->is_long && a->hold->must_replay && !a->hold->has_run;
    bool is_open = !has_begun && can_resume(t, ns, item);
    if (t->head.first > 0 && !is_open) {
        t->sees_proposals = false;
        return fail(t, DEBROS_EAGAIN, "the leader needs all statements");
    }
    if (t->sees_proposals && a->is_inline && !is_open &&
        dbr_shadow_must_open(a, ns, item)) {
        return DBR_APPLY_LATER;
    }
    if (!is_open && !has_begun) {
        int err = a->is_long ? DBR_APPLY_LATER : begin(a, ns, item);
        if (err != 0) {
            dbr_tx_drop(ns);
            return err < 0 ? fail(t, err, a->job->detail.text) : err;
        }
    }
    ns->db->trial_bytes += dbr_sql_transaction_size(item->transaction);
    if (t->sees_proposals && !t->describes) {
        t->shadow = dbr_shadow_enter(a, ns, item, is_open ? t->head.resumes : 0);
    }
    return is_open && is_heavy(a, ns, item) ? DBR_APPLY_LATER
                                            : run_call(t, a, ns, item, is_open, reply);
}

/* Gives the job the outcome of the item. 0, ENOMEM, EIO for damage, or
 * DBR_APPLY_LATER. */
static int try_item(struct dbr_apply *a, struct dbr_namespace *ns,
                    const struct dbr_apply_item *item)
{
    struct dbr_sql_reply *reply = NULL;
    struct trial t = {0};
    int err = dbr_apply_add_outcome(a, item, NULL, &reply);
    if (err != 0) {
        return err;
    }
    struct dbr_apply_outcome *outcome = a->pending->outcome;
    reply->index = atomic_load(&a->store->applied);
    uint64_t after = ns != NULL && !a->is_long ? dbr_proposed_last(a->store, ns) : 0;
    t.sees_proposals = after != 0;
    if (ns == NULL) {
        dbr_sql_reply_fail(reply, DEBROS_ENOTFOUND, "there is no namespace '%s'",
                           item->transaction->ns);
        reply->reason = DEBROS_REASON_NO_SUCH_NAMESPACE;
    } else if ((err = read_request(&t, item)) == 0) {
        err = try_in(&t, a, ns, item, reply);
    }
    outcome->after = t.sees_proposals ? after : 0;
    if (err == 0 && t.sees_proposals) {
        outcome->is_early = dbr_shadow_agrees(t.shadow, a, item, &t.head);
        outcome->fits_shadow =
            t.head.first == 0 && dbr_shadow_fits(item) && !item->request->wants_shadow;
    }
    if (err == DBR_APPLY_LATER) {
        dbr_apply_drop_outcomes(a);
        return err;
    }
    if (dbr_fault_met(err) != NULL) {
        dbr_apply_drop_outcomes(a);
        return dbr_detail_set(&a->job->detail, DEBROS_EIO, "%s", t.run.detail);
    }
    if (err == DEBROS_ENOSPC && t.run.reason != DEBROS_REASON_DATABASE_FULL) {
        debros_detail unused; /* SQLite keeps its temporary files until then */
        if (!a->is_long && !a->is_inline) {
            (void)dbr_namespace_renew(a->store, ns, &unused);
        }
        (void)fail(&t, err,
                   "the disk of the leader has no room for this transaction, so nothing "
                   "has changed: divide it, delete data, or make room on this disk");
        t.run.reason = DEBROS_REASON_DISK_FULL;
    }
    if (err != 0) {
        dbr_sql_reply_fail(reply, t.run.err, "%s", t.run.detail);
        reply->reason = t.run.reason;
    }
    dbr_apply_keep_outcomes(a, NULL);
    return 0;
}

int dbr_tx_try(struct dbr_apply *a, const struct dbr_sql_entry *entry)
{
    dbr_assert(a->job->type == DBR_APPLY_EXECUTE && a->job->write.is_trial);
    a->store->n_runs++;
    for (size_t i = 0; i < entry->n_transactions; i++) {
        struct dbr_apply_item item = {.index = a->proposes,
                                      .feature_level = entry->feature_level,
                                      .seed = entry->seed + i,
                                      .time_ms = entry->time_ms,
                                      .transaction = &entry->transactions[i],
                                      .request = dbr_apply_request_at(a, i)};
        struct dbr_namespace *ns = NULL;
        (void)dbr_vfs_error(a->store->vfs, true);
        int err = dbr_namespace_for(a->store, item.transaction->ns, item.index, &ns,
                                    &a->job->detail);
        ns = ns == a->store->system ? NULL : ns;
        if (err == 0 && !dbr_budget_puts_off(a, &item, ns)) {
            err = ns != NULL ? dbr_idle_use(a->store, ns, &a->job->detail) : 0;
            err = err == 0 ? try_item(a, ns, &item) : err;
        }
        if (err == DBR_APPLY_LATER && !a->is_inline) {
            dbr_budget_move(a, &item);
        } else if (err != 0) {
            return err;
        }
    }
    return 0;
}

/* ---- In the long lane -------------------------------------------------------------- */

int dbr_tx_prepare(struct dbr_apply *a, const struct dbr_apply_item *item,
                   struct dbr_namespace *ns, bool *has_begun)
{
    struct trial t = {0};
    *has_begun =
        read_request(&t, item) == 0 && t.head.first == 0 && !can_resume(&t, ns, item);
    return *has_begun ? begin(a, ns, item) : 0;
}

int dbr_tx_try_long(struct dbr_apply *a, const struct dbr_apply_item *item)
{
    return try_item(a, &a->hold->ns, item) == 0 ? 0 : DEBROS_EAGAIN;
}

#include "store/write/attempt.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "base/detail.h"
#include "base/failpoint.h"
#include "command/token.h"
#include "store/write/budget.h"
#include "store/write/hold.h"
#include "store/write/reserve.h"
#include "store/write/tx_trial.h"

static int out_of_memory(struct dbr_apply *a)
{
    return dbr_detail_set(&a->job->detail, DEBROS_ENOMEM, "apply: out of memory");
}

/* ---- Statements -------------------------------------------------------------------- */

/* What became of the statements, before it is remembered. */
struct attempt {
    struct dbr_apply *a;
    const struct dbr_apply_item *item;
    struct dbr_namespace *ns;
    struct dbr_sql_reply *reply; /* NULL: nobody waits */
    struct dbr_rows rows;
    debros_result *results;
    int err;
    int reason; /* of `err`: it is told, and not remembered */
    size_t failed;
    bool is_replay;  /* the COMMIT of an interactive transaction: it has one result */
    bool is_open;    /* its trial is the transaction of the batch: nothing came before */
    bool is_done;    /* DBR_ATTEMPT_DONE */
    bool saved;      /* inside a savepoint of its own */
    bool undone;     /* SQLite has rolled back the whole batch */
    bool is_torn;    /* see struct dbr_run */
    bool is_partial; /* its last statement has failed, but what SQLite has left stays */
    debros_counters counters;
    char detail[DBR_HOLD_DETAIL];
    struct dbr_change *last_change; /* before it */
    struct dbr_buf pairs;           /* rows affected and last id of each statement */
};

static size_t count_results(const struct attempt *t)
{
    return t->is_replay ? 1 : t->item->transaction->n_statements;
}

static int attempt_fail(struct attempt *t, int err, int reason, size_t failed,
                        const char *words)
{
    t->err = err;
    t->reason = reason;
    t->failed = t->is_replay ? 0 : failed;
    if (t->is_replay) {
        (void)snprintf(t->detail, sizeof(t->detail), "%s", words);
    } else {
        (void)snprintf(t->detail, sizeof(t->detail), "statement %zu: %s", failed, words);
    }
    return 0;
}

/* OR FAIL and RAISE(FAIL) do. SQLite itself has undone any other statement. */
static bool may_have_left_rows(const struct attempt *t, const struct dbr_run *run,
                               size_t i)
{
    const struct dbr_db *db = t->ns->db;
    return dbr_counters_is_autocommit(db) && !t->is_replay && i + 1 == count_results(t) &&
           run->err == DEBROS_ESQL && (run->reason & 0xff) == SQLITE_CONSTRAINT &&
           run->reason != SQLITE_CONSTRAINT_DATATYPE && !run->undone &&
           (db->counters.own.total_changes > 0 || run->is_torn);
}

static int tell_trouble(struct attempt *t, const struct dbr_run *run)
{
    return dbr_detail_set(&t->a->job->detail, run->err, "%s/db/%s.db: %s",
                          t->a->store->fs->root, t->ns->name, run->detail);
}

/* 0, also when the statement failed: see t->err; or a storage error. */
static int run_one(struct attempt *t, size_t i)
{
    const struct dbr_sql_transaction *transaction = t->item->transaction;
    struct dbr_run run;
    if (t->is_replay) {
        dbr_tx_replay(&run, t->ns, t->item, t->is_open);
    } else {
        dbr_run(&run, t->ns->db, t->a->store->vfs, &transaction->statements[i],
                t->reply == NULL ? NULL : &t->rows);
    }
    if (run.trouble) {
        return tell_trouble(t, &run);
    }
    if (run.err != 0) {
        t->undone = run.undone;
        t->is_torn = run.is_torn;
        /* Such a transaction passes the checks of a commit before it gets its error. */
        t->is_partial = may_have_left_rows(t, &run, i);
        return attempt_fail(t, t->is_partial ? 0 : run.err, run.reason, i + 1,
                            run.detail);
    }
    dbr_buf_le64(&t->pairs, (uint64_t)run.rows_affected);
    dbr_buf_le64(&t->pairs, (uint64_t)run.last_insert_id);
    if (t->reply != NULL) {
        dbr_rows_end(&t->rows, &t->results[i]);
        t->results[i].rows_affected = run.rows_affected;
        t->results[i].last_insert_id = run.last_insert_id;
    }
    if (transaction->expect != NULL && transaction->expect[i] >= 0 &&
        run.rows_affected != transaction->expect[i]) {
        char words[80];
        (void)snprintf(words, sizeof(words), "%lld rows affected, %d expected",
                       (long long)run.rows_affected, transaction->expect[i]);
        return attempt_fail(t, DEBROS_ECONFLICT, 0, i + 1, words);
    }
    return 0;
}

static int run_all(struct attempt *t)
{
    size_t count = count_results(t);
    if (t->reply != NULL) {
        t->results = dbr_arena_calloc(&t->reply->arena, count, sizeof(*t->results));
        if (t->results == NULL) {
            return out_of_memory(t->a);
        }
        dbr_rows_init(&t->rows, &t->reply->arena, DBR_SQL_MAX_REPLY);
    }
    for (size_t i = 0; i < count && t->err == 0; i++) {
        int err =
            i > 0 && dbr_db_is_over_budget(t->ns->db) ? DBR_APPLY_LATER : run_one(t, i);
        if (err != 0) {
            return err;
        }
    }
    if (t->err == 0 && dbr_streams_are_touched(&t->ns->db->streams)) {
        struct dbr_run run;
        t->ns->db->index = t->item->index; /* an open trial has an earlier one */
        if (dbr_run_end_transaction(&run, t->ns->db) != 0) {
            t->undone = run.undone;
            t->is_torn = run.is_torn;
            return run.trouble ? tell_trouble(t, &run)
                               : attempt_fail(t, run.err, run.reason, count, run.detail);
        }
    }
    /* Deferred foreign keys would stop the commit of the whole batch. */
    if (t->err == 0 && dbr_orphans_are_counted(t->ns->db)) {
        dbr_counters_fail_commit(t->ns->db);
        return attempt_fail(t, DEBROS_ESQL, SQLITE_CONSTRAINT_FOREIGNKEY, count,
                            "FOREIGN KEY constraint failed");
    }
    char wrong[400] = "";
    int reason = 0;
    t->ns->db->may_stop = t->a->is_long; /* it may read all tables */
    int rc = t->err == 0 ? dbr_script_check(t->ns->db, &reason, wrong, sizeof(wrong))
                         : SQLITE_OK;
    t->ns->db->may_stop = false;
    if (rc != SQLITE_OK) {
        return dbr_apply_storage_error(t->a, t->ns, rc);
    }
    if (wrong[0] != '\0') {
        dbr_counters_refuse(t->ns->db);
        return attempt_fail(t, DEBROS_ESQL, reason, count, wrong);
    }
    return t->pairs.failed ? out_of_memory(t->a) : 0;
}

/* Like run_all(). It fails if it needs more pages than the namespace has left. */
static int run_within_reserve(struct attempt *t)
{
    struct dbr_namespace *ns = t->ns;
    uint64_t before = ns->size; /* as it was committed */
    uint64_t after = 0;
    uint64_t ceiling = dbr_reserve_limit(t->a, ns, t->item->transaction);
    int rc = ceiling == 0 || t->is_open ? SQLITE_OK : dbr_reserve_size(&before, ns);
    int err = rc == SQLITE_OK ? run_all(t) : dbr_apply_storage_error(t->a, ns, rc);
    if (ceiling == 0 || err != 0 || t->err != 0) {
        return err;
    }
    rc = dbr_reserve_size(&after, ns);
    if (rc != SQLITE_OK) {
        return dbr_apply_storage_error(t->a, ns, rc);
    }
    if (after > before && after > ceiling) {
        t->err = DEBROS_ENOSPC;
        t->reason = DEBROS_REASON_DATABASE_FULL;
        dbr_usage_explain_size(t->detail, sizeof(t->detail), ns->db, after);
    }
    return 0;
}

/* It has run, and gives nothing. */
static int note_done(struct attempt *t)
{
    if (t->reply != NULL) {
        t->results = dbr_arena_calloc(&t->reply->arena, 1, sizeof(*t->results));
    }
    dbr_buf_le64(&t->pairs, 0);
    dbr_buf_le64(&t->pairs, 0);
    return t->pairs.failed || (t->reply != NULL && t->results == NULL)
               ? out_of_memory(t->a)
               : 0;
}

/* ---- A transaction ----------------------------------------------------------------- */

static void fill_reply(const struct attempt *t)
{
    DBR_FAILPOINT("store.transaction.fill_reply");
    struct dbr_sql_reply *reply = t->reply;
    if (reply == NULL) {
        return;
    }
    reply->counters = t->counters;
    if (t->err != 0) {
        (void)dbr_sql_reply_fail(reply, t->err, "%s", t->detail);
        reply->reason = t->reason;
        reply->failed = t->failed;
    } else if (t->rows.too_large) {
        (void)dbr_sql_reply_fail(
            reply, DEBROS_ELIMIT,
            "the transaction is applied, but its results are larger than "
            "%u bytes: read them in parts",
            DBR_SQL_MAX_REPLY);
        reply->reason = DEBROS_REASON_RESULT_TOO_LARGE;
    } else if (t->rows.failed) {
        (void)dbr_sql_reply_fail(
            reply, DEBROS_ENOMEM,
            "the transaction is applied, but memory was short for its "
            "results");
        reply->reason = DEBROS_REASON_RESULT_LOST;
    } else {
        reply->results = t->results;
        reply->n_results = count_results(t);
    }
}

/* Skipped indexes do not count, so a write happens once also across a recovery. */
static uint64_t horizon_before(const struct dbr_store *store, uint64_t index)
{
    uint64_t span = store->config.request_horizon;
    if (store->gap_to > store->gap_from && index > store->gap_to &&
        index - store->gap_to <= span) {
        span += store->gap_to - store->gap_from;
    }
    return index > span ? index - span : 0;
}

uint64_t dbr_attempt_oldest(const struct dbr_apply *a, const struct dbr_apply_item *item)
{
    return horizon_before(a->store, item->index);
}

/* The lowest index whose requests stay in the file. Those of _system for longer: it may
 * be ahead of a file that a crash has left behind, whose entries ask it once more. The
 * log does not go back so far. */
static uint64_t oldest_kept(const struct dbr_apply *a, const struct dbr_apply_item *item,
                            const struct dbr_namespace *ns)
{
    uint64_t last = dbr_attempt_oldest(a, item);
    return ns != a->store->system ? last : horizon_before(a->store, last);
}

int dbr_attempt_raise_fence(struct dbr_apply *a, const struct dbr_apply_item *item,
                            struct dbr_namespace *ns, uint64_t index)
{
    const struct dbr_sql_transaction *t = item->transaction;
    if (a->proposes == 0 || (!t->is_repeated && t->age_ms == 0)) {
        return 0;
    }
    int rc = dbr_dedup_raise_fence(ns->db, t, index, dbr_attempt_oldest(a, item));
    return rc == SQLITE_OK ? 0 : dbr_apply_storage_error(a, ns, rc);
}

int dbr_attempt_remember(struct dbr_apply *a, const struct dbr_apply_item *item,
                         struct dbr_namespace *ns, const struct dbr_dedup_record *record)
{
    dbr_assert(ns->begun && record->index == item->index);
    struct dbr_dedup_record dated = *record;
    dated.time_ms = a->proposes != 0 ? item->time_ms : 0;
    int rc =
        dbr_dedup_add(ns->db, &item->transaction->key, &dated, oldest_kept(a, item, ns));
    return rc == SQLITE_OK ? dbr_attempt_raise_fence(a, item, ns, item->index)
                           : dbr_apply_storage_error(a, ns, rc);
}

/* Undoes what a failed attempt has done. If that needs a whole rollback, its neighbours
 * run again without it. */
static int undo(struct attempt *t)
{
    struct dbr_namespace *ns = t->ns;
    bool is_whole =
        t->is_open || (t->a->mode->rolls_back_schema && ns->db->schema_changed);
    if ((t->undone || is_whole) && !t->a->one_by_one && !t->is_open) {
        return DBR_APPLY_ONE_BY_ONE;
    }
    if (t->is_open) { /* a trial can have any size */
        dbr_apply_discard(ns);
        t->undone = true;
    } else if (is_whole && !t->undone) {
        int rc = dbr_builtin_run(ns->db, DBR_BUILTIN_ROLLBACK);
        if (rc != SQLITE_OK) {
            return dbr_apply_storage_error(t->a, ns, rc);
        }
        t->undone = true;
    }
    if (t->undone) {
        ns->begun = false;
        ns->db->dedup->knows_paged = false; /* the marks are undone too */
        if (t->is_open) {
            dbr_dedup_drop(ns->db);
        }
        return dbr_apply_begin(t->a, ns);
    }
    if (!t->saved) {
        bool changed = sqlite3_total_changes64(ns->db->sql) != ns->db->changes_base;
        /* An INSERT can count a deferred key, and then fail before it writes its row. */
        changed = changed || dbr_orphans_are_counted(ns->db);
        return changed || t->is_torn ? DBR_APPLY_WITH_SAVEPOINTS : 0;
    }
    int rc = dbr_builtin_run(ns->db, DBR_BUILTIN_ROLLBACK_TO);
    return rc == SQLITE_OK ? 0 : dbr_apply_storage_error(t->a, ns, rc);
}

/* Ends the attempt, remembers what became of it. */
static int settle(struct attempt *t)
{
    struct dbr_namespace *ns = t->ns;
    /* The failure is not remembered: a client that has lost its way may send it again. */
    if (t->err != 0 && dbr_apply_is_abandoned(t->item)) {
        return dbr_apply_abandon(t->a, ns);
    }
    bool stays = t->err == 0 || t->is_partial;
    int err = stays ? 0 : undo(t);
    if (err != 0) {
        return err;
    }
    if (!stays) {
        dbr_changes_cut(&ns->db->changes, t->undone ? NULL : t->last_change);
    }
    int rc = SQLITE_OK;
    if (t->saved && !t->undone) {
        rc = dbr_builtin_run(ns->db, DBR_BUILTIN_RELEASE);
    }
    if (t->err != 0 && ns->db->schema_changed) {
        dbr_db_clear_cache(ns->db);
    }
    struct dbr_dedup_record request = {.index = t->item->index,
                                       .status = t->err,
                                       .failed = t->failed,
                                       .detail = dbr_bytes(t->detail, strlen(t->detail))};
    if (t->err == 0) {
        request.results = dbr_bytes(t->pairs.data, t->pairs.len);
    }
    return rc == SQLITE_OK ? dbr_attempt_remember(t->a, t->item, ns, &request)
                           : dbr_apply_storage_error(t->a, ns, rc);
}

/* SQLite itself undoes a single statement that fails, unless it was told not to (OR FAIL,
 * RAISE(FAIL)): undo() sees that, and the batch runs again carefully. A savepoint costs
 * as much as the statement. */
static bool needs_savepoint(const struct dbr_apply *a,
                            const struct dbr_sql_transaction *transaction)
{
    static const char *const plain[] = {"INSERT", "UPDATE", "DELETE", "REPLACE"};
    if (a->with_savepoints || transaction->n_statements != 1 ||
        transaction->expect != NULL) {
        return true;
    }
    enum dbr_command_type type = dbr_command_type(transaction->statements->sql);
    if (dbr_command_is_kv(type) ||
        (dbr_command_is_stream(type) && dbr_commands[type].right != DBR_FOR_ADMIN)) {
        return false;
    }
    const char *word = dbr_sql_skip_blanks(transaction->statements[0].sql);
    for (size_t i = 0; i < DBR_COUNT(plain); i++) {
        if (strncasecmp(word, plain[i], strlen(plain[i])) == 0) {
            return false;
        }
    }
    return true;
}

/* For health: of several the last one that was seen. */
static void note_bad_index(struct dbr_store *store, const struct dbr_namespace *ns)
{
    char of[DBR_SQL_MAX_NAME + 20];
    int len = snprintf(of, sizeof(of), " of the namespace %s", ns->name);
    size_t had = strlen(store->bad_index);
    if (ns->db->dates_fault[0] != '\0') {
        (void)snprintf(store->bad_index, sizeof(store->bad_index), "%s%s",
                       ns->db->dates_fault, of);
    } else if (had > (size_t)len &&
               strcmp(store->bad_index + had - (size_t)len, of) == 0) {
        store->bad_index[0] = '\0'; /* it is gone */
    }
}

/* Other date functions need another connection. */
int dbr_attempt_use_dates(struct dbr_apply *a, const struct dbr_apply_item *item,
                          struct dbr_namespace *ns)
{
    struct dbr_dates_set dates = DBR_DATES_FIRST_SET;
    bool is_known = ns->db->dates_known;
    int rc = dbr_dates_needed(ns->db, item->feature_level, item->transaction, &dates);
    if (rc != SQLITE_OK) {
        return dbr_apply_storage_error(a, ns, rc);
    }
    if (!is_known && ns->db->dates_known) {
        note_bad_index(a->store, ns);
    }
    if (!dbr_dates_equal(dates, ns->db->dates)) {
        if (a->is_inline) {
            return DBR_APPLY_LATER;
        }
        int err = dbr_apply_commit(a);
        if (err == 0) {
            err = dbr_namespace_open_again(a->store, ns, dates, &a->job->detail);
        }
        if (err == 0) {
            err = dbr_apply_begin(a, ns);
        }
        if (err != 0) {
            return err;
        }
    }
    return 0;
}

/* What came before in the batch commits, and so does what follows. */
static int stand_alone(struct dbr_apply *a, struct dbr_namespace *ns)
{
    int err = a->is_inline ? DBR_APPLY_LATER : dbr_apply_commit(a);
    return err == 0 ? dbr_apply_begin(a, ns) : err;
}

static int run_statements(struct attempt *t)
{
    struct dbr_db *db = t->ns->db;
    dbr_apply_use_item(t->a, t->item, db);
    t->last_change = db->changes.last;
    if (!t->is_open) {
        dbr_db_begin_transaction(db, t->item->seed, t->item->index);
        dbr_script_begin(db, t->item->transaction);
    }
    bool was_unreadable = dbr_db_is_unreadable(db);
    if (!t->is_open) { /* a large trial cannot run again */
        dbr_budget_begin(t->a, t->item, t->ns);
    }
    int err = t->is_done ? note_done(t) : run_within_reserve(t);
    dbr_budget_end(t->ns);
    t->is_partial = t->is_partial && t->err == 0;
    t->err = t->is_partial ? DEBROS_ESQL : t->err;
    t->counters = db->counters.own;
    t->ns->is_stale = t->ns->is_stale || (was_unreadable && db->schema_changed);
    db->is_restricted = false;
    dbr_script_end(db);
    return db->stopped ? DBR_APPLY_LATER : err;
}

int dbr_attempt_run_long(struct dbr_apply *a, const struct dbr_apply_item *item,
                         enum dbr_attempt_kind kind)
{
    struct dbr_hold *hold = a->hold;
    bool is_open = kind == DBR_ATTEMPT_OPEN_TRIAL;
    struct attempt t = {.a = a,
                        .item = item,
                        .ns = &hold->ns,
                        .reply = hold->reply,
                        .is_replay = is_open || kind == DBR_ATTEMPT_TX_COMMIT,
                        .is_open = is_open,
                        .is_done = kind == DBR_ATTEMPT_DONE};
    dbr_assert(a->is_long);
    int err = run_statements(&t);
    if (err == 0) {
        fill_reply(&t);
    }
    hold->result = (struct dbr_hold_result){.status = t.err,
                                            .stays = t.err == 0 || t.is_partial,
                                            .failed = t.failed,
                                            .pairs = t.pairs};
    memcpy(hold->result.detail, t.detail, sizeof(t.detail));
    dbr_rows_finish(&t.rows);
    return err;
}

int dbr_attempt_run(struct dbr_apply *a, const struct dbr_apply_item *item,
                    struct dbr_namespace *ns, enum dbr_attempt_kind kind)
{
    DBR_FAILPOINT("store.transaction.attempt_run");
    dbr_assert(ns->begun && item->index > ns->applied);
    bool is_open = kind == DBR_ATTEMPT_OPEN_TRIAL;
    struct attempt t = {.a = a,
                        .item = item,
                        .ns = ns,
                        .is_replay = is_open || kind == DBR_ATTEMPT_TX_COMMIT,
                        .is_open = is_open,
                        .is_done = kind == DBR_ATTEMPT_DONE};
    bool is_alone = dbr_level_has_scripts(item->feature_level) &&
                    dbr_script_is_alone(item->transaction);
    int err = is_alone && !is_open ? stand_alone(a, ns) : 0;
    if (err == 0 && item->wanted) {
        err = dbr_apply_add_outcome(a, item, ns, &t.reply);
    }
    if (err != 0) {
        ns->is_stale = ns->is_stale || is_open; /* it has the settings of the trial */
        return err;
    }
    dbr_buf_init(&t.pairs);
    t.saved = !is_open && needs_savepoint(a, item->transaction);
    int rc = t.saved ? dbr_builtin_run(ns->db, DBR_BUILTIN_SAVEPOINT) : SQLITE_OK;
    if (rc != SQLITE_OK) {
        err = dbr_apply_storage_error(a, ns, rc);
    } else {
        err = run_statements(&t);
    }
    if (err == 0) {
        err = settle(&t);
    }
    if (err == 0) {
        fill_reply(&t);
        err = dbr_apply_save(a, item, ns, t.reply);
    }
    if (ns == a->store->system) {
        a->store->registry_stale = true;
        a->system_ran = true;
    }
    dbr_rows_finish(&t.rows);
    dbr_buf_finish(&t.pairs);
    /* A trial may have left savepoints, to which no neighbour may go back. */
    return err == 0 && (is_alone || is_open) ? dbr_apply_commit(a) : err;
}

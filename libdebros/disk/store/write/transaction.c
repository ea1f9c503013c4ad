#include "store/write/transaction.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "store/write/attempt.h"
#include "store/write/tx_trial.h"

static int answer_doubt(struct dbr_apply *a, const struct dbr_apply_item *item,
                        const struct dbr_namespace *ns, const char *doubt)
{
    struct dbr_sql_reply *reply = NULL;
    int err = dbr_apply_add_outcome(a, item, ns->begun ? ns : NULL, &reply);
    if (err == 0) {
        (void)dbr_sql_reply_fail(reply, DEBROS_ETIMEDOUT,
                                 "%s between two tries of the write, so it may have "
                                 "happened: check that before you send it again",
                                 doubt);
        reply->reason = DEBROS_REASON_OUTCOME_UNKNOWN;
    }
    return err;
}

struct earlier_try {
    struct dbr_dedup_record record;
    sqlite3_stmt *stmt; /* has the bytes of the record: reset it */
    const char *doubt;  /* why there is no record; or NULL */
};

/* SQLITE_ROW: the write must not run. SQLITE_DONE: it is new. */
static int find_earlier_try(struct earlier_try *out, const struct dbr_apply *a,
                            const struct dbr_apply_item *item, struct dbr_db *db,
                            uint64_t max)
{
    const struct dbr_sql_transaction *t = item->transaction;
    bool has_age = a->proposes != 0 && t->age_ms != 0;
    uint64_t oldest = dbr_attempt_oldest(a, item);
    uint64_t min = has_age ? 0 : oldest;
    int rc = dbr_dedup_find(db, &t->key, min, max, &out->record, &out->stmt);
    if (rc == SQLITE_DONE) {
        (void)sqlite3_reset(out->stmt);
        out->doubt = "the role of this key has changed";
        rc = dbr_dedup_find_alias(db, t, min, max);
    }
    if (rc == SQLITE_DONE && has_age) {
        out->doubt = "too many other writes came";
        rc = dbr_dedup_may_have_forgotten(db, oldest, item->time_ms, t->age_ms);
    }
    /* With a lower `max`, the write is for another database. ERASE may run twice. */
    if (rc == SQLITE_DONE && a->proposes != 0 && max == item->index &&
        !dbr_command_is(t->statements, DBR_CMD_ERASE)) {
        out->doubt = "an erasure or too many other writes came";
        rc = dbr_dedup_is_fenced(db, &t->key, oldest);
    }
    return rc;
}

/* Answers with what `ns` remembers of indexes up to `max`. *known is false when that is
 * nothing. */
static int recall(struct dbr_apply *a, const struct dbr_apply_item *item,
                  struct dbr_namespace *ns, uint64_t max, bool *known)
{
    DBR_FAILPOINT("store.transaction.recall");
    struct earlier_try found = {0};
    int err = 0;
    int rc = find_earlier_try(&found, a, item, ns->db, max);
    *known = rc == SQLITE_ROW;
    if (*known && item->wanted) {
        err = found.doubt != NULL ? answer_doubt(a, item, ns, found.doubt)
                                  : dbr_apply_recall(a, item, ns, &found.record);
    }
    if (rc != SQLITE_ROW && rc != SQLITE_DONE) {
        err = dbr_apply_storage_error(a, ns, rc);
    }
    (void)sqlite3_reset(found.stmt);
    if (err == 0 && *known && found.doubt == NULL && ns->begun) {
        err = dbr_attempt_raise_fence(a, item, ns, found.record.index);
    }
    return err;
}

/* The file holds the entry already: only an answer may be missing. */
static int answer_skipped(struct dbr_apply *a, const struct dbr_apply_item *item,
                          struct dbr_namespace *ns)
{
    bool known = false;
    if (!item->wanted || dbr_apply_has_outcome(a, item)) {
        return 0;
    }
    int err = recall(a, item, ns, item->index, &known);
    if (err == 0 && !known) {
        struct dbr_sql_reply *reply = NULL;
        err = dbr_apply_add_outcome(a, item, NULL, &reply);
        if (err == 0) {
            (void)dbr_sql_reply_fail(reply, DEBROS_ETIMEDOUT,
                                     "applied long ago: what became of it is forgotten");
            reply->reason = DEBROS_REASON_OUTCOME_UNKNOWN;
        }
    }
    return err;
}

/* ---- Namespaces that do not exist -----------------------------------------------------
 *
 * The answer is remembered as any other, in _system's file, which gave it: whoever was
 * told that there is no such namespace must not find that a late copy of the request was
 * applied after all, once somebody had made it. */

static const char no_namespace[] = "there is no namespace '%s'";

static int answer_unknown(struct dbr_apply *a, const struct dbr_apply_item *item,
                          const struct dbr_namespace *pending)
{
    struct dbr_sql_reply *reply = NULL;
    if (!item->wanted || dbr_apply_has_outcome(a, item)) {
        return 0;
    }
    int err = dbr_apply_add_outcome(a, item, pending, &reply);
    if (err == 0) {
        (void)dbr_sql_reply_fail(reply, DEBROS_ENOTFOUND, no_namespace,
                                 item->transaction->ns);
        reply->reason = DEBROS_REASON_NO_SUCH_NAMESPACE;
    }
    return err;
}

static int apply_unknown(struct dbr_apply *a, const struct dbr_apply_item *item)
{
    struct dbr_namespace *system = a->store->system;
    char detail[sizeof(no_namespace) + DBR_SQL_MAX_NAME];
    bool known = false;
    if (item->index <= system->applied) {
        return answer_unknown(a, item, NULL);
    }
    if (a->is_inline) {
        return DBR_APPLY_LATER;
    }
    int err = dbr_apply_begin(a, system);
    if (err == 0) {
        err = recall(a, item, system, item->index, &known);
    }
    if (err != 0 || known) {
        return err;
    }
    (void)snprintf(detail, sizeof(detail), no_namespace, item->transaction->ns);
    struct dbr_dedup_record request = {.index = item->index,
                                       .status = DEBROS_ENOTFOUND,
                                       .detail = dbr_bytes(detail, strlen(detail))};
    a->store->last_unknown = item->index;
    err = dbr_attempt_remember(a, item, system, &request);
    return err != 0 ? err : answer_unknown(a, item, system);
}

/* Whether a request that was answered before `ns` was made may be the same. */
static bool may_have_been_unknown(const struct dbr_apply *a,
                                  const struct dbr_apply_item *item,
                                  const struct dbr_namespace *ns)
{
    uint64_t from = dbr_attempt_oldest(a, item);
    return a->store->last_unknown != 0 && a->store->last_unknown >= from &&
           ns->created >= from && ns != a->store->system;
}

/* Short statements that were short before, on a file with nothing else to do. */
static bool is_quick(const struct dbr_apply *a, const struct dbr_apply_item *item,
                     struct dbr_namespace *ns)
{
    const struct dbr_sql_transaction *transaction = item->transaction;
    if (ns == a->store->system || dbr_wal_plan_is_due(a->store, ns)) {
        return false;
    }
    if (a->proposes != 0 && dbr_tx_can_commit(ns, item)) {
        return true; /* its statements have run, and light.h has admitted it */
    }
    uint32_t steps = 0;
    for (size_t i = 0; i < transaction->n_statements; i++) {
        uint32_t last = dbr_quick_steps(ns->db, transaction->statements[i].sql, false);
        steps += last;
        if (last == 0 || steps > DBR_QUICK_STEPS) {
            return false;
        }
    }
    return true;
}

static bool is_new(const struct dbr_apply *a, const struct dbr_apply_item *item,
                   struct dbr_namespace *ns, uint64_t max)
{
    struct earlier_try found = {0};
    int rc = find_earlier_try(&found, a, item, ns->db, max);
    (void)sqlite3_reset(found.stmt);
    return rc == SQLITE_DONE;
}

bool dbr_apply_is_new_item(const struct dbr_apply *a, const struct dbr_apply_item *item,
                           struct dbr_namespace *ns)
{
    return is_new(a, item, ns, item->index) &&
           (!may_have_been_unknown(a, item, ns) ||
            is_new(a, item, a->store->system, ns->created));
}

int dbr_apply_use(struct dbr_apply *a, struct dbr_namespace *ns)
{
    if (ns != NULL && ns->is_idle && a->is_inline) {
        return DBR_APPLY_LATER;
    }
    return ns != NULL ? dbr_idle_use(a->store, ns, &a->job->detail) : 0;
}

int dbr_apply_skip_item(struct dbr_apply *a, const struct dbr_apply_item *item,
                        struct dbr_namespace *ns, bool *is_answered)
{
    *is_answered = ns == NULL || item->index <= ns->applied;
    if (ns == NULL) {
        return apply_unknown(a, item);
    }
    if (a->is_inline && !is_quick(a, item, ns)) {
        return DBR_APPLY_LATER;
    }
    return *is_answered ? answer_skipped(a, item, ns) : 0;
}

int dbr_apply_begin_item(struct dbr_apply *a, const struct dbr_apply_item *item,
                         struct dbr_namespace *ns, bool *is_answered)
{
    int err = dbr_apply_begin(a, ns);
    *is_answered = false;
    if (err == 0) {
        err = recall(a, item, ns, item->index, is_answered);
    }
    if (err == 0 && !*is_answered && may_have_been_unknown(a, item, ns)) {
        err = recall(a, item, a->store->system, ns->created, is_answered);
    }
    return err;
}

/* ---- All transactions of an entry -------------------------------------------------- */

/* Everything up to `index` is in the files that the entry touched. One by one, they
 * commit too. Until then a repeated entry is known by the keys of its requests. */
static int end_entry(struct dbr_apply *a, uint64_t index)
{
    DBR_FAILPOINT("store.apply.end_entry");
    struct dbr_namespace *ns = NULL;
    for (ns = a->store->open; ns != NULL; ns = ns->next_open) {
        if (!ns->in_entry) {
            continue;
        }
        int err = dbr_apply_begin(a, ns);
        int rc = err == 0 ? dbr_dedup_flush(ns->db) : SQLITE_OK;
        if (rc != SQLITE_OK) {
            err = dbr_apply_storage_error(a, ns, rc);
        }
        if (err != 0) {
            return err;
        }
        ns->reached = index;
        ns->in_entry = false;
    }
    return a->one_by_one ? dbr_apply_commit(a) : 0;
}

int dbr_apply_transactions(struct dbr_apply *a, const struct dbr_sql_entry *entry,
                           uint64_t index, bool wanted)
{
    dbr_assert(a->mode != NULL && index != 0);
    if (a->is_inline && a->store->registry_stale) {
        return DBR_APPLY_LATER; /* reading it can create and close databases */
    }
    dbr_vfs_set_time(a->store->vfs, entry->time_ms);
    dbr_store_set_clock(a->store, entry->clock_ms);
    for (size_t i = 0; i < entry->n_transactions; i++) {
        struct dbr_apply_item item = {.index = index,
                                      .feature_level = entry->feature_level,
                                      .number = (uint16_t)i,
                                      .seed = entry->seed + i,
                                      .clock_ms = entry->clock_ms,
                                      .time_ms = entry->time_ms,
                                      .wanted = wanted,
                                      .transaction = &entry->transactions[i],
                                      .request = dbr_apply_request_at(a, i)};
        int err = dbr_apply_is_abandoned(&item) ? 0 : a->mode->run(a, &item);
        if (err == 0 && a->one_by_one) {
            err = dbr_apply_commit(a);
        }
        if (err != 0) {
            return err;
        }
    }
    return end_entry(a, index);
}

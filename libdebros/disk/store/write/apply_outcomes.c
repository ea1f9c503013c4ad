/* What a job answers: only once the request's namespace has committed. */
#include <string.h>

#include "store/write/batch.h"
#include "base/alloc.h"
#include "base/detail.h"
#include "db/dedup/saved_answers.h"

bool dbr_apply_has_outcome(const struct dbr_apply *a, const struct dbr_apply_item *item)
{
    for (const struct dbr_apply_outcome *o = a->job->outcomes; o != NULL; o = o->next) {
        if (dbr_sql_key_equal(&o->key, &item->transaction->key) &&
            o->reply->index == item->index) {
            return true;
        }
    }
    return false;
}

int dbr_apply_add_outcome(struct dbr_apply *a, const struct dbr_apply_item *item,
                          const struct dbr_namespace *ns, struct dbr_sql_reply **out)
{
    struct dbr_apply_pending *pending = dbr_calloc(1, sizeof(*pending));
    struct dbr_apply_outcome *outcome = dbr_calloc(1, sizeof(*outcome));
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (pending == NULL || outcome == NULL || reply == NULL) {
        dbr_free(pending);
        dbr_free(outcome);
        dbr_sql_reply_destroy(reply);
        return dbr_detail_set(&a->job->detail, DEBROS_ENOMEM, "apply: out of memory");
    }
    reply->index = item->index;
    *outcome = (struct dbr_apply_outcome){.key = item->transaction->key, .reply = reply};
    *pending =
        (struct dbr_apply_pending){.next = a->pending, .outcome = outcome, .ns = ns};
    a->pending = pending;
    *out = reply;
    return 0;
}

/* ---- Requests that come again ------------------------------------------------------ */

/* Whoever writes a key knows all but its version, and the request's row has that. */
static bool is_remembered(const debros_statement *statement, const debros_result *result)
{
    return result->n_columns == 0 ||
           (dbr_command_is_kv(dbr_command_type(statement->sql)) &&
            result->n_columns == 1 &&
            (result->n_rows == 0 || result->last_insert_id != 0));
}

/* No more than its encoding takes. */
static size_t size_at_least(const debros_result *result)
{
    size_t size = 0;
    for (size_t i = 0; i < result->n_rows * result->n_columns; i++) {
        const debros_value *cell = &result->cells[i];
        bool has_bytes = cell->type == DEBROS_TEXT || cell->type == DEBROS_BLOB;
        size += 2 + (has_bytes ? cell->as.bytes.len : 0);
    }
    return size;
}

static bool is_worth_saving(const struct dbr_sql_transaction *transaction,
                            const struct dbr_sql_reply *reply)
{
    bool is_known = true;
    size_t size = 0;
    for (size_t i = 0; i < reply->n_results; i++) {
        const debros_result *result = &reply->results[i];
        is_known = is_known && is_remembered(&transaction->statements[i], result);
        size += size_at_least(result);
    }
    return !is_known && size <= DBR_SAVED_ANSWERS_BYTES;
}

int dbr_apply_save(struct dbr_apply *a, const struct dbr_apply_item *item,
                   struct dbr_namespace *ns, const struct dbr_sql_reply *reply)
{
    const struct dbr_sql_transaction *transaction = item->transaction;
    struct dbr_buf frame = {0};
    if (!a->mode->saves_answers || reply == NULL || reply->status != 0 ||
        !is_worth_saving(transaction, reply)) {
        return 0;
    }
    dbr_sql_frame_reply(&frame, 0, reply);
    int rc = frame.failed ? SQLITE_NOMEM : SQLITE_OK;
    if (rc == SQLITE_OK && frame.len <= DBR_SAVED_ANSWERS_BYTES) {
        rc = dbr_saved_answers_add(ns->db, &transaction->key, transaction->confirmed,
                                   dbr_bytes(frame.data, frame.len));
    }
    dbr_buf_finish(&frame);
    return rc == SQLITE_OK ? 0 : dbr_apply_storage_error(a, ns, rc);
}

/* SQLITE_DONE: it is no answer to the request in the entry `index`, which was forgotten
 * and ran once more, or a newer program's. */
static int read_saved(struct dbr_sql_reply *out, uint64_t index, debros_bytes saved)
{
    struct dbr_sql_frame frame;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    int err = dbr_sql_frame_decode(&frame, &arena, saved);
    struct dbr_sql_reply *reply =
        err == 0 && frame.kind == DBR_SQL_FRAME_REPLY ? frame.reply : NULL;
    bool is_it = reply != NULL && reply->index == index;
    if (is_it) {
        struct dbr_sql_reply empty = *out;
        *out = *reply;
        *reply = empty;
    }
    dbr_sql_reply_destroy(reply);
    dbr_arena_finish(&arena);
    return is_it ? SQLITE_ROW : err == DEBROS_ENOMEM ? SQLITE_NOMEM : SQLITE_DONE;
}

int dbr_apply_recall(struct dbr_apply *a, const struct dbr_apply_item *item,
                     struct dbr_namespace *ns, const struct dbr_dedup_record *request)
{
    struct dbr_sql_reply *reply = NULL;
    sqlite3_stmt *stmt = NULL;
    debros_bytes saved = {0};
    int rc = SQLITE_DONE;
    int err = dbr_apply_add_outcome(a, item, ns->begun ? ns : NULL, &reply);
    if (err != 0) {
        return err;
    }
    if (a->mode->saves_answers && request->status == 0) {
        rc = dbr_saved_answers_find(ns->db, &item->transaction->key, &saved, &stmt);
    }
    if (rc == SQLITE_ROW) {
        rc = read_saved(reply, request->index, saved);
    }
    if (rc == SQLITE_DONE) {
        dbr_dedup_reply(reply, request);
    } else if (rc != SQLITE_ROW) {
        err = dbr_apply_storage_error(a, ns, rc);
    }
    (void)sqlite3_reset(stmt);
    return err;
}

/* ---- Answers of a batch ------------------------------------------------------------ */

void dbr_apply_keep_outcomes(struct dbr_apply *a, const struct dbr_namespace *ns)
{
    struct dbr_apply_outcome **end = &a->job->outcomes;
    struct dbr_apply_outcome *kept = NULL; /* in order again */
    struct dbr_apply_pending **at = &a->pending;
    while (*at != NULL) {
        struct dbr_apply_pending *pending = *at;
        if (pending->ns != ns) {
            at = &pending->next;
            continue;
        }
        *at = pending->next;
        pending->outcome->next = kept;
        kept = pending->outcome;
        dbr_free(pending);
    }
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = kept;
}

void dbr_apply_drop_outcomes(struct dbr_apply *a)
{
    while (a->pending != NULL) {
        struct dbr_apply_pending *next = a->pending->next;
        dbr_sql_reply_destroy(a->pending->outcome->reply);
        dbr_free(a->pending->outcome);
        dbr_free(a->pending);
        a->pending = next;
    }
}

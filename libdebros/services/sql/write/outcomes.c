/* Answers of writes that are applied: for those who wait, and for those who ask again. */
#include "command/token.h"
#include "sql/batch.h"
#include "sql/internal.h"
#include "sql/write/answers.h"
#include "sql/write/state.h"

/* The request that waits for `key`, in the batches up to `applied`. */
static struct dbr_pending *find_waiter(struct dbr_sql *sql, const struct dbr_sql_key *key,
                                       uint64_t applied)
{
    struct dbr_list *b;
    struct dbr_list *item;
    for (b = sql->writes->entries.next; b != &sql->writes->entries; b = b->next) {
        struct dbr_sql_batch *batch = DBR_LIST_ENTRY(b, struct dbr_sql_batch, link);
        if (batch->index > applied) {
            break;
        }
        for (item = batch->items.next; item != &batch->items; item = item->next) {
            struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, batch);
            if (dbr_sql_key_equal(&p->transaction.key, key)) {
                return p;
            }
        }
    }
    return NULL;
}

/* Whether the result has only the new version of a key. A client makes that from the
 * request's row (runtime/calls/kv_answer.c). All clients that confirm answers can do
 * this. */
static bool is_version(const struct dbr_pending *p, const debros_result *result, size_t i)
{
    return p != NULL && p->transaction.confirmed > 0 && i < p->transaction.n_statements &&
           dbr_sql_tx_step(p) == DBR_TX_NONE &&
           dbr_command_of(&p->transaction.statements[i])->stores &&
           result->n_columns == 1 && (result->n_rows == 0 || result->last_insert_id != 0);
}

/* The databases remember no reasons, and rows only of small answers. `p` may be NULL. */
static bool is_forgotten(const struct dbr_pending *p, const struct dbr_sql_reply *reply)
{
    for (size_t i = 0; i < reply->n_results; i++) {
        if (reply->results[i].n_columns > 0 && !is_version(p, &reply->results[i], i)) {
            return true;
        }
    }
    return reply->reason != 0;
}

/* Of keys, callers know what their operation gives: runtime/calls/kv_answer.c. */
static bool gives_rows(const struct dbr_sql_transaction *transaction)
{
    for (size_t i = 0; i < transaction->n_statements; i++) {
        if (dbr_sql_returns_rows(transaction->statements[i].sql)) {
            return true;
        }
    }
    return false;
}

/* What the databases remember becomes the whole answer, or the word that it is lost. */
static struct dbr_sql_reply *complete(struct dbr_sql *sql, const struct dbr_pending *p,
                                      struct dbr_sql_reply *reply)
{
    struct dbr_sql_reply *kept =
        dbr_answers_find(&sql->writes->answers, &p->transaction.key);
    if (kept != NULL) {
        dbr_sql_reply_destroy(reply);
        return kept;
    }
    if (reply->status == 0 && dbr_sql_tx_step(p) == DBR_TX_NONE &&
        gives_rows(&p->transaction)) {
        dbr_sql_reply_fail(reply, DEBROS_EIO,
                           "the write is done, but its result is lost, because the "
                           "connection or the leader was lost meanwhile: do not send it "
                           "again, but read what you need");
        reply->reason = DEBROS_REASON_RESULT_LOST;
    }
    return reply;
}

void dbr_sql_settle(struct dbr_sql *sql, struct dbr_apply_outcome *outcomes,
                    uint64_t applied, dbr_time now)
{
    while (outcomes != NULL) {
        struct dbr_apply_outcome *next = outcomes->next;
        struct dbr_sql_reply *reply = outcomes->reply;
        struct dbr_pending *p = find_waiter(sql, &outcomes->key, applied);
        bool is_local = p != NULL && p->origin.is_local;
        if (reply->is_recalled && p != NULL) {
            reply = complete(sql, p, reply);
        } else if (!reply->is_recalled && !is_local && is_forgotten(p, reply)) {
            dbr_answers_keep(&sql->writes->answers, &outcomes->key,
                             p != NULL ? p->transaction.ns : "", reply, now);
        }
        if (p != NULL) {
            dbr_sql_finish(sql, p, reply, now);
        } else {
            dbr_sql_reply_destroy(reply);
        }
        dbr_free(outcomes);
        outcomes = next;
    }
}

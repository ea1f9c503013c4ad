#include "sql/lease/table.h"

#include <stdio.h>

#include "base/alloc.h"
#include "base/check.h"
#include "sql/batch.h"
#include "sql/internal.h"
#include "sql/lease/times.h"

void dbr_leases_init(struct dbr_leases *leases)
{
    dbr_list_init(&leases->active);
}

static void destroy(struct dbr_leases *leases, struct dbr_lease *lease)
{
    dbr_assert(!dbr_lease_has_waiters(lease) && dbr_list_is_empty(&lease->ahead) &&
               dbr_list_is_empty(&lease->calls));
    HASH_DELETE(hh, leases->table, lease);
    dbr_list_remove(&lease->link);
    dbr_buf_finish(&lease->passed);
    dbr_free(lease);
}

void dbr_leases_finish(struct dbr_leases *leases)
{
    while (leases->table != NULL) {
        destroy(leases, leases->table);
    }
}

struct dbr_lease *dbr_lease_find(const struct dbr_leases *leases, const char *ns)
{
    struct dbr_lease *lease;
    HASH_FIND(hh, leases->table, ns, strlen(ns), lease);
    return lease;
}

/* Forgets the leases that nobody has used for the age of a transaction. */
static void sweep(struct dbr_leases *leases, dbr_time now)
{
    struct dbr_lease *lease;
    struct dbr_lease *tmp;
    leases->sweep_at = dbr_time_add(now, DBR_LEASE_RECALL_MS);
    HASH_ITER(hh, leases->table, lease, tmp)
    {
        if (dbr_list_is_empty(&lease->link) && now - lease->used_at >= DBR_TX_AGE_MS) {
            destroy(leases, lease);
        }
    }
}

void dbr_leases_announce_again(struct dbr_leases *leases)
{
    for (struct dbr_lease *l = leases->table; l != NULL; l = l->hh.next) {
        l->announce_at = 0;
    }
}

struct dbr_lease *dbr_lease_of(struct dbr_leases *leases, const char *ns, dbr_time now)
{
    if (leases->sweep_at <= now) {
        sweep(leases, now);
    }
    struct dbr_lease *lease = dbr_lease_find(leases, ns);
    if (lease == NULL && (lease = dbr_calloc(1, sizeof(*lease))) != NULL) {
        (void)snprintf(lease->ns, sizeof(lease->ns), "%s", ns);
        dbr_list_init(&lease->link);
        dbr_list_init(&lease->queue);
        dbr_list_init(&lease->keys);
        dbr_list_init(&lease->ahead);
        dbr_list_init(&lease->calls);
        HASH_ADD_KEYPTR(hh, leases->table, lease->ns, strlen(lease->ns), lease);
        if (!dbr_hash_added(lease)) {
            dbr_free(lease);
            return NULL;
        }
    }
    if (lease != NULL) {
        lease->used_at = now;
    }
    return lease;
}

bool dbr_lease_is_in_use(const struct dbr_lease *lease, dbr_time now)
{
    return lease->is_moving || !dbr_list_is_empty(&lease->link) ||
           now - lease->used_at < DBR_LEASE_RECALL_MS;
}

static uint32_t count(const struct dbr_list *list)
{
    uint32_t n = 0;
    for (const struct dbr_list *i = list->next; i != list; i = i->next) {
        n++;
    }
    return n;
}

uint32_t dbr_lease_count_waiters(const struct dbr_lease *lease)
{
    return count(&lease->queue) + count(&lease->keys);
}

/* The cluster's own writes do not wait, and a key must not expire because its renewal
 * waits. */
bool dbr_lease_must_queue(const struct dbr_pending *p)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    size_t n = 0;
    while (n < t->n_statements && dbr_command_is(&t->statements[n], DBR_CMD_KV_TOUCH)) {
        n++;
    }
    return !p->is_query && !p->internal && !p->write.is_expiry && n < t->n_statements &&
           dbr_sql_members_command(p) == NULL;
}

static bool writes_only_keys(const struct dbr_pending *p)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    size_t n = 0;
    while (n < t->n_statements &&
           dbr_command_is_kv(dbr_command_type(t->statements[n].sql))) {
        n++;
    }
    return n == t->n_statements;
}

/* Each new stream of a pool may send it, also beside a transaction of its program. In a
 * replay it can only keep rows, which an ON cannot promise. See db/foreign_keys.h. */
static bool remembers_keys_off(const struct dbr_pending *p)
{
    return p->transaction.n_statements == 1 &&
           strcmp(p->transaction.statements->sql,
                  "/*debros:remember*/PRAGMA foreign_keys = OFF") == 0;
}

bool dbr_lease_is_like_keys(const struct dbr_pending *p)
{
    return writes_only_keys(p) || remembers_keys_off(p);
}

/* ---- The holder -------------------------------------------------------------------- */

bool dbr_lease_is_tried_read(const struct dbr_pending *p)
{
    struct dbr_tx_head head;
    return dbr_tx_head_decode(&head, p->transaction.statements) &&
           head.step == DBR_TX_TRY &&
           head.n_reads > head.first + head.digests.len / DBR_TX_DIGEST_SIZE;
}

uint64_t dbr_lease_seed_of(const struct dbr_pending *p)
{
    struct dbr_tx_head head;
    if (!dbr_tx_head_decode(&head, p->transaction.statements)) {
        return 0;
    }
    return p->transaction.lease == DBR_LEASE_ALIVE ? head.resumes : head.seed;
}

bool dbr_lease_is_of(const struct dbr_lease_holder *holder, const struct dbr_pending *p)
{
    return holder->seed != 0 && dbr_lease_seed_of(p) == holder->seed &&
           dbr_peer_id_equal(&holder->peer, &p->transaction.caller.peer);
}

bool dbr_lease_is_of_holder(const struct dbr_lease *lease, const struct dbr_pending *p)
{
    return dbr_lease_is_of(&lease->holder, p);
}

void dbr_lease_detach(struct dbr_pending *p)
{
    if (dbr_lease_is_pin(p)) {
        p->turn.lease->pin = NULL;
    }
    dbr_list_remove(&p->turn.link);
    p->turn.lease = NULL;
    p->turn.round = 0;
}

void dbr_lease_release(struct dbr_lease *lease)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    struct dbr_list later;
    dbr_list_init(&later);
    DBR_LIST_FOREACH(item, tmp, &lease->calls)
    {
        struct dbr_pending *p = DBR_LEASE_PENDING(item);
        if (p->state == DBR_PENDING_QUEUED) {
            dbr_list_remove(item);
            dbr_list_push_back(&lease->queue, item);
        } else {
            dbr_lease_detach(p);
        }
    }
    DBR_LIST_FOREACH(item, tmp, &lease->queue)
    {
        const struct dbr_pending *p = DBR_LEASE_PENDING(item);
        if (dbr_peer_id_equal(&p->transaction.caller.peer, &lease->holder.peer)) {
            dbr_list_remove(item);
            dbr_list_push_back(&later, item);
        }
    }
    while ((item = dbr_list_pop_front(&later)) != NULL) {
        dbr_list_push_back(&lease->queue, item);
    }
    lease->state = DBR_LEASE_FREE;
    lease->holder = (struct dbr_lease_holder){0};
    lease->pass_ms = 0;
}

static bool is_commit_of_holder(const struct dbr_pending *p)
{
    return dbr_sql_tx_step(p) == DBR_TX_COMMIT &&
           dbr_lease_is_of_holder(p->turn.lease, p);
}

void dbr_leases_proposed(const struct dbr_sql_batch *batch)
{
    const struct dbr_list *items = &batch->items;
    for (struct dbr_list *item = items->next; item != items; item = item->next) {
        struct dbr_pending *p = DBR_LIST_ENTRY(item, struct dbr_pending, batch);
        if (p->turn.lease != NULL && is_commit_of_holder(p)) {
            dbr_lease_release(p->turn.lease);
        }
        dbr_lease_detach(p);
    }
}

static void explain(struct dbr_sql_reply *reply, int cause)
{
    /* The client makes a conflict of EAGAIN if it cannot send its statements again. */
    if (reply->status == DEBROS_ECONFLICT) {
        (void)dbr_sql_reply_fail(reply, reply->status, "%s, and %s",
                                 dbr_tx_loss_words(cause), reply->detail);
    }
    if (reply->status == DEBROS_ECONFLICT || reply->status == DEBROS_EAGAIN) {
        reply->reason = cause;
    }
}

void dbr_lease_request_ends(struct dbr_sql *sql, struct dbr_pending *p,
                            struct dbr_sql_reply *reply, dbr_time now)
{
    struct dbr_lease *lease = p->turn.lease;
    if (p->turn.lease_lost != 0 && reply != NULL) {
        explain(reply, p->turn.lease_lost);
    }
    if (lease == NULL) {
        return;
    }
    bool is_commit = is_commit_of_holder(p);
    bool is_call = dbr_lease_is_of_holder(lease, p) && !dbr_lease_is_pin(p);
    struct dbr_tx_outcome outcome;
    if (is_call && reply != NULL && reply->status == 0 &&
        dbr_tx_outcome_decode(&outcome, reply)) {
        lease->holder.tried_ms = dbr_lease_is_tried_read(p) ? outcome.time_ms : 0;
    }
    sql->leases.has_news = true;
    dbr_assert(p->state != DBR_PENDING_QUEUED || sql->leases.n_queued > 0);
    sql->leases.n_queued -= p->state == DBR_PENDING_QUEUED;
    dbr_lease_detach(p);
    if (is_call && dbr_list_is_empty(&lease->calls)) {
        dbr_lease_call_ends(&lease->holder, p, now);
        lease->used_at = now;
        if (is_commit || !lease->holder.is_known) {
            dbr_lease_release(lease);
        }
    }
}

/* Own requests that wait for an answer, and the results. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "dht/internal.h"

/* A failure counts against a peer only if some other peer has answered within this
 * time. */
#define DEAF_MS 5000

static void remove_pending(struct dbr_dht *dht, struct dbr_dht_pending *pending)
{
    HASH_DEL(dht->pending, pending);
    dbr_list_remove(&pending->in_time);
    dbr_list_remove(&pending->in_op);
    dht->n_asked--;
    dht->n_probes -= pending->why == DBR_DHT_WHY_PROBE;
}

static struct dbr_dht_pending *add_pending(struct dbr_dht *dht)
{
    struct dbr_dht_pending *pending = NULL;
    if (dht->n_asked < dht->config.limits.requests) {
        pending = dbr_calloc(1, sizeof(*pending));
    } else {
        dht->is_starved = true;
    }
    if (pending == NULL) {
        return NULL;
    }
    pending->number = dht->next_number++;
    pending->sent = dht->now;
    HASH_ADD(hh, dht->pending, number, sizeof(pending->number), pending);
    if (!dbr_hash_added(pending)) {
        dbr_free(pending);
        return NULL;
    }
    dbr_list_push_back(&dht->waiting, &pending->in_time);
    dbr_list_init(&pending->in_op);
    dht->n_asked++;
    return pending;
}

bool dbr_dht_ask(struct dbr_dht *dht, const struct dbr_dht_outgoing *question)
{
    struct dbr_dht_pending *pending = add_pending(dht);
    struct dbr_dht_event event = {.peer = question->peer, .one_way = question->one_way};
    struct dbr_buf copy = {0};
    if (pending == NULL) {
        return false;
    }
    pending->why = question->why;
    pending->type = question->type;
    pending->one_way = question->one_way;
    pending->peer = question->peer;
    pending->op = question->op;
    event.type = question->why == DBR_DHT_WHY_CHECK ? DBR_DHT_EVENT_PING
                                                    : DBR_DHT_EVENT_SEND;
    event.request = pending->number;
    dht->n_probes += question->why == DBR_DHT_WHY_PROBE;
    dbr_buf_add(&copy, question->data.data, question->data.len);
    if (!dbr_dht_push(dht, &event, &copy, question->hints)) {
        remove_pending(dht, pending);
        dbr_free(pending);
        return false;
    }
    if (pending->op != NULL) {
        dbr_list_push_back(&pending->op->pending, &pending->in_op);
    }
    dht->counts.sent++;
    return true;
}

void dbr_dht_forget_op(struct dbr_dht_op *op)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &op->pending)
    {
        DBR_LIST_ENTRY(item, struct dbr_dht_pending, in_op)->op = NULL;
        dbr_list_remove(item);
    }
}

/* There is room for requests again. */
static void feed_starved(struct dbr_dht *dht)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    if (!dht->is_starved) {
        return;
    }
    dht->is_starved = false;
    DBR_LIST_FOREACH(item, tmp, &dht->ops)
    {
        dbr_dht_op_step(dht, DBR_LIST_ENTRY(item, struct dbr_dht_op, in_dht));
    }
}

static void probe_is_over(struct dbr_dht *dht, const struct dbr_dht_pending *pending)
{
    struct dbr_dht_contact *contact =
        pending->why == DBR_DHT_WHY_PROBE ? dbr_dht_contact(dht, &pending->peer) : NULL;
    if (contact != NULL) {
        contact->probing = false;
    }
}

/* Does not count if the peer has sent something since the request; then only the request
 * was lost. Nor for a store: the peer has just answered the lookup, and it refuses a
 * record by a reset. */
static void blame(struct dbr_dht *dht, const struct dbr_dht_pending *pending)
{
    const struct dbr_dht_entry *entry = dbr_dht_table_find(&dht->table, &pending->peer);
    dbr_time deaf = dbr_time_add(dht->heard, DEAF_MS);
    if (entry != NULL && entry->seen <= pending->sent &&
        pending->why != DBR_DHT_WHY_STORE) {
        dbr_dht_table_failed(&dht->table, &pending->peer, deaf < pending->sent);
        dbr_dht_doubt(dht, &pending->peer);
    }
}

static void fail(struct dbr_dht *dht, struct dbr_dht_pending *pending)
{
    DBR_FAILPOINT("dht.asking.fail");
    remove_pending(dht, pending);
    dht->counts.failed++;
    probe_is_over(dht, pending);
    blame(dht, pending);
    if (dht->table.n == 0) {
        dbr_dht_refresh_lonely(dht);
    }
    if (pending->op != NULL) {
        dbr_dht_op_failed(dht, pending->op, pending);
    }
    dbr_free(pending);
    feed_starved(dht);
}

static struct dbr_dht_pending *find(const struct dbr_dht *dht, uint64_t number)
{
    struct dbr_dht_pending *pending;
    HASH_FIND(hh, dht->pending, &number, sizeof(number), pending);
    return pending;
}

void dbr_dht_failed(struct dbr_dht *dht, uint64_t request, dbr_time now)
{
    struct dbr_dht_pending *pending = find(dht, request);
    dht->now = now;
    if (pending != NULL) {
        fail(dht, pending);
    }
}

/* Handles a valid answer; `message` is NULL when there is none. */
static void succeed(struct dbr_dht *dht, struct dbr_dht_pending *pending,
                    const struct dbr_dht_message *message)
{
    DBR_FAILPOINT("dht.asking.succeed");
    remove_pending(dht, pending);
    dht->counts.answered++;
    dht->heard = dht->now;
    probe_is_over(dht, pending);
    if (message != NULL) {
        dbr_dht_meet(dht, &pending->peer);
    } else {
        dbr_dht_table_seen(&dht->table, &pending->peer, dht->now);
    }
    if (pending->op != NULL) {
        dbr_dht_op_answered(dht, pending->op, pending, message);
    }
    dbr_free(pending);
    feed_starved(dht);
}

void dbr_dht_answered(struct dbr_dht *dht, uint64_t request, debros_bytes bytes,
                      dbr_time now)
{
    struct dbr_dht_pending *pending = find(dht, request);
    struct dbr_dht_message message;
    struct dbr_arena arena;
    dht->now = now;
    if (pending == NULL) {
        return;
    }
    if (pending->one_way || pending->why == DBR_DHT_WHY_CHECK) {
        succeed(dht, pending, NULL);
        return;
    }
    dbr_arena_init(&arena, DBR_DHT_UNPACKED_MAX);
    if (dbr_dht_message_decode(&message, &arena, bytes) == 0 &&
        message.type == pending->type) {
        succeed(dht, pending, &message);
    } else {
        dht->counts.bad++;
        fail(dht, pending);
    }
    dbr_arena_finish(&arena);
}

dbr_time dbr_dht_pending_deadline(const struct dbr_dht *dht)
{
    if (dbr_list_is_empty(&dht->waiting)) {
        return DBR_TIME_NEVER;
    }
    const struct dbr_dht_pending *oldest =
        DBR_LIST_ENTRY(dht->waiting.next, struct dbr_dht_pending, in_time);
    return dbr_time_add(oldest->sent, dht->config.limits.query.request_ms);
}

void dbr_dht_pending_expire(struct dbr_dht *dht)
{
    while (dbr_dht_pending_deadline(dht) <= dht->now) {
        struct dbr_dht_pending *pending =
            DBR_LIST_ENTRY(dht->waiting.next, struct dbr_dht_pending, in_time);
        struct dbr_dht_event event = {.type = DBR_DHT_EVENT_CANCEL,
                                      .request = pending->number,
                                      .peer = pending->peer};
        (void)dbr_dht_push(dht, &event, NULL, dbr_bytes(NULL, 0));
        fail(dht, pending);
    }
}

void dbr_dht_pending_finish(struct dbr_dht *dht)
{
    while (!dbr_list_is_empty(&dht->waiting)) {
        struct dbr_dht_pending *pending =
            DBR_LIST_ENTRY(dht->waiting.next, struct dbr_dht_pending, in_time);
        remove_pending(dht, pending);
        dbr_free(pending);
    }
}

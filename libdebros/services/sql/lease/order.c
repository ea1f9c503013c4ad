#include "sql/lease/order.h"

#include "base/reader.h"
#include "sql/batch.h"
#include "sql/internal.h"
#include "sql/lease/times.h"
#include "sql/replica.h"
#include "sql/write/state.h"

#define LOOK_MAX 256U /* requests at the start of a queue; later ones stay as they came */

/* The same for each copy of a write, at each leader. */
static uint64_t name_of(const struct dbr_pending *p)
{
    const struct dbr_sql_key *key = &p->transaction.key;
    struct dbr_reader r;
    dbr_reader_init(&r, dbr_bytes(key->client, sizeof(key->client)));
    uint64_t half = dbr_reader_le64(&r);
    return (half ^ dbr_reader_le64(&r)) + key->seq;
}

static void add_batch(struct dbr_buf *list, const struct dbr_sql_batch *batch,
                      const char *ns)
{
    for (const struct dbr_list *i = batch->items.next; i != &batch->items; i = i->next) {
        const struct dbr_pending *p = DBR_LIST_ENTRY(i, struct dbr_pending, batch);
        if (strcmp(p->transaction.ns, ns) == 0 && dbr_lease_must_queue(p) &&
            !dbr_lease_is_like_keys(p)) {
            dbr_buf_le64(list, batch->index);
            dbr_buf_le64(list, name_of(p));
        }
    }
}

bool dbr_lease_order_tell(const struct dbr_sql *sql, struct dbr_pending *p)
{
    const struct dbr_list *entries = &sql->writes->entries;
    struct dbr_buf list = {0};
    if (p->transaction.lease == DBR_LEASE_NONE) {
        return true; /* it has no place to keep */
    }
    for (const struct dbr_list *i = entries->next; i != entries; i = i->next) {
        const struct dbr_sql_batch *batch = DBR_LIST_ENTRY(i, struct dbr_sql_batch, link);
        if (!batch->is_trial && !batch->committed) {
            add_batch(&list, batch, p->transaction.ns);
        }
    }
    bool is_told =
        !list.failed && list.len / DBR_TX_PREDECESSOR_SIZE <= DBR_TX_PREDECESSORS_MAX &&
        dbr_tx_outcome_add_predecessors(p->reply, dbr_bytes(list.data, list.len));
    dbr_buf_finish(&list);
    return is_told;
}

/* ---- At the next leader ------------------------------------------------------------ */

void dbr_lease_order_begin(const struct dbr_sql *sql, struct dbr_lease *lease)
{
    lease->reserved_after = sql->replica->applied;
    lease->passed.len = 0;
    lease->passed.failed = false;
}

void dbr_lease_order_note(struct dbr_lease *lease, const struct dbr_pending *p)
{
    if (lease->state == DBR_LEASE_RESERVED &&
        lease->passed.len < LOOK_MAX * sizeof(uint64_t)) {
        dbr_buf_le64(&lease->passed, name_of(p));
    }
}

static bool has_passed(const struct dbr_lease *lease, uint64_t name)
{
    struct dbr_reader r;
    dbr_reader_init(&r, dbr_bytes(lease->passed.data, lease->passed.len));
    while (dbr_reader_left(&r) > 0) {
        if (dbr_reader_le64(&r) == name) {
            return true;
        }
    }
    return false;
}

/* The writes at the start of a queue. */
struct writes {
    struct dbr_pending *requests[LOOK_MAX];
    uint64_t names[LOOK_MAX];
    size_t n;
};

/* False: `p` stands further behind. */
static bool list_writes(struct writes *out, const struct dbr_lease *lease,
                        const struct dbr_pending *p)
{
    const struct dbr_list *item = lease->queue.next;
    bool is_near = p->turn.lease == NULL; /* a heartbeat */
    out->n = 0;
    for (size_t i = 0; i < LOOK_MAX && item != &lease->queue; i++, item = item->next) {
        struct dbr_pending *other = DBR_LEASE_PENDING(item);
        is_near = is_near || other == p;
        if (other != p && !other->is_query && dbr_sql_tx_step(other) != DBR_TX_TRY) {
            out->requests[out->n] = other;
            out->names[out->n++] = name_of(other);
        }
    }
    return is_near;
}

bool dbr_lease_order_next(struct dbr_pending **out, const struct dbr_sql *sql,
                          const struct dbr_lease *lease, const struct dbr_pending *p,
                          dbr_time now)
{
    struct dbr_tx_head head;
    struct dbr_reader r;
    struct writes writes;
    *out = NULL;
    if (!dbr_tx_head_decode(&head, p->transaction.statements) ||
        head.predecessors.len == 0 || !list_writes(&writes, lease, p)) {
        return true;
    }
    bool may_wait = lease->state == DBR_LEASE_RESERVED &&
                    now < dbr_time_add(lease->holder.idle_since, DBR_LEASE_IDLE_MS);
    dbr_reader_init(&r, head.predecessors);
    while (dbr_reader_left(&r) > 0) {
        uint64_t index = dbr_reader_le64(&r);
        uint64_t name = dbr_reader_le64(&r);
        for (size_t i = 0; i < writes.n; i++) {
            if (writes.names[i] == name) {
                *out = writes.requests[i];
                return true;
            }
        }
        bool is_lost =
            index > lease->reserved_after && index > sql->writes->clock.ready_index;
        if (may_wait && is_lost && !has_passed(lease, name)) {
            return false;
        }
    }
    return true;
}

#include "store/slots.h"

#include <stdio.h>
#include <string.h>

#include "base/detail.h"
#include "store/internal.h"
#include "store/read/tx_snapshot.h"

static int64_t now_ms(const struct dbr_store *store)
{
    const struct dbr_store_config *c = &store->config;
    return c->now_ms == NULL ? 0 : c->now_ms(c->clock_data);
}

void dbr_slots_init(struct dbr_slots *slots)
{
    static const size_t sizes[DBR_STORE_POOLS] = {[DBR_POOL_SNAPSHOTS] =
                                                      DBR_TX_SNAPSHOTS_MAX,
                                                  [DBR_POOL_STREAMS] = DBR_CURSORS_MAX,
                                                  [DBR_POOL_BACKUPS] = DBR_BACKUPS_MAX};
    for (enum dbr_pool_kind kind = 0; kind < DBR_STORE_POOLS; kind++) {
        slots->pools[kind] = (struct dbr_pool){.kind = kind, .size = sizes[kind]};
        slots->n_left[kind] = 0;
    }
    dbr_list_init(&slots->taken);
    dbr_mutex_init(&slots->lock);
}

void dbr_slots_finish(struct dbr_slots *slots)
{
    for (size_t i = 0; i < DBR_STORE_POOLS; i++) {
        dbr_pool_finish(&slots->pools[i]);
    }
    dbr_mutex_finish(&slots->lock);
}

/* With the lock. */
static void release(struct dbr_slots *slots, struct dbr_slot *slot)
{
    if (slot->holder != NULL) {
        dbr_pool_remove(&slots->pools[slot->kind], slot->holder, 1);
        dbr_list_remove(&slot->link);
        slot->holder = NULL;
    }
    if (atomic_exchange(&slot->is_left, false)) {
        slots->n_left[slot->kind]--;
    }
}

/* With the lock. */
static int take(struct dbr_slots *slots, struct dbr_slot *slot, enum dbr_pool_kind kind,
                const struct dbr_query_job *job, debros_detail *why)
{
    struct dbr_pool_holder *holder = NULL;
    /* The jobs of an owner are canceled before its slots are freed. So a late job cannot
     * take a slot that nobody would free. */
    if (atomic_load(&job->canceled)) {
        return dbr_detail_set(why, DEBROS_ECANCELED, "canceled");
    }
    if (slot->holder == NULL) {
        int err = dbr_pool_take(&holder, &slots->pools[kind], dbr_bytes_str(job->ns),
                                job->slot_limit, why);
        if (err != 0) {
            return err;
        }
        release(slots, slot);
        slot->kind = kind;
        slot->holder = holder;
        dbr_list_init(&slot->link);
        dbr_list_push_back(&slots->taken, &slot->link);
    }
    slot->owner = job->owner;
    return 0;
}

int dbr_slot_take(struct dbr_store *store, struct dbr_slot *slot, enum dbr_pool_kind kind,
                  const struct dbr_query_job *job, debros_detail *why)
{
    dbr_mutex_lock(&store->slots->lock);
    int err = take(store->slots, slot, kind, job, why);
    if (err == 0) {
        slot->store = store;
        (void)snprintf(slot->ns, sizeof(slot->ns), "%s", job->ns);
    }
    dbr_mutex_unlock(&store->slots->lock);
    return err;
}

bool dbr_slot_take_or_fail(struct dbr_store *store, struct dbr_slot *slot,
                           enum dbr_pool_kind kind, struct dbr_query_job *job)
{
    debros_detail why;
    int err = dbr_slot_take(store, slot, kind, job, &why);
    if (err != 0) {
        (void)dbr_sql_reply_fail(job->reply, err, "%s", why.text);
        job->reply->reason = debros_detail_reason(&why);
    }
    return err == 0;
}

void dbr_slot_give_back(struct dbr_store *store, struct dbr_slot *slot)
{
    dbr_mutex_lock(&store->slots->lock);
    release(store->slots, slot);
    dbr_mutex_unlock(&store->slots->lock);
}

bool dbr_slot_is_over(struct dbr_store *store, const struct dbr_slot *slot)
{
    struct dbr_slots *slots = store->slots;
    if (!atomic_load(&slot->is_left)) {
        return false;
    }
    int64_t now = now_ms(store);
    dbr_mutex_lock(&slots->lock);
    const struct dbr_pool *pool = &slots->pools[slot->kind];
    bool is_over = now - slot->left_ms >= (int64_t)DBR_OWNER_RETURN_MS ||
                   pool->used + slots->n_left[slot->kind] >= pool->size;
    dbr_mutex_unlock(&slots->lock);
    return is_over;
}

/* Those of `owner`, or of `ns` in this store. */
static void leave_slots(struct dbr_store *store, uint64_t owner, const char *ns)
{
    struct dbr_slots *slots = store->slots;
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    int64_t now = now_ms(store);
    dbr_mutex_lock(&slots->lock);
    DBR_LIST_FOREACH(item, tmp, &slots->taken)
    {
        struct dbr_slot *slot = DBR_LIST_ENTRY(item, struct dbr_slot, link);
        if (ns != NULL ? slot->store == store && strcmp(slot->ns, ns) == 0
                       : owner != 0 && slot->owner == owner) {
            release(slots, slot);
            slot->left_ms = now;
            slots->n_left[slot->kind]++;
            atomic_store(&slot->is_left, true);
        }
    }
    dbr_mutex_unlock(&slots->lock);
}

void dbr_slots_leave(struct dbr_store *store, uint64_t owner)
{
    leave_slots(store, owner, NULL);
}

void dbr_slots_leave_namespace(struct dbr_store *store, const char *ns)
{
    leave_slots(store, 0, ns);
}

void dbr_store_view_pools(struct dbr_pool_view out[DBR_STORE_POOLS],
                          struct dbr_store *store, const struct dbr_access *access)
{
    dbr_mutex_lock(&store->slots->lock);
    for (size_t i = 0; i < DBR_STORE_POOLS; i++) {
        dbr_pool_view(&out[i], &store->slots->pools[i], access);
    }
    dbr_mutex_unlock(&store->slots->lock);
}

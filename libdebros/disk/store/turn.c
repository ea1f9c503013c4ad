#include "store/turn.h"

#include "base/check.h"
#include "store/internal.h"

static void set_applying(struct dbr_store *store, bool is_applying)
{
    bool was_applying = atomic_exchange(&store->is_applying, is_applying);
    dbr_assert(was_applying != is_applying);
    dbr_checks_set_met(NULL);
}

void dbr_turn_take(struct dbr_store *store)
{
    dbr_mutex_lock(&store->lock);
    uint64_t ticket = store->turn.next++;
    while (store->turn.served != ticket) {
        dbr_cond_wait(&store->changed, &store->lock);
    }
    dbr_mutex_unlock(&store->lock);
    set_applying(store, true);
}

bool dbr_turn_try(struct dbr_store *store)
{
    dbr_mutex_lock(&store->lock);
    bool is_free = store->turn.served == store->turn.next;
    store->turn.next += is_free;
    dbr_mutex_unlock(&store->lock);
    if (is_free) {
        set_applying(store, true);
    }
    return is_free;
}

void dbr_turn_end(struct dbr_store *store)
{
    set_applying(store, false);
    dbr_mutex_lock(&store->lock);
    if (++store->turn.served != store->turn.next) {
        dbr_cond_broadcast(&store->changed);
    }
    dbr_mutex_unlock(&store->lock);
}

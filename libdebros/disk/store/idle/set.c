/* Counts the open databases, and sums up the idle ones: idle.h. */
#include "store/idle/idle.h"
#include "store/internal.h"

#define NEWCOMERS_MIN 16U /* of a store */
/* A database has two files. So they get a third, and the readers about as many. */
#define FILES_PER_OPEN 6U

size_t dbr_store_max_open(size_t max_files)
{
    size_t n = max_files / FILES_PER_OPEN;
    return n < DBR_STORE_MAX_OPEN ? n : DBR_STORE_MAX_OPEN;
}

void dbr_store_set_max_open(struct dbr_store *store, size_t max_open)
{
    atomic_store(&store->slots->max_open, max_open);
}

void dbr_idle_touch(struct dbr_store *store, struct dbr_namespace *ns)
{
    uint64_t number = atomic_fetch_add(&store->idle.n_uses, 1) + 1;
    atomic_store_explicit(&ns->use.number, number, memory_order_relaxed);
    atomic_store_explicit(&ns->use.look, store->idle.n_looks, memory_order_relaxed);
}

size_t dbr_idle_share(const struct dbr_store *store)
{
    size_t share = store->slots->max_open / store->slots->n_stores;
    return share > 0 ? share : 1;
}

void dbr_idle_count_open(struct dbr_store *store, int change)
{
    store->idle.n_open += (size_t)change;
    atomic_fetch_add(&store->slots->n_open, (size_t)change);
}

/* A store cannot close the databases of another one. So half of its part is sure. */
bool dbr_idle_is_at_bound(const struct dbr_store *store)
{
    return store->slots->n_open >= store->slots->max_open &&
           store->idle.n_open > (dbr_idle_share(store) + 1) / 2;
}

size_t dbr_idle_max_newcomers(const struct dbr_store *store)
{
    size_t n = DBR_IDLE_NEWCOMERS / store->slots->n_stores;
    return n > NEWCOMERS_MIN ? n : NEWCOMERS_MIN;
}

static bool is_full(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    uint64_t limit = dbr_namespace_limit(store, ns);
    return limit != 0 && ns->idle.used >= limit;
}

static void sum_up(struct dbr_store *store, struct dbr_namespace *ns)
{
    struct dbr_idle_summary *all = &store->idle.summary;
    if (ns->idle.newest_ms > (all->newest != NULL ? all->newest->idle.newest_ms : 0)) {
        all->newest = ns;
    }
    if (!ns->visible) {
        return;
    }
    if (ns->idle.due_ms != 0 && ns->moving == 0 &&
        (all->first_due == NULL || ns->idle.due_ms < all->first_due->idle.due_ms)) {
        all->first_due = ns;
    }
    all->unpaged = ns->is_paged ? all->unpaged : ns;
    if (ns->idle.unreadable[0] != '\0') {
        all->unreadable = ns;
        all->n_unreadable++;
    }
    if (is_full(store, ns)) {
        ns->idle.next_full = all->full;
        all->full = ns;
    }
}

void dbr_idle_add(struct dbr_store *store, struct dbr_namespace *ns)
{
    struct dbr_idle *idle = &store->idle;
    uint64_t bytes = (uint64_t)ns->idle.n_pages * DBR_PAGE_SIZE;
    ns->size = ns->idle.used;
    idle->bytes += bytes;
    idle->largest = bytes > idle->largest ? bytes : idle->largest;
    if (!idle->is_summary_old) {
        sum_up(store, ns);
    }
}

void dbr_idle_remove(struct dbr_store *store, const struct dbr_namespace *ns)
{
    struct dbr_idle *idle = &store->idle;
    idle->bytes -= (uint64_t)ns->idle.n_pages * DBR_PAGE_SIZE;
    idle->is_summary_old = idle->is_summary_old || ns == idle->summary.first_due ||
                           ns == idle->summary.newest || ns == idle->summary.unpaged ||
                           ns->idle.unreadable[0] != '\0' || is_full(store, ns);
}

const struct dbr_idle_summary *dbr_idle_summary(struct dbr_store *store)
{
    if (store->idle.is_summary_old) {
        store->idle.is_summary_old = false;
        store->idle.summary = (struct dbr_idle_summary){0};
        for (struct dbr_namespace *ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
            if (ns->is_idle) {
                sum_up(store, ns);
            }
        }
    }
    return &store->idle.summary;
}

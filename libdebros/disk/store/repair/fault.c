#include "store/repair/fault.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/detail.h"
#include "pages/examine.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "store/internal.h"
#include "vfs/wal_dirty.h"

void dbr_fault_begin(struct dbr_store *store, struct dbr_namespace *ns,
                     const char *format, ...)
{
    char why[DBR_DIFFERS];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(why, sizeof(why), format, args);
    va_end(args);
    if (strcmp(why, ns->fault.why) != 0) {
        dbr_log(store->config.logger, DEBROS_LOG_ERROR, "store", "%s", why);
    }
    dbr_mutex_lock(&store->lock);
    memcpy(ns->fault.why, why, strlen(why) + 1);
    ns->differs = true;
    dbr_mutex_unlock(&store->lock);
    if (ns == store->system) {
        dbr_store_forget_journal(store);
    }
    ns->fault.is_replaying = false;
    ns->fault.n_repaired = ns->checks.n_repaired;
}

void dbr_fault_stall(struct dbr_store *store, struct dbr_namespace *ns)
{
    char words[DBR_VFS_DAMAGE];
    bool is_first = !ns->differs;
    dbr_fault_begin(store, ns, "%s (check the disk)", dbr_vfs_damage(store->vfs, words));
    ns->fault.is_behind = ns->fault.is_behind || is_first;
    ns->fault.is_due = is_first && ns->checks.n_damaged == 0; /* a repair was quicker */
    (void)dbr_vfs_error(store->vfs, true);
    dbr_checks_set_met(NULL);
}

int dbr_fault_look(struct dbr_store *store, struct dbr_namespace *ns,
                   debros_detail *detail)
{
    const char *path = ns->checks.checksums.database;
    int err = dbr_wal_write_dirty(&dbr_pages_of(ns->db)->wal);
    err = err == 0 && !ns->differs ? dbr_examine_again(dbr_pages_of(ns->db)) : err;
    if (err == DEBROS_EPROTO) {
        dbr_fault_begin(store, ns, "%s does not give the sum of entry %llu", path,
                        (unsigned long long)ns->applied);
        return dbr_fault_refuse(ns, detail);
    }
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s/%s: cannot be checked: %s",
                                     store->fs->root, path, debros_strerror(err));
}

void dbr_fault_end(struct dbr_store *store, struct dbr_namespace *ns)
{
    dbr_assert(ns->differs && !ns->fault.is_closed);
    dbr_mutex_lock(&store->lock);
    ns->differs = false;
    ns->fault = (struct dbr_fault){0};
    ns->durable = 0;
    atomic_store(&ns->is_unconfirmed, false);
    dbr_mutex_unlock(&store->lock);
    store->n_repaired++;
}

struct dbr_committed dbr_fault_committed(const struct dbr_namespace *ns)
{
    struct dbr_committed own = {.index = ns->applied};
    if (ns->fault.is_closed || (ns->differs && ns->fault.committed.index >= own.index)) {
        return ns->fault.committed;
    }
    return ns->logged.index == own.index ? ns->logged : own;
}

void dbr_fault_note_state(struct dbr_namespace *ns, bool is_paged)
{
    ns->logged.index = ns->applied;
    ns->logged.sum = ns->idle.sum;
    ns->logged.has_sum =
        (ns->is_idle || dbr_page_sum_get(dbr_pages_of(ns->db), &ns->logged.sum)) &&
        is_paged;
    atomic_store(&ns->is_unconfirmed, ns->applied < ns->durable);
}

void dbr_fault_confirm(struct dbr_namespace *ns, struct dbr_committed state)
{
    if (ns->fault.is_closed && state.has_sum && state.index >= ns->durable &&
        (state.sum == ns->fault.sum_of_file || state.sum == ns->fault.sum_with_wal)) {
        atomic_store(&ns->is_unconfirmed, false);
    }
}

void dbr_fault_learn(struct dbr_namespace *ns, struct dbr_committed state)
{
    if (state.index <= ns->applied &&
        (state.index > ns->logged.index ||
         (state.index == ns->logged.index && !ns->logged.has_sum))) {
        ns->logged = state;
    }
}

void dbr_fault_miss(struct dbr_namespace *ns, struct dbr_committed state)
{
    struct dbr_committed *known = &ns->fault.committed;
    dbr_assert(ns->differs);
    dbr_fault_confirm(ns, state);
    if (ns->fault.base == 0 || (state.has_sum && state.sum == ns->fault.sum_of_file)) {
        ns->fault.base = state.index;
    }
    if (state.index > known->index || (state.index == known->index && state.has_sum)) {
        *known = state;
    }
}

struct dbr_namespace *dbr_fault_met(int err)
{
    struct dbr_checks *checks = dbr_checks_met();
    return checks != NULL && (err == DEBROS_EIO || err == DEBROS_ESQL)
               ? DBR_CONTAINER_OF(checks, struct dbr_namespace, checks)
               : NULL;
}

int dbr_fault_refuse(struct dbr_namespace *ns, debros_detail *detail)
{
    dbr_checks_set_met(&ns->checks);
    return dbr_detail_set(detail, DEBROS_EIO, "%s", ns->fault.why);
}

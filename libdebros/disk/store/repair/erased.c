#include "store/repair/erased.h"

#include <string.h>

#include "access/store_queries.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "store/checkpoint/checkpoint.h"
#include "store/checkpoint/write_back.h"
#include "store/internal.h"
#include "store/keep_files.h"
#include "store/repair/missed.h"
#include "store/repair/quarantine.h"
#include "store/write/replicate.h"

#define WAL_MAX (64U << 10) /* some images of a blank database */

/* ---- The proof ---- */

static bool ask_system(struct dbr_store *store, const char *name)
{
    debros_detail unused;
    sqlite3_stmt *stmt = NULL;
    if (dbr_namespace_renew(store, store->system, &unused) != 0) {
        return false;
    }
    struct dbr_db *db = store->system->db;
    db->trusted = true;
    int rc = sqlite3_prepare_v2(db->sql, DBR_QUERY_IS_UNUSED, -1, &stmt, NULL);
    db->trusted = false;
    rc = rc == SQLITE_OK ? sqlite3_bind_text(stmt, 1, name, -1, SQLITE_STATIC) : rc;
    rc = rc == SQLITE_OK ? dbr_builtin_step(db, stmt) : rc;
    (void)sqlite3_finalize(stmt);
    return rc == SQLITE_ROW;
}

bool dbr_erased_is_unused(struct dbr_store *store, const char *name)
{
    bool is_unused = !dbr_namespace_has_fault(store->system) && ask_system(store, name);
    (void)dbr_vfs_error(store->vfs, true);
    dbr_checks_set_met(NULL);
    return is_unused;
}

/* After a start, each file can be at another entry. */
static bool can_system_tell(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    const struct dbr_namespace *system = store->system;
    return !dbr_namespace_has_fault(system) &&
           !dbr_proposals_exist(dbr_pages_of(system->db)) &&
           store->applied >= system->applied &&
           store->applied >= store->committed_at_open &&
           dbr_fault_committed(ns).index <= store->applied;
}

/* Rows that were just erased must not be kept: shrink.c cuts them off first. */
static bool is_small(struct dbr_fs *fs, const struct dbr_namespace *ns)
{
    char wal[DBR_PATH_MAX];
    uint64_t size = 0;
    uint32_t n_pages = 0;
    if (!ns->fault.is_closed) {
        int rc = dbr_pages_count(dbr_pages_of(ns->db), DBR_PAGES_COMMITTED, &n_pages);
        if (rc != SQLITE_OK || n_pages > DBR_STORE_BLANK_PAGES ||
            (ns->is_replaced && !ns->differs)) {
            return false;
        }
    }
    dbr_path_format(wal, "%s-wal", ns->checks.checksums.database);
    return dbr_fs_size_of(fs, wal, &size) == 0 &&
           (size <= WAL_MAX || !ns->fault.is_closed) &&
           dbr_fs_size_of(fs, ns->checks.checksums.database, &size) == 0 &&
           size <= (uint64_t)DBR_STORE_BLANK_PAGES * DBR_PAGE_SIZE;
}

bool dbr_erased_is_due(struct dbr_store *store, const struct dbr_namespace *ns)
{
    if (!dbr_namespace_has_fault(ns) || ns == store->system || ns->created != 0 ||
        ns->lost != DBR_LOST_NOTHING || ns->fault.forked_at != 0 ||
        dbr_namespace_is_staged(ns) || !can_system_tell(store, ns)) {
        return false;
    }
    bool is_due = is_small(store->fs, ns) && ask_system(store, ns->name);
    (void)dbr_vfs_error(store->vfs, true);
    dbr_checks_set_met(NULL);
    return is_due;
}

/* ---- The new file ---- */

static int make_blank(struct dbr_store *store, struct dbr_namespace *ns,
                      debros_detail *detail)
{
    if (!ns->fault.is_closed && ns->applied == 0 && ns->checks.n_damaged == 0 &&
        ns->checks.is_trusted && !ns->checks.is_lost) {
        return 0; /* an earlier attempt has made it */
    }
    if (!ns->differs) {
        dbr_fault_begin(store, ns, "%s is damaged (check the disk)",
                        ns->checks.checksums.database);
    }
    int err = dbr_quarantine(store, ns, detail);
    /* After a power failure, _system must not list the name again. */
    err = err == 0 ? dbr_store_sync(store, detail) : err;
    err = err == 0 ? dbr_keep_erased(store->fs, ns->name, detail) : err;
    return err == 0 ? dbr_keep_and_empty(store, ns, false, detail) : err;
}

struct erasure {
    struct dbr_apply *a;
    struct dbr_namespace *ns;
    uint64_t index;
};

static int take_erasure(void *data, uint64_t index, const struct dbr_sql_entry *entry)
{
    const struct erasure *e = data;
    int err = 0;
    for (size_t i = 0; err == 0 && i < entry->n_pages; i++) {
        const struct dbr_sql_pages *part = &entry->pages[i];
        if (part->number == e->index && strcmp(part->ns, e->ns->name) == 0) {
            err = dbr_replicate_again(e->a, e->ns, index, part);
        }
    }
    return err;
}

/* Applies the erasure, if the log still has it. Without its index in the file, a start
 * would apply the entries before it. */
static int erase_again(struct dbr_apply *a, struct dbr_namespace *ns)
{
    struct erasure e = {a, ns, ns->fault.committed.index};
    int err = dbr_missed_walk(a->store, ns, take_erasure, &e);
    err = err == 0 || err == DEBROS_ENOTFOUND ? dbr_replicate_show(a) : err;
    dbr_replicate_forget(ns);
    err = err == 0 ? dbr_write_back_one(a->store, ns, &a->job->detail) : err;
    return err == 0 ? dbr_store_sync(a->store, &a->job->detail) : err;
}

int dbr_erased_replace(struct dbr_apply *a, struct dbr_namespace *ns)
{
    struct dbr_store *store = a->store;
    int err = make_blank(store, ns, &a->job->detail);
    if (err != 0 || ns->fault.is_closed) {
        return err;
    }
    err = erase_again(a, ns);
    err = err == 0 ? dbr_checkpoint_forget(store, ns->name, &a->job->detail) : err;
    if (err != 0) {
        return err;
    }
    if (ns->differs) {
        dbr_fault_end(store, ns);
    }
    dbr_log(store->config.logger, DEBROS_LOG_WARN, "store",
            "%s/%s is made anew: its namespace has moved, or was erased", store->fs->root,
            ns->checks.checksums.database);
    return 0;
}

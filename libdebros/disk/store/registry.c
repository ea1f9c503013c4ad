/* What _system knows: which namespaces exist, their limits, and who may use them. */
#include <string.h>

#include "access/journal.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "db/run.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "store/internal.h"
#include "store/usage.h"
#include "store/write/reserve.h"

/* ---- The journal ---- */

struct news {
    bool lacks_journal;
    uint64_t last; /* id; 0: not known */
    bool is_plain;
};

/* After an error all rows are read, and that reports it. */
static struct news look_at_journal(struct dbr_store *store, uint64_t after)
{
    struct dbr_db *db = store->system->db;
    struct news news = {0};
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(db, DBR_BUILTIN_JOURNAL_LOOK, &stmt);
    if (rc == SQLITE_OK) {
        (void)sqlite3_bind_int64(stmt, 1, (int64_t)after);
        rc = dbr_builtin_step(db, stmt);
    }
    if (rc == SQLITE_ROW && !store->system->differs) {
        news.last = (uint64_t)sqlite3_column_int64(stmt, 0);
        news.is_plain = sqlite3_column_int(stmt, 1) != 0;
    }
    news.lacks_journal = rc == SQLITE_ERROR;
    (void)sqlite3_reset(stmt);
    return news;
}

int dbr_namespaces_add_journal(struct dbr_store *store)
{
    if (!store->journal.is_wanted) {
        return SQLITE_OK;
    }
    store->journal.is_wanted = false; /* if this is undone, a later job wants it again */
    return dbr_builtin_exec(store->system->db, DBR_JOURNAL_CREATE);
}

/* ---- The rows ---- */

static int select_own(struct dbr_db *db, sqlite3_stmt **stmt)
{
    int rc = dbr_builtin_get(db, DBR_BUILTIN_OWN_NAMESPACES, stmt);
    /* Without the table `cluster` there is no other group. */
    return rc == SQLITE_ERROR ? dbr_builtin_get(db, DBR_BUILTIN_NAMESPACES, stmt) : rc;
}

static bool is_valid(const char *name, int64_t created)
{
    return name != NULL && dbr_namespace_name_ok(name) && created >= 1 &&
           strcmp(name, DBR_SQL_SYSTEM_NAMESPACE) != 0;
}

int dbr_namespaces_list_durable(struct dbr_store *store,
                                int (*each)(struct dbr_store *store, const char *name,
                                            debros_detail *detail),
                                debros_detail *detail)
{
    struct dbr_db *db = dbr_namespace_find(store, DBR_SQL_SYSTEM_NAMESPACE)->db;
    sqlite3_stmt *stmt = NULL;
    int err = 0;
    int rc = select_own(db, &stmt);
    while (rc == SQLITE_OK && err == 0 &&
           (rc = dbr_builtin_step(db, stmt)) == SQLITE_ROW) {
        const char *name = (const char *)sqlite3_column_text(stmt, 0);
        int64_t created = sqlite3_column_int64(stmt, 1);
        rc = name != NULL ? SQLITE_OK : sqlite3_errcode(db->sql);
        if (is_valid(name, created) && (uint64_t)created <= store->durable) {
            err = each(store, name, detail);
        }
    }
    (void)sqlite3_reset(stmt);
    if (err != 0 || rc == SQLITE_DONE) {
        return err;
    }
    err = dbr_run_trouble(rc, dbr_vfs_error(store->vfs, true));
    dbr_checks_set_met(NULL);
    return dbr_is_exhaustion(err)
               ? dbr_detail_set(detail, err, "%s: the cluster's tables: %s",
                                DBR_SQL_SYSTEM_NAMESPACE, dbr_exhaustion_text(err))
               : 0;
}

static void note_change(struct dbr_store *store, struct dbr_namespace *ns)
{
    store->idle.is_summary_old = store->idle.is_summary_old || ns->is_idle;
    dbr_list_remove(&ns->unpublished);
    dbr_list_push_back(&store->unpublished, &ns->unpublished);
}

/* Of a new file: entries up to its creation are not for it. But a file names only
 * committed entries, and a leader also sees the rows that it has just proposed. */
static uint64_t first_index(const struct dbr_store *store, uint64_t created)
{
    const struct dbr_namespace *system = store->system;
    if (created <= system->applied || created > system->proposed_at) {
        return created;
    }
    return system->applied > 0 ? system->applied : 1;
}

static int reload_row(struct dbr_store *store, sqlite3_stmt *stmt, debros_detail *detail)
{
    DBR_FAILPOINT("store.namespace.reload_row");
    struct dbr_namespace *ns = NULL;
    const char *name = (const char *)sqlite3_column_text(stmt, 0);
    int64_t created = sqlite3_column_int64(stmt, 1);
    if (!is_valid(name, created)) {
        return 0;
    }
    if (dbr_namespace_find(store, name) == NULL) {
        (void)dbr_idle_make_room(store);
    }
    int err = dbr_namespace_open(store, name, first_index(store, (uint64_t)created), &ns,
                                 detail);
    if (err == 0 && ns->created != (uint64_t)created) {
        ns->created = (uint64_t)created;
        note_change(store, ns);
    }
    return err;
}

/* Reads the feature level. A cluster of libdebros 0.1 has no row for it. */
static int reload_feature_level(struct dbr_store *store)
{
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(store->system->db, DBR_BUILTIN_FEATURE_LEVEL, &stmt);
    if (rc == SQLITE_ERROR) {
        return SQLITE_DONE; /* the table does not exist yet */
    }
    if (rc == SQLITE_OK) {
        rc = dbr_builtin_step(store->system->db, stmt);
    }
    if (rc == SQLITE_ROW || rc == SQLITE_DONE) {
        bool is_there = rc == SQLITE_ROW;
        store->feature_level = is_there ? (uint32_t)sqlite3_column_int64(stmt, 0) : 0;
        store->replicates_statements = !dbr_level_replicates_pages(store->feature_level);
        store->gap_from = is_there ? (uint64_t)sqlite3_column_int64(stmt, 1) : 0;
        store->gap_to = is_there ? (uint64_t)sqlite3_column_int64(stmt, 2) : 0;
        rc = SQLITE_DONE;
    }
    (void)sqlite3_reset(stmt);
    return rc;
}

/* A fault of one namespace is none of the registry. The read has noted it for the repair,
 * and the old size counts until the next commit. */
static void reload_size(struct dbr_store *store, struct dbr_namespace *ns)
{
    uint64_t size = 0;
    if (ns->hold != NULL) {
        return;
    }
    if (dbr_namespace_used(ns, &size) == SQLITE_OK) {
        ns->size = size;
    } else {
        (void)dbr_vfs_error(store->vfs, true);
        dbr_checks_set_met(NULL);
    }
}

static int reload_limits(struct dbr_store *store)
{
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(store->system->db, DBR_BUILTIN_SIZE_LIMITS, &stmt);
    if (rc == SQLITE_ERROR) {
        return SQLITE_DONE; /* the table does not exist yet */
    }
    while (rc == SQLITE_OK &&
           (rc = dbr_builtin_step(store->system->db, stmt)) == SQLITE_ROW) {
        const char *name = (const char *)sqlite3_column_text(stmt, 0);
        struct dbr_namespace *ns = name != NULL ? dbr_namespace_find(store, name) : NULL;
        rc = SQLITE_OK;
        if (ns != NULL) {
            dbr_reserve_set(ns, (uint64_t)sqlite3_column_int64(stmt, 1),
                            (uint64_t)sqlite3_column_int64(stmt, 2));
            reload_size(store, ns);
        }
    }
    (void)sqlite3_reset(stmt);
    return rc;
}

static int reload_moving(struct dbr_store *store)
{
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(store->system->db, DBR_BUILTIN_MOVING, &stmt);
    if (rc == SQLITE_ERROR) {
        return SQLITE_DONE; /* the table does not exist yet */
    }
    while (rc == SQLITE_OK &&
           (rc = dbr_builtin_step(store->system->db, stmt)) == SQLITE_ROW) {
        const char *name = (const char *)sqlite3_column_text(stmt, 0);
        struct dbr_namespace *ns = name != NULL ? dbr_namespace_find(store, name) : NULL;
        rc = name != NULL ? SQLITE_OK : SQLITE_NOMEM;
        if (ns != NULL) {
            ns->moving = (uint64_t)sqlite3_column_int64(stmt, 1);
        }
    }
    (void)sqlite3_reset(stmt);
    return rc;
}

/* With an id of the journal, only what has changed behind it. */
static struct dbr_access *read_access(struct dbr_store *store, uint64_t after)
{
    struct dbr_access *access = NULL;
    sqlite3_stmt *stmt = NULL;
    debros_detail detail;
    debros_result result;
    struct dbr_arena arena;
    struct dbr_rows rows;
    if (dbr_namespace_renew(store, store->system, &detail) != 0 ||
        dbr_builtin_get(store->system->db,
                        after != 0 ? DBR_BUILTIN_JOURNAL_ACCESS : DBR_BUILTIN_ACCESS,
                        &stmt) != SQLITE_OK) {
        return NULL;
    }
    if (after != 0) {
        (void)sqlite3_bind_int64(stmt, 1, (int64_t)after);
    }
    dbr_arena_init(&arena, 0);
    dbr_rows_init(&rows, &arena, DBR_SQL_MAX_REPLY);
    int rc = dbr_builtin_step(store->system->db, stmt);
    dbr_rows_begin(&rows, stmt);
    for (; rc == SQLITE_ROW; rc = dbr_builtin_step(store->system->db, stmt)) {
        dbr_rows_add(&rows, stmt);
    }
    (void)sqlite3_reset(stmt);
    if (rc == SQLITE_DONE && !rows.too_large) {
        dbr_rows_end(&rows, &result);
        access =
            rows.failed ? NULL : dbr_access_create(&result, atomic_load(&store->applied));
    }
    dbr_rows_finish(&rows);
    dbr_arena_finish(&arena);
    return access;
}

static struct dbr_access *try_access(struct dbr_store *store, uint64_t after)
{
    dbr_checks_set_met(NULL);
    struct dbr_access *access = store->system->differs ? NULL : read_access(store, after);
    if (access == NULL && dbr_fault_met(DEBROS_EIO) == store->system) {
        dbr_fault_stall(store, store->system);
    }
    return access;
}

struct dbr_access *dbr_namespaces_access(struct dbr_store *store)
{
    return try_access(store, 0);
}

struct dbr_access *dbr_namespaces_next_access(struct dbr_store *store)
{
    debros_detail unused;
    struct news news = {0};
    if (!store->system->differs &&
        dbr_namespace_renew(store, store->system, &unused) == 0) {
        news = look_at_journal(store, store->journal.access);
    }
    if (news.last / DBR_JOURNAL_RENEW != store->journal.access / DBR_JOURNAL_RENEW) {
        news.is_plain = false;
    }
    struct dbr_access *access =
        try_access(store, news.is_plain ? store->journal.access : 0);
    if (access == NULL) {
        store->journal.access = 0;
        return NULL;
    }
    access->is_patch = news.is_plain;
    access->has_journal = news.last != 0;
    store->journal.is_wanted =
        news.lacks_journal && access->n_listed >= store->config.journal_from;
    /* The node may replace this table by one that has only what is committed. */
    if (!dbr_proposals_exist(dbr_pages_of(store->system->db))) {
        store->journal.access = news.last;
    }
    return access;
}

/* These two return SQLite's code. *err: a database cannot be opened. */
static int reload_changed(struct dbr_store *store, int *err, debros_detail *detail)
{
    sqlite3_stmt *stmt = NULL;
    int rc = dbr_builtin_get(store->system->db, DBR_BUILTIN_JOURNAL_REGISTRY, &stmt);
    rc = rc == SQLITE_OK ? sqlite3_bind_int64(stmt, 1, (int64_t)store->journal.registry)
                         : rc;
    while (rc == SQLITE_OK && *err == 0 &&
           (rc = dbr_builtin_step(store->system->db, stmt)) == SQLITE_ROW) {
        *err = reload_row(store, stmt, detail);
        const char *name = (const char *)sqlite3_column_text(stmt, 0);
        struct dbr_namespace *ns = name != NULL ? dbr_namespace_find(store, name) : NULL;
        uint64_t created = (uint64_t)sqlite3_column_int64(stmt, 1);
        uint64_t max_size = (uint64_t)sqlite3_column_int64(stmt, 2);
        rc = name != NULL ? SQLITE_OK : SQLITE_NOMEM;
        if (ns != NULL && (ns->created != created || ns->max_size != max_size)) {
            ns->created = created;
            dbr_reserve_set(ns, max_size, 0);
            note_change(store, ns);
            reload_size(store, ns);
        }
    }
    (void)sqlite3_reset(stmt);
    return rc;
}

static int reload_all(struct dbr_store *store, int *err, debros_detail *detail)
{
    sqlite3_stmt *stmt = NULL;
    for (struct dbr_namespace *ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
        ns->created = ns->max_size = ns->moving = 0;
        note_change(store, ns);
    }
    store->idle.is_summary_old = true;
    if (store->system->fault.is_closed) {
        return SQLITE_DONE;
    }
    int rc = select_own(store->system->db, &stmt);
    if (rc == SQLITE_ERROR) {
        return SQLITE_DONE; /* the table does not exist yet */
    }
    while (rc == SQLITE_OK && *err == 0 &&
           (rc = dbr_builtin_step(store->system->db, stmt)) == SQLITE_ROW) {
        *err = reload_row(store, stmt, detail);
        rc = SQLITE_OK;
    }
    (void)sqlite3_reset(stmt);
    rc = rc == SQLITE_DONE ? reload_feature_level(store) : rc;
    rc = rc == SQLITE_DONE ? reload_limits(store) : rc;
    return rc == SQLITE_DONE ? reload_moving(store) : rc;
}

int dbr_namespaces_reload(struct dbr_store *store, debros_detail *detail)
{
    int err = dbr_namespace_renew(store, store->system, detail);
    if (err != 0) {
        return err;
    }
    struct news news = look_at_journal(store, store->journal.registry);
    int rc = news.is_plain ? reload_changed(store, &err, detail)
                           : reload_all(store, &err, detail);
    if (err == 0 && rc != SQLITE_DONE) {
        char words[DBR_VFS_DAMAGE];
        err = dbr_run_trouble(rc, dbr_vfs_error(store->vfs, false));
        err = err == 0 ? DEBROS_EIO : err;
        dbr_detail_set(detail, err, "%s: the cluster's tables: %s",
                       DBR_SQL_SYSTEM_NAMESPACE,
                       dbr_db_message(store->system->db, words));
    }
    store->journal.registry = err == 0 ? news.last : 0;
    store->registry_stale = err != 0;
    return err;
}

int dbr_namespaces_follow(struct dbr_store *store, debros_detail *detail)
{
    int err = dbr_namespaces_reload(store, detail);
    if (dbr_fault_met(err) != store->system) {
        return err;
    }
    dbr_fault_stall(store, store->system);
    store->registry_stale = true;
    return 0;
}

static void publish(struct dbr_store *store)
{
    struct dbr_list *link = NULL;
    struct dbr_list *next = NULL;
    dbr_mutex_lock(&store->lock);
    DBR_LIST_FOREACH(link, next, &store->unpublished)
    {
        struct dbr_namespace *ns =
            DBR_LIST_ENTRY(link, struct dbr_namespace, unpublished);
        ns->visible = dbr_namespace_exists(store, ns);
        if (!ns->visible && ns->last_index != 0) {
            dbr_slots_leave_namespace(store, ns->name);
        }
        store->n_moving -= ns->last_index != 0;
        ns->last_index = ns->moving;
        store->n_moving += ns->last_index != 0;
    }
    atomic_store(&store->has_moving, store->n_moving > 0);
    dbr_mutex_unlock(&store->lock);
    DBR_LIST_FOREACH(link, next, &store->unpublished)
    {
        struct dbr_namespace *ns =
            DBR_LIST_ENTRY(link, struct dbr_namespace, unpublished);
        if (ns->is_idle) {
            store->idle.is_summary_old = true;
            dbr_store_note_usage_of(store, ns);
        }
        if (ns->visible || ns->created == 0) { /* else its row is not committed yet */
            dbr_list_remove(link);
        }
    }
}

void dbr_namespaces_publish(struct dbr_store *store)
{
    if (!store->system->differs) {
        publish(store);
    }
}

int dbr_namespaces_resume(struct dbr_store *store, debros_detail *detail)
{
    int err = dbr_namespaces_follow(store, detail);
    if (err == 0 && !store->registry_stale) {
        publish(store);
        dbr_fault_end(store, store->system);
    }
    return err;
}

int dbr_namespace_for(struct dbr_store *store, const char *name, uint64_t index,
                      struct dbr_namespace **out, debros_detail *detail)
{
    *out = NULL;
    if (strcmp(name, DBR_SQL_SYSTEM_NAMESPACE) == 0) {
        *out = store->system;
        return 0;
    }
    if (store->registry_stale) {
        int err = dbr_namespaces_reload(store, detail);
        if (err != 0) {
            return err;
        }
    }
    struct dbr_namespace *ns = dbr_namespace_find(store, name);
    if (ns != NULL && ns->created != 0 && ns->created < index) {
        *out = ns;
    }
    return 0;
}

/* What _system knows: which namespaces exist, their limits, and who may use them. */
#include <string.h>

#include "base/detail.h"
#include "base/failpoint.h"
#include "db/run.h"
#include "pages/pages.h"
#include "store/internal.h"
#include "store/reserve.h"

static int reload_row(struct dbr_store *store, sqlite3_stmt *stmt, debros_detail *detail)
{
    DBR_FAILPOINT("store.namespace.reload_row");
    struct dbr_namespace *ns = NULL;
    const char *name = (const char *)sqlite3_column_text(stmt, 0);
    int64_t created = sqlite3_column_int64(stmt, 1);
    if (name == NULL || !dbr_namespace_name_ok(name) || created < 1 ||
        strcmp(name, DBR_SQL_SYSTEM_NAMESPACE) == 0) {
        return 0;
    }
    /* Entries up to its creation are not for it. */
    int err = dbr_namespace_open(store, name, (uint64_t)created, &ns, detail);
    if (err == 0) {
        ns->created = (uint64_t)created;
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
        store->gap_from = is_there ? (uint64_t)sqlite3_column_int64(stmt, 1) : 0;
        store->gap_to = is_there ? (uint64_t)sqlite3_column_int64(stmt, 2) : 0;
        rc = SQLITE_DONE;
    }
    (void)sqlite3_reset(stmt);
    return rc;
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
            rc = ns->hold != NULL ? rc : dbr_pages_used(dbr_pages_of(ns->db), &ns->size);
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

static struct dbr_access *read_access(struct dbr_store *store)
{
    struct dbr_access *access = NULL;
    sqlite3_stmt *stmt = NULL;
    debros_detail detail;
    debros_result result;
    struct dbr_arena arena;
    struct dbr_rows rows;
    if (dbr_namespace_renew(store, store->system, &detail) != 0 ||
        dbr_builtin_get(store->system->db, DBR_BUILTIN_ACCESS, &stmt) != SQLITE_OK) {
        return NULL;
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

struct dbr_access *dbr_namespaces_access(struct dbr_store *store)
{
    dbr_checks_set_met(NULL);
    struct dbr_access *access = store->system->differs ? NULL : read_access(store);
    if (access == NULL && dbr_fault_met(DEBROS_EIO) == store->system) {
        dbr_fault_stall(store, store->system);
    }
    return access;
}

int dbr_namespaces_reload(struct dbr_store *store, debros_detail *detail)
{
    struct dbr_namespace *ns = NULL;
    sqlite3_stmt *stmt = NULL;
    for (ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
        ns->created = ns->max_size = ns->moving = 0;
    }
    if (store->system->fault.is_closed) {
        store->registry_stale = false;
        return 0;
    }
    int err = dbr_namespace_renew(store, store->system, detail);
    if (err != 0) {
        return err;
    }
    int rc = dbr_builtin_get(store->system->db, DBR_BUILTIN_OWN_NAMESPACES, &stmt);
    if (rc == SQLITE_ERROR) { /* without the table `cluster` there is no other group */
        rc = dbr_builtin_get(store->system->db, DBR_BUILTIN_NAMESPACES, &stmt);
    }
    if (rc == SQLITE_ERROR) {
        store->registry_stale = false; /* the table does not exist yet */
        return 0;
    }
    while (rc == SQLITE_OK &&
           (rc = dbr_builtin_step(store->system->db, stmt)) == SQLITE_ROW) {
        err = reload_row(store, stmt, detail);
        rc = err == 0 ? SQLITE_OK : SQLITE_DONE;
    }
    (void)sqlite3_reset(stmt);
    if (err == 0 && rc == SQLITE_DONE) {
        rc = reload_feature_level(store);
    }
    if (err == 0 && rc == SQLITE_DONE) {
        rc = reload_limits(store);
    }
    if (err == 0 && rc == SQLITE_DONE) {
        rc = reload_moving(store);
    }
    if (err == 0 && rc != SQLITE_DONE) {
        char words[DBR_VFS_DAMAGE];
        err = dbr_run_trouble(rc, dbr_vfs_error(store->vfs, false));
        err = err == 0 ? DEBROS_EIO : err;
        dbr_detail_set(detail, err, "%s: the cluster's tables: %s",
                       DBR_SQL_SYSTEM_NAMESPACE,
                       dbr_db_message(store->system->db, words));
    }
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
    bool has_moving = false;
    (void)pthread_mutex_lock(&store->lock);
    for (struct dbr_namespace *ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
        ns->visible = dbr_namespace_exists(store, ns);
        if (!ns->visible && ns->last_index != 0) {
            dbr_slots_leave_namespace(store, ns->name);
        }
        ns->last_index = ns->moving;
        has_moving = has_moving || ns->moving != 0;
    }
    atomic_store(&store->has_moving, has_moving);
    (void)pthread_mutex_unlock(&store->lock);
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

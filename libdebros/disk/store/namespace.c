#include <stdio.h>
#include <string.h>

#include "access/partitions.h"
#include "base/check.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "db/dedup.h"
#include "db/run.h"
#include "pages/examine.h"
#include "pages/incoming.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "store/hold.h"
#include "store/internal.h"
#include "store/proposed.h"
#include "vfs/leftovers.h"
#include "vfs/wal_waiting.h"

#define FILES_OF_ONE 2u  /* of a connection: database and WAL */
#define CACHE_PAGES  500u /* SQLite's default */
#define FILES_SPARE  64u /* for peers, the log, sorts */
#define STAND_IN_TRIES 3

struct dbr_namespace *dbr_namespace_find(struct dbr_store *store, const char *name)
{
    struct dbr_namespace *ns = NULL;
    HASH_FIND_STR(store->namespaces, name, ns);
    return ns;
}

static void path_of(char out[DBR_PATH_MAX], const struct dbr_namespace *ns,
                    bool is_stand_in)
{
    dbr_path_format(out, "%s/%s.db", is_stand_in ? DBR_VFS_TEMPORARY : DBR_DB_FOLDER,
                    ns->name);
}

static void remove_files(struct dbr_fs *fs, const struct dbr_namespace *ns,
                         bool is_stand_in)
{
    char path[DBR_PATH_MAX];
    char wal[DBR_PATH_MAX];
    path_of(path, ns, is_stand_in);
    dbr_path_format(wal, "%s-wal", path);
    (void)fs->ops->remove(fs, path);
    (void)fs->ops->remove(fs, wal);
}

static void close_connections(struct dbr_store *store, struct dbr_namespace *ns)
{
    if (ns->db != NULL) {
        (void)dbr_proposals_drop(dbr_pages_of(ns->db), 0);
        dbr_incoming_drop(dbr_pages_of(ns->db));
        dbr_stage_list_keep(store, ns);
        (void)dbr_leftovers_cut_pages(dbr_pages_of(ns->db)->wal.database, UINT64_MAX);
        (void)dbr_wal_write_waiting(&dbr_pages_of(ns->db)->wal); /* the log has them */
    }
    /* The applier's connection is the last: it alone may checkpoint. */
    for (size_t i = 0; ns->readers != NULL && i < dbr_store_connections(store); i++) {
        if (ns->readers[i] != NULL) {
            dbr_db_close(ns->readers[i]);
            ns->readers[i] = NULL;
        }
    }
    dbr_db_close(ns->db);
    ns->db = NULL;
    if (ns->fault.is_closed) {
        remove_files(store->fs, ns, true);
    }
}

static void namespace_close(struct dbr_store *store, struct dbr_namespace *ns)
{
    close_connections(store, ns);
    store->n_repaired += ns->checks.n_repaired + ns->checks.n_damaged + ns->differs;
    dbr_checks_finish(&ns->checks);
    dbr_changes_cut(&ns->incoming.changes, NULL);
    dbr_buf_finish(&ns->incoming.keys);
    dbr_ranges_finish(&ns->ranges);
    dbr_free(ns->readers);
    dbr_free(ns);
}

static struct dbr_namespace *namespace_add(struct dbr_store *store, const char *name)
{
    struct dbr_namespace *ns = dbr_calloc(1, sizeof(*ns));
    if (ns == NULL) {
        return NULL;
    }
    (void)snprintf(ns->name, sizeof(ns->name), "%s", name);
    char path[DBR_PATH_MAX];
    dbr_namespace_path(path, name);
    dbr_checks_init(&ns->checks, store->vfs, path);
    ns->is_partition = strchr(name, DBR_PARTITION_MARK) != NULL;
    ns->readers = dbr_calloc(dbr_store_connections(store), sizeof(struct dbr_db *));
    if (ns->readers != NULL) {
        (void)pthread_mutex_lock(&store->lock);
        HASH_ADD_STR(store->namespaces, name, ns);
        (void)pthread_mutex_unlock(&store->lock);
        if (dbr_hash_added(ns)) {
            return ns;
        }
    }
    namespace_close(store, ns);
    return NULL;
}

void dbr_namespace_remove(struct dbr_store *store, struct dbr_namespace *ns)
{
    (void)pthread_mutex_lock(&store->opening);
    (void)pthread_mutex_lock(&store->lock);
    HASH_DEL(store->namespaces, ns);
    (void)pthread_mutex_unlock(&store->lock);
    store->system = store->system == ns ? NULL : store->system;
    namespace_close(store, ns);
    (void)pthread_mutex_unlock(&store->opening);
}

/* Pages count for the limit of staging when they leave SQLite's cache. Without memory
 * they only count later. */
void dbr_namespace_limit_cache(const struct dbr_namespace *ns, struct dbr_db *db,
                               uint32_t pages)
{
    char pragma[48];
    if (ns->is_partition && pages > DBR_STORE_PARTITION_CACHE) {
        pages = DBR_STORE_PARTITION_CACHE;
    }
    if (pages < CACHE_PAGES) {
        (void)snprintf(pragma, sizeof(pragma), "PRAGMA main.cache_size = %u",
                       (unsigned)pages);
        (void)dbr_builtin_exec(db, pragma);
    }
}

/* A connection of the applier, and what it has found. */
struct opened {
    bool is_stand_in;
    struct dbr_db *db; /* also after an error */
    uint64_t applied;  /* at first: what a new file gets */
    bool is_paged;
};

static int open_applier(struct dbr_store *store, struct dbr_namespace *ns,
                        struct dbr_dates_set dates, struct opened *out,
                        debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    path_of(path, ns, out->is_stand_in);
    bool system = strcmp(ns->name, DBR_SQL_SYSTEM_NAMESPACE) == 0;
    int err = dbr_db_open_applier(&out->db, store->vfs, path, system, dates, detail);
    if (err == 0) {
        out->db->max_steps = store->config.max_steps;
        out->db->ns = ns->name;
        dbr_namespace_limit_cache(ns, out->db, store->config.stage_pages);
        err = dbr_dedup_open(out->db, out->applied, &out->applied, detail);
    }
    if (err == 0 && (dbr_kv_open(out->db) != SQLITE_OK ||
                     dbr_dedup_is_paged(out->db, &out->is_paged) != SQLITE_OK)) {
        char words[DBR_VFS_DAMAGE];
        err = dbr_detail_set(detail, DEBROS_EIO, "%s: %s", path,
                             dbr_db_message(out->db, words));
    }
    return err;
}

/* It takes the place of all connections. */
static void use(struct dbr_store *store, struct dbr_namespace *ns, const struct opened *o)
{
    if (ns->db != NULL) {
        close_connections(store, ns);
    }
    ns->db = o->db;
    ns->applied = ns->reached = o->applied;
    ns->is_paged = o->is_paged;
    ns->logged = (struct dbr_committed){0};
    ns->fault.is_closed = o->is_stand_in;
    if (dbr_namespace_limit(store, ns) != 0) {
        (void)dbr_db_size(ns->db, &ns->size); /* or with the next commit */
    }
    if (strcmp(ns->name, DBR_SQL_SYSTEM_NAMESPACE) != 0) {
        dbr_wal_let_wait(&dbr_pages_of(ns->db)->wal);
    }
}

/* It lies on the same bad disk. */
static int open_stand_in(struct dbr_store *store, struct dbr_namespace *ns,
                         struct opened *out, debros_detail *detail)
{
    int err = DEBROS_EIO;
    for (int i = 0; i < STAND_IN_TRIES && err != 0 && !dbr_is_exhaustion(err); i++) {
        dbr_db_close(out->db);
        *out = (struct opened){.is_stand_in = true};
        remove_files(store->fs, ns, true);
        (void)dbr_vfs_error(store->vfs, true);
        err = open_applier(store, ns, DBR_DATES_FIRST_SET, out, detail);
    }
    return err;
}

int dbr_namespace_close_files(struct dbr_store *store, struct dbr_namespace *ns,
                              debros_detail *detail)
{
    struct opened o = {.is_stand_in = true};
    dbr_assert(ns->differs);
    int err = ns->fault.is_closed ? 0 : open_stand_in(store, ns, &o, detail);
    if (err != 0) {
        dbr_db_close(o.db);
        return err;
    }
    (void)pthread_mutex_lock(&store->opening);
    if (o.db != NULL) {
        use(store, ns, &o);
    }
    ns->fault.is_behind = false;
    ns->fault.sum_of_file = dbr_examine_sum_of_file(&ns->checks);
    ns->checks.is_trusted = true; /* a repair has nothing better */
    atomic_store(&ns->is_unconfirmed, true);
    dbr_fault_confirm(ns, ns->fault.committed);
    atomic_store(&ns->checks.is_lost, false);
    (void)pthread_mutex_unlock(&store->opening);
    (void)dbr_vfs_error(store->vfs, true);
    dbr_checks_set_met(NULL);
    return 0;
}

/* Not for a write that fails, a refused file, or another format. */
static bool is_damaged(struct dbr_store *store, const struct dbr_namespace *ns,
                       const struct opened *o, int err)
{
    return err == DEBROS_EIO && !ns->checks.is_trusted &&
           (dbr_fault_met(err) == ns || ns->checks.n_damaged > 0 ||
            (dbr_vfs_error(store->vfs, false) == 0 &&
             (o->db == NULL || sqlite3_errcode(o->db->sql) == SQLITE_CORRUPT)));
}

static int open_files(struct dbr_store *store, struct dbr_namespace *ns, bool creates,
                      uint64_t applied, debros_detail *detail)
{
    const char *path = ns->checks.checksums.database;
    struct opened o = {.applied = applied};
    debros_detail why = {.text = ""};
    int err = dbr_checks_load(&ns->checks);
    if (err != 0) {
        return dbr_detail_set(detail, dbr_is_exhaustion(err) ? err : DEBROS_EIO,
                              "%s: cannot be opened: %s", path, dbr_exhaustion_text(err));
    }
    if (ns->checks.checksums.n_pages == 0 && !creates) {
        dbr_fault_begin(store, ns, "%s is missing or empty", path);
        return dbr_namespace_close_files(store, ns, detail);
    }
    bool is_new = ns->checks.is_trusted;
    err = open_applier(store, ns, DBR_DATES_FIRST_SET, &o, &why);
    if (is_new && dbr_fault_met(err) == ns) { /* other files get other sectors */
        dbr_db_close(o.db);
        o = (struct opened){.applied = applied};
        remove_files(store->fs, ns, false);
        (void)dbr_vfs_error(store->vfs, true);
        dbr_checks_set_met(NULL);
        err = dbr_checks_load(&ns->checks);
        err = err == 0 ? open_applier(store, ns, DBR_DATES_FIRST_SET, &o, &why) : err;
    }
    if (err == 0) {
        use(store, ns, &o);
        return 0;
    }
    bool is_bad = is_damaged(store, ns, &o, err);
    dbr_db_close(o.db);
    if (!is_bad) {
        return dbr_detail_set(detail, err, "%s", why.text);
    }
    dbr_fault_begin(store, ns, "%s", why.text);
    return dbr_namespace_close_files(store, ns, detail);
}

int dbr_namespace_open_files(struct dbr_store *store, struct dbr_namespace *ns,
                             bool creates, debros_detail *detail)
{
    dbr_assert(ns->fault.is_closed);
    (void)pthread_mutex_lock(&store->opening);
    int err = open_files(store, ns, creates, 0, detail);
    (void)pthread_mutex_unlock(&store->opening);
    return err;
}

static int find_or_open(struct dbr_store *store, const char *name, bool creates,
                        uint64_t applied, struct dbr_namespace **out,
                        debros_detail *detail)
{
    DBR_FAILPOINT("store.namespace.open");
    dbr_assert(dbr_namespace_name_ok(name));
    *out = dbr_namespace_find(store, name);
    if (*out != NULL) {
        return 0;
    }
    (void)pthread_mutex_lock(&store->opening);
    struct dbr_namespace *ns = namespace_add(store, name);
    int err = ns != NULL ? open_files(store, ns, creates, applied, detail)
                         : dbr_detail_set(detail, DEBROS_ENOMEM,
                                          "namespace %s: out of memory", name);
    if (err != 0 && ns != NULL) {
        dbr_namespace_remove(store, ns);
    } else if (err == 0 && store->ready) { /* an earlier attempt has made its file */
        ns->checks.is_trusted = true;
    }
    (void)pthread_mutex_unlock(&store->opening);
    *out = err == 0 ? ns : NULL;
    return err;
}

int dbr_namespace_open(struct dbr_store *store, const char *name, uint64_t applied,
                       struct dbr_namespace **out, debros_detail *detail)
{
    return find_or_open(store, name, true, applied, out, detail);
}

int dbr_namespace_require(struct dbr_store *store, const char *name,
                          debros_detail *detail)
{
    struct dbr_namespace *ns = NULL;
    return find_or_open(store, name, false, 0, &ns, detail);
}

int dbr_namespace_open_again(struct dbr_store *store, struct dbr_namespace *ns,
                             struct dbr_dates_set dates, debros_detail *detail)
{
    struct opened o = {.is_stand_in = ns->fault.is_closed};
    int err = open_applier(store, ns, dates, &o, detail);
    if (err != 0) {
        dbr_db_close(o.db);
        return err;
    }
    o.db->wal_pages = ns->db->wal_pages;
    dbr_db_close(ns->db);
    ns->db = o.db;
    ns->is_paged = o.is_paged;
    return 0;
}

int dbr_namespace_renew(struct dbr_store *store, struct dbr_namespace *ns,
                        debros_detail *detail)
{
    if (ns->fault.is_closed || (!ns->is_stale && !ns->db->is_outdated)) {
        return 0;
    }
    int err = dbr_namespace_open_again(store, ns, ns->db->dates, detail);
    if (err != 0) {
        return err;
    }
    ns->is_stale = false;
    if (dbr_namespace_limit(store, ns) != 0) {
        (void)dbr_db_size(ns->db, &ns->size);
    }
    if (ns == store->system) {
        store->last_unknown = ns->applied;
    }
    return 0;
}

void dbr_namespaces_close(struct dbr_store *store)
{
    struct dbr_namespace *ns = NULL;
    struct dbr_namespace *next = NULL;
    dbr_holds_end(store);
    HASH_ITER(hh, store->namespaces, ns, next)
    {
        dbr_namespace_remove(store, ns);
    }
}

size_t dbr_store_files_for_another(struct dbr_store *store)
{
    (void)pthread_mutex_lock(&store->lock);
    size_t n = HASH_COUNT(store->namespaces);
    (void)pthread_mutex_unlock(&store->lock);
    return FILES_SPARE + FILES_OF_ONE * (n + 2);
}

/* ---- At open ----------------------------------------------------------------------- */

struct open_all {
    struct dbr_store *store;
    debros_detail *detail;
    int err;
};

static void open_file(void *data, const char *file)
{
    struct open_all *all = data;
    char name[DBR_SQL_MAX_NAME + 1];
    size_t len = strlen(file);
    if (all->err != 0 || len < 4 || len - 3 > DBR_SQL_MAX_NAME ||
        strcmp(file + len - 3, ".db") != 0) {
        return;
    }
    (void)snprintf(name, sizeof(name), "%.*s", (int)(len - 3), file);
    struct dbr_namespace *ns = NULL;
    if (dbr_namespace_name_ok(name)) {
        all->err = dbr_namespace_open(all->store, name, 0, &ns, all->detail);
    }
}

int dbr_namespaces_open(struct dbr_store *store, debros_detail *detail)
{
    struct open_all all = {.store = store, .detail = detail};
    int err =
        dbr_namespace_open(store, DBR_SQL_SYSTEM_NAMESPACE, 0, &store->system, detail);
    if (err != 0) {
        return err;
    }
    store->last_unknown = store->system->applied;
    err = store->fs->ops->list(store->fs, DBR_DB_FOLDER, open_file, &all);
    if (err != 0) {
        return dbr_detail_set(detail, err, "%s/%s: cannot be listed: %s", store->fs->root,
                              DBR_DB_FOLDER, debros_strerror(err));
    }
    return all.err;
}

bool dbr_namespace_exists(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    bool is_committed = store->proposed == NULL || ns->created < store->proposed->index;
    return ns == store->system || (ns->created != 0 && is_committed);
}

bool dbr_namespace_has_sum(const struct dbr_namespace *ns)
{
    uint64_t sum = 0;
    return dbr_page_sum_get(dbr_pages_of(ns->db), &sum);
}

uint64_t dbr_namespaces_applied(const struct dbr_store *store)
{
    uint64_t applied = UINT64_MAX;
    const struct dbr_namespace *ns = NULL;
    for (ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
        applied = ns->applied < applied ? ns->applied : applied;
    }
    return applied;
}

uint64_t dbr_namespaces_newest(const struct dbr_store *store)
{
    uint64_t newest = 0;
    const struct dbr_namespace *ns = NULL;
    for (ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
        newest = ns->applied > newest ? ns->applied : newest;
    }
    return newest;
}

int dbr_store_sync(struct dbr_store *store, debros_detail *detail)
{
    int err = dbr_vfs_sync(store->vfs);
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s/%s: sync: %s", store->fs->root,
                                     DBR_DB_FOLDER, debros_strerror(err));
}

void dbr_namespaces_forget_changes(struct dbr_store *store)
{
    const struct dbr_namespace *ns = NULL;
    for (ns = store->namespaces; ns != NULL; ns = ns->hh.next) {
        store->changes_from =
            ns->applied > store->changes_from ? ns->applied : store->changes_from;
    }
}

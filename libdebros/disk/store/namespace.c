#include <stdio.h>
#include <string.h>

#include "access/partitions.h"
#include "base/check.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "db/dedup/dedup.h"
#include "db/run.h"
#include "pages/examine.h"
#include "pages/incoming.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "snapshot/send_pages.h"
#include "store/hard_links.h"
#include "store/internal.h"
#include "store/keep_files.h"
#include "store/write/hold.h"
#include "store/write/proposed.h"
#include "store/write/shadow_list.h"
#include "vfs/frozen.h"
#include "vfs/leftovers.h"
#include "vfs/vfs_file.h"
#include "vfs/wal_dirty.h"
#include "vfs/old_sqlite.h"

#define CACHE_PAGES    500u /* SQLite's default */
#define STAND_IN       DBR_VFS_TEMPORARY "/stand-in.db"
#define STAND_IN_TRIES 3
#define CELL_COUNT     103 /* in page 1: be16, the rows of its schema if they fit there */
#define BLANK_CELLS    3

struct dbr_namespace *dbr_namespace_find(struct dbr_store *store, const char *name)
{
    struct dbr_namespace *ns = NULL;
    HASH_FIND_STR(store->namespaces, name, ns);
    return ns;
}

/* ---- The lists ---- */

static struct dbr_namespace **sorted_of(const struct dbr_store *store, size_t *n)
{
    *n = store->sorted.len / sizeof(struct dbr_namespace *);
    return (struct dbr_namespace **)(void *)store->sorted.data;
}

static size_t place_after(const struct dbr_store *store, const char *name)
{
    size_t low = 0;
    size_t high = 0;
    struct dbr_namespace **all = sorted_of(store, &high);
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(all[middle]->name, name) <= 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct dbr_namespace *dbr_namespace_after(const struct dbr_store *store, const char *name)
{
    size_t n = 0;
    struct dbr_namespace **all = sorted_of(store, &n);
    size_t at = place_after(store, name);
    return at < n ? all[at] : NULL;
}

/* The room is reserved. */
static void sort_in(struct dbr_store *store, struct dbr_namespace *ns)
{
    size_t n = 0;
    struct dbr_namespace **all = sorted_of(store, &n);
    size_t at = place_after(store, ns->name);
    memmove(&all[at + 1], &all[at], (n - at) * sizeof(struct dbr_namespace *));
    all[at] = ns;
    store->sorted.len += sizeof(struct dbr_namespace *);
}

static void sort_out(struct dbr_store *store, const struct dbr_namespace *ns)
{
    size_t n = 0;
    struct dbr_namespace **all = sorted_of(store, &n);
    size_t at = place_after(store, ns->name);
    memmove(&all[at - 1], &all[at], (n - at) * sizeof(struct dbr_namespace *));
    store->sorted.len -= sizeof(struct dbr_namespace *);
}

/* With the lock. The others keep their order, because encode.c may be among them. */
static void set_idle(struct dbr_store *store, struct dbr_namespace *ns, bool is_idle)
{
    struct dbr_namespace **at = &store->open;
    while (*at != NULL && *at != ns) {
        at = &(*at)->next_open;
    }
    dbr_assert(ns->is_idle != is_idle && (*at == ns) == is_idle);
    *at = is_idle ? ns->next_open : ns;
    ns->next_open = NULL;
    ns->is_idle = is_idle;
}

/* ---- Opening and closing ---- */

static void remove_files(struct dbr_fs *fs, const char *path)
{
    char wal[DBR_PATH_MAX];
    dbr_path_format(wal, "%s-wal", path);
    (void)fs->ops->remove(fs, path);
    (void)fs->ops->remove(fs, wal);
}

/* No query uses it. But a reader may close its own connection to make room. */
static void close_readers(struct dbr_store *store, struct dbr_namespace *ns)
{
    for (size_t i = 0; i < dbr_store_connections(store); i++) {
        dbr_mutex_lock(&store->lock);
        struct dbr_db *db = ns->readers[i];
        ns->readers[i] = NULL;
        dbr_mutex_unlock(&store->lock);
        dbr_db_close(db);
    }
}

static void close_connections(struct dbr_store *store, struct dbr_namespace *ns)
{
    if (ns->db == NULL) {
        return;
    }
    dbr_shadow_close(store, ns);
    if (ns->db != store->stand_in) {
        (void)dbr_proposals_drop(dbr_pages_of(ns->db), 0);
        dbr_incoming_drop(dbr_pages_of(ns->db));
        dbr_stage_list_keep(store, ns);
        (void)dbr_leftovers_cut_pages(dbr_pages_of(ns->db)->wal.database, UINT64_MAX);
        (void)dbr_wal_write_dirty(&dbr_pages_of(ns->db)->wal); /* the log has them */
        /* The applier's connection is the last: it alone may checkpoint. */
        close_readers(store, ns);
        dbr_db_close(ns->db);
        dbr_idle_count_open(store, -1);
    } else if (--store->n_stood_in == 0) {
        dbr_db_close(store->stand_in);
        store->stand_in = NULL;
        remove_files(store->fs, STAND_IN);
    }
    ns->db = NULL;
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

struct dbr_namespace *dbr_namespace_add(struct dbr_store *store, const char *name)
{
    struct dbr_namespace *ns = dbr_calloc(1, sizeof(*ns));
    if (ns == NULL) {
        return NULL;
    }
    (void)snprintf(ns->name, sizeof(ns->name), "%s", name);
    char path[DBR_PATH_MAX];
    dbr_namespace_path(path, name);
    bool has_checks = dbr_checks_init(&ns->checks, store->vfs, path);
    ns->is_idle = true;
    dbr_list_init(&ns->unpublished);
    ns->is_partition = strchr(name, DBR_PARTITION_MARK) != NULL;
    ns->readers = dbr_calloc(dbr_store_connections(store), sizeof(struct dbr_db *));
    store->sorted.failed = false;
    if (has_checks && ns->readers != NULL &&
        dbr_buf_reserve(&store->sorted, sizeof(struct dbr_namespace *)) != NULL) {
        dbr_mutex_lock(&store->lock);
        HASH_ADD_STR(store->namespaces, name, ns);
        dbr_mutex_unlock(&store->lock);
        if (dbr_hash_added(ns)) {
            sort_in(store, ns);
            return ns;
        }
    }
    namespace_close(store, ns);
    return NULL;
}

void dbr_namespace_remove(struct dbr_store *store, struct dbr_namespace *ns)
{
    dbr_mutex_lock(&store->opening);
    dbr_mutex_lock(&store->lock);
    HASH_DEL(store->namespaces, ns);
    if (ns->is_idle) {
        dbr_idle_remove(store, ns);
    } else {
        set_idle(store, ns, true);
    }
    dbr_mutex_unlock(&store->lock);
    sort_out(store, ns);
    dbr_list_remove(&ns->unpublished);
    store->n_moving -= ns->last_index != 0;
    store->system = store->system == ns ? NULL : store->system;
    namespace_close(store, ns);
    dbr_mutex_unlock(&store->opening);
}

void dbr_namespace_delete(struct dbr_store *store, struct dbr_namespace *ns)
{
    char path[DBR_PATH_MAX];
    dbr_namespace_path(path, ns->name);
    dbr_namespace_remove(store, ns);
    remove_files(store->fs, path);
    (void)store->fs->ops->sync_dir(store->fs, DBR_DB_FOLDER);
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

/* The statements of _system are ours, and each SQLite gives them the same effect. */
static bool may_use_old_sqlite(const struct dbr_store *store,
                               const struct dbr_namespace *ns)
{
    return store->config.loads_old_sqlite &&
           strcmp(ns->name, DBR_SQL_SYSTEM_NAMESPACE) != 0 && dbr_meter_load_old_sqlite();
}

bool dbr_namespace_reads_with_old_sqlite(const struct dbr_store *store,
                                         const struct dbr_namespace *ns)
{
    return store->replicates_statements && may_use_old_sqlite(store, ns);
}

/* An old entry can also follow the one that raises the level. */
static bool applies_with_old_sqlite(const struct dbr_store *store,
                                    const struct dbr_namespace *ns)
{
    return (store->replicates_statements || store->is_in_old_entry) &&
           may_use_old_sqlite(store, ns);
}

bool dbr_namespace_needs_renewal(const struct dbr_store *store,
                                 const struct dbr_namespace *ns)
{
    return ns->is_stale || ns->db->is_outdated ||
           (!ns->begun &&
            dbr_sqlite_is_old(ns->db->sql) != applies_with_old_sqlite(store, ns));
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
    const char *path = out->is_stand_in ? STAND_IN : ns->checks.checksums.database;
    bool system = strcmp(ns->name, DBR_SQL_SYSTEM_NAMESPACE) == 0;
    const struct dbr_db_options options = {
        .kind = DBR_DB_APPLIER,
        .is_system = system,
        .has_old_sqlite = !out->is_stand_in && applies_with_old_sqlite(store, ns),
        .dates = dates};
    int err = dbr_db_open_with(&out->db, store->vfs, path, &options, detail);
    if (err == 0) {
        out->db->max_steps = store->config.max_steps;
        out->db->ns = out->is_stand_in ? "" : ns->name;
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
    close_connections(store, ns);
    ns->db = o->db;
    ns->clock_ms = ns->db->kv.newest_ms;
    store->n_stood_in += o->is_stand_in;
    dbr_idle_count_open(store, !o->is_stand_in);
    dbr_idle_touch(store, ns);
    ns->applied = ns->reached = o->applied;
    ns->is_paged = o->is_paged;
    ns->logged = (struct dbr_committed){0};
    ns->fault.is_closed = o->is_stand_in;
    if (dbr_namespace_limit(store, ns) != 0) {
        (void)dbr_db_size(ns->db, &ns->size); /* or with the next commit */
    }
    if (strcmp(ns->name, DBR_SQL_SYSTEM_NAMESPACE) != 0) {
        dbr_wal_allow_dirty(&dbr_pages_of(ns->db)->wal);
    }
}

/* It has got its connection, and readers may come. */
static void end_idle(struct dbr_store *store, struct dbr_namespace *ns)
{
    dbr_idle_remove(store, ns);
    dbr_mutex_lock(&store->lock);
    set_idle(store, ns, false);
    dbr_mutex_unlock(&store->lock);
}

/* It lies on the same bad disk. */
static int open_stand_in(struct dbr_store *store, struct dbr_namespace *ns,
                         debros_detail *detail)
{
    int err = store->stand_in != NULL ? 0 : DEBROS_EIO;
    for (int i = 0; i < STAND_IN_TRIES && err != 0 && !dbr_is_exhaustion(err); i++) {
        struct opened o = {.is_stand_in = true};
        remove_files(store->fs, STAND_IN);
        (void)dbr_vfs_error(store->vfs, true);
        err = open_applier(store, ns, DBR_DATES_FIRST_SET, &o, detail);
        store->stand_in = err == 0 ? o.db : NULL;
        dbr_db_close(err == 0 ? NULL : o.db);
    }
    return err;
}

int dbr_namespace_close_files(struct dbr_store *store, struct dbr_namespace *ns,
                              debros_detail *detail)
{
    dbr_assert(ns->differs);
    int err = open_stand_in(store, ns, detail);
    if (err != 0) {
        return err;
    }
    dbr_mutex_lock(&store->opening);
    if (!ns->fault.is_closed) {
        use(store, ns, &(struct opened){.is_stand_in = true, .db = store->stand_in});
    }
    ns->fault.is_behind = false;
    ns->fault.sum_of_file = dbr_examine_sum_of_file(&ns->checks);
    ns->checks.is_trusted = true; /* a repair has nothing better */
    atomic_store(&ns->is_unconfirmed, true);
    dbr_fault_confirm(ns, ns->fault.committed);
    atomic_store(&ns->checks.is_lost, false);
    dbr_mutex_unlock(&store->opening);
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

/* A start finds all files. So a new namespace can have only the blank one of an earlier
 * attempt. With a foreign index, it would skip its entries. */
static bool is_foreign(const struct dbr_store *store, const struct opened *o,
                       uint64_t created)
{
    return store->ready && (o->is_paged || (created != 0 && o->applied > created));
}

static int open_files(struct dbr_store *store, struct dbr_namespace *ns, bool creates,
                      uint64_t applied, debros_detail *detail)
{
    const char *path = ns->checks.checksums.database;
    struct opened o = {.applied = applied};
    debros_detail why = {.text = ""};
    int err = dbr_keep_foreign(store, ns->name, detail);
    if (err != 0) {
        return err;
    }
    err = dbr_checks_load(&ns->checks);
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
    bool moves = err == 0 && creates && is_foreign(store, &o, applied);
    if (moves || (is_new && dbr_fault_met(err) == ns)) { /* new files get other sectors */
        dbr_db_close(o.db);
        o = (struct opened){.applied = applied};
        err = moves ? dbr_keep_files(store, ns->name, false, detail) : 0;
        if (err != 0) {
            return err;
        }
        remove_files(store->fs, path);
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

/* EBUSY: another program has opened the database while it was closed. SQLite would wait
 * for seconds, and all namespaces with it. */
static int look_at_file(struct dbr_fs *fs, const char *path, uint64_t *size,
                        debros_detail *detail)
{
    char holder[DBR_FS_HOLDER] = "";
    struct dbr_file *file = NULL;
    int err = fs->ops->open(fs, &file, path, 0);
    if (err == 0) {
        err = fs->ops->size(fs, file, size);
        err = err == 0 ? fs->ops->hold(fs, file, holder) : err;
        fs->ops->close(fs, file);
    }
    if (err == DEBROS_EBUSY) {
        return dbr_detail_set(detail, err, "%s: %s has it open: close it there", path,
                              holder);
    }
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s: cannot be opened: %s", path,
                                     dbr_exhaustion_text(err));
}

int dbr_namespace_open_files(struct dbr_store *store, struct dbr_namespace *ns,
                             bool creates, debros_detail *detail)
{
    const char *path = ns->checks.checksums.database;
    uint64_t size = 0;
    dbr_assert(ns->fault.is_closed);
    if (look_at_file(store->fs, path, &size, detail) == DEBROS_EBUSY) {
        ns->fault.is_due = true;
        return DEBROS_EBUSY;
    }
    dbr_mutex_lock(&store->opening);
    int err = open_files(store, ns, creates, 0, detail);
    dbr_mutex_unlock(&store->opening);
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
    dbr_mutex_lock(&store->opening);
    struct dbr_namespace *ns = dbr_namespace_add(store, name);
    int err = ns != NULL ? open_files(store, ns, creates, applied, detail)
                         : dbr_detail_set(detail, DEBROS_ENOMEM,
                                          "namespace %s: out of memory", name);
    if (err != 0 && ns != NULL) {
        dbr_namespace_remove(store, ns);
    } else if (err == 0) {
        /* An earlier attempt may have made its file. */
        ns->checks.is_trusted = ns->checks.is_trusted || store->ready;
        end_idle(store, ns);
    }
    dbr_mutex_unlock(&store->opening);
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
    struct opened o = {0};
    if (ns->fault.is_closed) {
        return 0;
    }
    int err = open_applier(store, ns, dates, &o, detail);
    if (err != 0) {
        dbr_db_close(o.db);
        return err;
    }
    o.db->wal_pages = ns->db->wal_pages;
    dbr_shadow_close(store, ns);
    dbr_db_close(ns->db);
    ns->db = o.db;
    ns->is_paged = o.is_paged;
    const struct dbr_pages *pages = dbr_pages_of(ns->db);
    if (!dbr_proposals_exist(pages) && dbr_proposals_commit_record_index(pages) == 0) {
        ns->clock_ms = ns->db->kv.newest_ms; /* a snapshot or a repair can change it */
    }
    return 0;
}

int dbr_namespace_renew(struct dbr_store *store, struct dbr_namespace *ns,
                        debros_detail *detail)
{
    if (ns->fault.is_closed || !dbr_namespace_needs_renewal(store, ns)) {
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

/* ---- Idle ones: idle.h ---- */

/* Those that come from now on wait for the applier's turn. */
static bool keep_readers_out(struct dbr_store *store, struct dbr_namespace *ns)
{
    dbr_mutex_lock(&store->lock);
    bool is_unread = ns->n_reading == 0;
    if (is_unread) {
        set_idle(store, ns, true);
    }
    dbr_mutex_unlock(&store->lock);
    if (!is_unread) {
        return false;
    }
    close_readers(store, ns);
    /* Cursors, transactions and backups have connections of their own. */
    if (dbr_vfs_is_only_connection(dbr_pages_of(ns->db)->wal.database)) {
        return true;
    }
    dbr_mutex_lock(&store->lock);
    set_idle(store, ns, false);
    dbr_mutex_unlock(&store->lock);
    return false;
}

bool dbr_namespace_put_to_sleep(struct dbr_store *store, struct dbr_namespace *ns)
{
    dbr_assert(ns->hold == NULL && ns->wal.task == NULL && !ns->begun && !ns->differs);
    dbr_mutex_lock(&store->opening);
    bool is_checked = ns->checks.is_trusted;
    bool sleeps =
        (!is_checked || !dbr_namespace_has_fault(ns)) && keep_readers_out(store, ns);
    if (sleeps) {
        (void)sqlite3_db_config(ns->db->checkpointer, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE,
                                (int)!is_checked, NULL);
        dbr_frozen_park(&ns->checks);
        close_connections(store, ns);
        dbr_checksums_release(&ns->checks.checksums);
        ns->wal = (struct dbr_wal_plan){0};
        ns->proposed_at = ns->noted.wal = ns->expires_after = 0;
        store->n_repaired += atomic_exchange(&ns->checks.n_repaired, 0);
        dbr_idle_add(store, ns);
    }
    dbr_mutex_unlock(&store->opening);
    return sleeps;
}

/* The expected checksums check each page of the database. They do not cover a WAL, and
 * SQLite would make a missing file anew. */
static int open_unchanged(struct dbr_store *store, struct dbr_namespace *ns,
                          struct opened *out, debros_detail *why)
{
    const char *path = ns->checks.checksums.database;
    char wal[DBR_PATH_MAX];
    uint64_t size = 0;
    uint64_t wal_size = 0;
    dbr_path_format(wal, "%s-wal", path);
    int err = look_at_file(store->fs, path, &size, why);
    if (err != 0) {
        return err;
    }
    err = dbr_fs_size_of(store->fs, wal, &wal_size);
    if (err != 0) {
        return dbr_detail_set(why, err, "%s: %s", wal, dbr_exhaustion_text(err));
    }
    bool is_same = wal_size == 0 && size / DBR_PAGE_SIZE >= ns->checks.checksums.n_pages;
    err = is_same ? open_applier(store, ns, DBR_DATES_FIRST_SET, out, why) : 0;
    if (!is_same || dbr_checks_met() != NULL) {
        return dbr_detail_set(why, DEBROS_EIO,
                              "%s was damaged or replaced while it was closed (check the "
                              "disk)",
                              path);
    }
    return err;
}

/* From here on it is like one that a start has found: resume.h examines its files. */
static int wake_with_fault(struct dbr_store *store, struct dbr_namespace *ns,
                           const char *why, debros_detail *detail)
{
    struct dbr_committed committed = dbr_fault_committed(ns);
    int err = open_stand_in(store, ns, detail);
    if (err != 0) {
        return err;
    }
    dbr_snapshot_view_cancel(store->snapshots);
    dbr_checks_forget_all(&ns->checks);
    (void)dbr_checks_load(&ns->checks); /* or when its files are opened */
    dbr_fault_begin(store, ns, "%s", why);
    dbr_fault_miss(ns, committed);
    ns->durable = committed.index;
    ns->fault.is_due = true;
    return dbr_namespace_close_files(store, ns, detail);
}

static int wake_trusted(struct dbr_store *store, struct dbr_namespace *ns,
                        debros_detail *detail)
{
    struct opened o = {0};
    struct dbr_committed logged = ns->logged;
    debros_detail why = {.text = ""};
    int err = open_unchanged(store, ns, &o, &why);
    if (err != 0) {
        dbr_db_close(o.db);
        return dbr_is_exhaustion(err) ? dbr_detail_set(detail, err, "%s", why.text)
                                      : wake_with_fault(store, ns, why.text, detail);
    }
    o.applied = ns->applied;
    use(store, ns, &o);
    ns->logged = logged;
    dbr_page_sum_set(dbr_pages_of(ns->db), ns->idle.sum);
    dbr_frozen_unpark(&ns->checks);
    return 0;
}

/* inventory.h has yet to examine it. What it has learned so far still counts. */
static int wake_untrusted(struct dbr_store *store, struct dbr_namespace *ns,
                          debros_detail *detail)
{
    struct dbr_committed logged = ns->logged;
    uint64_t applied = ns->applied;
    dbr_checks_forget_all(&ns->checks);
    int err = open_files(store, ns, false, 0, detail);
    if (err != 0) {
        ns->checks.is_trusted = false;
    } else if (!ns->fault.is_closed) {
        dbr_fault_learn(ns, logged);
        if (ns->idle.has_sum && ns->is_paged && ns->applied == applied) {
            dbr_page_sum_set(dbr_pages_of(ns->db), ns->idle.sum);
        }
    }
    return err;
}

int dbr_namespace_wake(struct dbr_store *store, struct dbr_namespace *ns,
                       debros_detail *detail)
{
    if (!ns->is_idle) {
        return 0;
    }
    dbr_mutex_lock(&store->opening);
    dbr_hard_links_end(&store->config, ns->checks.checksums.database);
    (void)dbr_vfs_error(store->vfs, true);
    dbr_checks_set_met(NULL);
    int err = ns->checks.is_trusted ? wake_trusted(store, ns, detail)
                                    : wake_untrusted(store, ns, detail);
    if (err == 0) {
        end_idle(store, ns);
    }
    dbr_mutex_unlock(&store->opening);
    return err;
}

/* ---- Questions ---- */

bool dbr_namespace_exists(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    bool is_committed = store->proposed == NULL || ns->created < store->proposed->index;
    return ns == store->system || (ns->created != 0 && is_committed);
}

bool dbr_namespace_has_sum(const struct dbr_namespace *ns)
{
    uint64_t sum = 0;
    return dbr_namespace_sum(ns, &sum);
}

bool dbr_namespace_sum(const struct dbr_namespace *ns, uint64_t *out)
{
    *out = ns->idle.sum;
    return ns->is_idle ? ns->idle.has_sum : dbr_page_sum_get(dbr_pages_of(ns->db), out);
}

int dbr_namespace_used(const struct dbr_namespace *ns, uint64_t *out)
{
    *out = ns->idle.used;
    return ns->is_idle ? SQLITE_OK : dbr_pages_used(dbr_pages_of(ns->db), out);
}

int dbr_namespace_is_blank(const struct dbr_namespace *ns, uint64_t below, bool *out)
{
    uint8_t cells[2] = {0};
    uint32_t n_pages = 0;
    if (ns->is_idle) {
        *out = ns->idle.is_blank;
        return SQLITE_OK;
    }
    struct dbr_pages *pages = dbr_pages_of(ns->db);
    int rc = dbr_pages_count(pages, below, &n_pages);
    if (rc == SQLITE_OK && n_pages > 0 && n_pages <= DBR_STORE_BLANK_PAGES) {
        rc = dbr_pages_read(pages, below, 1, cells, CELL_COUNT, sizeof(cells));
    }
    *out = n_pages <= DBR_STORE_BLANK_PAGES && cells[0] == 0 && cells[1] <= BLANK_CELLS;
    return rc;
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

#include "store/repair/inventory.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "pages/examine.h"
#include "pages/page_sum.h"
#include "pages/stage_record.h"
#include "snapshot/install.h"
#include "store/checkpoint/checkpoint.h"
#include "store/checkpoint/sums.h"
#include "store/history.h"
#include "store/idle/notes.h"
#include "store/internal.h"
#include "store/keep_files.h"
#include "store/repair/erased.h"
#include "store/staging/stages.h"

#define LAST_ENTRIES 16U /* before the snapshot of the log, for is_outdated() */
#define ANY_ENTRY    1U  /* the index of a lost database whose last change is unknown */

/* What the databases must hold. */
struct inventory {
    struct dbr_buf content;
    struct dbr_checkpoint checkpoint;
    int status;                     /* of dbr_checkpoint_read() */
    bool names_all;                 /* the checkpoint has each database of its time */
    struct dbr_descriptor snapshot; /* if it has files, it counts instead */
};

struct cursor {
    struct dbr_checkpoint checkpoint;
    size_t file;
};

static int read_inventory(struct inventory *inv, struct dbr_store *store,
                          debros_detail *detail)
{
    *inv = (struct inventory){0};
    bool has_begun = false;
    int err = dbr_snapshot_install_has_begun(&has_begun, store->snapshots, detail);
    if (err != 0 || has_begun) {
        return err != 0
                   ? err
                   : dbr_snapshot_install_read(store->snapshots, &inv->snapshot, detail);
    }
    inv->status = dbr_checkpoint_read(&inv->checkpoint, &inv->content, store->fs);
    inv->names_all = inv->status == 0 && inv->checkpoint.n_left > 0;
    if (inv->status == DEBROS_ENOTFOUND && store->durable != 0) {
        err = dbr_checkpoint_from_sums(&inv->checkpoint, &inv->content, store);
        inv->status = err != 0 ? err : inv->status;
    }
    return inv->status == 0 || inv->status == DEBROS_ENOTFOUND ||
                   inv->status == DEBROS_EIO
               ? 0
               : dbr_detail_set(detail, inv->status, "%s/%s: cannot be read: %s",
                                store->fs->root, DBR_CHECKPOINT_PATH,
                                debros_strerror(inv->status));
}

static void finish(struct inventory *inv)
{
    dbr_buf_finish(&inv->content);
    dbr_descriptor_finish(&inv->snapshot);
}

static bool next(const struct inventory *inv, struct cursor *at,
                 struct dbr_checkpoint_item *out)
{
    if (at->file == inv->snapshot.n_files) {
        return dbr_checkpoint_next(&at->checkpoint, out);
    }
    const struct dbr_descriptor_file *file = &inv->snapshot.files[at->file++];
    memcpy(out->name, file->name, sizeof(out->name));
    out->state = (struct dbr_committed){file->index, true, file->sum};
    return true;
}

/* ---- One database ---- */

static bool is_new(const struct dbr_namespace *ns)
{
    return ns != NULL && !ns->fault.is_closed && !ns->checks.is_trusted;
}

/* EEXISTS: no further part of this change follows. */
static int learn_entry(void *data, uint64_t index, const struct dbr_sql_entry *entry)
{
    struct dbr_namespace *ns = data;
    if (entry->n_transactions > 0 && !ns->is_paged) {
        dbr_fault_learn(ns, (struct dbr_committed){.index = index});
    }
    for (size_t i = 0; i < entry->n_pages; i++) {
        const struct dbr_sql_pages *part = &entry->pages[i];
        if (part->is_last && strcmp(part->ns, ns->name) == 0) {
            dbr_fault_learn(ns,
                            (struct dbr_committed){part->number, true, part->sum_after});
        }
    }
    return entry->has_more ? 0 : DEBROS_EEXISTS;
}

/* The entry that the file names as its last change. */
static int learn_from_log(struct dbr_store *store, struct dbr_namespace *ns)
{
    int err = 0;
    for (uint64_t at = ns->applied; err == 0 && ns->logged.index != ns->applied; at++) {
        err = dbr_history_walk(store, at, at, learn_entry, ns);
    }
    return dbr_is_exhaustion(err) ? err : 0;
}

static void learn_from_inventory(struct dbr_store *store, const struct inventory *inv)
{
    struct dbr_checkpoint_item item;
    for (struct cursor at = {inv->checkpoint, 0}; next(inv, &at, &item);) {
        struct dbr_namespace *ns = dbr_namespace_find(store, item.name);
        if (is_new(ns) || (ns != NULL && ns->fault.is_closed)) {
            ns->durable = item.state.index;
        }
        if (is_new(ns)) {
            item.state.has_sum &= ns->is_paged || item.state.index < ns->applied;
            dbr_fault_learn(ns, item.state);
        }
    }
}

/* The one rule: the state that a file names must be one that was committed for this
 * namespace. Good pages prove nothing, because the file of another one has them too. */
static bool is_committed(const struct dbr_store *store, const struct dbr_namespace *ns)
{
    if (ns->logged.index == ns->applied) {
        return true;
    }
    if (dbr_log_has(store->log, ns->applied)) {
        return !ns->is_paged && !ns->logged.has_sum; /* that entry has created it */
    }
    if (ns->applied <= store->durable) { /* unless it is old, the checkpoint has it */
        return ns->logged.index <= ANY_ENTRY || (!ns->is_paged && !ns->logged.has_sum);
    }
    /* It is opened again, and has got no change while it was closed. */
    if (ns->differs && ns->applied > ns->fault.committed.index) {
        return !ns->is_paged && !ns->logged.has_sum;
    }
    /* A snapshot can be ahead of the log. Then only the first pages can tell. */
    return ns->checks.n_damaged == 0 || !ns->is_paged || dbr_namespace_has_sum(ns) ||
           (store->logged_at_open == 0 && store->durable == 0);
}

static int examine(struct dbr_store *store, struct dbr_namespace *ns,
                   debros_detail *detail)
{
    const char *path = ns->checks.checksums.database;
    dbr_fault_learn(ns, ns->fault.committed);
    int err = learn_from_log(store, ns);
    if (ns->logged.index == ns->applied && ns->logged.has_sum) {
        dbr_page_sum_set(dbr_pages_of(ns->db), ns->logged.sum);
    }
    err = err == 0 && !is_committed(store, ns) ? DEBROS_EPROTO : err;
    err = err == 0 ? dbr_examine(dbr_pages_of(ns->db)) : err;
    if (err == 0) {
        dbr_fault_note_state(ns, ns->is_paged);
    }
    if (err != DEBROS_EPROTO) {
        return err == 0 ? 0
                        : dbr_detail_set(detail, err, "%s/%s: cannot be checked: %s",
                                         store->fs->root, path, dbr_exhaustion_text(err));
    }
    dbr_fault_begin(
        store, ns,
        "%s is damaged or another file: its pages are not those of entry %" PRIu64
        " (check the disk)",
        path, ns->applied);
    struct dbr_committed logged = ns->logged;
    (void)dbr_examine_sum(dbr_pages_of(ns->db), &ns->fault.sum_with_wal);
    atomic_store(&ns->checks.is_lost, true); /* so SQLite leaves the files alone */
    err = dbr_namespace_close_files(store, ns, detail);
    dbr_fault_confirm(ns, logged);
    return err;
}

/* SQLite takes a damaged WAL for one that has ended there. */
static int check_index(struct dbr_store *store, const struct dbr_checkpoint_item *item,
                       debros_detail *detail)
{
    struct dbr_namespace *ns = dbr_namespace_find(store, item->name);
    bool is_old = ns->applied < item->state.index;
    /* Without room for its files, it waits for a snapshot. */
    bool is_surplus =
        ns->is_idle && dbr_idle_is_at_bound(store) && store->idle.n_open >= DBR_IDLE_KEPT;
    int err = is_old ? dbr_namespace_wake(store, ns, detail) : 0;
    if (err == 0 && is_old && !ns->differs) {
        dbr_fault_begin(store, ns,
                        "%s is old, or its WAL is damaged: it ends at entry %" PRIu64
                        ", and entry %" PRIu64 " was durable (check the disk)",
                        ns->checks.checksums.database, ns->applied, item->state.index);
        ns->fault.is_behind = ns->fault.is_due = !is_surplus;
        err = is_surplus ? dbr_namespace_close_files(store, ns, detail) : 0;
    }
    if (ns->differs) {
        dbr_fault_miss(ns, item->state);
    }
    return err;
}

/* ---- All ---- */

static bool has_many_open(const struct dbr_store *store)
{
    return dbr_idle_is_at_bound(store) ||
           store->idle.n_open > dbr_idle_max_newcomers(store);
}

/* Up to 0.10.19, a leader gave a new file the index of an entry that was only proposed.
 * Such a file has no table, and a committed creation makes it again. */
static bool is_of_lost_creation(const struct dbr_store *store,
                                const struct dbr_namespace *ns)
{
    bool is_blank = false;
    return is_new(ns) && !ns->is_paged && ns->checks.n_damaged == 0 &&
           ns->applied > store->logged_at_open && ns->applied > store->durable &&
           ns->applied > store->system->applied &&
           dbr_namespace_is_blank(ns, DBR_PAGES_COMMITTED, &is_blank) == SQLITE_OK &&
           is_blank;
}

/* For a file that the checkpoint does not name: its last entry was not one of this name.
 * _system must agree, because the checkpoint can be an old one. */
static bool is_copy(struct dbr_store *store, const struct inventory *inv,
                    struct dbr_namespace *ns)
{
    bool is_blank = true;
    if (!is_new(ns) || ns->checks.n_damaged > 0 ||
        dbr_namespace_is_blank(ns, DBR_PAGES_COMMITTED, &is_blank) != SQLITE_OK ||
        is_blank) {
        return false;
    }
    bool is_other = ns->applied <= store->durable
                        ? inv->names_all
                        : ns->is_paged && dbr_log_has(store->log, ns->applied) &&
                              learn_from_log(store, ns) == 0 &&
                              ns->logged.index != ns->applied;
    return is_other && dbr_erased_is_unused(store, ns->name);
}

/* The log is read once for all databases, and needs their indexes. If there are many, a
 * database is closed again until it is examined. */
static void close_if_many(struct dbr_store *store, struct dbr_namespace *ns)
{
    if (is_new(ns) && has_many_open(store) &&
        strcmp(ns->name, DBR_SQL_SYSTEM_NAMESPACE) != 0) {
        (void)dbr_namespace_put_to_sleep(store, ns);
    }
}

static int find_index(struct dbr_store *store, const char *name, debros_detail *detail)
{
    if (dbr_namespace_find(store, name) != NULL) {
        return 0;
    }
    int err = dbr_namespace_require(store, name, detail);
    if (err == 0) {
        close_if_many(store, dbr_namespace_find(store, name));
    }
    return err;
}

typedef int visitor(struct dbr_store *store, const struct inventory *inv,
                    const char *name, debros_detail *detail);

struct listing {
    visitor *visit;
    struct dbr_store *store;
    const struct inventory *inv;
    debros_detail *detail;
    int err;
};

static void take_file(void *data, const char *file)
{
    struct listing *all = data;
    char name[DBR_PATH_MAX];
    const char *ending = dbr_namespace_of_file(name, file);
    if (all->err == 0 && ending != NULL && strcmp(ending, ".db") == 0 &&
        dbr_namespace_find(all->store, name) == NULL) {
        all->err = all->visit(all->store, all->inv, name, all->detail);
    }
}

/* Those that the store does not have. */
static int visit_databases(struct dbr_store *store, const struct inventory *inv,
                           visitor *visit, debros_detail *detail)
{
    struct listing all = {.visit = visit, .store = store, .inv = inv, .detail = detail};
    int err = store->fs->ops->list(store->fs, DBR_DB_FOLDER, take_file, &all);
    if (err != 0) {
        return dbr_detail_set(detail, err, "%s/%s: cannot be listed: %s", store->fs->root,
                              DBR_DB_FOLDER, debros_strerror(err));
    }
    return all.err;
}

/* Its database is the member's own, also if an older version has made no checksums. */
static bool is_named(struct dbr_checkpoint checkpoint, const char *name)
{
    struct dbr_checkpoint_item item;
    while (dbr_checkpoint_next(&checkpoint, &item)) {
        if (strcmp(item.name, name) == 0) {
            return true;
        }
    }
    return false;
}

static int keep_if_foreign(struct dbr_store *store, const struct inventory *inv,
                           const char *name, debros_detail *detail)
{
    int err = dbr_keep_foreign(store, name, detail);
    bool stays = true;
    if (err == 0 && dbr_keep_is_copy(store->fs, name) &&
        !is_named(inv->checkpoint, name)) {
        err = dbr_snapshot_install_is_in_place(&stays, store->snapshots, &inv->snapshot,
                                               name, detail);
    }
    return err == 0 && !stays ? dbr_keep_copy(store, name, detail) : err;
}

int dbr_inventory_keep_foreign(struct dbr_store *store, debros_detail *detail)
{
    struct inventory inv = {0};
    int err = dbr_snapshot_install_read_next(store->snapshots, store->durable,
                                             &inv.snapshot, detail);
    (void)dbr_checkpoint_read(&inv.checkpoint, &inv.content, store->fs);
    err = err == 0 ? visit_databases(store, &inv, keep_if_foreign, detail) : err;
    finish(&inv);
    return err;
}

/* A copy that stayed would get checksums, and the next snapshot would delete it. */
static int take_database(struct dbr_store *store, const struct inventory *inv,
                         const char *name, debros_detail *detail)
{
    struct dbr_namespace *ns = NULL;
    int err = dbr_namespace_open(store, name, 0, &ns, detail);
    if (err != 0) {
        return err;
    }
    if (is_of_lost_creation(store, ns)) {
        dbr_namespace_delete(store, ns);
    } else if (is_copy(store, inv, ns)) {
        dbr_namespace_remove(store, ns);
        debros_detail why;
        if (dbr_keep_copy(store, name, &why) != 0) {
            dbr_log(store->config.logger, DEBROS_LOG_WARN, "store",
                    "%s. Or move this copy away: the next snapshot would stop the node",
                    why.text);
        }
    } else {
        close_if_many(store, ns);
    }
    return 0;
}

static int take_folder(struct dbr_store *store, const struct inventory *inv,
                       debros_detail *detail)
{
    int err =
        dbr_namespace_open(store, DBR_SQL_SYSTEM_NAMESPACE, 0, &store->system, detail);
    if (err != 0) {
        return err;
    }
    store->last_unknown = store->system->applied;
    return visit_databases(store, inv, take_database, detail);
}

/* The next checkpoint must refuse the blank file that a repair begins with. */
static int require(struct dbr_store *store, const char *name, debros_detail *detail)
{
    if (dbr_namespace_find(store, name) != NULL) {
        return 0;
    }
    int err = find_index(store, name, detail);
    struct dbr_namespace *ns = dbr_namespace_find(store, name);
    if (err == 0 && ns->fault.is_closed && ns->checks.checksums.n_pages == 0) {
        dbr_fault_miss(ns, (struct dbr_committed){.index = ANY_ENTRY});
    }
    return err;
}

static int open_all(struct dbr_store *store, const struct inventory *inv,
                    debros_detail *detail)
{
    struct dbr_checkpoint_item item;
    /* A log that does not begin with entry 1 cannot make the databases again. Without a
     * checkpoint, only _system knows all of them. */
    bool lacks_checkpoint = inv->status != 0 && store->durable != 0;
    int err = lacks_checkpoint
                  ? dbr_namespace_require(store, DBR_SQL_SYSTEM_NAMESPACE, detail)
                  : 0;
    for (struct cursor at = {inv->checkpoint, 0}; err == 0 && next(inv, &at, &item);) {
        err = find_index(store, item.name, detail);
    }
    if (err == 0 && lacks_checkpoint) {
        err = dbr_namespaces_list_durable(store, require, detail);
    }
    return err == 0 ? take_folder(store, inv, detail) : err;
}

static void drop_note_before(struct dbr_store *store, const char *name, uint64_t index)
{
    struct dbr_namespace *ns = dbr_namespace_find(store, name);
    if (ns != NULL && ns->applied < index) {
        dbr_namespace_remove(store, ns);
    }
}

static int drop_notes_of(void *store, uint64_t index, const struct dbr_sql_entry *entry)
{
    for (size_t i = 0; i < entry->n_pages; i++) {
        drop_note_before(store, entry->pages[i].ns, entry->pages[i].number);
    }
    for (size_t i = 0; i < entry->n_transactions; i++) {
        drop_note_before(store, entry->transactions[i].ns, index);
    }
    return 0;
}

/* A later change can be in the database although note and checksums are as before:
 * another SQLite that reads it after a crash moves the WAL there. */
static void load_notes(struct dbr_store *store, const struct inventory *inv)
{
    struct dbr_checkpoint_item item;
    dbr_assert(store->namespaces == NULL);
    dbr_idle_notes_load(store);
    for (struct cursor at = {inv->checkpoint, 0}; next(inv, &at, &item);) {
        drop_note_before(store, item.name, item.state.index);
    }
    if (store->namespaces != NULL &&
        dbr_history_walk(store, store->durable + 1, store->logged_at_open, drop_notes_of,
                         store) != 0) {
        dbr_namespaces_close(store);
    }
}

/* Its checksums give the sum of its note. That is enough if this state was committed. */
static bool is_proved_by_note(struct dbr_store *store, struct dbr_namespace *ns)
{
    if (ns->idle.n_pages == 0 || learn_from_log(store, ns) != 0) {
        return false;
    }
    return ns->logged.index == ns->applied && ns->logged.has_sum
               ? ns->logged.sum == ns->idle.sum
               : !ns->is_paged && is_committed(store, ns);
}

static int examine_idle(struct dbr_store *store, struct dbr_namespace *ns,
                        debros_detail *detail)
{
    if (is_proved_by_note(store, ns)) {
        ns->checks.is_trusted = true;
        dbr_fault_note_state(ns, ns->is_paged);
        return 0;
    }
    int err = dbr_namespace_wake(store, ns, detail);
    err = err == 0 && is_new(ns) ? examine(store, ns, detail) : err;
    err = err == 0 && !ns->differs ? dbr_stages_recover_one(store, ns, detail) : err;
    if (err == 0 && has_many_open(store)) {
        (void)dbr_idle_close(store, ns);
    }
    return err;
}

/* For the founder of a group, and after a snapshot of whole files. Without room, the next
 * checkpoint writes the file. */
static int write_first(struct dbr_store *store, debros_detail *detail)
{
    struct dbr_buf content;
    int err = dbr_store_sync(store, detail);
    dbr_checkpoint_encode(&content, store);
    err = err == 0 ? dbr_checkpoint_write(store->fs, &content, detail) : err;
    dbr_buf_finish(&content);
    return dbr_is_exhaustion(err) ? 0 : err;
}

/* 0: it has no pages. EEXISTS: its database has it. EPROTO: that lacks it. */
static int find_change(void *data, uint64_t index, const struct dbr_sql_entry *entry)
{
    struct dbr_store *store = data;
    (void)index;
    if (entry->n_pages == 0 || entry->has_more) {
        return 0;
    }
    const struct dbr_namespace *ns = dbr_namespace_find(store, entry->pages->ns);
    uint64_t known = ns != NULL ? dbr_fault_committed(ns).index : 0;
    return known != 0 && known < entry->pages->number &&
                   dbr_stage_record_find_lost(store->fs, ns->checks.checksums.database) ==
                       DEBROS_ENOTFOUND
               ? DEBROS_EPROTO
               : DEBROS_EEXISTS;
}

/* db/ may be old as a whole, and the copy of its checkpoint lost or old too. Then the
 * last change that the log takes for durable is not there. */
static bool is_outdated(struct dbr_store *store)
{
    int found = 0;
    for (uint64_t at = store->durable;
         found == 0 && at > 0 && at + LAST_ENTRIES > store->durable; at--) {
        found = dbr_history_walk(store, at, at, find_change, store);
    }
    return found == DEBROS_EPROTO;
}

static int check_indexes(struct dbr_store *store, const struct inventory *inv,
                         debros_detail *detail)
{
    struct dbr_checkpoint_item item;
    for (struct cursor at = {inv->checkpoint, 0}; next(inv, &at, &item);) {
        int err = check_index(store, &item, detail);
        if (err != 0) {
            return err;
        }
    }
    if ((inv->status == DEBROS_EIO && store->durable != 0) || is_outdated(store)) {
        /* Each database may be old. A snapshot compares all of them. */
        dbr_fault_begin(store, store->system, "%s is %s (check the disk)",
                        DBR_CHECKPOINT_PATH,
                        inv->status == DEBROS_EIO ? "damaged" : "old");
        store->system->fault.committed.index = UINT64_MAX;
    }
    bool has_none = inv->status != 0 || inv->checkpoint.n_left == 0;
    return has_none && store->durable != 0 && !store->system->differs
               ? write_first(store, detail)
               : 0;
}

int dbr_inventory_open(struct dbr_store *store, bool is_start, debros_detail *detail)
{
    DBR_FAILPOINT("store.checkpoint.check");
    struct inventory inv;
    dbr_mutex_lock(&store->opening);
    int err = read_inventory(&inv, store, detail);
    if (err == 0 && is_start) {
        load_notes(store, &inv);
    }
    err = err == 0 ? open_all(store, &inv, detail) : err;
    if (err == 0 && is_start) {
        dbr_sums_load(store);
    }
    if (err == 0) {
        learn_from_inventory(store, &inv);
    }
    for (struct dbr_namespace *ns = store->namespaces; ns != NULL && err == 0;
         ns = ns->hh.next) {
        if (is_new(ns)) {
            err = ns->is_idle ? examine_idle(store, ns, detail)
                              : examine(store, ns, detail);
        }
    }
    if (err == 0 && inv.snapshot.n_files == 0) { /* else catch_up.h compares them */
        err = check_indexes(store, &inv, detail);
    }
    dbr_mutex_unlock(&store->opening);
    finish(&inv);
    return err;
}

int dbr_inventory_open_again(struct dbr_store *store, struct dbr_namespace *ns,
                             debros_detail *detail)
{
    struct inventory inv;
    dbr_mutex_lock(&store->opening);
    int err = read_inventory(&inv, store, detail);
    if (err == 0 && ns->fault.is_closed) {
        dbr_background_cancel(store); /* of the stand-in too */
        err = dbr_namespace_open_files(store, ns, false, detail);
    }
    if (err == 0 && is_new(ns)) {
        learn_from_inventory(store, &inv);
        err = examine(store, ns, detail);
    }
    dbr_mutex_unlock(&store->opening);
    finish(&inv);
    return err;
}

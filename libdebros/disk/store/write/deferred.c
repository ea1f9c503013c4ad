#include "store/write/deferred.h"

#include <string.h>

#include "base/detail.h"
#include "pages/incoming.h"
#include "pages/pages.h"
#include "store/disk.h"

bool dbr_deferred_keeps(struct dbr_store *store, struct dbr_namespace *ns,
                        const struct dbr_sql_pages *part)
{
    if (!ns->incoming.is_deferred && dbr_disk_missing(store) > 0 &&
        dbr_log_has(store->log, part->number)) {
        dbr_incoming_drop(dbr_pages_of(ns->db));
        ns->incoming.is_deferred = true;
    }
    return ns->incoming.is_deferred;
}

static int load_entry(struct dbr_apply *a, struct dbr_namespace *ns, uint64_t index,
                      debros_bytes data)
{
    struct dbr_arena arena;
    struct dbr_sql_entry entry;
    int rc = SQLITE_OK;
    dbr_arena_init(&arena, 0);
    int err = dbr_sql_entry_decode(&entry, &arena, data);
    for (size_t i = 0; err == 0 && rc == SQLITE_OK && i < entry.n_pages; i++) {
        if (strcmp(entry.pages[i].ns, ns->name) == 0) {
            rc = dbr_incoming_add(dbr_pages_of(ns->db), index, &entry.pages[i]);
        }
    }
    dbr_arena_finish(&arena);
    if (err == DEBROS_ENOMEM) {
        return dbr_detail_set(&a->job->detail, err, "entry %llu: out of memory",
                              (unsigned long long)index);
    }
    return rc == SQLITE_OK ? 0 : dbr_apply_pages_error(a, ns, rc);
}

/* Moves *next on, at most to `end`. */
static int load_some(struct dbr_apply *a, struct dbr_namespace *ns, uint64_t *next,
                     uint64_t end)
{
    struct dbr_log_read read = {
        .range = {.first = *next, .last = end - 1, .max_bytes = DBR_DEFERRED_READ}};
    dbr_log_read(a->store->log, &read);
    int err = read.status;
    if (err != 0 && err != DEBROS_ENOTFOUND) {
        a->job->detail = read.detail;
    }
    for (size_t i = 0; err == 0 && i < read.n_entries; i++, ++*next) {
        if (read.entries[i].type == DBR_ENTRY_COMMAND) {
            err = load_entry(a, ns, *next, read.entries[i].data);
        }
    }
    dbr_log_read_finish(&read);
    return err;
}

int dbr_deferred_load(struct dbr_apply *a, struct dbr_namespace *ns, uint64_t index,
                      const struct dbr_sql_pages *last)
{
    if (a->is_inline) {
        return DBR_APPLY_LATER;
    }
    int err = dbr_shrink_for_room(a->store, &a->job->detail);
    if (err == 0 && dbr_disk_missing(a->store) > 0) {
        err = DEBROS_ENOSPC;
    }
    for (uint64_t next = last->number; err == 0 && next < index;) {
        err = load_some(a, ns, &next, index);
    }
    if (err != 0) {
        dbr_incoming_drop(dbr_pages_of(ns->db));
    }
    ns->incoming.is_deferred = err != 0;
    return err;
}

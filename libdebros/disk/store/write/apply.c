/* Committed entries. The leader has run its own ones already (proposed.h), and a follower
 * takes their pages (replicate.h). Entries with statements go to legacy.h. */
#include "base/check.h"
#include "base/detail.h"
#include "base/failpoint.h"
#include "store/disk.h"
#include "store/staging/stages.h"
#include "store/write/hold.h"
#include "store/write/legacy.h"
#include "store/write/long_write.h"
#include "store/write/proposed.h"
#include "store/write/replicate.h"

static int apply_decoded(struct dbr_apply *a, const struct dbr_apply_entry *entry,
                         const struct dbr_sql_entry *decoded)
{
    dbr_store_note_clock(a->store, entry->index, decoded->clock_ms);
    if (decoded->n_transactions > 0) {
        return dbr_legacy_replay(a, entry, decoded);
    }
    int err = dbr_apply_commit(a); /* what was replayed before it */
    dbr_store_set_clock(a->store, decoded->clock_ms);
    return err == 0 ? dbr_replicate_entry(a, entry, decoded) : err;
}

static int apply_entry(struct dbr_apply *a, const struct dbr_apply_entry *entry)
{
    struct dbr_arena arena;
    struct dbr_sql_entry decoded;
    bool done = false;
    int committed = dbr_proposed_commit(a, entry, &done);
    if (committed != 0 || done) {
        return committed;
    }
    /* It is of another leader, so no long write of this one can be committed. */
    if (a->store->holds != NULL && a->is_inline) {
        return DBR_APPLY_LATER;
    }
    dbr_holds_end(a->store);
    dbr_arena_init(&arena, 0);
    int err = dbr_sql_entry_decode(&decoded, &arena, entry->data);
    if (err == 0) {
        err = apply_decoded(a, entry, &decoded);
    } else if (err == DEBROS_ESTATE) {
        dbr_detail_set(
            &a->job->detail, err,
            "entry %llu was written by a newer libdebros than this %s (its level "
            "is %u, this program supports up to %u): install the version that the "
            "other members run, and start the node again; nothing is lost",
            (unsigned long long)entry->index, DEBROS_VERSION, decoded.feature_level,
            (unsigned)DBR_FEATURE_KNOWN);
    } else if (err == DEBROS_EPROTO) {
        /* The same for every replica: it does nothing. */
        dbr_log(a->store->config.logger, DEBROS_LOG_ERROR, "store",
                "entry %llu is malformed: skipped", (unsigned long long)entry->index);
        err = 0;
    } else {
        dbr_detail_set(&a->job->detail, err, "entry %llu: out of memory",
                       (unsigned long long)entry->index);
    }
    dbr_arena_finish(&arena);
    return err;
}

static int apply_all(struct dbr_apply *a)
{
    dbr_assert(a->proposes == 0 && a->job->type == DBR_APPLY_ENTRIES);
    for (const struct dbr_apply_entry *e = a->job->entries; e != NULL; e = e->next) {
        int err = apply_entry(a, e);
        if (err != 0) {
            return err;
        }
    }
    int err = dbr_apply_commit(a);
    return err == 0 ? dbr_replicate_show(a) : err;
}

static uint64_t last_index(const struct dbr_apply_job *job)
{
    uint64_t index = 0;
    for (const struct dbr_apply_entry *e = job->entries; e != NULL; e = e->next) {
        index = e->index;
    }
    return index;
}

/* The entries of the job count as applied, for readers too. */
static void publish(struct dbr_store *store, struct dbr_apply_job *job)
{
    DBR_FAILPOINT("store.apply.publish");
    uint64_t index = last_index(job);
    if (store->partial != 0 && index >= store->partial) {
        index = store->partial - 1;
    }
    if (job->system_changed) { /* first: see floor_of() in read.c */
        dbr_namespaces_publish(store);
    }
    if (index > atomic_load(&store->applied)) {
        atomic_store(&store->applied, index);
    }
}

void dbr_apply_entries(struct dbr_store *store, struct dbr_apply_job *job)
{
    struct dbr_apply a = {.store = store, .job = job};
    dbr_vfs_error(store->vfs, true);
    int err = dbr_apply_retry(&a, apply_all);
    if (err == 0 && job->system_changed && store->registry_stale) {
        err = dbr_namespaces_follow(store, &job->detail);
    }
    if (err != 0) {
        dbr_apply_rollback(&a);
    } else {
        publish(store, job);
        err = dbr_apply_checkpoint_grown(store, &job->detail);
    }
    if (err == DEBROS_ENOSPC) { /* no other job runs until this one has found room */
        dbr_long_writes_give_room(store);
        dbr_stages_give_room(store);
        err = dbr_shrink_for_room(store, &job->detail);
        err = err == 0 ? dbr_disk_explain(store, &job->detail) : err;
    }
    job->status = err;
}

bool dbr_apply_entries_inline(struct dbr_store *store, struct dbr_apply_job *job)
{
    struct dbr_apply a = {.store = store, .job = job, .is_inline = true};
    if (dbr_apply_needs_checkpoint(store)) {
        return false; /* only the applier's thread makes it */
    }
    dbr_vfs_error(store->vfs, true);
    if (dbr_apply_retry(&a, apply_all) != 0) {
        /* The applier thread repeats the job and reports the error. */
        dbr_apply_rollback(&a);
        return false;
    }
    publish(store, job);
    return true;
}

#include "runtime/replicas/log_leap.h"

#include "base/detail.h"
#include "cluster/recovery/leap.h"
#include "runtime/storage.h"

#define READ_BYTES    (4U << 20)
#define FIRST_ENTRIES 2 /* of dbr_bootstrap_begin() */

struct work {
    struct dbr_log *log;
    struct dbr_store *store;
    debros_detail *detail;
    /* A snapshot can bring databases that are ahead of the log. They would skip the new
     * entries, so these are applied with indexes that are higher by `gap`. */
    uint64_t first_new;
    uint64_t gap;
};

static int no_memory(const struct work *w)
{
    return dbr_detail_set(w->detail, DEBROS_ENOMEM,
                          "out of memory for the new beginning of a log");
}

/* Destroys `apply`. */
static int run(const struct work *w, struct dbr_apply_job *apply)
{
    if (apply == NULL) {
        return no_memory(w);
    }
    dbr_store_apply(w->store, apply);
    int err = apply->status;
    if (err != 0) {
        dbr_detail_set(w->detail, err, "%s", apply->detail.text);
    } else {
        dbr_detail_set(w->detail, 0, "%s", apply->report.differs);
    }
    if (err == DEBROS_EBUSY && apply->type == DBR_APPLY_CHECKPOINT &&
        apply->report.differs[0] != '\0') {
        err = DBR_LOG_LEAP_DIFFERS;
    }
    dbr_apply_job_destroy(apply);
    return err;
}

static int apply_read(const struct work *w, const struct dbr_log_read *read)
{
    struct dbr_apply_job *apply = dbr_apply_job_create(DBR_APPLY_ENTRIES);
    if (apply == NULL) {
        return no_memory(w);
    }
    struct dbr_apply_entry **tail = &apply->entries;
    for (size_t i = 0; i < read->n_entries; i++) {
        const struct dbr_log_entry *entry = &read->entries[i];
        if (entry->type != DBR_ENTRY_COMMAND) {
            continue;
        }
        uint64_t index = read->range.first + i;
        index += index >= w->first_new ? w->gap : 0;
        *tail = dbr_apply_entry_create(index, entry->term, false, entry->data);
        if (*tail == NULL) {
            dbr_apply_job_destroy(apply);
            return no_memory(w);
        }
        tail = &(*tail)->next;
    }
    return run(w, apply);
}

/* A database that differs must not keep the others from their recovery. */
static int checkpoint(const struct work *w)
{
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_CHECKPOINT);
    if (job != NULL) {
        job->checkpoint.has_no_repair = true;
    }
    return run(w, job);
}

static int apply_entries(const struct work *w, uint64_t first, uint64_t last)
{
    int err = 0;
    while (err == 0 && first <= last) {
        struct dbr_log_read read = {
            .range = {.first = first, .last = last, .max_bytes = READ_BYTES}};
        dbr_log_read(w->log, &read);
        err = read.status != 0
                  ? dbr_detail_set(w->detail, read.status, "%s", read.detail.text)
                  : apply_read(w, &read);
        first += read.n_entries;
        dbr_log_read_finish(&read);
    }
    return err;
}

static int apply_up_to(const struct work *w, uint64_t first, uint64_t last)
{
    int err = apply_entries(w, first, last);
    err = err != 0 ? err : dbr_storage_check_system(w->store, w->detail);
    /* This replica is the only server now. */
    err = err != 0 ? err : run(w, dbr_apply_job_create(DBR_APPLY_SKIP_LOST));
    return err != 0 ? err : checkpoint(w);
}

static uint64_t last_index(const struct dbr_log *log)
{
    const struct dbr_log_state *state = dbr_log_state(log);
    return state->n_entries > 0 ? state->first_index + state->n_entries - 1
                                : state->snapshot_index;
}

int dbr_log_apply_all(struct dbr_log *log, struct dbr_store *store, debros_detail *detail)
{
    const struct work w = {.log = log, .store = store, .detail = detail};
    return apply_entries(&w, dbr_log_state(log)->snapshot_index + 1, last_index(log));
}

static uint64_t newest_index(const struct dbr_log *log, const struct dbr_store *store)
{
    uint64_t last = last_index(log);
    return last > dbr_store_committed(store) ? last : dbr_store_committed(store);
}

uint64_t dbr_log_leap_index(const struct dbr_log *log, const struct dbr_store *store,
                            uint64_t home, int64_t wall_ms)
{
    return dbr_leap_index(newest_index(log, store) + FIRST_ENTRIES, home, wall_ms);
}

int dbr_log_leap(struct dbr_log *log, struct dbr_store *store,
                 const struct dbr_log_op *ops, uint64_t index, debros_detail *detail)
{
    uint64_t first = dbr_log_state(log)->snapshot_index + 1;
    const struct dbr_log_op *append = ops->next;
    const struct work w = {.log = log,
                           .store = store,
                           .detail = detail,
                           .first_new = append->index,
                           .gap = newest_index(log, store) + 1 - append->index};
    struct dbr_log_op is_right = {.type = DBR_LOG_DIFFERS, .value = 0};
    const struct dbr_log_op leap = {.next = &is_right,
                                    .type = DBR_LOG_SNAPSHOT,
                                    .index = index,
                                    .term = ops->value,
                                    .keep_from = index + 1,
                                    .configuration_index = index,
                                    .configuration = append->entries[0].data};
    int err = dbr_storage_check_system(store, detail);
    err = err != 0 ? err : dbr_log_write(log, ops, detail);
    err = err != 0 ? err : apply_up_to(&w, first, append->index + append->n_entries - 1);
    err =
        err == DBR_LOG_LEAP_DIFFERS && w.gap > 0 ? DEBROS_EBUSY : err; /* it must leap */
    return err != 0 ? err : dbr_log_write(log, &leap, detail);
}

int dbr_log_leap_mark(struct dbr_fs *fs, bool is_under_way, debros_detail *detail)
{
    int err = is_under_way ? dbr_fs_write_file(fs, DBR_RECOVERY_MARK, dbr_bytes_str(""))
                           : fs->ops->remove(fs, DBR_RECOVERY_MARK);
    err = err != 0 ? err : fs->ops->sync_dir(fs, DBR_LOG_FOLDER);
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s/" DBR_RECOVERY_MARK ": %s",
                                     fs->root, debros_strerror(err));
}

int dbr_log_leap_check(struct dbr_fs *fs, debros_detail *detail)
{
    bool exists = false;
    int err = dbr_fs_look(&exists, fs, DBR_RECOVERY_MARK, detail);
    if (err != 0 || !exists) {
        return err;
    }
    return dbr_detail_set(
        detail, DEBROS_ESTATE,
        "the recovery of %s has not finished: repeat `debros cluster recover`", fs->root);
}

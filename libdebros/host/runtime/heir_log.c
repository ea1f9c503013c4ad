#include "runtime/heir_log.h"

#include "base/detail.h"
#include "core/bootstrap.h"
#include "log/log.h"
#include "store/folder.h"

#define READ_BYTES (4U << 20)

struct work {
    struct dbr_replica_job *job;
    struct dbr_log *log;
    struct dbr_store *store;
    struct dbr_arena arena;
};

static int no_memory(const struct work *w)
{
    return dbr_detail_set(&w->job->detail, DEBROS_ENOMEM,
                          "out of memory for the recovery of a group");
}

/* Destroys `apply`. */
static int run(const struct work *w, struct dbr_apply_job *apply)
{
    if (apply == NULL) {
        return no_memory(w);
    }
    dbr_store_apply(w->store, apply);
    int err = apply->status;
    w->job->detail = apply->detail;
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
        *tail = dbr_apply_entry_create(read->range.first + i, entry->term, false,
                                       entry->data);
        if (*tail == NULL) {
            dbr_apply_job_destroy(apply);
            return no_memory(w);
        }
        tail = &(*tail)->next;
    }
    return run(w, apply);
}

static int apply_up_to(const struct work *w, uint64_t first, uint64_t last)
{
    int err = 0;
    while (err == 0 && first <= last) {
        struct dbr_log_read read = {
            .range = {.first = first, .last = last, .max_bytes = READ_BYTES}};
        dbr_log_read(w->log, &read);
        w->job->detail = read.detail;
        err = read.status != 0 ? read.status : apply_read(w, &read);
        first += read.n_entries;
        dbr_log_read_finish(&read);
    }
    return err != 0 ? err : run(w, dbr_apply_job_create(DBR_APPLY_CHECKPOINT));
}

/* Above all indexes of the lost group, however far this replica was behind. */
static uint64_t next_beginning(const struct dbr_log_state *state, int64_t wall_ms)
{
    uint64_t by_log = state->first_index + state->n_entries + DBR_RECOVERY_LEAP;
    uint64_t by_time = dbr_recovery_index_at(wall_ms);
    return by_log > by_time ? by_log : by_time;
}

static int write_all(struct work *w)
{
    const struct dbr_log_state *state = dbr_log_state(w->log);
    const struct dbr_replica_job *job = w->job;
    uint64_t first = state->snapshot_index + 1;
    uint64_t index = next_beginning(state, job->wall_ms);
    struct dbr_log_op *ops = NULL;
    struct dbr_commands commands;
    struct dbr_rng rng;
    dbr_rng_seed(&rng, job->random + state->term);
    dbr_commands_init(&commands, &w->arena);
    dbr_recovery_inherit(&commands, &job->heir, index);
    const struct dbr_beginning b = {.arena = &w->arena,
                                    .state = state,
                                    .commands = &commands,
                                    .server = job->number,
                                    .node = job->heir.peer,
                                    .rng = &rng,
                                    .wall_ms = job->wall_ms};
    if (dbr_bootstrap_begin(&ops, &b) != 0) {
        return no_memory(w);
    }
    const struct dbr_log_op *append = ops->next;
    const struct dbr_log_op leap = {.type = DBR_LOG_SNAPSHOT,
                                    .index = index,
                                    .term = ops->value,
                                    .keep_from = index + 1,
                                    .configuration_index = index,
                                    .configuration = append->entries[0].data};
    int err = dbr_log_write(w->log, ops, &w->job->detail);
    err = err != 0 ? err : apply_up_to(w, first, append->index + append->n_entries - 1);
    return err != 0 ? err : dbr_log_write(w->log, &leap, &w->job->detail);
}

int dbr_heir_log_write(struct dbr_replica_job *job, const struct dbr_store_config *config)
{
    struct work w = {.job = job};
    struct dbr_store_config alone = *config; /* no other thread works on its files */
    alone.move_pages = 0;
    alone.waiting_pages = 0;
    dbr_arena_init(&w.arena, 0);
    int err = dbr_folder_prepare(alone.fs, &job->detail);
    err = err != 0 ? err : dbr_folder_open_log(&w.log, &alone, &job->detail);
    err = err != 0 ? err : dbr_store_open(&w.store, &alone, w.log, &job->detail);
    err = err != 0 ? err : dbr_store_start(w.store, &job->detail);
    err = err != 0 ? err : write_all(&w);
    dbr_store_close(w.store);
    dbr_log_close(w.log);
    dbr_arena_finish(&w.arena);
    return err;
}

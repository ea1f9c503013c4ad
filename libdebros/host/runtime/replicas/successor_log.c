#include "runtime/replicas/successor_log.h"

#include "base/detail.h"
#include "frame/bootstrap.h"
#include "log/log.h"
#include "runtime/replicas/log_leap.h"
#include "store/folder.h"

struct work {
    struct dbr_replica_job *job;
    struct dbr_log *log;
    struct dbr_store *store;
    struct dbr_arena arena;
};

static int write_all(struct work *w)
{
    const struct dbr_log_state *state = dbr_log_state(w->log);
    const struct dbr_replica_job *job = w->job;
    uint64_t index =
        dbr_log_leap_index(w->log, w->store, job->system_index, job->wall_ms);
    struct dbr_log_op *ops = NULL;
    struct dbr_commands commands;
    struct dbr_rng rng;
    dbr_rng_seed(&rng, job->random + state->term);
    dbr_commands_init(&commands, &w->arena);
    dbr_recovery_inherit(&commands, &job->successor, index);
    const struct dbr_beginning b = {.arena = &w->arena,
                                    .state = state,
                                    .commands = &commands,
                                    .server = job->number,
                                    .node = job->successor.peer,
                                    .rng = &rng,
                                    .wall_ms = job->wall_ms};
    if (dbr_bootstrap_begin(&ops, &b) != 0) {
        return dbr_detail_set(&w->job->detail, DEBROS_ENOMEM,
                              "out of memory for the recovery of a group");
    }
    int err = dbr_log_leap(w->log, w->store, ops, index, &w->job->detail);
    return err == DBR_LOG_LEAP_DIFFERS ? DEBROS_EBUSY : err;
}

int dbr_successor_log_write(struct dbr_replica_job *job,
                            const struct dbr_store_config *config)
{
    struct work w = {.job = job};
    struct dbr_store_config alone = *config; /* no other thread works on its files */
    alone.checkpoint_pages = 0;
    alone.dirty_pages = 0;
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

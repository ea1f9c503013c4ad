#include "api/recover/lone_replicas.h"

#include "api/recover/addresses.h"
#include "api/recover/groups.h"
#include "api/recover/query.h"
#include "base/detail.h"
#include "cluster/recovery/recovery.h"
#include "consensus/configuration.h"
#include "frame/bootstrap.h"
#include "runtime/replicas/folders.h"
#include "runtime/replicas/log_leap.h"

struct leap {
    const struct dbr_recover_config *config;
    uint64_t home;
    int64_t wall_ms;
    debros_recovery *recovery;
    debros_detail why;
    debros_detail *detail; /* the warnings, or the error */
};

static bool is_lone(const struct dbr_log *log, uint64_t number)
{
    struct dbr_configuration last = {0};
    debros_bytes bytes = dbr_recover_last_configuration(dbr_log_state(log));
    bool is_so = dbr_configuration_decode(&last, bytes) == 0 &&
                 dbr_configuration_is_sole_voter(&last, number);
    dbr_configuration_finish(&last);
    return is_so;
}

/* 1 or 0, or an error. */
static int ask_if_open(struct dbr_store *store)
{
    struct dbr_recover_query query = dbr_recover_query_run(
        store, (debros_statement){.sql = dbr_recovery_is_open_query});
    int answer = query.rows != NULL ? (int)query.rows->n_rows : query.status;
    dbr_recover_query_finish(&query);
    return answer;
}

/* Whether it is sure that the group is not open yet. */
static bool is_unborn(const struct dbr_replica_storage *storage)
{
    debros_detail unused;
    return ask_if_open(storage->store) <= 0 && /* its files can be behind its log */
           dbr_log_apply_all(storage->log, storage->store, &unused) == 0 &&
           ask_if_open(storage->store) == 0;
}

/* An entry that meets the damage would stay in the log, and stop each start. */
static bool has_damaged_system(struct dbr_store *store)
{
    struct dbr_bulk_job job = {
        .type = DBR_BULK_SCRUB, .len = SIZE_MAX, .ns = DBR_SQL_SYSTEM_NAMESPACE};
    dbr_store_bulk(store, &job);
    return job.differs || job.n_damaged > 0;
}

static int write_leap(struct leap *leap, const struct dbr_replica_storage *of,
                      uint64_t number)
{
    uint64_t index = dbr_log_leap_index(of->log, of->store, leap->home, leap->wall_ms);
    struct dbr_log_op *ops = NULL;
    struct dbr_commands commands;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    dbr_recovery_skip(&commands, index);
    dbr_recovery_go_alone(&commands, number);
    struct dbr_beginning b = {.arena = &arena,
                              .state = dbr_log_state(of->log),
                              .commands = &commands,
                              .server = number,
                              .rng = leap->config->rng,
                              .wall_ms = leap->config->wall_ms};
    dbr_peer_id_from_key(&b.node, leap->config->node_key);
    int err = dbr_bootstrap_begin(&ops, &b) == 0
                  ? dbr_log_leap(of->log, of->store, ops, index, &leap->why)
                  : dbr_detail_set(&leap->why, DEBROS_ENOMEM, "out of memory");
    dbr_arena_finish(&arena);
    return err;
}

/* It keeps the earlier warnings. */
static void warn(debros_detail *warning, uint32_t group, const char *what)
{
    if (warning != NULL) {
        const debros_detail before = *warning;
        dbr_detail_set(warning, 0, "%s%sin group %u, %s", before.text,
                       before.text[0] != '\0' ? "; " : "", group, what);
    }
}

static int stop(struct leap *leap, const struct dbr_replica_info *info)
{
    char path[DBR_PATH_MAX];
    dbr_replica_folder_path(path, info->group, info->number);
    int err = dbr_replica_folder_stop(leap->config->store.fs, path);
    return err == 0 ? 0
                    : dbr_detail_set(&leap->why, err, "cannot write %s.stopped: %s", path,
                                     debros_strerror(err));
}

/* The founder of a group that has never served has nothing to keep. But it would lead,
 * and overwrite replicas that have gone on without this copy. A damaged database must not
 * keep the other groups back. */
static int leap_or_stop(struct leap *leap, const struct dbr_replica_storage *storage,
                        const struct dbr_replica_info *info)
{
    if (leap->recovery->is_old_copy) {
        return stop(leap, info);
    }
    bool is_damaged = has_damaged_system(storage->store);
    if (!is_damaged && !leap->recovery->may_lose_groups && is_unborn(storage)) {
        return stop(leap, info);
    }
    leap->recovery->n_lone_groups++;
    int err = is_damaged ? DBR_LOG_LEAP_DIFFERS : write_leap(leap, storage, info->number);
    if (err == DBR_LOG_LEAP_DIFFERS) {
        warn(leap->detail, info->group,
             "versions can fall, and replicas can differ: a database is damaged");
        return 0;
    }
    if (err == 0 && leap->why.text[0] != '\0') {
        warn(leap->detail, info->group, leap->why.text);
    }
    return err;
}

static int leap_if_lone(struct leap *leap, const struct dbr_replica_info *info)
{
    struct dbr_replica_storage storage = {0};
    struct dbr_store_config alone = leap->config->store;
    alone.checkpoint_pages = 0;
    alone.dirty_pages = 0;
    int err = dbr_recover_open_replica(&storage, &alone, info, &leap->why);
    if (storage.log != NULL && is_lone(storage.log, info->number)) {
        err = leap_or_stop(leap, &storage, info);
    }
    dbr_replica_storage_close(&storage);
    return err == 0 ? 0
                    : dbr_detail_set(leap->detail, err, "group %u: %s", info->group,
                                     leap->why.text);
}

int dbr_lone_replicas_leap(const struct dbr_recover_config *config, uint64_t home,
                           int64_t wall_ms, debros_recovery *recovery,
                           debros_detail *detail)
{
    struct leap leap = {.config = config,
                        .home = home,
                        .wall_ms = wall_ms,
                        .recovery = recovery,
                        .detail = detail};
    struct dbr_replica_folders folders;
    int err = dbr_replica_folders_find(&folders, config->store.fs, &leap.why);
    err = err == 0 ? 0 : dbr_detail_set(detail, err, "%s", leap.why.text);
    for (size_t i = 0; i < folders.n && err == 0; i++) {
        if (folders.items[i].state == DBR_REPLICA_STARTING) {
            err = leap_if_lone(&leap, &folders.items[i]);
        }
    }
    dbr_replica_folders_finish(&folders);
    return err;
}

#include "api/recover/groups.h"

#include <inttypes.h>
#include <stdio.h>

#include "api/recover/query.h"
#include "base/detail.h"
#include "cluster/groups.h"
#include "cluster/recovery/recovery.h"
#include "command/codec.h"
#include "runtime/replicas/folders.h"

#define NAMED_MAX 4 /* stopped folders in a message */

/* ---- One replica ----------------------------------------------------------------- */

/* The time of the newest command. Later writes are not in this folder. */
static int64_t last_time(const struct dbr_log_state *log)
{
    for (size_t i = log->n_entries; i > 0; i--) {
        const struct dbr_log_entry *entry = &log->entries[i - 1];
        struct dbr_sql_entry decoded = {0};
        struct dbr_arena arena;
        if (entry->type != DBR_ENTRY_COMMAND || !dbr_log_entry_has_data(entry)) {
            continue;
        }
        dbr_arena_init(&arena, 0);
        int err = dbr_sql_entry_decode(&decoded, &arena, entry->data);
        dbr_arena_finish(&arena);
        if (err == 0) {
            return decoded.time_ms;
        }
    }
    return 0;
}

void dbr_recover_describe_log(debros_recovery *out, const struct dbr_log_state *log)
{
    out->index =
        log->n_entries > 0 ? log->first_index + log->n_entries - 1 : log->snapshot_index;
    out->term =
        log->n_entries > 0 ? log->entries[log->n_entries - 1].term : log->snapshot_term;
    out->time_ms = last_time(log);
}

/* A mark can be left without its folder. */
static int has_folder(bool *out, struct dbr_fs *fs, const struct dbr_replica_info *info,
                      debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    dbr_replica_folder_path(path, info->group, info->number);
    return dbr_replica_folder_is_whole(out, fs, path, detail);
}

int dbr_recover_open_replica(struct dbr_replica_storage *out,
                             const struct dbr_store_config *config,
                             const struct dbr_replica_info *info, debros_detail *detail)
{
    bool is_whole = false;
    int err = has_folder(&is_whole, config->fs, info, detail);
    if (err != 0 || !is_whole) {
        return err;
    }
    struct dbr_replica_job *job =
        dbr_replica_job_create(DBR_REPLICA_OPEN, info->group, info->number);
    if (job == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    dbr_replica_storage_run(out, job, config);
    err = job->status;
    if (err != 0) {
        (void)dbr_detail_set(detail, err, "%s", job->detail.text);
    }
    dbr_replica_job_destroy(job);
    return err;
}

/* Describes its log. The index is 0 if the replica has no data. */
static int look_at(debros_recovery *out, const struct dbr_store_config *config,
                   const struct dbr_replica_info *info, debros_detail *detail)
{
    struct dbr_replica_storage storage = {0};
    out->term = 0;
    out->index = 0;
    out->time_ms = 0;
    int err = dbr_recover_open_replica(&storage, config, info, detail);
    if (storage.log != NULL) {
        dbr_recover_describe_log(out, dbr_log_state(storage.log));
    }
    dbr_replica_storage_close(&storage);
    return err;
}

/* ---- Recovery requests ------------------------------------------------------------- */

static void add_request(struct dbr_recovered_groups *groups,
                        struct dbr_recovery_request request)
{
    dbr_buf_add(&groups->recovery_requests, &request, sizeof(request));
}

static const struct dbr_recovery_request *
request_at(const struct dbr_recovered_groups *groups, size_t i)
{
    const struct dbr_recovery_request *all = (const void *)groups->recovery_requests.data;
    return i < groups->recovery_requests.len / sizeof(*all) ? &all[i] : NULL;
}

static bool has_request(const struct dbr_recovered_groups *groups, uint32_t group)
{
    size_t i = 0;
    while (request_at(groups, i) != NULL && request_at(groups, i)->group != group) {
        i++;
    }
    return request_at(groups, i) != NULL;
}

/* For each replica that runs and has data; with `group` 0, of all groups. `last`
 * describes it. */
static int add_requests_for_replicas(struct dbr_recovered_groups *groups,
                                     const struct dbr_store_config *config,
                                     uint64_t group, debros_recovery *last,
                                     debros_detail *detail)
{
    struct dbr_replica_folders folders;
    int err = dbr_replica_folders_find(&folders, config->fs, detail);
    for (size_t i = 0; i < folders.n && err == 0; i++) {
        const struct dbr_replica_info *info = &folders.items[i];
        if (info->state == DBR_REPLICA_STARTING && (group == 0 || info->group == group) &&
            !has_request(groups, info->group) &&
            (err = look_at(last, config, info, detail)) == 0 && last->index > 0) {
            add_request(groups, (struct dbr_recovery_request){.group = info->group});
        }
    }
    dbr_replica_folders_finish(&folders);
    return err;
}

static int explain(struct dbr_fs *fs, int err, debros_detail *detail)
{
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "cannot write to %s/%s: %s", fs->root,
                                     DBR_GROUPS_FOLDER, debros_strerror(err));
}

int dbr_recovered_groups_forget(struct dbr_fs *fs, debros_detail *detail)
{
    return explain(fs, dbr_recovery_requests_clear(fs, 0), detail);
}

int dbr_recovered_groups_write_requests(const struct dbr_recovered_groups *groups,
                                        struct dbr_fs *fs, int64_t wall_ms,
                                        debros_detail *detail)
{
    int err = groups->recovery_requests.failed ? DEBROS_ENOMEM : 0;
    for (size_t i = 0; err == 0 && request_at(groups, i) != NULL; i++) {
        struct dbr_recovery_request request = *request_at(groups, i);
        request.wall_ms = wall_ms;
        request.may_lose_writes = groups->may_lose_writes;
        err = dbr_recovery_request_set(fs, &request);
    }
    return explain(fs, err, detail);
}

/* ---- One group is lost ----------------------------------------------------------- */

/* A successor has a higher number than the groups before it. Only group 0 knows more. */
static bool may_found(struct dbr_fs *fs, const struct dbr_replica_info *info,
                      uint64_t group)
{
    bool is_whole = false;
    return info->group <= group &&
           (has_folder(&is_whole, fs, info, NULL) != 0 || is_whole);
}

static int add_requests_for_named(struct dbr_recovered_groups *groups,
                                  const struct dbr_store_config *config,
                                  debros_recovery *recovery, debros_detail *detail)
{
    struct dbr_replica_folders folders;
    int err = dbr_replica_folders_find(&folders, config->fs, detail);
    for (size_t i = 0; i < folders.n; i++) {
        const struct dbr_replica_info *info = &folders.items[i];
        if (info->number == recovery->replica &&
            may_found(config->fs, info, recovery->group)) {
            err = look_at(recovery, config, info, detail);
        }
    }
    dbr_replica_folders_finish(&folders);
    if (err != 0) {
        return err;
    }
    if (recovery->index == 0) {
        return dbr_detail_set(detail, DEBROS_ESTATE,
                              "%s has no replica %" PRIu64 " with data of group %" PRIu64
                              " or of a group before it: --replica needs the second "
                              "number in the name of a folder in groups/",
                              config->fs->root, recovery->replica, recovery->group);
    }
    add_request(groups, (struct dbr_recovery_request){.group = (uint32_t)recovery->group,
                                                      .replica = recovery->replica});
    return 0;
}

/* It names the newest stopped folders that may have the data. */
static int refuse(struct dbr_fs *fs, uint64_t group, debros_detail *detail)
{
    struct dbr_replica_folders folders;
    char names[NAMED_MAX * sizeof(" 4294967295-18446744073709551615")] = " none";
    size_t len = 0;
    (void)dbr_replica_folders_find(&folders, fs, detail);
    for (size_t i = folders.n, n = 0; i-- > 0 && n < NAMED_MAX;) {
        const struct dbr_replica_info *info = &folders.items[i];
        if (info->state == DBR_REPLICA_STOPPED && may_found(fs, info, group)) {
            len += (size_t)snprintf(names + len, sizeof(names) - len,
                                    " %" PRIu32 "-%" PRIu64, info->group, info->number);
            n++;
        }
    }
    dbr_replica_folders_finish(&folders);
    return dbr_detail_set(
        detail, DEBROS_ESTATE,
        "%s has no replica of group %" PRIu64
        ": check in `debros group list` that it exists, and recover on one of its "
        "members. If these are lost, "
        "a stopped folder groups/GROUP-N from before an earlier recovery can have the "
        "data (here:%s): add --replica N, and give --group the number from that list. If "
        "it exists and no member has one, --empty lets it begin empty",
        fs->root, group, names);
}

int dbr_recovered_groups_look_at_one(struct dbr_recovered_groups *groups,
                                     const struct dbr_store_config *config,
                                     debros_recovery *recovery, debros_detail *detail)
{
    if (recovery->group > UINT32_MAX) {
        return dbr_detail_set(detail, DEBROS_EINVAL, "there is no group %" PRIu64,
                              recovery->group);
    }
    recovery->term = 0;
    recovery->index = 0;
    recovery->time_ms = 0;
    int err = recovery->replica != 0
                  ? add_requests_for_named(groups, config, recovery, detail)
                  : add_requests_for_replicas(groups, config, recovery->group, recovery,
                                              detail);
    recovery->n_lost_groups = recovery->index == 0;
    if (err != 0 || recovery->index > 0) {
        return err;
    }
    if (!recovery->may_lose_groups) {
        return refuse(config->fs, recovery->group, detail);
    }
    add_request(groups, (struct dbr_recovery_request){.group = (uint32_t)recovery->group,
                                                      .is_empty = true});
    return 0;
}

/* ---- Group 0 is lost ------------------------------------------------------------- */

/* `out` has no rows in a cluster without groups. */
static int ask(struct dbr_recover_query *out, struct dbr_store *store, const char *sql,
               debros_detail *detail)
{
    *out = dbr_recover_query_run(store, (debros_statement){.sql = sql});
    return out->status == 0 || out->status == DEBROS_ESQL
               ? 0
               : dbr_detail_set(detail, out->status,
                                "the table of groups cannot be read: %s", out->detail);
}

static int read_sure(struct dbr_recovered_groups *groups, struct dbr_store *store,
                     debros_detail *detail)
{
    struct dbr_recover_query query;
    int err = ask(&query, store, dbr_recovery_sure_query, detail);
    if (query.rows != NULL) {
        debros_bytes text = query.rows->cells->as.bytes;
        dbr_buf_add(&groups->sure, text.data, text.len);
    }
    dbr_recover_query_finish(&query);
    dbr_buf_u8(&groups->sure, 0);
    return err == 0 && groups->sure.failed
               ? dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory")
               : err;
}

/* Only groups with namespaces count as lost. */
static int add_requests_for_others(struct dbr_recovered_groups *groups,
                                   struct dbr_store *store, debros_recovery *recovery,
                                   debros_detail *detail)
{
    struct dbr_recover_query query;
    int err = ask(&query, store, dbr_groups_in_use, detail);
    for (size_t i = 0; query.rows != NULL && i < query.rows->n_rows; i++) {
        const debros_value *row = &query.rows->cells[2 * i];
        if (!has_request(groups, (uint32_t)row[0].as.integer)) {
            add_request(groups,
                        (struct dbr_recovery_request){
                            .group = (uint32_t)row[0].as.integer, .is_empty = true});
            recovery->n_lost_groups += row[1].as.integer != 0;
        }
    }
    dbr_recover_query_finish(&query);
    return err;
}

int dbr_recovered_groups_look(struct dbr_recovered_groups *groups,
                              const struct dbr_store_config *config,
                              struct dbr_store *store, debros_recovery *recovery,
                              debros_detail *detail)
{
    debros_recovery unused;
    recovery->n_lost_groups = 0;
    int err = read_sure(groups, store, detail);
    err = err != 0 ? err : add_requests_for_replicas(groups, config, 0, &unused, detail);
    err = err != 0 ? err : add_requests_for_others(groups, store, recovery, detail);
    if (!recovery->may_lose_groups) { /* the other members may have more of each group */
        dbr_buf_finish(&groups->recovery_requests);
        groups->recovery_requests = (struct dbr_buf){0};
    }
    return err;
}

void dbr_recovered_groups_finish(struct dbr_recovered_groups *groups)
{
    dbr_buf_finish(&groups->recovery_requests);
    dbr_buf_finish(&groups->sure);
}

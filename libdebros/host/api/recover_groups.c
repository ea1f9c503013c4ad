#include "api/recover_groups.h"

#include <inttypes.h>
#include <string.h>

#include "base/detail.h"
#include "cluster/commands.h"
#include "cluster/groups.h"
#include "core/bootstrap.h"
#include "driver/loop.h"
#include "runtime/replica_storage.h"

/* About a row of `groups`. A replica that has left its group may be of any age. */
#define IS_LOST                                                                          \
    "id NOT IN (SELECT group_id FROM replicas WHERE state NOT IN ('left', 'lost') "      \
    "AND number IN (0%s))"

/* ---- One replica ----------------------------------------------------------------- */

static int open_replica(struct dbr_replica_storage *storage, struct dbr_fs *fs,
                        const struct dbr_replica_info *info, debros_detail *detail)
{
    struct dbr_store_config config;
    struct dbr_replica_job *job =
        dbr_replica_job_create(DBR_REPLICA_OPEN, info->group, info->number);
    if (job == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    dbr_store_config_default(&config);
    config.fs = fs;
    dbr_replica_storage_run(storage, job, &config);
    int err = job->status;
    if (err != 0) {
        (void)dbr_detail_set(detail, err, "%s", job->detail.text);
    }
    dbr_replica_job_destroy(job);
    return err;
}

/* The log of group 0 in this folder may end before the rows that the group has copied. So
 * the group must copy them again. */
static int begin_replica(struct dbr_replica_storage *storage,
                         const struct dbr_beginning *b, debros_detail *detail)
{
    struct dbr_log_op *ops = NULL;
    struct dbr_commands commands;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    dbr_commands_add(&commands, NULL, "UPDATE cluster SET value = 0 WHERE key = 'copied'",
                     NULL, 0);
    struct dbr_beginning whole = *b;
    whole.arena = &arena;
    whole.state = dbr_log_state(storage->log);
    whole.commands = &commands;
    int err = dbr_bootstrap_begin(&ops, &whole);
    err = err != 0 ? dbr_detail_set(detail, err, "out of memory")
                   : dbr_store_write_log(storage->store, ops, detail);
    dbr_arena_finish(&arena);
    return err;
}

int dbr_recovered_groups_begin(const struct dbr_recovered_groups *groups,
                               const struct dbr_peer_id *self, struct dbr_rng *rng,
                               debros_detail *detail)
{
    struct dbr_beginning b = {.node = *self, .rng = rng, .wall_ms = dbr_loop_wall_ms()};
    int err = 0;
    for (size_t i = 0; i < groups->folders.n && err == 0; i++) {
        const struct dbr_replica_info *info = &groups->folders.items[i];
        struct dbr_replica_storage storage = {0};
        if (info->state == DBR_REPLICA_STARTING) {
            b.server = info->number;
            err = open_replica(&storage, groups->fs, info, detail);
            err = err != 0 ? err : begin_replica(&storage, &b, detail);
            dbr_replica_storage_close(&storage);
        }
    }
    return err;
}

/* ---- What is there --------------------------------------------------------------- */

static int look_at_replicas(struct dbr_recovered_groups *groups, debros_detail *detail)
{
    int err = dbr_replica_folders_find(&groups->folders, groups->fs, detail);
    for (size_t i = 0; i < groups->folders.n && err == 0; i++) {
        struct dbr_replica_info *info = &groups->folders.items[i];
        struct dbr_replica_storage storage = {0};
        if (info->state != DBR_REPLICA_STARTING ||
            (err = open_replica(&storage, groups->fs, info, detail)) != 0) {
            continue;
        }
        const struct dbr_log_state *log = dbr_log_state(storage.log);
        if (log->n_entries > 0 || log->snapshot_index > 0) {
            dbr_buf_printf(&groups->numbers, ", %" PRIu64, info->number);
        } else {
            info->state = DBR_REPLICA_NONE;
        }
        dbr_replica_storage_close(&storage);
    }
    dbr_buf_u8(&groups->numbers, 0);
    return err == 0 && groups->numbers.failed
               ? dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory")
               : err;
}

/* Reads the two integers of the only row. `sql` is NULL if there was no memory. */
static int ask(int64_t out[2], struct dbr_store *store, const char *sql,
               debros_detail *detail)
{
    const debros_statement statement = {.sql = sql};
    struct dbr_query_job *job =
        sql != NULL ? dbr_query_job_create(1, DBR_SQL_SYSTEM_NAMESPACE, &statement)
                    : NULL;
    if (job == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    job->internal = true;
    dbr_store_query(store, job, 0);
    int err = job->reply == NULL ? DEBROS_ENOMEM : job->reply->status;
    if (err != 0) {
        (void)dbr_detail_set(detail, err, "the table of groups cannot be read: %s",
                             job->reply == NULL ? "" : job->reply->detail);
    }
    for (size_t i = 0; i < 2 && err == 0; i++) {
        out[i] = job->reply->results[0].cells[i].as.integer;
    }
    dbr_query_job_destroy(job);
    return err;
}

static const char *text_of(struct dbr_buf *buf)
{
    dbr_buf_u8(buf, 0);
    return buf->failed ? NULL : (const char *)buf->data;
}

/* Only groups with namespaces count. */
static int count_lost(const struct dbr_recovered_groups *groups, struct dbr_store *store,
                      debros_recovery *recovery, debros_detail *detail)
{
    struct dbr_buf sql = {0};
    int64_t lost[2] = {0};
    dbr_buf_printf(&sql,
                   "SELECT count(*), ifnull(min(id), 0) FROM groups WHERE state <> 'new' "
                   "AND id IN (SELECT value FROM cluster WHERE key GLOB 'at:*') "
                   "AND " IS_LOST,
                   (const char *)groups->numbers.data);
    int err = ask(lost, store, text_of(&sql), detail);
    dbr_buf_finish(&sql);
    recovery->n_lost_groups = (uint32_t)lost[0];
    if (err != 0 || lost[0] == 0 || recovery->may_lose_groups) {
        return err;
    }
    return dbr_detail_set(
        detail, DEBROS_ESTATE,
        "%s has no replica of group %" PRId64 " (missing groups: %" PRId64
        "): recover from a voter. With --force, the namespaces of these "
        "groups begin empty",
        groups->fs->root, lost[1], lost[0]);
}

/* The next row of `table` gets a number above `used`. */
static void skip_numbers(struct dbr_buf *sql, const char *table, uint64_t used)
{
    dbr_buf_printf(sql,
                   "INSERT INTO sqlite_sequence SELECT '%s', 0 WHERE '%s' NOT IN "
                   "(SELECT name FROM sqlite_sequence)",
                   table, table);
    dbr_buf_u8(sql, 0);
    dbr_buf_printf(
        sql, "UPDATE sqlite_sequence SET seq = max(seq, %" PRIu64 ") WHERE name = '%s'",
        used, table);
    dbr_buf_u8(sql, 0);
}

/* Group 0 in this folder may be behind the other groups, and may even lack the directory.
 * No row that it writes later may lead to the deletion of a folder that is here now. */
static void write_statements(struct dbr_recovered_groups *groups)
{
    const struct dbr_replica_folders *folders = &groups->folders;
    struct dbr_buf *sql = &groups->sql;
    uint32_t last_group = 0;
    for (size_t i = 0; i < DBR_COUNT(dbr_groups_tables); i++) {
        dbr_buf_add(sql, dbr_groups_tables[i], strlen(dbr_groups_tables[i]) + 1);
    }
    dbr_buf_printf(sql, "UPDATE replicas SET state = 'lost' WHERE state <> 'left' AND "
                        "number IN (0");
    for (size_t i = 0; i < folders->n; i++) {
        const struct dbr_replica_info *info = &folders->items[i];
        last_group = info->group > last_group ? info->group : last_group;
        if (info->state == DBR_REPLICA_STOPPED) {
            dbr_buf_printf(sql, ", %" PRIu64, info->number);
        }
    }
    dbr_buf_add(sql, ")", sizeof(")"));
    skip_numbers(sql, "groups", last_group);
    skip_numbers(sql, "replicas", folders->made);
    /* The leader gives a new group a founder. So a group that is here is not new. */
    dbr_buf_printf(sql,
                   "UPDATE groups SET state = iif(" IS_LOST ", 'new', 'open'), "
                   "changed = max(changed + 1, debros_index())",
                   (const char *)groups->numbers.data);
    dbr_buf_u8(sql, 0);
}

int dbr_recovered_groups_look(struct dbr_recovered_groups *groups, struct dbr_fs *fs,
                              struct dbr_store *store, debros_recovery *recovery,
                              debros_detail *detail)
{
    int64_t tables[2] = {0};
    groups->fs = fs;
    recovery->n_lost_groups = 0;
    int err = look_at_replicas(groups, detail);
    if (err == 0) {
        err = ask(tables, store, "SELECT count(*), 0 FROM cluster WHERE key = 'groups'",
                  detail);
    }
    if (err != 0 || (tables[0] == 0 && groups->folders.made == 0)) {
        return err;
    }
    write_statements(groups);
    if (text_of(&groups->sql) == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    return tables[0] != 0 ? count_lost(groups, store, recovery, detail) : 0;
}

void dbr_recovered_groups_finish(struct dbr_recovered_groups *groups)
{
    dbr_replica_folders_finish(&groups->folders);
    dbr_buf_finish(&groups->numbers);
    dbr_buf_finish(&groups->sql);
}

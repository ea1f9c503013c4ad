/* debros_recover(): when the majority of the voters is lost for ever, a new cluster
 * starts from the folder of one member, with everything in its log. debros_keep_groups()
 * prepares the other members for it. */
#include "api/recover/recover.h"

#include <stdio.h>
#include <string.h>

#include "api/recover/addresses.h"
#include "api/recover/groups.h"
#include "api/recover/guard.h"
#include "api/recover/lone_replicas.h"
#include "api/recover/query.h"
#include "base/check.h"
#include "base/detail.h"
#include "cluster/members/members.h"
#include "cluster/recovery/leap.h"
#include "crypto/system.h"
#include "driver/loop.h"
#include "os/thread.h"
#include "runtime/cluster_file.h"
#include "runtime/config.h"
#include "runtime/folder_address.h"
#include "runtime/identity.h"
#include "runtime/replicas/lease_mark.h"
#include "runtime/replicas/log_leap.h"
#include "runtime/replicas/rejoin.h"
#include "runtime/storage.h"
#include "store/folder.h"

struct folder {
    const struct dbr_recover_config *config;
    struct dbr_fs *fs;
    struct dbr_log *log;
    struct dbr_store *store;
    struct dbr_peer_cache_db peer_cache;
    struct dbr_recovered_groups groups;
    struct dbr_cluster_file file;
    struct dbr_buf addresses; /* debros_recovery has no room for all */
    struct dbr_buf relayed;   /* those of members that need a relay */
    int64_t leap_ms;
};

/* ---- What is there --------------------------------------------------------------- */

/* The line with the URL of the member is no address to dial. */
static void add_lines(debros_recovery *out, debros_bytes lines)
{
    for (size_t at = 0; at < lines.len;) {
        const uint8_t *line = lines.data + at;
        const uint8_t *end = memchr(line, '\n', lines.len - at);
        size_t len = end != NULL ? (size_t)(end - line) + 1 : lines.len - at;
        size_t had = strlen(out->members);
        if (line[0] == '/' && had + len < sizeof(out->members)) {
            memcpy(out->members + had, line, len);
            out->members[had + len] = '\0';
        }
        at += len;
    }
}

/* Reads the addresses of the other members, as this folder knows them. */
static int read_members(struct folder *f, debros_recovery *out, debros_detail *detail)
{
    struct dbr_peer_id self;
    char id[DBR_PEER_ID_TEXT_SIZE];
    dbr_peer_id_from_key(&self, f->config->node_key);
    dbr_peer_id_text(&self, id);
    debros_value param = {.type = DEBROS_TEXT, .as.bytes = dbr_bytes_str(id)};
    debros_statement statement = {.sql = "SELECT addrs FROM members WHERE peer <> ?",
                                  .params = &param,
                                  .n_params = 1};
    struct dbr_recover_query query = dbr_recover_query_run(f->store, statement);
    int err = query.status;
    if (err != 0) {
        dbr_detail_set(detail, err, "%s: the table of members cannot be read: %s",
                       f->fs->root, query.detail);
    }
    for (size_t i = 0; err == 0 && i < query.rows->n_rows; i++) {
        debros_bytes lines = query.rows->cells[i].as.bytes;
        add_lines(out, lines);
        dbr_buf_add(&f->addresses, lines.data, lines.len);
        dbr_buf_u8(&f->addresses, '\n');
        if (dbr_member_reach_read(lines) != DBR_REACH_DIRECT) {
            dbr_buf_add(&f->relayed, lines.data, lines.len);
        }
    }
    dbr_recover_query_finish(&query);
    return err;
}

static int look(struct folder *f, debros_recovery *out, debros_detail *detail)
{
    const struct dbr_store_config *config = &f->config->store;
    struct dbr_store_config alone = *config; /* no other thread works on its files */
    alone.checkpoint_pages = 0;
    alone.dirty_pages = 0;
    int err = dbr_storage_open(&f->log, &f->store, &f->peer_cache, &alone, detail);
    err = err != 0 ? err : dbr_storage_check_system(f->store, detail);
    if (err != 0) {
        return err;
    }
    dbr_recover_describe_log(out, dbr_log_state(f->log));
    if (out->index == 0) {
        return dbr_detail_set(
            detail, DEBROS_ESTATE,
            "%s has no replica of the databases: recover from a voter or a standby",
            f->fs->root);
    }
    err = read_members(f, out, detail);
    return err != 0
               ? err
               : dbr_recovered_groups_look(&f->groups, config, f->store, out, detail);
}

static bool may_refuse(const debros_recovery *recovery)
{
    return !recovery->may_lose_writes && (!recovery->only_look || recovery->asks_members);
}

/* The query fails in a cluster that has never removed a member. */
static int complete_addresses(struct folder *f, debros_detail *detail)
{
    const debros_statement statement = {
        .sql = "SELECT ifnull(group_concat(addrs, char(10)), '') "
               "FROM (SELECT addrs FROM removals ORDER BY rowid DESC)"};
    struct dbr_address_sources from = {.folder = f->fs->root,
                                       .log = dbr_log_state(f->log),
                                       .file = &f->file,
                                       .relayed = &f->relayed};
    struct dbr_recover_query query = dbr_recover_query_run(f->store, statement);
    if (query.status == DEBROS_ENOMEM) {
        dbr_recover_query_finish(&query);
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    if (query.rows != NULL) {
        from.removed = query.rows->cells->as.bytes;
    }
    dbr_peer_id_from_key(&from.self, f->config->node_key);
    int err = dbr_recover_addresses_complete(&f->addresses, &from, detail);
    dbr_recover_query_finish(&query);
    return err;
}

static int guard(struct folder *f, const debros_recovery *recovery, debros_detail *detail)
{
    if (f->config->guard == NULL || !may_refuse(recovery)) {
        return 0;
    }
    int err = recovery->group == 0 ? complete_addresses(f, detail) : 0;
    if (err != 0 && err != DEBROS_ECONFLICT) {
        return err;
    }
    dbr_buf_u8(&f->addresses, 0);
    if (f->addresses.failed || f->relayed.failed) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    /* The operator must hear of a member that answers, before one that cannot. */
    int refusal =
        f->config->guard(f->config, recovery, (const char *)f->addresses.data, detail);
    return refusal != 0 ? refusal : err;
}

/* ---- The new beginning ----------------------------------------------------------- */

static int write_beginning(struct folder *f, debros_recovery *recovery,
                           debros_detail *detail)
{
    const struct dbr_recover_config *c = f->config;
    struct dbr_arena arena;
    struct dbr_log_op *ops = NULL;
    const char *sure = (const char *)f->groups.sure.data;
    uint64_t leap = dbr_log_leap_index(f->log, f->store, 0, f->leap_ms);
    dbr_arena_init(&arena, 0);
    int err = dbr_core_recover(&ops, &arena, dbr_log_state(f->log), f->file.cluster_id,
                               c->node_key, c->operator_key, sure, leap, c->rng,
                               c->wall_ms);
    if (err == 0) {
        err = dbr_log_leap(f->log, f->store, ops, leap, detail);
        err = err == DBR_LOG_LEAP_DIFFERS ? 0 : err; /* the other databases can go on */
    } else {
        dbr_detail_set(detail, err, "%s: recovery failed: %s", f->fs->root,
                       debros_strerror(err));
    }
    dbr_arena_finish(&arena);
    return err == 0 ? dbr_lone_replicas_leap(c, leap, f->leap_ms, recovery, detail) : err;
}

/* cluster.json is written first. With the old one, a node that starts after a crash in
 * between would claim to belong to the old cluster, but with the new log. */
static int begin_anew(struct folder *f, debros_recovery *recovery, debros_detail *detail)
{
    dbr_lease_mark_outlast(f->fs); /* a sole voter leads at once */
    int err = dbr_log_leap_mark(f->fs, true, detail);
    if (err != 0) {
        return err;
    }
    dbr_rng_fill(f->config->rng, f->file.cluster_id, DBR_CLUSTER_ID_CHANGES);
    f->file.n_members = 0;
    /* Clients of this folder must not go to the members of the old cluster. */
    err = dbr_folder_address_write(f->fs, dbr_bytes(NULL, 0));
    if (err != 0) {
        return dbr_detail_set(detail, err, "cannot remove '%s/%s': %s", f->fs->root,
                              DBR_FOLDER_MEMBERS_FILE, debros_strerror(err));
    }
    /* In the new cluster, each group seems lost until its members have joined. */
    err = dbr_recovered_groups_forget(f->fs, detail);
    err = err != 0 ? err : dbr_cluster_file_write(&f->file, f->fs, detail);
    return err == 0 ? write_beginning(f, recovery, detail) : err;
}

int dbr_recover(const struct dbr_recover_config *config, debros_recovery *recovery,
                debros_detail *detail)
{
    struct folder f = {.config = config, .fs = config->store.fs};
    recovery->members[0] = '\0';
    recovery->n_lone_groups = 0;
    if (recovery->is_old_copy && (recovery->group != 0 || recovery->may_lose_groups)) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "--old-copy lets the groups wait for the other members, so "
                              "it does not go with --alone or --group");
    }
    if (recovery->replica != 0 && (recovery->group == 0 || recovery->may_lose_groups)) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "--replica needs --group with a group above 0, and does "
                              "not go with --empty");
    }
    int err = dbr_cluster_file_read(&f.file, f.fs, detail);
    if (err == 0 && recovery->group == 0) {
        err = look(&f, recovery, detail);
        err = err != 0 ? err : guard(&f, recovery, detail);
        f.leap_ms = dbr_leap_time(config->wall_ms, recovery->time_ms);
        if (err == 0 && !recovery->only_look) {
            err = begin_anew(&f, recovery, detail);
        }
    } else if (err == 0) {
        err = dbr_folder_lock(f.fs, detail);
        err = err != 0 ? err
                       : dbr_recovered_groups_look_at_one(&f.groups, &config->store,
                                                          recovery, detail);
        err = err != 0 ? err : guard(&f, recovery, detail);
    }
    if (err == 0 && !recovery->only_look) {
        dbr_lease_mark_outlast(f.fs); /* for the successor of a single group */
        /* No group of a new cluster can return before this member runs. */
        int64_t wall_ms = recovery->group != 0 ? config->wall_ms : 0;
        /* A member that goes on alone has given up all other folders. */
        f.groups.may_lose_writes = recovery->may_lose_writes ||
                                   (recovery->group == 0 && recovery->may_lose_groups);
        err = dbr_recovered_groups_write_requests(&f.groups, f.fs, wall_ms, detail);
    }
    if (err == 0 && !recovery->only_look && recovery->group == 0) {
        err = dbr_log_leap_mark(f.fs, false, detail);
    }
    dbr_buf_finish(&f.addresses);
    dbr_buf_finish(&f.relayed);
    dbr_recovered_groups_finish(&f.groups);
    dbr_storage_close(&f.log, &f.store, &f.peer_cache);
    return err;
}

/* ---- The calls ------------------------------------------------------------------- */

static int recover_with_keys(struct dbr_fs *fs, const struct dbr_config *config,
                             debros_recovery *recovery, debros_detail *detail)
{
    char path[4096];
    struct dbr_keypair identity = {0};
    struct dbr_keypair operator_key = {0};
    struct dbr_rng rng;
    struct dbr_recover_config c = {
        .node_key = identity.public_key, .rng = &rng, .wall_ms = dbr_loop_wall_ms()};
    dbr_rng_system(&rng);
    dbr_store_config_default(&c.store);
    c.store.max_open = dbr_store_max_open(dbr_fs_local_max_files());
    c.store.fs = fs;
    c.store.loads_old_sqlite = true;
    c.guard = dbr_recover_guard;
    (void)snprintf(path, sizeof(path), "%s/operator.key", config->c.data_dir);
    /* Without cluster.json, the error names that file. */
    int err = !dbr_fs_is_missing(fs, DBR_CLUSTER_FILE)
                  ? dbr_identity_load(&identity, config->identity_path, detail)
                  : 0;
    if (err == 0) {
        err = dbr_identity_load(&operator_key, path, detail);
        c.operator_key = err == 0 ? operator_key.public_key : NULL;
        err = err == DEBROS_ENOTFOUND ? 0 : err; /* an operator may have taken it away */
    }
    err = err != 0 ? err : dbr_recover(&c, recovery, detail);
    dbr_keypair_wipe(&identity);
    dbr_keypair_wipe(&operator_key);
    return err;
}

/* Without `recovery`, it prepares the folder to join. */
static int work_on_folder(const debros_config *from, debros_recovery *recovery,
                          debros_detail *detail)
{
    struct dbr_config config;
    struct dbr_fs *fs = NULL;
    int err = dbr_crypto_init();
    if (err != 0) {
        return dbr_detail_set(detail, err, "libsodium cannot be initialized");
    }
    err = dbr_config_init(&config, from, detail);
    if (err != 0) {
        return err;
    }
    err = config.c.client
              ? dbr_detail_set(detail, DEBROS_EINVAL, "a client has no databases")
              : dbr_fs_local_create(&fs, config.c.data_dir, detail);
    if (err == 0) {
        err = recovery != NULL ? recover_with_keys(fs, &config, recovery, detail)
                               : dbr_rejoin_prepare(fs, config.c.invite, detail);
        err = dbr_fs_local_explain(fs, err, detail);
    }
    dbr_fs_local_destroy(fs);
    dbr_config_finish(&config);
    return err;
}

struct call {
    const debros_config *config;
    debros_recovery *recovery;
    debros_detail *detail;
};

static int run_call(void *data)
{
    const struct call *call = data;
    return work_on_folder(call->config, call->recovery, call->detail);
}

/* It opens the databases of users, so it needs our stack. */
int debros_recover(const debros_config *config, debros_recovery *recovery,
                   debros_detail *detail)
{
    dbr_assert(recovery != NULL);
    return dbr_thread_call(run_call, &(struct call){config, recovery, detail}, detail);
}

int debros_keep_groups(const debros_config *config, debros_detail *detail)
{
    return work_on_folder(config, NULL, detail);
}

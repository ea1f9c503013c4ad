/* debros_recover(): when the majority of the voters is lost for ever, a new cluster
 * starts from the folder of one member, with everything in its log. */
#include <stdio.h>
#include <string.h>

#include "api/recover_groups.h"
#include "base/detail.h"
#include "command/codec.h"
#include "crypto/system.h"
#include "driver/loop.h"
#include "runtime/cluster_file.h"
#include "runtime/config.h"
#include "runtime/folder_address.h"
#include "runtime/identity.h"
#include "runtime/storage.h"

struct folder {
    struct dbr_fs *fs;
    struct dbr_log *log;
    struct dbr_store *store;
    struct dbr_peer_cache_db peer_cache;
    struct dbr_recovered_groups groups;
    struct dbr_cluster_file file;
    struct dbr_keypair identity;
    struct dbr_keypair operator_key;
    bool has_operator_key;
};

/* ---- What is there --------------------------------------------------------------- */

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
    dbr_peer_id_from_key(&self, f->identity.public_key);
    dbr_peer_id_text(&self, id);
    debros_value param = {.type = DEBROS_TEXT, .as.bytes = dbr_bytes_str(id)};
    debros_statement statement = {.sql = "SELECT addrs FROM members WHERE peer <> ?",
                                  .params = &param,
                                  .n_params = 1};
    struct dbr_query_job *job =
        dbr_query_job_create(1, DBR_SQL_SYSTEM_NAMESPACE, &statement);
    if (job == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    job->internal = true;
    dbr_store_query(f->store, job, 0);
    int err = job->reply == NULL ? DEBROS_ENOMEM : job->reply->status;
    if (err != 0) {
        dbr_detail_set(detail, err, "%s: the table of members cannot be read: %s",
                       f->fs->root, job->reply == NULL ? "" : job->reply->detail);
    }
    for (size_t i = 0; err == 0 && i < job->reply->results[0].n_rows; i++) {
        add_lines(out, job->reply->results[0].cells[i].as.bytes);
    }
    dbr_query_job_destroy(job);
    return err;
}

static int look(struct folder *f, debros_recovery *out, debros_detail *detail)
{
    const struct dbr_log_state *log = dbr_log_state(f->log);
    out->index =
        log->n_entries > 0 ? log->first_index + log->n_entries - 1 : log->snapshot_index;
    out->time_ms = last_time(log);
    out->members[0] = '\0';
    if (out->index == 0) {
        return dbr_detail_set(
            detail, DEBROS_ESTATE,
            "%s has no replica of the databases: recover from a voter or a standby",
            f->fs->root);
    }
    int err = read_members(f, out, detail);
    return err != 0 ? err
                    : dbr_recovered_groups_look(&f->groups, f->fs, f->store, out, detail);
}

/* ---- The new beginning ----------------------------------------------------------- */

static int write_beginning(struct folder *f, struct dbr_rng *rng, debros_detail *detail)
{
    struct dbr_arena arena;
    struct dbr_log_op *ops = NULL;
    dbr_arena_init(&arena, 0);
    int err = dbr_core_recover(&ops, &arena, dbr_log_state(f->log), f->file.cluster_id,
                               f->identity.public_key,
                               f->has_operator_key ? f->operator_key.public_key : NULL,
                               (const char *)f->groups.sql.data, rng, dbr_loop_wall_ms());
    if (err == 0) {
        err = dbr_store_write_log(f->store, ops, detail);
    } else {
        dbr_detail_set(detail, err, "%s: recovery failed: %s", f->fs->root,
                       debros_strerror(err));
    }
    dbr_arena_finish(&arena);
    return err;
}

/* cluster.json is written first. With the old one, a node that starts after a crash in
 * between would claim to belong to the old cluster, but with the new log. Group 0 is
 * last, so that a recovery that was interrupted does not seem to be complete. */
static int begin_anew(struct folder *f, debros_detail *detail)
{
    struct dbr_rng rng;
    struct dbr_peer_id self;
    dbr_peer_id_from_key(&self, f->identity.public_key);
    dbr_rng_system(&rng);
    dbr_rng_fill(&rng, f->file.cluster_id, sizeof(f->file.cluster_id));
    f->file.n_members = 0;
    /* Clients of this folder must not go to the members of the old cluster. */
    int err = dbr_folder_address_write(f->fs, dbr_bytes(NULL, 0));
    if (err != 0) {
        return dbr_detail_set(detail, err, "cannot remove '%s/%s': %s", f->fs->root,
                              DBR_FOLDER_MEMBERS_FILE, debros_strerror(err));
    }
    err = dbr_cluster_file_write(&f->file, f->fs, detail);
    err = err != 0 ? err : dbr_recovered_groups_begin(&f->groups, &self, &rng, detail);
    return err == 0 ? write_beginning(f, &rng, detail) : err;
}

static int open_folder(struct folder *f, const struct dbr_config *config,
                       debros_detail *detail)
{
    struct dbr_store_config store_config;
    int err = dbr_fs_posix_create(&f->fs, config->c.data_dir, detail);
    if (err != 0) {
        return err;
    }
    err = dbr_cluster_file_read(&f->file, f->fs, detail);
    if (err == 0) {
        err = dbr_identity_load(&f->identity, config->identity_path, detail);
    }
    if (err == 0) {
        char path[4096];
        (void)snprintf(path, sizeof(path), "%s/operator.key", config->c.data_dir);
        err = dbr_identity_load(&f->operator_key, path, detail);
        f->has_operator_key = err == 0;
        err = err == DEBROS_ENOTFOUND ? 0 : err; /* an operator may have taken it away */
    }
    if (err == 0) {
        dbr_store_config_default(&store_config);
        store_config.fs = f->fs;
        err = dbr_storage_open(&f->log, &f->store, &f->peer_cache, &store_config, detail);
    }
    return dbr_fs_posix_explain(f->fs, err, detail);
}

int debros_recover(const debros_config *from, debros_recovery *recovery,
                   debros_detail *detail)
{
    struct dbr_config config;
    struct folder folder = {0};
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
              : open_folder(&folder, &config, detail);
    if (err == 0) {
        err = look(&folder, recovery, detail);
    }
    if (err == 0 && !recovery->only_look) {
        err = begin_anew(&folder, detail);
    }
    dbr_recovered_groups_finish(&folder.groups);
    dbr_storage_close(&folder.log, &folder.store, &folder.peer_cache);
    dbr_fs_posix_destroy(folder.fs);
    dbr_keypair_wipe(&folder.identity);
    dbr_keypair_wipe(&folder.operator_key);
    dbr_config_finish(&config);
    return err;
}

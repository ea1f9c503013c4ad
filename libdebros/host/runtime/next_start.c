#include "runtime/next_start.h"

#include <string.h>

#include "base/check.h"
#include "base/exhaustion.h"
#include "health/host.h"
#include "log/log.h"
#include "runtime/cluster_file.h"
#include "runtime/identity.h"
#include "runtime/node.h"
#include "runtime/replicas/runs.h"
#include "store/folder.h"

#define LOOK_MS  1000U
#define KEY_FILE "identity.key"

/* A key outside the folder can be a secret that is there only for the start. */
static bool has_bad_key(const debros_node *node)
{
    struct dbr_keypair found;
    char path[DBR_USER_PATH_MAX];
    if (!node->has_key_file || node->config.c.identity_path != NULL) {
        return false;
    }
    const char *folder = node->config.whole_folder; /* the program can call chdir() */
    bool has_path = folder != NULL && (size_t)dbr_path_join(path, sizeof(path), folder,
                                                            KEY_FILE) < sizeof(path);
    int err = has_path ? dbr_identity_load(&found, path, NULL) : DEBROS_ENOTFOUND;
    bool is_other = err == 0 && memcmp(found.public_key, node->identity.public_key,
                                       sizeof(found.public_key)) != 0;
    dbr_keypair_wipe(&found);
    return is_other || err == DEBROS_EINVAL || dbr_fs_is_missing(node->fs, KEY_FILE);
}

static bool has_bad_cluster_file(const debros_node *node)
{
    struct dbr_cluster_file found;
    int err = dbr_cluster_file_read(&found, node->fs, NULL);
    return err == 0 ? memcmp(found.cluster_id, node->cluster.cluster_id,
                             sizeof(found.cluster_id)) != 0
                    : !dbr_is_exhaustion(err);
}

/* 0: the replica at this place is of group 0, or not open. */
static uint32_t open_group_at(debros_node *node, size_t i)
{
    const struct dbr_replica_workers *replica = dbr_workers_at(node, i);
    uint32_t group = atomic_load(&replica->group);
    return i != 0 && !atomic_load(&replica->is_closing) ? group : 0;
}

/* `replica`: its folder, or "" for group 0. */
static bool has_denied_folder(debros_node *node, const char *replica, debros_detail *why)
{
    static const char *const folders[] = {DBR_LOG_FOLDER, DBR_DB_FOLDER,
                                          DBR_VFS_TEMPORARY, DBR_IMAGE_FOLDER};
    bool is_denied = false;
    for (size_t i = 0; !is_denied && i < DBR_COUNT(folders); i++) {
        char path[DBR_PATH_MAX];
        dbr_path_format(path, "%s%s%s", replica, *replica != '\0' ? "/" : "", folders[i]);
        is_denied = dbr_fs_is_denied(node->fs, path, 0, why);
    }
    return is_denied;
}

/* The looks for lost files pass the segments and databases, and note each refusal. */
static bool find_denied(debros_node *node, debros_detail *why)
{
    struct dbr_fs *fs = node->fs;
    bool has_key = node->has_key_file && node->config.c.identity_path == NULL;
    bool is_denied = dbr_fs_is_denied(fs, DBR_FS_LOCK_FILE, 0, why) ||
                     dbr_fs_is_denied(fs, DBR_CLUSTER_FILE, DBR_FS_READONLY, why) ||
                     (has_key && dbr_fs_is_denied(fs, KEY_FILE, DBR_FS_READONLY, why)) ||
                     dbr_fs_is_denied(fs, DBR_GROUPS_FOLDER, 0, why) ||
                     has_denied_folder(node, "", why);
    for (size_t i = 1; !is_denied && i < dbr_workers_count(node); i++) {
        char folder[DBR_PATH_MAX];
        uint32_t group = open_group_at(node, i);
        if (group != 0) {
            dbr_replica_folder_path(folder, group, dbr_workers_at(node, i)->number);
            is_denied = has_denied_folder(node, folder, why);
        }
    }
    return is_denied || dbr_fs_is_denied(fs, NULL, 0, why);
}

static const char *find_bad_file(debros_node *node)
{
    struct dbr_next_start *next = &node->next_start;
    uint64_t made = 0;
    next->is_of_replica = false;
    if (has_bad_key(node)) {
        return KEY_FILE;
    }
    if (has_bad_cluster_file(node)) {
        return DBR_CLUSTER_FILE;
    }
    if (dbr_replica_line_read(&made, node->fs, DBR_MADE_FILE) == DEBROS_EIO) {
        return DBR_MADE_FILE;
    }
    for (size_t i = 0; i < dbr_workers_count(node); i++) {
        uint32_t group = open_group_at(node, i);
        uint64_t number = dbr_workers_at(node, i)->number;
        if ((i == 0 || group != 0) &&
            dbr_replica_runs_is_old(next->path, node->fs, group, number)) {
            next->is_of_replica = i != 0;
            return next->path;
        }
    }
    return NULL;
}

void dbr_next_start_measure(debros_node *node, struct dbr_host *host, dbr_time now)
{
    struct dbr_next_start *next = &node->next_start;
    if (next->look_at <= now) {
        next->look_at = dbr_time_add(now, LOOK_MS);
        next->bad_file = find_bad_file(node);
        next->is_denied = find_denied(node, &next->denied);
    }
    host->bad_file = next->bad_file;
    host->denied = next->is_denied ? next->denied.text : NULL;
    host->cannot_start = next->bad_file != NULL && !next->is_of_replica;
}

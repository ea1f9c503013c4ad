#include "runtime/next_start.h"

#include <string.h>

#include "base/exhaustion.h"
#include "health/host.h"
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
        const struct dbr_replica_workers *replica = dbr_workers_at(node, i);
        uint32_t group = atomic_load(&replica->group);
        bool is_open = i == 0 || (group != 0 && !atomic_load(&replica->is_closing));
        if (is_open &&
            dbr_replica_runs_is_old(next->path, node->fs, group, replica->number)) {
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
    }
    host->bad_file = next->bad_file;
    host->cannot_start = next->bad_file != NULL && !next->is_of_replica;
}

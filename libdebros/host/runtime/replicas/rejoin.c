#include "runtime/replicas/rejoin.h"

#include <string.h>

#include "base/check.h"
#include "base/detail.h"
#include "cluster/invite.h"
#include "crypto/hash.h"
#include "db/namespace_file.h"
#include "log/log.h"
#include "multi/base58.h"
#include "runtime/cluster_file.h"
#include "runtime/folder_address.h"
#include "runtime/replicas/folders.h"
#include "store/folder.h"

static int check_invite(const struct dbr_cluster_file *before, const char *text,
                        const char *root, debros_detail *detail)
{
    const size_t half = DBR_CLUSTER_ID_CHANGES;
    struct dbr_invite invite;
    int err = dbr_invite_decode(&invite, text, detail);
    dbr_wipe(invite.seed, sizeof(invite.seed));
    if (err != 0) {
        return err;
    }
    if (memcmp(invite.cluster_id, before->cluster_id, DBR_CLUSTER_ID_SIZE) == 0) {
        return dbr_detail_set(
            detail, DEBROS_EEXISTS,
            "%s already belongs to the cluster of this invite: start it "
            "without one. --keep-groups is for the cluster that `debros "
            "cluster recover` has made on another member",
            root);
    }
    if (memcmp(invite.cluster_id + half, before->cluster_id + half,
               DBR_CLUSTER_ID_SIZE - half) != 0) {
        return dbr_detail_set(detail, DEBROS_ESTATE,
                              "the cluster of this invite was not recovered from that of "
                              "%s, so it cannot take its groups: get an invite from the "
                              "member on which `debros cluster recover` has run",
                              root);
    }
    return 0;
}

/* The log goes last: while it is here, no join begins. */
static int move_aside(struct dbr_fs *fs, const char *folder)
{
    static const char *const names[] = {"operator.key", DBR_FOLDER_MEMBERS_FILE, "image",
                                        DBR_DB_FOLDER, DBR_LOG_FOLDER};
    int err = fs->ops->mkdir(fs, folder);
    for (size_t i = 0; err == 0 && i < DBR_COUNT(names); i++) {
        char to[DBR_PATH_MAX];
        dbr_path_format(to, "%s/%s", folder, names[i]);
        /* A join that has failed has made the folders again, and has left them empty. */
        bool is_left = false;
        bool exists = false;
        err = i >= 2 ? dbr_fs_look(&is_left, fs, to, NULL) : 0;
        err = err != 0 ? err : dbr_fs_look(&exists, fs, names[i], NULL);
        if (err == 0 && !is_left && exists) {
            err = fs->ops->rename(fs, names[i], to);
        }
        err = err != 0 ? err : fs->ops->sync_dir(fs, folder);
        err = err != 0 ? err : fs->ops->sync_dir(fs, ".");
    }
    return err;
}

int dbr_rejoin_prepare(struct dbr_fs *fs, const char *invite, debros_detail *detail)
{
    char id[2 * DBR_CLUSTER_ID_SIZE + 1];
    char folder[DBR_PATH_MAX];
    struct dbr_cluster_file before;
    int err = dbr_folder_lock(fs, detail);
    bool is_member = false;
    bool has_begun = false;
    err = err != 0 ? err : dbr_fs_look(&is_member, fs, DBR_CLUSTER_FILE, detail);
    err = err != 0 || is_member ? err
                                : dbr_fs_look(&has_begun, fs, DBR_REJOIN_FILE, detail);
    const char *name = has_begun ? DBR_REJOIN_FILE : DBR_CLUSTER_FILE;
    err = err != 0 ? err : dbr_cluster_file_read_from(&before, fs, name, detail);
    if (err == 0 && invite != NULL) {
        err = check_invite(&before, invite, fs->root, detail);
    }
    if (err == 0) { /* its mark is about to move with log/ */
        err = dbr_folder_check_disk(fs, DBR_GROUPS_FOLDER, DBR_MADE_FILE, detail);
    }
    if (err != 0) {
        return err;
    }
    dbr_hex_encode(id, dbr_bytes(before.cluster_id, sizeof(before.cluster_id)));
    dbr_path_format(folder, "before-%s", id);
    err = dbr_recovery_requests_clear(fs, 0); /* they were for the old cluster */
    err = err != 0 || has_begun ? err
                                : fs->ops->rename(fs, DBR_CLUSTER_FILE, DBR_REJOIN_FILE);
    err = err != 0 ? err : fs->ops->sync_dir(fs, ".");
    err = err != 0 ? err : move_aside(fs, folder);
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s: group 0 cannot be moved to %s: %s",
                                     fs->root, folder, debros_strerror(err));
}

int dbr_rejoin_check(struct dbr_fs *fs, const struct dbr_log_state *log,
                     const char *invite, debros_detail *detail)
{
    struct dbr_cluster_file before;
    bool has_begun = false;
    int err = dbr_fs_look(&has_begun, fs, DBR_REJOIN_FILE, detail);
    if (err != 0 || !has_begun) {
        return err != 0 ? err : dbr_replica_folders_check_none(fs, detail);
    }
    if (log->term != 0) {
        return dbr_detail_set(detail, DEBROS_EEXISTS,
                              "%s still has the log of its old cluster: repeat `debros "
                              "join --keep-groups`",
                              fs->root);
    }
    err = dbr_cluster_file_read_from(&before, fs, DBR_REJOIN_FILE, detail);
    return err != 0 ? err : check_invite(&before, invite, fs->root, detail);
}

void dbr_rejoin_end(struct dbr_fs *fs)
{
    (void)dbr_fs_remove_if_there(fs, DBR_REJOIN_FILE);
}

#include "folder.h"

#include "base/buf.h"
#include "base/check.h"
#include "base/detail.h"
#include "db/namespace_file.h"
#include "disk.h"
#include "snapshot/export.h"
#include "snapshot/snapshot_file.h"
#include "vfs/vfs.h"

const char *const dbr_folder_swept[] = {DBR_DB_FOLDER, DBR_IMAGE_FOLDER,
                                        DBR_VFS_TEMPORARY};

/* 0: it did not say. */
static unsigned long lock_owner(struct dbr_fs *fs)
{
    struct dbr_buf text = {0};
    unsigned long pid = 0;
    if (dbr_fs_read_file(fs, DBR_FS_LOCK_FILE, &text, 32) == 0) {
        for (size_t i = 0; i < text.len && text.data[i] >= '0' && text.data[i] <= '9';
             i++) {
            pid = 10 * pid + (unsigned long)(text.data[i] - '0');
        }
    }
    dbr_buf_finish(&text);
    return pid;
}

int dbr_folder_lock(struct dbr_fs *fs, debros_detail *detail)
{
    int err = fs->ops->lock(fs);
    if (err != DEBROS_EBUSY) {
        return err == 0 ? 0
                        : dbr_detail_set(detail, err, "data folder '%s' cannot be locked",
                                         fs->root);
    }
    unsigned long pid = lock_owner(fs);
    if (pid == 0) {
        return dbr_detail_set(detail, err, "data folder '%s' is in use by another node",
                              fs->root);
    }
    return dbr_detail_set(detail, err,
                          "data folder '%s' is in use by another node, process %lu",
                          fs->root, pid);
}

int dbr_folder_prepare(struct dbr_fs *fs, debros_detail *detail)
{
    int err = dbr_folder_lock(fs, detail);
    if (err != 0) {
        return err;
    }
    err = fs->ops->mkdir(fs, DBR_DB_FOLDER);
    if (err == 0) {
        err = fs->ops->mkdir(fs, DBR_IMAGE_FOLDER);
    }
    if (err == 0) {
        err = dbr_vfs_make_temporary(fs);
    }
    /* Recovery relies on the names it finds. The last process may not have synced them.
     */
    static const char *const folders[] = {".", DBR_DB_FOLDER, DBR_IMAGE_FOLDER};
    for (size_t i = 0; err == 0 && i < DBR_COUNT(folders); i++) {
        err = fs->ops->sync_dir(fs, folders[i]);
    }
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s: folders cannot be made: %s",
                                     fs->root, debros_strerror(err));
}

int dbr_folder_open_log(struct dbr_log **out, const struct dbr_store_config *config,
                        debros_detail *detail)
{
    dbr_assert(config->segment_size >= 4096);
    struct dbr_log *log = NULL;
    size_t segment_size = dbr_disk_segment_size(config->fs, config->segment_size);
    int err = dbr_log_open(&log, config->fs, segment_size, config->logger, detail);
    if (err == 0 && dbr_disk_is_short(config, log)) {
        err = dbr_log_cut_unused(log, detail);
    }
    if (err != 0) {
        dbr_log_close(log);
        return err;
    }
    *out = log;
    return 0;
}

void dbr_folder_export_path(char out[DBR_PATH_MAX], uint64_t number, debros_bytes ns)
{
    dbr_snapshot_export_path(out, number, ns);
}

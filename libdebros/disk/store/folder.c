#include "folder.h"

#include <string.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/detail.h"
#include "db/namespace_file.h"
#include "disk.h"
#include "hard_links.h"
#include "snapshot/export.h"
#include "snapshot/snapshot_file.h"
#include "vfs/vfs.h"

#define MOUNTED DBR_LOG_FOLDER "/%s-mounted"

const char *const dbr_folder_swept[] = {DBR_DB_FOLDER, DBR_IMAGE_FOLDER,
                                        DBR_VFS_TEMPORARY};

/* 0: it did not say. */
static unsigned long lock_owner(struct dbr_fs *fs)
{
    struct dbr_buf text = {0};
    unsigned long pid = 0;
    if (dbr_fs_read_file(fs, DBR_FS_LOCK_FILE, &text, DBR_FS_LOCK_TEXT) == 0 &&
        dbr_fs_is_lock_text(dbr_bytes(text.data, text.len))) {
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
    int err = dbr_hard_links_end_all(config, detail);
    if (err == 0) {
        err = dbr_log_open(&log, config->fs, segment_size, config->logger, detail);
    }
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

/* ---- A disk of its own ---- */

/* Also if a link leads to it. Where the system does not tell, the sizes of disks do. */
static bool is_mounted(struct dbr_fs *fs, const char *folder)
{
    if (fs->ops->is_mount != NULL && fs->ops->is_mount(fs, folder)) {
        return true;
    }
    char parent[DBR_PATH_MAX];
    struct dbr_fs_space own;
    struct dbr_fs_space above;
    dbr_path_format(parent, "%s/..", folder);
    return fs->ops->space(fs, folder, &own) == 0 && own.is_elsewhere &&
           fs->ops->space(fs, parent, &above) == 0 &&
           (!above.is_elsewhere || above.total != own.total);
}

void dbr_folder_note_disk(struct dbr_fs *fs, const char *folder)
{
    char mark[DBR_PATH_MAX];
    dbr_path_format(mark, MOUNTED, folder);
    bool is = is_mounted(fs, folder);
    if (is && !dbr_fs_is_there(fs, mark)) {
        (void)dbr_fs_write_file(fs, mark, dbr_bytes(NULL, 0));
    } else if (!is && dbr_fs_is_there(fs, mark) && fs->ops->remove(fs, mark) == 0) {
        (void)fs->ops->sync_dir(fs, DBR_LOG_FOLDER);
    }
}

struct search {
    const char *name;
    bool is_found;
};

static void see_name(void *data, const char *name)
{
    struct search *search = data;
    search->is_found |= strcmp(name, search->name) == 0;
}

static int look_for_disk(bool *is_away, struct dbr_fs *fs, const char *folder,
                         const char *usual_file, debros_detail *detail)
{
    char mark[DBR_PATH_MAX];
    struct search link = {.name = folder};
    bool exists = false;
    int err = dbr_fs_look(&exists, fs, folder, detail);
    if (err == 0 && !exists) {
        (void)fs->ops->list(fs, ".", see_name, &link);
        *is_away = link.is_found;
        return 0;
    }
    dbr_path_format(mark, MOUNTED, folder);
    err = err == 0 ? dbr_fs_look(&exists, fs, mark, detail) : err;
    if (err == 0 && exists && !is_mounted(fs, folder)) {
        err = dbr_fs_look(&exists, fs, usual_file, detail);
        *is_away = !exists;
    }
    return err;
}

int dbr_folder_check_disk(struct dbr_fs *fs, const char *folder, const char *usual_file,
                          debros_detail *detail)
{
    bool is_away = false;
    int err = look_for_disk(&is_away, fs, folder, usual_file, detail);
    if (err != 0 || !is_away) {
        return err;
    }
    return dbr_detail_set(detail, DEBROS_ESTATE,
                          "%s/%s is on a disk that is not there: mount its disk, and "
                          "start again. If that is lost, remove this folder or link",
                          fs->root, folder);
}

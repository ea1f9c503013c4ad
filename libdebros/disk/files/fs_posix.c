#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/alloc.h"
#include "calls_posix.h"
#include "clofork.h"
#include "denied.h"
#include "fs.h"
#include "local.h"
#include "lock.h"
#include "path.h"
#include "user_file.h"

struct posix_fs {
    struct dbr_local_fs local;
    dev_t device;
    int root_fd;
    int lock_fd;                        /* -1: not locked */
    char whole_root[DBR_USER_PATH_MAX]; /* absolute; "": it is not known */
};

struct dbr_file {
    int fd;
    bool is_held; /* posix_hold() has locked it */
};

static struct posix_fs *self(struct dbr_fs *fs)
{
    return (struct posix_fs *)fs;
}

static int posix_open(struct dbr_fs *fs, struct dbr_file **out, const char *path,
                      unsigned flags)
{
    int mode = (flags & DBR_FS_READONLY) != 0 ? O_RDONLY : O_RDWR;
    if ((flags & DBR_FS_CREATE) != 0) {
        mode |= O_CREAT | ((flags & DBR_FS_EXCLUSIVE) != 0 ? O_EXCL : 0);
    }
    struct dbr_file *file = dbr_calloc(1, sizeof(*file));
    if (file == NULL) {
        return DEBROS_ENOMEM;
    }
    file->fd = openat(self(fs)->root_fd, path, mode | O_CLOEXEC, 0600);
    if (file->fd < 0) {
        int err = dbr_local_open_error(fs, path, flags, errno);
        dbr_free(file);
        return err;
    }
    dbr_clofork_set(file->fd);
    *out = file;
    return 0;
}

static void posix_close_file(struct dbr_fs *fs, struct dbr_file *file)
{
    (void)fs;
    if (file->is_held) {
        dbr_unlock_database(file->fd);
    }
    dbr_clofork_clear(file->fd);
    (void)close(file->fd);
    dbr_free(file);
}

static int64_t posix_read(struct dbr_fs *fs, struct dbr_file *file, void *out, size_t len,
                          uint64_t offset)
{
    (void)fs;
    size_t done = 0;
    while (done < len) {
        ssize_t got =
            pread(file->fd, (uint8_t *)out + done, len - done, (off_t)(offset + done));
        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got < 0) {
            return dbr_local_error(errno);
        }
        if (got == 0) {
            break;
        }
        done += (size_t)got;
    }
    return (int64_t)done;
}

static int posix_write(struct dbr_fs *fs, struct dbr_file *file, const void *data,
                       size_t len, uint64_t offset)
{
    (void)fs;
    size_t done = 0;
    while (done < len) {
        ssize_t put = pwrite(file->fd, (const uint8_t *)data + done, len - done,
                             (off_t)(offset + done));
        if (put < 0 && errno != EINTR) {
            return dbr_local_error(errno);
        }
        done += put > 0 ? (size_t)put : 0;
    }
    return 0;
}

static int posix_sync(struct dbr_fs *fs, struct dbr_file *file)
{
    (void)fs;
    return dbr_local_error(dbr_posix_sync_data(file->fd));
}

static int posix_truncate(struct dbr_fs *fs, struct dbr_file *file, uint64_t size)
{
    (void)fs;
    return ftruncate(file->fd, (off_t)size) == 0 ? 0 : dbr_local_error(errno);
}

static int posix_size(struct dbr_fs *fs, struct dbr_file *file, uint64_t *out)
{
    (void)fs;
    struct stat st;
    if (fstat(file->fd, &st) != 0) {
        return dbr_local_error(errno);
    }
    *out = (uint64_t)st.st_size;
    return 0;
}

static int posix_remove(struct dbr_fs *fs, const char *path)
{
    struct stat st;
    int root = self(fs)->root_fd;
    int number = unlinkat(root, path, 0) == 0 ? 0 : errno;
    if (number == EPERM && fstatat(root, path, &st, 0) == 0 && S_ISDIR(st.st_mode)) {
        number = EISDIR; /* macOS: no right is missing */
    }
    return dbr_local_path_error(fs, path, number);
}

static bool is_refused(struct dbr_fs *fs, const char *path, int mode)
{
    return faccessat(self(fs)->root_fd, path, mode, AT_EACCESS) != 0 &&
           (errno == EACCES || errno == EPERM);
}

/* A refusal is noted for the name whose folder has caused it. */
static int rename_error(struct dbr_fs *fs, const char *from, const char *to, int number)
{
    char folder[DBR_PATH_MAX];
    dbr_path_parent(folder, to);
    bool is_target = number == EACCES && is_refused(fs, folder, W_OK | X_OK);
    return dbr_local_path_error(fs, is_target ? to : from, number);
}

static int posix_rename(struct dbr_fs *fs, const char *from, const char *to)
{
    int root = self(fs)->root_fd;
    int number = renameat(root, from, root, to) == 0 ? 0 : errno;
    return rename_error(fs, from, to, number);
}

static int posix_rename_new(struct dbr_fs *fs, const char *from, const char *to)
{
    int number = dbr_posix_rename_new(self(fs)->root_fd, from, to);
    return rename_error(fs, from, to, number);
}

/* Creates one folder; it may exist already. Returns 0 or errno. */
static int make_folder(int dir_fd, const char *path)
{
    if (mkdirat(dir_fd, path, 0700) == 0) {
        return dbr_posix_sync_parent(dir_fd, path);
    }
    return errno == EEXIST ? 0 : errno;
}

/* Like mkdir -p, below `dir_fd`. */
static int make_folders(int dir_fd, const char *path)
{
    char part[PATH_MAX];
    size_t len = strlen(path);
    if (len >= sizeof(part)) {
        return ENAMETOOLONG;
    }
    for (size_t i = 1; i <= len; i++) {
        if (path[i] == '/' || path[i] == '\0') {
            memcpy(part, path, i);
            part[i] = '\0';
            int number = make_folder(dir_fd, part);
            if (number != 0) {
                return number;
            }
        }
    }
    return 0;
}

static int posix_mkdir(struct dbr_fs *fs, const char *path)
{
    int number = make_folders(self(fs)->root_fd, path);
    return number == 0 ? 0 : dbr_local_path_error(fs, path, number);
}

static int posix_remove_dir(struct dbr_fs *fs, const char *path)
{
    int root = self(fs)->root_fd;
    int number = unlinkat(root, path, AT_REMOVEDIR) == 0 ? 0 : errno;
    return dbr_local_path_error(fs, path, number);
}

static int open_folder(struct dbr_fs *fs, const char *path)
{
    return openat(self(fs)->root_fd, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static int posix_sync_dir(struct dbr_fs *fs, const char *path)
{
    int fd = open_folder(fs, path);
    if (fd < 0) {
        return dbr_local_path_error(fs, path, errno);
    }
    int err = dbr_local_error(dbr_posix_sync(fd));
    (void)close(fd);
    return err;
}

static int posix_find(struct dbr_fs *fs, const char *path)
{
    struct stat st;
    int number = fstatat(self(fs)->root_fd, path, &st, 0) == 0 ? 0 : errno;
    return dbr_local_find_error(fs, path, number);
}

/* Of one step of a path. */
static bool explain_refusal(struct dbr_fs *fs, const char *path, unsigned flags,
                            debros_detail *why)
{
    struct stat st;
    char full[DBR_USER_PATH_MAX];
    bool is_root = strcmp(path, ".") == 0;
    bool is_folder =
        is_root || (fstatat(self(fs)->root_fd, path, &st, 0) == 0 && S_ISDIR(st.st_mode));
    int mode = R_OK | (is_folder ? X_OK : 0) | (flags & DBR_FS_READONLY ? 0 : W_OK);
    if (!is_refused(fs, path, mode)) {
        return false;
    }
    if (why != NULL) {
        (void)snprintf(full, sizeof(full), is_root ? "%s" : "%s/%s", fs->root, path);
        (void)dbr_denied(full, why);
    }
    return true;
}

static bool posix_is_denied(struct dbr_fs *fs, const char *path, unsigned flags,
                            debros_detail *why)
{
    struct dbr_refused_path look = {.flags = flags};
    if (path == NULL) {
        look = dbr_local_last_refusal(fs);
    } else {
        dbr_path_format(look.path, "%s", path);
    }
    bool is_denied = look.path[0] != '\0' && explain_refusal(fs, ".", look.flags, why);
    for (size_t i = 1, len = strlen(look.path); !is_denied && i <= len; i++) {
        char next = look.path[i];
        if (next == '/' || next == '\0') {
            look.path[i] = '\0';
            is_denied = explain_refusal(fs, look.path, look.flags, why);
            look.path[i] = next;
        }
    }
    return is_denied;
}

/* An open file still works after its rights have changed, but nobody can open it again.
 * That is noted here, because the looks for lost files come by. */
static int posix_find_file(struct dbr_fs *fs, struct dbr_file *file, const char *path)
{
    struct stat there;
    struct stat open;
    if (fstatat(self(fs)->root_fd, path, &there, 0) != 0 || fstat(file->fd, &open) != 0) {
        return dbr_local_find_error(fs, path, errno);
    }
    bool is_usual = there.st_uid == geteuid() && (there.st_mode & 0600) == 0600;
    if (!is_usual && is_refused(fs, path, R_OK | W_OK)) {
        (void)dbr_local_path_error(fs, path, EACCES);
    }
    return there.st_dev == open.st_dev && there.st_ino == open.st_ino ? 0
                                                                      : DEBROS_ENOTFOUND;
}

static bool posix_is_displaced(struct dbr_fs *fs)
{
    const char *root = self(fs)->whole_root;
    char db[DBR_USER_PATH_MAX];
    struct stat named;
    struct stat own;
    if (stat(root, &named) != 0 || fstat(self(fs)->root_fd, &own) != 0 ||
        (named.st_dev == own.st_dev && named.st_ino == own.st_ino)) {
        return false;
    }
    return (size_t)dbr_path_join(db, sizeof(db), root, DBR_DB_FOLDER) < sizeof(db) &&
           stat(db, &named) == 0;
}

static bool posix_has_hard_link(struct dbr_fs *fs, const char *path)
{
    struct stat st;
    return fstatat(self(fs)->root_fd, path, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
           S_ISREG(st.st_mode) && st.st_nlink > 1;
}

static int posix_list(struct dbr_fs *fs, const char *path,
                      void (*entry)(void *data, const char *name), void *data)
{
    int fd = open_folder(fs, path);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    if (dir == NULL) {
        int err = dbr_local_path_error(fs, path, errno);
        if (fd >= 0) {
            (void)close(fd);
        }
        return err;
    }
    int err = 0;
    for (;;) {
        errno = 0;
        const struct dirent *item = readdir(dir);
        if (item == NULL) {
            err = errno == 0 ? 0 : dbr_local_error(errno);
            break;
        }
        if (strcmp(item->d_name, ".") != 0 && strcmp(item->d_name, "..") != 0) {
            entry(data, item->d_name);
        }
    }
    (void)closedir(dir);
    return err;
}

static int posix_lock(struct dbr_fs *fs)
{
    int flags = O_RDWR | O_CREAT | O_CLOEXEC;
    int fd = openat(self(fs)->root_fd, DBR_FS_LOCK_FILE, flags, 0600);
    if (fd < 0) {
        return dbr_local_path_error(fs, DBR_FS_LOCK_FILE, errno);
    }
    int number = dbr_lock_folder(fd);
    if (number != 0) {
        (void)close(fd);
        return number == EWOULDBLOCK ? DEBROS_EBUSY : dbr_local_error(number);
    }
    dbr_clofork_set(fd);
    self(fs)->lock_fd = fd;
    return 0;
}

static int posix_hold(struct dbr_fs *fs, struct dbr_file *file,
                      char holder[DBR_FS_HOLDER])
{
    (void)fs;
    file->is_held = dbr_lock_database(file->fd, holder);
    return file->is_held ? 0 : DEBROS_EBUSY;
}

static bool is_elsewhere(struct dbr_fs *fs, const char *folder)
{
    struct stat st;
    return fstatat(self(fs)->root_fd, folder, &st, 0) == 0 &&
           st.st_dev != self(fs)->device;
}

/* A folder on one disk needs no further descriptor for this. */
static int posix_space(struct dbr_fs *fs, const char *folder, struct dbr_fs_space *out)
{
    struct statvfs st;
    bool opens = is_elsewhere(fs, folder);
    int fd = opens ? open_folder(fs, folder) : self(fs)->root_fd;
    bool is_known = fd >= 0 && fstatvfs(fd, &st) == 0;
    int number = errno;
    if (opens && fd >= 0) {
        (void)close(fd);
    }
    if (!is_known) {
        return dbr_local_error(number);
    }
    *out = (struct dbr_fs_space){.free = (uint64_t)st.f_bavail * st.f_frsize,
                                 .total = (uint64_t)st.f_blocks * st.f_frsize,
                                 .is_elsewhere = opens};
    return 0;
}

static bool posix_is_mount(struct dbr_fs *fs, const char *folder)
{
    return dbr_posix_is_mount(self(fs)->root_fd, folder);
}

static const struct dbr_fs_ops posix_ops = {
    .open = posix_open,
    .close = posix_close_file,
    .read = posix_read,
    .write = posix_write,
    .sync = posix_sync,
    .truncate = posix_truncate,
    .size = posix_size,
    .remove = posix_remove,
    .rename = posix_rename,
    .rename_new = posix_rename_new,
    .mkdir = posix_mkdir,
    .remove_dir = posix_remove_dir,
    .sync_dir = posix_sync_dir,
    .find = posix_find,
    .find_file = posix_find_file,
    .list = posix_list,
    .lock = posix_lock,
    .hold = posix_hold,
    .space = posix_space,
    .is_mount = posix_is_mount,
    .is_displaced = posix_is_displaced,
    .has_hard_link = posix_has_hard_link,
    .wait_for_rights = dbr_local_wait_for_rights,
    .is_denied = posix_is_denied,
};

int dbr_fs_local_create(struct dbr_fs **out, const char *root, debros_detail *detail)
{
    int number = root[0] == '\0' ? ENOENT : make_folders(AT_FDCWD, root);
    if (number == 0) {
        /* Another process may have just created it. */
        number = dbr_posix_sync_parent(AT_FDCWD, root);
    }
    int fd = number == 0 ? open(root, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (fd < 0) {
        return dbr_local_root_error(root, number == 0 ? errno : number, detail);
    }
    struct posix_fs *fs = dbr_calloc(1, sizeof(*fs));
    char *copy = dbr_strdup(root);
    if (fs == NULL || copy == NULL) {
        dbr_free(fs);
        dbr_free(copy);
        (void)close(fd);
        return dbr_local_root_error(root, ENOMEM, detail);
    }
    *fs = (struct posix_fs){
        .local = {.fs = {.ops = &posix_ops, .root = copy}, .lock = DBR_MUTEX_INIT},
        .root_fd = fd,
        .lock_fd = -1};
    struct stat st;
    fs->device = fstat(fd, &st) == 0 ? st.st_dev : 0;
    if (dbr_user_file_absolute(fs->whole_root, root) != 0) {
        fs->whole_root[0] = '\0';
    }
    dbr_clofork_set(fd);
    *out = &fs->local.fs;
    return 0;
}

void dbr_fs_local_destroy(struct dbr_fs *fs)
{
    if (fs == NULL) {
        return;
    }
    int lock_fd = self(fs)->lock_fd;
    if (lock_fd >= 0) {
        dbr_unlock_folder(lock_fd);
        dbr_clofork_clear(lock_fd);
        (void)close(lock_fd);
    }
    dbr_clofork_clear(self(fs)->root_fd);
    (void)close(self(fs)->root_fd);
    dbr_free((char *)(uintptr_t)fs->root);
    dbr_free(self(fs));
}

size_t dbr_fs_local_max_files(void)
{
    struct rlimit limit;
    bool has_limit = getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < INT_MAX;
    return has_limit ? (size_t)limit.rlim_cur : INT_MAX;
}

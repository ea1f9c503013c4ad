#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <wchar.h>

#include "base/alloc.h"
#include "base/bytes.h"
#include "files/calls_windows.h"
#include "files/local.h"
#include "files/path_windows.h"

#define STEP_MAX    (16U << 20) /* bytes in one call of the system */
#define HANDLES_MAX (1U << 24)  /* of a process */
/* A lock also stops the reads and writes of other handles. This place has no data. */
#define FAR_LOCK (UINT64_C(1) << 62)

struct windows_fs {
    struct dbr_local_fs local;
    struct dbr_file *lock; /* NULL: not locked */
    wchar_t root[DBR_USER_PATH_MAX];
};

struct dbr_file {
    HANDLE handle;
    uint64_t lock_at;
    bool is_readonly;
    bool is_held;
};

static struct windows_fs *self(struct dbr_fs *fs)
{
    return (struct windows_fs *)fs;
}

static int outcome(BOOL is_done)
{
    return dbr_local_error(dbr_windows_outcome(is_done));
}

static int locate(wchar_t out[DBR_USER_PATH_MAX], struct dbr_fs *fs, const char *path)
{
    return dbr_windows_path_inside(out, self(fs)->root, path);
}

static OVERLAPPED position(uint64_t offset)
{
    return (OVERLAPPED){.Offset = (DWORD)offset, .OffsetHigh = (DWORD)(offset >> 32)};
}

static DWORD step_of(size_t len)
{
    return len < STEP_MAX ? (DWORD)len : STEP_MAX;
}

/* ---- Locks ------------------------------------------------------------------------ */

static int lock_range(struct dbr_file *file, uint64_t offset, DWORD flags)
{
    OVERLAPPED at = position(offset);
    int number =
        dbr_windows_outcome(LockFileEx(file->handle, flags | LOCKFILE_FAIL_IMMEDIATELY, 0,
                                       DBR_SQLITE_LOCKS_SIZE, 0, &at));
    return number == EBUSY ? DEBROS_EBUSY : dbr_local_error(number);
}

static void unlock_range(struct dbr_file *file, uint64_t offset)
{
    OVERLAPPED at = position(offset);
    (void)UnlockFileEx(file->handle, 0, DBR_SQLITE_LOCKS_SIZE, 0, &at);
}

/* The part of a read or write that another handle has locked. It belongs to a database,
 * and SQLite never uses these bytes. So they are zero, and copies can leave them out. */
struct gap {
    size_t from;
    size_t to;
};

static struct gap find_gap(struct dbr_file *file, size_t len, uint64_t offset)
{
    const uint64_t end = DBR_SQLITE_LOCKS + DBR_SQLITE_LOCKS_SIZE;
    struct gap gap = {len, len};
    if (file->is_held || offset >= end || offset + len <= DBR_SQLITE_LOCKS) {
        return gap;
    }
    int err = lock_range(file, DBR_SQLITE_LOCKS, 0);
    if (err == 0) {
        unlock_range(file, DBR_SQLITE_LOCKS);
    } else if (err == DEBROS_EBUSY) {
        gap.from = offset < DBR_SQLITE_LOCKS ? (size_t)(DBR_SQLITE_LOCKS - offset) : 0;
        gap.to = offset + len > end ? (size_t)(end - offset) : len;
    }
    return gap;
}

static int windows_hold(struct dbr_fs *fs, struct dbr_file *file,
                        char holder[DBR_FS_HOLDER])
{
    (void)fs;
    if (file->is_held) {
        return 0;
    }
    int err = lock_range(file, file->lock_at, LOCKFILE_EXCLUSIVE_LOCK);
    (void)snprintf(holder, DBR_FS_HOLDER, "another program");
    file->is_held = err == 0;
    return err;
}

/* ---- Open files ------------------------------------------------------------------- */

static int windows_open(struct dbr_fs *fs, struct dbr_file **out, const char *path,
                        unsigned flags)
{
    wchar_t full[DBR_USER_PATH_MAX];
    struct dbr_file *file = dbr_calloc(1, sizeof(*file));
    if (file == NULL) {
        return DEBROS_ENOMEM;
    }
    file->lock_at = (flags & DBR_FS_FOR_SQLITE) != 0 ? FAR_LOCK : DBR_SQLITE_LOCKS;
    file->is_readonly = (flags & DBR_FS_READONLY) != 0;
    DWORD access = GENERIC_READ | (file->is_readonly ? 0 : GENERIC_WRITE);
    DWORD how = (flags & DBR_FS_CREATE) == 0      ? OPEN_EXISTING
                : (flags & DBR_FS_EXCLUSIVE) == 0 ? OPEN_ALWAYS
                                                  : CREATE_NEW;
    int number = locate(full, fs, path);
    number = number != 0 ? number : dbr_windows_open(&file->handle, full, access, how, 0);
    if (number != 0) {
        dbr_free(file);
        return dbr_local_path_error(fs, path, number);
    }
    *out = file;
    return 0;
}

static void windows_close(struct dbr_fs *fs, struct dbr_file *file)
{
    (void)fs;
    if (file->is_held) { /* the system may take its time to do this */
        unlock_range(file, file->lock_at);
    }
    (void)CloseHandle(file->handle);
    dbr_free(file);
}

static int64_t read_all(struct dbr_file *file, char *out, size_t len, uint64_t offset)
{
    size_t done = 0;
    for (DWORD got = 1; got > 0 && done < len; done += got) {
        OVERLAPPED at = position(offset + done);
        if (!ReadFile(file->handle, out + done, step_of(len - done), &got, &at)) {
            return GetLastError() == ERROR_HANDLE_EOF ? (int64_t)done : outcome(FALSE);
        }
    }
    return (int64_t)done;
}

static int write_all(struct dbr_file *file, const char *data, size_t len, uint64_t offset)
{
    int err = 0;
    DWORD put = 0;
    for (size_t done = 0; err == 0 && done < len; done += put) {
        OVERLAPPED at = position(offset + done);
        err =
            outcome(WriteFile(file->handle, data + done, step_of(len - done), &put, &at));
        err = err == 0 && put == 0 ? DEBROS_EIO : err;
    }
    return err;
}

static int windows_truncate(struct dbr_fs *fs, struct dbr_file *file, uint64_t size)
{
    (void)fs;
    FILE_END_OF_FILE_INFO end = {.EndOfFile.QuadPart = (LONGLONG)size};
    return outcome(
        SetFileInformationByHandle(file->handle, FileEndOfFileInfo, &end, sizeof(end)));
}

static int windows_size(struct dbr_fs *fs, struct dbr_file *file, uint64_t *out)
{
    (void)fs;
    LARGE_INTEGER size;
    if (!GetFileSizeEx(file->handle, &size)) {
        return outcome(FALSE);
    }
    *out = (uint64_t)size.QuadPart;
    return 0;
}

static int64_t windows_read(struct dbr_fs *fs, struct dbr_file *file, void *out,
                            size_t len, uint64_t offset)
{
    char *bytes = out;
    struct gap gap = find_gap(file, len, offset);
    int64_t got = read_all(file, bytes, gap.from, offset);
    if (gap.from == len || got < (int64_t)gap.from) {
        return got;
    }
    uint64_t size = 0;
    int err = windows_size(fs, file, &size);
    if (err != 0 || size <= offset) {
        return err;
    }
    memset(bytes + gap.from, 0, gap.to - gap.from);
    if (size <= offset + gap.to) {
        return (int64_t)(size - offset);
    }
    got = read_all(file, bytes + gap.to, len - gap.to, offset + gap.to);
    return got < 0 ? got : (int64_t)gap.to + got;
}

static int windows_write(struct dbr_fs *fs, struct dbr_file *file, const void *data,
                         size_t len, uint64_t offset)
{
    const char *bytes = data;
    struct gap gap = find_gap(file, len, offset);
    if (gap.from == len) {
        return write_all(file, bytes, len, offset);
    }
    uint64_t size = 0;
    bool is_zero = dbr_bytes_is_zero(dbr_bytes(bytes + gap.from, gap.to - gap.from));
    int err = is_zero ? write_all(file, bytes, gap.from, offset) : DEBROS_EIO;
    err = err != 0 ? err : write_all(file, bytes + gap.to, len - gap.to, offset + gap.to);
    err = err != 0 ? err : windows_size(fs, file, &size);
    return err == 0 && size < offset + len ? windows_truncate(fs, file, offset + len)
                                           : err;
}

static int windows_sync(struct dbr_fs *fs, struct dbr_file *file)
{
    (void)fs;
    if (!file->is_readonly) {
        return outcome(FlushFileBuffers(file->handle));
    }
    HANDLE writer = ReOpenFile(file->handle, GENERIC_WRITE, DBR_WINDOWS_SHARE, 0);
    if (writer == INVALID_HANDLE_VALUE) {
        return outcome(FALSE);
    }
    int err = outcome(FlushFileBuffers(writer));
    (void)CloseHandle(writer);
    return err;
}

/* ReFS needs the long form, and FAT has only the short one. */
static bool identify(FILE_ID_INFO *out, HANDLE file)
{
    BY_HANDLE_FILE_INFORMATION info;
    if (GetFileInformationByHandleEx(file, FileIdInfo, out, sizeof(*out))) {
        return true;
    }
    if (!GetFileInformationByHandle(file, &info)) {
        return false;
    }
    const DWORD index[] = {info.nFileIndexLow, info.nFileIndexHigh};
    *out = (FILE_ID_INFO){.VolumeSerialNumber = info.dwVolumeSerialNumber};
    memcpy(&out->FileId, index, sizeof(index));
    return true;
}

static int windows_find_file(struct dbr_fs *fs, struct dbr_file *file, const char *path)
{
    wchar_t full[DBR_USER_PATH_MAX];
    HANDLE there = NULL;
    FILE_ID_INFO ids[2];
    int number = locate(full, fs, path);
    if (number == 0) {
        number = dbr_windows_open(&there, full, FILE_READ_ATTRIBUTES, OPEN_EXISTING, 0);
    }
    if (number != 0) { /* a file that waits for its deletion is refused */
        return number == EACCES ? DEBROS_ENOTFOUND
                                : dbr_local_find_error(fs, path, number);
    }
    bool is_known = identify(&ids[0], there) && identify(&ids[1], file->handle);
    (void)CloseHandle(there);
    if (!is_known) {
        return DEBROS_EIO;
    }
    return memcmp(&ids[0], &ids[1], sizeof(ids[0])) == 0 ? 0 : DEBROS_ENOTFOUND;
}

/* ---- Names ------------------------------------------------------------------------ */

static bool windows_has_hard_link(struct dbr_fs *fs, const char *path)
{
    wchar_t full[DBR_USER_PATH_MAX];
    HANDLE file = NULL;
    BY_HANDLE_FILE_INFORMATION info;
    if (locate(full, fs, path) != 0 ||
        dbr_windows_open(&file, full, FILE_READ_ATTRIBUTES, OPEN_EXISTING,
                         FILE_FLAG_OPEN_REPARSE_POINT) != 0) {
        return false;
    }
    bool is_known = GetFileInformationByHandle(file, &info);
    (void)CloseHandle(file);
    return is_known && info.nNumberOfLinks > 1 &&
           (info.dwFileAttributes & FILE_ATTRIBUTE_DIRECTORY) == 0;
}

static int windows_remove(struct dbr_fs *fs, const char *path)
{
    wchar_t full[DBR_USER_PATH_MAX];
    int number = locate(full, fs, path);
    number = number != 0 ? number : dbr_windows_remove(full, self(fs)->root);
    return dbr_local_path_error(fs, path, number);
}

static int move(struct dbr_fs *fs, const char *from, const char *to, bool replaces)
{
    wchar_t source[DBR_USER_PATH_MAX];
    wchar_t target[DBR_USER_PATH_MAX];
    int number = locate(source, fs, from);
    number = number != 0 ? number : locate(target, fs, to);
    if (number == 0) {
        number = replaces ? dbr_windows_rename(source, target, self(fs)->root)
                          : dbr_windows_rename_new(source, target);
    }
    return dbr_local_path_error(fs, from, number);
}

static int windows_rename(struct dbr_fs *fs, const char *from, const char *to)
{
    return move(fs, from, to, true);
}

static int windows_rename_new(struct dbr_fs *fs, const char *from, const char *to)
{
    return move(fs, from, to, false);
}

static int windows_mkdir(struct dbr_fs *fs, const char *path)
{
    wchar_t full[DBR_USER_PATH_MAX];
    /* A data folder that is gone must not come back empty. */
    int number = dbr_windows_is_folder(self(fs)->root) ? locate(full, fs, path) : ENOENT;
    number = number != 0 ? number : dbr_windows_make_folders(full);
    return dbr_local_path_error(fs, path, number);
}

static int windows_remove_dir(struct dbr_fs *fs, const char *path)
{
    wchar_t full[DBR_USER_PATH_MAX];
    int number = locate(full, fs, path);
    number = number != 0 ? number : dbr_windows_remove_folder(full);
    return dbr_local_path_error(fs, path, number);
}

static int windows_sync_dir(struct dbr_fs *fs, const char *path)
{
    wchar_t full[DBR_USER_PATH_MAX];
    int number = locate(full, fs, path);
    number = number != 0 ? number : dbr_windows_sync_folder(full);
    return dbr_local_path_error(fs, path, number);
}

static int windows_find(struct dbr_fs *fs, const char *path)
{
    wchar_t full[DBR_USER_PATH_MAX];
    int number = locate(full, fs, path);
    if (number != 0) {
        return DEBROS_ENOTFOUND; /* no file can have this name */
    }
    number = dbr_windows_outcome(GetFileAttributesW(full) != INVALID_FILE_ATTRIBUTES);
    return dbr_local_find_error(fs, path, number);
}

/* Lists either the removed files or all others. */
static int list(struct dbr_fs *fs, const char *path, bool wants_removed,
                void (*entry)(void *data, const char *name), void *data)
{
    wchar_t pattern[DBR_USER_PATH_MAX];
    char text[DBR_USER_PATH_MAX];
    WIN32_FIND_DATAW found;
    int number = locate(pattern, fs, path);
    if (number != 0) {
        return number;
    }
    bool is_folder = dbr_windows_is_folder(pattern);
    (void)wcscat(pattern, pattern[wcslen(pattern) - 1] == L'\\' ? L"*" : L"\\*");
    HANDLE search = FindFirstFileW(pattern, &found);
    if (search == INVALID_HANDLE_VALUE) { /* an empty drive has not even "." */
        return dbr_windows_outcome(is_folder && GetLastError() == ERROR_FILE_NOT_FOUND);
    }
    do {
        const wchar_t *name = found.cFileName;
        bool is_removed = wcsstr(name, DBR_WINDOWS_REMOVED) == name;
        number = dbr_windows_path_listed(text, path, name);
        if (number == 0 && is_removed == wants_removed && strcmp(text, ".") != 0 &&
            strcmp(text, "..") != 0) {
            entry(data, text);
        }
    } while (number == 0 && FindNextFileW(search, &found));
    if (number == 0) {
        number = dbr_windows_outcome(GetLastError() == ERROR_NO_MORE_FILES);
    }
    (void)FindClose(search);
    return number;
}

static int windows_list(struct dbr_fs *fs, const char *path,
                        void (*entry)(void *data, const char *name), void *data)
{
    return dbr_local_path_error(fs, path, list(fs, path, false, entry, data));
}

/* ---- The folder ------------------------------------------------------------------- */

static void remove_leftover(void *fs, const char *name)
{
    wchar_t full[DBR_USER_PATH_MAX];
    if (locate(full, fs, name) == 0) {
        (void)DeleteFileW(full);
    }
}

static int windows_lock(struct dbr_fs *fs)
{
    char text[DBR_FS_HOLDER];
    struct dbr_file *file = NULL;
    int err = windows_open(fs, &file, DBR_FS_LOCK_FILE, DBR_FS_CREATE);
    if (err != 0) {
        return err;
    }
    err = windows_hold(fs, file, text);
    if (err != 0) {
        windows_close(fs, file);
        return err;
    }
    int64_t got = read_all(file, text, DBR_FS_LOCK_TEXT, 0);
    bool is_own = got >= 0 && dbr_fs_is_lock_text(dbr_bytes(text, (size_t)got));
    size_t len = (size_t)snprintf(text, sizeof(text), "%lu\n", GetCurrentProcessId());
    if (is_own && write_all(file, text, len, 0) == 0) {
        (void)windows_truncate(fs, file, len);
    }
    self(fs)->lock = file;
    (void)list(fs, ".", true, remove_leftover, fs);
    return 0;
}

static int space_at(const wchar_t *path, struct dbr_fs_space *out)
{
    wchar_t folder[DBR_USER_PATH_MAX + 1];
    ULARGE_INTEGER available;
    ULARGE_INTEGER total;
    size_t len = wcslen(wcscpy(folder, path));
    (void)wcscat(folder, folder[len - 1] == L'\\' ? L"" : L"\\"); /* a share needs it */
    if (!GetDiskFreeSpaceExW(folder, &available, &total, NULL)) {
        return outcome(FALSE);
    }
    *out = (struct dbr_fs_space){.free = available.QuadPart, .total = total.QuadPart};
    return 0;
}

/* Only a junction or a link leads to another volume. */
static int windows_space(struct dbr_fs *fs, const char *folder, struct dbr_fs_space *out)
{
    wchar_t full[DBR_USER_PATH_MAX];
    if (locate(full, fs, folder) != 0 || space_at(full, out) != 0) {
        return space_at(self(fs)->root, out);
    }
    out->is_elsewhere = (GetFileAttributesW(full) & FILE_ATTRIBUTE_REPARSE_POINT) != 0;
    return 0;
}

static const struct dbr_fs_ops windows_ops = {
    .open = windows_open,
    .close = windows_close,
    .read = windows_read,
    .write = windows_write,
    .sync = windows_sync,
    .truncate = windows_truncate,
    .size = windows_size,
    .remove = windows_remove,
    .rename = windows_rename,
    .rename_new = windows_rename_new,
    .mkdir = windows_mkdir,
    .remove_dir = windows_remove_dir,
    .sync_dir = windows_sync_dir,
    .find = windows_find,
    .find_file = windows_find_file,
    .list = windows_list,
    .lock = windows_lock,
    .hold = windows_hold,
    .space = windows_space,
    .has_hard_link = windows_has_hard_link,
};

int dbr_fs_local_create(struct dbr_fs **out, const char *root, debros_detail *detail)
{
    struct windows_fs *fs = dbr_calloc(1, sizeof(*fs));
    char *copy = dbr_strdup(root);
    int number = fs == NULL || copy == NULL ? ENOMEM : dbr_windows_path(fs->root, root);
    number = number != 0 ? number : dbr_windows_make_folders(fs->root);
    if (number != 0) {
        dbr_free(fs);
        dbr_free(copy);
        return dbr_local_root_error(root, number, detail);
    }
    /* Another process may have just created it. A share has no parent. */
    (void)dbr_windows_sync_parent(fs->root);
    fs->local.fs = (struct dbr_fs){.ops = &windows_ops, .root = copy};
    *out = &fs->local.fs;
    return 0;
}

void dbr_fs_local_destroy(struct dbr_fs *fs)
{
    if (fs == NULL) {
        return;
    }
    if (self(fs)->lock != NULL) {
        windows_close(fs, self(fs)->lock);
    }
    dbr_free((char *)(uintptr_t)fs->root);
    dbr_free(fs);
}

size_t dbr_fs_local_max_files(void)
{
    return HANDLES_MAX;
}

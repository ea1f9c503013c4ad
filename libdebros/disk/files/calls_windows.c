#include "files/calls_windows.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <wchar.h>

#include "files/path_windows.h"
#include "os/mutex.h"

#define WAIT_MAX_MS    1024U /* the waits double, so their sum is two seconds */
#define READER_WAIT_MS 32U
#define ITSELF         (FILE_FLAG_BACKUP_SEMANTICS | FILE_FLAG_OPEN_REPARSE_POINT)
#define TRUSTEES       3

/* FileDispositionInfoEx and FileRenameInfoEx of Windows 10, which some headers lack. */
#define DISPOSITION_EX ((FILE_INFO_BY_HANDLE_CLASS)21)
#define RENAME_EX      ((FILE_INFO_BY_HANDLE_CLASS)22)
#define AS_POSIX       3U /* DELETE or REPLACE_IF_EXISTS, and POSIX_SEMANTICS */

struct rename_info {
    DWORD flags;
    HANDLE root;
    DWORD name_bytes;
    wchar_t name[DBR_USER_PATH_MAX];
};

int dbr_windows_outcome(BOOL is_done)
{
    if (is_done) {
        return 0;
    }
    switch (GetLastError()) {
    case ERROR_FILE_NOT_FOUND:
    case ERROR_PATH_NOT_FOUND:
    case ERROR_INVALID_DRIVE:
    case ERROR_INVALID_NAME:
    case ERROR_BAD_PATHNAME:
        return ENOENT;
    case ERROR_DIRECTORY:
        return ENOTDIR;
    case ERROR_FILE_EXISTS:
    case ERROR_ALREADY_EXISTS:
        return EEXIST;
    case ERROR_DIR_NOT_EMPTY:
        return ENOTEMPTY;
    case ERROR_ACCESS_DENIED:
        return EACCES;
    case ERROR_WRITE_PROTECT:
        return EROFS;
    case ERROR_SHARING_VIOLATION:
    case ERROR_LOCK_VIOLATION:
    case ERROR_USER_MAPPED_FILE:
        return EBUSY;
    case ERROR_NOT_SAME_DEVICE:
        return EXDEV;
    case ERROR_DISK_FULL:
    case ERROR_HANDLE_DISK_FULL:
    case ERROR_DISK_QUOTA_EXCEEDED:
        return ENOSPC;
    case ERROR_NOT_ENOUGH_MEMORY:
    case ERROR_OUTOFMEMORY:
        return ENOMEM;
    case ERROR_TOO_MANY_OPEN_FILES:
        return EMFILE;
    case ERROR_FILENAME_EXCED_RANGE:
        return ENAMETOOLONG;
    case ERROR_INVALID_FUNCTION:
    case ERROR_INVALID_PARAMETER:
    case ERROR_NOT_SUPPORTED:
    case ERROR_CALL_NOT_IMPLEMENTED:
        return ENOSYS;
    default:
        return EIO;
    }
}

/* Virus scanners and indexers open each new file for a moment. False: give up. */
static bool wait_again(DWORD *ms, DWORD max_ms)
{
    if (*ms > max_ms) {
        return false;
    }
    Sleep(*ms);
    *ms *= 2;
    return true;
}

/* ---- Rights ----------------------------------------------------------------------- */

static struct {
    struct dbr_once once;
    bool is_made;
    SECURITY_DESCRIPTOR descriptor;
    DWORD acl[TRUSTEES * SECURITY_MAX_SID_SIZE];
} rights = {.once = DBR_ONCE_INIT};

static bool allow(PSID who)
{
    return AddAccessAllowedAceEx((ACL *)rights.acl, ACL_REVISION,
                                 OBJECT_INHERIT_ACE | CONTAINER_INHERIT_ACE,
                                 FILE_ALL_ACCESS, who);
}

static bool allow_known(WELL_KNOWN_SID_TYPE who)
{
    DWORD sid[SECURITY_MAX_SID_SIZE / sizeof(DWORD)];
    DWORD size = sizeof(sid);
    return CreateWellKnownSid(who, NULL, sid, &size) && allow(sid);
}

static void make_rights(void)
{
    struct {
        TOKEN_USER head;
        BYTE sid[SECURITY_MAX_SID_SIZE];
    } user;
    HANDLE token = NULL;
    DWORD size = 0;
    SECURITY_DESCRIPTOR *descriptor = &rights.descriptor;
    if (!OpenProcessToken(GetCurrentProcess(), TOKEN_QUERY, &token)) {
        return;
    }
    rights.is_made =
        GetTokenInformation(token, TokenUser, &user, sizeof(user), &size) &&
        InitializeAcl((ACL *)rights.acl, sizeof(rights.acl), ACL_REVISION) &&
        allow(user.head.User.Sid) && allow_known(WinLocalSystemSid) &&
        allow_known(WinBuiltinAdministratorsSid) &&
        InitializeSecurityDescriptor(descriptor, SECURITY_DESCRIPTOR_REVISION) &&
        SetSecurityDescriptorDacl(descriptor, TRUE, (ACL *)rights.acl, FALSE) &&
        SetSecurityDescriptorControl(descriptor, SE_DACL_PROTECTED, SE_DACL_PROTECTED);
    (void)CloseHandle(token);
}

ACL *dbr_windows_private_acl(void)
{
    dbr_once_run(&rights.once, make_rights);
    return rights.is_made ? (ACL *)rights.acl : NULL;
}

static bool as_private(SECURITY_ATTRIBUTES *out)
{
    *out = (SECURITY_ATTRIBUTES){sizeof(*out), &rights.descriptor, FALSE};
    return dbr_windows_private_acl() != NULL;
}

/* ---- Files and folders ------------------------------------------------------------ */

bool dbr_windows_is_folder(const wchar_t *path)
{
    DWORD kind = GetFileAttributesW(path);
    return kind != INVALID_FILE_ATTRIBUTES && (kind & FILE_ATTRIBUTE_DIRECTORY) != 0;
}

int dbr_windows_open(HANDLE *out, const wchar_t *path, DWORD access, DWORD disposition,
                     DWORD flags)
{
    SECURITY_ATTRIBUTES security;
    bool creates = disposition != OPEN_EXISTING;
    if (creates && !as_private(&security)) {
        return EACCES;
    }
    int number = 0;
    DWORD ms = 1;
    do {
        *out = CreateFileW(path, access, DBR_WINDOWS_SHARE, creates ? &security : NULL,
                           disposition, flags, NULL);
        number = dbr_windows_outcome(*out != INVALID_HANDLE_VALUE);
    } while (number == EBUSY && wait_again(&ms, WAIT_MAX_MS));
    bool wants_file = (flags & FILE_FLAG_BACKUP_SEMANTICS) == 0;
    return number == EACCES && wants_file && dbr_windows_is_folder(path) ? EISDIR
                                                                         : number;
}

int dbr_windows_sync_folder(const wchar_t *path)
{
    HANDLE folder = NULL;
    int number = dbr_windows_open(&folder, path, FILE_ADD_FILE, OPEN_EXISTING,
                                  FILE_FLAG_BACKUP_SEMANTICS);
    if (number == 0) {
        number = dbr_windows_outcome(FlushFileBuffers(folder));
        (void)CloseHandle(folder);
    }
    return number == ENOSYS ? 0 : number; /* a network drive flushes only files */
}

int dbr_windows_sync_parent(wchar_t *path)
{
    wchar_t *name = wcsrchr(path, L'\\') + 1;
    wchar_t first = *name;
    *name = L'\0';
    int number = dbr_windows_sync_folder(path);
    *name = first;
    return number == EACCES || number == EBUSY ? 0 : number;
}

static int make_folder(wchar_t *path)
{
    SECURITY_ATTRIBUTES security;
    int number = as_private(&security)
                     ? dbr_windows_outcome(CreateDirectoryW(path, &security))
                     : EACCES;
    if (number == 0) {
        return dbr_windows_sync_parent(path);
    }
    return dbr_windows_is_folder(path) ? 0 : number == EEXIST ? ENOTDIR : number;
}

/* It begins at the end, because drives and shares cannot be created. */
int dbr_windows_make_folders(wchar_t *path)
{
    size_t len = wcslen(path);
    int number = make_folder(path);
    while (number == ENOENT && wcsrchr(path, L'\\') > path + wcslen(L"\\\\?\\C:")) {
        *wcsrchr(path, L'\\') = L'\0';
        number = make_folder(path);
    }
    for (size_t end = wcslen(path); end < len; end = wcslen(path)) {
        path[end] = L'\\';
        number = number == 0 ? make_folder(path) : number;
    }
    return number;
}

/* ---- Names ------------------------------------------------------------------------ */

/* ENOSYS: the file system has no POSIX semantics, like FAT and network drives. */
static int change_name(const wchar_t *path, FILE_INFO_BY_HANDLE_CLASS how, void *info,
                       DWORD size)
{
    HANDLE file = NULL;
    int number = dbr_windows_open(&file, path, DELETE, OPEN_EXISTING,
                                  ITSELF | FILE_FLAG_WRITE_THROUGH);
    if (number != 0) {
        return number;
    }
    DWORD ms = 1;
    do {
        number = dbr_windows_outcome(SetFileInformationByHandle(file, how, info, size));
    } while ((number == EBUSY || number == EACCES) && wait_again(&ms, WAIT_MAX_MS));
    (void)CloseHandle(file);
    return number;
}

static int move(const wchar_t *from, const wchar_t *to, DWORD flags, DWORD max_ms)
{
    int number = 0;
    DWORD ms = 1;
    do {
        number =
            dbr_windows_outcome(MoveFileExW(from, to, flags | MOVEFILE_WRITE_THROUGH));
    } while ((number == EBUSY || number == EACCES) && wait_again(&ms, max_ms));
    return number;
}

int dbr_windows_rename_new(const wchar_t *from, const wchar_t *to)
{
    return move(from, to, 0, WAIT_MAX_MS);
}

static int remove_by_trash(const wchar_t *path, const wchar_t *trash)
{
    static atomic_uint count;
    wchar_t aside[DBR_USER_PATH_MAX];
    char name[64];
    HANDLE alone = CreateFileW(path, DELETE, 0, NULL, OPEN_EXISTING,
                               ITSELF | FILE_FLAG_DELETE_ON_CLOSE, NULL);
    int number = dbr_windows_outcome(alone != INVALID_HANDLE_VALUE && CloseHandle(alone));
    if (number != EBUSY) {
        return number;
    }
    (void)snprintf(name, sizeof(name), "%ls%lu-%u", DBR_WINDOWS_REMOVED,
                   GetCurrentProcessId(), atomic_fetch_add(&count, 1));
    number = dbr_windows_path_inside(aside, trash, name);
    number =
        number != 0 ? number : move(path, aside, MOVEFILE_REPLACE_EXISTING, WAIT_MAX_MS);
    return number != 0 ? number : dbr_windows_outcome(DeleteFileW(aside));
}

/* A link to a folder is removed like a file, so that nobody follows it. */
int dbr_windows_remove(const wchar_t *path, const wchar_t *trash)
{
    DWORD flags = AS_POSIX;
    DWORD kind = GetFileAttributesW(path) &
                 (FILE_ATTRIBUTE_DIRECTORY | FILE_ATTRIBUTE_REPARSE_POINT);
    if (kind == FILE_ATTRIBUTE_DIRECTORY) {
        return EISDIR;
    }
    int number = change_name(path, DISPOSITION_EX, &flags, sizeof(flags));
    return number == ENOSYS ? remove_by_trash(path, trash) : number;
}

int dbr_windows_remove_folder(const wchar_t *path)
{
    DWORD flags = AS_POSIX;
    int number = dbr_windows_is_folder(path)
                     ? change_name(path, DISPOSITION_EX, &flags, sizeof(flags))
                     : ENOSYS;
    return number == ENOSYS ? dbr_windows_outcome(RemoveDirectoryW(path)) : number;
}

/* A crash between the two steps leaves both files, but none with the name `to`. */
static int replace_open_file(const wchar_t *from, const wchar_t *to, const wchar_t *trash)
{
    wchar_t old[DBR_USER_PATH_MAX + sizeof(".replaced")];
    (void)wcscat(wcscpy(old, to), L".replaced");
    int number = move(to, old, MOVEFILE_REPLACE_EXISTING, WAIT_MAX_MS);
    if (number != 0) {
        return number == ENOENT ? dbr_windows_rename_new(from, to) : number;
    }
    number = dbr_windows_rename_new(from, to);
    (void)(number == 0 ? remove_by_trash(old, trash) : dbr_windows_rename_new(old, to));
    return number;
}

int dbr_windows_rename(const wchar_t *from, const wchar_t *to, const wchar_t *trash)
{
    struct rename_info info = {.flags = AS_POSIX,
                               .name_bytes = (DWORD)(wcslen(to) * sizeof(wchar_t))};
    if (dbr_windows_is_folder(
            to)) { /* only a folder replaces one, and only an empty one */
        int number = dbr_windows_is_folder(from) ? dbr_windows_remove_folder(to) : EISDIR;
        return number != 0 ? number : dbr_windows_rename_new(from, to);
    }
    (void)wcscpy(info.name, to);
    int number = change_name(from, RENAME_EX, &info, sizeof(info));
    if (number != ENOSYS) {
        return number;
    }
    number = move(from, to, MOVEFILE_REPLACE_EXISTING, READER_WAIT_MS);
    return number == EACCES || number == EBUSY ? replace_open_file(from, to, trash)
                                               : number;
}

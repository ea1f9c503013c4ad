#include "files/user_file.h"

#include <aclapi.h>
#include <errno.h>
#include <stdatomic.h>
#include <string.h>
#include <wchar.h>

#include "files/calls_windows.h"
#include "files/path_windows.h"

#define STDIN_PATH "/dev/stdin"

int dbr_user_file_find(const char *path)
{
    wchar_t full[DBR_USER_PATH_MAX];
    int number = dbr_windows_path(full, path);
    return number != 0
               ? number
               : dbr_windows_outcome(GetFileAttributesW(full) != INVALID_FILE_ATTRIBUTES);
}

int dbr_user_file_size(uint64_t *out, const char *path)
{
    wchar_t full[DBR_USER_PATH_MAX];
    WIN32_FILE_ATTRIBUTE_DATA data = {0};
    int number = dbr_windows_path(full, path);
    if (number == 0) {
        number =
            dbr_windows_outcome(GetFileAttributesExW(full, GetFileExInfoStandard, &data));
    }
    *out = (uint64_t)data.nFileSizeHigh << 32U | data.nFileSizeLow;
    return number;
}

bool dbr_user_file_is_folder(const char *path)
{
    wchar_t full[DBR_USER_PATH_MAX];
    return dbr_windows_path(full, path) == 0 && dbr_windows_is_folder(full);
}

/* By its name, because each look at a named pipe takes one of its connections. */
bool dbr_user_file_is_pipe(const char *path)
{
    wchar_t full[DBR_USER_PATH_MAX];
    return strcmp(path, STDIN_PATH) == 0 ||
           (dbr_windows_path(full, path) == 0 && wcsncmp(full, L"\\\\.\\", 4) == 0);
}

int dbr_user_file_open(struct dbr_user_file *out, const char *path, bool waits)
{
    static atomic_uint connections; /* each open of a named pipe makes a new one */
    wchar_t full[DBR_USER_PATH_MAX];
    HANDLE file = NULL;
    HANDLE self = GetCurrentProcess();
    *out = (struct dbr_user_file){.is_pipe = dbr_user_file_is_pipe(path)};
    int number = out->is_pipe && !waits ? EAGAIN : dbr_windows_path(full, path);
    if (number == 0 && strcmp(path, STDIN_PATH) == 0) {
        number = dbr_windows_outcome(DuplicateHandle(self, GetStdHandle(STD_INPUT_HANDLE),
                                                     self, &file, 0, FALSE,
                                                     DUPLICATE_SAME_ACCESS));
    } else if (number == 0) {
        out->inode = (uint64_t)atomic_fetch_add(&connections, 1) + 1;
        number = dbr_windows_open(&file, full, GENERIC_READ, OPEN_EXISTING, 0);
    }
    out->handle = (intptr_t)file;
    return number;
}

int dbr_user_file_read(void *out, size_t *len, size_t size, struct dbr_user_file *file)
{
    DWORD got = 1;
    for (*len = 0; got > 0 && *len < size; *len += got) {
        if (!ReadFile((HANDLE)file->handle, (char *)out + *len, (DWORD)(size - *len),
                      &got, NULL)) {
            return dbr_windows_outcome(GetLastError() == ERROR_BROKEN_PIPE ||
                                       GetLastError() == ERROR_PIPE_NOT_CONNECTED ||
                                       GetLastError() == ERROR_HANDLE_EOF);
        }
    }
    return 0;
}

void dbr_user_file_close(struct dbr_user_file *file)
{
    (void)CloseHandle((HANDLE)file->handle);
}

static int write_new(const wchar_t *path, debros_bytes content)
{
    HANDLE file = NULL;
    DWORD put = 0;
    int number = dbr_windows_open(&file, path, GENERIC_WRITE, CREATE_NEW, 0);
    if (number != 0) {
        return number;
    }
    number = dbr_windows_outcome(
        WriteFile(file, content.data, (DWORD)content.len, &put, NULL) &&
        FlushFileBuffers(file));
    (void)CloseHandle(file);
    return number == 0 && put != content.len ? EIO : number;
}

int dbr_user_file_create(const char *path, const char *temporary, debros_bytes content)
{
    wchar_t from[DBR_USER_PATH_MAX];
    wchar_t to[DBR_USER_PATH_MAX];
    int number = dbr_user_file_is_pipe(path) ? EEXIST : dbr_windows_path(to, path);
    number = number != 0 ? number : dbr_windows_path(from, temporary);
    if (number != 0) {
        return number;
    }
    (void)DeleteFileW(from); /* left by an interrupted attempt */
    number = write_new(from, content);
    number = number != 0 ? number : dbr_windows_rename_new(from, to);
    if (number != 0) {
        (void)DeleteFileW(from);
        return number;
    }
    return dbr_windows_sync_parent(to);
}

/* The file inherits the rights of its folder, in addition to its own. */
void dbr_user_file_publish(const char *path)
{
    wchar_t full[DBR_USER_PATH_MAX];
    ACL *acl = dbr_windows_private_acl();
    if (acl != NULL && dbr_windows_path(full, path) == 0) {
        (void)SetNamedSecurityInfoW(full, SE_FILE_OBJECT,
                                    DACL_SECURITY_INFORMATION |
                                        UNPROTECTED_DACL_SECURITY_INFORMATION,
                                    NULL, NULL, acl, NULL);
    }
}

int dbr_user_file_absolute(char out[DBR_USER_PATH_MAX], const char *path)
{
    wchar_t full[DBR_USER_PATH_MAX];
    int number = dbr_windows_path_full(full, path);
    return number != 0 ? number : dbr_windows_path_utf8(out, full);
}

const char *dbr_user_file_for_sqlite(char room[DBR_USER_PATH_MAX], const char *path)
{
    wchar_t full[DBR_USER_PATH_MAX];
    bool is_long = dbr_windows_path(full, path) == 0 &&
                   wcslen(full) + sizeof("-journal") >= MAX_PATH;
    return is_long && dbr_windows_path_utf8(room, full) == 0 ? room : path;
}

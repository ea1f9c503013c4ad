/* The file calls of Windows, with the behaviour of POSIX. An int is 0 or a value of
 * errno. All wide paths come from path_windows.h. */
#ifndef DBR_FILES_CALLS_WINDOWS_H
#define DBR_FILES_CALLS_WINDOWS_H

#include <stdbool.h>
#include <windows.h>

#define DBR_WINDOWS_SHARE (FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE)
/* The names of removed files that are still open begin so. */
#define DBR_WINDOWS_REMOVED L".debros-removed-"

/* 0 if a call has succeeded, else its GetLastError() as a value of errno. */
int dbr_windows_outcome(BOOL is_done);
/* For this user, the system and administrators. NULL: the user is not known. */
ACL *dbr_windows_private_acl(void);

bool dbr_windows_is_folder(const wchar_t *path);
/* CreateFileW(). A new file is private. Others can rename and remove the open file. */
int dbr_windows_open(HANDLE *out, const wchar_t *path, DWORD access, DWORD disposition,
                     DWORD flags);
/* With its parents. New folders are private and durable. */
int dbr_windows_make_folders(wchar_t *path);
int dbr_windows_sync_folder(const wchar_t *path);
/* A folder that cannot be opened is not an error. */
int dbr_windows_sync_parent(wchar_t *path);

/* The name is free at once, also if the file is open. Where only NTFS could do that, the
 * file waits in the folder `trash` until it is closed. */
int dbr_windows_remove(const wchar_t *path, const wchar_t *trash);
int dbr_windows_remove_folder(const wchar_t *path);
/* Both files may be open. A folder must have no open file in it. */
int dbr_windows_rename(const wchar_t *from, const wchar_t *to, const wchar_t *trash);
int dbr_windows_rename_new(const wchar_t *from, const wchar_t *to);

#endif

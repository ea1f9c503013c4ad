#include "files/denied.h"

#include <stdio.h>
#include <windows.h>

#include "base/detail.h"
#include "files/path_windows.h"

#define NAME_SIZE 257 /* UNLEN, and the NUL */

int dbr_denied(const char *path, debros_detail *detail)
{
    wchar_t full[DBR_USER_PATH_MAX];
    wchar_t name[NAME_SIZE];
    char user[DBR_USER_PATH_MAX];
    DWORD size = NAME_SIZE;
    DWORD kind = dbr_windows_path(full, path) == 0 ? GetFileAttributesW(full) : 0;
    if ((kind & FILE_ATTRIBUTE_READONLY) != 0 && (kind & FILE_ATTRIBUTE_DIRECTORY) == 0) {
        return dbr_detail_set(detail, DEBROS_EACCES,
                              "permission denied: '%s' is read-only: change that with "
                              "`attrib -r`",
                              path);
    }
    bool is_known = GetUserNameW(name, &size) && dbr_windows_path_utf8(user, name) == 0;
    return dbr_detail_set(detail, DEBROS_EACCES,
                          "permission denied: '%s': give %s access to it and its folder "
                          "with `icacls`, or close the program that has it open",
                          path, is_known ? user : "this user");
}

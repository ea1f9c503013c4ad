#include "files/path_windows.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include <wchar.h>
#include <windows.h>

#define LEN_MAX        (DBR_USER_PATH_MAX - 16) /* a prefix or "\*" still fits */
#define SHORT_NAME_MAX 12

static int conversion_error(void)
{
    return GetLastError() == ERROR_INSUFFICIENT_BUFFER ? ENAMETOOLONG : EILSEQ;
}

/* Adds a text that is not empty. */
static int append(wchar_t *out, size_t *at, const char *text, size_t len)
{
    if (*at >= LEN_MAX || len >= DBR_USER_PATH_MAX) {
        return ENAMETOOLONG;
    }
    int n = MultiByteToWideChar(CP_UTF8, MB_ERR_INVALID_CHARS, text, (int)len, out + *at,
                                (int)(LEN_MAX - *at));
    *at += (size_t)n;
    out[*at] = L'\0';
    return n > 0 ? 0 : conversion_error();
}

int dbr_windows_path_utf8(char out[DBR_USER_PATH_MAX], const wchar_t *path)
{
    int n = WideCharToMultiByte(CP_UTF8, 0, path, -1, out, DBR_USER_PATH_MAX, NULL, NULL);
    return n > 0 ? 0 : conversion_error();
}

int dbr_windows_path_full(wchar_t out[DBR_USER_PATH_MAX], const char *path)
{
    wchar_t given[DBR_USER_PATH_MAX];
    size_t len = 0;
    int number = path[0] == '\0' ? ENOENT : append(given, &len, path, strlen(path));
    if (number != 0) {
        return number;
    }
    len = GetFullPathNameW(given, LEN_MAX, out, NULL);
    return len == 0 ? ENOENT : len >= LEN_MAX ? ENAMETOOLONG : 0;
}

int dbr_windows_path(wchar_t out[DBR_USER_PATH_MAX], const char *path)
{
    int number = dbr_windows_path_full(out, path);
    if (number != 0) {
        return number;
    }
    size_t len = wcslen(out);
    if (len > 2 && out[len - 1] == L'\\' && out[len - 2] != L':') {
        out[--len] = L'\0';
    }
    if (wcsncmp(out, L"\\\\?\\", 4) != 0 && wcsncmp(out, L"\\\\.\\", 4) != 0) {
        size_t skip = out[0] == L'\\' ? 1 : 0; /* of \\server\share */
        const wchar_t *prefix = skip > 0 ? L"\\\\?\\UNC" : L"\\\\?\\";
        (void)wmemmove(out + wcslen(prefix), out + skip, len - skip + 1);
        (void)wmemcpy(out, prefix, wcslen(prefix));
    }
    return 0;
}

/* Windows gives "orders_old.db" the second name "orders~1.db", which is also the file of
 * a partition. If that name is taken so, the partition's file is "orders+1.db". */
static void avoid_short_name(wchar_t *path)
{
    wchar_t *name = wcsrchr(path, L'\\') + 1;
    wchar_t *mark = wcschr(name, L'~');
    if (mark == NULL || wcslen(name) > SHORT_NAME_MAX) {
        return;
    }
    WIN32_FIND_DATAW found;
    HANDLE search = FindFirstFileW(path, &found);
    bool is_taken = false;
    if (search != INVALID_HANDLE_VALUE) {
        is_taken = _wcsicmp(found.cFileName, name) != 0;
        (void)FindClose(search);
    }
    *mark = L'+';
    if (!is_taken && GetFileAttributesW(path) == INVALID_FILE_ATTRIBUTES) {
        *mark = L'~';
    }
}

int dbr_windows_path_listed(char out[DBR_USER_PATH_MAX], const char *folder,
                            const wchar_t *name)
{
    int number = dbr_windows_path_utf8(out, name);
    if (number == 0 && strcmp(folder, ".") != 0 && wcslen(name) <= SHORT_NAME_MAX) {
        char *mark = strpbrk(out, "+~");
        if (mark != NULL) {
            *mark = '~';
        }
    }
    return number;
}

int dbr_windows_path_inside(wchar_t out[DBR_USER_PATH_MAX], const wchar_t *root,
                            const char *path)
{
    size_t at = wcslen(wcscpy(out, root));
    size_t depth = 0;
    /* "a:b" would be a hidden stream of the file "a". */
    int number = path[0] == '\0' || strchr(path, ':') != NULL ? ENOENT : 0;
    while (number == 0 && *path != '\0') {
        size_t len = strcspn(path, "/");
        if (len > 1 || (len == 1 && path[0] != '.')) {
            number = out[at - 1] == L'\\' ? 0 : append(out, &at, "\\", 1);
            number = number != 0 ? number : append(out, &at, path, len);
            depth++;
        }
        path += len + (path[len] == '/');
    }
    if (number == 0 && depth > 1) { /* users choose the names in the root */
        avoid_short_name(out);
    }
    return number;
}

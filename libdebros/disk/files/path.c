#include "path.h"

#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>

#include "base/check.h"

#ifdef _WIN32
#define IS_WINDOWS true
#else
#define IS_WINDOWS false
#endif

void dbr_path_format(char out[DBR_PATH_MAX], const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int len = vsnprintf(out, DBR_PATH_MAX, format, args);
    va_end(args);
    dbr_assert(len > 0 && len < DBR_PATH_MAX);
}

static bool is_separator(char c)
{
    return c == '/' || (IS_WINDOWS && c == '\\');
}

/* The length of "/", "C:" or "C:/" at its start. */
static size_t root_len(const char *path)
{
    size_t drive = IS_WINDOWS && path[0] != '\0' && path[1] == ':' ? 2 : 0;
    return drive + is_separator(path[drive]);
}

const char *dbr_path_name(const char *path)
{
    const char *name = path + root_len(path);
    for (const char *at = name; *at != '\0'; at++) {
        name = is_separator(*at) ? at + 1 : name;
    }
    return name;
}

void dbr_path_parent(char out[DBR_PATH_MAX], const char *path)
{
    size_t len = (size_t)(dbr_path_name(path) - path);
    if (len == 0) {
        dbr_path_format(out, ".");
    } else {
        dbr_path_format(out, "%.*s", (int)(len > root_len(path) ? len - 1 : len), path);
    }
}

int dbr_path_join(char *out, size_t size, const char *folder, const char *name)
{
    size_t root = root_len(folder);
    return snprintf(out, size, "%s%s%s%s", root > 0 ? "" : "./", folder,
                    folder[root] == '\0' ? "" : "/", name);
}

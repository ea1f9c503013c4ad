#include "db/namespace_file.h"

#include <string.h>

#include "access/partitions.h"
#include "base/check.h"
#include "command/types.h"

bool dbr_namespace_name_ok(const char *name)
{
    static const char first[] = "abcdefghijklmnopqrstuvwxyz0123456789_";
    static const char rest[] = "abcdefghijklmnopqrstuvwxyz0123456789_-";
    uint32_t number = 0;
    size_t len = strlen(name);
    if (dbr_partition_number(&number, dbr_bytes(name, len))) {
        len = dbr_partition_parent(dbr_bytes(name, len)).len;
    }
    return len >= 1 && len <= DBR_SQL_MAX_NAME && strchr(first, name[0]) != NULL &&
           strspn(name, rest) == len;
}

void dbr_namespace_path(char out[DBR_PATH_MAX], const char *name)
{
    dbr_path_format(out, DBR_DB_FOLDER "/%s.db", name);
}

const char *dbr_namespace_of_file(char name[DBR_PATH_MAX], const char *file)
{
    size_t len = strcspn(file, ".");
    if (len == 0 || len > DBR_SQL_MAX_NAME) {
        return NULL;
    }
    dbr_path_format(name, "%.*s", (int)len, file);
    return dbr_namespace_name_ok(name) ? file + len : NULL;
}

/* Also while it is being written. */
static bool is_one_of(const char *text, const char *const *words, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        size_t len = strlen(words[i]);
        if (strncmp(text, words[i], len) == 0 &&
            (text[len] == '\0' || strcmp(text + len, ".tmp") == 0)) {
            return true;
        }
    }
    return false;
}

bool dbr_namespace_file_is_own(const char *file)
{
    static const char *const names[] = {"checkpoint", "sums", "sums-stamped", "idle"};
    static const char *const endings[] = {".db",         ".db-wal",    ".db-shm",
                                          ".db-journal", ".checksums", ".staged",
                                          ".dropped",    ".missed",    ".lost"};
    char name[DBR_PATH_MAX];
    const char *ending = dbr_namespace_of_file(name, file);
    return ending != NULL && (is_one_of(file, names, DBR_COUNT(names)) ||
                              is_one_of(ending, endings, DBR_COUNT(endings)));
}

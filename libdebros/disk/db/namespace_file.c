#include "db/namespace_file.h"

#include <string.h>

#include "access/partitions.h"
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

#include "files/node_file.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/detail.h"
#include "files/user_file.h"

static bool is_state(const char *name)
{
    static const char *const names[] = {"cluster.json", "db",       "log",
                                        "groups",       "differed", "forked"};
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        if (strcmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* `folder` ends with its separator. */
static bool has(const char *folder, const char *name)
{
    char path[DBR_USER_PATH_MAX];
    int len = snprintf(path, sizeof(path), "%s%s", folder, name);
    return (size_t)len < sizeof(path) && dbr_user_file_find(path) == 0;
}

int dbr_node_file_refuse(const char *path, debros_detail *detail)
{
    char at[DBR_USER_PATH_MAX];
    if (dbr_user_file_find(path) != 0 || dbr_user_file_absolute(at, path) != 0) {
        return 0;
    }
    for (size_t len = strlen(at); len > 0;) {
        const char *name = dbr_path_name(at);
        if (strcmp(name, "..") == 0) {
            break; /* the path has left the folder before it */
        }
        bool is_suspect = is_state(name);
        len = (size_t)(name - at);
        at[len] = '\0';
        if (is_suspect && has(at, "cluster.json") && has(at, "db/_system.db")) {
            return dbr_detail_set(
                detail, DEBROS_EEXISTS,
                "%.200s is among the files of a node: use another folder", path);
        }
        at[len > 0 ? --len : 0] = '\0';
    }
    return 0;
}

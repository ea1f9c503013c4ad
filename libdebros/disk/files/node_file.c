#include "files/node_file.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/detail.h"
#include "files/user_file.h"

#define KEY_MIN 68   /* bytes: DBR_PRIVATE_KEY_MESSAGE_SIZE */
#define KEY_MAX 1024 /* DBR_KEY_SOURCE_MAX */

static const struct entry {
    const char *name;
    bool has_state; /* or copies of it: no file is replaced there */
    bool is_in_use; /* by a running node: the program adds no file there */
} entries[] = {
    {"cluster.json", true, true}, {"db", true, true},        {"log", true, true},
    {"groups", true, true},       {"differed", true, false}, {"forked", true, false},
    {"tmp", false, true},         {"image", false, true},
};

static bool is_guarded(const char *name, bool is_new)
{
    for (size_t i = 0; i < DBR_COUNT(entries); i++) {
        if (strcmp(name, entries[i].name) == 0) {
            return is_new ? entries[i].is_in_use : entries[i].has_state;
        }
    }
    return false;
}

/* `folder` ends with its separator. */
static bool has(const char *folder, const char *name)
{
    char path[DBR_USER_PATH_MAX];
    int len = snprintf(path, sizeof(path), "%s%s", folder, name);
    return (size_t)len < sizeof(path) && dbr_user_file_may_exist(path);
}

static int refuse(const char *path, const char *place, bool is_new, debros_detail *detail)
{
    char at[DBR_USER_PATH_MAX];
    if (dbr_user_file_absolute(at, place) != 0) {
        return 0;
    }
    for (size_t len = strlen(at); len > 0;) {
        const char *name = dbr_path_name(at);
        if (strcmp(name, "..") == 0) {
            break; /* the path has left the folder before it */
        }
        bool is_suspect = is_guarded(name, is_new);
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

int dbr_node_file_refuse(const char *path, debros_detail *detail)
{
    return dbr_user_file_may_exist(path) ? refuse(path, path, false, detail) : 0;
}

int dbr_node_file_refuse_new(const char *path, const char *resolved,
                             debros_detail *detail)
{
    return refuse(path, resolved, true, detail);
}

int dbr_node_file_refuse_key(const char *path, int err, const debros_detail *why,
                             debros_detail *detail)
{
    if (err == 0) {
        return dbr_detail_set(
            detail, DEBROS_EEXISTS,
            "%.200s is a key, which is never replaced: use another name", path);
    }
    if (err == DEBROS_EINVAL || err == DEBROS_ENOTFOUND ||
        dbr_user_file_is_folder(path)) {
        return 0;
    }
    uint64_t size = 0;
    int number = dbr_user_file_size(&size, path);
    if (dbr_user_file_error_may_pass(number)) {
        return dbr_detail_set(detail, DEBROS_EIO, "%.200s: cannot be looked up: %s", path,
                              strerror(number));
    }
    if (number != 0 || size < KEY_MIN || size > KEY_MAX) {
        return 0;
    }
    return dbr_detail_set(
        detail, DEBROS_EEXISTS,
        "%.100s may be a key, so it is not replaced: use another name (%s)",
        dbr_path_name(path), why->text);
}

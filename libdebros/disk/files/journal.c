#include "files/journal.h"

#include <errno.h>
#include <stdio.h>

#include "base/detail.h"
#include "files/user_file.h"

/* SQLite ignores one that is empty, or begins with a zero. */
static bool has_content(const char *path)
{
    struct dbr_user_file file;
    uint8_t first = 0;
    size_t len = 0;
    int err = dbr_user_file_open(&file, path, false);
    if (err != 0) {
        return err != ENOENT && dbr_user_file_may_exist(path);
    }
    err = dbr_user_file_read(&first, &len, 1, &file);
    dbr_user_file_close(&file);
    return err != 0 || first != 0;
}

int dbr_journal_refuse(const char *path, debros_detail *detail)
{
    static const char *const endings[] = {"-wal", "-journal"};
    char name[DBR_USER_PATH_MAX];
    for (size_t i = 0; i < sizeof(endings) / sizeof(*endings); i++) {
        int len = snprintf(name, sizeof(name), "%s%s", path, endings[i]);
        if ((size_t)len < sizeof(name) && has_content(name)) {
            return dbr_detail_set(detail, DEBROS_EEXISTS,
                                  "%.100s exists, and SQLite would apply it to the "
                                  "backup: use another name",
                                  dbr_path_name(name));
        }
    }
    return 0;
}

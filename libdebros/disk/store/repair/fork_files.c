/* The folder forked/: fork.h. */
#include <inttypes.h>

#include "base/detail.h"
#include "store/checkpoint/write_back.h"
#include "store/internal.h"
#include "store/keep_files.h"
#include "store/repair/fork.h"
#include "store/repair/quarantine.h"

static int move_files(struct dbr_fs *fs, const struct dbr_namespace *ns,
                      debros_detail *detail)
{
    char stem[DBR_PATH_MAX];
    dbr_path_format(stem, "%s-%" PRIu64, ns->name, ns->fault.forked_at);
    int err = fs->ops->mkdir(fs, DBR_FORKED_FOLDER);
    err = err == 0 ? dbr_keep_as(fs, ns->name, DBR_FORKED_FOLDER, stem) : err;
    /* An earlier attempt may have ended in its last flush. */
    err = err == 0 ? fs->ops->sync_dir(fs, DBR_FORKED_FOLDER) : err;
    err = err == 0 ? fs->ops->sync_dir(fs, DBR_DB_FOLDER) : err;
    return err == 0
               ? 0
               : dbr_detail_set(
                     detail, err, "%s/%s: cannot be moved to " DBR_FORKED_FOLDER "/: %s",
                     fs->root, ns->checks.checksums.database, debros_strerror(err));
}

int dbr_fork_keep(struct dbr_store *store, struct dbr_namespace *ns, uint64_t index,
                  debros_detail *detail)
{
    int err = dbr_write_back_one(store, ns, detail);
    err = err == 0 ? dbr_store_sync(store, detail) : err;
    if (err != 0) {
        return err;
    }
    dbr_fault_begin(store, ns,
                    "a leader has written entry %" PRIu64 " to a wrong copy: the earlier "
                    "data is in " DBR_FORKED_FOLDER "/%s-%" PRIu64 ".db",
                    index, ns->name, index);
    ns->fault.forked_at = index;
    err = dbr_quarantine(store, ns, detail);
    err = err == 0 ? move_files(store->fs, ns, detail) : err;
    if (err == 0) {
        ns->fault.forked_at = 0;
        dbr_checks_forget_all(&ns->checks);
        dbr_checksums_cut(&ns->checks.checksums, 0);
    }
    return err;
}

static void note_file(void *found, const char *name)
{
    (void)name;
    *(bool *)found = true;
}

bool dbr_fork_exists(struct dbr_store *store)
{
    struct dbr_fs *fs = store->fs;
    bool is_found = false;
    if (dbr_fs_is_there(fs, DBR_FORKED_FOLDER)) {
        is_found =
            fs->ops->list(fs, DBR_FORKED_FOLDER, note_file, &is_found) != 0 || is_found;
    }
    return is_found;
}

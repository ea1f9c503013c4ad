#include "runtime/replicas/runs.h"

#include <inttypes.h>

#include "base/detail.h"
#include "base/exhaustion.h"
#include "log/log.h"
#include "store/folder.h"

#define RUNS_FILE DBR_LOG_FOLDER "/runs"
#define HOME_COPY DBR_DB_FOLDER "/runs"

struct counts {
    char path[DBR_PATH_MAX];
    char copy_path[DBR_PATH_MAX];
    uint64_t next;
    bool has_bad_copy; /* it may be above `next` */
    bool is_old;
};

static void name_copy(char out[DBR_PATH_MAX], uint32_t group, uint64_t number)
{
    if (group == 0) {
        dbr_path_format(out, HOME_COPY);
    } else {
        dbr_path_format(out, RUNS_FILE "-%" PRIu64, number);
    }
}

static void name_own(char out[DBR_PATH_MAX], const char *file, uint32_t group,
                     uint64_t number)
{
    char folder[DBR_PATH_MAX];
    if (group == 0) {
        dbr_path_format(out, "%s", file);
    } else {
        dbr_replica_folder_path(folder, group, number);
        dbr_path_format(out, "%s/%s", folder, file);
    }
}

/* A damaged file says nothing. A missing one was not there when the copy was made. */
static void read_counts(struct counts *out, struct dbr_fs *fs, uint32_t group,
                        uint64_t number)
{
    name_own(out->path, RUNS_FILE, group, number);
    name_copy(out->copy_path, group, number);
    uint64_t own = 0;
    uint64_t copy = 0;
    out->has_bad_copy = dbr_replica_line_read(&copy, fs, out->copy_path) != 0;
    out->is_old = dbr_replica_line_read(&own, fs, out->path) == 0 && own < copy;
    out->next = (own > copy ? own : copy) + 1;
}

static void raise_counts(const struct counts *counts, struct dbr_fs *fs)
{
    int err = counts->has_bad_copy ? dbr_fs_remove_if_there(fs, counts->copy_path) : 0;
    if (err == 0 && dbr_replica_line_write(fs, counts->path, counts->next) == 0) {
        (void)dbr_replica_line_write(fs, counts->copy_path, counts->next);
    }
}

int dbr_replica_runs_check(struct dbr_fs *fs, debros_detail *detail)
{
    struct counts counts;
    read_counts(&counts, fs, 0, 0);
    return !counts.is_old
               ? 0
               : dbr_detail_set(
                     detail, DEBROS_EIO,
                     "%s/log is older than the databases: put the right one "
                     "back, or restore this node from the others (a new folder, "
                     "then join). If it is the only member, and the newer "
                     "writes may be lost, delete " HOME_COPY,
                     fs->root);
}

bool dbr_replica_runs_is_old(char out[DBR_PATH_MAX], struct dbr_fs *fs, uint32_t group,
                             uint64_t number)
{
    struct counts counts;
    char vote[DBR_PATH_MAX];
    read_counts(&counts, fs, group, number);
    name_own(vote, DBR_LOG_VOTE_PATH, group, number);
    dbr_path_format(out, "%s", counts.path);
    return counts.is_old && !dbr_fs_is_missing(fs, vote);
}

static int stop(struct dbr_replica_info *info, struct dbr_fs *fs,
                const struct dbr_logger *logger, debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    dbr_replica_folder_path(path, info->group, info->number);
    int err = dbr_replica_folder_stop(fs, path);
    if (err != 0) {
        return dbr_detail_set(detail, err,
                              "%s/%s is an old copy, and cannot be marked as stopped: %s",
                              fs->root, path, dbr_exhaustion_text(err));
    }
    info->state = DBR_REPLICA_STOPPED;
    dbr_log(logger, DEBROS_LOG_ERROR, "groups",
            "%s/%s is an old copy, or has lost files: this replica has stopped. If group "
            "%" PRIu32 " has no majority without it, run `debros cluster doctor`",
            fs->root, path, info->group);
    return 0;
}

int dbr_replica_runs_begin(struct dbr_replica_folders *folders, struct dbr_fs *fs,
                           const struct dbr_logger *logger, debros_detail *detail)
{
    int err = 0;
    dbr_replica_runs_count(fs, 0, 0, false);
    for (size_t i = 0; i < folders->n && err == 0; i++) {
        struct dbr_replica_info *info = &folders->items[i];
        struct counts counts;
        if (info->state != DBR_REPLICA_STARTING) {
            continue;
        }
        read_counts(&counts, fs, info->group, info->number);
        if (counts.is_old) {
            err = stop(info, fs, logger, detail);
        } else {
            raise_counts(&counts, fs);
        }
    }
    return err;
}

void dbr_replica_runs_count(struct dbr_fs *fs, uint32_t group, uint64_t number,
                            bool is_replaced)
{
    struct counts counts;
    read_counts(&counts, fs, group, number);
    if (!is_replaced && !counts.is_old) {
        raise_counts(&counts, fs);
    } else if (is_replaced &&
               (group == 0 ||
                dbr_folder_check_disk(fs, DBR_GROUPS_FOLDER, DBR_MADE_FILE, NULL) == 0)) {
        (void)dbr_replica_line_write(fs, counts.copy_path, counts.next);
    }
}

void dbr_replica_runs_forget(struct dbr_fs *fs, uint32_t group, uint64_t number)
{
    char path[DBR_PATH_MAX];
    name_copy(path, group, number);
    if (!dbr_fs_is_missing(fs, path)) {
        (void)fs->ops->remove(fs, path);
    }
}

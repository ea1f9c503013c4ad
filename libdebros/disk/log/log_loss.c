/* Finds out whether the files of an open log are still what a start needs. Another
 * program can delete, cut or replace them, and writes to the open files still succeed.
 *
 * A lost segment matters only until a snapshot lets it go. So the log leaves a lost last
 * segment for a new one, and names the entries that the snapshot must cover. */
#include "internal.h"

#define OLDER_PER_LOOK 4u /* the log can have thousands of segments */

void dbr_log_lose(struct dbr_log *log, uint64_t number)
{
    dbr_mutex_lock(&log->lock);
    log->lost = number > log->lost ? number : log->lost;
    dbr_mutex_unlock(&log->lock);
}

/* A file that cannot be looked up stops the next start too. */
static bool is_at(struct dbr_fs *fs, struct dbr_file *file, const char *path)
{
    return fs->ops->find_file(fs, file, path) != DEBROS_ENOTFOUND &&
           dbr_fs_is_there(fs, path);
}

/* It is not opened again: its close would end the lock of this process. */
static bool has_vote(struct dbr_log *log)
{
    struct dbr_fs *fs = log->fs;
    uint64_t size = 0;
    bool is_cut = fs->ops->size(fs, log->votes.file, &size) == 0 && size < DBR_VOTE_BLOCK;
    return !is_cut && is_at(fs, log->votes.file, DBR_LOG_VOTE_PATH);
}

/* A copy has the same size, and can be older. */
void dbr_log_look_at_file(struct dbr_log *log)
{
    dbr_mutex_lock(&log->file_lock);
    if (log->file != NULL) {
        char path[DBR_PATH_MAX];
        dbr_log_path(path, log->file_number);
        if (!is_at(log->fs, log->file, path)) {
            dbr_log_lose(log, log->file_number);
        }
    }
    dbr_mutex_unlock(&log->file_lock);
}

bool dbr_log_last_is_lost(struct dbr_log *log)
{
    dbr_mutex_lock(&log->lock);
    bool is_lost = log->lost == log->file_number;
    dbr_mutex_unlock(&log->lock);
    return is_lost && has_vote(log); /* else its folder may be gone too */
}

/* Copies the last segment, and the next older ones in turn. Returns how many. */
static size_t choose(struct dbr_log *log, struct dbr_log_segment *out)
{
    size_t n = 0;
    dbr_mutex_lock(&log->lock);
    if (log->n_segments > 0) {
        out[n++] = log->segments[log->n_segments - 1];
    }
    while (n <= OLDER_PER_LOOK && n < log->n_segments) {
        out[n++] = log->segments[log->n_looks++ % (log->n_segments - 1)];
    }
    dbr_mutex_unlock(&log->lock);
    return n;
}

static bool is_whole(struct dbr_fs *fs, const struct dbr_log_segment *segment)
{
    char path[DBR_PATH_MAX];
    uint64_t size = 0;
    dbr_log_path(path, segment->number);
    return dbr_fs_size_of(fs, path, &size) == 0 ? size >= segment->size
                                                : dbr_fs_is_there(fs, path);
}

static struct dbr_log_loss loss_of_segments(struct dbr_log *log)
{
    struct dbr_log_loss loss = {0};
    dbr_mutex_lock(&log->lock);
    if (log->lost > log->removed) {
        uint64_t behind = log->lost + 1 - log->segments[0].number;
        loss.is_lost = true;
        loss.below = behind < log->n_segments ? log->segments[behind].next
                                              : atomic_load(&log->next);
    }
    dbr_mutex_unlock(&log->lock);
    return loss;
}

struct dbr_log_loss dbr_log_look(struct dbr_log *log)
{
    struct dbr_log_segment segments[OLDER_PER_LOOK + 1];
    if (!has_vote(log)) {
        return (struct dbr_log_loss){.is_lost = true};
    }
    dbr_log_look_at_file(log);
    for (size_t i = 0, n = choose(log, segments); i < n; i++) {
        if (!is_whole(log->fs, &segments[i])) {
            dbr_log_lose(log, segments[i].number);
        }
    }
    return loss_of_segments(log);
}

/* Finds out whether the files of an open log are still what a start needs. Another
 * program can delete, cut or replace them, and writes to the open files still succeed.
 *
 * A lost segment matters only until a snapshot lets it go. So the log leaves a lost last
 * segment for a new one, and names the entries that the snapshot must cover. */
#include "base/exhaustion.h"
#include "internal.h"
#include "record.h"

#define OLDER_PER_LOOK    4u /* the log can have thousands of segments */
#define RETURNED_PER_LOOK 16u

void dbr_log_lose(struct dbr_log *log, uint64_t number)
{
    dbr_mutex_lock(&log->lock);
    log->lost = number > log->lost ? number : log->lost;
    dbr_mutex_unlock(&log->lock);
}

/* A file that cannot be looked up stops the next start too. A closed folder has lost
 * nothing. */
static bool may_be_there(struct dbr_fs *fs, const char *path)
{
    int err = dbr_fs_find(fs, path);
    return err == 0 || err == DBR_EDENIED;
}

static bool is_at(struct dbr_fs *fs, struct dbr_file *file, const char *path)
{
    return fs->ops->find_file(fs, file, path) != DEBROS_ENOTFOUND &&
           may_be_there(fs, path);
}

/* It is not opened again: its close would end the lock of this process. */
static bool has_vote(struct dbr_log *log)
{
    struct dbr_fs *fs = log->fs;
    uint64_t size = 0;
    bool is_cut = fs->ops->size(fs, log->votes.file, &size) == 0 && size < DBR_VOTE_BLOCK;
    return !is_cut && is_at(fs, log->votes.file, DBR_LOG_VOTE_PATH) &&
           !dbr_fs_is_displaced(fs);
}

bool dbr_log_is_replaced(struct dbr_log *log)
{
    return log->fs->ops->find_file(log->fs, log->votes.file, DBR_LOG_VOTE_PATH) ==
           DEBROS_ENOTFOUND;
}

/* An older copy has zeros where the records end. True in doubt. */
static bool has_end(struct dbr_fs *fs, struct dbr_file *file, size_t end)
{
    uint8_t last[DBR_RECORD_HEAD];
    int64_t got = fs->ops->read(fs, file, last, sizeof(last), end - sizeof(last));
    return got < 0 || !dbr_bytes_is_zero(dbr_bytes(last, (size_t)got));
}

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
    if (!has_end(log->fs, log->file, log->offset)) { /* the next batch would hide it */
        dbr_log_lose(log, log->file_number);
    }
    dbr_mutex_lock(&log->lock);
    bool is_lost = log->lost == log->file_number;
    dbr_mutex_unlock(&log->lock);
    return is_lost && has_vote(log); /* else its folder may be gone too */
}

/* Copies the last segment, and the next older ones in turn. Returns how many. */
static size_t choose(struct dbr_log *log, struct dbr_log_segment *out, uint64_t *oldest)
{
    size_t n = 0;
    dbr_mutex_lock(&log->lock);
    if (log->n_segments > 0) {
        *oldest = log->segments[0].number;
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
    struct dbr_file *file = NULL;
    uint64_t size = 0;
    dbr_log_path(path, segment->number);
    int err = fs->ops->open(fs, &file, path, DBR_FS_READONLY);
    if (err != 0) {
        return err != DEBROS_ENOTFOUND && may_be_there(fs, path);
    }
    bool is_cut = fs->ops->size(fs, file, &size) == 0 && size < segment->size;
    bool has_records = !is_cut && has_end(fs, file, segment->end);
    fs->ops->close(fs, file);
    return has_records;
}

struct returned {
    uint64_t below;
    uint64_t numbers[RETURNED_PER_LOOK];
    size_t n;
};

static void note_returned(void *data, const char *name)
{
    struct returned *returned = data;
    uint64_t number = 0;
    if (dbr_log_parse_name(&number, name) && number < returned->below &&
        returned->n < RETURNED_PER_LOOK) {
        returned->numbers[returned->n++] = number;
    }
}

/* The start has passed over these segments, or they have come back, as by gunzip. The
 * snapshot has their entries. */
static void remove_returned(struct dbr_log *log, uint64_t oldest)
{
    struct dbr_fs *fs = log->fs;
    struct returned returned = {.below = oldest};
    (void)fs->ops->list(fs, DBR_LOG_FOLDER, note_returned, &returned);
    for (size_t i = 0; i < returned.n; i++) {
        char path[DBR_PATH_MAX];
        dbr_log_path(path, returned.numbers[i]);
        if (fs->ops->remove(fs, path) == 0) {
            (void)fs->ops->sync_dir(fs, DBR_LOG_FOLDER);
            dbr_log(log->logger, DEBROS_LOG_WARN, "store",
                    "%s/%s: removed, because a snapshot has its entries", fs->root, path);
        }
    }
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
    uint64_t oldest = 0;
    for (size_t i = 0, n = choose(log, segments, &oldest); i < n; i++) {
        if (segments[i].number == oldest && oldest > 1 &&
            atomic_load(&log->has_written)) {
            remove_returned(log, oldest); /* once in a round */
        }
        if (!is_whole(log->fs, &segments[i])) {
            dbr_log_lose(log, segments[i].number);
        }
    }
    return loss_of_segments(log);
}

/* Reads entries back from the segments, while the log's thread goes on writing. Records
 * never change, so only the table of runs needs the lock. */
#include <inttypes.h>

#include "base/alloc.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "internal.h"

static bool find_run(struct dbr_log *log, struct dbr_log_run *out, uint64_t index)
{
    dbr_mutex_lock(&log->lock);
    bool found = dbr_log_runs_find(out, &log->runs, index);
    dbr_mutex_unlock(&log->lock);
    return found;
}

bool dbr_log_has(struct dbr_log *log, uint64_t index)
{
    struct dbr_log_run run;
    return find_run(log, &run, index);
}

/* Fills `bytes` with the unmasked records of the run. */
static int read_run(struct dbr_fs *fs, struct dbr_buf *bytes, const char *path,
                    const struct dbr_log_run *run)
{
    struct dbr_file *file = NULL;
    size_t len = run->end - run->offset;
    dbr_buf_clear(bytes);
    uint8_t *to = dbr_buf_extend(bytes, len);
    int err =
        to == NULL ? DEBROS_ENOMEM : fs->ops->open(fs, &file, path, DBR_FS_READONLY);
    if (err != 0) {
        return err;
    }
    int64_t got = dbr_fs_read(fs, file, to, len, run->offset);
    fs->ops->close(fs, file);
    if (got != (int64_t)len) {
        return got < 0 ? (int)got : DEBROS_EIO;
    }
    dbr_record_mask(to, len, run->offset);
    return 0;
}

static uint64_t next_index(const struct dbr_log_read *read)
{
    return read->range.first + read->n_entries;
}

static bool wants_more(const struct dbr_log_read *read)
{
    return next_index(read) <= read->range.last &&
           (read->n_entries == 0 || read->data.len < read->range.max_bytes);
}

/* The entry gets its place in read->data when that does not move any more. */
static int keep_entry(struct dbr_log_read *read, size_t *cap,
                      const struct dbr_log_entry *entry)
{
    if (read->n_entries == *cap) {
        void *grown = dbr_realloc_array(read->entries, 2 * *cap + 8, sizeof(*entry));
        if (grown == NULL) {
            return DEBROS_ENOMEM;
        }
        read->entries = grown;
        *cap = 2 * *cap + 8;
    }
    dbr_buf_add(&read->data, entry->data.data, entry->data.len);
    read->entries[read->n_entries++] = *entry;
    return read->data.failed ? DEBROS_ENOMEM : 0;
}

static int take_run(struct dbr_log_read *read, size_t *cap, debros_bytes bytes,
                    const struct dbr_log_run *run)
{
    struct dbr_record record;
    struct dbr_log_entry entry;
    uint64_t index = 0;
    int err = 0;
    for (size_t at = 0;
         err == 0 && next_index(read) < run->index + run->n && wants_more(read);
         at += record.size) {
        if (!dbr_record_parse(&record, dbr_bytes(bytes.data + at, bytes.len - at),
                              run->segment, run->offset + at)) {
            return DEBROS_EIO;
        }
        if (record.type != DBR_RECORD_ENTRY) {
            continue;
        }
        err = dbr_entry_decode(&index, &entry, record.payload);
        if (err == 0 && index == next_index(read)) {
            err = keep_entry(read, cap, &entry);
        }
    }
    return err;
}

static void place_entries(struct dbr_log_read *read)
{
    size_t at = 0;
    for (size_t i = 0; i < read->n_entries; i++) {
        debros_bytes *data = &read->entries[i].data;
        data->data = data->len > 0 ? read->data.data + at : NULL;
        at += data->len;
    }
}

void dbr_log_read(struct dbr_log *log, struct dbr_log_read *read)
{
    DBR_FAILPOINT("log.log_read.read");
    char path[DBR_PATH_MAX] = DBR_LOG_FOLDER;
    struct dbr_buf bytes = {0};
    struct dbr_log_run run = {0};
    size_t cap = 0;
    int err = 0;
    while (err == 0 && wants_more(read)) {
        err = find_run(log, &run, next_index(read)) ? 0 : DEBROS_ENOTFOUND;
        if (err == 0) {
            dbr_log_path(path, run.segment);
            err = read_run(log->fs, &bytes, path, &run);
            /* A segment goes only after its runs. */
            struct dbr_log_run again;
            bool is_missing = err == DEBROS_ENOTFOUND &&
                              find_run(log, &again, next_index(read)) &&
                              again.segment == run.segment;
            err = is_missing ? DEBROS_EIO : err;
        }
        if (err == 0) {
            err = take_run(read, &cap, dbr_bytes(bytes.data, bytes.len), &run);
        }
        if (err == DEBROS_EIO) {
            dbr_log_lose(log, run.segment);
        }
    }
    dbr_buf_finish(&bytes);
    read->status = err;
    if (err == 0) {
        place_entries(read);
        return;
    }
    dbr_detail_set(&read->detail, err, "%s/%s: entry %" PRIu64 " cannot be read: %s",
                   log->fs->root, path, next_index(read), dbr_exhaustion_text(err));
    read->n_entries = 0;
}

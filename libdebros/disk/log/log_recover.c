#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/detail.h"
#include "base/failpoint.h"
#include "base/reader.h"
#include "internal.h"
#include "segment.h"

#define PUT_BACK "put it back, or restore this node from the others"

/* ---- Entries found --------------------------------------------------------------- */

static int found_push(struct dbr_log_found *found, const struct dbr_log_entry *entry)
{
    if (found->n_entries == found->cap_entries) {
        size_t cap = found->cap_entries == 0 ? 256 : 2 * found->cap_entries;
        void *grown = dbr_realloc_array(found->entries, cap, sizeof(*found->entries));
        if (grown == NULL) {
            return DEBROS_ENOMEM;
        }
        found->entries = grown;
        found->cap_entries = cap;
    }
    found->entries[found->n_entries++] = *entry;
    return 0;
}

/* Entries at `index` and above go; none are left below the first. */
static void found_truncate(struct dbr_log_found *found, uint64_t index)
{
    if (index <= found->first) {
        found->first = index;
        found->n_entries = 0;
    } else if (index - found->first < found->n_entries) {
        found->n_entries = (size_t)(index - found->first);
    }
}

/* Entries below `index` go. */
static void found_drop(struct dbr_log_found *found, uint64_t index)
{
    if (index <= found->first || found->n_entries == 0) {
        return;
    }
    uint64_t gone = index - found->first;
    gone = gone < found->n_entries ? gone : found->n_entries;
    found->n_entries -= (size_t)gone;
    memmove(found->entries, found->entries + gone,
            found->n_entries * sizeof(*found->entries));
    found->first += gone;
}

/* Skips what is more than DBR_LOG_OLD_MAX below the snapshot, if that is `min` at least.
 */
static void found_skip(struct dbr_log_found *found, uint64_t snapshot_index, uint64_t min)
{
    uint64_t first = found->first;
    if (snapshot_index >= first + DBR_LOG_OLD_MAX + min) {
        found_drop(found, snapshot_index - DBR_LOG_OLD_MAX + 1);
        found->skipped += found->first - first;
    }
}

/* Gives the last entries their data. */
static int load_newest(struct dbr_log *log, debros_detail *detail)
{
    struct dbr_log_found *found = &log->found;
    struct dbr_log_read *read = &found->newest;
    size_t from = found->n_entries;
    size_t bytes = 0;
    while (from > 0 &&
           (bytes += found->entries[from - 1].data.len) <= log->segment_size) {
        from--;
    }
    if (from == found->n_entries) {
        return 0;
    }
    read->range = (struct dbr_log_range){.first = found->first + from,
                                         .last = found->first + found->n_entries - 1,
                                         .max_bytes = SIZE_MAX};
    dbr_log_read(log, read);
    if (read->status != 0) {
        return dbr_detail_set(detail, read->status, "%s", read->detail.text);
    }
    memcpy(found->entries + from, read->entries,
           read->n_entries * sizeof(*read->entries));
    return 0;
}

/* ---- Replaying records ------------------------------------------------------------- */

struct replay {
    struct dbr_log *log;
    struct dbr_log_head head;
    uint64_t number;       /* of the segment being read */
    bool oldest;           /* it is the first that exists */
    bool begun;            /* its first record was read */
    bool is_apart;         /* it does not begin where the one before ends */
    uint64_t previous_end; /* where the segment before ended */
    uint64_t next;         /* out: the next entry's index when it began */
    size_t offset;         /* of the record being read */
    struct dbr_buf bytes;  /* of the segment: only one is in memory */
};

static bool same_head(const struct dbr_log_head *a, const struct dbr_log_head *b)
{
    return a->term == b->term && a->vote == b->vote && a->keep_from == b->keep_from &&
           a->next == b->next && a->snapshot_index == b->snapshot_index &&
           a->snapshot_term == b->snapshot_term &&
           a->configuration_index == b->configuration_index &&
           dbr_bytes_equal(a->configuration, b->configuration);
}

static int replay_segment(struct replay *replay, const struct dbr_record *record)
{
    struct dbr_segment_head head;
    int err = dbr_segment_head_decode(&head, record->payload);
    if (err != 0 || head.number != replay->number) {
        return DEBROS_EIO;
    }
    if (replay->oldest) {
        replay->head = head.log;
        replay->log->found.first = head.log.next;
    } else if (head.previous_end != replay->previous_end ||
               !same_head(&head.log, &replay->head)) {
        replay->is_apart = true;
        return DEBROS_EIO;
    }
    replay->begun = true;
    replay->next = head.log.next;
    return 0;
}

static int replay_entry(struct replay *replay, const struct dbr_record *record)
{
    uint64_t index = 0;
    struct dbr_log_entry entry;
    if (dbr_entry_decode(&index, &entry, record->payload) != 0 ||
        index != replay->head.next) {
        return DEBROS_EIO;
    }
    struct dbr_log *log = replay->log;
    size_t n = log->found.n_entries;
    bool begins_term = entry.type == DBR_ENTRY_BARRIER &&
                       (n == 0 || log->found.entries[n - 1].term != entry.term);
    bool is_kept = (entry.type == DBR_ENTRY_CHANGE || begins_term) && entry.data.len > 0;
    entry.data.data =
        is_kept ? dbr_arena_memdup(&log->found.changes, entry.data.data, entry.data.len)
                : NULL;
    if ((is_kept && entry.data.data == NULL) ||
        dbr_log_runs_reserve(&log->runs, 1) != 0) {
        return DEBROS_ENOMEM;
    }
    const struct dbr_log_run run = {.index = replay->head.next++,
                                    .segment = replay->number,
                                    .offset = (uint32_t)replay->offset,
                                    .end = (uint32_t)(replay->offset + record->size),
                                    .n = 1};
    dbr_log_runs_add(&log->runs, &run);
    return found_push(&log->found, &entry);
}

static int replay_number(struct replay *replay, const struct dbr_record *record)
{
    struct dbr_reader r;
    dbr_reader_init(&r, record->payload);
    uint64_t value = dbr_reader_le64(&r);
    if (r.bad || dbr_reader_left(&r) != 0) {
        return DEBROS_EIO;
    }
    struct dbr_log_op op = {.value = value, .index = value};
    op.type = record->type == DBR_RECORD_TERM   ? DBR_LOG_TERM
              : record->type == DBR_RECORD_VOTE ? DBR_LOG_VOTE
                                                : DBR_LOG_TRUNCATE;
    if (op.type == DBR_LOG_TRUNCATE) {
        if (value == 0 || value > replay->head.next) {
            return DEBROS_EIO;
        }
        found_truncate(&replay->log->found, value);
    }
    dbr_log_move_runs(replay->log, &replay->head, &op);
    dbr_log_head_apply(&replay->head, &op);
    return 0;
}

static int replay_snapshot(struct replay *replay, const struct dbr_record *record)
{
    struct dbr_log_op op = {
        .type = record->type == DBR_RECORD_INSTALL ? DBR_LOG_INSTALL : DBR_LOG_SNAPSHOT};
    if (dbr_snapshot_decode(&op, record->payload) != 0) {
        return DEBROS_EIO;
    }
    struct dbr_log_found *found = &replay->log->found;
    if (op.type == DBR_LOG_INSTALL || op.index >= replay->head.next) {
        found->n_entries = found->skipped = 0;
        found->first = op.index + 1;
    }
    found_skip(found, op.index, DBR_LOG_OLD_MAX / 32);
    dbr_log_move_runs(replay->log, &replay->head, &op);
    dbr_log_head_apply(&replay->head, &op);
    return 0;
}

static int replay_by_type(struct replay *replay, const struct dbr_record *record)
{
    if (!replay->begun) {
        return record->type == DBR_RECORD_SEGMENT ? replay_segment(replay, record)
                                                  : DEBROS_EIO;
    }
    switch (record->type) {
    case DBR_RECORD_TERM:
    case DBR_RECORD_VOTE:
    case DBR_RECORD_TRUNCATE:
        return replay_number(replay, record);
    case DBR_RECORD_ENTRY:
        return replay_entry(replay, record);
    case DBR_RECORD_SNAPSHOT:
    case DBR_RECORD_INSTALL:
        return replay_snapshot(replay, record);
    default:
        return DEBROS_EIO;
    }
}

static int replay_record(void *data, const struct dbr_record *record)
{
    struct replay *replay = data;
    int err = replay_by_type(replay, record);
    replay->offset += record->size;
    replay->next = replay->next < replay->head.next ? replay->next : replay->head.next;
    dbr_log_cut_segments(replay->log, replay->head.next);
    return err;
}

/* ---- Files ---------------------------------------------------------------------------
 */

struct numbers {
    uint64_t *items;
    size_t count;
    size_t cap;
    bool failed;
};

static void note_number(void *data, const char *name)
{
    struct numbers *numbers = data;
    uint64_t number = 0;
    if (!dbr_log_parse_name(&number, name)) {
        return;
    }
    if (numbers->count == numbers->cap) {
        size_t cap = numbers->cap == 0 ? 16 : 2 * numbers->cap;
        void *grown = dbr_realloc_array(numbers->items, cap, sizeof(*numbers->items));
        if (grown == NULL) {
            numbers->failed = true;
            return;
        }
        numbers->items = grown;
        numbers->cap = cap;
    }
    numbers->items[numbers->count++] = number;
}

static int compare_numbers(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static int list_segments(struct dbr_log *log, struct numbers *numbers,
                         debros_detail *detail)
{
    int err = log->fs->ops->list(log->fs, DBR_LOG_FOLDER, note_number, numbers);
    if (err == 0 && numbers->failed) {
        err = DEBROS_ENOMEM;
    }
    if (err != 0) {
        return dbr_detail_set(detail, err, "%s/%s: cannot be listed: %s", log->fs->root,
                              DBR_LOG_FOLDER, debros_strerror(err));
    }
    if (numbers->count > 0) {
        qsort(numbers->items, numbers->count, sizeof(*numbers->items), compare_numbers);
    }
    return 0;
}

static int damaged(struct dbr_log *log, int err, const char *path, size_t offset,
                   debros_detail *detail)
{
    if (err != DEBROS_EIO) {
        return dbr_detail_set(detail, err, "%s/%s: %s", log->fs->root, path,
                              debros_strerror(err));
    }
    return dbr_detail_set(
        detail, DEBROS_EIO,
        "%s/%s: damaged at offset %zu: restore this node from the others "
        "(a new folder, then join)",
        log->fs->root, path, offset);
}

/* Nothing shows which of the two is wrong, so both count as damaged. */
static int apart(struct dbr_log *log, uint64_t number, debros_detail *detail)
{
    char before[DBR_PATH_MAX];
    char path[DBR_PATH_MAX];
    dbr_log_path(before, number - 1);
    dbr_log_path(path, number);
    return dbr_detail_set(detail, DEBROS_EIO,
                          "%s/%s: does not end where %s begins: move away a copy that "
                          "was put there, or restore this node from the others",
                          log->fs->root, before, path);
}

/* A segment has its whole size before its first record. So a record that passes the end
 * of the file is no torn write. `written`: how many of the bytes are unmasked. */
static int check_size(const struct replay *replay, const char *path, size_t written,
                      size_t offset, debros_detail *detail)
{
    const struct dbr_buf *bytes = &replay->bytes;
    struct dbr_log *log = replay->log;
    if (offset == bytes->len) {
        return 0;
    }
    debros_bytes rest = dbr_bytes(bytes->data + offset, bytes->len - offset);
    if (offset == written && dbr_bytes_is_zero(rest)) {
        return 0;
    }
    uint64_t file_size = 0;
    size_t size = dbr_record_stated_size(dbr_bytes(rest.data, written - offset),
                                         replay->number, offset);
    int err = dbr_fs_size_of(log->fs, path, &file_size);
    if (err != 0) {
        return dbr_detail_set(detail, err, "%s/%s: cannot be read: %s", log->fs->root,
                              path, debros_strerror(err));
    }
    if (offset + (size > 0 ? size : DBR_RECORD_HEAD) <= file_size) {
        return 0;
    }
    return dbr_detail_set(detail, DEBROS_EIO, DBR_LOG_LOST_END, log->fs->root, path,
                          offset);
}

/* Replays one segment. *begun is false for a last one that no batch had reached. */
static int recover_segment(struct replay *replay, bool last, bool *begun,
                           debros_detail *detail)
{
    DBR_FAILPOINT("log.log_recover.recover_segment");
    struct dbr_log *log = replay->log;
    char path[DBR_PATH_MAX];
    dbr_log_path(path, replay->number);
    struct dbr_buf *bytes = &replay->bytes;
    dbr_buf_clear(bytes);
    int err = dbr_fs_read_written(log->fs, path, bytes);
    if (err != 0) {
        return dbr_detail_set(detail, err, "%s/%s: cannot be read: %s", log->fs->root,
                              path, debros_strerror(err));
    }
    debros_bytes written = dbr_segment_unmask(bytes->data, bytes->len);
    struct dbr_segment_end end;
    replay->begun = false;
    replay->offset = 0;
    err = dbr_segment_scan(&end, written, replay->number, last, replay_record, replay);
    if (err == 0 && !replay->begun && !last) {
        err = DEBROS_EIO;
    }
    if (replay->is_apart) {
        return apart(log, replay->number, detail);
    }
    if (err != 0) {
        return damaged(log, err, path, end.offset, detail);
    }
    *begun = replay->begun;
    err = check_size(replay, path, written.len, end.offset, detail);
    if (err != 0 || !replay->begun) {
        return err;
    }
    replay->oldest = false;
    replay->previous_end = end.offset;
    err = dbr_log_set_head(log, &replay->head); /* it borrows from the segment */
    replay->head = log->head;
    if (err == 0) {
        err = dbr_log_settle(log, replay->number, written, &end);
    }
    if (err == 0) {
        err = dbr_log_add_segment(log, replay->number, replay->next);
    }
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s/%s: %s", log->fs->root, path,
                                     debros_strerror(err));
}

/* A segment that was named but whose first batch never came. */
static int remove_unbegun(struct dbr_log *log, uint64_t number, debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    dbr_log_path(path, number);
    int err = log->fs->ops->remove(log->fs, path);
    if (err == 0) {
        err = log->fs->ops->sync_dir(log->fs, DBR_LOG_FOLDER);
    }
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s/%s: cannot be removed: %s",
                                     log->fs->root, path, debros_strerror(err));
}

static void forget_segments(struct dbr_log *log)
{
    log->head = (struct dbr_log_head){.keep_from = 1, .next = 1};
    log->n_segments = 0;
    log->segments_size = 0;
    log->found.first = 1;
    log->found.n_entries = 0;
    log->found.skipped = 0;
    dbr_log_runs_cut(&log->runs, 0);
}

/* Replays the segments from place *at on. After EIO, *at is the first one behind the
 * damage. */
static int replay_from(struct dbr_log *log, const struct numbers *numbers, size_t *at,
                       debros_detail *detail)
{
    forget_segments(log);
    struct replay replay = {.log = log, .oldest = true, .head = log->head};
    int err = 0;
    while (*at < numbers->count && err == 0) {
        if (!replay.oldest && numbers->items[*at] != replay.number + 1) {
            char path[DBR_PATH_MAX];
            dbr_log_path(path, replay.number + 1);
            err = dbr_detail_set(detail, DEBROS_EIO, "%s/%s: is missing: " PUT_BACK,
                                 log->fs->root, path);
            break;
        }
        bool begun = false;
        replay.number = numbers->items[(*at)++];
        err = recover_segment(&replay, *at == numbers->count, &begun, detail);
        if (err == 0 && !begun) {
            err = remove_unbegun(log, replay.number, detail);
        }
    }
    dbr_buf_finish(&replay.bytes);
    return err;
}

/* A start needs only the entries behind its snapshot. So it can begin behind a damaged or
 * missing segment. The earlier files stay until the log has written: log_loss.c. */
static int replay_needed(struct dbr_log *log, const struct numbers *numbers,
                         debros_detail *detail)
{
    debros_detail damage = {{0}};
    size_t at = 0;
    int err = replay_from(log, numbers, &at, &damage);
    bool has_damage = err != 0;
    /* A segment that log/vote does not know can be of another log. */
    while (err == DEBROS_EIO && at < numbers->count &&
           numbers->items[at] <= log->votes.last.segment) {
        err = replay_from(log, numbers, &at, &damage);
    }
    uint64_t first = log->found.first - log->found.skipped;
    uint64_t needed = log->head.snapshot_index + 1;
    if (err != 0 || (has_damage && (first > needed || log->n_segments == 0))) {
        return dbr_detail_set(detail, err != 0 ? err : DEBROS_EIO, "%s", damage.text);
    }
    if (first > needed) {
        return dbr_detail_set(detail, DEBROS_EIO,
                              "%s/%s: the entries from %" PRIu64 " to %" PRIu64
                              " are missing with their segment: " PUT_BACK,
                              log->fs->root, DBR_LOG_FOLDER, needed, first - 1);
    }
    if (has_damage || first > log->head.keep_from) {
        dbr_log(log->logger, DEBROS_LOG_WARN, "store",
                "%s/%s: a segment before entry %" PRIu64 " is damaged or missing. The "
                "snapshot has its entries, so this member goes on without them",
                log->fs->root, DBR_LOG_FOLDER, first);
    }
    return 0;
}

static int recover_all(struct dbr_log *log, const struct numbers *numbers,
                       debros_detail *detail)
{
    struct dbr_log_found *found = &log->found;
    const struct dbr_log_head *head = &log->head;
    int err = replay_needed(log, numbers, detail);
    if (err != 0) {
        return err;
    }
    found_drop(found, head->keep_from);
    found_skip(found, head->snapshot_index, 0);
    atomic_store(&log->total_size, log->segments_size);
    return load_newest(log, detail);
}

static int recover(struct dbr_log *log, debros_detail *detail)
{
    struct numbers numbers = {0};
    const struct dbr_log_head *head = &log->head;
    int err = list_segments(log, &numbers, detail);
    if (err == 0) {
        err = dbr_log_vote_open(log, numbers.count == 0, detail);
    }
    if (err == 0) {
        err = recover_all(log, &numbers, detail);
    }
    dbr_free(numbers.items);
    if (err != 0) {
        return err;
    }
    struct dbr_log_found *found = &log->found;
    const void *configuration = dbr_arena_memdup(
        &found->changes, head->configuration.data, head->configuration.len);
    debros_bytes terms = log->votes.last.terms;
    terms.data = dbr_arena_memdup(&found->changes, terms.data, terms.len);
    if (configuration == NULL || terms.data == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "log: out of memory");
    }
    found->state = (struct dbr_log_state){
        .term = head->term,
        .vote = head->vote,
        .differs = log->votes.last.differs,
        .snapshot_index = head->snapshot_index,
        .snapshot_term = head->snapshot_term,
        .configuration_index = head->configuration_index,
        .configuration = dbr_bytes(configuration, head->configuration.len),
        .terms = terms,
        .first_index = head->next - found->n_entries,
        .entries = found->entries,
        .n_entries = found->n_entries};
    err = dbr_log_vote_check(log, detail);
    if (err != 0) {
        return err;
    }
    err = dbr_log_vote_settle(log);
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s/%s: term and vote: %s",
                                     log->fs->root, DBR_LOG_FOLDER, debros_strerror(err));
}

int dbr_log_open(struct dbr_log **out, struct dbr_fs *fs, size_t segment_size,
                 const struct dbr_logger *logger, debros_detail *detail)
{
    DBR_FAILPOINT("log.log_recover.log_open");
    struct dbr_log *log = dbr_calloc(1, sizeof(*log));
    if (log == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "log: out of memory");
    }
    *log = (struct dbr_log){.fs = fs,
                            .logger = logger,
                            .segment_size = segment_size,
                            .file_lock = DBR_MUTEX_INIT,
                            .lock = DBR_MUTEX_INIT};
    dbr_arena_init(&log->found.changes, 0);
    int err = fs->ops->mkdir(fs, DBR_LOG_FOLDER);
    if (err == 0) {
        err = fs->ops->sync_dir(fs, ".");
    }
    if (err == 0) {
        /* The last process may have named a file and died before it synced the name. */
        err = fs->ops->sync_dir(fs, DBR_LOG_FOLDER);
    }
    if (err != 0) {
        dbr_detail_set(detail, err, "%s/%s: cannot be made: %s", fs->root, DBR_LOG_FOLDER,
                       debros_strerror(err));
    } else {
        err = dbr_log_vote_lock(log, detail);
    }
    if (err == 0) {
        dbr_log_spare_drop(log);
        err = recover(log, detail);
    }
    if (err != 0) {
        log->failed = true; /* log/vote must not say that this was made durable */
        dbr_log_close(log);
        return err;
    }
    *out = log;
    return 0;
}

const struct dbr_log_state *dbr_log_state(const struct dbr_log *log)
{
    return &log->found.state;
}

void dbr_log_forget_state(struct dbr_log *log)
{
    dbr_arena_finish(&log->found.changes);
    dbr_log_read_finish(&log->found.newest);
    dbr_free(log->found.entries);
    log->found = (struct dbr_log_found){0};
}

void dbr_log_close(struct dbr_log *log)
{
    if (log == NULL) {
        return;
    }
    (void)dbr_log_vote_settle(log); /* what does not succeed is known from the log */
    dbr_log_forget_state(log);
    if (log->votes.file != NULL) {
        log->fs->ops->close(log->fs, log->votes.file);
    }
    if (log->file != NULL) {
        log->fs->ops->close(log->fs, log->file);
    }
    if (log->spare.file != NULL) {
        log->fs->ops->close(log->fs, log->spare.file);
    }
    dbr_buf_finish(&log->batch);
    dbr_buf_finish(&log->scratch);
    dbr_log_runs_finish(&log->runs);
    dbr_mutex_finish(&log->lock);
    dbr_mutex_finish(&log->file_lock);
    dbr_free(log->segments);
    dbr_free(log->configuration);
    dbr_free(log);
}

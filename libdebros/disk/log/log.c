#include "log.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "internal.h"
#include "record.h"

#define SEGMENT_MAX UINT32_MAX /* offsets in records have 32 bits */

void dbr_log_path(char out[DBR_PATH_MAX], uint64_t number)
{
    dbr_path_format(out, DBR_LOG_FOLDER "/%016" PRIx64 ".seg", number);
}

bool dbr_log_parse_name(uint64_t *number, const char *name)
{
    char suffix[5] = "";
    return strlen(name) == 20 && sscanf(name, "%16" SCNx64 "%4s", number, suffix) == 2 &&
           strcmp(suffix, ".seg") == 0;
}

static int reserve_segment(struct dbr_log *log)
{
    DBR_FAILPOINT("log.log.add_segment");
    if (log->n_segments == log->cap_segments) {
        size_t cap = log->cap_segments == 0 ? 8 : 2 * log->cap_segments;
        dbr_mutex_lock(&log->lock);
        void *grown = dbr_realloc_array(log->segments, cap, sizeof(*log->segments));
        log->segments = grown != NULL ? grown : log->segments;
        dbr_mutex_unlock(&log->lock);
        if (grown == NULL) {
            return DEBROS_ENOMEM;
        }
        log->cap_segments = cap;
    }
    return 0;
}

int dbr_log_add_segment(struct dbr_log *log, uint64_t number, uint64_t next)
{
    int err = reserve_segment(log);
    if (err == 0) {
        dbr_mutex_lock(&log->lock);
        log->segments[log->n_segments++] = (struct dbr_log_segment){
            .number = number, .next = next, .size = log->size, .end = log->offset};
        dbr_mutex_unlock(&log->lock);
        log->segments_size += log->size;
        log->file_number = number;
    }
    return err;
}

size_t dbr_log_segment_size(const struct dbr_log *log)
{
    return log->segment_size;
}

uint64_t dbr_log_size(const struct dbr_log *log)
{
    return atomic_load(&log->total_size);
}

void dbr_log_move_runs(struct dbr_log *log, const struct dbr_log_head *head,
                       const struct dbr_log_op *op)
{
    if (op->type == DBR_LOG_TRUNCATE) {
        dbr_log_runs_cut(&log->runs, op->index);
    } else if (op->type == DBR_LOG_INSTALL ||
               (op->type == DBR_LOG_SNAPSHOT && op->index >= head->next)) {
        dbr_log_runs_cut(&log->runs, 0);
    } else if (op->type == DBR_LOG_SNAPSHOT) {
        dbr_log_runs_drop(&log->runs, op->keep_from);
    }
}

void dbr_log_cut_segments(struct dbr_log *log, uint64_t next)
{
    for (size_t i = log->n_segments; i > 0 && log->segments[i - 1].next > next; i--) {
        log->segments[i - 1].next = next;
    }
}

int dbr_log_set_head(struct dbr_log *log, const struct dbr_log_head *head)
{
    debros_bytes own = log->head.configuration;
    atomic_store(&log->next, head->next);
    if (own.data != NULL && own.data == log->configuration &&
        dbr_bytes_equal(own, head->configuration)) {
        log->head = *head;
        log->head.configuration = own;
        return 0;
    }
    uint8_t *copy = dbr_memdup(head->configuration.data, head->configuration.len);
    if (copy == NULL) {
        return DEBROS_ENOMEM;
    }
    size_t len = head->configuration.len;
    dbr_free(log->configuration);
    log->configuration = copy;
    log->head = *head;
    log->head.configuration = dbr_bytes(copy, len);
    return 0;
}

/* ---- Encoding -------------------------------------------------------------------- */

static size_t entry_size(const struct dbr_log_entry *entry)
{
    return dbr_record_size(DBR_ENTRY_HEAD + entry->data.len);
}

static size_t op_size(const struct dbr_log_op *op)
{
    size_t size = 0;
    switch (op->type) {
    case DBR_LOG_APPEND:
        for (size_t i = 0; i < op->n_entries; i++) {
            size += entry_size(&op->entries[i]);
        }
        return size;
    case DBR_LOG_SNAPSHOT:
    case DBR_LOG_INSTALL:
        return dbr_record_size(36 + op->configuration.len);
    case DBR_LOG_DIFFERS:
        return 0;
    default:
        return dbr_record_size(8);
    }
}

struct encoder {
    struct dbr_buf *out;
    struct dbr_buf *scratch; /* of a record's head */
    uint64_t segment;
    size_t batch;
};

static void encode_record(struct encoder *e, enum dbr_record_type type, debros_bytes data)
{
    struct dbr_record_place place = {
        .segment = e->segment, .offset = e->batch + e->out->len, .batch = e->batch};
    dbr_record_add(e->out, &place, type, dbr_bytes(e->scratch->data, e->scratch->len),
                   data);
    dbr_buf_clear(e->scratch);
}

static void encode_number(struct encoder *e, enum dbr_record_type type, uint64_t value)
{
    dbr_buf_le64(e->scratch, value);
    encode_record(e, type, dbr_bytes(NULL, 0));
}

static void encode_op(struct encoder *e, const struct dbr_log_op *op)
{
    switch (op->type) {
    case DBR_LOG_TERM:
        encode_number(e, DBR_RECORD_TERM, op->value);
        break;
    case DBR_LOG_VOTE:
        encode_number(e, DBR_RECORD_VOTE, op->value);
        break;
    case DBR_LOG_TRUNCATE:
        encode_number(e, DBR_RECORD_TRUNCATE, op->index);
        break;
    case DBR_LOG_APPEND:
        for (size_t i = 0; i < op->n_entries; i++) {
            dbr_entry_head_encode(e->scratch, op->index + i, &op->entries[i]);
            encode_record(e, DBR_RECORD_ENTRY, op->entries[i].data);
        }
        break;
    case DBR_LOG_SNAPSHOT:
    case DBR_LOG_INSTALL:
        dbr_snapshot_encode(e->scratch, op);
        encode_record(
            e, op->type == DBR_LOG_SNAPSHOT ? DBR_RECORD_SNAPSHOT : DBR_RECORD_INSTALL,
            dbr_bytes(NULL, 0));
        break;
    case DBR_LOG_DIFFERS: /* only in log/vote, where older versions ignore it */
        break;
    }
}

/* ---- Writing --------------------------------------------------------------------- */

/* Where a batch goes. */
struct target {
    struct dbr_file *file;
    uint64_t size;
    uint64_t number;
    size_t offset;
};

static int report_failure(struct dbr_log *log, int err, debros_detail *detail)
{
    if (dbr_is_exhaustion(err)) {
        return dbr_detail_set(detail, err, "%s/%s: %s; the log waits%s", log->fs->root,
                              DBR_LOG_FOLDER, dbr_exhaustion_text(err),
                              err == DEBROS_ENOSPC ? " for room" : "");
    }
    log->failed = true;
    char path[DBR_PATH_MAX] = DBR_LOG_FOLDER;
    if (log->votes.failed) {
        dbr_path_format(path, DBR_LOG_VOTE_PATH);
    } else if (log->n_segments > 0) {
        dbr_log_path(path, log->segments[log->n_segments - 1].number);
    }
    return dbr_detail_set(detail, DEBROS_EIO,
                          "%s/%s: writing failed (%s): check the disk, then start again",
                          log->fs->root, path, debros_err_name(err));
}

/* Begins the batch of a new segment with the state so far. */
static int roll(struct dbr_log *log, struct target *target, size_t needed)
{
    DBR_FAILPOINT("log.log.roll");
    uint64_t number =
        log->n_segments == 0 ? 1 : log->segments[log->n_segments - 1].number + 1;
    struct dbr_segment_head head = {
        .number = number, .previous_end = log->offset, .log = log->head};
    struct encoder e = {.out = &log->batch, .scratch = &log->scratch, .segment = number};
    dbr_segment_head_encode(&log->scratch, &head);
    encode_record(&e, DBR_RECORD_SEGMENT, dbr_bytes(NULL, 0));
    int err = reserve_segment(log); /* commit_batch() cannot fail */
    if (err != 0) {
        return err;
    }
    *target = (struct target){.number = number};
    return dbr_log_spare_take(log, &target->file, &target->size, number,
                              log->batch.len + needed);
}

static int choose_target(struct dbr_log *log, struct target *target, size_t needed)
{
    if (log->file != NULL && needed <= log->size - log->offset &&
        !dbr_log_last_is_lost(log)) {
        *target = (struct target){.file = log->file,
                                  .size = log->size,
                                  .number = log->segments[log->n_segments - 1].number,
                                  .offset = log->offset};
        return 0;
    }
    return roll(log, target, needed);
}

/* Two runs that follow each other span more than one run may, or an operation has cut the
 * first one. */
static int reserve_runs(struct dbr_log *log, const struct dbr_log_op *ops, size_t size)
{
    size_t n = 2 * (size / DBR_LOG_RUN_BYTES + 1);
    for (const struct dbr_log_op *op = ops; op != NULL; op = op->next) {
        n += op->type == DBR_LOG_APPEND ? 0 : 2;
    }
    dbr_mutex_lock(&log->lock);
    int err = dbr_log_runs_reserve(&log->runs, n);
    dbr_mutex_unlock(&log->lock);
    return err;
}

/* The operations are durable; their records begin at `offset`. */
static void note_runs(struct dbr_log *log, const struct dbr_log_op *ops, uint64_t segment,
                      size_t offset)
{
    struct dbr_log_head head = log->head;
    struct dbr_log_run entry = {.segment = segment, .end = (uint32_t)offset, .n = 1};
    dbr_mutex_lock(&log->lock);
    for (const struct dbr_log_op *op = ops; op != NULL; op = op->next) {
        if (op->type != DBR_LOG_APPEND) {
            dbr_log_move_runs(log, &head, op);
            entry.end += (uint32_t)op_size(op);
        }
        for (size_t i = 0; op->type == DBR_LOG_APPEND && i < op->n_entries; i++) {
            entry.index = op->index + i;
            entry.offset = entry.end;
            entry.end += (uint32_t)entry_size(&op->entries[i]);
            dbr_log_runs_add(&log->runs, &entry);
        }
        dbr_log_head_apply(&head, op);
        dbr_log_cut_segments(log, head.next);
    }
    log->segments[log->n_segments - 1].end = log->offset;
    dbr_mutex_unlock(&log->lock);
}

static void commit_batch(struct dbr_log *log, const struct target *target)
{
    DBR_FAILPOINT("log.log.commit");
    log->offset = target->offset + log->batch.len;
    if (target->file != log->file) {
        dbr_log_look_at_file(log);
        dbr_mutex_lock(&log->file_lock);
        if (log->file != NULL) {
            log->fs->ops->close(log->fs, log->file);
        }
        log->file = target->file;
        log->size = target->size;
        (void)dbr_log_add_segment(log, target->number, log->head.next);
        dbr_mutex_unlock(&log->file_lock);
    }
}

static void set_removed(struct dbr_log *log, uint64_t number)
{
    dbr_mutex_lock(&log->lock);
    log->removed = number;
    dbr_mutex_unlock(&log->lock);
}

/* Segments that only hold entries below keep_from go, oldest first; one that stays is
 * tried again after the next snapshot. */
static void remove_old(struct dbr_log *log)
{
    DBR_FAILPOINT("log.log.remove_old");
    while (log->n_segments > 1 && log->segments[1].next <= log->head.keep_from) {
        char path[DBR_PATH_MAX];
        dbr_log_path(path, log->segments[0].number);
        set_removed(log, log->segments[0].number);
        int err = log->fs->ops->remove(log->fs, path);
        if (err == 0 || err == DEBROS_ENOTFOUND) {
            err = log->fs->ops->sync_dir(log->fs, DBR_LOG_FOLDER);
        } else {
            set_removed(log, log->segments[0].number - 1);
        }
        if (err != 0 && err != DEBROS_ENOTFOUND) {
            dbr_log(log->logger, DEBROS_LOG_WARN, "store", "%s stays: %s", path,
                    debros_strerror(err));
            return;
        }
        log->segments_size -= log->segments[0].size;
        dbr_mutex_lock(&log->lock);
        log->n_segments--;
        memmove(log->segments, log->segments + 1,
                log->n_segments * sizeof(*log->segments));
        dbr_mutex_unlock(&log->lock);
    }
}

/* Makes the batch durable. */
static int put_batch(struct dbr_log *log, const struct target *target)
{
    const struct dbr_fs_ops *ops = log->fs->ops;
    const struct dbr_buf *batch = &log->batch;
    int err = ops->write(log->fs, target->file, batch->data, batch->len, target->offset);
    return err == 0 ? ops->sync(log->fs, target->file) : err;
}

/* Adds the operations to the batch; `head` becomes what they leave. */
static int encode_batch(struct dbr_log *log, const struct dbr_log_op *ops,
                        const struct target *target, struct dbr_log_head *head)
{
    struct encoder e = {.out = &log->batch,
                        .scratch = &log->scratch,
                        .segment = target->number,
                        .batch = target->offset};
    for (const struct dbr_log_op *op = ops; op != NULL; op = op->next) {
        dbr_assert(op->type != DBR_LOG_APPEND || op->index == head->next);
        dbr_assert(op->type != DBR_LOG_TRUNCATE || op->index <= head->next);
        encode_op(&e, op);
        dbr_log_head_apply(head, op);
    }
    bool failed = log->batch.failed || log->scratch.failed;
    log->batch.failed = false;
    log->scratch.failed = false;
    return failed ? DEBROS_ENOMEM : 0;
}

static int write_batch(struct dbr_log *log, const struct dbr_log_op *ops, size_t size)
{
    DBR_FAILPOINT("log.log.write_batch");
    struct target target;
    struct dbr_log_head head = log->head;
    dbr_buf_clear(&log->batch);
    dbr_buf_clear(&log->scratch);
    int err = reserve_runs(log, ops, size);
    err = err == 0 ? choose_target(log, &target, size) : err;
    if (err != 0) {
        return err;
    }
    err = encode_batch(log, ops, &target, &head);
    if (err == 0) {
        dbr_record_mask(log->batch.data, log->batch.len, target.offset);
        err = put_batch(log, &target);
    }
    bool is_new_segment = target.file != log->file; /* a start writes one again at most */
    if (err == 0 && (is_new_segment || head.term != log->head.term ||
                     head.vote != log->head.vote)) {
        err = dbr_log_vote_write(
            log, &(struct dbr_vote){.term = head.term,
                                    .vote = head.vote,
                                    .segment = target.number,
                                    .offset = target.offset + log->batch.len,
                                    .size = target.size,
                                    .differs = log->votes.last.differs,
                                    .terms = log->votes.last.terms});
    }
    if (err != 0) {
        if (is_new_segment) {
            log->fs->ops->close(log->fs, target.file);
        }
        return err;
    }
    commit_batch(log, &target);
    note_runs(log, ops, target.number, log->offset - size);
    /* Short of memory only here: the batch is durable, so this cannot ask for a retry. */
    return dbr_log_set_head(log, &head) == 0 ? 0 : DEBROS_EIO;
}

int dbr_log_write(struct dbr_log *log, const struct dbr_log_op *ops,
                  debros_detail *detail)
{
    DBR_FAILPOINT("log.log.write");
    if (log->failed) {
        return report_failure(log, DEBROS_EIO, detail);
    }
    size_t size = 0;
    for (const struct dbr_log_op *op = ops; op != NULL; op = op->next) {
        size += op_size(op);
    }
    int err = dbr_log_vote_prepare(log, ops);
    if (err == 0 && size == 0) {
        return 0;
    }
    dbr_assert(size < SEGMENT_MAX / 2);
    err = err == 0 ? write_batch(log, ops, size) : err;
    if (err != 0) {
        return report_failure(log, err, detail);
    }
    atomic_store(&log->has_written, true);
    dbr_log_spare_step(log, size);
    remove_old(log);
    atomic_store(&log->total_size, log->segments_size + log->spare.zeroed);
    if (log->batch.cap > log->segment_size) {
        dbr_buf_finish(&log->batch); /* one huge batch keeps no memory */
    }
    return 0;
}

/* The file log/vote: made with the log, written when term or vote have changed, when a
 * segment begins and at a clean end. */
#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "internal.h"

static int write_slot(struct dbr_log *log, const struct dbr_vote *vote)
{
    uint8_t slot[DBR_VOTE_BLOCK];
    dbr_vote_encode(slot, vote);
    int err = log->fs->ops->write(log->fs, log->votes.file, slot,
                                  DBR_VOTE_SLOT + vote->terms.len,
                                  vote->seq % 2 * DBR_VOTE_BLOCK);
    return err == 0 ? log->fs->ops->sync(log->fs, log->votes.file) : err;
}

static void set_last(struct dbr_log_votes *votes, const struct dbr_vote *vote)
{
    if (vote->terms.len > 0 && vote->terms.data != votes->terms) {
        memcpy(votes->terms, vote->terms.data, vote->terms.len);
    }
    votes->last = *vote;
    votes->last.terms.data = votes->terms;
}

int dbr_log_vote_write(struct dbr_log *log, const struct dbr_vote *vote)
{
    DBR_FAILPOINT("log.log_vote.write");
    struct dbr_vote next = *vote;
    next.seq = log->votes.last.seq + 1;
    int err = write_slot(log, &next);
    log->votes.failed = err != 0 && !dbr_is_exhaustion(err);
    if (err == 0) {
        set_last(&log->votes, &next);
    }
    return err;
}

int dbr_log_vote_prepare(struct dbr_log *log, const struct dbr_log_op *ops)
{
    const struct dbr_vote *last = &log->votes.last;
    struct dbr_vote next = *last;
    bool has_new_terms = false;
    /* The log has no record of a difference, so a lost slot must not take it along. */
    bool needs_both = false;
    for (const struct dbr_log_op *op = ops; op != NULL; op = op->next) {
        if (op->type == DBR_LOG_DIFFERS) {
            next.differs = op->value;
            needs_both = true;
        } else if (op->type == DBR_LOG_SNAPSHOT || op->type == DBR_LOG_INSTALL) {
            dbr_assert(op->terms.len <= DBR_LOG_TERMS_SIZE_MAX);
            next.terms = op->terms;
            has_new_terms = !dbr_bytes_equal(op->terms, last->terms);
        }
    }
    int err = has_new_terms || needs_both ? dbr_log_vote_write(log, &next) : 0;
    return err == 0 && needs_both ? dbr_log_vote_write(log, &next) : err;
}

/* Where the log ends now. */
static struct dbr_vote vote_now(const struct dbr_log *log)
{
    return (struct dbr_vote){
        .term = log->head.term,
        .vote = log->head.vote,
        .segment = log->n_segments == 0 ? 0 : log->segments[log->n_segments - 1].number,
        .offset = log->offset,
        .size = log->size,
        .differs = log->votes.last.differs,
        .terms = log->votes.last.terms};
}

int dbr_log_vote_settle(struct dbr_log *log)
{
    struct dbr_vote now = vote_now(log);
    const struct dbr_vote *last = &log->votes.last;
    if (log->votes.file == NULL || log->failed ||
        (now.term == last->term && now.vote == last->vote &&
         now.segment == last->segment && now.offset == last->offset &&
         now.size == last->size)) {
        return 0;
    }
    return dbr_log_vote_write(log, &now);
}

/* Both slots in place: later writes only overwrite. */
static int make_file(struct dbr_log *log)
{
    static const uint8_t zeroes[DBR_VOTE_FILE];
    int err = log->fs->ops->write(log->fs, log->votes.file, zeroes, sizeof(zeroes), 0);
    log->votes.last = (struct dbr_vote){0};
    if (err == 0) {
        err = dbr_log_vote_write(log, &(struct dbr_vote){0});
    }
    return err == 0 ? log->fs->ops->sync_dir(log->fs, DBR_LOG_FOLDER) : err;
}

static int cannot_be_written(const struct dbr_log *log, int err, debros_detail *detail)
{
    return dbr_detail_set(detail, err, "%s/%s: cannot be written: %s", log->fs->root,
                          DBR_LOG_VOTE_PATH, debros_strerror(err));
}

static int choose_slot(struct dbr_log *log, bool is_new, debros_detail *detail)
{
    uint8_t bytes[DBR_VOTE_FILE] = {0};
    struct dbr_vote vote;
    size_t damaged = 0;
    bool empty = false;
    int64_t got = log->fs->ops->read(log->fs, log->votes.file, bytes, sizeof(bytes), 0);
    if (got < 0) {
        return dbr_detail_set(detail, (int)got, "%s/%s: cannot be read: %s",
                              log->fs->root, DBR_LOG_VOTE_PATH,
                              debros_strerror((int)got));
    }
    int err = dbr_vote_choose(&vote, dbr_bytes(bytes, sizeof(bytes)), &damaged, &empty);
    if (err != 0 && empty && is_new) {
        err = make_file(log); /* the power went before it had content */
        return err == 0 ? 0 : cannot_be_written(log, err, detail);
    }
    if (err != 0) {
        return dbr_detail_set(
            detail, err,
            "%s/%s: damaged, term and vote cannot be known: restore this node from the "
            "others (a new folder, then join)",
            log->fs->root, DBR_LOG_VOTE_PATH);
    }
    if (damaged > 0) {
        dbr_log(log->logger, DEBROS_LOG_WARN, "store",
                "%s: one of two slots is damaged, the other one is used",
                DBR_LOG_VOTE_PATH);
    }
    set_last(&log->votes, &vote);
    err = write_slot(log, &log->votes.last); /* its flush may have failed: log_settle.c */
    if (err == 0 && vote.differs != 0) {     /* the other slot may lack it */
        err = dbr_log_vote_write(log, &log->votes.last);
    }
    return err == 0 ? 0 : cannot_be_written(log, err, detail);
}

static int open_file(struct dbr_log *log, debros_detail *detail)
{
    struct dbr_fs *fs = log->fs;
    char holder[DBR_FS_HOLDER];
    int err = fs->ops->open(fs, &log->votes.file, DBR_LOG_VOTE_PATH, DBR_FS_CREATE);
    if (err == 0) {
        err = fs->ops->hold(fs, log->votes.file, holder);
        if (err == DEBROS_EBUSY) {
            return dbr_detail_set(detail, err,
                                  "%s/" DBR_LOG_FOLDER " is in use by another node: two "
                                  "folders must not share it through a link",
                                  fs->root);
        }
    }
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "%s/%s: cannot be opened: %s", fs->root,
                                     DBR_LOG_VOTE_PATH, debros_strerror(err));
}

int dbr_log_vote_lock(struct dbr_log *log, debros_detail *detail)
{
    bool exists = false;
    int err = dbr_fs_look(&exists, log->fs, DBR_LOG_VOTE_PATH, detail);
    return err == 0 && exists ? open_file(log, detail) : err;
}

int dbr_log_vote_open(struct dbr_log *log, bool is_new, debros_detail *detail)
{
    DBR_FAILPOINT("log.log_vote.open");
    struct dbr_fs *fs = log->fs;
    bool exists = false;
    int err = dbr_fs_look(&exists, fs, DBR_LOG_VOTE_PATH, detail);
    if (err == 0 && !exists && !is_new) {
        return dbr_detail_set(detail, DEBROS_EIO,
                              "%s/%s: is missing: restore this node from the others (a "
                              "new folder, then join)",
                              fs->root, DBR_LOG_VOTE_PATH);
    }
    err = err == 0 && log->votes.file == NULL ? open_file(log, detail) : err;
    return err == 0 ? choose_slot(log, is_new, detail) : err;
}

int dbr_log_history(struct dbr_fs *fs, const char *folder, enum dbr_log_history *out)
{
    char path[DBR_PATH_MAX];
    struct dbr_buf file = {0};
    struct dbr_vote vote = {0};
    size_t damaged = 0;
    bool empty = false;
    dbr_path_format(path, "%s/" DBR_LOG_VOTE_PATH, folder);
    int err = dbr_fs_read_file(fs, path, &file, 1U << 20U);
    if (err == 0 && file.len > 0) {
        (void)dbr_vote_choose(&vote, dbr_bytes(file.data, file.len), &damaged, &empty);
    }
    dbr_buf_finish(&file);
    *out = vote.differs != 0              ? DBR_HISTORY_DIFFERS
           : vote.seq == 0 || damaged > 0 ? DBR_HISTORY_UNKNOWN
                                          : DBR_HISTORY_SAME;
    return err == DEBROS_ENOTFOUND ? 0 : err;
}

int dbr_log_vote_check(const struct dbr_log *log, debros_detail *detail)
{
    const struct dbr_vote *slot = &log->votes.last;
    struct dbr_vote now = vote_now(log);
    if (now.segment < slot->segment ||
        (now.segment == slot->segment && now.offset < slot->offset)) {
        char path[DBR_PATH_MAX];
        dbr_log_path(path, slot->segment);
        return dbr_detail_set(
            detail, DEBROS_EIO,
            "%s/%s: damaged at offset %" PRIu64 ": everything before offset %" PRIu64
            " had been written: restore this node from the others (a new folder, then "
            "join)",
            log->fs->root, path, now.segment == slot->segment ? now.offset : 0,
            slot->offset);
    }
    /* Only zeros behind the last record show that a shorter file has lost none. */
    if (now.segment == slot->segment && now.size < slot->size && now.offset == now.size) {
        char path[DBR_PATH_MAX];
        dbr_log_path(path, slot->segment);
        return dbr_detail_set(detail, DEBROS_EIO, DBR_LOG_LOST_END, log->fs->root, path,
                              log->offset);
    }
    if (now.term < slot->term ||
        (now.term == slot->term && slot->vote != 0 && now.vote == 0)) {
        return dbr_detail_set(
            detail, DEBROS_EIO,
            "%s/%s: knows term %" PRIu64 " and vote %" PRIu64 ", the log knows %" PRIu64
            " and %" PRIu64 ": restore this node from the others (a new folder, then "
            "join)",
            log->fs->root, DBR_LOG_VOTE_PATH, slot->term, slot->vote, now.term, now.vote);
    }
    return 0;
}

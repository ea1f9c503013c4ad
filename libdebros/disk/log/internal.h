/* Shared by log.c (writing), log_recover.c (opening), log_settle.c (makes durable what
 * was found), log_spare.c (the next segment), log_vote.c (term and vote once more),
 * log_read.c (entries that memory does not have), log_loss.c (files that others harm). */
#ifndef DBR_LOG_INTERNAL_H
#define DBR_LOG_INTERNAL_H

#include <stdatomic.h>

#include "base/arena.h"
#include "files/path.h"
#include "log.h"
#include "log_runs.h"
#include "os/mutex.h"
#include "segment.h"
#include "vote.h"

/* A format for the folder, the segment and an offset. */
#define DBR_LOG_LOST_END                                                                 \
    "%s/%s: damaged at offset %zu, the file has lost its end: copy it again, or "        \
    "restore this node from the others"

/* An older segment may go when everything from its successor's `next` on is enough. */
struct dbr_log_segment {
    uint64_t number;
    uint64_t next; /* index of the next entry when it began, or after a later cut */
    uint64_t size; /* of its file */
    size_t end;    /* of its records */
};

/* The next segment, zeroed ahead of time so that a sync never waits for it. */
struct dbr_log_spare {
    struct dbr_file *file; /* NULL: none */
    uint64_t zeroed;       /* bytes written */
    uint64_t synced;       /* of these durable */
    bool given_up;         /* no room: wait until it is needed */
};

/* The file log/vote. */
struct dbr_log_votes {
    struct dbr_file *file; /* NULL: not open */
    struct dbr_vote last;  /* its newest slot */
    uint8_t terms[DBR_LOG_TERMS_SIZE_MAX]; /* of `last` */
    bool failed;                           /* it is why the log has failed */
};

/* Entries and the memory they borrow from, as found at open. */
struct dbr_log_found {
    struct dbr_log_state state;
    struct dbr_log_entry *entries;
    size_t n_entries;
    size_t cap_entries;
    uint64_t first;             /* index of entries[0] */
    uint64_t skipped;           /* entries before it that the segments have too */
    struct dbr_arena changes;   /* the data of configurations and barriers */
    struct dbr_log_read newest; /* and that of the last entries */
};

struct dbr_log {
    struct dbr_fs *fs;
    const struct dbr_logger *logger;
    size_t segment_size;
    bool failed; /* EIO is final */
    struct dbr_log_head head;
    uint8_t *configuration; /* owned: head.configuration */
    /* the last segment; file NULL: there is none yet */
    struct dbr_file *file;
    uint64_t file_number;
    struct dbr_mutex file_lock; /* of changes to these two; it comes before `lock` */
    uint64_t size;
    size_t offset;                    /* where the next batch goes */
    struct dbr_log_segment *segments; /* oldest first */
    size_t n_segments;
    size_t cap_segments;
    uint64_t segments_size;
    _Atomic uint64_t total_size; /* with the spare */
    _Atomic uint64_t next;       /* head.next */
    atomic_bool has_written;     /* so it is not only inspected, as by a dry run */
    atomic_bool is_short;        /* dbr_log_set_short() */
    struct dbr_mutex lock;       /* of changes to `segments`, and of the next four */
    uint64_t lost;               /* the highest number of a lost segment */
    uint64_t removed;            /* and of one that the log has begun to remove */
    size_t n_looks;              /* at older segments */
    struct dbr_log_runs runs;
    struct dbr_log_spare spare;
    struct dbr_log_votes votes;
    struct dbr_buf batch;
    struct dbr_buf scratch;
    struct dbr_log_found found;
};

void dbr_log_path(char out[DBR_PATH_MAX], uint64_t number);
/* False: this name in the folder is not that of a segment. */
bool dbr_log_parse_name(uint64_t *number, const char *name);
/* Adds the segment that log->file is. */
int dbr_log_add_segment(struct dbr_log *log, uint64_t number, uint64_t next);
/* The runs follow an operation other than APPEND. `head`: before it. */
void dbr_log_move_runs(struct dbr_log *log, const struct dbr_log_head *head,
                       const struct dbr_log_op *op);
/* The log now ends before `next`, so the older segments have no entry from there on. */
void dbr_log_cut_segments(struct dbr_log *log, uint64_t next);
/* Takes a copy of the configuration that `head` borrows. */
int dbr_log_set_head(struct dbr_log *log, const struct dbr_log_head *head);

/* Any thread: a start could not read this segment. */
void dbr_log_lose(struct dbr_log *log, uint64_t number);
/* Any thread: notes the loss if log->file is not at its path. */
void dbr_log_look_at_file(struct dbr_log *log);
/* Whether the next batch must begin a new segment, because log->file is lost. */
bool dbr_log_last_is_lost(struct dbr_log *log);

/* Zeroes some more of the spare; errors only put it off. */
void dbr_log_spare_step(struct dbr_log *log, size_t written);
/* Finishes a spare of at least `size` bytes, makes it segment `number` and hands the
 * file over. */
int dbr_log_spare_take(struct dbr_log *log, struct dbr_file **out, uint64_t *size,
                       uint64_t number, size_t needed);
void dbr_log_spare_drop(struct dbr_log *log);

/* Opens segment `number` as the one that goes on, and makes durable what was read of it:
 * `written`, unmasked, valid up to end->offset. */
int dbr_log_settle(struct dbr_log *log, uint64_t number, debros_bytes written,
                   const struct dbr_segment_end *end);

/* Opens and locks log/vote, if it exists. The lock of a data folder does not cover a log
 * that it shares with its copy through a link. EBUSY: another node has it. */
int dbr_log_vote_lock(struct dbr_log *log, debros_detail *detail);
/* Opens log/vote or, for a new log, makes it. EIO: damaged or missing. */
int dbr_log_vote_open(struct dbr_log *log, bool is_new, debros_detail *detail);
/* After recovery: whether the log holds what its newest slot says. */
int dbr_log_vote_check(const struct dbr_log *log, debros_detail *detail);
/* Writes the next slot, durably; `seq` is its own. */
int dbr_log_vote_write(struct dbr_log *log, const struct dbr_vote *vote);
/* The same before a batch, if its operations change what only log/vote has. */
int dbr_log_vote_prepare(struct dbr_log *log, const struct dbr_log_op *ops);
/* The same for where the log stands, when the newest slot says something else. */
int dbr_log_vote_settle(struct dbr_log *log);

#endif

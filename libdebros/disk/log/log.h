/* The replicated log on disk: log/NUMBER.seg, each a run of records (record.h), and
 * log/vote (vote.h). All operations of one call are one write and one sync, and another
 * one when term or vote change; a batch never spans two segments, so a call that failed
 * for space has changed nothing and can be made again. */
#ifndef DBR_LOG_LOG_H
#define DBR_LOG_LOG_H

#include "base/logger.h"
#include "consensus/log_op.h"
#include "files/fs.h"
#include "log_head.h"

#define DBR_LOG_FOLDER    "log"
#define DBR_LOG_VOTE_PATH DBR_LOG_FOLDER "/vote"

#define DBR_LOG_OLD_MAX 500000u      /* entries below the snapshot that a start keeps */
#define DBR_LOG_LEAN    (256u << 10) /* empty bytes of a segment on a full disk */

struct dbr_log;

/* Creates the folder or recovers. EIO: damage, `detail` names file and offset.
 * EBUSY: it is open already, also through another data folder. */
int dbr_log_open(struct dbr_log **out, struct dbr_fs *fs, size_t segment_size,
                 const struct dbr_logger *logger, debros_detail *detail);
void dbr_log_close(struct dbr_log *log);
/* What was found at open, with the data of the last `segment_size` bytes. Valid until
 * dbr_log_forget_state(). */
const struct dbr_log_state *dbr_log_state(const struct dbr_log *log);
void dbr_log_forget_state(struct dbr_log *log);
/* 0; a shortage (base/exhaustion.h): call again with the same list; EIO: for ever. */
int dbr_log_write(struct dbr_log *log, const struct dbr_log_op *ops,
                  debros_detail *detail);
/* Before the first write: gives back the end of the last segment, which is empty. */
int dbr_log_cut_unused(struct dbr_log *log, debros_detail *detail);
/* Whether the closed log in `folder` differs from that of a leader: see dbr_log_state.
 * It is unknown if log/vote is missing, or if a slot that could say so is damaged. */
enum dbr_log_history { DBR_HISTORY_SAME, DBR_HISTORY_DIFFERS, DBR_HISTORY_UNKNOWN };
int dbr_log_history(struct dbr_fs *fs, const char *folder, enum dbr_log_history *out);

/* Any thread: */

/* While the disk is short of room, new segments are small and are not made ahead. */
void dbr_log_set_short(struct dbr_log *log, bool is_short);
bool dbr_log_has(struct dbr_log *log, uint64_t index);
/* Fills the job's outputs. */
void dbr_log_read(struct dbr_log *log, struct dbr_log_read *read);
size_t dbr_log_segment_size(const struct dbr_log *log); /* as it was opened */

/* What an open log has lost: a file was deleted, cut or replaced, or cannot be read. */
struct dbr_log_loss {
    bool is_lost;   /* so a start can fail */
    uint64_t below; /* the loss ends when the entries below it go; 0: no snapshot helps */
};
/* Checks log/vote, the last segment, and a few older ones in turn. */
struct dbr_log_loss dbr_log_look(struct dbr_log *log);
/* The open log/vote has lost its name, maybe with its whole folder. False in doubt. */
bool dbr_log_is_replaced(struct dbr_log *log);
/* Bytes of all segments, and of the next one. */
uint64_t dbr_log_size(const struct dbr_log *log);

#endif

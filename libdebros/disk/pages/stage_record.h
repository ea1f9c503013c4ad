/* db/NAME.staged: what a prepared stage is, and where its pages lie. It is written after
 * they are durable. docs/internals/disk-format.md has the format. */
#ifndef DBR_PAGES_STAGE_RECORD_H
#define DBR_PAGES_STAGE_RECORD_H

#include "base/buf.h"
#include "command/staged.h"

struct dbr_fs;

struct dbr_stage_record {
    struct dbr_staged staged;
    uint32_t floor;      /* vfs/tail.h */
    uint32_t last;       /* committed frame of the WAL */
    uint32_t n_frames;   /* behind it */
    uint32_t wal_sum[2]; /* SQLite's, of the last one of these; it covers the salt too */
    uint64_t sum_of_own; /* page_sum.h, of the staged pages alone */
};

void dbr_stage_record_encode(struct dbr_buf *out, const struct dbr_stage_record *record);
/* False: it is torn, or of something else. */
bool dbr_stage_record_decode(struct dbr_stage_record *out, debros_bytes file);

/* `database` is the path of the database. 0 or DEBROS_E*. */
int dbr_stage_record_write(struct dbr_fs *fs, const char *database,
                           const struct dbr_stage_record *record);
/* ENOTFOUND: there is no valid one. */
int dbr_stage_record_read(struct dbr_stage_record *out, struct dbr_fs *fs,
                          const char *database);
/* One that stays, or comes back after a crash, does no harm: a start checks the pages. */
void dbr_stage_record_remove(struct dbr_fs *fs, const char *database);

/* Its pages are gone: it becomes db/NAME.dropped. */
int dbr_stage_record_set_lost(struct dbr_fs *fs, const char *database);
/* As dbr_fs_find(). */
int dbr_stage_record_find_lost(struct dbr_fs *fs, const char *database);
void dbr_stage_record_forget_lost(struct dbr_fs *fs, const char *database);

#endif

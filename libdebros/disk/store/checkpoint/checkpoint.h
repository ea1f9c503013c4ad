/* db/checkpoint: what a checkpoint made durable, the index that each database had
 * reached. The log may forget what it says, so a database that holds less at the next
 * start has lost something: SQLite takes a damaged WAL for one that ended there.
 *
 *   "DBCHECK2" | le32 databases | for each: le32 length of the name | name | le64 index |
 *   le64 sum, 0 if it is not known | and at the end le32 CRC-32C of everything before
 *
 * "DBCHECK1" has no sums. The folder db/ can be lost or old as a whole. So log/ has a
 * copy of the file, and the newer one counts. */
#ifndef DBR_STORE_CHECKPOINT_CHECKPOINT_H
#define DBR_STORE_CHECKPOINT_CHECKPOINT_H

#include "base/buf.h"
#include "base/reader.h"
#include "command/codec.h"
#include "store/repair/fault.h"

#define DBR_CHECKPOINT_PATH "db/checkpoint"
#define DBR_CHECKPOINT_MAX  (1u << 30) /* bytes of the file */

struct dbr_fs;
struct dbr_snapshot_source;
struct dbr_store;

struct dbr_checkpoint {
    uint32_t n_left; /* databases to read */
    bool has_sums;
    struct dbr_reader rest;
};

struct dbr_checkpoint_item {
    char name[DBR_SQL_MAX_NAME + 1];
    struct dbr_committed state;
};

/* 0, or EIO: not a whole file. Checks everything. */
int dbr_checkpoint_decode(struct dbr_checkpoint *out, debros_bytes bytes);
bool dbr_checkpoint_next(struct dbr_checkpoint *checkpoint,
                         struct dbr_checkpoint_item *out);

/* Applier thread: notes where the databases are. The caller finishes `out`. `store` is
 * NULL for a new folder whose log begins with a snapshot: its first start notes them. */
void dbr_checkpoint_encode(struct dbr_buf *out, const struct dbr_store *store);
/* The same for those that move. The folder of their copies begins with this file. */
void dbr_checkpoint_encode_some(struct dbr_buf *out, struct dbr_store *store,
                                const struct dbr_snapshot_source *sources, size_t n);
/* For the first start of that folder, which has read all pages. EIO: a copy is not
 * exactly what `content` says. */
int dbr_checkpoint_compare(struct dbr_store *store, debros_bytes content,
                           debros_detail *detail);
/* Any thread, after this state of the databases is durable. */
int dbr_checkpoint_write(struct dbr_fs *fs, const struct dbr_buf *content,
                         debros_detail *detail);
/* `out` points into `content`, which the caller finishes. ENOTFOUND: none was made. EIO:
 * no copy can be read. After an error `out` is empty. */
int dbr_checkpoint_read(struct dbr_checkpoint *out, struct dbr_buf *content,
                        struct dbr_fs *fs);
/* Applier thread: takes one database out of the file. A checkpoint that has begun can
 * name it again. */
int dbr_checkpoint_forget(struct dbr_store *store, const char *name,
                          debros_detail *detail);
/* If both files are missing: the indexes of sums.h, as far as the log takes them for
 * durable. Without that file `out` is empty. 0, or a shortage. */
int dbr_checkpoint_from_sums(struct dbr_checkpoint *out, struct dbr_buf *content,
                             const struct dbr_store *store);
/* At a start. EIO: the databases have entries behind the end of the log. So it is old,
 * and the member has forgotten what it has acknowledged. */
int dbr_checkpoint_check_log(struct dbr_store *store, debros_detail *detail);

#endif

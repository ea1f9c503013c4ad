/* Any SQLite file as the transactions that make the same database again, in the order of
 * source_schema.h. The memory does not grow with its rows. */
#ifndef DBR_DB_BACKUP_UNLOAD_H
#define DBR_DB_BACKUP_UNLOAD_H

#include <stdbool.h>

#include "base/arena.h"
#include "db/backup/pages.h"
#include "db/backup/source_schema.h"

struct dbr_backup_origin;
struct dbr_unload;

/* What one step gives: a transaction that can be run as it is. Rows refer to others that
 * may come later: foreign keys are off for them, and hold when all is there. */
struct dbr_unload_batch {
    struct dbr_arena arena;       /* of the statements */
    debros_statement *statements; /* none: that was all */
    size_t n;
    bool alone; /* what came before must be done, and what comes waits for it */
};

/* `source` has no connection yet, and its path stays. Errors: those of
 * dbr_source_open(). */
int dbr_unload_open(struct dbr_unload **out, const struct dbr_source *source,
                    debros_detail *detail);
void dbr_unload_close(struct dbr_unload *unload); /* NULL allowed */
/* Of the namespace whose backup the file is (backup/keys.h); 0: none. */
uint32_t dbr_unload_partitions(const struct dbr_unload *unload);
/* See dbr_backup_origin_read(). */
int dbr_unload_origin(struct dbr_backup_origin *out, const struct dbr_unload *unload);
const struct dbr_backup_pages *dbr_unload_pages(const struct dbr_unload *unload);
const struct dbr_source_schema *dbr_unload_schema(const struct dbr_unload *unload);
/* dbr_source_check(), once. */
int dbr_unload_check(struct dbr_unload *unload, debros_detail *detail);
/* Runs a query that returns one number. */
int dbr_unload_count(struct dbr_unload *unload, uint64_t *out, const char *query,
                     debros_detail *detail);
int dbr_unload_read(struct dbr_unload *unload, uint8_t *out, size_t len, uint64_t at,
                    debros_detail *detail);
/* Begins the batches anew: all of them, or only the puts of the keys. Rows are read only
 * from a file that passes the check. */
int dbr_unload_begin_all(struct dbr_unload *unload, debros_detail *detail);
void dbr_unload_begin_keys(struct dbr_unload *unload);
/* `batch` is empty, and finished by the caller. */
int dbr_unload_next(struct dbr_unload *unload, struct dbr_unload_batch *batch,
                    debros_detail *detail);
void dbr_unload_batch_finish(struct dbr_unload_batch *batch);
/* Of the file: bytes, and how far its rows have been read, as well as can be told. */
void dbr_unload_progress(const struct dbr_unload *unload, uint64_t *done,
                         uint64_t *total);

#endif

/* Any SQLite file as the statements that make the same database again: tables, rows, then
 * indexes, views and triggers. Bounded memory. */
#ifndef DBR_DB_UNLOAD_H
#define DBR_DB_UNLOAD_H

#include <stdbool.h>

#include "base/arena.h"
#include "debros.h"

struct dbr_unload;

/* What one step gives: a transaction that can be run as it is. Rows refer to others that
 * may come later: foreign keys are off for them, and hold when all is there. */
struct dbr_unload_batch {
    struct dbr_arena arena;       /* of the statements */
    debros_statement *statements; /* none: that was all */
    size_t n;
    bool alone; /* what came before must be done, and what comes waits for it */
};

/* ENOTFOUND; EINVAL: it is no whole SQLite file; ENOMEM, EIO. */
int dbr_unload_open(struct dbr_unload **out, const char *path, debros_detail *detail);
void dbr_unload_close(struct dbr_unload *unload); /* NULL allowed */
/* Of the namespace whose backup the file is (backup_keys.h); 0: none. */
uint32_t dbr_unload_partitions(const struct dbr_unload *unload);
/* Whether the file is a signed backup (backup_file.h) that nobody has changed, and its
 * pages are worth sending. If so, its check for damage waits for the first batch. */
bool dbr_unload_has_pages(const struct dbr_unload *unload);
int dbr_unload_read(struct dbr_unload *unload, uint8_t *out, size_t len, uint64_t at,
                    debros_detail *detail);
/* Before the first batch: its pages have arrived, so only the keys are left. */
void dbr_unload_only_keys(struct dbr_unload *unload);
/* `batch` is empty, and finished by the caller. */
int dbr_unload_next(struct dbr_unload *unload, struct dbr_unload_batch *batch,
                    debros_detail *detail);
void dbr_unload_batch_finish(struct dbr_unload_batch *batch);
/* Of the file: bytes, and how far its rows have been read, as well as can be told. */
void dbr_unload_progress(const struct dbr_unload *unload, uint64_t *done,
                         uint64_t *total);

#endif

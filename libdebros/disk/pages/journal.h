/* The rollback journal of the writer's connection (leader_file.h), in memory. SQLite
 * writes the old content of each page to it. These pages still stand below the
 * transaction, so the journal can keep only their numbers. It follows SQLite's file
 * format, "The Rollback Journal". Functions return SQLite's codes. */
#ifndef DBR_PAGES_JOURNAL_H
#define DBR_PAGES_JOURNAL_H

#include <stdbool.h>

#include "vfs/scratch.h"

#define DBR_JOURNAL_HEAD 512 /* a sector */

struct dbr_pages;

struct dbr_journal {
    struct dbr_pages *pages;
    /* Only with synchronous = OFF. Otherwise the journal has several headers. */
    bool has_only_numbers;
    uint64_t size; /* as SQLite sees it */
    struct dbr_scratch bytes;
};

void dbr_journal_init(struct dbr_journal *journal, struct dbr_pages *pages);
void dbr_journal_clear(struct dbr_journal *journal);
int dbr_journal_write(struct dbr_journal *journal, const void *data, size_t len,
                      uint64_t offset);
int dbr_journal_read(struct dbr_journal *journal, void *out, size_t len, uint64_t offset);

/* To the writer, the database has no WAL. Changes a part of page 1 to say so. */
void dbr_journal_hide_wal(uint8_t *part, size_t from, size_t len);
/* The other way, for the whole page. */
void dbr_journal_show_wal(uint8_t *first_page);

#endif

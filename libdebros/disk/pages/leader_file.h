/* The files of the connection that runs the applier's statements. To it a database has a
 * rollback journal and no WAL, and both files are in memory (vfs/scratch.h). So SQLite
 * hands over each page that a transaction has changed, once, when it commits. They go to
 * the WAL, in which readers and other programs find them, or wait as a proposal until the
 * log has committed them.
 *
 * The database is open through the applier's VFS already, by a connection in WAL mode
 * that has read it. It makes the file, recovers the WAL and moves its pages to the
 * database; it stays open longer than this one.
 *
 * SQLite's documents of xFileControl say what this relies on: SQLITE_FCNTL_SYNC comes
 * when all pages of a transaction are written, and may fail, which undoes it;
 * SQLITE_FCNTL_COMMIT_PHASETWO comes when it is committed. */
#ifndef DBR_PAGES_LEADER_FILE_H
#define DBR_PAGES_LEADER_FILE_H

#include <sqlite3.h>
#include <stdbool.h>
#include <stdint.h>

struct dbr_pages;
struct dbr_vfs;

/* What a connection of dbr_leader_file_vfs() needs before its first statement. */
#define DBR_LEADER_FILE_SETUP                                                            \
    "PRAGMA main.locking_mode = EXCLUSIVE; PRAGMA main.journal_mode = TRUNCATE;"

/* The name of the VFS that has these files, for sqlite3_open_v2(). Applier thread. */
const char *dbr_leader_file_vfs(struct dbr_vfs *vfs);

/* From now on each commit of `sql` sets *wal_pages, and is a proposal (proposals.h) while
 * *proposes names an entry. Returns the pages below `sql`, valid until it is closed. */
struct dbr_pages *dbr_leader_file_join(sqlite3 *sql, const uint64_t *proposes,
                                       int *wal_pages);
/* How many pages of the open transaction have left SQLite's cache. `pages` is what that
 * function has returned. */
uint32_t dbr_leader_file_written(const struct dbr_pages *pages);
/* For a connection with synchronous = OFF: its journal keeps only page numbers. */
void dbr_leader_file_shorten_journal(struct dbr_pages *pages);

/* An unnumbered transaction with more pages goes to a stage (stage.h). 0: none does. */
void dbr_leader_file_stage_above(struct dbr_pages *pages, uint32_t n_pages);
/* Whether the open transaction has done so. It can only commit as an unnumbered one. */
bool dbr_leader_file_is_staged(const struct dbr_pages *pages);
/* Between transactions: a stage takes the place of the unnumbered proposal, also if there
 * is none. SQLite's code. */
int dbr_leader_file_stage(struct dbr_pages *pages);

/* Makes `sql` a shadow (pages.h), whose locking mode must be NORMAL. Commits change the
 * pages below it, and its ROLLBACK reads none. So it needs this call before each
 * transaction: SQLite and its virtual tables then forget what they have read. */
void dbr_leader_file_renew_shadow(sqlite3 *sql);

/* Before a ROLLBACK. True: the transaction is large, so SQLite will not read its journal.
 * Its cache is wrong afterwards, and the connection must be opened anew. */
bool dbr_leader_file_skip_journal(sqlite3 *sql);

#endif

/* What changes in the key-value store, for those who watch keys: noted while an entry
 * runs, handed out with the job once it is committed. */
#ifndef DBR_DB_CHANGES_H
#define DBR_DB_CHANGES_H

#include "command/job.h"

struct dbr_db;

/* The version that the statement has got from debros_version(). */
struct dbr_moment dbr_changes_version(const struct dbr_db *db);
/* The statement has written the key, with that version. False: out of memory. */
bool dbr_changes_note(struct dbr_db *db, const debros_value *key,
                      const debros_value *value);
/* Those who wait for the stream look again after the commit. It is cheap to repeat. The
 * rollback of a statement leaves it, because a false wake costs only a read. */
void dbr_changes_wake(struct dbr_db *db, const char *stream, enum dbr_wake_kind kind);
/* The table of keys is there: its deletions are noted from now on. SQLite's code. */
int dbr_changes_begin(struct dbr_db *db);
/* SQL functions for that. SQLite's code. */
int dbr_changes_add_function(struct dbr_db *db);
/* All that was noted is committed: it goes behind what is in `out`. */
void dbr_changes_take(struct dbr_db *db, struct dbr_changes *out);
/* It was rolled back. */
void dbr_changes_drop(struct dbr_db *db);
/* A part of it is, and nobody knows which: those who watch have to list the keys. */
void dbr_changes_lose(struct dbr_db *db);

#endif

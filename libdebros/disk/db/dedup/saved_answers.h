/* Answers of writes that returned rows, for requests that come again: the request's row
 * in _debros_requests (dedup.h) has only the numbers. The leader saves the answer in the
 * transaction of the write, so each later leader has it. Entries of a level below
 * DBR_FEATURE_PAGES save none: every member runs them, and only the leader has the
 * answer.
 *
 *   _debros_answers(client BLOB, seq INTEGER, reply BLOB, PRIMARY KEY(client, seq))
 *
 * client and seq are the request's key, reply is a frame of sql.proto with the id 0. The
 * rowid grows with each answer. The table is made with the first one. */
#ifndef DBR_DB_DEDUP_SAVED_ANSWERS_H
#define DBR_DB_DEDUP_SAVED_ANSWERS_H

#include <sqlite3.h>

#include "command/types.h"

#define DBR_SAVED_ANSWERS_BYTES 4096u /* of one; a larger one is not saved */
#define DBR_SAVED_ANSWERS_MAX   4096u /* rows; the oldest go first */

struct dbr_db;

/* Within the write's transaction. The client's answers below the number `confirmed` go.
 * SQLite's code. */
int dbr_saved_answers_add(struct dbr_db *db, const struct dbr_sql_key *key,
                          uint64_t confirmed, debros_bytes reply);
/* SQLITE_ROW: `reply` is valid until the statement is reset; SQLITE_DONE: there is none;
 * or an error. */
int dbr_saved_answers_find(struct dbr_db *db, const struct dbr_sql_key *key,
                           debros_bytes *reply, sqlite3_stmt **stmt);

#endif

/* The streams of a namespace, as one connection knows them. All their state is in the
 * tables of tables.h. Functions that return an int return SQLite's code. */
#ifndef DBR_DB_STREAMS_STREAMS_H
#define DBR_DB_STREAMS_STREAMS_H

#include "base/buf.h"
#include "command/command.h"

#define DBR_STREAM_COMMANDS (DBR_CMD_STREAM_LIST - DBR_CMD_STREAM_APPEND + 1)

struct dbr_cache;
struct dbr_db;
struct dbr_rows;
struct dbr_run;

struct dbr_streams {
    /* Until the schema changes. */
    bool is_known;
    bool exist;                                /* the common tables do */
    bool is_restoring;                         /* so SQL may drop them */
    bool has_unique_index;                     /* of an admin, so REPLACE can delete */
    struct dbr_buf tables;                     /* struct dbr_stream_table, by name */
    struct dbr_cache *cache;                   /* our statements; NULL: none has run */
    uint32_t quick_steps[DBR_STREAM_COMMANDS]; /* see dbr_quick_steps() */
    /* Of the transaction. */
    struct dbr_buf touched;       /* struct dbr_stream_touch */
    bool has_receipts;            /* debros_ack may have rows */
    struct sqlite3_stmt *running; /* with `is_own`; NULL: it is being prepared */
    bool is_own;                  /* our statement runs */
    uint32_t steps; /* of those, since the last look whether they must stop */
};

/* Reads the schema, unless it is known. The next three functions need that. */
int dbr_streams_load(struct dbr_db *db);
bool dbr_streams_exist(const struct dbr_db *db);
bool dbr_streams_own(const struct dbr_db *db, const char *table);
bool dbr_stream_is_live(const struct dbr_db *db, const char *stream);
/* The schema has changed. */
void dbr_streams_forget(struct dbr_streams *streams);
void dbr_streams_close(struct dbr_streams *streams);

/* For the authorizer. SQLITE_OK, or SQLITE_DENY with a refusal. */
int dbr_streams_authorize(struct dbr_db *db, int action, const char *a, const char *b,
                          const char *schema, const char *inner);
/* Whether `table` has the messages of a live stream. */
bool dbr_streams_has_messages(const struct dbr_db *db, const char *table);
/* For the update hook: a table of main has got a row. */
void dbr_streams_see_insert(struct dbr_db *db, const char *table);
void dbr_streams_begin_transaction(struct dbr_streams *streams);

/* Appends a text, between two statements of a user. */
int dbr_stream_append(struct dbr_db *db, const char *stream, const char *topic,
                      debros_bytes text);

/* The next three put an error that is not SQLite's into `out`. After any error, the
 * transaction must not commit. */

/* A command of command/streams.h. For a write, `rows` may be NULL. */
int dbr_streams_run(struct dbr_run *out, struct dbr_db *db,
                    const debros_statement *command, struct dbr_rows *rows);
/* After a statement, if `has_receipts`: acknowledges them. */
int dbr_streams_use_receipts(struct dbr_run *out, struct dbr_db *db);
/* After the last statement: retention, and the wake-ups. */
int dbr_streams_end_transaction(struct dbr_run *out, struct dbr_db *db);

/* False: that has nothing to do. */
static inline bool dbr_streams_are_touched(const struct dbr_streams *streams)
{
    return streams->touched.len > 0 || streams->touched.failed || streams->has_receipts;
}

#endif

/* What the files of this folder share: a series of our statements on one stream.
 *
 * After its first error, all further statements do nothing and find no row. So a
 * function checks once, or not at all. An admin can write anything into the tables.
 * Therefore our statements pass the authorizer, and stop like those of a user. */
#ifndef DBR_DB_STREAMS_WORK_H
#define DBR_DB_STREAMS_WORK_H

#include "command/streams.h"
#include "db/run.h"
#include "db/streams/tables.h"

#define DBR_STREAM_NAME_SIZE (DBR_STREAM_NAME_MAX + 1)
#define DBR_STREAM_DEAD      "_dead"
/* Streams of dead messages may pass DBR_STREAMS_MAX, so that no consumer stalls. */
#define DBR_STREAMS_WITH_DEAD_MAX ((size_t)2 * DBR_STREAMS_MAX)
/* No number from a table is larger, so their sums do not overflow. */
#define DBR_STREAM_NUMBER_MAX (INT64_MAX / 4096)

struct dbr_stream_table {
    char name[sizeof(DBR_STREAM_TABLE) + DBR_STREAM_NAME_MAX];
    bool is_live; /* it has the messages of a live stream */
};

/* What a transaction has done to a stream. A rollback to a savepoint leaves it. */
struct dbr_stream_touch {
    char name[DBR_STREAM_NAME_SIZE];
    int64_t n_appended;
    bool wakes_readers; /* else only those who wait to take */
};

struct dbr_stream_work {
    struct dbr_db *db;
    struct dbr_run *out;
    struct dbr_rows *rows;
    const debros_value *params;
    char stream[DBR_STREAM_NAME_SIZE]; /* it replaces each $ of a statement */
    sqlite3_stmt *stmt;                /* it stands on a row; or NULL */
    uint32_t steps;
    int rc;
};

struct dbr_stream_range {
    int64_t first; /* 0: there is no message */
    int64_t last;
};

/* The last two arguments of a statement. */
#define DBR_ARGS(...)                                                                    \
    (const debros_value[]){__VA_ARGS__},                                                 \
        sizeof((const debros_value[]){__VA_ARGS__}) / sizeof(debros_value)
#define DBR_INT(n) dbr_sql_integer((uint64_t)(n))

/* ---- work.c ---- */

static inline bool dbr_stream_is_ok(const struct dbr_stream_work *w)
{
    return w->rc == SQLITE_OK && w->out->err == 0;
}

#ifdef __GNUC__
__attribute__((format(printf, 4, 5)))
#endif
void dbr_stream_fail(struct dbr_stream_work *w, int err, int reason, const char *format,
                     ...);
/* False: it is no name, and nothing changes. */
bool dbr_stream_use(struct dbr_stream_work *w, debros_bytes name);
/* Ends the statement before it. True: it stands on its first row. */
bool dbr_stream_query(struct dbr_stream_work *w, const char *sql,
                      const debros_value *args, size_t n_args);
bool dbr_stream_next(struct dbr_stream_work *w);
/* Of that row; 0 for NULL, and without a row. */
int64_t dbr_stream_number(const struct dbr_stream_work *w, int column);
/* Returns the number of changed rows. */
int64_t dbr_stream_write(struct dbr_stream_work *w, const char *sql,
                         const debros_value *args, size_t n_args);
/* Runs the statements of `sql`, if any. Then the connection reads the schema again. */
void dbr_stream_change_schema(struct dbr_stream_work *w, const char *sql);
/* Ends the last statement, and returns w->rc. */
int dbr_stream_end(struct dbr_stream_work *w);
/* The unix time that SQL sees. */
int64_t dbr_stream_now_ms(struct dbr_stream_work *w);
struct dbr_stream_range dbr_stream_range(struct dbr_stream_work *w);

/* ---- registry.c ---- */

/* The name of the next live stream from *at on, which begins as 0. NULL: that was all. */
const char *dbr_streams_next(const struct dbr_db *db, size_t *at);
/* A lack of memory fails the transaction at its end. */
void dbr_stream_touch(struct dbr_db *db, const char *stream, int64_t n_appended,
                      bool wakes_readers);

/* ---- admin.c ---- */

/* Makes the tables of a new stream, if the namespace has fewer than `max`. */
void dbr_stream_make(struct dbr_stream_work *w, int64_t keep_ms, size_t max);
void dbr_stream_run_create(struct dbr_stream_work *w);
void dbr_stream_run_consumer(struct dbr_stream_work *w);
void dbr_stream_run_capture(struct dbr_stream_work *w);
void dbr_stream_run_drop(struct dbr_stream_work *w);
void dbr_stream_run_list(struct dbr_stream_work *w);
/* The consumer is the second parameter. */
void dbr_stream_lack_consumer(struct dbr_stream_work *w);

/* ---- messages.c ---- */

void dbr_stream_run_append(struct dbr_stream_work *w);
void dbr_stream_run_read(struct dbr_stream_work *w);
void dbr_stream_run_trim(struct dbr_stream_work *w);
/* Deletes at most `max` messages, by the settings of the stream. */
void dbr_stream_retain(struct dbr_stream_work *w, int64_t max);

/* ---- consumers.c ---- */

void dbr_stream_run_take(struct dbr_stream_work *w);
void dbr_stream_run_taken(struct dbr_stream_work *w);
void dbr_stream_run_look(struct dbr_stream_work *w);
void dbr_stream_run_ack(struct dbr_stream_work *w);
void dbr_stream_run_retry(struct dbr_stream_work *w);
/* Acknowledges the rows of debros_ack, and deletes them. */
void dbr_stream_ack_rows(struct dbr_stream_work *w);

#endif

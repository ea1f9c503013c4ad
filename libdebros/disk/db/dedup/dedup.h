/* Request deduplication: a request that comes again is answered, not run again. The table
 * _debros_requests of a namespace's file holds what became of each request. The index of
 * its newest one, or a later one in _debros_meta, is that up to which everything is in
 * the file. An index below 0 there, -1 - index, counts alone: the newest request is one
 * of an entry that is there in part.
 *
 * A client numbers its requests 1, 2, 3, ..., and an entry mostly holds many that follow
 * each other: they share a row, a run. The newest row grows while it is small and the
 * same client goes on. So the rows cost little beside the statements that they
 * remember.
 *
 * The id of a row tells when the leader has begun it, and one row that is too old stays.
 * So each leader knows since when the file has forgotten nothing. */
#ifndef DBR_DB_DEDUP_DEDUP_H
#define DBR_DB_DEDUP_DEDUP_H

#include "base/buf.h"
#include "base/hash.h"
#include "db/db.h"
#include "db/dedup/fences.h"
#include "db/dedup/row.h"
#include "command/types.h"

/* Makes the tables in an empty file. SQLite's code. */
int dbr_dedup_make(struct dbr_db *db);
/* Makes the tables in a new file, with `applied`. Reads the index. */
int dbr_dedup_open(struct dbr_db *db, uint64_t applied, uint64_t *out,
                   debros_detail *detail);
/* The index that the connection's read transaction sees. SQLite's code. The statement is
 * left in its row: reset it to end the transaction. */
int dbr_dedup_applied(struct dbr_db *db, sqlite3_stmt **stmt, uint64_t *out);
/* `applied` is the file's index from the next commit on; where the newest request says so
 * already, that costs nothing. `partly`: the next entry is there in part. */
int dbr_dedup_set_applied(struct dbr_db *db, uint64_t applied, bool partly);

/* Whether the log carries the file's pages, so that all replicas hold the same ones. */
int dbr_dedup_is_paged(struct dbr_db *db, bool *out);
/* Within a transaction: notes it in the file. *changed: that was otherwise. */
int dbr_dedup_set_paged(struct dbr_db *db, bool is_paged, bool *changed);

/* Who has filled the indexes, as build.h numbers it. */
int dbr_dedup_is_filled_by(struct dbr_db *db, int64_t build, bool *out);
int dbr_dedup_set_filled_by(struct dbr_db *db, int64_t build);

#define DBR_DEDUP_MAX_RUN     4096u       /* requests in one row */
#define DBR_DEDUP_MAX_BYTES   (64u << 10) /* of one row, but for its last request */
#define DBR_DEDUP_MAX_CLIENTS 2048u       /* and aliases, whose last number is known */

/* What became of a transaction. */
struct dbr_dedup_record {
    uint64_t index;
    int status;
    size_t failed;
    debros_bytes detail;
    debros_bytes results; /* of each statement: rows affected, last id; le64 each */
    int64_t time_ms;      /* to add it: the leader's Unix time; 0: each replica adds it */
};

/* The highest number of a client that the file knows, so that most requests are known to
 * be new without a look at the file. */
struct dbr_dedup_client {
    UT_hash_handle hh;
    uint8_t client[DBR_SQL_CLIENT_SIZE];
    bool any;
    int64_t last;
    struct dbr_fence fence;
    const struct dbr_dedup_client *alias; /* NULL: not known yet; itself: none */
};

/* The applier's, beside a file: what it will hold with the next flush. */
struct dbr_dedup {
    bool knows_paged; /* what the file says of it: */
    bool is_paged;
    int64_t filled_by;                /* reindex.h */
    bool says_it_all;                 /* _debros_meta does not count alone */
    struct dbr_dedup_client *clients; /* hash */
    struct dbr_dedup_client *recent;  /* the one that was found last, or NULL */
    struct dbr_dedup_row newest;
    uint8_t client[DBR_SQL_CLIENT_SIZE];
    int64_t first;
    uint32_t count; /* 0: nothing waits */
    uint64_t index;
    uint64_t oldest;
    int64_t time_ms;
    struct dbr_buf outcomes;
};
void dbr_dedup_destroy(struct dbr_dedup *dedup); /* NULL allowed */

/* SQLITE_ROW: `out` is filled, valid until the statement is reset; SQLITE_DONE: unknown;
 * or an error. Only requests of indexes from `min` to `max` count. */
int dbr_dedup_find(struct dbr_db *db, const struct dbr_sql_key *key, uint64_t min,
                   uint64_t max, struct dbr_dedup_record *out, sqlite3_stmt **stmt);
/* A key can be a tenant in one try of a write, and an admin key in the next: its role
 * changes, or two members differ about it. This finds the request key that `t` has in the
 * other role. It gives no record, because a tenant chooses its alias freely. */
int dbr_dedup_find_alias(struct dbr_db *db, const struct dbr_sql_transaction *t,
                         uint64_t min, uint64_t max);
/* SQLITE_ROW: a request of the last `age_ms` may have been below `oldest`, and is
 * forgotten. SQLITE_DONE: none was, or the rows have no right times. */
int dbr_dedup_may_have_forgotten(struct dbr_db *db, uint64_t oldest, int64_t now_ms,
                                 uint64_t age_ms);
/* SQLITE_ROW: the fence of its client stops `key`. See fences.h for these two. */
int dbr_dedup_is_fenced(struct dbr_db *db, const struct dbr_sql_key *key,
                        uint64_t oldest);
int dbr_dedup_raise_fence(struct dbr_db *db, const struct dbr_sql_transaction *t,
                          uint64_t index, uint64_t oldest);
/* Remembers; in the file with the next flush. Requests of indexes below `oldest` may be
 * forgotten. SQLite's code. */
int dbr_dedup_add(struct dbr_db *db, const struct dbr_sql_key *key,
                  const struct dbr_dedup_record *request, uint64_t oldest);
/* Writes what waits: at each entry's end, so that the rows are the same everywhere. */
int dbr_dedup_flush(struct dbr_db *db);
/* Drops what waits: its transaction was rolled back. */
void dbr_dedup_drop(struct dbr_db *db);
/* Fills a reply from what is remembered. */
void dbr_dedup_reply(struct dbr_sql_reply *reply, const struct dbr_dedup_record *request);

#endif

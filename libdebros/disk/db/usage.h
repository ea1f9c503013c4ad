/* Stops the statement of a connection that passes a limit: of time, memory, temporary
 * files, or the size of the database. Only the statements of requests are counted, so a
 * commit, and what else we run on the connection, never fails by it.
 *
 * Memory and temporary files are counted from the start of a read, or of a transaction.
 * So it also counts what its earlier statements have left.
 *
 * The temporary files of a namespace also have a common bound, and those of tenants leave
 * room on the disk for the writes of other namespaces: vfs/spill.h counts them.
 *
 * All statements of a node share memory. Each may take DBR_USAGE_SMALL whatever the
 * others do, and takes the rest from a pool. Writes come first: a read that finds no
 * room, or stands in the way of a write, gives its memory back, waits and starts again.
 */
#ifndef DBR_DB_USAGE_H
#define DBR_DB_USAGE_H

#include "command/statement_limits.h"
#include "vfs/meter.h"
#include "vfs/spill.h"

#define DBR_USAGE_SMALL (16 << 20)
#define DBR_USAGE_IDLE  (8 << 20)   /* the same, between two parts of a result */
#define DBR_USAGE_POOL  (256 << 20) /* or what one statement may take, if that is more */
#define DBR_USAGE_WAIT_MS 10000     /* of a read, for room in the pool */
#define DBR_USAGE_CACHE   (3 << 20) /* on top of the limit, for SQLite's page cache */
#define DBR_USAGE_TEMPS   2         /* times max_temp, for a whole namespace */

/* Without sqlite/stops.sed, the planner and the functions of JSON or of a search cannot
 * be stopped. So more bytes than these leave a thread that other requests wait for. */
#define DBR_USAGE_SHARED_TEXT  (256 << 10)
#define DBR_USAGE_SHARED_VALUE (128 << 10)

struct dbr_db;
struct dbr_run;

enum dbr_usage_kind {
    DBR_USAGE_KEYS, /* our statement, on values of a bounded size: only its time counts */
    DBR_USAGE_ONCE,
    DBR_USAGE_REPEATABLE /* a read whose caller has seen none of its rows */
};

/* The size of the database, in bytes. */
struct dbr_size_limit {
    uint64_t ceiling; /* no statement makes it grow beyond this; 0: there is none */
    uint64_t limit;   /* the setting from which it follows */
    bool is_own;      /* that is max_size, and not the limit of the node */
};

struct dbr_usage {
    struct dbr_meter meter;
    struct dbr_spill spill; /* open as long as the connection */
    /* of the request */
    struct dbr_statement_limits limits;
    struct dbr_size_limit size;
    int64_t (*now_ms)(void *data); /* NULL: it has no limit for its time */
    void *clock_data;
    int64_t began_ms;
    uint32_t n_statements;    /* that have begun */
    struct dbr_excess *noted; /* see dbr_usage_set(); may be NULL */
    /* of the read or the transaction */
    int64_t spent_ms;    /* by the earlier parts of a result */
    int64_t pooled;      /* bytes that it holds of the pool */
    int64_t wanted;      /* the same, when it found no room */
    int64_t temp_mark;   /* its temporary files may have so many bytes, at least */
    uint32_t first_size; /* pages, when the file first grew; 0: it has not */
    bool has_estimate;   /* the next two are known */
    int64_t first_memory;
    int64_t first_touched;
    /* of the statement */
    bool is_running;
    bool is_counted; /* by `meter` */
    bool can_restart;
    enum dbr_excess_kind excess;
};

/* The limits of the next request. `limits` NULL: nothing is counted, as for entries that
 * are committed. *noted tells a later run of the same request at which statement this one
 * has passed a limit: it then fails there at once. */
void dbr_usage_set(struct dbr_db *db, const struct dbr_statement_limits *limits,
                   struct dbr_excess *noted, int64_t (*now_ms)(void *data),
                   void *clock_data);
/* A read or a transaction begins or has ended: it holds nothing. */
void dbr_usage_reset(struct dbr_db *db);

/* A statement, or a part of its result, begins. False: it must not run. In both cases one
 * of the next two functions follows, on the same thread. They return why it was stopped.
 * SQLite does without some allocations, so it may have succeeded nevertheless. */
bool dbr_usage_enter(struct dbr_db *db, enum dbr_usage_kind kind);
/* Before it is prepared, and before its first step. False: it must stop. */
bool dbr_usage_allows_text(struct dbr_db *db, const char *sql);
bool dbr_usage_allows_values(struct dbr_db *db, const debros_statement *statement);
/* The statement has ended. */
enum dbr_excess_kind dbr_usage_leave(struct dbr_db *db);
/* The statement stays open until dbr_usage_end(). `has_more`: it waits for the next
 * request, and is stopped only if it may not. */
enum dbr_excess_kind dbr_usage_pause(struct dbr_db *db, bool has_more);
/* Any thread. It can finalize the prepared statements of the connection. */
void dbr_usage_end(struct dbr_db *db);
/* A transaction may have ended. If so, its journal is given back. */
void dbr_usage_trim(struct dbr_db *db);
/* For the progress handler. */
bool dbr_usage_must_stop(struct dbr_db *db);
/* After that. The allocator calls the handler only while nothing else does. */
void dbr_usage_note_look(struct dbr_db *db, bool stops);

/* After DBR_EXCESS_SHARED_MEMORY of a read that was reset. True: it has got room, and can
 * start again. */
bool dbr_usage_wait(struct dbr_db *db);
/* The statement has failed by `excess` of the usage, which is a limit. */
void dbr_usage_fail(struct dbr_run *out, struct dbr_db *db);
/* A copy of `db` is counted in its namespace, and `unwritten` bytes of it are not on the
 * disk yet. 0, or ELIMIT if a tenant with these limits must not go on with it. */
int dbr_usage_check_copy(struct dbr_db *db, const struct dbr_statement_limits *limits,
                         uint64_t unwritten, debros_detail *detail);
/* The words for a database that would have `size` bytes; 0: that is not known. */
void dbr_usage_explain_size(char *out, size_t len, const struct dbr_db *db,
                            uint64_t size);

#endif

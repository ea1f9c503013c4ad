/* An index on an expression holds what functions gave on the machine that filled it.
 * Another build (build.h) may look for values that are not there. So a database says who
 * has filled its indexes, and no statement uses one that is stale for this build.
 * reindex.h fills them again.
 *
 * An index that could not be filled again is broken, until the user drops it. */
#ifndef DBR_DB_REINDEX_STALE_H
#define DBR_DB_REINDEX_STALE_H

#include <sqlite3.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "db/reindex/old_replicas.h"
#include "debros.h"

/* Its row of _debros_meta has this for each row `s` of the schema that is broken. */
#define DBR_STALE_BROKEN_ROW "4"
#define DBR_STALE_NAME       "'(' || hex(s.name) || ')'"

/* Bits beside the build that has filled the indexes. With the first one it has left them
 * as they were (old_replicas.h), so they are stale for all builds. With both it has found
 * that the full-text indexes need nothing. */
#define DBR_STALE_PUT_OFF     (INT64_C(1) << 61)
#define DBR_STALE_SEARCH_FITS (INT64_C(1) << 60)

static inline bool dbr_stale_is_put_off(int64_t filled_by, int64_t build)
{
    return (filled_by & ~DBR_STALE_SEARCH_FITS) == (build | DBR_STALE_PUT_OFF);
}

struct dbr_db;

struct dbr_stale_index {
    struct dbr_stale_index *next;
    const char *name;
    const char *search; /* the statement that has made it; NULL: no full-text table */
    int64_t root;
    bool is_broken;
};

/* Of one connection. */
struct dbr_stale {
    bool is_checked; /* it runs the statements of a store */
    bool is_known;   /* the list fits the schema, and the next two */
    int64_t filled_by;
    uint32_t broken;       /* a checksum of that row; 0: there is none */
    unsigned data_version; /* SQLite's, when those were read */
    struct dbr_arena arena;
    struct dbr_stale_index *list;
    const struct dbr_stale_index *seen; /* by the authorizer */
    struct dbr_old_replicas old_replicas;
    bool *awaits_refill; /* of the request that the applier runs; may be NULL */
};

/* Lists them for any file. `broken` is the text of that row. SQLite's code. */
int dbr_stale_list(struct dbr_stale *stale, sqlite3 *sql, int64_t build,
                   const char *broken);
void dbr_stale_finish(struct dbr_stale *stale);

/* The build that has filled all indexes; 0 if one is broken. SQLite's code. */
int dbr_stale_all_filled_by(int64_t *out, struct dbr_db *db);
/* Makes db->stale fit what the open transaction sees. SQLite's code. */
int dbr_stale_load(struct dbr_db *db);
/* After that: whether reindex.h has work. */
bool dbr_stale_has_any(const struct dbr_db *db);
/* *out: an index of the list that `stmt` would use, or NULL. `bind` gives a statement the
 * values of `statement`, on which the plan can depend. SQLite's code. */
int dbr_stale_find(const struct dbr_stale_index **out, struct dbr_db *db,
                   sqlite3_stmt *stmt, const debros_statement *statement,
                   int (*bind)(sqlite3_stmt *stmt, const debros_statement *statement));
/* For the authorizer. */
void dbr_stale_see_table(struct dbr_stale *stale, const char *table);
/* After a change of the schema: a new index may get the name of a broken one. SQLite's
 * code. */
int dbr_stale_forget_dropped(struct dbr_db *db);

#endif

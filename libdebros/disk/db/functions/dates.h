/* SQL's date functions in statements that write. SQLite's own answer 'localtime' and
 * 'utc' from the machine's time zone, which replicas need not share: these refuse them
 * and ask a connection of their own, with the entry's time, for everything else.
 *
 * SQLite's own, in turn, know whether they are asked for an index, and refuse the present
 * time there. So they answer calls without modifiers wherever an index has a date.
 *
 * Before SQLite 3.42, ours also supply 'subsec'. Then they answer each form of a call
 * (schema_dates.h) that no index has. A form that an index has stays SQLite's, unless the
 * schema or the transaction uses it with 'subsec': then ours refuses the present time. */
#ifndef DBR_DB_FUNCTIONS_DATES_H
#define DBR_DB_FUNCTIONS_DATES_H

#include <sqlite3.h>
#include <stdint.h>

#include "base/bytes.h"
#include "db/functions/schema_dates.h"

/* The date functions of an applier's connection. */
struct dbr_dates_set {
    enum dbr_dates_mode mode;
    /* Both are 0 where 'subsec' is not supplied. */
    unsigned kept;   /* the forms that an index or a generated column has, */
    unsigned subsec; /* and those of them that are used with 'subsec' */
};

/* For a schema without such an index. */
#define DBR_DATES_FIRST_SET ((struct dbr_dates_set){.mode = DBR_DATES_OURS})

static inline bool dbr_dates_equal(struct dbr_dates_set a, struct dbr_dates_set b)
{
    return a.mode == b.mode && a.kept == b.kept && a.subsec == b.subsec;
}

/* Whether a transaction that has begun with `has` can go on with statements that need
 * `needs`. */
static inline bool dbr_dates_cover(struct dbr_dates_set has, struct dbr_dates_set needs)
{
    return needs.mode <= has.mode && needs.kept == has.kept &&
           (needs.subsec & ~has.subsec) == 0;
}

/* Puts them in place of SQLite's on a new connection; `vfs` names the one that tells the
 * time. While *proposes is not 0, one machine alone runs the statement
 * (pages/proposals.h): then its time zone will do. SQLite's code; they go with the
 * connection, for SQLite's own do not come back. */
int dbr_dates_add(sqlite3 *sql, const char *vfs, struct dbr_dates_set set,
                  const uint64_t *proposes);
/* The same for these forms, on a connection that writes no replica: nothing is refused.
 * Statements may be running. */
int dbr_dates_add_subsec(sqlite3 *sql, const char *vfs, unsigned forms);

struct dbr_db;
struct dbr_sql_transaction;

/* The functions that a transaction needs by `feature_level`: for the schema as it is, and
 * for what its statements bring. SQLite's code. */
int dbr_dates_needed(struct dbr_db *db, uint32_t feature_level,
                     const struct dbr_sql_transaction *transaction,
                     struct dbr_dates_set *out);
/* Ours take three times as long as SQLite's. So a reader gets only the forms that may
 * need 'subsec': for the schema, for the text of a statement before it is prepared, and
 * for its parameters. It reads the schema again after dbr_db_clear_cache(). SQLite's
 * code. */
int dbr_dates_read_schema(struct dbr_db *db);
int dbr_dates_read_text(struct dbr_db *db, const char *sql);
int dbr_dates_read_params(struct dbr_db *db, const debros_statement *statement);
/* Why a statement may not change the schema; NULL: it may, as far as dates go. */
const char *dbr_dates_refusal(const struct dbr_db *db, const char *sql);

#endif

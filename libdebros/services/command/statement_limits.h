/* What the statements of one request may take. The store enforces it: db/usage.h. */
#ifndef DBR_COMMAND_STATEMENT_LIMITS_H
#define DBR_COMMAND_STATEMENT_LIMITS_H

#include "command/types.h"

struct dbr_access_namespace;

/* Without a setting, a read may take longer than a write: it holds no namespace. */
#define DBR_READ_TIME_DEFAULT_MS 3600000u
/* Without a setting, temporary files may also have so many times the database's size. */
#define DBR_TEMP_PER_SIZE 10u

/* 0: there is no limit. */
struct dbr_statement_limits {
    uint64_t time_ms; /* of all statements together; only tenants have it */
    uint64_t memory;
    uint64_t temp;
    uint64_t temp_beyond_size; /* beyond DBR_TEMP_PER_SIZE; the lower of the two counts */
    bool rqlite_no_foreign_keys; /* the setting of the namespace */
};

/* Why a statement was stopped. */
enum dbr_excess_kind {
    DBR_EXCESS_NONE,
    DBR_EXCESS_TIME,
    DBR_EXCESS_MEMORY,
    DBR_EXCESS_SHARED_MEMORY, /* other statements hold what it needs */
    DBR_EXCESS_TEMP,
    DBR_EXCESS_SHARED_TEMP, /* of the temporary files of its whole namespace */
    DBR_EXCESS_DISK,        /* these would leave too little room to other namespaces */
    DBR_EXCESS_SIZE,
    DBR_EXCESS_STACK, /* these two: db/depth.h */
    DBR_EXCESS_DEPTH,
    DBR_EXCESS_INTERRUPT /* no limit: the progress handler has said so */
};

struct dbr_excess {
    enum dbr_excess_kind kind;
    uint32_t statement; /* of its request, from 1 */
};

/* Tenants have the limits of the namespace. Operators have only those for memory and
 * temporary files, and only if somebody has set them. The cluster's own have none.
 * `ns` can be NULL: nothing is set. */
struct dbr_statement_limits dbr_statement_limits_of(const struct dbr_access_namespace *ns,
                                                    const struct dbr_sql_transaction *t,
                                                    bool is_query);

#endif

/* The limits of a namespace: one table with their names, ranges and defaults, and the
 * value that counts. docs/operate/tenants.md explains them.
 *
 * The rows of the table `cluster`:
 *   ns:NAMESPACE:LIMIT          the value that somebody has set
 *   ns:NAMESPACE:LIMIT.ceiling  no higher value counts; only the operator sets it */
#ifndef DBR_ACCESS_LIMITS_H
#define DBR_ACCESS_LIMITS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

#define DBR_CEILING_SUFFIX ".ceiling"

#define DBR_MAX_TIME_DEFAULT_MS  60000u
#define DBR_MAX_MEMORY_DEFAULT   (UINT64_C(464) << 20) /* seven of the largest values */
#define DBR_MAX_TEMP_DEFAULT     (UINT64_C(1) << 30)
#define DBR_MAX_PAUSE_DEFAULT_MS 20000u

enum dbr_limit {
    DBR_LIMIT_TIME,   /* of a statement, in ms */
    DBR_LIMIT_MEMORY, /* of a statement */
    DBR_LIMIT_TEMP,   /* the temporary files of a statement */
    DBR_LIMIT_SIZE,   /* of the database; without it, the limit of the node counts */
    /* The slots of a pool (pools.h). Without a limit, only the rule of pools counts. */
    DBR_LIMIT_SNAPSHOTS,
    DBR_LIMIT_STREAMS,
    DBR_LIMIT_BACKUPS,
    DBR_LIMIT_REQUESTS,
    DBR_LIMIT_WATCHES,
    DBR_LIMIT_PATTERNS,
    DBR_LIMIT_CONNECTIONS,
    DBR_LIMIT_CODES,
    DBR_LIMIT_GRANTS,
    DBR_LIMIT_PAUSE, /* of the holder of the lease, in ms: see sql/lease/lease.h */
    DBR_LIMITS
};

/* What the admin of a namespace may set. A ceiling takes the place of the default. */
enum dbr_limit_setter {
    DBR_SET_BY_OPERATOR,   /* nothing */
    DBR_SET_UP_TO_DEFAULT, /* a value up to the default */
    DBR_SET_BY_ADMIN       /* any value */
};

struct dbr_limit_kind {
    const char *name;
    const char *unit; /* as in debros_ns_limit */
    uint64_t min;
    uint64_t max;
    const char *range; /* `min` and `max` for people */
    uint64_t initial;  /* the default; 0: there is no limit */
    enum dbr_limit_setter setter;
};

/* The rows of one namespace. 0: there is no such row. */
struct dbr_limits {
    uint64_t values[DBR_LIMITS];
    uint64_t ceilings[DBR_LIMITS];
};

const struct dbr_limit_kind *dbr_limit_kind(enum dbr_limit limit);
/* The limit that a setting such as "max_size" or "max_size.ceiling" belongs to.
 * DBR_LIMITS: none. */
enum dbr_limit dbr_limit_find(bool *is_ceiling, debros_bytes setting);

/* Takes one row. Returns false if `setting` is not about a limit. */
bool dbr_limits_put(struct dbr_limits *limits, debros_bytes setting, uint64_t value);
/* The value that counts; 0: there is no limit. `limits` can be NULL: nothing is set. */
uint64_t dbr_limits_value(const struct dbr_limits *limits, enum dbr_limit limit);
/* The highest value that the admin of the namespace can set; 0: any. */
uint64_t dbr_limits_ceiling(const struct dbr_limits *limits, enum dbr_limit limit);

#endif

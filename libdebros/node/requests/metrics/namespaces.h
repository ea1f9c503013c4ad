/* Chooses the namespaces that have samples in the metrics: those that the caller may
 * read, and of thousands only those that an alert would be about. */
#ifndef DBR_REQUESTS_METRICS_NAMESPACES_H
#define DBR_REQUESTS_METRICS_NAMESPACES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "access/access.h"
#include "command/usage.h"

#define DBR_METRICS_NAMESPACES 100U /* of each ranking */

struct dbr_ranked {
    const char *ns;
    uint64_t score;
    uint64_t value; /* the size, or the Unix time of the backup */
    uint64_t limit;
};

/* The highest scores first. Names decide between equal scores, so that the choice stays
 * the same from one request to the next. */
struct dbr_ranking {
    struct dbr_ranked items[DBR_METRICS_NAMESPACES];
    size_t n;
};

struct dbr_metrics_namespaces {
    uint64_t n_readable;
    struct dbr_ranking largest;
    struct dbr_ranking fullest; /* the nearest to their limits, if not in `largest` */
    struct dbr_ranking backups; /* the oldest ones */
};

/* Whether `caller` may read `ns`, which can be DBR_ALL_NAMESPACES. */
bool dbr_metrics_may_read(const struct dbr_access *access,
                          const struct dbr_caller *caller, const char *ns);
/* `out` is zeroed, and borrows the names of the arguments. */
void dbr_metrics_namespaces_choose(struct dbr_metrics_namespaces *out,
                                   const struct dbr_access *access,
                                   const struct dbr_caller *caller,
                                   const struct dbr_ns_usage *usage, size_t n_usage);

#endif

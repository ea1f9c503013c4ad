/* Counts the requests that have ended, by their kind and status, for the metrics. */
#ifndef DBR_COMMAND_REQUEST_STATS_H
#define DBR_COMMAND_REQUEST_STATS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/stats/histogram.h"
#include "debros.h"

/* The values of the label `kind`. */
enum dbr_stats_kind {
    DBR_STATS_NONE, /* it is not counted */
    DBR_STATS_SQL_READ,
    DBR_STATS_SQL_WRITE,
    DBR_STATS_KV_READ,
    DBR_STATS_KV_WRITE,
    DBR_STATS_TRANSACTION,
    DBR_STATS_BACKUP,
    DBR_STATS_DHT,
    DBR_STATS_ADMIN,
    DBR_STATS_KINDS
};

/* Success, and each error. EINTERNAL also counts the errors of later versions. */
#define DBR_STATS_STATUSES (1 - DEBROS_EINTERNAL)

/* Zeroed: empty. */
struct dbr_request_stats {
    uint64_t ended[DBR_STATS_KINDS][DBR_STATS_STATUSES]; /* by the negated status */
    struct dbr_histogram duration[DBR_STATS_KINDS];
};

const char *dbr_stats_kind_name(enum dbr_stats_kind kind);
/* The kind of a read or a write that begins with `statement`. */
enum dbr_stats_kind dbr_stats_kind_of(const debros_statement *statement, bool is_query);

void dbr_request_stats_add(struct dbr_request_stats *stats, enum dbr_stats_kind kind,
                           int status, uint64_t duration_us);
void dbr_request_stats_merge(struct dbr_request_stats *to,
                             const struct dbr_request_stats *from);

#endif

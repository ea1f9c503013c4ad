/* Log lines that the requests of a caller cause. Each tenant has its own limit for each
 * subject, so it can neither fill the log nor hide the lines of others. The keys with a
 * role in the same namespace are one tenant: its admin can make any number of them. */
#ifndef DBR_SQL_ACTIVITY_REQUEST_LOG_H
#define DBR_SQL_ACTIVITY_REQUEST_LOG_H

#include "access/roles.h"
#include "base/clock.h"

#define DBR_REQUEST_LOG_BURST   10U    /* lines of one tenant and subject */
#define DBR_REQUEST_LOG_MS      10000U /* in this time; then one line counts the rest */
#define DBR_REQUEST_LOG_BUDGETS 4096U  /* tenants above it share one limit */

struct dbr_sql;

enum dbr_log_subject {
    DBR_LOG_SLOW,
    DBR_LOG_REFUSED,
    DBR_LOG_CANCELED,
    DBR_LOG_BLOCKING
};

/* Zeroed: no lines so far. */
struct dbr_request_log {
    struct dbr_log_budget *budgets; /* a hash table, the oldest first */
};

void dbr_request_log_finish(struct dbr_request_log *log);

/* Writes "SUBJECT: " and the text, if the limit of `caller` allows it. */
#ifdef __GNUC__
__attribute__((format(printf, 5, 6)))
#endif
void dbr_request_log(struct dbr_sql *sql, enum dbr_log_subject subject,
                     const struct dbr_caller *caller, dbr_time now, const char *format,
                     ...);
/* `what` is "a write", for example. `ns` may be "". */
void dbr_request_log_refusal(struct dbr_sql *sql, const struct dbr_caller *caller,
                             const char *what, const char *ns, const char *why,
                             dbr_time now);

dbr_time dbr_request_log_deadline(const struct dbr_request_log *log);
void dbr_request_log_expire(struct dbr_sql *sql, dbr_time now);

#endif

/* A limit for repeated log lines, so that they do not fill the disk. From one place in
 * the code, five lines about the same peer pass in ten seconds. The others are counted,
 * and reported as one line at the end of this time. The memory is fixed. Debug lines
 * always pass. */
#ifndef DBR_BASE_LOG_LIMIT_H
#define DBR_BASE_LOG_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

#include "clock.h"
#include "logger.h"

#define DBR_LOG_LIMIT_BURST 5u
#define DBR_LOG_LIMIT_MS    10000u
#define DBR_LOG_LIMIT_SLOTS 64u /* combinations of a place and a peer */
#define DBR_LOG_LIMIT_TEXT  160u

/* The lines of these modules always pass. Each change of rights must be in the log, and
 * requests have a limit for each tenant (sql/activity/request_log.h). */
#define DBR_LOG_ACCESS   "access"
#define DBR_LOG_REQUESTS "requests"

struct dbr_log_limit_slot {
    const char *site; /* NULL: free */
    const char *module;
    enum debros_log_level level;
    char peer[DBR_LOG_PEER_LEN + 1];
    dbr_time begin;
    uint32_t n;                       /* number of lines so far */
    char message[DBR_LOG_LIMIT_TEXT]; /* the last line that was held back */
};

/* Zeroed: no lines so far. */
struct dbr_log_limit {
    struct dbr_log_limit_slot slots[DBR_LOG_LIMIT_SLOTS];
    struct dbr_log_limit_slot others; /* all lines without a slot of their own */
    char text[DBR_LOG_LIMIT_TEXT + 64];
};

/* True: write the line. */
bool dbr_log_limit_pass(struct dbr_log_limit *limit, const debros_log_record *record,
                        const char *site, dbr_time now);
/* Returns the next line that reports held-back ones. Its texts are valid until the next
 * call. With NEVER as `now`: all that are left. */
bool dbr_log_limit_poll(struct dbr_log_limit *limit, debros_log_record *record,
                        dbr_time now);
/* When the next such line can be due. */
dbr_time dbr_log_limit_deadline(const struct dbr_log_limit *limit);

#endif

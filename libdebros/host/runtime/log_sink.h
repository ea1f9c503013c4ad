/* Passes log lines from the library's threads to the application: one line at a time,
 * with its time. Repeated lines are held back and counted.
 *
 * A thread of the application that has borrowed a loop may hold a lock that the callback
 * needs. So its lines wait for a thread of the library. */
#ifndef DBR_RUNTIME_LOG_SINK_H
#define DBR_RUNTIME_LOG_SINK_H

#include <stdatomic.h>

#include "base/list.h"
#include "base/log_limit.h"
#include "os/mutex.h"

#define DBR_LOG_SINK_WAITING 4096u /* lines of one turn; more are only counted */

struct dbr_log_sink {
    struct dbr_mutex lock;
    debros_log_cb log;
    void *data;
    struct dbr_log_limit limit;   /* protected by `lock` */
    struct dbr_list waiting;      /* the same */
    size_t n_waiting;             /* the same; with those that were only counted */
    _Atomic dbr_time deadline_at; /* the deadline of the limit; 0 while lines wait */
};

void dbr_log_sink_init(struct dbr_log_sink *sink, debros_log_cb log, void *data);
/* Reports the lines that were held back. Call it when no other thread logs any more. */
void dbr_log_sink_finish(struct dbr_log_sink *sink);

/* A dbr_log_sink; `data` is a struct dbr_log_sink. May be called from any thread. */
void dbr_log_sink_write(void *data, const debros_log_record *record, const char *site);
/* When held-back lines may be reported. */
dbr_time dbr_log_sink_deadline(const struct dbr_log_sink *sink);
void dbr_log_sink_expire(struct dbr_log_sink *sink, dbr_time now);

#endif

/* Measurements of a node's threads for the core's health checks and metrics. */
#ifndef DBR_RUNTIME_HEALTH_H
#define DBR_RUNTIME_HEALTH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/stats/window.h"
#include "command/request_stats.h"
#include "debros.h"
#include "os/mutex.h"

/* Each replica has its own. Those of group 0 also have what concerns the node. */
struct dbr_gauges {
    struct dbr_mutex lock;
    /* Protected by `lock`: the store's threads write these, the node thread reads
     * them. */
    struct dbr_window flush; /* microseconds */
    uint64_t flush_since_us; /* start of the flush that is running; 0: none */
    dbr_time short_since;    /* the log has waited for a resource since then; 0: it does
                                not wait */
    int short_of;
    dbr_time apply_since;    /* writes to the databases have failed since then; 0: they
                                work */
    debros_detail apply_detail;
    struct dbr_histogram flushes;
    struct dbr_histogram applies;
    struct dbr_request_stats refused; /* before they have reached the core */
    /* Not protected. */
    uint64_t sizes_at_us;      /* the applier's: when it notes the sizes again */
    uint64_t process_start_us; /* the node thread's; 0: not read yet */
};

void dbr_gauges_init(struct dbr_gauges *gauges);
void dbr_gauges_finish(struct dbr_gauges *gauges);

/* The thread that flushes the log calls these before and after each flush. */
void dbr_gauges_flush_begins(struct dbr_gauges *gauges);
/* `status` is the result of the store. */
void dbr_gauges_flush_ended(struct dbr_gauges *gauges, int status);
/* Call it after each batch of log entries was applied. */
void dbr_gauges_applied(struct dbr_gauges *gauges, int status, const char *detail);
/* Their replica has ended, and waits for nothing any more. */
void dbr_gauges_end_waits(struct dbr_gauges *gauges);

/* The effect MEASURE. Node thread only. */
void dbr_health_measure(debros_node *node);

#endif

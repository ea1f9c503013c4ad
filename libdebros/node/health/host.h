/* The measurements that the node cannot make itself. */
#ifndef DBR_HEALTH_HOST_H
#define DBR_HEALTH_HOST_H

#include "access/pools.h"

struct dbr_host {
    const char *folder;        /* the data folder, for people */
    uint64_t loop_lag_us;      /* the maximum of the last minute */
    uint64_t flush_p99_us;     /* log flushes of the last minute; 0: none */
    uint64_t flush_running_us; /* the flush that is running; 0: none */
    uint64_t disk_free;        /* free bytes for the node; UINT64_MAX: unknown */
    uint64_t disk_reserve;     /* of these, writes cannot use so many */
    const char *disk_part;     /* static; the subfolder on that disk, or "" or NULL */
    uint64_t log_waits_ms;     /* the log waits for a resource; 0: it does not */
    int log_short_of;          /* DEBROS_E* */
    uint64_t apply_waits_ms;   /* the databases cannot be written; 0: they can */
    const char *apply_detail;  /* the reason */
    const char *bad_file;      /* it would stop the next start. NULL: none */
    bool cannot_start;         /* it would stop more than one replica */
    const char *denied;        /* why the node may not use a file. NULL: it may */
    bool is_displaced;         /* another folder has the name of the data folder */
    bool lacks_memory_limit;   /* SQLite does not use our allocator */
    bool makes_backups;
    bool has_all_backups;      /* the trouble is another one, such as a deletion */
    uint64_t backup_late_ms;   /* since a backup has failed; 0: the last one succeeded */
    const char *backup_detail; /* the reason */
    uint32_t pending;          /* requests of the application */
    uint32_t max_pending;
    const struct dbr_host_metrics *metrics; /* requests/metrics/metrics.h; can be NULL */
    struct dbr_pool_view pools[DBR_STORE_POOLS];
};

#endif

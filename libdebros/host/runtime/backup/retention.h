/* Decides for one namespace when an automatic backup is due, and which ones may go. It
 * does no I/O, and reads no clock.
 *
 * It knows only the files that this member has made of the present data. So it never
 * gives up another file. The rule: a file may go when `keep` later files stay that have
 * at least its rank. A copy of an unfinished restore does not count for a good file. */
#ifndef DBR_RUNTIME_BACKUP_RETENTION_H
#define DBR_RUNTIME_BACKUP_RETENTION_H

#include "base/buf.h"
#include "base/bytes.h"

/* More than the rule keeps. If deletions fail for so long, the oldest is forgotten. */
#define DBR_RETENTION_FILES_MAX 65536U
#define DBR_RETENTION_BYTES_MAX (4U << 20) /* encoded */

/* Backups with the same origin are copies of the same data at different times. */
struct dbr_retention_origin {
    uint8_t cluster_id[16];
    uint64_t created; /* the log index of the namespace */
    uint64_t groups;  /* the sum of its group and those of its partitions; they rise */
};

enum dbr_backup_rank {
    DBR_BACKUP_EXTRA,     /* between those of the operator's interval */
    DBR_BACKUP_SCHEDULED, /* by one of the clocks, that interval has passed */
    DBR_BACKUP_PROVEN,    /* it has passed, whatever the wall clock says */
    DBR_BACKUP_RANKS
};

struct dbr_kept_backup {
    uint64_t name_s;      /* the Unix time in its name; it decides nothing */
    uint64_t fingerprint; /* tells it from another file with this name */
    uint64_t min_age_ms;
    uint64_t max_age_ms;
    uint32_t interval_ms; /* that was set when it was made */
    enum dbr_backup_rank rank;
    bool is_unfinished; /* a copy of an unfinished restore */
    bool is_empty;      /* it has no tables and no keys */
    bool may_go;        /* see dbr_retention_mark() */
};

struct dbr_retention_time {
    uint64_t wall_ms;
    uint64_t monotonic_ms; /* since the machine has started */
};

/* At least one interval is not 0. */
struct dbr_retention_policy {
    uint32_t node_interval_ms;
    uint32_t own_interval_ms; /* of the namespace; a tenant can set it */
    uint32_t keep;
};

/* A zeroed one is empty. */
struct dbr_retention {
    struct dbr_retention_origin origin;
    struct dbr_retention_time at;  /* the ages are those of this moment */
    bool is_running;               /* this process has read the clocks of `at` */
    struct dbr_kept_backup *files; /* in the order in which they were made */
    size_t n_files;
};

void dbr_retention_finish(struct dbr_retention *r);
/* Lets the files get older. Call it before each decision. */
void dbr_retention_advance(struct dbr_retention *r, struct dbr_retention_time now);
/* With another origin it forgets all files, which then stay. Returns their number. */
size_t dbr_retention_set_origin(struct dbr_retention *r,
                                const struct dbr_retention_origin *origin);
/* The time until the next backup; 0: it is due. */
uint64_t dbr_retention_wait_ms(const struct dbr_retention *r,
                               const struct dbr_retention_policy *policy);
/* Adds a file, whose name and fingerprint the caller sets. NULL: out of memory. */
struct dbr_kept_backup *dbr_retention_add(struct dbr_retention *r,
                                          const struct dbr_retention_policy *policy,
                                          bool is_unfinished);
void dbr_retention_forget(struct dbr_retention *r, size_t i);
/* Sets `may_go` of each file, and returns how many may. That holds only if all files
 * exist: forget the others first. */
size_t dbr_retention_mark(struct dbr_retention *r, uint32_t keep);

/* docs/internals/disk-format.md has the layout. */
void dbr_retention_encode(struct dbr_buf *out, const struct dbr_retention *r);
/* EPROTO or ENOMEM: `out` is empty. */
int dbr_retention_decode(struct dbr_retention *out, debros_bytes bytes);

#endif

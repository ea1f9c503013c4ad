/* Reads the pages of a replica, so that damage is found while good copies exist.
 *
 * The slow *pass* has DBR_SCRUB_STRIPES steps. Step k reads the chunks k, k +
 * DBR_SCRUB_STRIPES, ... of each database. Only the first step after a start comes from
 * the wall clock: so a restart loses no position, and a wrong clock cannot hurry it.
 *
 * A *run* reads all chunks at full speed. It reads a damaged chunk again until that is
 * repaired, or no repair comes. Faults are seldom alone, so the replica begins its own
 * run for a database that has had one. One job is out at a time. */
#ifndef DBR_GROUP_SCRUB_H
#define DBR_GROUP_SCRUB_H

#include <stdbool.h>
#include <stdint.h>

#include "group/group.h"

#define DBR_SCRUB_CHUNK   256U /* pages */
#define DBR_SCRUB_STRIPES 64U
#define DBR_SCRUB_RUNS    8U     /* of callers, at a time */
#define DBR_SCRUB_KEEP_MS 15000U /* a run ends if nobody asks for it */
#define DBR_SCRUB_WAIT_MS 30000U /* for a repair that makes no progress */

struct dbr_scrub_cursor {
    char ns[DBR_SQL_MAX_NAME + 1];
    uint64_t page;
    dbr_time due_at;
    uint32_t n_failures; /* of jobs, in a row */
};

struct dbr_scrub_run {
    uint64_t id;
    dbr_time until; /* it is free from then on */
    char scope[DBR_SQL_MAX_NAME + 1];
    struct dbr_scrub_cursor at;
    bool is_held;             /* until the replay has ended */
    uint32_t n_open;          /* faults of the chunk at the cursor */
    uint32_t n_given_up;      /* chunks since the last repair */
    dbr_time moved_at;        /* when the repair last made progress */
    uint64_t fetched;         /* bytes of snapshots at that time */
    uint64_t n_healed;        /* faults that it has seen come and go */
    uint64_t repaired_before; /* by the replica, when it began */
    /* See debros_verify_replica. */
    enum debros_verify_state state;
    uint64_t pages;
    uint64_t total;
    uint64_t damaged;
    uint64_t repaired;
    char detail[DBR_DAMAGE_WHAT];
};

struct dbr_scrub {
    struct dbr_scrub_cursor pass;
    uint32_t stripe;
    dbr_time step_ends_at;                         /* 0: none has begun */
    struct dbr_scrub_run runs[DBR_SCRUB_RUNS + 1]; /* the last one is its own */
    bool has_suspect;                              /* its next own run is due, */
    char suspect[DBR_SQL_MAX_NAME + 1];            /* with this scope */
    dbr_time due_at;                               /* of the first cursor */
    struct dbr_scrub_run *owner;                   /* of that cursor; NULL: the pass */
    struct dbr_bulk_job *job;                      /* that waits for the next poll */
    bool is_busy;                                  /* the owner has a job */
};

void dbr_scrub_init(struct dbr_group *group, dbr_time now);
/* Returns the run `id`, and begins it if it is new. It checks the namespace `scope` with
 * its partitions; "": all. While the replica `replays` its log after a start, pages may
 * still be missing: the run waits, at most DBR_SCRUB_WAIT_MS. NULL: there are too
 * many runs. */
const struct dbr_scrub_run *dbr_scrub_ask(struct dbr_group *group, uint64_t id,
                                          const char *scope, bool replays, dbr_time now);
/* The database `ns` has had a damaged page. Unless scrubbing is off, the own run checks
 * the rest. That of a caller could end early. */
void dbr_scrub_suspect(struct dbr_group *group, const char *ns, dbr_time now);

/* False: there is none. */
bool dbr_scrub_take_job(struct dbr_group *group, struct dbr_group_event *event);
/* Takes the job. */
void dbr_scrub_job_done(struct dbr_group *group, struct dbr_bulk_job *job, dbr_time now);
dbr_time dbr_scrub_deadline(const struct dbr_group *group);
void dbr_scrub_expire(struct dbr_group *group, dbr_time now);

#endif

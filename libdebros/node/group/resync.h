/* Replication by pages needs equal databases.
 *
 * A replica that differs fetches a snapshot (consensus/refetch.h), of which only this
 * database comes as a whole. If it gets none, and before
 * DBR_FEATURE_STAGED, it asks for an image: a write that sends all pages of the database
 * to all members. That needs no room for a second file, and works although the leader
 * differs in another namespace. repair.h has the first try, and chooses the leader.
 *
 * A replica applies nothing while it waits for a snapshot. So it does not wait for a
 * leader that differs, and only once for one with a damaged page. Such a leader may
 * have no image either: the pauses between the questions double.
 *
 * The leader itself asks for an image where the replicas still hold what each has made of
 * older entries. */
#ifndef DBR_GROUP_RESYNC_H
#define DBR_GROUP_RESYNC_H

#include <stdbool.h>

#include "base/clock.h"
#include "command/job.h"

struct dbr_group;

struct dbr_resync {
    char ns[DBR_SQL_MAX_NAME + 1]; /* whose pages are needed; "": nobody's */
    char why[DBR_DIFFERS];         /* "", or how this replica differs */
    bool is_asking;                /* for an image */
    dbr_time ask_at;
    uint32_t waited_ms;   /* in vain for a snapshot */
    unsigned images_left; /* questions for an image that come before a snapshot */
    uint32_t tried_ms;    /* by repair.h */
    /* The databases that differ take turns. A job MEASURE names the one of `turn`. */
    unsigned turn;
    char next[DBR_SQL_MAX_NAME + 1];
    unsigned n_in_vain; /* questions for an image, since one of these has changed: */
    uint64_t term;
    uint32_t faults, leader_faults;
    dbr_time image_at;
    unsigned n_restores;  /* jobs RESTORE that are out */
};

/* A job of the databases is done. */
void dbr_resync_look(struct dbr_group *group, const struct dbr_apply_job *job,
                     dbr_time now);
/* The leader has answered. */
void dbr_resync_answered(struct dbr_group *group, dbr_time now);
dbr_time dbr_resync_deadline(const struct dbr_group *group);
void dbr_resync_expire(struct dbr_group *group, dbr_time now);

#endif

/* The files of namespaces that move, on their way out of this replica. The applier
 * freezes them, and the bulk thread copies them to tmp/. One export at a time. */
#ifndef DBR_GROUP_EXPORT_H
#define DBR_GROUP_EXPORT_H

#include "command/job.h"
#include "transfer/job.h"

struct dbr_group;
struct dbr_group_event;

enum dbr_export_state {
    DBR_EXPORT_NONE,
    DBR_EXPORT_RUNS,
    DBR_EXPORT_DONE, /* see `status` */
    DBR_EXPORT_ENDS  /* nobody wants it, and a job is still out */
};

struct dbr_export {
    enum dbr_export_state state;
    uint64_t number; /* of the view and the files; 0: it only measures */
    uint64_t bytes;
    uint64_t copied;
    uint64_t index;    /* the files hold all entries up to this one */
    uint64_t clock_ms; /* of the group; never ahead of the time that has passed */
    int status;        /* EAGAIN: the replica is not ready, so begin again */
    debros_detail detail;
    uint64_t gap_from; /* the indexes that the log has skipped */
    uint64_t gap_to;
    struct dbr_bulk_job *job; /* NULL: it needs none, or the bulk thread has it */
    bool is_due;              /* `job` is to be polled */
    uint64_t n_begun;
};

/* ---- For the node ---- */

const struct dbr_export *dbr_export_of(const struct dbr_group *group);
/* `names` has a space between two. To copy them, their writes must be held. The state is
 * NONE. False: out of memory. */
bool dbr_export_begin(struct dbr_group *group, const char *names, bool copies);
/* What the copies must hold, as a db/checkpoint. They are DONE, with the status 0. */
debros_bytes dbr_export_checkpoint(const struct dbr_export *export);
/* Deletes the copies that are still there. Then the state becomes NONE. */
void dbr_export_end(struct dbr_group *group);

/* ---- For the group ---- */

void dbr_export_frozen(struct dbr_group *group, struct dbr_apply_job *job);
bool dbr_export_owns(const struct dbr_bulk_job *job);
void dbr_export_bulk_done(struct dbr_group *group, struct dbr_bulk_job *job);
bool dbr_export_take_job(struct dbr_group *group, struct dbr_group_event *event);

#endif

/* The requests of an archiver. sql/ treats them as linearizable reads, but their jobs go
 * here, and to no reader. */
#ifndef DBR_GROUP_ARCHIVE_ARCHIVE_H
#define DBR_GROUP_ARCHIVE_ARCHIVE_H

#include "group/group.h"

void dbr_archive_destroy(struct dbr_group *group);

/* These three return true if the job is of an archiver. Then they take it. */
bool dbr_archive_take_query(struct dbr_group *group, struct dbr_query_job *job,
                            dbr_time now);
bool dbr_archive_bulk_done(struct dbr_group *group, struct dbr_bulk_job *job,
                           dbr_time now);
/* It only borrows `read`. */
bool dbr_archive_log_read(struct dbr_group *group, const struct dbr_log_read *read,
                          dbr_time now);
void dbr_archive_applied(struct dbr_group *group, const struct dbr_apply_job *job,
                         dbr_time now);

/* Tells the log whether there is an archive. */
void dbr_archive_tell_log(struct dbr_group *group, dbr_time now);
/* One step of dbr_group_poll(), after the first request. False: nothing is due. */
bool dbr_archive_step(struct dbr_group *group, struct dbr_group_event *out, dbr_time now);
dbr_time dbr_archive_deadline(const struct dbr_group *group);

#endif

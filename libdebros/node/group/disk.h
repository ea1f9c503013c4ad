/* The room on the disk of this member. Each job of the applier measures it, and a member
 * without work has it measured every second. The log reports it to the leader, and keeps
 * old entries only while there is room for them. A replica reports only its share.
 *
 * A leader whose disk something else has filled hands over, if writes go on then. It
 * first waits for new figures of the others, whose disks may be filling too. A
 * leader that cannot use its files for another reason hands over as well. */
#ifndef DBR_GROUP_DISK_H
#define DBR_GROUP_DISK_H

#include "base/clock.h"
#include "command/job.h"

#define DBR_DISK_MEASURE_MS   1000u
#define DBR_DISK_HAND_OVER_MS 3000u       /* before each try */
#define DBR_DISK_RETAINED_MIN (64u << 20) /* of log, unless the operator sets a limit */

struct dbr_group;

struct dbr_disk_part {
    struct dbr_disk measured;
    dbr_time measure_at;   /* NEVER: a job is on its way */
    dbr_time hand_over_at; /* 0: no other leader would help */
    size_t turn; /* the next try begins at this server: the last one may hand back */
    dbr_time give_way_at; /* the earliest next try */
    uint32_t give_way_ms; /* the last pause */
};

void dbr_disk_part_measured(struct dbr_group *group, const struct dbr_disk *disk,
                            dbr_time now);
/* A leader hands over, because a request has failed with DBR_EDENIED. */
void dbr_disk_part_give_way(struct dbr_group *group, dbr_time now);
/* Tells the log what has changed. */
void dbr_disk_part_tell(struct dbr_group *group);
dbr_time dbr_disk_part_deadline(const struct dbr_group *group);
void dbr_disk_part_expire(struct dbr_group *group, dbr_time now);

#endif

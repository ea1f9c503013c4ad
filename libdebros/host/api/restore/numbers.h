/* Whether versions and lock numbers go on rising after a restore. The namespace has given
 * out more of them after its backup, so a higher index alone proves nothing. The log must
 * also be the same one, or have leapt since (cluster/recovery/leap.h). */
#ifndef DBR_API_RESTORE_NUMBERS_H
#define DBR_API_RESTORE_NUMBERS_H

#include "api/talk.h"
#include "db/backup/origin.h"
#include "db/backup/unload.h"

/* The namespace that gets the keys, or one of its partitions. */
struct dbr_restore_place {
    const char *ns;
    const char *cluster_id;
    uint64_t system_index; /* of group 0; 0: unknown */
    uint32_t partitions;
    uint32_t number; /* of the partition */
    uint64_t group;
    uint64_t index;
};

bool dbr_restore_numbers_rise(const struct dbr_backup_origin *from,
                              const struct dbr_restore_place *to);
/* Call it when the namespace exists, and before it gets keys. It is false for a file that
 * is no backup, and true if the cluster does not answer or the label cannot be read. */
bool dbr_restore_numbers_may_fall(const struct dbr_talk *t,
                                  const struct dbr_unload *from);

#endif

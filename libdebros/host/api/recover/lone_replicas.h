/* A replica that is the only voter of its group has a majority, so the group gets no
 * successor. But the folder can be an old copy, so its log leaps where it is
 * (cluster/recovery/leap.h), and it gives up the other replicas. If the operator says
 * that it is an old copy, the replica stops instead, and the others report. */
#ifndef DBR_API_RECOVER_LONE_REPLICAS_H
#define DBR_API_RECOVER_LONE_REPLICAS_H

#include "api/recover/recover.h"

/* `home` is the leap of group 0, which has taken `wall_ms` for it. It may be repeated
 * after an error or a crash. After a success, `detail` also names the groups with a
 * damaged database. It counts `n_lone_groups`. */
int dbr_lone_replicas_leap(const struct dbr_recover_config *config, uint64_t home,
                           int64_t wall_ms, debros_recovery *recovery,
                           debros_detail *detail);

#endif

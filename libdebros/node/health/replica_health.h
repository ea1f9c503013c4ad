/* The health checks about the data of one replica: that of `group` in the list. */
#ifndef DBR_HEALTH_REPLICA_HEALTH_H
#define DBR_HEALTH_REPLICA_HEALTH_H

#include "health/checks.h"

void dbr_health_check_apply(struct dbr_checks *v);
void dbr_health_check_catch_up(struct dbr_checks *v);
void dbr_health_check_followers(struct dbr_checks *v);
void dbr_health_check_schema(struct dbr_checks *v);
void dbr_health_check_copies(struct dbr_checks *v);
void dbr_health_check_replica(struct dbr_checks *v);
/* The same check, if no replica has given it. */
void dbr_health_check_next_start(struct dbr_checks *v);
void dbr_health_check_repairs(struct dbr_checks *v);

#endif

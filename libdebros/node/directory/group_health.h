/* The health check `groups`, as far as the replicas of this member can tell. */
#ifndef DBR_DIRECTORY_GROUP_HEALTH_H
#define DBR_DIRECTORY_GROUP_HEALTH_H

#include "base/arena.h"
#include "base/clock.h"
#include "debros.h"

struct dbr_core;

/* False: out of memory. */
bool dbr_group_health(debros_check *out, struct dbr_arena *arena,
                      const struct dbr_core *core, dbr_time now);

#endif

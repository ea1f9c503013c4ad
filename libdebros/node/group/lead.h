/* The leader of a group hands over to the replica that should lead, when that one
 * has been current and healthy for some seconds. Other rules can take the leadership from
 * it again. So each further try waits four times as long, and there is no loop. */
#ifndef DBR_GROUP_LEAD_H
#define DBR_GROUP_LEAD_H

#include <stdint.h>

#include "base/clock.h"

#define DBR_LEAD_CALM_MS      5000U
#define DBR_LEAD_PAUSE_MS     30000U
#define DBR_LEAD_PAUSE_MAX_MS 3600000U

struct dbr_group;
struct dbr_group_assignment;

struct dbr_lead {
    uint64_t server; /* that the times are about */
    dbr_time fit_since;
    dbr_time fit_at;
    dbr_time again_at;
    uint64_t pause_ms; /* 0: there was no try */
};

/* With each look of a leader whose assignments all vote. In group 0, `assignment` is a
 * voter in the leaders' zone, with its server id. */
void dbr_lead_look(struct dbr_group *group, const struct dbr_group_assignment *assignment,
                   dbr_time now);

#endif

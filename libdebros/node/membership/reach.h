/* Whether this member needs a relay (enum dbr_reach). It looks at its connections with
 * other members, and advertised.c writes the result to the table of members. */
#ifndef DBR_MEMBERSHIP_REACH_H
#define DBR_MEMBERSHIP_REACH_H

#include "base/clock.h"
#include "cluster/members/members.h"

/* A worse state counts when it has lasted so long, and a better one. */
#define DBR_REACH_WORSE_MS  10000U
#define DBR_REACH_BETTER_MS 30000U

struct dbr_core;

/* Zeroed: it has not looked yet. */
struct dbr_own_reach {
    bool is_known;
    enum dbr_reach told; /* what the table is to say */
    enum dbr_reach seen; /* at the last look, */
    dbr_time since;      /* and at each look from this time on */
    dbr_time look_at;
};

dbr_time dbr_reach_deadline(const struct dbr_own_reach *own, const struct dbr_core *core);
/* The table of members must be known. True: `told` has changed. */
bool dbr_reach_look(struct dbr_own_reach *own, const struct dbr_core *core, dbr_time now);

#endif

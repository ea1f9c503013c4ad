/* The leader of group 0 shows the members to cluster/placement/placement.h, and commits
 * its steps. */
#ifndef DBR_DIRECTORY_PLACER_H
#define DBR_DIRECTORY_PLACER_H

#include "cluster/placement/placement.h"

struct dbr_core;

struct dbr_placer {
    struct dbr_placement placement;
    dbr_time looked_at;
    uint64_t ready_term;  /* in which this node leads group 0, */
    uint64_t ready_index; /* and the last command of the leaders before it */
    bool is_placing;
};

/* Returns their number. `out` has room for the table of members. */
size_t dbr_placer_list(struct dbr_place *out, const struct dbr_core *core);
/* Any machine looks at the members, but for `without`, which can be NULL. 0 or ENOMEM. */
int dbr_placer_show(struct dbr_placement *placement, const struct dbr_core *core,
                    const struct dbr_directory *table, const struct dbr_peer_id *without,
                    dbr_time now);
/* Returns the machine after its look at `table`. NULL: this node does not lead group 0,
 * or is out of memory. */
struct dbr_placement *dbr_placer_look(struct dbr_core *core,
                                      const struct dbr_directory *table, dbr_time now);
/* Whether this node leads, and may decide with the tables that it has read. */
bool dbr_placer_may_decide(struct dbr_core *core);
/* Proposes the next step, if there is one. */
void dbr_placer_place(struct dbr_core *core, dbr_time now);

#endif

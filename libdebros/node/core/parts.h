/* The parts of a node, with their functions for time and for the start and end of the
 * node; and its protocols. A part consists of its own file, its name in wake.h and its
 * row in parts.c. */
#ifndef DBR_CORE_PARTS_H
#define DBR_CORE_PARTS_H

#include <stdbool.h>

#include "base/clock.h"
#include "frame/protocols.h"
#include "frame/wake.h"
#include "swarm/swarm.h"

struct dbr_core;

/* Functions may be NULL. They are called only on nodes that have the part. */
struct dbr_part {
    const char *name;
    unsigned nodes; /* that have it: a bit for each of enum dbr_core_mode */
    int (*create)(struct dbr_core *core, dbr_time now);
    /* Also called after a start that failed before this part. */
    void (*destroy)(struct dbr_core *core);
    dbr_time (*deadline)(const struct dbr_core *core);
    /* Its deadline had come, but an earlier part may have changed that. */
    void (*expire)(struct dbr_core *core, dbr_time now);
    /* Carries out what its machine wants. True: there was something to do. */
    bool (*pump)(struct dbr_core *core, dbr_time now);
    /* False: the node wakes all parts after `expire`, and after a `pump` with work. */
    bool wakes_exactly;
};

const struct dbr_part *dbr_part(enum dbr_part_id id);
int dbr_parts_create(struct dbr_core *core, dbr_time now);
void dbr_parts_destroy(struct dbr_core *core);
dbr_time dbr_parts_deadline(struct dbr_core *core);
void dbr_parts_expire(struct dbr_core *core, dbr_time now);
/* Visits each part that is ready now, once. */
void dbr_parts_pump(struct dbr_core *core, dbr_time now);
/* Resets a stream if this node does not speak its protocol. */
void dbr_parts_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                      dbr_time now);
/* `index`: below DBR_PROTOCOLS. */
const struct dbr_swarm_protocol *dbr_parts_protocol(uint32_t index);

#endif

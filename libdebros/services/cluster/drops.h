/* The proven age (clocks.h) of each dropped namespace:
 *
 *   drops(name, stamp, agreed, counted, run, seen)
 *
 * `stamp` is its setting `dropped`. Older versions drop and undrop without this table, so
 * a row with another stamp means nothing. `agreed` is the first agreed time since the
 * drop, or NULL. `counted` are the seconds that leaders have measured since. The process
 * `run` has counted last, at its monotonic second `seen`. */
#ifndef DBR_CLUSTER_DROPS_H
#define DBR_CLUSTER_DROPS_H

#include "cluster/commands.h"

#define DBR_UNDROP_S 604800 /* so long a dropped namespace can come back */

/* Here and below, an `agreed_s` of 0 means that the clocks do not agree. */

/* Follows dbr_tenancy_drop(). It corrects the stamp of a leader with a wrong clock. */
void dbr_drops_begin(struct dbr_commands *c, const char *ns, uint64_t agreed_s);
void dbr_drops_end(struct dbr_commands *c, const char *ns);
/* Lets all of them get older. A late or repeated count adds nothing twice. */
void dbr_drops_count(struct dbr_commands *c, uint64_t agreed_s, uint64_t run,
                     uint64_t monotonic_s);
/* Fails unless its time is over, or its erasure has begun. */
void dbr_drops_need_due(struct dbr_commands *c, const char *ns, uint64_t agreed_s);
/* The names whose time is over. ?1: `agreed_s`. ?2: DBR_UNDROP_S. */
extern const char dbr_drops_due_query[];

#endif

/* What holds between the rows of _system (schema.h) after each transaction. Simulations
 * check it after each commit. A node does not: the cost grows with the rows. */
#ifndef DBR_CLUSTER_INVARIANTS_H
#define DBR_CLUSTER_INVARIANTS_H

#include <stddef.h>

/* Which tables a _system has. */
enum dbr_invariant_scope {
    DBR_SCOPE_MEMBERS = 1, /* group 0 */
    DBR_SCOPE_GROUPS = 2,
    DBR_SCOPE_MOVES = 4,
    DBR_SCOPE_COPY = 8, /* another group */
    DBR_SCOPE_REMOVALS = 16
};

struct dbr_invariant {
    enum dbr_invariant_scope scope;
    const char *fault; /* what a row of the query means */
    const char *query; /* it must return no row; its one column is a name or a number */
};

/* Its one value is the sum of the scopes. */
extern const char dbr_invariant_scopes_query[];
/* NULL: there are no more. */
const struct dbr_invariant *dbr_invariant_at(size_t i);

#endif

/* How far a transaction may make a namespace grow.
 *
 * Statements stop a little above the limit, while they run (db/usage.h). So small writes
 * do reach the limit, and the namespace becomes full.
 *
 * A namespace that has reached its own limit still takes some writes: short-lived keys,
 * locks, and statements that mostly need no room (command/full.h). The reserve bounds
 * what they add. It is counted in pages, so it also holds for triggers and for whatever
 * the text of a statement does not show. */
#ifndef DBR_STORE_WRITE_RESERVE_H
#define DBR_STORE_WRITE_RESERVE_H

#include <stdint.h>

struct dbr_apply;
struct dbr_namespace;
struct dbr_sql_transaction;

/* The size of one share of the reserve: a tenth of the limit, or at least this. */
#define DBR_RESERVE_MIN (4u << 20)
/* The same for what statements may add above the limit before the namespace is full. */
#define DBR_RESERVE_MARGIN_MIN (1u << 20)
/* The least that a partition gets of the limit of its parent, and of a share. */
#define DBR_RESERVE_PART_MIN (128u << 10)

/* Gives `ns` its own limit. If it is one of `partitions`, that is an equal part of
 * `max_size`. */
void dbr_reserve_set(struct dbr_namespace *ns, uint64_t max_size, uint64_t partitions);
/* Follows the size and the limit of `ns`. */
void dbr_reserve_update(struct dbr_namespace *ns);
/* Returns the size beyond which the transaction may not make `ns` grow; 0: there is none.
 * The connection of `ns` gets it too. */
uint64_t dbr_reserve_limit(const struct dbr_apply *a, struct dbr_namespace *ns,
                           const struct dbr_sql_transaction *transaction);
/* Like dbr_db_size(), but it can tell too much if that is not above this size. */
int dbr_reserve_size(uint64_t *out, struct dbr_namespace *ns);

#endif

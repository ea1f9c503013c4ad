/* A move or an erasure leaves a blank database. Snapshots leave it out, so no replica may
 * be able to repair it. But each blank database can take its place, because the next
 * namespace with this name begins with an image. */
#ifndef DBR_STORE_REPAIR_ERASED_H
#define DBR_STORE_REPAIR_ERASED_H

#include <stdbool.h>

struct dbr_apply;
struct dbr_namespace;
struct dbr_store;

/* Whether _system has no row that can bring this database back to the group. */
bool dbr_erased_is_unused(struct dbr_store *store, const char *name);
/* Whether `ns` has a fault, files without room for a table, and no row in a current
 * _system that can bring it back to this group. It is not held, and has no proposals. */
bool dbr_erased_is_due(struct dbr_store *store, const struct dbr_namespace *ns);
/* Ends its fault. Damaged files cannot prove that they are blank, so they are kept. */
int dbr_erased_replace(struct dbr_apply *a, struct dbr_namespace *ns);

#endif

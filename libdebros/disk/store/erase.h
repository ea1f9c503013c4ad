/* The end of a dropped namespace. The leader empties its database, and the log carries
 * the few pages that are left, like any other change. So a member that is behind, or that
 * restarts meanwhile, cannot keep old rows. A new namespace with the name uses the file.
 */
#ifndef DBR_STORE_ERASE_H
#define DBR_STORE_ERASE_H

#include "store/write/batch.h"

/* Finds or opens the database for DBR_CMD_ERASE. *out is NULL if it must not be
 * erased. */
int dbr_erase_find(struct dbr_apply *a, const char *name, struct dbr_namespace **out);
/* Commits what came before and empties the database; then it has a transaction again. */
int dbr_erase_run(struct dbr_apply *a, struct dbr_namespace *ns);

#endif

/* VACUUM: SQLite writes the file anew without the room that deleted rows have left. It
 * cannot stand in a transaction, so what came before in the batch commits first. */
#ifndef DBR_STORE_WRITE_VACUUM_H
#define DBR_STORE_WRITE_VACUUM_H

#include "store/write/batch.h"

/* The transaction is VACUUM and nothing else, at a level that has it. */
bool dbr_vacuum_is(const struct dbr_apply_item *item, const struct dbr_namespace *ns);
/* Afterwards `ns` has no transaction of SQLite. */
int dbr_vacuum_run(struct dbr_apply *a, const struct dbr_apply_item *item,
                   struct dbr_namespace *ns);
/* The same, where no transaction is open. */
int dbr_vacuum_rewrite(struct dbr_apply *a, const struct dbr_apply_item *item,
                       struct dbr_namespace *ns);
/* In the transaction that follows it: see dbr_capture_after_vacuum(). */
int dbr_vacuum_tell_streams(struct dbr_apply *a, const struct dbr_apply_item *item,
                            struct dbr_namespace *ns);

#endif

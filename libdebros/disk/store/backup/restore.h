/* DBR_CMD_RESTORE: a long write that makes an upload (upload.h) the pages of its
 * namespace. Like VACUUM, it cannot stand in a transaction. If it cannot be done, the
 * command runs as a statement, which fails. */
#ifndef DBR_STORE_BACKUP_RESTORE_H
#define DBR_STORE_BACKUP_RESTORE_H

#include "store/write/batch.h"

/* The transaction is this command and nothing else. */
bool dbr_store_restore_is(const struct dbr_apply_item *item);
/* On a writer thread, where no transaction is open. It uses the upload up. */
int dbr_store_restore(struct dbr_apply *a, const struct dbr_apply_item *item,
                      struct dbr_namespace *ns, bool *is_done);

#endif

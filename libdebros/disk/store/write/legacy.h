/* Entries with statements, which every member runs. Versions before 0.6 wrote them, and
 * `init` and `recover` still do. So this stays for ever, and its effect never changes.
 * That is why the entries of those versions run in their SQLite: vfs/old_sqlite.h. */
#ifndef DBR_STORE_WRITE_LEGACY_H
#define DBR_STORE_WRITE_LEGACY_H

#include "store/write/batch.h"

/* Runs the transactions of a committed entry. The caller commits the batch. */
int dbr_legacy_replay(struct dbr_apply *a, const struct dbr_apply_entry *entry,
                      const struct dbr_sql_entry *decoded);

#endif

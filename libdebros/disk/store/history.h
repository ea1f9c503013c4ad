/* Reads committed entries again: from the log, and from db/NAME.missed.
 *
 * A database that differs needs the entries that it has left out. If no repair is in
 * sight, a checkpoint moves them to that file, so that the log can be cut. The file does
 * not grow then, because the namespace takes no writes. It has records (log/record.h)
 * without a mask: le64 index, and an entry with the pages of this database only. */
#ifndef DBR_STORE_HISTORY_H
#define DBR_STORE_HISTORY_H

#include "command/types.h"

struct dbr_namespace;
struct dbr_store;

/* Any result but 0 ends the walk, which returns it. */
typedef int dbr_history_visit(void *data, uint64_t index,
                              const struct dbr_sql_entry *entry);

/* Applier thread. */

/* The commands from `first` to `last`. ENOTFOUND: the log lacks one. Or a shortage. */
int dbr_history_walk(struct dbr_store *store, uint64_t first, uint64_t last,
                     dbr_history_visit *visit, void *data);
/* The same for all applied entries that `ns` may have left out. */
int dbr_history_walk_missed(struct dbr_store *store, const struct dbr_namespace *ns,
                            dbr_history_visit *visit, void *data);
/* Before a checkpoint, for all databases that differ. EBUSY: one still needs the log. */
int dbr_history_save(struct dbr_store *store, debros_detail *detail);
/* Removes the files of the databases that are repaired. */
int dbr_history_tidy(struct dbr_store *store, debros_detail *detail);

#endif

/* A database that differs needs the entries that it has left out. If no repair is in
 * sight, a checkpoint moves them to db/NAME.missed, so that the log can be cut. The file
 * does not grow then, because the namespace takes no writes. It has records
 * (log/record.h) without a mask: le64 index, and an entry with the pages of this database
 * only. Applier thread. */
#ifndef DBR_STORE_REPAIR_MISSED_H
#define DBR_STORE_REPAIR_MISSED_H

#include "store/history.h"

struct dbr_namespace;

/* Visits all applied entries that `ns` may have left out. */
int dbr_missed_walk(struct dbr_store *store, const struct dbr_namespace *ns,
                    dbr_history_visit *visit, void *data);
/* Before a checkpoint, for all databases that differ. EBUSY: one still needs the log. */
int dbr_missed_save(struct dbr_store *store, debros_detail *detail);
/* Removes the files of the databases that are repaired. */
int dbr_missed_tidy(struct dbr_store *store, debros_detail *detail);

#endif

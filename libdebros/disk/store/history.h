/* Reads entries of the log again, and decodes them. */
#ifndef DBR_STORE_HISTORY_H
#define DBR_STORE_HISTORY_H

#include "command/types.h"

struct dbr_store;

/* Any result but 0 ends the walk, which returns it. */
typedef int dbr_history_visit(void *data, uint64_t index,
                              const struct dbr_sql_entry *entry);

/* Applier thread. */

/* The commands from `first` to `last`. ENOTFOUND: the log lacks one. Or a shortage. */
int dbr_history_walk(struct dbr_store *store, uint64_t first, uint64_t last,
                     dbr_history_visit *visit, void *data);
/* One command. If it cannot be decoded, it has changed nothing, and is left out. */
int dbr_history_visit_one(uint64_t index, debros_bytes bytes, dbr_history_visit *visit,
                          void *data);

#endif

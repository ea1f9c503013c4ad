/* Compares the databases with what they must hold: with the last checkpoint, the log, and
 * the snapshot that is being installed. One that is missing, old or wrong differs
 * (fault.h), and the others go on. */
#ifndef DBR_STORE_REPAIR_INVENTORY_H
#define DBR_STORE_REPAIR_INVENTORY_H

#include "debros.h"

struct dbr_namespace;
struct dbr_store;

/* Checks all that the store does not have yet: at a start, and after a swap. Beyond a
 * bound they are idle afterwards. */
int dbr_inventory_open(struct dbr_store *store, bool is_start, debros_detail *detail);
/* The same for one that is closed. If it is still wrong, it stays closed. */
int dbr_inventory_open_again(struct dbr_store *store, struct dbr_namespace *ns,
                             debros_detail *detail);
/* Before a swap: moves away the foreign files and the copies that it would delete. */
int dbr_inventory_keep_foreign(struct dbr_store *store, debros_detail *detail);

#endif

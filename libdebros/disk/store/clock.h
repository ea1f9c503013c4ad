/* The clock by which keys expire, as the entries of the log name it. The leader counts
 * it: sql/write/expiry.c. */
#ifndef DBR_STORE_CLOCK_H
#define DBR_STORE_CLOCK_H

#include <stdint.h>

struct dbr_store;

/* For readers, on any thread: as an entry says, and counted on from there. */
void dbr_store_set_clock(struct dbr_store *store, uint64_t clock_ms); /* 0: unknown */
uint64_t dbr_store_clock(const struct dbr_store *store);

/* Applier thread: `logged_ms` of struct dbr_expiry. */

/* The committed entry `index` has this clock; 0: it has none. */
void dbr_store_note_clock(struct dbr_store *store, uint64_t index, uint64_t clock_ms);
/* At a start, while the log has its state: that of the entries which are applied. */
void dbr_store_find_clock(struct dbr_store *store);

#endif

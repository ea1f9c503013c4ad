/* The right to work as the applier. The apply thread and the node thread never want it at
 * the same time, but a reader needs it to open an idle database. Threads get it in the
 * order in which they ask, so that a busy applier cannot keep a reader out. */
#ifndef DBR_STORE_TURN_H
#define DBR_STORE_TURN_H

#include <stdbool.h>
#include <stdint.h>

struct dbr_store;

/* Tickets; guarded by the store's lock. */
struct dbr_turn {
    uint64_t next;
    uint64_t served;
};

void dbr_turn_take(struct dbr_store *store);
/* False: it would have to wait. */
bool dbr_turn_try(struct dbr_store *store);
void dbr_turn_end(struct dbr_store *store);

#endif

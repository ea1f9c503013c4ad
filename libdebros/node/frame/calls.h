/* The share of a namespace in the calls that tenants send to this member: all requests
 * that are not SQL, keys or pub/sub. Most of them read or change _system.
 *
 * A change of _system takes far longer than an ordinary write, on the same thread. So
 * only some of one namespace run at a time. The others wait for their turn. */
#ifndef DBR_FRAME_CALLS_H
#define DBR_FRAME_CALLS_H

#include "access/pools.h"

#define DBR_CALLS_MAX   16384u
#define DBR_CHANGES_MAX 32u /* of one namespace at a time */

/* A part of an operation. A zeroed one holds nothing. */
struct dbr_call_share {
    struct dbr_pool_holder *slot;
    struct dbr_pool_holder *turn; /* it may change _system */
    struct dbr_list link;         /* in the queue of a namespace, or in `ready` */
    bool is_linked;
};

struct dbr_calls {
    struct dbr_pool pool;
    struct dbr_pool turns; /* only counts; the `items` of a holder are its queue */
    struct dbr_list ready; /* have their turn, and have not begun */
};

void dbr_calls_init(struct dbr_calls *calls);
void dbr_calls_finish(struct dbr_calls *calls);

/* For a call with a slot. False: it waits until dbr_calls_next() returns it. */
bool dbr_calls_take_turn(struct dbr_calls *calls, struct dbr_call_share *share);
/* The call has ended. True: another one has its turn now. */
bool dbr_calls_end(struct dbr_calls *calls, struct dbr_call_share *share);
/* A call that has waited, and may begin now; NULL: there is none. */
struct dbr_call_share *dbr_calls_next(struct dbr_calls *calls);

#endif

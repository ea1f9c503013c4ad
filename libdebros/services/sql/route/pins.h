/* Streamed results that a member without a replica passes on. Only the peer that has
 * answered the first part has the others, so they go there also if the route changes. */
#ifndef DBR_SQL_ROUTE_PINS_H
#define DBR_SQL_ROUTE_PINS_H

#include "base/clock.h"
#include "sql/pending.h"

/* Above it, the result that was asked least recently follows the route. */
#define DBR_PINS_MAX 4096U

struct dbr_pin;

struct dbr_pin_request {
    uint64_t stream;
    uint64_t id;
};

/* Zeroed: none. */
struct dbr_pins {
    struct dbr_pin *table; /* by the number of the cursor, the longest unused first */
};

void dbr_pins_finish(struct dbr_pins *pins);
/* `p` has come from a peer and was passed on. `reply->by` has answered it. */
void dbr_pins_note(struct dbr_pins *pins, const struct dbr_pending *p,
                   const struct dbr_sql_reply *reply, dbr_time now);
/* The cancel of `request` has crossed its answer. True: that has opened a result, and
 * `request` is now the one to cancel at the peer that has it. */
bool dbr_pins_call_off(struct dbr_pins *pins, struct dbr_pin_request *request);
/* The peer that has the result which `p` asks for. NULL: any peer may get `p`. */
const struct dbr_peer_id *dbr_pins_find(const struct dbr_pins *pins,
                                        const struct dbr_pending *p);

#endif

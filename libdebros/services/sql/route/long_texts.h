/* A member before 0.9.5 takes a statement above DBR_SQL_OLD_TEXT for a malformed frame,
 * and resets the stream with all its requests. It also skips such an entry. */
#ifndef DBR_SQL_ROUTE_LONG_TEXTS_H
#define DBR_SQL_ROUTE_LONG_TEXTS_H

#include <stdbool.h>

#include "base/clock.h"
#include "multi/peer_id.h"

struct dbr_pending;
struct dbr_sql;

/* True: `peer` could not read `p`, which has ended. NULL: any old member. */
bool dbr_long_texts_refuse(struct dbr_sql *sql, struct dbr_pending *p,
                           const struct dbr_peer_id *peer, dbr_time now);

#endif

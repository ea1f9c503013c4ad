/* A client writes at the leader, and may read at another member (near.h). So that such a
 * read sees the client's last write, it names the entry of that write. A member that
 * lacks the entry waits a moment, and then answers with what it has (reads.c).
 *
 * One answer is enough: the member has the entry from then on, or it is far behind, and
 * must not delay each read. */
#ifndef DBR_SQL_ROUTE_OWN_WRITES_H
#define DBR_SQL_ROUTE_OWN_WRITES_H

#include "sql/pending.h"

#define DBR_OWN_WRITE_WAIT_MS 500U
#define DBR_OWN_WRITES_MAX    1024U /* namespaces; above it, the oldest is forgotten */

/* Zeroed: there are none. */
struct dbr_own_writes {
    struct dbr_own_write *table; /* by namespace */
};

void dbr_own_writes_finish(struct dbr_own_writes *writes);
/* `p`, a request of this client, has succeeded with this index. */
void dbr_own_writes_note(struct dbr_own_writes *writes, const struct dbr_pending *p,
                         uint64_t index);
/* The entry for the next read of `ns`; 0: none. */
uint64_t dbr_own_writes_index(const struct dbr_own_writes *writes, const char *ns);

#endif

/* The head of a stamp: of a command whose pages have bypassed the log. A follower accepts
 * such a command only if it has the pages (stop.h). The head is also a field of the
 * message Entry in command/sql.proto, so the databases can read the whole command. */
#ifndef DBR_CONSENSUS_STAMP_H
#define DBR_CONSENSUS_STAMP_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"

struct dbr_stamp {
    uint64_t number;    /* with the term of the entry, it names the pages; never 0 */
    uint64_t committed; /* the leader's commit index. The pages need no later entry */
};

/* Appends the head. The rest of the command follows it. */
void dbr_stamp_encode(struct dbr_buf *out, const struct dbr_stamp *stamp);
/* False: the command is not a stamp. */
bool dbr_stamp_decode(struct dbr_stamp *out, debros_bytes command);

#endif

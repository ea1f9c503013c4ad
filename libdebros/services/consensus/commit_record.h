/* The head of a commit record: of a command whose pages have bypassed the log. A follower
 * accepts such a command only if it has the pages (stop.h). The head is also a field of
 * the message Entry in command/sql.proto, so the databases can read the whole command. */
#ifndef DBR_CONSENSUS_COMMIT_RECORD_H
#define DBR_CONSENSUS_COMMIT_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"

struct dbr_commit_record {
    uint64_t number;    /* with the term of the entry, it names the pages; never 0 */
    uint64_t committed; /* the leader's commit index. The pages need no later entry */
};

/* Appends the head. The rest of the command follows it. */
void dbr_commit_record_encode(struct dbr_buf *out,
                              const struct dbr_commit_record *commit_record);
/* False: the command is not a commit record. */
bool dbr_commit_record_decode(struct dbr_commit_record *out, debros_bytes command);

#endif

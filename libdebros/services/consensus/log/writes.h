/* What libraft wants stored, as operations of the disk: its promises, entries, a leader's
 * snapshot. The log in memory is ahead of the disk by those that wait. Where memory is
 * short the machine fails, and the disk sees no operation behind the missing one. */
#ifndef DBR_CONSENSUS_LOG_WRITES_H
#define DBR_CONSENSUS_LOG_WRITES_H

#include <stddef.h>
#include <stdint.h>

#include "consensus/log_op.h"

struct dbr_consensus;
struct dbr_log_item;

/* An op that has only a value. */
void dbr_writes_number(struct dbr_consensus *c, enum dbr_log_op_type type,
                       uint64_t value);
/* The term and the vote in it, of which one at least is new. */
void dbr_writes_promise(struct dbr_consensus *c, uint64_t term, uint64_t vote);
/* The disk leaves a lost segment only with a write. So an idle log repeats its vote. */
void dbr_writes_leave_loss(struct dbr_consensus *c);
/* The log has these entries from `index` on, and no others. */
void dbr_writes_append(struct dbr_consensus *c, uint64_t index,
                       const struct dbr_log_entry *entries, size_t n);
/* The snapshot that messages/inbox.h has delivered takes the place of the log. */
void dbr_writes_install(struct dbr_consensus *c);
/* Gives an op that is complete to the disk; NULL: memory was short. */
void dbr_writes_tell(struct dbr_consensus *c, struct dbr_log_item *item);
/* The same for a SNAPSHOT or INSTALL that has its numbers and its configuration. */
void dbr_writes_snapshot(struct dbr_consensus *c, struct dbr_log_item *item,
                         debros_bytes descriptor);
/* Every op up to `seq` is durable. */
void dbr_writes_done(struct dbr_consensus *c, uint64_t seq);

#endif

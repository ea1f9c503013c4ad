/* A follower whose databases are wrong fetches a snapshot, although its log is right. It
 * goes on storing entries, so it still counts for the majority. But it applies none, and
 * asks the leader for a snapshot of the last applied entry, or of a later one.
 *
 * An INSTALL would delete entries that this server has acknowledged. So the snapshot
 * becomes an own one: its SNAPSHOT op has the descriptor, and the entries behind it stay.
 * If the log does not have the entry of the snapshot, an ordinary INSTALL is right. */
#ifndef DBR_CONSENSUS_REFETCH_H
#define DBR_CONSENSUS_REFETCH_H

#include <stdbool.h>
#include <stdint.h>

#include "consensus/messages/message.h"

struct dbr_consensus;

enum dbr_refetch {
    DBR_REFETCH_OFF,
    DBR_REFETCH_ASKING, /* or it fetches */
    DBR_REFETCH_WRITING /* the op is out, and RESTORE follows */
};

/* The oldest snapshot that helps; 0: this server asks for none. */
uint64_t dbr_refetch_index(const struct dbr_consensus *c);
/* Whether this snapshot helps, and the log has its entry. */
bool dbr_refetch_takes(const struct dbr_consensus *c,
                       const struct dbr_message_install *install);
/* Its pages are here. False: it has to wait. */
bool dbr_refetch_write(struct dbr_consensus *c,
                       const struct dbr_message_install *install);
/* The op of this snapshot, or an INSTALL, is durable. */
void dbr_refetch_restore(struct dbr_consensus *c, uint64_t index);
/* A leader has to apply its entries. */
void dbr_refetch_settle(struct dbr_consensus *c);

#endif

/* Whoever has a commit record (commit_record.h) in its log has the pages on its disk. So
 * a committed commit record is as safe as any other entry. A follower without the pages
 * stops before the commit record, and asks its leader for a pause. The node then fetches
 * them, or it needs a snapshot.
 *
 * A new leader may need this follower for its first commit. So both ways must work before
 * that commit, when a restart has made everybody forget the commit index:
 *
 * - The pages need their base in the databases. The commit record proves that it is
 *   committed.
 * - A snapshot needs the commit record applied. The leader has applied it if its pages
 *   are gone, and its databases prove that it is committed. */
#ifndef DBR_CONSENSUS_STOP_H
#define DBR_CONSENSUS_STOP_H

#include <stdbool.h>
#include <stdint.h>

#include "consensus/consensus.h"
#include "consensus/messages/message.h"

struct dbr_stop {
    struct dbr_consensus_stop at;
    uint64_t leader_term;
    uint64_t prev_term; /* of the entry before the commit record */
    bool needs_snapshot;
};

/* Before libraft sees an append: it loses the entries from the first commit record
 * without pages on. True: this server stops there, and dbr_stop_appended() must
 * follow. */
bool dbr_stop_cut(struct dbr_consensus *c, struct dbr_message *append);
void dbr_stop_appended(struct dbr_consensus *c);
/* Ends a stop that has lost its reason. */
void dbr_stop_settle(struct dbr_consensus *c);
/* Adds what the leader must know of it. */
void dbr_stop_tell(const struct dbr_consensus *c, struct dbr_message_result *result);
/* As the leader: server `id` cannot get the pages of the commit record at `index`. */
void dbr_stop_heard(struct dbr_consensus *c, uint64_t id, uint64_t index);

#endif

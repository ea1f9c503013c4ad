/* Which servers are far behind. Entries differ in size, so the measure is time: a server
 * lags if it lacks an entry that was committed one to two election timeouts ago. The
 * leader knows who they are, and its heartbeats tell the others how many of them vote.
 * That number also has the voters that are silent, have no room or have lost their log.
 * A follower hears only the leader, and would not know of them. */
#ifndef DBR_CONSENSUS_LAG_H
#define DBR_CONSENSUS_LAG_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"

struct dbr_consensus;
struct dbr_message_append;

struct dbr_lag {
    uint64_t due;      /* the commit index at the mark before the last one */
    uint64_t next_due; /* at the last mark */
    dbr_time marked_at;
    /* From the last AppendEntries: */
    uint64_t leader_commit; /* 0: none has come since the start */
    uint32_t voters;
    bool lacks_logs;
};

void dbr_lag_tick(struct dbr_consensus *c);
void dbr_lag_heard(struct dbr_consensus *c, const struct dbr_message_append *append);
/* When this server leads: the disk of `id` is full. It counts as one that lags, although
 * its log takes entries until the room in its open file ends. */
bool dbr_lag_lacks_room(const struct dbr_consensus *c, uint64_t id);
/* When this server leads: the log of `id` cannot go on before a snapshot has arrived. */
bool dbr_lag_needs_snapshot(struct dbr_consensus *c, uint64_t id);

#endif

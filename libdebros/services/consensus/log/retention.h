/* How much of the log stays behind a snapshot. A server that has missed entries gets them
 * from the log if it still has them, which costs far less than all databases. So the
 * leader tells the lowest index that any server needs, and all keep the log from there:
 * each of them may be the next leader.
 *
 * The log is kept for a server either whole or not at all. It is not kept for one that
 * has been silent for a day, or if it is larger than the limit. While a server makes
 * progress from a snapshot, only the disk is a limit: otherwise it might never arrive.
 *
 * Nor is it kept for a server that has missed a commit record (stop.h): it needs a
 * snapshot in any case. But one that is fetching an older snapshot must be able to finish
 * it.
 *
 * An archive counts as one more server. A commit record does not end its need: it costs
 * only one database a copy. */
#ifndef DBR_CONSENSUS_LOG_RETENTION_H
#define DBR_CONSENSUS_LOG_RETENTION_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "consensus/consensus.h"

#define DBR_RETENTION_SILENCE_MS  (24u * 3600 * 1000)
#define DBR_RETENTION_PROGRESS_MS 30000u
/* for a server that has only the pages yet */
#define DBR_RETENTION_COMMIT_RECORD_MS 10000u
/* Writes wait while segments are removed. So at most this many times snapshot_bytes go
 * at once, and the rest with the next heartbeats. */
#define DBR_RETENTION_STEP 6u

/* Of one follower. */
struct dbr_retention_need {
    uint64_t index; /* it needs the term of this entry, and the entries behind it */
    dbr_time heard_at;
    bool is_restoring; /* from a snapshot, and from the log behind it */
    dbr_time progress_at;
};

struct dbr_retention {
    struct dbr_retention_limits limits;
    uint64_t keep_from;  /* as the leader says; 0: nobody needs old entries */
    uint64_t lost_below; /* the entries below it go as soon as a snapshot has them */
    bool has_archive;
    uint64_t archive_term; /* in which this leader has set `archive` */
    struct dbr_retention_need archive;
    /* Indexes of applied commit records. */
    uint64_t newest_commit_record;
    uint64_t next_commit_record; /* at `next_commit_record_at` it becomes */
    uint64_t old_commit_record;
    dbr_time next_commit_record_at;
};

/* Of a follower that has not answered yet. */
struct dbr_retention_need dbr_retention_first_need(const struct dbr_consensus *c);
/* Server `id` has answered an append. */
void dbr_retention_heard(struct dbr_consensus *c, uint64_t id);
/* Server `id` waits for the snapshot of `index` or a later one, or fetches it. The same
 * index again is progress only if the caller says so. */
void dbr_retention_hold(struct dbr_consensus *c, uint64_t id, uint64_t index,
                        bool is_progress);
/* The oldest entry that the log keeps from now on. Only old entries are below it. */
uint64_t dbr_retention_keep_from(struct dbr_consensus *c);
/* The present old entries go, whoever needs them. */
void dbr_retention_give_up(struct dbr_consensus *c);
/* So do the applied ones below `index`. If the snapshot lacks one, a new one is due. */
void dbr_retention_lose(struct dbr_consensus *c, uint64_t index);

#endif

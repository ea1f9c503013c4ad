/* A leader whose disk hangs or is slow hands over. It applies nothing that its own log
 * lacks, so all writes wait for this one disk, although the others have committed them.
 *
 * The measure is that wait: entries that are committed, and not durable here. If all
 * disks are slow, or the others are no majority, there is none, and the leader stays. */
#ifndef DBR_CONSENSUS_SLOW_DISK_H
#define DBR_CONSENSUS_SLOW_DISK_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"

#define DBR_DISK_HANG_ELECTIONS 2u     /* one flush takes so many election timeouts; or */
#define DBR_DISK_SLOW_MS        100u   /* flushes take longer than this, */
#define DBR_DISK_SLOW_FACTOR    10u    /* and so many times as long as the commit, */
#define DBR_DISK_SLOW_FOR_MS    10000u /* for this time, */
#define DBR_DISK_SLOW_FLUSHES   3u     /* and at least so many of them */
#define DBR_DISK_BYTES_PER_MS   10000u /* the time for its bytes does not count */
#define DBR_DISK_WAIT_ELECTIONS 3u     /* then it stands so much later than the others */

struct dbr_consensus;

struct dbr_slow_disk {
    /* One entry at a time is timed. */
    uint64_t index; /* 0: none */
    uint64_t bytes; /* of the entries up to it that the disk lacked */
    dbr_time appended_at;
    dbr_time committed_at; /* NEVER: not yet */
    uint32_t n_slow;       /* flushes in a row, */
    dbr_time slow_since;   /* since then */
    bool is_bad;           /* it has handed over, and no flush was quick since */
    dbr_time due_since;    /* the election timeout is over; 0: it is not */
};

/* After each turn. Returns whether it has begun to hand over. */
bool dbr_slow_disk_settle(struct dbr_consensus *c);
/* `is_due`: the election timeout is over. True: this server lets others stand first. It
 * does not wait for ever, because it may be the only one that can win. */
bool dbr_slow_disk_holds_back(struct dbr_consensus *c, bool is_due);
/* It has handed over because of its disk, and no flush was quick since. */
bool dbr_slow_disk_is_bad(const struct dbr_consensus *c);

#endif

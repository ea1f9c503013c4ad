/* Which entries a leader sends to a follower, and when. libraft counts entries and not
 * bytes, and repeats all of them with each heartbeat to a server that is silent. So it
 * only says when a message is due, and where to look for the end of an unknown log.
 *
 * A follower is probed with small messages until it accepts one. Then it gets a stream of
 * entries, from the cache or from the disk, with a window of bytes in flight. A refusal
 * ends the stream. Raft does not depend on any of this: each append is right by itself.
 */
#ifndef DBR_CONSENSUS_REPLICATION_H
#define DBR_CONSENSUS_REPLICATION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DBR_REPLICATION_PROBE_BYTES (64u << 10)
#define DBR_REPLICATION_FLIGHTS     8u /* parts of the window; a message fills one */

struct dbr_consensus;
struct dbr_log_read;
struct dbr_message;

struct dbr_replication {
    bool is_streaming;
    bool is_busy;    /* it says that its databases are far behind its log */
    bool is_reading; /* a read of the disk is out for it */
    uint64_t probed; /* prev_index of the last probe */
    uint64_t sent;   /* the last entry of the last message */
    uint64_t commit; /* that this message has told */
    struct dbr_flight {
        uint64_t last;
        uint64_t size;
    } flights[DBR_REPLICATION_FLIGHTS]; /* not acknowledged; the oldest first */
    size_t n_flights;
};

/* libraft wants to send this append. */
void dbr_replication_send(struct dbr_consensus *c, const struct dbr_message *append);
/* Sends an empty append to each follower in a stream that lacks the commit index. */
void dbr_replication_tell_commit(struct dbr_consensus *c);
/* Delivers the answer to an append. */
void dbr_replication_result(struct dbr_consensus *c, const struct dbr_message *result);
/* The disk has answered a read for a follower. */
void dbr_replication_read(struct dbr_consensus *c, const struct dbr_log_read *read);

#endif

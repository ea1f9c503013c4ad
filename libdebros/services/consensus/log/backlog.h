/* Committed entries on their way to the databases. These may be gigabytes behind, so the
 * entries are handed out only as fast as they are applied. The others wait on the disk,
 * and are read again if the cache has lost them. A follower whose backlog is long asks
 * its leader for a pause. */
#ifndef DBR_CONSENSUS_LOG_BACKLOG_H
#define DBR_CONSENSUS_LOG_BACKLOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"

/* Limits in multiples of cache_bytes. */
#define DBR_BACKLOG_BUSY     4u /* not applied: the follower asks for a pause */
#define DBR_BACKLOG_MAX      6u /* and takes no more entries */
#define DBR_BACKLOG_UNSTORED 2u /* not durable: the same */
/* An entry counts with at least this size: its job and its slot need memory too. */
#define DBR_BACKLOG_ENTRY_BYTES 1024u

struct dbr_consensus;
struct dbr_entries_block;
struct dbr_log_read;

struct dbr_backlog {
    uint64_t handed_out; /* size of the entries that are not applied yet */
    bool is_reading;
    dbr_time read_at; /* not before */
    /* What was read last. */
    struct dbr_entries_block *block;
    uint64_t first;
    size_t n;
};

void dbr_backlog_finish(struct dbr_backlog *backlog);
/* Hands out what it can. Returns whether there was anything. */
bool dbr_backlog_settle(struct dbr_consensus *c);
/* The commands up to `index` are not handed out: a snapshot has their effect. */
void dbr_backlog_skip(struct dbr_consensus *c, uint64_t index);
/* The databases have taken `n` entries with `bytes` of data. */
void dbr_backlog_applied(struct dbr_consensus *c, size_t n, size_t bytes);
/* The disk has answered a read for the backlog. */
void dbr_backlog_read(struct dbr_consensus *c, const struct dbr_log_read *read);
bool dbr_backlog_is_busy(const struct dbr_consensus *c);
bool dbr_backlog_is_full(const struct dbr_consensus *c);

#endif

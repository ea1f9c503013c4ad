/* Snapshots: own ones are a checkpoint of the databases and an op that names it. A
 * follower that is too far behind is told where to fetch one: the message carries only
 * what describes it, and libraft sees it on the other side when its files are there.
 * Meanwhile the log keeps the entries that the follower needs next (retention.h).
 *
 * libraft offers a snapshot anew with every answer of a follower that lacks it. Here it
 * is known who has been offered one, and the others are asked for. */
#ifndef DBR_CONSENSUS_SNAPSHOT_H
#define DBR_CONSENSUS_SNAPSHOT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/clock.h"
#include "consensus/configuration.h"

struct dbr_consensus;
struct dbr_log_op;

#define DBR_SNAPSHOT_RETRY_MS 5000  /* after a checkpoint or an offer that failed */
#define DBR_SNAPSHOT_BUSY_MS  200   /* after a checkpoint that has come too early */

/* To a server that lacks what the log has no more. */
struct dbr_snapshot_transfer {
    uint64_t server;
    bool waits;     /* for an offer */
    uint64_t index; /* that it needs, or has been offered; 0: none could be */
    dbr_time until; /* it is not offered another one */
    uint64_t refetches; /* refetch.h: the oldest one that helps it; else 0 */
};

struct dbr_snapshots {
    /* The own snapshot under way. */
    bool checkpointing; /* CHECKPOINT is out */
    bool writing;       /* the op is */
    uint64_t index;
    unsigned trailing;
    dbr_time not_before; /* the next one */

    struct dbr_snapshot_transfer transfers[DBR_CONFIGURATION_SERVERS_MAX];
    size_t n_transfers;
    bool asked; /* OFFER is out */
    uint64_t asked_index;
    uint64_t offered; /* the index of the last offer */
};

/* Begins an own snapshot when one is due, and asks for an offer when a transfer waits for
 * one. */
void dbr_snapshot_settle(struct dbr_consensus *c);
/* With each heartbeat: removes the old entries that nobody needs any more. */
void dbr_snapshot_trim(struct dbr_consensus *c);
bool dbr_snapshot_is_under_way(const struct dbr_consensus *c); /* an own one */
/* The op of a leader's snapshot is out. */
bool dbr_snapshot_is_installing(const struct dbr_consensus *c);
/* refetch.h: writes the leader's snapshot of the entry c->applied as an own one. */
void dbr_snapshot_adopt(struct dbr_consensus *c, debros_bytes descriptor);
/* The op of an own snapshot, or of a leader's, is durable. */
void dbr_snapshot_stored(struct dbr_consensus *c, const struct dbr_log_op *op);
void dbr_snapshot_installed(struct dbr_consensus *c, const struct dbr_log_op *op);
/* libraft finds that server `id` needs a snapshot. */
void dbr_snapshot_wanted(struct dbr_consensus *c, uint64_t id);
/* It needs one of the entry `index`, which is applied, or of a later one. */
void dbr_snapshot_wanted_from(struct dbr_consensus *c, uint64_t id, uint64_t index);
/* With each answer of a follower: see dbr_refetch_index(). */
void dbr_snapshot_refetches(struct dbr_consensus *c, uint64_t id, uint64_t index);
/* The caller's answers: see consensus.h. */
void dbr_snapshot_checkpointed(struct dbr_consensus *c, int status, uint64_t index);
void dbr_snapshot_offer(struct dbr_consensus *c, int status, uint64_t index,
                        debros_bytes descriptor);
void dbr_snapshot_fetching(struct dbr_consensus *c, uint64_t id);
void dbr_snapshot_lost(struct dbr_consensus *c, uint64_t id);

#endif

/* The inside of the consensus machine, shared by the files of this folder. */
#ifndef DBR_CONSENSUS_INTERNAL_H
#define DBR_CONSENSUS_INTERNAL_H

#include "base/logger.h"
#include "base/ring.h"
#include "base/rng.h"
#include "consensus/absence.h"
#include "consensus/configuration.h"
#include "consensus/consensus.h"
#include "consensus/divergence.h"
#include "consensus/faults.h"
#include "consensus/followers.h"
#include "consensus/lag.h"
#include "consensus/log/backlog.h"
#include "consensus/log/bytes.h"
#include "consensus/log/entries.h"
#include "consensus/log/old_entries.h"
#include "consensus/log/queue.h"
#include "consensus/log/terms.h"
#include "consensus/log/writes.h"
#include "consensus/lost_log.h"
#include "consensus/messages/inbox.h"
#include "consensus/messages/outbox.h"
#include "consensus/messages/post.h"
#include "consensus/messages/pulse.h"
#include "consensus/read_lease.h"
#include "consensus/reads.h"
#include "consensus/refetch.h"
#include "consensus/repair/repairs.h"
#include "consensus/requests.h"
#include "consensus/slow_disk.h"
#include "consensus/snapshot.h"
#include "consensus/step.h"
#include "consensus/stop.h"

/* An event that waits for its poll. */
struct dbr_event_item {
    enum dbr_consensus_event_type type;
    int status;
    struct dbr_log_op *op;
    struct dbr_log_range range;
    uint64_t index;
    uint64_t term;
    uint64_t token;
    debros_bytes data;
    struct dbr_entries_block *block; /* held for `data` */
};

/* What the last ROLE event told. */
struct dbr_role_told {
    enum dbr_consensus_role role;
    bool ready;
    bool changing;
    uint64_t term;
    uint64_t leader;
    uint64_t members; /* changes of c->members */
};

/* The state of the databases that the log begins with. */
struct dbr_position {
    uint64_t index; /* 0: none */
    uint64_t term;
};

struct dbr_promise {
    uint64_t term;
    uint64_t vote;
};

struct dbr_consensus {
    struct dbr_consensus_config config;
    char address[DBR_SERVER_ADDRESS_MAX];
    struct dbr_rng *rng;
    dbr_time now;
    dbr_time next_tick;
    int failed;       /* DEBROS_E*: nothing works any more but destroy */
    const char *why;  /* libraft's word for it, or NULL */
    bool failed_told; /* FAILED has been polled */

    struct dbr_step *step;     /* libraft */
    struct dbr_step_view view; /* what it says of itself */

    /* The log, ahead of the disk by what `log` holds. */
    struct dbr_old_entries old;
    struct dbr_entries entries;
    struct dbr_position snapshot;
    struct dbr_history members; /* its configurations */
    struct dbr_buf terms;       /* log/terms.h */
    struct dbr_promise promised;
    struct dbr_log_queue log;
    struct dbr_log_bytes log_bytes;
    uint64_t applied;      /* entries up to here have been looked at for APPLY */
    uint64_t last_command; /* index of the last command given to APPLY */
    struct dbr_position passed; /* `applied` when no event waited for its poll */
    struct dbr_backlog backlog;
    struct dbr_stop stop;
    enum dbr_refetch refetch;
    struct dbr_retention retention;
    struct dbr_disk_room room;
    struct dbr_faults faults;

    struct dbr_ring events;          /* struct dbr_event_item */
    struct dbr_buf *offered; /* during a proposal: its buffer, if it may be taken */
    struct dbr_entries_block *shown; /* has the data of the last one that was polled */
    struct dbr_outbox outbox;
    struct dbr_followers followers;
    struct dbr_inbox inbox;
    struct dbr_repairs repairs;
    struct dbr_absence absence;
    struct dbr_pulse pulse;
    struct dbr_divergences divergences;
    struct dbr_lost_log lost_log;
    struct dbr_snapshots snapshots;
    struct dbr_requests requests;
    struct dbr_reads reads;
    struct dbr_read_lease lease;
    struct dbr_lag lag;
    struct dbr_slow_disk slow_disk;
    bool role_changed;
    struct dbr_role_told told;
};

/* consensus.c */
void dbr_consensus_fail(struct dbr_consensus *c, int err);
/* After each turn: until nothing leads to anything more. */
void dbr_consensus_settle(struct dbr_consensus *c);

/* events.c */
/* Queues an event. When memory is short the machine fails. */
void dbr_consensus_push(struct dbr_consensus *c, const struct dbr_event_item *item);
/* The command at `index` is committed, and durable here. `block` has its data. */
void dbr_events_apply(struct dbr_consensus *c, uint64_t index,
                      const struct dbr_log_entry *entry, struct dbr_entries_block *block);
void dbr_events_read_log(struct dbr_consensus *c, const struct dbr_log_range *range);
void dbr_events_finish(struct dbr_consensus *c);
bool dbr_events_poll(struct dbr_consensus *c, struct dbr_consensus_event *event);

/* status.c */
/* Tells it when the role, the leader, the term or the members have changed. */
void dbr_status_note(struct dbr_consensus *c);

static inline bool dbr_consensus_is_running(const struct dbr_consensus *c)
{
    return c->failed == 0;
}

static inline bool dbr_consensus_leads(const struct dbr_consensus *c)
{
    return c->view.role == DBR_CONSENSUS_LEADER;
}

/* The term of the entry at `index`, also where only the snapshot knows it; 0: not known.
 */
static inline uint64_t dbr_consensus_term_of(const struct dbr_consensus *c,
                                             uint64_t index)
{
    const struct dbr_log_entry *entry = dbr_entries_at(&c->entries, index);
    if (entry != NULL) {
        return entry->term;
    }
    return index != 0 && index == c->snapshot.index
               ? c->snapshot.term
               : dbr_old_entries_term(&c->old, index);
}

static inline debros_bytes dbr_consensus_terms(const struct dbr_consensus *c)
{
    return dbr_bytes(c->terms.data, c->terms.len);
}

/* The oldest entry of the log, or the next one if it has none. */
static inline uint64_t dbr_consensus_first_index(const struct dbr_consensus *c)
{
    return c->old.n > 0 ? c->old.spans[0].first : c->entries.first;
}

#endif

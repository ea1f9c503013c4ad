/* Read indexes: at which point of the log a read is linearizable. Two ways.
 *
 * By a round of probes, which writes nothing. The leader of term T notes the index of its
 * last committed command, asks every voter with READ_PROBE {T, round}, and a server whose
 * term is T and which follows that leader answers READ_ACK {T, round}. A majority of
 * acks, the leader's own voice included, confirms the noted index for every read that had
 * arrived when the round began. Reads that come meanwhile share the next one; a
 * heartbeat's pause repeats a round's lost messages.
 *
 * Slow rounds overlap, or a read would wait for two round trips. An ack also counts for
 * the earlier rounds of its term, because they began before its probe was sent.
 *
 * While rounds follow each other quickly, only the voters that have confirmed the last
 * one are asked. The others are asked if these are late, and now and then in any case.
 *
 * Why that is safe. The leader's barrier of term T has committed, so its commit index
 * covers all that any earlier leader acknowledged. It remains that no leader of a term
 * above T had committed anything before the round began. Say the first of them, L' of
 * term T' > T, had: then a majority of some configuration C' gave it votes of T' before.
 *  1. L' holds the barrier of T and no entry of a term above it but its own, so C' is in
 *     the log of this leader. It is one of the two below: had this leader committed a
 *     configuration younger than C', a server of both majorities would have taken that
 *     entry before its vote, and then refused L' for its shorter log, or after it, and
 *     then refused the entry for its old term. (The configurations differ by one voter.)
 *  2. The acks are a majority of the newest configuration, and, while a change is not
 *     committed, also of the one before. So a server has both voted for L' before the
 *     round began, and said after it that its term is T. A vote is on the wire only when
 *     it is durable, and terms do not fall: that is a contradiction.
 * An ack belongs to its round by term and number: a server leads a term once (a sole
 * voter raises its term before it leads again), and counts its rounds up.
 * With read_lease.h, a round can have its acks when it begins.
 *
 * Through the log ("strong"): a barrier entry is appended; when it is applied, so is all
 * that was acknowledged before. At most two barriers are in flight. */
#ifndef DBR_CONSENSUS_READS_H
#define DBR_CONSENSUS_READS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/ring.h"
#include "consensus/configuration.h"
#include "consensus/consensus.h"
#include "consensus/messages/message.h"

#define DBR_READS_MAX      65536 /* that wait for rounds, or for one barrier */
#define DBR_READS_BARRIERS 2     /* of strong reads in flight */
#define DBR_READS_QUICK_MS 5U    /* "late", and "now and then" */
#define DBR_READS_ROUNDS   16U   /* that are out at a time */
#define DBR_READS_GAP_MS   2U    /* at least, between the beginnings of two of them */
#define DBR_READS_FRESH_MS 20U   /* a leader notes its freshness at most so often */

struct dbr_read_round {
    dbr_time began_at;
    uint64_t index; /* noted when it began; answered when it has been given to APPLY */
    size_t n_tokens;
    uint64_t acks[DBR_CONFIGURATION_SERVERS_MAX];
    size_t n_acks;
};

/* Reads that share one barrier. */
struct dbr_read_barrier {
    uint64_t index; /* of its entry; 0: it is not in flight */
    struct dbr_ring tokens;
};

struct dbr_reads {
    /* By probes. */
    struct dbr_ring waiting; /* tokens, the oldest first */
    size_t n_asking;         /* so many of them have a round */
    uint64_t term;           /* of the rounds */
    uint64_t round;          /* the number of the newest one */
    uint64_t settled;        /* those above this number are out */
    struct dbr_read_round rounds[DBR_READS_ROUNDS]; /* a ring, by their numbers */
    dbr_time took_ms;                               /* the last one that has ended */
    dbr_time repeat_at;
    dbr_time probed_at; /* when all voters were last asked */
    dbr_time widen_at;  /* when this round asks the others too; NEVER: it has */
    uint64_t n_probed; /* rounds */
    uint64_t n_leased;
    /* Through the log. */
    struct dbr_ring strong;
    struct dbr_read_barrier barriers[DBR_READS_BARRIERS];
    /* How old this server's own state is: the leader's commit index of a message that is
     * being waited for, and of the last one that was reached. */
    bool hears;
    dbr_time hears_from; /* after a pause of this process, old messages arrive first */
    dbr_time heard_at;
    uint64_t heard_term;
    uint64_t heard_commit;
    dbr_time fresh_at;
    uint64_t fresh_index;
};

void dbr_reads_init(struct dbr_consensus *c);
void dbr_reads_finish(struct dbr_consensus *c);
/* The public functions of the same names. */
int dbr_reads_add(struct dbr_consensus *c, uint64_t token);
int dbr_reads_add_strong(struct dbr_consensus *c, uint64_t token);
/* Before events are polled: begins what can begin. Returns whether anything did. */
bool dbr_reads_flush(struct dbr_consensus *c);
/* After each turn: a round may be complete, or its leader deposed. */
void dbr_reads_settle(struct dbr_consensus *c);
/* A probe or an ack of server `from`. */
void dbr_reads_recv(struct dbr_consensus *c, const struct dbr_message *message);
/* The leader that is followed says that it has committed up to `commit`. */
void dbr_reads_heard(struct dbr_consensus *c, uint64_t commit);
/* Repeats a round whose messages may be lost. */
void dbr_reads_tick(struct dbr_consensus *c);
/* For probes that cannot wait for a heartbeat. */
dbr_time dbr_reads_deadline(const struct dbr_consensus *c);
void dbr_reads_expire(struct dbr_consensus *c);

#endif

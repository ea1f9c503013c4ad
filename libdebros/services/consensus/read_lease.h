/* The read lease: the ack of a read probe (reads.h) also counts for later rounds.
 *
 * A probe asks for a promise, and has the time of the leader's clock. The ack returns
 * that time, and says for how long its sender will neither vote nor stand. A server
 * without the setting, or of an older version, promises nothing. A round that begins
 * while a promise lasts has this ack at once. The proof of reads.h holds, because it only
 * needs that the server had not voted in a later term when the round began.
 *
 * Clocks. The leader counts from before the probe, and the voter from after it. The
 * leader gives up a fifth, so that each clock may be 10 % fast or slow. Neither uses
 * `now`: that can be older than a request or a probe, and it stands still in a suspended
 * machine.
 *
 * Restarts. A promise is not on the disk, so a server starts with the longest one. Before
 * a start without the setting, its owner must wait for DBR_READ_LEASE_MAX_MS.
 *
 * Handovers. Promises do not hold against TimeoutNow and the requests that follow it
 * (`disrupt_leader`). That message can come at any time, but libraft takes it only if the
 * log ends at the entry that it names, and a candidate's log does not grow. So it elects
 * nobody once a later entry is committed. Until then, the leader uses no promise.
 *
 * Older versions. A leader before 0.9.8 that has resigned (lost_log.h) can send such
 * requests much later, against its successor. So a leader uses promises only if each
 * voter has told it of a newer version. A server remembers that across terms, so the
 * successor of a dead leader has a lease. */
#ifndef DBR_CONSENSUS_READ_LEASE_H
#define DBR_CONSENSUS_READ_LEASE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "consensus/configuration.h"

#define DBR_READ_LEASE_MAX_MS      1000U
#define DBR_READ_LEASE_DRIFT_SHARE 5U    /* the leader does not use this part */
#define DBR_READ_LEASE_RENEWALS    4U    /* in the time of one promise */
#define DBR_READ_LEASE_IDLE_MS     5000U /* renewals end so long after the last read */

struct dbr_consensus;
struct dbr_message;

struct dbr_read_lease {
    uint32_t ms;             /* that this server asks for, and grants at most; 0: off */
    dbr_time promised_until; /* by the lease's clock */
    uint64_t updated[DBR_CONFIGURATION_SERVERS_MAX]; /* members that know the lease */
    size_t n_updated;
    /* Of the leader: */
    uint64_t handover_term;
    uint64_t handover_index; /* that the last TimeoutNow has named */
    dbr_time wanted_until;   /* by `now` */
};

void dbr_read_lease_init(struct dbr_consensus *c);
/* Each message tells whether its sender knows the lease. */
void dbr_read_lease_heard(struct dbr_consensus *c, const struct dbr_message *message);

/* ---- The voter ---- */

/* Makes the promise that `probe` asks for, and writes it into `ack`. */
void dbr_read_lease_promise(struct dbr_message *ack, struct dbr_consensus *c,
                            const struct dbr_message *probe);
/* For how long it must still neither vote nor stand. */
uint64_t dbr_read_lease_bound_ms(const struct dbr_consensus *c);
/* Whether it must not hear this request for its vote. */
bool dbr_read_lease_denies(const struct dbr_consensus *c, const struct dbr_message *vote);

/* ---- The leader ---- */

void dbr_read_lease_ask(struct dbr_message *probe, const struct dbr_consensus *c);
void dbr_read_lease_acked(struct dbr_consensus *c, const struct dbr_message *ack);
/* A round begins. Gives the servers whose promises count now, and returns how many. */
size_t dbr_read_lease_use(uint64_t *ids, struct dbr_consensus *c);
void dbr_read_lease_handover(struct dbr_consensus *c);
/* It still leads. Appends the entry that brings the lease back. */
void dbr_read_lease_handover_failed(struct dbr_consensus *c);
/* When it should ask all voters again. */
dbr_time dbr_read_lease_deadline(const struct dbr_consensus *c);

#endif

/* Signs of life on a slow line, where an entry can take longer than an election timeout.
 *
 * A pulse is a read probe or its ack with round 0, which no read has (reads.h). It says
 * nothing about the log, so it may overtake entries. A leader sends pulses while its
 * heartbeats wait behind entries, and a follower while it gets bytes but no message.
 *
 * A pulse still waits behind the bytes that the connection has taken. So arriving bytes
 * count too. They do not prove that their sender still leads or follows. Therefore they
 * count only for a limited time after its last message.
 *
 * Both only delay an election, or the end of a leadership. They confirm no read, commit
 * no entry, and make no replica fresh. A leader that gets no message of a majority is
 * unsure: it asks before a weak read too, and its appends make no replica fresh. */
#ifndef DBR_CONSENSUS_MESSAGES_PULSE_H
#define DBR_CONSENSUS_MESSAGES_PULSE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"

#define DBR_PULSE_BYTES_ELECTIONS 10U /* timeouts for which bytes count */
#define DBR_PULSE_GAP_ELECTIONS   5U  /* and for which a crowded line may pause */
#define DBR_PULSE_SURE_ELECTIONS  2U  /* what DEBROS_WEAK promises */

struct dbr_consensus;
struct dbr_message;

/* The leader whose append this server has taken last. */
struct dbr_pulse {
    uint64_t leader; /* 0: none, or it has stepped down, or its connection has closed */
    uint64_t term;
    dbr_time spoke_at;
};

void dbr_pulse_send(struct dbr_consensus *c, uint64_t id);
void dbr_pulse_recv(struct dbr_consensus *c, const struct dbr_message *message);
/* Returns whether the bytes of server `id` count. */
bool dbr_pulse_bytes(struct dbr_consensus *c, uint64_t id);
/* A leader is as patient with a crowded line as its follower. */
void dbr_pulse_tick(struct dbr_consensus *c);
/* For a leader: the last time since which a majority has spoken; 0: none has yet. */
dbr_time dbr_pulse_majority_at(const struct dbr_consensus *c);
/* Server `id` may not lead or follow any more. */
void dbr_pulse_doubt(struct dbr_consensus *c, uint64_t id);

#endif

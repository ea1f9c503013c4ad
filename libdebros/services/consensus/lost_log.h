/* A follower that has lost entries which it had acknowledged, as after a return to an
 * older image of its machine. Its leader would never send them again.
 *
 * The leader cannot tell this from a refusal that comes late. So each append names the
 * last entry that its receiver has acknowledged. That answer is older than the append,
 * and a log keeps such an entry for the whole term. So a follower without it has lost it,
 * in whatever order messages arrive.
 *
 * The follower reports it, and the leader stands for a new term. This ends all that was
 * promised in the old one, also by answers that are still on their way. The entry may be
 * committed. So until the follower has it again, it does not stand for election, and
 * votes only for a log that may have it.
 *
 * The same holds while its log lacks the newest entry of its databases. Nothing else
 * protects the time from its start to the first append. A leader that has got no
 * acknowledgement from it, or one before version 0.9.2, names no entry. */
#ifndef DBR_CONSENSUS_LOST_LOG_H
#define DBR_CONSENSUS_LOST_LOG_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"

/* Between two new terms; it doubles. A member that runs twice loses entries each time. */
#define DBR_LOST_LOG_PAUSE_MS     5000U
#define DBR_LOST_LOG_PAUSE_MAX_MS 600000U

struct dbr_consensus;
struct dbr_message;

struct dbr_lost_log {
    /* Of the follower: */
    uint64_t index;       /* of the entry; 0: none is lost */
    uint64_t term;        /* 0: the leader has it only in its snapshot */
    uint64_t leader_term; /* of the append that has named it */
    bool is_retired;      /* see dbr_consensus_retire() */
    /* Of the leader: */
    uint64_t resigned_term; /* that it has entered as a follower, to stand again */
    dbr_time again_at;
    uint64_t pause_ms;
};

/* Warns if the log lacks entries of the databases. */
void dbr_lost_log_start(const struct dbr_consensus *c);
bool dbr_lost_log_may_stand(const struct dbr_consensus *c);
/* Before an append of the current term, or of a later one, is delivered. */
void dbr_lost_log_check(struct dbr_consensus *c, const struct dbr_message *append);
/* The entry that a result reports as lost; 0: none. */
uint64_t dbr_lost_log_report(const struct dbr_consensus *c);
/* Whether the log of this candidate lacks the lost entry. */
bool dbr_lost_log_denies(const struct dbr_consensus *c, const struct dbr_message *vote);
/* After each turn: the entry may be back. */
void dbr_lost_log_settle(struct dbr_consensus *c);

/* The leader ends its term, and stands for a new one. False: not now. */
bool dbr_lost_log_resign(struct dbr_consensus *c);
/* The leader has got a result of its term that reports a loss. */
void dbr_lost_log_heard(struct dbr_consensus *c, const struct dbr_message *result);
void dbr_lost_log_tick(struct dbr_consensus *c);

#endif

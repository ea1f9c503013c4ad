/* What libraft 0.22.1 needs beside the proper use of its interface. All of it is off in a
 * machine whose configuration says `bare`. By what it repairs:
 *   repair/append.c    a follower's entries
 *   repair/commit.c    a leader's first entry, and what its followers answer
 *   repair/election.c  elections
 *   repair/refuse.c    beyond them: what no honest server sends
 * Two more are where they belong: a result says whether it is about a pre-vote (step.c),
 * and who fetches a snapshot is not offered another one (snapshot.h). */
#ifndef DBR_CONSENSUS_REPAIR_REPAIRS_H
#define DBR_CONSENSUS_REPAIR_REPAIRS_H

#include <stdbool.h>
#include <stdint.h>

#include "consensus/messages/message.h"

struct dbr_consensus;

struct dbr_repairs {
    uint64_t ready_term; /* of the newest own entry that has committed */
    /* The voter whose vote is kept from libraft, and in which election. */
    uint64_t kept_from;
    uint64_t kept_term;
    bool kept_pre_vote;
    uint32_t n_outdated; /* vote requests with an older log, since the last leader */
    /* The last term in which it has led as a guest, and since when. */
    uint64_t led_term;
    dbr_time led_since;
};

/* repair/append.c: the way of entries to libraft. */
void dbr_repair_append(struct dbr_consensus *c, const struct dbr_message *message);

/* repair/commit.c */
/* Writes a new leader's first entry. Returns whether it did. */
bool dbr_repair_barrier(struct dbr_consensus *c);
/* This server leads, and an entry of its own term has committed. */
bool dbr_repair_is_ready(const struct dbr_consensus *c);
/* A refusal of what its sender has accepted since. */
bool dbr_repair_is_late(const struct dbr_consensus *c, const struct dbr_message *result);

/* repair/election.c */
uint64_t dbr_repair_first_term(const struct dbr_consensus *c, uint64_t term);
void dbr_repair_new_term(struct dbr_consensus *c);
bool dbr_repair_refuses_timeout(const struct dbr_consensus *c);
bool dbr_repair_is_guest(const struct dbr_consensus *c);
void dbr_repair_note_candidate(struct dbr_consensus *c, const struct dbr_message *vote);
bool dbr_repair_stands(const struct dbr_consensus *c);
void dbr_repair_step_down(struct dbr_consensus *c);
bool dbr_repair_keeps_vote(struct dbr_consensus *c, const struct dbr_message *result);
void dbr_repair_forget_leader(struct dbr_consensus *c);
void dbr_repair_tell_term(const struct dbr_consensus *c, struct dbr_message *result);

/* repair/refuse.c */
bool dbr_repair_refuses(struct dbr_consensus *c, const struct dbr_message *message);

#endif

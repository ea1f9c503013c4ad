/* libraft, which nothing but step.c calls or sees: a fact goes in by raft_step(), and
 * what libraft wants then is carried out at once. It keeps the terms of the log only; the
 * entries are ours. A call that libraft cannot carry out fails the machine, but for those
 * that return something. */
#ifndef DBR_CONSENSUS_STEP_H
#define DBR_CONSENSUS_STEP_H

#include <stdbool.h>
#include <stdint.h>

#include "consensus/consensus.h"
#include "consensus/log_op.h"
#include "consensus/messages/message.h"

struct dbr_step;

/* What libraft says of itself since the last step. */
struct dbr_step_view {
    enum dbr_consensus_role role;
    uint64_t term;
    uint64_t leader;
    const char *leader_address;
    uint64_t commit;
    uint64_t stored;  /* entries up to here are durable here */
    uint64_t pending; /* the change of the members that it may roll back; 0: none */
    bool installing;
};

/* From the log, the snapshot and the configurations of `c`. Returns 0 or an error. */
int dbr_step_create(struct dbr_consensus *c, uint64_t term, uint64_t vote);
void dbr_step_destroy(struct dbr_consensus *c);

/* `as_voter`: as if this server were one by its own configuration; not when it leads. */
void dbr_step_receive(struct dbr_consensus *c, const struct dbr_message *message,
                      bool as_voter);
/* A follower of this leader is alive, or the leader of this term. */
void dbr_step_contact(struct dbr_consensus *c, const struct dbr_server *server);
/* Has its clock run out? */
bool dbr_step_is_due(const struct dbr_consensus *c);
void dbr_step_timeout(struct dbr_consensus *c, bool as_voter);
/* Forgets a leader that is gone, or has been silent for as long as an election takes to
 * begin. */
void dbr_step_forget_leader(struct dbr_consensus *c, bool is_gone);
/* As a follower: its clock has run out now. */
void dbr_step_hasten(struct dbr_consensus *c);
/* Enters the next term as a follower without a leader. */
void dbr_step_raise_term(struct dbr_consensus *c);
/* As such a follower, whose log is durable: stands at once, as after a handover. A sole
 * voter leads the term that it is in. */
void dbr_step_stand(struct dbr_consensus *c);

/* Entries up to `index`, above what was told before, are durable. */
void dbr_step_stored(struct dbr_consensus *c, uint64_t index);
/* The entries of the own log up to `index` are known to be committed. */
void dbr_step_commit(struct dbr_consensus *c, uint64_t index);
/* The change of the members at `index` is committed. */
void dbr_step_committed(struct dbr_consensus *c, uint64_t index);
/* The log has a snapshot of its own entries, and `trailing` entries up to it. It is a new
 * one, or the log had more entries before. */
void dbr_step_snapshot(struct dbr_consensus *c, unsigned trailing);
/* The leader's snapshot is in the place of the log. */
void dbr_step_installed(struct dbr_consensus *c);

/* Appends as leader. Returns 0, ENOTLEADER, EBUSY or ENOMEM. */
int dbr_step_submit(struct dbr_consensus *c, const struct dbr_log_entry *entry);
/* Sends server `id`, which is no voter, what it lacks, as leader. */
void dbr_step_catch_up(struct dbr_consensus *c, uint64_t id);
/* How it went: EBUSY it goes on, 0, or ETIMEDOUT. */
int dbr_step_caught_up(const struct dbr_consensus *c, uint64_t id);
/* Tells a voter that holds the whole log to take over. Returns 0, or an error. */
int dbr_step_transfer(struct dbr_consensus *c, uint64_t id);
bool dbr_step_is_transferring(const struct dbr_consensus *c);
/* As leader: the last entry that server `id` is known to hold; else 0. */
uint64_t dbr_step_match_index(const struct dbr_consensus *c, uint64_t id);

#endif

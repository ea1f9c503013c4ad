/* One consensus machine by hand: its events, its disk, and messages made to order. */
#ifndef DBR_TEST_CONSENSUS_RIG_H
#define DBR_TEST_CONSENSUS_RIG_H

#include "base/rng.h"
#include "consensus/configuration.h"
#include "consensus/consensus.h"
#include "consensus/messages/message.h"
#include "test.h"

#define RIG_EVENTS_MAX 512
#define RIG_LOG_MAX    64

/* An event with its bytes kept. */
struct rig_event {
    struct dbr_consensus_event e;
    struct dbr_buf data;
    struct dbr_message message; /* of SEND */
    char to_address[DBR_SERVER_ADDRESS_MAX];
    char address[DBR_SERVER_ADDRESS_MAX]; /* of the message */
};

struct rig {
    struct dbr_consensus *c;
    struct dbr_consensus_config config;
    struct dbr_rng rng;
    dbr_time now;
    struct dbr_buf configuration; /* entry 1 */
    struct dbr_log_entry entries[RIG_LOG_MAX];
    struct dbr_log_state state;
    debros_bytes terms; /* for rig_install() */
    struct rig_event *events;
    size_t n_events;
    uint64_t last_seq; /* of the ops seen */
    bool slow;         /* the disk waits for rig_disk() */
    bool slow_apply;   /* APPLY is not answered */
    bool slow_fetch;   /* FETCH is not answered */
};

/* Server 1 of `voters` voters and `standbys` standbys, "n1", "n2" and so on, with the
 * configuration as entry 1 of term 1. To be changed before rig_start(). */
void rig_init(struct rig *rig, unsigned voters, unsigned standbys);
void rig_entry(struct rig *rig, uint64_t term,
               const char *text); /* one more in the log */
/* The log is a snapshot at `index`, and nothing behind it. */
void rig_snapshot(struct rig *rig, uint64_t index, uint64_t term);
int rig_start(struct rig *rig);
/* rig_init() and rig_start(), with rig_lead() or without it. */
void rig_begin(struct rig *rig, unsigned voters, unsigned standbys);
void rig_begin_leading(struct rig *rig, unsigned voters, unsigned standbys);
void rig_finish(struct rig *rig);
void rig_drain(struct rig *rig); /* keeps the events; a fast disk is done at once */
void rig_disk(struct rig *rig);  /* all ops are durable */
void rig_forget(struct rig *rig);
void rig_wait(struct rig *rig, uint32_t ms); /* with all ticks on the way */
void rig_expire_until(struct rig *rig, enum dbr_consensus_role role);
/* The n-th event of the type since rig_forget(), or NULL. */
struct rig_event *rig_event(struct rig *rig, enum dbr_consensus_event_type type,
                            size_t n);
size_t rig_count(struct rig *rig, enum dbr_consensus_event_type type);
/* The newest message of the type, or NULL. */
struct rig_event *rig_sent(struct rig *rig, enum dbr_message_type type);
/* The newest result that was sent. */
struct dbr_message rig_last_result(struct rig *rig);
struct dbr_log_op *rig_op(struct rig *rig, enum dbr_log_op_type type); /* the newest */

/* The newest append to server `to` since the last call, without its entries. Forgets all
 * events. Its term is 0 if there was none. */
struct dbr_message rig_take_append(struct rig *rig, uint64_t to);
/* Answers READ_LOG with `status`, or with commands that have the text. */
void rig_read(struct rig *rig, struct dbr_log_range range, int status, const char *text);
/* A leader proposes `n` commands, and server 2 acknowledges them. Checkpoints succeed.
 * Forgets all events. */
void rig_commit(struct rig *rig, int n, const char *text);

/* Messages of server `from`. */
int rig_recv(struct rig *rig, uint64_t from, const struct dbr_message *message);
int rig_append(struct rig *rig, uint64_t from, uint64_t term, uint64_t prev_index,
               uint64_t prev_term, uint64_t commit, uint64_t entry_term, unsigned n);
int rig_result(struct rig *rig, uint64_t from, uint64_t term, uint64_t rejected,
               uint64_t last_index);
int rig_vote(struct rig *rig, uint64_t from, uint64_t term, uint64_t last_index,
             uint64_t last_term, bool pre_vote);
int rig_vote_result(struct rig *rig, uint64_t from, uint64_t term, bool pre_vote);
int rig_install(struct rig *rig, uint64_t from, uint64_t term, uint64_t index,
                uint64_t index_term);
/* Elects the machine with the votes of server 2 and makes its barrier durable. */
void rig_elect(struct rig *rig);
/* The same, and its barrier is committed with the results of server 2. */
void rig_lead(struct rig *rig);
/* A command that the machine takes. */
void rig_propose(struct rig *rig, debros_bytes data, uint64_t *index, uint64_t *term);
struct dbr_consensus_status rig_status(struct rig *rig);
/* Does libraft count by the members that the newest change of the log names? */
bool rig_members_agree(const struct dbr_consensus *c);
/* Entry 1 with server `id` in another role, encoded. */
struct dbr_buf rig_change(const struct rig *rig, uint64_t id, enum dbr_server_role role);

#endif

/* A member that is not in the raft group: it asks other members who the voters are. */
#ifndef DBR_MEMBERSHIP_LEARNER_H
#define DBR_MEMBERSHIP_LEARNER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "cluster/members/quorum_faults.h"
#include "multi/peer_id.h"

struct dbr_core;
struct dbr_cluster_frame;
struct dbr_swarm_event;

#define DBR_LEARNER_VOTERS 16
#define DBR_LEARNER_PING   0 /* the token of its pings; no operation has it */

struct dbr_learner_ping {
    struct dbr_peer_id peer;
    dbr_time sent_at;
    dbr_time unanswered_at; /* the oldest ping without an answer; 0: none */
};

/* The answer of the other member. */
struct dbr_learner {
    dbr_time unlisted_at; /* since when members do not list this node; 0: they list it */
    bool was_unlisted;    /* at the last look of event_log.h */
    uint64_t stream;  /* to the member that answers; 0: none */
    struct dbr_peer_id host;
    bool is_informed;   /* the host is a voter, and has answered */
    uint32_t n_changes; /* of such a host, in this term */
    dbr_time ask_at; /* NEVER: a voter sends updates */
    struct dbr_peer_id voters[DBR_LEARNER_VOTERS];
    size_t n_voters;
    struct dbr_peer_id leader;
    uint64_t term;
    struct dbr_quorum_faults faults;
    dbr_time lost_at; /* since when it asks in vain; 0: it has a leader */
    bool has_warned;
    bool needs_voter; /* to confirm that this standby has lost its place */
    struct dbr_learner_ping leader_ping; /* or to the member that gets its requests */
    struct dbr_learner_ping host_ping;   /* if that is another one */
    bool has_silent_host; /* the leader stands in, until host_ping ends */
};

/* It has asked, and has not heard a leader in the group since. */
static inline bool dbr_learner_is_active(const struct dbr_learner *learner)
{
    return learner->stream != 0 || learner->unlisted_at != 0 || learner->lost_at != 0;
}

dbr_time dbr_learner_deadline(const struct dbr_core *core);
void dbr_learner_expire(struct dbr_core *core, dbr_time now);
/* False: the frame is not an answer that it waits for. */
bool dbr_learner_recv(struct dbr_core *core, const struct dbr_swarm_event *event,
                      const struct dbr_cluster_frame *frame, dbr_time now);
bool dbr_learner_stream_closed(struct dbr_core *core, uint64_t stream, dbr_time now);
/* Where to send requests: to the leader if it can be reached, else to any member. */
bool dbr_learner_route(const struct dbr_core *core, struct dbr_peer_id *peer);

/* It gets no heartbeats. So while somebody asks for its health, it pings the leader and
 * its host: at most once in an election timeout. A host that is silent for so long cannot
 * tell what has become of the voters, so the leader takes its place. */
void dbr_learner_ping(struct dbr_core *core, dbr_time now);
void dbr_learner_pinged(struct dbr_core *core, const struct dbr_swarm_event *event,
                        dbr_time now);
/* When its pings will have had no answer for `limit_ms`. 0: it waits for none, or has
 * heard these members within the last `limit_ms`. */
dbr_time dbr_learner_answer_due(const struct dbr_core *core, uint64_t limit_ms,
                                dbr_time now);
/* Since when it asks or pings in vain; `now` if it does not. */
dbr_time dbr_learner_leader_known_at(const struct dbr_core *core, dbr_time now);
/* Of the voters, as its host has told. A silent host is itself one of the weak. */
struct dbr_quorum_faults dbr_learner_faults(const struct dbr_core *core, dbr_time now);

#endif

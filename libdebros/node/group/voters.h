/* The leader's choice of voters and standbys in the raft group. */
#ifndef DBR_GROUP_VOTERS_H
#define DBR_GROUP_VOTERS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "cluster/members/voters.h"

/* The number of entries that a standby may lack and still become a voter at once. */
#define DBR_VOTERS_LAG_MAX 1000
#define DBR_VOTERS_STALL_MS 30000

struct dbr_consensus_status;
struct dbr_group;
struct dbr_members;

struct dbr_voters {
    dbr_time look_at;
    dbr_time looked_at;
    uint64_t led_term; /* at the last check */
    dbr_time led_at;   /* since when this node is the leader and can receive messages */
    dbr_time added_at; /* when it last added a server */
    uint64_t added_index; /* above group 0: the newest command at that time */
    uint64_t fetched;  /* a sum that changes while standbys catch up, */
    dbr_time fetched_at; /* and when it has, or none was behind */
    dbr_time
        hand_over_at;     /* no leadership transfer to an older SQLite before this time */
    uint64_t warned_term; /* the last one with a warning about the settings */
    uint64_t ready_term;  /* the last term in which this leader was ready, */
    uint64_t ready_index; /* and the newest command of earlier terms */
};

/* Whether this node leads, and may begin a change of the servers now. */
bool dbr_voters_may_change(struct dbr_group *group,
                           const struct dbr_consensus_status *status);
/* A leader makes the next change that these members need, if there is one. */
void dbr_voters_choose(struct dbr_group *group, const struct dbr_members *members,
                       dbr_time now);
/* For the leader of group 0: for what it would need `peer` after its removal. */
enum dbr_voter_need dbr_voters_need_of(struct dbr_group *group,
                                       const struct dbr_members *members,
                                       const struct dbr_peer_id *peer, bool is_forced,
                                       dbr_time now);
/* Whether a standby is behind, and none has got any data for a while. */
bool dbr_voters_have_stalled(const struct dbr_group *group, dbr_time now);
bool dbr_voters_is_silent(const struct dbr_group *group, const struct dbr_peer_id *peer,
                          dbr_time now);
dbr_time dbr_voters_deadline(const struct dbr_group *group);
void dbr_voters_expire(struct dbr_group *group, dbr_time now);

#endif

/* Decides the role of each member in the Raft group. The leader calls it and makes one
 * change at a time; the decision itself has no side effects. A few members are voters.
 * Standbys receive the log and can replace a voter. All other members (spares) only
 * learn. A member that was silent for long loses its role; a voter loses it only when a
 * standby can take its place. Members that need no relay are preferred in each role.
 * A removed voter keeps its vote until its successor has one, and until the others are a
 * majority without it.
 *
 * A member with a full disk gets no vote, and is the first to lose a surplus one. It
 * counts for that majority only if the removed voter takes no writes either. */
#ifndef DBR_CLUSTER_MEMBERS_VOTERS_H
#define DBR_CLUSTER_MEMBERS_VOTERS_H

#include "cluster/members/members.h"

#define DBR_STANDBYS_WANTED 2

enum dbr_suffrage {
    DBR_SUFFRAGE_NONE,
    DBR_SUFFRAGE_SPARE,
    DBR_SUFFRAGE_STANDBY,
    DBR_SUFFRAGE_VOTER
};

struct dbr_group_member {
    struct dbr_peer_id peer;
    enum dbr_suffrage suffrage;
    enum dbr_reach reach;
    const char *zone; /* see zones.h, whose cost counts before the reach */
    bool is_far;
    bool is_leader;
    bool is_online;
    bool is_settled; /* connected for so long that it would have told of a relay */
    bool is_silent;  /* in the group, but it does not answer now */
    bool is_lost; /* in the group, but silent for longer than the leader waits */
    bool is_current; /* has nearly all of the log */
    bool needs_snapshot;
    bool has_unknown_disk; /* it has not answered an append yet */
    bool is_unproven; /* it has not confirmed the last change of _system, or is damaged */
    bool is_full;    /* its disk, while another server has room */
    bool is_removed; /* still in the group, but no longer a member of the cluster */
};

enum dbr_voter_change {
    DBR_CHANGE_NOTHING,
    DBR_CHANGE_ADD,     /* add to the group as a standby */
    DBR_CHANGE_STANDBY, /* make a spare a standby */
    DBR_CHANGE_VOTER,   /* make a standby a voter */
    DBR_CHANGE_RETIRE,  /* make a voter a standby */
    DBR_CHANGE_DEMOTE,  /* make a voter a spare */
    DBR_CHANGE_RELIEVE, /* make a voter the leader, in the place of a removed one */
    DBR_CHANGE_REMOVE   /* remove from the group */
};

/* Returns the next change towards `wanted` voters, an odd number; *which is the member
 * that it concerns. */
enum dbr_voter_change dbr_voters_next(const struct dbr_group_member *members, size_t n,
                                      size_t wanted, size_t *which);

enum dbr_voter_need {
    DBR_NEED_NONE,      /* the listed voters can go on alone */
    DBR_NEED_SUCCESSOR, /* they can when a member that runs has the data */
    DBR_NEED_MAJORITY   /* too many of them are silent */
};

/* For what the group needs the removed voters. With `is_forced`, one listed voter that
 * can lead is enough. */
enum dbr_voter_need dbr_voters_need(const struct dbr_group_member *members, size_t n,
                                    size_t wanted, bool is_forced);
/* Whether so many voters are only a step on the way to another number. */
bool dbr_voters_are_passing(size_t voters, size_t wanted);

#endif

/* The directory: the groups above 0, and which member has a replica of which. It is in
 * _system of group 0, and appears with the first group:
 *
 *   groups(id, state, leader, changed)       `changed` rises with each change of its copy
 *   replicas(number, group_id, peer, state)  a number is never used again
 *
 * The table `cluster` then has the row `groups`, and `at:NAME` for each namespace that is
 * not in group 0. groups.h has the transactions, and copy.h what each group keeps.
 * placement/rows.h has the rows `placement:*`.
 *
 * The state of a group:
 *
 *   new     it has no data. Placement founds it, and again if its founder is away
 *   seeded  its founder begins with data, so placement never founds it. Whoever has made
 *           the row adds the founder's assignment and makes its folder. Placement adds
 *           the other assignments, and the group's leader opens it as usual
 *   moving  the same for the target of a move (ns_move.h). With its voters it becomes
 *   ready   and only the move opens it
 *   open    it copies its namespaces, and takes requests
 *   away    group 0 was recovered, and waits for its report (recovery.h) */
#ifndef DBR_CLUSTER_DIRECTORY_H
#define DBR_CLUSTER_DIRECTORY_H

#include "multi/peer_id.h"

#define DBR_ASSIGNMENTS_MAX 15 /* live ones of a member */
/* The same, if a group would else lack a voter: so that a cluster can shrink. */
#define DBR_ASSIGNMENTS_WITH_RESERVE 31

enum dbr_assignment_state {
    DBR_ASSIGNMENT_FOUNDER, /* the first voter of a group that is not open yet */
    DBR_ASSIGNMENT_WANTED,
    DBR_ASSIGNMENT_LEAVING, /* its group is to remove it */
    DBR_ASSIGNMENT_LEFT,    /* its member deletes the folder */
    DBR_ASSIGNMENT_LOST     /* it stops, and keeps its folder if it has one */
};

/* A row of `replicas`. */
struct dbr_assignment {
    uint64_t number;
    uint32_t group;
    enum dbr_assignment_state state;
    struct dbr_peer_id peer;
    struct dbr_peer_id moves_to; /* the operator's request; none: there is none */
    /* See recovery.h. */
    bool is_old;
    bool is_absent;
    bool founds_successor;
    uint64_t successor_of; /* the replica whose folder it takes; 0: none */
};

struct dbr_directory_group {
    uint32_t id;
    bool is_open;
    bool is_seeded; /* seeded, moving or ready */
    bool is_ready;
    bool is_away;    /* it counts as open too */
    uint64_t leader; /* the replica that should lead; 0: none */
    uint64_t changed;
    /* the assignments up to this number that stay have had a vote */
    uint64_t voted;
    bool is_pinned;        /* the operator has chosen its members */
    uint64_t n_namespaces; /* only if the query or the node has counted them */
};

/* Zeroed: empty. */
struct dbr_directory {
    struct dbr_directory_group *groups; /* on the heap, by id */
    size_t n_groups;
    struct dbr_assignment *assignments; /* on the heap, by number */
    size_t n_assignments;
    bool is_auto;        /* the setting `groups` */
    uint64_t replace_ms; /* the setting `replace_after`; 0: the default */
};

/* ?1: whether to count the namespaces. */
extern const char dbr_directory_query[];
/* Replaces the content by the rows. 0, EPROTO or ENOMEM; then the old content stays. */
int dbr_directory_take(struct dbr_directory *directory, const debros_result *rows);
void dbr_directory_finish(struct dbr_directory *directory);
/* NULL: there is none. */
const struct dbr_directory_group *
dbr_directory_find(const struct dbr_directory *directory, uint32_t id);
const struct dbr_assignment *
dbr_directory_find_assignment(const struct dbr_directory *directory, uint64_t number);
/* Whether the peer has a live assignment. With `group` 0: in any group. */
bool dbr_directory_has_peer(const struct dbr_directory *directory, uint32_t group,
                            const struct dbr_peer_id *peer);

/* Its replica runs, or should. */
static inline bool dbr_assignment_is_live(const struct dbr_assignment *assignment)
{
    return assignment->state <= DBR_ASSIGNMENT_LEAVING;
}

/* As users see it. */
static inline const char *
dbr_directory_state_name(const struct dbr_directory_group *group)
{
    return group->is_away ? "away" : group->is_open ? "open" : "new";
}

const char *dbr_assignment_state_name(enum dbr_assignment_state state);
/* Reads "STATE PEER", and the words that follow. False: it is malformed. */
bool dbr_assignment_parse(struct dbr_assignment *assignment, debros_bytes text);

#endif

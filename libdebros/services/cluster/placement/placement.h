/* Decides which members have the replicas of the groups above 0, and which replica should
 * lead. The leader of group 0 calls it, and commits one step at a time.
 *
 * A *move* gives a group a new assignment, and mostly marks another one as leaving. It
 * ends when the new assignment votes and the old one has left. Repairs come first, then
 * the operator's moves, then those that only improve. Each of the last kind lowers the
 * cost of zones.h, or else the relays that the groups need, or else the sum of the
 * squares of the members' assignments. So they end. */
#ifndef DBR_CLUSTER_PLACEMENT_PLACEMENT_H
#define DBR_CLUSTER_PLACEMENT_PLACEMENT_H

#include "base/clock.h"
#include "cluster/commands.h"
#include "cluster/directory.h"

#define DBR_PLACEMENT_REPLACE_MS 300000U /* the default of the setting replace_after */
#define DBR_PLACEMENT_MOVES      2U      /* at a time */
/* A move that has not ended by then no longer delays the repairs, and the other moves. */
#define DBR_PLACEMENT_STUCK_MS   900000U
#define DBR_PLACEMENT_PATIENT_MS 3600000U

/* A member of the cluster, as the leader of group 0 sees it. */
struct dbr_place {
    struct dbr_peer_id peer;
    struct dbr_member_marks marks;
    bool has_reserve; /* its program runs DBR_ASSIGNMENTS_WITH_RESERVE replicas */
    bool has_group_0;
    bool is_online; /* connected, and its program has groups */
    bool is_far;    /* see dbr_zone_is_far() */
};

struct dbr_placement_view {
    const struct dbr_directory *directory;
    const struct dbr_place *places; /* the oldest first */
    size_t n_places;
    uint32_t voters;
    /* For a removed member that still has an assignment. NULL: none is connected. */
    bool (*is_connected)(const void *data, const struct dbr_peer_id *peer);
    const void *data;
};

/* Zeroed: it has seen nothing, so all its clocks begin at the next look. */
struct dbr_placement {
    struct dbr_placement_map *map;
};

enum dbr_placement_step_type {
    DBR_STEP_NONE,
    DBR_STEP_ADD_GROUPS,   /* until there are `n_groups` */
    DBR_STEP_FOUND,        /* `added` are all its assignments, the founder first */
    DBR_STEP_ASSIGNMENTS,  /* `leaving`, `revived` and `added`, all at once */
    DBR_STEP_LEADER,       /* `assignment` should lead */
    DBR_STEP_DROP_REQUEST, /* the operator's move of `assignment` cannot happen */
    DBR_STEP_FORGET        /* nobody needs the row of `assignment` */
};

/* Why an assignment leaves, or why one is added. */
enum dbr_placement_cause {
    DBR_CAUSE_LACKS_VOTER,
    DBR_CAUSE_REMOVED,
    DBR_CAUSE_SILENT,
    DBR_CAUSE_NO_ROOM,
    DBR_CAUSE_REQUEST,
    DBR_CAUSE_SURPLUS,
    DBR_CAUSE_ZONE,
    DBR_CAUSE_RELAY,
    DBR_CAUSE_BALANCE
};

/* It points into the directory. */
struct dbr_placement_step {
    enum dbr_placement_step_type type;
    enum dbr_placement_cause cause;
    const struct dbr_directory_group *group;
    const struct dbr_assignment *assignment;
    const struct dbr_assignment *leaving; /* NULL: none */
    /* it was leaving, and is wanted again; or NULL */
    const struct dbr_assignment *revived;
    struct dbr_peer_id added[DBR_VOTERS_MAX];
    size_t n_added;
    uint32_t n_groups;
};

enum dbr_placement_wait_type {
    DBR_WAIT_NONE,
    DBR_WAIT_SILENT,      /* `peer` is replaced in `ms`, unless it returns */
    DBR_WAIT_MANY_SILENT, /* `peer` is silent, and so are half of the members */
    DBR_WAIT_NO_MAJORITY,
    DBR_WAIT_NO_MEMBER, /* that could take an assignment */
    DBR_WAIT_TARGET,    /* `peer`, which the operator has chosen, cannot take it now */
    DBR_WAIT_TURN       /* other moves run */
};

struct dbr_placement_wait {
    enum dbr_placement_wait_type type;
    struct dbr_peer_id peer;
    uint64_t ms;
};

void dbr_placement_finish(struct dbr_placement *placement);
/* Takes the present state, in O(n log n). The next two functions need the directory of
 * the last look. 0, or ENOMEM: then do not call them. */
int dbr_placement_look(struct dbr_placement *placement,
                       const struct dbr_placement_view *view, dbr_time now);
/* False: there is no step now. */
bool dbr_placement_next(struct dbr_placement_step *out, struct dbr_placement *placement);
/* Why a step that the group needs does not begin. */
struct dbr_placement_wait dbr_placement_waits(struct dbr_placement *placement,
                                              uint32_t group);

/* Why the assignments of removed members cannot leave the group, however long placement
 * waits: NO_MAJORITY, NO_MEMBER or NONE. */
enum dbr_placement_wait_type dbr_placement_blocks(struct dbr_placement *placement,
                                                  uint32_t group);
/* The same for the first group of `peer`, if all assignments of removed members need room
 * at once. The last look had no place for `peer`, and is used up. `ends` tells for each
 * group of the directory whether it ends with the removal. */
enum dbr_placement_wait_type dbr_placement_try_removal(uint32_t *group,
                                                       struct dbr_placement *placement,
                                                       const struct dbr_peer_id *peer,
                                                       const bool *ends);

/* Adds all assignments of a group whose founder, one of `places`, begins with data.
 * False: the founder has no room, or the assignments would be no majority of the usual
 * voters. */
bool dbr_placement_seed(struct dbr_commands *c, const struct dbr_directory *directory,
                        const struct dbr_place *places, size_t n_places, size_t voters,
                        uint32_t group, const struct dbr_place *founder);

#endif

/* For the files of placement.h: the members, groups and assignments with links between
 * them, and the clocks that each map takes over from the one before. */
#ifndef DBR_CLUSTER_PLACEMENT_MAP_H
#define DBR_CLUSTER_PLACEMENT_MAP_H

#include "cluster/placement/placement.h"

struct dbr_map_member {
    struct dbr_place place;
    size_t age;      /* 0: the oldest */
    bool is_removed; /* then each of its assignments has such an item */
    bool is_lost;    /* silent for the time of replace_after */
    dbr_time heard_at;
    /* A cut of some seconds must move no data. And a member that needs a relay only for
     * the peers of its replicas must not get these back at once. */
    enum dbr_reach lasting_reach;
    dbr_time lasting_until;
    dbr_time worse_since; /* NEVER: its mark is not worse than `lasting_reach` */
    struct dbr_map_assignment *assignments;
    uint32_t n_live;
    uint32_t n_staying;
    uint32_t n_led;
    /* Of the search that runs. */
    struct dbr_map_search {
        uint32_t n_shared;
        bool is_mate;
        bool is_holder;
        bool has_lost_it;
        bool is_reached;
        struct dbr_map_member *next;
    } search;
};

struct dbr_map_assignment {
    const struct dbr_assignment *row;
    struct dbr_map_member *member;
    struct dbr_map_group *group; /* NULL: it has no row, or it is away */
    struct dbr_map_assignment *next_of_member;
    struct dbr_map_assignment *next_of_group;
};

struct dbr_map_group {
    const struct dbr_directory_group *row;
    uint32_t id;
    struct dbr_map_assignment *assignments; /* by number */
    uint32_t n_live;
    uint32_t n_staying;
    uint32_t n_wanted;
    bool has_majority;
    bool is_whole;   /* the members of all live assignments are online */
    bool is_moving;  /* an assignment leaves, or does not vote yet */
    bool is_copying; /* it moves, and those that it needs for that are online */
    uint64_t newest; /* the number of an assignment */
    dbr_time moving_since;
};

struct dbr_placement_map {
    const struct dbr_directory *directory;
    uint32_t voters;
    uint64_t replace_ms;
    dbr_time now;
    struct dbr_map_member *members; /* by peer; the removed ones follow them */
    size_t n_members;
    size_t n_removed;
    struct dbr_map_group *groups; /* by id */
    size_t n_groups;
    struct dbr_map_assignment *assignments;
    size_t n_assignments;
    uint32_t n_lost;
    uint32_t n_awaited; /* silent members with assignments, which are not lost yet */
    bool are_many_silent;
    /* After a recovery of group 0, the members that have not joined again are awaited
     * until none has joined for the time of replace_after. */
    dbr_time joined_at;
    dbr_time awaited_until;
    bool is_recovering; /* such a member is awaited */
};

/* The members that will have the assignments of a group. */
struct dbr_map_team {
    const struct dbr_map_group *group; /* NULL: it has no row yet */
    bool begins_again;                 /* its present assignments do not count */
    bool heals;                        /* a member that has lost its folder comes first */
    bool uses_reserve;                 /* the group would else lack a voter */
    struct dbr_map_member *members[DBR_VOTERS_MAX];
    size_t n;
};

#define DBR_FOREACH_ASSIGNMENT(assignment, group)                                        \
    for (struct dbr_map_assignment * (assignment) = (group)->assignments;                \
         (assignment) != NULL; (assignment) = (assignment)->next_of_group)

static inline bool dbr_map_stays(const struct dbr_map_assignment *assignment)
{
    return assignment->row->state < DBR_ASSIGNMENT_LEAVING;
}

static inline bool dbr_map_has_voted(const struct dbr_map_assignment *assignment)
{
    return assignment->row->number <= assignment->group->row->voted;
}

static inline enum dbr_reach dbr_map_reach(const struct dbr_map_member *member)
{
    enum dbr_reach told = member->place.marks.reach;
    return told > member->lasting_reach ? told : member->lasting_reach;
}

static inline bool dbr_map_has_reserve(const struct dbr_map_member *member)
{
    return member->place.is_online && !member->is_removed &&
           !member->place.marks.lacks_room &&
           member->n_live < (member->place.has_reserve ? DBR_ASSIGNMENTS_WITH_RESERVE
                                                       : DBR_ASSIGNMENTS_MAX);
}

static inline bool dbr_map_has_room(const struct dbr_map_member *member)
{
    return dbr_map_has_reserve(member) && member->n_live < DBR_ASSIGNMENTS_MAX;
}

/* `old` can be NULL. NULL: out of memory. */
struct dbr_placement_map *dbr_map_create(const struct dbr_placement_view *view,
                                         const struct dbr_placement_map *old,
                                         dbr_time now);
void dbr_map_destroy(struct dbr_placement_map *map);
/* NULL: there is none. */
struct dbr_map_member *dbr_map_member(const struct dbr_placement_map *map,
                                      const struct dbr_peer_id *peer);
struct dbr_map_group *dbr_map_group(const struct dbr_placement_map *map, uint32_t id);

/* ---- placement/choice.c ---- */

/* The members of the assignments that stay, but for `without`, which can be NULL. */
struct dbr_map_team dbr_map_team(const struct dbr_map_group *group,
                                 const struct dbr_map_assignment *without);
/* What a member with this reach adds to the team's need for relays; 0 is best. */
unsigned dbr_map_burden(const struct dbr_map_team *team, enum dbr_reach reach);
/* The cost (zones.h) of this member beside the team. */
unsigned dbr_map_zone_cost(const struct dbr_map_team *team,
                           const struct dbr_map_member *member);
/* Whether the member can open the files of the group, which can be NULL. */
bool dbr_map_has_files(const struct dbr_map_member *member,
                       const struct dbr_map_group *group);
/* The best member for one more assignment, in O(members). NULL: none has room. */
struct dbr_map_member *dbr_map_choose(struct dbr_placement_map *map,
                                      const struct dbr_map_team *team);
/* The move that spreads a group over the zones, or saves a relay, or with the setting
 * `groups` evens out the assignments. */
bool dbr_map_improve(struct dbr_placement_step *out, struct dbr_placement_map *map);

/* ---- placement/leaders.c ---- */

/* For a group whose `leader` cannot lead. */
bool dbr_map_replace_leader(struct dbr_placement_step *out,
                            const struct dbr_placement_map *map);
bool dbr_map_spread_leaders(struct dbr_placement_step *out,
                            struct dbr_placement_map *map);

#endif

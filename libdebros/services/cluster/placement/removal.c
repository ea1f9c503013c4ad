/* Whether the assignments of removed members can leave their groups. */
#include "cluster/placement/map.h"

static bool is_in_team(const struct dbr_map_team *team,
                       const struct dbr_map_member *member)
{
    for (size_t i = 0; i < team->n; i++) {
        if (team->members[i] == member) {
            return true;
        }
    }
    return false;
}

/* Each one that is found has one assignment more afterwards. */
static void add_successors(struct dbr_placement_map *map, struct dbr_map_team *team)
{
    struct dbr_map_member *next = NULL;
    while (team->n < team->group->n_wanted &&
           (next = dbr_map_choose(map, team)) != NULL) {
        team->members[team->n++] = next;
        next->n_live++;
        next->n_staying++;
    }
}

/* A silent member returns, or is given up; then the group wants fewer assignments. And a
 * member whose replica of this group leaves can get one again. */
static bool lacks_room(const struct dbr_placement_map *map,
                       const struct dbr_map_team *team)
{
    for (size_t i = 0; i < map->n_members && team->n < team->group->n_wanted; i++) {
        const struct dbr_map_member *member = &map->members[i];
        if (member->place.is_online && !member->search.is_holder &&
            !is_in_team(team, member)) {
            return true;
        }
    }
    return false;
}

/* A group that is not open has no data of its own, and can begin again. */
static enum dbr_placement_wait_type
judge(struct dbr_placement_map *map, const struct dbr_map_group *group, bool takes_room)
{
    struct dbr_map_team team = {.group = group, .uses_reserve = true};
    size_t n_online = 0;
    if (group == NULL || !group->row->is_open) {
        return DBR_WAIT_NONE;
    }
    DBR_FOREACH_ASSIGNMENT(assignment, group)
    {
        if (dbr_map_stays(assignment) && !assignment->member->is_removed &&
            team.n < DBR_VOTERS_MAX) {
            team.members[team.n++] = assignment->member;
        }
    }
    size_t n_before = team.n;
    add_successors(map, &team);
    for (size_t i = 0; i < team.n; i++) {
        n_online += team.members[i]->place.is_online;
        team.members[i]->n_live -= i >= n_before && !takes_room;
        team.members[i]->n_staying -= i >= n_before && !takes_room;
    }
    if (group->has_majority && lacks_room(map, &team)) {
        return DBR_WAIT_NO_MEMBER;
    }
    return group->has_majority && 2 * n_online > team.n ? DBR_WAIT_NONE
                                                        : DBR_WAIT_NO_MAJORITY;
}

enum dbr_placement_wait_type dbr_placement_blocks(struct dbr_placement *placement,
                                                  uint32_t group)
{
    return judge(placement->map, dbr_map_group(placement->map, group), false);
}

/* Of the groups that end, and those that leave anyway. */
static void free_assignments(struct dbr_placement_map *map, const bool *ends)
{
    for (size_t i = 0; i < map->n_groups; i++) {
        DBR_FOREACH_ASSIGNMENT(assignment, &map->groups[i])
        {
            assignment->member->n_live -= dbr_assignment_is_live(assignment->row) &&
                                          (ends[i] || !dbr_map_stays(assignment));
        }
    }
}

enum dbr_placement_wait_type dbr_placement_try_removal(uint32_t *group,
                                                       struct dbr_placement *placement,
                                                       const struct dbr_peer_id *peer,
                                                       const bool *ends)
{
    struct dbr_placement_map *map = placement->map;
    free_assignments(map, ends);
    for (size_t i = 0; i < map->n_groups; i++) {
        enum dbr_placement_wait_type why =
            ends[i] ? DBR_WAIT_NONE : judge(map, &map->groups[i], true);
        *group = map->groups[i].id;
        if (why != DBR_WAIT_NONE &&
            dbr_directory_has_peer(map->directory, *group, peer)) {
            return why;
        }
    }
    return DBR_WAIT_NONE;
}

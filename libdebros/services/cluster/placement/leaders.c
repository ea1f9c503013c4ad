/* Which replica of each group should lead. A member that restarts keeps its groups: they
 * elect others meanwhile, and hand back later (group/lead.h). */
#include "cluster/placement/map.h"

static bool can_lead(const struct dbr_map_assignment *assignment)
{
    const struct dbr_map_member *member = assignment->member;
    return dbr_map_stays(assignment) && dbr_map_has_voted(assignment) &&
           !member->is_removed && !member->is_lost && !member->place.marks.has_slow_disk;
}

static unsigned distance_of(const struct dbr_map_assignment *assignment)
{
    return (unsigned)assignment->member->place.is_far << 8 |
           dbr_map_reach(assignment->member);
}

/* No other replica that can lead is nearer: by the leaders' zone, or else by reach. */
static bool is_fit(const struct dbr_map_assignment *assignment)
{
    bool has_better = false;
    DBR_FOREACH_ASSIGNMENT(other, assignment->group)
    {
        has_better |= can_lead(other) && distance_of(other) < distance_of(assignment);
    }
    return can_lead(assignment) && !has_better;
}

static bool is_at_rest(const struct dbr_map_group *group)
{
    return group->row->is_open && !group->is_moving;
}

static bool should_lead(const struct dbr_map_assignment *assignment)
{
    return assignment->row->number == assignment->group->row->leader;
}

static bool make_leader(struct dbr_placement_step *out,
                        const struct dbr_map_assignment *assignment)
{
    *out = (struct dbr_placement_step){.type = DBR_STEP_LEADER,
                                       .group = assignment->group->row,
                                       .assignment = assignment->row};
    return true;
}

/* NULL: the group keeps its leader. */
static const struct dbr_map_assignment *successor_of(const struct dbr_map_group *group)
{
    const struct dbr_map_assignment *best = NULL;
    DBR_FOREACH_ASSIGNMENT(assignment, group)
    {
        if (is_fit(assignment) && should_lead(assignment)) {
            return NULL;
        }
        if (is_fit(assignment) &&
            (best == NULL || assignment->member->n_led < best->member->n_led)) {
            best = assignment;
        }
    }
    return best;
}

bool dbr_map_replace_leader(struct dbr_placement_step *out,
                            const struct dbr_placement_map *map)
{
    for (size_t i = 0; i < map->n_groups; i++) {
        const struct dbr_map_group *group = &map->groups[i];
        const struct dbr_map_assignment *assignment =
            is_at_rest(group) ? successor_of(group) : NULL;
        if (assignment != NULL) {
            return make_leader(out, assignment);
        }
    }
    return false;
}

/* ---- Even shares ------------------------------------------------------------------- */

struct queue {
    struct dbr_map_member *first;
    struct dbr_map_member **end;
};

static void reach(struct queue *queue, struct dbr_map_member *member)
{
    member->search.is_reached = true;
    *queue->end = member;
    queue->end = &member->search.next;
}

/* Returns an assignment of the group whose member leads at most `few` groups, or NULL. */
static const struct dbr_map_assignment *
pass_on(struct queue *queue, const struct dbr_map_group *group, uint32_t few)
{
    DBR_FOREACH_ASSIGNMENT(assignment, group)
    {
        if (assignment->member->search.is_reached ||
            !assignment->member->place.is_online || !is_fit(assignment)) {
            continue;
        }
        if (assignment->member->n_led <= few) {
            return assignment;
        }
        reach(queue, assignment->member);
    }
    return NULL;
}

/* A breadth-first search from the members that lead `many` groups, for one that leads two
 * fewer. Each member on the way can pass one group on to the next. It returns the last
 * step, which makes the way shorter. */
static const struct dbr_map_assignment *find_way(struct dbr_placement_map *map,
                                                 uint32_t many)
{
    struct queue queue = {.end = &queue.first};
    const struct dbr_map_assignment *found = NULL;
    for (size_t i = 0; i < map->n_members; i++) {
        map->members[i].search = (struct dbr_map_search){0};
        if (map->members[i].n_led >= many) {
            reach(&queue, &map->members[i]);
        }
    }
    for (const struct dbr_map_member *member = queue.first;
         member != NULL && found == NULL; member = member->search.next) {
        for (const struct dbr_map_assignment *assignment = member->assignments;
             assignment != NULL && found == NULL;
             assignment = assignment->next_of_member) {
            if (should_lead(assignment) && is_at_rest(assignment->group)) {
                found = pass_on(&queue, assignment->group, many - 2);
            }
        }
    }
    return found;
}

bool dbr_map_spread_leaders(struct dbr_placement_step *out, struct dbr_placement_map *map)
{
    uint32_t most = 0;
    for (size_t i = 0; i < map->n_members; i++) {
        most = map->members[i].n_led > most ? map->members[i].n_led : most;
    }
    for (uint32_t many = most; many >= 2; many--) {
        const struct dbr_map_assignment *assignment = find_way(map, many);
        if (assignment != NULL) {
            return make_leader(out, assignment);
        }
    }
    return false;
}

/* Which replica of each group should lead. A member that restarts keeps its groups: they
 * elect others meanwhile, and hand back later (group/lead.h). */
#include "cluster/placement/map.h"

static bool can_lead(const struct dbr_map_seat *seat)
{
    const struct dbr_map_member *member = seat->member;
    return dbr_map_stays(seat) && dbr_map_has_voted(seat) && !member->is_removed &&
           !member->is_lost && !member->place.marks.has_slow_disk;
}

static unsigned distance_of(const struct dbr_map_seat *seat)
{
    return (unsigned)seat->member->place.is_far << 8 | dbr_map_reach(seat->member);
}

/* No other replica that can lead is nearer: by the leaders' zone, or else by reach. */
static bool is_fit(const struct dbr_map_seat *seat)
{
    bool has_better = false;
    DBR_FOREACH_SEAT(other, seat->group)
    {
        has_better |= can_lead(other) && distance_of(other) < distance_of(seat);
    }
    return can_lead(seat) && !has_better;
}

static bool is_at_rest(const struct dbr_map_group *group)
{
    return group->row->is_open && !group->is_moving;
}

static bool should_lead(const struct dbr_map_seat *seat)
{
    return seat->row->number == seat->group->row->leader;
}

static bool make_leader(struct dbr_placement_step *out, const struct dbr_map_seat *seat)
{
    *out = (struct dbr_placement_step){
        .type = DBR_STEP_LEADER, .group = seat->group->row, .seat = seat->row};
    return true;
}

/* NULL: the group keeps its leader. */
static const struct dbr_map_seat *successor_of(const struct dbr_map_group *group)
{
    const struct dbr_map_seat *best = NULL;
    DBR_FOREACH_SEAT(seat, group)
    {
        if (is_fit(seat) && should_lead(seat)) {
            return NULL;
        }
        if (is_fit(seat) && (best == NULL || seat->member->n_led < best->member->n_led)) {
            best = seat;
        }
    }
    return best;
}

bool dbr_map_replace_leader(struct dbr_placement_step *out,
                            const struct dbr_placement_map *map)
{
    for (size_t i = 0; i < map->n_groups; i++) {
        const struct dbr_map_group *group = &map->groups[i];
        const struct dbr_map_seat *seat = is_at_rest(group) ? successor_of(group) : NULL;
        if (seat != NULL) {
            return make_leader(out, seat);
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

/* Returns a seat of the group whose member leads at most `few` groups, or NULL. */
static const struct dbr_map_seat *pass_on(struct queue *queue,
                                          const struct dbr_map_group *group, uint32_t few)
{
    DBR_FOREACH_SEAT(seat, group)
    {
        if (seat->member->search.is_reached || !seat->member->place.is_online ||
            !is_fit(seat)) {
            continue;
        }
        if (seat->member->n_led <= few) {
            return seat;
        }
        reach(queue, seat->member);
    }
    return NULL;
}

/* A breadth-first search from the members that lead `many` groups, for one that leads two
 * fewer. Each member on the way can pass one group on to the next. It returns the last
 * step, which makes the way shorter. */
static const struct dbr_map_seat *find_way(struct dbr_placement_map *map, uint32_t many)
{
    struct queue queue = {.end = &queue.first};
    const struct dbr_map_seat *found = NULL;
    for (size_t i = 0; i < map->n_members; i++) {
        map->members[i].search = (struct dbr_map_search){0};
        if (map->members[i].n_led >= many) {
            reach(&queue, &map->members[i]);
        }
    }
    for (const struct dbr_map_member *member = queue.first;
         member != NULL && found == NULL; member = member->search.next) {
        for (const struct dbr_map_seat *seat = member->seats;
             seat != NULL && found == NULL; seat = seat->next_of_member) {
            if (should_lead(seat) && is_at_rest(seat->group)) {
                found = pass_on(&queue, seat->group, many - 2);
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
        const struct dbr_map_seat *seat = find_way(map, many);
        if (seat != NULL) {
            return make_leader(out, seat);
        }
    }
    return false;
}

#include "cluster/placement/map.h"

#include <stdlib.h>

#include "base/alloc.h"

#define LASTING_REACH_MS 86400000U

/* ---- Searches ---------------------------------------------------------------------- */

/* A member begins with its peer id, so either can be the key. */
static int compare_peers(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct dbr_peer_id));
}

static int compare_group(const void *key, const void *item)
{
    uint32_t a = *(const uint32_t *)key;
    uint32_t b = ((const struct dbr_map_group *)item)->id;
    return (a > b) - (a < b);
}

struct dbr_map_member *dbr_map_member(const struct dbr_placement_map *map,
                                      const struct dbr_peer_id *peer)
{
    return map == NULL ? NULL
                       : bsearch(peer, map->members, map->n_members,
                                 sizeof(*map->members), compare_peers);
}

struct dbr_map_group *dbr_map_group(const struct dbr_placement_map *map, uint32_t id)
{
    return map == NULL ? NULL
                       : bsearch(&id, map->groups, map->n_groups, sizeof(*map->groups),
                                 compare_group);
}

/* ---- Links ------------------------------------------------------------------------- */

static struct dbr_map_member *holder_of(struct dbr_placement_map *map,
                                        const struct dbr_placement_view *view,
                                        const struct dbr_assignment *row)
{
    struct dbr_map_member *member = dbr_map_member(map, &row->peer);
    if (member == NULL) {
        member = &map->members[map->n_members + map->n_removed++];
        member->is_removed = true;
        member->place.peer = row->peer;
        member->place.is_online =
            view->is_connected != NULL && view->is_connected(view->data, &row->peer);
    }
    return member;
}

static void link_assignment(struct dbr_map_assignment *assignment)
{
    struct dbr_map_member *member = assignment->member;
    struct dbr_map_group *group = assignment->group;
    assignment->next_of_member = member->assignments;
    member->assignments = assignment;
    assignment->next_of_group = group->assignments;
    group->assignments = assignment;
    member->n_live += dbr_assignment_is_live(assignment->row);
    group->n_live += dbr_assignment_is_live(assignment->row);
    if (dbr_map_stays(assignment)) {
        member->n_staying++;
        member->n_led += assignment->row->number == group->row->leader;
        group->n_staying++;
        group->newest = group->newest != 0 ? group->newest : assignment->row->number;
    }
}

static void link_all(struct dbr_placement_map *map, const struct dbr_placement_view *view)
{
    const struct dbr_directory *directory = view->directory;
    for (size_t i = 0; i < map->n_members; i++) {
        map->members[i].place = view->places[i];
        map->members[i].age = i;
    }
    qsort(map->members, map->n_members, sizeof(*map->members), compare_peers);
    for (size_t i = 0; i < map->n_groups; i++) {
        map->groups[i].row = &directory->groups[i];
        map->groups[i].id = directory->groups[i].id;
    }
    for (size_t i = map->n_assignments; i-- > 0;) {
        struct dbr_map_assignment *assignment = &map->assignments[i];
        assignment->row = &directory->assignments[i];
        assignment->member = holder_of(map, view, assignment->row);
        assignment->group = dbr_map_group(map, assignment->row->group);
        if (assignment->group != NULL && assignment->group->row->is_away) {
            /* Its rows may be wrong, so nothing is decided by them. */
            assignment->member->n_live += dbr_assignment_is_live(assignment->row);
            assignment->group = NULL;
        } else if (assignment->group != NULL) {
            link_assignment(assignment);
        }
    }
}

/* ---- Clocks ------------------------------------------------------------------------ */

static void time_reach(const struct dbr_placement_map *map, struct dbr_map_member *member,
                       const struct dbr_map_member *old)
{
    enum dbr_reach told = member->place.marks.reach;
    member->worse_since = DBR_TIME_NEVER;
    if (old != NULL && old->lasting_until > map->now) {
        member->lasting_reach = old->lasting_reach;
        member->lasting_until = old->lasting_until;
    }
    if (told > member->lasting_reach) {
        member->worse_since =
            dbr_time_min(old != NULL ? old->worse_since : map->now, map->now);
    }
    if (told == member->lasting_reach ||
        dbr_time_add(member->worse_since, map->replace_ms) <= map->now) {
        member->lasting_reach = told;
        member->lasting_until = dbr_time_add(map->now, LASTING_REACH_MS);
    }
}

/* If half of the members are silent, the fault may be on this side. Their clocks stand at
 * 0 meanwhile, because they will not all return in the same second. */
static void time_members(struct dbr_placement_map *map,
                         const struct dbr_placement_map *before)
{
    size_t n_online = 0;
    size_t n_silent = 0;
    for (size_t i = 0; i < map->n_members; i++) {
        n_online += map->members[i].place.is_online;
        n_silent += !map->members[i].place.is_online && map->members[i].n_staying > 0;
    }
    map->are_many_silent = n_silent > 0 && n_silent >= n_online;
    for (size_t i = 0; i < map->n_members; i++) {
        struct dbr_map_member *member = &map->members[i];
        const struct dbr_map_member *old = dbr_map_member(before, &member->place.peer);
        bool is_heard = member->place.is_online || old == NULL || map->are_many_silent;
        member->heard_at = is_heard ? map->now : old->heard_at;
        member->is_lost = dbr_time_add(member->heard_at, map->replace_ms) <= map->now;
        map->n_lost += member->is_lost;
        map->n_awaited +=
            !member->place.is_online && !member->is_lost && member->n_staying > 0;
        time_reach(map, member, old);
    }
}

static void time_recovery(struct dbr_placement_map *map,
                          const struct dbr_placement_map *before)
{
    bool has_grown = before == NULL || before->n_members < map->n_members;
    map->joined_at = has_grown ? map->now : before->joined_at;
    map->awaited_until = dbr_time_add(map->joined_at, map->replace_ms);
    for (size_t i = 0; i < map->n_assignments; i++) {
        const struct dbr_assignment *row = map->assignments[i].row;
        map->is_recovering |= row->is_absent && dbr_assignment_is_live(row) &&
                              map->awaited_until > map->now;
    }
}

/* A lost member counts only where it has an assignment: there it stays until another one
 * can take its place. */
static void judge_group(const struct dbr_placement_map *map, struct dbr_map_group *group,
                        const struct dbr_map_group *old)
{
    size_t n_possible = map->n_members - map->n_lost;
    uint32_t n_voters = 0;
    uint32_t n_answering = 0;
    bool lacks_target = false;
    group->is_whole = true;
    DBR_FOREACH_ASSIGNMENT(assignment, group)
    {
        bool is_online = assignment->member->place.is_online;
        bool votes = dbr_map_has_voted(assignment) ||
                     assignment->row->state == DBR_ASSIGNMENT_FOUNDER;
        if (dbr_assignment_is_live(assignment->row)) {
            n_possible += dbr_map_stays(assignment) && assignment->member->is_lost;
            n_voters += votes;
            n_answering += votes && is_online;
            lacks_target |= dbr_map_stays(assignment) && !votes && !is_online;
            group->is_whole &= is_online;
            group->is_moving |= !votes || !dbr_map_stays(assignment);
        }
    }
    group->n_wanted = n_possible < map->voters ? (uint32_t)n_possible : map->voters;
    group->has_majority = 2 * n_answering > n_voters;
    group->is_copying =
        group->row->is_open && group->is_moving && group->has_majority && !lacks_target;
    bool goes_on = old != NULL && old->is_moving && old->newest == group->newest;
    group->moving_since = goes_on ? old->moving_since : map->now;
}

/* ---- Life -------------------------------------------------------------------------- */

struct dbr_placement_map *dbr_map_create(const struct dbr_placement_view *view,
                                         const struct dbr_placement_map *old,
                                         dbr_time now)
{
    const struct dbr_directory *directory = view->directory;
    struct dbr_placement_map *map = dbr_calloc(1, sizeof(*map));
    if (map == NULL) {
        return NULL;
    }
    *map = (struct dbr_placement_map){
        .directory = directory,
        .voters = view->voters < DBR_VOTERS_MAX ? view->voters : DBR_VOTERS_MAX,
        .replace_ms =
            directory->replace_ms != 0 ? directory->replace_ms : DBR_PLACEMENT_REPLACE_MS,
        .now = now,
        .members = dbr_calloc(view->n_places + directory->n_assignments + 1,
                              sizeof(*map->members)),
        .n_members = view->n_places,
        .groups = dbr_calloc(directory->n_groups + 1, sizeof(*map->groups)),
        .n_groups = directory->n_groups,
        .assignments =
            dbr_calloc(directory->n_assignments + 1, sizeof(*map->assignments)),
        .n_assignments = directory->n_assignments};
    if (map->members == NULL || map->groups == NULL || map->assignments == NULL) {
        dbr_map_destroy(map);
        return NULL;
    }
    link_all(map, view);
    time_members(map, old);
    time_recovery(map, old);
    for (size_t i = 0; i < map->n_groups; i++) {
        judge_group(map, &map->groups[i], dbr_map_group(old, map->groups[i].id));
    }
    return map;
}

void dbr_map_destroy(struct dbr_placement_map *map)
{
    if (map != NULL) {
        dbr_free(map->members);
        dbr_free(map->groups);
        dbr_free(map->assignments);
        dbr_free(map);
    }
}

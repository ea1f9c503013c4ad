/* Which member gets an assignment, and which assignment would be better at another
 * member. */
#include "base/check.h"
#include "cluster/members/zones.h"
#include "cluster/placement/map.h"

#define N_REACHES (DBR_REACH_HIDDEN + 1)

struct dbr_map_team dbr_map_team(const struct dbr_map_group *group,
                                 const struct dbr_map_assignment *without)
{
    struct dbr_map_team team = {.group = group};
    DBR_FOREACH_ASSIGNMENT(assignment, group)
    {
        if (assignment != without && dbr_map_stays(assignment) &&
            team.n < DBR_COUNT(team.members)) {
            team.members[team.n++] = assignment->member;
        }
    }
    return team;
}

/* As in voters.c: a member that others can dial is in the way only if two of the group
 * need a relay, because they may need it for each other. */
unsigned dbr_map_burden(const struct dbr_map_team *team, enum dbr_reach reach)
{
    bool has_relayed = false;
    for (size_t i = 0; i < team->n; i++) {
        has_relayed |= dbr_map_reach(team->members[i]) != DBR_REACH_DIRECT;
    }
    return 2U * (reach == DBR_REACH_HIDDEN) + (reach != DBR_REACH_DIRECT && has_relayed);
}

unsigned dbr_map_zone_cost(const struct dbr_map_team *team,
                           const struct dbr_map_member *member)
{
    unsigned n_mates = 0;
    for (size_t i = 0; i < team->n; i++) {
        n_mates += dbr_zone_is_shared(member->place.marks.zone,
                                      team->members[i]->place.marks.zone);
    }
    return dbr_zone_cost(n_mates, member->place.is_far);
}

/* ---- One more assignment ----------------------------------------------------------- */

static void mark_mate(struct dbr_map_member *mate, const struct dbr_map_group *own)
{
    mate->search.is_mate = true;
    for (const struct dbr_map_assignment *at = mate->assignments; at != NULL;
         at = at->next_of_member) {
        if (at->group == own || !dbr_map_stays(at)) {
            continue;
        }
        DBR_FOREACH_ASSIGNMENT(assignment, at->group)
        {
            assignment->member->search.n_shared += dbr_map_stays(assignment);
        }
    }
}

static void mark(struct dbr_placement_map *map, const struct dbr_map_team *team)
{
    for (size_t i = 0; i < map->n_members; i++) {
        map->members[i].search = (struct dbr_map_search){0};
    }
    for (size_t i = 0; i < team->n; i++) {
        mark_mate(team->members[i], team->group);
    }
    if (team->group == NULL) {
        return;
    }
    DBR_FOREACH_ASSIGNMENT(assignment, team->group)
    {
        assignment->member->search.is_holder |= dbr_assignment_is_live(assignment->row);
        assignment->member->search.has_lost_it |=
            assignment->row->state == DBR_ASSIGNMENT_LOST;
    }
}

bool dbr_map_has_files(const struct dbr_map_member *member,
                       const struct dbr_map_group *group)
{
    uint32_t max = member->place.marks.max_namespaces;
    uint64_t n = group != NULL ? group->row->n_namespaces : 0;
    if (max == 0 || n == 0) {
        return true;
    }
    for (const struct dbr_map_assignment *assignment = member->assignments;
         assignment != NULL; assignment = assignment->next_of_member) {
        if (assignment->group != group && dbr_assignment_is_live(assignment->row)) {
            n += assignment->group->row->n_namespaces;
        }
    }
    return n <= max;
}

static bool is_candidate(const struct dbr_map_member *member,
                         const struct dbr_map_team *team)
{
    if (!dbr_map_has_files(member, team->group)) {
        return false;
    }
    if (member->search.is_holder) {
        return team->begins_again && !member->search.is_mate && member->place.is_online &&
               !member->place.marks.lacks_room;
    }
    return !member->search.is_mate &&
           (team->uses_reserve ? dbr_map_has_reserve(member) : dbr_map_has_room(member));
}

/* Members that share groups share connections, and fewer pairs of lost members stop a
 * group. The lowest rank is the best. */
static uint64_t rank_of(const struct dbr_map_member *member,
                        const struct dbr_map_team *team)
{
    const struct dbr_map_search *search = &member->search;
    uint64_t assignments =
        member->n_staying - (search->is_holder && member->n_staying > 0);
    uint64_t rank = member->n_live - search->is_holder >= DBR_ASSIGNMENTS_MAX;
    rank = rank << 6 | dbr_map_zone_cost(team, member);
    rank = rank << 2 | dbr_map_burden(team, dbr_map_reach(member));
    rank = rank << 1 | !(team->heals && search->has_lost_it);
    rank = rank << 8 | (uint8_t)assignments;
    rank = rank << 16 | (uint16_t)(UINT16_MAX - search->n_shared);
    rank = rank << 1 | member->place.has_group_0;
    return rank << 24 | (uint32_t)member->age;
}

struct dbr_map_member *dbr_map_choose(struct dbr_placement_map *map,
                                      const struct dbr_map_team *team)
{
    struct dbr_map_member *best = NULL;
    uint64_t lowest = UINT64_MAX;
    mark(map, team);
    for (size_t i = 0; i < map->n_members; i++) {
        struct dbr_map_member *member = &map->members[i];
        uint64_t rank = is_candidate(member, team) ? rank_of(member, team) : UINT64_MAX;
        if (rank < lowest) {
            lowest = rank;
            best = member;
        }
    }
    return best;
}

/* ---- A better place ---------------------------------------------------------------- */

enum gain { NO_GAIN, BALANCE, RELAY, ZONE };

static enum gain gain_of(const struct dbr_placement_map *map,
                         const struct dbr_map_assignment *assignment,
                         const struct dbr_map_team *team, const struct dbr_map_member *to)
{
    unsigned before = dbr_map_zone_cost(team, assignment->member);
    unsigned after = dbr_map_zone_cost(team, to);
    if (after != before) {
        return after < before ? ZONE : NO_GAIN;
    }
    before = dbr_map_burden(team, assignment->member->lasting_reach);
    after = dbr_map_burden(team, dbr_map_reach(to));
    if (after != before) {
        return after < before ? RELAY : NO_GAIN;
    }
    return map->directory->is_auto && to->n_staying + 2 <= assignment->member->n_staying
               ? BALANCE
               : NO_GAIN;
}

/* The replica that should lead moves last. */
static uint32_t score_of(const struct dbr_map_assignment *assignment, enum gain gain)
{
    bool leads = assignment->row->number == assignment->group->row->leader;
    return gain == NO_GAIN
               ? 0
               : (uint32_t)gain << 16 | assignment->member->n_staying << 1 | !leads;
}

static bool may_improve(const struct dbr_map_assignment *assignment)
{
    const struct dbr_map_group *group = assignment->group;
    return group != NULL && dbr_map_stays(assignment) &&
           !assignment->member->is_removed && group->row->is_open &&
           !group->row->is_pinned && !group->is_moving && group->is_whole &&
           group->n_staying == group->n_wanted;
}

/* The emptiest member of each of the best zones. They are more than a team has, so no
 * other member with their reach is a better place for any assignment. */
struct hopes {
    const struct dbr_map_member *members[DBR_VOTERS_MAX];
    size_t n;
};

static bool is_better_hope(const struct dbr_map_member *a, const struct dbr_map_member *b)
{
    return a->place.is_far != b->place.is_far ? b->place.is_far
                                              : a->n_staying < b->n_staying;
}

static void add_hope(struct hopes *hopes, const struct dbr_map_member *member)
{
    const struct dbr_map_member **rival = hopes->members;
    bool is_new_zone = true;
    for (size_t i = 0; i < hopes->n && is_new_zone; i++) {
        const struct dbr_map_member **other = &hopes->members[i];
        is_new_zone = strcmp((*other)->place.marks.zone, member->place.marks.zone) != 0;
        rival = !is_new_zone || is_better_hope(*rival, *other) ? other : rival;
    }
    if (is_new_zone && hopes->n < DBR_VOTERS_MAX) {
        hopes->members[hopes->n++] = member;
    } else if (is_better_hope(member, *rival)) {
        *rival = member;
    }
}

/* The score if the hopes were not in its group. Few groups have these members, so few
 * assignments need a search that finds nothing. */
static uint32_t hope_of(const struct dbr_placement_map *map,
                        const struct dbr_map_assignment *assignment,
                        const struct dbr_map_team *team,
                        const struct hopes hopes[N_REACHES])
{
    enum gain best = NO_GAIN;
    for (enum dbr_reach reach = 0; reach < N_REACHES; reach++) {
        for (size_t i = 0; i < hopes[reach].n; i++) {
            enum gain gain = gain_of(map, assignment, team, hopes[reach].members[i]);
            best = gain > best ? gain : best;
        }
    }
    return score_of(assignment, best);
}

bool dbr_map_improve(struct dbr_placement_step *out, struct dbr_placement_map *map)
{
    static const enum dbr_placement_cause causes[] = {[BALANCE] = DBR_CAUSE_BALANCE,
                                                      [RELAY] = DBR_CAUSE_RELAY,
                                                      [ZONE] = DBR_CAUSE_ZONE};
    struct hopes hopes[N_REACHES] = {0};
    uint32_t best = 0;
    for (size_t i = 0; i < map->n_members; i++) {
        const struct dbr_map_member *member = &map->members[i];
        if (dbr_map_has_room(member)) {
            add_hope(&hopes[dbr_map_reach(member)], member);
        }
    }
    for (size_t i = 0; i < map->n_assignments && map->n_awaited == 0; i++) {
        const struct dbr_map_assignment *assignment = &map->assignments[i];
        if (!may_improve(assignment)) {
            continue;
        }
        struct dbr_map_team team = dbr_map_team(assignment->group, assignment);
        const struct dbr_map_member *to = hope_of(map, assignment, &team, hopes) > best
                                              ? dbr_map_choose(map, &team)
                                              : NULL;
        enum gain gain = to != NULL ? gain_of(map, assignment, &team, to) : NO_GAIN;
        if (to != NULL && score_of(assignment, gain) > best) {
            best = score_of(assignment, gain);
            *out = (struct dbr_placement_step){.type = DBR_STEP_ASSIGNMENTS,
                                               .cause = causes[gain],
                                               .group = assignment->group->row,
                                               .leaving = assignment->row,
                                               .added = {to->place.peer},
                                               .n_added = 1};
        }
    }
    return best > 0;
}

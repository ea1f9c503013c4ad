#include "cluster/placement/placement.h"

#include "cluster/groups.h"
#include "cluster/placement/map.h"

/* of silence: its group waits for this assignment to open */
#define NEW_ASSIGNMENT_MS 10000U
/* assignments of a group, with those that leave */
#define LIVE_MAX (2U * DBR_VOTERS_MAX)

/* The next step of one group, or else why there is none. */
struct plan {
    struct dbr_placement_map *map;
    const struct dbr_map_group *group;
    size_t n_running; /* moves */
    struct dbr_placement_step step;
    struct dbr_placement_wait wait;
};

/* Returns false. The first reason counts. */
static bool wait_for(struct plan *p, enum dbr_placement_wait_type type,
                     const struct dbr_map_member *member, uint64_t ms)
{
    if (p->wait.type == DBR_WAIT_NONE) {
        p->wait.type = type;
        p->wait.peer = member != NULL ? member->place.peer : (struct dbr_peer_id){0};
        p->wait.ms = ms;
    }
    return false;
}

static bool is_running(const struct dbr_placement_map *map,
                       const struct dbr_map_group *group, uint32_t patience_ms)
{
    return group->is_copying && dbr_time_add(group->moving_since, patience_ms) > map->now;
}

static size_t count_running(const struct dbr_placement_map *map, uint32_t patience_ms)
{
    size_t n = 0;
    for (size_t i = 0; i < map->n_groups; i++) {
        n += is_running(map, &map->groups[i], patience_ms);
    }
    return n;
}

/* ---- A new group ------------------------------------------------------------------- */

static bool needs_founder(const struct dbr_map_group *group)
{
    DBR_FOREACH_ASSIGNMENT(assignment, group)
    {
        const struct dbr_map_member *member = assignment->member;
        if (assignment->row->state == DBR_ASSIGNMENT_FOUNDER && member->place.is_online &&
            !member->is_removed && !member->place.marks.lacks_room) {
            return false;
        }
    }
    return !group->row->is_open && !group->row->is_seeded;
}

/* False: the team is no majority of the usual voters. */
static bool fill_team(struct dbr_placement_map *map, struct dbr_map_team *team)
{
    struct dbr_map_member *next = NULL;
    size_t usual = 0;
    for (size_t i = 0; i < map->n_members && usual < map->voters; i++) {
        usual += map->members[i].place.is_online || map->members[i].place.has_group_0;
    }
    while (team->n < map->voters && (next = dbr_map_choose(map, team)) != NULL) {
        team->members[team->n++] = next;
    }
    return 2 * team->n > usual;
}

/* The founder leads first. The oldest member comes last: it often leads group 0. */
static bool founds_better(const struct dbr_map_member *a, const struct dbr_map_member *b)
{
    if (a->place.is_far != b->place.is_far) {
        return b->place.is_far;
    }
    if (dbr_map_reach(a) != dbr_map_reach(b)) {
        return dbr_map_reach(a) < dbr_map_reach(b);
    }
    return a->n_led != b->n_led ? a->n_led < b->n_led : a->age > b->age;
}

/* All assignments come at once, or the founder would open the group alone. A group that
 * is not open has no data, so it begins again if its founder is away. */
static bool found(struct plan *p)
{
    struct dbr_map_team team = {
        .group = p->group, .begins_again = true, .uses_reserve = true};
    size_t founder = 0;
    if (!fill_team(p->map, &team)) {
        return wait_for(p, DBR_WAIT_NO_MEMBER, NULL, 0);
    }
    for (size_t i = 1; i < team.n; i++) {
        founder = founds_better(team.members[i], team.members[founder]) ? i : founder;
    }
    p->step = (struct dbr_placement_step){.type = DBR_STEP_FOUND,
                                          .group = p->group->row,
                                          .added = {team.members[founder]->place.peer},
                                          .n_added = 1};
    for (size_t i = 0; i < team.n; i++) {
        if (i != founder) {
            p->step.added[p->step.n_added++] = team.members[i]->place.peer;
        }
    }
    return true;
}

bool dbr_placement_seed(struct dbr_commands *c, const struct dbr_directory *directory,
                        const struct dbr_place *places, size_t n_places, size_t voters,
                        uint32_t group, const struct dbr_place *founder)
{
    const struct dbr_placement_view view = {.directory = directory,
                                            .places = places,
                                            .n_places = n_places,
                                            .voters = (uint32_t)voters};
    struct dbr_placement_map *map = dbr_map_create(&view, NULL, 0);
    struct dbr_map_team team = {.group = dbr_map_group(map, group),
                                .begins_again = true,
                                .members = {dbr_map_member(map, &founder->peer)},
                                .n = 1};
    bool fits = team.members[0] != NULL && dbr_map_has_room(team.members[0]) &&
                dbr_map_has_files(team.members[0], team.group) && fill_team(map, &team);
    for (size_t i = 0; fits && i < team.n; i++) {
        dbr_groups_add_assignment(c, group, &team.members[i]->place.peer,
                                  i == 0 ? DBR_ASSIGNMENT_FOUNDER
                                         : DBR_ASSIGNMENT_WANTED);
    }
    dbr_map_destroy(map);
    return fits;
}

/* Hidden members get assignments last, so they count only if there are too few others. */
static uint32_t count_wanted_groups(const struct dbr_placement_map *map)
{
    uint32_t n_all = 0;
    uint32_t n_dialed = 0;
    for (size_t i = 0; i < map->n_members; i++) {
        const struct dbr_map_member *member = &map->members[i];
        bool counts = member->place.is_online && !member->place.marks.lacks_room;
        n_all += counts;
        n_dialed += counts && dbr_map_reach(member) != DBR_REACH_HIDDEN;
    }
    uint32_t n = n_dialed >= map->voters ? n_dialed : n_all;
    return n > DBR_GROUPS_AUTO_MIN ? n : DBR_GROUPS_AUTO_MIN;
}

/* ---- Repairs ----------------------------------------------------------------------- */

/* Each way to plan a step ends here. `leaving` can be NULL. */
static bool change_assignments(struct plan *p, enum dbr_placement_cause cause,
                               const struct dbr_map_assignment *leaving)
{
    p->step.type = DBR_STEP_ASSIGNMENTS;
    p->step.cause = cause;
    p->step.group = p->group->row;
    p->step.leaving = leaving != NULL ? leaving->row : NULL;
    return true;
}

static bool has_turn(struct plan *p)
{
    const struct dbr_map_group *group = p->group;
    if (group->n_live >= LIVE_MAX) {
        return wait_for(p, DBR_WAIT_NO_MAJORITY, NULL, 0);
    }
    return !group->row->is_open || p->n_running < DBR_PLACEMENT_MOVES ||
           is_running(p->map, group, DBR_PLACEMENT_STUCK_MS) ||
           wait_for(p, DBR_WAIT_TURN, NULL, 0);
}

/* An assignment that has not left yet has the data, or room for it. It can have a vote
 * that the directory has not noted, and then it stays until all others vote. */
static const struct dbr_assignment *find_revivable(const struct dbr_map_group *group)
{
    const struct dbr_assignment *with_room = NULL;
    DBR_FOREACH_ASSIGNMENT(assignment, group)
    {
        const struct dbr_map_member *member = assignment->member;
        if (assignment->row->state != DBR_ASSIGNMENT_LEAVING ||
            !member->place.is_online || member->is_removed) {
            continue;
        }
        if (dbr_map_has_voted(assignment)) {
            return assignment->row;
        }
        if (group->row->is_open && !member->place.marks.lacks_room) {
            with_room = assignment->row;
        }
    }
    return with_room;
}

/* The assignment and its replacement change in one step. Else the group would remove a
 * voter before it knows that another one comes. With `assignment` NULL, it only adds. */
static bool replace(struct plan *p, enum dbr_placement_cause cause,
                    const struct dbr_map_assignment *assignment)
{
    struct dbr_map_team team = dbr_map_team(p->group, assignment);
    team.heals = assignment == NULL;
    team.uses_reserve = true;
    if (team.n >= p->group->n_wanted) {
        return team.n > 0 && change_assignments(p, cause, assignment);
    }
    if ((p->step.revived = find_revivable(p->group)) != NULL) {
        return change_assignments(p, cause, assignment);
    }
    struct dbr_map_member *next = NULL;
    if (!has_turn(p)) {
        return false;
    }
    while (team.n < p->group->n_wanted &&
           (next = dbr_map_choose(p->map, &team)) != NULL) {
        team.members[team.n++] = next;
        p->step.added[p->step.n_added++] = next->place.peer;
    }
    return p->step.n_added > 0 ? change_assignments(p, cause, assignment)
                               : wait_for(p, DBR_WAIT_NO_MEMBER, NULL, 0);
}

/* Without a majority the group can change nothing, and it needs this member back. */
static bool replace_silent(struct plan *p, const struct dbr_map_assignment *assignment)
{
    const struct dbr_placement_map *map = p->map;
    bool is_new = !p->group->row->is_open && !dbr_map_has_voted(assignment);
    dbr_time due =
        dbr_time_add(assignment->member->heard_at,
                     is_new && NEW_ASSIGNMENT_MS < map->replace_ms ? NEW_ASSIGNMENT_MS
                                                                   : map->replace_ms);
    if (!p->group->has_majority) {
        return wait_for(p, DBR_WAIT_NO_MAJORITY, NULL, 0);
    }
    if (map->are_many_silent) {
        return wait_for(p, DBR_WAIT_MANY_SILENT, assignment->member, 0);
    }
    return due > map->now
               ? wait_for(p, DBR_WAIT_SILENT, assignment->member, due - map->now)
               : replace(p, DBR_CAUSE_SILENT, assignment);
}

static bool repair_assignment(struct plan *p, const struct dbr_map_assignment *assignment)
{
    const struct dbr_map_member *member = assignment->member;
    if (assignment->row->is_absent && p->map->is_recovering) {
        return wait_for(p, DBR_WAIT_SILENT, member, p->map->awaited_until - p->map->now);
    }
    if (member->is_removed) {
        return replace(p, DBR_CAUSE_REMOVED, assignment);
    }
    if (!member->place.is_online) {
        return replace_silent(p, assignment);
    }
    return member->place.marks.lacks_room && !dbr_map_has_voted(assignment) &&
           assignment->row->state != DBR_ASSIGNMENT_FOUNDER && p->group->has_majority &&
           replace(p, DBR_CAUSE_NO_ROOM, assignment);
}

static bool repair(struct plan *p)
{
    const struct dbr_map_group *group = p->group;
    if (needs_founder(group)) {
        return found(p);
    }
    if (group->n_live == 0) { /* no assignment has its data, or its founder comes first */
        return group->row->is_open && wait_for(p, DBR_WAIT_NO_MAJORITY, NULL, 0);
    }
    DBR_FOREACH_ASSIGNMENT(assignment, group)
    {
        if (dbr_map_stays(assignment) && repair_assignment(p, assignment)) {
            return true;
        }
    }
    return group->n_staying < group->n_wanted && replace(p, DBR_CAUSE_LACKS_VOTER, NULL);
}

/* ---- Moves that can wait ----------------------------------------------------------- */

static bool is_holder(const struct dbr_map_group *group,
                      const struct dbr_map_member *member)
{
    bool holds = false;
    DBR_FOREACH_ASSIGNMENT(assignment, group)
    {
        holds |= assignment->member == member && dbr_assignment_is_live(assignment->row);
    }
    return holds;
}

static bool grant_request(struct plan *p, const struct dbr_map_assignment *assignment)
{
    const struct dbr_map_member *to = dbr_map_member(p->map, &assignment->row->moves_to);
    if (to == NULL || to->is_lost || is_holder(p->group, to)) {
        p->step = (struct dbr_placement_step){.type = DBR_STEP_DROP_REQUEST,
                                              .group = p->group->row,
                                              .assignment = assignment->row};
        return true;
    }
    if (!p->group->has_majority) {
        return wait_for(p, DBR_WAIT_NO_MAJORITY, NULL, 0);
    }
    if (!dbr_map_has_room(to) || !dbr_map_has_files(to, p->group)) {
        return wait_for(p, DBR_WAIT_TARGET, to, 0);
    }
    if (!has_turn(p)) {
        return false;
    }
    p->step.added[p->step.n_added++] = to->place.peer;
    return change_assignments(p, DBR_CAUSE_REQUEST, assignment);
}

static uint32_t surplus_rank(const struct dbr_map_assignment *assignment)
{
    bool leads = assignment->row->number == assignment->group->row->leader;
    struct dbr_map_team others = dbr_map_team(assignment->group, assignment);
    return dbr_map_zone_cost(&others, assignment->member) << 24 |
           (uint32_t)dbr_map_reach(assignment->member) << 16 | (uint32_t)!leads << 8 |
           assignment->member->n_staying;
}

/* After the setting `voters` was lowered. */
static bool drop_surplus(struct plan *p)
{
    const struct dbr_map_assignment *worst = NULL;
    if (p->group->n_staying <= p->map->voters || p->group->is_moving ||
        !p->group->is_whole) {
        return false;
    }
    DBR_FOREACH_ASSIGNMENT(assignment, p->group)
    {
        if (dbr_map_stays(assignment) &&
            (worst == NULL || surplus_rank(assignment) > surplus_rank(worst))) {
            worst = assignment;
        }
    }
    return change_assignments(p, DBR_CAUSE_SURPLUS, worst);
}

static bool adjust(struct plan *p)
{
    if (!p->group->row->is_open) {
        return false;
    }
    DBR_FOREACH_ASSIGNMENT(assignment, p->group)
    {
        if (dbr_map_stays(assignment) &&
            !dbr_peer_id_is_none(&assignment->row->moves_to) &&
            grant_request(p, assignment)) {
            return true;
        }
    }
    return drop_surplus(p);
}

/* Rows that no member will read again. A member deletes its own rows that have left. */
static bool forget_assignment(struct dbr_placement_step *out,
                              const struct dbr_placement_map *map)
{
    for (size_t i = 0; i < map->n_assignments; i++) {
        const struct dbr_map_assignment *assignment = &map->assignments[i];
        bool is_replaced = assignment->row->state == DBR_ASSIGNMENT_LOST &&
                           assignment->group != NULL &&
                           is_holder(assignment->group, assignment->member);
        if (!dbr_assignment_is_live(assignment->row) &&
            (is_replaced || assignment->member->is_removed)) {
            *out = (struct dbr_placement_step){.type = DBR_STEP_FORGET,
                                               .assignment = assignment->row};
            return true;
        }
    }
    return false;
}

/* ---- The order --------------------------------------------------------------------- */

static bool plan_each(struct dbr_placement_step *out, struct dbr_placement_map *map,
                      bool (*plan)(struct plan *p))
{
    size_t n_running = count_running(map, DBR_PLACEMENT_STUCK_MS);
    for (size_t i = 0; i < map->n_groups; i++) {
        struct plan p = {.map = map, .group = &map->groups[i], .n_running = n_running};
        if (plan(&p)) {
            *out = p.step;
            return true;
        }
    }
    return false;
}

/* New members first take their share of the groups that have data. Else they would have
 * only the new ones, which are empty. */
static bool add_groups(struct dbr_placement_step *out, struct dbr_placement_map *map)
{
    struct dbr_placement_step move;
    uint32_t wanted = count_wanted_groups(map);
    if (!map->directory->is_auto || map->n_groups >= wanted ||
        dbr_map_improve(&move, map)) {
        return false;
    }
    *out = (struct dbr_placement_step){.type = DBR_STEP_ADD_GROUPS, .n_groups = wanted};
    return true;
}

void dbr_placement_finish(struct dbr_placement *placement)
{
    dbr_map_destroy(placement->map);
    placement->map = NULL;
}

int dbr_placement_look(struct dbr_placement *placement,
                       const struct dbr_placement_view *view, dbr_time now)
{
    struct dbr_placement_map *map = dbr_map_create(view, placement->map, now);
    if (map == NULL) {
        return DEBROS_ENOMEM;
    }
    dbr_map_destroy(placement->map);
    placement->map = map;
    return 0;
}

/* Each move can change who should lead, so the leaders spread after the last one. */
bool dbr_placement_next(struct dbr_placement_step *out, struct dbr_placement *placement)
{
    struct dbr_placement_map *map = placement->map;
    bool may_improve = count_running(map, DBR_PLACEMENT_PATIENT_MS) < DBR_PLACEMENT_MOVES;
    if (map->is_recovering) { /* the few members that are back must not get everything */
        return plan_each(out, map, repair) || dbr_map_replace_leader(out, map);
    }
    return add_groups(out, map) || plan_each(out, map, repair) ||
           plan_each(out, map, adjust) || (may_improve && dbr_map_improve(out, map)) ||
           dbr_map_replace_leader(out, map) ||
           (count_running(map, DBR_PLACEMENT_STUCK_MS) == 0 &&
            dbr_map_spread_leaders(out, map)) ||
           forget_assignment(out, map);
}

struct dbr_placement_wait dbr_placement_waits(struct dbr_placement *placement,
                                              uint32_t group)
{
    struct plan p = {.map = placement->map,
                     .group = dbr_map_group(placement->map, group),
                     .n_running = count_running(placement->map, DBR_PLACEMENT_STUCK_MS)};
    bool has_step = p.group == NULL || repair(&p) || adjust(&p);
    return has_step ? (struct dbr_placement_wait){0} : p.wait;
}

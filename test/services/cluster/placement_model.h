/* A cluster in memory for placement.h. Its groups follow their assignments when a test
 * says so. */
#ifndef DBR_TEST_CLUSTER_PLACEMENT_MODEL_H
#define DBR_TEST_CLUSTER_PLACEMENT_MODEL_H

#include "cluster/members/zones.h"
#include "cluster/placement/placement.h"
#include "zone_oracle.h"

#define MODEL_MEMBERS     1024
#define MODEL_ASSIGNMENTS 8192

static struct model {
    struct dbr_placement placement;
    struct dbr_directory directory;
    struct dbr_directory_group groups[MODEL_MEMBERS];
    struct dbr_assignment assignments[MODEL_ASSIGNMENTS];
    struct dbr_place places[MODEL_MEMBERS];
    size_t n_places;
    uint32_t voters;
    size_t leader_zone;
    uint64_t last_assignment;
    uint32_t stuck; /* this group does nothing */
    dbr_time now;
    size_t n_moves;
} m;

static inline struct dbr_peer_id model_peer(size_t member)
{
    return (struct dbr_peer_id){2, {(uint8_t)member, (uint8_t)(member >> 8)}};
}

static inline size_t model_member(const struct dbr_peer_id *peer)
{
    return peer->bytes[0] | (size_t)peer->bytes[1] << 8;
}

/* NULL: it was removed. */
static inline struct dbr_place *model_place(size_t member)
{
    for (size_t i = member < m.n_places ? member + 1 : m.n_places; i-- > 0;) {
        if (model_member(&m.places[i].peer) == member) {
            return &m.places[i];
        }
    }
    return NULL;
}

static inline void model_join(size_t n)
{
    size_t next = m.n_places > 0 ? model_member(&m.places[m.n_places - 1].peer) + 1 : 0;
    for (size_t i = next; i < next + n; i++) {
        m.places[m.n_places++] = (struct dbr_place){
            .peer = model_peer(i), .has_group_0 = i < 5, .is_online = true};
    }
}

static inline void model_remove(size_t member)
{
    struct dbr_place *place = model_place(member);
    memmove(place, place + 1, (size_t)(&m.places[--m.n_places] - place) * sizeof(*place));
}

static inline void model_add_groups(size_t total)
{
    for (size_t *n = &m.directory.n_groups; *n < total; ++*n) {
        m.groups[*n] = (struct dbr_directory_group){.id = (uint32_t)*n + 1};
    }
}

static inline void model_up(size_t members, bool is_auto)
{
    dbr_placement_finish(&m.placement);
    memset(&m, 0, sizeof(m));
    m.directory = (struct dbr_directory){
        .groups = m.groups, .assignments = m.assignments, .is_auto = is_auto};
    m.voters = 3;
    m.now = 1000;
    model_join(members);
}

static inline int model_down(void **state)
{
    (void)state;
    dbr_placement_finish(&m.placement);
    return 0;
}

/* A removed member runs until it has no assignments. */
static inline bool model_is_up(const void *data, const struct dbr_peer_id *peer)
{
    const struct dbr_place *place = model_place(model_member(peer));
    (void)data;
    return place == NULL || place->is_online;
}

static inline void model_look(void)
{
    const struct dbr_placement_view view = {&m.directory, m.places,    m.n_places,
                                            m.voters,     model_is_up, NULL};
    for (struct dbr_place *p = m.places; p < m.places + m.n_places; p++) {
        p->is_far = dbr_zone_is_far(p->marks.zone, zone_names[m.leader_zone]);
    }
    assert_int_equal(dbr_placement_look(&m.placement, &view, m.now), 0);
}

static inline void model_add_assignment(const struct dbr_placement_step *step, size_t i)
{
    const struct dbr_place *place = model_place(model_member(&step->added[i]));
    bool founds = step->type == DBR_STEP_FOUND && i == 0;
    size_t n_live = 0;
    assert_true(place != NULL && place->is_online && !place->marks.lacks_room);
    for (size_t k = 0; k < m.directory.n_assignments; k++) {
        struct dbr_assignment *assignment = &m.assignments[k];
        assignment->state = founds && assignment->group == step->group->id
                                ? DBR_ASSIGNMENT_LEFT
                                : assignment->state;
        if (dbr_assignment_is_live(assignment) &&
            model_member(&assignment->peer) == model_member(&place->peer)) {
            assert_int_not_equal(assignment->group, step->group->id);
            n_live++;
        }
    }
    assert_true(n_live < DBR_ASSIGNMENTS_MAX &&
                m.directory.n_assignments < MODEL_ASSIGNMENTS);
    m.assignments[m.directory.n_assignments++] = (struct dbr_assignment){
        .number = ++m.last_assignment,
        .group = step->group->id,
        .state = founds ? DBR_ASSIGNMENT_FOUNDER : DBR_ASSIGNMENT_WANTED,
        .peer = place->peer};
    if (founds) {
        m.groups[step->group->id - 1].leader = m.last_assignment;
    }
}

static inline void model_forget(size_t at)
{
    memmove(&m.assignments[at], &m.assignments[at + 1],
            (--m.directory.n_assignments - at) * sizeof(*m.assignments));
}

static inline void model_apply(const struct dbr_placement_step *step)
{
    model_add_groups(step->n_groups);
    if (step->leaving != NULL) {
        m.assignments[step->leaving - m.assignments].state = DBR_ASSIGNMENT_LEAVING;
        m.n_moves++;
    }
    if (step->revived != NULL) {
        m.assignments[step->revived - m.assignments].state = DBR_ASSIGNMENT_WANTED;
    }
    for (size_t i = 0; i < step->n_added; i++) {
        model_add_assignment(step, i);
    }
    if (step->leaving != NULL || step->type == DBR_STEP_DROP_REQUEST) {
        m.assignments[(step->leaving != NULL ? step->leaving : step->assignment) -
                      m.assignments]
            .moves_to = (struct dbr_peer_id){0};
    } else if (step->type == DBR_STEP_LEADER) {
        m.groups[step->group->id - 1].leader = step->assignment->number;
    } else if (step->type == DBR_STEP_FORGET) {
        model_forget((size_t)(step->assignment - m.assignments));
    }
}

/* Takes all steps that placement has now. Returns their number. */
static inline size_t model_decide(void)
{
    struct dbr_placement_step step;
    size_t n = 0;
    for (model_look(); dbr_placement_next(&step, &m.placement); model_look()) {
        model_apply(&step);
        assert_true(++n < 4 * MODEL_MEMBERS);
    }
    return n;
}

/* Each group with a majority, whose new assignments are up, ends its move. */
static inline void model_follow(void)
{
    static int lead[MODEL_MEMBERS + 1]; /* of the voters that are up over the others */
    static bool waits[MODEL_MEMBERS + 1];
    memset(lead, 0, sizeof(lead));
    memset(waits, 0, sizeof(waits));
    waits[m.stuck] = true;
    for (size_t i = 0; i < m.directory.n_assignments; i++) {
        const struct dbr_assignment *assignment = &m.assignments[i];
        bool is_up = model_is_up(NULL, &assignment->peer);
        bool votes = assignment->number <= m.groups[assignment->group - 1].voted ||
                     assignment->state == DBR_ASSIGNMENT_FOUNDER;
        lead[assignment->group] += !votes || !dbr_assignment_is_live(assignment) ? 0
                                   : is_up                                       ? 1
                                                                                 : -1;
        waits[assignment->group] |=
            !votes && !is_up && assignment->state == DBR_ASSIGNMENT_WANTED;
    }
    for (size_t i = m.directory.n_assignments; i-- > 0;) {
        struct dbr_assignment *assignment = &m.assignments[i];
        struct dbr_directory_group *group = &m.groups[assignment->group - 1];
        if (waits[assignment->group] || lead[assignment->group] <= 0 ||
            assignment->state == DBR_ASSIGNMENT_LOST) {
            continue;
        }
        if (assignment->state >= DBR_ASSIGNMENT_LEAVING) {
            model_forget(i);
        } else {
            assignment->state = DBR_ASSIGNMENT_WANTED;
            group->is_open = true;
            group->voted =
                assignment->number > group->voted ? assignment->number : group->voted;
        }
    }
}

/* Until two rounds have no step. */
static inline void model_settle(void)
{
    for (size_t calm = 0, rounds = 0; calm < 2; m.now += 1000) {
        calm = model_decide() == 0 ? calm + 1 : 0;
        model_follow();
        assert_true(++rounds < 4 * MODEL_MEMBERS);
    }
}

static inline void model_wait(dbr_time ms)
{
    model_look();
    m.now += ms;
}

static inline size_t model_count(size_t member, enum dbr_assignment_state state)
{
    size_t n = 0;
    for (size_t i = 0; i < m.directory.n_assignments; i++) {
        n += m.assignments[i].state == state &&
             (member == SIZE_MAX || model_member(&m.assignments[i].peer) == member);
    }
    return n;
}

static inline struct dbr_assignment *model_assignment(uint32_t group, size_t nth)
{
    for (size_t i = 0; i < m.directory.n_assignments; i++) {
        if (m.assignments[i].group == group && nth-- == 0) {
            return &m.assignments[i];
        }
    }
    return NULL;
}

static inline struct dbr_place *model_holder(uint32_t group, size_t nth)
{
    return model_place(model_member(&model_assignment(group, nth)->peer));
}

static inline enum dbr_placement_wait_type model_waits(uint32_t group)
{
    model_look();
    return dbr_placement_waits(&m.placement, group).type;
}

static inline void model_set_zone(struct dbr_place *place, size_t zone)
{
    dbr_name_copy(place->marks.zone, dbr_bytes_str(zone_names[zone]));
}

/* Each group is spread as well as the members with room allow, and led from the leaders'
 * zone if it has an assignment there. */
static inline void model_assert_zones(void)
{
    static bool has_room[MODEL_MEMBERS];
    for (size_t i = 0; i < m.n_places; i++) {
        has_room[i] = m.places[i].is_online &&
                      model_count(model_member(&m.places[i].peer),
                                  DBR_ASSIGNMENT_WANTED) < DBR_ASSIGNMENTS_MAX;
    }
    for (uint32_t id = 1; id <= m.directory.n_groups; id++) {
        const struct dbr_assignment *leader =
            dbr_directory_find_assignment(&m.directory, m.groups[id - 1].leader);
        struct zone_counts counts = {0};
        for (size_t i = 0; i < m.n_places; i++) {
            bool votes = dbr_directory_has_peer(&m.directory, id, &m.places[i].peer);
            counts.voters[zone_number(m.places[i].marks.zone)] += votes;
            counts.able[zone_number(m.places[i].marks.zone)] += votes || has_room[i];
        }
        assert_spread(&counts, m.leader_zone);
        if (m.leader_zone != 0 && counts.voters[m.leader_zone] > 0) {
            assert_string_equal(model_place(model_member(&leader->peer))->marks.zone,
                                zone_names[m.leader_zone]);
        }
    }
}

#endif

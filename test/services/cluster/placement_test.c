#include "placement_model.h"

#include "base/rng.h"
#include "cluster/groups.h"
#include "sample.h"

#define TEST(name) cmocka_unit_test_teardown(name, model_down)
#define ALL        SIZE_MAX

static size_t n_assignments[MODEL_MEMBERS];
static size_t n_led[MODEL_MEMBERS];

/* Each group is open, has its voters on members, and one of them should lead. */
static void assert_whole(void)
{
    size_t n_leaders = 0;
    size_t voters = m.n_places < m.voters ? m.n_places : m.voters;
    memset(n_assignments, 0, sizeof(n_assignments));
    memset(n_led, 0, sizeof(n_led));
    for (size_t i = 0; i < m.directory.n_assignments; i++) {
        const struct dbr_assignment *assignment = &m.assignments[i];
        const struct dbr_directory_group *group = &m.groups[assignment->group - 1];
        assert_true(assignment->state == DBR_ASSIGNMENT_WANTED &&
                    assignment->number <= group->voted);
        assert_non_null(model_place(model_member(&assignment->peer)));
        n_assignments[model_member(&assignment->peer)]++;
        n_led[model_member(&assignment->peer)] += group->leader == assignment->number;
        n_leaders += group->leader == assignment->number;
    }
    assert_int_equal(n_leaders, m.directory.n_groups);
    assert_int_equal(m.directory.n_assignments, voters * m.directory.n_groups);
}

static size_t spread_of(const size_t *counts)
{
    size_t least = SIZE_MAX;
    size_t most = 0;
    for (size_t i = 0; i < m.n_places; i++) {
        size_t n = counts[model_member(&m.places[i].peer)];
        least = n < least ? n : least;
        most = n > most ? n : most;
    }
    return most - least;
}

static void assert_even(void)
{
    assert_whole();
    assert_true(spread_of(n_assignments) <= 1);
    bool are_alike = m.directory.n_groups % m.n_places == 0;
    assert_true(spread_of(n_led) <= (are_alike ? 0 : 2));
}

static void begin(size_t members)
{
    model_up(members, true);
    model_settle();
    assert_even();
}

static void each_member_has_three_replicas_and_leads_one(void **state)
{
    (void)state;
    const size_t sizes[] = {6, 7, 10, 100, test_is_brief() ? 200 : 1000};
    for (size_t i = 0; i < sizeof(sizes) / sizeof(*sizes); i++) {
        begin(sizes[i]);
        assert_int_equal(m.directory.n_groups, sizes[i]);
        assert_int_equal(spread_of(n_assignments), 0);
        assert_int_equal(m.n_moves, 0);
    }
}

static void members_that_join_one_by_one_get_their_share(void **state)
{
    (void)state;
    begin(1);
    assert_int_equal(m.directory.n_groups, DBR_GROUPS_AUTO_MIN);
    while (m.n_places < (test_is_brief() ? 30 : 100)) {
        size_t before = m.n_moves;
        model_join(1);
        model_settle();
        assert_even();
        assert_true(m.n_moves - before <= 4);
    }
    assert_int_equal(m.directory.n_groups, m.n_places);
}

static void new_members_share_the_groups_with_data(void **state)
{
    (void)state;
    begin(6);
    model_join(12);
    assert_int_equal(model_decide(), DBR_PLACEMENT_MOVES);
    model_settle();
    assert_even();
    memset(n_assignments, 0, sizeof(n_assignments));
    for (size_t i = 0; i < m.directory.n_assignments; i++) {
        n_assignments[model_member(&m.assignments[i].peer)] +=
            m.assignments[i].group <= 6;
    }
    assert_true(spread_of(n_assignments) <= 2);
}

static void without_auto_no_replica_moves_for_balance(void **state)
{
    (void)state;
    model_up(3, false);
    model_add_groups(DBR_ASSIGNMENTS_MAX + 1);
    model_settle();
    assert_int_equal(model_waits(DBR_ASSIGNMENTS_MAX + 1), DBR_WAIT_NO_MEMBER);
    model_join(5);
    model_settle();
    assert_whole();
    assert_int_equal(m.n_moves, 0);
    /* they lack group 0 */
    assert_int_equal(n_assignments[5] + n_assignments[6] + n_assignments[7], 3);
}

static void members_that_share_a_group_get_the_next_one(void **state)
{
    (void)state;
    begin(99);
    for (size_t i = 0; i < m.directory.n_assignments; i++) {
        for (size_t k = 0; k < i; k++) {
            if (dbr_peer_id_equal(&m.assignments[i].peer, &m.assignments[k].peer)) {
                assert_true(dbr_directory_has_peer(
                    &m.directory, m.assignments[i].group,
                    &model_assignment(m.assignments[k].group, 0)->peer));
            }
        }
    }
}

static void a_restart_of_a_third_moves_nothing(void **state)
{
    (void)state;
    begin(100);
    for (size_t round = 0; round < 3; round++) {
        for (size_t i = 0; i < m.n_places; i++) {
            m.places[i].is_online = i % 3 != round;
        }
        model_wait(DBR_PLACEMENT_REPLACE_MS - 2000);
        assert_int_equal(model_decide(), 0);
    }
}

static void a_silent_member_is_replaced_in_time(void **state)
{
    (void)state;
    begin(7);
    struct dbr_place *silent = model_holder(1, 0);
    silent->is_online = false;
    model_wait(DBR_PLACEMENT_REPLACE_MS - 2000);
    assert_int_equal(model_waits(1), DBR_WAIT_SILENT);
    dbr_placement_finish(&m.placement); /* a new leader */
    model_wait(DBR_PLACEMENT_REPLACE_MS - 1);
    assert_int_equal(model_decide(), 0);
    m.now += 1;
    model_decide();
    assert_int_equal(model_count(ALL, DBR_ASSIGNMENT_LEAVING), DBR_PLACEMENT_MOVES);
    model_settle();
    assert_whole();
    assert_int_equal(n_assignments[model_member(&silent->peer)], 0);
    silent->is_online = true;
    model_settle();
    assert_even();
}

static void the_wait_for_an_absent_member_follows_the_setting(void **state)
{
    (void)state;
    begin(7);
    size_t absent = model_member(&model_assignment(1, 0)->peer);
    for (size_t i = 0; i < m.directory.n_assignments; i++) {
        m.assignments[i].is_absent = model_member(&m.assignments[i].peer) == absent;
    }
    model_remove(absent);
    model_wait(10000);
    model_decide();
    assert_int_equal(model_count(absent, DBR_ASSIGNMENT_LEAVING), 0);
    m.directory.replace_ms = 10000;
    model_decide();
    assert_true(model_count(absent, DBR_ASSIGNMENT_LEAVING) > 0);
}

static void nothing_moves_while_half_of_the_members_are_silent(void **state)
{
    (void)state;
    begin(12);
    for (size_t i = 0; i < 6; i++) {
        m.places[2 * i].is_online = false;
    }
    model_wait(10 * (dbr_time)DBR_PLACEMENT_REPLACE_MS);
    assert_int_equal(model_decide(), 0);
    m.places[0].is_online = true; /* the others may follow */
    model_wait(DBR_PLACEMENT_REPLACE_MS - 1);
    assert_int_equal(model_decide(), 0);
    m.now += 1;
    assert_int_not_equal(model_decide(), 0);
}

static void a_group_without_a_majority_keeps_its_assignments(void **state)
{
    (void)state;
    begin(9);
    model_holder(1, 0)->is_online = model_holder(1, 1)->is_online = false;
    model_wait(DBR_PLACEMENT_REPLACE_MS);
    model_settle();
    assert_int_equal(m.n_moves, 0);
    assert_int_equal(model_waits(1), DBR_WAIT_NO_MAJORITY);
}

static void a_silent_member_stays_if_no_other_can_take_its_place(void **state)
{
    (void)state;
    begin(3);
    m.places[1].is_online = false;
    model_wait(DBR_PLACEMENT_REPLACE_MS);
    model_settle();
    assert_int_equal(m.n_moves, 0);
    assert_int_equal(model_waits(1), DBR_WAIT_NO_MEMBER);
}

static void a_cluster_shrinks_to_one_member(void **state)
{
    (void)state;
    for (begin(10); m.n_places > 1; assert_even()) {
        model_remove(model_member(&m.places[m.n_places / 2].peer));
        model_settle();
    }
}

static void a_removed_member_waits_for_a_successor_that_restarts(void **state)
{
    (void)state;
    model_up(4, false);
    model_add_groups(1);
    model_settle();
    m.places[3].is_online = false;
    model_remove(0);
    assert_int_equal(model_decide(), 0);
    assert_int_equal(model_waits(1), DBR_WAIT_NO_MEMBER);
    model_place(3)->is_online = true;
    model_settle();
    assert_whole();
}

static void a_member_that_has_lost_its_folder_gets_a_new_one(void **state)
{
    (void)state;
    model_up(9, false);
    model_add_groups(1);
    model_settle();
    size_t member = model_member(&model_assignment(1, 1)->peer);
    model_assignment(1, 1)->state = DBR_ASSIGNMENT_LOST;
    model_settle();
    assert_whole();
    assert_int_equal(n_assignments[member], 1);
}

static void a_stuck_move_gives_up_its_turn(void **state)
{
    (void)state;
    begin(7);
    model_remove(model_member(&model_assignment(1, 0)->peer));
    assert_int_equal(model_decide(), DBR_PLACEMENT_MOVES);
    size_t n_waiting = 0;
    for (uint32_t group = 1; group <= 7; group++) {
        n_waiting += model_waits(group) == DBR_WAIT_TURN;
    }
    assert_int_equal(n_waiting, 1);
    model_wait(DBR_PLACEMENT_STUCK_MS - 1);
    assert_int_equal(model_decide(), 0);
    m.now += 1;
    model_decide();
    assert_int_equal(model_count(ALL, DBR_ASSIGNMENT_LEAVING), 3);
}

/* The old assignment must come back in the step in which the new one goes. */
static void a_move_to_a_full_or_lost_member_is_taken_back(void **state)
{
    (void)state;
    for (int is_full = 0; is_full < 2; is_full++) {
        struct dbr_placement_step step;
        model_up(4, false);
        model_add_groups(1);
        model_settle();
        model_assignment(1, 0)->moves_to = model_peer(3);
        assert_int_equal(model_decide(), 1);
        m.places[3].marks.lacks_room = is_full;
        m.places[3].is_online = is_full;
        model_wait(DBR_PLACEMENT_REPLACE_MS);
        model_look();
        assert_true(dbr_placement_next(&step, &m.placement));
        assert_ptr_equal(step.leaving, model_assignment(1, 3));
        assert_ptr_equal(step.revived, model_assignment(1, 0));
    }
}

/* It cannot leave before the lost one votes, and no other member can replace that. */
static void a_voter_that_was_full_and_not_noted_replaces_a_lost_member(void **state)
{
    (void)state;
    struct dbr_placement_step step;
    model_up(4, false);
    model_add_groups(1);
    model_settle();
    struct dbr_place *full = &m.places[model_member(&model_assignment(1, 1)->peer)];
    m.groups[0].voted = model_assignment(1, 0)->number;
    full->marks.lacks_room = true;
    assert_int_equal(model_decide(), 1);
    assert_int_equal(model_assignment(1, 1)->state, DBR_ASSIGNMENT_LEAVING);
    m.places[model_member(&model_assignment(1, 2)->peer)].is_online = false;
    model_wait(DBR_PLACEMENT_REPLACE_MS);
    assert_int_equal(model_decide(), 0);
    full->marks.lacks_room = false;
    model_look();
    assert_true(dbr_placement_next(&step, &m.placement));
    assert_ptr_equal(step.leaving, model_assignment(1, 2));
    assert_ptr_equal(step.revived, model_assignment(1, 1));
}

static void the_balance_leaves_a_pinned_group_alone(void **state)
{
    (void)state;
    begin(6);
    struct dbr_peer_id from = model_assignment(1, 0)->peer;
    struct dbr_peer_id to = model_assignment(2, 0)->peer;
    model_assignment(1, 0)->moves_to = to;
    m.groups[0].is_pinned = true;
    model_settle();
    assert_even();
    assert_int_equal(m.n_moves, 2);
    assert_true(dbr_directory_has_peer(&m.directory, 1, &to));
    assert_false(dbr_directory_has_peer(&m.directory, 1, &from));
    model_assignment(1, 0)->moves_to = model_peer(77);
    assert_int_equal(model_decide(), 1);
    assert_true(dbr_peer_id_is_none(&model_assignment(1, 0)->moves_to));
}

static void groups_follow_the_setting_voters(void **state)
{
    (void)state;
    begin(10);
    for (m.voters = 7; m.voters >= 3; m.voters -= 2) {
        model_settle();
        assert_even();
    }
}

static void members_behind_relays_get_replicas_last(void **state)
{
    (void)state;
    model_up(12, true);
    m.places[5].marks.reach = m.places[6].marks.reach = DBR_REACH_HIDDEN;
    m.places[7].marks.reach = m.places[8].marks.reach = DBR_REACH_PARTLY;
    m.places[9].marks.lacks_room = true;
    model_settle();
    assert_whole();
    assert_int_equal(m.directory.n_groups, 9);
    assert_int_equal(
        n_assignments[5] + n_assignments[6] + n_assignments[9] + n_led[7] + n_led[8], 0);
    for (uint32_t id = 1; id <= 9; id++) {
        assert_false(dbr_directory_has_peer(&m.directory, id, &m.places[7].peer) &&
                     dbr_directory_has_peer(&m.directory, id, &m.places[8].peer));
    }
}

static void only_a_lasting_need_for_a_relay_moves_data(void **state)
{
    (void)state;
    begin(6);
    m.places[2].marks.reach = DBR_REACH_HIDDEN;
    model_settle();
    assert_int_equal(m.n_moves, 0);
    model_wait(DBR_PLACEMENT_REPLACE_MS);
    model_settle();
    m.places[2].marks.reach = DBR_REACH_DIRECT; /* because it has no replicas */
    model_wait(DBR_PLACEMENT_PATIENT_MS);
    model_settle();
    assert_whole();
    assert_int_equal(n_assignments[2], 0);
}

static void a_member_with_a_slow_disk_should_not_lead(void **state)
{
    (void)state;
    begin(6);
    m.places[4].marks.has_slow_disk = true;
    model_settle();
    assert_whole();
    assert_int_equal(n_led[4] + m.n_moves, 0);
    m.places[4].marks.has_slow_disk = false;
    model_settle();
    assert_even();
}

static void disturb(struct dbr_rng *rng)
{
    struct dbr_place *place = &m.places[dbr_rng_below(rng, m.n_places)];
    uint64_t what = dbr_rng_below(rng, 9);
    if (what == 0) {
        model_join(1 + dbr_rng_below(rng, 3));
    } else if (what == 1 && m.n_places > 6 && place->is_online &&
               place != &m.places[m.n_places - 1]) {
        model_remove(model_member(&place->peer));
    } else if (what == 2 || what == 3) {
        place->is_online = what == 3 || place == m.places;
    } else if (what == 4) {
        place->marks.lacks_room = !place->marks.lacks_room;
    } else if (what == 5) {
        m.assignments[dbr_rng_below(rng, m.directory.n_assignments)].moves_to =
            place->peer;
    } else if (what == 6) {
        model_wait(dbr_rng_below(rng, 2 * (uint64_t)DBR_PLACEMENT_REPLACE_MS));
    } else if (what == 7) {
        m.stuck = (uint32_t)dbr_rng_below(rng, m.directory.n_groups);
    } else {
        model_follow();
    }
}

static void any_history_ends_even_and_at_rest(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 100; seed += test_stride(10)) {
        struct dbr_rng rng;
        dbr_rng_seed(&rng, seed);
        begin(seed % 50 == 0 ? 100 : 3 + seed % 13);
        for (int i = 0; i < 150; i++) {
            disturb(&rng);
            model_decide();
        }
        for (size_t i = 0; i < m.n_places; i++) {
            m.places[i].is_online = true;
            m.places[i].marks.lacks_room = false;
        }
        m.stuck = 0;
        model_settle();
        assert_even();
        model_wait(10 * (dbr_time)DBR_PLACEMENT_PATIENT_MS);
        assert_int_equal(model_decide(), 0);
    }
}

static void new_groups_begin_in_three_zones(void **state)
{
    (void)state;
    model_up(test_is_brief() ? 60 : 600, true);
    for (size_t i = 0; i < m.n_places; i++) {
        model_set_zone(&m.places[i], 1 + 3 * i / m.n_places);
    }
    model_settle();
    assert_even();
    model_assert_zones();
    assert_int_equal(m.n_moves, 0);
}

static void a_zone_that_comes_back_gets_its_replicas_again(void **state)
{
    (void)state;
    begin(6);
    m.directory.is_auto = false;
    for (size_t i = 0; i < 6; i++) {
        model_set_zone(&m.places[i], 1 + i / 2);
    }
    model_settle();
    model_assert_zones();
    assert_true(m.n_moves <= 6);
    for (int is_back = 0; is_back < 2; is_back++) {
        m.n_moves = 0;
        m.places[0].is_online = m.places[1].is_online = is_back;
        model_wait(DBR_PLACEMENT_REPLACE_MS);
        model_settle();
        assert_whole();
        model_assert_zones();
        assert_int_equal(m.n_moves, 6);
    }
}

static void with_two_zones_that_of_the_leaders_has_each_majority(void **state)
{
    (void)state;
    begin(6);
    for (size_t i = 0; i < 6; i++) {
        model_set_zone(&m.places[i], 1 + i / 4);
    }
    m.leader_zone = 2;
    model_settle();
    assert_whole();
    assert_true(n_assignments[4] == 6 && n_assignments[5] == 6 && n_led[4] == 3 &&
                n_led[5] == 3);
}

/* Low zones get more members. */
static void disturb_zones(struct dbr_rng *rng, size_t n_zones, bool have_all)
{
    size_t zone = 1 + dbr_rng_below(rng, 1 + dbr_rng_below(rng, n_zones));
    uint64_t what = dbr_rng_below(rng, 30);
    for (struct dbr_place *p = m.places; p < m.places + m.n_places; p++) {
        if (what < 2 && zone_number(p->marks.zone) == zone) {
            p->is_online = what == 0 || p == m.places;
        } else if (have_all && p->marks.zone[0] == '\0') {
            model_set_zone(p, zone);
        }
    }
    struct dbr_place *place = &m.places[dbr_rng_below(rng, m.n_places)];
    if (what == 2) {
        m.leader_zone = dbr_rng_below(rng, 2) * (1 + dbr_rng_below(rng, n_zones));
    } else if (what == 3) {
        m.voters = 3 + 2 * (uint32_t)dbr_rng_below(rng, 3);
    } else if (what == 4) {
        place->marks.reach = (enum dbr_reach)dbr_rng_below(rng, 3);
    } else if (what < 15) {
        model_set_zone(place, zone);
    }
}

static void any_history_with_zones_ends_spread_and_at_rest(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 600; seed += test_stride(19)) {
        struct dbr_rng rng;
        dbr_rng_seed(&rng, seed);
        begin(3 + seed % 13);
        m.directory.is_auto = seed % 4 != 0;
        size_t n_zones = seed % 7 == 0 ? ORACLE_ZONES - 1 : 2 + seed % 3;
        for (uint64_t i = 10 + dbr_rng_below(&rng, 100); i > 0; i--) {
            disturb(&rng);
            disturb_zones(&rng, n_zones, seed % 5 != 0);
            model_decide();
        }
        for (size_t i = 0; i < m.n_places; i++) {
            m.places[i].is_online = true;
            m.places[i].marks.lacks_room = false;
        }
        m.stuck = 0;
        m.n_moves = 0;
        model_settle();
        assert_whole();
        model_assert_zones();
        assert_true(m.n_moves <= 2 * m.directory.n_assignments);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_member_has_three_replicas_and_leads_one),
        TEST(members_that_join_one_by_one_get_their_share),
        TEST(new_members_share_the_groups_with_data),
        TEST(without_auto_no_replica_moves_for_balance),
        TEST(members_that_share_a_group_get_the_next_one),
        TEST(a_restart_of_a_third_moves_nothing),
        TEST(a_silent_member_is_replaced_in_time),
        TEST(the_wait_for_an_absent_member_follows_the_setting),
        TEST(nothing_moves_while_half_of_the_members_are_silent),
        TEST(a_group_without_a_majority_keeps_its_assignments),
        TEST(a_silent_member_stays_if_no_other_can_take_its_place),
        TEST(a_cluster_shrinks_to_one_member),
        TEST(a_removed_member_waits_for_a_successor_that_restarts),
        TEST(a_member_that_has_lost_its_folder_gets_a_new_one),
        TEST(a_stuck_move_gives_up_its_turn),
        TEST(a_move_to_a_full_or_lost_member_is_taken_back),
        TEST(a_voter_that_was_full_and_not_noted_replaces_a_lost_member),
        TEST(the_balance_leaves_a_pinned_group_alone),
        TEST(groups_follow_the_setting_voters),
        TEST(members_behind_relays_get_replicas_last),
        TEST(only_a_lasting_need_for_a_relay_moves_data),
        TEST(a_member_with_a_slow_disk_should_not_lead),
        TEST(new_groups_begin_in_three_zones),
        TEST(a_zone_that_comes_back_gets_its_replicas_again),
        TEST(with_two_zones_that_of_the_leaders_has_each_majority),
        TEST(any_history_with_zones_ends_spread_and_at_rest),
        TEST(any_history_ends_even_and_at_rest)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

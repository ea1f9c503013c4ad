#include "fixture.h"

#include "base/rng.h"
#include "cluster/members/voters.h"
#include "zone_oracle.h"

/* Places and presence of members as letters: v s p - (voter, standby, spare, none),
 * capital: online and current. Behind it ! says that it is lost, x that it is removed,
 * ~ that it partly needs a relay, # that it is hidden, ? that it is new, < that it is
 * behind, f that its disk is full. The first member leads. A digit before all of them is
 * the setting. */
static enum dbr_voter_change next(const char *text, size_t *which)
{
    struct dbr_group_member all[16] = {0};
    size_t n = 0;
    size_t wanted = *text == '5' || *text == '7' ? (size_t)(*text++ - '0') : 3;
    for (; *text != '\0'; text++) {
        static const char low[] = "-psv";
        static const char high[] = "+PSV";
        const char *at = strchr(low, *text);
        if (*text == '!' || *text == 'x') {
            all[n - 1].is_lost = *text == '!';
            all[n - 1].is_removed = *text == 'x';
            continue;
        }
        if (strchr("~#?<f", *text) != NULL) {
            all[n - 1].reach = *text == '~'   ? DBR_REACH_PARTLY
                               : *text == '#' ? DBR_REACH_HIDDEN
                                              : all[n - 1].reach;
            all[n - 1].is_settled &= *text != '?';
            all[n - 1].is_current &= *text != '<';
            all[n - 1].is_full |= *text == 'f';
            continue;
        }
        all[n].is_leader = n == 0;
        all[n].is_silent = at != NULL;
        all[n].is_online = all[n].is_current = all[n].is_settled = at == NULL;
        all[n++].suffrage =
            (enum dbr_suffrage)(at != NULL ? at - low : strchr(high, *text) - high);
    }
    return dbr_voters_next(all, n, wanted, which);
}

static void assert_next(const char *text, enum dbr_voter_change change, size_t expected)
{
    size_t which = 99;
    assert_int_equal(next(text, &which), change);
    if (change != DBR_CHANGE_NOTHING) {
        assert_int_equal(which, expected);
    }
}

static void a_new_member_is_added_then_votes(void **state)
{
    (void)state;
    assert_next("V+", DBR_CHANGE_ADD, 1);
    assert_next("VS", DBR_CHANGE_VOTER, 1);
    assert_next("VP", DBR_CHANGE_STANDBY, 1);
}

static void three_vote_and_two_stand_by(void **state)
{
    (void)state;
    assert_next("VVV", DBR_CHANGE_NOTHING, 0);
    assert_next("VVV+", DBR_CHANGE_ADD, 3);
    assert_next("VVVS+", DBR_CHANGE_ADD, 4);
    assert_next("VVVSS+", DBR_CHANGE_NOTHING, 0);
    assert_next("VVVS", DBR_CHANGE_NOTHING, 0);
}

static void who_is_away_gets_no_new_place(void **state)
{
    (void)state;
    assert_next("V-", DBR_CHANGE_NOTHING, 0);
    assert_next("Vs", DBR_CHANGE_NOTHING, 0);
    assert_next("Vs+", DBR_CHANGE_ADD, 2);
    assert_next("", DBR_CHANGE_NOTHING, 0);
}

static void an_absent_voter_stays_for_a_while(void **state)
{
    (void)state;
    assert_next("VvVSS", DBR_CHANGE_NOTHING, 0);
}

static void who_is_lost_is_replaced(void **state)
{
    (void)state;
    assert_next("Vv!VS", DBR_CHANGE_DEMOTE, 1);
    assert_next("Vp!VS", DBR_CHANGE_VOTER, 3);
    assert_next("Vp!VV", DBR_CHANGE_REMOVE, 1);
    assert_next("VVVs!S", DBR_CHANGE_REMOVE, 3);
    assert_next("Vv!V", DBR_CHANGE_NOTHING, 0); /* nobody could take its place */
    assert_next("Vv!Vs", DBR_CHANGE_NOTHING, 0);
    assert_next("Vv!V+", DBR_CHANGE_ADD, 3);
}

static void who_is_removed_leaves(void **state)
{
    (void)state;
    assert_next("VVVx", DBR_CHANGE_DEMOTE, 2);
    assert_next("VVPx", DBR_CHANGE_REMOVE, 2);
    assert_next("VVVSx", DBR_CHANGE_REMOVE, 3);
    assert_next("Vx", DBR_CHANGE_NOTHING, 0); /* the last one */
}

static void no_vote_moves_to_a_full_disk(void **state)
{
    (void)state;
    assert_next("VSf", DBR_CHANGE_NOTHING, 0);
    assert_next("VVSfS", DBR_CHANGE_VOTER, 3);
    assert_next("Vv!VSf", DBR_CHANGE_NOTHING, 0);
    assert_next("VVV#Sf", DBR_CHANGE_NOTHING, 0);
    assert_next("VV#VfV", DBR_CHANGE_RETIRE, 2);
    assert_next("VVfvV", DBR_CHANGE_RETIRE, 2);
    assert_next("VfVVx", DBR_CHANGE_NOTHING, 0);
    assert_next("VxVfVf", DBR_CHANGE_NOTHING, 0);
    assert_next("VfxVfV", DBR_CHANGE_RELIEVE, 2);
    assert_next("VVfVfVfx", DBR_CHANGE_DEMOTE, 3);
    assert_next("5VVVfvxvx", DBR_CHANGE_DEMOTE, 3);
}

static void voters_grow_from_odd_to_odd(void **state)
{
    (void)state;
    assert_next("5VVVS", DBR_CHANGE_NOTHING, 0);
    assert_next("5VVVSS<", DBR_CHANGE_NOTHING, 0);
    assert_next("5VVVSS", DBR_CHANGE_VOTER, 3);
    assert_next("5VVVVS", DBR_CHANGE_VOTER, 4);
    assert_next("5VVVV+", DBR_CHANGE_ADD, 4);
    assert_next("5VVVV", DBR_CHANGE_RETIRE, 1);
    assert_next("5VVVv!", DBR_CHANGE_DEMOTE, 3);
    assert_next("5VVVVVS+", DBR_CHANGE_ADD, 6);
    assert_next("5VVVVVSS+", DBR_CHANGE_NOTHING, 0);
    assert_next("5VVVv!v!", DBR_CHANGE_NOTHING, 0);
    assert_next("7VVVVVSS", DBR_CHANGE_VOTER, 5);
}

static void surplus_places_end_with_the_silent_ones(void **state)
{
    (void)state;
    assert_next("VVVVV", DBR_CHANGE_RETIRE, 1);
    assert_next("VVVvv", DBR_CHANGE_RETIRE, 3);
    assert_next("VV#Vv", DBR_CHANGE_RETIRE, 3);
    assert_next("VVVSSs", DBR_CHANGE_REMOVE, 5);
    assert_next("VVVSSS<", DBR_CHANGE_NOTHING, 0);
}

static void who_needs_no_relay_is_preferred(void **state)
{
    (void)state;
    assert_next("VV#V#S#S", DBR_CHANGE_VOTER, 4);
    assert_next("V#VV#V", DBR_CHANGE_RETIRE, 2);
    assert_next("V#VVV", DBR_CHANGE_RETIRE, 0);
    assert_next("VV#V#S#S#+#+", DBR_CHANGE_ADD, 6);
    assert_next("VV#V#S#S#S<", DBR_CHANGE_NOTHING, 0);
    assert_next("VVVS#SS", DBR_CHANGE_REMOVE, 3);
    assert_next("VVV+#+", DBR_CHANGE_ADD, 4);
    assert_next("VVS#S", DBR_CHANGE_VOTER, 3);
    assert_next("VVS#S<", DBR_CHANGE_VOTER, 2); /* the majority comes first */
}

static void no_vote_moves_without_need(void **state)
{
    (void)state;
    assert_next("VV#V#S#", DBR_CHANGE_NOTHING, 0);
    assert_next("VV#V#S?", DBR_CHANGE_NOTHING, 0);
    assert_next("VV#V#S<", DBR_CHANGE_NOTHING, 0);
    assert_next("VV#vS", DBR_CHANGE_NOTHING, 0);
    assert_next("VV~VS~S+", DBR_CHANGE_NOTHING, 0); /* it is cut off from a standby */
    assert_next("VV~V~S", DBR_CHANGE_VOTER, 3);
    assert_next("VV#V#S~", DBR_CHANGE_VOTER, 3);
}

static void apply(struct dbr_group_member *all, size_t n, enum dbr_voter_change change,
                  size_t which)
{
    static const enum dbr_suffrage next_of[] = {
        [DBR_CHANGE_ADD] = DBR_SUFFRAGE_STANDBY,
        [DBR_CHANGE_STANDBY] = DBR_SUFFRAGE_STANDBY,
        [DBR_CHANGE_VOTER] = DBR_SUFFRAGE_VOTER,
        [DBR_CHANGE_RETIRE] = DBR_SUFFRAGE_STANDBY,
        [DBR_CHANGE_DEMOTE] = DBR_SUFFRAGE_SPARE,
        [DBR_CHANGE_REMOVE] = DBR_SUFFRAGE_NONE};
    all[which].suffrage = next_of[change];
    all[which].is_leader = false;
    int lead = 0; /* of the voters that answer, over the silent ones */
    for (size_t i = 0; i < n; i++) {
        lead += all[i].suffrage != DBR_SUFFRAGE_VOTER ? 0 : all[i].is_silent ? -1 : 1;
    }
    assert_true(lead > 0);
}

/* Returns the lead of the voters that answer. */
static int make_group(struct dbr_group_member *all, size_t n, struct dbr_rng *rng)
{
    int lead = 0;
    for (size_t i = 0; i < n; i++) {
        bool is_up = i == 0 || dbr_rng_below(rng, 4) != 0;
        all[i] = (struct dbr_group_member){
            .suffrage =
                i == 0 ? DBR_SUFFRAGE_VOTER : (enum dbr_suffrage)dbr_rng_below(rng, 4),
            .reach = (enum dbr_reach)dbr_rng_below(rng, 3),
            .is_leader = i == 0,
            .is_online = is_up,
            .is_settled = is_up,
            .is_current = is_up,
            .is_silent = !is_up,
            .is_lost = !is_up && dbr_rng_below(rng, 2) == 0};
        lead += all[i].suffrage != DBR_SUFFRAGE_VOTER ? 0 : is_up ? 1 : -1;
    }
    return lead;
}

static void any_group_keeps_its_majority_and_comes_to_rest(void **state)
{
    struct dbr_rng rng;
    (void)state;
    dbr_rng_seed(&rng, 1);
    for (size_t round = 0; round < 20000; round++) {
        struct dbr_group_member all[12];
        size_t n = 1 + round % DBR_COUNT(all);
        size_t wanted = 3 + 2 * dbr_rng_below(&rng, 3);
        size_t which = 0;
        size_t voters = 0;
        enum dbr_voter_change change;
        if (make_group(all, n, &rng) <= 0) {
            continue;
        }
        for (int steps = 0;
             (change = dbr_voters_next(all, n, wanted, &which)) != DBR_CHANGE_NOTHING;
             steps++) {
            assert_true(steps < 40);
            apply(all, n, change, which);
        }
        for (size_t i = 0; i < n; i++) {
            voters += all[i].suffrage == DBR_SUFFRAGE_VOTER;
        }
        assert_false(dbr_voters_are_passing(voters, wanted));
    }
}

/* A new standby is behind until nothing else can happen. */
static void come_to_rest(struct dbr_group_member *all, size_t n, size_t wanted)
{
    size_t which = 0;
    for (int steps = 0, calm = 0; calm < 2; steps++) {
        enum dbr_voter_change change = dbr_voters_next(all, n, wanted, &which);
        calm = change == DBR_CHANGE_NOTHING ? calm + 1 : 0;
        assert_true(steps < 60);
        if (calm == 0) {
            apply(all, n, change, which);
            all[which].is_current &= change != DBR_CHANGE_ADD;
        }
        for (size_t i = 0; i < n && calm > 0; i++) {
            all[i].is_current = all[i].is_online;
        }
    }
}

static void any_group_spreads_over_its_zones(void **state)
{
    struct dbr_rng rng;
    (void)state;
    dbr_rng_seed(&rng, 2);
    for (size_t round = 0; round < 10000; round++) {
        struct dbr_group_member all[14];
        struct zone_counts counts = {0};
        size_t n = 1 + round % DBR_COUNT(all);
        size_t wanted = 3 + 2 * dbr_rng_below(&rng, 3);
        size_t n_zones = 2 + dbr_rng_below(&rng, 5);
        size_t leader_zone = dbr_rng_below(&rng, n_zones);
        if (make_group(all, n, &rng) <= 0) {
            continue;
        }
        for (size_t i = 0; i < n; i++) {
            size_t zone = (round % 3 != 0) + dbr_rng_below(&rng, n_zones);
            all[i].zone = zone_names[zone];
            all[i].is_far = leader_zone != 0 && zone != leader_zone;
            counts.able[zone]++;
        }
        come_to_rest(all, n, wanted);
        for (size_t i = 0; i < n; i++) {
            all[i].is_online = all[i].is_settled = true;
            all[i].is_silent = all[i].is_lost = false;
        }
        come_to_rest(all, n, wanted);
        for (size_t i = 0; i < n; i++) {
            counts.voters[zone_number(all[i].zone)] +=
                all[i].suffrage == DBR_SUFFRAGE_VOTER;
        }
        assert_spread(&counts, leader_zone);
    }
}

/* The standby may be dead, and the removed voter is: two of four would be left. */
static void a_better_zone_gives_no_vote_during_a_removal(void **state)
{
    struct dbr_group_member all[4];
    size_t which = 0;
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(all); i++) {
        all[i] = (struct dbr_group_member){
            .suffrage = i < 3 ? DBR_SUFFRAGE_VOTER : DBR_SUFFRAGE_STANDBY,
            .zone = i < 3 ? "a" : "b",
            .is_leader = i == 0,
            .is_unproven = i > 0,
            .is_removed = i == 2,
            .is_silent = i == 2,
            .is_online = i != 2,
            .is_settled = true,
            .is_current = true};
    }
    assert_int_equal(dbr_voters_next(all, DBR_COUNT(all), 3, &which), DBR_CHANGE_NOTHING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_member_is_added_then_votes),
        cmocka_unit_test(three_vote_and_two_stand_by),
        cmocka_unit_test(who_is_away_gets_no_new_place),
        cmocka_unit_test(an_absent_voter_stays_for_a_while),
        cmocka_unit_test(who_is_lost_is_replaced),
        cmocka_unit_test(who_is_removed_leaves),
        cmocka_unit_test(no_vote_moves_to_a_full_disk),
        cmocka_unit_test(voters_grow_from_odd_to_odd),
        cmocka_unit_test(surplus_places_end_with_the_silent_ones),
        cmocka_unit_test(who_needs_no_relay_is_preferred),
        cmocka_unit_test(no_vote_moves_without_need),
        cmocka_unit_test(any_group_keeps_its_majority_and_comes_to_rest),
        cmocka_unit_test(a_better_zone_gives_no_vote_during_a_removal),
        cmocka_unit_test(any_group_spreads_over_its_zones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

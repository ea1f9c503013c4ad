/* Group 2 has the voters a to e, with the replicas 2 to 6. The member f had 1. */
#include "cluster/recovery/census.h"

#include "cluster/recovery/guard.h"
#include "test.h"

enum { A, B, C, D, E, F, N_MEMBERS };

static const char *const ids[] = {"a", "b", "c", "d", "e", "f"};
static debros_survey_member members[N_MEMBERS];
static struct dbr_census census;
static struct dbr_arena arena;

static debros_survey_replica voter(int i)
{
    return (debros_survey_replica){.member = ids[i],
                                   .number = i == F ? 1 : (uint64_t)i + 2,
                                   .seat = "wanted",
                                   .state = "running",
                                   .role = DEBROS_ROLE_FOLLOWER};
}

static int up(void **state)
{
    static const debros_survey_group group = {.id = 2, .state = "open"};
    (void)state;
    dbr_arena_init(&arena, 0);
    census = (struct dbr_census){.survey = {.members = members, .n_members = N_MEMBERS}};
    dbr_census_add_group(&census, &group);
    for (int i = A; i <= F; i++) {
        members[i] = (debros_survey_member){.id = ids[i], .name = "", .state = "silent"};
        if (i != F) {
            dbr_census_add_assignment(&census, 2, voter(i));
        }
    }
    return 0;
}

static int down(void **state)
{
    (void)state;
    dbr_census_finish(&census);
    dbr_arena_finish(&arena);
    return 0;
}

/* Its log lists the voters from A to `last`. */
static void report(int member, uint64_t id, uint64_t term, uint64_t index, int last)
{
    debros_survey_replica *rows = dbr_arena_calloc(&arena, N_MEMBERS, sizeof(*rows));
    debros_survey_group *group = dbr_arena_alloc(&arena, sizeof(*group));
    *group =
        (debros_survey_group){.id = id, .leader = "", .replicas = rows, .n_replicas = 1};
    rows[0] = voter(member);
    rows[0].term = term;
    rows[0].index = index;
    for (int i = A; i <= last; i++) {
        if (i != member) {
            rows[group->n_replicas++] = voter(i);
        }
    }
    members[member].state = "answers";
    dbr_census_add_report(&census, &(debros_survey){.groups = group, .n_groups = 1});
}

static int guard(int member, struct dbr_successor_source source)
{
    debros_detail why;
    source.group = 2;
    source.member = ids[member];
    assert_int_equal(dbr_census_complete(&census, &arena), 0);
    return dbr_successor_guard(&census.survey, &source, &why);
}

static const struct dbr_successor_source own = {0};
static const struct dbr_successor_source empty = {.is_empty = true};

static void the_term_counts_before_the_index(void **state)
{
    (void)state;
    report(A, 2, 3, 90, E);
    assert_int_equal(guard(B, (struct dbr_successor_source){.term = 3, .index = 90}), 0);
    assert_int_equal(guard(B, (struct dbr_successor_source){.term = 3, .index = 89}),
                     DEBROS_ECONFLICT);
    report(B, 2, 4, 80, E);
    assert_int_equal(guard(A, own), DEBROS_ECONFLICT);
    assert_int_equal(guard(F, empty), DEBROS_ECONFLICT);
    assert_int_equal(guard(B, own), 0);
    assert_string_equal(census.survey.groups->replicas->member, "b");
}

static void the_best_log_says_what_a_majority_is(void **state)
{
    (void)state;
    report(B, 2, 3, 11, C);
    report(E, 2, 3, 10, E);
    assert_int_equal(guard(B, own), 0);
    assert_int_equal(census.survey.groups->voters, 3);
    assert_int_equal(guard(A, (struct dbr_successor_source){.term = 9}),
                     DEBROS_ECONFLICT);
    members[A].state = "answers"; /* and has lost its folder */
    assert_int_equal(guard(B, own), 0);
    report(C, 2, 3, 10, E);
    assert_int_equal(guard(B, own), DEBROS_ECONFLICT);
}

static void a_member_that_does_not_tell_may_have_more(void **state)
{
    (void)state;
    report(A, 2, 3, 10, E);
    members[F].state = "old";
    assert_int_equal(guard(A, own), 0);
    members[B].state = "stalled";
    assert_int_equal(guard(A, own), DEBROS_EBUSY);
    members[C].state = "old";
    assert_int_equal(guard(A, own), DEBROS_ECONFLICT);
}

static void the_folder_of_a_lost_group_counts_for_its_successor(void **state)
{
    const debros_value cells[] = {{.type = DEBROS_INTEGER, .as.integer = 1},
                                  {.type = DEBROS_INTEGER, .as.integer = 2}};
    const struct dbr_successor_source folder = {.replica = 1, .term = 7, .index = 99};
    (void)state;
    report(F, 1, 7, 99, B);
    assert_true(dbr_census_has_unlisted(&census));
    dbr_census_add_successors(
        &census, &(debros_result){.cells = cells, .n_columns = 2, .n_rows = 1});
    assert_false(dbr_census_has_unlisted(&census));
    assert_int_equal(guard(A, empty), DEBROS_ECONFLICT);
    assert_int_equal(guard(F, folder), 0);
    assert_int_equal(guard(A, (struct dbr_successor_source){.replica = 9}),
                     DEBROS_ECONFLICT);
    report(A, 2, 1, 5, E);
    assert_int_equal(guard(F, folder), DEBROS_ECONFLICT);
    assert_int_equal(guard(A, own), 0);
}

static void report_stopped(int member, uint64_t number)
{
    static debros_survey_replica folder;
    static const debros_survey_group group = {
        .id = 2, .leader = "", .replicas = &folder, .n_replicas = 1};
    folder = (debros_survey_replica){
        .member = ids[member], .number = number, .state = "stopped"};
    members[member].state = "answers";
    dbr_census_add_report(&census, &(debros_survey){.groups = &group, .n_groups = 1});
}

static void a_replica_that_has_stopped_later_may_have_more(void **state)
{
    report(A, 2, 3, 10, E);
    report_stopped(F, 1); /* the log has gone on without it */
    assert_int_equal(guard(A, own), 0);
    report_stopped(F, 9); /* the log ends before its birth */
    assert_int_equal(guard(A, own), DEBROS_ECONFLICT);
    assert_false(down(state) || up(state));
    report(A, 2, 3, 10, E);
    report_stopped(B, voter(B).number); /* the log still lists it */
    assert_int_equal(guard(A, own), DEBROS_ECONFLICT);
}

static void a_group_that_the_tables_lack_is_not_taken_for_lost(void **state)
{
    const struct dbr_successor_source source = {.group = 7, .member = "a"};
    debros_detail why;
    (void)state;
    members[F].state = "stalled";
    assert_int_equal(guard(A, empty), 0);
    assert_int_equal(dbr_successor_guard(&census.survey, &source, &why),
                     DEBROS_ENOTFOUND);
    report(A, 7, 3, 10, C);
    assert_int_equal(dbr_census_complete(&census, &arena), 0);
    assert_int_equal(dbr_successor_guard(&census.survey, &source, &why), DEBROS_EBUSY);
}

static void replicas_without_a_log_are_no_majority(void **state)
{
    (void)state;
    for (int i = B; i <= E; i++) {
        report(i, 2, 0, 0, -1);
    }
    assert_int_equal(guard(B, empty), 0);
    assert_int_equal(census.survey.groups->voters_up, 0);
}

static void no_list_is_newer_than_the_last_leader(void **state)
{
    const debros_survey_group first = {0};
    const debros_survey reports[] = {{.age_ms = 9000, .groups = &first, .n_groups = 1},
                                     {.age_ms = 7000, .groups = &first, .n_groups = 1},
                                     {.age_ms = 10}};
    (void)state;
    for (size_t i = 0; i < sizeof(reports) / sizeof(*reports); i++) {
        dbr_census_add_report(&census, &reports[i]);
    }
    assert_int_equal(dbr_census_complete(&census, &arena), 0);
    assert_int_equal(census.survey.age_ms, 7000);
}

#define CENSUS_TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CENSUS_TEST(no_list_is_newer_than_the_last_leader),
        CENSUS_TEST(the_term_counts_before_the_index),
        CENSUS_TEST(replicas_without_a_log_are_no_majority),
        CENSUS_TEST(a_replica_that_has_stopped_later_may_have_more),
        CENSUS_TEST(a_group_that_the_tables_lack_is_not_taken_for_lost),
        CENSUS_TEST(the_best_log_says_what_a_majority_is),
        CENSUS_TEST(a_member_that_does_not_tell_may_have_more),
        CENSUS_TEST(the_folder_of_a_lost_group_counts_for_its_successor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

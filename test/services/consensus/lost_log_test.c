/* A follower that has lost entries which it had acknowledged, and its leader. */
#include "consensus/lost_log.h"

#include "rig.h"

static struct rig rig;

/* Server 1 has two entries of term 1. Server 2 leads term 3, and names this entry. */
static void follow(uint64_t match_index, uint64_t match_term)
{
    const struct dbr_message m = {.type = DBR_MESSAGE_APPEND,
                                  .term = 3,
                                  .append = {.prev_index = 9,
                                             .prev_term = 3,
                                             .match_index = match_index,
                                             .match_term = match_term}};
    rig_init(&rig, 3, 0);
    rig_entry(&rig, 1, "mine");
    assert_int_equal(rig_start(&rig), 0);
    assert_int_equal(rig_recv(&rig, 2, &m), 0);
}

static void only_an_acknowledged_entry_can_be_lost(void **state)
{
    (void)state;
    /* Index, term, and the report. An older leader names no entry. */
    static const uint64_t cases[][3] = {{0, 0, 0}, {1, 1, 0}, {2, 1, 0}, {2, 0, 0},
                                        {2, 3, 2}, {5, 3, 5}, {5, 0, 5}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        follow(cases[i][0], cases[i][1]);
        assert_int_equal(rig_last_result(&rig).append_result.lost, cases[i][2]);
        rig_finish(&rig);
    }
}

static bool grants(uint64_t last_index, uint64_t last_term)
{
    rig_forget(&rig);
    assert_int_equal(
        rig_vote(&rig, 3, rig_status(&rig).term + 1, last_index, last_term, false), 0);
    const struct rig_event *answer = rig_sent(&rig, DBR_MESSAGE_VOTE_RESULT);
    return answer != NULL && answer->message.vote_result.granted;
}

static void it_elects_no_log_without_the_entry(void **state)
{
    (void)state;
    follow(5, 3);
    rig_wait(&rig, 5000);
    assert_null(rig_sent(&rig, DBR_MESSAGE_VOTE));
    assert_false(grants(4, 3));
    assert_false(grants(9, 2));
    assert_true(grants(5, 3));
    assert_true(grants(3, 4));
    rig_finish(&rig);
    follow(5, 0);
    rig_wait(&rig, 5000);
    assert_false(grants(4, 3));
    assert_true(grants(5, 3));
    rig_finish(&rig);
}

static void the_databases_name_a_lost_entry_too(void **state)
{
    (void)state;
    rig_init(&rig, 3, 0);
    rig.config.committed = 5;
    rig_entry(&rig, 1, "mine");
    assert_int_equal(rig_start(&rig), 0);
    rig_wait(&rig, 5000);
    assert_null(rig_sent(&rig, DBR_MESSAGE_VOTE));
    assert_false(grants(4, 1));
    assert_true(grants(5, 1));
    assert_int_equal(rig_append(&rig, 2, 4, 2, 1, 2, 1, 3), 0);
    rig_wait(&rig, 3000);
    assert_non_null(rig_sent(&rig, DBR_MESSAGE_VOTE));
    rig_finish(&rig);
    rig_init(&rig, 1, 0);
    rig.config.committed = 5;
    assert_int_equal(rig_start(&rig), 0);
    rig_wait(&rig, 5000);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    assert_int_equal(rig_append(&rig, 2, 4, 1, 1, 1, 1, 4), 0);
    rig_wait(&rig, 5000);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_LEADER);
    rig_finish(&rig);
}

/* The next leader has the entry, or has replaced it because it was not committed. */
static void it_stands_again_when_it_has_caught_up(void **state)
{
    (void)state;
    for (uint64_t term = 3; term <= 4; term++) {
        follow(5, 3);
        assert_int_equal(rig_append(&rig, 2, 4, 2, 1, 2, 3, 1), 0);
        assert_int_equal(rig_last_result(&rig).append_result.lost, 0);
        assert_int_equal(rig_status(&rig).lost_index, 5);
        assert_int_equal(rig_append(&rig, 2, 4, 3, 3, 2, term, 2), 0);
        assert_int_equal(rig_status(&rig).lost_index, 0);
        rig_wait(&rig, 3000);
        assert_non_null(rig_sent(&rig, DBR_MESSAGE_VOTE));
        rig_finish(&rig);
    }
}

/* Returns whether server 1 still leads after this refusal. */
static bool leads_after(uint64_t term, uint64_t lost)
{
    const struct dbr_message m = {
        .type = DBR_MESSAGE_APPEND_RESULT,
        .term = term,
        .append_result = {.rejected = 2, .last_index = 1, .lost = lost}};
    assert_int_equal(rig_recv(&rig, 2, &m), 0);
    return rig_status(&rig).role == DBR_CONSENSUS_LEADER;
}

static void the_leader_begins_new_terms_with_growing_pauses(void **state)
{
    (void)state;
    rig_begin_leading(&rig, 3, 0);
    uint64_t term = rig_status(&rig).term;
    assert_true(leads_after(term, 0)); /* it is only late */
    assert_true(leads_after(term - 1, 2));
    assert_false(leads_after(term, 2));
    for (uint64_t pauses = 1; pauses <= 2; pauses++) {
        dbr_time due = rig.now + pauses * DBR_LOST_LOG_PAUSE_MS;
        rig_wait(&rig, 100);
        term = rig_status(&rig).term;
        assert_int_equal(rig_vote_result(&rig, 3, term, false), 0);
        assert_int_equal(dbr_consensus_match_index(rig.c, 2), 0);
        while (rig.now < due) {
            assert_true(leads_after(term, 2));
            rig_forget(&rig);
            rig_wait(&rig, 100);
        }
        assert_false(leads_after(term, 2));
    }
    rig_finish(&rig);
}

static void a_sole_voter_begins_a_new_term_for_its_standby(void **state)
{
    (void)state;
    rig_begin(&rig, 1, 1);
    rig_wait(&rig, 100);
    uint64_t term = rig_status(&rig).term;
    assert_int_equal(rig_result(&rig, 2, term, 0, 2), 0);
    assert_int_equal(dbr_consensus_match_index(rig.c, 2), 2);
    assert_false(leads_after(term, 2));
    rig_wait(&rig, 100);
    assert_true(rig_status(&rig).ready);
    assert_true(rig_status(&rig).term > term);
    assert_int_equal(dbr_consensus_match_index(rig.c, 2), 0);
    rig_finish(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_an_acknowledged_entry_can_be_lost),
        cmocka_unit_test(it_elects_no_log_without_the_entry),
        cmocka_unit_test(the_databases_name_a_lost_entry_too),
        cmocka_unit_test(it_stands_again_when_it_has_caught_up),
        cmocka_unit_test(the_leader_begins_new_terms_with_growing_pauses),
        cmocka_unit_test(a_sole_voter_begins_a_new_term_for_its_standby),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

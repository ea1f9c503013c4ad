/* The repairs of elections. */
#include "consensus/internal.h"
#include "rig.h"

static void no_election_while_entries_are_under_way(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin(&rig, 3, 0);
    rig.slow = true;
    assert_int_equal(rig_append(&rig, 2, 1, 1, 1, 1, 1, 1), 0);
    rig_wait(&rig, 5000);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    assert_int_equal(rig_append(&rig, 2, 1, 2, 1, 1, 1, 0), 0);
    const struct dbr_message m = {
        .type = DBR_MESSAGE_TIMEOUT, .term = 1, .timeout = {2, 1}};
    assert_int_equal(rig_recv(&rig, 2, &m), 0);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    rig_disk(&rig);
    assert_int_equal(rig_recv(&rig, 2, &m), 0);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_CANDIDATE);
    rig_finish(&rig);
}

static void a_sole_voter_restarts_in_a_new_term(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 1, 1);
    rig_entry(&rig, 4, "a");
    rig.slow = true;
    assert_int_equal(rig_start(&rig), 0);
    struct rig_event *first = rig_event(&rig, DBR_CONSENSUS_LOG, 0);
    assert_int_equal(first->e.op->type, DBR_LOG_TERM);
    assert_int_equal(first->e.op->seq, 1);
    assert_int_equal(first->e.op->value, 5);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_LEADER);
    assert_int_equal(rig_status(&rig).term, 5);
    assert_null(rig_sent(&rig, DBR_MESSAGE_APPEND)); /* held: 5 is not durable */
    dbr_consensus_log_done(rig.c, 1, rig.now);
    rig_drain(&rig);
    assert_non_null(rig_sent(&rig, DBR_MESSAGE_APPEND));
    rig_finish(&rig);
}

static void so_does_one_that_elects_itself_by_its_clock(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin(&rig, 1, 1);
    uint64_t term = rig_status(&rig).term;
    assert_int_equal(rig_vote(&rig, 2, term + 3, 9, term + 2, false), 0);
    /* A leader takes no notice of it; a result of a higher term makes it follow. */
    assert_int_equal(rig_result(&rig, 2, term + 3, 0, 1), 0);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    rig_expire_until(&rig, DBR_CONSENSUS_LEADER);
    assert_int_equal(rig_status(&rig).term, term + 4);
    rig_finish(&rig);
}

static void a_standby_votes_and_forgets_its_leader(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 3, 0);
    struct dbr_buf bytes = rig_change(&rig, 1, DBR_SERVER_STANDBY);
    rig.entries[0].data = test_view(bytes);
    assert_int_equal(rig_start(&rig), 0);
    assert_int_equal(rig_append(&rig, 2, 1, 1, 1, 1, 1, 0), 0);
    assert_int_equal(rig_status(&rig).leader, 2);
    assert_int_equal(rig_vote(&rig, 3, 2, 1, 1, false), 0);
    assert_false(rig_sent(&rig, DBR_MESSAGE_VOTE_RESULT)->message.vote_result.granted);
    rig_wait(&rig, 1100);
    assert_int_equal(rig_status(&rig).leader, 0);
    assert_int_equal(rig_vote(&rig, 3, 2, 1, 1, false), 0);
    assert_true(rig_sent(&rig, DBR_MESSAGE_VOTE_RESULT)->message.vote_result.granted);
    assert_int_equal(rig_status(&rig).servers[0].role, DBR_SERVER_STANDBY);
    rig_finish(&rig);
    dbr_buf_finish(&bytes);
}

static void who_is_a_voter_no_more_stands_until_that_is_committed(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 3, 0);
    struct dbr_buf bytes = rig_change(&rig, 1, DBR_SERVER_STANDBY);
    rig_entry(&rig, 1, "");
    rig.entries[1].type = DBR_ENTRY_CHANGE;
    rig.entries[1].data = test_view(bytes);
    assert_int_equal(rig_start(&rig), 0);
    rig_expire_until(&rig, DBR_CONSENSUS_CANDIDATE);
    /* Both of the two that are left must agree: its own voice does not count. */
    assert_int_equal(rig_vote_result(&rig, 2, 2, true), 0);
    assert_int_equal(rig_vote_result(&rig, 2, 2, true), 0);
    assert_int_equal(rig_status(&rig).term, 1);
    assert_int_equal(rig_vote_result(&rig, 3, 2, true), 0);
    assert_int_equal(rig_status(&rig).term, 2);
    assert_int_equal(rig_vote_result(&rig, 3, 2, false), 0);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_CANDIDATE);
    assert_int_equal(rig_vote_result(&rig, 2, 2, false), 0);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_LEADER);
    assert_int_equal(rig_status(&rig).servers[0].role, DBR_SERVER_STANDBY);
    /* It commits the change with their logs and steps down. */
    assert_int_equal(rig_result(&rig, 2, 2, 0, 3), 0);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_LEADER);
    assert_int_equal(rig_result(&rig, 3, 2, 0, 3), 0);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    rig_wait(&rig, 10000);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    rig_finish(&rig);
    dbr_buf_finish(&bytes);
}

/* This standby has the newest log. */
static void begin_as_standby(struct rig *rig, struct dbr_buf *bytes, size_t n_voters)
{
    rig_init(rig, n_voters + 1, 0);
    *bytes = rig_change(rig, 1, DBR_SERVER_STANDBY);
    rig->entries[0].data = test_view(*bytes);
    rig_entry(rig, 3, "a");
    assert_int_equal(rig_start(rig), 0);
}

static void ask_for_votes(struct rig *rig, int n, uint64_t last_term)
{
    for (int i = 0; i < n; i++) {
        assert_int_equal(rig_vote(rig, 2, 4, 2, last_term, true), 0);
        rig_wait(rig, 2500);
    }
}

static void elect_standby(struct rig *rig)
{
    ask_for_votes(rig, 6, 2);
    assert_int_equal(rig_status(rig).role, DBR_CONSENSUS_CANDIDATE);
    for (int is_real = 0; is_real <= 1; is_real++) {
        assert_int_equal(rig_vote_result(rig, 2, 4, !is_real), 0);
        assert_int_equal(rig_status(rig).role, DBR_CONSENSUS_CANDIDATE);
        assert_int_equal(rig_vote_result(rig, 3, 4, !is_real), 0);
    }
}

static void a_standby_that_blocks_elections_gives_the_voters_its_log(void **state)
{
    (void)state;
    struct rig rig;
    struct dbr_buf bytes;
    begin_as_standby(&rig, &bytes, 3);
    elect_standby(&rig);
    assert_int_equal(rig_result(&rig, 2, 4, 0, 3), 0);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_LEADER);
    assert_false(rig_status(&rig).ready);
    assert_int_equal(rig_result(&rig, 3, 4, 0, 3), 0);
    assert_int_equal(rig_status(&rig).commit_index, 3);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    rig_wait(&rig, 10000);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    rig_finish(&rig);
    dbr_buf_finish(&bytes);
}

static void a_standby_does_not_lead_with_one_voter_of_three(void **state)
{
    (void)state;
    struct rig rig;
    struct dbr_buf bytes;
    begin_as_standby(&rig, &bytes, 3);
    elect_standby(&rig);
    for (int ms = 0; ms < 6000; ms += 200) {
        assert_true(ms > 4000 || rig_status(&rig).role == DBR_CONSENSUS_LEADER);
        assert_int_equal(rig_result(&rig, 2, 4, 0, 3), 0);
        rig_wait(&rig, 200);
    }
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    rig_finish(&rig);
    dbr_buf_finish(&bytes);
}

static void the_standby_of_a_sole_voter_never_stands(void **state)
{
    (void)state;
    struct rig rig;
    struct dbr_buf bytes;
    begin_as_standby(&rig, &bytes, 1);
    ask_for_votes(&rig, 10, 2);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    rig_finish(&rig);
    dbr_buf_finish(&bytes);
}

static void a_standby_that_blocks_nobody_for_long_does_not_stand(void **state)
{
    (void)state;
    struct rig rig;
    struct dbr_buf bytes;
    begin_as_standby(&rig, &bytes, 3);
    ask_for_votes(&rig, 10, 3); /* with a log that is as new */
    ask_for_votes(&rig, 5, 2);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    assert_int_equal(rig_append(&rig, 3, 3, 2, 3, 1, 3, 0), 0);
    ask_for_votes(&rig, 5, 2);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    rig_finish(&rig);
    dbr_buf_finish(&bytes);
}

static void a_refused_pre_vote_tells_the_newer_term(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 3, 0);
    rig.state.term = 7;
    assert_int_equal(rig_start(&rig), 0);
    assert_int_equal(rig_vote(&rig, 2, 3, 9, 2, true), 0);
    assert_false(rig_sent(&rig, DBR_MESSAGE_VOTE_RESULT)->message.vote_result.granted);
    assert_int_equal(rig_sent(&rig, DBR_MESSAGE_VOTE_RESULT)->message.term, 7);
    assert_int_equal(rig_status(&rig).term, 7);
    /* The other side takes it over. */
    rig_expire_until(&rig, DBR_CONSENSUS_CANDIDATE);
    const struct dbr_message m = {
        .type = DBR_MESSAGE_VOTE_RESULT, .term = 11, .vote_result = {false, true}};
    assert_int_equal(rig_recv(&rig, 2, &m), 0);
    assert_int_equal(rig_status(&rig).term, 11);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    rig_finish(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_election_while_entries_are_under_way),
        cmocka_unit_test(a_sole_voter_restarts_in_a_new_term),
        cmocka_unit_test(so_does_one_that_elects_itself_by_its_clock),
        cmocka_unit_test(a_standby_votes_and_forgets_its_leader),
        cmocka_unit_test(who_is_a_voter_no_more_stands_until_that_is_committed),
        cmocka_unit_test(a_standby_that_blocks_elections_gives_the_voters_its_log),
        cmocka_unit_test(a_standby_does_not_lead_with_one_voter_of_three),
        cmocka_unit_test(the_standby_of_a_sole_voter_never_stands),
        cmocka_unit_test(a_standby_that_blocks_nobody_for_long_does_not_stand),
        cmocka_unit_test(a_refused_pre_vote_tells_the_newer_term),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

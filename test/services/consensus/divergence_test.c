/* Logs that differ where they must be the same. */
#include "consensus/internal.h"
#include "rig.h"

/* Server 1 of three has "mine" as entry 2 of term 1, and hears server 2, the leader. */
static void follow(struct rig *rig)
{
    rig_init(rig, 3, 0);
    rig_entry(rig, 1, "mine");
    rig->config.committed = 2;
    assert_int_equal(rig_start(rig), 0);
}

/* The leader's append with one entry behind `prev`, whose text there is `text`. */
static void recv(struct rig *rig, uint64_t term, uint64_t prev_term, const char *text)
{
    struct dbr_entries log = {.first = 2};
    const struct dbr_log_entry theirs = {prev_term, DBR_ENTRY_COMMAND,
                                         dbr_bytes_str(text)};
    const struct dbr_log_entry next = {term, DBR_ENTRY_COMMAND, dbr_bytes_str("next")};
    dbr_entries_release(dbr_entries_append(&log, &theirs, 1));
    const struct dbr_message m = {.type = DBR_MESSAGE_APPEND,
                                  .term = term,
                                  .append = {.prev_index = 2,
                                             .prev_term = prev_term,
                                             .prev_sum = dbr_entries_sum(&log, 2),
                                             .commit = 3,
                                             .entries = &next,
                                             .n_entries = 1}};
    dbr_entries_finish(&log);
    assert_int_equal(rig_recv(rig, 2, &m), 0);
}

static void expect_difference(struct rig *rig)
{
    struct dbr_consensus_status status = rig_status(rig);
    const struct dbr_message result = rig_sent(rig, DBR_MESSAGE_APPEND_RESULT)->message;
    assert_int_equal(status.n_divergences, 1);
    assert_int_equal(status.divergences[0].server, 2);
    assert_int_equal(status.divergences[0].index, 2);
    assert_int_equal(status.last_index, 2);
    /* It does not follow, acknowledges nothing, and says why. */
    assert_int_equal(status.leader, 0);
    assert_int_equal(result.append_result.rejected, 0);
    assert_int_equal(result.append_result.last_index, 0);
    assert_int_equal(result.append_result.differs, 2);
}

static void another_entry_of_the_same_term_is_noticed(void **state)
{
    (void)state;
    struct rig rig;
    follow(&rig);
    recv(&rig, 1, 1, "yours");
    expect_difference(&rig);
    assert_int_equal(rig_append(&rig, 2, 1, 1, 1, 1, 1, 0), 0); /* ends before it */
    expect_difference(&rig);
    assert_int_equal(rig_append(&rig, 2, 1, 50, 1, 50, 1, 0), 0); /* from its snapshot */
    assert_int_equal(rig_last_result(&rig).append_result.differs, 2);
    assert_int_equal(rig_last_result(&rig).append_result.rejected, 50); /* it goes back */
    assert_int_equal(rig_last_result(&rig).append_result.last_index, 2);
    /* Nor does it take that leader's snapshot in the place of its own state. */
    assert_int_equal(rig_install(&rig, 2, 1, 50, 1), 0);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_FETCH), 0);
    recv(&rig, 1, 1, "mine"); /* the leader's side was mended */
    assert_int_equal(rig_status(&rig).n_divergences, 0);
    assert_int_equal(rig_status(&rig).last_index, 3);
    rig_finish(&rig);
}

/* libraft does not know yet that the entry is committed, and would cut it off. */
static void another_term_of_what_the_databases_hold_is_noticed(void **state)
{
    (void)state;
    struct rig rig;
    follow(&rig);
    recv(&rig, 4, 3, "mine");
    expect_difference(&rig);
    rig_finish(&rig);
}

/* A leader that does not know yet what a follower holds sends it again. */
static void another_entry_that_comes_again_is_noticed(void **state)
{
    (void)state;
    struct rig rig;
    follow(&rig);
    const struct dbr_log_entry theirs[] = {{1, DBR_ENTRY_COMMAND, dbr_bytes_str("yours")},
                                           {1, DBR_ENTRY_COMMAND, dbr_bytes_str("next")}};
    const struct dbr_message m = {
        .type = DBR_MESSAGE_APPEND, .term = 1, .append = {1, 1, 3, theirs, 2, 0}};
    assert_int_equal(rig_recv(&rig, 2, &m), 0);
    expect_difference(&rig);
    rig_finish(&rig);
}

static void an_older_member_sends_no_sum(void **state)
{
    (void)state;
    struct rig rig;
    follow(&rig);
    assert_int_equal(rig_append(&rig, 2, 1, 2, 1, 2, 1, 1), 0);
    assert_int_equal(rig_status(&rig).n_divergences, 0);
    assert_int_equal(rig_status(&rig).last_index, 3);
    rig_finish(&rig);
}

static void the_leader_hears_of_it(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin_leading(&rig, 3, 0);
    struct dbr_message m = {.type = DBR_MESSAGE_APPEND_RESULT,
                            .term = rig_status(&rig).term,
                            .append_result = {.differs = 2}};
    assert_int_equal(rig_recv(&rig, 3, &m), 0);
    assert_int_equal(rig_status(&rig).n_divergences, 1);
    assert_int_equal(rig_status(&rig).divergences[0].server, 3);
    m.append_result.differs = 0;
    assert_int_equal(rig_recv(&rig, 3, &m), 0);
    assert_int_equal(rig_status(&rig).n_divergences, 0);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_LEADER);
    rig_finish(&rig);
}

/* An image with the memory of a leader goes on in its term, and with its id. */
static void a_leader_resigns_if_a_follower_has_more_than_it(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin_leading(&rig, 3, 0);
    const struct dbr_consensus_status before = rig_status(&rig);
    assert_int_equal(rig_result(&rig, 3, before.term, 0, before.last_index + 1), 0);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    assert_true(rig_status(&rig).term > before.term);
    rig_finish(&rig);
}

static void a_stored_difference_holds_against_each_leader(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 3, 0);
    rig_entry(&rig, 1, "mine");
    rig.state.differs = 2;
    assert_int_equal(rig_start(&rig), 0);
    assert_int_equal(rig_status(&rig).n_divergences, 1);
    assert_int_equal(rig_install(&rig, 3, 7, 50, 7), 0);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_FETCH), 0);
    assert_int_equal(rig_append(&rig, 2, 7, 2, 1, 3, 7, 1), 0); /* without a sum */
    expect_difference(&rig);
    rig_lead(&rig);
    assert_int_equal(rig.c->divergences.own.index, 0);
    assert_int_equal(rig_status(&rig).n_divergences, 0);
    rig_finish(&rig);
}

static void a_snapshot_that_is_being_fetched_is_dropped(void **state)
{
    (void)state;
    struct rig rig;
    follow(&rig);
    rig.slow_fetch = true;
    assert_int_equal(rig_install(&rig, 2, 1, 50, 1), 0);
    recv(&rig, 1, 1, "yours");
    dbr_consensus_fetched(rig.c, 0, rig.c->inbox.install->message.install.descriptor,
                          rig.now);
    rig_drain(&rig);
    expect_difference(&rig);
    rig_finish(&rig);
}

static void a_later_entry_of_an_older_term_is_noticed(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 3, 0);
    rig_entry(&rig, 3, "mine");
    rig.state.term = 3;
    rig.config.committed = 2;
    assert_int_equal(rig_start(&rig), 0);
    assert_int_equal(rig_append(&rig, 2, 4, 50, 2, 50, 4, 0), 0);
    expect_difference(&rig);
    rig_finish(&rig);
}

static void a_leader_takes_no_snapshot_of_the_other_side(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin_leading(&rig, 3, 0);
    recv(&rig, 9, 8, "yours");
    assert_int_equal(rig_install(&rig, 2, 9, 50, 9), 0);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_FETCH), 0);
    rig_finish(&rig);
}

/* Entry 2 begins term 3, whose id is "mine". */
static void follow_term(struct rig *rig)
{
    rig_init(rig, 3, 0);
    rig_entry(rig, 3, "mine");
    rig->entries[1].type = DBR_ENTRY_BARRIER;
    rig->state.term = 3;
    rig->config.committed = 2;
    assert_int_equal(rig_start(rig), 0);
}

static void another_id_of_a_term_is_noticed_without_sums(void **state)
{
    (void)state;
    struct rig rig;
    follow_term(&rig);
    const struct dbr_message m = {
        .type = DBR_MESSAGE_APPEND,
        .term = 5,
        .append = {.prev_index = 2, .prev_term = 3, .prev_term_id = 1}};
    assert_int_equal(rig_recv(&rig, 2, &m), 0);
    expect_difference(&rig);
    rig_finish(&rig);
}

/* With the snapshot of a log in which `term` follows term 1. */
static bool takes_snapshot(uint64_t first, uint64_t term, const char *id)
{
    struct rig rig;
    struct dbr_buf terms = {0};
    const struct dbr_log_entry barrier = {term, DBR_ENTRY_BARRIER, dbr_bytes_str(id)};
    follow_term(&rig);
    dbr_terms_note(&terms, first, &barrier, 1);
    rig.terms = test_view(terms);
    assert_int_equal(rig_install(&rig, 2, 9, 50, 9), 0);
    bool takes = rig_status(&rig).last_index == 50;
    assert_int_equal(dbr_consensus_differs(rig.c), !takes);
    assert_int_equal(dbr_bytes_equal(dbr_consensus_terms(rig.c), rig.terms), takes);
    dbr_buf_finish(&terms);
    rig_finish(&rig);
    return takes;
}

static void a_snapshot_is_compared_by_its_terms(void **state)
{
    (void)state;
    assert_true(takes_snapshot(2, 3, "mine"));
    assert_true(takes_snapshot(2, 3, ""));
    assert_false(takes_snapshot(2, 3, "your"));
    assert_false(takes_snapshot(2, 4, ""));
    assert_false(takes_snapshot(40, 9, ""));
}

static void the_terms_of_a_snapshot_that_a_crash_has_lost_do_not_count(void **state)
{
    (void)state;
    struct rig rig;
    struct dbr_buf terms = {0};
    dbr_terms_note(&terms, 5, &(struct dbr_log_entry){.term = 2}, 1);
    dbr_terms_note(&terms, 11, &(struct dbr_log_entry){.term = 3}, 2);
    rig_init(&rig, 3, 0);
    rig_snapshot(&rig, 10, 2);
    rig.state.terms = test_view(terms);
    assert_int_equal(rig_start(&rig), 0);
    assert_int_equal(dbr_terms_find(dbr_consensus_terms(rig.c), 2).first, 5);
    assert_int_equal(dbr_terms_find(dbr_consensus_terms(rig.c), 3).first, 0);
    dbr_buf_finish(&terms);
    rig_finish(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(another_entry_of_the_same_term_is_noticed),
        cmocka_unit_test(another_term_of_what_the_databases_hold_is_noticed),
        cmocka_unit_test(another_entry_that_comes_again_is_noticed),
        cmocka_unit_test(an_older_member_sends_no_sum),
        cmocka_unit_test(the_leader_hears_of_it),
        cmocka_unit_test(a_leader_resigns_if_a_follower_has_more_than_it),
        cmocka_unit_test(a_stored_difference_holds_against_each_leader),
        cmocka_unit_test(a_snapshot_that_is_being_fetched_is_dropped),
        cmocka_unit_test(a_later_entry_of_an_older_term_is_noticed),
        cmocka_unit_test(a_leader_takes_no_snapshot_of_the_other_side),
        cmocka_unit_test(another_id_of_a_term_is_noticed_without_sums),
        cmocka_unit_test(a_snapshot_is_compared_by_its_terms),
        cmocka_unit_test(the_terms_of_a_snapshot_that_a_crash_has_lost_do_not_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

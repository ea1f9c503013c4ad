/* What goes to the disk and in which order, and who waits for it. */
#include "consensus/internal.h"
#include "fault.h"
#include "rig.h"

static void an_election_queues_its_term_and_vote_and_waits_for_them(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin(&rig, 3, 0);
    rig.slow = true;
    rig_expire_until(&rig, DBR_CONSENSUS_CANDIDATE);
    assert_non_null(rig_sent(&rig, DBR_MESSAGE_VOTE)); /* a pre-vote promises nothing */
    rig_forget(&rig);
    assert_int_equal(rig_vote_result(&rig, 2, 2, true), 0);
    assert_int_equal(rig_op(&rig, DBR_LOG_TERM)->value, 2);
    assert_int_equal(rig_op(&rig, DBR_LOG_VOTE)->value, 1);
    assert_int_equal(rig_op(&rig, DBR_LOG_VOTE)->seq,
                     rig_op(&rig, DBR_LOG_TERM)->seq + 1);
    assert_null(rig_sent(&rig, DBR_MESSAGE_VOTE));
    dbr_consensus_log_done(rig.c, rig_op(&rig, DBR_LOG_TERM)->seq, rig.now);
    rig_drain(&rig);
    assert_null(rig_sent(&rig, DBR_MESSAGE_VOTE)); /* the vote is not durable yet */
    dbr_consensus_log_done(rig.c, rig.last_seq, rig.now);
    rig_drain(&rig);
    assert_non_null(rig_sent(&rig, DBR_MESSAGE_VOTE));
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_SEND), 2);
    rig_finish(&rig);
}

static void a_granted_vote_waits_for_the_disk(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin(&rig, 3, 0);
    rig.slow = true;
    assert_int_equal(rig_vote(&rig, 2, 5, 1, 1, false), 0);
    assert_int_equal(rig_op(&rig, DBR_LOG_VOTE)->value, 2);
    assert_null(rig_sent(&rig, DBR_MESSAGE_VOTE_RESULT));
    rig_disk(&rig);
    struct rig_event *sent = rig_sent(&rig, DBR_MESSAGE_VOTE_RESULT);
    assert_int_equal(sent->e.to, 2);
    assert_string_equal(sent->e.address, "n2");
    assert_true(sent->message.vote_result.granted);
    rig_finish(&rig);
}

static void entries_go_out_before_they_are_durable(void **state)
{
    (void)state;
    struct rig rig;
    uint64_t index, term;
    rig_begin_leading(&rig, 3, 0);
    rig_forget(&rig);
    rig.slow = true;
    rig_propose(&rig, dbr_bytes_str("hello"), &index, &term);
    struct dbr_log_op *op = rig_op(&rig, DBR_LOG_APPEND);
    assert_int_equal(op->index, index);
    assert_int_equal(op->n_entries, 1);
    assert_int_equal(op->entries[0].term, term);
    assert_int_equal(op->entries[0].type, DBR_ENTRY_COMMAND);
    assert_true(dbr_bytes_equal(op->entries[0].data, dbr_bytes("hello", 5)));
    struct rig_event *sent = rig_sent(&rig, DBR_MESSAGE_APPEND);
    assert_int_equal(sent->message.append.n_entries, 1);
    assert_true(
        dbr_bytes_equal(sent->message.append.entries[0].data, dbr_bytes("hello", 5)));
    rig_finish(&rig);
}

static bool proposes_without_memory(size_t n)
{
    struct rig rig;
    uint64_t index, term;
    rig_begin_leading(&rig, 3, 0);
    fault_after(n);
    int err = dbr_consensus_propose(rig.c, dbr_bytes("hello", 5), &index, &term, rig.now);
    bool has_failed = fault_off();
    assert_true(err == 0 || has_failed);
    rig_drain(&rig);
    rig_finish(&rig);
    return has_failed;
}

static void a_command_without_memory_is_no_command(void **state)
{
    (void)state;
    size_t n = 0;
    while (proposes_without_memory(n)) {
        n++;
    }
    assert_true(n > 2);
}

/* Of the ops of one call the first finds no room: the disk must not see the second. */
static void no_op_follows_one_that_is_missing(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin(&rig, 3, 0);
    rig_forget(&rig);
    dbr_consensus_fail(rig.c, DEBROS_ENOMEM);
    dbr_writes_promise(rig.c, 9, 1);
    rig_drain(&rig);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_LOG), 0);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_FAILED), 1);
    rig_finish(&rig);
}

static void a_follower_answers_when_its_entries_are_durable(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin(&rig, 3, 0);
    rig.slow = true;
    assert_int_equal(rig_append(&rig, 2, 1, 1, 1, 1, 1, 3), 0);
    struct dbr_log_op *op = rig_op(&rig, DBR_LOG_APPEND);
    assert_int_equal(op->index, 2);
    assert_int_equal(op->n_entries, 3);
    assert_null(rig_sent(&rig, DBR_MESSAGE_APPEND_RESULT));
    rig_disk(&rig);
    struct rig_event *sent = rig_sent(&rig, DBR_MESSAGE_APPEND_RESULT);
    assert_int_equal(sent->message.append_result.last_index, 4);
    /* A newer leader takes two of them back. */
    assert_int_equal(rig_append(&rig, 3, 2, 2, 1, 1, 2, 1), 0);
    assert_int_equal(rig_op(&rig, DBR_LOG_TRUNCATE)->index, 3);
    op = rig_op(&rig, DBR_LOG_APPEND);
    assert_int_equal(op->index, 3);
    assert_int_equal(op->entries[0].term, 2);
    rig_disk(&rig);
    assert_int_equal(rig_status(&rig).last_index, 3);
    rig_finish(&rig);
}

static void a_machine_ends_with_everything_under_way(void **state)
{
    (void)state;
    struct rig rig;
    uint64_t index, term;
    rig_init(&rig, 3, 1);
    rig.config.snapshot_threshold = 2;
    assert_int_equal(rig_start(&rig), 0);
    rig_lead(&rig);
    for (int i = 0; i < 4; i++) {
        dbr_consensus_propose(rig.c, dbr_bytes("x", 1), &index, &term, rig.now);
        rig_drain(&rig);
    }
    assert_int_equal(rig_result(&rig, 2, term, 0, index), 0); /* CHECKPOINT is out */
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_CHECKPOINT), 1);
    rig.slow = true;
    dbr_consensus_propose(rig.c, dbr_bytes("y", 1), &index, &term, rig.now);
    dbr_consensus_read(rig.c, 1, rig.now);
    dbr_consensus_assign(rig.c, 4, DBR_SERVER_VOTER, rig.now);
    dbr_consensus_transfer(rig.c, 2, rig.now);
    rig_drain(&rig);
    rig_finish(&rig); /* nothing leaks: the sanitizer looks */
}

/* Entries that were cut off while the disk was at them: when it is done, the ones that
 * have taken their place are not. */
static void what_was_cut_off_is_not_durable(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin(&rig, 3, 0);
    rig.slow = true;
    assert_int_equal(rig_append(&rig, 2, 1, 1, 1, 1, 1, 3), 0); /* 2 to 4 */
    uint64_t first = rig.last_seq;
    assert_int_equal(rig_append(&rig, 3, 2, 2, 1, 1, 2, 2), 0); /* 3 and 4 anew */
    assert_int_equal(rig_op(&rig, DBR_LOG_TRUNCATE)->index, 3);
    dbr_consensus_log_done(rig.c, first + 1, rig.now); /* and the new term */
    rig_drain(&rig);
    assert_int_equal(rig_last_result(&rig).append_result.last_index, 2);
    rig_disk(&rig);
    assert_int_equal(rig_last_result(&rig).append_result.last_index, 4);
    rig_finish(&rig);
}

/* A leader's entries may be committed by the others before they are on its own disk. The
 * databases must not be ahead of the log that they are restored with. */
static void commands_are_applied_when_they_are_durable_here(void **state)
{
    (void)state;
    struct rig rig;
    uint64_t index, term;
    rig_begin_leading(&rig, 3, 0);
    rig.slow = true;
    rig_propose(&rig, dbr_bytes_str("x"), &index, &term);
    assert_int_equal(rig_result(&rig, 2, term, 0, index), 0);
    assert_int_equal(rig_result(&rig, 3, term, 0, index), 0);
    assert_int_equal(rig_status(&rig).commit_index, index);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_APPLY), 0);
    rig_disk(&rig);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_APPLY), 1);
    rig_finish(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_election_queues_its_term_and_vote_and_waits_for_them),
        cmocka_unit_test(a_granted_vote_waits_for_the_disk),
        cmocka_unit_test(entries_go_out_before_they_are_durable),
        cmocka_unit_test(a_command_without_memory_is_no_command),
        cmocka_unit_test(no_op_follows_one_that_is_missing),
        cmocka_unit_test(a_follower_answers_when_its_entries_are_durable),
        cmocka_unit_test(a_machine_ends_with_everything_under_way),
        cmocka_unit_test(what_was_cut_off_is_not_durable),
        cmocka_unit_test(commands_are_applied_when_they_are_durable_here),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* A follower stops before a commit record whose pages it does not have. */
#include "consensus/stop.h"

#include "consensus/commit_record.h"
#include "rig.h"

static bool has_pages(void *has, uint64_t term, uint64_t number)
{
    return *(bool *)has && term == 1 && number == 7;
}

static void start(struct rig *rig, bool *has)
{
    rig->config.has_pages = has_pages;
    rig->config.pages_data = has;
    assert_int_equal(rig_start(rig), 0);
}

/* Entry 2, the commit record 3 and entry 4, all of term 1. The leader knows of no
 * commit. */
static void send_commit_record(struct rig *rig, uint64_t term)
{
    struct dbr_buf commit_record = {0};
    dbr_commit_record_encode(&commit_record,
                             &(struct dbr_commit_record){.number = 7, .committed = 2});
    const struct dbr_log_entry entries[] = {
        {1, DBR_ENTRY_COMMAND, dbr_bytes("text", 4)},
        {1, DBR_ENTRY_COMMAND, test_view(commit_record)},
        {1, DBR_ENTRY_COMMAND, dbr_bytes("text", 4)}};
    const struct dbr_message m = {
        .type = DBR_MESSAGE_APPEND,
        .term = term,
        .append = {.prev_index = 1, .prev_term = 1, .entries = entries, .n_entries = 3}};
    assert_int_equal(rig_recv(rig, 2, &m), 0);
    dbr_buf_finish(&commit_record);
}

static struct dbr_consensus_progress progress_of(const struct rig *rig)
{
    struct dbr_consensus_progress progress;
    dbr_consensus_progress(rig->c, &progress);
    return progress;
}

static void it_applies_the_base_and_waits_for_the_pages(void **state)
{
    (void)state;
    struct rig rig;
    bool has = false;
    rig_init(&rig, 3, 0);
    start(&rig, &has);
    send_commit_record(&rig, 2);
    assert_int_equal(rig_status(&rig).last_index, 2);
    assert_int_equal(rig_last_result(&rig).append_result.last_index, 2);
    assert_true(rig_last_result(&rig).append_result.is_busy);
    assert_int_equal(rig_last_result(&rig).append_result.needs_snapshot, 0);
    assert_int_equal(progress_of(&rig).index, 2);
    assert_int_equal(progress_of(&rig).stop.index, 3);
    has = true;
    assert_int_equal(progress_of(&rig).stop.index, 0);
    send_commit_record(&rig, 2);
    assert_int_equal(rig_last_result(&rig).append_result.last_index, 4);
    assert_false(rig_last_result(&rig).append_result.is_busy);
    has = false; /* they are applied */
    send_commit_record(&rig, 2);
    assert_int_equal(progress_of(&rig).stop.index, 0);
    rig_finish(&rig);
}

/* The leader has missed an answer, so it probes behind an older entry. While the follower
 * asks for a pause, nothing else would tell it again that the base is committed. */
static void a_probe_does_not_take_the_base_back(void **state)
{
    (void)state;
    struct rig rig;
    bool has = false;
    rig_init(&rig, 3, 0);
    start(&rig, &has);
    rig.slow = true;
    send_commit_record(&rig, 2);
    assert_int_equal(rig_append(&rig, 2, 2, 1, 1, 4, 1, 0), 0);
    rig_disk(&rig);
    assert_int_equal(progress_of(&rig).stop.index, 3);
    assert_int_equal(progress_of(&rig).index, 2);
    rig_finish(&rig);
}

static void a_snapshot_replaces_an_entry_of_a_later_term(void **state)
{
    (void)state;
    struct rig rig;
    bool has = false;
    rig_init(&rig, 3, 0);
    rig_entry(&rig, 1, "text");
    rig_entry(&rig, 2, "lost");
    rig.state.term = 2;
    start(&rig, &has);
    send_commit_record(&rig, 3);
    dbr_consensus_need_snapshot(rig.c);
    send_commit_record(&rig, 3);
    assert_int_equal(rig_last_result(&rig).append_result.last_index, 2);
    assert_int_equal(rig_last_result(&rig).append_result.needs_snapshot, 3);
    assert_int_equal(rig_install(&rig, 2, 3, 3, 1), 0);
    assert_int_equal(rig_status(&rig).snapshot_index, 3);
    assert_int_equal(rig_append(&rig, 2, 3, 3, 1, 3, 3, 1), 0);
    assert_int_equal(rig_last_result(&rig).append_result.last_index, 4);
    assert_false(rig_last_result(&rig).append_result.is_busy);
    rig_finish(&rig);
}

static void ask_for_snapshot(struct rig *rig, uint64_t index)
{
    const struct dbr_message m = {
        .type = DBR_MESSAGE_APPEND_RESULT,
        .term = rig_status(rig).term,
        .append_result = {.last_index = 1, .is_busy = true, .needs_snapshot = index}};
    assert_int_equal(rig_recv(rig, 2, &m), 0);
}

static void a_new_leader_offers_only_what_its_databases_prove(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 3, 0);
    rig_entry(&rig, 1, "applied");
    rig_entry(&rig, 1, "not applied");
    rig.config.committed = 2;
    assert_int_equal(rig_start(&rig), 0);
    rig_elect(&rig);
    ask_for_snapshot(&rig, 3);
    assert_null(rig_event(&rig, DBR_CONSENSUS_OFFER, 0));
    ask_for_snapshot(&rig, 2);
    ask_for_snapshot(&rig, 2);
    assert_int_equal(rig_status(&rig).commit_index, 2);
    assert_false(rig_status(&rig).ready);
    assert_int_equal(rig_event(&rig, DBR_CONSENSUS_OFFER, 0)->e.index, 2);
    rig_finish(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_applies_the_base_and_waits_for_the_pages),
        cmocka_unit_test(a_probe_does_not_take_the_base_back),
        cmocka_unit_test(a_snapshot_replaces_an_entry_of_a_later_term),
        cmocka_unit_test(a_new_leader_offers_only_what_its_databases_prove)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

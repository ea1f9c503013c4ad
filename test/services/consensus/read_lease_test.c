/* The read lease at one machine. consensus_sim_lease.c tries it in a cluster. */
#include "consensus/read_lease.h"

#include "rig.h"

#define LEASE_MS 200
#define SURE_MS  160
#define TERM     2

static struct rig rig;
static dbr_time slept_ms; /* that `now` lacks */

static dbr_time read_clock(void *data)
{
    (void)data;
    return rig.now + slept_ms;
}

static void begin(uint32_t lease_ms)
{
    rig_init(&rig, 3, 1);
    rig.config.lease_ms = lease_ms;
    rig.config.lease_clock = read_clock;
    assert_int_equal(rig_start(&rig), 0);
}

static int down(void **state)
{
    (void)state;
    rig_finish(&rig);
    return 0;
}

/* ---- The leader ------------------------------------------------------------- */

static bool reads_at_once(void)
{
    rig_forget(&rig);
    assert_int_equal(dbr_consensus_read(rig.c, 1, rig.now), 0);
    rig_drain(&rig);
    return rig_count(&rig, DBR_CONSENSUS_READ) == 1;
}

static struct dbr_message last_probe(void)
{
    const struct rig_event *sent = rig_sent(&rig, DBR_MESSAGE_READ_PROBE);
    assert_non_null(sent);
    return sent->message;
}

static void ack(struct dbr_message probe, uint64_t from, uint32_t lease_ms)
{
    probe.type = DBR_MESSAGE_READ_ACK;
    probe.read.lease_ms = lease_ms;
    assert_int_equal(rig_recv(&rig, from, &probe), 0);
}

static void hear(uint64_t from, bool predates_lease)
{
    const struct dbr_message pulse = {
        .type = DBR_MESSAGE_READ_ACK, .term = TERM, .predates_lease = predates_lease};
    assert_int_equal(rig_recv(&rig, from, &pulse), 0);
}

/* Server 3 has led before, and is silent now. */
static struct dbr_message lead_and_ask(void)
{
    begin(LEASE_MS);
    assert_int_equal(rig_append(&rig, 3, TERM - 1, 1, 1, 1, 0, 0), 0);
    rig_lead(&rig);
    assert_false(reads_at_once());
    return last_probe();
}

static void store_all(void)
{
    assert_int_equal(rig_result(&rig, 2, TERM, 0, rig_status(&rig).last_index), 0);
}

static void a_lease_counts_from_the_probe_and_ends_early(void **state)
{
    (void)state;
    struct dbr_message probe = lead_and_ask();
    slept_ms += SURE_MS - 1;
    ack(probe, 2, LEASE_MS);
    assert_true(reads_at_once());
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_SEND), 0);
    slept_ms++;
    assert_false(reads_at_once());
    assert_int_equal(rig_status(&rig).read_rounds, 2);
    assert_int_equal(rig_status(&rig).lease_reads, 1);
}

static void only_the_promise_of_a_voter_in_this_term_counts(void **state)
{
    (void)state;
    struct dbr_message probe = lead_and_ask();
    ack(probe, 2, 0);
    ack(probe, 4, LEASE_MS);
    probe.term--;
    ack(probe, 3, LEASE_MS);
    assert_false(reads_at_once());
}

static void a_change_of_the_voters_needs_both_majorities(void **state)
{
    (void)state;
    ack(lead_and_ask(), 3, LEASE_MS);
    assert_int_equal(dbr_consensus_assign(rig.c, 3, DBR_SERVER_STANDBY, rig.now), 0);
    assert_false(reads_at_once());
}

/* Server 2 confirms the read in any case. */
static bool has_lease(void)
{
    bool at_once = reads_at_once();
    if (!at_once) {
        ack(last_probe(), 2, LEASE_MS);
        assert_int_equal(rig_count(&rig, DBR_CONSENSUS_READ), 1);
    }
    return at_once;
}

static void no_lease_while_a_voter_may_be_older(void **state)
{
    (void)state;
    begin(LEASE_MS);
    rig_lead(&rig);
    assert_false(has_lease());
    assert_false(has_lease()); /* it has a promise, but has never heard server 3 */
    hear(3, true);
    assert_false(has_lease());
    hear(3, false);
    hear(4, true); /* a standby */
    assert_true(has_lease());
    hear(3, true);
    assert_false(has_lease());
    assert_int_equal(dbr_consensus_assign(rig.c, 3, DBR_SERVER_STANDBY, rig.now), 0);
    assert_false(has_lease());
    store_all();
    assert_true(has_lease());
}

static void no_lease_while_an_older_server_gets_a_vote(void **state)
{
    (void)state;
    struct dbr_message probe = lead_and_ask();
    ack(probe, 2, LEASE_MS);
    ack(probe, 3, LEASE_MS);
    assert_int_equal(rig_result(&rig, 4, TERM, 0, rig_status(&rig).last_index), 0);
    hear(4, true);
    assert_true(reads_at_once());
    assert_int_equal(dbr_consensus_assign(rig.c, 4, DBR_SERVER_VOTER, rig.now), 0);
    assert_false(reads_at_once());
}

/* It leads only to commit the entry that makes server 2 the sole voter. */
static void a_leader_without_a_vote_answers_no_read(void **state)
{
    (void)state;
    rig_init(&rig, 2, 0);
    rig.config.lease_ms = LEASE_MS;
    rig.config.lease_clock = read_clock;
    struct dbr_buf change = rig_change(&rig, 1, DBR_SERVER_STANDBY);
    rig_entry(&rig, 1, "");
    rig.entries[1].type = DBR_ENTRY_CHANGE;
    rig.entries[1].data = test_view(change);
    assert_int_equal(rig_start(&rig), 0);
    rig_elect(&rig);
    ack((struct dbr_message){.term = TERM, .read = {1, 0, read_clock(NULL)}}, 2,
        LEASE_MS);
    assert_false(reads_at_once());
    store_all();
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_READ), 1);
    assert_int_equal(rig_event(&rig, DBR_CONSENSUS_READ, 0)->e.status, DEBROS_ENOTLEADER);
    dbr_buf_finish(&change);
}

/* The round trip is longer than the pause between two renewals. */
static void steady_reads_never_wait(void **state)
{
    (void)state;
    enum { STEP_MS = 10, TRIP = 10 };
    struct dbr_message flying[TRIP] = {0};
    ack(lead_and_ask(), 2, LEASE_MS);
    for (int i = 0; i < 1500; i++) {
        if (i < 100 || i % 401 == 0) {
            assert_true(reads_at_once());
        }
        rig_forget(&rig);
        rig_wait(&rig, STEP_MS);
        store_all();
        if (flying[i % TRIP].term != 0) {
            ack(flying[i % TRIP], 2, LEASE_MS);
        }
        const struct rig_event *sent = rig_sent(&rig, DBR_MESSAGE_READ_PROBE);
        flying[i % TRIP] = sent != NULL ? sent->message : (struct dbr_message){0};
    }
}

static bool probes_within(uint32_t ms)
{
    bool any = false;
    for (uint32_t i = 0; i < ms; i += 100) {
        rig_forget(&rig);
        rig_wait(&rig, 100);
        store_all();
        any = any || rig_sent(&rig, DBR_MESSAGE_READ_PROBE) != NULL;
    }
    return any;
}

static void renewals_need_promises_and_reads(void **state)
{
    (void)state;
    ack(lead_and_ask(), 2, 0);
    assert_false(probes_within(1000));
    assert_false(reads_at_once());
    ack(last_probe(), 2, LEASE_MS);
    assert_true(probes_within(DBR_READ_LEASE_IDLE_MS));
    assert_false(probes_within(1000));
}

static void the_lease_returns_with_a_commit_after_a_failed_handover(void **state)
{
    (void)state;
    ack(lead_and_ask(), 2, LEASE_MS);
    assert_int_equal(dbr_consensus_transfer(rig.c, 2, rig.now), 0);
    rig_wait(&rig, 1200);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_TRANSFERRED), 1);
    ack(last_probe(), 2, LEASE_MS);
    assert_false(reads_at_once());
    ack(last_probe(), 2, LEASE_MS);
    store_all();
    assert_true(reads_at_once());
}

/* ---- The voter -------------------------------------------------------------- */

static uint32_t promise(uint32_t asked_ms)
{
    const struct dbr_message probe = {
        .type = DBR_MESSAGE_READ_PROBE, .term = TERM, .read = {1, asked_ms, 77}};
    assert_int_equal(rig_append(&rig, 2, TERM, 1, 1, 1, 0, 0), 0);
    assert_int_equal(rig_recv(&rig, 2, &probe), 0);
    return rig_sent(&rig, DBR_MESSAGE_READ_ACK)->message.read.lease_ms;
}

static bool votes(bool disrupt_leader)
{
    const struct dbr_message vote = {
        .type = DBR_MESSAGE_VOTE, .term = TERM + 1, .vote = {1, 1, disrupt_leader}};
    rig_forget(&rig);
    assert_int_equal(rig_recv(&rig, 3, &vote), 0);
    const struct rig_event *sent = rig_sent(&rig, DBR_MESSAGE_VOTE_RESULT);
    return sent != NULL && sent->message.vote_result.granted;
}

static void a_start_keeps_the_longest_promise(void **state)
{
    (void)state;
    begin(LEASE_MS);
    assert_int_equal(promise(900), LEASE_MS);
    assert_int_equal(promise(50), 50);
    rig.now += DBR_READ_LEASE_MAX_MS;
    assert_false(votes(false));
    rig.now++;
    assert_true(votes(false));
}

static void a_handover_does_not_wait(void **state)
{
    (void)state;
    begin(LEASE_MS);
    assert_int_equal(promise(LEASE_MS), LEASE_MS);
    assert_true(votes(true));
}

/* The lease returns after a failed handover because libraft does this. */
static void a_late_timeout_now_is_ignored_after_a_later_entry(void **state)
{
    (void)state;
    struct dbr_message timeout = {
        .type = DBR_MESSAGE_TIMEOUT, .term = TERM, .timeout = {2, TERM}};
    begin(LEASE_MS);
    assert_int_equal(rig_append(&rig, 2, TERM, 1, 1, 1, TERM, 2), 0);
    assert_int_equal(rig_recv(&rig, 2, &timeout), 0);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    timeout.timeout.last_index++;
    assert_int_equal(rig_recv(&rig, 2, &timeout), 0);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_CANDIDATE);
}

static void a_closed_connection_waits_only_for_the_promise(void **state)
{
    (void)state;
    static const uint32_t cases[][2] = {{0, 300}, {LEASE_MS, 301}, {700, 801}};
    for (size_t i = 0; i < 3; i++) {
        begin(cases[i][0]);
        slept_ms += DBR_READ_LEASE_MAX_MS;
        assert_int_equal(promise(1000), cases[i][0]);
        dbr_consensus_connection(rig.c, 2, false, rig.now);
        rig_wait(&rig, cases[i][1] - 1);
        assert_null(rig_sent(&rig, DBR_MESSAGE_VOTE));
        rig_wait(&rig, 1);
        assert_non_null(rig_sent(&rig, DBR_MESSAGE_VOTE));
        rig_finish(&rig);
    }
}

/* Its requests would pass all promises to that successor. */
static void who_has_resigned_does_not_disrupt_a_successor(void **state)
{
    (void)state;
    const struct dbr_message lost = {
        .type = DBR_MESSAGE_APPEND_RESULT, .term = TERM, .append_result.lost = 2};
    begin(0);
    rig_lead(&rig);
    assert_int_equal(rig_recv(&rig, 2, &lost), 0);
    assert_int_equal(rig_append(&rig, 3, TERM + 1, 2, TERM, 2, TERM + 1, 1), 0);
    dbr_consensus_connection(rig.c, 3, false, rig.now);
    rig_wait(&rig, 1000);
    assert_int_equal(rig_status(&rig).term, TERM + 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_lease_counts_from_the_probe_and_ends_early, down),
        cmocka_unit_test_teardown(only_the_promise_of_a_voter_in_this_term_counts, down),
        cmocka_unit_test_teardown(a_change_of_the_voters_needs_both_majorities, down),
        cmocka_unit_test_teardown(no_lease_while_a_voter_may_be_older, down),
        cmocka_unit_test_teardown(no_lease_while_an_older_server_gets_a_vote, down),
        cmocka_unit_test_teardown(a_leader_without_a_vote_answers_no_read, down),
        cmocka_unit_test_teardown(steady_reads_never_wait, down),
        cmocka_unit_test_teardown(renewals_need_promises_and_reads, down),
        cmocka_unit_test_teardown(the_lease_returns_with_a_commit_after_a_failed_handover,
                                  down),
        cmocka_unit_test_teardown(a_start_keeps_the_longest_promise, down),
        cmocka_unit_test_teardown(a_handover_does_not_wait, down),
        cmocka_unit_test_teardown(a_late_timeout_now_is_ignored_after_a_later_entry,
                                  down),
        cmocka_unit_test(a_closed_connection_waits_only_for_the_promise),
        cmocka_unit_test_teardown(who_has_resigned_does_not_disrupt_a_successor, down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

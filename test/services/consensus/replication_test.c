/* Which entries go to a follower, and when. */
#include "consensus/replication.h"

#include "consensus/internal.h"
#include "consensus_sim.h"
#include "rig.h"

/* With what it needs beside its data it fills one part of the window. */
static const char entry[] = "01234567890123456789012345678901234567890123456789"
                            "01234567890123456789012345678901234567890123456789";

/* Entry 2 is the barrier; server 3 has not answered yet. */
static void lead(struct rig *rig, size_t cache_bytes)
{
    rig_init(rig, 3, 0);
    rig->config.window_bytes = DBR_REPLICATION_FLIGHTS * strlen(entry);
    rig->config.cache_bytes = cache_bytes;
    assert_int_equal(rig_start(rig), 0);
    rig_lead(rig);
}

/* The last entry that server 3 was sent, or that a heartbeat names. */
static uint64_t sent_to_3(struct rig *rig)
{
    struct dbr_message m = rig_take_append(rig, 3);
    return m.append.prev_index + m.append.n_entries;
}

static void a_window_of_bytes_is_in_flight(void **state)
{
    (void)state;
    struct rig rig;
    lead(&rig, 1 << 20);
    rig_commit(&rig, 30, entry);
    assert_int_equal(rig_result(&rig, 3, 2, 0, 3), 0);
    assert_int_equal(sent_to_3(&rig), 8); /* five reach the window's 800 bytes */
    rig_wait(&rig, 200);
    struct dbr_message heartbeat = rig_take_append(&rig, 3);
    assert_int_equal(heartbeat.append.prev_index, 8);
    assert_int_equal(heartbeat.append.n_entries, 0);
    assert_int_equal(rig_result(&rig, 3, 2, 0, 5), 0);
    assert_int_equal(sent_to_3(&rig), 10);
    rig_finish(&rig);
}

static void a_refusal_ends_the_stream(void **state)
{
    (void)state;
    struct rig rig;
    lead(&rig, 1 << 20);
    rig_commit(&rig, 30, entry);
    assert_int_equal(rig_result(&rig, 3, 2, 0, 3), 0);
    rig_forget(&rig);
    for (uint64_t rejected = 5; rejected <= 7; rejected++) { /* 4 and 5 were lost */
        assert_int_equal(rig_result(&rig, 3, 2, rejected, 3), 0);
        assert_true(sent_to_3(&rig) <= 4);
    }
    assert_int_equal(rig_result(&rig, 3, 2, 0, 4), 0);
    assert_int_equal(sent_to_3(&rig), 9);
    rig_finish(&rig);
}

static void a_silent_server_costs_no_reads(void **state)
{
    (void)state;
    struct rig rig;
    lead(&rig, 400);
    rig_commit(&rig, 30, entry);
    rig_wait(&rig, 500);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_READ_LOG), 0);
    assert_int_equal(rig_take_append(&rig, 3).append.n_entries, 0);
    rig_finish(&rig);
}

static void what_the_cache_has_lost_comes_from_the_disk(void **state)
{
    (void)state;
    struct rig rig;
    lead(&rig, 400);
    rig_commit(&rig, 30, entry);
    assert_int_equal(rig_result(&rig, 3, 2, 0, 2), 0);
    struct dbr_log_range range = rig_event(&rig, DBR_CONSENSUS_READ_LOG, 0)->e.range;
    assert_int_equal(range.first, 3);
    assert_int_equal(range.server, 3);
    rig_forget(&rig);
    rig_wait(&rig, 200); /* meanwhile it hears that the leader is there */
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_READ_LOG), 0);
    assert_int_equal(sent_to_3(&rig), 2);
    rig_read(&rig, range, DEBROS_ELIMIT, NULL);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_READ_LOG), 0); /* not at once */
    rig_wait(&rig, 200);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_READ_LOG), 1);
    rig_forget(&rig);
    rig_read(&rig, range, 0, entry);
    assert_int_equal(rig_event(&rig, DBR_CONSENSUS_READ_LOG, 0)->e.range.first, 4);
    assert_int_equal(sent_to_3(&rig), 3);
    range.first = 4;
    range.term = 1; /* another log may have had other entries there */
    rig_read(&rig, range, 0, entry);
    assert_int_equal(rig_take_append(&rig, 3).term, 0);
    rig_finish(&rig);
}

static void a_busy_server_gets_no_entries(void **state)
{
    (void)state;
    struct rig rig;
    struct dbr_message busy = {.type = DBR_MESSAGE_APPEND_RESULT,
                               .term = 2,
                               .append_result = {.last_index = 3, .is_busy = true}};
    lead(&rig, 1 << 20);
    rig_commit(&rig, 30, entry);
    assert_int_equal(rig_recv(&rig, 3, &busy), 0);
    rig_wait(&rig, 200);
    assert_int_equal(sent_to_3(&rig), 3);
    assert_int_equal(rig_result(&rig, 3, 2, 0, 3), 0);
    assert_int_equal(sent_to_3(&rig), 8);
    rig_finish(&rig);
}

/* Server 3 has lost what it was sent, and was silent until the log had moved on. */
static void who_lost_a_part_is_offered_a_snapshot(void **state)
{
    (void)state;
    struct rig rig;
    uint64_t index, term;
    rig_init(&rig, 3, 0);
    rig.config.max_message = 8;
    rig.config.snapshot_threshold = 6;
    rig.config.snapshot_trailing = 3;
    assert_int_equal(rig_start(&rig), 0);
    rig_lead(&rig);
    for (int i = 0; i < 4; i++) {
        rig_propose(&rig, dbr_bytes_str("aaaa"), &index, &term);
    }
    assert_int_equal(rig_result(&rig, 3, 2, 0, 1), 0); /* it is sent the rest */
    for (int i = 0; i < 25; i++) {                     /* the leader takes it for lost */
        rig_wait(&rig, 100);
        assert_int_equal(rig_result(&rig, 2, 2, 0, 2), 0);
    }
    assert_int_equal(rig_result(&rig, 2, 2, 0, 6), 0);
    dbr_consensus_checkpointed(rig.c, 0, UINT64_MAX, rig.now);
    rig_drain(&rig);
    assert_int_equal(rig_status(&rig).snapshot_index, 6);
    for (int i = 0; i < 5 && rig_count(&rig, DBR_CONSENSUS_OFFER) == 0; i++) {
        rig_forget(&rig);
        rig_wait(&rig, 100);
        assert_int_equal(
            rig_result(&rig, 3, 2, rig_take_append(&rig, 3).append.prev_index, 1), 0);
    }
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_OFFER), 1);
    rig_finish(&rig);
}

/* libraft wants an append for it with each new entry. */
static void a_server_that_is_gone_costs_no_copies_of_entries(void **state)
{
    (void)state;
    struct rig rig;
    uint64_t index, term;
    size_t n_sent = 0;
    rig_init(&rig, 3, 0);
    rig.config.window_bytes = DBR_REPLICATION_FLIGHTS * 10 * strlen(entry);
    rig.config.snapshot_threshold = 50;
    rig.config.snapshot_trailing = 2;
    assert_int_equal(rig_start(&rig), 0);
    rig_lead(&rig);
    assert_int_equal(rig_result(&rig, 3, 2, 0, 2), 0);
    for (int i = 0; i < 15; i++) {
        rig_wait(&rig, 100);
        assert_int_equal(rig_result(&rig, 2, 2, 0, 2), 0);
    }
    rig_commit(&rig, DBR_MESSAGE_ENTRIES_MAX + 100, entry);
    while (rig_status(&rig).last_index != rig_status(&rig).snapshot_index + 5) {
        rig_commit(&rig, 1, entry);
    }
    for (int i = 0; i < 20; i++) {
        rig_propose(&rig, dbr_bytes_str(entry), &index, &term);
        n_sent += rig_take_append(&rig, 3).append.n_entries;
    }
    assert_int_equal(n_sent, 0);
    rig_finish(&rig);
}

/* They would take the link from the snapshot. */
static void who_fetches_a_snapshot_gets_no_entries(void **state)
{
    (void)state;
    struct rig rig;
    size_t n_sent = 0;
    rig_init(&rig, 3, 0);
    rig.config.snapshot_threshold = 20;
    rig.config.snapshot_trailing = 2;
    assert_int_equal(rig_start(&rig), 0);
    rig_lead(&rig);
    rig_commit(&rig, 30, entry);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(rig_result(&rig, 2, 2, 0, 32), 0);
        rig_wait(&rig, 100);
        struct dbr_message m = rig_take_append(&rig, 3);
        n_sent += i >= 5 ? m.append.n_entries : 0;
        assert_int_equal(rig_result(&rig, 3, 2, m.append.prev_index, 0), 0);
    }
    assert_true(rig.c->snapshots.asked);
    assert_int_equal(n_sent, 0);
    rig_finish(&rig);
}

static void a_long_log_travels_in_pieces(void **state)
{
    (void)state;
    struct sim_config config = {
        .seed = 5, .n = 3, .quiet_disk = true, .max_message = 2000};
    struct sim *sim = sim_create(&config);
    int leader = sim_wait_leader(sim);
    int away = (leader + 1) % 3;
    sim_set_side(sim, away, 1);
    for (int i = 0; i < 200; i++) {
        assert_int_equal(sim_propose(sim, leader, 100), 0);
        sim_run_for(sim, 5);
    }
    assert_int_equal(sim_propose(sim, leader, 5000), 0); /* one entry always goes */
    sim_run_for(sim, 100);
    assert_true(sim_applied(sim, away) == 0);
    sim_set_side(sim, away, 0);
    sim_run_for(sim, 2000);
    assert_null(sim_wrong(sim));
    assert_int_equal(sim_applied(sim, away), 201);
    assert_int_equal(sim_leader(sim), leader);
    assert_true(sim_max_message(sim) > 5000 && sim_max_message(sim) < 5200);
    sim_destroy(sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_window_of_bytes_is_in_flight),
        cmocka_unit_test(a_refusal_ends_the_stream),
        cmocka_unit_test(a_silent_server_costs_no_reads),
        cmocka_unit_test(what_the_cache_has_lost_comes_from_the_disk),
        cmocka_unit_test(a_busy_server_gets_no_entries),
        cmocka_unit_test(who_lost_a_part_is_offered_a_snapshot),
        cmocka_unit_test(a_server_that_is_gone_costs_no_copies_of_entries),
        cmocka_unit_test(who_fetches_a_snapshot_gets_no_entries),
        cmocka_unit_test(a_long_log_travels_in_pieces),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

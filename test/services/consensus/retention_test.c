/* How much of the log stays for servers that are behind. */
#include "consensus/log/retention.h"

#include "consensus/internal.h"
#include "consensus_sim.h"
#include "rig.h"

#define TEXT "012345678901234567890123456789012345" /* an entry of size 100 */

static void set_limits(struct rig *rig, uint64_t max_bytes, uint64_t room_bytes)
{
    dbr_consensus_set_room(rig->c, &(struct dbr_disk_room){0},
                           &(struct dbr_retention_limits){max_bytes, room_bytes});
}

static void start(struct rig *rig, uint64_t max_bytes)
{
    rig_init(rig, 3, 0);
    rig->config.snapshot_bytes = 1000;
    rig->config.snapshot_trailing = 2;
    assert_int_equal(rig_start(rig), 0);
    set_limits(rig, max_bytes, UINT64_MAX);
}

/* Server 3 has entry 5, and then misses `n`. */
static void lead(struct rig *rig, uint64_t max_bytes, int n)
{
    start(rig, max_bytes);
    rig_lead(rig);
    rig_commit(rig, 3, TEXT);
    assert_int_equal(rig_result(rig, 3, 2, 0, 5), 0);
    rig_commit(rig, n, TEXT);
}

/* The oldest entry after some heartbeats, which server 2 answers. */
static uint64_t first_after(struct rig *rig, int heartbeats)
{
    for (int i = 0; i < heartbeats; i++) {
        assert_int_equal(rig_result(rig, 2, 2, 0, rig_status(rig).last_index), 0);
        rig_forget(rig);
        rig_wait(rig, 100);
    }
    return rig_status(rig).first_index;
}

static bool is_short(struct rig *rig)
{
    return first_after(rig, 5) + 2 > rig_status(rig).snapshot_index;
}

static void the_log_stays_until_the_server_has_it(void **state)
{
    (void)state;
    struct rig rig;
    lead(&rig, 100000, 200);
    assert_true(rig_status(&rig).snapshot_index > 190);
    assert_int_equal(first_after(&rig, 3), 5);
    assert_int_equal(rig_take_append(&rig, 2).append.keep_from, 5);
    assert_int_equal(rig_result(&rig, 3, 2, 0, 8), 0);
    assert_int_equal(first_after(&rig, 3), 5); /* not worth a write */
    assert_int_equal(rig_result(&rig, 3, 2, 0, 30), 0);
    assert_int_equal(first_after(&rig, 3), 30);
    assert_int_equal(rig_result(&rig, 3, 2, 0, 205), 0);
    assert_in_range(first_after(&rig, 1), 90, 95); /* one step at a time */
    assert_true(is_short(&rig));                   /* also without new entries */
    rig_finish(&rig);
}

static void past_a_limit_nothing_stays(void **state)
{
    (void)state;
    struct rig rig;
    lead(&rig, 10000, 90);
    assert_int_equal(first_after(&rig, 3), 5);
    rig_commit(&rig, 30, TEXT);
    assert_true(is_short(&rig));
    rig_finish(&rig);
    lead(&rig, 100000, 90);
    set_limits(&rig, 100000, 40000);
    assert_int_equal(first_after(&rig, 3), 5);
    set_limits(&rig, 100000, 30000); /* a quarter of it */
    assert_true(is_short(&rig));
    rig_finish(&rig);
}

static void nothing_stays_for_a_server_that_is_silent_for_a_day(void **state)
{
    (void)state;
    struct rig rig;
    lead(&rig, 100000, 50);
    /* It wraps around, and its age is right. */
    dbr_follower_of(rig.c, 3)->need.heard_at -= DBR_RETENTION_SILENCE_MS - 1000;
    assert_int_equal(first_after(&rig, 5), 5);
    (void)first_after(&rig, 5);
    assert_true(is_short(&rig));
    rig_finish(&rig);
}

static void nothing_stays_before_a_commit_record_but_for_a_snapshot(void **state)
{
    (void)state;
    for (int is_restoring = 0; is_restoring < 2; is_restoring++) {
        struct rig rig;
        lead(&rig, 100000, 20);
        if (is_restoring) {
            dbr_retention_hold(rig.c, 3, 5, true);
        }
        rig_commit(&rig, 1, "\x7a\x10the stamp's head");
        rig_commit(&rig, 20, TEXT);
        assert_int_equal(first_after(&rig, DBR_RETENTION_COMMIT_RECORD_MS / 100 - 10), 5);
        (void)first_after(&rig, 10);
        assert_int_equal(is_short(&rig), !is_restoring);
        rig_finish(&rig);
    }
}

static void only_the_disk_limits_a_server_that_makes_progress(void **state)
{
    (void)state;
    struct rig rig;
    lead(&rig, 1000, 0);
    dbr_retention_hold(rig.c, 3, 5, true);
    rig_commit(&rig, 100, TEXT);
    assert_int_equal(first_after(&rig, DBR_RETENTION_PROGRESS_MS / 100 - 10), 5);
    assert_int_equal(rig_result(&rig, 3, 2, 0, 6), 0);
    assert_int_equal(first_after(&rig, DBR_RETENTION_PROGRESS_MS / 100 - 10), 5);
    dbr_retention_hold(rig.c, 3, 6, false); /* the same offer again is none */
    (void)first_after(&rig, 10);
    assert_true(is_short(&rig));
    dbr_retention_hold(rig.c, 3, 105, true);
    rig_commit(&rig, 100, TEXT);
    assert_int_equal(first_after(&rig, 3), 105);
    set_limits(&rig, 1000, 12000);
    assert_true(is_short(&rig));
    rig_finish(&rig);
}

static void old_entries_go_for_a_write_and_after_damage(void **state)
{
    (void)state;
    struct rig rig;
    lead(&rig, 100000, 50);
    assert_true(dbr_consensus_release_log(rig.c));
    assert_true(is_short(&rig));
    assert_false(dbr_consensus_release_log(rig.c));
    rig_finish(&rig);
    lead(&rig, 100000, 50);
    rig_read(&rig, (struct dbr_log_range){.first = 6, .last = 9, .server = 3, .term = 2},
             DEBROS_EIO, NULL);
    assert_true(is_short(&rig));
    assert_true(rig_status(&rig).ready);
    rig_finish(&rig);
}

static void a_follower_keeps_what_the_leader_names(void **state)
{
    (void)state;
    struct rig rig;
    const struct dbr_log_entry entry = {1, DBR_ENTRY_COMMAND, dbr_bytes_str(TEXT)};
    struct dbr_message m = {.type = DBR_MESSAGE_APPEND, .term = 1};
    start(&rig, 100000);
    for (uint64_t last = 1; last < 60; last++) {
        m.append =
            (struct dbr_message_append){last, 1, last + 1, &entry, 1, .keep_from = 5};
        rig_forget(&rig);
        assert_int_equal(rig_recv(&rig, 2, &m), 0);
        dbr_consensus_checkpointed(rig.c, 0, UINT64_MAX, rig.now);
        rig_drain(&rig);
    }
    assert_true(rig_status(&rig).snapshot_index > 50);
    assert_int_equal(rig_status(&rig).first_index, 5);
    rig_lead(&rig); /* and goes on with it */
    assert_int_equal(first_after(&rig, 3), 5);
    rig_finish(&rig);
}

static void a_short_absence_needs_no_snapshot(void **state)
{
    (void)state;
    struct sim_config config = {
        .seed = 6, .n = 3, .quiet_disk = true, .threshold = 40, .retained_bytes = 100000};
    struct sim *sim = sim_create(&config);
    int leader = sim_wait_leader(sim);
    int away = (leader + 2) % 3;
    sim_crash(sim, away);
    for (int i = 0; i < 300; i++) {
        assert_int_equal(sim_propose(sim, leader, 20), 0);
        sim_run_for(sim, 10);
    }
    for (int i = 1; i <= 2; i++) { /* the log outlives its processes */
        sim_crash(sim, (away + i) % 3);
        sim_restart(sim, (away + i) % 3);
    }
    sim_run_for(sim, 5000);
    sim_restart(sim, away);
    sim_run_for(sim, 3000);
    assert_null(sim_wrong(sim));
    assert_int_equal(sim_applied(sim, away), 300);
    assert_true(sim_counts(sim)->snapshots > 10);
    assert_int_equal(sim_counts(sim)->installs, 0);
    sim_destroy(sim);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_log_stays_until_the_server_has_it),
        cmocka_unit_test(past_a_limit_nothing_stays),
        cmocka_unit_test(nothing_stays_for_a_server_that_is_silent_for_a_day),
        cmocka_unit_test(nothing_stays_before_a_commit_record_but_for_a_snapshot),
        cmocka_unit_test(only_the_disk_limits_a_server_that_makes_progress),
        cmocka_unit_test(old_entries_go_for_a_write_and_after_damage),
        cmocka_unit_test(a_follower_keeps_what_the_leader_names),
        cmocka_unit_test(a_short_absence_needs_no_snapshot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Committed entries wait for the databases. */
#include "consensus/log/backlog.h"

#include "consensus/internal.h"
#include "rig.h"

#define CACHED 4 /* entries that the databases may have at a time */

static void follow(struct rig *rig)
{
    rig_init(rig, 3, 0);
    rig->config.cache_bytes = CACHED * DBR_BACKLOG_ENTRY_BYTES;
    rig->slow_apply = true;
    assert_int_equal(rig_start(rig), 0);
}

/* The leader sends `n` more entries, and says that they are committed. */
static void receive(struct rig *rig, unsigned n)
{
    uint64_t last = rig_status(rig).last_index;
    assert_int_equal(rig_append(rig, 2, 1, last, 1, last + n, 1, n), 0);
}

static void release(struct rig *rig, size_t n)
{
    rig_forget(rig);
    dbr_consensus_applied(rig->c, n, n * strlen("text"), rig->now);
    rig_drain(rig);
}

static void entries_go_as_fast_as_they_are_applied(void **state)
{
    (void)state;
    struct rig rig;
    follow(&rig);
    receive(&rig, 10);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_APPLY), CACHED);
    assert_int_equal(rig_status(&rig).last_command, 1 + CACHED);
    release(&rig, 1);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_APPLY), 1);
    assert_int_equal(rig_event(&rig, DBR_CONSENSUS_APPLY, 0)->e.index, 2 + CACHED);
    rig_finish(&rig);
}

static void a_long_backlog_asks_for_a_pause_and_then_takes_nothing(void **state)
{
    (void)state;
    struct rig rig;
    follow(&rig);
    receive(&rig, CACHED);
    receive(&rig, DBR_BACKLOG_BUSY * CACHED);
    assert_false(rig_last_result(&rig).append_result.is_busy);
    receive(&rig, 9);
    assert_true(rig_last_result(&rig).append_result.is_busy);
    uint64_t last = rig_status(&rig).last_index;
    receive(&rig, 1);
    assert_int_equal(rig_status(&rig).last_index, last);
    assert_int_equal(rig_last_result(&rig).append_result.last_index, last);
    for (int i = 0; i < 3; i++) {
        release(&rig, CACHED);
    }
    receive(&rig, 1);
    assert_int_equal(rig_status(&rig).last_index, last + 1);
    assert_false(rig_last_result(&rig).append_result.is_busy);
    rig_finish(&rig);
}

static void a_slow_disk_takes_no_more_than_its_limit(void **state)
{
    (void)state;
    struct rig rig;
    follow(&rig);
    rig.slow = true;
    for (int i = 0; i < 20; i++) {
        uint64_t last = rig_status(&rig).last_index;
        assert_int_equal(rig_append(&rig, 2, 1, last, 1, 1, 1, 16), 0);
    }
    assert_int_equal(rig_status(&rig).last_index, 1 + 8 * 16); /* 8,704 bytes of 8,192 */
    rig_finish(&rig);
}

/* Entries 2 to 11, of which only the last two have come with their data. */
static struct dbr_log_range start_without_data(struct rig *rig)
{
    rig_init(rig, 3, 0);
    for (int i = 1; i <= 10; i++) {
        rig_entry(rig, 1, "cached");
        rig->entries[i].data.data = i <= 8 ? NULL : rig->entries[i].data.data;
    }
    assert_int_equal(rig_start(rig), 0);
    assert_int_equal(rig_append(rig, 2, 1, 11, 1, 11, 1, 0), 0);
    assert_int_equal(rig_count(rig, DBR_CONSENSUS_APPLY), 0);
    return rig_event(rig, DBR_CONSENSUS_READ_LOG, 0)->e.range;
}

static void a_start_reads_what_it_has_to_apply(void **state)
{
    (void)state;
    struct rig rig;
    struct dbr_log_range range = start_without_data(&rig);
    assert_true(range.first == 2 && range.last == 9 && range.server == 0);
    rig_forget(&rig);
    rig_read(&rig, range, DEBROS_ENOMEM, NULL);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_READ_LOG), 0); /* not at once */
    rig_wait(&rig, 250);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_READ_LOG), 1);
    rig_read(&rig, range, 0, "stored");
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_APPLY), 10);
    for (size_t i = 0; i < 10; i++) {
        struct rig_event *e = rig_event(&rig, DBR_CONSENSUS_APPLY, i);
        assert_int_equal(e->e.index, 2 + i);
        assert_memory_equal(e->data.data, i < 8 ? "stored" : "cached", 6);
    }
    rig_finish(&rig);
}

static void an_entry_that_cannot_be_read_stops_the_machine(void **state)
{
    (void)state;
    struct rig rig;
    rig_read(&rig, start_without_data(&rig), DEBROS_EIO, NULL);
    assert_int_equal(rig_event(&rig, DBR_CONSENSUS_FAILED, 0)->e.status, DEBROS_EIO);
    assert_int_equal(rig_count(&rig, DBR_CONSENSUS_APPLY), 0);
    rig_finish(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_go_as_fast_as_they_are_applied),
        cmocka_unit_test(a_long_backlog_asks_for_a_pause_and_then_takes_nothing),
        cmocka_unit_test(a_slow_disk_takes_no_more_than_its_limit),
        cmocka_unit_test(a_start_reads_what_it_has_to_apply),
        cmocka_unit_test(an_entry_that_cannot_be_read_stops_the_machine),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

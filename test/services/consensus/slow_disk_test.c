#include "consensus/slow_disk.h"

#include "rig.h"

static struct rig rig;

/* Waits. The servers in `others` answer each heartbeat, and have entry `index`. True: the
 * leader has told one of them to take over. */
static bool hands_over_in(uint32_t ms, const char *others, uint64_t index)
{
    for (uint32_t passed = 0; passed < ms; passed += 10) {
        rig_forget(&rig);
        for (const char *id = others; *id != '\0' && passed % 100 == 0; id++) {
            rig_result(&rig, (uint64_t)(*id - '0'), rig_status(&rig).term, 0, index);
        }
        rig_wait(&rig, 10);
        if (rig_sent(&rig, DBR_MESSAGE_TIMEOUT) != NULL) {
            return true;
        }
    }
    return false;
}

/* One write, which `others` have after `others_ms`, and the own disk after `own_ms`. */
static bool hands_over(uint32_t own_ms, const char *others, uint32_t others_ms)
{
    uint64_t index, term;
    rig_propose(&rig, dbr_bytes_str("x"), &index, &term);
    if (hands_over_in(others_ms, others, index - 1) ||
        hands_over_in(own_ms - others_ms, others, index)) {
        return true;
    }
    rig_disk(&rig);
    return hands_over_in(10, others, index);
}

static int set_up(void **state)
{
    (void)state;
    rig_begin_leading(&rig, 3, 0);
    rig.slow = true;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    rig_finish(&rig);
    return 0;
}

static void a_leader_whose_disk_hangs_hands_over(void **state)
{
    (void)state;
    assert_false(hands_over(1500, "23", 0));
    assert_true(hands_over(2200, "23", 0));
}

static void a_leader_whose_disk_is_slow_for_long_hands_over(void **state)
{
    (void)state;
    for (int i = 0; i < 18; i++) {
        assert_false(hands_over(500, "23", 10));
    }
    assert_false(hands_over(20, "23", 10)); /* the time begins again */
    for (int i = 0; i < 18; i++) {
        assert_false(hands_over(500, "23", 10));
    }
    assert_true(hands_over(500, "23", 10) || hands_over(500, "23", 10) ||
                hands_over(500, "23", 10));
}

static void a_time_without_writes_does_not_make_a_disk_slow(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) {
        assert_false(hands_over(300, "23", 10));
    }
    assert_false(hands_over_in(11000, "23", rig_status(&rig).last_index));
    assert_false(hands_over(50, "23", 10));
}

static void the_leader_stays_if_all_disks_are_slow(void **state)
{
    (void)state;
    for (int i = 0; i < 30; i++) {
        assert_false(hands_over(500, "23", 400));
    }
    assert_false(hands_over(5000, "23", 4000));
}

static void a_large_transaction_has_time_for_its_bytes(void **state)
{
    static uint8_t part[DBR_ENTRY_SIZE_MAX];
    uint64_t index, term;
    (void)state;
    rig_propose(&rig, dbr_bytes(part, sizeof(part)), &index, &term);
    assert_false(hands_over_in(2300, "23", index));
    assert_true(hands_over_in(300, "23", index));
}

/* The other voter could not be elected without it. */
static void the_leader_stays_if_it_is_needed_for_a_majority(void **state)
{
    (void)state;
    assert_false(hands_over(10000, "2", 0));
}

static uint32_t ms_until_it_stands(void)
{
    struct dbr_consensus_status status = rig_status(&rig);
    uint64_t term = status.term + 1;
    uint32_t ms = 0;
    rig_append(&rig, 2, term, status.last_index, status.term, status.last_index, term, 1);
    rig_wait(&rig, 500);
    rig_disk(&rig);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    for (; rig_status(&rig).role == DBR_CONSENSUS_FOLLOWER && ms < 10000; ms += 100) {
        rig_forget(&rig);
        rig_wait(&rig, 100);
    }
    return 500 + ms;
}

static void afterwards_it_lets_others_stand_first(void **state)
{
    (void)state;
    assert_true(hands_over(2200, "23", 0));
    assert_in_range(ms_until_it_stands(), 4000, 5200);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_leader_whose_disk_hangs_hands_over),
        TEST(a_leader_whose_disk_is_slow_for_long_hands_over),
        TEST(a_time_without_writes_does_not_make_a_disk_slow),
        TEST(the_leader_stays_if_all_disks_are_slow),
        TEST(a_large_transaction_has_time_for_its_bytes),
        TEST(the_leader_stays_if_it_is_needed_for_a_majority),
        TEST(afterwards_it_lets_others_stand_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

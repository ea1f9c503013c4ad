/* The repairs of a follower's entries. */
#include "consensus/internal.h"
#include "rig.h"

static void success_is_told_only_up_to_what_was_compared(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 3, 0);
    rig_entry(&rig, 1, "a");
    rig_entry(&rig, 1, "b");
    assert_int_equal(rig_start(&rig), 0);
    /* The log ends at 3, the new leader's heartbeat compares entry 1. */
    assert_int_equal(rig_append(&rig, 2, 2, 1, 1, 9, 1, 0), 0);
    assert_int_equal(rig_last_result(&rig).append_result.rejected, 0);
    assert_int_equal(rig_last_result(&rig).append_result.last_index, 1);
    assert_int_equal(rig_status(&rig).commit_index, 1);
    assert_int_equal(rig_append(&rig, 2, 2, 2, 1, 9, 1, 0), 0);
    assert_int_equal(rig_last_result(&rig).append_result.last_index, 2);
    assert_int_equal(rig_status(&rig).commit_index, 2);
    rig_finish(&rig);
}

static void entries_below_the_snapshot_are_stripped(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 3, 0);
    rig_snapshot(&rig, 10, 2);
    assert_int_equal(rig_start(&rig), 0);
    rig.slow = true;
    assert_int_equal(rig_append(&rig, 2, 2, 8, 2, 8, 2, 4), 0); /* 9 to 12 */
    struct dbr_log_op *op = rig_op(&rig, DBR_LOG_APPEND);
    assert_int_equal(op->index, 11);
    assert_int_equal(op->n_entries, 2);
    assert_int_equal(rig_append(&rig, 2, 2, 2, 2, 2, 2, 3), 0); /* all of it is old */
    assert_int_equal(rig_last_result(&rig).append_result.rejected, 0);
    assert_int_equal(rig_last_result(&rig).append_result.last_index, 10);
    rig_finish(&rig);
}

/* Of server 2 in term 1, behind entry `prev`. */
static void append(struct rig *rig, uint64_t prev, const struct dbr_log_entry *entries,
                   size_t n)
{
    const struct dbr_message m = {
        .type = DBR_MESSAGE_APPEND, .term = 1, .append = {prev, 1, 1, entries, n}};
    assert_int_equal(rig_recv(rig, 2, &m), 0);
}

static void a_change_amid_a_message_can_be_cut_off(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin(&rig, 3, 0);
    struct dbr_buf change = rig_change(&rig, 3, DBR_SERVER_STANDBY);
    const struct dbr_log_entry entries[] = {{1, DBR_ENTRY_COMMAND, dbr_bytes("a", 1)},
                                            {1, DBR_ENTRY_CHANGE, test_view(change)},
                                            {1, DBR_ENTRY_COMMAND, dbr_bytes("b", 1)}};
    append(&rig, 1, entries, 3);
    assert_int_equal(rig_status(&rig).last_index, 4);
    assert_int_equal(rig_last_result(&rig).append_result.last_index, 4);
    assert_int_equal(rig_status(&rig).servers[2].role, DBR_SERVER_STANDBY);
    assert_true(rig_status(&rig).changing);
    assert_true(rig_members_agree(rig.c));
    assert_int_equal(rig_append(&rig, 3, 2, 2, 1, 1, 2, 1), 0); /* 3 is another one */
    assert_int_equal(rig_status(&rig).servers[2].role, DBR_SERVER_VOTER);
    assert_false(rig_status(&rig).changing);
    assert_true(rig_members_agree(rig.c));
    dbr_buf_finish(&change);
    rig_finish(&rig);
}

static void a_change_behind_another_proves_that_one(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin(&rig, 3, 0);
    struct dbr_buf changes[] = {rig_change(&rig, 3, DBR_SERVER_STANDBY),
                                rig_change(&rig, 3, DBR_SERVER_SPARE)};
    const struct dbr_log_entry entries[] = {{1, DBR_ENTRY_CHANGE, test_view(changes[0])},
                                            {1, DBR_ENTRY_CHANGE, test_view(changes[1])}};
    append(&rig, 1, entries, 2);
    assert_int_equal(rig_status(&rig).servers[2].role, DBR_SERVER_SPARE);
    assert_int_equal(rig_append(&rig, 3, 2, 2, 1, 1, 2, 1), 0); /* the second one goes */
    assert_int_equal(rig_status(&rig).servers[2].role, DBR_SERVER_STANDBY);
    assert_true(rig_members_agree(rig.c));
    dbr_buf_finish(&changes[0]);
    dbr_buf_finish(&changes[1]);
    rig_finish(&rig);
}

/* The same from the disk: one change at index 2, behind the first configuration, which
 * only the snapshot may still know. */
static void a_change_on_disk_can_be_cut_off(void **state)
{
    (void)state;
    for (int has_snapshot = 0; has_snapshot < 2; has_snapshot++) {
        struct rig rig;
        rig_init(&rig, 3, 0);
        struct dbr_buf change = rig_change(&rig, 3, DBR_SERVER_STANDBY);
        rig_entry(&rig, 1, "");
        rig.entries[1].type = DBR_ENTRY_CHANGE;
        rig.entries[1].data = test_view(change);
        if (has_snapshot) {
            rig_snapshot(&rig, 1, 1);
            rig.state.entries = rig.entries + 1;
            rig.state.n_entries = 1;
        }
        assert_int_equal(rig_start(&rig), 0);
        assert_true(rig_status(&rig).changing); /* it may not be committed */
        assert_int_equal(rig_status(&rig).servers[2].role, DBR_SERVER_STANDBY);
        assert_int_equal(rig_append(&rig, 2, 3, 1, 1, 1, 3, 1), 0);
        assert_false(rig_status(&rig).changing);
        assert_int_equal(rig_status(&rig).servers[2].role, DBR_SERVER_VOTER);
        assert_true(rig_members_agree(rig.c));
        rig_finish(&rig);
        dbr_buf_finish(&change);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(success_is_told_only_up_to_what_was_compared),
        cmocka_unit_test(entries_below_the_snapshot_are_stripped),
        cmocka_unit_test(a_change_amid_a_message_can_be_cut_off),
        cmocka_unit_test(a_change_behind_another_proves_that_one),
        cmocka_unit_test(a_change_on_disk_can_be_cut_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "seal/replay.h"

#include "fixture.h"

static bool accepts(struct dbr_seal_replay *replay, uint64_t run, uint64_t count,
                    uint32_t epoch, dbr_time now)
{
    struct dbr_seal_place place = {DBR_SEAL_MESSAGE, dbr_bytes_str("orders"), ids[BOB]};
    uint8_t stamp[DBR_SEAL_STAMP];
    const char *why;
    dbr_seal_stamp(stamp, run, count);
    return dbr_seal_replay_check(replay, &why, &place, epoch, stamp, now) == 0;
}

static void a_message_is_accepted_once_also_out_of_order(void **state)
{
    (void)state;
    struct dbr_seal_replay replay = {0};
    for (uint64_t i = 0; i < 4 * DBR_SEAL_WINDOW; i++) {
        assert_true(accepts(&replay, 1, 1 + (i ^ 15), 1, 0));
        for (uint64_t k = 0; k <= i; k++) {
            assert_false(accepts(&replay, 1, 1 + (k ^ 15), 1, 0));
        }
    }
    assert_true(accepts(&replay, 2, 1, 1, 0));
    dbr_seal_replay_finish(&replay);
}

static void the_least_recently_used_source_is_forgotten(void **state)
{
    (void)state;
    struct dbr_seal_replay replay = {0};
    for (uint64_t run = 0; run <= DBR_SEAL_SOURCES_MAX; run++) {
        assert_true(accepts(&replay, run, 1, 1, 0));
        assert_false(accepts(&replay, 0, 1, 1, 0));
    }
    assert_true(accepts(&replay, 1, 1, 1, 0));
    dbr_seal_replay_finish(&replay);
}

static void a_replaced_key_works_for_one_more_minute(void **state)
{
    (void)state;
    struct dbr_seal_replay replay = {0};
    dbr_seal_replay_epoch(&replay, 2, 0);
    dbr_seal_replay_epoch(&replay, 2, 50000);
    assert_true(accepts(&replay, 1, 1, 1, 59999));
    assert_false(accepts(&replay, 1, 2, 1, 60000));
    dbr_seal_replay_epoch(&replay, 3, 70000);
    assert_false(accepts(&replay, 1, 3, 1, 70000));
    assert_true(accepts(&replay, 1, 4, 2, 70000));
    assert_false(accepts(&replay, 1, 5, 2, 130000));
    assert_true(accepts(&replay, 1, 6, 3, 130000));
    dbr_seal_replay_finish(&replay);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_is_accepted_once_also_out_of_order),
        cmocka_unit_test(the_least_recently_used_source_is_forgotten),
        cmocka_unit_test(a_replaced_key_works_for_one_more_minute),
    };
    return cmocka_run_group_tests(tests, set_up, NULL);
}

#include "rig.h"

static void early_grafts_end_in_a_ban(void **state)
{
    (void)state;
    rig_join(2);
    rig_control(0, RIG_PRUNE, RIG_NO_ID);
    for (int i = 0; i < 100; i++) {
        rig_control(0, RIG_GRAFT, RIG_NO_ID);
        rig_pass(10);
    }
    assert_got(0, "PPPPPPPPPP");
    rig_pass(590000);
    rig_meet(0);
    assert_int_equal(rig.peers[0].resets, 3);
    rig_give(rig_message(9, 1, 1));
    assert_got(1, "M");
    rig_pass(10000);
    rig_join(1);
}

static void malformed_and_huge_rpcs_end_in_a_ban(void **state)
{
    (void)state;
    rig_join(1);
    rig_rpc(0, dbr_bytes("", 0));
    rig_rpc(0, dbr_bytes_str("\x12\x7f"));
    assert_true(dbr_gossip_has_peers(rig.gossip));
    dbr_gossip_closed(rig.gossip, &rig.peers[0].id, RIG_STREAM(0), DEBROS_ELIMIT,
                      rig.now);
    assert_false(dbr_gossip_has_peers(rig.gossip));
    assert_int_equal(rig_stats(0).refused, 2);
}

static void a_peer_without_a_right_is_told_nothing(void **state)
{
    (void)state;
    rig_join(1);
    memset(rig.peers[0].is_denied, true, sizeof(rig.peers[0].is_denied));
    rig_pass(1000);
    assert_int_equal(rig.subscriptions, 0);
    rig_meet(0);
    rig_subscribe(0, "t", true);
    assert_got(0, "");
    assert_int_equal(rig.peers[0].resets, 3);
}

static void nothing_remains_of_a_lost_peer(void **state)
{
    (void)state;
    rig_join(1);
    rig_publish(0, rig_message(0, 1, 1));
    dbr_gossip_closed(rig.gossip, &rig.peers[0].id, RIG_STREAM(0), DEBROS_EUNREACHABLE,
                      rig.now);
    rig_pass(6000);
    assert_int_equal(rig.subscriptions, 0);
    assert_null(rig.gossip->topics);
    assert_int_equal(dbr_gossip_deadline(rig.gossip), DBR_TIME_NEVER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(early_grafts_end_in_a_ban),
        RIG_TEST(malformed_and_huge_rpcs_end_in_a_ban),
        RIG_TEST(a_peer_without_a_right_is_told_nothing),
        RIG_TEST(nothing_remains_of_a_lost_peer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

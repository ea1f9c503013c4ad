#include "rig.h"

static void only_newer_versions_get_a_backoff(void **state)
{
    (void)state;
    const struct dbr_buf *last = &rig.peers[12].last;
    rig_join(13);
    assert_hex(last->data, last->len, "0a05 0801 120174");
    for (int i = 6; i < 13; i++) {
        rig_control(i, RIG_GRAFT, RIG_NO_ID);
    }
    assert_hex(last->data, last->len, "1a07 2205 0a0174 183c");
    dbr_gossip_peer_find(rig.gossip, &rig.peers[12].id)->version = DBR_GOSSIP_1_0;
    rig_control(12, RIG_GRAFT, RIG_NO_ID);
    assert_hex(last->data, last->len, "1a05 2203 0a0174");
}

static void a_full_stream_drops_messages_but_no_subscription(void **state)
{
    (void)state;
    rig_join(1);
    rig.peers[0].is_full = true;
    rig_give(rig_message(9, 1, 1));
    assert_int_equal(rig_stats(0).dropped, 1);
    assert_int_equal(rig.peers[0].resets, 0);
    rig_subscribe(0, "u", true);
    rig.peers[0].is_full = false;
    rig_pass(1000);
    assert_got(0, "SGSG");
}

static void rust_gets_no_message_above_its_limit(void **state)
{
    (void)state;
    rig_join(2);
    rig_control(0, RIG_IDONTWANT, rig_id(8, 1, DBR_GOSSIP_RUST));
    rig_give(rig_message(9, 1, DBR_GOSSIP_DATA_MAX));
    rig_give(rig_message(9, 2, 66000));
    assert_got(0, "M");
    assert_got(1, "MM");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(only_newer_versions_get_a_backoff),
        RIG_TEST(a_full_stream_drops_messages_but_no_subscription),
        RIG_TEST(rust_gets_no_message_above_its_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

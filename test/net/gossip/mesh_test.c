#include <stdio.h>

#include "rig.h"

static void the_mesh_is_filled_and_limited(void **state)
{
    (void)state;
    rig_join(14);
    assert_int_equal(rig.subscriptions, 1);
    for (int i = 6; i < 14; i++) {
        rig_control(i, RIG_GRAFT, RIG_NO_ID);
        assert_got(i, i < 12 ? "" : "P");
    }
    for (int i = 0; i < 12; i++) {
        rig_subscribe(i, "t", false);
    }
    rig_pass(61000);
    assert_got(0, "U");
    assert_got(13, "");
    rig_pass(1000);
    assert_got(13, "G");
}

static void a_backoff_also_holds_for_a_new_subscription(void **state)
{
    (void)state;
    rig_join(1);
    rig_control(0, RIG_PRUNE, RIG_NO_ID);
    rig_subscribe(0, "t", false);
    rig_pass(5000);
    assert_int_equal(rig.subscriptions, 0);
    rig_subscribe(0, "t", true);
    rig_pass(55000);
    assert_got(0, "US");
    rig_pass(2000);
    assert_got(0, "G");
}

static void a_publisher_learns_the_topics_of_the_cluster(void **state)
{
    (void)state;
    const debros_bytes topic = dbr_bytes_str("t");
    rig.peers[1].is_denied[DBR_GOSSIP_PUBLISH] = true;
    rig_meet(0);
    rig_meet(1);
    dbr_gossip_want(rig.gossip, &topic, 1, rig.now);
    rig_meet(2);
    rig_pass(3000);
    rig_publish(0, rig_message(0, 1, 1));
    assert_int_equal(rig.delivered, 1);
    dbr_gossip_want(rig.gossip, NULL, 0, rig.now);
    assert_got(0, "SU");
    assert_got(1, "");
    assert_got(2, "SU");
}

static void subscriptions_are_limited(void **state)
{
    (void)state;
    char name[32];
    for (int peer = 0; peer < 12; peer++) {
        rig_meet(peer);
        for (int i = 0; i < (peer == 0 ? 10000 : 100); i++) {
            snprintf(name, sizeof(name), "%d-%d", peer, i);
            rig_subscribe(peer, name, true);
        }
    }
    assert_int_equal(rig_stats(0).topics, DBR_GOSSIP_PEER_TOPICS);
    assert_int_equal(rig_stats(0).refused, 10000 - DBR_GOSSIP_PEER_TOPICS);
    assert_int_equal(rig.subscriptions, DBR_GOSSIP_TOPICS_MAX);
}

static void an_rpc_with_too_many_subscriptions_is_refused(void **state)
{
    (void)state;
    rig_meet(0);
    for (int i = 0; i < 10000; i++) {
        dbr_buf_str(&rig.message, "\x0a\x05\x08\x01\x12\x01t");
    }
    rig_rpc(0, dbr_bytes(rig.message.data, rig.message.len));
    assert_int_equal(rig_stats(0).refused, 1);
    assert_got(0, "");
    rig_rpc(0, dbr_bytes(rig.message.data, rig.message.len / 2));
    assert_got(0, "SG");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(the_mesh_is_filled_and_limited),
        RIG_TEST(a_backoff_also_holds_for_a_new_subscription),
        RIG_TEST(a_publisher_learns_the_topics_of_the_cluster),
        RIG_TEST(subscriptions_are_limited),
        RIG_TEST(an_rpc_with_too_many_subscriptions_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "rig.h"

static void a_message_of_its_author_reaches_everybody_once(void **state)
{
    (void)state;
    rig_join(8);
    rig_publish(0, rig_message(0, 1, 1));
    rig_publish(1, rig_message(0, 1, 1));
    rig_give(rig_message(0, 1, 1));
    assert_int_equal(rig.delivered, 1);
    for (int i = 0; i < 8; i++) {
        assert_got(i, i == 0 ? "" : "M");
    }
}

static void a_forwarded_message_waits_for_other_members(void **state)
{
    (void)state;
    rig_join(7);
    rig_publish(0, rig_message(9, 1, 1));
    rig_publish(0, rig_message(9, 2, 1));
    rig_pass(199);
    assert_int_equal(rig.delivered, 0);
    rig_give(rig_message(9, 1, 1));
    rig_pass(201);
    assert_int_equal(rig.delivered, 1);
    assert_got(5, "MM");
    assert_got(6, "");
}

static void a_forgery_does_not_hide_the_real_message(void **state)
{
    (void)state;
    rig_join(4);
    debros_bytes message = rig_message(0, 1, 1);
    rig_publish(0, dbr_bytes(message.data, message.len - 2 - DBR_SIGNATURE_SIZE));
    memcpy(rig.message.data + 2, rig.peers[1].id.bytes, rig.peers[1].id.len);
    rig_publish(0, message);
    rig_give(message);
    assert_int_equal(rig_stats(0).refused, 2);
    assert_int_equal(rig.peers[0].resets, 2);
    assert_got(2, "");
    rig_publish(1, rig_message(1, 1, 1));
    assert_got(2, "M");
    assert_int_equal(rig.delivered, 1);
}

static void reading_and_publishing_need_their_rights(void **state)
{
    (void)state;
    rig_join(7);
    rig.peers[0].is_denied[DBR_GOSSIP_PUBLISH] = true;
    rig.peers[6].is_denied[DBR_GOSSIP_READ] = true;
    rig_publish(0, rig_message(0, 1, 1));
    assert_int_equal(rig.delivered, 0);
    rig_give(rig_message(9, 1, 1));
    rig_pass(1000);
    rig_control(6, RIG_IWANT, rig_id(9, 1, DBR_GOSSIP_GO));
    assert_got(0, "M");
    assert_got(6, "");
}

static void signatures_have_a_rate(void **state)
{
    (void)state;
    rig_join(1);
    for (uint64_t i = 0; i < 1010; i++) {
        rig_publish(0, rig_message(0, i, 1));
    }
    assert_int_equal(rig_stats(0).refused, 10);
    rig_pass(2);
    rig_publish(0, rig_message(0, 1009, 1));
    assert_int_equal(rig_stats(0).accepted, 1001);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(a_message_of_its_author_reaches_everybody_once),
        RIG_TEST(a_forwarded_message_waits_for_other_members),
        RIG_TEST(a_forgery_does_not_hide_the_real_message),
        RIG_TEST(reading_and_publishing_need_their_rights),
        RIG_TEST(signatures_have_a_rate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "rig.h"

static void each_peer_hears_ids_in_its_own_form(void **state)
{
    (void)state;
    rig_join(9);
    for (int form = 0; form < 3; form++) {
        rig_control(6 + form, RIG_IHAVE, rig_id(9, 7, (enum dbr_gossip_form)form));
        assert_got(6 + form, "W");
    }
    rig_publish(0, rig_message(9, 7, 1));
    rig_pass(4000);
    for (int form = 0; form < 3; form++) {
        const struct dbr_buf *last = &rig.peers[6 + form].last;
        debros_bytes id = rig_id(9, 7, (enum dbr_gossip_form)form);
        assert_int_equal(last->data[last->len - id.len - 1], id.len);
        assert_memory_equal(last->data + last->len - id.len, id.data, id.len);
        for (int i = 0; i < 5; i++) {
            rig_control(6 + form, RIG_IHAVE, id);
            rig_control(6 + form, RIG_IWANT, id);
        }
        assert_got(6 + form, "HHMMM");
    }
    rig_pass(1000);
    rig_control(0, RIG_IWANT, rig_id(9, 7, DBR_GOSSIP_GO));
    assert_got(0, "");
}

static void few_ids_of_another_form_are_requested(void **state)
{
    (void)state;
    rig_join(1);
    for (int i = 0; i < 50; i++) {
        rig_control(0, RIG_IHAVE, dbr_bytes(&i, sizeof(i)));
    }
    assert_got(0, "WWWWWWWWWW");
}

static void idontwant_is_sent_and_obeyed(void **state)
{
    (void)state;
    rig_join(3);
    rig_control(1, RIG_IDONTWANT, rig_id(9, 1, DBR_GOSSIP_JS));
    rig_publish(0, rig_message(9, 1, 1024));
    assert_got(1, "");
    assert_got(2, "DM");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIG_TEST(each_peer_hears_ids_in_its_own_form),
        RIG_TEST(few_ids_of_another_form_are_requested),
        RIG_TEST(idontwant_is_sent_and_obeyed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

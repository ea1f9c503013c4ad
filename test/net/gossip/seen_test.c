#include "gossip/seen.h"

#include "test.h"

static void ids_are_counted_until_time_or_room_ends(void **state)
{
    (void)state;
    struct dbr_gossip_seen seen = {.max = 2, .ttl_ms = 10};
    const struct dbr_gossip_id id = {.seqno = 1};
    assert_true(dbr_gossip_seen_add(&seen, &id, 0, 100));
    assert_true(dbr_gossip_seen_add(&seen, &id, 1, 101));
    assert_true(dbr_gossip_seen_add(&seen, &id, 0, 102));
    assert_int_equal(dbr_gossip_seen_count(&seen, &id, 0, 102), 2);
    assert_true(dbr_gossip_seen_add(&seen, &id, 2, 103));
    assert_int_equal(dbr_gossip_seen_count(&seen, &id, 0, 103), 0);
    assert_int_equal(dbr_gossip_seen_count(&seen, &id, 1, 110), 1);
    assert_int_equal(dbr_gossip_seen_count(&seen, &id, 1, 111), 0);
    dbr_gossip_seen_finish(&seen);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ids_are_counted_until_time_or_room_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* What a leader knows of the others. */
#include "consensus/followers.h"

#include "consensus/internal.h"
#include "rig.h"

static void only_a_leader_has_followers(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin(&rig, 3, 1);
    assert_null(dbr_follower_of(rig.c, 2));
    rig_lead(&rig);
    assert_null(dbr_follower_of(rig.c, 1));
    assert_null(dbr_follower_of(rig.c, 9));
    assert_int_equal(dbr_follower_of(rig.c, 4)->id, 4);
    assert_int_equal(dbr_consensus_remove(rig.c, 4, rig.now), 0);
    assert_null(dbr_follower_of(rig.c, 4));
    rig_finish(&rig);
}

static void room_travels_with_answers_and_ends_with_the_term(void **state)
{
    (void)state;
    const struct dbr_disk_room room = {.free_bytes = 5000,
                                       .owed_bytes = 20,
                                       .returning_bytes = 40,
                                       .reserve_bytes = 300,
                                       .index = 7,
                                       .is_full = true};
    struct rig follower;
    struct rig leader;
    rig_begin(&follower, 3, 0);
    dbr_consensus_set_room(follower.c, &room, &(struct dbr_retention_limits){0});
    assert_int_equal(dbr_consensus_room_of(follower.c, 1).free_bytes, 5000);
    assert_int_equal(rig_append(&follower, 2, 2, 1, 1, 1, 2, 0), 0);
    struct dbr_message answer = rig_last_result(&follower);
    rig_begin_leading(&leader, 3, 0);
    assert_int_equal(dbr_consensus_room_of(leader.c, 3).reserve_bytes, 0);
    assert_int_equal(rig_recv(&leader, 3, &answer), 0);
    struct dbr_disk_room heard = dbr_consensus_room_of(leader.c, 3);
    assert_true(heard.free_bytes == 5000 && heard.reserve_bytes == 300 &&
                heard.index == 7 && heard.is_full && heard.owed_bytes == 20 &&
                heard.returning_bytes == 40);
    for (int i = 0; i < 31; i++) {
        assert_int_equal(dbr_consensus_room_of(leader.c, 3).free_bytes, 5000);
        assert_int_equal(rig_result(&leader, 2, 2, 0, 2), 0);
        rig_wait(&leader, i < 30 ? 100 : 200);
    }
    assert_int_equal(dbr_consensus_room_of(leader.c, 3).reserve_bytes, 0);
    assert_int_equal(rig_recv(&leader, 3, &answer), 0);
    assert_int_equal(rig_append(&leader, 2, 3, 1, 1, 1, 3, 0), 0);
    rig_elect(&leader);
    assert_int_equal(dbr_consensus_room_of(leader.c, 3).reserve_bytes, 0);
    rig_finish(&leader);
    rig_finish(&follower);
}

/* No entry follows the snapshot: the next write is the one that needs to know. */
static void room_counts_again_after_a_snapshot(void **state)
{
    (void)state;
    struct rig rig;
    struct dbr_message answer = {.type = DBR_MESSAGE_APPEND_RESULT,
                                 .term = 2,
                                 .append_result = {.room = {.reserve_bytes = 300}}};
    rig_init(&rig, 3, 0);
    rig.config.snapshot_threshold = 20;
    rig.config.snapshot_trailing = 2;
    assert_int_equal(rig_start(&rig), 0);
    rig_lead(&rig);
    rig_commit(&rig, 25, "text");
    uint64_t last = rig_status(&rig).last_index;
    dbr_retention_hold(rig.c, 3, last, true);
    assert_int_equal(rig_recv(&rig, 3, &answer), 0);
    assert_int_equal(dbr_consensus_room_of(rig.c, 3).reserve_bytes, 0);
    answer.append_result.last_index = last;
    assert_int_equal(rig_recv(&rig, 3, &answer), 0);
    assert_int_equal(dbr_consensus_room_of(rig.c, 3).reserve_bytes, 300);
    rig_finish(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_leader_has_followers),
        cmocka_unit_test(room_travels_with_answers_and_ends_with_the_term),
        cmocka_unit_test(room_counts_again_after_a_snapshot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

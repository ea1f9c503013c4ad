#include "mesh.h"

static struct mesh mesh;

/* A node that has just started waits for the other members, for a second at most, so that
 * it can report who received its messages. */
static void who_is_young_waits_for_others(void **state)
{
    (void)state;
    mesh_up(&mesh, 3, 0, NULL);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
    dbr_pubsub_expect(mesh.nodes[0], 2, mesh.now);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "1"), DEBROS_EAGAIN);
    mesh_link(&mesh, 0, 1);
    mesh_run(&mesh);
    assert_false(mesh.answer.is_there); /* one is missing */
    mesh_later(&mesh, 999);
    assert_false(mesh.answer.is_there);
    mesh_later(&mesh, 1);
    assert_true(mesh.answer.is_there);
    assert_int_equal(mesh.answer.peers, 1);
    mesh_assert_got(&mesh, 1, "1:t=1;");
    assert_int_equal(mesh_publish(&mesh, 0, "t", "2"), 0);
    mesh_down(&mesh);
}

static void a_new_stream_is_waited_for(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    mesh_later(&mesh, 5000);
    uint64_t stream = mesh_link(&mesh, 0, 1);
    mesh.pipes[stream - 1].is_stopped[0] = true;
    assert_int_equal(mesh_publish(&mesh, 0, "t", "1"), DEBROS_EAGAIN);
    assert_int_equal(dbr_pubsub_deadline(mesh.nodes[0]), mesh.now + 1000);
    mesh.pipes[stream - 1].is_stopped[0] = false;
    mesh_run(&mesh);
    assert_true(mesh.answer.is_there);
    mesh_rest(&mesh);
    assert_int_equal(dbr_pubsub_deadline(mesh.nodes[0]), DBR_TIME_NEVER);
    mesh_down(&mesh);
}

/* When a subscription is complete, all other nodes know it. */
static void a_subscription_is_known_to_all(void **state)
{
    (void)state;
    mesh_up(&mesh, 4, 1, NULL);
    mesh_link_all(&mesh, 3);
    mesh_link(&mesh, 3, 0);
    mesh_run(&mesh);
    mesh.pipes[0].is_stopped[1] = true; /* node 1 hears nothing of node 0 */
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "a"), DEBROS_EAGAIN);
    mesh.pipes[0].is_stopped[1] = false;
    mesh_run(&mesh);
    assert_true(mesh.answer.is_there);
    mesh.pipes[0].is_stopped[1] = true;
    assert_int_equal(mesh_subscribe(&mesh, 3, 1, "b"),
                     DEBROS_EAGAIN); /* a client's too */
    mesh_cut(&mesh, 1);              /* whoever is gone is not waited for */
    assert_true(mesh.answer.is_there);
    mesh_down(&mesh);
}

static void who_cancels_hears_nothing(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 1, NULL);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), DEBROS_EAGAIN);
    dbr_pubsub_cancel(mesh.nodes[1], mesh.token, mesh.now);
    assert_int_equal(mesh_publish(&mesh, 1, "t", "x"), DEBROS_EAGAIN);
    dbr_pubsub_cancel(mesh.nodes[1], mesh.token, mesh.now);
    assert_false(dbr_pubsub_is_used(mesh.nodes[1]));
    mesh_link(&mesh, 1, 0);
    mesh_run(&mesh);
    assert_false(mesh.answer.is_there);
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_is_young_waits_for_others),
        cmocka_unit_test(a_new_stream_is_waited_for),
        cmocka_unit_test(a_subscription_is_known_to_all),
        cmocka_unit_test(who_cancels_hears_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

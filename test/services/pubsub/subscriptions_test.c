#include "mesh.h"

static struct mesh mesh;

static void each_subscription_gets_its_own(void **state)
{
    (void)state;
    mesh_up(&mesh, 1, 0, NULL);
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "a"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 0, 2, "a"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 0, 3, "b"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "a", "x"), 0);
    assert_int_equal(mesh.answer.subscribers, 2);
    mesh_assert_got(&mesh, 0, "1:a=x;2:a=x;");
    dbr_pubsub_unsubscribe(mesh.nodes[0], 1, mesh.now);
    dbr_pubsub_unsubscribe(mesh.nodes[0], 1, mesh.now); /* harmless */
    assert_int_equal(mesh_publish(&mesh, 0, "a", "y"), 0);
    mesh_assert_got(&mesh, 0, "2:a=y;");
    mesh_down(&mesh);
}

static void there_is_a_limit(void **state)
{
    struct dbr_pubsub_limits limits;
    (void)state;
    dbr_pubsub_limits_default(&limits);
    limits.subscriptions = 2;
    mesh_up(&mesh, 1, 0, &limits);
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "a"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 0, 2, "a"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 0, 3, "a"), DEBROS_ELIMIT);
    assert_int_equal(mesh_subscribe(&mesh, 0, 3, "a..b"), DEBROS_EINVAL);
    mesh_down(&mesh);
}

/* No member serves pub/sub any more: each subscription and each waiting request is told
 * once. */
static void all_may_end(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 1, NULL);
    uint64_t stream = mesh_link(&mesh, 1, 0);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "a"), 0);
    mesh_cut(&mesh, stream);
    assert_int_equal(mesh_subscribe(&mesh, 1, 2, "a"), DEBROS_EAGAIN);
    assert_true(dbr_pubsub_is_used(mesh.nodes[1]));
    dbr_pubsub_give_up(mesh.nodes[1], DEBROS_EUNREACHABLE, "nobody", mesh.now);
    mesh_run(&mesh);
    assert_int_equal(mesh.answer.status, DEBROS_EUNREACHABLE);
    mesh_assert_got(&mesh, 1, "1#;");
    assert_false(dbr_pubsub_is_used(mesh.nodes[1]));
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_subscription_gets_its_own),
        cmocka_unit_test(there_is_a_limit),
        cmocka_unit_test(all_may_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

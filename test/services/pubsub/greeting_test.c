#include "mesh.h"

static struct mesh mesh;

static void set_leaf(int node, bool is_leaf)
{
    dbr_pubsub_set_leaf(mesh.nodes[node], is_leaf, mesh.now);
    mesh_run(&mesh);
}

static void a_leaf_serves_no_other_leaf(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    set_leaf(0, true);
    set_leaf(1, true);
    mesh_link_all(&mesh, 2);
    assert_false(mesh.pipes[0].is_open);
    mesh_down(&mesh);
}

static void messages_of_the_start_reach_the_hub(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), 0);
    assert_int_equal(mesh_publish(&mesh, 1, "t", "early"), 0);
    set_leaf(1, true);
    mesh_link(&mesh, 0, 1);
    mesh_assert_got(&mesh, 0, "1:t=early;");
    mesh_down(&mesh);
}

static void a_new_leaf_gets_nothing_from_before_its_subscription(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    set_leaf(1, true);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "old"), 0);
    mesh_later(&mesh, 100);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), DEBROS_EAGAIN);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "new"), 0);
    mesh_later(&mesh, 100);
    mesh_link(&mesh, 0, 1);
    mesh_assert_got(&mesh, 1, "1:t=new;");
    mesh_down(&mesh);
}

static void a_leaf_becomes_a_hub_without_a_loss(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    set_leaf(1, true);
    mesh_link(&mesh, 0, 1);
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "up"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "down"), 0);
    assert_int_equal(mesh_publish(&mesh, 1, "up", "1"), 0);
    mesh.pipes[0].is_stopped[0] = mesh.pipes[0].is_stopped[1] = true;
    assert_int_equal(mesh_publish(&mesh, 0, "down", "2"), 0);
    assert_int_equal(mesh_publish(&mesh, 1, "up", "3"), DEBROS_EAGAIN);
    set_leaf(1, false);
    mesh_link(&mesh, 0, 1);
    mesh_assert_got(&mesh, 0, "1:up=1;1:up=3;");
    mesh_assert_got(&mesh, 1, "1:down=2;");
    assert_true(mesh.answer.is_there);
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leaf_serves_no_other_leaf),
        cmocka_unit_test(messages_of_the_start_reach_the_hub),
        cmocka_unit_test(a_new_leaf_gets_nothing_from_before_its_subscription),
        cmocka_unit_test(a_leaf_becomes_a_hub_without_a_loss),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

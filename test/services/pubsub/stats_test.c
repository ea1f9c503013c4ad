#include "mesh.h"

static struct mesh mesh;

static const struct dbr_pubsub_stats *stats(int node)
{
    return dbr_pubsub_stats(mesh.nodes[node]);
}

/* Client 2 is at member 0, and client 3 at member 1. */
static void a_message_is_counted_on_its_way(void **state)
{
    (void)state;
    mesh_up(&mesh, 4, 2, NULL);
    mesh_link(&mesh, 0, 1);
    mesh_link(&mesh, 2, 0);
    uint64_t stream = mesh_link(&mesh, 3, 1);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "a"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 1, 2, ">"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 3, 1, "a"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "a", "1"), 0);
    assert_int_equal(mesh_publish(&mesh, 2, "a", "2"), 0);
    const struct dbr_pubsub_stats first = {.published = 2, .sent = 2};
    const struct dbr_pubsub_stats second = {.received = 2, .sent = 2, .delivered = 4};
    assert_memory_equal(stats(0), &first, sizeof(first));
    assert_memory_equal(stats(1), &second, sizeof(second));
    assert_int_equal(dbr_pubsub_count_subscriptions(mesh.nodes[0]), 0);
    assert_int_equal(dbr_pubsub_count_subscriptions(mesh.nodes[1]), 3);
    mesh_cut(&mesh, stream);
    assert_int_equal(dbr_pubsub_count_subscriptions(mesh.nodes[1]), 2);
    mesh_down(&mesh);
}

static void both_sides_count_what_a_slow_member_loses(void **state)
{
    (void)state;
    struct dbr_pubsub_limits limits;
    dbr_pubsub_limits_default(&limits);
    limits.recent = 3000;
    mesh_up(&mesh, 2, 0, &limits);
    struct mesh_pipe *pipe = &mesh.pipes[mesh_link(&mesh, 0, 1) - 1];
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "a"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "b"), 0); /* or the publisher waits */
    assert_int_equal(mesh_publish(&mesh, 0, "a", "1"), 0);
    pipe->is_stopped[1] = true;
    pipe->room[1] = 200;
    for (int i = 0; i < 100; i++) {
        assert_int_equal(mesh_publish(&mesh, 0, "a", "x"), 0);
    }
    pipe->is_stopped[1] = false;
    mesh_run(&mesh);
    assert_in_range(stats(0)->skipped, 50, 99);
    assert_int_equal(stats(1)->missed, stats(0)->skipped);
    assert_int_equal(stats(1)->missed + stats(1)->delivered, 101);
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_is_counted_on_its_way),
        cmocka_unit_test(both_sides_count_what_a_slow_member_loses),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

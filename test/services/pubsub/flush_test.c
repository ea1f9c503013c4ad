#include "mesh.h"

static struct mesh mesh;

/* The peer has received all frames of the pipe. */
static bool flush(void *user, uint64_t stream, dbr_time now)
{
    const struct mesh_end *end = user;
    const struct mesh_pipe *pipe = &mesh.pipes[stream - 1];
    (void)now;
    return dbr_list_is_empty(&pipe->frames[pipe->node[0] == end->node]);
}

static bool is_flushed(int node)
{
    mesh.nodes[node]->config.wire.flush = flush;
    return dbr_pubsub_flush(mesh.nodes[node], mesh.now);
}

static void stop_reading(uint64_t stream, int node, bool is_stopped)
{
    struct mesh_pipe *pipe = &mesh.pipes[stream - 1];
    pipe->is_stopped[pipe->node[1] == node] = is_stopped;
}

static void a_member_waits_for_a_slow_subscriber(void **state)
{
    (void)state;
    for (int in_group = 0; in_group < 2; in_group++) {
        mesh_up(&mesh, 2, 0, NULL);
        uint64_t stream = mesh_link(&mesh, 0, 1);
        mesh.wish.group = in_group ? "workers" : NULL;
        assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
        stop_reading(stream, 1, true);
        assert_int_equal(mesh_publish(&mesh, 0, "t", "last"), 0);
        assert_false(is_flushed(0));
        stop_reading(stream, 1, false);
        mesh_assert_got(&mesh, 1, "1:t=last;");
        assert_true(is_flushed(0));
        mesh_down(&mesh);
    }
}

static void a_silent_peer_without_messages_is_not_waited_for(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    uint64_t stream = mesh_link(&mesh, 0, 1);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "other"), 0);
    stop_reading(stream, 1, true);
    (void)mesh_subscribe(&mesh, 0, 1, "t"); /* a frame that is no message */
    assert_int_equal(mesh_publish(&mesh, 0, "t", "x"), 0);
    assert_true(is_flushed(0));
    mesh_down(&mesh);
}

static void a_client_waits_until_its_member_has_the_message(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 1, NULL);
    assert_true(is_flushed(1));
    assert_int_equal(mesh_publish(&mesh, 1, "t", "x"), DEBROS_EAGAIN);
    assert_false(is_flushed(1));
    mesh_link(&mesh, 1, 0);
    mesh_run(&mesh);
    assert_true(is_flushed(1));
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_member_waits_for_a_slow_subscriber),
        cmocka_unit_test(a_silent_peer_without_messages_is_not_waited_for),
        cmocka_unit_test(a_client_waits_until_its_member_has_the_message),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

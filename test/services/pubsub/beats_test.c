#include "mesh.h"

static struct mesh mesh;

/* Returns the number of frames in that time. */
static uint64_t pass(int seconds)
{
    uint64_t before = mesh.frames;
    for (int i = 0; i < seconds; i++) {
        mesh_later(&mesh, 1000);
    }
    return mesh.frames - before;
}

static void set_up(int n_clients)
{
    mesh_up(&mesh, 2, n_clients, NULL);
    mesh_link(&mesh, 0, 1);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
}

static void only_streams_in_use_have_beats(void **state)
{
    (void)state;
    set_up(0);
    assert_int_equal(pass(3), 6);
    pass(5);
    assert_int_equal(pass(60), 0);
    assert_int_equal(dbr_pubsub_deadline(mesh.nodes[0]), DBR_TIME_NEVER);
    dbr_pubsub_verify(mesh.nodes[0], &mesh.nodes[1]->config.self, mesh.now);
    assert_int_equal(pass(4), 8);
    assert_int_equal(mesh.silences[0] + mesh.silences[1], 0);
    mesh_down(&mesh);
}

static void silence_is_reported_after_three_seconds(void **state)
{
    (void)state;
    set_up(0);
    pass(20);
    mesh.pipes[0].is_stopped[1] = true;
    assert_int_equal(mesh_publish(&mesh, 0, "t", "x"), 0);
    pass(2);
    assert_int_equal(mesh.silences[0], 0);
    pass(1);
    assert_int_equal(mesh.silences[0], 1);
    mesh.pipes[0].is_stopped[1] = false;
    pass(2);
    mesh.silences[0] = 0;
    pass(20);
    assert_int_equal(mesh.silences[0], 0);
    mesh_down(&mesh);
}

static void a_pause_of_this_process_is_no_silence(void **state)
{
    (void)state;
    set_up(0);
    mesh_later(&mesh, 60000);
    pass(10);
    assert_int_equal(mesh.silences[0] + mesh.silences[1], 0);
    mesh_down(&mesh);
}

/* An earlier version resets the stream for a frame that it does not know. */
static void clients_and_earlier_versions_get_none(void **state)
{
    (void)state;
    for (int n_clients = 0; n_clients < 2; n_clients++) {
        set_up(n_clients);
        mesh.nodes[0]->links->revision = mesh.nodes[1]->links->revision =
            (uint32_t)n_clients;
        assert_int_equal(pass(10), 0);
        assert_int_equal(mesh.silences[0] + mesh.silences[1], 0);
        mesh_down(&mesh);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_streams_in_use_have_beats),
        cmocka_unit_test(silence_is_reported_after_three_seconds),
        cmocka_unit_test(a_pause_of_this_process_is_no_silence),
        cmocka_unit_test(clients_and_earlier_versions_get_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

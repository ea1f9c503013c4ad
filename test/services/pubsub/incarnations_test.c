#include "mesh.h"

#include <stdio.h>

#define GONE_MS 5000

static struct mesh mesh;

/* Node 0 is connected to 1 and 2, which subscribe; 1 has stopped reading. */
static void set_up(struct dbr_pubsub_limits *limits, uint64_t streams[3])
{
    mesh_up(&mesh, 3, 0, limits);
    streams[0] = mesh_link(&mesh, 0, 1);
    streams[1] = mesh_link(&mesh, 0, 2);
    streams[2] = mesh_link(&mesh, 1, 2);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 2, 1, "t"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "1"), 0);
    mesh_assert_got(&mesh, 1, "1:t=1;");
    mesh.pipes[streams[0] - 1].is_stopped[1] = true;
}

static void what_others_had_of_a_dead_member_comes(void **state)
{
    uint64_t streams[3];
    (void)state;
    set_up(NULL, streams);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "2"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "3"), 0);
    mesh_assert_got(&mesh, 2, "1:t=1;1:t=2;1:t=3;");
    mesh_cut(&mesh, streams[0]);
    mesh_cut(&mesh, streams[1]);
    mesh_later(&mesh, GONE_MS - 1);
    mesh_assert_got(&mesh, 1, ""); /* the member may come back */
    mesh_later(&mesh, 1);
    mesh_assert_got(&mesh, 1, "1:t=2;1:t=3;");
    mesh_assert_got(&mesh, 2, "");
    mesh_rest(&mesh);
    uint64_t frames = mesh.frames;
    mesh_later(&mesh, 1000000);
    assert_int_equal(mesh.frames, frames); /* nobody asks any more */
    mesh_down(&mesh);
}

/* A node that has a stream with the member says so; then the member itself sends what is
 * missing. */
static void a_member_that_others_see_is_not_gone(void **state)
{
    uint64_t streams[3];
    (void)state;
    set_up(NULL, streams);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "2"), 0);
    mesh_cut(&mesh, streams[0]);
    mesh_later(&mesh, GONE_MS);
    mesh_assert_got(&mesh, 1, "");
    mesh_link(&mesh, 0, 1);
    mesh_assert_got(&mesh, 1, "1:t=2;");
    assert_int_equal(mesh.nodes[1]->n_incarnations, 0);
    streams[0] = (uint64_t)mesh.n_pipes;
    mesh.pipes[streams[0] - 1].is_stopped[1] = true;
    assert_int_equal(mesh_publish(&mesh, 0, "t", "3"), 0);
    mesh_cut(&mesh, streams[0]);
    mesh_later(&mesh, GONE_MS);
    mesh_cut(&mesh, streams[1]); /* it dies later */
    mesh_assert_got(&mesh, 1, "");
    mesh_later(&mesh, GONE_MS);
    mesh_assert_got(&mesh, 1, "1:t=3;");
    mesh_down(&mesh);
}

/* The others only know that there were some messages. */
static void what_nobody_has_any_more_is_told(void **state)
{
    uint64_t streams[3];
    struct dbr_pubsub_limits limits;
    (void)state;
    dbr_pubsub_limits_default(&limits);
    limits.recent = 3000;
    set_up(&limits, streams);
    assert_int_equal(mesh_subscribe(&mesh, 2, 2, "other"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "2"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "3"), 0);
    for (int i = 0; i < 50; i++) {
        assert_int_equal(mesh_publish(&mesh, 0, "other", "x"), 0);
    }
    mesh_cut(&mesh, streams[0]);
    mesh_cut(&mesh, streams[1]);
    mesh_later(&mesh, GONE_MS);
    mesh_assert_got(&mesh, 1, "1!2;");
    mesh_down(&mesh);
}

/* The member has started a new incarnation, which does not know the messages of the old
 * one. */
static void a_restart_is_an_end(void **state)
{
    uint64_t streams[3];
    (void)state;
    set_up(NULL, streams);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "2"), 0);
    mesh_cut(&mesh, streams[0]);
    mesh_cut(&mesh, streams[1]);
    mesh.nodes[0]->boot++;
    mesh.nodes[0]->session++;
    dbr_sequences_finish(&mesh.nodes[0]->own);
    dbr_recent_finish(&mesh.nodes[0]->recent);
    dbr_recent_init(&mesh.nodes[0]->recent, 1u << 20);
    mesh_link(&mesh, 0, 1);
    mesh_run(&mesh);
    mesh_later(&mesh, 1);
    mesh_assert_got(&mesh, 1, "1:t=2;");
    mesh_down(&mesh);
}

/* A node without other members asks when it has some. */
static void who_is_alone_asks_later(void **state)
{
    uint64_t streams[3];
    (void)state;
    set_up(NULL, streams);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "2"), 0);
    for (int i = 0; i < 3; i++) {
        mesh_cut(&mesh, streams[i]);
    }
    mesh_later(&mesh, GONE_MS);
    mesh_link(&mesh, 1, 2);
    mesh_assert_got(&mesh, 1, "");
    mesh_later(&mesh, GONE_MS);
    mesh_assert_got(&mesh, 1, "1:t=2;");
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_others_had_of_a_dead_member_comes),
        cmocka_unit_test(a_member_that_others_see_is_not_gone),
        cmocka_unit_test(what_nobody_has_any_more_is_told),
        cmocka_unit_test(a_restart_is_an_end),
        cmocka_unit_test(who_is_alone_asks_later),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

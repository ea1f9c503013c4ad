#include "mesh.h"

#include <stdio.h>

static struct mesh mesh;

static void what_a_cut_has_lost_comes_later(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    uint64_t stream = mesh_link(&mesh, 0, 1);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "1"), 0);
    mesh_cut(&mesh, stream);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "2"), 0);
    assert_int_equal(mesh.answer.peers, 0);
    mesh_later(&mesh, 60000);
    mesh_link(&mesh, 0, 1);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "3"), 0);
    mesh_assert_got(&mesh, 1, "1:t=1;1:t=2;1:t=3;");
    mesh_down(&mesh);
}

/* A node that subscribed before the messages receives them, even if it connects later. A
 * later subscription does not. */
static void a_late_stream_brings_what_was_wanted(void **state)
{
    (void)state;
    mesh_up(&mesh, 3, 0, NULL);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
    mesh_later(&mesh, 5);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "1"), 0);
    mesh_later(&mesh, 5);
    assert_int_equal(mesh_subscribe(&mesh, 2, 1, "t"), 0);
    mesh_link_all(&mesh, 3);
    mesh_assert_got(&mesh, 1, "1:t=1;");
    mesh_assert_got(&mesh, 2, "");
    mesh_down(&mesh);
}

/* One peer stops reading: the others miss nothing, and it continues where it was. */
static void a_stalled_peer_costs_nobody_else_anything(void **state)
{
    char text[MESH_TEXT] = "";
    (void)state;
    mesh_up(&mesh, 3, 0, NULL);
    uint64_t slow = mesh_link(&mesh, 0, 1);
    mesh_link(&mesh, 0, 2);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 2, 1, "t"), 0);
    mesh.pipes[slow - 1].room[1] = 500;
    mesh.pipes[slow - 1].is_stopped[1] = true;
    for (int i = 0; i < 100; i++) {
        assert_int_equal(mesh_publish(&mesh, 0, "t", "x"), 0);
        assert_in_range(mesh.answer.peers, 1, 2);
        strcat(text, "1:t=x;");
    }
    assert_int_equal(mesh.answer.peers, 1);
    mesh_assert_got(&mesh, 2, text);
    mesh_assert_got(&mesh, 1, "");
    mesh.pipes[slow - 1].is_stopped[1] = false;
    mesh_assert_got(&mesh, 1, text);
    mesh_down(&mesh);
}

/* Messages that were removed are reported as lost, with the right number. */
static void what_is_too_old_is_told(void **state)
{
    struct dbr_pubsub_limits limits;
    char text[MESH_TEXT] = "";
    (void)state;
    dbr_pubsub_limits_default(&limits);
    limits.recent = 3000;
    mesh_up(&mesh, 2, 0, &limits);
    uint64_t stream = mesh_link(&mesh, 0, 1);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "1"), 0);
    mesh_cut(&mesh, stream);
    for (int i = 0; i < 100; i++) {
        assert_int_equal(mesh_publish(&mesh, 0, "t", "x"), 0);
    }
    int kept = (int)(mesh.nodes[0]->recent.next - mesh.nodes[0]->recent.first);
    assert_in_range(kept, 2, 50);
    snprintf(text, sizeof(text), "1:t=1;1!%d;", 100 - kept);
    for (int i = 0; i < kept; i++) {
        strcat(text, "1:t=x;");
    }
    mesh_link(&mesh, 0, 1);
    mesh_assert_got(&mesh, 1, text);
    mesh_down(&mesh);
}

static void a_new_stream_takes_the_place_of_the_old_one(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    uint64_t old = mesh_link(&mesh, 0, 1);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
    mesh_link(&mesh, 0, 1);
    mesh_run(&mesh);
    assert_false(mesh.pipes[old - 1].is_open);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "1"), 0);
    assert_int_equal(mesh.answer.peers, 1);
    mesh_assert_got(&mesh, 1, "1:t=1;");
    mesh_down(&mesh);
}

/* A client with the key of the node does not replace the node's own stream. */
static void a_client_with_a_members_key_is_a_client(void **state)
{
    (void)state;
    mesh_up(&mesh, 3, 1, NULL);
    mesh.nodes[2]->config.self = mesh.nodes[1]->config.self;
    uint64_t stream = mesh_link(&mesh, 0, 1);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
    mesh.pipes[mesh.n_pipes++] = (struct mesh_pipe){.is_open = true, .node = {2, 0}};
    dbr_list_init(&mesh.pipes[1].frames[0]);
    dbr_list_init(&mesh.pipes[1].frames[1]);
    dbr_pubsub_opened(mesh.nodes[2], 2, &mesh.nodes[0]->config.self, DBR_PUBSUB_SERVER,
                      mesh.now);
    dbr_pubsub_opened(mesh.nodes[0], 2, &mesh.nodes[2]->config.self, DBR_PUBSUB_MEMBER,
                      mesh.now);
    assert_int_equal(mesh_subscribe(&mesh, 2, 1, "t"), 0);
    assert_int_equal(mesh_publish(&mesh, 2, "t", "x"), 0);
    mesh_assert_got(&mesh, 1, "1:t=x;");
    mesh_assert_got(&mesh, 2, "1:t=x;");
    assert_true(mesh.pipes[stream - 1].is_open);
    assert_int_equal(mesh.nodes[0]->n_members, 1);
    mesh_down(&mesh);
}

static void who_breaks_the_rules_is_cut_off(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    uint64_t stream = mesh_link(&mesh, 0, 1);
    mesh_run(&mesh);
    const struct dbr_pubsub_frame taken = {.type = DBR_PUBSUB_ACK, .id = 1};
    struct dbr_buf bytes = {0};
    assert_int_equal(dbr_pubsub_frame_encode(&bytes, &taken), 0);
    assert_int_equal(dbr_pubsub_recv(mesh.nodes[0], stream,
                                     dbr_bytes(bytes.data, bytes.len), mesh.now),
                     DEBROS_EPROTO);
    assert_int_equal(
        dbr_pubsub_recv(mesh.nodes[0], stream, dbr_bytes("\xff", 1), mesh.now),
        DEBROS_EPROTO);
    dbr_buf_finish(&bytes);
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_a_cut_has_lost_comes_later),
        cmocka_unit_test(a_late_stream_brings_what_was_wanted),
        cmocka_unit_test(a_stalled_peer_costs_nobody_else_anything),
        cmocka_unit_test(what_is_too_old_is_told),
        cmocka_unit_test(a_new_stream_takes_the_place_of_the_old_one),
        cmocka_unit_test(a_client_with_a_members_key_is_a_client),
        cmocka_unit_test(who_breaks_the_rules_is_cut_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

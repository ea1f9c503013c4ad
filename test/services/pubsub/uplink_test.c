/* Two hubs, each with a leaf, each with a client. */
#include "pubsub/uplink.h"

#include <stdio.h>

#include "mesh.h"

enum { HUB_A, HUB_B, LEAF_A, LEAF_B, CLIENT_A, CLIENT_B, NODES };

static struct mesh mesh;
static uint64_t up[NODES];
static int events[NODES][DEBROS_EVENT_LEAVE + 1];
static char reply_to[128];

static void count(void *data, int node, const debros_event *event)
{
    (void)data;
    events[node][event->type]++;
    if (event->type == DEBROS_EVENT_MESSAGE && event->message->reply_to != NULL) {
        snprintf(reply_to, sizeof(reply_to), "%s", event->message->reply_to);
    }
}

static int set_up(void **state)
{
    (void)state;
    mesh_up(&mesh, NODES, 2, NULL);
    memset(events, 0, sizeof(events));
    dbr_pubsub_set_leaf(mesh.nodes[LEAF_A], true, mesh.now);
    dbr_pubsub_set_leaf(mesh.nodes[LEAF_B], true, mesh.now);
    mesh_link(&mesh, HUB_A, HUB_B);
    for (int i = LEAF_A; i < NODES; i++) {
        up[i] = mesh_link(&mesh, i - 2, i);
    }
    mesh_run(&mesh);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    mesh_down(&mesh);
    return 0;
}

static void move(int node, int server)
{
    mesh_cut(&mesh, up[node]);
    up[node] = mesh_link(&mesh, server, node);
    mesh_run(&mesh);
}

static void a_message_is_not_overtaken_through_another_hub(void **state)
{
    (void)state;
    assert_int_equal(mesh_subscribe(&mesh, CLIENT_B, 1, "t"), 0);
    mesh_later(&mesh, 100);
    mesh.pipes[0].is_stopped[1] = true;
    assert_int_equal(mesh_publish(&mesh, CLIENT_A, "t", "1"), 0);
    move(LEAF_A, HUB_B);
    assert_int_equal(mesh_publish(&mesh, CLIENT_A, "t", "2"), 0);
    mesh.pipes[0].is_stopped[1] = false;
    mesh_assert_got(&mesh, CLIENT_B, "1:t=1;1:t=2;");
}

static void repeats_reach_no_group_and_no_younger_subscription(void **state)
{
    (void)state;
    mesh.wish.group = "g";
    assert_int_equal(mesh_subscribe(&mesh, HUB_A, 1, "t"), 0);
    mesh.wish.group = NULL;
    assert_int_equal(mesh_publish(&mesh, CLIENT_A, "t", "1"), 0);
    mesh_later(&mesh, 100);
    for (int i = HUB_B; i < NODES; i += 2) {
        assert_int_equal(mesh_subscribe(&mesh, i, 1, "t"), 0);
    }
    move(CLIENT_A, LEAF_B);
    assert_int_equal(mesh_publish(&mesh, CLIENT_A, "t", "2"), 0);
    mesh_assert_got(&mesh, HUB_A, "1:t=1;1:t=2;");
    for (int i = HUB_B; i < NODES; i += 2) {
        mesh_assert_got(&mesh, i, "1:t=2;");
    }
}

static void kept_messages_are_limited(void **state)
{
    (void)state;
    static char text[4096];
    memset(text, 'x', sizeof(text) - 1);
    for (int i = 0; i < 200; i++) {
        assert_int_equal(mesh_publish(&mesh, LEAF_A, "t", text), 0);
    }
    assert_in_range(mesh.nodes[LEAF_A]->acked_size, sizeof(text), DBR_UPLINK_KEEP_SIZE);
}

static void each_job_is_given_once(void **state)
{
    (void)state;
    int all = 0;
    mesh.event = count;
    mesh.wish.group = "g";
    for (int i = 0; i < NODES; i++) {
        assert_int_equal(mesh_subscribe(&mesh, i, 1, "t"), 0);
    }
    for (int i = 0; i < 240; i++) {
        assert_int_equal(mesh_publish(&mesh, i % NODES, "t", "job"), 0);
    }
    for (int i = 0; i < NODES; i++) {
        assert_true(events[i][DEBROS_EVENT_MESSAGE] > 0);
        all += events[i][DEBROS_EVENT_MESSAGE];
    }
    assert_int_equal(all, 240);
}

static void ask(int node, const debros_post *post)
{
    const char *why;
    mesh.answer.is_there = false;
    mesh.reply[0] = '\0';
    assert_int_equal(dbr_pubsub_ask(mesh.nodes[node], ++mesh.token, NULL, "default", post,
                                    &why, mesh.now),
                     0);
    mesh_run(&mesh);
}

static void everybody_can_ask_everybody(void **state)
{
    (void)state;
    const debros_post post = {.topic = "q"};
    mesh.event = count;
    for (int i = 0; i < NODES * NODES; i++) {
        int from = i / NODES;
        int to = i % NODES;
        mesh_later(&mesh, 1);
        ask(from, &post);
        assert_true(mesh.answer.is_there);
        assert_int_equal(mesh.answer.status, DEBROS_ENOTFOUND);
        assert_int_equal(mesh_subscribe(&mesh, to, 1, "q"), 0);
        ask(from, &post);
        assert_false(mesh.answer.is_there);
        assert_int_equal(mesh_publish(&mesh, to, reply_to, "yes"), 0);
        assert_string_equal(mesh.reply, "yes");
        dbr_pubsub_unsubscribe(mesh.nodes[to], 1, mesh.now);
    }
}

static void replay_and_topics_cross_the_hubs(void **state)
{
    (void)state;
    assert_int_equal(mesh_publish(&mesh, CLIENT_B, "t", "1"), 0);
    assert_int_equal(mesh_publish(&mesh, CLIENT_B, "t", "2"), 0);
    assert_int_equal(mesh_subscribe(&mesh, CLIENT_B, 2, "far"), 0);
    for (int i = 0; i < NODES; i++) {
        assert_int_equal(mesh_topics(&mesh, i), 0);
        assert_string_equal(mesh.answer.topics, "far=1;");
    }
    mesh.wish.last = 5;
    for (int i = 0; i < NODES; i++) {
        assert_int_equal(mesh_subscribe(&mesh, i, 1, "t"), 0);
        mesh_assert_got(&mesh, i, "1:t=1;1:t=2;");
    }
}

static void presence_follows_a_client_to_another_leaf(void **state)
{
    (void)state;
    mesh.event = count;
    mesh.wish = (struct dbr_pubsub_wish){.presence = true, .member = "m"};
    for (int i = 0; i < NODES; i++) {
        assert_int_equal(mesh_subscribe(&mesh, i, 1, "room"), 0);
    }
    move(CLIENT_B, LEAF_A);
    move(LEAF_A, HUB_B);
    mesh_later(&mesh, 6000);
    for (int i = 0; i < NODES; i++) {
        assert_int_equal(events[i][DEBROS_EVENT_JOIN], NODES - 1);
        assert_int_equal(events[i][DEBROS_EVENT_LEAVE], 0);
    }
    mesh_cut(&mesh, up[CLIENT_B]);
    mesh_later(&mesh, 6000);
    for (int i = 0; i < CLIENT_B; i++) {
        assert_int_equal(events[i][DEBROS_EVENT_LEAVE], 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_message_is_not_overtaken_through_another_hub,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(
            repeats_reach_no_group_and_no_younger_subscription, set_up, tear_down),
        cmocka_unit_test_setup_teardown(kept_messages_are_limited, set_up, tear_down),
        cmocka_unit_test_setup_teardown(each_job_is_given_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(everybody_can_ask_everybody, set_up, tear_down),
        cmocka_unit_test_setup_teardown(replay_and_topics_cross_the_hubs, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(presence_follows_a_client_to_another_leaf, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

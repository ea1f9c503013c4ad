#include "mesh.h"

static struct mesh mesh;

static int count(int node, char feed)
{
    int n = 0;
    for (const char *at = mesh.got[node]; *at != '\0'; at++) {
        n += at[0] == feed && at[1] == ':';
    }
    return n;
}

/* Each message goes to one subscriber of the group, and all get their share: two
 * subscriptions of one node, one of another node, and one of a client. A subscription
 * without a group receives everything. */
static void one_of_a_group_gets_each_message(void **state)
{
    (void)state;
    mesh_up(&mesh, 4, 1, NULL);
    mesh_link_all(&mesh, 3);
    mesh_link(&mesh, 3, 2);
    mesh.wish.group = "workers";
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "jobs.*"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 0, 2, "jobs.*"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 1, 3, "jobs.*"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 3, 4, "jobs.*"), 0);
    mesh.wish.group = NULL;
    assert_int_equal(mesh_subscribe(&mesh, 1, 5, "jobs.x"), 0);
    for (int i = 0; i < 60; i++) {
        assert_int_equal(mesh_publish(&mesh, i % 4, "jobs.x", "j"), 0);
        assert_int_equal(mesh.answer.subscribers + mesh.answer.peers, 2);
    }
    mesh_run(&mesh);
    assert_int_equal(count(1, '5'), 60);
    assert_int_equal(count(0, '1') + count(0, '2') + count(1, '3') + count(3, '4'), 60);
    assert_in_range(count(0, '1'), 8, 12);
    assert_in_range(count(0, '2'), 8, 12);
    assert_in_range(count(1, '3'), 15, 25);
    assert_in_range(count(3, '4'), 15, 25);
    mesh_down(&mesh);
}

/* A subscriber that leaves receives nothing more; the others receive its share. */
static void the_others_go_on(void **state)
{
    (void)state;
    mesh_up(&mesh, 3, 0, NULL);
    mesh_link_all(&mesh, 3);
    mesh.wish.group = "w";
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 1, 2, "t"), 0);
    dbr_pubsub_unsubscribe(mesh.nodes[0], 1, mesh.now);
    mesh_run(&mesh);
    for (int i = 0; i < 10; i++) {
        assert_int_equal(mesh_publish(&mesh, 2, "t", "x"), 0);
    }
    mesh_run(&mesh);
    assert_int_equal(count(1, '2'), 10);
    assert_int_equal(count(0, '1'), 0);
    mesh_down(&mesh);
}

/* The worker of node 1 leaves while its share is on the way there. It is node 1 itself,
 * or its client. The other worker is at the publisher, or at a third member. */
static void a_member_without_workers_passes_messages_on(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++) {
        int leaves = i & 1 ? 3 : 1;
        int stays = i & 2;
        mesh_up(&mesh, 4, 1, NULL);
        mesh_link_all(&mesh, 3);
        mesh_link(&mesh, 3, 1);
        mesh.wish.group = "w";
        assert_int_equal(mesh_subscribe(&mesh, leaves, 1, "t"), 0);
        assert_int_equal(mesh_subscribe(&mesh, stays, 2, "t"), 0);
        mesh.pipes[0].is_stopped[1] = true;
        for (int k = 0; k < 10; k++) {
            assert_int_equal(mesh_publish(&mesh, 0, "t", "x"), 0);
        }
        dbr_pubsub_unsubscribe(mesh.nodes[leaves], 1, mesh.now);
        mesh_run(&mesh);
        assert_int_equal(count(stays, '2'), 5);
        mesh.pipes[0].is_stopped[1] = false;
        mesh_run(&mesh);
        assert_int_equal(count(stays, '2'), 10);
        mesh_down(&mesh);
    }
}

static void what_does_not_fit_on_its_second_way_is_counted(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    uint64_t stream = mesh_link(&mesh, 0, 1);
    mesh.wish.group = "w";
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
    mesh.pipes[0].is_stopped[1] = true;
    for (int k = 0; k < 10; k++) {
        assert_int_equal(mesh_publish(&mesh, 0, "t", "x"), 0);
    }
    dbr_pubsub_unsubscribe(mesh.nodes[1], 1, mesh.now);
    dbr_pubsub_stream_find(mesh.nodes[1], stream)->given_size = DBR_GROUP_FULL_SIZE;
    mesh.pipes[0].is_stopped[1] = false;
    mesh_run(&mesh);
    assert_int_equal(count(0, '1'), 5);
    assert_int_equal(mesh.nodes[1]->stats.skipped, 5);
    mesh_down(&mesh);
}

/* All workers have left, and each member still believes in those of the next one. */
static void no_message_circles(void **state)
{
    (void)state;
    mesh_up(&mesh, 3, 0, NULL);
    mesh.wish.group = "w";
    for (int i = 0; i < 3; i++) {
        mesh_link(&mesh, i, (i + 1) % 3);
    }
    for (int i = 0; i < 3; i++) {
        assert_int_equal(mesh_subscribe(&mesh, i, 1, "t"), 0);
    }
    for (int i = 0; i < 3; i++) {
        mesh.pipes[i].is_stopped[0] = true;
        dbr_pubsub_unsubscribe(mesh.nodes[i], 1, mesh.now);
    }
    mesh_run(&mesh);
    mesh.frames = 0;
    assert_int_equal(mesh_publish(&mesh, 0, "t", "x"), 0);
    assert_in_range(mesh.frames, 2, 20);
    mesh_down(&mesh);
}

static void each_group_has_turns_of_its_own(void **state)
{
    (void)state;
    mesh_up(&mesh, 3, 0, NULL);
    mesh_link_all(&mesh, 3);
    for (int node = 1; node <= 2; node++) {
        mesh.wish.group = "billing";
        assert_int_equal(mesh_subscribe(&mesh, node, 1, "t"), 0);
        mesh.wish.group = "mail";
        assert_int_equal(mesh_subscribe(&mesh, node, 2, "t"), 0);
    }
    for (int i = 0; i < 10; i++) {
        assert_int_equal(mesh_publish(&mesh, 0, "t", "x"), 0);
    }
    mesh_run(&mesh);
    for (int node = 1; node <= 2; node++) {
        assert_int_equal(count(node, '1'), 5);
        assert_int_equal(count(node, '2'), 5);
    }
    mesh_down(&mesh);
}

static void publishers_wait_until_one_worker_has_room(void **state)
{
    (void)state;
    mesh_up(&mesh, 1, 0, NULL);
    mesh.wish =
        (struct dbr_pubsub_wish){.group = "w", .block_events = 1, .block_size = 1u << 20};
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 0, 2, "t"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "a"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "b"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "c"), DEBROS_EAGAIN);
    mesh_assert_got(&mesh, 0, "1:t=a;2:t=b;");
    dbr_pubsub_drained(mesh.nodes[0], 2, 1, 1000, mesh.now);
    mesh_assert_got(&mesh, 0, "2:t=c;");
    assert_int_equal(mesh_publish(&mesh, 0, "t", "d"), DEBROS_EAGAIN);
    (void)mesh_subscribe(&mesh, 0, 3, "t");
    mesh_assert_got(&mesh, 0, "3:t=d;");
    mesh_down(&mesh);
}

static void names_are_checked(void **state)
{
    (void)state;
    mesh_up(&mesh, 1, 0, NULL);
    mesh.wish.group = "No Good";
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), DEBROS_EINVAL);
    mesh.wish = (struct dbr_pubsub_wish){.group = "g", .last = 3};
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), DEBROS_EINVAL);
    mesh_down(&mesh);
}

#define LARGE 1000000

static int counts[MESH_NODES];

static void count_event(void *data, int node, const debros_event *event)
{
    (void)data;
    assert_int_equal(event->type, DEBROS_EVENT_MESSAGE);
    counts[node]++;
}

/* Publishes `n` large messages, and returns how many were accepted before EBUSY. */
static int flood(int node, int n)
{
    static char text[LARGE + 1];
    memset(text, 'x', LARGE);
    for (int i = 0; i < n; i++) {
        int err = mesh_publish(&mesh, node, "t", text);
        if (err != 0) {
            assert_int_equal(err, DEBROS_EBUSY);
            return i;
        }
    }
    return n;
}

/* Node 1 is the only worker, and does not read its stream with node 0. */
static struct mesh_pipe *stop_worker(int n_clients)
{
    mesh_up(&mesh, 3, n_clients, NULL);
    struct mesh_pipe *pipe = &mesh.pipes[mesh_link(&mesh, 0, 1) - 1];
    mesh_link(&mesh, 0, 2);
    memset(counts, 0, sizeof(counts));
    mesh.event = count_event;
    assert_int_equal(mesh_subscribe(&mesh, 0, 9, "other"), 0);
    mesh.wish.group = "w";
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
    pipe->room[1] = 1;
    pipe->is_stopped[1] = true;
    return pipe;
}

static void a_worker_that_is_far_behind_gets_no_more(void **state)
{
    (void)state;
    for (int n_clients = 0; n_clients <= 2; n_clients += 2) {
        struct mesh_pipe *pipe = stop_worker(n_clients);
        assert_int_equal(flood(0, 90), 69);
        assert_int_equal(mesh_publish(&mesh, 0, "nobody", "x"), 0);
        (void)mesh_subscribe(&mesh, 2, 1, "t");
        assert_int_equal(flood(0, 4), 4);
        assert_int_equal(counts[2], 4);
        pipe->is_stopped[1] = false;
        mesh_run(&mesh);
        assert_int_equal(counts[1], 69);
        mesh_down(&mesh);
    }
}

/* The publisher is a client, or another subscriber wants the messages too. */
static void only_what_does_not_fit_is_lost(void **state)
{
    (void)state;
    for (int n_clients = 0; n_clients <= 1; n_clients++) {
        struct mesh_pipe *pipe = stop_worker(n_clients);
        mesh.wish.group = NULL;
        if (n_clients == 0) {
            (void)mesh_subscribe(&mesh, 2, 1, "t");
        }
        assert_int_equal(flood(n_clients == 0 ? 0 : 2, 105), 105);
        assert_int_equal(counts[2], n_clients == 0 ? 105 : 0);
        assert_true(pipe->is_open);
        uint64_t lost = mesh.nodes[0]->stats.skipped;
        pipe->is_stopped[1] = false;
        mesh_run(&mesh);
        assert_in_range(counts[1], 101, 102);
        assert_int_equal(lost, 105 - counts[1]);
        mesh_down(&mesh);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_of_a_group_gets_each_message),
        cmocka_unit_test(the_others_go_on),
        cmocka_unit_test(a_member_without_workers_passes_messages_on),
        cmocka_unit_test(what_does_not_fit_on_its_second_way_is_counted),
        cmocka_unit_test(no_message_circles),
        cmocka_unit_test(each_group_has_turns_of_its_own),
        cmocka_unit_test(publishers_wait_until_one_worker_has_room),
        cmocka_unit_test(names_are_checked),
        cmocka_unit_test(a_worker_that_is_far_behind_gets_no_more),
        cmocka_unit_test(only_what_does_not_fit_is_lost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

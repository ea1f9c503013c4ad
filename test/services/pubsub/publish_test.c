#include "mesh.h"

#include <stdio.h>
#include <stdlib.h>

static struct mesh mesh;

/* Its member dies with messages that have no ACK. Another member receives them with the
 * same numbers, and no subscriber receives them twice. */
static void a_client_sends_again(void **state)
{
    (void)state;
    mesh_up(&mesh, 4, 1, NULL);
    mesh_link_all(&mesh, 3);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(mesh_subscribe(&mesh, i, 1, "t"), 0);
    }
    uint64_t stream = mesh_link(&mesh, 3, 0);
    assert_int_equal(mesh_publish(&mesh, 3, "t", "1"), 0);
    mesh.pipes[stream - 1].is_stopped[0] = true; /* the client hears no answer */
    assert_int_equal(mesh_publish(&mesh, 3, "t", "2"), DEBROS_EAGAIN);
    mesh.pipes[stream - 1].is_stopped[1] = true; /* and its member nothing new */
    assert_int_equal(mesh_publish(&mesh, 3, "t", "3"), DEBROS_EAGAIN);
    mesh_cut(&mesh, stream);
    mesh_link(&mesh, 3, 1);
    mesh_run(&mesh);
    assert_true(mesh.answer.is_there);
    assert_int_equal(mesh.answer.status, 0);
    assert_int_equal(mesh.answer.subscribers, 1);
    assert_int_equal(mesh.nodes[3]->unanswered_size, 0);
    for (int i = 0; i < 3; i++) {
        mesh_assert_got(&mesh, i, "1:t=1;1:t=2;1:t=3;");
    }
    mesh_down(&mesh);
}

static int publish(int node, const debros_post *posts, size_t n, const char **why)
{
    return dbr_pubsub_publish(mesh.nodes[node], ++mesh.token, NULL, "default", posts, n,
                              why, mesh.now);
}

static void many_are_published_in_order_or_none(void **state)
{
    const char *why;
    debros_post posts[] = {{.topic = "a"}, {.topic = "b"}, {.topic = "a"}};
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    mesh_link(&mesh, 0, 1);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, ">"), 0);
    mesh.answer.is_there = false;
    assert_int_equal(publish(0, posts, 3, &why), 0);
    mesh_assert_got(&mesh, 1, "1:a=;1:b=;1:a=;");
    assert_int_equal(mesh.answer.peers, 3);
    posts[2].topic = "*";
    assert_int_equal(publish(0, posts, 3, &why), DEBROS_EINVAL);
    assert_int_equal(publish(0, posts, 0, &why), DEBROS_EINVAL);
    posts[2].topic = NULL;
    assert_int_equal(publish(0, posts, 3, &why), DEBROS_EINVAL);
    mesh_assert_got(&mesh, 1, "");
    mesh_down(&mesh);
}

static void one_byte_too_many_is_refused(void **state)
{
    const char *why = "";
    uint8_t *payload = calloc(1, DBR_PUBSUB_PAYLOAD_MAX + 1);
    debros_post posts[17];
    (void)state;
    for (int i = 0; i < 17; i++) {
        posts[i] = (debros_post){.topic = "t", .payload = {payload, 1000000}};
    }
    mesh_up(&mesh, 1, 0, NULL);
    assert_int_equal(publish(0, posts, 17, &why), DEBROS_ELIMIT);
    assert_non_null(strstr(why, "16 MiB"));
    posts[0].payload.len = DBR_PUBSUB_PAYLOAD_MAX;
    assert_int_equal(publish(0, posts, 1, &why), 0);
    posts[0].payload.len++;
    assert_int_equal(publish(0, posts, 1, &why), DEBROS_ELIMIT);
    assert_non_null(strstr(why, "1,044,480"));
    free(payload);
    mesh_down(&mesh);
}

/* The publisher is faster than the only reader: messages are refused in time, before any
 * is lost. */
static void a_flood_is_refused(void **state)
{
    struct dbr_pubsub_limits limits;
    int n = 0;
    (void)state;
    dbr_pubsub_limits_default(&limits);
    limits.recent = 20000;
    limits.unanswered = 1000;
    mesh_up(&mesh, 3, 1, &limits);
    uint64_t stream = mesh_link(&mesh, 0, 1);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
    mesh.pipes[stream - 1].room[1] = 500;
    mesh.pipes[stream - 1].is_stopped[1] = true;
    while (mesh_publish(&mesh, 0, "t", "x") == 0) {
        assert_true(++n < 1000);
    }
    assert_int_equal(mesh_publish(&mesh, 0, "t", "x"), DEBROS_EBUSY);
    mesh.pipes[stream - 1].is_stopped[1] = false;
    mesh_run(&mesh);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "x"), 0);
    assert_null(strchr(mesh.got[1], '!'));
    for (n = 0; mesh_publish(&mesh, 2, "t", "x") == DEBROS_EAGAIN; n++) {
        assert_true(n < 100); /* a client without a member */
    }
    assert_int_equal(mesh_publish(&mesh, 2, "t", "x"), DEBROS_EBUSY);
    mesh_down(&mesh);
}

/* The number of topics has a limit; after that, the author begins a new session. */
static void a_session_ends_with_its_topics(void **state)
{
    struct dbr_pubsub_limits limits;
    char topic[16];
    (void)state;
    dbr_pubsub_limits_default(&limits);
    limits.sequences = 10;
    mesh_up(&mesh, 1, 0, &limits);
    uint64_t session = mesh.nodes[0]->session;
    for (int i = 0; i < 10; i++) {
        snprintf(topic, sizeof(topic), "t.%d", i);
        assert_int_equal(mesh_publish(&mesh, 0, topic, "x"), 0);
    }
    assert_int_equal(mesh.nodes[0]->session, session);
    assert_int_equal(mesh_publish(&mesh, 0, "another", "x"), 0);
    assert_true(mesh.nodes[0]->session != session);
    assert_int_equal(mesh.nodes[0]->number, 1);
    mesh_down(&mesh);
}

/* A subscription on this node may make publishers wait, in order. They continue when it
 * reads events, or when it ends. */
static void a_full_subscription_blocks(void **state)
{
    (void)state;
    mesh_up(&mesh, 1, 0, NULL);
    mesh.wish = (struct dbr_pubsub_wish){.block_events = 2, .block_size = 1u << 20};
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "1"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "2"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "3"), DEBROS_EAGAIN);
    uint64_t third = mesh.token;
    assert_int_equal(mesh_publish(&mesh, 0, "another", "4"), DEBROS_EAGAIN);
    mesh_assert_got(&mesh, 0, "1:t=1;1:t=2;");
    dbr_pubsub_drained(mesh.nodes[0], 1, 1, 100, mesh.now);
    mesh_assert_got(&mesh, 0, "1:t=3;");
    assert_true(mesh.answer.is_there); /* of the fourth */
    assert_int_equal(mesh_publish(&mesh, 0, "t", "5"), DEBROS_EAGAIN);
    dbr_pubsub_cancel(mesh.nodes[0], mesh.token, mesh.now);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "6"), DEBROS_EAGAIN);
    dbr_pubsub_unsubscribe(mesh.nodes[0], 1, mesh.now);
    mesh_run(&mesh);
    assert_true(mesh.answer.is_there && mesh.token > third);
    assert_int_equal(mesh.nodes[0]->number, 5); /* nobody has seen the fifth one */
    mesh_down(&mesh);
}

/* Whatever the limit is, the events of accepted messages are within it. */
static void a_publisher_counts_whole_events(void **state)
{
    const debros_header header = {"name", {(const uint8_t *)"value", 5}};
    const debros_post post = {.topic = "t", .headers = &header, .n_headers = 1};
    const char *why;
    (void)state;
    for (size_t size = 1000; size < 2000; size += 50) {
        mesh_up(&mesh, 1, 0, NULL);
        mesh.wish = (struct dbr_pubsub_wish){.group = size % 100 == 0 ? "w" : NULL,
                                             .block_events = 100,
                                             .block_size = size};
        assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), 0);
        for (int i = 0; i < 20; i++) {
            assert_int_equal(publish(0, &post, 1, &why), 0);
        }
        assert_in_range(mesh.nodes[0]->subscriptions->size_out, 1, size);
        mesh_down(&mesh);
    }
}

static void a_queue_counts_only_its_own_messages(void **state)
{
    const debros_post posts[] = {{.topic = "t"}, {.topic = "u"}, {.topic = "u"}};
    const char *why;
    (void)state;
    mesh_up(&mesh, 1, 0, NULL);
    mesh.wish = (struct dbr_pubsub_wish){.block_events = 2, .block_size = 1u << 20};
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), 0);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(publish(0, posts, 3, &why), 0);
    }
    mesh_assert_got(&mesh, 0, "1:t=;1:t=;");
    mesh_down(&mesh);
}

static int n_granted;

static void count_granted(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    n_granted += DBR_CONTAINER_OF((uintptr_t)event, struct dbr_event, event)->is_granted;
}

/* Node 1 is a client, or a leaf with a queue group. Its stream stalls, so all messages
 * are on their way together. */
static void own_messages_that_come_back_have_a_bounded_grant(void **state)
{
    (void)state;
    for (int is_client = 0; is_client <= 1; is_client++) {
        mesh_up(&mesh, 2, is_client, NULL);
        dbr_pubsub_set_leaf(mesh.nodes[1], !is_client, mesh.now);
        struct mesh_pipe *pipe = &mesh.pipes[mesh_link(&mesh, 0, 1) - 1];
        mesh.event = count_granted;
        n_granted = 0;
        mesh.wish = (struct dbr_pubsub_wish){
            .group = is_client ? NULL : "w", .block_events = 2, .block_size = 1000};
        assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
        assert_int_equal(mesh_publish(&mesh, 0, "t", "foreign"), 0);
        assert_int_equal(n_granted, 0);
        pipe->is_stopped[1] = true;
        for (int i = 0; i < 5; i++) {
            assert_int_equal(mesh_publish(&mesh, 1, "t", "x"), DEBROS_EAGAIN);
        }
        dbr_subscription_find(mesh.nodes[1], 1)->size_out = DBR_PUBSUB_GRANTED_SIZE + 999;
        pipe->is_stopped[1] = false;
        mesh_run(&mesh);
        assert_int_equal(n_granted, 1);
        mesh_down(&mesh);
    }
}

/* The worker of the other hub leaves, so its share comes back. */
static void own_messages_that_a_hub_passes_back_are_granted(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    struct mesh_pipe *pipe = &mesh.pipes[mesh_link(&mesh, 0, 1) - 1];
    mesh.event = count_granted;
    mesh.wish =
        (struct dbr_pubsub_wish){.group = "w", .block_events = 2, .block_size = 10000};
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
    pipe->is_stopped[1] = true;
    for (int i = 0; i < 10; i++) {
        assert_int_equal(mesh_publish(&mesh, 0, "t", "x"), 0);
        dbr_pubsub_drained(mesh.nodes[0], 1, 1, 10000, mesh.now);
    }
    dbr_pubsub_unsubscribe(mesh.nodes[1], 1, mesh.now);
    n_granted = 0;
    pipe->is_stopped[1] = false;
    mesh_run(&mesh);
    assert_int_equal(n_granted, 5);
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_client_sends_again),
        cmocka_unit_test(many_are_published_in_order_or_none),
        cmocka_unit_test(one_byte_too_many_is_refused),
        cmocka_unit_test(a_flood_is_refused),
        cmocka_unit_test(a_session_ends_with_its_topics),
        cmocka_unit_test(a_full_subscription_blocks),
        cmocka_unit_test(a_publisher_counts_whole_events),
        cmocka_unit_test(a_queue_counts_only_its_own_messages),
        cmocka_unit_test(own_messages_that_come_back_have_a_bounded_grant),
        cmocka_unit_test(own_messages_that_a_hub_passes_back_are_granted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

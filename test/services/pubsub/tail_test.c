#include <stdio.h>

#include "mesh.h"
#include "pubsub/uplink.h"
#include "sample.h"

static struct mesh mesh;

/* The last messages on a topic were removed before a slow peer could receive them, and no
 * others follow. */
static void who_was_too_slow_is_told_without_a_next_message(void **state)
{
    struct dbr_pubsub_limits limits;
    (void)state;
    dbr_pubsub_limits_default(&limits);
    limits.recent = 3000;
    mesh_up(&mesh, 3, 1, &limits);
    uint64_t streams[] = {mesh_link(&mesh, 0, 1), mesh_link(&mesh, 2, 0)};
    for (int i = 1; i < 3; i++) {
        assert_int_equal(mesh_subscribe(&mesh, i, 1, "a"), 0);
    }
    assert_int_equal(mesh_publish(&mesh, 0, "a", "1"), 0);
    mesh_cut(&mesh, streams[0]);
    mesh_cut(&mesh, streams[1]);
    for (int i = 0; i < 50; i++) {
        assert_int_equal(mesh_publish(&mesh, 0, i < 3 ? "a" : "b", "x"), 0);
    }
    mesh_link(&mesh, 0, 1);
    mesh_assert_got(&mesh, 1, "1:a=1;1!3;");
    mesh_link(&mesh, 2, 0);
    mesh_assert_got(&mesh, 2, "1:a=1;1!3;");
    assert_int_equal(mesh_publish(&mesh, 0, "a", "y"), 0);
    mesh_assert_got(&mesh, 1, "1:a=y;"); /* they are told once */
    mesh_down(&mesh);
}

static struct mesh_pipe *cut_at_message;

static void cut(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    assert_int_equal(event->type, DEBROS_EVENT_MESSAGE);
    cut_at_message->is_open = false;
    mesh.event = NULL;
}

/* The member gets the rest of the ring, and loses its stream again before the
 * announcement, which is not sent yet or still on its way. */
static void a_second_failure_loses_no_announcement(void **state)
{
    struct dbr_pubsub_limits limits;
    (void)state;
    dbr_pubsub_limits_default(&limits);
    limits.recent = 3000;
    for (int i = 0; i < 4; i++) {
        mesh_up(&mesh, 2, 0, &limits);
        uint64_t stream = mesh_link(&mesh, 0, 1);
        assert_int_equal(mesh_subscribe(&mesh, 1, 1, "*"), 0);
        assert_int_equal(mesh_publish(&mesh, 0, i & 1 ? "a" : "b", "1"), 0);
        mesh_cut(&mesh, stream);
        mesh_later(&mesh, 10);
        for (int k = 0; k < 50; k++) {
            const char *topic = k < 3 ? "a" : k < 48 ? "not.wanted" : "b";
            assert_int_equal(mesh_publish(&mesh, 0, topic, "x"), 0);
        }
        mesh_later(&mesh, 60000);
        mesh.got[1][0] = '\0';
        cut_at_message = &mesh.pipes[mesh_link(&mesh, 0, 1) - 1];
        cut_at_message->room[1] = i & 2 ? 1 : 0;
        mesh.event = cut;
        mesh_run(&mesh);
        mesh_link(&mesh, 0, 1);
        mesh_assert_got(&mesh, 1, "1:b=x;1!3;");
        mesh_down(&mesh);
    }
}

/* A client's member accepts two messages and dies before it has sent them on. Only the
 * client knows of them. */
static void a_client_tells_what_its_dead_member_had(void **state)
{
    (void)state;
    mesh_up(&mesh, 4, 1, NULL);
    uint64_t server = mesh_link(&mesh, 3, 0);
    uint64_t a = mesh_link(&mesh, 0, 1);
    uint64_t b = mesh_link(&mesh, 0, 2);
    mesh_link(&mesh, 1, 2);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "t"), 0);
    assert_int_equal(mesh_publish(&mesh, 3, "t", "1"), 0);
    mesh.pipes[a - 1].is_stopped[1] = true;
    assert_int_equal(mesh_publish(&mesh, 3, "t", "2"), 0);
    assert_int_equal(mesh_publish(&mesh, 3, "t", "3"), 0);
    mesh_cut(&mesh, server);
    mesh_cut(&mesh, a);
    mesh_cut(&mesh, b);
    mesh_later(&mesh, DBR_UPLINK_KEEP_MS + 1); /* too late to repeat them */
    mesh_link(&mesh, 3, 2);
    mesh_later(&mesh, 9999);
    mesh_assert_got(&mesh, 1, "1:t=1;");
    mesh_later(&mesh, 1);
    mesh_assert_got(&mesh, 1, "1!2;");
    mesh_down(&mesh);
}

/* Members 0 and 1, with a small ring; 2 is a client of 1. */
static void start_apart(void)
{
    struct dbr_pubsub_limits limits;
    dbr_pubsub_limits_default(&limits);
    limits.recent = 3000;
    mesh_up(&mesh, 3, 1, &limits);
    mesh_link(&mesh, 2, 1);
}

static void subscribe_both(debros_feed feed)
{
    mesh_later(&mesh, 10);
    assert_int_equal(mesh_subscribe(&mesh, 1, feed, "a"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 2, feed, "a"), 0);
    mesh_later(&mesh, 10);
}

static void publish_many(const char *topic, int n)
{
    for (int i = 0; i < n; i++) {
        assert_int_equal(mesh_publish(&mesh, 0, topic, "x"), 0);
    }
}

static void assert_both_got(const char *text)
{
    mesh_assert_got(&mesh, 1, text);
    mesh_assert_got(&mesh, 2, text);
}

static void a_first_message_arrives_after_an_hour_without_a_path(void **state)
{
    (void)state;
    for (int have_met = 0; have_met <= 1; have_met++) {
        start_apart();
        if (have_met) {
            uint64_t stream = mesh_link(&mesh, 0, 1);
            mesh_run(&mesh);
            mesh_cut(&mesh, stream);
        }
        subscribe_both(1);
        publish_many("a", 1);
        mesh_later(&mesh, 3600000);
        mesh_link(&mesh, 0, 1);
        assert_both_got("1:a=x;");
        mesh_down(&mesh);
    }
}

static void first_messages_that_were_removed_are_a_gap(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++) {
        bool have_met = i % 2 == 1;
        bool one_is_left = i >= 2;
        start_apart();
        if (have_met) {
            uint64_t stream = mesh_link(&mesh, 0, 1);
            mesh_run(&mesh);
            mesh_cut(&mesh, stream);
        }
        subscribe_both(1);
        publish_many("a", 3);
        publish_many("b", 50);
        publish_many("a", one_is_left);
        mesh_later(&mesh, 60000);
        uint64_t stream = mesh_link(&mesh, 0, 1);
        assert_both_got(one_is_left ? "1!3;1:a=x;" : "1!3;");
        mesh_cut(&mesh, stream);
        mesh_link(&mesh, 0, 1);
        publish_many("a", 1);
        assert_both_got("1:a=x;"); /* they are told once */
        mesh_down(&mesh);
    }
}

static void only_messages_after_the_subscription_are_a_gap(void **state)
{
    (void)state;
    for (int n_lost = 0; n_lost <= 2; n_lost++) {
        start_apart();
        publish_many("a", 5);
        subscribe_both(1);
        publish_many("a", n_lost);
        subscribe_both(2);
        publish_many("b", 50);
        mesh_link(&mesh, 0, 1);
        assert_both_got(n_lost > 0 ? "1!1;" : ""); /* nobody knows the exact number */
        mesh_down(&mesh);
    }
}

static uint64_t n_got;
static uint64_t n_lost;

/* Counts the events of all topics but "b". */
static void count(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    if (event->feed == 1 && strcmp(event->message->topic, "b") != 0) {
        n_got += event->type == DEBROS_EVENT_MESSAGE;
        n_lost += event->type == DEBROS_EVENT_GAP ? event->count : 0;
    }
}

static void start_counting(void)
{
    mesh.event = count;
    n_got = n_lost = 0;
}

/* The second node of the stream reads nothing, and one frame fills the stream. */
static void stall(uint64_t stream, bool is_stalled)
{
    mesh.pipes[stream - 1].room[1] = 1;
    mesh.pipes[stream - 1].is_stopped[1] = is_stalled;
    mesh_run(&mesh);
}

/* Members 0 and 1, with a small ring. Returns the stream from 1 to its client 2. */
static uint64_t start_in_a_row(void)
{
    struct dbr_pubsub_limits limits;
    dbr_pubsub_limits_default(&limits);
    limits.recent = 16000;
    mesh_up(&mesh, 3, 1, &limits);
    start_counting();
    mesh_link(&mesh, 0, 1);
    return mesh_link(&mesh, 1, 2);
}

static void publish_batch(const char *topic)
{
    static debros_post posts[10];
    const char *why;
    for (size_t i = 0; i < DBR_COUNT(posts); i++) {
        posts[i] = (debros_post){.topic = topic};
    }
    assert_int_equal(dbr_pubsub_publish(mesh.nodes[0], ++mesh.token, NULL, "default",
                                        posts, DBR_COUNT(posts), &why, mesh.now),
                     0);
    mesh_run(&mesh);
}

/* The ring keeps all of the batch, a part of it, or nothing. */
static void a_slow_client_is_told_of_first_messages_of_another_member(void **state)
{
    (void)state;
    for (int n = 0; n < 100; n++) {
        uint64_t stream = start_in_a_row();
        assert_int_equal(mesh_subscribe(&mesh, 2, 1, "*"), 0);
        stall(stream, true);
        publish_many("b", 2);
        publish_batch("a");
        publish_many("b", n);
        stall(stream, false);
        assert_int_equal(n_got + n_lost, 10);
        mesh_down(&mesh);
    }
    assert_int_equal(n_lost, 10);
}

static void a_late_announcement_counts_nothing_before_the_subscription(void **state)
{
    (void)state;
    for (int n = 0; n <= 1; n++) {
        uint64_t stream = start_in_a_row();
        assert_int_equal(mesh_subscribe(&mesh, 1, 2, "*"), 0);
        publish_many("a", 5);
        mesh_later(&mesh, 10);
        assert_int_equal(mesh_subscribe(&mesh, 2, 1, "*"), 0);
        stall(stream, true);
        publish_many("b", 2);
        publish_many("a", n);
        publish_many("b", 100);
        mesh.pipes[stream - 1].room[1] = 0;
        dbr_pubsub_writable(mesh.nodes[1], stream, mesh.now);
        mesh_later(&mesh, 500);
        stall(stream, false);
        assert_int_equal(n_lost, n);
        mesh_down(&mesh);
    }
}

static void publish_on_topics(int n)
{
    char topic[16];
    for (int i = 0; i < n; i++) {
        snprintf(topic, sizeof(topic), "t%d", i);
        publish_many(topic, 1);
    }
}

static void losses_on_many_topics_are_all_told(void **state)
{
    (void)state;
    for (uint64_t slow = 1; slow <= 2; slow++) {
        start_in_a_row();
        assert_int_equal(mesh_subscribe(&mesh, 0, 2, "b"), 0); /* it takes a flood */
        assert_int_equal(mesh_subscribe(&mesh, 2, 1, "*"), 0);
        publish_on_topics(6000);
        stall(slow, true);
        publish_on_topics(6000);
        stall(slow, false);
        assert_int_equal(n_got + n_lost, 12000);
        mesh_down(&mesh);
    }
}

static void announcements_about_a_lost_member_displace_no_message(void **state)
{
    (void)state;
    const int n = DBR_PUBSUB_LAST_MAX + 100;
    mesh_up(&mesh, 3, 0, NULL);
    mesh_link_all(&mesh, 3);
    start_counting();
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "*"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 2, 2, "*"), 0);
    publish_on_topics(100);
    stall(1, true);
    publish_on_topics(n);
    mesh_cut(&mesh, 1);
    mesh_cut(&mesh, 2);
    mesh_rest(&mesh);
    assert_int_equal(n_got, n);
    assert_int_equal(n_lost, 100);
    mesh_down(&mesh);
}

enum { FIRST, SECOND, OLD, LEAF, CLIENT, NODES };

/* The subscriber gets a message on "a", and loses its member. */
static void start_and_leave(int subscriber)
{
    mesh_up(&mesh, NODES, 1, NULL);
    dbr_pubsub_set_leaf(mesh.nodes[LEAF], true, mesh.now);
    mesh_link_all(&mesh, 3);
    start_counting();
    uint64_t stream = mesh_link(&mesh, OLD, subscriber);
    publish_many("before", 1);
    mesh_later(&mesh, 10);
    assert_int_equal(mesh_subscribe(&mesh, subscriber, 1, "*"), 0);
    publish_many("a", 1);
    mesh_cut(&mesh, stream);
    mesh_later(&mesh, 10);
}

/* Publishes more than a replay takes. */
static void flood(int node)
{
    dbr_pubsub_wall(mesh.nodes[node], 1790000001000); /* these are the newest */
    for (size_t i = 0; i < DBR_PUBSUB_LAST_MAX; i++) {
        assert_int_equal(mesh_publish(&mesh, node, "b", "x"), 0);
    }
}

static void what_a_catch_up_leaves_out_is_a_gap(void **state)
{
    static const struct {
        int subscriber, member, flooder;
    } forms[] = {{CLIENT, FIRST, FIRST},
                 {CLIENT, SECOND, FIRST},
                 {CLIENT, SECOND, OLD},
                 {CLIENT, LEAF, FIRST},
                 {LEAF, SECOND, FIRST}};
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(forms); i++) {
        start_and_leave(forms[i].subscriber);
        if (forms[i].member == LEAF) {
            mesh_link(&mesh, SECOND, LEAF);
        }
        publish_many("a", 2);
        flood(forms[i].flooder);
        mesh_link(&mesh, forms[i].member, forms[i].subscriber);
        mesh_run(&mesh);
        assert_int_equal(n_lost, 2);
        publish_many("a", 1);
        assert_true(n_got == 2 && n_lost == 2);
        mesh_down(&mesh);
    }
}

/* It would pass an announcement on as an empty message. */
static void an_older_member_gets_no_announcement_for_a_catch_up(void **state)
{
    (void)state;
    start_and_leave(CLIENT);
    dbr_pubsub_stream_find(mesh.nodes[FIRST], 1)->revision = 3;
    publish_many("a", 2);
    flood(FIRST);
    mesh_link(&mesh, SECOND, CLIENT);
    mesh_run(&mesh);
    assert_true(n_got == 1 && n_lost == 0);
    mesh_down(&mesh);
}

/* The message waits in the ring of its member, and the answer overtakes it. */
static void a_message_on_its_way_is_no_gap_of_a_catch_up(void **state)
{
    (void)state;
    for (int n_before = 0; n_before <= 20; n_before += 20) {
        start_and_leave(CLIENT);
        assert_int_equal(mesh_subscribe(&mesh, SECOND, 2, "*"), 0);
        stall(1, true);
        publish_many("b", n_before);
        publish_many("a", 1);
        flood(OLD);
        mesh_link(&mesh, SECOND, CLIENT);
        mesh_run(&mesh);
        mesh_later(&mesh, 2000); /* the member asks without waiting any longer */
        stall(1, false);
        assert_true(n_got == 2 && n_lost == 0);
        mesh_down(&mesh);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_was_too_slow_is_told_without_a_next_message),
        cmocka_unit_test(a_second_failure_loses_no_announcement),
        cmocka_unit_test(a_client_tells_what_its_dead_member_had),
        cmocka_unit_test(a_first_message_arrives_after_an_hour_without_a_path),
        cmocka_unit_test(first_messages_that_were_removed_are_a_gap),
        cmocka_unit_test(only_messages_after_the_subscription_are_a_gap),
        cmocka_unit_test(a_slow_client_is_told_of_first_messages_of_another_member),
        cmocka_unit_test(a_late_announcement_counts_nothing_before_the_subscription),
        cmocka_unit_test(losses_on_many_topics_are_all_told),
        cmocka_unit_test(announcements_about_a_lost_member_displace_no_message),
        TEST_SOAK(cmocka_unit_test(what_a_catch_up_leaves_out_is_a_gap)),
        cmocka_unit_test(an_older_member_gets_no_announcement_for_a_catch_up),
        cmocka_unit_test(a_message_on_its_way_is_no_gap_of_a_catch_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "mesh.h"
#include "pubsub/uplink.h"

enum { AUTHOR, HUB, CLIENT };

static struct mesh mesh;

static void publish(int node, const char *topic, const char *text)
{
    assert_int_equal(mesh_publish(&mesh, node, topic, text), 0);
}

/* All clients subscribe and leave. Returns the stream between the two members. */
static uint64_t start(int n_clients, size_t recent)
{
    struct dbr_pubsub_limits limits;
    dbr_pubsub_limits_default(&limits);
    limits.recent = recent;
    limits.replayed = 2;
    mesh_up(&mesh, CLIENT + n_clients, n_clients, &limits);
    uint64_t between = mesh_link(&mesh, AUTHOR, HUB);
    dbr_pubsub_expect(mesh.nodes[HUB], 1, mesh.now);
    for (int i = CLIENT; i < CLIENT + n_clients; i++) {
        uint64_t stream = mesh_link(&mesh, AUTHOR, i);
        assert_int_equal(mesh_subscribe(&mesh, i, 1, "*"), 0);
        mesh_cut(&mesh, stream);
    }
    mesh_later(&mesh, 10);
    return between;
}

/* The second node of the stream reads nothing, and one frame fills the stream. */
static void stall(uint64_t stream, bool is_stalled)
{
    mesh.pipes[stream - 1].room[1] = 1;
    mesh.pipes[stream - 1].is_stopped[1] = is_stalled;
    mesh_run(&mesh);
}

static void first_messages_that_are_left_out_are_a_gap(void **state)
{
    (void)state;
    for (int member = AUTHOR; member <= HUB; member++) {
        start(1, 64000);
        for (int i = 0; i < 7; i++) {
            publish(AUTHOR, i < 2 ? "a" : "b", "x");
        }
        mesh_link(&mesh, member, CLIENT);
        mesh_assert_got(&mesh, CLIENT, "1!2;1!3;1:b=x;1:b=x;");
        mesh_down(&mesh);
    }
}

/* The new member has only the newest message, and the author's member is absent. */
static void a_message_dates_the_one_before_it(void **state)
{
    (void)state;
    for (int is_lost = 0; is_lost <= 1; is_lost++) {
        mesh_up(&mesh, 3, 1, NULL);
        uint64_t between = mesh_link(&mesh, AUTHOR, HUB);
        uint64_t stream = mesh_link(&mesh, AUTHOR, CLIENT);
        publish(AUTHOR, "a", "1");
        mesh_later(&mesh, 10);
        assert_int_equal(mesh_subscribe(&mesh, CLIENT, 1, "a"), 0);
        mesh_cut(&mesh, stream);
        publish(AUTHOR, is_lost ? "a" : "b", "2");
        mesh_later(&mesh, 5000);
        assert_int_equal(mesh_subscribe(&mesh, HUB, 1, "a"), 0);
        publish(AUTHOR, "a", "3");
        mesh_cut(&mesh, between);
        mesh_later(&mesh, 1000);
        mesh_link(&mesh, HUB, CLIENT);
        mesh_assert_got(&mesh, CLIENT, is_lost ? "1!1;1:a=3;" : "1:a=3;");
        mesh_assert_got(&mesh, HUB, "1:a=3;");
        mesh_down(&mesh);
    }
}

/* The new member has got the first message late, and tells the time of its arrival. */
static void a_late_copy_of_an_older_message_is_no_gap(void **state)
{
    (void)state;
    mesh_up(&mesh, 3, 1, NULL);
    uint64_t between = mesh_link(&mesh, AUTHOR, HUB);
    uint64_t stream = mesh_link(&mesh, AUTHOR, CLIENT);
    assert_int_equal(mesh_subscribe(&mesh, HUB, 1, "a"), 0);
    mesh_later(&mesh, 5000);
    mesh_cut(&mesh, between);
    publish(AUTHOR, "a", "1");
    mesh_later(&mesh, 1000);
    assert_int_equal(mesh_subscribe(&mesh, CLIENT, 1, "a"), 0);
    mesh_later(&mesh, 1000);
    publish(AUTHOR, "a", "2");
    mesh_assert_got(&mesh, CLIENT, "1:a=2;");

    between = mesh_link(&mesh, AUTHOR, HUB);
    mesh_assert_got(&mesh, HUB, "1:a=1;1:a=2;");
    mesh_cut(&mesh, stream);
    publish(AUTHOR, "a", "3");
    mesh_cut(&mesh, between);
    mesh_link(&mesh, HUB, CLIENT);
    mesh_assert_got(&mesh, CLIENT, "1:a=3;");
    mesh_down(&mesh);
}

static void an_absent_member_is_no_gap_on_a_busy_topic(void **state)
{
    (void)state;
    mesh_up(&mesh, 3, 0, NULL);
    mesh_link(&mesh, 0, 1);
    uint64_t other = mesh_link(&mesh, 1, 2);
    mesh_later(&mesh, 5000);
    mesh_cut(&mesh, other);
    publish(0, "a", "1");
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "a"), 0);
    publish(0, "a", "2");
    mesh_assert_got(&mesh, 1, "1:a=2;");
    mesh_down(&mesh);
}

/* The author's member fails just after the subscription has begun. The author moves, and
 * its first message is too large to be sent again. */
static void a_failure_in_the_first_moments_is_a_gap(void **state)
{
    static char large[DBR_UPLINK_KEEP_SIZE + 2];
    (void)state;
    memset(large, 'x', sizeof(large) - 1);
    for (int i = 0; i < 4; i++) {
        int subscriber = i & 1 ? 3 : HUB;
        bool is_lost = i & 2;
        mesh_up(&mesh, 4, 2, NULL);
        uint64_t between = mesh_link(&mesh, AUTHOR, HUB);
        uint64_t stream = mesh_link(&mesh, AUTHOR, CLIENT);
        mesh_link(&mesh, HUB, 3);
        publish(CLIENT, "a", "0");
        mesh_later(&mesh, 5000);
        assert_int_equal(mesh_subscribe(&mesh, subscriber, 1, "a"), 0);
        mesh_later(&mesh, 10);
        stall(between, true);
        publish(CLIENT, is_lost ? "a" : "b", large);
        mesh_cut(&mesh, between);
        mesh_cut(&mesh, stream);
        mesh_later(&mesh, 10);
        mesh_link(&mesh, HUB, CLIENT);
        publish(CLIENT, "a", "2");
        mesh_later(&mesh, 60000);
        mesh_assert_got(&mesh, subscriber, is_lost ? "1!1;1:a=2;" : "1:a=2;");
        mesh_down(&mesh);
    }
}

/* The pattern is not new, so the client hears nothing more from its member. */
static void a_second_subscription_of_a_client_has_seen_the_failure(void **state)
{
    static char large[DBR_UPLINK_KEEP_SIZE + 2];
    (void)state;
    memset(large, 'x', sizeof(large) - 1);
    mesh_up(&mesh, 4, 2, NULL);
    uint64_t between = mesh_link(&mesh, AUTHOR, HUB);
    uint64_t stream = mesh_link(&mesh, AUTHOR, CLIENT);
    mesh_link(&mesh, HUB, 3);
    assert_int_equal(mesh_subscribe(&mesh, 3, 1, "a"), 0);
    publish(CLIENT, "a", "0");
    mesh_cut(&mesh, between);
    assert_int_equal(mesh_subscribe(&mesh, 3, 2, "a"), 0);
    mesh_later(&mesh, 1000);
    publish(CLIENT, "a", large);
    mesh_cut(&mesh, stream);
    mesh_link(&mesh, HUB, CLIENT);
    publish(CLIENT, "a", "2");
    mesh_assert_got(&mesh, 3, "1:a=0;2!1;1!1;1:a=2;2:a=2;");
    mesh_down(&mesh);
}

static void a_silent_member_is_asked_again(void **state)
{
    (void)state;
    uint64_t between = start(1, 64000);
    publish(AUTHOR, "a", "1");
    mesh_link(&mesh, HUB, CLIENT);
    stall(between, true);
    mesh_rest(&mesh);
    publish(HUB, "b", "2");
    mesh_assert_got(&mesh, CLIENT, "1:b=2;");
    stall(between, false);
    mesh_later(&mesh, 1);
    mesh_assert_got(&mesh, CLIENT, "1:a=1;");
    assert_true(dbr_list_is_empty(&mesh.nodes[HUB]->catch_ups));
    mesh_down(&mesh);
}

static void late_answers_do_not_delay_new_messages(void **state)
{
    (void)state;
    uint64_t between = start(1, 64000);
    assert_int_equal(mesh_subscribe(&mesh, HUB, 1, "*"), 0);
    mesh.nodes[HUB]->doublings = 3;
    stall(between, true);
    mesh_link(&mesh, HUB, CLIENT);
    publish(HUB, "a", "1");
    mesh_later(&mesh, 2000); /* for the subscriptions */
    mesh_later(&mesh, 1000);
    mesh_assert_got(&mesh, CLIENT, "1:a=1;");
    mesh_down(&mesh);
}

static void a_hub_answers_before_its_leaf_gives_up(void **state)
{
    enum { SILENT = HUB + 1, LEAF, SUBSCRIBER, NODES };
    (void)state;
    for (uint32_t doublings = 0; doublings <= 3; doublings++) {
        mesh_up(&mesh, NODES, 1, NULL);
        dbr_pubsub_set_leaf(mesh.nodes[LEAF], true, mesh.now);
        mesh_link(&mesh, AUTHOR, HUB);
        mesh_link(&mesh, HUB, LEAF);
        uint64_t silent = mesh_link(&mesh, SILENT, HUB);
        uint64_t stream = mesh_link(&mesh, AUTHOR, SUBSCRIBER);
        assert_int_equal(mesh_subscribe(&mesh, SUBSCRIBER, 1, "a"), 0);
        mesh_cut(&mesh, stream);
        publish(AUTHOR, "a", "1");
        mesh.nodes[HUB]->doublings = doublings;
        stall(silent, true);
        mesh_link(&mesh, LEAF, SUBSCRIBER);
        mesh_run(&mesh);
        publish(AUTHOR, "a", "2");
        for (int i = 0; i < 300; i++) {
            mesh_later(&mesh, 100);
        }
        mesh_assert_got(&mesh, SUBSCRIBER, "1:a=1;1:a=2;");
        mesh_down(&mesh);
    }
}

static void a_burst_ends_the_wait_for_a_silent_member(void **state)
{
    (void)state;
    static char large[30000];
    memset(large, 'x', sizeof(large) - 1);
    uint64_t between = start(1, 64000);
    assert_int_equal(mesh_subscribe(&mesh, HUB, 1, "*"), 0);
    stall(between, true);
    mesh_link(&mesh, HUB, CLIENT);
    for (int i = 0; i < 300 && mesh.nodes[HUB]->round == NULL; i++) {
        mesh_later(&mesh, 10);
    }
    assert_non_null(mesh.nodes[HUB]->round);
    for (int i = 0; i < 300; i++) {
        publish(HUB, "not.wanted", large);
    }
    publish(HUB, "a", "1");
    mesh_later(&mesh, 20);
    mesh_assert_got(&mesh, CLIENT, "1:a=1;");
    mesh_down(&mesh);
}

static void the_wait_for_an_absent_member_ends(void **state)
{
    (void)state;
    mesh_cut(&mesh, start(1, 64000));
    mesh_link(&mesh, HUB, CLIENT);
    mesh_rest(&mesh);
    assert_false(dbr_list_is_empty(&mesh.nodes[HUB]->catch_ups));
    mesh_later(&mesh, DBR_CATCH_UP_OPEN_MS + DBR_PUBSUB_UNDER_WAY_MS);
    assert_true(dbr_list_is_empty(&mesh.nodes[HUB]->catch_ups));
    mesh_down(&mesh);
}

/* The client gets a message of AUTHOR, and then forgets it. */
static void overflow_topics(void)
{
    for (int i = AUTHOR; i <= CLIENT; i++) {
        mesh.nodes[i]->seen.max = 8;
    }
    publish(AUTHOR, "quiet", "x");
    for (char topic[] = "a"; topic[0] < 'k'; topic[0]++) {
        mesh_later(&mesh, 10);
        dbr_pubsub_wall(mesh.nodes[HUB], mesh.nodes[AUTHOR]->wall_ms + 1000);
        publish(HUB, topic, "x");
    }
    mesh.got[CLIENT][0] = '\0';
}

static void a_forgotten_topic_is_no_gap(void **state)
{
    (void)state;
    start(1, 64000);
    uint64_t stream = mesh_link(&mesh, HUB, CLIENT);
    mesh_run(&mesh);
    overflow_topics();
    mesh_cut(&mesh, stream);
    mesh_link(&mesh, HUB, CLIENT);
    mesh_assert_got(&mesh, CLIENT, "");
    mesh_down(&mesh);
}

static void a_later_round_repeats_no_forgotten_message(void **state)
{
    (void)state;
    start(1, 64000);
    dbr_pubsub_expect(mesh.nodes[HUB], 2, mesh.now);
    mesh_later(&mesh, 1000);
    mesh_link(&mesh, HUB, CLIENT);
    mesh_run(&mesh);
    overflow_topics();
    dbr_missing_news(mesh.nodes[HUB], mesh.now);
    mesh_later(&mesh, 1);
    mesh_assert_got(&mesh, CLIENT, "");
    mesh_down(&mesh);
}

static void waiting_clients_share_a_question(void **state)
{
    (void)state;
    start(MESH_NODES - CLIENT, 64000);
    publish(AUTHOR, "a", "1");
    for (int i = CLIENT; i < MESH_NODES; i++) {
        mesh_link(&mesh, HUB, i);
    }
    for (int i = CLIENT; i < MESH_NODES; i++) {
        mesh_assert_got(&mesh, i, "1:a=1;");
    }
    assert_int_equal(mesh.nodes[HUB]->last_replay, 2);
    mesh_down(&mesh);
}

static void a_slow_client_catches_up_from_where_it_was(void **state)
{
    (void)state;
    start(1, 64000);
    uint64_t stream = mesh_link(&mesh, HUB, CLIENT);
    mesh_run(&mesh);
    stall(stream, true);
    publish(AUTHOR, "a", "1");
    publish(AUTHOR, "a", "2");
    mesh_later(&mesh, 100000);
    mesh.pipes[stream - 1].room[1] += mesh.pipes[stream - 1].waiting[1] + 30;
    dbr_pubsub_writable(mesh.nodes[HUB], stream, mesh.now);
    mesh.pipes[stream - 1].is_full[1] = false; /* the second message stays behind */
    stall(stream, false);
    mesh_assert_got(&mesh, CLIENT, "1:a=1;");
    mesh_cut(&mesh, stream);
    mesh_link(&mesh, AUTHOR, CLIENT);
    mesh_assert_got(&mesh, CLIENT, "1:a=2;");
    mesh_down(&mesh);
}

static void a_gap_does_not_overtake_a_message_for_a_slow_client(void **state)
{
    (void)state;
    uint64_t between = start(1, 3000);
    uint64_t stream = mesh_link(&mesh, HUB, CLIENT);
    mesh_run(&mesh);
    stall(stream, true);
    publish(AUTHOR, "a", "1");
    publish(AUTHOR, "a", "2");
    mesh_cut(&mesh, between);
    for (int i = 0; i < 50; i++) {
        publish(AUTHOR, i == 0 ? "a" : "not.wanted", "x");
    }
    mesh_link(&mesh, AUTHOR, HUB);
    mesh_run(&mesh);
    stall(stream, false);
    mesh_assert_got(&mesh, CLIENT, "1:a=1;1:a=2;1!1;");
    mesh_down(&mesh);
}

static void clients_that_do_not_read_delay_the_next_one_for_a_while(void **state)
{
    (void)state;
    start(2, 64000);
    uint64_t stream = mesh_link(&mesh, HUB, CLIENT);
    mesh_run(&mesh);
    struct dbr_pubsub_stream *slow = dbr_pubsub_stream_find(mesh.nodes[HUB], stream);
    slow->replies_size += DBR_PUBSUB_REPLIES_MAX;
    stream = mesh_link(&mesh, HUB, CLIENT + 1);
    mesh_later(&mesh, 1000);
    assert_true(dbr_pubsub_stream_find(mesh.nodes[HUB], stream)->is_catching_up);
    mesh_later(&mesh, 4000);
    assert_false(dbr_pubsub_stream_find(mesh.nodes[HUB], stream)->is_catching_up);
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(first_messages_that_are_left_out_are_a_gap),
        cmocka_unit_test(a_message_dates_the_one_before_it),
        cmocka_unit_test(a_late_copy_of_an_older_message_is_no_gap),
        cmocka_unit_test(an_absent_member_is_no_gap_on_a_busy_topic),
        cmocka_unit_test(a_failure_in_the_first_moments_is_a_gap),
        cmocka_unit_test(a_second_subscription_of_a_client_has_seen_the_failure),
        cmocka_unit_test(a_silent_member_is_asked_again),
        cmocka_unit_test(late_answers_do_not_delay_new_messages),
        cmocka_unit_test(a_hub_answers_before_its_leaf_gives_up),
        cmocka_unit_test(the_wait_for_an_absent_member_ends),
        cmocka_unit_test(a_forgotten_topic_is_no_gap),
        cmocka_unit_test(a_later_round_repeats_no_forgotten_message),
        cmocka_unit_test(waiting_clients_share_a_question),
        cmocka_unit_test(a_slow_client_catches_up_from_where_it_was),
        cmocka_unit_test(a_gap_does_not_overtake_a_message_for_a_slow_client),
        cmocka_unit_test(clients_that_do_not_read_delay_the_next_one_for_a_while),
        cmocka_unit_test(a_burst_ends_the_wait_for_a_silent_member),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "mesh.h"

#include <stdio.h>

static struct mesh mesh;
static char reply_to[300];

/* Stores the topic for the reply. */
static void listen(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    assert_int_equal(event->type, DEBROS_EVENT_MESSAGE);
    assert_non_null(event->message->reply_to);
    snprintf(reply_to, sizeof(reply_to), "%s", event->message->reply_to);
}

static int ask(int node, const char *topic)
{
    static const debros_post posts[] = {{.topic = "time"}, {.topic = "nobody"}};
    const char *why;
    mesh.answer.is_there = false;
    int err = dbr_pubsub_ask(mesh.nodes[node], ++mesh.token, NULL, "default",
                             &posts[topic[0] == 'n'], &why, mesh.now);
    mesh_run(&mesh);
    return err != 0 ? err : mesh.answer.is_there ? mesh.answer.status : DEBROS_EAGAIN;
}

/* From a member and from a client, to a subscription on another member. */
static void a_question_gets_its_answer(void **state)
{
    (void)state;
    mesh_up(&mesh, 4, 1, NULL);
    mesh_link_all(&mesh, 3);
    mesh_link(&mesh, 3, 0);
    mesh.event = listen;
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "time"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 2, 1, ">"), 0); /* gets questions alone */
    for (int from = 0; from <= 3; from += 3) {
        assert_int_equal(ask(from, "time"), DEBROS_EAGAIN);
        mesh_rest(&mesh); /* nobody has to look at it meanwhile */
        assert_int_equal(dbr_pubsub_deadline(mesh.nodes[from]), DBR_TIME_NEVER);
        uint64_t token = mesh.token;
        assert_int_equal(mesh_publish(&mesh, 1, reply_to, "noon"), 0);
        assert_string_equal(mesh.reply, "noon");
        assert_int_equal(mesh_publish(&mesh, 2, reply_to, "too late"), 0);
        assert_string_equal(mesh.reply, "noon");
        assert_true(mesh.token > token);
        mesh.reply[0] = '\0';
        assert_true(dbr_list_is_empty(&mesh.nodes[from]->waiters));
    }
    mesh_down(&mesh);
}

/* A catch-up can bring it after a later message of its author. */
static void a_reply_that_was_overtaken_counts(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    mesh_link_all(&mesh, 2);
    mesh.event = listen;
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "time"), 0);
    assert_int_equal(ask(0, "time"), DEBROS_EAGAIN);
    for (uint64_t number = 2; number > 0; number--) {
        struct dbr_pubsub_message message = {
            .ns = dbr_bytes_str("default"),
            .topic = dbr_bytes_str(number == 1 ? reply_to : "other"),
            .payload = dbr_bytes_str("noon"),
            .author = mesh.nodes[1]->config.self,
            .number = number,
            .place = 1};
        (void)dbr_relay(mesh.nodes[0], &message, false, mesh.now);
    }
    mesh_run(&mesh);
    assert_string_equal(mesh.reply, "noon");
    mesh_down(&mesh);
}

static void nobody_there_is_told(void **state)
{
    (void)state;
    mesh_up(&mesh, 3, 1, NULL);
    mesh_link_all(&mesh, 2);
    mesh_link(&mesh, 2, 0);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(ask(0, "nobody"), DEBROS_ENOTFOUND);
        assert_int_equal(ask(2, "nobody"), DEBROS_ENOTFOUND);
    }
    mesh_down(&mesh);
}

/* A slow subscriber counts as a subscriber too. */
static void a_busy_listener_is_waited_for(void **state)
{
    (void)state;
    mesh_up(&mesh, 3, 1, NULL);
    uint64_t stream = mesh_link(&mesh, 0, 1);
    mesh_link(&mesh, 2, 0);
    mesh.event = listen;
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "time"), 0);
    assert_int_equal(ask(0, "time"), DEBROS_EAGAIN);
    assert_int_equal(ask(2, "time"), DEBROS_EAGAIN);
    struct mesh_pipe *pipe = &mesh.pipes[stream - 1];
    pipe->room[1] = 1;
    pipe->is_stopped[1] = true;
    for (int i = 0; i < 3; i++) {
        assert_int_equal(ask(0, "time"), DEBROS_EAGAIN);
        assert_int_equal(ask(2, "time"), DEBROS_EAGAIN);
    }
    assert_true(pipe->is_full[1]);
    pipe->is_stopped[1] = false;
    mesh_run(&mesh);
    uint64_t token = mesh.token;
    assert_int_equal(mesh_publish(&mesh, 1, reply_to, "noon"), 0);
    assert_string_equal(mesh.reply, "noon");
    assert_true(mesh.token > token);
    mesh_down(&mesh);
}

/* A queue group shares the requests too. A caller that gives up gets no reply. */
static void a_group_answers(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    mesh_link_all(&mesh, 2);
    mesh.event = listen;
    mesh.wish.group = "clocks";
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "time"), 0);
    assert_int_equal(ask(0, "time"), DEBROS_EAGAIN);
    dbr_pubsub_cancel(mesh.nodes[0], mesh.token, mesh.now);
    assert_int_equal(mesh_publish(&mesh, 1, reply_to, "noon"), 0);
    assert_string_equal(mesh.reply, "");
    mesh_down(&mesh);
}

/* A service passes on the headers of a request in its own question. */
static void a_question_has_only_its_own_reply_topic(void **state)
{
    const debros_header headers[] = {{"reply-to", {(const uint8_t *)"other", 5}},
                                     {"trace", {(const uint8_t *)"1", 1}}};
    const debros_post post = {.topic = "time", .headers = headers, .n_headers = 2};
    const char *why;
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    mesh_link_all(&mesh, 2);
    mesh.event = listen;
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "time"), 0);
    assert_int_equal(
        dbr_pubsub_ask(mesh.nodes[0], 99, NULL, "default", &post, &why, mesh.now), 0);
    mesh_run(&mesh);
    assert_int_equal(mesh_publish(&mesh, 1, reply_to, "noon"), 0);
    assert_string_equal(mesh.reply, "noon");
    assert_int_equal(
        dbr_pubsub_publish(mesh.nodes[0], 100, NULL, "default", &post, 1, &why, mesh.now),
        0);
    mesh_run(&mesh);
    assert_string_equal(reply_to, "other"); /* a publish keeps it */
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_question_gets_its_answer),
        cmocka_unit_test(a_reply_that_was_overtaken_counts),
        cmocka_unit_test(nobody_there_is_told),
        cmocka_unit_test(a_busy_listener_is_waited_for),
        cmocka_unit_test(a_group_answers),
        cmocka_unit_test(a_question_has_only_its_own_reply_topic),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "mesh.h"

static struct mesh mesh;

static struct dbr_pubsub_message message(uint64_t place, const char *payload)
{
    struct dbr_pubsub_message m = {.position = place,
                                   .session = 77,
                                   .number = place,
                                   .place = place,
                                   .time_ms = 5,
                                   .ns = dbr_bytes_str("default"),
                                   .topic = dbr_bytes_str("t"),
                                   .payload = dbr_bytes_str(payload)};
    const uint8_t key[DBR_PUBLIC_KEY_SIZE] = {9};
    dbr_peer_id_from_key(&m.author, key);
    return m;
}

static void take(uint64_t place, const char *payload)
{
    struct dbr_pubsub_message m = message(place, payload);
    (void)dbr_relay(mesh.nodes[0], &m, false, mesh.now);
}

static void doubles_go_and_losses_are_told(void **state)
{
    (void)state;
    mesh_up(&mesh, 1, 0, NULL);
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), 0);
    take(3, "c"); /* the first that it sees: nothing is known to be missing */
    take(3, "c");
    take(4, "d");
    take(2, "b");
    mesh_assert_got(&mesh, 0, "1:t=c;1:t=d;");
    assert_int_equal(mesh_subscribe(&mesh, 0, 2, ">"), 0);
    take(7, "g");
    mesh_assert_got(&mesh, 0, "1!2;1:t=g;2:t=g;"); /* the second was not there */
    take(9, "i");
    mesh_assert_got(&mesh, 0, "1!1;1:t=i;2!1;2:t=i;");
    mesh_down(&mesh);
}

/* A later message of the author has arrived first on another way: the earlier one was
 * already reported as lost. */
static void a_late_one_is_told(void **state)
{
    (void)state;
    mesh_up(&mesh, 1, 0, NULL);
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, ">"), 0);
    take(1, "a");
    struct dbr_pubsub_message other = message(2, "o");
    other.topic = dbr_bytes_str("other");
    other.number = 5;
    (void)dbr_relay(mesh.nodes[0], &other, false, mesh.now);
    take(2, "b");
    take(2, "b");
    mesh_assert_got(&mesh, 0, "1:t=a;1:other=o;1!1;");
    mesh_down(&mesh);
}

static void no_gap_for_who_was_away(void **state)
{
    (void)state;
    mesh_up(&mesh, 1, 0, NULL);
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), 0);
    take(1, "a");
    dbr_pubsub_unsubscribe(mesh.nodes[0], 1, mesh.now);
    assert_int_equal(mesh_subscribe(&mesh, 0, 2, "t"), 0);
    take(9, "i");
    mesh_assert_got(&mesh, 0, "1:t=a;2:t=i;");
    mesh_down(&mesh);
}

static int seen;

static void check(void *data, int node, const debros_event *event)
{
    const debros_message *m = event->message;
    const struct dbr_peer_id author = message(1, "").author;
    char text[DBR_PEER_ID_TEXT_SIZE];
    (void)data;
    (void)node;
    assert_string_equal(m->ns, "default");
    assert_string_equal(m->author, dbr_peer_id_text(&author, text));
    assert_int_equal(m->session, 77);
    assert_int_equal(m->time_ms, 5);
    assert_int_equal(m->n_headers, event->type == DEBROS_EVENT_MESSAGE);
    if (event->type == DEBROS_EVENT_MESSAGE) {
        assert_string_equal(m->headers[0].name, "kind");
        assert_memory_equal(m->headers[0].value.data, "x\0y", 3);
        assert_int_equal(m->payload.len, 0);
    }
    seen++;
}

static void an_event_has_everything(void **state)
{
    const struct dbr_pubsub_header header = {dbr_bytes_str("kind"), dbr_bytes("x\0y", 3)};
    (void)state;
    mesh_up(&mesh, 1, 0, NULL);
    mesh.event = check;
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), 0);
    for (uint64_t place = 1; place <= 3; place += 2) {
        struct dbr_pubsub_message m = message(place, "");
        m.headers = &header;
        m.n_headers = 1;
        assert_non_null(dbr_relay(mesh.nodes[0], &m, false, mesh.now));
    }
    mesh_run(&mesh);
    assert_int_equal(seen, 3);
    mesh_down(&mesh);
}

/* A message from a member is not sent on to another member. */
static void messages_go_one_hop(void **state)
{
    (void)state;
    mesh_up(&mesh, 3, 0, NULL);
    mesh_link_all(&mesh, 3);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(mesh_subscribe(&mesh, i, 1, "t"), 0);
    }
    uint64_t frames = mesh.frames;
    assert_int_equal(mesh_publish(&mesh, 0, "t", "x"), 0);
    assert_int_equal(mesh.answer.subscribers, 1);
    assert_int_equal(mesh.answer.peers, 2);
    assert_int_equal(mesh.frames, frames + 2);
    for (int i = 0; i < 3; i++) {
        mesh_assert_got(&mesh, i, "1:t=x;");
    }
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(doubles_go_and_losses_are_told),
        cmocka_unit_test(a_late_one_is_told),
        cmocka_unit_test(no_gap_for_who_was_away),
        cmocka_unit_test(an_event_has_everything),
        cmocka_unit_test(messages_go_one_hop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

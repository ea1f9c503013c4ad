/* A client with rights in "own" only, which also sends frames that the library would not.
 * The others use "default". */
#include "pubsub/rights.h"

#include "base/detail.h"
#include "mesh.h"

enum { MEMBER, OTHER, CLIENT };

static struct mesh mesh;
static uint64_t stream;
static unsigned allowed; /* a bit for each action */
static const char *own;
static int refusal;

static int check(void *user, const struct dbr_peer_id *client,
                 enum dbr_pubsub_action action, debros_bytes ns, debros_detail *why)
{
    (void)user;
    assert_true(dbr_peer_id_equal(client, &mesh.nodes[CLIENT]->config.self));
    return dbr_bytes_equal(ns, dbr_bytes_str(own)) && (allowed >> action & 1) != 0
               ? 0
               : dbr_detail_set(why, refusal, "no");
}

static int set_up(void **state)
{
    (void)state;
    mesh_up(&mesh, 3, 1, NULL);
    mesh.nodes[MEMBER]->config.check = mesh.nodes[OTHER]->config.check = check;
    allowed = ~(1u << DBR_PUBSUB_TO_READ_REPLIES);
    own = "own";
    refusal = DEBROS_EACCES;
    mesh_link(&mesh, MEMBER, OTHER);
    stream = mesh_link(&mesh, MEMBER, CLIENT);
    mesh_run(&mesh);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    mesh_down(&mesh);
    return 0;
}

/* The answers stay in the pipe. */
static void send_raw(struct dbr_pubsub_frame frame)
{
    struct dbr_buf out = {0};
    mesh.pipes[stream - 1].is_stopped[1] = true;
    assert_int_equal(dbr_pubsub_frame_encode(&out, &frame), 0);
    assert_int_equal(dbr_pubsub_recv(mesh.nodes[MEMBER], stream,
                                     dbr_bytes(out.data, out.len), mesh.now),
                     0);
    dbr_buf_finish(&out);
    mesh_run(&mesh);
    assert_true(mesh.pipes[stream - 1].is_open);
}

static bool has_received(const char *text)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &mesh.pipes[stream - 1].frames[1])
    {
        const struct mesh_frame *frame = DBR_LIST_ENTRY(item, struct mesh_frame, link);
        for (size_t i = 0; i + strlen(text) <= frame->len; i++) {
            if (memcmp(frame->data + i, text, strlen(text)) == 0) {
                return true;
            }
        }
    }
    return false;
}

static void subscribe_raw(const char *pattern, const char *group)
{
    const struct dbr_interest interest = {.ns = dbr_bytes_str("default"),
                                          .pattern = dbr_bytes_str(pattern),
                                          .group = dbr_bytes_str(group)};
    send_raw((struct dbr_pubsub_frame){
        .type = DBR_PUBSUB_INTEREST, .interests = &interest, .n_interests = 1});
}

static void replay_raw(const char *ns, const char *pattern)
{
    send_raw((struct dbr_pubsub_frame){.type = DBR_PUBSUB_REPLAY,
                                       .id = 1,
                                       .ns = dbr_bytes_str(ns),
                                       .pattern = dbr_bytes_str(pattern)});
}

/* A message that claims the session of the other member. */
static struct dbr_pubsub_frame forge(enum dbr_pubsub_frame_type type, const char *ns,
                                     const char *topic)
{
    return (struct dbr_pubsub_frame){.type = type,
                                     .message = {.session = mesh.nodes[OTHER]->session,
                                                 .number = 99,
                                                 .place = 99,
                                                 .author = mesh.nodes[OTHER]->config.self,
                                                 .ns = dbr_bytes_str(ns),
                                                 .topic = dbr_bytes_str(topic)}};
}

static void try_all(unsigned works)
{
    struct dbr_pubsub_frame tail = forge(DBR_PUBSUB_MESSAGE, "default", "t");
    struct dbr_buf bytes = {0};
    bool reads = works >> DBR_PUBSUB_TO_SUBSCRIBE & 1;
    assert_int_equal(mesh_subscribe(&mesh, MEMBER, 1, "listed"), 0);
    mesh.wish.member = "alice";
    assert_int_equal(mesh_subscribe(&mesh, MEMBER, 2, "t"), 0);
    mesh_publish(&mesh, OTHER, "t", "recent");
    mesh_later(&mesh, 1);
    replay_raw("", "");
    assert_false(has_received("recent"));
    replay_raw("default", ">");
    assert_int_equal(has_received("recent"), reads);
    subscribe_raw("t", "");
    subscribe_raw("jobs", "g");
    mesh_publish(&mesh, OTHER, "t", "live");
    mesh_publish(&mesh, OTHER, "jobs", "work");
    assert_int_equal(has_received("live"), reads);
    assert_int_equal(has_received("alice"), reads);
    assert_int_equal(has_received("work"),
                     reads && (works >> DBR_PUBSUB_TO_JOIN_GROUP & 1));
    send_raw((struct dbr_pubsub_frame){.type = DBR_PUBSUB_LIST, .ns = tail.message.ns});
    assert_int_equal(has_received("listed"), works >> DBR_PUBSUB_TO_LIST & 1);
    send_raw((struct dbr_pubsub_frame){.type = DBR_PUBSUB_PRESENT,
                                       .ns = tail.message.ns,
                                       .pattern = tail.message.topic,
                                       .member = dbr_bytes_str("bob"),
                                       .peer = tail.message.author});
    assert_int_equal(HASH_COUNT(mesh.nodes[OTHER]->present), 1 + reads);
    mesh.got[MEMBER][0] = '\0';
    send_raw(forge(DBR_PUBSUB_PUBLISH, "default", "listed"));
    tail = forge(DBR_PUBSUB_MESSAGE, "default", "listed");
    tail.message.number = tail.message.place = 100;
    assert_int_equal(dbr_pubsub_frame_encode(&bytes, &tail), 0);
    send_raw((struct dbr_pubsub_frame){.type = DBR_PUBSUB_REPLAYED,
                                       .is_tail = true,
                                       .inner = dbr_bytes(bytes.data, bytes.len)});
    dbr_buf_finish(&bytes);
    mesh_assert_got(&mesh, MEMBER,
                    works >> DBR_PUBSUB_TO_PUBLISH & 1 ? "1:listed=;1!1;" : "");
}

static void each_raw_frame_needs_its_right(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2u << DBR_PUBSUB_TO_READ_REPLIES; i++) {
        allowed = i / 2;
        own = i % 2 ? "default" : "own";
        try_all(i % 2 ? allowed : 0);
        tear_down(NULL);
        set_up(NULL);
    }
}

static void replies_of_others_stay_hidden(void **state)
{
    (void)state;
    static const char *const patterns[] = {">", "*.*.*", "_reply.>", "_reply.*.1",
                                           "_reply.ab.1"};
    own = "default";
    for (size_t i = 0; i < DBR_COUNT(patterns); i++) {
        subscribe_raw(patterns[i], "");
        subscribe_raw(patterns[i], "g");
        mesh_publish(&mesh, OTHER, "_reply.ab.1", "secret");
        replay_raw("default", patterns[i]);
    }
    assert_false(has_received("secret"));
    allowed = ~0u;
    replay_raw("default", "_reply.>");
    assert_true(has_received("secret"));
}

static void another_session_or_subscriber_cannot_be_taken_over(void **state)
{
    (void)state;
    mesh.wish.member = "alice";
    assert_int_equal(mesh_subscribe(&mesh, OTHER, 1, "room"), 0);
    assert_int_equal(mesh_subscribe(&mesh, MEMBER, 1, "t"), 0);
    for (int is_end = 0; is_end < 2; is_end++) {
        send_raw((struct dbr_pubsub_frame){.type = DBR_PUBSUB_PRESENT,
                                           .boot = mesh.nodes[OTHER]->boot,
                                           .id = 1,
                                           .ns = dbr_bytes_str(own),
                                           .pattern = dbr_bytes_str("room"),
                                           .member = dbr_bytes_str("bob"),
                                           .peer = mesh.nodes[OTHER]->config.self,
                                           .is_end = is_end});
    }
    assert_int_equal(HASH_COUNT(mesh.nodes[MEMBER]->present), 2);
    send_raw(forge(DBR_PUBSUB_PUBLISH, own, "t"));
    mesh_publish(&mesh, OTHER, "t", "1");
    mesh_assert_got(&mesh, MEMBER, "1:t=1;");
    own = "default";
    struct dbr_pubsub_frame frame = forge(DBR_PUBSUB_PUBLISH, own, "t");
    frame.message.number++;
    send_raw(frame);
    mesh_publish(&mesh, OTHER, "t", "2");
    mesh_assert_got(&mesh, MEMBER, "1:t=;1:t=2;");
}

static void only_refused_subscriptions_end_after_a_reconnect(void **state)
{
    (void)state;
    own = "default";
    assert_int_equal(mesh_subscribe(&mesh, CLIENT, 1, "t"), 0);
    mesh.wish.group = "g";
    assert_int_equal(mesh_subscribe(&mesh, CLIENT, 2, "t"), 0);
    assert_int_equal(mesh_subscribe(&mesh, CLIENT, 3, "t"), 0);
    allowed = 1u << DBR_PUBSUB_TO_SUBSCRIBE;
    mesh_cut(&mesh, stream);
    mesh_publish(&mesh, MEMBER, "t", "x");
    mesh_link(&mesh, OTHER, CLIENT);
    mesh_assert_got(&mesh, CLIENT, "2#;3#;1:t=x;");
}

static void a_refused_message_is_never_repeated(void **state)
{
    (void)state;
    assert_int_equal(mesh_subscribe(&mesh, OTHER, 1, "t"), 0);
    mesh_later(&mesh, 100);
    assert_int_equal(mesh_publish(&mesh, CLIENT, "t", "1"), DEBROS_EACCES);
    own = "default";
    mesh_cut(&mesh, stream);
    mesh_link(&mesh, OTHER, CLIENT);
    assert_int_equal(mesh_publish(&mesh, CLIENT, "t", "2"), 0);
    mesh_assert_got(&mesh, OTHER, "1:t=2;");
}

static void an_older_client_sees_no_success(void **state)
{
    (void)state;
    dbr_pubsub_stream_find(mesh.nodes[MEMBER], stream)->revision = 0;
    assert_int_equal(mesh_publish(&mesh, CLIENT, "t", "1"), DEBROS_EAGAIN);
    assert_false(mesh.pipes[stream - 1].is_open);
}

static void a_request_waits_until_the_rights_are_known(void **state)
{
    (void)state;
    refusal = DEBROS_EAGAIN;
    assert_int_equal(mesh_subscribe(&mesh, CLIENT, 1, "t"), DEBROS_EAGAIN);
    own = "default";
    mesh_link(&mesh, MEMBER, CLIENT);
    mesh_run(&mesh);
    assert_true(mesh.answer.is_there);
    assert_int_equal(mesh.answer.status, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_raw_frame_needs_its_right, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(replies_of_others_stay_hidden, set_up, tear_down),
        cmocka_unit_test_setup_teardown(
            another_session_or_subscriber_cannot_be_taken_over, set_up, tear_down),
        cmocka_unit_test_setup_teardown(only_refused_subscriptions_end_after_a_reconnect,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_refused_message_is_never_repeated, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_older_client_sees_no_success, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_request_waits_until_the_rights_are_known,
                                        set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

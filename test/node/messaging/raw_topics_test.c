#include "messaging/raw_topics.h"

#include <stdio.h>

#include "frame/request.h"
#include "sim/tenant.h"

static struct fixture f;
static char got[1024];

static void on_event(void *data, int node, const debros_event *event)
{
    const debros_message *m = event->message;
    char author[DBR_PEER_ID_TEXT_SIZE];
    size_t len = strlen(got);
    (void)data;
    assert_int_equal(event->type, DEBROS_EVENT_MESSAGE);
    assert_string_equal(m->ns, DEBROS_RAW_TOPICS);
    assert_string_equal(m->author, dbr_peer_id_text(&f.world.nodes[f.client].id, author));
    snprintf(got + len, sizeof(got) - len, "%d %s=%.*s;", node, m->topic,
             (int)m->payload.len, (const char *)m->payload.data);
}

static int set_up(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    f.world.event = on_event;
    got[0] = '\0';
    tenant_wait(&f, 5000);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static int run(int node, enum dbr_request_type type, const char *ns, const char *topic,
               debros_bytes data)
{
    const debros_post post = {.topic = topic, .payload = data};
    struct sim_op *op = tenant_op(&f, node, type, ns);
    op->request.target = topic;
    op->request.feed = 1;
    op->request.posts = &post;
    op->request.n_posts = 1;
    int status = tenant_run(&f, op);
    tenant_wait(&f, 1500);
    return status;
}

static int raw(int node, enum dbr_request_type type, const char *topic)
{
    return run(node, type, DEBROS_RAW_TOPICS, topic, dbr_bytes_str("x"));
}

static void names_are_taken_byte_for_byte(void **state)
{
    (void)state;
    assert_int_equal(raw(0, DBR_REQUEST_SUBSCRIBE, "a.* %41."), 0);
    assert_int_equal(raw(1, DBR_REQUEST_SUBSCRIBE, ">"), 0);
    assert_int_equal(raw(f.client, DBR_REQUEST_PUBLISH, "a.* A."), 0);
    assert_int_equal(raw(f.client, DBR_REQUEST_PUBLISH, "a.* %41."), 0);
    assert_int_equal(
        run(f.client, DBR_REQUEST_PUBLISH, DEBROS_RAW_TOPICS, ">", dbr_bytes(NULL, 0)),
        0);
    assert_string_equal(got, "0 a.* %41.=x;1 >=;");
}

static void wrong_requests_are_refused(void **state)
{
    (void)state;
    static char large[DBR_GOSSIP_DATA_MAX + 1];
    memset(large, '.', 86);
    assert_int_equal(raw(0, DBR_REQUEST_PUBLISH, large + 1), 0);
    assert_int_equal(raw(0, DBR_REQUEST_PUBLISH, large), DEBROS_EINVAL);
    assert_int_equal(raw(0, DBR_REQUEST_PUBLISH, NULL), DEBROS_EINVAL);
    assert_int_equal(raw(0, DBR_REQUEST_SUBSCRIBE, ""), DEBROS_EINVAL);
    assert_int_equal(raw(0, DBR_REQUEST_SUBSCRIBE, "a\xff"), DEBROS_EINVAL);
    assert_int_equal(raw(0, DBR_REQUEST_SUBSCRIBE, "a\xc3\xbc"), 0);
    assert_int_equal(raw(0, DBR_REQUEST_ASK, "t"), DEBROS_EINVAL);
    assert_int_equal(run(0, DBR_REQUEST_PUBLISH, DEBROS_RAW_TOPICS, "t",
                         dbr_bytes(large, sizeof(large))),
                     DEBROS_ELIMIT);
}

static void forged_moved_and_double_messages_are_dropped(void **state)
{
    (void)state;
    struct dbr_buf out = {0};
    dbr_gossip_message_sign(&out, &f.world.nodes[f.client].key, 1, dbr_bytes_str("t"),
                            dbr_bytes_str("x"));
    debros_bytes bytes = dbr_bytes(out.data, out.len);
    assert_int_equal(raw(0, DBR_REQUEST_SUBSCRIBE, "t"), 0);
    assert_int_equal(raw(1, DBR_REQUEST_SUBSCRIBE, "u"), 0);
    assert_int_equal(run(2, DBR_REQUEST_PUBLISH, DBR_RAW_NAMESPACE, "u", bytes), 0);
    out.data[out.len - 9] ^= 1;
    assert_int_equal(run(2, DBR_REQUEST_PUBLISH, DBR_RAW_NAMESPACE, "t", bytes), 0);
    assert_string_equal(got, "");
    out.data[out.len - 9] ^= 1;
    for (int i = 0; i < 3; i++) {
        assert_int_equal(run(i, DBR_REQUEST_PUBLISH, DBR_RAW_NAMESPACE, "t", bytes), 0);
    }
    assert_string_equal(got, "0 t=x;");
    dbr_buf_finish(&out);
}

static void roles_apply(void **state)
{
    (void)state;
    tenant_become(&f, "default", "admin");
    assert_int_equal(raw(f.client, DBR_REQUEST_SUBSCRIBE, "t"), DEBROS_EACCES);
    assert_int_equal(
        run(f.client, DBR_REQUEST_SUBSCRIBE, DBR_RAW_NAMESPACE, ">", dbr_bytes("", 0)),
        DEBROS_EACCES);
    assert_int_equal(tenant_grant(&f, 0, DEBROS_RAW_TOPICS, "reader"), 0);
    assert_int_equal(raw(f.client, DBR_REQUEST_SUBSCRIBE, "t"), 0);
    assert_int_equal(raw(f.client, DBR_REQUEST_PUBLISH, "t"), DEBROS_EACCES);
    assert_int_equal(tenant_grant(&f, 0, DEBROS_RAW_TOPICS, "reader,publisher"), 0);
    assert_int_equal(raw(f.client, DBR_REQUEST_PUBLISH, "t"), 0);
    assert_string_equal(got, "3 t=x;");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(names_are_taken_byte_for_byte, set_up, tear_down),
        cmocka_unit_test_setup_teardown(wrong_requests_are_refused, set_up, tear_down),
        cmocka_unit_test_setup_teardown(forged_moved_and_double_messages_are_dropped,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(roles_apply, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

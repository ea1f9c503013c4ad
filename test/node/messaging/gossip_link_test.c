/* The simulated client writes gossipsub to a leaf. test/interop has real peers. */
#include "messaging/gossip_link.h"

#include <stdio.h>

#include "core/parts.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "messaging/pubsub_link.h"
#include "sim/tenant.h"

#define LEAF 2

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
    fixture_up_wide(&f, 3, 1);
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

static void publish_as(const char *roles)
{
    struct sim_node *client = &f.world.nodes[f.client];
    struct dbr_buf rpc = {0};
    uint64_t stream;
    tenant_become(&f, DEBROS_RAW_TOPICS, roles);
    assert_int_equal(dbr_swarm_open(client->core->swarm, &stream, &f.world.nodes[LEAF].id,
                                    DBR_PROTOCOL_MESHSUB_1_1, f.world.now),
                     0);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_STATUS, ""), 0);
    tenant_wait(&f, 1500);
    dbr_buf_str(&rpc, "\x12?"); /* one message, and its length */
    dbr_gossip_message_sign(&rpc, &client->key, 1, dbr_bytes_str("a.b"),
                            dbr_bytes_str("x"));
    rpc.data[1] = (uint8_t)(rpc.len - 2);
    assert_int_equal(dbr_swarm_send(client->core->swarm, stream,
                                    dbr_bytes(rpc.data, rpc.len), f.world.now),
                     0);
    dbr_buf_finish(&rpc);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_STATUS, ""), 0);
    tenant_wait(&f, 1500);
}

static void a_leaf_takes_what_another_leaf_wants(void **state)
{
    (void)state;
    assert_true(f.world.nodes[LEAF].core->pubsub->is_leaf);
    assert_int_equal(raw(1, DBR_REQUEST_SUBSCRIBE, "a.b"), 0);
    assert_null(f.world.nodes[LEAF].core->pubsub->gossip.machine);
    publish_as("reader");
    assert_string_equal(got, "");
    publish_as("publisher");
    assert_string_equal(got, "1 a.b=x;");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_leaf_takes_what_another_leaf_wants, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

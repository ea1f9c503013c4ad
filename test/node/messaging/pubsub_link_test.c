/* Pub/sub between complete nodes: who receives which messages. */
#include <stdio.h>

#include "fixture.h"

#include "frame/frame.h"
#include "frame/request.h"
#include "membership/membership.h"
#include "messaging/pubsub_link.h"
#include "pubsub/pubsub.h"
#include "swarm/swarm.h"

#define MEMBERS 3

static struct fixture f;

/* The messages that were received, as "NODE TOPIC PAYLOAD;" in order; other events are
 * only counted. */
static struct {
    char text[4096];
    uint64_t gaps;
    int status;
} got;

static void on_event(void *data, int node, const debros_event *event)
{
    size_t len = strlen(got.text);
    (void)data;
    if (event->type == DEBROS_EVENT_MESSAGE) {
        const debros_message *m = event->message;
        snprintf(got.text + len, sizeof(got.text) - len, "%d %s %.*s;", node, m->topic,
                 (int)m->payload.len, (const char *)m->payload.data);
    } else if (event->type == DEBROS_EVENT_GAP) {
        got.gaps += event->count;
    } else if (event->type == DEBROS_EVENT_CLOSED) {
        got.status = event->status;
    }
}

static int set_up(void **state)
{
    (void)state;
    fixture_up(&f, MEMBERS);
    f.world.event = on_event;
    memset(&got, 0, sizeof(got));
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static void run(uint32_t ms)
{
    sim_step_until(&f.world, f.world.now + ms);
}

static int subscribe(int node, debros_feed feed, const char *ns, const char *pattern)
{
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_SUBSCRIBE);
    op->request.ns = ns;
    op->request.target = pattern;
    op->request.feed = feed;
    int status = sim_test_run(&f.world, op, 5000);
    sim_op_free(op);
    return status;
}

/* Returns the receivers: subscriptions + 100 * peers; or the error. */
static int publish(int node, const char *ns, const char *topic, const char *text)
{
    const debros_post post = {.topic = topic,
                              .payload = {(const uint8_t *)text, strlen(text)}};
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_PUBLISH);
    op->request.ns = ns;
    op->request.posts = &post;
    op->request.n_posts = 1;
    int status = sim_test_run(&f.world, op, 5000);
    if (status == 0) {
        status = (int)(op->request.subscribers + 100 * op->request.peers_reached);
    }
    sim_op_free(op);
    return status;
}

static void assert_got(const char *text)
{
    run(1000);
    assert_string_equal(got.text, text);
    got.text[0] = '\0';
}

static void members_get_what_they_want(void **state)
{
    (void)state;
    assert_int_equal(subscribe(0, 1, "default", "a.*"), 0);
    assert_int_equal(subscribe(1, 1, "default", "a.>"), 0);
    assert_int_equal(publish(2, "default", "a.b", "x"), 200);
    assert_int_equal(publish(2, "default", "a.b.c", "y"), 100);
    assert_int_equal(publish(1, "default", "a.b", "z"), 101);
    assert_int_equal(publish(2, "default", "b", "nobody's"), 0);
    assert_int_equal(publish(2, "other", "a.b", "elsewhere"), 0);
    run(200);
    assert_non_null(strstr(got.text, "0 a.b x;"));
    assert_non_null(strstr(got.text, "1 a.b x;"));
    assert_non_null(strstr(got.text, "1 a.b.c y;"));
    assert_non_null(strstr(got.text, "1 a.b z;"));
    assert_non_null(strstr(got.text, "0 a.b z;"));
    assert_int_equal(strlen(got.text), 5 * strlen("0 a.b x;") + strlen(".c"));
    assert_int_equal(got.gaps, 0);
}

/* A client subscribes on one member and receives messages of another one. */
static void clients_take_part(void **state)
{
    (void)state;
    assert_int_equal(subscribe(f.client, 7, "default", "news"), 0);
    for (int i = 0; i < MEMBERS; i++) {
        assert_int_equal(publish(i, "default", "news", "m"), 100);
        assert_got("3 news m;");
    }
    assert_int_equal(subscribe(1, 1, "default", ">"), 0);
    assert_in_range(publish(f.client, "default", "news", "c"), 101, 200);
    run(200);
    assert_non_null(strstr(got.text, "3 news c;"));
    assert_non_null(strstr(got.text, "1 news c;"));
    dbr_core_close_feed(f.world.nodes[f.client].core, 7, f.world.now);
    got.text[0] = '\0';
    run(200);
    publish(0, "default", "news", "late");
    assert_got("1 news late;");
}

/* Messages that were published while two members had no connection arrive afterwards,
 * once. */
static void a_cut_is_mended(void **state)
{
    (void)state;
    assert_int_equal(subscribe(1, 1, "default", "t"), 0);
    publish(0, "default", "t", "1");
    run(100);
    f.world.blocked[0][1] = f.world.blocked[1][0] = true;
    dbr_swarm_disconnect(f.world.nodes[0].core->swarm, &f.world.nodes[1].id, f.world.now);
    run(100);
    assert_int_equal(publish(0, "default", "t", "2"), 0);
    assert_int_equal(publish(0, "default", "t", "3"), 0);
    f.world.blocked[0][1] = f.world.blocked[1][0] = false;
    run(20000);
    assert_int_equal(publish(0, "default", "t", "4"), 100);
    assert_got("1 t 1;1 t 2;1 t 3;1 t 4;");
    assert_int_equal(got.gaps, 0);
}

/* Its member dies: the client subscribes and publishes on another one. */
static void a_client_changes_its_member(void **state)
{
    (void)state;
    struct dbr_core *client = f.world.nodes[f.client].core;
    int host = -1;
    assert_int_equal(subscribe(f.client, 7, "default", "t"), 0);
    for (int i = 0; i < MEMBERS; i++) {
        host = dbr_pubsub_has(client->pubsub->machine, &f.world.nodes[i].id) ? i : host;
    }
    assert_in_range(host, 0, MEMBERS - 1);
    sim_crash_node(&f.world, host, false);
    assert_in_range(publish((host + 1) % MEMBERS, "default", "t", "missed"), 0, 100);
    assert_in_range(publish(f.client, "default", "t", "own"), 0, 101);
    run(1000);
    publish((host + 2) % MEMBERS, "default", "t", "next");
    run(200);
    assert_non_null(strstr(got.text, "3 t missed;"));
    assert_non_null(strstr(got.text, "3 t own;"));
    assert_non_null(strstr(got.text, "3 t next;"));
    sim_start_node(&f.world, host);
    run(5000);
}

static void wrong_ones_are_refused(void **state)
{
    (void)state;
    assert_int_equal(subscribe(0, 1, "default", "a..b"), DEBROS_EINVAL);
    assert_int_equal(subscribe(0, 1, "No", "a"), DEBROS_EINVAL);
    assert_int_equal(publish(0, "default", "a.*", "x"), DEBROS_EINVAL);
    assert_int_equal(publish(f.client, "default", "a.>", "x"), DEBROS_EINVAL);
}

static void topics_are_listed(void **state)
{
    (void)state;
    assert_int_equal(subscribe(0, 1, "default", "a"), 0);
    assert_int_equal(subscribe(1, 1, "default", "a"), 0);
    assert_int_equal(subscribe(f.client, 1, "default", "b.>"), 0);
    assert_int_equal(subscribe(f.client, 2, "apart", "c"), 0);
    for (int i = 0; i <= MEMBERS; i++) {
        struct sim_op *op = sim_test_op(&f.world, i, DBR_REQUEST_TOPICS);
        assert_int_equal(sim_test_run(&f.world, op, 5000), 0);
        assert_int_equal(op->request.n_topics, 2);
        for (size_t k = 0; k < 2; k++) {
            const debros_topic *topic = &op->request.topics[k];
            assert_int_equal(topic->peers, strcmp(topic->pattern, "a") == 0 ? 2 : 1);
        }
        sim_op_free(op);
    }
}

#define SILENCE_MS 3600000

static bool joins(const struct sim_link *link, int a, int b)
{
    return link->node[0] + link->node[1] == a + b &&
           (link->node[0] == a || link->node[0] == b);
}

/* Whether something is on its way on a connection that still works. */
static bool is_busy(int a, int b)
{
    for (const struct sim_link *link = f.world.links; link != NULL; link = link->next) {
        for (int side = 0; side < 2 && joins(link, a, b); side++) {
            if (link->last[side] >= f.world.now && link->last[side] < SILENCE_MS) {
                return true;
            }
        }
    }
    return false;
}

/* The connections between two nodes fail without a sign. New ones work. It waits for
 * bytes on their way, because the simulation may deliver later bytes with them. */
static void go_silent(int a, int b)
{
    for (int ms = 0; is_busy(a, b); ms++) {
        assert_true(ms < 5000);
        run(1);
    }
    for (struct sim_link *link = f.world.links; link != NULL; link = link->next) {
        if (joins(link, a, b)) {
            link->last[0] = link->last[1] = f.world.now + SILENCE_MS;
        }
    }
}

/* In both directions, because usually only one of two hubs opens the stream. */
static void a_silent_connection_is_replaced(void **state)
{
    (void)state;
    for (int from = 0; from < 2; from++) {
        const char *topic = from == 0 ? "a" : "b";
        assert_int_equal(subscribe(1 - from, 1, "default", topic), 0);
        run(20000);
        go_silent(0, 1);
        assert_int_equal(publish(from, "default", topic, "x"), 100);
        assert_got("");
        run(3000);
        assert_got(from == 0 ? "1 a x;" : "0 b x;");
    }
}

enum { HUBS = 3, TREE = 7 };

static int set_up_tree(void **state)
{
    (void)state;
    fixture_up_wide(&f, TREE, HUBS);
    f.world.event = on_event;
    memset(&got, 0, sizeof(got));
    run(5000);
    return 0;
}

static int node_of(const struct dbr_peer_id *peer)
{
    int node = 0;
    while (!dbr_peer_id_equal(&f.world.nodes[node].id, peer)) {
        assert_true(++node < TREE);
    }
    return node;
}

static int by_age(size_t i)
{
    return node_of(&f.world.nodes[0].core->membership->members.items[i].peer);
}

static const struct dbr_pubsub_link *link_of(int node)
{
    return f.world.nodes[node].core->pubsub;
}

static void assert_got_once(int node, const char *text)
{
    char line[32];
    snprintf(line, sizeof(line), "%d t %s;", node, text);
    const char *at = strstr(got.text, line);
    assert_non_null(at);
    assert_null(strstr(at + 1, line));
}

static void hubs_and_leaves_reach_each_other(void **state)
{
    (void)state;
    assert_int_equal(by_age(0), 0);
    for (size_t i = 0; i < TREE; i++) {
        char hub[DBR_PEER_ID_TEXT_SIZE];
        struct sim_op *op = fixture_ask(&f, by_age(i), DBR_REQUEST_STATUS, "", 1000);
        int node = i < HUBS ? by_age(i) : node_of(&link_of(by_age(i))->hub);
        assert_int_equal(link_of(by_age(i))->is_leaf, i >= HUBS);
        assert_int_equal(op->request.node_status->hubs, HUBS);
        assert_string_equal(op->request.node_status->hub,
                            dbr_peer_id_text(&f.world.nodes[node].id, hub));
        sim_op_free(op);
    }
    for (int i = 0; i <= TREE; i++) {
        assert_int_equal(subscribe(i, 1, "default", "t"), 0);
    }
    for (int from = 0; from <= TREE; from++) {
        got.text[0] = '\0';
        assert_true(publish(from, "default", "t", "x") > 0);
        run(1000);
        for (int i = 0; i <= TREE; i++) {
            assert_got_once(i, "x");
        }
    }
}

static void a_leaf_leaves_a_silent_hub(void **state)
{
    (void)state;
    int leaf = by_age(TREE - 1);
    assert_int_equal(subscribe(leaf, 1, "default", "t"), 0);
    for (int is_idle = 0; is_idle < 2; is_idle++) {
        int hub = node_of(&link_of(leaf)->hub);
        run(is_idle ? 14000 : 100);
        go_silent(leaf, hub);
        got.text[0] = '\0';
        publish(hub, "default", "t", "x");
        run(is_idle ? 8000 : 5000);
        assert_got_once(leaf, "x");
        assert_int_not_equal(node_of(&link_of(leaf)->hub), hub);
    }
}

static void the_oldest_leaf_replaces_a_removed_hub(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    int hub = by_age(1);
    int successor = by_age(HUBS);
    int leaf = by_age(HUBS + 1);
    assert_int_equal(subscribe(successor, 1, "default", "t"), 0);
    assert_int_equal(subscribe(leaf, 1, "default", "t"), 0);
    sim_crash_node(&f.world, hub, false);
    publish(successor, "default", "t", "1");
    run(5000);
    dbr_peer_id_text(&f.world.nodes[hub].id, id);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_REMOVE, id), 0);
    publish(successor, "default", "t", "2");
    publish(leaf, "default", "t", "3");
    run(10000);
    assert_false(link_of(successor)->is_leaf);
    publish(successor, "default", "t", "4");
    run(1000);
    for (char text[] = "1"; text[0] <= '4'; text[0]++) {
        assert_got_once(successor, text);
        assert_got_once(leaf, text);
    }
    assert_int_equal(got.gaps, 0);
}

static enum debros_health_state health_of_hubs(int node)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 1000);
    size_t i = 0;
    while (strcmp(op->request.health->checks[i].name, "hubs") != 0) {
        assert_true(++i < op->request.health->n_checks);
    }
    enum debros_health_state state = op->request.health->checks[i].state;
    sim_op_free(op);
    return state;
}

static void missing_hubs_are_reported(void **state)
{
    (void)state;
    int leaf = by_age(HUBS);
    assert_int_equal(health_of_hubs(0), DEBROS_HEALTHY);
    sim_crash_node(&f.world, by_age(1), false);
    sim_crash_node(&f.world, by_age(2), false);
    run(35000);
    assert_int_equal(health_of_hubs(0), DEBROS_DEGRADED);
    assert_int_equal(health_of_hubs(leaf), DEBROS_HEALTHY);
    sim_crash_node(&f.world, 0, false);
    run(35000);
    assert_int_equal(health_of_hubs(leaf), DEBROS_DEGRADED);
}

/* The pattern is known, so the subscription is complete at once. The cancellation comes
 * before the node has looked at that. */
static void a_failed_subscribe_leaves_nothing(void **state)
{
    (void)state;
    for (int node = 0; node <= MEMBERS; node += MEMBERS) { /* a member and the client */
        struct sim_node *at = &f.world.nodes[node];
        assert_int_equal(subscribe(node, 1, "default", "jobs"), 0);
        struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_SUBSCRIBE);
        op->request.ns = "default";
        op->request.target = "jobs";
        op->request.feed = 2;
        op->request.deadline = f.world.now + 5000;
        dbr_list_push_back(&at->ops, &op->link);
        dbr_core_request(at->core, &op->request, f.world.now);
        dbr_core_cancel(at->core, &op->request, f.world.now);
        dbr_core_close_feed(at->core, 1, f.world.now);
        sim_drain(&f.world, node);
        assert_int_equal(op->request.status, DEBROS_ECANCELED);
        sim_op_free(op);
        run(1000);
        assert_int_equal(publish(0, "default", "jobs", "x"), 0);
    }
}

static void a_removed_member_sends_its_subscribers_away(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    int stays = fixture_leader(&f);
    int leaves = (stays + 1) % MEMBERS;
    assert_int_equal(subscribe(leaves, 1, "default", "t"), 0);
    dbr_peer_id_text(&f.world.nodes[leaves].id, id);
    assert_int_equal(fixture_status(&f, stays, DBR_REQUEST_REMOVE, id), 0);
    run(20000);
    assert_int_equal(got.status, DEBROS_EUNREACHABLE);
    assert_int_equal(subscribe(leaves, 2, "default", "t"), DEBROS_EUNREACHABLE);
    assert_int_equal(publish(leaves, "default", "t", "x"), DEBROS_EUNREACHABLE);
    assert_int_equal(publish(stays, "default", "t", "x"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(members_get_what_they_want, set_up, tear_down),
        cmocka_unit_test_setup_teardown(clients_take_part, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_cut_is_mended, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_client_changes_its_member, set_up, tear_down),
        cmocka_unit_test_setup_teardown(wrong_ones_are_refused, set_up, tear_down),
        cmocka_unit_test_setup_teardown(topics_are_listed, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_failed_subscribe_leaves_nothing, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_removed_member_sends_its_subscribers_away,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_silent_connection_is_replaced, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(hubs_and_leaves_reach_each_other, set_up_tree,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_leaf_leaves_a_silent_hub, set_up_tree,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_oldest_leaf_replaces_a_removed_hub,
                                        set_up_tree, tear_down),
        cmocka_unit_test_setup_teardown(missing_hubs_are_reported, set_up_tree,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include <stdio.h>

#include "frame/frame.h"
#include "frame/request.h"
#include "messaging/pubsub_link.h"
#include "sim/tenant.h"

enum operation { SUBSCRIBE, REPLAY, PRESENCE, TOPICS, PUBLISH, ASK, GROUP, REPLIES, ALL };

static struct fixture f;
static debros_feed last_feed;
static char detail[512];
static char reply_to[128];
static int messages; /* that the client has received */
static debros_feed closed;

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    if (event->type == DEBROS_EVENT_CLOSED) {
        assert_int_equal(event->status, DEBROS_EACCES);
        snprintf(detail, sizeof(detail), "%s", event->detail);
        closed = event->feed;
    } else if (event->type == DEBROS_EVENT_MESSAGE && event->message->reply_to != NULL) {
        snprintf(reply_to, sizeof(reply_to), "%s", event->message->reply_to);
    } else if (event->type == DEBROS_EVENT_MESSAGE) {
        messages += node == f.client;
    }
}

static int set_up(void **state)
{
    (void)state;
    int err = tenant_up(&f);
    f.world.event = on_event;
    messages = 0;
    closed = 0;
    return err || fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "bank");
}

static int tear_down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static int run(int node, enum operation what, const char *ns, const char *topic)
{
    const debros_post post = {.topic = topic};
    struct sim_op *op = tenant_op(&f, node,
                                  what == TOPICS    ? DBR_REQUEST_TOPICS
                                  : what == PUBLISH ? DBR_REQUEST_PUBLISH
                                  : what == ASK     ? DBR_REQUEST_ASK
                                                    : DBR_REQUEST_SUBSCRIBE,
                                  ns);
    op->request.target = what == REPLIES ? "_reply.>" : topic;
    op->request.feed = ++last_feed;
    op->request.posts = &post;
    op->request.n_posts = 1;
    op->request.wish = (struct dbr_pubsub_wish){.last = what == REPLAY ? 10 : 0,
                                                .member = what == PRESENCE ? "me" : NULL,
                                                .group = what == GROUP ? "g" : NULL};
    int status = sim_test_run(&f.world, op, 1900); /* less than the wait for the leader */
    if (status == DEBROS_EACCES) {
        assert_int_equal(op->request.reason, DEBROS_REASON_MISSING_ROLE);
        snprintf(detail, sizeof(detail), "%s", op->request.detail);
    }
    sim_op_free(op);
    return status;
}

/* `allowed` has a letter for each operation. */
static void try_all(const char *ns, const char *allowed)
{
    static const char *const needs[ALL] = {"reader",    "reader",    "reader", "reader",
                                           "publisher", "publisher", "writer", "admin"};
    for (int what = 0; what < ALL; what++) {
        char text[64];
        int status =
            run(f.client, (enum operation)what, ns, what == ASK ? "nobody" : "t");
        if (allowed[what] == 'y') {
            assert_int_equal(status, what == ASK ? DEBROS_ENOTFOUND : 0);
            continue;
        }
        assert_int_equal(status, DEBROS_EACCES);
        snprintf(text, sizeof(text), "needs the role %s in '%s'", needs[what],
                 what == REPLIES ? "*" : ns);
        assert_non_null(strstr(detail, text));
    }
}

static void each_operation_needs_its_role(void **state)
{
    (void)state;
    static const char *const roles[][2] = {{"reader", "yyyy----"},
                                           {"publisher", "----yy--"},
                                           {"reader,publisher", "yyyyyy--"},
                                           {"writer", "yyyyyyy-"},
                                           {"admin", "yyyyyyy-"}};
    try_all("shop", "yyyyyyyy"); /* an operator */
    for (size_t i = 0; i < DBR_COUNT(roles); i++) {
        tenant_become(&f, "shop", roles[i][0]);
        try_all("shop", roles[i][1]);
        try_all("bank", "--------");
        try_all("missing", "--------");
        tenant_become(&f, "*", roles[i][0]);
        try_all("bank", strcmp(roles[i][0], "admin") == 0 ? "yyyyyyyy" : roles[i][1]);
    }
}

static void a_publisher_gets_its_replies_and_a_reader_does_not(void **state)
{
    (void)state;
    assert_int_equal(run(1, SUBSCRIBE, "shop", "q"), 0);
    tenant_become(&f, "shop", "publisher");
    assert_int_equal(run(f.client, ASK, "shop", "q"), DEBROS_ETIMEDOUT);
    assert_int_equal(run(f.client, SUBSCRIBE, "shop", reply_to), 0);
    assert_int_equal(run(1, PUBLISH, "shop", reply_to), 0);
    tenant_wait(&f, 1000);
    assert_int_equal(messages, 1);
    tenant_become(&f, "shop", "admin");
    assert_int_equal(run(f.client, REPLAY, "shop", reply_to), DEBROS_EACCES);
}

static void a_lost_role_ends_only_its_subscriptions(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "reader");
    assert_int_equal(tenant_grant(&f, 0, "bank", "reader"), 0);
    assert_int_equal(run(f.client, SUBSCRIBE, "shop", "t"), 0);
    assert_int_equal(run(f.client, SUBSCRIBE, "bank", "t"), 0);
    debros_feed feed = last_feed;
    assert_int_equal(tenant_grant(&f, 0, "bank", ""), 0);
    tenant_wait(&f, 300);
    assert_int_equal(run(1, PUBLISH, "bank", "t"), 0);
    assert_int_equal(run(1, PUBLISH, "shop", "t"), 0);
    tenant_wait(&f, 3000);
    assert_int_equal(closed, feed);
    assert_non_null(strstr(detail, "needs the role reader in 'bank'"));
    assert_int_equal(messages, 1);
}

static void use_member(int member)
{
    f.world.nodes[f.client].n_members = 1;
    f.world.nodes[f.client].members[0] = f.world.nodes[member].addr;
    for (int i = 0; i < f.client; i++) {
        f.world.blocked[f.client][i] = i != member;
    }
}

/* Seven members: the leader, followers, standbys, and two without a replica. */
static void a_change_of_roles_reaches_every_member(void **state)
{
    (void)state;
    fixture_down(&f);
    fixture_up(&f, 7);
    f.world.event = on_event;
    tenant_wait(&f, 5000);
    for (int i = 0; i < 7; i++) {
        use_member(i);
        tenant_become(&f, "default", "reader");
        assert_int_equal(run(f.client, PUBLISH, "default", "t"), DEBROS_EACCES);
        assert_int_equal(tenant_grant(&f, 0, "default", "writer"), 0);
        assert_int_equal(run(f.client, GROUP, "default", "t"), 0);
        assert_true(dbr_pubsub_has(f.world.nodes[f.client].core->pubsub->machine,
                                   &f.world.nodes[i].id));
        assert_int_equal(tenant_grant(&f, 0, "default", "reader"), 0);
        tenant_wait(&f, 5000);
        assert_int_equal(closed, last_feed);
    }
}

static void a_member_that_is_behind_refuses_no_new_role(void **state)
{
    (void)state;
    int leader = fixture_leader(&f);
    int slow = (leader + 1) % f.client;
    use_member(slow);
    tenant_become(&f, "shop", "reader");
    f.world.nodes[slow].apply_running = true;
    assert_int_equal(tenant_grant(&f, leader, "bank", "reader"), 0);
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_SUBSCRIBE, "bank");
    op->request.feed = ++last_feed;
    op->request.deadline = f.world.now + 30000;
    dbr_list_push_back(&f.world.nodes[f.client].ops, &op->link);
    dbr_core_request(f.world.nodes[f.client].core, &op->request, f.world.now);
    sim_drain(&f.world, f.client);
    tenant_wait(&f, 8000);
    sim_apply_done(&f.world, slow);
    tenant_wait(&f, 3000);
    assert_true(op->done);
    assert_int_equal(op->request.status, 0);
    sim_op_free(op);
}

static void a_dropped_namespace_has_no_recent_messages(void **state)
{
    (void)state;
    assert_int_equal(run(1, PUBLISH, "shop", "t"), 0);
    assert_int_equal(run(1, PUBLISH, "bank", "t"), 0);
    assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_KEEP), 0);
    tenant_wait(&f, 2000);
    assert_int_equal(run(f.client, REPLAY, "shop", "t"), 0);
    assert_int_equal(run(f.client, REPLAY, "bank", "t"), 0);
    tenant_wait(&f, 2000);
    assert_int_equal(messages, 1);

    assert_int_equal(run(1, PUBLISH, "shop", "later"), 0);
    assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_ERASE), 0);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop"), 0);
    tenant_wait(&f, 2000);
    assert_int_equal(run(f.client, REPLAY, "shop", "later"), 0);
    tenant_wait(&f, 2000);
    assert_int_equal(messages, 1);
}

/* The key is in the files, and its second role only in the logs. */
static void old_tables_after_a_crash_end_no_subscription(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "reader");
    sim_close_node(&f.world, 1);
    sim_start_node(&f.world, 1);
    tenant_wait(&f, 3000);
    assert_int_equal(tenant_grant(&f, 0, "bank", "reader"), 0);
    assert_int_equal(run(f.client, SUBSCRIBE, "bank", "t"), 0);
    tenant_wait(&f, 300);
    for (int i = 0; i < f.client; i++) {
        sim_crash_node(&f.world, i, false);
    }
    sim_start_node(&f.world, 1);
    tenant_wait(&f, 20000);
    sim_start_node(&f.world, 2);
    tenant_wait(&f, 10000);
    assert_int_equal(closed, 0);
    assert_int_equal(run(1, PUBLISH, "bank", "t"), 0);
    tenant_wait(&f, 300);
    assert_int_equal(messages, 1);
    assert_int_equal(run(f.client, SUBSCRIBE, "missing", "t"), DEBROS_EACCES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_operation_needs_its_role, set_up, tear_down),
        cmocka_unit_test_setup_teardown(
            a_publisher_gets_its_replies_and_a_reader_does_not, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_lost_role_ends_only_its_subscriptions, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_change_of_roles_reaches_every_member, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_dropped_namespace_has_no_recent_messages,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(old_tables_after_a_crash_end_no_subscription,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_member_that_is_behind_refuses_no_new_role,
                                        set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* A hub fails just after a subscription has begun, and a message is on its way. */
#include "mesh.h"

enum { OLD, HUB_A, HUB_B, LEAF_PUB, LEAF_SUB, CLIENT_PUB, CLIENT_SUB, NODES };

/* Each combination of these is tried. */
enum {
    CLIENT_PUBLISHES = 1 << 0,
    CLIENT_SUBSCRIBES = 1 << 1,
    SAME_HUB = 1 << 2,         /* both go to HUB_B; otherwise only the subscriber does */
    SUBSCRIBER_FIRST = 1 << 3, /* it finds its new hub before the publisher does */
    ACCEPTED = 1 << 4,         /* by the old hub, so the message comes as a repeat */
    SLOW_SUBSCRIBER = 1 << 5,  /* its new stream */
    SLOW_HUBS = 1 << 6,        /* the stream between HUB_A and HUB_B */
    YOUNGER = 1 << 7,          /* HUB_B has a younger subscription to the same pattern */
    FORMS = 1 << 8
};

static struct mesh mesh;

static void set_up(void)
{
    mesh_up(&mesh, NODES, 2, NULL);
    dbr_pubsub_set_leaf(mesh.nodes[LEAF_PUB], true, mesh.now);
    dbr_pubsub_set_leaf(mesh.nodes[LEAF_SUB], true, mesh.now);
}

static void stop(uint64_t stream, bool is_stopped)
{
    struct mesh_pipe *pipe = &mesh.pipes[stream - 1];
    pipe->is_stopped[0] = pipe->is_stopped[1] = is_stopped;
}

static void crash(int node)
{
    for (int i = 0; i < mesh.n_pipes; i++) {
        if (mesh.pipes[i].node[0] == node) {
            mesh.pipes[i].is_open = false;
        }
    }
    mesh_run(&mesh);
}

/* Two seconds pass. Frames on stopped streams need 100 to 200 ms. */
static void crawl(void)
{
    for (int step = 0; step < 20; step++) {
        mesh_later(&mesh, 100);
        for (int i = 0; i < mesh.n_pipes; i++) {
            bool *is_stopped = &mesh.pipes[i].is_stopped[step % 2];
            if (*is_stopped) {
                *is_stopped = false;
                mesh_run(&mesh);
                *is_stopped = true;
            }
        }
    }
}

static bool loses_nothing(int form)
{
    int publisher = form & CLIENT_PUBLISHES ? CLIENT_PUB : LEAF_PUB;
    int subscriber = form & CLIENT_SUBSCRIBES ? CLIENT_SUB : LEAF_SUB;
    set_up();
    mesh_link(&mesh, OLD, HUB_A);
    mesh_link(&mesh, OLD, HUB_B);
    uint64_t between = mesh_link(&mesh, HUB_A, HUB_B);
    uint64_t up = mesh_link(&mesh, OLD, publisher);
    uint64_t down = mesh_link(&mesh, OLD, subscriber);
    mesh_run(&mesh);
    assert_int_equal(mesh_subscribe(&mesh, subscriber, 1, "t"), 0);
    mesh_later(&mesh, 10);
    stop(down, true);
    stop(up, !(form & ACCEPTED));
    assert_int_equal(mesh_publish(&mesh, publisher, "t", "1"),
                     form & ACCEPTED ? 0 : DEBROS_EAGAIN);
    crash(OLD);
    mesh_later(&mesh, 10);
    if (form & YOUNGER) {
        assert_int_equal(mesh_subscribe(&mesh, HUB_B, 1, "t"), 0);
    }
    stop(between, form & SLOW_HUBS);
    for (int turn = 0; turn < 2; turn++) {
        if (turn == (form & SUBSCRIBER_FIRST ? 0 : 1)) {
            stop(mesh_link(&mesh, HUB_B, subscriber), form & SLOW_SUBSCRIBER);
        } else {
            mesh_link(&mesh, form & SAME_HUB ? HUB_B : HUB_A, publisher);
        }
        mesh_run(&mesh);
        crawl();
    }
    assert_int_equal(mesh_publish(&mesh, publisher, "t", "2"), 0);
    crawl();
    bool is_whole = strcmp(mesh.got[subscriber], "1:t=1;1:t=2;") == 0;
    if (!is_whole) {
        print_error("form 0x%02x: %s\n", (unsigned)form, mesh.got[subscriber]);
    }
    mesh_down(&mesh);
    return is_whole;
}

static void the_first_message_arrives_in_each_order(void **state)
{
    (void)state;
    int n = 0;
    for (int form = 0; form < FORMS; form++) {
        n += loses_nothing(form);
    }
    assert_int_equal(n, FORMS);
}

/* The leaf has told its hub of a younger subscription to the same pattern. */
static void a_client_brings_its_age_to_a_leaf(void **state)
{
    (void)state;
    set_up();
    mesh_link(&mesh, HUB_A, HUB_B);
    mesh_link(&mesh, HUB_B, LEAF_SUB);
    mesh_link(&mesh, OLD, CLIENT_PUB);
    uint64_t down = mesh_link(&mesh, OLD, CLIENT_SUB);
    assert_int_equal(mesh_subscribe(&mesh, CLIENT_SUB, 1, "t"), 0);
    mesh_later(&mesh, 10000);
    stop(down, true);
    assert_int_equal(mesh_publish(&mesh, CLIENT_PUB, "t", "1"), 0);
    crash(OLD);
    mesh_later(&mesh, 10);
    assert_int_equal(mesh_subscribe(&mesh, LEAF_SUB, 1, "t"), 0);
    mesh_link(&mesh, LEAF_SUB, CLIENT_SUB);
    mesh_run(&mesh);
    mesh_link(&mesh, HUB_A, CLIENT_PUB);
    mesh_assert_got(&mesh, CLIENT_SUB, "1:t=1;");
    mesh_down(&mesh);
}

static void a_slow_greeting_between_hubs_loses_nothing(void **state)
{
    (void)state;
    set_up();
    uint64_t between = mesh_link(&mesh, HUB_A, HUB_B);
    assert_int_equal(mesh_subscribe(&mesh, HUB_B, 1, "t"), 0);
    mesh_cut(&mesh, between);
    assert_int_equal(mesh_publish(&mesh, HUB_A, "t", "1"), 0);
    stop(mesh_link(&mesh, HUB_A, HUB_B), true);
    crawl();
    mesh_assert_got(&mesh, HUB_B, "1:t=1;");
    mesh_down(&mesh);
}

static void a_later_failure_brings_no_earlier_message(void **state)
{
    (void)state;
    set_up();
    mesh_link(&mesh, OLD, HUB_A);
    mesh_link(&mesh, OLD, LEAF_SUB);
    assert_int_equal(mesh_publish(&mesh, HUB_A, "t", "earlier"), 0);
    mesh_later(&mesh, 100);
    assert_int_equal(mesh_subscribe(&mesh, LEAF_SUB, 1, "t"), 0);
    mesh_rest(&mesh);
    crash(OLD);
    assert_int_equal(mesh_publish(&mesh, HUB_A, "t", "1"), 0);
    mesh_link(&mesh, HUB_A, LEAF_SUB);
    mesh_assert_got(&mesh, LEAF_SUB, "1:t=1;");
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_message_arrives_in_each_order),
        cmocka_unit_test(a_client_brings_its_age_to_a_leaf),
        cmocka_unit_test(a_slow_greeting_between_hubs_loses_nothing),
        cmocka_unit_test(a_later_failure_brings_no_earlier_message),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

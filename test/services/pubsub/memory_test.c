/* Messages that pass through a node leave no memory behind. */
#include <stdlib.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

#include "mesh.h"

#define MESSAGES 100000 /* ten times as many with DEBROS_LONG */
#define CYCLES   10000  /* of a subscription, the same */
#define SLACK    65536  /* bytes */

static struct mesh mesh;
static uint64_t n_heard;

static void count(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    n_heard += event->type == DEBROS_EVENT_MESSAGE;
}

static size_t allocated(void)
{
#ifdef __GLIBC__
    return mallinfo2().uordblks;
#else
    skip(); /* other C libraries do not count */
    return 0;
#endif
}

static int scale(void)
{
    return getenv("DEBROS_LONG") != NULL ? 10 : 1;
}

static void send(int n)
{
    static const char *const topics[] = {"a.a", "a.b", "a.c", "b", "c"};
    for (int i = 0; i < n; i++) {
        assert_int_equal(mesh_publish(&mesh, i % 2, topics[i % 5], "payload"), 0);
    }
}

static void cycle(int n)
{
    for (int i = 0; i < n; i++) {
        debros_feed feed = (debros_feed)(100 + i);
        assert_int_equal(mesh_subscribe(&mesh, i % 2, feed, i % 3 == 0 ? "a.*" : "x.>"),
                         0);
        dbr_pubsub_unsubscribe(mesh.nodes[i % 2], feed, mesh.now);
    }
    mesh_run(&mesh);
}

static void memory_is_flat(void **state)
{
    struct dbr_pubsub_limits limits;
    (void)state;
    dbr_pubsub_limits_default(&limits);
    limits.recent = 1u << 20;
    mesh_up(&mesh, 2, 0, &limits);
    mesh.event = count;
    mesh_link(&mesh, 0, 1);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, ">"), 0);
    send(10000);
    cycle(1000);
    size_t before = allocated();
    send(MESSAGES * scale());
    assert_true(allocated() <= before + SLACK);
    cycle(CYCLES * scale());
    assert_true(allocated() <= before + SLACK);
    assert_int_equal(n_heard, 10000 + MESSAGES * scale());
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(memory_is_flat),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

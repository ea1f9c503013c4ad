#include "mesh.h"

#include <stdio.h>

static struct mesh mesh;

/* Other nodes are told of a pattern when the first subscriber comes, and when the last
 * one leaves. */
static void what_several_want_is_told_once(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    mesh_link(&mesh, 0, 1);
    mesh_run(&mesh);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "a.*"), 0);
    uint64_t frames = mesh.frames;
    assert_int_equal(mesh_subscribe(&mesh, 1, 2, "a.*"), 0);
    dbr_pubsub_unsubscribe(mesh.nodes[1], 1, mesh.now);
    mesh_run(&mesh);
    assert_int_equal(mesh.frames, frames);
    assert_int_equal(mesh_publish(&mesh, 0, "a.b", "x"), 0);
    mesh_assert_got(&mesh, 1, "2:a.b=x;");
    dbr_pubsub_unsubscribe(mesh.nodes[1], 2, mesh.now);
    mesh_run(&mesh);
    frames = mesh.frames;
    assert_int_equal(mesh_publish(&mesh, 0, "a.b", "y"), 0);
    assert_int_equal(mesh.frames, frames); /* nothing leaves the node */
    mesh_down(&mesh);
}

/* The subscriptions of a client are those of its member too, until the client leaves. */
static void a_member_wants_what_its_clients_want(void **state)
{
    (void)state;
    mesh_up(&mesh, 3, 1, NULL);
    mesh_link(&mesh, 0, 1);
    uint64_t stream = mesh_link(&mesh, 2, 1);
    assert_int_equal(mesh_subscribe(&mesh, 2, 1, "a"), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "a", "x"), 0);
    mesh_assert_got(&mesh, 2, "1:a=x;");
    mesh_cut(&mesh, stream);
    assert_int_equal(dbr_patterns_count(&mesh.nodes[1]->interest), 0);
    assert_int_equal(mesh_publish(&mesh, 0, "a", "y"), 0);
    assert_int_equal(mesh.answer.peers, 0);
    mesh_down(&mesh);
}

/* What a client misses while it changes its member, the new member fetches from the
 * others. */
static void what_is_wanted_for_longer_is_caught_up_with(void **state)
{
    (void)state;
    mesh_up(&mesh, 4, 1, NULL);
    mesh_link_all(&mesh, 3);
    uint64_t stream = mesh_link(&mesh, 3, 1);
    assert_int_equal(mesh_subscribe(&mesh, 3, 1, "a.>"), 0);
    mesh_later(&mesh, 10);
    mesh_cut(&mesh, stream);
    assert_int_equal(mesh_publish(&mesh, 0, "a.b", "x"), 0);
    mesh_later(&mesh, 10);
    mesh_link(&mesh, 3, 2);
    assert_int_equal(mesh_publish(&mesh, 0, "a.b", "y"), 0);
    mesh_assert_got(&mesh, 3, "1:a.b=x;1:a.b=y;");
    mesh_down(&mesh);
}

static void patterns_have_a_limit(void **state)
{
    struct dbr_pubsub_limits limits;
    (void)state;
    dbr_pubsub_limits_default(&limits);
    limits.patterns = 2;
    mesh_up(&mesh, 2, 1, &limits);
    mesh_link(&mesh, 1, 0);
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "a"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 0, 2, "b"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 0, 3, "c"), DEBROS_ELIMIT);
    assert_int_equal(mesh_subscribe(&mesh, 0, 3, "a"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "b"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 1, 2, "c"), DEBROS_ELIMIT); /* its member's */
    assert_int_equal(mesh_publish(&mesh, 0, "b", "x"), 0);
    mesh_assert_got(&mesh, 1, "1:b=x;");
    const char *why = NULL;
    assert_int_equal(dbr_pubsub_subscribe(mesh.nodes[0], 0, 9, "other", "a", &mesh.wish,
                                          &why, mesh.now),
                     0);
    assert_false(dbr_pubsub_has_share(mesh.nodes[0], "other"));
    dbr_pubsub_unsubscribe(mesh.nodes[0], 1, mesh.now);
    dbr_pubsub_unsubscribe(mesh.nodes[0], 3, mesh.now);
    assert_true(dbr_pubsub_has_share(mesh.nodes[0], "other"));
    mesh_down(&mesh);
}

/* More than fit into one message. */
static void many_patterns_are_told_to_a_newcomer(void **state)
{
    char text[32];
    (void)state;
    mesh_up(&mesh, 2, 0, NULL);
    for (int i = 0; i < 1000; i++) {
        snprintf(text, sizeof(text), "t.%d", i);
        assert_int_equal(mesh_subscribe(&mesh, 1, (debros_feed)i + 1, text), 0);
    }
    mesh_link(&mesh, 0, 1);
    mesh_run(&mesh);
    assert_int_equal(mesh_publish(&mesh, 0, "t.999", "x"), 0);
    assert_int_equal(mesh.answer.peers, 1);
    mesh_assert_got(&mesh, 1, "1000:t.999=x;");
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_several_want_is_told_once),
        cmocka_unit_test(a_member_wants_what_its_clients_want),
        cmocka_unit_test(what_is_wanted_for_longer_is_caught_up_with),
        cmocka_unit_test(patterns_have_a_limit),
        cmocka_unit_test(many_patterns_are_told_to_a_newcomer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

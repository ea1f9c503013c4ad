#include "mesh.h"

#include <stdio.h>

static struct mesh mesh;
static char seen[4][512]; /* of each node: "FEED+NAME/META;" and "FEED-NAME;" */

static void look(void *data, int node, const debros_event *event)
{
    size_t len = strlen(seen[node]);
    const debros_presence *p = event->presence;
    (void)data;
    assert_non_null(p);
    assert_string_equal(p->topic, "room.*");
    assert_int_equal(strncmp(p->peer, "12D3KooW", 8), 0);
    bool has_come = event->type == DEBROS_EVENT_JOIN;
    snprintf(seen[node] + len, sizeof(seen[node]) - len, "%d%c%s%s%.*s;",
             (int)event->feed, has_come ? '+' : '-', p->member,
             p->meta.len > 0 ? "/" : "", (int)p->meta.len, (const char *)p->meta.data);
}

static void assert_seen(int node, const char *text)
{
    mesh_run(&mesh);
    assert_string_equal(seen[node], text);
    seen[node][0] = '\0';
}

static void enter(int node, debros_feed feed, const char *name, const char *meta)
{
    mesh.wish = (struct dbr_pubsub_wish){
        .presence = true, .member = name, .meta = dbr_bytes_str(meta)};
    assert_int_equal(mesh_subscribe(&mesh, node, feed, "room.*"), 0);
}

static void who_comes_and_goes_is_told(void **state)
{
    (void)state;
    mesh_up(&mesh, 4, 1, NULL);
    mesh.event = look;
    mesh_link_all(&mesh, 3);
    mesh_link(&mesh, 3, 2);
    enter(0, 1, "ann", "");
    enter(3, 2, "bob", "away"); /* a client */
    assert_seen(0, "1+bob/away;");
    assert_seen(3, "2+ann;");
    enter(1, 3, NULL, ""); /* it looks only */
    assert_seen(1, "3+ann;3+bob/away;");
    assert_seen(0, "");
    dbr_pubsub_unsubscribe(mesh.nodes[0], 1, mesh.now);
    assert_seen(1, "3-ann;");
    assert_seen(3, "2-ann;");
    mesh_down(&mesh);
}

/* After a short interruption, or on another member, the subscriber is still listed; after
 * a long one it is not. */
static void who_is_cut_off_has_time_to_come_back(void **state)
{
    (void)state;
    mesh_up(&mesh, 4, 1, NULL);
    mesh.event = look;
    mesh_link_all(&mesh, 3);
    uint64_t stream = mesh_link(&mesh, 3, 2);
    enter(0, 1, "ann", "");
    enter(3, 2, "bob", "");
    assert_seen(0, "1+bob;");
    assert_seen(3, "2+ann;");
    mesh_cut(&mesh, stream);
    mesh_later(&mesh, 1000);
    stream = mesh_link(&mesh, 3, 1);
    mesh_run(&mesh);
    mesh_later(&mesh, 60000);
    assert_seen(0, "");
    assert_seen(3, "");
    mesh_cut(&mesh, stream);
    mesh_later(&mesh, 4000);
    assert_seen(0, "");
    mesh_later(&mesh, 1000);
    assert_seen(0, "1-bob;");
    assert_seen(3, "2-ann;");
    mesh_down(&mesh);
}

static void names_are_checked(void **state)
{
    (void)state;
    mesh_up(&mesh, 1, 0, NULL);
    mesh.wish.member = "";
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), DEBROS_EINVAL);
    mesh.wish = (struct dbr_pubsub_wish){.member = "a", .group = "g"};
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "t"), DEBROS_EINVAL);
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_comes_and_goes_is_told),
        cmocka_unit_test(who_is_cut_off_has_time_to_come_back),
        cmocka_unit_test(names_are_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

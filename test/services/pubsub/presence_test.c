#include "mesh.h"

#include <stdio.h>
#include <stdlib.h>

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

/* Connects the client 3. Its HELLO seems to have this revision. */
static uint64_t link_client(int member, uint32_t revision)
{
    uint64_t stream = mesh_link(&mesh, 3, member);
    struct dbr_list *frames = &mesh.pipes[stream - 1].frames[1];
    struct mesh_frame *hello =
        DBR_LIST_ENTRY(dbr_list_pop_front(frames), struct mesh_frame, link);
    assert_int_equal(dbr_pubsub_recv(mesh.nodes[member], stream,
                                     dbr_bytes(hello->data, hello->len), mesh.now),
                     0);
    free(hello);
    dbr_pubsub_stream_find(mesh.nodes[member], stream)->revision = revision;
    return stream;
}

/* Ann is on the member 0. Bob moves from 2 to 1, and 2 does not notice it. Returns the
 * old stream. */
static uint64_t move_unnoticed(uint32_t revision)
{
    mesh_up(&mesh, 4, 1, NULL);
    mesh.event = look;
    mesh_link(&mesh, 0, 1);
    uint64_t old = link_client(2, revision);
    enter(0, 1, "ann", "");
    enter(3, 2, "bob", "");
    dbr_pubsub_closed(mesh.nodes[3], old, mesh.now);
    link_client(1, revision);
    assert_seen(0, "1+bob;");
    assert_seen(3, "2+ann;");
    return old;
}

static void an_old_report_removes_nobody(void **state)
{
    (void)state;
    uint64_t old = move_unnoticed(DBR_PUBSUB_REVISION);
    mesh_link(&mesh, 0, 2);
    mesh_run(&mesh);
    mesh_cut(&mesh, old);
    mesh_later(&mesh, 5000);
    assert_seen(0, "1-bob;1+bob;");
    mesh_down(&mesh);
}

static void reports_that_cross_leave_nobody_behind(void **state)
{
    (void)state;
    (void)move_unnoticed(DBR_PUBSUB_REVISION);
    mesh_link(&mesh, 0, 2);
    mesh_link(&mesh, 1, 2);
    mesh_run(&mesh);
    mesh_later(&mesh, 5000);
    assert_seen(0, "");
    dbr_pubsub_unsubscribe(mesh.nodes[3], 2, mesh.now);
    assert_seen(0, "1-bob;");
    mesh_down(&mesh);
}

/* It does not answer when its member takes it for another's. */
static void an_older_client_outlasts_reports_that_cross(void **state)
{
    (void)state;
    uint64_t old = move_unnoticed(5);
    mesh.pipes[mesh.n_pipes - 1].is_stopped[0] = true;
    mesh_link(&mesh, 1, 2);
    mesh_run(&mesh);
    mesh_later(&mesh, 5000);
    mesh_cut(&mesh, old);
    mesh_later(&mesh, 5000);
    assert_seen(0, "");
    mesh_down(&mesh);
}

/* It does not ask the others when it removes a subscriber. */
static void an_older_member_hears_of_a_subscriber_again(void **state)
{
    (void)state;
    (void)move_unnoticed(DBR_PUBSUB_REVISION);
    dbr_pubsub_stream_find(mesh.nodes[1], 1)->revision = 5;
    mesh.pipes[0].is_stopped[1] = true;
    mesh_link(&mesh, 1, 2);
    struct mesh_pipe *late = &mesh.pipes[mesh_link(&mesh, 0, 2) - 1];
    late->is_stopped[0] = true;
    mesh_run(&mesh);
    late->is_stopped[0] = false;
    mesh_run(&mesh);
    mesh_later(&mesh, 5000);
    assert_seen(0, "1-bob;1+bob;");
    mesh_down(&mesh);
}

static void a_new_subscription_keeps_no_report_for_the_last_one(void **state)
{
    (void)state;
    mesh_up(&mesh, 2, 1, NULL);
    mesh.event = look;
    struct mesh_pipe *pipe = &mesh.pipes[mesh_link(&mesh, 1, 0) - 1];
    enter(1, 1, NULL, "");
    pipe->is_stopped[pipe->node[1] == 1] = true;
    enter(0, 2, "ann", "");
    dbr_pubsub_unsubscribe(mesh.nodes[1], 1, mesh.now);
    mesh_run(&mesh);
    dbr_pubsub_unsubscribe(mesh.nodes[0], 2, mesh.now);
    assert_int_equal(mesh_subscribe(&mesh, 1, 3, "room.*"), DEBROS_EAGAIN);
    pipe->is_stopped[pipe->node[1] == 1] = false;
    assert_seen(1, "3+ann;3-ann;");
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
        cmocka_unit_test(an_old_report_removes_nobody),
        cmocka_unit_test(reports_that_cross_leave_nobody_behind),
        cmocka_unit_test(an_older_client_outlasts_reports_that_cross),
        cmocka_unit_test(an_older_member_hears_of_a_subscriber_again),
        cmocka_unit_test(a_new_subscription_keeps_no_report_for_the_last_one),
        cmocka_unit_test(names_are_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

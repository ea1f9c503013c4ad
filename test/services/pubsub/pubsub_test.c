#include "mesh.h"

static struct mesh mesh;

/* When a node ends, all its memory is freed; the sanitizers check it. */
static void a_machine_ends_in_the_middle(void **state)
{
    const char *why;
    const struct dbr_pubsub_wish wish = {.last = 5};
    const debros_post post = {.topic = "a"};
    (void)state;
    mesh_up(&mesh, 3, 1, NULL);
    mesh_link_all(&mesh, 2);
    mesh_link(&mesh, 2, 0);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(dbr_pubsub_subscribe(mesh.nodes[i], 1, 1, "default", "a", &wish,
                                              &why, mesh.now),
                         0);
        assert_int_equal(dbr_pubsub_publish(mesh.nodes[i], 2, NULL, "default", &post, 1,
                                            &why, mesh.now),
                         0);
        assert_int_equal(dbr_pubsub_topics(mesh.nodes[i], 3, "default", &why, mesh.now),
                         0);
        dbr_pubsub_destroy(mesh.nodes[i]);
        mesh.nodes[i] = NULL;
    }
    for (int i = 0; i < mesh.n_pipes; i++) {
        mesh.pipes[i].is_stopped[0] = mesh.pipes[i].is_stopped[1] = true;
    }
    mesh_down(&mesh);
}

/* Two nodes with the same seed behave the same; two incarnations are two authors. */
static void sessions_are_random(void **state)
{
    (void)state;
    mesh_up(&mesh, 3, 0, NULL);
    assert_true(mesh.nodes[0]->session != mesh.nodes[1]->session);
    assert_true(mesh.nodes[0]->boot != mesh.nodes[1]->boot);
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_machine_ends_in_the_middle),
        cmocka_unit_test(sessions_are_random),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "mesh.h"

static struct mesh mesh;

static void each_pattern_counts_its_peers(void **state)
{
    (void)state;
    mesh_up(&mesh, 4, 1, NULL);
    mesh_link_all(&mesh, 3);
    mesh_link(&mesh, 3, 2);
    assert_int_equal(mesh_topics(&mesh, 0), 0);
    assert_string_equal(mesh.answer.topics, "");
    assert_int_equal(mesh_subscribe(&mesh, 0, 1, "a"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 0, 2, "a"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 1, 1, "a"), 0);
    assert_int_equal(mesh_subscribe(&mesh, 1, 2, "b.>"), 0);
    assert_int_equal(mesh_topics(&mesh, 0), 0);
    assert_string_equal(mesh.answer.topics, "a=2;b.>=1;");
    assert_int_equal(mesh_topics(&mesh, 2), 0);
    assert_string_equal(mesh.answer.topics, "a=2;b.>=1;");
    assert_int_equal(mesh_topics(&mesh, 3), 0); /* a client asks its member */
    assert_string_equal(mesh.answer.topics, "a=2;b.>=1;");
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_pattern_counts_its_peers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

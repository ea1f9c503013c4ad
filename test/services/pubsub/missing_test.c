#include "mesh.h"

static struct mesh mesh;

/* Members 0 and 1, a client that listens at 0. */
static uint64_t set_up(uint64_t *between)
{
    mesh_up(&mesh, 3, 1, NULL);
    *between = mesh_link(&mesh, 0, 1);
    uint64_t client = mesh_link(&mesh, 0, 2);
    assert_int_equal(mesh_subscribe(&mesh, 2, 1, "t"), 0);
    assert_int_equal(mesh_publish(&mesh, 1, "t", "1"), 0);
    mesh_assert_got(&mesh, 2, "1:t=1;");
    mesh_later(&mesh, 100000);
    return client;
}

/* All members have answered, or nobody waits for them any longer. */
static void settle(void)
{
    for (int i = 0; i < 5; i++) {
        mesh_later(&mesh, 1000);
    }
}

/* Two members lose their connection for a while. When it is back, the client's connection
 * has ended without a sign; the client continues on the other member. */
static void a_client_gets_what_its_member_got_late(void **state)
{
    (void)state;
    static const uint32_t cuts_ms[] = {100, 10000, 100000, 3000000};
    for (size_t i = 0; i < DBR_COUNT(cuts_ms); i++) {
        uint64_t between;
        uint64_t client = set_up(&between);
        mesh_cut(&mesh, between);
        assert_int_equal(mesh_publish(&mesh, 1, "t", "2"), 0);
        for (uint32_t ms = 0; ms < cuts_ms[i]; ms += 10000) {
            mesh_later(&mesh, cuts_ms[i] < 10000 ? cuts_ms[i] : 10000);
            assert_int_equal(mesh_publish(&mesh, 0, "t", "x"), 0);
            mesh_assert_got(&mesh, 2, "1:t=x;");
        }
        mesh.pipes[client - 1].is_stopped[1] = true;
        mesh_link(&mesh, 0, 1);
        mesh_later(&mesh, 15000);
        mesh_cut(&mesh, client);
        mesh_link(&mesh, 1, 2);
        settle();
        mesh_assert_got(&mesh, 2, "1:t=2;");
        mesh_down(&mesh);
    }
}

/* At first a silent connection is taken for a working one. */
static void a_silent_cut_counts_before_it_is_noticed(void **state)
{
    uint64_t between;
    (void)state;
    uint64_t client = set_up(&between);
    mesh.pipes[between - 1].is_stopped[0] = true;
    assert_int_equal(mesh_publish(&mesh, 1, "t", "2"), 0);
    mesh_later(&mesh, 20000);
    assert_int_equal(mesh_publish(&mesh, 0, "t", "3"), 0);
    mesh_assert_got(&mesh, 2, "1:t=3;");
    mesh_cut(&mesh, client);
    mesh_link(&mesh, 1, 2);
    settle();
    mesh_assert_got(&mesh, 2, "1:t=2;");
    mesh_down(&mesh);
}

/* A member that dies soon after the client has connected has not yet reported what the
 * client missed before. */
static void a_member_that_dies_soon_counts_for_nothing(void **state)
{
    (void)state;
    mesh_up(&mesh, 4, 1, NULL);
    mesh_link_all(&mesh, 3);
    uint64_t client = mesh_link(&mesh, 0, 3);
    assert_int_equal(mesh_subscribe(&mesh, 3, 1, "t"), 0);
    mesh_later(&mesh, 100000);
    mesh_cut(&mesh, client);
    assert_int_equal(mesh_publish(&mesh, 1, "t", "1"), 0);
    mesh_later(&mesh, 60000);
    mesh.pipes[0].is_stopped[0] = true; /* member 1 waits for what member 0 knows */
    client = mesh_link(&mesh, 1, 3);
    mesh_later(&mesh, 100);
    mesh_cut(&mesh, client);
    mesh_later(&mesh, 100);
    mesh_link(&mesh, 2, 3);
    settle();
    mesh_assert_got(&mesh, 3, "1:t=1;");
    mesh_down(&mesh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_client_gets_what_its_member_got_late),
        cmocka_unit_test(a_silent_cut_counts_before_it_is_noticed),
        cmocka_unit_test(a_member_that_dies_soon_counts_for_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

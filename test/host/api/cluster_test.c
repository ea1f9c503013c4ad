/* The members' calls, on a cluster of one and from a client of it. */
#include "with_client.h"

static void the_list_is_the_same_for_both(void **state)
{
    (void)state;
    debros_node *const both[] = {node, client};
    for (int i = 0; i < 2; i++) {
        debros_cluster req = {0};
        assert_int_equal(debros_cluster_members(both[i], &req, NULL), 0);
        assert_int_equal(debros_wait(both[i], &req.base), 0);
        assert_int_equal(req.n_members, 1);
        const debros_member *member = &req.members[0];
        assert_string_equal(member->id, debros_node_peer_id(node));
        assert_int_equal(member->role, DEBROS_ROLE_LEADER);
        assert_true(member->connected);
        assert_int_equal(member->lag, 0);
        debros_release(both[i], &req.base);
    }
}

static void the_last_member_stays(void **state)
{
    (void)state;
    debros_cluster req = {.target = debros_node_peer_id(node)};
    assert_int_equal(debros_cluster_remove(client, &req, NULL), 0);
    assert_int_equal(debros_wait(client, &req.base), DEBROS_ENOTFOUND);
    req.target = "nobody";
    assert_int_equal(debros_cluster_remove(client, &req, NULL), 0);
    assert_int_equal(debros_wait(client, &req.base), DEBROS_EINVAL);
    req.target = NULL;
    assert_int_equal(debros_cluster_remove(client, &req, NULL), DEBROS_EINVAL);
}

static void nobody_else_can_lead(void **state)
{
    (void)state;
    debros_cluster req = {0};
    assert_int_equal(debros_cluster_transfer(client, &req, NULL), 0);
    assert_int_not_equal(debros_wait(client, &req.base), 0);
    assert_non_null(strstr(req.base.detail, "no other member can become the leader now"));
    req.target = debros_node_peer_id(node);
    assert_int_equal(debros_cluster_transfer(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), 0); /* it leads already */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_list_is_the_same_for_both),
        cmocka_unit_test(the_last_member_stays),
        cmocka_unit_test(nobody_else_can_lead),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

/* The life of a namespace in a group. */
#include <stdio.h>

#include "shop.h"
#include "sample.h"

#include "runtime/calls/ns_info.h"
#include "sim/groups_cluster.h"

static const debros_ns_info *info_of(struct sim_op *op)
{
    const debros_ns_info *info = NULL;
    assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
    assert_int_equal(dbr_ns_info_decode(&info, &op->request.arena, op->request.sql), 0);
    return info;
}

static uint64_t group_of(const char *ns)
{
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_NS_SHOW, ns);
    uint64_t group = info_of(op)->group;
    sim_op_free(op);
    return group;
}

static bool has_file(int node, const char *path)
{
    struct dbr_fs *fs = sim_disk_fs(f.world.nodes[node].disk);
    return dbr_fs_is_there(fs, path);
}

static void a_group_opens_with_all_voters_and_has_its_own_log(void **state)
{
    (void)state;
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_GROUP_LIST, "");
    const debros_ns_info *info = info_of(op);
    assert_int_equal(info->n_groups, 2);
    for (size_t i = 0; i < 2; i++) {
        const debros_group *group = &info->groups[i];
        assert_int_equal(group->id, i);
        assert_string_equal(group->state, "open");
        assert_int_equal(group->n_namespaces, 1);
        assert_int_equal(group->n_replicas, 3);
        assert_string_not_equal(group->leader, "");
        for (size_t k = 0; k < 3; k++) {
            assert_string_equal(group->replicas[k].state, "wanted");
            assert_in_range(group->replicas[k].role, DEBROS_ROLE_LEADER,
                            DEBROS_ROLE_FOLLOWER);
        }
    }
    sim_op_free(op);
    groups_pass(&f, 1000);
    uint64_t applied = dbr_group_applied(groups_at(&f, 0, 0));
    for (int node = 0; node <= f.client; node++) {
        assert_int_equal(shop_exec(node, INSERT), 0);
        assert_int_equal(shop_rows(f.client - node, DEBROS_LINEARIZABLE), node + 1);
    }
    groups_pass(&f, 5000);
    assert_int_equal(dbr_group_applied(groups_at(&f, 0, 0)), applied);
    assert_false(has_file(0, "db/shop.db"));
}

static void a_namespace_goes_where_it_is_told(void **state)
{
    (void)state;
    assert_int_equal(create_in(1, "shop", DEBROS_NEW_GROUP), DEBROS_EEXISTS);
    assert_int_equal(create_in(1, "Shop", 1), DEBROS_EINVAL);
    assert_int_equal(create_in(1, "a", 2), DEBROS_ENOTFOUND);
    assert_int_equal(create_in(1, "a", 1), 0);
    assert_int_equal(create_in(1, "b", 0), 0);
    assert_int_equal(create_in(1, "c", DEBROS_NEW_GROUP), 0);
    assert_int_equal(group_of("a"), 1);
    assert_int_equal(group_of("b"), 0);
    assert_int_equal(group_of("c"), 2);
    assert_int_not_equal(groups_leader(&f, 1), groups_leader(&f, 2));
    /* An empty group is used again, and an erased name keeps its group. */
    assert_int_equal(tenant_drop(&f, 0, "c", DBR_DROP_ERASE), 0);
    assert_int_equal(create_in(1, "c", 1), DEBROS_ESTATE);
    assert_int_equal(create_in(1, "c", 0), DEBROS_ESTATE);
    assert_int_equal(create_in(1, "d", DEBROS_NEW_GROUP), 0);
    assert_int_equal(group_of("d"), 2);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "c"), 0);
    assert_int_equal(group_of("c"), 2);
}

static void a_cluster_that_asks_for_no_group_has_no_directory(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    assert_int_equal(create_in(1, "a", 1), DEBROS_ENOTFOUND);
    assert_int_equal(create_in(1, "a", 0), 0);
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_GROUP_LIST, "");
    const debros_ns_info *info = info_of(op);
    assert_int_equal(info->n_groups, 1);
    assert_int_equal(info->groups->n_namespaces, 2);
    sim_op_free(op);
    assert_false(f.world.nodes[0].core->access->has_groups);
    assert_false(has_file(0, "groups"));
    fixture_down(&f);
}

static int set(const char *setting, uint64_t value)
{
    struct sim_op *op = tenant_op(&f, 1, DBR_REQUEST_NS_SET, "shop");
    op->request.subject = setting;
    op->request.number = value;
    return tenant_run(&f, op);
}

static void settings_count_at_once(void **state)
{
    (void)state;
    assert_int_equal(set("read_only", 1), 0);
    assert_int_equal(shop_exec(0, INSERT), DEBROS_EACCES);
    assert_int_equal(set("read_only", 0), 0);
    assert_int_equal(shop_exec(0, "INSERT INTO t VALUES(zeroblob(1100000))"), 0);
    assert_int_equal(set("max_size", 1 << 20), 0);
    assert_int_equal(shop_exec(0, INSERT), DEBROS_ENOSPC);
    assert_int_equal(set("max_size", 2 << 20), 0);
    assert_int_equal(shop_exec(0, INSERT), 0);
}

static void it_is_dropped_comes_back_and_is_erased(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "admin");
    assert_int_equal(shop_exec(f.client, INSERT), 0);
    assert_int_equal(tenant_drop(&f, f.client, "shop", DBR_DROP_KEEP), 0);
    for (int node = 0; node <= f.client; node++) {
        assert_int_equal(shop_exec(node, INSERT), DEBROS_ENOTFOUND);
    }
    assert_int_equal(tenant_run(&f, tenant_op(&f, 0, DBR_REQUEST_NS_UNDROP, "shop")), 0);
    assert_int_equal(shop_rows(f.client, DEBROS_LINEARIZABLE), 1);
    assert_int_equal(tenant_grant(&f, 0, "default", "reader"), 0);
    assert_int_equal(tenant_drop(&f, 2, "shop", DBR_DROP_ERASE), 0);
    assert_int_equal(fixture_status(&f, 1, DBR_REQUEST_NS_CREATE, "shop"), 0);
    assert_int_equal(shop_rows(f.client, DEBROS_LINEARIZABLE), DEBROS_EACCES);
    assert_int_equal(shop_rows(0, DEBROS_LINEARIZABLE), DEBROS_ESQL);
    assert_false(has_file(0, "db/shop.db"));
}

/* Its log must not remember that there was no such namespace. */
static void a_write_waits_while_its_group_is_new(void **state)
{
    (void)state;
    struct sim_op *create = begin(create_op(0, "late", DEBROS_NEW_GROUP), 10000);
    groups_pass(&f, 100);
    assert_false(create->done);
    assert_int_equal(tenant_sql(&f, 1, DBR_REQUEST_EXEC, "late", "CREATE TABLE t(id)"),
                     0);
    groups_pass(&f, 500);
    assert_true(create->done);
    assert_int_equal(create->request.status, 0);
    sim_op_free(create);
}

static void a_write_waits_for_the_copy_of_its_new_namespace(void **state)
{
    (void)state;
    int leader = groups_leader(&f, 1);
    for (int i = 0; i < 3; i++) {
        f.world.nodes[i].hanging_group = 1;
        f.world.nodes[i].group_hangs_until = f.world.now + 300;
    }
    struct sim_op *create = begin(create_op(0, "late", 1), 10000);
    while (dbr_access_group(f.world.nodes[leader].core->access, dbr_bytes_str("late")) ==
           0) {
        groups_pass(&f, 1);
    }
    assert_int_equal(
        tenant_sql(&f, leader, DBR_REQUEST_EXEC, "late", "CREATE TABLE t(id)"), 0);
    groups_pass(&f, 500);
    assert_int_equal(create->request.status, 0);
    sim_op_free(create);
}

static void a_grant_expires_in_the_group(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    tenant_become(&f, "default", "reader");
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_GRANT_FOR, "shop");
    op->request.subject = dbr_peer_id_text(&f.world.nodes[f.client].id, id);
    op->request.rights = DBR_RIGHTS_ALL;
    op->request.ttl_s = 3;
    assert_int_equal(tenant_run(&f, op), 0);
    assert_int_equal(shop_exec(f.client, INSERT), 0);
    groups_pass(&f, 3000);
    assert_int_equal(shop_exec(f.client, INSERT), DEBROS_EACCES);
}

static void a_group_works_while_group_0_has_no_leader(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "writer");
    for (int i = 0; i < 3; i++) {
        f.world.nodes[i].disk_hangs_until = f.world.now + 100000;
    }
    sim_crash_node(&f.world, fixture_leader(&f), true);
    for (int i = 0; i < 12; i++) {
        groups_pass(&f, 5000);
        assert_int_equal(shop_exec(f.client, INSERT), 0);
        assert_int_equal(shop_rows(f.client, DEBROS_LINEARIZABLE), i + 1);
        assert_int_equal(groups_leader(&f, 0), -1);
    }
}

static enum debros_health_state health_at(int node)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 1000);
    const debros_health *health = op->request.health;
    size_t i = 0;
    while (i < health->n_checks && strcmp(health->checks[i].name, "groups") != 0) {
        i++;
    }
    assert_true(i < health->n_checks);
    enum debros_health_state found = health->checks[i].state;
    sim_op_free(op);
    return found;
}

static void health_shows_the_groups(void **state)
{
    (void)state;
    groups_pass(&f, 1000);
    assert_int_equal(health_at(0), DEBROS_HEALTHY);
    sim_crash_node(&f.world, 1, false);
    groups_pass(&f, 5000);
    assert_int_equal(health_at(0), DEBROS_DEGRADED);
    sim_crash_node(&f.world, 2, false);
    groups_pass(&f, 5000);
    assert_int_equal(health_at(0), DEBROS_UNHEALTHY);
}

static void assert_copied(const char *ns, uint64_t read_only)
{
    uint32_t group = (uint32_t)group_of(ns);
    const struct dbr_access_namespace *copy = dbr_access_namespace(
        dbr_group_access(groups_at(&f, 0, group)), dbr_bytes_str(ns));
    assert_true(group != 0 && copy != NULL && copy->created != 0);
    assert_int_equal(copy->read_only, read_only);
}

/* `scope` is `ns` or "*". */
static void assert_grant_is_copied(const char *ns, const char *scope, uint32_t rights)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer_id key;
    dbr_peer_id_from_key(&key, (const uint8_t[DBR_PUBLIC_KEY_SIZE]){1});
    const struct dbr_access *copy =
        dbr_group_access(groups_at(&f, 0, (uint32_t)group_of(ns)));
    struct sim_op *op = tenant_op(
        &f, 0, rights != 0 ? DBR_REQUEST_NS_GRANT : DBR_REQUEST_NS_REVOKE, scope);
    op->request.subject = dbr_peer_id_text(&key, id);
    op->request.rights = rights;
    assert_int_equal(tenant_run(&f, op), 0);
    assert_int_equal(dbr_access_rights(copy, &key, dbr_bytes_str(ns)), rights);
}

/* Then a group copies only the news, if these are new namespaces and grants. */
static void many_namespaces_are_spread_and_copied(void **state)
{
    char name[16];
    size_t n_in_first = 0;
    (void)state;
    fixture_up(&f, 1);
    sim_set_for_all(&f.world, "groups", 1);
    for (size_t i = 0; i < DBR_NAMESPACES_MANY + 32; i++) {
        (void)snprintf(name, sizeof(name), "n%zu", i);
        assert_int_equal(create_in(0, name, DEBROS_ANY_GROUP), 0);
        assert_copied(name, 0);
        n_in_first += group_of(name) == 1;
        if (i % 10 == 0) {
            struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_SET, name);
            op->request.subject = "read_only";
            op->request.number = 1;
            assert_int_equal(tenant_run(&f, op), 0);
            assert_copied(name, 1);
        }
    }
    assert_int_equal(n_in_first, (DBR_NAMESPACES_MANY + 32) / directory_at(0)->n_groups);
    for (size_t i = 0; i < 6; i++) {
        const uint32_t rights[] = {DBR_RIGHTS_ALL, DBR_RIGHT_READ, 0};
        assert_grant_is_copied(name, i < 3 ? name : "*", rights[i % 3]);
    }
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(a_group_opens_with_all_voters_and_has_its_own_log),
        TEST_SOAK(SHOP_TEST(a_namespace_goes_where_it_is_told)),
        cmocka_unit_test(a_cluster_that_asks_for_no_group_has_no_directory),
        TEST_SOAK(SHOP_TEST(settings_count_at_once)),
        SHOP_TEST(it_is_dropped_comes_back_and_is_erased),
        TEST_SOAK(SHOP_TEST(a_write_waits_while_its_group_is_new)),
        SHOP_TEST(a_write_waits_for_the_copy_of_its_new_namespace),
        SHOP_TEST(a_grant_expires_in_the_group),
        cmocka_unit_test(many_namespaces_are_spread_and_copied),
        TEST_SOAK(SHOP_TEST(a_group_works_while_group_0_has_no_leader)),
        SHOP_TEST(health_shows_the_groups)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

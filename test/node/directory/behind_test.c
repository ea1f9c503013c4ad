/* A member whose replica of group 0 has an old directory. The index of a watch or of a
 * read is then from another log than the one that this member takes it for. */
#include "shop.h"

#include "frame/wake.h"
#include "sample.h"
#include "sim/keys.h"

#define FEED 7

static struct {
    size_t puts;
    int closed_with;
} got;

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    got.puts += event->type == DEBROS_EVENT_PUT;
    got.closed_with = event->status;
}

/* Returns a member that leads no group. It applies nothing in group 0 for `ms`. */
static int fall_behind(dbr_time ms)
{
    int node = 0;
    while (node == groups_leader(&f, 0) || node == groups_leader(&f, 1) ||
           node == groups_leader(&f, 2)) {
        node++;
    }
    struct sim_node *n = &f.world.nodes[node];
    while (n->apply_running) {
        groups_pass(&f, 1);
    }
    n->apply_running = true;
    sim_push(&f.world, (struct sim_event){.at = f.world.now + ms,
                                          .type = SIM_APPLY,
                                          .node = node,
                                          .incarnation = n->incarnation});
    return node;
}

static uint32_t group_at(int node, const char *ns)
{
    return dbr_access_group(f.world.nodes[node].core->access, dbr_bytes_str(ns));
}

static uint64_t put(const char *ns)
{
    struct sim_op *op =
        keys_put(tenant_op(&f, groups_leader(&f, 0), DBR_REQUEST_EXEC, ns), "k",
                 dbr_bytes_str("v"));
    assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
    uint64_t index = op->request.sql->index;
    sim_op_free(op);
    return index;
}

static struct sim_op *read_op(int node, const char *ns, uint64_t min_index)
{
    struct sim_op *op =
        keys_command(tenant_op(&f, node, DBR_REQUEST_QUERY, ns), DBR_CMD_KV_GET, "k", 1);
    op->request.level = DEBROS_NONE;
    op->request.min_index = min_index;
    return op;
}

static void check_read(struct sim_op *op)
{
    assert_int_equal(sim_test_run(&f.world, op, 20000), 0);
    assert_non_null(keys_row(op, 0));
    sim_op_free(op);
}

static void a_new_namespace_has_its_watches_and_its_reads(void **state)
{
    (void)state;
    static const debros_watch all = {0};
    for (int i = 0; i < 10; i++) { /* group 0 gets the higher index */
        (void)put("default");
    }
    int node = fall_behind(3000);
    assert_int_equal(create_in(groups_leader(&f, 0), "till", 1), 0);
    f.world.event = on_event;
    struct sim_op *watch = tenant_op(&f, node, DBR_REQUEST_WATCH, "till");
    assert_int_equal(tenant_run(&f, keys_watch(watch, &all, FEED)), 0);
    check_read(read_op(node, "till", put("till")));
    groups_pass(&f, 100);
    assert_int_equal(group_at(node, "till"), 0);
    assert_int_equal(got.closed_with, 0);
    assert_int_equal(got.puts, 1);

    groups_pass(&f, 4000);
    (void)put("till");
    groups_pass(&f, 1000);
    assert_int_equal(got.puts, 2);
    assert_int_equal(tenant_drop(&f, 0, "till", DBR_DROP_ERASE), 0);
    groups_pass(&f, 3000);
    assert_int_equal(got.closed_with, DEBROS_ENOTFOUND);
    assert_int_equal(tenant_run(&f, read_op(node, "till", 1)), DEBROS_ENOTFOUND);
}

/* That member does not even know that the cluster has groups. */
static void the_first_group_has_its_watches_and_its_reads(void **state)
{
    (void)state;
    static const debros_watch all = {0};
    fixture_up(&f, 3);
    groups_pass(&f, 2000);
    for (int i = 0; i < 30; i++) { /* group 0 gets the higher index */
        (void)put("default");
    }
    int node = fall_behind(20000);
    assert_int_equal(create_in(groups_leader(&f, 0), "till", DEBROS_NEW_GROUP), 0);
    memset(&got, 0, sizeof(got));
    f.world.event = on_event;
    struct sim_op *watch = tenant_op(&f, node, DBR_REQUEST_WATCH, "till");
    assert_int_equal(tenant_run(&f, keys_watch(watch, &all, FEED)), 0);
    check_read(read_op(node, "till", put("till")));
    groups_pass(&f, 100);
    assert_false(f.world.nodes[node].core->access->has_groups);
    assert_int_equal(got.closed_with, 0);
    assert_int_equal(got.puts, 1);
}

/* The old group stays, and never reaches the index. */
static void a_read_that_waits_for_an_index_follows_a_move(void **state)
{
    (void)state;
    assert_int_equal(create_in(0, "till", 1), 0);
    struct sim_op *move = tenant_op(&f, f.client, DBR_REQUEST_NS_MOVE, "");
    move->request.subject = "shop";
    begin(move, 30000);
    for (int i = 0; i < 5000 && groups_leader(&f, 2) < 0; i++) {
        groups_pass(&f, 1);
    }
    groups_pass(&f, 150);
    int node = fall_behind(8000);
    uint64_t index = 0;
    for (int i = 0; i < 20; i++) {
        index = put("shop");
    }
    assert_int_equal(group_at(node, "shop"), 1);
    check_read(read_op(node, "shop", index));
    groups_pass(&f, 3000);
    assert_true(move->done);
    sim_op_free(move);
}

/* As a member that has asked the leader for the roles while its snapshot came. */
static void the_directory_catches_up_with_roles_that_came_earlier(void **state)
{
    (void)state;
    int node = fall_behind(8000);
    int leader = groups_leader(&f, 0);
    assert_int_equal(create_in(leader, "late", 1), 0);
    groups_pass(&f, 2000);
    f.world.nodes[node].core->access->index = f.world.nodes[leader].core->access->index;
    dbr_wake_all(f.world.nodes[node].core);
    sim_drain(&f.world, node);
    groups_pass(&f, 8000);
    assert_int_equal(dbr_directory_find(directory_at(node), 1)->changed,
                     dbr_directory_find(directory_at(leader), 1)->changed);
    assert_true(f.world.nodes[node].core->directory->read_at + 1000 < f.world.now);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(a_new_namespace_has_its_watches_and_its_reads),
        cmocka_unit_test_teardown(the_first_group_has_its_watches_and_its_reads,
                                  shop_down),
        SHOP_TEST(the_directory_catches_up_with_roles_that_came_earlier),
        SHOP_TEST(a_read_that_waits_for_an_index_follows_a_move)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

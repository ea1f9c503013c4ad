/* A simulated cluster whose namespace "shop", with a table t(id), is in group 1. */
#ifndef DBR_TEST_DIRECTORY_SHOP_H
#define DBR_TEST_DIRECTORY_SHOP_H

#include "directory/state.h"
#include "sim/groups.h"
#include "sim/tenant.h"

#define INSERT "INSERT INTO t VALUES(1)"

static struct fixture f;

static inline struct sim_op *create_op(int node, const char *ns, uint64_t group)
{
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_NS_CREATE_IN, ns);
    op->request.number = group;
    return op;
}

static inline int create_in(int node, const char *ns, uint64_t group)
{
    return tenant_run(&f, create_op(node, ns, group));
}

static inline int shop_exec(int node, const char *sql)
{
    return tenant_sql(&f, node, DBR_REQUEST_EXEC, "shop", sql);
}

static inline int64_t shop_rows(int node, enum debros_level level)
{
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_QUERY, "shop");
    op->statements[0].sql = "SELECT count(*) FROM t";
    op->request.level = level;
    int status = sim_test_run(&f.world, op, 10000);
    int64_t n = status == 0 ? op->request.sql->results->cells->as.integer : status;
    sim_op_free(op);
    return n;
}

/* Gives the request to its node, and does not wait. */
static inline struct sim_op *begin(struct sim_op *op, uint32_t timeout_ms)
{
    op->request.deadline = f.world.now + timeout_ms;
    dbr_list_push_back(&f.world.nodes[op->node].ops, &op->link);
    dbr_core_request(f.world.nodes[op->node].core, &op->request, f.world.now);
    sim_drain(&f.world, op->node);
    return op;
}

static inline const struct dbr_directory *directory_at(int node)
{
    return &f.world.nodes[node].core->directory->table;
}

static inline int shop_up_with(int members)
{
    fixture_up(&f, members);
    groups_pass(&f, 2000);
    return create_in(f.client, "shop", DEBROS_NEW_GROUP) ||
           shop_exec(f.client, "CREATE TABLE t(id)");
}

static inline int shop_up(void **state)
{
    (void)state;
    return shop_up_with(3);
}

static inline int shop_down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

#define SHOP_TEST(name) cmocka_unit_test_setup_teardown(name, shop_up, shop_down)

#endif

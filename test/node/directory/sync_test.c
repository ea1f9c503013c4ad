/* After a revocation has answered, no group takes a write of the key. */
#include "shop.h"
#include "sample.h"
#include "sql/internal.h"

static void hang_group(dbr_time ms)
{
    for (int i = 0; i < 3; i++) {
        f.world.nodes[i].hanging_group = 1;
        f.world.nodes[i].group_hangs_until = f.world.now + ms;
    }
}

static struct sim_op *revoke_op(const char *scope)
{
    static char id[DBR_PEER_ID_TEXT_SIZE];
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_REVOKE, scope);
    op->request.subject = dbr_peer_id_text(&f.world.nodes[f.client].id, id);
    return op;
}

static bool group_allows(const struct dbr_peer_id *key)
{
    const struct dbr_group *group = groups_at(&f, groups_leader(&f, 1), 1);
    return dbr_access_rights(dbr_group_access(group), key, dbr_bytes_str("shop")) != 0;
}

static void a_revocation_waits_for_the_group(void **state)
{
    (void)state;
    static const char *const scopes[] = {"shop", "*"};
    tenant_become(&f, "default", "reader");
    for (size_t i = 0; i < DBR_COUNT(scopes); i++) {
        assert_int_equal(tenant_grant(&f, 1, scopes[i], "writer"), 0);
        assert_true(group_allows(&f.world.nodes[f.client].id));
        assert_int_equal(shop_exec(f.client, INSERT), 0);
        hang_group(300);
        assert_int_equal(tenant_run(&f, revoke_op(scopes[i])), 0);
        assert_false(group_allows(&f.world.nodes[f.client].id));
        assert_int_equal(shop_exec(f.client, INSERT), DEBROS_EACCES);
    }
}

static void a_repeated_revocation_waits_too(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "writer");
    hang_group(4000);
    for (int i = 0; i < 2; i++) {
        struct sim_op *op = revoke_op("shop");
        assert_int_equal(sim_test_run(&f.world, op, 1000), DEBROS_ETIMEDOUT);
        assert_non_null(strstr(op->request.detail, "group 1 "));
        assert_int_equal(strstr(op->request.detail, "changed nothing") != NULL, i);
        sim_op_free(op);
    }
    /* The group does not hold back changes of other namespaces. */
    assert_int_equal(tenant_grant(&f, 0, "default", "reader"), 0);
    assert_true(f.world.now < f.world.nodes[0].group_hangs_until);
    assert_int_equal(tenant_run(&f, revoke_op("shop")), DEBROS_ENOTFOUND);
    assert_false(group_allows(&f.world.nodes[f.client].id));
}

static void the_next_leader_finishes_the_copy(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "writer");
    int leader = groups_leader(&f, 1);
    assert_int_not_equal(leader, 0);
    hang_group(200);
    struct sim_op *op = begin(revoke_op("shop"), 10000);
    groups_pass(&f, 100);
    sim_crash_node(&f.world, leader, true);
    for (int i = 0; i < 1000 && !op->done; i++) {
        groups_pass(&f, 10);
    }
    assert_int_equal(op->request.status, 0);
    assert_false(group_allows(&f.world.nodes[f.client].id));
    sim_op_free(op);
}

static void an_admin_key_ends_in_all_groups(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer_id key = f.world.nodes[f.client].id;
    tenant_become(&f, "*", "admin");
    assert_true(group_allows(&key));
    hang_group(300);
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_NS_REVOKE, "*");
    op->request.subject = dbr_peer_id_text(&key, id);
    assert_int_equal(tenant_run(&f, op), 0);
    assert_false(group_allows(&key));
}

static void a_canceled_command_waits_no_longer(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "writer");
    hang_group(500);
    struct sim_op *op = begin(revoke_op("shop"), 10000);
    groups_pass(&f, 200);
    dbr_core_cancel(f.world.nodes[0].core, &op->request, f.world.now);
    sim_drain(&f.world, 0);
    assert_true(op->done);
    assert_int_equal(op->request.status, DEBROS_ECANCELED);
    sim_op_free(op);
    groups_pass(&f, 1000);
    assert_false(group_allows(&f.world.nodes[f.client].id));
}

/* A member of version 0.8 sends this frame, and would answer before the copy. */
static void an_old_member_cannot_change_roles(void **state)
{
    (void)state;
    const debros_statement statements[] = {
        {.sql = "DELETE FROM clients"},
        {.sql = "DELETE FROM cluster WHERE key GLOB 'operator:*'"}};
    struct dbr_sql_transaction t = {.key.seq = 1,
                                    .ns = DBR_SQL_SYSTEM_NAMESPACE,
                                    .for_user = true,
                                    .statements = statements,
                                    .n_statements = 2};
    int leader = fixture_leader(&f);
    const struct dbr_caller from = {f.world.nodes[(leader + 1) % 3].id,
                                    DBR_CALLER_MEMBER};
    for (int knows = 0; knows < 2; knows++) {
        struct dbr_buf frame = {0};
        t.knows_groups = knows;
        dbr_sql_frame_exec(&frame, 1, 1000, 1, &t);
        dbr_router_recv(dbr_group_sql(groups_at(&f, leader, 0))->router, UINT32_MAX,
                        &from, dbr_bytes(frame.data, frame.len), f.world.now);
        dbr_buf_finish(&frame);
        sim_drain(&f.world, leader);
        groups_pass(&f, 1000);
        assert_int_equal(group_allows(&f.world.nodes[f.client].id), !knows);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(a_revocation_waits_for_the_group),
        SHOP_TEST(a_repeated_revocation_waits_too),
        TEST_SOAK(SHOP_TEST(the_next_leader_finishes_the_copy)),
        SHOP_TEST(an_admin_key_ends_in_all_groups),
        TEST_SOAK(SHOP_TEST(a_canceled_command_waits_no_longer)),
        SHOP_TEST(an_old_member_cannot_change_roles)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

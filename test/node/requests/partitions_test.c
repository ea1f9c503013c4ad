/* The life of a namespace with partitions, and the requests for one of them. */
#include "requests/partitioned.h"

#include "requests/partitions/counts.h"

static const char *partition_of(const char *key, uint32_t count, uint32_t off)
{
    static char name[DBR_PARTITION_NAME_SIZE];
    return dbr_partition_name(name, dbr_bytes_str("kv"),
                              (dbr_partition_of(dbr_bytes_str(key), count) + off) %
                                  count);
}

static void keys_are_spread_over_the_groups_and_the_names_are_hidden(void **state)
{
    (void)state;
    const struct dbr_access *access = f.world.nodes[0].core->access;
    int in_group[3] = {0};
    kv_fill(f.client, 40, "v");
    for (uint32_t i = 0; i < 8; i++) {
        in_group[dbr_access_group(access, dbr_bytes_str(partition_of("a", 8, i)))]++;
    }
    assert_true(in_group[1] == 4 && in_group[2] == 4);
    for (int i = 0; i < 40; i++) {
        assert_int_equal(kv_get_in(i % 4, "kv", key_of(i)), 'v');
        assert_int_equal(kv_get_in(0, partition_of(key_of(i), 8, 0), key_of(i)), 'v');
    }
    struct sim_op *op = kv_op(f.client, DBR_REQUEST_NS_LIST);
    assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
    assert_int_equal(op->request.n_names, 4);
    sim_op_free(op);
    assert_int_equal(create_in(0, "x~01", 0), DEBROS_EINVAL);
    assert_int_equal(tenant_drop(&f, 0, "kv~01", DBR_DROP_KEEP), DEBROS_EINVAL);
    assert_int_equal(tenant_sql(&f, 0, DBR_REQUEST_EXEC, "kv", "CREATE TABLE t(x)"), 0);
}

static void the_member_refuses_what_does_not_belong_into_a_partition(void **state)
{
    (void)state;
    struct sim_op *op = put_op(f.client, "a/1/x", "v");
    op->request.ns = partition_of("a/1", 8, 1);
    assert_int_equal(tenant_run(&f, op), DEBROS_EINVAL);

    /* The caller's own check sees only the first statement. */
    op = put_op(0, "a/1/x", "v");
    op->request.ns = partition_of("a/1", 8, 0);
    op->statements[1] = (debros_statement){.sql = "CREATE TABLE t(x)"};
    op->request.n_statements = 2;
    assert_int_equal(sim_test_run(&f.world, op, 10000), DEBROS_EINVAL);
    assert_non_null(strstr(op->request.detail, "has only keys"));
    sim_op_free(op);
    assert_int_equal(kv_count(0), 0);
}

/* Any text of a statement reaches the node, also over HTTP. */
static void commands_that_the_api_would_not_send_are_refused(void **state)
{
    (void)state;
    kv_fill(0, 10, "v");
    struct sim_op *op = keys_clear(kv_op(0, DBR_REQUEST_QUERY), "k/", 100);
    assert_int_equal(tenant_run(&f, op), DEBROS_EINVAL);
    op = keys_list(kv_op(0, DBR_REQUEST_EXEC), "k/", dbr_bytes(NULL, 0), 100);
    assert_int_equal(tenant_run(&f, op), DEBROS_EINVAL);

    op = keys_clear(kv_op(0, DBR_REQUEST_EXEC), "k/", 100);
    op->statements[1] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT), op->params, 2};
    op->request.n_statements = 2;
    assert_int_equal(tenant_run(&f, op), DEBROS_EINVAL);

    op = keys_command(kv_op(0, DBR_REQUEST_QUERY), DBR_CMD_KV_LIST, "k/", 1);
    assert_int_equal(tenant_run(&f, op), DEBROS_EINVAL);
    op = keys_command(kv_op(0, DBR_REQUEST_QUERY), DBR_CMD_KV_GET, "k/0001", 1);
    op->params[0].type = DEBROS_INTEGER;
    op->params[0].as.integer = 1; /* the rest of the union stays */
    assert_int_equal(tenant_run(&f, op), DEBROS_EINVAL);
    assert_int_equal(kv_count(0), 10);
}

/* The index is of another log than that of the parent, which the client asks first. */
static void a_first_read_with_an_index_does_not_wait_for_it(void **state)
{
    (void)state;
    static const enum debros_level levels[] = {DEBROS_NONE, DEBROS_LINEARIZABLE,
                                               DEBROS_WEAK};
    assert_int_equal(kv_put(0, "a", "v"), 0);
    for (size_t i = 0; i < DBR_COUNT(levels); i++) {
        dbr_partition_counts_finish(f.world.nodes[f.client].core);
        struct sim_op *op =
            keys_command(kv_op(f.client, DBR_REQUEST_QUERY), DBR_CMD_KV_GET, "a", 1);
        op->request.level = levels[i];
        op->request.min_index = 1000000;
        assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
        assert_non_null(keys_row(op, 0));
        sim_op_free(op);
    }
}

static int commit(const char *first, const char *second, int *reason)
{
    static const int32_t expect[] = {1, 1}; /* as debros_kv_commit() sends it */
    struct sim_op *op = put_op(f.client, first, "v");
    op->request.expect = expect;
    op->params[2] = keys_blob(op, dbr_bytes_str(second));
    op->params[3] = op->params[1];
    op->statements[1] =
        (debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT), &op->params[2], 2};
    op->request.n_statements = 2;
    int status = sim_test_run(&f.world, op, 10000);
    *reason = op->request.reason;
    sim_op_free(op);
    return status;
}

static void a_commit_needs_one_prefix_also_within_one_partition(void **state)
{
    (void)state;
    int reason = 0;
    int i = 0;
    while (dbr_partition_of(dbr_bytes_str(key_of(i)), 8) !=
           dbr_partition_of(dbr_bytes_str("a/1"), 8)) {
        i++;
    }
    assert_int_equal(commit("a/1/x", key_of(i), &reason), DEBROS_EINVAL);
    assert_int_equal(reason, DEBROS_REASON_SEVERAL_PARTITIONS);
    assert_int_equal(commit("a/1/x", "a/1", &reason), 0);
    assert_int_equal(kv_count(f.client), 2);
}

/* The first writes are refused, while the client learns the count. */
static void writes_keep_their_order_while_the_count_is_learned(void **state)
{
    (void)state;
    struct sim_op *ops[60];
    uint64_t index = 0;
    for (size_t i = 0; i < DBR_COUNT(ops); i++) {
        ops[i] = begin(put_op(f.client, "a", "v"), 10000);
        groups_pass(&f, 1);
    }
    groups_pass(&f, 1000);
    for (size_t i = 0; i < DBR_COUNT(ops); i++) {
        assert_int_equal(ops[i]->request.status, 0);
        assert_true(ops[i]->request.sql->index >= index);
        index = ops[i]->request.sql->index;
        sim_op_free(ops[i]);
    }
}

static void a_client_with_an_old_count_is_corrected(void **state)
{
    (void)state;
    static const uint32_t counts[] = {16, 2, 0, 4};
    kv_fill(f.client, 30, "old");
    for (size_t i = 0; i < DBR_COUNT(counts); i++) {
        assert_int_equal(tenant_drop(&f, 0, "kv", DBR_DROP_ERASE), 0);
        assert_int_equal(kv_create(counts[i]), 0);
        assert_int_equal(kv_count(1), 0);
        kv_fill(0, 30, "new");
        assert_int_equal(kv_count(f.client), 30);
        assert_int_equal(kv_get_in(2, "kv", key_of(7)), 'n');
    }
}

/* It is not checked against the table of before the creation. */
static void a_write_right_behind_the_creation_gets_into_its_partition(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    groups_pass(&f, 2000);
    int leader = fixture_leader(&f);
    struct sim_op *busy = tenant_op(&f, leader, DBR_REQUEST_NS_CREATE, "busy");
    struct sim_op *create = create_op(leader, "kv", DEBROS_ANY_GROUP);
    create->request.partitions = 2;
    begin(busy, 10000);
    begin(create, 10000);
    kv_wait_for(begin(put_op(leader, "a", "v"), 10000));
    kv_wait_for(create);
    kv_wait_for(busy);
    assert_int_equal(kv_get_in(f.client, "kv", "a"), 'v');
    fixture_down(&f);
}

static void drop_and_undrop_take_all_partitions(void **state)
{
    (void)state;
    kv_fill(f.client, 30, "v");
    assert_int_equal(tenant_drop(&f, 0, "kv", DBR_DROP_KEEP), 0);
    for (int i = 0; i < 10; i++) {
        assert_int_equal(kv_put(1, key_of(i), "w"), DEBROS_ENOTFOUND);
        assert_int_equal(kv_get_in(0, partition_of(key_of(i), 8, 0), key_of(i)),
                         DEBROS_ENOTFOUND);
    }
    assert_int_equal(kv_count(f.client), DEBROS_ENOTFOUND);
    assert_int_equal(tenant_run(&f, kv_op(0, DBR_REQUEST_NS_UNDROP)), 0);
    assert_int_equal(kv_count(f.client), 30);
    assert_int_equal(kv_get_in(1, "kv", key_of(3)), 'v');
}

static void roles_and_settings_count_in_each_group(void **state)
{
    (void)state;
    tenant_become(&f, "default", "reader");
    assert_int_equal(kv_put(f.client, "a", "v"), DEBROS_EACCES);
    assert_int_equal(tenant_grant(&f, 0, "kv", "writer"), 0);
    kv_fill(f.client, 20, "v");
    assert_int_equal(tenant_grant(&f, 0, "kv", ""), 0);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(kv_put(f.client, key_of(i), "w"), DEBROS_EACCES);
    }
    struct sim_op *op = kv_op(0, DBR_REQUEST_NS_SET);
    op->request.subject = "read_only";
    op->request.number = 1;
    assert_int_equal(tenant_run(&f, op), 0);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(kv_put(1, key_of(i), "w"), DEBROS_EACCES);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        KV_TEST(keys_are_spread_over_the_groups_and_the_names_are_hidden),
        KV_TEST(the_member_refuses_what_does_not_belong_into_a_partition),
        KV_TEST(a_first_read_with_an_index_does_not_wait_for_it),
        KV_TEST(commands_that_the_api_would_not_send_are_refused),
        KV_TEST(a_commit_needs_one_prefix_also_within_one_partition),
        KV_TEST(writes_keep_their_order_while_the_count_is_learned),
        KV_TEST(a_client_with_an_old_count_is_corrected),
        cmocka_unit_test(a_write_right_behind_the_creation_gets_into_its_partition),
        TEST_SOAK(KV_TEST(drop_and_undrop_take_all_partitions)),
        KV_TEST(roles_and_settings_count_in_each_group),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

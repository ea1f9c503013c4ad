#include "access/pools.h"

#include "base/detail.h"
#include "command/types.h"
#include "test.h"

#define ID "12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA"

static struct dbr_pool pool;
static debros_detail why;
static struct dbr_pool_holder *last;

static int up(void **state)
{
    (void)state;
    pool = (struct dbr_pool){.kind = DBR_POOL_STREAMS, .size = 16};
    return 0;
}

static int down(void **state)
{
    (void)state;
    dbr_pool_finish(&pool);
    return 0;
}

/* Returns how many slots `ns` has got. */
static size_t fill(const char *ns, uint64_t limit)
{
    struct dbr_pool_holder *holder = NULL;
    size_t n = 0;
    while (dbr_pool_take(&holder, &pool, dbr_bytes_str(ns), limit, &why) == 0) {
        last = holder;
        assert_true(++n <= pool.size);
    }
    assert_int_equal(debros_detail_reason(&why), DEBROS_REASON_QUOTA);
    return n;
}

static void each_namespace_leaves_as_many_as_it_takes(void **state)
{
    (void)state;
    assert_int_equal(fill("a", 0), 8);
    assert_non_null(strstr(why.text, "'a' has 8 streamed results"));
    struct dbr_pool_holder *a = last;
    assert_int_equal(fill("b", 0), 4);
    dbr_pool_remove(&pool, a, 1);
    assert_int_equal(fill("a", 0), 0); /* it holds 7, and 5 are free */
    dbr_pool_remove(&pool, a, 7);
    assert_int_equal(fill("c", 0), 6);
    assert_int_equal(fill("a", 0), 3);
    assert_int_equal(fill("d", 0), 2);
    assert_int_equal(fill("e", 0), 1);
    assert_int_equal(fill("f", 0), 0);
}

static void a_limit_only_makes_the_share_smaller(void **state)
{
    (void)state;
    assert_int_equal(fill("a", 1000), 8);
    assert_int_equal(fill("b", 3), 3);
    assert_non_null(strstr(why.text, "max_streams is 3"));
}

static void a_namespace_without_slots_takes_no_memory(void **state)
{
    (void)state;
    for (uint8_t name = 1; name < 100; name++) {
        dbr_pool_remove(&pool, dbr_pool_add(&pool, dbr_bytes(&name, 1), 2), 2);
    }
    assert_int_equal(HASH_COUNT(pool.holders), 1);
    assert_int_equal(pool.used, 0);
}

static struct dbr_access *table(void)
{
    debros_value cells[] = {dbr_sql_integer(DBR_ACCESS_GRANT),
                            dbr_sql_text("a:" ID),
                            dbr_sql_text("reader"),
                            dbr_sql_integer(DBR_ACCESS_GRANT),
                            dbr_sql_text("b:" ID),
                            dbr_sql_text("reader"),
                            dbr_sql_integer(DBR_ACCESS_SETTING),
                            dbr_sql_text("b:max_streams"),
                            dbr_sql_integer(2)};
    return dbr_access_create(
        &(debros_result){.cells = cells, .n_columns = 3, .n_rows = 3}, 1);
}

static void a_tenant_spends_only_the_shares_of_its_namespaces(void **state)
{
    (void)state;
    struct dbr_access *access = table();
    struct dbr_caller caller = {.kind = DBR_CALLER_TENANT};
    assert_int_equal(dbr_peer_id_parse(&caller.peer, ID, strlen(ID)), 0);
    (void)fill("a", 0);
    assert_memory_equal(dbr_pool_payer(&pool, access, &caller, "a").data, "a", 2);
    assert_memory_equal(dbr_pool_payer(&pool, access, &caller, "other").data, "b", 2);
    dbr_access_destroy(access);
}

static void the_view_names_who_gets_no_more(void **state)
{
    (void)state;
    struct dbr_access *access = table();
    struct dbr_pool_view view;
    (void)fill("a", 6);
    (void)fill("b", 1);
    dbr_pool_view(&view, &pool, access);
    assert_false(view.is_short);
    (void)fill("b", 2);
    dbr_pool_view(&view, &pool, access);
    assert_string_equal(view.ns, "b");
    (void)fill("a", 0);
    dbr_pool_view(&view, &pool, access);
    assert_true(view.is_short && view.held == 7 && view.used == 9);
    assert_string_equal(view.ns, "a");
    dbr_access_destroy(access);
}

static void the_log_has_a_rate_limit(void **state)
{
    (void)state;
    struct dbr_pool_log *log = &pool.log;
    for (dbr_time now = 0; now < DBR_POOL_LOG_MS; now += DBR_POOL_LOG_MS / 4) {
        dbr_pool_refused(log, NULL, pool.kind, dbr_bytes_str("a"), now);
        assert_int_equal(log->n_told, 1);
    }
    dbr_pool_refused(log, NULL, pool.kind, dbr_bytes_str("a"), DBR_POOL_LOG_MS);
    assert_int_equal(log->n_told, 5);
}

static void partitions_spend_the_share_of_their_parent(void **state)
{
    (void)state;
    assert_int_equal(fill("a~00", 3), 3);
    assert_int_equal(fill("a~01", 3) + fill("a", 3), 0);
    assert_int_equal(fill("a~255", 0), 5);
    assert_non_null(strstr(why.text, "'a' has 8"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_namespace_leaves_as_many_as_it_takes),
        TEST(a_limit_only_makes_the_share_smaller),
        TEST(partitions_spend_the_share_of_their_parent),
        TEST(a_namespace_without_slots_takes_no_memory),
        TEST(a_tenant_spends_only_the_shares_of_its_namespaces),
        TEST(the_view_names_who_gets_no_more),
        TEST(the_log_has_a_rate_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

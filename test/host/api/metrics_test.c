/* The metrics that need threads, clocks and disks. test/node/requests/metrics_test.c has
 * those of the core. */
#include <time.h>
#include <unistd.h>

#include "samples.h"
#include "with_client.h"

#define ATTEMPTS 3000 /* of 10 ms: only a failure needs all */

#define RUN(function, on, req)                                                           \
    do {                                                                                 \
        assert_int_equal(function(on, req, NULL), 0);                                    \
        assert_int_equal(debros_wait(on, &(req)->base), 0);                              \
    } while (0)

static double value_at(debros_node *on, const char *series)
{
    debros_metrics req = {0};
    RUN(debros_metrics_get, on, &req);
    double found = sample_of(req.text, series);
    debros_release(on, &req.base);
    return found;
}

static int64_t value(const char *series)
{
    return (int64_t)value_at(node, series);
}

/* The applier notes sizes when it has time. */
static void await_range(debros_node *on, const char *series, double least, double most)
{
    double found = value_at(on, series);
    for (int i = 0; found < least || found > most; i++) {
        assert_true(i < ATTEMPTS);
        harness_sleep_ms(10);
        found = value_at(on, series);
    }
}

static void set(const char *ns, const char *setting, uint64_t number)
{
    debros_ns req = {.ns = ns, .setting = setting, .value = number};
    RUN(debros_ns_set, node, &req);
    debros_release(node, &req.base);
}

static void got_metrics(debros_metrics *req, int status)
{
    assert_int_equal(status, 0);
    assert_string_equal(req->node_id, debros_node_peer_id(node));
    assert_string_equal(req->metrics[0].name, "debros_build_info");
    assert_string_equal(req->metrics[0].samples[0].labels[0].value, DEBROS_VERSION);
    ++*(int *)req->base.data;
}

static void a_client_gets_those_of_its_member(void **state)
{
    (void)state;
    int n = 0;
    debros_metrics reqs[3];
    for (size_t i = 0; i < DBR_COUNT(reqs); i++) {
        reqs[i] = (debros_metrics){.base.data = &n};
        assert_int_equal(debros_metrics_get(client, &reqs[i], got_metrics), 0);
    }
    harness_dispatch_until(client, &n, DBR_COUNT(reqs));
}

static void a_write_moves_the_histograms_of_all_threads(void **state)
{
    (void)state;
    static const char *const names[] = {
        "debros_log_flush_duration_seconds_sum", "debros_apply_duration_seconds_sum",
        "debros_loop_lag_seconds_sum", "process_cpu_seconds_total"};
    const char *sum = "debros_request_duration_seconds_sum{kind='sql_write'}";
    double before[DBR_COUNT(names)];
    bool is_fine = false;
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        before[i] = value_at(node, names[i]);
    }
    assert_int_equal(harness_exec(node, "CREATE TABLE h(a)"), 0);
    int64_t applies = value("debros_apply_duration_seconds_count");
    for (int i = 0; i < 40; i++) { /* later ones may run on the node thread */
        assert_int_equal(harness_exec(client, "INSERT INTO h VALUES (1)"), 0);
        is_fine = is_fine || (int64_t)((value_at(node, sum) * 1e6) + 0.5) % 1000 != 0;
    }
    assert_true(is_fine);
    assert_true(value("debros_apply_duration_seconds_count") >= applies + 80);
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        assert_true(value_at(node, names[i]) > before[i]);
    }
}

static void each_kind_of_request_is_counted(void **state)
{
    (void)state;
    const char *reads = "debros_requests_total{kind='sql_read',status='OK'}";
    const debros_statement select = {.sql = "SELECT 1"};
    debros_node *const callers[] = {node, client};
    int64_t before = value(reads);
    for (size_t i = 0; i < 20; i++) { /* the thread of the caller answers most of them */
        debros_sql req = {.statements = &select, .n_statements = 1, .level = DEBROS_NONE};
        RUN(debros_sql_query, node, &req);
        debros_release(node, &req.base);
    }
    assert_int_equal(value(reads), before + 20);
    for (size_t i = 0; i < DBR_COUNT(callers); i++) {
        debros_kv kv = {.key = dbr_bytes_str("k")};
        debros_dht dht = {0};
        debros_backup backup = {.path = harness_path(&pair.folder, "b"), .replace = true};
        int64_t steps = value("debros_requests_total{kind='backup',status='OK'}");
        RUN(debros_kv_put, callers[i], &kv);
        RUN(debros_kv_get, callers[i], &kv);
        RUN(debros_dht_table, callers[i], &dht);
        debros_release(callers[i], &kv.base);
        debros_release(callers[i], &dht.base);
        assert_int_equal(debros_backup_make(callers[i], &backup, NULL), 0);
        assert_true(value("debros_requests_total{kind='backup',status='OK'}") > steps);
    }
    assert_int_equal(value("debros_requests_total{kind='kv_write',status='OK'}"), 2);
    assert_int_equal(value("debros_requests_total{kind='kv_read',status='OK'}"), 2);
    assert_int_equal(value("debros_requests_total{kind='dht',status='OK'}"), 2);
}

static void a_full_queue_counts_its_lost_messages(void **state)
{
    (void)state;
    const enum debros_overflow ways[] = {DEBROS_DROP_OLDEST, DEBROS_DROP_NEWEST};
    const debros_post posts[] = {{.topic = "t"}, {.topic = "t"}, {.topic = "t"}};
    debros_pubsub publish = {.posts = posts, .n_posts = DBR_COUNT(posts)};
    for (size_t i = 0; i < DBR_COUNT(ways); i++) {
        debros_pubsub req = {.pattern = "t", .overflow = ways[i], .queue_events = 1};
        RUN(debros_subscribe, node, &req);
        debros_release(node, &req.base);
    }
    RUN(debros_publish, node, &publish);
    debros_release(node, &publish.base);
    assert_int_equal(value("debros_subscriptions"), 2);
    assert_int_equal(value("debros_pubsub_messages_total{direction='published'}"), 3);
    assert_int_equal(value("debros_pubsub_messages_total{direction='delivered'}"), 6);
    assert_int_equal(value("debros_pubsub_lost_total{reason='queue_full'}"), 4);
}

static void sizes_follow_the_data(void **state)
{
    (void)state;
    const char *size = "debros_database_size_bytes{namespace='default'}";
    const char *limit = "debros_database_limit_bytes{namespace='default'}";
    assert_int_equal(harness_exec(node, "CREATE TABLE big AS SELECT zeroblob(500000)"),
                     0);
    await_range(node, size, 500000, 600000);
    assert_int_equal(harness_exec(node, "DROP TABLE big"), 0);
    await_range(node, size, 4096, 100000);
    assert_int_equal(value(limit), -1);
    set("default", "max_size", 1 << 20);
    await_range(client, limit, 1 << 20, 1 << 20);
    set("default", "last_backup", 1234);
    assert_int_equal(value("debros_backup_timestamp_seconds{namespace='default'}"), 1234);
    assert_int_equal(value("debros_archived_until_timestamp_seconds"), -1);
    set("*", "archived_until", 1234);
    assert_int_equal(value("debros_archived_until_timestamp_seconds"), 1234);
    set("*", "archived_until", 0);
    assert_true(value("debros_disk_free_bytes") > 0);
    assert_in_range(value("debros_disk_reserve_bytes"), 1 << 20, 1 << 30);
}

static void a_tenant_learns_nothing_of_other_namespaces(void **state)
{
    (void)state;
    debros_net create = {.target = "shop"};
    debros_ns code = {.ns = "shop", .roles = "admin"};
    debros_metrics req = {0};
    debros_config config;
    RUN(debros_ns_create, node, &create);
    RUN(debros_ns_code, node, &code);
    set("default", "last_backup", 1234);
    debros_config_default(&config);
    config.client = true;
    config.invite = code.code;
    debros_node *tenant = harness_create(&config);
    assert_int_equal(harness_start(tenant), 0);
    const debros_statement table = {.sql = "CREATE TABLE t(a)"};
    debros_sql write = {.ns = "shop", .statements = &table, .n_statements = 1};
    RUN(debros_sql_exec, tenant, &write);
    await_range(tenant, "debros_database_size_bytes{namespace='shop'}", 4096, 100000);
    RUN(debros_metrics_get, tenant, &req);
    assert_null(strstr(req.text, "default"));
    assert_null(strstr(req.text, "_system"));
    debros_node_destroy(tenant);
    debros_release(node, &create.base);
    debros_release(node, &code.base);
}

static void the_process_is_this_one(void **state)
{
    (void)state;
#ifndef DBR_LINUX
    assert_in_range(value("process_resident_memory_bytes"), 1 << 20, 1U << 31);
    assert_int_equal(value("process_open_fds"), -1); /* what is unknown is left out */
#else
    int fds[100];
    double start = value_at(node, "process_start_time_seconds");
    int64_t before = value("process_open_fds");
    for (size_t i = 0; i < DBR_COUNT(fds); i++) {
        fds[i] = dup(STDERR_FILENO);
    }
    assert_in_range(value("process_open_fds"), before + 50, before + 150);
    for (size_t i = 0; i < DBR_COUNT(fds); i++) {
        (void)close(fds[i]);
    }
    assert_in_range((uint64_t)start, (uint64_t)time(NULL) - 3600,
                    (uint64_t)time(NULL) + 1);
    assert_true(value_at(node, "process_start_time_seconds") == start);
    assert_true(value("process_max_fds") > before);
    assert_in_range(value("process_threads"), 3, 200);
    assert_in_range(value("process_resident_memory_bytes"), 1 << 20,
                    value("process_virtual_memory_bytes"));
#endif
}

static void a_call_above_max_pending_is_counted(void **state)
{
    (void)state;
    struct harness_folder folder;
    harness_folder_make(&folder);
    debros_config config = harness_config(&folder);
    config.max_pending = 1;
    assert_int_equal(debros_init(&config, NULL), 0);
    debros_node *small = harness_create(&config);
    assert_int_equal(harness_start(small), 0);
    const debros_statement endless = {
        .sql = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i FROM n) "
               "SELECT count(*) FROM n"};
    debros_sql first = {.statements = &endless, .n_statements = 1};
    debros_kv second = {.key = dbr_bytes_str("k")};
    assert_int_equal(debros_sql_query(small, &first, NULL), 0);
    assert_int_equal(debros_kv_put(small, &second, NULL), DEBROS_EBUSY);
    debros_cancel(small, &first.base);
    assert_int_equal(debros_wait(small, &first.base), DEBROS_ECANCELED);
    debros_release(small, &first.base);
    assert_int_equal(
        (int)value_at(small, "debros_requests_total{kind='kv_write',status='EBUSY'}"), 1);
    debros_node_destroy(small);
    harness_folder_remove(&folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_client_gets_those_of_its_member),
        cmocka_unit_test(a_write_moves_the_histograms_of_all_threads),
        cmocka_unit_test(each_kind_of_request_is_counted),
        cmocka_unit_test(a_full_queue_counts_its_lost_messages),
        cmocka_unit_test(sizes_follow_the_data),
        cmocka_unit_test(a_tenant_learns_nothing_of_other_namespaces),
        cmocka_unit_test(the_process_is_this_one),
        cmocka_unit_test(a_call_above_max_pending_is_counted),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

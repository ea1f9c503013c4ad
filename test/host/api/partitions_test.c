/* The calls for keys in a namespace with partitions: a node, and a light client of it. */
#include <stdio.h>
#ifndef _WIN32
#include <sys/resource.h>
#endif

#include "sample.h"
#include "with_client.h"

#define N_KEYS 40
#define LARGE  (1U << 20)

typedef int (*submit)(debros_node *, debros_kv *, debros_kv_cb);

static char keys[N_KEYS][8];

static debros_bytes bytes(const char *text)
{
    return (debros_bytes){(const uint8_t *)text, strlen(text)};
}

static int run(debros_kv *req, submit call)
{
    int err = call(client, req, NULL);
    return err != 0 ? err : debros_wait(client, &req->base);
}

static int once(debros_kv req, submit call)
{
    int err = run(&req, call);
    debros_release(client, &req.base);
    return err;
}

static int create(const char *ns, uint64_t partitions)
{
    debros_ns req = {.ns = ns, .group = DEBROS_ANY_GROUP, .partitions = partitions};
    int err = debros_ns_create_in(client, &req, NULL);
    err = err != 0 ? err : debros_wait(client, &req.base);
    assert_true(err != 0 || req.info->n_partitions == partitions);
    debros_release(client, &req.base);
    return err;
}

static void fill(const char *ns, size_t n, debros_bytes value)
{
    assert_int_equal(create(ns, 4), 0);
    for (size_t i = 0; i < n; i++) {
        (void)snprintf(keys[i], sizeof(keys[i]), "k/%02d", (int)i % N_KEYS);
        const debros_kv put = {.ns = ns, .key = bytes(keys[i]), .value = value};
        assert_int_equal(once(put, debros_kv_put), 0);
    }
}

static void the_number_and_the_name_are_checked(void **state)
{
    (void)state;
    char name[64] = "";
    assert_int_equal(create("a", 1), DEBROS_EINVAL);
    assert_int_equal(create("a", 6), DEBROS_EINVAL);
    assert_int_equal(create("a", 512), DEBROS_EINVAL);
    assert_int_equal(create("a", (UINT64_C(1) << 32) + 2), DEBROS_EINVAL);
    memset(name, 'n', 60);
    assert_int_equal(create(name, 2), DEBROS_EINVAL);
    name[59] = '\0';
    assert_int_equal(create(name, 2), 0);
    assert_int_equal(create(name, 2), DEBROS_EEXISTS);
    assert_int_equal(once((debros_kv){.ns = name, .key = bytes("k")}, debros_kv_put), 0);
}

static void calls_for_several_keys_merge_the_partitions(void **state)
{
    (void)state;
    debros_kv_op ops[N_KEYS + 1] = {[N_KEYS].key = bytes("missing")};
    fill("many", N_KEYS, bytes("v"));
    for (size_t i = 0; i < N_KEYS; i++) {
        ops[i].key = bytes(keys[N_KEYS - 1 - i]);
    }
    debros_kv req = {.ns = "many", .ops = ops, .n_ops = N_KEYS + 1};
    assert_int_equal(run(&req, debros_kv_get_many), 0);
    for (size_t i = 0; i <= N_KEYS; i++) {
        assert_int_equal(req.pairs[i].value.len, i < N_KEYS);
    }
    assert_int_equal(run(&req, debros_kv_commit), DEBROS_EINVAL);
    assert_int_equal(debros_reason(&req.base), DEBROS_REASON_SEVERAL_PARTITIONS);
    req.key = bytes(keys[7]);
    assert_int_equal(run(&req, debros_kv_exists), 0);
    assert_int_equal(req.n_pairs, 1);

    debros_ns show = {.ns = "many"};
    assert_int_equal(debros_ns_show(client, &show, NULL), 0);
    assert_int_equal(debros_wait(client, &show.base), 0);
    assert_true(show.info->keys == N_KEYS && show.info->n_partitions == 4);
    debros_release(client, &show.base);

    req.key = bytes("k/");
    req.limit = 25;
    assert_int_equal(run(&req, debros_kv_clear), 0);
    assert_true(req.number == 25 && req.more);
    req.level = DEBROS_NONE;
    req.base.min_index = UINT32_MAX; /* of another log */
    assert_int_equal(run(&req, debros_kv_list), 0);
    assert_true(req.n_pairs == N_KEYS - 25 && !req.more);
    assert_memory_equal(req.pairs[0].key.data, keys[25], 4);
    debros_release(client, &req.base);
}

static void a_page_ends_where_its_values_are_too_large(void **state)
{
    (void)state;
    static const uint8_t value[LARGE];
    fill("large", 17, (debros_bytes){value, sizeof(value)});
    debros_kv req = {.base.timeout = 600000, .ns = "large", .with_values = true};
    assert_int_equal(run(&req, debros_kv_list), 0);
    size_t n = req.n_pairs;
    assert_true(req.more && n >= 8 && n < 16);
    assert_int_equal(req.pairs[n - 1].value.len, LARGE);
    req.after = bytes(keys[n - 1]);
    assert_int_equal(run(&req, debros_kv_list), 0);
    assert_true(!req.more && req.n_pairs == 17 - n);
    debros_release(client, &req.base);
}

static void a_key_expires_and_a_watch_tells_it(void **state)
{
    (void)state;
    debros_watch watch = {.ns = "short"};
    const debros_event *event = NULL;
    assert_int_equal(create("short", 2), 0);
    assert_int_equal(debros_kv_watch(client, &watch, NULL), 0);
    assert_int_equal(debros_wait(client, &watch.base), 0);
    assert_int_equal(
        once((debros_kv){.ns = "short", .key = bytes("k"), .ttl_ms = 1}, debros_kv_put),
        0);
    do {
        assert_int_equal(debros_next(client, watch.feed, &event, 20000), 0);
    } while (event->type == DEBROS_EVENT_PUT);
    assert_int_equal(event->type, DEBROS_EVENT_DELETE);
    debros_close(client, watch.feed);
    debros_release(client, &watch.base);
}

static void a_partition_takes_no_sql(void **state)
{
    (void)state;
    const debros_statement statement = {.sql = "SELECT 1"};
    debros_sql req = {.ns = "plain~01",
                      .statements = &statement,
                      .n_statements = 1,
                      .level = DEBROS_NONE};
    assert_int_equal(create("plain", 2), 0);
    assert_int_equal(debros_sql_query(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), DEBROS_EINVAL);
    debros_release(node, &req.base);
}

/* Returns the limit before. Windows has none. */
static uint64_t limit_files(uint64_t n)
{
#ifdef _WIN32
    return n;
#else
    struct rlimit before;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){n, before.rlim_max}), 0);
    return before.rlim_cur;
#endif
}

/* A node looks at its limit when it starts, so this one gets its own. */
static void partitions_need_no_open_file_each(void **state)
{
    (void)state;
    struct harness_pair poor;
    uint64_t before = limit_files(512);
    harness_pair_make(&poor);
    client = poor.client;
    int many = create("many", 256);
    int few = create("few", 2);
    client = pair.client;
    harness_pair_end(&poor);
    (void)limit_files(before);
    assert_int_equal(many, 0);
    assert_int_equal(few, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_number_and_the_name_are_checked),
        cmocka_unit_test(calls_for_several_keys_merge_the_partitions),
        TEST_THREAD_SOAK(cmocka_unit_test(a_page_ends_where_its_values_are_too_large)),
        cmocka_unit_test(a_key_expires_and_a_watch_tells_it),
        cmocka_unit_test(a_partition_takes_no_sql),
        TEST_THREAD_SOAK(cmocka_unit_test(partitions_need_no_open_file_each)),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

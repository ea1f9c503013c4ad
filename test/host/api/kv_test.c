/* Keys and values through the public API: a node, and a light client of it. */
#include "sample.h"
#include "with_client.h"

#include <stdio.h>
#include <time.h>

static debros_bytes bytes(const char *text)
{
    return (debros_bytes){(const uint8_t *)text, strlen(text)};
}

typedef int (*submit)(debros_node *, debros_kv *, debros_kv_cb);

static int run(debros_node *at, debros_kv *req, submit call)
{
    int err = call(at, req, NULL);
    return err != 0 ? err : debros_wait(at, &req->base);
}

static int put(const char *key, const char *value)
{
    debros_kv req = {.key = bytes(key), .value = bytes(value)};
    int err = run(client, &req, debros_kv_put);
    debros_release(client, &req.base);
    return err;
}

static void assert_value(const debros_kv *req, const char *value)
{
    assert_int_equal(req->n_pairs, 1);
    assert_int_equal(req->pairs[0].value.len, strlen(value));
    assert_memory_equal(req->pairs[0].value.data, value, strlen(value));
}

static void what_is_put_is_got(void **state)
{
    (void)state;
    debros_kv get = {.key = bytes("a")};
    assert_int_equal(run(client, &get, debros_kv_get),
                     DEBROS_ENOTFOUND); /* no table yet */
    assert_int_equal(put("a", "1"), 0);
    assert_int_equal(run(node, &get, debros_kv_get), 0);
    assert_value(&get, "1");
    debros_release(node, &get.base);
    assert_int_equal(put("a", ""), 0);
    assert_int_equal(run(client, &get, debros_kv_get), 0);
    assert_value(&get, "");
    debros_release(client, &get.base);
    debros_kv gone = {.key = bytes("a")};
    assert_int_equal(run(client, &gone, debros_kv_delete), 0);
    assert_int_equal(run(client, &gone, debros_kv_delete), 0);
    assert_int_equal(run(client, &get, debros_kv_get), DEBROS_ENOTFOUND);
}

static void one_of_several_writers_wins(void **state)
{
    (void)state;
    debros_kv create = {.key = bytes("lock"), .value = bytes("first")};
    assert_int_equal(run(client, &create, debros_kv_create), 0);
    uint8_t version[12];
    assert_int_equal(create.pairs[0].version.len, sizeof(version));
    memcpy(version, create.pairs[0].version.data, sizeof(version));
    debros_release(client, &create.base);
    assert_int_equal(run(client, &create, debros_kv_create), DEBROS_EEXISTS);
    debros_kv cas = {.key = bytes("lock"),
                     .value = bytes("second"),
                     .version = {version, sizeof(version)}};
    assert_int_equal(run(client, &cas, debros_kv_cas), 0);
    debros_release(client, &cas.base);
    assert_int_equal(run(client, &cas, debros_kv_cas), DEBROS_ECONFLICT);
    debros_kv take = {.key = bytes("lock")};
    assert_int_equal(run(client, &take, debros_kv_take), 0);
    assert_value(&take, "second");
    debros_release(client, &take.base);
    assert_int_equal(run(client, &take, debros_kv_take), DEBROS_ENOTFOUND);
}

static void keys_are_listed_in_order(void **state)
{
    (void)state;
    static const char *const keys[] = {"u/2", "u/1", "u/%", "u_", "v", "u/10"};
    for (size_t i = 0; i < DBR_COUNT(keys); i++) {
        assert_int_equal(put(keys[i], keys[i]), 0);
    }
    debros_kv list = {.key = bytes("u/"), .limit = 3, .with_values = true};
    assert_int_equal(run(client, &list, debros_kv_list), 0);
    assert_int_equal(list.n_pairs, 3);
    assert_true(list.more);
    assert_memory_equal(list.pairs[0].key.data, "u/%", 3);
    assert_memory_equal(list.pairs[2].key.data, "u/10", 4);
    assert_int_equal(list.pairs[2].value.len, 4);
    debros_release(client, &list.base);
    list.after = bytes("u/10");
    list.with_values = false;
    assert_int_equal(run(client, &list, debros_kv_list), 0);
    assert_int_equal(list.n_pairs, 1);
    assert_false(list.more);
    assert_int_equal(list.pairs[0].value.len, 0);
    debros_release(client, &list.base);
    debros_kv all = {.key = {(const uint8_t *)"\xff\xff", 2}};
    assert_int_equal(run(client, &all, debros_kv_list), 0);
    assert_int_equal(all.n_pairs, 0);
}

static void limits_are_told(void **state)
{
    (void)state;
    static uint8_t large[(1 << 20) + 1];
    debros_kv req = {.key = {large, 1024}, .value = {large, 1 << 20}};
    assert_int_equal(run(client, &req, debros_kv_put), 0);
    debros_release(client, &req.base);
    debros_kv get = {.key = {large, 1024}};
    assert_int_equal(run(client, &get, debros_kv_get), 0);
    assert_int_equal(get.pairs[0].value.len, 1 << 20);
    debros_release(client, &get.base);
    req.value.len++;
    assert_int_equal(debros_kv_put(client, &req, NULL), DEBROS_ELIMIT);
    req = (debros_kv){.key = {large, 1025}};
    assert_int_equal(debros_kv_put(client, &req, NULL), DEBROS_ELIMIT);
    req = (debros_kv){0};
    assert_int_equal(debros_kv_get(client, &req, NULL), DEBROS_EINVAL);
}

/* Its table is the store's. */
static void sql_cannot_touch_it(void **state)
{
    (void)state;
    assert_int_equal(put("safe", "1"), 0);
    assert_int_equal(harness_exec(node, "DELETE FROM _debros_kv"), DEBROS_EACCES);
    assert_int_equal(harness_exec(node, "SELECT * FROM _debros_kv"), DEBROS_EACCES);
}

/* ---- Time to live ---------------------------------------------------------------- */

static void a_value_ends_on_its_own(void **state)
{
    (void)state;
    debros_kv put = {.key = bytes("t"), .value = bytes("1"), .ttl_ms = 600};
    debros_kv get = {.key = bytes("t")};
    assert_int_equal(run(client, &put, debros_kv_put), 0);
    debros_release(client, &put.base);
    assert_int_equal(run(client, &get, debros_kv_get), 0);
    assert_in_range(get.pairs[0].ttl_ms, 1, 600);
    debros_release(client, &get.base);
    debros_kv touch = {.key = bytes("t"), .ttl_ms = 3600000};
    assert_int_equal(run(client, &touch, debros_kv_touch), 0);
    debros_release(client, &touch.base);
    assert_int_equal(run(client, &get, debros_kv_get), 0);
    assert_in_range(get.pairs[0].ttl_ms, 3500000, 3600000);
    debros_release(client, &get.base);
    touch.ttl_ms = 1;
    assert_int_equal(run(client, &touch, debros_kv_touch), 0);
    debros_release(client, &touch.base);
    int err = 0;
    for (int i = 0; i < 200 && err == 0; i++) { /* 10 s */
        nanosleep(&(struct timespec){.tv_nsec = 50000000}, NULL);
        err = run(client, &get, debros_kv_get);
        debros_release(client, &get.base);
    }
    assert_int_equal(err, DEBROS_ENOTFOUND);
    assert_int_equal(run(client, &touch, debros_kv_touch), DEBROS_ENOTFOUND);
    touch.ttl_ms = UINT64_MAX;
    assert_int_equal(debros_kv_touch(client, &touch, NULL), DEBROS_ELIMIT);
}

/* ---- Numbers and several keys ---------------------------------------------------- */

static void numbers_are_added(void **state)
{
    (void)state;
    static const struct {
        const char *value; /* NULL: what the last one left */
        int64_t delta;
        int err;
        int64_t sum;
    } cases[] = {{NULL, 5, 0, 5},
                 {NULL, -12, 0, -7},
                 {"9223372036854775806", 1, 0, INT64_MAX},
                 {NULL, 1, DEBROS_ECONFLICT, 0},
                 {"-9223372036854775807", -1, 0, INT64_MIN},
                 {NULL, -1, DEBROS_ECONFLICT, 0},
                 {"007", 1, DEBROS_ECONFLICT, 0},
                 {"1.5", 1, DEBROS_ECONFLICT, 0},
                 {"", 1, DEBROS_ECONFLICT, 0}};
    for (size_t i = 0; i < DBR_COUNT(cases); i++) {
        debros_kv add = {.key = bytes("n"), .delta = cases[i].delta};
        if (cases[i].value != NULL) {
            assert_int_equal(put("n", cases[i].value), 0);
        }
        assert_int_equal(run(client, &add, debros_kv_add), cases[i].err);
        if (cases[i].err == 0) {
            assert_true(add.number == cases[i].sum);
        }
        debros_release(client, &add.base);
    }
}

static void many_are_read_at_once(void **state)
{
    (void)state;
    debros_kv_op ops[129] = {{.key = bytes("m2")}, {.key = bytes("none")},
                             {.key = bytes("m1")}, {.key = bytes("m2")}};
    assert_int_equal(put("m1", "1"), 0);
    assert_int_equal(put("m2", "2"), 0);
    debros_kv many = {.ops = ops, .n_ops = 4};
    assert_int_equal(run(client, &many, debros_kv_get_many), 0);
    assert_int_equal(many.n_pairs, 4);
    assert_memory_equal(many.pairs[0].value.data, "2", 1);
    assert_int_equal(many.pairs[1].version.len, 0);
    assert_memory_equal(many.pairs[2].value.data, "1", 1);
    assert_memory_equal(many.pairs[3].key.data, "m2", 2);
    debros_release(client, &many.base);
    many.n_ops = 129;
    assert_int_equal(debros_kv_get_many(client, &many, NULL), DEBROS_ELIMIT);
}

static void all_happen_or_none(void **state)
{
    (void)state;
    debros_kv_op ops[] = {
        {.type = DEBROS_KV_CHECK, .key = bytes("c/new")},
        {.type = DEBROS_KV_CREATE, .key = bytes("c/new"), .value = bytes("1")},
        {.type = DEBROS_KV_ADD, .key = bytes("c/n"), .delta = 3},
        {.type = DEBROS_KV_DELETE, .key = bytes("c/old")},
        {.type = DEBROS_KV_GET, .key = bytes("c/new")}};
    debros_kv commit = {.ops = ops, .n_ops = DBR_COUNT(ops)};
    assert_int_equal(put("c/old", "0"), 0);
    assert_int_equal(run(client, &commit, debros_kv_commit), 0);
    assert_int_equal(commit.n_pairs, DBR_COUNT(ops));
    assert_memory_equal(commit.pairs[2].value.data, "3", 1);
    assert_memory_equal(commit.pairs[4].value.data, "1", 1);
    assert_memory_equal(commit.pairs[4].version.data, commit.pairs[1].version.data, 12);
    uint8_t version[12];
    memcpy(version, commit.pairs[1].version.data, sizeof(version));
    debros_release(client, &commit.base);
    /* The second time the first condition fails, then a later one. */
    assert_int_equal(run(client, &commit, debros_kv_commit), DEBROS_ECONFLICT);
    assert_int_equal(commit.number, 1);
    debros_release(client, &commit.base);
    ops[0].version = (debros_bytes){version, sizeof(version)};
    ops[1].type = DEBROS_KV_PUT;
    ops[3] = (debros_kv_op){.type = DEBROS_KV_TOUCH, .key = bytes("c/old"), .ttl_ms = 9};
    assert_int_equal(run(client, &commit, debros_kv_commit), DEBROS_ECONFLICT);
    assert_int_equal(commit.number, 4);
    debros_release(client, &commit.base);
    debros_kv list = {.key = bytes("c/"), .with_values = true};
    assert_int_equal(run(client, &list, debros_kv_list), 0);
    assert_int_equal(list.n_pairs, 2);
    assert_memory_equal(list.pairs[0].value.data, "3", 1);
    assert_memory_equal(list.pairs[1].version.data, version, sizeof(version));
    debros_release(client, &list.base);
}

static void take_version(uint8_t version[12], const char *key)
{
    debros_kv req = {.key = bytes(key), .value = bytes("kept")};
    assert_int_equal(run(client, &req, debros_kv_put), 0);
    memcpy(version, req.pairs[0].version.data, 12);
    debros_release(client, &req.base);
}

/* The operation that fails, from 1; 0: none. */
static int64_t find_conflict(const debros_kv_op *ops, size_t n)
{
    debros_kv commit = {.ops = ops, .n_ops = n};
    int err = run(client, &commit, debros_kv_commit);
    assert_int_equal(err, commit.number != 0 ? DEBROS_ECONFLICT : 0);
    debros_release(client, &commit.base);
    return commit.number;
}

static void a_delete_keeps_its_condition(void **state)
{
    (void)state;
    uint8_t old[12], first[12], second[12];
    take_version(old, "d/2");
    take_version(first, "d/1");
    take_version(second, "d/2");
    debros_kv_op ops[] = {
        {.type = DEBROS_KV_DELETE, .key = bytes("d/1"), .version = {first, 12}},
        {.type = DEBROS_KV_GET, .key = bytes("d/2")},
        {.type = DEBROS_KV_DELETE, .key = bytes("d/2"), .version = {old, 12}},
        {.type = DEBROS_KV_CREATE, .key = bytes("d/1"), .value = bytes("new")},
        {.type = DEBROS_KV_CREATE, .key = bytes("d/1")}};
    assert_int_equal(find_conflict(ops, 5), 3);
    ops[2].version.data = second;
    assert_int_equal(find_conflict(ops, 5), 5);
    debros_kv commit = {.ops = ops, .n_ops = 4};
    assert_int_equal(run(client, &commit, debros_kv_commit), 0);
    assert_int_equal(commit.n_pairs, 4);
    assert_int_equal(commit.pairs[0].version.len + commit.pairs[2].version.len, 0);
    assert_memory_equal(commit.pairs[1].value.data, "kept", 4);
    assert_int_equal(commit.pairs[3].version.len, 12);
    debros_release(client, &commit.base);
    assert_int_equal(find_conflict(ops, 1), 1);     /* it has another version */
    assert_int_equal(find_conflict(ops + 2, 1), 1); /* it is gone */
}

static void each_operation_can_be_a_delete_with_a_version(void **state)
{
    (void)state;
    char keys[128][8];
    uint8_t versions[128][12];
    debros_kv_op ops[128];
    for (unsigned i = 0; i < DBR_COUNT(ops); i++) {
        (void)snprintf(keys[i], sizeof(keys[i]), "e/%u", i);
        take_version(versions[i], keys[i]);
        ops[i] = (debros_kv_op){.type = DEBROS_KV_DELETE,
                                .key = bytes(keys[i]),
                                .version = {versions[i], 12}};
    }
    assert_int_equal(find_conflict(ops, DBR_COUNT(ops)), 0);
    ops[0].version.len = 5;
    debros_kv commit = {.ops = ops, .n_ops = 1};
    assert_int_equal(debros_kv_commit(client, &commit, NULL), DEBROS_EINVAL);
}

static void a_transaction_has_a_limit(void **state)
{
    (void)state;
    static uint8_t large[1 << 20];
    debros_kv_op ops[16];
    for (size_t i = 0; i < 16; i++) {
        ops[i] = (debros_kv_op){.type = DEBROS_KV_PUT,
                                .key = bytes("large"),
                                .value = {large, sizeof(large)}};
    }
    debros_kv commit = {.ops = ops, .n_ops = 16};
    assert_int_equal(run(client, &commit, debros_kv_commit), DEBROS_ELIMIT);
    commit.n_ops = 15;
    assert_int_equal(run(client, &commit, debros_kv_commit), 0);
    debros_release(client, &commit.base);
}

static void a_prefix_is_cleared(void **state)
{
    (void)state;
    assert_int_equal(put("x/1", ""), 0);
    assert_int_equal(put("x/2", ""), 0);
    assert_int_equal(put("x/3", ""), 0);
    assert_int_equal(put("x0", ""), 0);
    debros_kv clear = {.key = bytes("x/"), .limit = 2};
    assert_int_equal(run(client, &clear, debros_kv_clear), 0);
    assert_int_equal(clear.number, 2);
    assert_true(clear.more);
    debros_release(client, &clear.base);
    assert_int_equal(run(client, &clear, debros_kv_clear), 0);
    assert_int_equal(clear.number, 1);
    assert_false(clear.more);
    debros_release(client, &clear.base);
    debros_kv get = {.key = bytes("x0")};
    assert_int_equal(run(client, &get, debros_kv_get), 0);
    debros_release(client, &get.base);
    clear.key = (debros_bytes){NULL, 0}; /* forgotten, and not "all" */
    assert_int_equal(debros_kv_clear(client, &clear, NULL), DEBROS_EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_put_is_got),
        cmocka_unit_test(one_of_several_writers_wins),
        cmocka_unit_test(keys_are_listed_in_order),
        cmocka_unit_test(limits_are_told),
        cmocka_unit_test(sql_cannot_touch_it),
        cmocka_unit_test(a_value_ends_on_its_own),
        cmocka_unit_test(numbers_are_added),
        cmocka_unit_test(many_are_read_at_once),
        cmocka_unit_test(all_happen_or_none),
        cmocka_unit_test(a_delete_keeps_its_condition),
        cmocka_unit_test(each_operation_can_be_a_delete_with_a_version),
        TEST_THREAD_SOAK(cmocka_unit_test(a_transaction_has_a_limit)),
        cmocka_unit_test(a_prefix_is_cleared),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

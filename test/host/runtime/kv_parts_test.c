/* Values that are larger than one answer when they are together. */
#include "api/with_client.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

#define LARGE  (1u << 20)
#define N_KEYS 20u /* more than 16 MiB */

static uint8_t value[LARGE];
static char names[N_KEYS][8];

static int run(debros_node *at, debros_kv *req,
               int (*submit)(debros_node *, debros_kv *, debros_kv_cb))
{
    int err = submit(at, req, NULL);
    return err != 0 ? err : debros_wait(at, &req->base);
}

static debros_bytes name_of(size_t i)
{
    return (debros_bytes){(const uint8_t *)names[i], strlen(names[i])};
}

static void put(debros_node *at, size_t i, uint8_t first)
{
    value[0] = first;
    debros_kv req = {.key = name_of(i), .value = {value, sizeof(value)}};
    assert_int_equal(run(at, &req, debros_kv_put), 0);
    debros_release(at, &req.base);
}

static int set_up_values(void **state)
{
    int err = set_up(state);
    for (size_t i = 0; i < N_KEYS; i++) {
        snprintf(names[i], sizeof(names[i]), "p/%02zu", i);
        put(node, i, (uint8_t)i);
    }
    return err;
}

static void a_list_comes_page_by_page(void **state)
{
    (void)state;
    for (int k = 0; k < 2; k++) {
        debros_node *at = k == 0 ? node : client;
        debros_kv list = {.key = {(const uint8_t *)"p/", 2}, .with_values = true};
        size_t n = 0;
        size_t n_pages = 0;
        bool more = true;
        while (more) {
            assert_int_equal(run(at, &list, debros_kv_list), 0);
            assert_true(list.n_pairs > 0);
            for (size_t i = 0; i < list.n_pairs; i++, n++) {
                assert_int_equal(list.pairs[i].value.len, LARGE);
                assert_int_equal(list.pairs[i].value.data[0], n);
            }
            more = list.more;
            n_pages++;
            debros_release(at, &list.base);
            list.after = name_of(n - 1);
        }
        assert_int_equal(n, N_KEYS);
        assert_in_range(n_pages, 2, 4);
    }
}

static void many_keys_are_read_in_parts(void **state)
{
    debros_kv_op ops[N_KEYS + 2] = {{.type = DEBROS_KV_GET}};
    (void)state;
    for (size_t i = 0; i < N_KEYS; i++) {
        ops[i].key = name_of(N_KEYS - 1 - i);
    }
    ops[N_KEYS].key = (debros_bytes){(const uint8_t *)"none", 4};
    ops[N_KEYS + 1].key = name_of(3);
    debros_kv many = {.ops = ops, .n_ops = DBR_COUNT(ops)};
    assert_int_equal(run(client, &many, debros_kv_get_many), 0);
    assert_int_equal(many.n_pairs, DBR_COUNT(ops));
    for (size_t i = 0; i < N_KEYS; i++) {
        assert_int_equal(many.pairs[i].value.len, LARGE);
        assert_int_equal(many.pairs[i].value.data[0], N_KEYS - 1 - i);
        assert_int_equal(many.pairs[i].version.len, 12);
    }
    assert_int_equal(many.pairs[N_KEYS].version.len, 0);
    assert_int_equal(many.pairs[N_KEYS + 1].value.data[0], 3);
    debros_release(client, &many.base);
}

#define CHANGES 10 /* each may let a part be read again, which takes a while */

static atomic_bool is_over;

/* Two keys that always have the same first byte. */
static void *write_on(void *data)
{
    (void)data;
    for (uint8_t n = 100; n < 100 + CHANGES; n++) {
        debros_kv_op ops[] = {{DEBROS_KV_PUT, name_of(0), {&n, 1}, {0}, 0, 0, {0}},
                              {DEBROS_KV_PUT, name_of(19), {&n, 1}, {0}, 0, 0, {0}}};
        debros_kv both = {.ops = ops, .n_ops = 2};
        assert_int_equal(run(node, &both, debros_kv_commit), 0);
        debros_release(node, &both.base);
        nanosleep(&(struct timespec){.tv_nsec = 20000000}, NULL);
    }
    atomic_store(&is_over, true);
    return NULL;
}

/* What is read in parts is as it was at one moment, or the call says that it cannot be.
 */
static void values_that_change_belong_together(void **state)
{
    debros_kv_op ops[N_KEYS] = {{.type = DEBROS_KV_GET}};
    pthread_t writer;
    (void)state;
    for (size_t i = 0; i < N_KEYS; i++) {
        ops[i].key = name_of(i);
    }
    assert_int_equal(pthread_create(&writer, NULL, write_on, NULL), 0);
    for (bool was_over = false; !was_over;) {
        was_over = atomic_load(&is_over);
        debros_kv many = {.ops = ops, .n_ops = N_KEYS};
        int err = run(client, &many, debros_kv_get_many);
        assert_true(err == 0 || (err == DEBROS_EBUSY && !was_over));
        if (err == 0 && many.pairs[0].value.len == 1) {
            assert_int_equal(many.pairs[19].value.len, 1);
            assert_int_equal(many.pairs[0].value.data[0], many.pairs[19].value.data[0]);
        }
        debros_release(client, &many.base);
    }
    pthread_join(writer, NULL);
}

static void a_key_exists_without_its_value(void **state)
{
    (void)state;
    debros_kv exists = {.key = name_of(5)};
    assert_int_equal(run(client, &exists, debros_kv_exists), 0);
    assert_int_equal(exists.n_pairs, 1);
    assert_int_equal(exists.pairs[0].value.len, 0);
    assert_int_equal(exists.pairs[0].version.len, 12);
    debros_release(client, &exists.base);
    exists.key.len--; /* others begin so */
    assert_int_equal(run(client, &exists, debros_kv_exists), 0);
    assert_int_equal(exists.n_pairs, 0);
    exists.ns = "nowhere";
    assert_int_equal(run(client, &exists, debros_kv_exists), DEBROS_ENOTFOUND);
    exists = (debros_kv){0};
    assert_int_equal(debros_kv_exists(client, &exists, NULL), DEBROS_EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_list_comes_page_by_page),
        cmocka_unit_test(many_keys_are_read_in_parts),
        cmocka_unit_test(a_key_exists_without_its_value),
        cmocka_unit_test(values_that_change_belong_together),
    };
    return cmocka_run_group_tests(tests, set_up_values, tear_down);
}

#include "api/with_seal.h"

static void writes_after_a_removal_use_the_new_key(void **state)
{
    (void)state;
    create_seal("rotated");
    assert_int_equal(put(client, seal, "old", dbr_bytes_str("1")), 0);
    assert_int_equal(manage(debros_seal_remove, node, ABSENT), 0);
    assert_int_equal(put(client, seal, "new", dbr_bytes_str("2")), 0);
    assert_hex(get(node, NULL, "new", 0).data, 5, "01 02000000");
    assert_text(get(node, seal, "new", 0), "2");
    assert_text(get(node, seal, "old", 0), "1");
}

static void writes_that_wait_for_keys_keep_their_order(void **state)
{
    (void)state;
    static debros_kv writes[50];
    create_seal("order");
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        writes[i] = (debros_kv){.seal = seal, .key = dbr_bytes_str("turn")};
        assert_int_equal(
            (i % 2 ? debros_kv_delete : debros_kv_create)(client, &writes[i], NULL), 0);
    }
    for (size_t i = 0; i < DBR_COUNT(writes); i++) {
        assert_int_equal(debros_wait(client, &writes[i].base), 0);
    }
}

static void note(debros_kv *req, int status)
{
    *(int *)req->base.data = status;
}

static void a_call_that_waits_for_keys_ends_like_any_other(void **state)
{
    (void)state;
    struct harness_pair alone;
    int status = 1;
    harness_pair_make(&alone);
    assert_int_equal(harness_stop(alone.node), 0);
    debros_kv req = {
        .base = {.data = &status, .timeout = 20}, .seal = "a", .key = dbr_bytes_str("a")};
    assert_int_equal(RUN(debros_kv_put, alone.client, req), DEBROS_ETIMEDOUT);
    req.base.timeout = 0;
    assert_int_equal(debros_kv_put(alone.client, &req, NULL), 0);
    debros_cancel(alone.client, &req.base);
    assert_int_equal(debros_wait(alone.client, &req.base), DEBROS_ECANCELED);
    assert_int_equal(debros_kv_put(alone.client, &req, note), 0);
    harness_pair_end(&alone);
    assert_int_equal(status, DEBROS_ECANCELED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_after_a_removal_use_the_new_key),
        cmocka_unit_test(writes_that_wait_for_keys_keep_their_order),
        cmocka_unit_test(a_call_that_waits_for_keys_ends_like_any_other),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

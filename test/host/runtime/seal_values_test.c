#include "api/with_seal.h"

static void plain_moved_and_changed_values_are_refused(void **state)
{
    (void)state;
    create_seal("moved");
    assert_int_equal(put(node, seal, "a", dbr_bytes_str("4111")), 0);
    debros_bytes stored = get(node, NULL, "a", 0);
    uint8_t copy[4 + 45];
    assert_int_equal(stored.len, sizeof(copy));
    assert_text(get(client, seal, "a", 0), "4111");
    assert_int_equal(put(node, NULL, "b", stored), 0);
    get(client, seal, "b", DEBROS_EAUTH);
    assert_int_equal(put(node, NULL, "b", dbr_bytes_str("")), 0);
    get(client, seal, "b", DEBROS_EAUTH);
    for (size_t i = 0; i < sizeof(copy); i++) {
        memcpy(copy, stored.data, sizeof(copy));
        copy[i] ^= 2;
        assert_int_equal(put(node, NULL, "a", dbr_bytes(copy, sizeof(copy))), 0);
        get(client, seal, "a", DEBROS_EAUTH);
    }
    debros_kv take = {.seal = seal, .key = dbr_bytes_str("a")};
    assert_int_equal(RUN(debros_kv_take, client, take), DEBROS_EAUTH);
    assert_int_equal(debros_reason(&take.base), DEBROS_REASON_RESULT_LOST);
}

static void calls_with_several_keys_use_the_seal(void **state)
{
    (void)state;
    create_seal("many");
    debros_kv_op ops[] = {{.type = DEBROS_KV_PUT,
                           .key = dbr_bytes_str("m1"),
                           .value = dbr_bytes_str("one")},
                          {.type = DEBROS_KV_CREATE, .key = dbr_bytes_str("m2")},
                          {.key = dbr_bytes_str("m1")},
                          {.key = dbr_bytes_str("none")}};
    debros_kv req = {.seal = seal, .ops = ops, .n_ops = 4};
    assert_int_equal(RUN(debros_kv_commit, client, req), 0);
    assert_text(req.pairs[2].value, "one");
    assert_int_equal(RUN(debros_kv_get_many, client, req), 0);
    assert_text(req.pairs[0].value, "one");
    assert_text(req.pairs[1].value, "");
    assert_text(req.pairs[2].value, "one");
    assert_int_equal(req.pairs[3].version.len, 0);
    ops[3].type = DEBROS_KV_ADD;
    assert_int_equal(RUN(debros_kv_commit, client, req), DEBROS_EINVAL);

    assert_int_equal(put(node, NULL, "m3", dbr_bytes_str("plain")), 0);
    debros_kv list = {
        .seal = seal, .key = dbr_bytes_str("m"), .with_values = true, .limit = 2};
    assert_int_equal(RUN(debros_kv_list, client, list), 0);
    assert_true(list.more);
    assert_text(list.pairs[0].value, "one");
    list.limit = 3;
    assert_int_equal(RUN(debros_kv_list, client, list), DEBROS_EAUTH);
    list.with_values = false;
    assert_int_equal(RUN(debros_kv_list, client, list), 0);
}

static void the_limits_are_exact(void **state)
{
    (void)state;
    static uint8_t large[1 << 20];
    create_seal("large");
    assert_int_equal(put(client, seal, "l", dbr_bytes(large, 1048532)), DEBROS_ELIMIT);
    assert_int_equal(put(client, seal, "l", dbr_bytes(large, 1048531)), 0);
    assert_int_equal(get(node, seal, "l", 0).len, 1048531);
    debros_post post = {.topic = "t", .payload = {large, 1044419}};
    debros_pubsub req = {.seal = seal, .posts = &post, .n_posts = 1};
    assert_int_equal(RUN(debros_publish, client, req), 0);
    post.payload.len++;
    assert_int_equal(RUN(debros_publish, client, req), DEBROS_ELIMIT);
    post.topic = NULL;
    assert_int_equal(RUN(debros_publish, client, req), DEBROS_EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(plain_moved_and_changed_values_are_refused),
        cmocka_unit_test(calls_with_several_keys_use_the_seal),
        cmocka_unit_test(the_limits_are_exact),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

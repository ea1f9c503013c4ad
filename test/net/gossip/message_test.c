#include "gossip/message.h"

#include "test.h"
#include "vectors.h"

static struct dbr_buf sign(void)
{
    const uint8_t seed[32] = {[31] = 1};
    struct dbr_keypair key;
    struct dbr_buf out = {0};
    dbr_keypair_from_seed(&key, seed);
    assert_int_equal(dbr_gossip_message_sign(&out, &key, 1, dbr_bytes_str("t1"),
                                             dbr_bytes_str("hello")),
                     0);
    return out;
}

static int check(const uint8_t *data, size_t len)
{
    struct dbr_gossip_message message;
    int err = dbr_gossip_message_decode(&message, dbr_bytes(data, len));
    return err != 0 ? err : dbr_gossip_message_verify(&message);
}

static void the_bytes_are_those_of_js_libp2p(void **state)
{
    (void)state;
    json_t *all = vectors_load("js-vectors.json");
    struct dbr_buf out = sign();
    assert_hex(out.data, out.len, vectors_text(vectors_get(all, "pubsub"), "signed"));
    assert_int_equal(check(out.data, out.len), 0);
    dbr_buf_finish(&out);
    json_decref(all);
}

static void every_change_is_refused(void **state)
{
    (void)state;
    struct dbr_buf out = sign();
    for (size_t i = 0; i < out.len; i++) {
        assert_int_not_equal(check(out.data, i), 0);
        out.data[i] ^= 1;
        assert_int_not_equal(check(out.data, out.len), 0);
        out.data[i] ^= 1;
    }
    dbr_buf_str(&out, "?\001x");
    for (int field = 1; field < 8; field++) {
        out.data[out.len - 3] = (uint8_t)(field << 3 | 2);
        assert_int_equal(check(out.data, out.len), DEBROS_EPROTO);
    }
    dbr_buf_finish(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_bytes_are_those_of_js_libp2p),
        cmocka_unit_test(every_change_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "cluster/members/stamp.h"

#include "fixture.h"

static void only_its_maker_takes_a_stamp(void **state)
{
    (void)state;
    const struct dbr_keypair maker = fixture_key(1);
    const struct dbr_keypair other = fixture_key(2);
    const debros_bytes cluster = dbr_bytes_str("a");
    struct dbr_buf out = {0};
    dbr_stamp_encode(&out, 7, &maker, cluster);
    const debros_bytes bytes = dbr_bytes(out.data, out.len);
    assert_int_equal(dbr_stamp_decode(bytes, &maker, cluster), 7);
    assert_false(dbr_stamp_decode(bytes, &other, cluster));
    assert_false(dbr_stamp_decode(bytes, &maker, dbr_bytes_str("b")));
    for (size_t i = 0; i < out.len; i++) {
        assert_false(dbr_stamp_decode(dbr_bytes(out.data, i), &maker, cluster));
        out.data[i] ^= 1;
        assert_false(dbr_stamp_decode(bytes, &maker, cluster));
        out.data[i] ^= 1;
    }
    dbr_buf_finish(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_its_maker_takes_a_stamp)};
    return dbr_crypto_init() != 0 || cmocka_run_group_tests(tests, NULL, NULL);
}

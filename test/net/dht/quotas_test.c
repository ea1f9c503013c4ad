#include "test.h"

#include "dht/records/quotas.h"
#include "fault.h"
#include "peers.h"

static void what_is_added_is_counted_until_it_is_taken(void **state)
{
    (void)state;
    struct dbr_dht_quotas quotas = {0};
    struct dbr_peer_id a = peer_of(1);
    struct dbr_peer_id b = peer_of(2);
    assert_true(dbr_dht_quotas_add(&quotas, &a));
    assert_true(dbr_dht_quotas_add(&quotas, &a));
    assert_true(dbr_dht_quotas_add(&quotas, &b));
    assert_int_equal(dbr_dht_quotas_of(&quotas, &a), 2);
    dbr_dht_quotas_take(&quotas, &a);
    dbr_dht_quotas_take(&quotas, &b);
    assert_int_equal(dbr_dht_quotas_of(&quotas, &a), 1);
    assert_int_equal(dbr_dht_quotas_of(&quotas, &b), 0);
    for (size_t n = 0;; n++) {
        fault_after(n);
        bool added = dbr_dht_quotas_add(&quotas, &b);
        if (!fault_off()) {
            assert_true(added);
            break;
        }
        assert_false(added);
        assert_int_equal(dbr_dht_quotas_of(&quotas, &b), 0);
    }
    dbr_dht_quotas_finish(&quotas);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_added_is_counted_until_it_is_taken),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "frame/calls.h"

#include "test.h"

static struct dbr_calls calls;

static bool begin(struct dbr_call_share *share, const char *ns)
{
    assert_int_equal(dbr_pool_take(&share->slot, &calls.pool, dbr_bytes_str(ns), 0, NULL),
                     0);
    return dbr_calls_take_turn(&calls, share);
}

static void changes_of_one_namespace_take_turns_in_order(void **state)
{
    (void)state;
    struct dbr_call_share running[DBR_CHANGES_MAX] = {0};
    struct dbr_call_share waiting[3] = {0};
    struct dbr_call_share other = {0};
    dbr_calls_init(&calls);
    for (size_t i = 0; i < DBR_CHANGES_MAX; i++) {
        assert_true(begin(&running[i], "a"));
    }
    for (size_t i = 0; i < 3; i++) {
        assert_false(begin(&waiting[i], "a"));
    }
    assert_true(begin(&other, "b"));
    assert_false(dbr_calls_end(&calls, &other));
    assert_false(dbr_calls_end(&calls, &waiting[0])); /* its time is over */
    assert_null(dbr_calls_next(&calls));
    assert_true(dbr_calls_end(&calls, &running[0]));
    assert_true(dbr_calls_end(&calls, &waiting[1])); /* before it has begun */
    assert_ptr_equal(dbr_calls_next(&calls), &waiting[2]);
    assert_null(dbr_calls_next(&calls));
    assert_false(dbr_calls_end(&calls, &waiting[2]));
    assert_true(begin(&other, "a"));
    assert_int_equal(calls.pool.used, DBR_CHANGES_MAX);
    dbr_calls_finish(&calls);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(changes_of_one_namespace_take_turns_in_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

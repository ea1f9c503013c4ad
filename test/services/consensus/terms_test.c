#include "consensus/log/terms.h"

#include "base/rng.h"
#include "test.h"

#define N 40

static void note(struct dbr_buf *terms, uint64_t index, uint64_t term, uint64_t before)
{
    const struct dbr_log_entry entry = {term, DBR_ENTRY_BARRIER, dbr_bytes("\7\0\0", 4)};
    dbr_terms_note(terms, index, &entry, before);
}

/* With all records, each wrong term is excluded. With gaps, no right one is. */
static void the_records_agree_with_the_log(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 100; seed++) {
        struct dbr_rng dice;
        struct dbr_buf all = {0};
        struct dbr_buf some = {0};
        uint64_t log[N + 1] = {0, 1};
        dbr_rng_seed(&dice, seed);
        for (uint64_t i = 2; i <= N; i++) {
            log[i] = log[i - 1] + dbr_rng_below(&dice, 2) * dbr_rng_below(&dice, 4);
            note(&all, i, log[i], log[i - 1]);
            note(&some, i, log[i], dbr_rng_below(&dice, 2) * log[i - 1]);
        }
        for (uint64_t i = 1; i <= N; i++) {
            assert_true(dbr_terms_ok(dbr_terms_up_to(test_view(some), i), i, log[i]));
            assert_false(dbr_terms_exclude(test_view(some), i, log[i]));
            for (uint64_t t = 1; t <= log[N]; t++) {
                assert_int_equal(dbr_terms_exclude(test_view(all), i, t), t != log[i]);
            }
        }
        dbr_buf_finish(&all);
        dbr_buf_finish(&some);
    }
}

static void only_the_newest_terms_stay(void **state)
{
    (void)state;
    struct dbr_buf terms = {0};
    for (uint64_t i = 2; i <= 2000; i++) {
        note(&terms, i, 2 * i, 2 * i - 2);
    }
    assert_true(terms.cap <= 4 * DBR_LOG_TERMS_SIZE_MAX);
    assert_true(dbr_terms_ok(test_view(terms), 2000, 4000));
    assert_int_equal(dbr_terms_find(test_view(terms), 3744).first, 0);
    assert_int_equal(dbr_terms_find(test_view(terms), 3746).first, 1873);
    assert_int_equal(dbr_terms_find(test_view(terms), 3746).id, 7);
    assert_int_equal(dbr_terms_find(test_view(terms), 3747).first, 0);
    dbr_buf_finish(&terms);
}

static void records_that_fit_no_log_are_refused(void **state)
{
    (void)state;
    const struct dbr_term wrong[] = {
        {5, 4, 3, 0}, {6, 4, 2, 0}, {6, 3, 4, 0}, {10, 4, 3, 0}, {6, 10, 3, 0}};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
        struct dbr_buf terms = {0};
        note(&terms, 5, 3, 1);
        assert_false(dbr_terms_ok(dbr_bytes(terms.data, terms.len - 1), 9, 9));
        note(&terms, wrong[i].first, wrong[i].term, wrong[i].before);
        assert_false(dbr_terms_ok(test_view(terms), 9, 9));
        dbr_buf_finish(&terms);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_records_agree_with_the_log),
        cmocka_unit_test(only_the_newest_terms_stay),
        cmocka_unit_test(records_that_fit_no_log_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

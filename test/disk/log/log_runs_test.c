/* The table that says where entries are. */
#include "log/log_runs.h"

#include "lib/test.h"

#define SIZE 1024u /* of a record */

static void add(struct dbr_log_runs *runs, uint64_t index, uint64_t segment, uint32_t at)
{
    assert_int_equal(dbr_log_runs_reserve(runs, 1), 0);
    dbr_log_runs_add(runs, &(struct dbr_log_run){index, segment, at, at + SIZE, 1});
}

static void many_entries_share_a_run(void **state)
{
    (void)state;
    const uint32_t in_one = DBR_LOG_RUN_BYTES / SIZE;
    struct dbr_log_runs runs = {0};
    struct dbr_log_run run;
    for (uint32_t i = 0; i < 10 * in_one; i++) {
        add(&runs, 100 + i, 1, i * SIZE);
    }
    assert_int_equal(runs.n, 10);
    for (uint32_t i = 0; i < 10 * in_one; i++) {
        assert_true(dbr_log_runs_find(&run, &runs, 100 + i));
        assert_int_equal(run.index, 100 + i / in_one * in_one);
        assert_int_equal(run.offset, i / in_one * DBR_LOG_RUN_BYTES);
    }
    assert_false(dbr_log_runs_find(&run, &runs, 99));
    assert_false(dbr_log_runs_find(&run, &runs, 100 + 10 * in_one));
    dbr_log_runs_drop(&runs, 101 + 3 * in_one);
    assert_int_equal(runs.n, 7);
    assert_true(dbr_log_runs_find(&run, &runs, 101 + 3 * in_one));
    dbr_log_runs_finish(&runs);
}

static void a_cut_and_a_new_segment_end_a_run(void **state)
{
    (void)state;
    struct dbr_log_runs runs = {0};
    struct dbr_log_run run;
    for (uint32_t i = 1; i <= 5; i++) {
        add(&runs, i, 1, i * SIZE);
    }
    dbr_log_runs_cut(&runs, 4);
    assert_false(dbr_log_runs_find(&run, &runs, 4));
    add(&runs, 4, 1, 7 * SIZE);
    add(&runs, 5, 2, 8 * SIZE);
    assert_true(dbr_log_runs_find(&run, &runs, 4));
    assert_true(run.offset == 7 * SIZE && run.n == 1);
    assert_int_equal(runs.n, 3);
    dbr_log_runs_cut(&runs, 0);
    assert_int_equal(runs.n, 0);
    dbr_log_runs_finish(&runs);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(many_entries_share_a_run),
        cmocka_unit_test(a_cut_and_a_new_segment_end_a_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

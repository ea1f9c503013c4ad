/* Each flush of the workload fails once. The process begins again, works on, and then the
 * power goes: what the failed flush covered is not on the disk by itself. */
#include <stdio.h>
#include <stdlib.h>

#include "workload.h"
#include "sample.h"

#define STEPS      40u /* of the workload, until a flush has failed */
#define STEPS_MORE 12u /* afterwards, with checkpoints */

static void must_hold(struct fixture *f, const struct workload *w, uint64_t n,
                      const char *when)
{
    uint64_t last = workload_replay(f);
    const char *wrong =
        last == 0 && w->acked > 0 ? f->detail.text : workload_check(f, w, last);
    if (wrong != NULL) {
        fail_msg("fault %d, step %d, %s: %s", (int)n, (int)w->step, when, wrong);
    }
}

static void must_open(struct fixture *f, uint64_t n, const char *when)
{
    sim_disk_revive(f->disk);
    if (fixture_try_open(f) != 0) {
        fail_msg("fault %d, %s: %s", (int)n, when, f->detail.text);
    }
}

/* The workload goes on from what the store holds. */
static void go_on(struct fixture *f, struct workload *w, uint64_t n)
{
    const struct dbr_log_state *state = dbr_log_state(f->log);
    uint64_t next = state->first_index + state->n_entries;
    uint64_t last = workload_replay(f);
    struct dbr_log_op cut = {.type = DBR_LOG_TRUNCATE, .index = last + 1};
    w->acked = w->tried = last;
    w->term = w->tried_term = state->term;
    w->vote = w->tried_vote = state->vote;
    if (next > last + 1) {
        assert_int_equal(dbr_store_write_log(f->store, &cut, &f->detail), 0);
    }
    w->step = n % 9;
    assert_int_equal(workload_run(f, w, w->step + STEPS_MORE), 0);
}

/* Four fates: the process ends at once or not, its next start works on or not. */
static void arm(struct fixture *f, bool any, uint64_t n, uint64_t fate)
{
    if (any) {
        sim_disk_fail_after(f->disk, n, fate < 2 ? DEBROS_EIO : DEBROS_ENOSPC);
    } else {
        sim_disk_fail_sync_after(f->disk, n, fate < 3 ? DEBROS_EIO : DEBROS_ENOSPC,
                                 fate < 2);
    }
}

/* The n-th flush fails, or the n-th operation of `any` kind. Whether all were before. */
static bool fail_one(bool any, uint64_t n, uint64_t fate)
{
    struct fixture f;
    struct workload w = {0};
    workload_init(&f);
    sim_disk_destroy(f.disk);
    f.disk = sim_disk_create(n * 1000 + fate);
    f.config.fs = sim_disk_fs(f.disk);
    arm(&f, any, n, fate);
    int err = fixture_try_open(&f);
    if (err == 0) {
        err = workload_run(&f, &w, STEPS);
    }
    fixture_close(&f);
    must_open(&f, n, "begun again");
    must_hold(&f, &w, n, "begun again");
    if (fate % 2 == 1) {
        go_on(&f, &w, n);
    }
    sim_disk_crash(f.disk);
    fixture_close(&f);
    must_open(&f, n, "after the power cut");
    must_hold(&f, &w, n, "after the power cut");
    if (fixture_copy(&f) != 0) { /* reads every page */
        fail_msg("fault %d, copied: %s", (int)n, f.bulk->detail.text);
    }
    fixture_finish(&f);
    return err == 0;
}

static void fail_each(bool any)
{
    bool is_long = getenv("DEBROS_LONG") != NULL;
    uint64_t n = 0;
    for (unsigned calm = 0; calm < 20; n += is_long ? 1 : test_stride(1)) {
        bool is_over = true;
        for (uint64_t fate = 0; fate < 4; fate++) {
            if (is_long || n % 4 == fate) {
                is_over = fail_one(any, n, fate) && is_over;
            }
        }
        calm = is_over ? calm + 1 : 0;
    }
    assert_true(n > 50);
    printf("%d faults\n", (int)n);
}

static void what_a_failed_flush_covered_is_written_again(void **state)
{
    (void)state;
    fail_each(false);
}

static void a_start_after_any_fault_relies_on_nothing_that_a_power_cut_takes(void **state)
{
    (void)state;
    if (getenv("DEBROS_LONG") != NULL) {
        fail_each(true);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_a_failed_flush_covered_is_written_again),
        cmocka_unit_test(
            a_start_after_any_fault_relies_on_nothing_that_a_power_cut_takes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

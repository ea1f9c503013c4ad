#include "log_fixture.h"

static int try_open(struct sim_disk *disk, struct dbr_log **log, debros_detail *detail)
{
    *log = NULL;
    return dbr_log_open(log, sim_disk_fs(disk), LOG_SEGMENT, NULL, detail);
}

/* Runs the script until it fails. */
static void run_until_failure(const struct log_script *script, struct sim_disk *disk)
{
    struct dbr_log *log = NULL;
    int err = try_open(disk, &log, NULL);
    for (size_t i = 0; err == 0 && i < script->n_calls; i++) {
        err = dbr_log_write(log, script->calls[i], NULL);
    }
    dbr_log_close(log);
}

static uint64_t next_index(const struct dbr_log *log)
{
    const struct dbr_log_state *state = dbr_log_state(log);
    return state->first_index + state->n_entries;
}

/* The process begins again, and then the power goes: what the start has found, the node
 * has told to others. */
static void start_and_crash(struct sim_disk *disk, uint64_t n, uint64_t seed)
{
    debros_detail detail = {{0}};
    struct dbr_log *log = NULL;
    struct dbr_log_op term = {.type = DBR_LOG_TERM, .value = 99};
    assert_int_equal(try_open(disk, &log, &detail), 0);
    uint64_t next = next_index(log);
    uint64_t vote = dbr_log_state(log)->vote;
    if (seed % 4 < 2) {
        assert_int_equal(dbr_log_write(log, &term, NULL), 0);
        vote = 0;
    }
    sim_disk_crash(disk);
    dbr_log_close(log);
    sim_disk_revive(disk);
    if (try_open(disk, &log, &detail) != 0) {
        fail_msg("operation %d, seed %d: %s", (int)n, (int)seed, detail.text);
    }
    assert_int_equal(next_index(log), next);
    assert_int_equal(dbr_log_state(log)->vote, vote);
    dbr_log_close(log);
}

/* Any operation fails once, and sometimes one of the next start. */
static void a_start_makes_durable_what_a_failed_flush_left(void **state)
{
    (void)state;
    static struct log_script script;
    log_script_fill(&script);
    bool is_over = false;
    uint64_t n = 0;
    for (; !is_over; n++) {
        for (uint64_t seed = 0; seed < 16; seed++) {
            struct dbr_log *log = NULL;
            struct sim_disk *disk = sim_disk_create(n * 1000 + seed);
            sim_disk_fail_after(disk, n, seed % 2 == 0 ? DEBROS_EIO : DEBROS_ENOSPC);
            run_until_failure(&script, disk);
            is_over = sim_disk_ops(disk) <= n;
            sim_disk_fail_after(disk, seed, DEBROS_EIO);
            (void)try_open(disk, &log, NULL);
            dbr_log_close(log);
            sim_disk_fail_after(disk, UINT64_MAX, 0);
            start_and_crash(disk, n, seed);
            sim_disk_destroy(disk);
        }
    }
    assert_true(n > 50);
}

/* A clean end says how far the log is durable: nothing is written again. */
static void a_start_after_a_clean_end_writes_little(void **state)
{
    (void)state;
    static struct log_script script;
    struct sim_disk *disk = sim_disk_create(1);
    struct dbr_log *log = NULL;
    log_script_fill(&script);
    assert_int_equal(try_open(disk, &log, NULL), 0);
    for (size_t i = 0; i < script.n_calls; i++) {
        assert_int_equal(dbr_log_write(log, script.calls[i], NULL), 0);
    }
    dbr_log_close(log);
    uint64_t before = sim_disk_ops(disk);
    assert_int_equal(try_open(disk, &log, NULL), 0);
    /* The syncs of two folders, the spare's end, the slot written and synced. */
    assert_int_equal(sim_disk_ops(disk) - before, 5);
    dbr_log_close(log);
    sim_disk_destroy(disk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_start_makes_durable_what_a_failed_flush_left),
        cmocka_unit_test(a_start_after_a_clean_end_writes_little),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* A staged change, while the power, the disk or the memory fails at each step. */
#include "lib/fault_heap.h"
#include "lib/sample.h"
#include "staging.h"

enum fault { POWER, FULL, SYNC, MEMORY };

static const debros_statement change[] = {{.sql = "SAVEPOINT s"},
                                          {.sql = STAGING_UPDATE},
                                          {.sql = STAGING_ROWS(12)},
                                          {.sql = "UPDATE t SET b = b || 'x'"}};

static struct fixture leader;
static struct fixture victim;
static struct sim_disk *base;
static struct dbr_apply_job *small; /* the entry before, which is not durable */
static struct dbr_apply_job *commit_record;
static uint64_t base_index;
static uint64_t before;
static uint64_t after;

static bool is_in_victim;
static uint64_t n_allocations;
static uint64_t failing_allocation = UINT64_MAX;

bool fault_heap_fails(enum fault_heap heap)
{
    return is_in_victim && heap == FAULT_HEAP_OURS &&
           n_allocations++ == failing_allocation;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
#define WRAP(name, type)                                                                 \
    void __real_##name(struct dbr_store *store, struct type *job);                       \
    void __wrap_##name(struct dbr_store *store, struct type *job);                       \
    void __wrap_##name(struct dbr_store *store, struct type *job)                        \
    {                                                                                    \
        is_in_victim = store == victim.store;                                            \
        __real_##name(store, job);                                                       \
        is_in_victim = false;                                                            \
    }
WRAP(dbr_store_apply, dbr_apply_job)
WRAP(dbr_store_write_long, dbr_apply_job)
WRAP(dbr_store_bulk, dbr_bulk_job)
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static int up(void **state)
{
    (void)state;
    staging_open(&leader, 4);
    staging_open(&victim, 4);
    (void)leading_write(&leader, NULL, STAGING_ROWS(24));
    fixture_reopen(&leader);
    base = sim_disk_clone(leader.disk, 1);
    base_index = leader.index;
    small = leading_run(&leader, STAGING_ROWS(4));
    assert_int_equal(leading_commit(&leader, small), 0);
    before = staging_digest(&leader);
    commit_record = staging_run_list(&leader, change, DBR_COUNT(change));
    staging_make_commit_record(&leader, commit_record);
    return 0;
}

static int down(void **state)
{
    (void)state;
    dbr_apply_job_destroy(small);
    dbr_apply_job_destroy(commit_record);
    sim_disk_destroy(base);
    fixture_finish(&leader);
    fixture_finish(&victim);
    return 0;
}

static int commit_at(const struct dbr_apply_job *job, uint64_t index)
{
    victim.index = index - 1;
    return leading_commit(&victim, job);
}

static void begin(enum fault fault, uint64_t at)
{
    staging_open_on(&victim, base, at + 1);
    victim.seq = 1000;
    assert_int_equal(commit_at(small, base_index + 1), 0);
    n_allocations = 0;
    if (fault == MEMORY) {
        failing_allocation = at;
    } else if (fault == POWER) {
        sim_disk_crash_after(victim.disk, at);
    } else if (fault == FULL) {
        sim_disk_fail_after(victim.disk, at, DEBROS_ENOSPC);
    } else {
        sim_disk_fail_sync_after(victim.disk, at, DEBROS_ENOSPC, false);
    }
}

static void crash(void)
{
    sim_disk_fail_after(victim.disk, UINT64_MAX, 0);
    sim_disk_fail_sync_after(victim.disk, UINT64_MAX, 0, false);
    failing_allocation = UINT64_MAX;
    fixture_crash(&victim);
    assert_string_equal(fixture_rows(&victim, "default", "PRAGMA integrity_check"), "ok");
    assert_int_equal(commit_at(small, base_index + 1), 0);
}

/* A job that was short of something comes again. */
static int apply_commit_record(const struct dbr_apply_job *job)
{
    int err = commit_at(job, base_index + 2);
    return err == DEBROS_ENOSPC || err == DEBROS_ENOMEM ? commit_at(job, base_index + 2)
                                                        : err;
}

/* Whoever has said that it has the pages can apply the commit record, once or twice. */
static void assert_can_finish(const struct dbr_apply_job *job, uint64_t *digest)
{
    for (int i = 0; i < 2; i++) {
        assert_int_equal(apply_commit_record(job), 0);
        assert_string_equal(victim.job->report.differs, "");
        *digest = *digest == 0 ? staging_digest(&victim) : *digest;
        assert_true(staging_digest(&victim) == *digest);
        crash();
        assert_true(staging_digest(&victim) == *digest);
        assert_int_equal(staging_count(&victim), 0);
    }
    assert_string_equal(fixture_rows(&victim, "default", "SELECT count(*) FROM t"), "40");
}

static void checkpoint(void)
{
    (void)fixture_job(&victim, DBR_APPLY_CHECKPOINT, victim.index);
    staging_checkpoint(&victim);
}

static void follow(void)
{
    if (staging_send(&leader, &victim, &commit_record->write.staged) != 0) {
        (void)staging_tell(&victim, DBR_APPLY_UNSTAGE, &commit_record->write.staged);
        crash();
        assert_true(staging_digest(&victim) == before);
        (void)staging_tell(&victim, DBR_APPLY_UNSTAGE, &commit_record->write.staged);
        assert_int_equal(staging_send(&leader, &victim, &commit_record->write.staged), 0);
    } else if (apply_commit_record(commit_record) == 0) {
        checkpoint();
    }
    crash();
    assert_can_finish(commit_record, &after);
}

static void lead(void)
{
    uint64_t digest = 0;
    struct dbr_apply_job *job = staging_run_list(&victim, change, DBR_COUNT(change));
    bool has_commit_record = job->status == 0 &&
                             staging_apply(&victim, job, DBR_APPLY_EXECUTE) == 0 &&
                             job->write.is_staged;
    if (has_commit_record && apply_commit_record(job) == 0) {
        checkpoint();
    }
    crash();
    if (has_commit_record) {
        assert_can_finish(job, &digest);
    } else {
        assert_true(staging_digest(&victim) == before);
        (void)leading_write(&victim, NULL, STAGING_ROWS(20));
        assert_string_equal(fixture_rows(&victim, "default", "PRAGMA integrity_check"),
                            "ok");
    }
    dbr_apply_job_destroy(job);
}

static void try_all(void (*run)(void), uint64_t n_ops)
{
    for (uint64_t at = 0, n = n_allocations; at < n; at += test_stride(5)) {
        begin(MEMORY, at);
        run();
    }
    for (uint64_t at = 0; at < n_ops; at += test_stride(5)) {
        begin(POWER, at);
        run();
        begin(FULL, at);
        run();
    }
    for (uint64_t at = 0; at < 12; at += test_stride(3)) {
        begin(SYNC, at);
        run();
    }
}

static void a_follower_keeps_its_word(void **state)
{
    (void)state;
    begin(POWER, UINT64_MAX);
    uint64_t n_ops = sim_disk_ops(victim.disk);
    assert_int_equal(staging_send(&leader, &victim, &commit_record->write.staged), 0);
    assert_int_equal(apply_commit_record(commit_record), 0);
    after = staging_digest(&victim);
    checkpoint();
    try_all(follow, sim_disk_ops(victim.disk) - n_ops);
}

static void a_leader_has_all_or_nothing(void **state)
{
    (void)state;
    begin(POWER, UINT64_MAX);
    uint64_t n_ops = sim_disk_ops(victim.disk);
    struct dbr_apply_job *job = staging_run_list(&victim, change, DBR_COUNT(change));
    staging_make_commit_record(&victim, job);
    assert_int_equal(apply_commit_record(job), 0);
    dbr_apply_job_destroy(job);
    checkpoint();
    try_all(lead, sim_disk_ops(victim.disk) - n_ops);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_follower_keeps_its_word),
        cmocka_unit_test(a_leader_has_all_or_nothing),
    };
    return cmocka_run_group_tests(tests, up, down);
}

/* Checkpoints beside the applier: background.h, wal_plan.h and vfs/wal_checkpoint.h. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "leading.h"
#include "sample.h"
#include "store/internal.h"
#include "vfs/page.h"

#define UNIT      8 /* pages */
#define FRAME     4120u
#define WAL       "db/default.db-wal"
#define STEPS_MAX 1000
#define PAGES(n)                                                                         \
    "INSERT INTO t(b) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "   \
    "LIMIT " #n ") SELECT randomblob(3000) FROM n"

static struct fixture f;
static struct dbr_fs_ops counting;
static int (*real_sync)(struct dbr_fs *fs, struct dbr_file *file);
static _Thread_local unsigned n_syncs;

static int count_sync(struct dbr_fs *fs, struct dbr_file *file)
{
    n_syncs++;
    return real_sync(fs, file);
}

static size_t size_of(const char *path)
{
    size_t len = 0;
    (void)sim_disk_data(f.disk, path, &len);
    return len;
}

static long number(const char *sql)
{
    return strtol(fixture_rows(&f, "default", sql), NULL, 10);
}

/* One step of the checkpoint thread, and the job of the applier that it asks for. */
struct step {
    int status;
    bool needs_step;
    bool is_durable; /* a checkpoint has ended */
};

static struct step step(void)
{
    struct dbr_apply_job job = {.type = DBR_APPLY_CHECKPOINT_STEP};
    dbr_store_checkpoint_step(f.store, &job);
    struct step s = {job.status, job.report.needs_step,
                     job.step.ends_checkpoint && job.status == 0};
    if (job.step.needs_plan) {
        s.status = fixture_job(&f, DBR_APPLY_PLAN_WALS, 0);
        s.needs_step = s.needs_step || f.job->report.needs_step;
    }
    return s;
}

/* Returns how many checkpoints have ended. */
static int run_thread(void)
{
    struct step s = {.needs_step = true};
    int n = 0;
    for (int i = 0; s.needs_step; i++) {
        assert_true(i < STEPS_MAX);
        s = step();
        assert_int_equal(s.status, 0);
        n += s.is_durable;
    }
    return n;
}

/* The store opens again on a copy of `disk`. */
static void open_on(const struct sim_disk *disk, uint64_t seed)
{
    fixture_close(&f);
    struct sim_disk *copy = sim_disk_clone(disk, seed);
    sim_disk_destroy(f.disk);
    f.disk = copy;
    f.config.fs = sim_disk_fs(copy);
    f.config.checkpoint_pages = UNIT;
    counting = *f.config.fs->ops;
    real_sync = counting.sync;
    counting.sync = count_sync;
    f.config.fs->ops = &counting;
    fixture_open(&f);
}

static int set_up(void **state)
{
    (void)state;
    leading_open(&f);
    f.config.dirty_pages = 0;
    open_on(f.disk, 1);
    fixture_must(&f, "default", PAGES(1));
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

static void assert_whole(long n_rows)
{
    assert_string_equal(fixture_rows(&f, "default", "PRAGMA integrity_check"), "ok");
    assert_int_equal(number("SELECT count(*) FROM t"), n_rows);
}

static void the_applier_neither_copies_nor_flushes(void **state)
{
    (void)state;
    size_t before = size_of("db/default.db");
    n_syncs = 0;
    fixture_must(&f, "default", PAGES(500));
    assert_true(f.job->report.needs_step);
    assert_int_equal(fixture_job(&f, DBR_APPLY_CHECKPOINT, f.index), 0);
    assert_true(f.job->checkpoint.goes_on);
    fixture_must(&f, "default", PAGES(1));
    assert_int_equal(size_of("db/default.db"), before);
    assert_int_equal(n_syncs, 0);
    assert_int_equal(run_thread(), 1);
    assert_true(size_of("db/default.db") > (size_t)500 * DBR_PAGE_SIZE);
    /* The WAL begins anew, and has its header already. */
    size_t length = size_of(WAL);
    n_syncs = 0;
    fixture_must(&f, "default", PAGES(100));
    assert_int_equal(n_syncs, 0);
    assert_int_equal(size_of(WAL), length);
    assert_whole(602);
}

static void the_store_checkpoint_does_not_wait_for_a_large_wal(void **state)
{
    (void)state;
    fixture_must(&f, "default", PAGES(500));
    assert_int_equal(fixture_job(&f, DBR_APPLY_CHECKPOINT, f.index), 0);
    for (int i = 0; !step().is_durable; i++) {
        assert_true(i < STEPS_MAX);
    }
    assert_true(size_of("db/default.db") < (size_t)250 * DBR_PAGE_SIZE);
    fixture_crash(&f);
    assert_whole(501);
}

static void a_large_change_during_a_checkpoint_is_not_left_to_the_applier(void **state)
{
    (void)state;
    fixture_must(&f, "default", PAGES(10));
    n_syncs = 0;
    fixture_must(&f, "default", PAGES(500));
    fixture_must(&f, "default", PAGES(10));
    assert_int_equal(n_syncs, 0);
}

static void the_wal_is_bounded_without_a_pause_in_the_writes(void **state)
{
    (void)state;
    for (int i = 0; i < 200; i++) {
        fixture_must(&f, "default", "UPDATE t SET b = randomblob(3000)");
        assert_int_equal(step().status, 0);
    }
    assert_in_range(size_of(WAL), 0, 12 * UNIT * FRAME);
    for (int i = 0; i < 300; i++) { /* and if the thread never has a turn */
        fixture_must(&f, "default", "UPDATE t SET b = randomblob(3000)");
    }
    assert_in_range(size_of(WAL), 0, (DBR_WAL_BEHIND_UNITS + 12) * UNIT * FRAME);
    assert_whole(1);
}

static long count_at(struct dbr_db *reader)
{
    sqlite3_stmt *stmt = NULL;
    const char *sql = "SELECT count(*) FROM t WHERE length(b) = 3000";
    assert_int_equal(sqlite3_prepare_v2(reader->sql, sql, -1, &stmt, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_step(stmt), SQLITE_ROW);
    long n = (long)sqlite3_column_int64(stmt, 0);
    (void)sqlite3_finalize(stmt);
    return n;
}

/* The first reader reads only the database, the second one the WAL too. */
static void readers_keep_their_state(void **state)
{
    (void)state;
    for (long round = 0; round < 2; round++) {
        struct dbr_db *reader = NULL;
        fixture_must(&f, "default", "DELETE FROM t");
        fixture_must(&f, "default", PAGES(50));
        (void)run_thread();
        if (round == 1) {
            fixture_must(&f, "default", PAGES(1));
        }
        assert_int_equal(dbr_db_open(&reader, f.store->vfs, DBR_DB_READER,
                                     "db/default.db", false, &f.detail),
                         0);
        assert_int_equal(dbr_builtin_exec(reader, DBR_DB_PIN), SQLITE_OK);
        for (int i = 0; i < 3; i++) {
            fixture_must(&f, "default", "UPDATE t SET b = randomblob(3001)");
            (void)run_thread();
        }
        assert_int_equal(count_at(reader), 50 + round);
        dbr_db_close(reader);
    }
}

static void an_idle_namespace_gives_its_room_back(void **state)
{
    (void)state;
    fixture_must(&f, "default", PAGES(500));
    fixture_must(&f, "default", "DELETE FROM t");
    (void)run_thread();
    (void)leading_write(&f, NULL, "VACUUM");
    for (int i = 0; i < 3; i++) {
        n_syncs = 0;
        assert_int_equal(fixture_job(&f, DBR_APPLY_SHRINK, 0), 0);
        assert_int_equal(n_syncs, 0);
        (void)run_thread();
    }
    assert_int_equal(fixture_job(&f, DBR_APPLY_SHRINK, 0), 0);
    assert_false(f.job->checkpoint.goes_on);
    assert_in_range(size_of(WAL), 0, FRAME - 1);
    assert_in_range(size_of("db/default.db"), 0, 20 * DBR_PAGE_SIZE);
    assert_whole(0);
}

/* ---- Faults ---- */

/* With entries of pages, these stay dirty. */
static int update_all(void)
{
    const char *sql = "UPDATE t SET a = a + 1000, b = randomblob(3000)";
    struct dbr_apply_entry *entry = fixture_statement(&f, f.index + 1, "default", sql);
    if (f.config.dirty_pages == 0) {
        f.index++;
        return fixture_apply(&f, entry);
    }
    struct dbr_apply_job *job = leading_run_entry(&f, entry);
    int err = job->status != 0 ? job->status : leading_commit(&f, job);
    dbr_apply_job_destroy(job);
    return err;
}

/* Each write changes all rows, so a mix of two states shows. Returns the number of writes
 * that a checkpoint has made durable. */
static long work(void)
{
    long written = 0;
    long planned = -1;
    long durable = 0;
    /* w: a write, c: a checkpoint, s: a step, i: the file must become empty */
    for (const char *c =
             "wswsswwcswssssssssssswswwswsswswscssssssssisssssssssswcssssssss";
         *c != '\0'; c++) {
        int err = 0;
        if (*c == 'w') {
            err = update_all();
            written++;
        } else if (*c == 'c' && planned < 0) {
            err = fixture_job(&f, DBR_APPLY_CHECKPOINT, f.index);
            planned = written;
        } else if (*c == 'i') {
            struct dbr_namespace *ns = dbr_namespace_find(f.store, "default");
            ns->wal.cut_at = ns->applied;
            err = dbr_wal_plan(f.store, ns, true, &f.detail);
        } else if (*c == 's') {
            struct step s = step();
            durable = s.is_durable ? planned : durable;
            planned = s.is_durable || s.status != 0 ? -1 : planned;
            err = s.status == DEBROS_EIO ? s.status : 0; /* a shortage only delays it */
        }
        if (err != 0) {
            break;
        }
    }
    return durable;
}

enum fault { POWER, FLUSH_FULL, FLUSH_BROKEN, ANY_FULL, FAULTS };

/* False: the work has ended before the fault. */
static bool try_fault(const struct sim_disk *disk, enum fault fault, uint64_t n)
{
    open_on(disk, n * FAULTS + fault);
    uint64_t ops = sim_disk_ops(f.disk);
    n_syncs = 0;
    if (fault == POWER) {
        sim_disk_crash_after(f.disk, n);
    } else if (fault == ANY_FULL) {
        sim_disk_fail_after(f.disk, n, DEBROS_ENOSPC);
    } else {
        sim_disk_fail_sync_after(f.disk, n,
                                 fault == FLUSH_FULL ? DEBROS_ENOSPC : DEBROS_EIO, false);
    }
    long durable = work();
    bool is_met = fault == POWER || fault == ANY_FULL ? sim_disk_ops(f.disk) - ops > n
                                                      : n_syncs > n;
    sim_disk_fail_after(f.disk, UINT64_MAX, 0);
    sim_disk_fail_sync_after(f.disk, UINT64_MAX, 0, false);
    fixture_crash(&f);
    assert_whole(6);
    assert_int_equal(number("SELECT max(a) - min(a) FROM t"), 5);
    assert_true(number("SELECT min(a) / 1000 FROM t") >= durable);
    assert_true(is_met || durable == 12);
    return is_met;
}

static void each_operation_may_fail_and_the_power_may_go(void **state)
{
#ifdef __SANITIZE_THREAD__
    skip(); /* it has one thread */
#endif
    (void)state;
    fixture_must(&f, "default", PAGES(5));
    fixture_close(&f);
    struct sim_disk *disk = sim_disk_clone(f.disk, 1);
    for (int i = 0; i < 2 * FAULTS; i++) {
        uint64_t n = 0;
        f.config.dirty_pages = i < FAULTS ? 0 : 3 * UNIT;
        while (try_fault(disk, (enum fault)(i % FAULTS), n)) {
            n += n > 10 && test_is_brief() ? 5 : 1;
        }
        assert_true(n > 10);
    }
    sim_disk_destroy(disk);
}

/* ---- Real threads ---- */

static atomic_bool ends;
static atomic_bool needs_plan;

static void *checkpoint_thread(void *data)
{
    while (!atomic_load(&ends)) {
        struct dbr_apply_job job = {.type = DBR_APPLY_CHECKPOINT_STEP};
        dbr_store_checkpoint_step(f.store, &job);
        if (job.step.needs_plan) {
            atomic_store(&needs_plan, true);
        } else if (!job.report.needs_step) {
            (void)nanosleep(&(struct timespec){.tv_nsec = 100000}, NULL);
        }
    }
    return data;
}

static void the_applier_works_beside_the_thread(void **state)
{
    (void)state;
    pthread_t thread;
    assert_int_equal(pthread_create(&thread, NULL, checkpoint_thread, NULL), 0);
    for (long i = 1; i <= 300; i++) {
        fixture_must(&f, "default", PAGES(2));
        if (atomic_exchange(&needs_plan, false)) {
            assert_int_equal(fixture_job(&f, DBR_APPLY_PLAN_WALS, 0), 0);
        }
        if (i % 20 == 0) {
            assert_int_equal(fixture_job(&f, DBR_APPLY_SHRINK, 0), 0);
            assert_int_equal(number("SELECT count(b) FROM t"), 1 + 2 * i);
        }
    }
    atomic_store(&ends, true);
    assert_int_equal(pthread_join(thread, NULL), 0);
    fixture_reopen(&f);
    assert_whole(601);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_applier_neither_copies_nor_flushes),
        TEST(the_store_checkpoint_does_not_wait_for_a_large_wal),
        TEST(a_large_change_during_a_checkpoint_is_not_left_to_the_applier),
        TEST(the_wal_is_bounded_without_a_pause_in_the_writes),
        TEST(readers_keep_their_state),
        TEST(an_idle_namespace_gives_its_room_back),
        TEST_SOAK(TEST(each_operation_may_fail_and_the_power_may_go)),
        TEST(the_applier_works_beside_the_thread),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

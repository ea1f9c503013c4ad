/* Dirty pages: write_back.h and vfs/dirty.h. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/rng.h"
#include "leading.h"
#include "sample.h"
#include "store/write/hold.h"
#include "vfs/wal_dirty.h"

#define MAX_PAGES 64u
#define N_ROWS    40
#define N_READERS 6
#define FRAME     4120u
#define WAL       "db/default.db-wal"
#define STEPS_MAX 1000
/* Each write adds 1 to the sum of n, and may change the number of pages. */
#define CHANGE "UPDATE t SET n = n + 1, b = randomblob(%u) WHERE a = %u"
#define STATE  "SELECT sum(n) FROM t WHERE b IS NOT x'00'"

static struct fixture f;
static struct dbr_rng rng;
static atomic_long n_written;

static void open_with_dirty_pages(struct fixture *one)
{
    fixture_init_default(one);
    fixture_must(one, "default", "CREATE TABLE t(a INTEGER PRIMARY KEY, n, b)");
    fixture_must(one, "default",
                 "INSERT INTO t WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
                 "FROM c LIMIT 40) SELECT i, 0, zeroblob(3000) FROM c");
    one->config.dirty_pages = MAX_PAGES;
    one->config.checkpoint_pages = 8;
    fixture_reopen(one);
}

static void change(unsigned row, unsigned size, struct fixture *follower)
{
    char sql[128];
    (void)snprintf(sql, sizeof(sql), CHANGE, size, row);
    (void)leading_write(&f, follower, sql);
    n_written++;
}

static void change_any(void)
{
    change(1 + (unsigned)dbr_rng_below(&rng, N_ROWS),
           2000 + (unsigned)dbr_rng_below(&rng, 9000), NULL);
}

/* False: the thread has no more work. */
static bool step(struct fixture *one, int *status)
{
    struct dbr_apply_job job = {.type = DBR_APPLY_CHECKPOINT_STEP};
    dbr_store_checkpoint_step(one->store, &job);
    *status = job.status != 0 ? job.status : *status;
    if (job.step.needs_plan) {
        assert_int_equal(fixture_job(one, DBR_APPLY_PLAN_WALS, 0), 0);
    }
    return job.report.needs_step || (job.step.needs_plan && one->job->report.needs_step);
}

static int run_thread(struct fixture *one)
{
    int status = 0;
    for (int i = 0; step(one, &status); i++) {
        assert_true(i < STEPS_MAX);
    }
    return status;
}

static int checkpoint(struct fixture *one)
{
    int err = fixture_job(one, DBR_APPLY_CHECKPOINT, one->index);
    return err != 0 ? err : run_thread(one);
}

static int set_up(void **state)
{
    (void)state;
    dbr_rng_seed(&rng, 7);
    n_written = 0;
    open_with_dirty_pages(&f);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

static size_t n_used(void)
{
    return atomic_load(&dbr_vfs_dirty_pool(f.store->vfs)->n_used);
}

static size_t wal_size(void)
{
    size_t len = 0;
    (void)sim_disk_data(f.disk, WAL, &len);
    return len;
}

static void assert_state(struct fixture *one, long n)
{
    assert_string_equal(fixture_rows(one, "default", "PRAGMA integrity_check"), "ok");
    assert_int_equal(strtol(fixture_rows(one, "default", STATE), NULL, 10), n);
}

static const struct dbr_fs_ops *real;
static unsigned n_ops;
static unsigned n_syncs;
static bool fails_next_write;

static int64_t count_read(struct dbr_fs *fs, struct dbr_file *file, void *out, size_t len,
                          uint64_t offset)
{
    n_ops++;
    return real->read(fs, file, out, len, offset);
}

static int count_write(struct dbr_fs *fs, struct dbr_file *file, const void *data,
                       size_t len, uint64_t offset)
{
    bool fails = fails_next_write;
    fails_next_write = false;
    n_ops++;
    return fails ? DEBROS_ENOSPC : real->write(fs, file, data, len, offset);
}

static int count_sync(struct dbr_fs *fs, struct dbr_file *file)
{
    n_syncs++;
    return real->sync(fs, file);
}

static void count_ops(struct fixture *one)
{
    static struct dbr_fs_ops counting;
    real = one->config.fs->ops;
    counting = *real;
    counting.read = count_read;
    counting.write = count_write;
    counting.sync = count_sync;
    one->config.fs->ops = &counting;
    n_ops = n_syncs = 0;
}

/* ---- Commits ---- */

static void a_commit_neither_writes_nor_reads_a_file(void **state)
{
    (void)state;
    static struct fixture follower;
    open_with_dirty_pages(&follower);
    for (int i = 0; i < 4; i++) {
        change(1, 3000, &follower);
        assert_int_equal(i == 0 ? checkpoint(&f) + checkpoint(&follower) : 0, 0);
    }
    count_ops(&f);
    count_ops(&follower);
    for (int i = 0; i < 20; i++) {
        change(1, 3000, &follower);
    }
    assert_int_equal(n_ops, 0);
    assert_state(&f, 24);
    assert_state(&follower, 24);
    fixture_finish(&follower);
}

static void a_checkpoint_writes_each_page_once(void **state)
{
    (void)state;
    change(1, 3000, NULL);
    fixture_reopen(&f);
    for (int i = 0; i < 100; i++) {
        change(1, 3000, NULL);
    }
    size_t n = n_used();
    assert_in_range(n, 2, 12);
    assert_int_equal(fixture_job(&f, DBR_APPLY_CHECKPOINT, f.index), 0);
    assert_int_equal(wal_size(), 0); /* the applier does not write it */
    assert_int_equal(run_thread(&f), 0);
    assert_int_equal(wal_size() / FRAME, n);
    assert_int_equal(n_used(), 0);
    change(1, 3000, NULL);
    fixture_crash(&f);
    assert_state(&f, 101);
}

static void memory_is_bounded_if_the_thread_never_has_a_turn(void **state)
{
    (void)state;
    for (int i = 0; i < 200; i++) {
        change_any();
        assert_in_range(n_used(), 0, MAX_PAGES);
    }
    fixture_reopen(&f);
    assert_state(&f, 200);
}

static void an_idle_namespace_writes_its_pages(void **state)
{
    (void)state;
    change(1, 3000, NULL);
    fixture_reopen(&f);
    for (int i = 0; i < 3; i++) {
        change(1, 3000, NULL);
        assert_int_equal(fixture_job(&f, DBR_APPLY_SHRINK, 0), 0);
        assert_true(f.job->upkeep.needs_shrink);
        assert_int_equal(run_thread(&f), 0);
        assert_true(n_used() > 0);
    }
    assert_int_equal(fixture_job(&f, DBR_APPLY_SHRINK, 0), 0);
    assert_int_equal(run_thread(&f), 0);
    assert_int_equal(fixture_job(&f, DBR_APPLY_SHRINK, 0), 0);
    assert_false(f.job->upkeep.needs_shrink);
    assert_null(dbr_vfs_dirty_pool(f.store->vfs)->free);
    assert_true(wal_size() > FRAME);
}

static void shrink(void)
{
    assert_int_equal(fixture_job(&f, DBR_APPLY_SHRINK, 0), 0);
    assert_int_equal(run_thread(&f), 0);
}

static void a_namespace_that_is_never_idle_writes_its_pages_too(void **state)
{
    (void)state;
    change(1, 3000, NULL);
    fixture_reopen(&f);
    for (unsigned i = 1; i <= 3 * (DBR_WAL_OLD_LOOKS + 1); i++) {
        change(1, 3000, NULL);
        shrink();
        assert_int_equal(n_used() == 0, i % (DBR_WAL_OLD_LOOKS + 1) == 0);
    }
}

/* Else each write to one of many quiet namespaces would cost a second flush. */
static void only_a_checkpoint_flushes_the_pages_that_were_written(void **state)
{
    (void)state;
    change(1, 3000, NULL);
    f.config.checkpoint_pages = 1000;
    fixture_reopen(&f);
    count_ops(&f);
    for (int round = 0; round < 2; round++) { /* with the thread, and without */
        for (int i = 0; i < 4; i++) {
            n_syncs = i == 1 ? 0 : n_syncs; /* the WAL has its header */
            change(1, 3000, NULL);
            shrink();
            shrink();
            assert_int_equal(n_used(), 0);
        }
        assert_int_equal(n_syncs, 0);
        assert_int_equal(checkpoint(&f), 0);
        f.config.checkpoint_pages = 0;
        fixture_crash(&f);
        assert_state(&f, n_written);
    }
}

static void a_checkpoint_writes_a_namespace_that_is_held(void **state)
{
    (void)state;
    for (long i = 1; i <= 2; i++) { /* with the thread, and without */
        change(1, 3000, NULL);
        change(2, 9000, NULL);
        assert_true(n_used() > 0);
        struct dbr_namespace *ns = dbr_namespace_find(f.store, "default");
        dbr_hold_lend(f.store, dbr_hold_create(ns, 1));
        assert_int_equal(checkpoint(&f), 0);
        f.config.checkpoint_pages = 0;
        fixture_crash(&f);
        assert_state(&f, 2 * i);
    }
}

static void a_checkpoint_gives_the_database_the_size_of_what_is_written(void **state)
{
    (void)state;
    struct dbr_apply_job job = {.type = DBR_APPLY_CHECKPOINT_STEP};
    size_t size = 0;
    change(1, 3000, NULL);
    fixture_reopen(&f);
    change(1, 20000, NULL);
    long n_pages = strtol(fixture_rows(&f, "default", "PRAGMA page_count"), NULL, 10);
    assert_int_equal(fixture_job(&f, DBR_APPLY_CHECKPOINT, f.index), 0);
    for (int i = 0; !job.step.ends_checkpoint; i++) {
        assert_true(i < STEPS_MAX);
        dbr_store_checkpoint_step(f.store, &job);
    }
    change(2, 100000, NULL);
    assert_int_equal(fixture_job(&f, DBR_APPLY_PLAN_WALS, 0), 0);
    assert_int_equal(run_thread(&f), 0);
    (void)sim_disk_data(f.disk, "db/default.db", &size);
    assert_int_equal(size, n_pages * DBR_PAGE_SIZE);
    assert_state(&f, 3);
    fixture_crash(&f);
    assert_state(&f, 2);
}

/* ---- Room ---- */

static void the_disk_owes_them_room(void **state)
{
    (void)state;
    change(1, 3000, NULL);
    fixture_reopen(&f);
    assert_int_equal(fixture_job(&f, DBR_APPLY_MEASURE, 0), 0);
    uint64_t before = f.job->report.disk.owed;
    uint64_t used = sim_disk_used(f.disk);
    change(1, 100000, NULL);
    assert_int_equal(fixture_job(&f, DBR_APPLY_MEASURE, 0), 0);
    uint64_t owed = f.job->report.disk.owed - before;
    assert_int_equal(sim_disk_used(f.disk), used);
    assert_int_equal(checkpoint(&f), 0);
    uint64_t taken = sim_disk_used(f.disk) - used;
    assert_in_range(owed, taken - 10000, taken + 10000);
}

static void no_page_stays_dirty_on_a_disk_with_little_room(void **state)
{
    (void)state;
    sim_disk_set_size(f.disk, sim_disk_used(f.disk) + (2u << 20));
    assert_int_equal(fixture_job(&f, DBR_APPLY_MEASURE, 0), 0);
    change(1, 3000, NULL);
    change(1, 3000, NULL);
    assert_int_equal(n_used(), 0);
}

/* The database has grown in memory, and its file must not get this size. */
static void a_full_disk_fails_only_the_checkpoint(void **state)
{
    (void)state;
    change(1, 3000, NULL);
    fixture_reopen(&f);
    change(1, 50000, NULL);
    sim_disk_set_full(f.disk, true);
    assert_int_equal(checkpoint(&f), DEBROS_ENOSPC);
    change(2, 3000, NULL);
    assert_state(&f, 3);
    sim_disk_set_full(f.disk, false);
    assert_int_equal(checkpoint(&f), 0);
    fixture_crash(&f);
    assert_state(&f, 3);
}

static void a_stop_that_cannot_write_leaves_an_older_commit(void **state)
{
    (void)state;
    change(1, 3000, NULL);
    fixture_reopen(&f);
    fixture_must(&f, "default", "UPDATE t SET n = n + 1 WHERE a = 2"); /* in the WAL */
    (void)leading_write(&f, NULL, "VACUUM");
    change(1, 180000, NULL);
    assert_true(n_used() > 40);
    size_t size = 0;
    size_t size_after = 0;
    (void)sim_disk_data(f.disk, "db/default.db", &size);
    dbr_background_cancel(f.store); /* as dbr_store_close() does */
    count_ops(&f);
    fails_next_write = true;
    dbr_namespaces_close(f.store);
    (void)sim_disk_data(f.disk, "db/default.db", &size_after);
    assert_int_equal(size_after, size);
    fixture_reopen(&f);
    assert_state(&f, 2);
}

/* ---- Readers ---- */

static long state_at(struct dbr_db *reader)
{
    sqlite3_stmt *stmt = NULL;
    long n = -1;
    (void)sqlite3_db_release_memory(reader->sql); /* it reads all pages again */
    if (sqlite3_prepare_v2(reader->sql, STATE, -1, &stmt, NULL) == SQLITE_OK &&
        sqlite3_step(stmt) == SQLITE_ROW) {
        n = (long)sqlite3_column_int64(stmt, 0);
    }
    (void)sqlite3_finalize(stmt);
    return n;
}

static struct dbr_db *begin_reader(void)
{
    struct dbr_db *db = NULL;
    debros_detail why;
    if (dbr_db_open(&db, f.store->vfs, DBR_DB_READER, "db/default.db", false, &why) !=
            0 ||
        dbr_builtin_exec(db, DBR_DB_PIN) != SQLITE_OK) {
        dbr_db_close(db);
        return NULL;
    }
    return db;
}

static void long_readers_keep_their_state_and_no_memory(void **state)
{
    (void)state;
    struct dbr_db *readers[N_READERS] = {0};
    long states[N_READERS] = {0};
    for (int i = 0; i < 600; i++) {
        size_t r = (size_t)dbr_rng_below(&rng, N_READERS);
        int status = 0;
        change_any();
        assert_in_range(n_used(), 0, MAX_PAGES);
        if (dbr_rng_below(&rng, 2) == 0) {
            (void)step(&f, &status);
        }
        if (readers[r] != NULL) {
            assert_int_equal(state_at(readers[r]), states[r]);
        }
        /* There are times without readers, so that the WAL begins anew. */
        if (dbr_rng_below(&rng, 3) == 0 || i % 200 < 60) {
            dbr_db_close(readers[r]);
            readers[r] = i % 200 < 60 ? NULL : begin_reader();
            states[r] = n_written;
        }
        assert_int_equal(status, 0);
    }
    assert_int_equal(checkpoint(&f), 0);
    assert_int_equal(n_used(), 0);
    for (size_t r = 0; r < N_READERS; r++) {
        assert_int_equal(state_at(readers[r]), states[r]);
        dbr_db_close(readers[r]);
    }
    fixture_crash(&f);
    assert_state(&f, 600);
}

/* ---- Real threads ---- */

static atomic_bool ends;
static atomic_bool needs_plan;
static atomic_long n_reads;
static atomic_long n_wrong;

static void pause_briefly(void)
{
    (void)nanosleep(&(struct timespec){.tv_nsec = 100000}, NULL);
}

static void *checkpoint_thread(void *data)
{
    while (!atomic_load(&ends)) {
        struct dbr_apply_job job = {.type = DBR_APPLY_CHECKPOINT_STEP};
        dbr_store_checkpoint_step(f.store, &job);
        n_wrong += job.status != 0;
        if (job.step.needs_plan) {
            atomic_store(&needs_plan, true);
        } else if (!job.report.needs_step) {
            pause_briefly();
        }
    }
    return data;
}

/* It sees each write that has ended, and one state as long as it reads. */
static void *reader_thread(void *data)
{
    struct dbr_db *db = data;
    while (!atomic_load(&ends)) {
        long before = n_written;
        n_wrong += dbr_builtin_exec(db, DBR_DB_PIN) != SQLITE_OK;
        long after = n_written + 1;
        long seen = state_at(db);
        pause_briefly();
        n_wrong += seen < before || seen > after || state_at(db) != seen;
        n_wrong += dbr_builtin_exec(db, "COMMIT") != SQLITE_OK;
        n_reads++;
        pause_briefly();
    }
    return NULL;
}

static void readers_work_beside_the_applier_and_the_thread(void **state)
{
    (void)state;
    pthread_t threads[3];
    struct dbr_db *readers[2] = {begin_reader(), begin_reader()};
    assert_int_equal(pthread_create(&threads[2], NULL, checkpoint_thread, NULL), 0);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(dbr_builtin_exec(readers[i], "COMMIT"), SQLITE_OK);
        assert_int_equal(pthread_create(&threads[i], NULL, reader_thread, readers[i]), 0);
    }
    for (long i = 1; i <= 600 / test_stride(1) || (n_reads < 100 && i < 100000); i++) {
        change_any();
        if (atomic_exchange(&needs_plan, false)) {
            assert_int_equal(fixture_job(&f, DBR_APPLY_PLAN_WALS, 0), 0);
        }
        if (i % 50 == 0) {
            assert_int_equal(fixture_job(&f, DBR_APPLY_SHRINK, 0), 0);
        }
    }
    atomic_store(&ends, true);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    }
    dbr_db_close(readers[0]);
    dbr_db_close(readers[1]);
    assert_int_equal(n_wrong, 0);
    assert_true(n_reads > 0);
    fixture_reopen(&f);
    assert_state(&f, n_written);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_commit_neither_writes_nor_reads_a_file),
        TEST(a_checkpoint_writes_each_page_once),
        TEST(memory_is_bounded_if_the_thread_never_has_a_turn),
        TEST(an_idle_namespace_writes_its_pages),
        TEST(a_namespace_that_is_never_idle_writes_its_pages_too),
        TEST(only_a_checkpoint_flushes_the_pages_that_were_written),
        TEST(a_checkpoint_writes_a_namespace_that_is_held),
        TEST(a_checkpoint_gives_the_database_the_size_of_what_is_written),
        TEST(the_disk_owes_them_room),
        TEST(no_page_stays_dirty_on_a_disk_with_little_room),
        TEST(a_full_disk_fails_only_the_checkpoint),
        TEST(a_stop_that_cannot_write_leaves_an_older_commit),
        TEST_THREAD_SOAK(TEST(long_readers_keep_their_state_and_no_memory)),
        TEST(readers_work_beside_the_applier_and_the_thread),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

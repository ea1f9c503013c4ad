/* Many namespaces in a store that may have few of them open. */
#include "store/idle/idle.h"

#include <pthread.h>
#include <stdio.h>

#include "lib/look.h"
#include "sample.h"
#include "staging.h"
#include "store/idle/notes.h"
#include "vfs/internal.h"

#define N        12
#define MAX_OPEN 4U
#define ADD      "UPDATE t SET n = n + 1"
#define READ     "SELECT n FROM t"
#define ROUNDS   150

static const char *const names[N] = {"a", "b", "c", "d", "e", "f",
                                     "g", "h", "i", "j", "k", "l"};
static struct fixture f;

static struct dbr_namespace *find(const char *name)
{
    return dbr_namespace_find(f.store, name);
}

static void write_to(const char *ns, const char *sql)
{
    struct dbr_apply_job *job =
        leading_run_entry(&f, fixture_statement(&f, f.index + 1, ns, sql));
    assert_string_equal(job->detail.text, "");
    assert_int_equal(leading_commit(&f, job), 0);
    assert_string_equal(f.job->outcomes->reply->detail, "");
    dbr_apply_job_destroy(job);
}

static void checkpoint(void)
{
    assert_int_equal(fixture_job(&f, DBR_APPLY_CHECKPOINT, f.index), 0);
    staging_checkpoint(&f);
}

static int set_up(void **state)
{
    char sql[80];
    (void)state;
    fixture_init_default(&f);
    f.config.max_open = MAX_OPEN;
    f.config.checkpoint_pages = 64;
    f.config.budget_ms = staging_clock;
    fixture_reopen(&f);
    for (size_t i = 0; i < N; i++) {
        (void)snprintf(sql, sizeof(sql),
                       "INSERT INTO namespaces VALUES('%s', debros_index())", names[i]);
        write_to("_system", sql);
        write_to(names[i], "CREATE TABLE t AS SELECT 0 AS n");
    }
    checkpoint();
    assert_true(find("a")->is_idle);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

/* Databases that any connection has open. */
static size_t count_open(void)
{
    size_t n = 0;
    for (const struct vfs_node *node = f.store->vfs->nodes; node != NULL;
         node = node->next) {
        n++;
    }
    return n;
}

static void assert_all_have(const char *n)
{
    for (size_t i = 0; i < N; i++) {
        assert_string_equal(fixture_rows(&f, names[i], READ), n);
        assert_in_range(count_open(), 2, f.config.max_open);
    }
}

static void a_checkpoint_goes_on_while_its_databases_close(void **state)
{
    (void)state;
    for (size_t i = 0; i < N; i++) {
        write_to(names[i], ADD);
    }
    assert_int_equal(fixture_job(&f, DBR_APPLY_CHECKPOINT, f.index), 0);
    assert_all_have("1");
    staging_checkpoint(&f);
    fixture_crash(&f);
    assert_all_have("1");
}

static void unused_databases_close_without_a_flush_of_the_applier(void **state)
{
    (void)state;
    dbr_store_set_max_open(f.store, 100);
    for (size_t i = 0; i < N; i++) {
        write_to(names[i], ADD);
    }
    assert_int_equal(count_open(), N + 1);
    for (unsigned i = 0; i <= DBR_IDLE_LOOKS; i++) {
        assert_string_equal(fixture_rows(&f, "a", READ), "1");
        uint64_t n_syncs = sim_disk_syncs(f.disk);
        assert_int_equal(fixture_job(&f, DBR_APPLY_SHRINK, 0), 0);
        assert_true(f.job->upkeep.needs_shrink);
        assert_int_equal(sim_disk_syncs(f.disk), n_syncs);
        staging_checkpoint(&f);
    }
    assert_int_equal(count_open(), DBR_IDLE_KEPT);
    assert_false(find("a")->is_idle);
    assert_in_range(f.store->vfs->n_cached_checksums, 1, DBR_IDLE_KEPT);
}

static void count_reads(void *n, struct sim_disk_io *io)
{
    *(size_t *)n += strcmp(io->path, "db/b.db") == 0;
}

static void a_start_needs_no_notes_and_opens_no_database_that_has_one(void **state)
{
    static size_t n_reads;
    (void)state;
    sim_disk_set_hook(f.disk, count_reads, &n_reads);
    fixture_reopen(&f);
    assert_int_equal(n_reads, 0);
    assert_int_equal(f.config.fs->ops->remove(f.config.fs, DBR_IDLE_NOTES_PATH), 0);
    fixture_reopen(&f);
    assert_true(n_reads > 0);
    assert_in_range(count_open(), 1, MAX_OPEN);
    assert_all_have("0");
}

static void put_file(struct sim_disk *from, const char *source, const char *path)
{
    size_t len = 0;
    const uint8_t *data = sim_disk_data(from, source, &len);
    assert_true(len > 0);
    assert_int_equal(dbr_fs_write_file(f.config.fs, path, dbr_bytes(data, len)), 0);
}

enum fault { OLD, ALL_OLD, OLD_WAL, OTHER, ALL_OTHER, MISSING, EMPTY, FLIPPED, FAULTS };

static void spoil(enum fault fault, struct sim_disk *old, struct sim_disk *with_wal)
{
    size_t len = 0;
    if (fault == OLD || fault == ALL_OLD || fault == OTHER || fault == ALL_OTHER) {
        put_file(old, fault <= ALL_OLD ? "db/a.db" : "db/b.db", "db/a.db");
    }
    if (fault == ALL_OLD) {
        put_file(old, "db/a.checksums", "db/a.checksums");
        put_file(old, DBR_IDLE_NOTES_PATH, DBR_IDLE_NOTES_PATH);
    } else if (fault == ALL_OTHER) {
        put_file(old, "db/b.checksums", "db/a.checksums");
    } else if (fault == OLD_WAL) {
        put_file(with_wal, "db/a.db-wal", "db/a.db-wal");
    } else if (fault == MISSING) {
        assert_int_equal(f.config.fs->ops->remove(f.config.fs, "db/a.db"), 0);
    } else if (fault == EMPTY) {
        sim_disk_put(f.disk, "db/a.db", dbr_bytes("", 0));
    } else if (fault == FLIPPED) {
        sim_disk_data(f.disk, "db/a.db", &len)[200] ^= 1;
    }
}

enum finder { READER, WRITER, SCRUB, START, FINDERS };

static void assert_found(enum finder finder)
{
    struct dbr_bulk_job scrub = {.type = DBR_BULK_SCRUB, .ns = "a", .len = 100};
    if (finder == START) {
        fixture_reopen(&f);
    }
    if (finder == WRITER) {
        struct dbr_apply_job *job =
            leading_run_entry(&f, fixture_statement(&f, f.index + 1, "a", ADD));
        assert_string_equal(job->write.damaged, "a");
        dbr_apply_job_destroy(job);
    } else if (finder == SCRUB) {
        dbr_store_bulk(f.store, &scrub);
        assert_true(scrub.differs || scrub.n_damaged > 0);
    } else {
        assert_int_not_equal(fixture_query(&f, "a", READ)->status, 0);
    }
    assert_string_equal(fixture_damage(&f)->ns, "a");
    assert_int_equal(fixture_job(&f, DBR_APPLY_RESUME, 0), 0);
    assert_int_not_equal(fixture_query(&f, "a", READ)->status, 0);
    assert_string_equal(fixture_rows(&f, "b", READ), "0");
}

static void a_file_that_changes_while_it_is_closed_never_serves(void **state)
{
    (void)state;
    struct sim_disk *old = sim_disk_clone(f.disk, 1);
    write_to("a", ADD);
    assert_int_equal(dbr_pages_write_dirty(dbr_pages_of(find("a")->db)), 0);
    struct sim_disk *with_wal = sim_disk_clone(f.disk, 1);
    write_to("a", ADD);
    assert_true(dbr_idle_close(f.store, find("a")));
    checkpoint();
    struct sim_disk *good = sim_disk_clone(f.disk, 1);
    for (int i = 0; i < FAULTS * FINDERS; i++) {
        staging_open_on(&f, good, 1);
        assert_true(find("a")->is_idle);
        spoil(i / FINDERS, old, with_wal);
        assert_found(i % FINDERS);
    }
    sim_disk_destroy(old);
    sim_disk_destroy(with_wal);
    sim_disk_destroy(good);
}

/* The log does not have its entry. The database is idle or open. */
static void a_newer_file_of_another_namespace_is_no_repair(void **state)
{
    (void)state;
    struct sim_disk *good = sim_disk_clone(f.disk, 1);
    for (int i = 0; i <= START; i++) {
        staging_open_on(&f, good, 1);
        if (i == START) {
            write_to("a", ADD);
            write_to("b", "CREATE TABLE later(x)");
            assert_true(dbr_idle_close(f.store, find("b")));
            checkpoint();
            assert_false(find("a")->is_idle);
        }
        spoil(ALL_OTHER, f.disk, NULL);
        assert_found(i == START ? SCRUB : i);
    }
    sim_disk_destroy(good);
}

static void a_new_namespace_does_not_take_a_foreign_file(void **state)
{
    struct look look;
    char text[64];
    (void)state;
    put_file(f.disk, "db/a.db", "db/new.db");
    write_to("_system", "INSERT INTO namespaces VALUES('new', debros_index())");
    write_to("new", "CREATE TABLE t AS SELECT 7 AS n");
    checkpoint();
    fixture_crash(&f);
    assert_string_equal(fixture_rows(&f, "new", READ), "7");
    look_open(&look, f.disk, "differed/new.db");
    assert_string_equal(look_ask(&look, READ, text), "0");
    look_close(&look, f.disk, "differed/new.db");
}

static void a_backup_in_the_place_of_an_idle_database_stays_unchanged(void **state)
{
    size_t len = 0;
    size_t kept_len = 0;
    (void)state;
    struct sim_disk *good = sim_disk_clone(f.disk, 1);
    struct sim_disk *other = sim_disk_clone(f.disk, 1);
    uint8_t *backup = sim_disk_data(other, "db/a.db", &len);
    backup[18] = backup[19] = 1;
    dbr_page_seal(backup, 1);
    for (int i = 0; i < FINDERS; i++) {
        staging_open_on(&f, good, 1);
        put_file(other, "db/a.db", "db/a.db");
        assert_found(i);
        const uint8_t *kept = sim_disk_data(f.disk, "differed/a.db.foreign-1", &kept_len);
        assert_non_null(kept);
        assert_int_equal(kept_len, len);
        assert_memory_equal(kept, backup, len);
    }
    sim_disk_destroy(other);
    sim_disk_destroy(good);
}

/* The files of another cluster fit each other, and have the same index. */
static void a_note_of_another_history_proves_nothing(void **state)
{
    static const char *const paths[] = {"db/a.db", "db/a.checksums", DBR_IDLE_NOTES_PATH};
    (void)state;
    struct sim_disk *before = sim_disk_clone(f.disk, 1);
    write_to("a", "UPDATE t SET n = 7");
    assert_true(dbr_idle_close(f.store, find("a")));
    struct sim_disk *other = sim_disk_clone(f.disk, 1);
    staging_open_on(&f, before, 1);
    f.index--;
    write_to("a", ADD);
    assert_true(dbr_idle_close(f.store, find("a")));
    checkpoint();
    for (size_t i = 0; i < DBR_COUNT(paths); i++) {
        put_file(other, paths[i], paths[i]);
    }
    assert_found(START);
    sim_disk_destroy(before);
    sim_disk_destroy(other);
}

static void lost_databases_share_one_stand_in(void **state)
{
    char path[DBR_PATH_MAX];
    (void)state;
    fixture_close(&f);
    sim_disk_revive(f.disk);
    for (size_t i = 0; i < N; i++) {
        dbr_namespace_path(path, names[i]);
        assert_int_equal(f.config.fs->ops->remove(f.config.fs, path), 0);
    }
    fixture_open(&f);
    assert_int_equal(fixture_damage(&f)->n_differing, N);
    assert_in_range(count_open(), 2, MAX_OPEN);
}

/* A failed flush must not be forgotten, or the checkpoint would count on it. */
static void no_failure_of_a_close_loses_a_durable_write(void **state)
{
    (void)state;
    struct sim_disk *good = sim_disk_clone(f.disk, 1);
    for (uint64_t i = 0; i < 60; i++) {
        staging_open_on(&f, good, i);
        write_to("a", ADD);
        if (i % 2 == 0) {
            sim_disk_crash_after(f.disk, i / 2);
        } else {
            sim_disk_fail_after(f.disk, i / 2, DEBROS_EIO);
        }
        bool is_closed = dbr_idle_close(f.store, find("a"));
        assert_true(is_closed || i < 50);
        sim_disk_fail_after(f.disk, UINT64_MAX, 0);
        fixture_crash(&f);
        const char *n = fixture_rows(&f, "a", READ);
        assert_true(strcmp(n, "1") == 0 || (!is_closed && strcmp(n, "0") == 0));
    }
    sim_disk_destroy(good);
}

static struct dbr_apply_job *run_in_all(struct dbr_apply_request requests[N])
{
    static const debros_statement add = {.sql = ADD};
    struct dbr_sql_transaction all[N];
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_EXECUTE);
    for (size_t i = 0; i < N; i++) {
        all[i] = fixture_transaction(&f, names[i], &add, 1);
    }
    leading_give(job, fixture_entry_by(f.feature_level, f.index + 1, all, N));
    job->write.after = f.index;
    job->write.requests = requests;
    job->write.n_requests = N;
    assert_int_equal(staging_apply(&f, job, DBR_APPLY_EXECUTE), 0);
    return job;
}

static void note_most_open(void *most, struct sim_disk_io *io)
{
    (void)io;
    *(size_t *)most = count_open() > *(size_t *)most ? count_open() : *(size_t *)most;
}

static void a_wide_batch_keeps_the_bound_at_leader_and_follower(void **state)
{
    static struct dbr_apply_request requests[N];
    static size_t most;
    (void)state;
    dbr_apply_job_destroy(run_in_all(requests));
    for (size_t i = 0; i < N; i++) {
        assert_int_equal(requests[i].is_put_off, i >= MAX_OPEN - 1);
    }
    dbr_store_set_max_open(f.store, 100);
    struct dbr_apply_job *job = run_in_all(requests);
    fixture_reopen(&f);
    sim_disk_set_hook(f.disk, note_most_open, &most);
    assert_int_equal(leading_commit(&f, job), 0);
    sim_disk_set_hook(f.disk, NULL, NULL);
    assert_int_equal(most, MAX_OPEN);
    assert_all_have("1");
    dbr_apply_job_destroy(job);
}

static void jobs_tell_of_idle_namespaces_too(void **state)
{
    size_t n_full = 0;
    (void)state;
    f.config.max_database_size = (uint64_t)(DBR_STORE_BLANK_PAGES + 1) * DBR_PAGE_SIZE;
    fixture_reopen(&f);
    assert_all_have("0");
    assert_int_equal(fixture_job(&f, DBR_APPLY_SHRINK, 0), 0);
    for (const struct dbr_full *full = f.job->report.full; full != NULL;
         full = full->next) {
        n_full++;
    }
    assert_int_equal(n_full, N);
    assert_string_equal(f.job->report.resync, "default");
    assert_true(f.job->report.database_size > N * f.config.max_database_size);
}

static void a_repair_still_counts_after_a_close(void **state)
{
    struct dbr_bulk_job job = {.type = DBR_BULK_SCRUB, .ns = "a", .len = 100};
    size_t len = 0;
    (void)state;
    for (int i = 1; i >= 0; i--) {
        uint8_t *data = sim_disk_data(f.disk, "db/a.db", &len);
        data[len - 200] ^= 1;
        struct dbr_bulk_job scrub = job;
        dbr_store_bulk(f.store, &scrub);
        assert_int_equal(fixture_damage(&f)->n_pages, i);
    }
    assert_true(dbr_idle_close(f.store, find("a")));
    assert_int_equal(fixture_damage(&f)->n_repaired, 1);
    assert_string_equal(fixture_rows(&f, "a", READ), "0");
    assert_int_equal(fixture_damage(&f)->n_repaired, 1);
}

static void the_node_thread_closes_nothing_for_a_new_namespace(void **state)
{
    (void)state;
    write_to("a", ADD);
    write_to("b", ADD);
    write_to("c", ADD);
    dbr_apply_job_destroy(leading_run_entry(
        &f, fixture_statement(&f, f.index + 1, "_system",
                              "INSERT INTO namespaces VALUES('z', debros_index())")));
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_EXECUTE);
    leading_give(job, fixture_statement(&f, f.index + 2, "c", ADD));
    job->write.after = f.index + 1;
    uint64_t n_syncs = sim_disk_syncs(f.disk);
    bool is_done = dbr_store_apply_inline(f.store, job);
    assert_int_equal(sim_disk_syncs(f.disk), n_syncs);
    assert_false(is_done);
    assert_int_equal(staging_apply(&f, job, DBR_APPLY_EXECUTE), 0);
    dbr_apply_job_destroy(job);
}

static void write_to_a_and_the_log(const char *sql)
{
    struct dbr_apply_job *job =
        leading_run_entry(&f, fixture_statement(&f, f.index + 1, "a", sql));
    assert_int_equal(leading_commit(&f, job), 0);
    for (uint64_t index = 1; index <= f.index; index++) {
        struct dbr_log_entry entry = {.term = 1, .type = DBR_ENTRY_BARRIER};
        struct dbr_log_op op = {
            .type = DBR_LOG_APPEND, .index = index, .entries = &entry, .n_entries = 1};
        if (index == f.index) {
            entry.type = DBR_ENTRY_COMMAND;
            entry.data = test_view(job->write.parts->data);
        }
        assert_int_equal(dbr_store_write_log(f.store, &op, NULL), 0);
    }
    dbr_apply_job_destroy(job);
}

/* A close goes on if it cannot write these two files. */
static void old_checksums_with_their_note_lose_no_write(void **state)
{
    (void)state;
    write_to_a_and_the_log("UPDATE t SET n = 0");
    assert_true(dbr_idle_close(f.store, find("a")));
    struct sim_disk *old = sim_disk_clone(f.disk, 1);
    write_to("a", ADD);
    assert_true(dbr_idle_close(f.store, find("a")));
    checkpoint();
    put_file(old, "db/a.checksums", "db/a.checksums");
    put_file(old, DBR_IDLE_NOTES_PATH, DBR_IDLE_NOTES_PATH);
    fixture_reopen(&f);
    assert_int_equal(fixture_damage(&f)->n_found, 0);
    assert_string_equal(fixture_rows(&f, "a", READ), "1");
    sim_disk_destroy(old);
}

/* That program moves the WAL to the database, and leaves checksums and note alone. */
static void another_sqlite_may_read_after_a_crash(void **state)
{
    struct look look;
    (void)state;
    write_to_a_and_the_log(ADD);
    assert_int_equal(dbr_pages_write_dirty(dbr_pages_of(find("a")->db)), 0);
    struct sim_disk *crashed = sim_disk_clone(f.disk, 1);
    look_open(&look, crashed, "db/a.db");
    look_close(&look, crashed, "db/a.db");
    staging_open_on(&f, crashed, 1);
    sim_disk_destroy(crashed);
    assert_string_equal(fixture_rows(&f, "a", READ), "1");
    assert_int_equal(fixture_damage(&f)->n_found, 0);
}

static void idle_databases_can_be_read_on_a_full_disk(void **state)
{
    (void)state;
    assert_all_have("0");
    sim_disk_set_size(f.disk, sim_disk_used(f.disk));
    assert_all_have("0");
}

static atomic_int n_added[N];
static atomic_int n_wrong;

static void *read_all(void *number)
{
    size_t reader = *(size_t *)number;
    for (size_t i = 0; i < ROUNDS; i++) {
        size_t at = i / (reader + 1) % N;
        int least = n_added[at];
        struct dbr_query_job *job =
            dbr_query_job_create(1, names[at], &(debros_statement){.sql = READ});
        dbr_store_query(f.store, job, reader);
        n_wrong +=
            job->reply->status != 0 || job->reply->results->cells->as.integer < least;
        dbr_query_job_destroy(job);
    }
    return NULL;
}

static void readers_and_the_applier_close_each_others_databases(void **state)
{
    size_t numbers[] = {0, 1};
    pthread_t threads[2];
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, read_all, &numbers[i]), 0);
    }
    for (size_t i = 0; i < ROUNDS; i++) {
        write_to(names[i % N], ADD);
        n_added[i % N]++;
        if (i % 7 == 0) {
            checkpoint();
        }
    }
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    }
    assert_int_equal(n_wrong, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* A leader counts on from it. If one member knew a later one, locks would end early. */
static void the_clock_of_keys_is_the_same_after_a_start(void **state)
{
    (void)state;
    const debros_value pair[] = {dbr_sql_blob("k", 1), dbr_sql_blob("v", 1),
                                 dbr_sql_integer(900000)};
    const debros_statement put = {DBR_COMMAND(DBR_CMD_KV_PUT_TTL), pair, 3};
    uint64_t clocks[2];
    for (size_t i = 0; i < DBR_COUNT(clocks); i++) {
        assert_reply(fixture_exec_list(&f, names[i], &put, 1), 0, "");
        write_to(names[i], ADD);
        clocks[i] = f.job->report.expiry.clock_ms;
    }
    assert_in_range(clocks[0], 1, clocks[1] - 1);
    write_to("_system", "CREATE TABLE IF NOT EXISTS cluster(key, value)");
    write_to("_system", "INSERT INTO cluster VALUES('ns:b:erasing', 1)");
    for (size_t i = 0; i < DBR_COUNT(clocks); i++) {
        checkpoint();
        assert_true(find(names[i])->is_idle || dbr_idle_close(f.store, find(names[i])));
    }
    assert_int_equal(dbr_store_expiry(f.store).clock_ms, clocks[1]);
    write_to("b", DBR_COMMAND(DBR_CMD_ERASE));
    assert_int_equal(f.job->report.expiry.clock_ms, clocks[0]);
    fixture_reopen(&f);
    assert_int_equal(dbr_store_expiry(f.store).clock_ms, clocks[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_checkpoint_goes_on_while_its_databases_close),
        TEST(the_clock_of_keys_is_the_same_after_a_start),
        TEST(unused_databases_close_without_a_flush_of_the_applier),
        TEST(a_start_needs_no_notes_and_opens_no_database_that_has_one),
        TEST(a_file_that_changes_while_it_is_closed_never_serves),
        TEST(a_newer_file_of_another_namespace_is_no_repair),
        TEST(a_new_namespace_does_not_take_a_foreign_file),
        TEST(a_backup_in_the_place_of_an_idle_database_stays_unchanged),
        TEST(a_note_of_another_history_proves_nothing),
        TEST(lost_databases_share_one_stand_in),
        TEST_THREAD_SOAK(TEST(no_failure_of_a_close_loses_a_durable_write)),
        TEST(a_wide_batch_keeps_the_bound_at_leader_and_follower),
        TEST(jobs_tell_of_idle_namespaces_too),
        TEST(a_repair_still_counts_after_a_close),
        TEST(the_node_thread_closes_nothing_for_a_new_namespace),
        TEST(old_checksums_with_their_note_lose_no_write),
        TEST(another_sqlite_may_read_after_a_crash),
        TEST(idle_databases_can_be_read_on_a_full_disk),
        TEST(readers_and_the_applier_close_each_others_databases)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* `cluster recover` in folders whose last change is not in order. */
#include "api/recover/recover.h"
#include "cluster/recovery/leap.h"
#include "lib/look.h"
#include "runtime/cluster_file.h"
#include "runtime/replicas/successor_log.h"
#include "sample.h"
#include "staging.h"

#define NOW_MS  INT64_C(1800000000000)
#define COUNT   "SELECT count(*) FROM t"
#define OPS_MAX 1000

static const uint8_t key[DBR_PUBLIC_KEY_SIZE] = {1};
static struct fixture leader;
static struct fixture f;

static void write_log(struct dbr_log_op op)
{
    assert_int_equal(dbr_log_write(f.log, &op, &f.detail), 0);
}

static int up(void **state)
{
    static const struct dbr_cluster_file file;
    (void)state;
    staging_open(&leader, 0);
    staging_open(&f, 0);
    f.feature_level = DBR_FEATURE_SCRIPTS;
    fixture_must(&f, "_system", "CREATE TABLE members(peer, addrs)");
    f.feature_level = DBR_FEATURE_KNOWN;
    leader.index = f.index;
    (void)leading_write(&leader, &f, STAGING_ROWS(20));
    assert_int_equal(fixture_job(&f, DBR_APPLY_CHECKPOINT, f.index), 0);
    write_log((struct dbr_log_op){.type = DBR_LOG_TERM, .value = 1});
    write_log((struct dbr_log_op){.type = DBR_LOG_SNAPSHOT,
                                  .index = f.index,
                                  .term = 1,
                                  .keep_from = f.index + 1,
                                  .configuration_index = 1,
                                  .configuration = dbr_bytes_str("voters")});
    return dbr_cluster_file_write(&file, f.config.fs, &f.detail);
}

static int down(void **state)
{
    (void)state;
    fixture_finish(&leader);
    fixture_finish(&f);
    return 0;
}

/* Only the log gets the first part. Destroys `job`. */
static void append(struct dbr_apply_job *job)
{
    const struct dbr_buf *part = &job->write.parts->data;
    struct dbr_log_entry entry = {1, DBR_ENTRY_COMMAND, dbr_bytes(part->data, part->len)};
    write_log((struct dbr_log_op){
        .type = DBR_LOG_APPEND, .index = ++f.index, .entries = &entry, .n_entries = 1});
    dbr_apply_job_destroy(job);
}

static struct dbr_apply_job *prepare(void)
{
    struct dbr_apply_job *job = staging_run(&leader, STAGING_ROWS(30));
    assert_int_equal(staging_send(&leader, &f, &job->write.staged), 0);
    staging_make_commit_record(&leader, job);
    return job;
}

static void lose_pages(void)
{
    struct look look;
    char answer[64];
    append(prepare());
    fixture_close(&f);
    look_open(&look, f.disk, STAGING_DB);
    (void)look_ask(&look, COUNT, answer);
    look_close(&look, f.disk, STAGING_DB);
}

/* The end of a process gives up the lock of the folder. */
static void stop(void)
{
    fixture_close(&f);
    sim_disk_revive(f.disk);
}

static int recover(uint64_t ops)
{
    struct dbr_rng rng;
    debros_recovery found = {0};
    const struct dbr_recover_config config = {
        .store = f.config, .node_key = key, .rng = &rng, .wall_ms = NOW_MS};
    dbr_rng_seed(&rng, ++f.seq);
    stop();
    sim_disk_crash_after(f.disk, ops);
    return dbr_recover(&config, &found, &f.detail);
}

static bool is_marked(void)
{
    return dbr_fs_is_there(f.config.fs, "log/recovering");
}

static void must_recover(void)
{
    if (recover(UINT64_MAX) != 0) {
        fail_msg("%s", f.detail.text);
    }
    fixture_crash(&f);
    assert_false(is_marked());
}

static void assert_has_leapt(const char *rows)
{
    f.index = dbr_log_state(f.log)->snapshot_index;
    assert_true(dbr_leap_is_made(f.index));
    assert_string_equal(fixture_rows(&f, "default", COUNT), rows);
}

/* The power goes at each operation. Then the operator repeats the command. */
static void assert_recovers(const char *rows)
{
    fixture_close(&f);
    struct sim_disk *before = sim_disk_clone(f.disk, 1);
    int err = DEBROS_EIO;
    for (uint64_t n = 0; err != 0; n++) {
        assert_true(n < OPS_MAX);
        staging_open_on(&f, before, n);
        err = recover(n);
        fixture_crash(&f);
        const struct dbr_log_state *log = dbr_log_state(f.log);
        assert_true(log->term == 1 || is_marked() ||
                    dbr_leap_is_made(log->snapshot_index));
        if (err != 0) {
            must_recover();
        }
        assert_has_leapt(rows);
    }
    sim_disk_destroy(before);
}

static void a_lost_commit_record_is_left_out(void **state)
{
    (void)state;
    lose_pages();
    assert_recovers("20");
    (void)leading_write(&f, NULL, STAGING_ROWS(1));
    assert_string_equal(fixture_rows(&f, "default", COUNT), "21");
}

static void a_successor_leaves_it_out_too(void **state)
{
    (void)state;
    struct dbr_replica_job job = {.number = 2, .successor.group = 2, .wall_ms = NOW_MS};
    dbr_peer_id_from_key(&job.successor.peer, key);
    lose_pages();
    stop();
    assert_int_equal(dbr_successor_log_write(&job, &f.config), 0);
    fixture_crash(&f);
    assert_has_leapt("20");
}

static void a_prepared_stage_counts_with_its_commit_record(void **state)
{
    (void)state;
    append(prepare());
    assert_recovers("50");
}

static void a_prepared_stage_does_not_count_without_it(void **state)
{
    (void)state;
    dbr_apply_job_destroy(prepare());
    must_recover();
    assert_has_leapt("20");
}

static void databases_can_be_ahead_of_the_log(void **state)
{
    (void)state;
    for (int i = 0; i < 5; i++) {
        (void)leading_write(&leader, &f, STAGING_ROWS(1));
    }
    assert_int_equal(fixture_job(&f, DBR_APPLY_CHECKPOINT, f.index), 0);
    uint64_t ahead = f.index;
    assert_recovers("25");
    assert_true(dbr_store_committed(f.store) > ahead); /* the recovery's own entry */
}

static void half_a_change_is_left_out(void **state)
{
    (void)state;
    leader.config.part_size = 16384;
    fixture_reopen(&leader);
    struct dbr_apply_job *job = leading_run(&leader, STAGING_ROWS(30));
    assert_non_null(job->write.parts->next);
    append(job);
    assert_recovers("20");
}

static void assert_entries_are_kept(void)
{
    must_recover();
    assert_int_equal(dbr_log_state(f.log)->term, 2);
    assert_true(dbr_leap_is_made(dbr_log_state(f.log)->snapshot_index));
    assert_true(dbr_fs_is_there(f.config.fs, "db/default.missed"));
    assert_int_not_equal(fixture_query(&f, "default", COUNT)->status, 0);
}

static void a_database_that_differs_keeps_its_entries(void **state)
{
    (void)state;
    (void)leading_write(&leader, NULL, STAGING_UPDATE);
    append(leading_run(&leader, STAGING_ROWS(1)));
    assert_entries_are_kept();
}

static void a_damaged_database_keeps_its_entries(void **state)
{
    (void)state;
    size_t len = 0;
    append(leading_run(&leader, "UPDATE t SET b = 1"));
    fixture_close(&f);
    uint8_t *data = sim_disk_data(f.disk, STAGING_DB, &len);
    data[len - (size_t)3 * DBR_PAGE_SIZE + 2000] ^= 1;
    assert_entries_are_kept();
}

static void a_database_that_was_ahead_can_be_missing(void **state)
{
    (void)state;
    for (int i = 0; i < 5; i++) {
        (void)leading_write(&leader, &f, STAGING_ROWS(1));
    }
    f.feature_level = DBR_FEATURE_SCRIPTS;
    fixture_must(&f, "_system", "CREATE TABLE ahead(a)");
    assert_int_equal(fixture_job(&f, DBR_APPLY_CHECKPOINT, f.index), 0);
    stop();
    assert_int_equal(f.config.fs->ops->remove(f.config.fs, STAGING_DB), 0);
    assert_entries_are_kept();
}

static void a_successor_begins_without_a_database(void **state)
{
    (void)state;
    struct dbr_fs *fs = f.config.fs;
    struct dbr_replica_job job = {.number = 2, .successor.group = 2, .wall_ms = NOW_MS};
    dbr_peer_id_from_key(&job.successor.peer, key);
    append(leading_run(&leader, STAGING_ROWS(1)));
    stop();
    assert_int_equal(fs->ops->rename(fs, STAGING_DB, "db/away"), 0);
    assert_int_equal(dbr_successor_log_write(&job, &f.config), 0);
    sim_disk_revive(f.disk);
    assert_int_equal(fs->ops->rename(fs, "db/away", STAGING_DB), 0);
    fixture_open(&f);
    assert_int_equal(fixture_job(&f, DBR_APPLY_RESUME, 0), 0);
    assert_has_leapt("21");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST_SOAK(TEST(a_lost_commit_record_is_left_out)),
        TEST(a_successor_leaves_it_out_too),
        TEST_SOAK(TEST(a_prepared_stage_counts_with_its_commit_record)),
        TEST(a_prepared_stage_does_not_count_without_it),
        TEST(databases_can_be_ahead_of_the_log),
        TEST_SOAK(TEST(half_a_change_is_left_out)),
        TEST(a_database_that_differs_keeps_its_entries),
        TEST(a_damaged_database_keeps_its_entries),
        TEST(a_database_that_was_ahead_can_be_missing),
        TEST(a_successor_begins_without_a_database),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

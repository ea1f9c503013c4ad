/* Staged changes at the store, job by job. stage_faults_test.c breaks the disk. */
#include "store/staging/stages.h"

#include <pthread.h>
#include <stdio.h>

#include "lib/look.h"
#include "lib/sample.h"
#include "staging.h"
#include "store/checkpoint/sums.h"
#include "vfs/vfs_file.h"

#define STATE "SELECT count(*) || ' ' || total(a * unicode(hex(b))) FROM t"

static struct fixture leader;
static struct fixture follower;

static int open_both(int checkpoint_pages)
{
    staging_open(&leader, checkpoint_pages);
    staging_open(&follower, checkpoint_pages);
    (void)leading_write(&leader, &follower, STAGING_ROWS(100));
    (void)leading_write(&leader, &follower, "DELETE FROM t WHERE a = 1");
    return 0;
}

static int up(void **state)
{
    (void)state;
    return open_both(0);
}

static int up_with_thread(void **state)
{
    (void)state;
    return open_both(4);
}

static int down(void **state)
{
    (void)state;
    fixture_finish(&leader);
    fixture_finish(&follower);
    return 0;
}

static const char *ask(struct fixture *f, const char *sql)
{
    return fixture_rows(f, "default", sql);
}

static void assert_equal_pages(void)
{
    assert_true(staging_digest(&leader) == staging_digest(&follower));
    assert_string_equal(ask(&follower, "PRAGMA integrity_check"), "ok");
    assert_string_equal(ask(&leader, STATE), ask(&follower, STATE));
}

/* A stop copies all pages to the databases. */
static void assert_equal_files(void)
{
    size_t len = 0;
    char wrong[160];
    assert_equal_pages();
    fixture_close(&leader);
    fixture_close(&follower);
    const uint8_t *data = sim_disk_data(leader.disk, STAGING_DB, &len);
    assert_int_equal(staging_size(&follower, STAGING_DB), len);
    assert_memory_equal(data, sim_disk_data(follower.disk, STAGING_DB, &len), len);
    assert_int_equal(staging_size(&leader, STAGING_FILE), 0);
    assert_int_equal(staging_size(&follower, STAGING_FILE), 0);
    assert_string_equal(look_at_all(follower.disk, wrong), "");
    fixture_reopen(&leader);
    fixture_reopen(&follower);
}

static void the_commit_record_of_a_wrong_leader_destroys_no_right_copy(void **state)
{
    (void)state;
    char path[DBR_PATH_MAX];
    follower.seq = leader.seq + 100;
    (void)leading_write(&follower, NULL, "DELETE FROM t WHERE a = 2");
    leader.index = follower.index;
    struct dbr_apply_job *job = staging_run(&leader, STAGING_ROWS(30));
    assert_int_equal(staging_send(&leader, &follower, &job->write.staged), DEBROS_ESTATE);
    staging_make_commit_record(&leader, job);
    assert_int_equal(leading_commit(&follower, job), 0);
    dbr_apply_job_destroy(job);
    fixture_crash(&follower);
    dbr_path_format(path, "forked/default-%u.db", (unsigned)follower.index);
    assert_true(staging_size(&follower, path) > (size_t)50 * DBR_PAGE_SIZE);
}

static void the_image_of_a_wrong_leader_destroys_no_right_copy(void **state)
{
    (void)state;
    char path[DBR_PATH_MAX];
    follower.seq = leader.seq + 100;
    (void)leading_write(&follower, NULL, "DELETE FROM t WHERE a = 2");
    (void)leading_write(&leader, NULL, "DELETE FROM t WHERE a = 3");
    leader.config.stage_pages = 1000; /* the image goes through the log */
    fixture_reopen(&leader);
    dbr_path_format(path, "forked/default-%u.db", (unsigned)leader.index + 1);
    const debros_statement image = {.sql = DBR_COMMAND(DBR_CMD_IMAGE)};
    struct dbr_sql_transaction t = fixture_transaction(&leader, "default", &image, 1);
    struct dbr_apply_job *job = leading_run_entry(
        &leader, fixture_entry_by(DBR_FEATURE_KNOWN, leader.index + 1, &t, 1));
    assert_int_equal(leading_commit(&follower, job), 0);
    dbr_apply_job_destroy(job);
    assert_true(staging_size(&follower, path) > (size_t)50 * DBR_PAGE_SIZE);
}

static void commit_both(struct dbr_apply_job *job)
{
    assert_int_equal(leading_commit(&leader, job), 0);
    assert_int_equal(leading_commit(&follower, job), 0);
    assert_string_equal(follower.job->report.differs, "");
    assert_true(dbr_stage_id_equal(leader.job->report.ended_stages->staged.id,
                                   job->write.staged.id));
    assert_true(dbr_stage_id_equal(follower.job->report.ended_stages->staged.id,
                                   job->write.staged.id));
    dbr_apply_job_destroy(job);
}

/* Both have the pages, and the leader has made the commit record. */
static struct dbr_apply_job *prepare(struct dbr_apply_job *job)
{
    assert_string_equal(job->detail.text, "");
    assert_true(job->write.is_staged);
    assert_int_equal(staging_send(&leader, &follower, &job->write.staged), 0);
    staging_make_commit_record(&leader, job);
    return job;
}

static void write_staged(const char *sql)
{
    commit_both(prepare(staging_run(&leader, sql)));
}

static void readers_see_a_change_only_after_its_commit_record(void **state)
{
    static const debros_statement list[] = {
        {.sql = STAGING_UPDATE}, {.sql = STAGING_ROWS(60)}, {.sql = STAGING_UPDATE}};
    char before[64];
    (void)state;
    (void)snprintf(before, sizeof(before), "%s", ask(&leader, STATE));
    struct dbr_apply_job *job = prepare(staging_run_list(&leader, list, DBR_COUNT(list)));
    assert_in_range(job->write.staged.n_staged, 80, 85); /* each page once */
    assert_int_equal(fixture_job(&follower, DBR_APPLY_CHECKPOINT, follower.index), 0);
    assert_int_equal(fixture_job(&follower, DBR_APPLY_SHRINK, 0), 0);
    staging_checkpoint(&follower);
    assert_string_equal(ask(&leader, STATE), before);
    assert_string_equal(ask(&follower, STATE), before);
    commit_both(job);
    assert_int_equal(leader.job->outcomes->reply->results[1].rows_affected, 60);
    assert_string_equal(ask(&follower, "SELECT count(*) FROM t"), "159");
    (void)leading_write(&leader, &follower, STAGING_ROWS(1));
    assert_equal_files();
}

/* Old frames and the long file have pages behind the end of a database that has shrunk.
 */
static void changes_of_all_kinds_follow_each_other(void **state)
{
    static const char *const texts[] = {
        STAGING_ROWS(200), "DELETE FROM t WHERE a % 2", "VACUUM", STAGING_ROWS(300),
        STAGING_UPDATE,    "CREATE INDEX i ON t(b)",    "VACUUM", STAGING_UPDATE};
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        write_staged(texts[i]);
        assert_equal_pages();
        if (i % 3 == 0) {
            (void)leading_write(&leader, &follower, STAGING_ROWS(3));
        }
    }
    staging_checkpoint(&leader);
    staging_checkpoint(&follower);
    assert_equal_files();
}

/* The pages that VACUUM has cut are still in the WAL, and never were in the file. */
static void old_frames_do_not_hide_new_pages(void **state)
{
    (void)state;
    leader.config.stage_pages = follower.config.stage_pages = 200;
    assert_equal_files();
    (void)leading_write(&leader, &follower, STAGING_ROWS(100));
    (void)leading_write(&leader, &follower, "DELETE FROM t WHERE a > 100");
    (void)leading_write(&leader, &follower, "VACUUM");
    write_staged(STAGING_ROWS(500));
    assert_equal_files();
}

static void a_savepoint_goes_back_to_the_pages_below(void **state)
{
    static const debros_statement list[] = {{.sql = "SAVEPOINT s"},
                                            {.sql = "UPDATE t SET b = zeroblob(1900)"},
                                            {.sql = STAGING_ROWS(200)},
                                            {.sql = "ROLLBACK TO s"},
                                            {.sql = "UPDATE t SET b = 1 WHERE a = 2"}};
    (void)state;
    struct dbr_apply_job *job = prepare(staging_run_list(&leader, list, DBR_COUNT(list)));
    assert_int_equal(job->write.staged.n_pages, job->write.staged.n_before);
    commit_both(job);
    assert_string_equal(
        ask(&follower, "SELECT count(*), total(b = zeroblob(1900)) > 0 FROM t"), "99|0");
    assert_equal_files();
}

static void freed_pages_leave_the_change(void **state)
{
    static const debros_statement list[] = {{.sql = "SAVEPOINT s"},
                                            {.sql = STAGING_UPDATE},
                                            {.sql = "DELETE FROM t WHERE a < 80"}};
    (void)state;
    struct dbr_apply_job *job = prepare(staging_run_list(&leader, list, DBR_COUNT(list)));
    assert_in_range(job->write.staged.n_staged, 10, 16);
    commit_both(job);
    write_staged(STAGING_ROWS(100));
    assert_equal_files();
}

static void an_update_needs_its_size_once(void **state)
{
    struct fixture *both[] = {&leader, &follower};
    const uint64_t room = 100u << 20;
    (void)state;
    write_staged(STAGING_ROWS(900));
    assert_equal_files();
    for (size_t i = 0; i < 2; i++) {
        sim_disk_set_size(both[i]->disk, sim_disk_used(both[i]->disk) + room);
    }
    write_staged(STAGING_UPDATE);
    write_staged(STAGING_UPDATE); /* the WAL begins anew */
    staging_checkpoint(&leader);
    staging_checkpoint(&follower);
    for (size_t i = 0; i < 2; i++) {
        assert_in_range(room - sim_disk_least_free(both[i]->disk), 490 * 4096,
                        550 * 4096);
    }
    assert_equal_files();
}

static void the_applier_writes_little_also_if_the_disk_is_tight(void **state)
{
    (void)state;
    write_staged(STAGING_ROWS(1500));
    assert_equal_files();
    struct dbr_apply_job *job = prepare(staging_run(&leader, STAGING_UPDATE));
    sim_disk_set_size(follower.disk, sim_disk_used(follower.disk) + (2U << 20U));
    assert_int_equal(fixture_job(&follower, DBR_APPLY_MEASURE, 0), 0);
    uint64_t n_ops = sim_disk_ops(follower.disk);
    commit_both(job);
    assert_in_range(sim_disk_ops(follower.disk) - n_ops, 3, 12);
    assert_non_null(dbr_namespace_find(follower.store, "default")->wal.task);
    size_t size = staging_size(&follower, STAGING_DB);
    staging_checkpoint(&follower);
    assert_int_equal(staging_size(&follower, STAGING_DB), size);
    assert_equal_files();
}

static size_t count_deletions(const struct fixture *f)
{
    size_t n = 0;
    for (const struct dbr_change *c = f->job->changes.first; c != NULL; c = c->next) {
        n += c->is_deletion;
    }
    return n;
}

/* The keys make this commit record so large that it takes several entries. */
static void watches_hear_of_the_keys_of_a_staged_change(void **state)
{
    uint8_t key[200] = {0};
    const debros_value pair[] = {dbr_sql_blob(key, sizeof(key)), dbr_sql_blob("v", 1)};
    const debros_value range[] = {dbr_sql_blob("\0", 1),
                                  dbr_sql_blob("\xff", 1),
                                  {.type = DEBROS_INTEGER, .as.integer = 100}};
    const debros_statement put = {DBR_COMMAND(DBR_CMD_KV_PUT), pair, 2};
    const debros_statement clear = {DBR_COMMAND(DBR_CMD_KV_CLEAR), range, 3};
    (void)state;
    for (key[0] = 1; key[0] <= 40; key[0]++) {
        struct dbr_apply_job *job = staging_job(&leader, DBR_APPLY_EXECUTE, &put, 1);
        job->write.may_stage = false;
        assert_int_equal(staging_apply(&leader, job, DBR_APPLY_EXECUTE), 0);
        assert_int_equal(leading_commit(&leader, job) | leading_commit(&follower, job),
                         0);
        dbr_apply_job_destroy(job);
    }
    leader.store->config.stage_pages = 1;
    leader.store->config.part_size = 3000;
    struct dbr_apply_job *job = staging_run_list(&leader, &clear, 1);
    assert_int_equal(staging_send(&leader, &follower, &job->write.staged), 0);
    assert_int_equal(staging_apply(&leader, job, DBR_APPLY_EXECUTE), 0);
    assert_true(job->write.is_staged && job->write.parts->next != NULL &&
                !job->write.has_more);
    commit_both(job);
    assert_int_equal(count_deletions(&leader), 40);
    assert_int_equal(count_deletions(&follower), 40);
    assert_equal_files();
}

static void a_large_write_leaves_the_short_lane(void **state)
{
    static const char *const texts[] = {"INSERT INTO t(b) VALUES(zeroblob(100000))",
                                        STAGING_UPDATE};
    (void)state;
    for (size_t i = 0; i < 2 * DBR_COUNT(texts); i++) {
        struct dbr_apply_job *job = staging_job(
            &leader, DBR_APPLY_EXECUTE, &(debros_statement){.sql = texts[i / 2]}, 1);
        job->write.may_stage = i % 2 == 0;
        assert_int_equal(staging_apply(&leader, job, DBR_APPLY_EXECUTE),
                         job->write.may_stage ? DEBROS_EAGAIN : 0);
        assert_int_equal(staging_request.is_long, job->write.may_stage);
        dbr_apply_job_destroy(job);
    }
}

static void a_change_without_a_commit_record_leaves_nothing(void **state)
{
    static const debros_statement fails[] = {{.sql = STAGING_UPDATE},
                                             {.sql = STAGING_ROWS(100)},
                                             {.sql = "INSERT INTO t VALUES(2, 2)"}};
    (void)state;
    assert_equal_files();
    uint64_t used = sim_disk_used(leader.disk);
    struct dbr_apply_job *job = staging_run_list(&leader, fails, 2);
    assert_int_equal(staging_send(&leader, &follower, &job->write.staged), 0);
    assert_int_equal(staging_apply(&leader, job, DBR_APPLY_RELEASE), 0);
    assert_non_null(job->report.ended_stages);
    assert_int_equal(staging_tell(&follower, DBR_APPLY_UNSTAGE, &job->write.staged), 0);
    dbr_apply_job_destroy(job);
    staging_checkpoint(&leader);
    assert_in_range(sim_disk_used(leader.disk), used, used + 32);
    job = staging_run_list(&leader, fails, 3);
    assert_false(job->write.is_staged);
    assert_in_range(sim_disk_used(leader.disk), used, used + 32);
    assert_int_equal(staging_apply(&leader, job, DBR_APPLY_EXECUTE), 0);
    assert_int_equal(leading_commit(&leader, job), 0);
    assert_int_equal(leader.job->outcomes->reply->status, DEBROS_ESQL);
    assert_int_equal(leading_commit(&follower, job), 0);
    dbr_apply_job_destroy(job);
    assert_string_equal(ask(&leader, "SELECT count(*) FROM t"), "99");
    assert_equal_files();
}

/* Both files of the follower have 50 staged pages, and it drops them. */
static void drop_large_stage(void)
{
    static const debros_statement list[] = {{.sql = STAGING_UPDATE},
                                            {.sql = STAGING_ROWS(100)}};
    struct dbr_apply_job *job = staging_run_list(&leader, list, DBR_COUNT(list));
    assert_int_equal(staging_send(&leader, &follower, &job->write.staged), 0);
    uint64_t used = sim_disk_used(follower.disk);
    assert_int_equal(staging_apply(&leader, job, DBR_APPLY_RELEASE), 0);
    assert_int_equal(staging_tell(&follower, DBR_APPLY_UNSTAGE, &job->write.staged), 0);
    assert_true(job->report.needs_step && follower.job->report.needs_step);
    assert_in_range(used - sim_disk_used(follower.disk), 0, 512); /* the record */
    dbr_apply_job_destroy(job);
}

static void the_checkpoint_thread_cuts_a_dropped_stage_in_steps(void **state)
{
    struct dbr_apply_job step = {.type = DBR_APPLY_CHECKPOINT_STEP};
    (void)state;
    assert_equal_files();
    uint64_t before = sim_disk_used(follower.disk);
    drop_large_stage();
    for (int i = 0; i < STAGING_STEPS && !step.step.needs_plan; i++) {
        uint64_t used = sim_disk_used(follower.disk);
        dbr_store_checkpoint_step(follower.store, &step);
        assert_in_range(used - sim_disk_used(follower.disk), 0, 6 * 4096);
    }
    assert_in_range(sim_disk_used(follower.disk), before, before + 32);
    assert_int_equal(fixture_job(&follower, DBR_APPLY_PLAN_WALS, 0), 0);
    assert_equal_files();
}

/* New pages come to the place of the dropped ones, before these are cut. */
static void a_late_cut_harms_no_later_change(void **state)
{
    (void)state;
    for (int way = 0; way < 5; way++) {
        assert_equal_files();
        drop_large_stage();
        struct dbr_namespace *ns = dbr_namespace_find(follower.store, "default");
        if (way == 0) {
            write_staged(STAGING_ROWS(30));
        } else if (way == 1) {
            fixture_crash(&follower);
        } else if (way == 2) { /* as if the checkpoint had no descriptor */
            dbr_background_cancel(follower.store);
        }
        (void)leading_write(&leader, &follower, STAGING_ROWS(6));
        if (way == 2 || way == 3) {
            assert_int_equal(dbr_apply_cut_wal(follower.store, ns, &follower.detail), 0);
        }
        assert_int_equal(fixture_job(&follower, DBR_APPLY_CHECKPOINT, follower.index), 0);
        staging_checkpoint(&follower);
        write_staged(STAGING_UPDATE);
    }
    assert_equal_files();
}

static void a_committed_entry_gets_the_room_of_a_dropped_stage(void **state)
{
    (void)state;
    assert_equal_files();
    uint64_t before = sim_disk_used(follower.disk);
    drop_large_stage();
    dbr_stages_give_room(follower.store);
    assert_in_range(sim_disk_used(follower.disk), before, before + 32);
}

static void the_checkpoint_thread_frees_a_large_temporary_file(void **state)
{
    static const uint8_t data[4096];
    struct vfs_file file;
    (void)state;
    staging_checkpoint(&leader);
    uint64_t before = sim_disk_used(leader.disk);
    sqlite3_vfs *vfs = sqlite3_vfs_find(dbr_vfs_applier(leader.store->vfs));
    assert_int_equal(vfs->xOpen(vfs, NULL, &file.base, SQLITE_OPEN_READWRITE, NULL), 0);
    for (sqlite3_int64 i = 0; i < 20; i++) {
        assert_int_equal(file.base.pMethods->xWrite(&file.base, data, 4096, i * 4096), 0);
    }
    assert_int_equal(file.base.pMethods->xClose(&file.base), 0);
    assert_int_equal(sim_disk_used(leader.disk), before + 20 * sizeof(data));
    assert_int_equal(fixture_job(&leader, DBR_APPLY_RELEASE, 0), 0);
    assert_true(leader.job->report.needs_step);
    staging_checkpoint(&leader);
    assert_int_equal(sim_disk_used(leader.disk), before);
}

/* The store does not, so a power failure could tear the file. */
static void flush_sums(struct dbr_fs *fs)
{
    struct dbr_file *file = NULL;
    assert_int_equal(fs->ops->open(fs, &file, DBR_SUMS_PATH, DBR_FS_CREATE), 0);
    assert_int_equal(fs->ops->sync(fs, file), 0);
    fs->ops->close(fs, file);
}

/* The database has 1,000 pages, and each change 25. */
static void a_start_reads_the_change_and_not_the_database(void **state)
{
    (void)state;
    write_staged(STAGING_ROWS(1900));
    assert_int_equal(fixture_job(&follower, DBR_APPLY_CHECKPOINT, follower.index), 0);
    staging_checkpoint(&follower);
    assert_equal_files();
    sim_disk_count_reads(follower.disk);
    for (int is_committed = 0; is_committed < 2; is_committed++) {
        struct dbr_apply_job *job =
            prepare(staging_run(&leader, STAGING_UPDATE " WHERE a < 50"));
        assert_int_equal(fixture_job(&follower, DBR_APPLY_CHECKPOINT, follower.index), 0);
        staging_checkpoint(&follower);
        assert_int_equal(leading_commit(&leader, job), 0);
        if (is_committed) {
            assert_int_equal(leading_commit(&follower, job), 0);
            struct dbr_log_entry commit_record = {
                .term = 1,
                .type = DBR_ENTRY_COMMAND,
                .data =
                    dbr_bytes(job->write.parts->data.data, job->write.parts->data.len)};
            struct dbr_log_op op = {.type = DBR_LOG_APPEND,
                                    .index = 1,
                                    .entries = &commit_record,
                                    .n_entries = 1};
            assert_int_equal(dbr_store_write_log(follower.store, &op, &follower.detail),
                             0);
            follower.index--;
        }
        flush_sums(follower.config.fs);
        uint64_t n_ops = sim_disk_ops(follower.disk);
        fixture_crash(&follower);
        assert_int_equal(leading_commit(&follower, job), 0);
        (void)leading_write(&leader, &follower, STAGING_ROWS(1));
        assert_in_range(sim_disk_ops(follower.disk) - n_ops, 25, 500);
        dbr_apply_job_destroy(job);
    }
    assert_equal_files();
}

static void after_a_start_the_thread_still_checkpoints_a_staged_change(void **state)
{
    (void)state;
    write_staged(STAGING_ROWS(1500));
    assert_equal_files();
    write_staged(STAGING_UPDATE);
    sim_disk_set_size(follower.disk, sim_disk_used(follower.disk) + (6U << 20U));
    fixture_crash(&follower);
    uint64_t n_ops = sim_disk_ops(follower.disk);
    assert_true(staging_size(&follower, STAGING_WAL) > 3000000);
    (void)leading_write(&leader, &follower, STAGING_ROWS(1));
    assert_in_range(sim_disk_ops(follower.disk) - n_ops, 0, 12);
    assert_non_null(dbr_namespace_find(follower.store, "default")->wal.task);
    staging_checkpoint(&follower);
    assert_equal_files();
}

static void another_entry_drops_the_stage(void **state)
{
    (void)state;
    struct dbr_apply_job *job = prepare(staging_run(&leader, STAGING_UPDATE));
    dbr_apply_job_destroy(job);
    job = dbr_apply_job_create(DBR_APPLY_EXECUTE); /* the follower leads now */
    leading_give(job, fixture_statement(&follower, follower.index + 1, "default",
                                        "DELETE FROM t WHERE a = 2"));
    job->write.term = 2;
    assert_int_equal(staging_apply(&follower, job, DBR_APPLY_EXECUTE), 0);
    assert_null(job->report.ended_stages); /* its entry may be lost too */
    assert_int_equal(leading_commit(&follower, job), 0);
    assert_int_equal(leading_commit(&leader, job), 0);
    assert_non_null(follower.job->report.ended_stages);
    assert_non_null(leader.job->report.ended_stages);
    dbr_apply_job_destroy(job);
    assert_equal_files();
}

static void a_start_finds_the_stage_and_serves_it(void **state)
{
    static struct fixture third;
    static const debros_statement list[] = {{.sql = STAGING_UPDATE},
                                            {.sql = STAGING_ROWS(60)}};
    (void)state;
    for (int is_empty = 0; is_empty < 2; is_empty++) { /* the WAL */
        fixture_close(&follower);
        staging_open(&third, 0);
        staging_open_on(&third, follower.disk, 3);
        third.index = follower.index;
        fixture_reopen(&follower);
        if (!is_empty) {
            struct dbr_apply_job *small = leading_run(&leader, STAGING_ROWS(2));
            assert_int_equal(leading_commit(&leader, small) |
                                 leading_commit(&third, small) |
                                 leading_commit(&follower, small),
                             0);
            dbr_apply_job_destroy(small);
        }
        struct dbr_apply_job *job = prepare(staging_run_list(&leader, list, 2));
        fixture_reopen(&leader);
        fixture_crash(&follower);
        assert_int_equal(staging_count(&leader) + staging_count(&follower), 2);
        assert_int_equal(staging_tell(&follower, DBR_APPLY_STAGE, &job->write.staged), 0);
        assert_true(follower.job->stage.is_prepared);
        assert_int_equal(staging_send(&follower, &third, &job->write.staged), 0);
        assert_int_equal(leading_commit(&third, job), 0);
        commit_both(job);
        assert_true(staging_digest(&third) == staging_digest(&leader));
        fixture_finish(&third);
        assert_equal_files();
    }
}

static void an_image_repairs_a_replica_that_has_lost_the_pages(void **state)
{
    static const debros_statement image = {.sql = DBR_COMMAND(DBR_CMD_IMAGE)};
    struct look look;
    char answer[64];
    (void)state;
    struct dbr_apply_job *job = prepare(staging_run(&leader, STAGING_ROWS(50)));
    fixture_close(&follower);
    look_open(&look, follower.disk, STAGING_DB);
    assert_string_equal(look_ask(&look, "SELECT count(*) FROM t", answer), "99");
    assert_string_equal(look_ask(&look, "PRAGMA integrity_check", answer), "ok");
    look_close(&look, follower.disk, STAGING_DB);
    fixture_reopen(&follower);
    assert_int_equal(staging_count(&follower) + staging_size(&follower, STAGING_FILE), 0);
    assert_string_equal(ask(&follower, "PRAGMA integrity_check"), "ok");
    assert_int_equal(leading_commit(&leader, job) | leading_commit(&follower, job), 0);
    assert_non_null(strstr(follower.job->report.differs, "differs"));
    dbr_apply_job_destroy(job);

    job = staging_job(&leader, DBR_APPLY_EXECUTE, &image, 1);
    assert_int_equal(staging_apply(&leader, job, DBR_APPLY_EXECUTE), DEBROS_EAGAIN);
    assert_true(staging_request.is_long);
    dbr_apply_job_destroy(job);
    uint64_t used = sim_disk_used(leader.disk) + sim_disk_used(follower.disk);
    job = prepare(staging_run_list(&leader, &image, 1));
    assert_int_equal(job->write.staged.n_staged, job->write.staged.n_pages);
    assert_true(sim_disk_used(leader.disk) + sim_disk_used(follower.disk) <
                used + (uint64_t)35 * 4096);
    /* The follower gets the commit record and the next entry in one job. */
    assert_int_equal(leading_commit(&leader, job), 0);
    struct dbr_apply_job *next = leading_run(&leader, STAGING_ROWS(1));
    assert_int_equal(leading_commit(&leader, next), 0);
    struct dbr_apply_entry *entries = leading_parts(job, ++follower.index);
    entries->next = leading_parts(next, ++follower.index);
    assert_int_equal(fixture_apply(&follower, entries), 0);
    assert_string_equal(follower.job->report.differs, "");
    dbr_apply_job_destroy(job);
    dbr_apply_job_destroy(next);
    assert_equal_files();
}

static void look_at_stopped(struct fixture *f)
{
    struct look look;
    char answer[64];
    fixture_close(f);
    look_open(&look, f->disk, STAGING_DB);
    (void)look_ask(&look, "SELECT count(*) FROM t", answer);
    look_close(&look, f->disk, STAGING_DB);
    fixture_reopen(f);
}

/* As after a start: the log of the follower has the entries of `jobs` behind `index`. */
static const char *replay(uint64_t index, struct dbr_apply_job *const *jobs, size_t count)
{
    follower.index = index;
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(leading_commit(&follower, jobs[i]), 0);
    }
    return follower.job->report.differs;
}

/* The follower is that server. With a state, its next write is staged. */
static void the_only_server_goes_on_without_a_lost_change(void **state)
{
    struct dbr_apply_job *log[4];
    uint64_t base = follower.index;
    bool is_staged = *state != NULL;
    log[0] = prepare(staging_run(&leader, STAGING_ROWS(50)));
    assert_int_equal(leading_commit(&leader, log[0]), 0);
    log[1] = leading_run(&leader, STAGING_ROWS(1));
    look_at_stopped(&follower);
    fixture_reopen(&follower); /* as after `cluster recover` */
    for (int i = 0; i < 2; i++) {
        fixture_crash(&follower);
        assert_non_null(strstr(replay(base, log, 2), "debros cluster recover"));
        assert_int_equal(fixture_job(&follower, DBR_APPLY_SKIP_LOST, 0), 0);
        assert_string_equal(follower.job->report.differs, "");
        assert_string_equal(follower.job->report.resync, "default");
        assert_string_equal(ask(&follower, "SELECT count(*) FROM t"), "99");
    }
    follower.seq = leader.seq;
    log[2] = is_staged ? staging_run(&follower, STAGING_ROWS(2))
                       : leading_run(&follower, STAGING_ROWS(2));
    if (is_staged) {
        assert_true(log[2]->write.staged.is_image);
        staging_make_commit_record(&follower, log[2]);
    }
    assert_false(log[2]->write.has_more);
    assert_int_equal(leading_commit(&follower, log[2]), 0);
    assert_string_not_equal(follower.job->report.resync, "default");
    log[3] = leading_run(&follower, STAGING_ROWS(3));
    assert_true(log[3]->write.parts->next == NULL &&
                log[3]->write.parts->data.len < 32768);
    assert_int_equal(leading_commit(&follower, log[3]), 0);
    assert_int_equal(staging_size(&follower, "db/default.dropped"), 0);
    fixture_crash(&follower);
    assert_string_equal(replay(base, log, 4), "");
    assert_string_equal(ask(&follower, "SELECT count(*) FROM t"), "104");
    assert_string_equal(ask(&follower, "PRAGMA integrity_check"), "ok");
    for (size_t i = 0; i < DBR_COUNT(log); i++) {
        dbr_apply_job_destroy(log[i]);
    }
}

static void the_only_server_goes_on_with_a_staged_image(void **state)
{
    the_only_server_goes_on_without_a_lost_change(&(void *){state});
}

/* The operator may still have the WAL. */
static void a_change_that_was_applied_is_never_skipped(void **state)
{
    (void)state;
    fixture_reopen(&follower);
    uint64_t base = follower.index;
    struct dbr_apply_job *job = prepare(staging_run(&leader, STAGING_UPDATE));
    assert_int_equal(leading_commit(&follower, job), 0);
    struct sim_disk *disk = sim_disk_clone(follower.disk, 1);
    struct dbr_fs *fs = sim_disk_fs(disk);
    assert_int_equal(fs->ops->remove(fs, STAGING_WAL), 0);
    staging_open_on(&follower, disk, 1);
    sim_disk_destroy(disk);
    assert_non_null(strstr(replay(base, &job, 1), "differs"));
    assert_int_equal(fixture_job(&follower, DBR_APPLY_SKIP_LOST, 0), 0);
    assert_non_null(strstr(follower.job->report.differs, "differs"));
    dbr_apply_job_destroy(job);
}

static void a_follower_refuses_what_does_not_fit(void **state)
{
    (void)state;
    struct dbr_apply_job *job = staging_run(&leader, STAGING_UPDATE);
    struct dbr_staged other = job->write.staged;
    other.base++;
    assert_int_equal(staging_tell(&follower, DBR_APPLY_STAGE, &other), DEBROS_EAGAIN);
    other.base -= 2;
    assert_int_equal(staging_tell(&follower, DBR_APPLY_STAGE, &other), DEBROS_ESTATE);
    other = job->write.staged;
    other.sum++;
    assert_int_equal(staging_send(&leader, &follower, &other), DEBROS_EPROTO);
    assert_int_equal(staging_tell(&follower, DBR_APPLY_UNSTAGE, &other), 0);
    assert_int_equal(staging_tell(&follower, DBR_APPLY_STAGE, &other), DEBROS_EAGAIN);
    staging_checkpoint(&follower); /* it cuts the files */
    sim_disk_set_size(follower.disk, sim_disk_used(follower.disk) + 100000);
    other.n_staged = 1000;
    assert_int_equal(staging_tell(&follower, DBR_APPLY_STAGE, &other), DEBROS_ENOSPC);
    sim_disk_set_size(follower.disk, 0);
    fixture_reopen(&follower); /* its WAL is short now */
    assert_int_equal(staging_tell(&follower, DBR_APPLY_STAGE, &job->write.staged), 0);
    struct dbr_bulk_job bulk = {.staged = job->write.staged};
    memset(dbr_buf_extend(&bulk.data, DBR_STAGED_ITEM), 0xff, DBR_STAGED_ITEM);
    assert_int_equal(staging_bulk(&follower, &bulk, DBR_BULK_WRITE_STAGED),
                     DEBROS_EPROTO);
    assert_int_equal(staging_bulk(&follower, &bulk, DBR_BULK_READ_STAGED),
                     DEBROS_ENOTFOUND);
    dbr_buf_finish(&bulk.data);
    (void)prepare(job);
    other.id.number++;
    assert_int_equal(staging_tell(&follower, DBR_APPLY_STAGE, &other), DEBROS_EBUSY);
    commit_both(job);
    assert_equal_files();
}

static void the_stage_of_a_snapshot_does_not_give_way(void **state)
{
    (void)state;
    struct dbr_apply_job *job = staging_run(&leader, STAGING_UPDATE);
    struct dbr_namespace *ns = dbr_namespace_find(follower.store, "default");
    struct dbr_staged snapshot = job->write.staged;
    snapshot.id.term = 0;
    assert_int_equal(dbr_stages_begin(follower.store, ns, &snapshot, &follower.detail),
                     0);
    assert_int_equal(staging_tell(&follower, DBR_APPLY_STAGE, &job->write.staged),
                     DEBROS_ESTATE);
    assert_true(dbr_namespace_is_staged(ns));
    dbr_apply_job_destroy(job);
}

/* One step of an interactive transaction, whose `first` statements the leader holds. */
static struct dbr_apply_job *run_step(enum dbr_tx_step step, uint32_t first,
                                      uint64_t resumes, const char *sql)
{
    struct dbr_buf head = {0};
    dbr_tx_head_encode(&head,
                       &(struct dbr_tx_head){
                           .step = step, .seed = 5, .first = first, .resumes = resumes});
    const debros_value value = {.type = DEBROS_BLOB,
                                .as.bytes = dbr_bytes(head.data, head.len)};
    const debros_statement list[] = {
        {.sql = DBR_COMMAND(DBR_CMD_TX), .params = &value, .n_params = 1}, {.sql = sql}};
    struct dbr_apply_job *job = staging_run_list(&leader, list, sql != NULL ? 2 : 1);
    dbr_buf_finish(&head);
    assert_int_equal(job->status, 0);
    return job;
}

static uint64_t try_step(uint32_t first, uint64_t resumes, const char *sql)
{
    struct dbr_tx_outcome outcome;
    struct dbr_apply_job *job = run_step(DBR_TX_TRY, first, resumes, sql);
    assert_string_equal(job->outcomes->reply->detail, "");
    assert_true(dbr_tx_outcome_decode(&outcome, job->outcomes->reply));
    assert_int_equal(outcome.status, 0);
    assert_int_equal(staging_apply(&leader, job, DBR_APPLY_RELEASE), 0);
    dbr_apply_job_destroy(job);
    return outcome.state;
}

static void an_open_transaction_keeps_its_stage_between_lanes(void **state)
{
    (void)state;
    (void)try_step(0, 0, STAGING_ROWS(100));
    assert_true(dbr_namespace_is_staged(dbr_namespace_find(leader.store, "default")));
    (void)leading_write(&leader, &follower, "DELETE FROM t WHERE a = 2"); /* ends it */
    uint64_t open = try_step(0, 0, STAGING_UPDATE);
    assert_int_equal(fixture_job(&leader, DBR_APPLY_CHECKPOINT, leader.index), 0);
    staging_checkpoint(&leader);
    open = try_step(1, open, STAGING_ROWS(50));
    commit_both(prepare(run_step(DBR_TX_COMMIT, 2, open, NULL)));
    assert_string_equal(ask(&follower, "SELECT count(*) FROM t"), "148");
    assert_equal_files();
}

/* The checkpoint would cut the database to the size that it has had at its plan. */
static void a_checkpoint_from_before_does_not_harm_the_pages(void **state)
{
    (void)state;
    for (int is_late = 0; is_late < 2; is_late++) {
        assert_equal_files();
        (void)leading_write(&leader, &follower, STAGING_ROWS(10));
        assert_int_equal(dbr_pages_write_dirty(dbr_pages_of(
                             dbr_namespace_find(follower.store, "default")->db)),
                         0);
        assert_int_equal(fixture_job(&follower, DBR_APPLY_CHECKPOINT, follower.index), 0);
        assert_non_null(dbr_namespace_find(follower.store, "default")->wal.task);
        struct dbr_apply_job *job = prepare(staging_run(&leader, STAGING_ROWS(50)));
        if (!is_late) {
            staging_checkpoint(&follower);
        }
        commit_both(job);
        staging_checkpoint(&follower);
    }
    assert_equal_files();
}

static atomic_bool is_over;

static void *read_all_the_time(void *data)
{
    static const debros_statement query = {
        .sql = "SELECT count(DISTINCT length(b)) FROM t WHERE hex(b) != ''"};
    for (int i = 0; i < 100000 && !atomic_load(&is_over); i++) {
        struct dbr_query_job *job = dbr_query_job_create(1, "default", &query);
        dbr_store_query(follower.store, job, 1);
        *(int *)data +=
            job->reply->status != 0 || job->reply->results[0].cells[0].as.integer != 1;
        dbr_query_job_destroy(job);
    }
    return NULL;
}

static void a_reader_never_sees_a_part_of_a_change(void **state)
{
    static const debros_statement grows[] = {{.sql = STAGING_UPDATE},
                                             {.sql = STAGING_ROWS(20)}};
    pthread_t thread;
    int n_wrong = 0;
    (void)state;
    assert_int_equal(pthread_create(&thread, NULL, read_all_the_time, &n_wrong), 0);
    for (int i = 0; i < 4; i++) {
        write_staged("UPDATE t SET b = randomblob(900)");
        write_staged("VACUUM");
        commit_both(prepare(staging_run_list(&leader, grows, 2)));
    }
    atomic_store(&is_over, true);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(n_wrong, 0);
    assert_equal_files();
}

#define BOTH_WAYS(test)                                                                  \
    TEST_THREAD_SOAK(cmocka_unit_test_setup_teardown(test, up, down)),                   \
        cmocka_unit_test_setup_teardown(test, up_with_thread, down)
#define ONCE(test) cmocka_unit_test_setup_teardown(test, up_with_thread, down)

int main(void)
{
    struct CMUnitTest tests[] = {
        BOTH_WAYS(readers_see_a_change_only_after_its_commit_record),
        BOTH_WAYS(changes_of_all_kinds_follow_each_other),
        cmocka_unit_test_setup_teardown(old_frames_do_not_hide_new_pages, up, down),
        ONCE(a_savepoint_goes_back_to_the_pages_below),
        ONCE(freed_pages_leave_the_change),
        BOTH_WAYS(an_update_needs_its_size_once),
        TEST_THREAD_SOAK(ONCE(the_applier_writes_little_also_if_the_disk_is_tight)),
        ONCE(watches_hear_of_the_keys_of_a_staged_change),
        ONCE(a_large_write_leaves_the_short_lane),
        ONCE(a_change_without_a_commit_record_leaves_nothing),
        ONCE(the_checkpoint_thread_cuts_a_dropped_stage_in_steps),
        ONCE(a_late_cut_harms_no_later_change),
        ONCE(a_committed_entry_gets_the_room_of_a_dropped_stage),
        ONCE(the_checkpoint_thread_frees_a_large_temporary_file),
        ONCE(a_start_reads_the_change_and_not_the_database),
        ONCE(after_a_start_the_thread_still_checkpoints_a_staged_change),
        ONCE(another_entry_drops_the_stage),
        BOTH_WAYS(a_start_finds_the_stage_and_serves_it),
        ONCE(an_image_repairs_a_replica_that_has_lost_the_pages),
        BOTH_WAYS(the_only_server_goes_on_without_a_lost_change),
        ONCE(the_only_server_goes_on_with_a_staged_image),
        ONCE(a_change_that_was_applied_is_never_skipped),
        ONCE(the_stage_of_a_snapshot_does_not_give_way),
        ONCE(a_follower_refuses_what_does_not_fit),
        BOTH_WAYS(an_open_transaction_keeps_its_stage_between_lanes),
        ONCE(a_checkpoint_from_before_does_not_harm_the_pages),
        ONCE(the_commit_record_of_a_wrong_leader_destroys_no_right_copy),
        ONCE(the_image_of_a_wrong_leader_destroys_no_right_copy),
        ONCE(a_reader_never_sees_a_part_of_a_change),
    };
#ifdef __SANITIZE_THREAD__
    /* The sample always has the last case, whose reader is a second thread. */
    for (size_t i = 0; i < DBR_COUNT(tests); i++) {
        if (i % test_stride(2) != 0) {
            tests[DBR_COUNT(tests) - 1 - i] = (struct CMUnitTest){0};
        }
    }
#endif
    return cmocka_run_group_tests(tests, NULL, NULL);
}

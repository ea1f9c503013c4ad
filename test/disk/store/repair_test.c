/* Two equal stores. The disk of one is bad, and it gets its pages from the other. */
#include "leading.h"
#include "sample.h"
#include "store/checkpoint/write_back.h"
#include "store/internal.h"
#include "transfer/want.h"
#include "vfs/vfs_file.h"

#define DATABASE  "db/default.db"
#define CHECKSUMS "db/default.checksums"
#define CHANGE    "UPDATE t SET b = printf('%.2000c', char(unicode(b) + 1))"
#define READ      "SELECT min(unicode(b)), max(unicode(b)), count(*) FROM t"
#define ROW_PAGE  9U

enum fault { FLIPPED_BIT, LOST_WRITE, WRONG_PLACE, FAULTS };

static struct fixture good;
static struct fixture bad;
static struct sim_disk *old; /* before the last change */
static uint64_t n_logged;

static void log_entry(enum dbr_entry_type type, debros_bytes data)
{
    struct dbr_log_entry entry = {.term = 1, .type = type, .data = data};
    struct dbr_log_op op = {
        .type = DBR_LOG_APPEND, .index = ++n_logged, .entries = &entry, .n_entries = 1};
    assert_int_equal(dbr_store_write_log(bad.store, &op, NULL), 0);
}

static void write_both(const char *sql)
{
    struct dbr_apply_job *job = leading_run(&good, sql);
    while (n_logged < bad.index) {
        log_entry(DBR_ENTRY_BARRIER, dbr_bytes(NULL, 0));
    }
    log_entry(DBR_ENTRY_COMMAND, test_view(job->write.parts->data));
    assert_int_equal(leading_commit(&good, job), 0);
    assert_int_equal(leading_commit(&bad, job), 0);
    dbr_apply_job_destroy(job);
}

static void checkpoint_both(void)
{
    assert_int_equal(fixture_job(&good, DBR_APPLY_CHECKPOINT, 0), 0);
    assert_int_equal(fixture_job(&bad, DBR_APPLY_CHECKPOINT, 0), 0);
}

static int open_both(void **state)
{
    (void)state;
    n_logged = 0;
    leading_open(&good);
    leading_open(&bad);
    write_both("INSERT INTO t(b) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
               "FROM n LIMIT 16) SELECT printf('%.2000c', 'a') FROM n");
    checkpoint_both();
    old = sim_disk_clone(bad.disk, 1);
    write_both(CHANGE);
    checkpoint_both();
    fixture_close(&bad);
    sim_disk_revive(bad.disk);
    return 0;
}

static int finish_both(void **state)
{
    (void)state;
    sim_disk_destroy(old);
    fixture_finish(&good);
    fixture_finish(&bad);
    return 0;
}

/* NULL: behind the end. */
static uint8_t *page_of(struct sim_disk *disk, uint32_t page)
{
    size_t len = 0;
    uint8_t *data = sim_disk_data(disk, DATABASE, &len);
    return page <= len / DBR_PAGE_SIZE ? data + (size_t)(page - 1) * DBR_PAGE_SIZE : NULL;
}

static void damage(uint32_t page, enum fault fault)
{
    if (fault == FLIPPED_BIT) {
        page_of(bad.disk, page)[page * 16 % DBR_PAGE_SIZE] ^= 1;
    } else {
        memcpy(page_of(bad.disk, page),
               fault == LOST_WRITE ? page_of(old, page) : page_of(bad.disk, page % 3 + 1),
               DBR_PAGE_SIZE);
    }
}

static void put_old(const char *path)
{
    size_t len = 0;
    const uint8_t *data = sim_disk_data(old, path, &len);
    assert_int_equal(dbr_fs_write_file(bad.config.fs, path, dbr_bytes(data, len)), 0);
}

static void run(struct fixture *f, struct dbr_bulk_job *job, enum dbr_bulk_job_type type)
{
    job->type = type;
    dbr_store_bulk(f->store, job);
    assert_int_equal(job->status, 0);
}

static uint32_t scrub(void)
{
    struct dbr_bulk_job job = {.ns = "default", .len = 1000};
    run(&bad, &job, DBR_BULK_SCRUB);
    assert_true(job.done);
    return job.n_damaged;
}

/* Returns how many pages it has fetched. */
static uint32_t repair(void)
{
    struct dbr_bulk_job job = {0};
    struct dbr_named_want want = {0};
    run(&bad, &job, DBR_BULK_WANT_DAMAGED);
    if (dbr_named_want_decode(&want, test_view(job.data))) {
        job.len = (size_t)want.n_pages * DBR_TRANSFER_RECORD;
        run(&good, &job, DBR_BULK_READ_NAMED);
        run(&bad, &job, DBR_BULK_WRITE_NAMED);
    }
    dbr_buf_finish(&job.data);
    if (fixture_damage(&bad)->can_resume) {
        assert_int_equal(fixture_job(&bad, DBR_APPLY_RESUME, 0), 0);
    }
    return want.n_pages;
}

static bool read_fails(void)
{
    const struct dbr_sql_reply *reply = fixture_query(&bad, "default", READ);
    assert_int_equal(reply->status != 0, bad.query->is_damaged);
    if (reply->status == 0) {
        assert_string_equal(fixture_result_text(&bad, reply->results),
                            fixture_rows(&good, "default", READ));
    }
    return reply->status != 0;
}

static void assert_healed(void)
{
    assert_int_equal(scrub(), 0);
    assert_string_equal(fixture_damage(&bad)->what, "");
    write_both(CHANGE);
    assert_false(read_fails());
    checkpoint_both();
    for (uint32_t page = 1; page_of(good.disk, page) != NULL; page++) {
        assert_memory_equal(page_of(good.disk, page), page_of(bad.disk, page),
                            DBR_PAGE_SIZE);
    }
}

static void each_fault_of_each_page_costs_one_page(void **state)
{
    for (uint32_t page = 1; page_of(bad.disk, page) != NULL; page++) {
        for (enum fault fault = 0; fault < FAULTS; fault++) {
            damage(page, fault);
            bool is_hit = memcmp(page_of(good.disk, page), page_of(bad.disk, page),
                                 DBR_PAGE_SIZE) != 0;
            fixture_open(&bad);
            (void)read_fails();
            (void)scrub();
            assert_int_equal(repair(), is_hit);
            assert_healed();
            (void)finish_both(state);
            (void)open_both(state);
        }
    }
}

static void no_write_is_computed_from_an_old_page(void **state)
{
    (void)state;
    damage(ROW_PAGE, LOST_WRITE);
    fixture_open(&bad);
    assert_int_equal(fixture_damage(&bad)->n_found, 0); /* a start reads few pages */
    struct dbr_apply_job *job = leading_run_entry(
        &bad, fixture_statement(&good, bad.index + 1, "default", CHANGE));
    assert_int_equal(job->status, DEBROS_ECANCELED);
    assert_string_equal(job->write.damaged, "default");
    assert_null(job->write.parts);
    dbr_apply_job_destroy(job);
    assert_string_equal(fixture_damage(&bad)->what, "page 9 of " DATABASE " is damaged");
    assert_int_equal(repair(), 1);
    assert_healed();
}

static void entries_that_were_left_out_come_from_the_log(void **state)
{
    (void)state;
    damage(ROW_PAGE, LOST_WRITE);
    fixture_open(&bad);
    write_both(CHANGE);
    write_both("DELETE FROM t WHERE a = 1");
    assert_true(read_fails());
    assert_int_equal(fixture_job(&bad, DBR_APPLY_CHECKPOINT, 0), DEBROS_EBUSY);
    assert_int_equal(repair(), 1);
    assert_healed();
}

static void a_newer_version_is_no_repair(void **state)
{
    (void)state;
    damage(ROW_PAGE, FLIPPED_BIT);
    fixture_open(&bad);
    write_both(CHANGE);
    assert_int_equal(fixture_job(&good, DBR_APPLY_CHECKPOINT, 0), 0);
    assert_int_equal(repair(), 1);
    assert_int_equal(fixture_damage(&bad)->n_pages, 1);
    assert_true(read_fails());
}

static void a_frame_is_repaired_in_the_wal(void **state)
{
    (void)state;
    size_t len = 0;
    fixture_open(&bad);
    write_both(CHANGE);
    assert_int_equal(dbr_write_back_all(bad.store, NULL), 0);
    sim_disk_data(bad.disk, DATABASE "-wal", &len)[dbr_vfs_frame_offset(5) + 99] ^= 1;
    assert_int_equal(fixture_job(&bad, DBR_APPLY_CHECKPOINT, 0), 0);
    assert_int_equal(repair(), 1);
    assert_healed();
}

static void old_checksums_are_made_again(void **state)
{
    (void)state;
    put_old(CHECKSUMS);
    fixture_open(&bad);
    assert_int_equal(fixture_damage(&bad)->n_found, 0);
    assert_healed();
}

/* The other replica is old too, so it has the pages that the checksums name. */
static void old_checksums_destroy_no_newer_page(void **state)
{
    for (uint32_t hit = 1; hit <= ROW_PAGE; hit++) {
        size_t len = 0;
        const uint8_t *data = sim_disk_data(old, DATABASE, &len);
        memcpy(page_of(good.disk, 1), data, len);
        put_old(CHECKSUMS);
        damage(hit, FLIPPED_BIT);
        struct sim_disk *before = sim_disk_clone(bad.disk, 1);
        fixture_open(&bad);
        for (int i = 0; i < 3; i++) {
            (void)repair();
        }
        for (uint32_t page = 1; page_of(before, page) != NULL; page++) {
            const uint8_t *was = page_of(before, page);
            assert_true(page == hit ||
                        memcmp(was, page_of(bad.disk, page), DBR_PAGE_SIZE) == 0);
        }
        sim_disk_destroy(before);
        (void)finish_both(state);
        (void)open_both(state);
    }
}

static void without_checksums_the_sum_finds_an_old_page(void **state)
{
    (void)state;
    damage(ROW_PAGE, LOST_WRITE);
    assert_int_equal(bad.config.fs->ops->remove(bad.config.fs, CHECKSUMS), 0);
    assert_int_equal(bad.config.fs->ops->remove(bad.config.fs, "db/sums"), 0);
    fixture_open(&bad);
    assert_true(read_fails());
    assert_int_equal(fixture_job(&bad, DBR_APPLY_FREEZE, 0), DEBROS_EBUSY);
}

/* As at the first start after an update. */
static void without_checksums_the_sum_names_a_lost_page(void **state)
{
    (void)state;
    memset(page_of(bad.disk, ROW_PAGE), 0, DBR_PAGE_SIZE);
    assert_int_equal(bad.config.fs->ops->remove(bad.config.fs, CHECKSUMS), 0);
    fixture_open(&bad);
    assert_int_equal(fixture_damage(&bad)->n_differing, 0);
    assert_int_equal(repair(), 1);
    assert_healed();
}

/* Its entry is ahead of the log, or is another one there. */
static void a_file_of_another_history_is_not_served(void **state)
{
    for (int is_logged = 0; is_logged < 2; is_logged++) {
        fixture_open(&bad);
        if (is_logged) {
            log_entry(DBR_ENTRY_BARRIER, dbr_bytes(NULL, 0));
        }
        fixture_close(&bad);
        sim_disk_revive(bad.disk);
        leading_write(&good, NULL, CHANGE);
        assert_int_equal(fixture_job(&good, DBR_APPLY_CHECKPOINT, 0), 0);
        sim_disk_destroy(old);
        old = sim_disk_clone(good.disk, 1);
        put_old(DATABASE);
        if (is_logged) {
            put_old(CHECKSUMS);
        }
        fixture_open(&bad);
        assert_true(read_fails());
        (void)finish_both(state);
        (void)open_both(state);
    }
}

static void an_old_folder_is_not_served(void **state)
{
    (void)state;
    put_old(DATABASE);
    put_old(CHECKSUMS);
    put_old("db/checkpoint");
    put_old("db/sums");
    fixture_open(&bad);
    assert_true(read_fails());
    write_both(CHANGE);
    assert_int_equal(repair(), 0); /* the log still has all that it lacks */
    assert_healed();
}

static void a_file_that_is_put_back_counts_again(void **state)
{
    (void)state;
    struct dbr_fs *fs = bad.config.fs;
    assert_int_equal(fs->ops->rename(fs, DATABASE, "db/away"), 0);
    fixture_open(&bad);
    assert_true(read_fails());
    fixture_close(&bad);
    sim_disk_revive(bad.disk);
    assert_int_equal(fs->ops->rename_new(fs, "db/away", DATABASE), 0);
    fixture_open(&bad);
    assert_healed();
}

static void a_wal_that_is_removed_in_use_loses_nothing(void **state)
{
    (void)state;
    fixture_open(&bad);
    write_both(CHANGE);
    assert_int_equal(bad.config.fs->ops->remove(bad.config.fs, DATABASE "-wal"), 0);
    (void)scrub();
    assert_int_equal(fixture_damage(&bad)->n_differing, 1);
    assert_int_equal(repair(), 0);
    assert_healed();
}

/* The log names its entry too, but for another namespace. */
static void a_new_file_with_its_checksums_is_not_served(void **state)
{
    (void)state;
    struct dbr_namespace *ns = NULL;
    struct dbr_fs *fs = bad.config.fs;
    fixture_open(&bad);
    log_entry(DBR_ENTRY_BARRIER, dbr_bytes(NULL, 0));
    assert_int_equal(dbr_namespace_open(bad.store, "new", n_logged, &ns, NULL), 0);
    fixture_close(&bad);
    sim_disk_revive(bad.disk);
    assert_int_equal(fs->ops->rename(fs, "db/new.db", DATABASE), 0);
    (void)fs->ops->remove(fs, CHECKSUMS);
    (void)fs->ops->rename(fs, "db/new.checksums", CHECKSUMS);
    fixture_open(&bad);
    assert_int_equal(fixture_damage(&bad)->n_differing, 1);
    assert_true(read_fails());
}

static int cut_log(void)
{
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_CHECKPOINT);
    struct dbr_log_op op = {.type = DBR_LOG_SNAPSHOT,
                            .index = n_logged,
                            .term = 1,
                            .keep_from = n_logged + 1};
    job->checkpoint.has_no_repair = true;
    dbr_store_apply(bad.store, job);
    int err = job->status != 0 ? job->status : dbr_store_write_log(bad.store, &op, NULL);
    dbr_apply_job_destroy(job);
    return err;
}

/* The file is right, old or missing. The second start has a checkpoint again. */
static void without_checkpoints_the_sums_tell(void **state)
{
    for (int kind = 0; kind < 3; kind++) {
        struct dbr_fs *fs = bad.config.fs;
        fixture_open(&bad);
        assert_int_equal(cut_log(), 0);
        fixture_close(&bad);
        sim_disk_revive(bad.disk);
        assert_int_equal(fs->ops->remove(fs, "db/checkpoint"), 0);
        assert_int_equal(fs->ops->remove(fs, "log/checkpoint"), 0);
        if (kind == 1) {
            put_old(DATABASE);
        } else if (kind == 2) {
            assert_int_equal(fs->ops->remove(fs, DATABASE), 0);
        }
        fixture_open(&bad);
        assert_int_equal(fixture_damage(&bad)->n_differing, kind != 0);
        assert_int_equal(fs->ops->remove(fs, "db/sums"), 0);
        fixture_reopen(&bad);
        assert_int_equal(read_fails(), kind != 0);
        (void)finish_both(state);
        (void)open_both(state);
    }
}

/* A blank file does not end the fault. The right file can come back. */
static void without_sums_the_registry_tells_a_missing_file(void **state)
{
    (void)state;
    struct dbr_fs *fs = bad.config.fs;
    fixture_open(&bad);
    assert_int_equal(cut_log(), 0);
    fixture_close(&bad);
    sim_disk_revive(bad.disk);
    assert_int_equal(fs->ops->remove(fs, "db/checkpoint"), 0);
    assert_int_equal(fs->ops->remove(fs, "log/checkpoint"), 0);
    assert_int_equal(fs->ops->remove(fs, "db/sums"), 0);
    assert_int_equal(fs->ops->rename(fs, DATABASE, "away"), 0);
    fixture_open(&bad);
    assert_int_equal(fixture_damage(&bad)->n_differing, 1);
    struct dbr_namespace *ns = dbr_namespace_find(bad.store, "default");
    assert_int_equal(dbr_namespace_open_files(bad.store, ns, true, NULL), 0);
    fixture_reopen(&bad);
    assert_int_equal(fixture_damage(&bad)->n_differing, 1);
    fixture_close(&bad);
    sim_disk_revive(bad.disk);
    assert_int_equal(fs->ops->rename(fs, "away", DATABASE), 0);
    fixture_open(&bad);
    assert_false(read_fails());
}

/* The first try meets a full disk, at each operation in turn. */
static void entries_that_were_left_out_outlive_the_log(void **state)
{
    bool is_done = false;
    for (uint64_t n = 0; !is_done; n++) {
        struct dbr_fs *fs = bad.config.fs;
        assert_true(n < 1000);
        assert_int_equal(fs->ops->rename(fs, DATABASE, "db/away"), 0);
        fixture_open(&bad);
        write_both(CHANGE);
        sim_disk_fail_after(bad.disk, n, DEBROS_ENOSPC);
        is_done = cut_log() != DEBROS_EBUSY;
        sim_disk_fail_after(bad.disk, UINT64_MAX, 0);
        for (int i = 0; i < 2; i++) {
            write_both(CHANGE);
            assert_int_equal(cut_log(), 0);
        }
        fixture_crash(&bad);
        assert_true(read_fails());
        fixture_close(&bad);
        sim_disk_revive(bad.disk);
        assert_int_equal(fs->ops->rename_new(fs, "db/away", DATABASE), 0);
        fixture_open(&bad);
        assert_int_equal(repair(), 0);
        assert_true(dbr_fs_is_there(fs, "db/default.missed"));
        assert_healed();
        assert_false(dbr_fs_is_there(fs, "db/default.missed"));
        (void)finish_both(state);
        (void)open_both(state);
    }
}

/* SQLite does not write pages that come and go within one transaction. */
static void write_with_gaps(void)
{
    fixture_open(&bad);
    write_both("CREATE TRIGGER gaps AFTER INSERT ON t WHEN new.a = 101 "
               "BEGIN DELETE FROM t WHERE a = 100; END");
    write_both("INSERT INTO t VALUES (100, randomblob(30000)), (101, randomblob(9000))");
}

static void a_power_cut_in_a_checkpoint_is_no_damage(void **state)
{
    bool is_done = false;
    for (uint64_t n = 0; !is_done; n++) {
        assert_true(n < 1000);
        write_with_gaps();
        sim_disk_crash_after(bad.disk, n);
        is_done = fixture_job(&bad, DBR_APPLY_CHECKPOINT, 0) == 0;
        fixture_crash(&bad);
        assert_string_equal(fixture_damage(&bad)->what, "");
        assert_int_equal(scrub(), 0);
        (void)finish_both(state);
        (void)open_both(state);
    }
}

/* False: the start has fewer operations. */
static bool start_with_error(uint64_t n, int error)
{
    uint64_t before = sim_disk_ops(bad.disk);
    sim_disk_count_reads(bad.disk);
    sim_disk_fail_after(bad.disk, n, error);
    int err = fixture_try_open(&bad);
    sim_disk_fail_after(bad.disk, UINT64_MAX, 0);
    if (err != 0) {
        sim_disk_revive(bad.disk);
        fixture_open(&bad);
    }
    return sim_disk_ops(bad.disk) - before >= n;
}

/* The checksums are old, as after the checkpoint of another SQLite. */
static void a_shortage_at_the_start_is_no_damage(void **state)
{
    const int errors[] = {DEBROS_ENOSPC, DEBROS_ENOMEM, DEBROS_ELIMIT};
    bool is_hit = true;
    /* The stride is no multiple of 3, so a sample has each error. */
    for (uint64_t n = 0; is_hit; n += test_is_brief() ? 7 : 1) {
        assert_true(n < 3000);
        put_old(CHECKSUMS);
        is_hit = start_with_error(n / DBR_COUNT(errors), errors[n % DBR_COUNT(errors)]);
        assert_string_equal(fixture_damage(&bad)->what, "");
        (void)finish_both(state);
        (void)open_both(state);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_both, finish_both)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_fault_of_each_page_costs_one_page),
        TEST(no_write_is_computed_from_an_old_page),
        TEST(entries_that_were_left_out_come_from_the_log),
        TEST(a_newer_version_is_no_repair),
        TEST(a_frame_is_repaired_in_the_wal),
        TEST(old_checksums_are_made_again),
        TEST(old_checksums_destroy_no_newer_page),
        TEST(without_checksums_the_sum_finds_an_old_page),
        TEST(without_checksums_the_sum_names_a_lost_page),
        TEST(a_file_of_another_history_is_not_served),
        TEST(an_old_folder_is_not_served),
        TEST(a_file_that_is_put_back_counts_again),
        TEST(a_wal_that_is_removed_in_use_loses_nothing),
        TEST(a_new_file_with_its_checksums_is_not_served),
        TEST(without_checkpoints_the_sums_tell),
        TEST(without_sums_the_registry_tells_a_missing_file),
        TEST(entries_that_were_left_out_outlive_the_log),
        TEST_SOAK(TEST(a_power_cut_in_a_checkpoint_is_no_damage)),
        TEST_SOAK(TEST(a_shortage_at_the_start_is_no_damage)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Snapshots by ranges between two stores: the sender's view, the receiver's three ways,
 * and the installation. */
#include "store/catch_up.h"

#include <stdio.h>

#include "command/tx.h"
#include "lib/look.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "sample.h"
#include "snapshot/internal.h"
#include "snapshot/snapshot_file.h"
#include "staging.h"
#include "store/internal.h"
#include "transfer/want.h"

#define FILL                                                                             \
    "INSERT INTO t(b) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "   \
    "LIMIT 150) SELECT randomblob(3000) FROM n"
#define CHANGE_SOME "UPDATE t SET b = randomblob(3000) WHERE a % 15 = 0"
#define CHANGE_ALL  "UPDATE t SET b = randomblob(3000)"
#define N_FILLED    150U
#define N_SYSTEM    10U /* pages of _system, at most; it is not paged here */
#define N_SOME      20U /* that CHANGE_SOME changes, at most */

static struct fixture leader;
static struct fixture follower;
static struct dbr_buf descriptor;
static uint64_t snapshot;
static uint64_t view;
static uint64_t n_fetched; /* pages */
static uint64_t total;
static uint64_t offset;
static struct dbr_buf commit_record; /* the last one */
static bool has_accepted_commit_record;

static void open_one(struct fixture *f)
{
    leading_open(f);
    fixture_must(f, "_system", "CREATE TABLE cluster AS SELECT 'rules' key, 7 value");
    f->config.bulk_step = (size_t)64 * 1024;
    f->config.bulk_sync = (size_t)32 * 1024;
    fixture_reopen(f);
}

static int open_both(void **state)
{
    (void)state;
    open_one(&leader);
    open_one(&follower);
    leading_write(&leader, &follower, FILL);
    n_fetched = 0;
    has_accepted_commit_record = false;
    return 0;
}

static int finish_both(void **state)
{
    (void)state;
    dbr_buf_finish(&descriptor);
    dbr_buf_finish(&commit_record);
    fixture_finish(&leader);
    fixture_finish(&follower);
    return 0;
}

static void freeze(void)
{
    assert_int_equal(fixture_copy(&leader), 0);
    dbr_buf_finish(&descriptor);
    descriptor = dbr_buf_take(&leader.bulk->data);
    snapshot = leader.index;
    view = leader.freeze;
}

/* A job on the view. Its data stay in leader.bulk. */
static int serve(enum dbr_bulk_job_type type, uint64_t receiver, debros_bytes data)
{
    dbr_bulk_job_destroy(leader.bulk);
    struct dbr_bulk_job *job = leader.bulk = dbr_bulk_job_create(type);
    job->freeze = view;
    job->receiver = receiver;
    job->offset = offset;
    job->len = DBR_TRANSFER_RECORD;
    dbr_buf_add(&job->data, data.data, data.len);
    dbr_store_bulk(leader.store, job);
    return job->status;
}

static int work(enum dbr_bulk_job_type type, uint64_t at, debros_bytes data)
{
    follower.freeze = 0;
    return fixture_bulk(&follower, type, at, data);
}

static int begin(void)
{
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_PREPARE);
    dbr_buf_add(&job->prepare.descriptor, descriptor.data, descriptor.len);
    job->prepare.has_accepted_commit_record = has_accepted_commit_record;
    dbr_store_apply(follower.store, job);
    int err = job->status;
    dbr_apply_job_destroy(job);
    offset = total = 0;
    err = err == 0 ? work(DBR_BULK_WANT, 0, test_view(descriptor)) : err;
    if (err != 0 || follower.bulk->data.len == 0) {
        return err;
    }
    err = serve(DBR_BULK_PLAN, 1, test_view(follower.bulk->data));
    total = leader.bulk->offset;
    return err == 0 ? work(DBR_BULK_ROOM, total, test_view(leader.bulk->data)) : err;
}

static int fetch(uint64_t n_pages)
{
    int err = 0;
    for (; err == 0 && offset < total && n_pages > 0; n_pages--) {
        err = serve(DBR_BULK_READ, 1, dbr_bytes(NULL, 0));
        err = err == 0 ? work(DBR_BULK_WRITE_PAGES, offset, test_view(leader.bulk->data))
                       : err;
        offset += DBR_TRANSFER_RECORD;
        n_fetched++;
    }
    return err;
}

static int fetch_and_prepare(void)
{
    int err = fetch(UINT64_MAX);
    for (bool is_done = false; err == 0 && !is_done; is_done = follower.bulk->done) {
        err = work(DBR_BULK_PREPARE, 0, dbr_bytes(NULL, 0));
    }
    return err;
}

static int receive(void)
{
    int err = begin();
    return err == 0 ? fetch_and_prepare() : err;
}

static int log_install(void)
{
    struct dbr_log_op op = {.type = DBR_LOG_INSTALL,
                            .seq = ++follower.log_seq,
                            .index = snapshot,
                            .term = 1,
                            .descriptor = test_view(descriptor)};
    return dbr_store_write_log(follower.store, &op, &follower.detail);
}

static void install(void)
{
    assert_int_equal(log_install(), 0);
    (void)fixture_job(&follower, DBR_APPLY_RESTORE, snapshot);
    assert_string_equal(follower.job->detail.text, "");
    assert_int_equal(follower.job->status, 0);
    follower.index = snapshot;
}

/* Of all bytes but the checksums. */
static uint32_t hash_of(struct fixture *f)
{
    struct dbr_pages *pages = dbr_pages_of(dbr_namespace_find(f->store, "default")->db);
    uint8_t page[DBR_PAGE_SIZE];
    uint32_t n_pages = 0;
    uint32_t hash = 0;
    assert_int_equal(dbr_pages_count(pages, DBR_PAGES_COMMITTED, &n_pages), 0);
    for (uint32_t i = 1; i <= n_pages; i++) {
        assert_int_equal(dbr_pages_get(pages, DBR_PAGES_COMMITTED, i, page), 0);
        hash = hash * 31 + dbr_page_checksum(page, i);
    }
    return hash;
}

static void assert_caught_up(void)
{
    assert_int_equal(hash_of(&follower), hash_of(&leader));
    leading_write(&leader, &follower, CHANGE_SOME);
    assert_string_equal(follower.job->report.differs, "");
    fixture_reopen(&follower);
    assert_int_equal(hash_of(&follower), hash_of(&leader));
    assert_string_equal(fixture_rows(&follower, "default", "PRAGMA integrity_check"),
                        "ok");
}

/* The pages move to the database, and the WAL is cut. */
static void checkpoint(struct fixture *f)
{
    assert_int_equal(fixture_job(f, DBR_APPLY_CHECKPOINT, f->index), 0);
    assert_int_equal(
        dbr_apply_cut_wal(f->store, dbr_namespace_find(f->store, "default"), NULL), 0);
}

static void close_default(struct fixture *f)
{
    assert_true(dbr_idle_close(f->store, dbr_namespace_find(f->store, "default")));
}

static void erase(void)
{
    fixture_must(&leader, "_system", "DELETE FROM namespaces WHERE name = 'default'");
    fixture_must(&leader, "_system",
                 "INSERT INTO cluster VALUES('ns:default:erasing', 1)");
    leading_write(&leader, NULL, DBR_COMMAND(DBR_CMD_ERASE));
}

/* After a start, the files can be ahead of the index that a snapshot gets. */
static void entries_before_an_erasure_follow_a_snapshot(void **state)
{
    (void)state;
    fixture_must(&leader, "_system",
                 "INSERT INTO namespaces VALUES('quiet', debros_index())");
    uint64_t oldest = leader.index;
    struct dbr_apply_job *change = leading_run(&leader, CHANGE_SOME);
    assert_int_equal(leading_commit(&leader, change), 0);
    erase();
    fixture_reopen(&leader);
    leader.index = oldest;
    freeze();
    assert_int_equal(begin(), DEBROS_EAGAIN); /* all pages are new: no stage */
    assert_int_equal(receive(), 0);
    install();
    assert_int_equal(leading_commit(&follower, change), 0);
    assert_string_equal(follower.job->report.differs, "");
    dbr_apply_job_destroy(change);
}

static void an_erasure_is_sent_again_after_a_snapshot(void **state)
{
    (void)state;
    erase();
    freeze();
    assert_int_equal(receive(), 0);
    install();
    leader.seq--;
    leading_write(&leader, &follower, DBR_COMMAND(DBR_CMD_ERASE));
    assert_true(leader.job->outcomes->reply->is_recalled);
    assert_string_equal(follower.job->report.differs, "");
}

/* The follower's snapshot has left out the database. */
static void an_erasure_is_sent_twice_before_it_commits(void **state)
{
    struct dbr_apply_job *jobs[2];
    (void)state;
    erase();
    freeze();
    assert_int_equal(receive(), 0);
    install();
    for (size_t i = 0; i < DBR_COUNT(jobs); i++, leader.index++) {
        leader.seq--;
        jobs[i] = leading_run(&leader, DBR_COMMAND(DBR_CMD_ERASE));
    }
    leader.index -= DBR_COUNT(jobs);
    for (size_t i = 0; i < DBR_COUNT(jobs); i++) {
        assert_int_equal(leading_commit(&leader, jobs[i]), 0);
        assert_int_equal(leading_commit(&follower, jobs[i]), 0);
        assert_string_equal(follower.job->report.differs, "");
        dbr_apply_job_destroy(jobs[i]);
        if (i == 0) { /* another member gets its snapshot only now */
            freeze();
            assert_int_equal(receive(), 0);
            install();
        }
    }
}

/* The snapshot leaves the follower's database as it is, and open. */
static void no_earlier_clock_outlasts_a_snapshot(void **state)
{
    const debros_value pair[] = {dbr_sql_blob("k", 1), dbr_sql_blob("v", 1),
                                 dbr_sql_integer(9000)};
    const debros_statement put = {DBR_COMMAND(DBR_CMD_KV_PUT_TTL), pair, 3};
    (void)state;
    struct dbr_sql_transaction t = fixture_transaction(&follower, "default", &put, 1);
    t.key.seq = leader.seq + 100;
    struct dbr_apply_job *lost =
        leading_run_entry(&follower, fixture_entry(follower.index + 1, &t, 1));
    assert_int_not_equal(lost->report.expiry.due_ms, 0);
    dbr_apply_job_destroy(lost);
    fixture_must(&leader, "_system", "INSERT INTO cluster VALUES('other', 1)");
    freeze();
    assert_int_equal(receive(), 0);
    install();
    assert_int_equal(follower.job->report.expiry.clock_ms, 0);
    assert_int_equal(follower.job->report.expiry.logged_ms, 0);
}

/* Readers notice by it that the schema may be another one. */
static void each_of_two_proposed_images_begins_a_generation(void **state)
{
    struct dbr_apply_job *jobs[2];
    const struct dbr_namespace *ns = dbr_namespace_find(leader.store, "default");
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(jobs); i++, leader.index++) {
        jobs[i] = leading_run(&leader, DBR_COMMAND(DBR_CMD_IMAGE));
        assert_null(jobs[i]->write.parts->next);
    }
    leader.index -= DBR_COUNT(jobs);
    for (size_t i = 0; i < DBR_COUNT(jobs); i++) {
        uint64_t generation = ns->generation;
        assert_int_equal(leading_commit(&leader, jobs[i]), 0);
        assert_int_equal(ns->generation, generation + 1);
        dbr_apply_job_destroy(jobs[i]);
    }
}

/* The leader keeps its erased file. The follower makes a new one. */
static void create_again_after_a_snapshot(void)
{
    static const char create[] =
        "INSERT INTO namespaces VALUES('default', debros_index())";
    erase();
    freeze();
    assert_int_equal(receive(), 0);
    install();
    assert_null(dbr_namespace_find(follower.store, "default"));
    follower.seq = leader.seq;
    fixture_must(&leader, "_system", create);
    fixture_must(&follower, "_system", create);
}

static void an_erased_name_is_used_again(void **state)
{
    (void)state;
    create_again_after_a_snapshot();
    leading_write(&leader, &follower, "CREATE TABLE t(a, b)");
    assert_string_equal(follower.job->report.differs, "");
    assert_caught_up();
}

/* By a query and by a transaction. Both keep their connection. */
static void assert_least(struct fixture *f, const char *a)
{
    static const char sql[] = "SELECT min(a) FROM t";
    assert_string_equal(fixture_rows(f, "default", sql), a);
    for (size_t n = 2; n > 0; n--) {
        struct dbr_buf head = {0};
        struct dbr_tx_head tx = {.step = n == 2 ? DBR_TX_READ : DBR_TX_END, .seed = 1};
        dbr_tx_head_encode(&head, &tx);
        debros_value params[] = {dbr_sql_blob(head.data, head.len), dbr_sql_text(sql)};
        debros_statement step = {DBR_COMMAND(DBR_CMD_TX), params, n};
        struct dbr_query_job *job = dbr_query_job_create(1, "default", &step);
        if (!dbr_store_query_quick(f->store, job)) {
            dbr_store_query(f->store, job, 0);
        }
        assert_int_equal(job->reply->status, 0);
        if (tx.step == DBR_TX_READ) {
            assert_string_equal(fixture_result_text(f, &job->reply->results[1]), a);
        }
        dbr_query_job_destroy(job);
        dbr_buf_finish(&head);
    }
}

/* The new file counts its schema versions from the beginning. */
static void no_reader_keeps_the_schema_of_an_erased_namespace(void **state)
{
    (void)state;
    assert_least(&leader, "1");
    create_again_after_a_snapshot();
    leading_write(&follower, &leader, "CREATE TABLE t AS SELECT 7 AS a");
    assert_least(&leader, "7");
}

static void a_view_keeps_its_pages_while_the_database_closes_and_opens(void **state)
{
    (void)state;
    for (int is_idle = 0; is_idle < 2; is_idle++) {
        leading_write(&leader, NULL, CHANGE_SOME);
        uint32_t hash = hash_of(&leader);
        close_default(&follower);
        if (is_idle) {
            close_default(&leader);
        }
        freeze();
        assert_int_equal(begin(), 0);
        for (int i = 0; i < 2; i++) {
            assert_int_equal(fetch(2), 0);
            leading_write(&leader, NULL, CHANGE_SOME);
            close_default(&leader);
        }
        assert_int_equal(fetch_and_prepare(), 0);
        install();
        assert_int_equal(hash_of(&follower), hash);
    }
    assert_true(n_fetched < N_FILLED);
}

static void only_the_changed_pages_are_fetched(void **state)
{
    (void)state;
    leading_write(&leader, NULL, CHANGE_SOME);
    leading_write(&leader, NULL, "INSERT INTO t(b) VALUES(randomblob(9000))");
    checkpoint(&leader);
    fixture_reopen(&leader);
    freeze();
    assert_int_equal(receive(), 0);
    assert_in_range(n_fetched, N_FILLED / 15, N_SYSTEM + N_SOME);
    assert_string_equal(fixture_rows(&follower, "default", "SELECT count(*) FROM t"),
                        "150");
    install();
    assert_string_equal(fixture_rows(&follower, "default", "SELECT count(*) FROM t"),
                        "151");
    assert_caught_up();
}

static void an_equal_database_costs_nothing_and_others_come_and_go(void **state)
{
    (void)state;
    fixture_must(&follower, "_system",
                 "INSERT INTO namespaces VALUES('old', debros_index())");
    fixture_must(&leader, "_system",
                 "INSERT INTO namespaces VALUES('new', debros_index())");
    fixture_must(&leader, "new", "CREATE TABLE n AS SELECT 5 AS a");
    freeze();
    assert_int_equal(receive(), 0);
    assert_in_range(n_fetched, 1, 2 * N_SYSTEM);
    install();
    fixture_crash(&follower);
    assert_string_equal(fixture_rows(&follower, "new", "SELECT a FROM n"), "5");
    assert_null(dbr_namespace_find(follower.store, "old"));
    assert_caught_up();
}

static void a_database_shrinks(void **state)
{
    (void)state;
    leading_write(&leader, NULL, "DELETE FROM t WHERE a > 100");
    leading_write(&leader, NULL, "VACUUM");
    freeze();
    assert_int_equal(receive(), DEBROS_EAGAIN); /* all pages are new */
    assert_int_equal(n_fetched, 0);
    assert_int_equal(receive(), 0);
    install();
    assert_caught_up();
}

static void another_history_falls_back_to_all_pages(void **state)
{
    (void)state;
    leading_write(&follower, NULL, "UPDATE t SET b = 1 WHERE a = 7");
    leading_write(&leader, NULL, "UPDATE t SET b = 2 WHERE a = 77");
    leading_write(&leader, NULL, CHANGE_SOME);
    freeze();
    assert_int_equal(receive(), DEBROS_EAGAIN);
    assert_int_equal(log_install(), DEBROS_EIO);
    assert_int_equal(receive(), 0);
    assert_true(n_fetched > N_FILLED);
    install();
    assert_caught_up();
}

static void a_view_outlives_writes_checkpoints_and_vacuum(void **state)
{
    (void)state;
    leading_write(&leader, NULL, CHANGE_ALL);
    checkpoint(&leader);
    leading_write(&leader, NULL, CHANGE_SOME); /* these are in the WAL */
    uint32_t hash = hash_of(&leader);
    freeze();
    leading_write(&leader, NULL, "UPDATE t SET b = randomblob(3000) WHERE a % 10 = 0");
    checkpoint(&leader);
    assert_int_equal(begin(), DEBROS_EAGAIN);
    assert_int_equal(begin(), 0);
    assert_int_equal(fetch(20), 0);
    leading_write(&leader, NULL, "DELETE FROM t WHERE a > 30");
    leading_write(&leader, NULL, "VACUUM");
    checkpoint(&leader);
    assert_int_equal(fetch_and_prepare(), 0);
    install();
    assert_int_equal(hash_of(&follower), hash);
}

static void only_wanted_pages_take_room_at_the_sender(void **state)
{
    (void)state;
    static const uint8_t all_of_default[] = {1, 0, 0};
    leading_write(&leader, NULL, CHANGE_SOME);
    checkpoint(&leader);
    uint64_t used = sim_disk_used(leader.disk);
    uint32_t hash = hash_of(&leader);
    freeze();
    assert_int_equal(begin(), 0);
    leading_write(&leader, NULL, CHANGE_ALL);
    checkpoint(&leader);
    assert_in_range(sim_disk_used(leader.disk) - used, 1, N_SOME * DBR_PAGE_SIZE);
    assert_int_equal(serve(DBR_BULK_PLAN, 2, dbr_bytes(all_of_default, 3)),
                     DEBROS_ENOTFOUND);
    assert_int_equal(fetch_and_prepare(), 0);
    install();
    assert_int_equal(hash_of(&follower), hash);
}

static void without_room_the_view_ends_and_writes_go_on(void **state)
{
    (void)state;
    checkpoint(&leader);
    freeze();
    leading_write(&leader, NULL, CHANGE_SOME);
    sim_disk_set_size(leader.disk, sim_disk_used(leader.disk) + (512U << 10));
    checkpoint(&leader);
    assert_int_equal(begin(), DEBROS_ECANCELED);
    assert_string_equal(fixture_rows(&leader, "default", "PRAGMA integrity_check"), "ok");
}

/* Reads the last page of the view's first file, and drops the view. */
static int finish_view(void)
{
    static const uint8_t first_file[] = {0, 0, 0};
    offset = 0;
    int err = serve(DBR_BULK_PLAN, 1, dbr_bytes(first_file, 3));
    if (err == 0) {
        offset = leader.bulk->offset - DBR_TRANSFER_RECORD;
        err = serve(DBR_BULK_READ, 1, dbr_bytes(NULL, 0));
    }
    assert_int_equal(serve(DBR_BULK_DROP, 1, dbr_bytes(NULL, 0)), 0);
    return err;
}

static int send_beside_writes(void)
{
    checkpoint(&leader);
    freeze();
    leading_write(&leader, NULL, CHANGE_ALL " WHERE a % 3 = 0");
    checkpoint(&leader);
    return finish_view();
}

static void a_view_for_the_archive_leaves_a_snapshot_its_doubled_room(void **state)
{
    (void)state;
    leader.store->snapshots->least_saved = 0;
    assert_int_equal(send_beside_writes(), DEBROS_ECANCELED);
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_ARCHIVE);
    view = 1000;
    job->archive = (struct dbr_job_archive){.freeze = view, .ns = "default"};
    dbr_store_apply(leader.store, job);
    dbr_apply_job_destroy(job);
    assert_int_equal(finish_view(), 0);
    assert_int_equal(send_beside_writes(), 0);
    assert_int_equal(send_beside_writes(), DEBROS_ECANCELED);
}

static void the_receiver_checks_its_room_first(void **state)
{
    (void)state;
    leading_write(&leader, NULL, CHANGE_SOME);
    checkpoint(&follower);
    freeze();
    sim_disk_set_size(follower.disk, sim_disk_used(follower.disk) + 20000);
    assert_int_equal(begin(), DEBROS_ENOSPC);
    assert_true(follower.bulk->missing > 0);
    sim_disk_set_size(follower.disk, 0);
    assert_int_equal(receive(), 0);
    install();
    assert_caught_up();
}

static void an_entry_ends_the_stages(void **state)
{
    (void)state;
    struct dbr_apply_job *job = leading_run(&leader, CHANGE_SOME);
    assert_int_equal(leading_commit(&leader, job), 0);
    leading_write(&leader, NULL, "DELETE FROM t WHERE a = 3");
    freeze();
    assert_int_equal(receive(), 0);
    assert_int_equal(leading_commit(&follower, job), 0);
    dbr_apply_job_destroy(job);
    assert_int_equal(log_install(), DEBROS_EIO);
    assert_int_equal(receive(), 0);
    install();
    assert_caught_up();
}

static void a_whole_file_goes_on_after_a_crash_and_damage_is_found(void **state)
{
    (void)state;
    char path[DBR_PATH_MAX];
    uint8_t id[DBR_SNAPSHOT_ID_SIZE];
    size_t len = 0;
    fixture_finish(&follower);
    fixture_init(&follower);
    follower.config.bulk_sync = leader.config.bulk_sync;
    fixture_reopen(&follower);
    freeze();
    assert_int_equal(begin(), 0);
    uint64_t all = total / DBR_TRANSFER_RECORD;
    assert_int_equal(fetch(100), 0);
    fixture_reopen(&follower);
    assert_int_equal(begin(), 0);
    assert_int_equal(fetch(UINT64_MAX), 0);
    assert_in_range(n_fetched, all, all + 8);
    dbr_descriptor_id(id, test_view(descriptor));
    dbr_snapshot_file_in_file_path(path, id, 1);
    sim_disk_data(follower.disk, path, &len)[140 * DBR_PAGE_SIZE + 9] ^= 1;
    assert_int_equal(fetch_and_prepare(), DEBROS_EAGAIN);
    assert_int_equal(receive(), 0);
    assert_in_range(n_fetched, all + 9, all + 40);
    install();
    assert_caught_up();
}

static void after_a_complaint_the_sender_checks_its_sums(void **state)
{
    (void)state;
    struct dbr_pages *pages =
        dbr_pages_of(dbr_namespace_find(leader.store, "default")->db);
    struct dbr_bulk_job drop = {.type = DBR_BULK_DROP, .is_damaged = true};
    dbr_page_sum_set(pages, 1);
    freeze();
    assert_int_equal(receive(), DEBROS_EPROTO);
    drop.freeze = view;
    dbr_store_bulk(leader.store, &drop);
    assert_int_equal(fixture_job(&leader, DBR_APPLY_FREEZE, 0), DEBROS_EBUSY);
    assert_non_null(strstr(fixture_damage(&leader)->what, "does not give the sum"));
}

static void start_with_damage(size_t page, size_t other)
{
    size_t len = 0;
    checkpoint(&follower);
    fixture_close(&follower);
    sim_disk_revive(follower.disk);
    uint8_t *data = sim_disk_data(follower.disk, "db/default.db", &len);
    data[page * DBR_PAGE_SIZE - 100] ^= 1;
    data[other * DBR_PAGE_SIZE - 101] ^= 1;
    fixture_open(&follower);
    leading_write(&leader, &follower, "INSERT INTO t(b) VALUES(randomblob(9000))");
    assert_int_equal(fixture_damage(&follower)->n_differing, 1);
    freeze();
}

static void a_file_that_cannot_be_opened_gives_its_other_pages(void **state)
{
    (void)state;
    start_with_damage(1, 1);
    assert_int_equal(receive(), 0);
    assert_in_range(n_fetched, 1, 12);
    install();
    assert_caught_up();
}

static void with_more_damage_all_pages_come(void **state)
{
    (void)state;
    start_with_damage(1, 30);
    assert_int_equal(receive(), DEBROS_EAGAIN);
    assert_int_equal(receive(), 0);
    install();
    assert_caught_up();
}

static void a_database_that_has_stalled_gets_the_changed_pages(void **state)
{
    (void)state;
    size_t len = 0;
    checkpoint(&follower);
    sim_disk_data(follower.disk, "db/default.db", &len)[2000] ^= 1;
    leading_write(&leader, &follower, "INSERT INTO t(b) VALUES(randomblob(9000))");
    assert_int_equal(fixture_damage(&follower)->n_differing, 1);
    freeze();
    assert_int_equal(receive(), 0);
    assert_in_range(n_fetched, 1, 12);
    install();
    assert_caught_up();
}

/* Its pages and its sum agree with each other, as those of an earlier version may. */
static void a_snapshot_that_lacks_a_committed_change_is_refused(void **state)
{
    (void)state;
    leading_write(&follower, NULL, "PRAGMA user_version = 5");
    fixture_must(&leader, "_system", "CREATE TABLE later(a)");
    freeze();
    assert_int_equal(receive(), DEBROS_EPROTO);
    assert_int_equal(n_fetched, 0);
}

/* The receiver has 100 pages of "default" when the leader changes _system. */
static void a_newer_snapshot_keeps_the_files_that_are_the_same(void **state)
{
    (void)state;
    fixture_finish(&follower);
    fixture_init(&follower);
    freeze();
    assert_int_equal(begin(), 0);
    assert_int_equal(fetch(100), 0);
    fixture_must(&leader, "_system", "CREATE TABLE later(a)");
    freeze();
    assert_int_equal(receive(), 0);
    assert_in_range(n_fetched, N_FILLED, N_FILLED + 3 * N_SYSTEM);
    install();
    assert_caught_up();
}

static void wrong_plans_and_pages_are_refused(void **state)
{
    (void)state;
    static const uint8_t no_such_file[] = {2, 0, 0};
    leading_write(&leader, NULL, CHANGE_SOME);
    freeze();
    assert_int_equal(serve(DBR_BULK_PLAN, 1, dbr_bytes(no_such_file, 3)), DEBROS_EPROTO);
    for (size_t at = 0; at <= 12; at += 4) { /* the file, the number, the page */
        assert_int_equal(begin(), 0);
        assert_int_equal(serve(DBR_BULK_READ, 2, dbr_bytes(NULL, 0)), DEBROS_EPROTO);
        assert_int_equal(serve(DBR_BULK_READ, 1, dbr_bytes(NULL, 0)), 0);
        leader.bulk->data.data[at] ^= 2;
        assert_int_equal(work(DBR_BULK_WRITE_PAGES, 0, test_view(leader.bulk->data)),
                         DEBROS_EPROTO);
    }
    assert_int_equal(begin(), 0);
    assert_int_equal(work(DBR_BULK_ROOM, 0, dbr_bytes_str("\x7f\x7f")), DEBROS_EPROTO);
}

static void a_stage_that_another_program_has_dropped_is_repaired(void **state)
{
    (void)state;
    static const char count[] = "SELECT count(*) FROM t";
    struct look look;
    char answer[64];
    leading_write(&leader, NULL, CHANGE_SOME);
    freeze();
    assert_int_equal(receive(), 0);
    assert_int_equal(log_install(), 0);
    fixture_close(&follower);
    sim_disk_revive(follower.disk);
    look_open(&look, follower.disk, "db/default.db");
    assert_string_equal(look_ask(&look, count, answer), "150");
    look_close(&look, follower.disk, "db/default.db");
    for (int i = 0; i < 2; i++) {
        fixture_reopen(&follower);
        assert_true(dbr_namespace_find(follower.store, "default")->differs);
        assert_int_not_equal(fixture_query(&follower, "default", count)->status, 0);
    }
    assert_int_equal(receive(), 0);
    install();
    assert_caught_up();
}

/* A staged change of the leader must not take their place. */
static void the_stages_of_a_snapshot_stay(void **state)
{
    (void)state;
    leading_write(&leader, NULL, CHANGE_SOME);
    freeze();
    assert_int_equal(receive(), 0);
    assert_int_equal(fixture_job(&follower, DBR_APPLY_STAGE, 0), DEBROS_EAGAIN);
    install();
    assert_caught_up();
}

/* The leader commits CHANGE_SOME as a staged change. `to` gets only its pages. */
static void write_staged(struct fixture *to)
{
    leader.config.stage_pages = STAGING_LIMIT;
    leader.config.budget_ms = staging_clock;
    leader.feature_level = DBR_FEATURE_KNOWN;
    checkpoint(&leader);
    fixture_reopen(&leader);
    struct dbr_apply_job *job = staging_run(&leader, CHANGE_SOME);
    assert_true(job->write.is_staged);
    assert_int_equal(to == NULL ? 0 : staging_send(&leader, to, &job->write.staged), 0);
    staging_make_commit_record(&leader, job);
    dbr_buf_clear(&commit_record);
    dbr_buf_add(&commit_record, job->write.parts->data.data, job->write.parts->data.len);
    assert_int_equal(leading_commit(&leader, job), 0);
    dbr_apply_job_destroy(job);
}

/* The follower's log ends with the last commit record, and it starts again. */
static void crash_with_commit_record(void)
{
    /* The barriers below have no sums. */
    assert_int_equal(fixture_job(&follower, DBR_APPLY_CHECKPOINT, 0), 0);
    for (uint64_t index = 1; index <= follower.index + 1; index++) {
        struct dbr_log_entry entry = {.term = 1, .type = DBR_ENTRY_BARRIER};
        struct dbr_log_op op = {
            .type = DBR_LOG_APPEND, .index = index, .entries = &entry, .n_entries = 1};
        if (index > follower.index) {
            entry.type = DBR_ENTRY_COMMAND;
            entry.data = test_view(commit_record);
        }
        assert_int_equal(dbr_store_write_log(follower.store, &op, NULL), 0);
    }
    fixture_crash(&follower);
    assert_int_equal(staging_count(&follower), 1);
}

static void a_stage_without_a_commit_record_makes_way(void **state)
{
    (void)state;
    write_staged(&follower);
    write_staged(NULL);
    crash_with_commit_record();
    freeze();
    assert_int_equal(receive(), 0);
    assert_in_range(n_fetched, N_FILLED / 15, N_SYSTEM + N_SOME);
    install();
    assert_caught_up();
}

static void assert_stage_stays_until_the_install(void)
{
    freeze();
    assert_int_equal(receive(), 0);
    assert_int_equal(staging_count(&follower), 1);
    install();
    assert_caught_up();
}

static void a_stage_stays_for_its_commit_record(void **state)
{
    (void)state;
    write_staged(&follower);
    crash_with_commit_record();
    assert_stage_stays_until_the_install();
}

static void a_stage_stays_for_a_commit_record_that_came_after_the_start(void **state)
{
    (void)state;
    write_staged(&follower);
    fixture_crash(&follower);
    has_accepted_commit_record = true;
    assert_stage_stays_until_the_install();
}

static void the_notes_of_a_commit_record_survive_the_process(void **state)
{
    (void)state;
    write_staged(NULL);
    fixture_reopen(&leader); /* without a checkpoint of the log */
    freeze();
    assert_int_equal(receive(), 0);
    assert_in_range(n_fetched, N_FILLED / 15, N_SYSTEM + N_SOME);
    install();
    assert_caught_up();
}

static void fill_disk_of_leader(void)
{
    sim_disk_set_size(leader.disk, sim_disk_used(leader.disk));
    assert_int_equal(fixture_job(&leader, DBR_APPLY_MEASURE, 0), 0);
    assert_true(leader.job->report.disk.is_full);
    sim_disk_set_size(leader.disk, 0);
}

static void a_full_disk_ends_only_a_view_that_takes_room(void **state)
{
    (void)state;
    leading_write(&leader, NULL, CHANGE_SOME);
    checkpoint(&leader);
    freeze();
    assert_int_equal(begin(), 0);
    fill_disk_of_leader();
    assert_int_equal(fetch(1), 0);
    leading_write(&leader, NULL, CHANGE_SOME);
    checkpoint(&leader);
    assert_int_equal(fetch(1), 0);
    uint64_t used = sim_disk_used(leader.disk);
    fill_disk_of_leader();
    assert_true(sim_disk_used(leader.disk) < used);
    assert_int_equal(fetch(1), DEBROS_ECANCELED);
}

/* _system comes as a whole, and "default" has a stage. */
static void the_power_fails_at_each_step(void **state)
{
    static const char count[] = "SELECT count(*) FROM namespaces";
    bool is_done = false;
    for (uint64_t n = 0; !is_done; n++) {
        uint32_t old_hash = hash_of(&follower);
        leading_write(&leader, NULL, "INSERT INTO t(b) VALUES(randomblob(5000))");
        fixture_must(&leader, "_system",
                     "INSERT INTO namespaces VALUES('n' || debros_index(), 0)");
        freeze();
        assert_int_equal(receive(), 0);
        sim_disk_crash_after(follower.disk, n);
        bool is_logged = log_install() == 0;
        is_done = is_logged && fixture_job(&follower, DBR_APPLY_RESTORE, snapshot) == 0;
        fixture_crash(&follower);
        bool is_new = dbr_store_applied(follower.store) == snapshot;
        assert_true(is_new || !is_logged);
        if (!is_new) {
            assert_true(hash_of(&follower) == old_hash);
            assert_int_equal(receive(), 0);
            install();
        }
        assert_int_equal(hash_of(&follower), hash_of(&leader));
        assert_string_equal(fixture_rows(&follower, "_system", count),
                            fixture_rows(&leader, "_system", count));
        assert_int_equal(serve(DBR_BULK_DROP, 0, dbr_bytes(NULL, 0)), 0);
    }
    (void)state;
}

static void enter_first_term(void)
{
    struct dbr_log_op op = {.type = DBR_LOG_TERM, .seq = ++follower.log_seq, .value = 1};
    assert_int_equal(dbr_store_write_log(follower.store, &op, &follower.detail), 0);
}

/* The power or the room ends at each step. The databases are ahead of the snapshot. */
static void an_installation_never_leaves_a_log_that_seems_old(void **state)
{
    (void)state;
    enter_first_term();
    for (int is_full = 0; is_full < 2; is_full++) {
        bool is_done = false;
        for (uint64_t n = 0; !is_done; n++) {
            for (int i = 0; i < 2; i++) {
                leading_write(&leader, NULL, "INSERT INTO t(b) VALUES(1)");
            }
            freeze();
            snapshot--;
            assert_int_equal(receive(), 0);
            assert_int_equal(log_install(), 0);
            uint64_t n_before = sim_disk_ops(follower.disk);
            if (is_full) {
                sim_disk_fail_after(follower.disk, n, DEBROS_ENOSPC);
            } else {
                sim_disk_crash_after(follower.disk, n);
            }
            int err = fixture_job(&follower, DBR_APPLY_RESTORE, snapshot);
            is_done = err == 0 && sim_disk_ops(follower.disk) - n_before < n;
            sim_disk_fail_after(follower.disk, UINT64_MAX, 0);
            fixture_crash(&follower);
            assert_int_equal(hash_of(&follower), hash_of(&leader));
            assert_int_equal(serve(DBR_BULK_DROP, 0, dbr_bytes(NULL, 0)), 0);
        }
    }
}

static void an_old_log_stops_the_start(void **state)
{
    (void)state;
    enter_first_term();
    leading_write(&leader, NULL, CHANGE_SOME);
    freeze();
    assert_int_equal(receive(), 0);
    install();
    struct sim_disk *old = sim_disk_clone(follower.disk, 1);
    leading_write(&leader, &follower, CHANGE_SOME);
    checkpoint(&follower);
    fixture_close(&follower);
    sim_disk_revive(follower.disk);
    const char *path = NULL;
    for (size_t i = 0; (path = sim_disk_path(old, i)) != NULL; i++) {
        size_t len = 0;
        const uint8_t *data = sim_disk_data(old, path, &len);
        if (strncmp(path, "log/", 4) == 0) {
            sim_disk_put(follower.disk, path, dbr_bytes(data, len));
        }
    }
    sim_disk_destroy(old);
    assert_int_equal(fixture_try_open(&follower), DEBROS_EIO);
    assert_non_null(strstr(follower.detail.text, "log is older than the databases"));
    /* As one from before 0.9.3, or one of which only the segments came back. */
    struct dbr_fs *fs = follower.config.fs;
    sim_disk_revive(follower.disk);
    assert_int_equal(fs->ops->remove(fs, DBR_CHECKPOINT_COPY), 0);
    assert_int_equal(fixture_try_open(&follower), DEBROS_EIO);
}

/* ---- The copy of a person ---- */

#define KEPT_COPY "differed/old.db.foreign-1"

static void copy_file(const char *from, const char *to)
{
    struct dbr_buf content = {0};
    if (dbr_fs_read_file(follower.config.fs, from, &content, 1U << 20U) == 0) {
        assert_int_equal(dbr_fs_write_file(follower.config.fs, to, test_view(content)),
                         0);
    }
    dbr_buf_finish(&content);
}

static void assert_only_the_copy_is_kept(void)
{
    const char *path = NULL;
    assert_true(staging_size(&follower, KEPT_COPY) > (size_t)N_FILLED * DBR_PAGE_SIZE);
    for (size_t i = 0; (path = sim_disk_path(follower.disk, i)) != NULL; i++) {
        bool is_left = strstr(path, "gone.") != NULL || strstr(path, "db/old.") != NULL;
        /* A power failure in a move can leave both names, and so a second copy. */
        bool is_copy = strstr(path, "/old.db.foreign-") != NULL;
        if (is_left || (strstr(path, "differed/") != NULL && !is_copy)) {
            fail_msg("%s is there", path);
        }
    }
}

/* The group has erased them. They are too new for a checkpoint here. A listing has the
 * checksums of the second one before its database. */
static void create_gone(void)
{
    static const char secret[] = "CREATE TABLE secret AS SELECT zeroblob(30000) AS a";
    sim_disk_put(follower.disk, "db/also-gone.checksums", dbr_bytes_str(""));
    fixture_must(&follower, "_system",
                 "INSERT INTO namespaces VALUES('gone', debros_index()), "
                 "('also-gone', debros_index())");
    fixture_must(&follower, "gone", secret);
    fixture_must(&follower, "also-gone", secret);
    while (leader.index <= follower.index) {
        leading_write(&leader, NULL, "INSERT INTO t(b) VALUES(1)");
    }
}

static void a_plain_copy_outlives_a_power_failure_at_each_step(void **state)
{
    bool is_done = false;
    for (uint64_t n = 0; !is_done; n += test_stride(2)) {
        checkpoint(&follower);
        create_gone();
        freeze();
        assert_int_equal(receive(), 0);
        copy_file(STAGING_DB, "db/old.db");
        assert_int_equal(log_install(), 0);
        sim_disk_crash_after(follower.disk, n);
        is_done = fixture_job(&follower, DBR_APPLY_RESTORE, snapshot) == 0;
        fixture_crash(&follower);
        assert_int_equal(hash_of(&follower), hash_of(&leader));
        assert_only_the_copy_is_kept();
        assert_int_equal(finish_both(state) + open_both(state), 0);
    }
}

static void cut_log_of_follower(void)
{
    checkpoint(&follower);
    struct dbr_log_op cut = {.type = DBR_LOG_SNAPSHOT,
                             .index = follower.index,
                             .term = 1,
                             .keep_from = follower.index + 1};
    assert_int_equal(dbr_log_write(follower.log, &cut, NULL), 0);
    fixture_reopen(&follower);
}

/* Nothing is about to be deleted, so it can stay. */
static void a_copy_that_cannot_move_does_not_stop_a_start(void **state)
{
    (void)state;
    cut_log_of_follower();
    copy_file(STAGING_DB, "db/old.db");
    assert_int_equal(follower.config.fs->ops->mkdir(follower.config.fs, "differed"), 0);
    for (int n = 1; n <= 1000; n++) { /* all names are taken */
        char path[DBR_PATH_MAX];
        dbr_path_format(path, "differed/old.db.foreign-%d", n);
        sim_disk_put(follower.disk, path, dbr_bytes_str("a"));
    }
    fixture_reopen(&follower);
    assert_null(dbr_namespace_find(follower.store, "old"));
    assert_true(staging_size(&follower, "db/old.db") > 0);
    assert_false(dbr_fs_is_there(follower.config.fs, "db/old.checksums"));
}

/* It has stopped in a swap, and its databases have no checksums. */
static void an_older_version_has_left_no_copy(void **state)
{
    struct dbr_fs *fs = follower.config.fs;
    (void)state;
    create_gone();
    checkpoint(&follower);
    freeze();
    assert_int_equal(receive(), 0);
    assert_int_equal(log_install(), 0);
    fixture_close(&follower);
    sim_disk_revive(follower.disk);
    assert_int_equal(fs->ops->remove(fs, "db/gone.checksums"), 0);
    fixture_open(&follower);
    assert_false(dbr_fs_is_there(fs, "db/gone.db"));
    assert_false(dbr_fs_is_there(fs, "differed/gone.db.foreign-1"));
}

/* A start must not take it for a database of its own, which a snapshot would delete. */
static void a_plain_copy_outlives_a_start_and_a_snapshot(void **state)
{
    struct look look;
    char text[64];
    for (int has_checksums = 0; has_checksums <= 1; has_checksums++) {
        cut_log_of_follower();
        copy_file(STAGING_DB, "db/old.db");
        if (has_checksums) {
            copy_file("db/default.checksums", "db/old.checksums");
        }
        fixture_reopen(&follower);
        create_gone();
        fixture_reopen(&follower);
        freeze();
        assert_int_equal(receive(), 0);
        install();
        assert_only_the_copy_is_kept();
        look_open(&look, follower.disk, KEPT_COPY);
        assert_string_equal(look_ask(&look, "SELECT count(*) FROM t", text), "150");
        look_close(&look, follower.disk, KEPT_COPY);
        assert_caught_up();
        assert_int_equal(finish_both(state) + open_both(state), 0);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_both, finish_both)
    const struct CMUnitTest tests[] = {
        TEST(only_the_changed_pages_are_fetched),
        TEST(a_view_keeps_its_pages_while_the_database_closes_and_opens),
        TEST(an_equal_database_costs_nothing_and_others_come_and_go),
        TEST(a_database_shrinks),
        TEST(another_history_falls_back_to_all_pages),
        TEST(a_view_outlives_writes_checkpoints_and_vacuum),
        TEST(only_wanted_pages_take_room_at_the_sender),
        TEST(without_room_the_view_ends_and_writes_go_on),
        TEST(a_view_for_the_archive_leaves_a_snapshot_its_doubled_room),
        TEST(the_receiver_checks_its_room_first),
        TEST(an_entry_ends_the_stages),
        TEST(a_whole_file_goes_on_after_a_crash_and_damage_is_found),
        TEST(after_a_complaint_the_sender_checks_its_sums),
        TEST(a_file_that_cannot_be_opened_gives_its_other_pages),
        TEST(with_more_damage_all_pages_come),
        TEST(a_database_that_has_stalled_gets_the_changed_pages),
        TEST(a_snapshot_that_lacks_a_committed_change_is_refused),
        TEST(a_newer_snapshot_keeps_the_files_that_are_the_same),
        TEST(wrong_plans_and_pages_are_refused),
        TEST(a_stage_that_another_program_has_dropped_is_repaired),
        TEST(the_stages_of_a_snapshot_stay),
        TEST(a_stage_without_a_commit_record_makes_way),
        TEST(a_stage_stays_for_its_commit_record),
        TEST(a_stage_stays_for_a_commit_record_that_came_after_the_start),
        TEST(the_notes_of_a_commit_record_survive_the_process),
        TEST(a_full_disk_ends_only_a_view_that_takes_room),
        TEST(entries_before_an_erasure_follow_a_snapshot),
        TEST(an_erasure_is_sent_again_after_a_snapshot),
        TEST(an_erasure_is_sent_twice_before_it_commits),
        TEST(each_of_two_proposed_images_begins_a_generation),
        TEST(no_earlier_clock_outlasts_a_snapshot),
        TEST(an_erased_name_is_used_again),
        TEST(no_reader_keeps_the_schema_of_an_erased_namespace),
        TEST(the_power_fails_at_each_step),
        TEST(an_installation_never_leaves_a_log_that_seems_old),
        TEST(an_old_log_stops_the_start),
        TEST_SOAK(TEST(a_plain_copy_outlives_a_power_failure_at_each_step)),
        TEST(a_copy_that_cannot_move_does_not_stop_a_start),
        TEST(an_older_version_has_left_no_copy),
        TEST(a_plain_copy_outlives_a_start_and_a_snapshot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

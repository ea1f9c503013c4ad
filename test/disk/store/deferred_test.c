/* A follower whose disk has no room for a change in parts. */
#include "store/write/deferred.h"

#include <inttypes.h>
#include <stdio.h>

#include "leading.h"

#define PART_SIZE 16384u
#define LARGE     200000u /* bytes of the rows of LEADING_LARGE */
#define MARGIN    (2u << 20)

static const char count[] = "SELECT count(*) FROM t";
static struct fixture leader;
static struct fixture follower;

static void write_log(struct dbr_log_op *op)
{
    op->seq = ++follower.log_seq;
    assert_int_equal(dbr_store_write_log(follower.store, op, NULL), 0);
}

/* The follower's log begins behind the last entry, as after a snapshot. */
static void cut_log(void)
{
    write_log(&(struct dbr_log_op){.type = DBR_LOG_SNAPSHOT,
                                   .index = leader.index,
                                   .term = 1,
                                   .keep_from = leader.index + 1});
}

static void begin(void)
{
    leading_open(&leader);
    leading_open(&follower);
    leader.config.part_size = PART_SIZE;
    fixture_reopen(&leader);
    leading_write(&leader, &follower, "INSERT INTO t(b) VALUES(1)");
    assert_int_equal(fixture_job(&follower, DBR_APPLY_SHRINK, 0), 0);
    cut_log();
}

static void finish(const char *rows)
{
    assert_string_equal(follower.job->report.differs, "");
    assert_string_equal(fixture_rows(&follower, "default", count), rows);
    assert_string_equal(fixture_rows(&follower, "default", "PRAGMA integrity_check"),
                        "ok");
    fixture_finish(&follower);
    fixture_finish(&leader);
}

/* Commits all parts at the leader, and returns them. The follower has them in its log. */
static struct dbr_apply_entry *replicate(const char *sql)
{
    struct dbr_apply_entry *first = NULL;
    struct dbr_apply_entry **end = &first;
    struct dbr_apply_job *job = leading_run(&leader, sql);
    while (job != NULL) {
        bool has_more = job->write.has_more;
        for (*end = leading_parts(job, leader.index + 1); *end != NULL;
             end = &(*end)->next) {
            struct dbr_log_entry entry = {
                .term = 1, .type = DBR_ENTRY_COMMAND, .data = (*end)->data};
            write_log(&(struct dbr_log_op){.type = DBR_LOG_APPEND,
                                           .index = (*end)->index,
                                           .entries = &entry,
                                           .n_entries = 1});
        }
        assert_int_equal(leading_commit(&leader, job), 0);
        dbr_apply_job_destroy(job);
        job = has_more ? leading_go_on(&leader) : NULL;
    }
    return first;
}

/* Cuts the list behind `n` entries, and returns the rest. */
static struct dbr_apply_entry *split(struct dbr_apply_entry *list, size_t n)
{
    while (--n > 0) {
        list = list->next;
    }
    struct dbr_apply_entry *rest = list->next;
    assert_non_null(rest);
    list->next = NULL;
    return rest;
}

static void leave_free(uint64_t bytes)
{
    sim_disk_set_size(follower.disk, sim_disk_used(follower.disk) + bytes);
}

static bool is_deferred(void)
{
    return dbr_namespace_find(follower.store, "default")->incoming.is_deferred;
}

static int again(void)
{
    dbr_store_apply(follower.store, follower.job);
    return follower.job->status;
}

static uint64_t bytes_asked_for(void)
{
    uint64_t bytes = 0;
    assert_int_equal(sscanf(follower.job->detail.text,
                            "no space left in 'sim': a committed write needs at least "
                            "%" SCNu64 " bytes more",
                            &bytes),
                     1);
    return bytes;
}

static void it_waits_with_a_free_disk_and_says_what_is_missing(void **state)
{
    (void)state;
    begin();
    struct dbr_apply_entry *parts = replicate(LEADING_LARGE);
    leave_free(20000);
    uint64_t used = sim_disk_used(follower.disk);
    assert_int_equal(fixture_apply(&follower, parts), DEBROS_ENOSPC);
    assert_int_equal(again(), DEBROS_ENOSPC);
    assert_true(is_deferred() && sim_disk_used(follower.disk) <= used);
    assert_string_equal(fixture_rows(&follower, "default", count), "1");
    uint64_t missing = bytes_asked_for() - MARGIN;
    assert_in_range(missing, LARGE / 4, LARGE + LARGE / 4);
    sim_disk_set_size(follower.disk, used + 20000 + missing / 2);
    assert_int_equal(again(), DEBROS_ENOSPC);
    sim_disk_set_size(follower.disk, used + 20000 + missing + 4096);
    assert_int_equal(again(), 0);
    assert_int_equal(follower.job->report.applied, leader.index);
    finish("101");
}

/* The next leader has not got the rest. */
static struct dbr_apply_entry *lose_leader(void)
{
    struct dbr_apply_job *job = leading_run(&leader, LEADING_LARGE);
    assert_true(job->write.has_more);
    struct dbr_apply_entry *parts = leading_parts(job, leader.index + 1);
    struct dbr_log_entry entry = {
        .term = 1, .type = DBR_ENTRY_COMMAND, .data = parts->data};
    write_log(&(struct dbr_log_op){.type = DBR_LOG_APPEND,
                                   .index = parts->index,
                                   .entries = &entry,
                                   .n_entries = 1});
    assert_int_equal(leading_commit(&leader, job), 0);
    dbr_apply_job_destroy(job);
    fixture_reopen(&leader);
    return parts;
}

static void a_change_without_an_end_needs_no_room(void **state)
{
    (void)state;
    begin();
    assert_int_equal(fixture_job(&follower, DBR_APPLY_CHECKPOINT, 0), 0);
    struct dbr_apply_entry *parts = lose_leader();
    sim_disk_set_full(follower.disk, true);
    fixture_reopen(&follower);
    assert_int_equal(fixture_apply(&follower, parts), 0);
    assert_true(is_deferred() && follower.job->report.is_partial);
    sim_disk_set_full(follower.disk, false);
    follower.index = leader.index;
    leading_write(&leader, &follower, "INSERT INTO t(b) VALUES(2)");
    assert_false(is_deferred() || follower.job->report.is_partial);
    finish("2");
}

/* The job has the last of its parts, and the entry that ends it. */
static void a_job_that_comes_again_does_not_miss_the_forgotten_parts(void **state)
{
    (void)state;
    begin();
    struct dbr_apply_entry *parts = lose_leader();
    struct dbr_apply_entry *rest = split(parts, 1);
    struct dbr_apply_entry *last = rest;
    while (last->next != NULL) {
        last = last->next;
    }
    assert_int_equal(fixture_apply(&follower, parts), 0);
    struct dbr_apply_job *job = leading_run_entry(
        &leader, fixture_statement(&leader, leader.index + 1, "_system",
                                   "CREATE TABLE later AS SELECT randomblob(20000)"));
    assert_false(job->write.has_more);
    last->next = leading_parts(job, leader.index + 1);
    dbr_apply_job_destroy(job);
    sim_disk_fail_after(follower.disk, 0, DEBROS_ENOMEM);
    assert_int_equal(fixture_apply(&follower, rest), DEBROS_ENOMEM);
    assert_int_equal(again(), 0);
    finish("1");
}

static void any_failure_while_it_is_read_again_only_delays(void **state)
{
    (void)state;
    bool has_failed = true;
    for (uint64_t n = 0; has_failed; n += 1 + n / 8) {
        begin();
        struct dbr_apply_entry *parts = replicate(LEADING_LARGE);
        leave_free(0);
        assert_int_equal(fixture_apply(&follower, parts), DEBROS_ENOSPC);
        sim_disk_set_size(follower.disk, 0);
        sim_disk_count_reads(follower.disk);
        sim_disk_fail_after(follower.disk, n, DEBROS_ENOMEM);
        has_failed = again() != 0;
        sim_disk_fail_after(follower.disk, UINT64_MAX, 0);
        assert_true(has_failed || n > 0);
        assert_int_equal(again(), 0);
        finish("101");
    }
}

/* A snapshot is on its way then, and replaces the database. */
static void parts_that_have_left_the_log_are_a_difference(void **state)
{
    (void)state;
    begin();
    struct dbr_apply_entry *parts = replicate(LEADING_LARGE);
    leave_free(0);
    assert_int_equal(fixture_apply(&follower, parts), DEBROS_ENOSPC);
    sim_disk_set_size(follower.disk, 0);
    cut_log();
    assert_int_equal(again(), 0);
    assert_string_equal(follower.job->report.resync, "default");
    assert_string_not_equal(follower.job->report.differs, "");
    fixture_finish(&follower);
    fixture_finish(&leader);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_waits_with_a_free_disk_and_says_what_is_missing),
        cmocka_unit_test(a_change_without_an_end_needs_no_room),
        cmocka_unit_test(a_job_that_comes_again_does_not_miss_the_forgotten_parts),
        cmocka_unit_test(any_failure_while_it_is_read_again_only_delays),
        cmocka_unit_test(parts_that_have_left_the_log_are_a_difference),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

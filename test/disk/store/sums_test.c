#include "store/checkpoint/sums.h"

#include "store/internal.h"
#include "store/leading.h"

static struct fixture leader;
static struct fixture follower;

static struct dbr_namespace *ns_of(struct fixture *f)
{
    return dbr_namespace_find(f->store, "default");
}

static void open_both(void)
{
    leading_open(&leader);
    leading_open(&follower);
    leading_write(&leader, &follower, LEADING_LARGE);
    assert_int_equal(fixture_job(&follower, DBR_APPLY_CHECKPOINT, 0), 0);
}

/* With a wrong sum, the follower would differ from the leader. */
static void write_and_finish(void)
{
    leading_write(&leader, &follower, "UPDATE t SET b = 7 WHERE a = 50");
    assert_false(ns_of(&follower)->differs);
    assert_string_equal(
        fixture_rows(&follower, "default", "SELECT b FROM t WHERE a = 50"), "7");
    fixture_finish(&leader);
    fixture_finish(&follower);
}

static void a_sum_survives_a_restart(void **state)
{
    (void)state;
    open_both();
    fixture_reopen(&follower);
    assert_true(dbr_namespace_has_sum(ns_of(&follower)));
    write_and_finish();
}

static void the_sum_of_an_earlier_entry_does_not_count(void **state)
{
    (void)state;
    open_both();
    leading_write(&leader, &follower, "DELETE FROM t WHERE a < 10");
    fixture_reopen(&follower);
    write_and_finish();
}

static void the_log_has_the_newer_sums(void **state)
{
    (void)state;
    open_both();
    struct dbr_apply_job *job = leading_run(&leader, "DELETE FROM t WHERE a < 10");
    struct dbr_log_entry entry = {.term = 1, .type = DBR_ENTRY_BARRIER};
    for (uint64_t index = 1; index <= follower.index + 1; index++) {
        struct dbr_log_op op = {
            .type = DBR_LOG_APPEND, .index = index, .entries = &entry, .n_entries = 1};
        if (index > follower.index) {
            entry.type = DBR_ENTRY_COMMAND;
            entry.data =
                dbr_bytes(job->write.parts->data.data, job->write.parts->data.len);
        }
        assert_int_equal(dbr_store_write_log(follower.store, &op, NULL), 0);
    }
    assert_int_equal(leading_commit(&leader, job), 0);
    assert_int_equal(leading_commit(&follower, job), 0);
    dbr_apply_job_destroy(job);
    fixture_reopen(&follower);
    assert_true(dbr_namespace_has_sum(ns_of(&follower)));
    write_and_finish();
}

static void a_damaged_file_loses_no_sum(void **state)
{
    (void)state;
    size_t len = 0;
    struct dbr_reader items;
    open_both();
    uint8_t *data = sim_disk_data(follower.disk, DBR_SUMS_PATH, &len);
    assert_true(dbr_sums_decode(&items, dbr_bytes(data, len)));
    for (size_t i = 0; i < len; i++) {
        assert_false(dbr_sums_decode(&items, dbr_bytes(data, i)));
        data[i] ^= 1;
        assert_false(dbr_sums_decode(&items, dbr_bytes(data, len)));
        data[i] ^= 1;
    }
    data[len - 5] ^= 1;
    fixture_reopen(&follower);
    write_and_finish();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_sum_survives_a_restart),
        cmocka_unit_test(the_sum_of_an_earlier_entry_does_not_count),
        cmocka_unit_test(the_log_has_the_newer_sums),
        cmocka_unit_test(a_damaged_file_loses_no_sum),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

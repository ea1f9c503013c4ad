/* Entries come back from the segments. */
#include "base/alloc.h"
#include "log/internal.h"
#include "log_fixture.h"

static struct dbr_log *open_log(struct sim_disk *disk, size_t segment_size)
{
    struct dbr_log *log = NULL;
    debros_detail detail;
    assert_int_equal(dbr_log_open(&log, sim_disk_fs(disk), segment_size, NULL, &detail),
                     0);
    return log;
}

static int read_status(struct dbr_log *log, uint64_t index)
{
    struct dbr_log_read read = {.range = {index, index, 1}};
    dbr_log_read(log, &read);
    dbr_log_read_finish(&read);
    return read.status;
}

/* Reads from each index on, in parts of 500 bytes. */
static void check(struct dbr_log *log, const struct dbr_log_entry *const *wanted)
{
    for (uint64_t first = log->head.keep_from; first < log->head.next; first++) {
        struct dbr_log_read read = {.range = {first, log->head.next - 1, 500}};
        dbr_log_read(log, &read);
        assert_int_equal(read.status, 0);
        assert_true(read.data.len < 500 + 200);
        assert_true(read.data.len >= 500 || first + read.n_entries == log->head.next);
        for (size_t i = 0; i < read.n_entries; i++) {
            assert_int_equal(read.entries[i].term, wanted[first + i]->term);
            assert_true(dbr_bytes_equal(read.entries[i].data, wanted[first + i]->data));
        }
        dbr_log_read_finish(&read);
    }
    assert_int_equal(read_status(log, log->head.next), DEBROS_ENOTFOUND);
}

static void all_that_the_log_keeps_can_be_read(void **state)
{
    (void)state;
    static struct log_script script;
    const struct dbr_log_entry *wanted[LOG_ENTRIES] = {0};
    debros_detail detail;
    log_script_fill(&script);
    for (int reopens = 0; reopens < 2; reopens++) {
        struct sim_disk *disk = sim_disk_create(1);
        struct dbr_log *log = open_log(disk, LOG_SEGMENT);
        for (size_t i = 0; i < script.n_calls; i++) {
            assert_int_equal(dbr_log_write(log, script.calls[i], &detail), 0);
            for (const struct dbr_log_op *op = script.calls[i]; op != NULL;
                 op = op->next) {
                for (size_t k = 0; k < op->n_entries; k++) {
                    wanted[op->index + k] = &op->entries[k];
                }
            }
            assert_int_equal(dbr_log_size(log), sim_disk_used(disk) - DBR_VOTE_FILE);
            if (reopens) {
                dbr_log_close(log);
                log = open_log(disk, LOG_SEGMENT);
            }
            check(log, wanted);
        }
        assert_int_equal(read_status(log, 100), DEBROS_ENOTFOUND);
        dbr_log_close(log);
        sim_disk_destroy(disk);
    }
}

/* `n` entries of `len` bytes, and a snapshot of all that keeps all. */
static void fill(struct dbr_log *log, size_t n, size_t len)
{
    static const uint8_t data[1000];
    struct dbr_log_entry *entries = dbr_calloc(n, sizeof(*entries));
    debros_detail detail;
    for (size_t i = 0; i < n; i++) {
        entries[i] = (struct dbr_log_entry){1, DBR_ENTRY_COMMAND, dbr_bytes(data, len)};
    }
    struct dbr_log_op snapshot = {.type = DBR_LOG_SNAPSHOT,
                                  .index = log->head.next + n - 1,
                                  .term = 1,
                                  .keep_from = 1};
    struct dbr_log_op append = {.next = &snapshot,
                                .type = DBR_LOG_APPEND,
                                .index = log->head.next,
                                .entries = entries,
                                .n_entries = n};
    assert_int_equal(dbr_log_write(log, &append, &detail), 0);
    dbr_free(entries);
}

static void a_start_has_only_the_newest_data_in_memory(void **state)
{
    (void)state;
    struct sim_disk *disk = sim_disk_create(1);
    struct dbr_log *log = open_log(disk, LOG_SEGMENT);
    for (int i = 0; i < 20; i++) {
        fill(log, 3, 1000);
    }
    dbr_log_close(log);
    log = open_log(disk, LOG_SEGMENT);
    const struct dbr_log_state *found = dbr_log_state(log);
    assert_int_equal(found->n_entries, 60);
    for (size_t i = 0; i < found->n_entries; i++) {
        assert_int_equal(found->entries[i].data.len, 1000);
        assert_int_equal(dbr_log_entry_has_data(&found->entries[i]), i >= 56);
    }
    dbr_log_close(log);
    sim_disk_destroy(disk);
}

static void a_start_skips_the_oldest_of_very_many(void **state)
{
    (void)state;
    struct sim_disk *disk = sim_disk_create(1);
    struct dbr_log *log = open_log(disk, 1 << 20);
    for (int i = 0; i < 11; i++) {
        fill(log, DBR_LOG_OLD_MAX / 10, 0);
    }
    dbr_log_close(log);
    log = open_log(disk, 1 << 20);
    assert_int_equal(dbr_log_state(log)->n_entries, DBR_LOG_OLD_MAX);
    assert_int_equal(dbr_log_state(log)->first_index, DBR_LOG_OLD_MAX / 10 + 1);
    dbr_log_close(log);
    sim_disk_destroy(disk);
}

static void damage_is_an_error_that_names_the_file(void **state)
{
    (void)state;
    struct sim_disk *disk = sim_disk_create(1);
    struct dbr_log *log = open_log(disk, LOG_SEGMENT);
    char path[DBR_PATH_MAX];
    size_t len = 0;
    fill(log, 3, 1000);
    fill(log, 3, 1000);
    dbr_log_path(path, 1);
    sim_disk_data(disk, path, &len)[1500] ^= 1;
    struct dbr_log_read read = {.range = {1, 6, SIZE_MAX}};
    dbr_log_read(log, &read);
    assert_int_equal(read.status, DEBROS_EIO);
    assert_int_equal(read.n_entries, 0);
    assert_non_null(strstr(read.detail.text, "0001.seg: entry 2 "));
    dbr_log_read_finish(&read);
    assert_int_equal(read_status(log, 4), 0);
    assert_int_equal(log->fs->ops->remove(log->fs, path), 0);
    assert_int_equal(read_status(log, 1), DEBROS_EIO);
    dbr_log_close(log);
    sim_disk_destroy(disk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_that_the_log_keeps_can_be_read),
        cmocka_unit_test(a_start_has_only_the_newest_data_in_memory),
        cmocka_unit_test(a_start_skips_the_oldest_of_very_many),
        cmocka_unit_test(damage_is_an_error_that_names_the_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Who uses a folder without the read lease waits for the promises of the last run. */
#include "runtime/replicas/lease_mark.h"

#include "consensus/read_lease.h"
#include "driver/loop.h"
#include "os/clock.h"
#include "test.h"

static dbr_time removed_at;

/* An error does not say that the mark is missing. */
static int find(struct dbr_fs *fs, const char *path)
{
    (void)fs;
    return strcmp(path, DBR_LEASE_MARK_FILE) == 0 ? DEBROS_EIO : DEBROS_ENOTFOUND;
}

static int remove_file(struct dbr_fs *fs, const char *path)
{
    (void)fs;
    assert_string_equal(path, DBR_LEASE_MARK_FILE);
    removed_at = dbr_clock_boot_ms();
    return 0;
}

static void the_mark_stays_until_the_promises_have_ended(void **state)
{
    (void)state;
    static const struct dbr_fs_ops ops = {.find = find, .remove = remove_file};
    dbr_time began_at = dbr_clock_boot_ms();
    dbr_lease_mark_outlast(&(struct dbr_fs){.ops = &ops});
    assert_true(removed_at >= began_at + DBR_READ_LEASE_MAX_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_mark_stays_until_the_promises_have_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "db/backup/copy.h"

#include "store/fixture.h"
#include "store/internal.h"

/* Copies the namespace "default" into a file; SQLite's code of the step that ended it. */
static int copy(struct fixture *f, size_t *steps)
{
    struct dbr_copy copy = {0};
    struct dbr_db *from = NULL;
    assert_int_equal(dbr_db_open(&from, f->store->vfs, DBR_DB_READER, "db/default.db",
                                 false, &f->detail),
                     0);
    int rc = dbr_copy_begin(&copy, f->store->vfs, f->store->fs, "tmp/copy", from);
    while (rc == SQLITE_OK) {
        rc = dbr_copy_step(&copy, from, DBR_COPY_STEP);
        ++*steps;
    }
    dbr_copy_finish(&copy);
    dbr_copy_finish(&copy);
    dbr_db_close(from);
    return rc;
}

static void it_takes_many_steps_or_fails(void **state)
{
    (void)state;
    struct fixture f;
    size_t steps = 0;
    size_t len = 0;
    fixture_init_default(&f);
    fixture_must(&f, "default", "CREATE TABLE t AS SELECT randomblob(1000000) AS a");
    assert_int_equal(copy(&f, &steps), SQLITE_DONE);
    assert_true(steps >= 1000000 / DBR_COPY_STEP);
    assert_non_null(sim_disk_data(f.disk, "tmp/copy", &len));
    assert_true(len > 1000000);
    sim_disk_set_full(f.disk, true);
    assert_int_equal(copy(&f, &steps) & 0xff, SQLITE_FULL);
    sim_disk_set_full(f.disk, false);
    assert_int_equal(copy(&f, &steps), SQLITE_DONE);
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_takes_many_steps_or_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

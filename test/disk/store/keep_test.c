#include "leading.h"
#include "lib/look.h"
#include "store/write/replicate.h"
#include "store/internal.h"

#define KEPT DBR_KEPT_FOLDER "/default.db"

static void keep(struct fixture *f)
{
    dbr_keep_different(f->store, dbr_namespace_find(f->store, "default"));
}

/* As anybody's SQLite finds it there. */
static void assert_kept(struct fixture *f, const char *rows)
{
    struct look look;
    char text[64];
    look_open(&look, f->disk, KEPT);
    assert_string_equal(look_ask(&look, "PRAGMA integrity_check", text), "ok");
    assert_string_equal(look_ask(&look, "SELECT group_concat(b) FROM t", text), rows);
    look_close(&look, f->disk, KEPT);
}

static void any_sqlite_reads_the_copy(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    fixture_must(&f, "default", "INSERT INTO t(b) VALUES('one')");
    keep(&f);
    assert_kept(&f, "one");
    fixture_must(&f, "default", "INSERT INTO t(b) VALUES('two')");
    assert_kept(&f, "one");
    assert_string_equal(fixture_rows(&f, "default", "SELECT count(*) FROM t"), "2");
    fixture_finish(&f);
}

static void a_newer_copy_takes_the_place_of_the_older(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    fixture_must(&f, "default", LEADING_LARGE);
    keep(&f);
    fixture_must(&f, "default", "DELETE FROM t");
    fixture_must(&f, "default", "INSERT INTO t(b) VALUES('last')");
    fixture_must(&f, "default", "VACUUM");
    keep(&f);
    assert_kept(&f, "last");
    fixture_finish(&f);
}

/* And the database goes on. */
static void without_room_there_is_none(void **state)
{
    (void)state;
    struct fixture f;
    leading_open(&f);
    fixture_must(&f, "default", "INSERT INTO t(b) VALUES('one')");
    sim_disk_set_full(f.disk, true);
    keep(&f);
    sim_disk_set_full(f.disk, false);
    assert_false(f.config.fs->ops->exists(f.config.fs, KEPT));
    fixture_must(&f, "default", "INSERT INTO t(b) VALUES('two')");
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_sqlite_reads_the_copy),
        cmocka_unit_test(a_newer_copy_takes_the_place_of_the_older),
        cmocka_unit_test(without_room_there_is_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include <string.h>
#ifndef _WIN32
#include <sys/wait.h>
#include <unistd.h>
#endif

#include "files/atomic_file.h"
#include "lib/folder.h"
#include "lib/test.h"

static char root[256];
static struct dbr_fs *fs;

static int setup(void **state)
{
    (void)state;
    test_folder_make(root, sizeof(root));
    return dbr_fs_local_create(&fs, root, NULL) != 0;
}

static int teardown(void **state)
{
    (void)state;
    dbr_fs_local_destroy(fs);
    test_folder_remove(root);
    return 0;
}

static void write_text(struct dbr_atomic_file *file, const char *text)
{
    assert_int_equal(fs->ops->write(fs, file->file, text, strlen(text), 0), 0);
}

static void assert_holds(const char *name, const char *expected)
{
    struct dbr_file *file = NULL;
    char text[32] = "";
    assert_int_equal(fs->ops->open(fs, &file, name, DBR_FS_READONLY), 0);
    assert_int_equal(fs->ops->read(fs, file, text, sizeof(text), 0), strlen(expected));
    assert_string_equal(text, expected);
    fs->ops->close(fs, file);
}

static void count(void *data, const char *name)
{
    (void)name;
    ++*(size_t *)data;
}

static size_t files(void)
{
    size_t n = 0;
    assert_int_equal(fs->ops->list(fs, ".", count, &n), 0);
    return n;
}

static void each_writer_has_a_file_of_its_own(void **state)
{
    (void)state;
    struct dbr_atomic_file one;
    struct dbr_atomic_file two;
    struct dbr_atomic_file three;
    assert_int_equal(dbr_atomic_file_open(&one, fs, "copy.db"), 0);
    assert_int_equal(dbr_atomic_file_open(&two, fs, "copy.db"), 0);
    assert_int_equal(dbr_atomic_file_open(&three, fs, "copy.db"), 0);
    write_text(&one, "one");
    write_text(&two, "two is longer");
    write_text(&three, "three");
    assert_false(dbr_fs_is_there(fs, "copy.db"));
    assert_int_equal(dbr_atomic_file_commit(&two, true), 0);
    assert_holds("copy.db", "two is longer");
    dbr_atomic_file_abort(&three);
    assert_int_equal(dbr_atomic_file_commit(&one, true), 0);
    assert_holds("copy.db", "one");
    assert_int_equal(files(), 1);
    dbr_atomic_file_abort(&one); /* nothing is left to do */
    assert_int_equal(files(), 1);
}

static void a_name_that_came_meanwhile_stays(void **state)
{
    (void)state;
    struct dbr_atomic_file one;
    struct dbr_atomic_file two;
    assert_int_equal(dbr_atomic_file_open(&one, fs, "copy.db"), 0);
    assert_int_equal(dbr_atomic_file_open(&two, fs, "copy.db"), 0);
    write_text(&one, "one");
    assert_int_equal(dbr_atomic_file_commit(&one, false), 0);
    assert_int_equal(dbr_atomic_file_commit(&two, false), DEBROS_EEXISTS);
    dbr_atomic_file_abort(&two);
    assert_holds("copy.db", "one");
    assert_int_equal(files(), 1);
}

/* Opens some files of the name, writes, and is killed. */
static void crash(unsigned writers)
{
#ifdef _WIN32 /* without fork(): the end of a process closes its files */
    struct dbr_atomic_file all[DBR_ATOMIC_FILE_WRITERS];
    for (unsigned i = 0; i < writers; i++) {
        assert_int_equal(dbr_atomic_file_open(&all[i], fs, "copy.db"), 0);
        write_text(&all[i], "crashed");
    }
    for (unsigned i = 0; i < writers; i++) {
        fs->ops->close(fs, all[i].file);
    }
#else
    pid_t child = fork();
    if (child == 0) {
        struct dbr_atomic_file file;
        for (unsigned i = 0; i < writers; i++) {
            if (dbr_atomic_file_open(&file, fs, "copy.db") != 0 ||
                fs->ops->write(fs, file.file, "crashed", 7, 0) != 0) {
                _exit(1);
            }
        }
        _exit(0);
    }
    int status = 1;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
#endif
}

static void what_a_crash_leaves_is_taken_over(void **state)
{
    (void)state;
    struct dbr_atomic_file file;
    crash(3);
    assert_int_equal(files(), 3);
    assert_int_equal(dbr_atomic_file_open(&file, fs, "copy.db"), 0);
    assert_string_equal(file.temporary, "copy.db.unfinished");
    write_text(&file, "new");
    assert_int_equal(dbr_atomic_file_commit(&file, true), 0);
    assert_holds("copy.db", "new");
    assert_int_equal(files(), 1);
}

static void only_files_without_a_writer_are_cleaned(void **state)
{
    (void)state;
    struct dbr_atomic_file file;
    assert_int_equal(dbr_atomic_file_open(&file, fs, "copy.db"), 0);
    crash(1);
    assert_int_equal(files(), 2);
    dbr_atomic_file_clean(fs, "copy.db.unfinished");
    dbr_atomic_file_clean(fs, "copy.db.1.unfinished");
    dbr_atomic_file_clean(fs, "copy.db.2.unfinished");
    assert_int_equal(files(), 1);
    write_text(&file, "whole");
    assert_int_equal(dbr_atomic_file_commit(&file, true), 0);
    assert_holds("copy.db", "whole");
}

static void the_number_of_writers_is_bounded(void **state)
{
    (void)state;
    struct dbr_atomic_file all[DBR_ATOMIC_FILE_WRITERS];
    struct dbr_atomic_file more;
    for (size_t i = 0; i < DBR_ATOMIC_FILE_WRITERS; i++) {
        assert_int_equal(dbr_atomic_file_open(&all[i], fs, "x"), 0);
    }
    assert_int_equal(dbr_atomic_file_open(&more, fs, "x"), DEBROS_EBUSY);
    for (size_t i = 0; i < DBR_ATOMIC_FILE_WRITERS; i++) {
        dbr_atomic_file_abort(&all[i]);
    }
    assert_int_equal(files(), 0);
}

static void a_temporary_name_tells_the_last_one(void **state)
{
    (void)state;
    static const char *const names[][2] = {{"copy.db.unfinished", "copy.db"},
                                           {"copy.db.7.unfinished", "copy.db"},
                                           {"a-2026.db.63.unfinished", "a-2026.db"},
                                           {"7.unfinished", "7"},
                                           {".7.unfinished", ".7"},
                                           {"copy7.unfinished", "copy7"}};
    char name[DBR_PATH_MAX];
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        assert_true(dbr_atomic_file_name_of(name, names[i][0]));
        assert_string_equal(name, names[i][1]);
    }
    assert_false(dbr_atomic_file_name_of(name, "copy.db"));
    assert_false(dbr_atomic_file_name_of(name, ".unfinished"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_writer_has_a_file_of_its_own, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_name_that_came_meanwhile_stays, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(what_a_crash_leaves_is_taken_over, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(only_files_without_a_writer_are_cleaned, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(the_number_of_writers_is_bounded, setup,
                                        teardown),
        cmocka_unit_test(a_temporary_name_tells_the_last_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

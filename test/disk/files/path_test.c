#include "files/path.h"

#include "lib/test.h"

static char long_text[DBR_PATH_MAX + 1];

static void format_too_long(void)
{
    char path[DBR_PATH_MAX];
    dbr_path_format(path, "%s", long_text);
}

static void parents(void **state)
{
    (void)state;
    char path[DBR_PATH_MAX];
    dbr_path_parent(path, "log/1.seg");
    assert_string_equal(path, "log");
    dbr_path_parent(path, "a/b/c");
    assert_string_equal(path, "a/b");
    dbr_path_parent(path, "/file");
    assert_string_equal(path, "/");
    dbr_path_parent(path, "file");
    assert_string_equal(path, ".");
}

static void a_path_is_split_and_joined(void **state)
{
    (void)state;
    static const char *const rows[][4] = {
        {"/a", "/", "a", "/a"},
        {"file:x/a", "file:x", "a", "./file:x/a"},
#ifdef _WIN32
        {"C:\\a", "C:\\", "a", "C:\\a"},
        {"C:a", "C:", "a", "C:a"},
        {"C:/x\\a", "C:/x", "a", "C:/x/a"},
        {"\\\\host\\share\\a", "\\\\host\\share", "a", "\\\\host\\share/a"},
#else
        {"C:\\a", ".", "C:\\a", "././C:\\a"},
#endif
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char path[DBR_PATH_MAX];
        dbr_path_parent(path, rows[i][0]);
        assert_string_equal(path, rows[i][1]);
        assert_string_equal(dbr_path_name(rows[i][0]), rows[i][2]);
        (void)dbr_path_join(path, sizeof(path), rows[i][1], rows[i][2]);
        assert_string_equal(path, rows[i][3]);
    }
}

static void a_path_fits_or_is_a_mistake(void **state)
{
    (void)state;
    char path[DBR_PATH_MAX];
    dbr_path_format(path, "db/%s.db", "x");
    assert_string_equal(path, "db/x.db");
    memset(long_text, 'x', DBR_PATH_MAX);
    assert_true(test_aborts(format_too_long));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(parents),
                                       cmocka_unit_test(a_path_is_split_and_joined),
                                       cmocka_unit_test(a_path_fits_or_is_a_mistake)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

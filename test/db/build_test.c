#include "db/build.h"

#include <sqlite3.h>
#include <stdio.h>

#include "db/supplied.h"
#include "db_fixture.h"

static void a_build_names_sqlite_and_its_mathematics(void **state)
{
    char build[DBR_DB_BUILD_MAX];
    char again[DBR_DB_BUILD_MAX];
    char expected[32];
    (void)state;
    dbr_db_build(build);
    snprintf(expected, sizeof(expected), "sqlite/%s math/", sqlite3_libversion());
    assert_memory_equal(build, expected, strlen(expected));
    assert_int_equal(strlen(build), strlen(expected) + 8);
    assert_string_not_equal(build + strlen(expected), "00000000");
    dbr_db_build(again);
    assert_string_equal(build, again);
}

/* So the next leader fills the indexes again that a program before 0.8 has filled. */
static void supplied_functions_make_another_build(void **state)
{
    struct db_fixture f;
    (void)state;
    db_open(&f);
    bool is_plain = dbr_db_build_number(f.vfs) >> 32 == sqlite3_libversion_number();
    assert_int_equal(is_plain, !dbr_supplied_is_needed());
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_build_names_sqlite_and_its_mathematics),
        cmocka_unit_test(supplied_functions_make_another_build),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

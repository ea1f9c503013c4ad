#include "vfs/old_sqlite.h"

#include <string.h>

#include "db/reindex/old_replicas.h"
#include "lib/test.h"

/* A test exports our SQLite, like a program with the static library and -rdynamic. */
static void our_sqlite_never_stands_in_for_the_old_one(void **state)
{
    (void)state;
    bool is_private = dbr_old_replicas_sees_spellings();
    assert_false(dbr_old_sqlite_load(NULL));
    const char *error = dbr_old_sqlite_error();
    assert_int_equal(error != NULL, is_private);
    assert_true(error == NULL || strstr(error, "--exclude-libs") != NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(our_sqlite_never_stands_in_for_the_old_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

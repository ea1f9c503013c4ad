#include "access/access.h"
#include "command/types.h"
#include "test.h"

#define ID "12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA"

static struct dbr_peer_id peer;

static struct dbr_access *table(enum dbr_access_row kind, const char *name,
                                const char *value)
{
    debros_value row[] = {dbr_sql_integer(kind), dbr_sql_text(name), dbr_sql_text(value)};
    assert_int_equal(dbr_peer_id_parse(&peer, ID, strlen(ID)), 0);
    return dbr_access_create(&(debros_result){.cells = row, .n_columns = 3, .n_rows = 1},
                             1);
}

static uint32_t rights(enum dbr_access_row kind, const char *name, const char *value,
                       const char *ns)
{
    struct dbr_access *access = table(kind, name, value);
    uint32_t found = dbr_access_rights(access, &peer, dbr_bytes_str(ns));
    dbr_access_destroy(access);
    return found;
}

static void a_role_counts_in_its_namespace_only(void **state)
{
    (void)state;
    assert_int_equal(rights(DBR_ACCESS_GRANT, "a:" ID, "reader 1 x admin", "a"),
                     DBR_RIGHT_READ);
    assert_int_equal(rights(DBR_ACCESS_GRANT, "a:" ID, "admin 1 x", "ab"), 0);
    assert_int_equal(rights(DBR_ACCESS_GRANT, "a:" ID, "admin 1 x", "*"), 0);
    assert_int_equal(rights(DBR_ACCESS_GRANT, "*:" ID, "reader 1 x", "b"),
                     DBR_RIGHT_READ);
    assert_int_equal(rights(DBR_ACCESS_OPERATOR, ID, "", "b"), DBR_RIGHTS_ALL);
    assert_int_equal(rights(DBR_ACCESS_GRANT, "a:" ID, "owner 1 x", "a"), 0);
    assert_int_equal(rights(DBR_ACCESS_GRANT, ID, "admin", "a"), 0);
}

static void a_wider_role_is_no_loss(void **state)
{
    (void)state;
    struct dbr_access *one = table(DBR_ACCESS_GRANT, "a:" ID, "reader");
    struct dbr_access *all = table(DBR_ACCESS_GRANT, "*:" ID, "reader");
    assert_false(dbr_access_has_lost(one, all, &peer));
    assert_true(dbr_access_has_lost(all, one, &peer));
    dbr_access_destroy(one);
    dbr_access_destroy(all);
}

static void a_grant_does_not_count_from_its_time_on(void **state)
{
    (void)state;
    struct dbr_access *access = table(DBR_ACCESS_GRANT, "a:" ID, "reader,@60 1 x a@1");
    access->time = 59;
    struct dbr_access before = *access;
    assert_int_equal(access->first_expiry, 60);
    assert_int_equal(dbr_access_rights(access, &peer, dbr_bytes_str("a")),
                     DBR_RIGHT_READ);
    access->time = 60;
    assert_int_equal(dbr_access_rights(access, &peer, dbr_bytes_str("a")), 0);
    assert_false(dbr_access_admits(access, &peer));
    assert_true(dbr_access_has_lost(&before, access, &peer));
    assert_false(dbr_access_has_lost(access, access, &peer));
    dbr_access_destroy(access);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_role_counts_in_its_namespace_only),
        cmocka_unit_test(a_wider_role_is_no_loss),
        cmocka_unit_test(a_grant_does_not_count_from_its_time_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "tables.h"

static void only_a_present_admin_of_the_namespace_passes(void **state)
{
    (void)state;
    dbr_tenancy_grant(&c, "default", "bob", DBR_RIGHT_READ, "ann", "admin", 0);
    assert_int_equal(run(), 0);
    assert_true(is_admin("default", "ann"));
    assert_false(is_admin("default", "bob"));
    assert_false(is_admin("*", "ann"));
    assert_false(is_admin("other", "ann"));
    dbr_tenancy_revoke(&c, "default", "ann");
    assert_int_equal(run(), 0);
    assert_false(is_admin("default", "ann"));
}

static void a_code_ends_with_its_uses_its_time_or_its_admin(void **state)
{
    (void)state;
    struct dbr_code made = add_code("default", DBR_RIGHT_READ, 2);
    struct dbr_code stronger = made;
    stronger.rights = DBR_RIGHTS_ALL;
    assert_int_equal(redeem("bob", &stronger), DEBROS_ENOTFOUND);
    assert_int_equal(redeem("bob", &made), 0);
    assert_int_equal(redeem("bob", &made), 0);
    assert_int_equal(redeem("cat", &made), 0);
    assert_int_equal(redeem("dan", &made), DEBROS_ENOTFOUND);
    sql("UPDATE codes SET uses = 9, expires = expires - 600");
    assert_int_equal(redeem("dan", &made), DEBROS_ENOTFOUND);
    sql("UPDATE codes SET expires = expires + 600");
    assert_int_equal(redeem("dan", &made), 0);
    dbr_tenancy_revoke(&c, "default", "ann");
    assert_int_equal(run(), 0);
    assert_int_equal(redeem("ann", &made), DEBROS_ENOTFOUND);
}

static void no_role_and_no_drop_while_an_old_member_could_lead(void **state)
{
    (void)state;
    sql("UPDATE cluster SET value = 4 WHERE key = 'rules'");
    dbr_tenancy_grant(&c, "*", "bob", DBR_RIGHT_READ, "ann", "", 0);
    assert_int_equal(run(), DEBROS_ESTATE);
    dbr_tenancy_drop(&c, "default");
    assert_int_equal(run(), DEBROS_ESTATE);
    dbr_tenancy_begin_erase(&c, "default");
    assert_int_equal(run(), DEBROS_ESTATE);
}

static void used_up_codes_make_room(void **state)
{
    (void)state;
    struct dbr_code made = add_code("default", DBR_RIGHT_READ, 2);
    sql("UPDATE codes SET public_key = 0; WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
        "FROM n LIMIT 4095) INSERT INTO codes SELECT i, ns, roles, expires, uses, "
        "made_by FROM n, codes");
    dbr_tenancy_add_code(&c, &made, "ann");
    assert_int_equal(run(), DEBROS_ELIMIT);
    sql("UPDATE codes SET uses = 0 WHERE public_key = 5");
    dbr_tenancy_add_code(&c, &made, "ann");
    assert_int_equal(run(), 0);
    sql("DELETE FROM codes");
    assert_int_equal(sqlite3_changes(db), DBR_CODES_MAX / 2 + 1);
}

static void grants_have_a_limit(void **state)
{
    (void)state;
    sql("WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 16384) INSERT INTO "
        "cluster SELECT 'may:*:' || i, 'reader 0' FROM n");
    dbr_tenancy_grant(&c, "*", "bob", DBR_RIGHT_READ, "ann", "", 0);
    assert_int_equal(run(), DEBROS_ELIMIT);
    dbr_tenancy_grant(&c, "*", "1", DBR_RIGHTS_ALL, "ann", "", 0);
    assert_int_equal(run(), 0);
    struct dbr_code code = add_code("default", DBR_RIGHT_READ, 9);
    assert_int_equal(redeem("bob", &code), 0);
    sql("INSERT INTO cluster VALUES('ns:default:max_grants.ceiling', 2)");
    assert_int_equal(redeem("cat", &code), DEBROS_ELIMIT);
    assert_int_equal(grant("default", "cat", DBR_RIGHT_READ, 0), DEBROS_ELIMIT);
    assert_int_equal(grant("default", "ann", DBR_RIGHT_READ, 0), 0);
}

static void a_grant_with_a_time_waits_for_all_replicas(void **state)
{
    (void)state;
    sql("UPDATE cluster SET value = 5 WHERE key = 'rules'");
    assert_int_equal(grant("default", "bob", DBR_RIGHT_READ, 60), DEBROS_ESTATE);
    assert_int_equal(grant("default", "bob", DBR_RIGHT_READ, 0), 0);
}

static void a_grant_ends_at_its_time_unless_it_is_replaced(void **state)
{
    (void)state;
    assert_int_equal(grant("default", "bob", DBR_RIGHTS_ALL, 60), 0);
    assert_int_equal(grant("default", "cat", DBR_RIGHTS_ALL, 60), 0);
    assert_int_equal(grant("default", "cat", DBR_RIGHTS_ALL, 0), 0);
    dbr_tenancy_grant(&c, "default", "dan", DBR_RIGHTS_ALL, "ann", "dan@1", 0);
    assert_int_equal(run(), 0);
    unix_time += 59;
    assert_true(is_admin("default", "bob"));
    unix_time++;
    assert_false(is_admin("default", "bob"));
    dbr_expired_delete_grants(&c, agreed_time());
    assert_int_equal(run(), 0);
    unix_time -= 30;
    assert_false(is_admin("default", "bob"));
    assert_true(is_admin("default", "cat") && is_admin("default", "dan"));
}

static void only_codes_that_work_count(void **state)
{
    (void)state;
    struct dbr_code made = add_code("default", DBR_RIGHT_READ, 1);
    sql("INSERT INTO namespaces(name, created) VALUES('full', 1); "
        "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 8191) INSERT INTO "
        "codes "
        "SELECT i, 'full', roles, expires, 1, 'gone' FROM n, codes");
    sql("SAVEPOINT orphans");
    (void)add_code("default", DBR_RIGHT_READ, 1);
    assert_int_equal(number("SELECT count(*) FROM codes"), 2);
    sql("ROLLBACK TO orphans; RELEASE orphans");
    assert_int_equal(grant("full", "gone", DBR_RIGHTS_ALL, 0), 0);
    made.key = key_of(99);
    dbr_tenancy_add_code(&c, &made, "ann");
    assert_int_equal(run(), DEBROS_ELIMIT);
    dbr_tenancy_drop(&c, "full");
    dbr_tenancy_add_code(&c, &made, "ann");
    assert_int_equal(run(), 0);
}

static void no_new_limit_while_an_old_member_could_lead(void **state)
{
    (void)state;
    sql("UPDATE cluster SET value = 5 WHERE key = 'rules'");
    dbr_tenancy_need_limit(&c, "default", "ann", DBR_LIMIT_SIZE, false, 1 << 20);
    assert_int_equal(run(), 0);
    dbr_tenancy_need_limit(&c, "default", NULL, DBR_LIMIT_SIZE, true, 1 << 20);
    assert_int_equal(run(), DEBROS_ESTATE);
    dbr_tenancy_need_limit(&c, "default", NULL, DBR_LIMIT_TIME, false, 1000);
    assert_int_equal(run(), DEBROS_ESTATE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_a_present_admin_of_the_namespace_passes),
        TEST(a_code_ends_with_its_uses_its_time_or_its_admin),
        TEST(no_role_and_no_drop_while_an_old_member_could_lead),
        TEST(used_up_codes_make_room),
        TEST(grants_have_a_limit),
        TEST(a_grant_with_a_time_waits_for_all_replicas),
        TEST(a_grant_ends_at_its_time_unless_it_is_replaced),
        TEST(only_codes_that_work_count),
        TEST(no_new_limit_while_an_old_member_could_lead),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "tables.h"

#define MONTH  2592000
#define GRANTS "SELECT count(*) FROM cluster WHERE key GLOB 'may:*'"

static void delete_by(uint64_t agreed_s, uint64_t steady_s)
{
    const struct dbr_proven_time time = {agreed_s, (uint64_t)unix_time, steady_s};
    dbr_expired_delete_grants(&c, time);
    dbr_expired_delete_codes(&c, time);
    dbr_expired_delete_invites(&c, time);
    assert_int_equal(run(), 0);
}

static void all_work_again_when_a_wrong_clock_is_set_right(void **state)
{
    (void)state;
    assert_int_equal(grant("default", "ann", DBR_RIGHTS_ALL, 600), 0);
    assert_int_equal(grant("*", "eve", DBR_RIGHTS_ALL, 600), 0);
    struct dbr_code code = add_code("default", DBR_RIGHT_READ, 9);
    invite(1, "eve");
    dbr_tenancy_set(&c, "default", "max_codes", 1);
    assert_int_equal(run(), 0);

    unix_time += MONTH;
    delete_by((uint64_t)unix_time - MONTH, MONTH);
    delete_by(0, 599);
    assert_false(is_admin("*", "eve"));
    assert_int_equal(grant("*", "joe", DBR_RIGHT_READ, 0), 0);
    assert_int_equal(revoke_key("*", "joe"), 0);
    (void)add_code("default", DBR_RIGHT_READ, 1);
    invite(2, id(KEY));

    unix_time -= MONTH;
    assert_true(is_admin("*", "eve"));
    assert_int_equal(redeem("bob", &code), 0);
    assert_int_equal(join(1, 3, 4), 0);
}

static void a_steady_clock_proves_a_lifetime(void **state)
{
    (void)state;
    assert_int_equal(grant("default", "bob", DBR_RIGHT_READ, 600), 0);
    (void)add_code("default", DBR_RIGHT_READ, 9);
    invite(1, id(KEY));
    delete_by(0, MONTH);
    assert_int_equal(number(GRANTS), 2);
    unix_time += 600;
    delete_by(0, 600);
    assert_int_equal(number(GRANTS), 1);
    assert_int_equal(number("SELECT count(*) FROM codes"), 0);
    assert_int_equal(number("SELECT count(*) FROM code_times"), 0);
    delete_by(0, DBR_INVITE_TTL_MAX_S);
    assert_int_equal(number("SELECT count(*) FROM invites"), 0);
}

static void a_grant_that_waits_for_its_proof_is_like_a_revoked_one(void **state)
{
    (void)state;
    struct dbr_code old = add_code("default", DBR_RIGHTS_ALL, 9);
    struct dbr_code old_for_all = add_code("*", DBR_RIGHTS_ALL, 9);
    assert_int_equal(grant("default", "bob", DBR_RIGHTS_ALL, 60), 0);
    assert_int_equal(grant("default", "joe", DBR_RIGHT_READ, 60), 0);
    dbr_tenancy_set(&c, "default", "max_grants", 2);
    assert_int_equal(run(), 0);
    unix_time += 60;
    assert_int_equal(redeem("bob", &old), DEBROS_ENOTFOUND);
    assert_int_equal(redeem("bob", &old_for_all), DEBROS_ENOTFOUND);

    struct dbr_code later = add_code("default", DBR_RIGHT_READ, 9);
    assert_int_equal(redeem("bob", &later), 0);
    assert_int_equal(number(GRANTS " AND value GLOB 'reader *'"), 1);
    (void)redeem("bob", &old);
    assert_false(is_admin("default", "bob"));
    assert_int_equal(redeem("joe", &later), DEBROS_ELIMIT);
}

#define ROWS(n) "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT " #n ") "

static void assert_pools_are_full(int64_t n_more)
{
    assert_int_equal(number("SELECT count(*) FROM invites"), DBR_INVITES_MAX + n_more);
    assert_int_equal(number("SELECT count(*) FROM codes"), DBR_CODES_MAX + n_more);
    assert_int_equal(number(GRANTS " AND instr(value, '@')"), 32768 + n_more);
}

/* As a leader that has just started, or a member whose clock agrees with no other. */
static void rows_without_a_proof_do_not_fill_their_pool(void **state)
{
    (void)state;
    assert_int_equal(grant("default", "ann", DBR_RIGHTS_ALL, 0), 0);
    (void)add_code("default", DBR_RIGHT_READ, 1);
    sql(ROWS(16384) "INSERT INTO invites SELECT i, 1000 + i, NULL FROM n");
    sql(ROWS(8191) "INSERT INTO codes(public_key, ns, roles, expires, uses, made_by) "
                   "SELECT i, ns, roles, expires, 1, made_by FROM n, codes");
    sql(ROWS(32768) "INSERT INTO cluster SELECT 'may:a:' || i, 'reader@9 1 ann ' FROM n");
    unix_time += MONTH;
    delete_by(0, 0);
    assert_int_equal(grant("default", "bob", DBR_RIGHT_READ, 600), 0);
    (void)add_code("default", DBR_RIGHT_READ, 1);
    dbr_commands_invite(&c, key_of(1), (uint64_t)unix_time + 600, id(KEY));
    assert_int_equal(run(), 0);
    assert_pools_are_full(1);
    unix_time += MONTH;
    delete_by(0, 0);
    assert_pools_are_full(0);
    assert_int_equal(number("SELECT min(key) FROM invites"), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(all_work_again_when_a_wrong_clock_is_set_right),
        TEST(a_steady_clock_proves_a_lifetime),
        TEST(a_grant_that_waits_for_its_proof_is_like_a_revoked_one),
        TEST(rows_without_a_proof_do_not_fill_their_pool)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

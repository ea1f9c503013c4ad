#include "tables.h"

#include "cluster/members/removals.h"

#define WRITER (DBR_RIGHTS_ALL & ~DBR_RIGHT_ADMIN)

static void the_last_admin_key_cannot_end(void **state)
{
    (void)state;
    assert_int_equal(grant("*", "bob", DBR_RIGHTS_ALL, 60), 0); /* it does not last */
    assert_int_equal(revoke_key("*", id(KEY)), DEBROS_ESTATE);
    assert_int_equal(grant("*", id(KEY), WRITER, 0), DEBROS_ESTATE);
    assert_int_equal(grant("*", id(KEY), DBR_RIGHTS_ALL, 60), DEBROS_ESTATE);
    assert_int_equal(grant("*", "bob", DBR_RIGHTS_ALL, 0), 0);
    assert_int_equal(revoke_key("*", id(KEY)), 0);
    assert_false(is_admin("*", id(KEY)));
    assert_int_equal(revoke_key("*", id(KEY)), DEBROS_ENOTFOUND);
    assert_int_equal(revoke_key("*", "bob"), DEBROS_ESTATE);
    assert_int_equal(grant("*", "bob", DBR_RIGHTS_ALL, 60), DEBROS_ESTATE);
}

static void the_last_admin_key_does_not_end_with_its_member(void **state)
{
    (void)state;
    invite(1, id(KEY));
    assert_int_equal(join(1, 3, 4), 0);
    assert_int_equal(revoke_key("*", id(KEY)), 0);
    assert_int_equal(remove_member(3, NODE), DEBROS_ESTATE);
    assert_int_equal(remove_member(3, 4), 0);
    assert_true(is_admin("*", id(4)));
}

static void begin_removal(uint8_t node)
{
    dbr_removals_note(&c, id(node), 2, id(KEY));
    assert_int_equal(remove_member(node, KEY), 0);
}

static void cancel_removal(uint8_t node)
{
    dbr_removals_cancel(&c, id(node));
    assert_int_equal(run(), 0);
}

static void a_canceled_removal_undoes_no_later_change_of_its_admin_key(void **state)
{
    (void)state;
    invite(1, id(KEY));
    assert_int_equal(join(1, 3, 4), 0);
    begin_removal(3);
    assert_false(is_admin("*", id(4)));
    assert_int_equal(grant("default", id(4), WRITER, 0), 0);
    cancel_removal(3);
    assert_true(is_admin("*", id(4)));

    begin_removal(3);
    assert_int_equal(grant("*", id(4), WRITER, 0), 0);
    assert_int_equal(revoke_key("*", id(4)), 0);
    cancel_removal(3);
    assert_true(is_admin("*", id(3)));
    assert_false(is_admin("*", id(4)));
}

static void a_key_that_has_lost_a_role_gets_nothing_from_older_codes(void **state)
{
    (void)state;
    struct dbr_code used = add_code("default", WRITER, 9);
    struct dbr_code other = add_code("default", DBR_RIGHT_READ, 9);
    struct dbr_code for_all = add_code("*", WRITER, 9);
    assert_int_equal(redeem("bob", &used), 0);
    assert_int_equal(revoke_key("default", "bob"), 0);
    assert_int_equal(redeem("bob", &used), DEBROS_ENOTFOUND);
    assert_int_equal(redeem("bob", &other), DEBROS_ENOTFOUND);
    assert_int_equal(redeem("bob", &for_all), DEBROS_ENOTFOUND);
    assert_int_equal(redeem("cat", &used), 0);
    /* Version 0.7 looks for the roles as they were. */
    assert_int_equal(number("SELECT count(*) FROM codes WHERE roles GLOB '[a-z]*'"), 0);

    dbr_tenancy_revoke_code(&c, "*", "0303030303030303"); /* its rowid is free again */
    assert_int_equal(run(), 0);
    struct dbr_code newer = add_code("default", WRITER, 1);
    assert_int_equal(redeem("bob", &newer), 0);
}

static void a_demoted_key_keeps_its_weaker_role(void **state)
{
    (void)state;
    struct dbr_code code = add_code("default", DBR_RIGHTS_ALL, 9);
    assert_int_equal(redeem("bob", &code), 0);
    assert_int_equal(grant("default", "bob", WRITER, 0), 0);
    assert_int_equal(redeem("bob", &code), 0);
    assert_false(is_admin("default", "bob"));
    assert_int_equal(number("SELECT uses FROM codes"), 8);

    assert_int_equal(grant("default", "cat", DBR_RIGHT_READ, 0), 0);
    assert_int_equal(grant("default", "cat", WRITER, 0), 0); /* it loses nothing */
    assert_int_equal(redeem("cat", &code), 0);
    assert_true(is_admin("default", "cat"));
}

static void an_expired_grant_and_an_ended_admin_key_bar_too(void **state)
{
    (void)state;
    struct dbr_code code = add_code("default", DBR_RIGHT_READ, 9);
    assert_int_equal(grant("default", "bob", DBR_RIGHT_READ, 60), 0);
    unix_time += 60;
    assert_int_equal(redeem("bob", &code), DEBROS_ENOTFOUND);
    dbr_expired_delete_grants(&c, agreed_time());
    assert_int_equal(run(), 0);
    assert_int_equal(redeem("bob", &code), DEBROS_ENOTFOUND);

    invite(1, id(KEY));
    assert_int_equal(join(1, 3, 4), 0);
    assert_int_equal(remove_member(3, KEY), 0);
    assert_int_equal(redeem(id(4), &code), DEBROS_ENOTFOUND);
}

static void codes_and_tokens_end_with_their_maker(void **state)
{
    (void)state;
    struct dbr_code code = add_code("default", DBR_RIGHT_READ, 9);
    assert_int_equal(revoke_key("default", "ann"), 0);
    assert_int_equal(grant("default", "ann", DBR_RIGHTS_ALL, 0), 0);
    assert_int_equal(redeem("bob", &code), DEBROS_ENOTFOUND);

    assert_int_equal(grant("*", "bob", DBR_RIGHTS_ALL, 0), 0);
    assert_int_equal(grant("*", "cat", DBR_RIGHTS_ALL, 60), 0);
    invite(1, "bob");
    invite(2, "cat");
    invite(3, id(KEY));
    assert_int_equal(grant("*", "bob", WRITER, 0), 0);
    assert_int_equal(number("SELECT count(*) FROM invites"), 2);
    unix_time += 60;
    assert_int_equal(join(1, 3, 4), DEBROS_ECONFLICT);
    assert_int_equal(join(2, 3, 4), DEBROS_ECONFLICT);
    assert_int_equal(join(3, 3, 4), 0);
}

static void barred_keys_have_a_limit(void **state)
{
    (void)state;
    assert_int_equal(revoke_key("default", "ann"), 0);
    assert_int_equal(number("SELECT count(*) FROM barred"), 0); /* there is no code */
    assert_int_equal(grant("default", "ann", DBR_RIGHTS_ALL, 0), 0);
    dbr_commands_ns_create(&c, "shop");
    struct dbr_code quiet = add_code("shop", DBR_RIGHT_READ, 9);
    struct dbr_code busy = add_code("default", DBR_RIGHT_READ, 9);
    assert_int_equal(redeem("bob", &quiet) || revoke_key("shop", "bob"), 0);
    sql("WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 16382) INSERT INTO "
        "barred SELECT 'default', i, 2 FROM n");
    assert_int_equal(redeem("cat", &busy) || revoke_key("default", "cat"), 0);
    assert_int_equal(number("SELECT count(*) FROM barred"), 16384);
    assert_int_equal(redeem("dan", &busy), 0);
    unix_time += 86400; /* a wrong clock must not cost the quiet one its code */
    assert_int_equal(revoke_key("default", "dan"), 0);
    unix_time -= 86400;
    assert_int_equal(number("SELECT count(*) FROM barred"), 1);
    assert_int_equal(redeem("dan", &busy), DEBROS_ENOTFOUND);
    assert_int_equal(redeem("bob", &quiet), DEBROS_ENOTFOUND);
    assert_int_equal(redeem("dan", &quiet), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_last_admin_key_cannot_end),
        TEST(the_last_admin_key_does_not_end_with_its_member),
        TEST(a_canceled_removal_undoes_no_later_change_of_its_admin_key),
        TEST(a_key_that_has_lost_a_role_gets_nothing_from_older_codes),
        TEST(a_demoted_key_keeps_its_weaker_role),
        TEST(an_expired_grant_and_an_ended_admin_key_bar_too),
        TEST(codes_and_tokens_end_with_their_maker),
        TEST(barred_keys_have_a_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "tables.h"

#include <stdio.h>

#include "cluster/listings.h"

/* The rows as "KEY=VALUE;". `ns` and `peer` can be NULL. */
static const char *rows(const char *query, size_t n_params, const char *ns,
                        const char *peer)
{
    static char text[1024];
    debros_value params[5] = {
        {DEBROS_NULL}, {DEBROS_NULL}, {DEBROS_NULL}, {DEBROS_NULL}, {DEBROS_NULL}};
    size_t len = 0;
    params[0] = ns != NULL ? dbr_sql_text(ns) : params[0];
    params[1] = peer != NULL ? dbr_sql_text(peer) : params[1];
    sqlite3_stmt *stmt = prepare(&(debros_statement){query, params, n_params});
    text[0] = '\0';
    while (sqlite3_step(stmt) == SQLITE_ROW && len < sizeof(text)) {
        if (sqlite3_column_type(stmt, 1) != SQLITE_NULL) {
            len += (size_t)snprintf(text + len, sizeof(text) - len, "%s=%s;",
                                    sqlite3_column_text(stmt, 0),
                                    sqlite3_column_text(stmt, 1));
        }
    }
    assert_int_equal(sqlite3_finalize(stmt), SQLITE_OK);
    return text;
}

static void admins_see_all_admin_keys(void **state)
{
    (void)state;
    sql("DELETE FROM clients; INSERT INTO clients VALUES('key', 5), ('stray', 6);"
        "INSERT INTO cluster VALUES('operator:node', 'key')");
    assert_int_equal(grant("*", "bob", DBR_RIGHT_READ, 0), 0);
    assert_string_equal(rows(dbr_listing_show, 5, "*", "key"),
                        "may:*:key=admin 5 node operator.key;"
                        "may:*:stray=admin 6  operator.key of no member;"
                        "may:*:bob=reader 1000 root ;");
    assert_string_equal(rows(dbr_listing_show, 5, "*", "bob"),
                        "may:*:bob=reader 1000 root ;");
    assert_string_equal(rows(dbr_listing_grants, 2, NULL, "node"),
                        "may:*:key=admin 5 node operator.key;");
}

static void the_grants_of_a_key_are_those_that_it_has_or_has_given(void **state)
{
    (void)state;
    dbr_tenancy_grant(&c, "default", "bob", DBR_RIGHT_READ, "ann", "", 60);
    assert_int_equal(run(), 0);
    dbr_tenancy_grant(&c, "default", "cat", DBR_RIGHT_READ, "root", "ann knows", 0);
    assert_int_equal(run(), 0);
    assert_string_equal(rows(dbr_listing_grants, 2, NULL, "ann"),
                        "may:default:ann=admin 1000 root ;"
                        "may:default:bob=reader,@1060 1000 ann ;");
    assert_int_equal(grant("*", "dan", DBR_RIGHT_READ | DBR_RIGHT_PUBLISH, 60), 0);
    assert_string_equal(rows(dbr_listing_whoami, 2, NULL, "dan"),
                        "may:*:dan=reader,@1060,publisher,@1060 1000 root ;");
    /* Version 0.7 reads the row itself, and finds no role that it knows. */
    assert_string_equal(
        rows("SELECT * FROM cluster WHERE key = 'may:*:dan'", 0, NULL, NULL),
        "may:*:dan=reader@1060,publisher@1060 1000 root ;");
    unix_time += 60;
    assert_string_equal(rows(dbr_listing_grants, 2, NULL, "bob"), "");
    assert_string_equal(rows(dbr_listing_rights, 2, "default", "bob"), "");
    assert_string_equal(rows(dbr_listing_whoami, 2, NULL, "bob"), "");
}

static void only_open_codes_and_tokens_are_listed(void **state)
{
    (void)state;
    struct dbr_code once = add_code("default", DBR_RIGHT_READ, 1);
    (void)add_code("default", DBR_RIGHT_PUBLISH, 7);
    assert_int_equal(redeem("bob", &once) || revoke_key("default", "bob"), 0);
    assert_string_equal(rows(dbr_listing_codes, 1, "*", NULL),
                        "token:default:0202020202020202=publisher 1600 7 ann;");
    assert_string_equal(rows(dbr_listing_codes, 1, "shop", NULL), "");
    invite(1, id(KEY));
    invite(0xab, "bob");
    sql("INSERT INTO invites(key, expires) VALUES(zeroblob(32), 1500)"); /* as 0.7 does */
    assert_int_equal(join(1, 3, 4), 0);
    assert_string_equal(rows(dbr_listing_invites, 0, NULL, NULL),
                        "token::abababababababab= 1600 1 bob;"
                        "token::0000000000000000= 1500 1 ;");
    unix_time += 600;
    assert_string_equal(rows(dbr_listing_codes, 1, "*", NULL), "");
    assert_string_equal(rows(dbr_listing_invites, 0, NULL, NULL), "");
}

static void a_tenant_sees_only_its_dropped_namespaces(void **state)
{
    (void)state;
    dbr_tenancy_drop(&c, "default");
    assert_int_equal(run(), 0);
    assert_string_equal(rows(dbr_listing_dropped, 2, NULL, NULL),
                        "dropped:default:=1000;");
    assert_string_equal(rows(dbr_listing_dropped, 2, NULL, "ann"),
                        "dropped:default:=1000;");
    assert_string_equal(rows(dbr_listing_dropped, 2, NULL, "bob"), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(admins_see_all_admin_keys),
        TEST(the_grants_of_a_key_are_those_that_it_has_or_has_given),
        TEST(only_open_codes_and_tokens_are_listed),
        TEST(a_tenant_sees_only_its_dropped_namespaces),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

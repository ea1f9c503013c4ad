#include "base/secret/secret.h"

#include <stdio.h>

#include "base/detail.h"
#include "test.h"

#define LINE1 "ChBq0n3yTfXo4KZb1Rr8sVwAEiD7mPz2LhQe9uJc5NgYxW6tBdK0aSvR3i"
#define LINE2 "FoH8lCjU4pMhiAq5rNBiIyBH8AAAEGD6GlAyYAJAgBEiBk"
#define BODY  LINE1 LINE2
#define HALF1 "k3xqw7mzp2abr5tu"
#define HALF2 "n4cdy6efh2gjs7vl"
#define PEER  "12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN"

static void assert_shown(const char *message, const char *expected)
{
    char text[1024];
    snprintf(text, sizeof(text), "%s", message);
    assert_int_equal(dbr_secret_is_in(text), strcmp(message, expected) != 0);
    for (int i = 0; i < 2; i++) { /* several layers hide the same message */
        debros_hide_secrets(text);
        assert_string_equal(text, expected);
    }
}

static void white_space_is_ignored(void **state)
{
    (void)state;
    char text[] = "\xef\xbb\xbf debros-\r\n\tcode-\xc2\xa0x\xe2\x80\x8by\xc3\xa9\xe2\x80";
    assert_int_equal(debros_secret_kind(text), DEBROS_SECRET_ACCESS_CODE);
    assert_int_equal(dbr_secret_strip(text, text), 18);
    assert_string_equal(text, "debros-code-xy\xc3\xa9\xe2\x80");
    assert_int_equal(debros_secret_kind("\ndebros-invite-"), DEBROS_SECRET_JOIN_TOKEN);
    assert_int_equal(debros_secret_kind("debros-key-CA ESQ"), DEBROS_SECRET_KEY);
    assert_int_equal(debros_secret_kind("debros-key-web.key"), DEBROS_SECRET_NONE);
    assert_int_equal(debros_secret_kind(" "), DEBROS_SECRET_NONE);
}

static void a_secret_is_hidden_in_every_form(void **state)
{
    (void)state;
    assert_shown("no node in debros-code-" BODY ": the folder does not exist",
                 "no node in debros-code-(not shown): the folder does not exist");
    assert_shown("\"debros-invite-ChBq0n3yTfXo4KZb\" is not a peer id",
                 "\"debros-invite-(not shown)\" is not a peer id");
    assert_shown("'debros-code-" LINE1 "\r\n> " LINE2 "'", "'debros-code-(not shown)'");
    assert_shown("debros-code-" LINE1 "\\n" LINE2, "debros-code-(not shown)");
    assert_shown("debros-\ncode-\nChBq 0n3y tfxo 4KZb 1Rr8", "debros-\ncode-(not shown)");
    assert_shown("debros-key-CAESQ!" LINE2 "/peer.info",
                 "debros-key-(not shown)/peer.info");
    assert_shown("folder bros-code-" BODY " is missing", "folder (not shown) is missing");
    assert_shown("folder " BODY, "folder (not shown)");
    assert_shown("debros-key-" BODY " of " PEER " and debros-code-" BODY,
                 "debros-key-(not shown) of " PEER " and debros-code-(not shown)");
    assert_shown("file '\x08\x01\x12\x40\xf3z\x91 k\xee\x07pq", "file '(not shown)");
}

/* Messages cut names, and 1 of 500 such random texts has too few digits. */
static void no_chance_shows_a_secret_that_has_lost_its_first_letters(void **state)
{
    static const char *const starts[] = {DBR_KEY_PREFIX "CAESQ", DBR_CODE_PREFIX "ChB",
                                         DBR_INVITE_PREFIX "ChB"};
    static const char letters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    uint32_t random = 1;
    (void)state;
    for (size_t i = 0; i < 9000; i++) {
        char text[65] = "";
        size_t lost = 1 + i / 3 % strlen(i % 3 == 0 ? DBR_KEY_PREFIX : "debros");
        for (int at = snprintf(text, sizeof(text), "%s", starts[i % 3] + lost); at < 64;
             at++) {
            random = random * 1664525U + 1013904223U;
            text[at] = letters[random >> 26U];
        }
        debros_hide_secrets(text);
        assert_string_equal(text, "(not shown)");
    }
}

static void an_http_token_is_hidden_in_every_form(void **state)
{
    (void)state;
    assert_shown("\"dbt_" HALF1 HALF2 "\" is not a peer id",
                 "\"dbt_(not shown)\" is not a peer id");
    assert_shown("dbt_abcdefghijklmnopqrstuvwxyzabcdef or dbt_" HALF1 HALF2 "x",
                 "dbt_(not shown) or dbt_(not shown)");
    assert_shown("'dbt_" HALF1 "' is not a peer id",
                 "'dbt_(not shown)' is not a peer id");
    assert_shown("dbt_" HALF1 "\r\n> " HALF2 " is bad", "dbt_(not shown) is bad");
    assert_shown("dbt_abcdefghijklmnop\\nqrstuvwxyzabcdef", "dbt_(not shown)");
    assert_shown("dbt_k3xq w7mz p2ab r5tu n4cd y6ef h2gj s7vl", "dbt_(not shown)");
    assert_shown("dbt_!" HALF1 "0" HALF2, "dbt_(not shown)");
    assert_shown("DBT_K3XQW7MZP2ABR5TUN4CDY6EFH2GJS7VL", "DBT_(not shown)");
    assert_shown("folder bt_" HALF1 HALF2 "/a", "folder bt_(not shown)/a");
    assert_shown("/?token=dbt%5f" HALF1 HALF2, "/?token=dbt%(not shown)");
    assert_int_equal(debros_secret_kind(" dbt_" HALF1), DEBROS_SECRET_HTTP_TOKEN);
    assert_int_equal(debros_secret_kind("dbt_models.key"), DEBROS_SECRET_NONE);
    assert_true(dbr_secret_is_name("dbt_" HALF1 HALF2));
}

static void other_texts_stay(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "",
        "debros-code-",
        "dbt_",
        "no such table: dbt_project_evaluator_exceptions_2024",
        "UNIQUE constraint failed: dbt_customers.id, dbt_customers.address2",
        "revoked the roles in dbt_staging of " PEER,
        "2c26b46b64ffc64ff77b453c7d3a4f3d",
        "an invite begins with \"debros-invite-\": copy all",
        "no node in debros-code-review-2026: use DEBROS_NODE",
        "/ip4/127.0.0.1/tcp/1/p2p/" PEER,
        "the seal " PEER "/to-" PEER,
        "no such index: FK_AspNetUserRoles_AspNetRoles_RoleId_AspNetUsers_UserId_OrgId",
        "UNIQUE constraint failed: "
        "OrderLinesByUserAndShopForYear2024WithTaxRateAndNetSumInEuroCents.Id",
        "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_shown(texts[i], texts[i]);
    }
}

static void a_detail_has_no_secret(void **state)
{
    (void)state;
    debros_detail detail;
    dbr_detail_set(&detail, DEBROS_EINVAL, "'%.40s' is wrong", "debros-code-" BODY);
    assert_string_equal(detail.text, "'debros-code-(not shown)' is wrong");
    assert_true(dbr_secret_is_name("'debros-code-" BODY "'"));
    assert_false(dbr_secret_is_name("debros-key-WebServer2024"));
    assert_false(dbr_secret_is_name("/tmp/" BODY));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(white_space_is_ignored),
        cmocka_unit_test(a_secret_is_hidden_in_every_form),
        cmocka_unit_test(an_http_token_is_hidden_in_every_form),
        cmocka_unit_test(no_chance_shows_a_secret_that_has_lost_its_first_letters),
        cmocka_unit_test(other_texts_stay),
        cmocka_unit_test(a_detail_has_no_secret),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

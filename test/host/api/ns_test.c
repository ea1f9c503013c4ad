#include <time.h>

#include "with_client.h"

typedef int (*ns_call)(debros_node *, debros_ns *, debros_ns_cb);

static int call(debros_node *on, ns_call function, debros_ns *req)
{
    int err = function(on, req, NULL);
    return err != 0 ? err : debros_wait(on, &req->base);
}

static int status_of(debros_node *on, ns_call function, debros_ns req)
{
    int err = call(on, function, &req);
    debros_release(on, &req.base);
    return err;
}

static int start_guest(debros_node **guest, const char *code)
{
    debros_config config;
    debros_req start = {0};
    debros_config_default(&config);
    config.client = true;
    config.invite = code;
    assert_int_equal(debros_node_create(guest, &config, NULL), 0);
    assert_int_equal(debros_start(*guest, &start, NULL), 0);
    int err = debros_wait(*guest, &start);
    debros_release(*guest, &start);
    return err;
}

static void a_guest_needs_only_the_code(void **state)
{
    (void)state;
    debros_node *guest;
    debros_node *late;
    debros_ns code = {.ns = "default", .roles = "publisher,reader"};
    debros_ns me = {0};
    assert_int_equal(call(client, debros_ns_code, &code), 0);
    assert_int_equal(start_guest(&guest, code.code), 0);
    assert_int_equal(start_guest(&late, code.code), DEBROS_EACCES);
    assert_int_equal(call(guest, debros_whoami, &me), 0);
    assert_int_equal(me.info->n_grants, 1);
    assert_string_equal(me.info->grants->roles, "reader,publisher");
    assert_string_equal(me.info->grants->by, debros_node_peer_id(client));
    /* A reader does not see who else has a role. */
    assert_int_equal(status_of(node, debros_ns_grant,
                               (debros_ns){.ns = "default",
                                           .roles = "admin",
                                           .peer = debros_node_peer_id(late)}),
                     0);
    me.ns = "default";
    assert_int_equal(call(guest, debros_ns_show, &me), 0);
    assert_int_equal(me.info->n_grants, 1);
    debros_release(guest, &me.base);
    debros_release(client, &code.base);
    debros_node_destroy(guest);
    debros_node_destroy(late);
}

static void a_revoked_code_gives_nothing(void **state)
{
    (void)state;
    debros_node *guest;
    debros_ns code = {.ns = "*", .roles = "admin", .uses = 5};
    assert_int_equal(call(node, debros_ns_code, &code), 0);
    assert_int_equal(
        status_of(client, debros_ns_revoke, (debros_ns){.ns = "*", .peer = code.code}),
        0);
    assert_int_equal(start_guest(&guest, code.code), DEBROS_EACCES);
    debros_release(node, &code.base);
    debros_node_destroy(guest);
}

static void show_has_usage_settings_grants_and_the_last_backup(void **state)
{
    (void)state;
    debros_kv put = {.key = {(const uint8_t *)"k", 1}};
    debros_ns show = {.ns = "default"};
    assert_int_equal(call(client, debros_ns_show, &show), 0);
    assert_true(show.info->size > 0);
    assert_int_equal(show.info->keys, 0);
    assert_int_equal(debros_kv_put(node, &put, NULL), 0);
    assert_int_equal(debros_wait(node, &put.base), 0);
    debros_release(node, &put.base);
    assert_int_equal(status_of(client, debros_ns_grant,
                               (debros_ns){.ns = "default",
                                           .roles = "writer",
                                           .peer = debros_node_peer_id(node),
                                           .note = "web\nserver 1"}),
                     0);
    assert_int_equal(
        status_of(client, debros_ns_set,
                  (debros_ns){.ns = "default", .setting = "backup", .value = 3600000}),
        0);
    for (int i = 0; i < 3000 && show.info->last_backup == 0; i++) {
        nanosleep(&(struct timespec){.tv_nsec = 20000000}, NULL);
        assert_int_equal(call(client, debros_ns_show, &show), 0);
    }
    assert_true(show.info->last_backup > 0);
    assert_int_equal(show.info->backup_ms, 3600000);
    assert_int_equal(show.info->keys, 1);
    assert_string_equal(show.info->grants->note, "web server 1");
    debros_release(client, &show.base);
}

static void wrong_arguments_are_refused(void **state)
{
    (void)state;
    assert_int_equal(status_of(client, debros_ns_drop, (debros_ns){0}), DEBROS_EINVAL);
    assert_int_equal(status_of(client, debros_ns_drop, (debros_ns){.ns = "*"}),
                     DEBROS_EINVAL);
    assert_int_equal(
        status_of(client, debros_ns_drop, (debros_ns){.ns = "_system", .now = true}),
        DEBROS_EINVAL);
    assert_int_equal(status_of(client, debros_ns_show, (debros_ns){.ns = "none"}),
                     DEBROS_ENOTFOUND);
    assert_int_equal(
        status_of(client, debros_ns_code, (debros_ns){.ns = "default", .roles = "owner"}),
        DEBROS_EINVAL);
    assert_int_equal(
        status_of(client, debros_ns_grant,
                  (debros_ns){.ns = "default", .roles = "admin", .peer = "ann"}),
        DEBROS_EINVAL);
}

/* The peer id is from OpenSSL. */
static void a_token_stands_for_one_key(void **state)
{
    (void)state;
    static const char *const others[] = {NULL,
                                         "",
                                         "dbt_k3xqw7mzp2abr5tun4cdy6efh2gjs7v",
                                         "dbt_k3xqw7mzp2abr5tun4cdy6efh2gjs7vll",
                                         "dbt_k3xqw7mzp2abr5tun4cdy6efh2gjs7v1",
                                         "dbt_K3XQW7MZP2ABR5TUN4CDY6EFH2GJS7VL"};
    char peer[64];
    assert_int_equal(
        debros_http_token_peer("dbt_k3xqw7mzp2abr5tun4cdy6efh2gjs7vl\n", peer), 0);
    assert_string_equal(peer, "12D3KooWJdp6b3ugCiSGMosLnhsqFudaaaFR5Wjy8Lru88C54xSh");
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        assert_int_equal(debros_http_token_peer(others[i], peer), DEBROS_EINVAL);
    }
}

static void a_token_is_granted_and_revoked(void **state)
{
    (void)state;
    debros_ns token = {.ns = "default", .roles = "writer", .note = "web", .ttl_s = 600};
    char peer[64];
    assert_int_equal(call(client, debros_ns_token, &token), 0);
    assert_int_equal(debros_http_token_peer(token.code, peer), 0);
    debros_ns list = {.peer = token.code};
    assert_int_equal(call(client, debros_ns_grants, &list), 0);
    assert_int_equal(list.info->n_grants, 1);
    assert_string_equal(list.info->grants->peer, peer);
    assert_string_equal(list.info->grants->roles, "writer");
    assert_string_equal(list.info->grants->note, "web");
    assert_true(list.info->grants->expires > 0);
    /* These are refused before they are sent. */
    debros_ns wrong[] = {{.ns = "default", .peer = "dbt_k3xqw7mzp2abr5tun4cdy6efh2gjs7v"},
                         {.ns = "default", .peer = "bt_k3xqw7mzp2abr5tun4cdy6efh2gjs7vl"},
                         {.ns = token.code, .peer = "default"},
                         {.ns = "default", .peer = peer, .note = token.code}};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_int_equal(debros_ns_revoke(client, &wrong[i], NULL), DEBROS_EINVAL);
    }
    assert_int_equal(status_of(client, debros_ns_revoke,
                               (debros_ns){.ns = "default", .peer = token.code}),
                     0);
    assert_int_equal(call(client, debros_ns_grants, &list), 0);
    assert_int_equal(list.info->n_grants, 0);
    debros_release(client, &list.base);
    token.ns = "none";
    assert_int_equal(call(client, debros_ns_token, &token), DEBROS_ENOTFOUND);
    assert_null(token.code);
    debros_release(client, &token.base);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_guest_needs_only_the_code, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_revoked_code_gives_nothing, set_up, tear_down),
        cmocka_unit_test_setup_teardown(
            show_has_usage_settings_grants_and_the_last_backup, set_up, tear_down),
        cmocka_unit_test(a_token_stands_for_one_key),
        cmocka_unit_test_setup_teardown(a_token_is_granted_and_revoked, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(wrong_arguments_are_refused, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "fixture.h"

#include "cluster/members/member_list.h"

static void a_list_travels(void **state)
{
    (void)state;
    const char *const addrs[] = {"/ip4/127.0.0.1/tcp/1", "/dns4/a.example/tcp/2"};
    const debros_member members[] = {{.id = "first\0db1\0west",
                                      .addrs = addrs,
                                      .n_addrs = 2,
                                      .role = DEBROS_ROLE_LEADER,
                                      .http_url = "http://[::1]:80/db",
                                      .rtt_us = 90,
                                      .route = "relay second",
                                      .needs_relay = true},
                                     {.id = "second\0\033[2J\0",
                                      .role = DEBROS_ROLE_LEARNER,
                                      .connected = true,
                                      .lag = 7,
                                      .route = "tcp\033[2J",
                                      .http_url = "http://a\r\nSet-Cookie: b",
                                      .silent_ms = DEBROS_NEVER_HEARD}};
    struct dbr_buf bytes = {0};
    struct dbr_arena arena;
    debros_member *got = NULL;
    size_t n = 0;
    dbr_arena_init(&arena, 0);
    dbr_member_list_encode(&bytes, members, 2);
    assert_false(bytes.failed);
    assert_int_equal(
        dbr_member_list_decode(&got, &n, &arena, dbr_bytes(bytes.data, bytes.len)), 0);
    assert_int_equal(n, 2);
    assert_string_equal(got[0].id, "first");
    assert_string_equal(dbr_member_list_name(&got[0]), "db1");
    assert_string_equal(dbr_member_list_zone(&got[0]), "west");
    assert_string_equal(dbr_member_list_name(&got[1]), "");
    assert_int_equal(got[0].n_addrs, 2);
    assert_string_equal(got[0].addrs[1], addrs[1]);
    assert_int_equal(got[0].role, DEBROS_ROLE_LEADER);
    assert_string_equal(got[0].http_url, members[0].http_url);
    assert_int_equal(got[0].rtt_us, 90);
    assert_string_equal(got[1].http_url, "");
    assert_string_equal(got[0].route, "relay second");
    assert_string_equal(got[1].route, "");
    assert_true(got[0].needs_relay && !got[1].needs_relay);
    assert_true(got[1].connected);
    assert_int_equal(got[1].lag, 7);
    assert_true(got[1].silent_ms == DEBROS_NEVER_HEARD);
    /* Cut anywhere, it is refused or shorter, and nothing is read behind it. */
    for (size_t len = 0; len < bytes.len; len++) {
        (void)dbr_member_list_decode(&got, &n, &arena, dbr_bytes(bytes.data, len));
    }
    dbr_arena_finish(&arena);
    dbr_buf_finish(&bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_list_travels)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

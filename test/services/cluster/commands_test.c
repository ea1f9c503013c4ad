#include "tables.h"

#include "cluster/commands.h"

static void names_of_namespaces(void **state)
{
    char long_name[65];
    (void)state;
    memset(long_name, 'a', sizeof(long_name));
    long_name[64] = '\0';
    assert_true(dbr_namespace_is_valid("default"));
    assert_true(dbr_namespace_is_valid("0_a-b"));
    assert_true(dbr_namespace_is_valid(long_name + 1));
    assert_false(dbr_namespace_is_valid(long_name));
    assert_false(dbr_namespace_is_valid(""));
    assert_false(dbr_namespace_is_valid("_system"));
    assert_false(dbr_namespace_is_valid("-a"));
    assert_false(dbr_namespace_is_valid("a.b"));
    assert_false(dbr_namespace_is_valid("A"));
    assert_false(dbr_namespace_is_valid("../x"));
}

static void join_consumes_the_invite_first(void **state)
{
    struct dbr_arena arena;
    struct dbr_commands commands;
    struct dbr_peer_id node = fixture_peer(1);
    struct dbr_peer_id nobody = {0};
    uint8_t key[32] = {5};
    (void)state;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    dbr_commands_join(&commands, key, &node, &nobody);
    assert_false(commands.failed);
    assert_int_equal(commands.n, 2); /* no operator: no client */
    assert_int_equal(commands.expect[0], 1);
    assert_non_null(strstr(commands.statements[0].sql, "UPDATE invites"));
    assert_int_equal(commands.statements[0].n_params, 2);
    assert_int_equal(commands.statements[0].params[1].as.bytes.len, 32);
    dbr_arena_finish(&arena);
}

static void announce_writes_one_address_a_line(void **state)
{
    struct dbr_arena arena;
    struct dbr_commands commands;
    struct dbr_peer_id node = fixture_peer(1);
    struct dbr_multiaddr addrs[2] = {fixture_addr(1), fixture_addr(2)};
    struct dbr_members members = {0};
    char id[DBR_PEER_ID_TEXT_SIZE];
    (void)state;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    dbr_commands_announce(
        &commands, &node, addrs, 2, "https://a.example",
        (struct dbr_member_marks){.voters = 5, .reach = DBR_REACH_HIDDEN});
    debros_value cells[] = {
        {.type = DEBROS_INTEGER},
        {.type = DEBROS_TEXT, .as.bytes = dbr_bytes_str(dbr_peer_id_text(&node, id))},
        commands.statements[0].params[0]};
    debros_result rows = {.cells = cells, .n_columns = 3, .n_rows = 1};
    assert_int_equal(dbr_members_take(&members, &rows),
                     0); /* the reader understands it */
    assert_int_equal(members.items[0].n_addrs, 2);
    assert_int_equal(members.items[0].marks.voters, 5);
    assert_int_equal(members.items[0].marks.reach, DBR_REACH_HIDDEN);
    assert_string_equal(members.items[0].http_url, "https://a.example");
    assert_true(dbr_multiaddr_equal(&members.items[0].addrs[1], &addrs[1]));
    dbr_members_finish(&members);
    dbr_arena_finish(&arena);
}

static void a_member_has_one_admin_key_for_each_token(void **state)
{
    (void)state;
    invite(1, id(KEY));
    assert_int_equal(join(1, 3, 4), 0);
    assert_int_equal(join(1, 3, 5), 0); /* the first answer was lost */
    assert_false(is_admin("*", id(4)));
    assert_true(is_admin("*", id(5)));
    assert_int_equal(join(1, 6, 7), DEBROS_ECONFLICT);
}

static void a_removed_node_does_not_come_back_with_its_token(void **state)
{
    (void)state;
    invite(1, id(KEY));
    assert_int_equal(join(1, 3, 4), 0);
    sql("SAVEPOINT joined");
    assert_int_equal(remove_member(3, KEY), 0);
    assert_int_equal(join(1, 3, 5), DEBROS_ECONFLICT);
    assert_false(is_admin("*", id(4)));
    sql("ROLLBACK TO joined; DELETE FROM members WHERE rowid = 2"); /* as 0.7 does */
    assert_int_equal(join(1, 3, 5), DEBROS_ECONFLICT);
}

static void join_tokens_have_a_limit_and_leave_nothing_behind(void **state)
{
    (void)state;
    invite(1, id(KEY));
    sql("WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 16383) INSERT INTO "
        "invites SELECT i, expires, NULL FROM n, invites");
    dbr_commands_invite(&c, key_of(2), (uint64_t)unix_time + 600, id(KEY));
    assert_int_equal(run(), DEBROS_ELIMIT);
    unix_time += 600;
    dbr_expired_delete_invites(&c, agreed_time());
    invite(2, id(KEY));
    assert_int_equal(number("SELECT count(*) FROM invites"), 1);
    assert_int_equal(number("SELECT count(*) FROM cluster WHERE key GLOB 'invite:*'"), 1);
}

/* `key` is in the folder of the node; 0: there is none. */
static void recover(uint8_t node, uint8_t key)
{
    struct dbr_peer_id ids[] = {fixture_peer(node), {0}};
    if (key != 0) {
        ids[1] = fixture_peer(key);
    }
    dbr_commands_recover(&c, key_of(9), &ids[0], &ids[1]);
    assert_int_equal(run(), 0);
}

static void recovery_ends_the_keys_of_the_lost_members(void **state)
{
    (void)state;
    invite(1, id(KEY));
    assert_int_equal(join(1, 3, 4), 0);
    (void)add_code("default", DBR_RIGHT_READ, 1);
    recover(NODE, 0);
    assert_true(is_admin("*", id(KEY)) && is_admin("default", "ann"));
    assert_false(is_admin("*", id(3)) || is_admin("*", id(4)));
    assert_int_equal(number("SELECT count(*) FROM codes"), 0);
}

static void recovery_keeps_the_last_admin_and_admits_no_revoked_key(void **state)
{
    (void)state;
    invite(1, id(KEY));
    assert_int_equal(join(1, 3, 4), 0);
    assert_int_equal(revoke_key("*", id(KEY)), 0);
    recover(NODE, KEY);
    assert_false(is_admin("*", id(KEY)));
    assert_true(is_admin("*", id(4)));
}

static void a_removed_node_recovers_with_its_own_key(void **state)
{
    (void)state;
    invite(1, id(KEY));
    assert_int_equal(join(1, 3, 4), 0);
    assert_int_equal(remove_member(3, KEY), 0);
    recover(3, 4);
    assert_true(is_admin("*", id(4)));
    assert_false(is_admin("*", id(KEY)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_of_namespaces),
        cmocka_unit_test(join_consumes_the_invite_first),
        cmocka_unit_test(announce_writes_one_address_a_line),
        TEST(a_member_has_one_admin_key_for_each_token),
        TEST(a_removed_node_does_not_come_back_with_its_token),
        TEST(join_tokens_have_a_limit_and_leave_nothing_behind),
        TEST(recovery_ends_the_keys_of_the_lost_members),
        TEST(recovery_keeps_the_last_admin_and_admits_no_revoked_key),
        TEST(a_removed_node_recovers_with_its_own_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

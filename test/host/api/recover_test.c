/* A cluster that begins anew from one folder, or goes on after a crash. */
#include "with_folder.h"

#include <stdio.h>

static void cluster_of(debros_node *node, char out[33])
{
    debros_net req = {0};
    assert_int_equal(debros_status_get(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), 0);
    snprintf(out, 33, "%s", req.status->cluster_id);
    debros_release(node, &req.base);
}

static void all_rows_stay_under_another_id(void **state)
{
    (void)state;
    char ids[2][33];
    debros_config config = harness_config(&folder);
    debros_detail detail = {.text = ""};
    debros_recovery found = {.only_look = true};
    debros_node *node = harness_lead(&folder);
    cluster_of(node, ids[0]);
    assert_int_equal(harness_exec(node, "CREATE TABLE t(a)"), 0);
    assert_int_equal(harness_exec(node, "INSERT INTO t VALUES(1), (2)"), 0);
    assert_int_equal(debros_recover(&config, &found, &detail), DEBROS_EBUSY);
    assert_int_equal(harness_stop(node), 0);
    debros_node_destroy(node);

    assert_int_equal(debros_recover(&config, &found, &detail), 0);
    uint64_t index = found.index;
    assert_true(index >= 4);
    assert_true(found.time_ms > 1700000000000);
    assert_string_equal(found.members, "");
    found.only_look = false;
    assert_int_equal(debros_recover(&config, &found, &detail), 0);
    assert_int_equal(found.index, index);

    node = harness_create(&config);
    assert_int_equal(harness_start(node), 0);
    assert_int_equal(harness_count(node, "SELECT count(*) FROM t"), 2);
    assert_int_equal(harness_exec(node, "INSERT INTO t VALUES(3)"), 0);
    cluster_of(node, ids[1]);
    assert_string_not_equal(ids[0], ids[1]);
    debros_cluster members = {0};
    assert_int_equal(debros_cluster_members(node, &members, NULL), 0);
    assert_int_equal(debros_wait(node, &members.base), 0);
    assert_int_equal(members.n_members, 1);
    assert_string_equal(members.members[0].id, debros_node_peer_id(node));
    debros_release(node, &members.base);
    debros_node_destroy(node);
}

static void a_folder_without_a_cluster_is_refused(void **state)
{
    (void)state;
    debros_config config = harness_config(&folder);
    debros_detail detail = {.text = ""};
    debros_recovery found = {0};
    assert_int_equal(debros_recover(&config, &found, &detail), DEBROS_ENOTFOUND);
}

static void stop(debros_node *node)
{
    assert_int_equal(harness_stop(node), 0);
    debros_node_destroy(node);
}

static void the_only_voter_has_all_writes_when_its_start_is_complete(void **state)
{
    (void)state;
    static char old[1 << 18];
    debros_config config = harness_config(&folder);
    debros_node *node = harness_lead(&folder);
    assert_int_equal(harness_exec(node, "CREATE TABLE t(a)"), 0);
    stop(node);
    FILE *file = fopen(harness_path(&folder, "db/default.db"), "rb");
    assert_non_null(file);
    size_t len = fread(old, 1, sizeof(old), file);
    assert_in_range(len, 1, sizeof(old) - 1);
    assert_int_equal(fclose(file), 0);

    node = harness_create(&config);
    assert_int_equal(harness_start(node), 0);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(harness_exec(node, "INSERT INTO t VALUES(randomblob(350000))"),
                         0);
    }
    stop(node);
    /* As if the pages had never left the memory. */
    file = fopen(harness_path(&folder, "db/default.db"), "wb");
    assert_non_null(file);
    assert_int_equal(fwrite(old, 1, len, file), len);
    assert_int_equal(fclose(file), 0);

    debros_statement select = {.sql = "SELECT count(*) FROM t"};
    debros_sql read = {.statements = &select, .n_statements = 1, .level = DEBROS_NONE};
    node = harness_create(&config);
    assert_int_equal(harness_start(node), 0);
    assert_int_equal(debros_sql_query(node, &read, NULL), 0);
    assert_int_equal(debros_wait(node, &read.base), 0);
    assert_int_equal(read.results[0].cells[0].as.integer, 20);
    debros_release(node, &read.base);
    stop(node);
}

static debros_node *join(debros_node *member, const struct harness_folder *into)
{
    debros_net invite = {0};
    debros_config config = harness_config(into);
    assert_int_equal(debros_invite(member, &invite, NULL), 0);
    assert_int_equal(debros_wait(member, &invite.base), 0);
    config.invite = invite.text;
    debros_node *node = harness_create(&config);
    debros_release(member, &invite.base);
    assert_int_equal(harness_start(node), 0);
    return node;
}

static bool lists_two_addresses(debros_node *node)
{
    debros_cluster req = {0};
    assert_int_equal(debros_cluster_members(node, &req, NULL), 0);
    assert_int_equal(debros_wait(node, &req.base), 0);
    bool has_all =
        req.n_members == 2 && req.members[0].n_addrs > 0 && req.members[1].n_addrs > 0;
    debros_release(node, &req.base);
    return has_all;
}

static void a_member_that_answers_prevents_a_recovery(void **state)
{
    (void)state;
    struct harness_folder second;
    debros_config config = harness_config(&folder);
    debros_detail detail = {.text = ""};
    debros_recovery recovery = {0};
    harness_folder_make(&second);
    debros_node *first = harness_lead(&folder);
    debros_node *other = join(first, &second);
    for (int i = 0; !lists_two_addresses(first); i++) {
        assert_true(i < 6000);
        harness_sleep_ms(10);
    }
    stop(first);
    assert_int_equal(debros_recover(&config, &recovery, &detail), DEBROS_ECONFLICT);
    assert_non_null(strstr(detail.text, debros_node_peer_id(other)));
    debros_node_destroy(other);
    assert_int_equal(debros_recover(&config, &recovery, &detail), 0);
    harness_folder_remove(&second);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(all_rows_stay_under_another_id, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_member_that_answers_prevents_a_recovery, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_folder_without_a_cluster_is_refused, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(
            the_only_voter_has_all_writes_when_its_start_is_complete, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

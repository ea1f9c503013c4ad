#include "access/partitions.h"

#include <stdio.h>

#include "access/access.h"
#include "base/check.h"
#include "test.h"

static void a_name_gives_its_parent_and_its_number(void **state)
{
    (void)state;
    char name[DBR_PARTITION_NAME_SIZE];
    uint32_t number = 0;
    assert_string_equal(dbr_partition_name(name, dbr_bytes_str("ab"), 5), "ab~05");
    for (uint32_t i = 0; i < DBR_PARTITIONS_MAX; i++) {
        debros_bytes made =
            dbr_bytes_str(dbr_partition_name(name, dbr_bytes_str("ab"), i));
        assert_true(dbr_partition_number(&number, made));
        assert_int_equal(number, i);
        assert_int_equal(dbr_partition_parent(made).len, 2);
    }
    static const char *const others[] = {"",       "ab",     "ab~",   "ab~5",  "~05",
                                         "ab~005", "ab~256", "ab~0x", "a~1~2", "a~1000"};
    for (size_t i = 0; i < DBR_COUNT(others); i++) {
        assert_false(dbr_partition_number(&number, dbr_bytes_str(others[i])));
    }
}

/* The hash is part of the format. SHA-256 of "abc" begins with 0xba. */
static void the_partition_is_the_first_bits_of_the_hash_of_the_prefix(void **state)
{
    (void)state;
    assert_int_equal(dbr_partition_of(dbr_bytes_str("abc"), 256), 0xba);
    assert_int_equal(dbr_partition_of(dbr_bytes_str("abc"), 16), 0xb);
    assert_int_equal(dbr_partition_of(dbr_bytes_str("abc"), 2), 1);
    assert_int_equal(dbr_partition_of(dbr_bytes_str("users/7/a/b"), 256),
                     dbr_partition_of(dbr_bytes_str("users/7"), 256));
    assert_int_equal(dbr_partition_prefix(dbr_bytes_str("users/7/a/b")).len, 7);
    assert_true(dbr_partition_has_one_prefix(dbr_bytes_str("users/7/")));
    assert_false(dbr_partition_has_one_prefix(dbr_bytes_str("users/7")));
}

static debros_value text(const char *s)
{
    return (debros_value){.type = DEBROS_TEXT, .as.bytes = dbr_bytes_str(s)};
}

static debros_value integer(int64_t n)
{
    return (debros_value){.type = DEBROS_INTEGER, .as.integer = n};
}

static void a_partition_has_the_roles_and_settings_of_its_parent(void **state)
{
    (void)state;
    struct dbr_peer_id peer;
    char id[DBR_PEER_ID_TEXT_SIZE];
    char grant[DBR_PEER_ID_TEXT_SIZE + 8];
    dbr_peer_id_from_key(&peer, (const uint8_t[32]){1});
    (void)snprintf(grant, sizeof(grant), "a:%s", dbr_peer_id_text(&peer, id));
    const debros_value cells[][3] = {
        {integer(DBR_ACCESS_NAMESPACE), text("a~01"), integer(7)},
        {integer(DBR_ACCESS_NAMESPACE), text("ab~01"), integer(7)},
        {integer(DBR_ACCESS_GRANT), text(grant), text("reader 1 x")},
        {integer(DBR_ACCESS_SETTING), text("a:partitions"), integer(2)},
        {integer(DBR_ACCESS_SETTING), text("a:read_only"), integer(1)}};
    const debros_result rows = {
        .cells = cells[0], .n_columns = 3, .n_rows = DBR_COUNT(cells)};
    struct dbr_access *access = dbr_access_create(&rows, 1);
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(access, dbr_bytes_str("a~01"));
    assert_true(access->has_partitions && ns->is_partition && ns->read_only == 1);
    assert_int_equal(ns->partitions, 2);
    assert_int_equal(dbr_access_rights(access, &peer, dbr_bytes_str("a~01")),
                     DBR_RIGHT_READ);
    assert_int_equal(dbr_access_rights(access, &peer, dbr_bytes_str("ab~01")), 0);
    dbr_access_destroy(access);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_name_gives_its_parent_and_its_number),
        cmocka_unit_test(the_partition_is_the_first_bits_of_the_hash_of_the_prefix),
        cmocka_unit_test(a_partition_has_the_roles_and_settings_of_its_parent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

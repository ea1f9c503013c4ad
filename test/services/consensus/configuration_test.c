#include "consensus/configuration.h"

#include <stdio.h>

#include "test.h"

static void fill(struct dbr_configuration *c, unsigned n)
{
    static const char *const names[] = {"a", "bb", "ccc", "dddd"};
    *c = (struct dbr_configuration){0};
    for (unsigned i = 0; i < n; i++) {
        assert_int_equal(
            dbr_configuration_add(c, i + 1, dbr_bytes_str(names[i]),
                                  i == 0 ? DBR_SERVER_VOTER : DBR_SERVER_STANDBY),
            0);
    }
}

/* Logs on disk hold what libraft 0.15 has encoded. */
static void the_encoding_is_that_of_the_logs_on_disk(void **state)
{
    (void)state;
    struct dbr_configuration c;
    struct dbr_buf out = {0};
    struct test_bytes bytes = test_hex("01"
                                       "0200000000000000"
                                       "0100000000000000"
                                       "6100"
                                       "01"
                                       "0200000000000000"
                                       "626200"
                                       "00");
    fill(&c, 2);
    assert_int_equal(dbr_configuration_encode(&c, &out), 0);
    assert_true(dbr_bytes_equal(test_view(out), test_view(bytes)));
    dbr_configuration_finish(&c);
    dbr_buf_finish(&out);
}

static void who_makes_no_sense_is_not_added(void **state)
{
    (void)state;
    struct dbr_configuration c;
    fill(&c, 2);
    static const struct {
        uint64_t id;
        const char *address;
        int role;
    } wrong[] = {{0, "x", 0}, {2, "x", 0}, {3, "bb", 0}, {3, "a b", 0}, {3, "x", 3}};
    for (size_t i = 0; i < DBR_COUNT(wrong); i++) {
        assert_int_equal(dbr_configuration_add(&c, wrong[i].id,
                                               dbr_bytes_str(wrong[i].address),
                                               (enum dbr_server_role)wrong[i].role),
                         DEBROS_EINVAL);
    }
    char name[16];
    for (uint64_t id = 3; id <= DBR_CONFIGURATION_SERVERS_MAX; id++) {
        snprintf(name, sizeof(name), "s%d", (int)id);
        assert_int_equal(
            dbr_configuration_add(&c, id, dbr_bytes_str(name), DBR_SERVER_SPARE), 0);
    }
    assert_int_equal(dbr_configuration_add(&c, 99, dbr_bytes_str("x"), DBR_SERVER_SPARE),
                     DEBROS_EINVAL);
    dbr_configuration_remove(&c, 2);
    assert_null(dbr_configuration_find(&c, 2));
    assert_int_equal(c.n, DBR_CONFIGURATION_SERVERS_MAX - 1);
    assert_int_equal(c.servers[1].id, 3);
    dbr_configuration_finish(&c);
}

static void what_is_encoded_is_decoded(void **state)
{
    (void)state;
    for (unsigned n = 1; n <= 4; n++) {
        struct dbr_configuration c, copy;
        struct dbr_buf out = {0};
        fill(&c, n);
        assert_int_equal(dbr_configuration_encode(&c, &out), 0);
        assert_int_equal(out.len % 8, 0);
        assert_int_equal(dbr_configuration_decode(&copy, test_view(out)), 0);
        assert_int_equal(copy.n, n);
        for (unsigned i = 0; i < n; i++) {
            assert_int_equal(copy.servers[i].id, c.servers[i].id);
            assert_string_equal(copy.servers[i].address, c.servers[i].address);
            assert_int_equal(copy.servers[i].role, c.servers[i].role);
        }
        dbr_configuration_finish(&copy);
        dbr_configuration_finish(&c);
        dbr_buf_finish(&out);
    }
}

static void every_cut_and_many_changes_are_refused(void **state)
{
    (void)state;
    struct dbr_configuration c, out;
    struct dbr_buf bytes = {0};
    fill(&c, 3);
    assert_int_equal(dbr_configuration_encode(&c, &bytes), 0);
    dbr_configuration_finish(&c);
    size_t content = 1 + 8 + 3 * 10 + 1 + 2 + 3;
    for (size_t len = 0; len < content; len++) {
        assert_int_equal(dbr_configuration_decode(&out, dbr_bytes(bytes.data, len)),
                         DEBROS_EPROTO);
    }
    static const struct {
        size_t at;
        uint8_t value;
    } changes[] = {
        {0, 2},    /* the format */
        {1, 0},    /* no servers */
        {1, 65},   /* too many */
        {8, 1},    /* far too many */
        {9, 0},    /* id 0 */
        {17, ' '}, /* an address that is none */
        {17, 0},   /* an empty one */
        {19, 3},   /* no such role */
        {19, 0},   /* no voter */
        {20, 1},   /* an id twice */
    };
    for (size_t i = 0; i < DBR_COUNT(changes); i++) {
        uint8_t old = bytes.data[changes[i].at];
        bytes.data[changes[i].at] = changes[i].value;
        assert_int_equal(dbr_configuration_decode(&out, test_view(bytes)), DEBROS_EPROTO);
        bytes.data[changes[i].at] = old;
    }
    dbr_buf_finish(&bytes);
}

static void addresses_are_short_printable_words(void **state)
{
    (void)state;
    char longest[DBR_SERVER_ADDRESS_MAX];
    memset(longest, 'x', sizeof(longest));
    assert_true(dbr_configuration_address_ok(dbr_bytes(longest, sizeof(longest) - 1)));
    assert_false(dbr_configuration_address_ok(dbr_bytes(longest, sizeof(longest))));
    assert_false(dbr_configuration_address_ok(dbr_bytes_str("")));
    assert_false(dbr_configuration_address_ok(dbr_bytes_str("a b")));
    assert_false(dbr_configuration_address_ok(dbr_bytes("a\0b", 3)));
    assert_false(dbr_configuration_address_ok(dbr_bytes_str("\xc3\xa4")));
}

static void a_sole_voter_is_known(void **state)
{
    (void)state;
    struct dbr_configuration c;
    fill(&c, 3);
    assert_true(dbr_configuration_is_sole_voter(&c, 1));
    assert_false(dbr_configuration_is_sole_voter(&c, 2));
    assert_false(dbr_configuration_is_sole_voter(&c, 9));
    c.servers[1].role = DBR_SERVER_VOTER;
    assert_false(dbr_configuration_is_sole_voter(&c, 1));
    assert_int_equal(dbr_configuration_voters(&c), 2);
    dbr_configuration_finish(&c);
}

static void history_answers_for_every_index(void **state)
{
    (void)state;
    struct dbr_history h = {0};
    struct dbr_configuration c;
    assert_null(dbr_history_at(&h, 5));
    assert_int_equal(dbr_history_newest(&h)->n, 0);
    assert_int_equal(dbr_history_newest_index(&h), 0);
    assert_null(dbr_history_committed(&h, 5));
    for (unsigned n = 1; n <= 4; n++) {
        fill(&c, n);
        assert_int_equal(dbr_history_add(&h, n * 10, &c), 0);
        assert_null(c.servers); /* taken */
    }
    assert_null(dbr_history_at(&h, 9));
    assert_int_equal(dbr_history_at(&h, 10)->configuration.n, 1);
    assert_int_equal(dbr_history_at(&h, 39)->configuration.n, 3);
    assert_int_equal(dbr_history_at(&h, 1000)->index, 40);
    dbr_history_prune(&h, 29); /* 20 is in force at 29 */
    assert_null(dbr_history_at(&h, 19));
    assert_int_equal(dbr_history_at(&h, 29)->index, 20);
    dbr_history_prune(&h, 1000);
    assert_int_equal(h.n, 1);
    assert_int_equal(dbr_history_newest_index(&h), 40);
    dbr_history_finish(&h);
}

static void only_the_newest_may_be_open(void **state)
{
    (void)state;
    struct dbr_history h = {0};
    struct dbr_configuration c;
    for (unsigned n = 1; n <= 3; n++) {
        fill(&c, n);
        assert_int_equal(dbr_history_add(&h, n * 10, &c), 0);
    }
    assert_int_equal(dbr_history_committed(&h, 30)->n, 3);
    assert_int_equal(dbr_history_committed(&h, 29)->n, 2);
    assert_int_equal(dbr_history_committed(&h, 5)->n, 2); /* 30 could not be else */
    uint64_t changes = h.changes;
    dbr_history_cut(&h, 31);
    assert_int_equal(h.changes, changes);
    dbr_history_cut(&h, 20);
    assert_true(h.changes > changes);
    assert_int_equal(dbr_history_newest_index(&h), 10);
    assert_int_equal(dbr_history_newest(&h)->n, 1);
    dbr_history_finish(&h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_encoded_is_decoded),
        cmocka_unit_test(the_encoding_is_that_of_the_logs_on_disk),
        cmocka_unit_test(who_makes_no_sense_is_not_added),
        cmocka_unit_test(every_cut_and_many_changes_are_refused),
        cmocka_unit_test(addresses_are_short_printable_words),
        cmocka_unit_test(a_sole_voter_is_known),
        cmocka_unit_test(history_answers_for_every_index),
        cmocka_unit_test(only_the_newest_may_be_open),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

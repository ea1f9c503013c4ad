/* Two processes with one key. */
#include "cluster/members/duplicate_identity.h"

#include "test.h"

static void two_that_speak_in_turn_are_noticed(void **state)
{
    struct dbr_duplicate_heard heard = {0};
    dbr_time now = 1000;
    int told = 0;
    (void)state;
    for (int i = 0; i < 20; i++) {
        told += dbr_duplicate_hear(&heard, 7, now += 100);
        told += i % 5 == 0 && dbr_duplicate_hear(&heard, 9, now += 100);
    }
    assert_int_equal(told, 1);
    assert_true(dbr_duplicate_is_heard(&heard, now));
    assert_false(dbr_duplicate_is_heard(&heard, now + 200000)); /* one was stopped */
}

static void one_that_starts_again_and_again_is_one(void **state)
{
    struct dbr_duplicate_heard heard = {0};
    dbr_time now = 1000;
    (void)state;
    for (uint64_t stream = 1; stream < 50; stream++) {
        assert_false(dbr_duplicate_hear(&heard, stream, now += 300));
        assert_false(dbr_duplicate_hear(&heard, stream + 1, now += 300));
        assert_false(dbr_duplicate_hear(&heard, stream, now += 10)); /* late */
    }
}

static void what_an_old_connection_still_holds_is_no_sign(void **state)
{
    struct dbr_duplicate_heard heard = {0};
    dbr_time now = 1000;
    (void)state;
    for (int i = 0; i < 100; i++) {
        assert_false(dbr_duplicate_hear(&heard, 1, now));
        assert_false(dbr_duplicate_hear(&heard, 2, now += 4));
    }
    assert_false(dbr_duplicate_is_heard(&heard, now));
}

static struct dbr_multiaddr addr(const char *text)
{
    struct dbr_multiaddr out;
    assert_int_equal(dbr_multiaddr_parse(&out, text, NULL), 0);
    return out;
}

static void who_writes_over_our_addresses_is_noticed(void **state)
{
    struct dbr_duplicate_listed listed = {0};
    struct dbr_multiaddr ours = addr("/ip4/127.0.0.1/tcp/1");
    struct dbr_multiaddr theirs = addr("/ip4/127.0.0.1/tcp/2");
    (void)state;
    assert_false(
        dbr_duplicate_look(&listed, &theirs, 1, 1000)); /* from before the start */
    dbr_duplicate_tell(&listed, &ours, 1);
    assert_false(dbr_duplicate_look(&listed, &ours, 1, 1001));
    assert_false(dbr_duplicate_look(&listed, &theirs, 1, 1002));
    assert_false(dbr_duplicate_look(&listed, &theirs, 1, 1003));
    assert_false(dbr_duplicate_look(&listed, &ours, 1, 1004));
    assert_true(dbr_duplicate_look(&listed, &theirs, 1, 1005));
    assert_true(dbr_duplicate_is_listed(&listed, 1005));
    assert_true(dbr_multiaddr_equal(&listed.addr, &theirs));
    assert_false(dbr_duplicate_is_listed(&listed, 200000));
}

static void a_node_that_moves_is_one(void **state)
{
    struct dbr_duplicate_listed listed = {0};
    struct dbr_multiaddr places[] = {addr("/ip4/127.0.0.1/tcp/1"),
                                     addr("/ip4/127.0.0.1/tcp/2"),
                                     addr("/ip4/127.0.0.1/tcp/3")};
    (void)state;
    for (int i = 0; i < 30; i++) {
        dbr_duplicate_tell(&listed, &places[i % 3], 1);
        assert_false(
            dbr_duplicate_look(&listed, &places[(i + 2) % 3], 1, 1000)); /* late */
        assert_false(dbr_duplicate_look(&listed, &places[i % 3], 1, 1000));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(two_that_speak_in_turn_are_noticed),
        cmocka_unit_test(one_that_starts_again_and_again_is_one),
        cmocka_unit_test(what_an_old_connection_still_holds_is_no_sign),
        cmocka_unit_test(who_writes_over_our_addresses_is_noticed),
        cmocka_unit_test(a_node_that_moves_is_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

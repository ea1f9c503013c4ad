#include "pubsub/sequences.h"

#include "test.h"

static debros_bytes b(const char *text)
{
    return dbr_bytes_str(text);
}

static uint64_t place(const struct dbr_sequences *sequences, uint64_t session,
                      const char *topic)
{
    const struct dbr_sequence *sequence =
        dbr_sequences_find(sequences, session, b("x"), b(topic));
    return sequence != NULL ? sequence->place : 0;
}

static void each_author_has_its_place_on_each_topic(void **state)
{
    struct dbr_sequences sequences;
    (void)state;
    dbr_sequences_init(&sequences, 10);
    assert_int_equal(dbr_sequences_set(&sequences, 1, b("x"), b("a"), 5, 1), 0);
    assert_int_equal(dbr_sequences_set(&sequences, 1, b("x"), b("b"), 6, 2), 0);
    assert_int_equal(dbr_sequences_set(&sequences, 2, b("x"), b("a"), 7, 3), 0);
    assert_int_equal(dbr_sequences_set(&sequences, 2, b("y"), b("a"), 8, 4), 0);
    assert_int_equal(dbr_sequences_set(&sequences, 1, b("x"), b("a"), 9, 5), 0);
    assert_int_equal(place(&sequences, 1, "a"), 9);
    assert_int_equal(place(&sequences, 1, "b"), 6);
    assert_int_equal(place(&sequences, 2, "a"), 7);
    assert_int_equal(place(&sequences, 3, "a"), 0);
    dbr_sequences_finish(&sequences);
}

static void the_oldest_makes_room(void **state)
{
    struct dbr_sequences sequences;
    (void)state;
    dbr_sequences_init(&sequences, 2);
    dbr_sequences_set(&sequences, 1, b("x"), b("a"), 1, 1);
    assert_false(dbr_sequences_is_full(&sequences));
    dbr_sequences_set(&sequences, 1, b("x"), b("b"), 1, 2);
    assert_true(dbr_sequences_is_full(&sequences));
    dbr_sequences_set(&sequences, 1, b("x"), b("a"), 2, 3);
    dbr_sequences_set(&sequences, 1, b("x"), b("c"), 1, 4);
    assert_int_equal(place(&sequences, 1, "a"), 2);
    assert_int_equal(place(&sequences, 1, "b"), 0);
    assert_int_equal(place(&sequences, 1, "c"), 1);
    dbr_sequences_finish(&sequences);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_author_has_its_place_on_each_topic),
        cmocka_unit_test(the_oldest_makes_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

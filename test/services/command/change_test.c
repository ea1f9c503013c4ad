#include "command/change.h"

#include "lib/test.h"

static struct dbr_moment write_at(uint64_t index, uint32_t write)
{
    return (struct dbr_moment){.index = index, .write = write};
}

/* As things happen: also in bytes, which is how versions are compared elsewhere. */
static void moments_are_in_order(void **state)
{
    (void)state;
    const struct dbr_moment order[] = {
        dbr_moment_after(6),
        dbr_moment_deletion(write_at(7, 0), 1), /* before the entry's first write */
        dbr_moment_deletion(write_at(7, 0), 2),
        write_at(7, 0),
        dbr_moment_deletion(write_at(7, 1), 3),
        write_at(7, 1),
        write_at(7, 1u << 16), /* of the next transaction */
        dbr_moment_deletion(write_at(7, (1u << 16) + 1), 1),
        dbr_moment_after(7),
    };
    for (size_t i = 0; i < DBR_COUNT(order); i++) {
        uint8_t text[DBR_MOMENT_SIZE];
        struct dbr_moment read;
        debros_bytes version = dbr_moment_write(order[i], text);
        assert_true(dbr_moment_read(&read, version));
        assert_int_equal(dbr_moment_compare(read, order[i]), 0);
        assert_false(dbr_moment_read(&read, dbr_bytes(text, version.len - 1)));
        for (size_t k = 0; k < i; k++) {
            uint8_t other[DBR_MOMENT_SIZE];
            debros_bytes before = dbr_moment_write(order[k], other);
            size_t len = before.len < version.len ? before.len : version.len;
            int diff = memcmp(other, text, len);
            assert_true(dbr_moment_compare(order[k], order[i]) < 0);
            assert_true(dbr_moment_compare(order[i], order[k]) > 0);
            assert_true(diff < 0 || (diff == 0 && before.len < version.len));
        }
    }
}

static void changes_are_cut_where_they_were_left(void **state)
{
    (void)state;
    struct dbr_changes changes = {0};
    struct dbr_changes more = {0};
    debros_bytes value = dbr_bytes_str("value");
    for (uint32_t i = 0; i < 4; i++) {
        struct dbr_change *change =
            dbr_change_create(write_at(1, i), "shop", dbr_bytes_str("key"), &value);
        assert_non_null(change);
        assert_int_equal(change->path.len, sizeof("shop") + 3);
        dbr_changes_add(i < 2 ? &changes : &more, change);
    }
    struct dbr_change *last = changes.last;
    dbr_changes_join(&changes, &more);
    assert_null(more.first);
    assert_int_equal(changes.last->at.write, 3);
    dbr_changes_cut(&changes, last);
    assert_ptr_equal(changes.last, last);
    assert_null(last->next);
    dbr_changes_cut(&changes, NULL);
    assert_null(changes.first);
    assert_null(changes.last);
}

static void keys_can_be_cut_at_each_byte(void **state)
{
    (void)state;
    static const uint8_t expected[] = {0, 1, 0, 1, 'a', 3,   'x', 'y',
                                       1, 2, 0, 2, 'b', 'c', 0};
    const debros_bytes value = dbr_bytes_str("xy");
    struct dbr_changes changes = {0};
    dbr_changes_add(&changes, dbr_change_create(write_at(9, 0), "other", value, &value));
    dbr_changes_add(
        &changes, dbr_change_create(write_at(9, 1), "shop", dbr_bytes_str("a"), &value));
    dbr_changes_add(&changes,
                    dbr_change_create(write_at(8, 2), "shop", dbr_bytes_str("bc"), NULL));
    dbr_changes_add(&changes, dbr_change_create(write_at(9, 3), "other", value, NULL));
    for (size_t max = 1; max <= sizeof(expected); max++) {
        struct dbr_changes_encoder e;
        struct dbr_buf out = {0};
        dbr_changes_encoder_begin(&e, &changes, "shop", 9);
        for (size_t done = 0; done < sizeof(expected); done += max) {
            assert_int_equal(out.len, done);
            dbr_changes_encoder_run(&e, &out, max);
        }
        assert_null(e.next);
        assert_int_equal(out.len, sizeof(expected));
        assert_memory_equal(out.data, expected, sizeof(expected));
        dbr_buf_finish(&out);
    }
    dbr_changes_cut(&changes, NULL);
}

static int decode(struct dbr_changes *out, const uint8_t *bytes, size_t len)
{
    dbr_changes_cut(out, NULL);
    return dbr_changes_decode(out, "shop", 9, dbr_bytes(bytes, len));
}

static void a_place_stands_for_the_value(void **state)
{
    (void)state;
    static const uint8_t good[] = {0, 1, 0, 1, 'a', 0, 50, 7, 100, 40};
    static const uint8_t no_page[] = {0, 1, 0, 1, 'a', 0, 50, 0, 100, 40};
    static const uint8_t too_long[] = {0, 1, 0, 1, 'a', 0, 50, 7, 100, 51};
    static const uint8_t too_much[] = {0, 1, 0, 0, 0, 0x80, 0x80, 0x80, 8, 7, 0,
                                       0, 0, 2, 0, 0, 0,    1,    7,    0, 0};
    struct dbr_changes changes = {0};
    struct dbr_changes_encoder e;
    struct dbr_buf out = {0};
    assert_int_equal(decode(&changes, good, sizeof(good)), 0);
    assert_false(changes.first->is_deletion);
    assert_int_equal(changes.first->value.len, 50);
    assert_int_equal(changes.first->place.page, 7);
    dbr_changes_encoder_begin(&e, &changes, "shop", 9);
    dbr_changes_encoder_run(&e, &out, SIZE_MAX);
    assert_int_equal(out.len, sizeof(good));
    assert_memory_equal(out.data, good, sizeof(good));
    assert_int_equal(decode(&changes, good, sizeof(good) - 1), DEBROS_EPROTO);
    assert_int_equal(decode(&changes, no_page, sizeof(no_page)), DEBROS_EPROTO);
    assert_int_equal(decode(&changes, too_long, sizeof(too_long)), DEBROS_EPROTO);
    assert_int_equal(decode(&changes, too_much, 12), 0); /* DBR_PLACED_MAX */
    assert_int_equal(decode(&changes, too_much, sizeof(too_much)), DEBROS_EPROTO);
    dbr_changes_cut(&changes, NULL);
    dbr_buf_finish(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_can_be_cut_at_each_byte),
        cmocka_unit_test(a_place_stands_for_the_value),
        cmocka_unit_test(moments_are_in_order),
        cmocka_unit_test(changes_are_cut_where_they_were_left),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "test.h"

#include "base/detail.h"

static void it_fills_the_text_and_returns_the_code(void **state)
{
    (void)state;
    debros_detail detail;
    assert_int_equal(
        dbr_detail_set(&detail, DEBROS_EINVAL, "port %d is above %s", 70000, "65535"),
        DEBROS_EINVAL);
    assert_string_equal(detail.text, "port 70000 is above 65535");
}

static void nobody_may_listen(void **state)
{
    (void)state;
    assert_int_equal(dbr_detail_set(NULL, DEBROS_EIO, "%s", "text"), DEBROS_EIO);
}

static void long_texts_are_cut(void **state)
{
    (void)state;
    debros_detail detail;
    dbr_detail_set(&detail, DEBROS_EINVAL, "%600d", 1);
    assert_int_equal(strlen(detail.text), DBR_DETAIL_SIZE - 1);
}

/* In the memory of programs that were compiled before there were reasons. */
static void a_reason_stands_behind_the_longest_text(void **state)
{
    (void)state;
    assert_int_equal(sizeof(debros_detail), 512);
    char memory[sizeof(debros_detail) + 1];
    debros_detail *detail = (debros_detail *)&memory[1]; /* aligned as chars are */
    int err = dbr_detail_set(detail, DEBROS_ENOSPC, "%600d", 1);
    assert_int_equal(debros_detail_reason(detail), 0);
    assert_int_equal(dbr_detail_reason(detail, DEBROS_REASON_DISK_FULL, err),
                     DEBROS_ENOSPC);
    assert_int_equal(debros_detail_reason(detail), DEBROS_REASON_DISK_FULL);
    assert_int_equal(strlen(detail->text), DBR_DETAIL_SIZE - 1);
    (void)dbr_detail_set(detail, DEBROS_EIO, "another error");
    assert_int_equal(debros_detail_reason(detail), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_fills_the_text_and_returns_the_code),
        cmocka_unit_test(nobody_may_listen),
        cmocka_unit_test(long_texts_are_cut),
        cmocka_unit_test(a_reason_stands_behind_the_longest_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "swarm/splitter.h"

#include "test.h"

#define MAX 6

#define BYTES(text) dbr_bytes(text, sizeof(text) - 1)

/* In pieces of every size. Returns the number of fields that were too large. */
static uint32_t check(debros_bytes in, debros_bytes expected, int status)
{
    uint32_t n_too_large = 0;
    for (size_t piece = 1; piece <= in.len; piece++) {
        struct dbr_splitter splitter = {0};
        struct dbr_buf out = {0};
        int err = 0;
        for (size_t at = 0; err == 0 && at < in.len; at += piece) {
            size_t len = in.len - at < piece ? in.len - at : piece;
            err = dbr_splitter_parse(&splitter, &out, dbr_bytes(in.data + at, len), MAX);
        }
        assert_int_equal(err, status);
        assert_true(dbr_bytes_equal(test_view(out), expected));
        assert_true(err != 0 || dbr_splitter_is_idle(&splitter));
        n_too_large = splitter.n_too_large;
        dbr_buf_finish(&out);
    }
    return n_too_large;
}

static void small_frames_pass_unchanged(void **state)
{
    (void)state;
    debros_bytes frames = BYTES("\6no pb!\0\1x");
    assert_int_equal(check(frames, frames, 0), 0);
}

static void each_field_of_a_large_frame_becomes_a_frame(void **state)
{
    (void)state;
    assert_int_equal(check(BYTES("\14\22\4wxyz\22\0\32\2hi\1x"),
                           BYTES("\6\22\4wxyz\2\22\0\4\32\2hi\1x"), 0),
                     0);
}

static void a_field_that_is_too_large_is_left_out(void **state)
{
    (void)state;
    assert_int_equal(
        check(BYTES("\15\22\1x\22\5vwxyz\22\1y"), BYTES("\3\22\1x\0\3\22\1y"), 0), 1);
}

static void fields_without_a_length_are_skipped(void **state)
{
    (void)state;
    assert_int_equal(
        check(BYTES("\24\40\201\1\51stuvwxyz\65wxyz\22\1x"), BYTES("\3\22\1x"), 0), 0);
}

static void a_malformed_frame_ends_the_stream(void **state)
{
    (void)state;
    check(BYTES("\7\22\6vwxyz"), BYTES(""), DEBROS_EPROTO); /* ends too early */
    check(BYTES("\7\22\4wxyz\22"), BYTES("\6\22\4wxyz"), DEBROS_EPROTO); /* in a head */
    check(BYTES("\7\23"), BYTES(""), DEBROS_EPROTO);                     /* a group */
    check(BYTES("\200\0"), BYTES(""), DEBROS_EPROTO);                    /* not minimal */
    check(BYTES("\177\22\377\377\377\377\377\377\377\377\377\377\377\377\377\377\377\377"
                "\377\377\377"),
          BYTES(""), DEBROS_EPROTO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(small_frames_pass_unchanged),
        cmocka_unit_test(each_field_of_a_large_frame_becomes_a_frame),
        cmocka_unit_test(a_field_that_is_too_large_is_left_out),
        cmocka_unit_test(fields_without_a_length_are_skipped),
        cmocka_unit_test(a_malformed_frame_ends_the_stream),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

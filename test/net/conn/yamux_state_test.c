#include "frames.h"

#include "debros.h"

static void linger_ends_in_a_reset(void **state)
{
    (void)state;
    struct session *t = session_new(false);
    struct dbr_yamux_stream *s = give_stream(t, 1);
    dbr_yamux_finish(t->y, s);
    flush(t, true);
    assert_int_equal(dbr_yamux_deadline(t->y), 61000);
    assert_int_equal(dbr_yamux_expire(t->y, 60999), 0);
    expect_no_event(t);
    assert_int_equal(dbr_yamux_expire(t->y, 61000), 0);
    expect_event(t, DBR_YAMUX_RESET, 1);
    flush(t, true);
    expect_frame(t, WINDOW, RST, 1, 0);
    assert_int_equal(dbr_yamux_deadline(t->y), DBR_TIME_NEVER);
    session_free(t);
}

static void a_burst_of_events_is_drained_in_order(void **state)
{
    (void)state;
    struct session *t = session_new(false);
    (void)give_stream(t, 1);
    for (uint32_t i = 1; i <= 600; i++) {
        assert_int_equal(give_frame(t, DATA, 0, 1, i % 7 + 1), 0);
    }
    for (uint32_t i = 1; i <= 600; i++) {
        struct dbr_yamux_event e = next_event(t);
        assert_int_equal(e.data.len, i % 7 + 1);
    }
    expect_no_event(t);
    assert_int_equal(give_frame(t, DATA, FIN, 1, 9), 0); /* and goes on afterwards */
    expect_event(t, DBR_YAMUX_DATA, 1);
    expect_event(t, DBR_YAMUX_FINISHED, 1);
    session_free(t);
}

static void an_urgent_stream_overtakes_all_others(void **state)
{
    (void)state;
    static const uint8_t bulk[100000];
    struct session *t = session_new(true);
    struct dbr_yamux_stream *s[4];
    for (int i = 0; i < 4; i++) {
        assert_int_equal(dbr_yamux_open(t->y, &s[i], t->now), 0);
        assert_int_equal(
            dbr_yamux_send(t->y, s[i], dbr_bytes(bulk, i == 3 ? 32 : sizeof(bulk))), 0);
    }
    dbr_yamux_urge(t->y, s[3]);
    t->out_len = dbr_yamux_fill(t->y, t->out, 65000, true);
    t->at = 0;
    expect_frame(t, DATA, SYN, dbr_yamux_id(s[3]), 32);
    expect_frame(t, DATA, SYN, dbr_yamux_id(s[0]), 32768);
    /* Also when it becomes ready behind them. */
    assert_int_equal(dbr_yamux_send(t->y, s[3], dbr_bytes(bulk, 32)), 0);
    t->out_len = dbr_yamux_fill(t->y, t->out, 65000, true);
    t->at = 0;
    expect_frame(t, DATA, 0, dbr_yamux_id(s[3]), 32);
    session_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(linger_ends_in_a_reset),
        cmocka_unit_test(a_burst_of_events_is_drained_in_order),
        cmocka_unit_test(an_urgent_stream_overtakes_all_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* What conn/session.h promises. Each test runs with QUIC and with the stack. */
#include "steps.h"

static const enum link_kind kinds[] = {LINK_QUIC, LINK_STACK};

static int set_up(void **state)
{
    *state = connected(*(const enum link_kind *)*state);
    return 0;
}

static int tear_down(void **state)
{
    struct link *l = *state;
    int err = l->side[0].err != 0 ? l->side[0].err : l->side[1].err;
    link_destroy(l);
    return err;
}

static void both_sides_know_their_peer(void **state)
{
    struct link *l = *state;
    assert_true(dbr_peer_id_equal(&l->side[0].peer, &l->side[1].id));
    assert_true(dbr_peer_id_equal(&l->side[1].peer, &l->side[0].id));
}

static void a_request_behind_the_proposal_is_answered_and_both_close(void **state)
{
    struct link *l = *state;
    for (int side = 0; side < 2; side++) {
        struct dbr_session *asking = l->side[side].session;
        uint32_t stream = open_stream(l, side);
        dbr_buf_clear(&l->side[0].data);
        dbr_buf_clear(&l->side[1].data);
        assert_int_equal(dbr_session_send_message(asking, stream, dbr_bytes_str("ask")),
                         0);
        assert_int_equal(dbr_session_queued(asking, stream), 4);
        dbr_session_finish(asking, stream);
        assert_int_equal(send_text(l, side, stream, "no"), DEBROS_ENOTFOUND);
        link_run(l, 100);
        assert_data(l, 1 - side, "\3ask");
        assert_events(l, side, OPENED, 1);
        assert_events(l, side, CLOSED, side);
        uint32_t theirs = l->side[1 - side].stream_of[DBR_SESSION_FINISHED];
        assert_int_equal(send_text(l, 1 - side, theirs, "answer"), 0);
        dbr_session_finish(l->side[1 - side].session, theirs);
        link_run(l, 100);
        assert_data(l, side, "answer");
        for (int i = 0; i < 2; i++) {
            assert_events(l, i, FINISHED, side + 1);
            assert_events(l, i, CLOSED, side + 1);
            assert_events(l, i, RESET, 0);
        }
    }
}

static void an_unknown_protocol_is_refused(void **state)
{
    struct link *l = *state;
    l->side[1].speaks = "/other/1.0.0";
    uint32_t stream = open_stream(l, 0);
    assert_int_equal(send_text(l, 0, stream, "lazy and lost"), 0);
    link_run(l, 100);
    assert_events(l, 0, REFUSED, 1);
    assert_events(l, 1, DATA, 0);
    assert_int_equal(send_text(l, 0, stream, "x"), DEBROS_ENOTFOUND);
}

static void a_negotiation_times_out(void **state)
{
    struct link *l = *state;
    l->side[1].is_asleep = true;
    (void)open_stream(l, 0);
    link_run(l, 9990);
    assert_events(l, 0, RESET, 0);
    link_run(l, 20);
    assert_events(l, 0, RESET, 1);
}

static void a_reset_reaches_the_other_side_also_after_a_finish(void **state)
{
    struct link *l = *state;
    uint32_t stream[2];
    for (size_t i = 0; i < 2; i++) {
        open_both(l, stream);
        if (i == 1) {
            dbr_session_finish(l->side[0].session, stream[0]);
            link_run(l, 100);
        }
        dbr_session_reset(l->side[0].session, stream[0]);
        assert_int_equal(send_text(l, 1, stream[1], "late"), 0);
        link_run(l, 100);
        assert_events(l, 1, RESET, i + 1);
        assert_events(l, 0, RESET, 0);
        assert_events(l, 0, DATA, 0);
        assert_int_equal(send_text(l, 1, stream[1], "x"), DEBROS_ENOTFOUND);
    }
}

static void a_reset_answers_incoming_although_the_peer_has_reset_too(void **state)
{
    struct link *l = *state;
    struct dbr_session_event event;
    l->side[1].is_asleep = true;
    uint32_t stream = open_stream(l, 0);
    link_run(l, 100);
    dbr_session_reset(l->side[0].session, stream);
    link_run(l, 100);
    if (dbr_session_poll(l->side[1].session, &event)) { /* the stack says nothing */
        assert_int_equal(event.type, DBR_SESSION_INCOMING);
        dbr_session_reset(l->side[1].session, event.stream);
    }
    assert_false(dbr_session_poll(l->side[1].session, &event));
}

static void an_unconsumed_stream_stops_at_its_window_and_not_the_others(void **state)
{
    struct link *l = *state;
    enum { N = 40, SIZE = 400000, WINDOW = 262144, PROPOSAL = 20 + sizeof(ECHO) + 1 };
    uint32_t slow[N][2];
    uint32_t fast[2];
    l->side[1].holds = l->side[1].discards = true;
    for (int i = 0; i < N; i++) {
        open_both(l, slow[i]);
        assert_int_equal(send_zeros(l, 0, slow[i][0], SIZE), 0);
        assert_int_equal(send_text(l, 0, slow[i][0], "x"), DEBROS_EBUSY);
    }
    link_run(l, 1000);
    assert_int_equal(l->side[1].received, N * (WINDOW - PROPOSAL));
    assert_int_equal(dbr_session_queued(l->side[0].session, slow[0][0]),
                     SIZE - WINDOW + PROPOSAL);
    assert_events(l, 0, WRITABLE, N);
    open_both(l, fast);
    assert_int_equal(send_text(l, 0, fast[0], "fast"), 0);
    dbr_session_consume(l->side[1].session, slow[0][1], WINDOW - PROPOSAL);
    link_run(l, 1000);
    assert_int_equal(l->side[1].received, (N - 1) * (WINDOW - PROPOSAL) + SIZE + 4);
}

static void streams_take_turns_and_an_urgent_one_is_first(void **state)
{
    struct link *l = *state;
    struct dbr_session *session = l->side[0].session;
    struct dbr_session_event event;
    uint32_t stream[3][2];
    for (int i = 0; i < 3; i++) {
        open_both(l, stream[i]);
    }
    assert_int_equal(send_zeros(l, 0, stream[0][0], 2000000), 0);
    assert_int_equal(send_zeros(l, 0, stream[1][0], 2000000), 0);
    assert_int_equal(send_text(l, 0, stream[2][0], "ping"), 0);
    dbr_session_urge(session, stream[2][0]);
    l->side[1].is_asleep = true;
    link_run(l, 6);
    assert_true(dbr_session_poll(l->side[1].session, &event));
    assert_int_equal(event.stream, stream[2][1]);
    l->side[1].is_asleep = false;
    for (int i = 0; i < 1000 && dbr_session_queued(session, stream[0][0]) > 0; i++) {
        link_run(l, 1);
    }
    assert_int_equal(dbr_session_queued(session, stream[0][0]), 0);
    assert_in_range(dbr_session_queued(session, stream[1][0]), 0, 600000);
}

static void a_finished_stream_waits_a_minute_for_the_peer(void **state)
{
    struct link *l = *state;
    uint32_t stream[2];
    open_both(l, stream);
    dbr_session_finish(l->side[0].session, stream[0]);
    link_run(l, 50000);
    assert_int_equal(send_text(l, 1, stream[1], "still here"), 0);
    link_run(l, 59000);
    assert_events(l, 0, RESET, 0);
    link_run(l, 2000);
    assert_events(l, 0, RESET, 1);
    assert_events(l, 1, RESET, 1);
}

static void the_place_of_an_ended_stream_is_free_at_once(void **state)
{
    struct link *l = *state;
    uint32_t streams[128];
    uint32_t other;
    for (size_t round = 1; round <= 3; round++) {
        for (size_t i = 0; i < DBR_COUNT(streams); i++) {
            streams[i] = open_stream(l, 0);
        }
        assert_int_equal(dbr_session_open(l->side[0].session, &other, dbr_bytes_str(ECHO),
                                          link_now(l)),
                         DEBROS_ELIMIT);
        link_run(l, 200);
        assert_events(l, 0, OPENED, round * DBR_COUNT(streams));
        for (size_t i = 0; i < DBR_COUNT(streams); i++) {
            dbr_session_reset(l->side[0].session, streams[i]);
        }
        link_run(l, l->kind == LINK_QUIC ? 0 : 10); /* yamux counts until the poll */
    }
}

#define BOTH(test)                                                                       \
    {#test " (QUIC)", test, set_up, tear_down, (void *)&kinds[0]},                       \
    {                                                                                    \
        #test " (stack)", test, set_up, tear_down, (void *)&kinds[1]                     \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        BOTH(both_sides_know_their_peer),
        BOTH(a_request_behind_the_proposal_is_answered_and_both_close),
        BOTH(an_unknown_protocol_is_refused),
        BOTH(a_negotiation_times_out),
        BOTH(a_reset_reaches_the_other_side_also_after_a_finish),
        BOTH(a_reset_answers_incoming_although_the_peer_has_reset_too),
        BOTH(an_unconsumed_stream_stops_at_its_window_and_not_the_others),
        BOTH(streams_take_turns_and_an_urgent_one_is_first),
        BOTH(a_finished_stream_waits_a_minute_for_the_peer),
        BOTH(the_place_of_an_ended_stream_is_free_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

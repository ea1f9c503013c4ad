/* QUIC sessions on networks that lose, repeat and reorder, and whose paths change. */
#include "base/alloc.h"
#include "fault.h"
#include "quic/internal.h"
#include "sample.h"
#include "steps.h"
#include "tls/tls.h"

static struct dbr_quic_session *inside(struct link *l, int side)
{
    return DBR_CONTAINER_OF(l->side[side].session, struct dbr_quic_session, session);
}

static struct link *bad_link(uint64_t seed)
{
    struct link *l = link_create(LINK_QUIC, seed);
    l->loss_percent = 10;
    l->repeat_percent = 10;
    l->jitter_us = 8000;
    l->sends_retries = seed % 2 == 0;
    for (int i = 0; i < 2; i++) {
        l->side[i].config.limits.negotiate_ms = 100000;
    }
    assert_true(link_connect(l));
    return l;
}

/* Returns the virtual milliseconds that it takes. */
static uint64_t transfer(struct link *l, size_t len)
{
    uint32_t stream[2];
    open_both(l, stream);
    uint64_t total = l->side[1].received + len;
    dbr_time start = link_now(l);
    l->side[1].discards = true;
    assert_int_equal(send_zeros(l, 0, stream[0], len), 0);
    while (l->side[1].received < total && link_now(l) - start < 20000) {
        link_run(l, 1);
    }
    assert_int_equal(l->side[1].received, total);
    return link_now(l) - start;
}

static void bytes_arrive_in_order_on_a_bad_network(void **state)
{
    (void)state;
    enum { TOTAL = 400000 };
    static uint8_t bytes[TOTAL];
    for (uint64_t seed = 0; seed < (test_is_brief() ? 10 : 300); seed++) {
        struct link *l = bad_link(seed);
        struct dbr_session *session = l->side[seed / 2 % 2].session;
        struct link_side *to = &l->side[1 - seed / 2 % 2];
        uint32_t stream = open_stream(l, (int)(seed / 2 % 2));
        dbr_rng_fill(&l->rng, bytes, TOTAL);
        for (size_t at = 0, i = 0; at < TOTAL && i < 100000; i++) {
            size_t len = dbr_rng_below(&l->rng, 1u << dbr_rng_below(&l->rng, 16));
            len = len < TOTAL - at ? len : TOTAL - at;
            at += dbr_session_send(session, stream, dbr_bytes(bytes + at, len)) ? 0 : len;
            link_run(l, dbr_rng_below(&l->rng, 20));
        }
        dbr_session_finish(session, stream);
        link_run(l, 40000);
        assert_int_equal(to->n_events[DBR_SESSION_FINISHED], 1);
        assert_int_equal(to->data.len, TOTAL);
        assert_memory_equal(to->data.data, bytes, TOTAL);
        link_destroy(l);
    }
}

static void act_at_random(struct link *l)
{
    int side = (int)dbr_rng_below(&l->rng, 2);
    struct dbr_session *session = l->side[side].session;
    uint32_t stream = inside(l, side)->last_id - (uint32_t)dbr_rng_below(&l->rng, 6);
    switch (dbr_rng_below(&l->rng, 6)) {
    case 0:
        (void)dbr_session_open(session, &stream, dbr_bytes_str(ECHO), link_now(l));
        break;
    case 1:
        dbr_session_finish(session, stream);
        break;
    case 2:
        dbr_session_reset(session, stream);
        break;
    case 3:
        link_run(l, dbr_rng_below(&l->rng, 30));
        break;
    default:
        (void)send_zeros(l, side, stream, dbr_rng_below(&l->rng, 3000));
    }
}

static void whatever_the_owners_do_nothing_is_left(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < (test_is_brief() ? 20 : 500); seed++) {
        struct link *l = bad_link(seed);
        for (int i = 0; i < 600; i++) {
            act_at_random(l);
        }
        link_run(l, 5000);
        for (uint32_t id = 1; id <= 600; id++) {
            dbr_session_reset(l->side[0].session, id);
            dbr_session_reset(l->side[1].session, id);
        }
        l->loss_percent = 0;
        link_run(l, 20000);
        for (int side = 0; side < 2; side++) {
            assert_int_equal(l->side[side].err, 0);
            assert_null(inside(l, side)->streams);
            assert_in_range(inside(l, side)->n_forgotten, 0, DBR_NGTCP2_IS_OLD ? 0 : 3);
            assert_int_equal(inside(l, side)->unacked + inside(l, side)->unsent, 0);
            assert_int_equal(
                ngtcp2_conn_get_streams_bidi_left(inside(l, side)->handshake.conn), 128);
        }
        link_destroy(l);
    }
}

static void a_seed_repeats(void **state)
{
    (void)state;
    size_t n_datagrams[2];
    for (int i = 0; i < 2; i++) {
        struct link *l = bad_link(5);
        for (int k = 0; k < 600; k++) {
            act_at_random(l);
        }
        n_datagrams[i] = l->side[0].n_datagrams * 100000 + l->side[1].n_datagrams;
        link_destroy(l);
    }
    assert_int_equal(n_datagrams[0], n_datagrams[1]);
}

/* The network has no limit here, so only windows and pacing cost round trips. */
static void neither_the_clock_nor_pacing_throttles(void **state)
{
    (void)state;
    static const uint64_t round_trips_us[] = {100, 700, 1500, 50000};
    for (size_t i = 0; i < DBR_COUNT(round_trips_us); i++) {
        struct link *l = link_create(LINK_QUIC, i);
        l->delay_us = round_trips_us[i] / 2;
        assert_true(link_connect(l));
        assert_in_range(transfer(l, 16u << 20) * 1000 / round_trips_us[i], 1, 60);
        assert_in_range(l->side[0].largest_batch, 60000, DBR_QUIC_BATCH_MAX);
        assert_in_range(l->side[1].largest_arrived, 1400, 1452);
        link_destroy(l);
    }
}

static void datagrams_on_loopback_are_large_unless_they_get_lost(void **state)
{
    (void)state;
    struct link *l = link_create(LINK_QUIC, 1);
    l->side[0].endpoint.ip[0] = l->side[1].endpoint.ip[0] = 127;
    l->mtu = 65000;
    assert_true(link_connect(l));
    (void)transfer(l, 1000000);
    assert_in_range(l->side[1].largest_arrived, 31000, DBR_QUIC_DATAGRAM_MAX);
    l->mtu = 1200;
    (void)transfer(l, 1000000);
    link_destroy(l);
}

static void a_path_that_becomes_narrow_is_still_used(void **state)
{
    (void)state;
    struct link *l = connected(LINK_QUIC);
    (void)transfer(l, 1000000);
    l->mtu = 1200;
    assert_in_range(transfer(l, 1000000), 1000, 5000);
    link_destroy(l);
}

static void a_dialer_with_a_new_port_keeps_its_connection(void **state)
{
    (void)state;
    struct link *l = connected(LINK_QUIC);
    for (int i = 0; i < 4; i++) { /* also back to an old one */
        l->side[0].endpoint.port ^= 1;
        (void)transfer(l, 100000);
        assert_int_equal(l->side[1].quic->remote(l->side[1].session).port,
                         l->side[0].endpoint.port);
    }
    link_destroy(l);
}

static void a_copy_of_a_datagram_moves_nothing(void **state)
{
    (void)state;
    struct link *l = connected(LINK_QUIC);
    struct dbr_endpoint other = l->side[0].endpoint;
    struct dbr_buf copy = {0};
    link_run(l, 1000);
    (void)open_stream(l, 0);
    link_flush(l, 0);
    assert_int_equal(link_intercept(l, &copy), 1);
    link_deliver(l, 1, dbr_bytes(copy.data, copy.len), &other);
    dbr_time received_at = link_now(l);
    l->now_us += 5000;
    other.port++;
    link_deliver(l, 1, dbr_bytes(copy.data, copy.len), &other);
    assert_int_equal(l->side[1].quic->remote(l->side[1].session).port, other.port - 1);
    assert_int_equal(l->side[1].quic->received_at(l->side[1].session), received_at);
    dbr_buf_finish(&copy);
    link_destroy(l);
}

static void a_dialer_with_a_new_ip_address_times_out(void **state)
{
    (void)state;
    struct link *l = connected(LINK_QUIC);
    l->side[0].endpoint.ip[3] = 99;
    (void)open_stream(l, 0);
    link_run(l, 80000);
    assert_events(l, 1, INCOMING, 0);
    assert_ended(l, 0, DEBROS_ETIMEDOUT, "stopped to answer");
    assert_ended(l, 1, DEBROS_ETIMEDOUT, "stopped to answer");
    link_destroy(l);
}

static void an_idle_connection_stays_and_keeps_its_mapping(void **state)
{
    (void)state;
    struct link *l = connected(LINK_QUIC);
    for (int i = 0; i < 30; i++) {
        size_t before = l->side[0].n_datagrams;
        link_run(l, 11000);
        assert_in_range(l->side[0].n_datagrams - before, 1, 10);
    }
    assert_int_equal(l->side[0].err | l->side[1].err, 0);
    link_destroy(l);
}

static void goaway_sends_what_is_queued_and_closes(void **state)
{
    (void)state;
    struct link *l = connected(LINK_QUIC);
    uint32_t stream = open_stream(l, 0);
    assert_int_equal(send_zeros(l, 0, stream, 100000), 0);
    dbr_session_goaway(l->side[0].session);
    l->side[1].is_asleep = true;
    link_run(l, 200);
    assert_true(l->side[0].quic->is_closed(l->side[0].session));
    assert_ended(l, 1, DEBROS_EUNREACHABLE, "the peer closed the connection");
    l->side[1].is_asleep = false;
    link_poll(l, 1);
    assert_int_equal(l->side[1].received, 100000);
    assert_int_equal(
        dbr_session_open(l->side[1].session, &stream, dbr_bytes_str(ECHO), link_now(l)),
        DEBROS_EUNREACHABLE);
    link_destroy(l);
}

static void goaway_waits_a_second_at_most(void **state)
{
    (void)state;
    struct link *l = connected(LINK_QUIC);
    (void)open_stream(l, 0);
    l->side[1].is_mute = true;
    dbr_session_goaway(l->side[0].session);
    link_run(l, 990);
    assert_false(l->side[0].quic->is_closed(l->side[0].session));
    link_run(l, 20);
    assert_true(l->side[0].quic->is_closed(l->side[0].session));
    link_destroy(l);
}

static void a_restarted_listener_ends_the_old_connection_at_once(void **state)
{
    (void)state;
    struct link *l = connected(LINK_QUIC);
    struct link_side *listener = &l->side[1];
    link_run(l, 1000);
    dbr_session_destroy(listener->session);
    listener->session = NULL;
    dbr_tls_quic_destroy(listener->quic);
    listener->quic = dbr_tls_quic_create(&listener->keys);
    (void)open_stream(l, 0);
    link_run(l, 11);
    assert_ended(l, 0, DEBROS_EUNREACHABLE, "does not know the connection");
    link_destroy(l);
}

static void unacknowledged_bytes_count_as_memory(void **state)
{
    (void)state;
    struct link *l = connected(LINK_QUIC);
    struct link_side *s = &l->side[0];
    assert_int_equal(s->quic->memory(s->session), 0);
    (void)transfer(l, 1000000);
    link_run(l, 100);
    size_t idle = s->quic->memory(s->session);
    uint32_t stream = s->stream_of[DBR_SESSION_OPENED];
    assert_int_equal(send_zeros(l, 0, stream, 100000), 0);
    link_run(l, 9);
    assert_int_equal(dbr_session_queued(s->session, stream), 0);
    assert_in_range(s->quic->memory(s->session), idle + 100000, idle + 200000);
    link_run(l, 100);
    assert_in_range(s->quic->memory(s->session), 0, idle + 50000);
    link_destroy(l);
}

/* go-libp2p does it after 100 packets, and ngtcp2 after some millions. */
static void both_sides_can_update_their_keys(void **state)
{
    (void)state;
    struct link *l = connected(LINK_QUIC);
    l->jitter_us = 3000;
    for (int i = 0; i < 6; i++) {
        struct dbr_quic_session *q = inside(l, i / 3);
        (void)transfer(l, 100000);
        link_run(l, 1000);
        (void)open_stream(l, i / 3);
        link_run(l, 0);
        assert_int_equal(ngtcp2_conn_initiate_key_update(q->handshake.conn, q->ts), 0);
        link_run(l, 100);
    }
    (void)transfer(l, 100000);
    link_destroy(l);
}

static void the_ids_of_streams_start_again(void **state)
{
    (void)state;
    struct link *l = connected(LINK_QUIC);
    uint32_t first[2];
    uint32_t next[2];
    open_both(l, first);
    inside(l, 0)->last_id = inside(l, 1)->last_id = UINT32_MAX;
    open_both(l, next);
    assert_int_equal(next[0], first[0] + 1);
    assert_int_equal(next[1], first[1] + 1);
    link_destroy(l);
}

static void a_heap_that_fails_ends_only_the_session(void **state)
{
    (void)state;
    bool has_failed = true;
    for (size_t n = 0; has_failed; n++) {
        struct link *l = link_create(LINK_QUIC, 1);
        uint32_t stream;
        fault_after(n);
        link_start(l);
        link_run(l, 50);
        if (l->side[0].err == 0 &&
            dbr_session_open(l->side[0].session, &stream, dbr_bytes_str(ECHO),
                             link_now(l)) == 0) {
            (void)send_zeros(l, 0, stream, 20000);
            link_run(l, 50);
        }
        has_failed = fault_off();
        assert_true(has_failed || l->side[1].received == 20000);
        for (int i = 0; i < 2; i++) {
            assert_true(l->side[i].err == 0 || l->side[i].err == DEBROS_ENOMEM ||
                        l->side[i].err == DEBROS_EUNREACHABLE);
            dbr_session_destroy(l->side[i].session);
            l->side[i].session = NULL;
            assert_int_equal(link_transport(l, i)->reserve.used, 0);
        }
        link_destroy(l);
    }
}

/* The limit of AES is 2^23 packets, so the test lowers it. */
static void a_key_is_replaced_at_its_limit(void **state)
{
    (void)state;
    enum { LIMIT = 200 };
    struct link *l = connected(LINK_QUIC);
    ngtcp2_conn *conn = inside(l, 0)->handshake.conn;
    ngtcp2_crypto_ctx *ciphers = (ngtcp2_crypto_ctx *)ngtcp2_conn_get_crypto_ctx(conn);
    assert_true(ciphers->max_encryption >= 1U << 23);
    ciphers->max_encryption = LIMIT;
    while (l->side[0].n_datagrams < 5 * LIMIT) {
        link_run(l, 1000);
        (void)transfer(l, 50000);
    }
    /* The limit counts: a key that cannot be replaced in time ends the connection. */
    ciphers->max_encryption = 1;
    assert_int_equal(send_zeros(l, 0, open_stream(l, 0), 50000), 0);
    link_run(l, 100);
    assert_int_not_equal(l->side[0].err, 0);
    link_destroy(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bytes_arrive_in_order_on_a_bad_network),
        cmocka_unit_test(whatever_the_owners_do_nothing_is_left),
        cmocka_unit_test(a_seed_repeats),
        cmocka_unit_test(neither_the_clock_nor_pacing_throttles),
        cmocka_unit_test(datagrams_on_loopback_are_large_unless_they_get_lost),
        cmocka_unit_test(a_path_that_becomes_narrow_is_still_used),
        cmocka_unit_test(a_dialer_with_a_new_port_keeps_its_connection),
        cmocka_unit_test(a_copy_of_a_datagram_moves_nothing),
        cmocka_unit_test(a_dialer_with_a_new_ip_address_times_out),
        cmocka_unit_test(an_idle_connection_stays_and_keeps_its_mapping),
        cmocka_unit_test(goaway_sends_what_is_queued_and_closes),
        cmocka_unit_test(goaway_waits_a_second_at_most),
        cmocka_unit_test(a_restarted_listener_ends_the_old_connection_at_once),
        cmocka_unit_test(unacknowledged_bytes_count_as_memory),
        cmocka_unit_test(both_sides_can_update_their_keys),
        cmocka_unit_test(the_ids_of_streams_start_again),
        cmocka_unit_test(a_heap_that_fails_ends_only_the_session),
        cmocka_unit_test(a_key_is_replaced_at_its_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

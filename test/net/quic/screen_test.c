/* A peer that has the keys, and sends frames that an honest one does not. Without their
 * guards, most of these end the process in ngtcp2. */
#include "steps.h"

#define ID(byte) "08 " byte "00000000000000 " byte "000000000000000000000000000000"

static void forge(struct link *l, int side, enum link_packet type, const char *hex)
{
    struct test_bytes frames = test_hex(hex);
    link_forge(l, side, type, test_view(frames));
}

static struct link *forgeable(void)
{
    struct link *l = link_create(LINK_QUIC, 1);
    link_remove_ciphers(l);
    return l;
}

/* From now on only forged packets reach `side`. */
static struct link *taken_over(int side)
{
    struct link *l = forgeable();
    assert_true(link_connect(l));
    link_run(l, 1000);
    l->side[1 - side].is_mute = true;
    return l;
}

/* The dialer has the whole flight of the listener, and has not written since. */
static struct link *early_dialer(void)
{
    struct link *l = forgeable();
    struct dbr_buf datagram = {0};
    link_start(l);
    for (int from = 0; from < 2; from++) {
        link_flush(l, from);
        while (link_intercept(l, &datagram) >= 0) {
            link_deliver(l, 1 - from, dbr_bytes(datagram.data, datagram.len),
                         &l->side[from].endpoint);
        }
    }
    l->side[1].is_mute = true;
    dbr_buf_finish(&datagram);
    return l;
}

static void an_id_that_is_retired_and_comes_again_is_ignored(void **state)
{
    (void)state;
    for (int side = 0; side < 2; side++) {
        struct link *l = taken_over(side);
        forge(l, side, LINK_SHORT, "18 09 09" ID("09"));
        forge(l, side, LINK_SHORT, "18 05 00" ID("05"));
        forge(l, side, LINK_SHORT, "18 05 00" ID("05"));
        link_run(l, 10);
        assert_int_equal(l->side[side].err, 0);
        link_destroy(l);
    }
}

static void handshake_done_before_our_finished_confirms_nothing(void **state)
{
    (void)state;
    struct link *l = early_dialer();
    forge(l, 0, LINK_SHORT, "1e");
    forge(l, 0, LINK_SHORT, "01");
    link_run(l, 100);
    assert_events(l, 0, SECURED, 0);
    forge(l, 0, LINK_SHORT, "1e");
    link_run(l, 1);
    assert_events(l, 0, SECURED, 1);
    link_destroy(l);
}

/* Its answers to PINGs fill the congestion window, so it cannot send its Finished. */
static void handshake_done_for_a_blocked_dialer_does_no_harm(void **state)
{
    (void)state;
    struct link *l = forgeable();
    struct dbr_buf flight = {0};
    ngtcp2_pkt_hd header;
    link_start(l);
    link_run(l, 6);
    l->side[0].is_mute = l->side[1].is_mute = true;
    assert_int_equal(link_intercept(l, &flight), 0);
    size_t at = (size_t)ngtcp2_pkt_decode_hd_long(&header, flight.data, flight.len) + 1;
    assert_int_equal(flight.data[at], 2);
    memset(flight.data + at, 0, 5); /* no ACK */
    l->side[0].forged = 10;
    for (int i = 0; i < 20; i++) {
        forge(l, 0, LINK_INITIAL, "01");
        link_flush(l, 0);
    }
    link_deliver(l, 0, dbr_bytes(flight.data, flight.len), &l->side[1].endpoint);
    link_flush(l, 0);
    forge(l, 0, LINK_SHORT, "1e");
    link_run(l, 3000);
    assert_int_equal(l->side[0].err, 0);
    dbr_buf_finish(&flight);
    link_destroy(l);
}

/* No Initial packet has room for both the token and the ClientHello. */
static void a_retry_with_a_huge_token_ends_only_the_dial(void **state)
{
    (void)state;
    static const uint8_t token[1400];
    for (size_t len = 1080; len < 1180; len += 3) {
        struct link *l = link_create(LINK_QUIC, 1);
        struct dbr_buf first = {0};
        uint8_t retry[1500];
        ngtcp2_pkt_hd header;
        link_start(l);
        link_flush(l, 0);
        l->side[0].is_mute = true;
        assert_int_equal(link_intercept(l, &first), 1);
        assert_true(ngtcp2_pkt_decode_hd_long(&header, first.data, first.len) > 0);
        ngtcp2_ssize size =
            link_transport(l, 1)->tls.write_retry(retry, sizeof(retry), 1, &header.scid,
                                                  &header.scid, &header.dcid, token, len);
        link_deliver(l, 0, dbr_bytes(retry, (size_t)size), &l->side[1].endpoint);
        link_run(l, 11000);
        assert_int_not_equal(l->side[0].err, 0);
        dbr_buf_finish(&first);
        link_destroy(l);
    }
}

static void the_first_id_is_not_retired_before_our_finished(void **state)
{
    (void)state;
    struct link *l = early_dialer();
    forge(l, 0, LINK_SHORT, "18 01 01" ID("01"));
    link_run(l, 100);
    assert_int_equal(l->side[0].err, 0);
    link_destroy(l);
}

static void a_late_packet_cannot_confirm_the_ack_of_the_newest(void **state)
{
    (void)state;
    for (enum link_packet type = LINK_INITIAL; type <= LINK_SHORT; type++) {
        struct link *l = type == LINK_SHORT ? taken_over(1) : forgeable();
        struct dbr_buf datagram = {0};
        if (type != LINK_SHORT) { /* the listener has only the first datagram */
            link_start(l);
            link_run(l, 6);
            l->side[0].is_mute = true;
        }
        while (link_intercept(l, &datagram) >= 0) {
        }
        forge(l, 1, type, "01");
        link_flush(l, 1);
        assert_int_equal(link_intercept(l, &datagram), 0);
        uint8_t ours = type == LINK_SHORT ? datagram.data[17] : 1; /* its number */
        const uint8_t ack[] = {2, ours, 0, 0, ours, 1};
        l->side[1].forged -= 2;
        link_forge(l, 1, type, dbr_bytes(ack, sizeof(ack)));
        link_run(l, 100);
        assert_int_equal(l->side[1].err, 0);
        dbr_buf_finish(&datagram);
        link_destroy(l);
    }
}

static void a_key_update_of_tls_is_ignored(void **state)
{
    (void)state;
    for (int side = 0; side < 2; side++) {
        struct link *l = taken_over(side);
        forge(l, side, LINK_SHORT, "06 00 05 18 000001 01");
        link_run(l, 10);
        assert_int_equal(l->side[side].err, 0);
        link_destroy(l);
    }
}

static void an_unknown_frame_ends_the_connection(void **state)
{
    (void)state;
    struct link *l = taken_over(1);
    forge(l, 1, LINK_SHORT, "2a 00 00"); /* ngtcp2 0.12 takes it for STREAM */
    assert_ended(l, 1, DEBROS_EPROTO, "unknown QUIC frame");
    link_destroy(l);
}

static void a_peer_cannot_exceed_its_limits(void **state)
{
    (void)state;
    static const char *const frames[] = {
        "0a 4200 01 00",        /* stream 129 */
        "0a 02 01 00",          /* a stream of one direction */
        "0e 00 80040000 01 00", /* a byte beyond the window */
    };
    for (size_t i = 0; i < DBR_COUNT(frames); i++) {
        struct link *l = taken_over(1);
        forge(l, 1, LINK_SHORT, frames[i]);
        assert_int_equal(l->side[1].err, DEBROS_EPROTO);
        link_destroy(l);
    }
}

/* As go-libp2p closes a stream: FIN and STOP_SENDING. */
static void data_of_a_peer_that_does_not_read_is_delivered(void **state)
{
    (void)state;
    struct link *l = taken_over(1);
    forge(l, 1, LINK_SHORT,
          "05 00 00  0b 00 1a 13 2f6d756c746973747265616d2f312e302e300a 03 2f780a 6869");
    link_run(l, 0);
    assert_data(l, 1, "hi");
    assert_events(l, 1, FINISHED, 1);
    dbr_session_finish(l->side[1].session, l->side[1].stream_of[DBR_SESSION_FINISHED]);
    link_run(l, 0);
    assert_events(l, 1, CLOSED, 1);
    assert_events(l, 1, RESET, 0);
    link_destroy(l);
}

static void a_peer_that_confirms_no_reset_meets_a_limit(void **state)
{
    (void)state;
    struct link *l = taken_over(0);
    uint32_t stream;
    forge(l, 0, LINK_SHORT, "12 80100000"); /* it allows a million streams */
    for (int i = 0; i < 5000 && dbr_session_open(l->side[0].session, &stream,
                                                 dbr_bytes_str(ECHO), link_now(l)) == 0;
         i++) {
        link_flush(l, 0);
        dbr_session_reset(l->side[0].session, stream);
    }
    link_run(l, 0);
    assert_ended(l, 0, DEBROS_ELIMIT, "has not confirmed the end");
    link_destroy(l);
}

/* go-libp2p sends a ClientHello that needs two datagrams. */
static void the_parts_of_a_client_hello_can_come_in_any_order(void **state)
{
    (void)state;
    struct link *l = forgeable();
    struct dbr_buf whole = {0};
    uint8_t part[1200] = {0};
    ngtcp2_pkt_hd header;
    link_start(l);
    link_flush(l, 0);
    assert_int_equal(link_intercept(l, &whole), 1);
    size_t at = (size_t)ngtcp2_pkt_decode_hd_long(&header, whole.data, whole.len);
    at += (whole.data[0] & 3u) + 1;
    memcpy(part, whole.data, at);
    part[at - 1]++;                                   /* the packet number */
    memcpy(part + at, (uint8_t[]){6, 0x10, 0x10}, 3); /* CRYPTO, offset, length */
    memcpy(part + at + 3, whole.data + at + 4 + 0x10, 0x10);
    link_deliver(l, 1, dbr_bytes(part, sizeof(part)), &l->side[0].endpoint);
    link_flush(l, 1);
    assert_int_equal(l->side[1].err, 0);
    link_deliver(l, 1, dbr_bytes(whole.data, whole.len), &l->side[0].endpoint);
    link_flush(l, 1);
    size_t answered = 0;
    while (link_intercept(l, &whole) == 0) {
        answered += whole.len;
    }
    assert_int_equal(l->side[1].err, 0);
    assert_in_range(answered, 800, 7200); /* with the certificate */
    dbr_buf_finish(&whole);
    link_destroy(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_id_that_is_retired_and_comes_again_is_ignored),
        cmocka_unit_test(handshake_done_before_our_finished_confirms_nothing),
        cmocka_unit_test(handshake_done_for_a_blocked_dialer_does_no_harm),
        cmocka_unit_test(a_retry_with_a_huge_token_ends_only_the_dial),
        cmocka_unit_test(the_first_id_is_not_retired_before_our_finished),
        cmocka_unit_test(a_late_packet_cannot_confirm_the_ack_of_the_newest),
        cmocka_unit_test(a_key_update_of_tls_is_ignored),
        cmocka_unit_test(an_unknown_frame_ends_the_connection),
        cmocka_unit_test(a_peer_cannot_exceed_its_limits),
        cmocka_unit_test(data_of_a_peer_that_does_not_read_is_delivered),
        cmocka_unit_test(a_peer_that_confirms_no_reset_meets_a_limit),
        cmocka_unit_test(the_parts_of_a_client_hello_can_come_in_any_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* What a node does with a datagram that has no session. */
#include "steps.h"

struct scene {
    struct link *l;
    struct dbr_buf datagram; /* the latest of the dialer */
};

static void take_datagram(struct scene *s)
{
    link_flush(s->l, 0);
    assert_int_equal(link_intercept(s->l, &s->datagram), 1);
}

static int set_up(void **state)
{
    static struct scene s;
    s = (struct scene){link_create(LINK_QUIC, 1)};
    link_start(s.l);
    take_datagram(&s);
    *state = &s;
    return 0;
}

static int tear_down(void **state)
{
    struct scene *s = *state;
    dbr_buf_finish(&s->datagram);
    link_destroy(s->l);
    return 0;
}

static struct dbr_quic_header inspect(struct scene *s)
{
    struct dbr_quic *quic = s->l->side[1].quic;
    struct dbr_quic_header header;
    quic->inspect(quic, &header, dbr_bytes(s->datagram.data, s->datagram.len),
                  &s->l->side[0].endpoint, link_now(s->l));
    return header;
}

static struct test_bytes answer(struct scene *s, enum dbr_quic_answer kind)
{
    struct link_side *listener = &s->l->side[1];
    struct test_bytes out;
    out.len = listener->quic->answer(
        listener->quic, out.data, kind, dbr_bytes(s->datagram.data, s->datagram.len),
        &s->l->side[0].endpoint, &listener->rng, link_now(s->l));
    return out;
}

static void give_answer(struct scene *s, enum dbr_quic_answer kind)
{
    struct test_bytes out = answer(s, kind);
    link_deliver(s->l, 0, test_view(out), &s->l->side[1].endpoint);
}

static void a_retry_proves_one_address_for_a_short_time(void **state)
{
    struct scene *s = *state;
    struct dbr_quic_header first = inspect(s);
    assert_int_equal(first.kind, DBR_QUIC_FIRST);
    assert_false(first.is_proven);
    give_answer(s, DBR_QUIC_ANSWER_RETRY);
    take_datagram(s);
    assert_true(inspect(s).is_proven);
    assert_int_equal(inspect(s).key, first.key);
    assert_int_equal(answer(s, DBR_QUIC_ANSWER_RETRY).len, 0);
    uint8_t *const changes[] = {&s->l->side[0].endpoint.ip[3],
                                (uint8_t *)&s->l->side[0].endpoint.port,
                                s->datagram.data + 42, s->datagram.data + 50};
    for (size_t i = 0; i < DBR_COUNT(changes); i++) {
        *changes[i] ^= 1;
        assert_int_equal(inspect(s).kind, DBR_QUIC_BAD_TOKEN);
        *changes[i] ^= 1;
    }
    s->l->now_us += 10001000;
    assert_int_equal(inspect(s).kind, DBR_QUIC_BAD_TOKEN);
    give_answer(s, DBR_QUIC_ANSWER_BAD_TOKEN);
    assert_ended(s->l, 0, DEBROS_EUNREACHABLE, "code 0xb");
}

static void a_refused_dialer_knows_it_at_once(void **state)
{
    struct scene *s = *state;
    give_answer(s, DBR_QUIC_ANSWER_REFUSE);
    assert_ended(s->l, 0, DEBROS_EUNREACHABLE, "refused the connection");
}

static void the_same_id_from_another_address_has_another_key(void **state)
{
    struct scene *s = *state;
    uint64_t key = inspect(s).key;
    s->l->side[0].endpoint.port++;
    assert_int_not_equal(inspect(s).key, key);
}

static void another_version_gets_the_list_of_ours(void **state)
{
    struct scene *s = *state;
    memcpy(s->datagram.data + 1, "\xff\0\0\x1d", 4); /* draft 29 */
    assert_int_equal(inspect(s).kind, DBR_QUIC_VERSION);
    struct test_bytes out = answer(s, DBR_QUIC_ANSWER_VERSION);
    assert_int_equal(out.len, 1 + 4 + 17 + 17 + 4);
    assert_hex(out.data + 1, 4, "00000000");
    assert_hex(out.data + out.len - 4, 4, "00000001");
    out.data[out.len - 1] = 2;
    link_deliver(s->l, 0, test_view(out), &s->l->side[1].endpoint);
    assert_ended(s->l, 0, DEBROS_EPROTO, "does not speak QUIC v1");
}

static void a_small_datagram_gets_no_session_and_no_answer(void **state)
{
    struct scene *s = *state;
    s->datagram.len = 1199;
    assert_int_equal(inspect(s).kind, DBR_QUIC_INVALID);
    assert_int_equal(answer(s, DBR_QUIC_ANSWER_RETRY).len, 0);
    s->datagram.data[1] = 7;
    assert_int_equal(answer(s, DBR_QUIC_ANSWER_VERSION).len, 0);
}

static void resets_do_not_answer_each_other_forever(void **state)
{
    struct scene *s = *state;
    s->datagram.data[0] = 0x40;
    for (int i = 0; i < 10; i++) {
        struct test_bytes out = answer(s, DBR_QUIC_ANSWER_RESET);
        assert_true(i > 0 || out.len > 0);
        dbr_buf_clear(&s->datagram);
        dbr_buf_add(&s->datagram, out.data, out.len);
    }
    assert_int_equal(s->datagram.len, 0);
}

static void a_listener_sends_little_to_an_address_that_is_not_proven(void **state)
{
    struct scene *s = *state;
    size_t sent = 0;
    struct link *l = s->l;
    link_deliver(l, 1, dbr_bytes(s->datagram.data, s->datagram.len),
                 &l->side[0].endpoint);
    l->side[0].is_mute = true;
    l->delay_us = 60000000;
    link_run(l, 11000);
    assert_ended(l, 1, DEBROS_ETIMEDOUT, "the handshake took too long");
    assert_ended(l, 0, DEBROS_ETIMEDOUT, "no answer");
    while (link_intercept(l, &s->datagram) == 0) {
        sent += s->datagram.len;
    }
    assert_in_range(sent, 1, 3 * 1200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_retry_proves_one_address_for_a_short_time,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_refused_dialer_knows_it_at_once, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_same_id_from_another_address_has_another_key,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(another_version_gets_the_list_of_ours, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_small_datagram_gets_no_session_and_no_answer,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(resets_do_not_answer_each_other_forever, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(
            a_listener_sends_little_to_an_address_that_is_not_proven, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include <stdio.h>

#include "dht/envelope.h"
#include "net.h"
#include "swarm/internal.h"

/* Node 1 knows 2, and 2 knows 3. */
static void three_in_a_row(void)
{
    net_up(3, 3, true);
    net_connect(1, 2);
    net_connect(2, 3);
    pipe_sleep(net_world, 5000);
}

static void a_peer_is_found_through_another(void **state)
{
    (void)state;
    three_in_a_row();
    const struct dbr_peer_id *three = &pipe_node(net_world, 3)->id;
    const struct net_done *done =
        net_wait(1, dbr_dht_find_peer(net_dht(1), 9, three, false, net_world->now));
    assert_int_equal(done->token, 9);
    assert_int_equal(done->status, 0);
    assert_int_equal(done->n_addrs, 1);
    net_down();
}

static void self_lookups_make_the_tables_full(void **state)
{
    (void)state;
    three_in_a_row();
    for (size_t i = 1; i <= 3; i++) {
        assert_int_equal(dbr_dht_table(net_dht(i))->n, 2);
    }
    net_down();
}

static void key_of(size_t number, char out[200])
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    snprintf(out, 200, "/debros/peer/%s",
             dbr_peer_id_text(&pipe_node(net_world, number)->id, id));
}

static void values_travel_and_forged_ones_do_not(void **state)
{
    (void)state;
    char key[200];
    struct dbr_buf envelope = {0};
    three_in_a_row();
    key_of(1, key);
    assert_int_equal(dbr_dht_envelope_seal(&envelope, &net_node(1)->link->signer,
                                           dbr_bytes_str(key), 1, NET_WALL_MS + 3600000,
                                           dbr_bytes_str("hello")),
                     0);
    debros_bytes bytes = dbr_bytes(envelope.data, envelope.len);
    const struct net_done *done = net_wait(
        1, dbr_dht_put(net_dht(1), 1, dbr_bytes_str(key), bytes, net_world->now));
    assert_int_equal(done->status, 0);
    assert_int_equal(done->stored, 2);
    done = net_wait(3, dbr_dht_get(net_dht(3), 2, dbr_bytes_str(key), 1, net_world->now));
    assert_int_equal(done->status, 0);
    assert_memory_equal(done->data, bytes.data, bytes.len);

    /* Node 3 sends the value with one byte changed: 2 resets the stream. */
    struct dbr_dht_message put = {.type = DBR_DHT_PUT_VALUE, .has_record = true};
    struct dbr_buf message = {0};
    uint64_t stream;
    envelope.data[envelope.len - 1] ^= 1;
    put.key = put.record.key = dbr_bytes_str(key);
    put.record.value = bytes;
    assert_int_equal(dbr_dht_message_encode(&message, &put), 0);
    uint64_t refused = dbr_dht_counts(net_dht(2))->refused;
    struct dbr_swarm *swarm = pipe_node(net_world, 3)->swarm;
    const struct dbr_peer_id *two = &pipe_node(net_world, 2)->id;
    pipe_forget(net_world);
    assert_int_equal(dbr_swarm_open(swarm, &stream, two, 0, net_world->now), 0);
    assert_int_equal(dbr_swarm_send(swarm, stream, dbr_bytes(message.data, message.len),
                                    net_world->now),
                     0);
    pipe_run(net_world);
    assert_int_equal(dbr_dht_counts(net_dht(2))->refused, refused + 1);
    const struct pipe_event *closed =
        pipe_event(pipe_node(net_world, 3), DBR_SWARM_STREAM_CLOSED, 0);
    assert_true(closed->event.status < 0);
    dbr_buf_finish(&message);
    dbr_buf_finish(&envelope);
    net_down();
}

static void providers_are_found(void **state)
{
    (void)state;
    debros_bytes key = dbr_bytes_str("a multihash");
    three_in_a_row();
    const struct net_done *done =
        net_wait(1, dbr_dht_provide(net_dht(1), 1, key, net_world->now));
    assert_int_equal(done->status, 0);
    assert_int_equal(done->stored, 2);
    done = net_wait(3, dbr_dht_find_providers(net_dht(3), 2, key, 1, net_world->now));
    assert_int_equal(done->status, 0);
    assert_int_equal(done->n_peers, 1);
    net_down();
}

/* go-libp2p sends several requests on one stream. A half-closed stream is answered and
 * then closed. */
static void one_stream_serves_many_requests(void **state)
{
    (void)state;
    static const uint8_t request[] = {0x08, 4, 0x12, 1, 'x'}; /* FIND_NODE "x" */
    uint64_t stream;
    net_up(2, 1, true);
    net_connect(2, 1);
    struct pipe_node *asker = pipe_node(net_world, 2);
    assert_int_equal(dbr_swarm_open(asker->swarm, &stream, &pipe_node(net_world, 1)->id,
                                    0, net_world->now),
                     0);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(dbr_swarm_send(asker->swarm, stream,
                                        dbr_bytes(request, sizeof(request)),
                                        net_world->now),
                         0);
        pipe_sleep(net_world, i == 0 ? 1000 : 0);
    }
    dbr_swarm_finish(asker->swarm, stream, net_world->now);
    pipe_run(net_world);
    assert_int_equal(pipe_count(asker, DBR_SWARM_STREAM_MESSAGE), 3);
    const struct pipe_event *closed = pipe_event(asker, DBR_SWARM_STREAM_CLOSED, 0);
    assert_non_null(closed);
    assert_int_equal(closed->event.status, 0);
    net_down();
}

static void a_closed_cluster_hears_no_strangers(void **state)
{
    (void)state;
    uint64_t stream;
    net_up(2, 2, false);
    net_connect(1, 2);
    pipe_sleep(net_world, 100);
    assert_int_equal(dbr_dht_table(net_dht(1))->n, 0);
    assert_int_equal(dbr_swarm_open(pipe_node(net_world, 1)->swarm, &stream,
                                    &pipe_node(net_world, 2)->id, 0, net_world->now),
                     0);
    pipe_run(net_world);
    const struct pipe_event *closed =
        pipe_event(pipe_node(net_world, 1), DBR_SWARM_STREAM_CLOSED, 0);
    assert_int_equal(closed->event.status, DEBROS_EPROTO);
    /* When both are members, the table accepts them on the same connection. */
    for (size_t i = 1; i <= 2; i++) {
        const struct dbr_peer_id *other = &pipe_node(net_world, 3 - i)->id;
        dbr_swarm_set_class(pipe_node(net_world, i)->swarm, other, DBR_PEER_MEMBER,
                            net_world->now);
    }
    for (size_t i = 1; i <= 2; i++) {
        dbr_dht_link_identified(net_node(i)->link, &pipe_node(net_world, 3 - i)->id,
                                net_world->now);
        net_drain(i);
    }
    pipe_sleep(net_world, 100);
    assert_int_equal(dbr_dht_table(net_dht(1))->n, 1);
    assert_int_equal(dbr_dht_table(net_dht(2))->n, 1);
    net_down();
}

static size_t addrs_at(size_t at, size_t of)
{
    struct dbr_multiaddr addrs[8];
    return dbr_swarm_known_addrs(pipe_node(net_world, at)->swarm,
                                 &pipe_node(net_world, of)->id, addrs, 8);
}

/* `b` leaves and does not return. */
static void part(size_t a, size_t b)
{
    dbr_dht_link_destroy(net_node(b)->link);
    net_node(b)->link = NULL;
    pipe_node(net_world, b)->down = true;
    dbr_swarm_disconnect(pipe_node(net_world, a)->swarm, &pipe_node(net_world, b)->id,
                         net_world->now);
    pipe_run(net_world);
}

/* The peer and its addresses stay in the table when its connection ends. */
static void whoever_left_is_told_of_for_a_day(void **state)
{
    (void)state;
    struct dbr_dht_link_limits limits;
    dbr_dht_link_limits_default(&limits);
    net_up(2, 0, true);
    net_join(1, true, &limits);
    net_join(2, true, &limits);
    net_connect(1, 2);
    part(1, 2);
    assert_int_equal(addrs_at(1, 2), 1);
    pipe_sleep(net_world, 23u * 3600 * 1000);
    assert_int_equal(addrs_at(1, 2), 1);
    pipe_sleep(net_world, 26u * 3600 * 1000); /* 48 h, for its record is signed */
    assert_int_equal(addrs_at(1, 2), 0);
    net_down();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_peer_is_found_through_another),
        cmocka_unit_test(self_lookups_make_the_tables_full),
        cmocka_unit_test(values_travel_and_forged_ones_do_not),
        cmocka_unit_test(providers_are_found),
        cmocka_unit_test(one_stream_serves_many_requests),
        cmocka_unit_test(a_closed_cluster_hears_no_strangers),
        cmocka_unit_test(whoever_left_is_told_of_for_a_day),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

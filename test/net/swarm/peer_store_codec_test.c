#include "peer_store_fixture.h"

#include "crypto/hash.h"
#include "fault.h"
#include "swarm/peer_store/codec.h"

#define A "/ip4/1.2.3.4/tcp/1"
#define B "/ip4/1.2.3.4/tcp/2"
#define C "/ip4/1.2.3.4/tcp/3"

static struct dbr_peer_store_config config;
static struct dbr_peer_store store; /* of each test anew */
static struct dbr_buf out;          /* and a peer store as bytes */

static int begin(void **state)
{
    (void)state;
    config = store_config();
    out = (struct dbr_buf){0};
    dbr_peer_store_init(&store, &config);
    return 0;
}

static int end(void **state)
{
    (void)state;
    dbr_peer_store_finish(&store);
    dbr_buf_finish(&out);
    return 0;
}

static void encode(dbr_time now)
{
    assert_int_equal(dbr_peer_store_encode(&out, &store, now, WALL + now), 0);
}

/* Starts again with a new clock: the peer store is decoded from the bytes. */
static void restart(dbr_time now, uint64_t wall_ms)
{
    dbr_peer_store_finish(&store);
    dbr_peer_store_init(&store, &config);
    assert_int_equal(dbr_peer_store_decode(&store, view(&out), now, wall_ms), 0);
}

static int decode(debros_bytes bytes)
{
    return dbr_peer_store_decode(&store, bytes, 0, WALL);
}

/* Peer 1 is connected, 2 signed, 3 a hint, 4 configured, 5 configured and found. */
static void fill(void)
{
    struct dbr_peer_id id = id_of(1);
    store_connected(&store, 1, A, 0);
    dbr_peer_store_rtt(&store, &id, 1234);
    store_sign(&store, 2, 77, B, 0);
    store_failed(&store, 2, B);
    store_add(&store, 2, DBR_ADDR_HINT, C, 0);
    store_add(&store, 3, DBR_ADDR_HINT, C, 0);
    store_add(&store, 4, DBR_ADDR_GIVEN, C, 0);
    store_add(&store, 5, DBR_ADDR_GIVEN, C, 0);
    store_connected(&store, 5, C, 0);
    store_disconnected(&store, 5, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

static void of_too_many_the_address_that_works_survives(void **state)
{
    (void)state;
    struct dbr_multiaddr bridges[DBR_ADDRS_LEARNED];
    struct dbr_peer_record record = {
        .peer = id_of(1), .seq = 1, .addrs = bridges, .n_addrs = DBR_COUNT(bridges)};
    for (size_t i = 0; i < DBR_COUNT(bridges); i++) {
        struct dbr_endpoint bridge = {.ip = {1, 2, (uint8_t)i, 1}, .port = 1};
        dbr_multiaddr_from_endpoint(&bridges[i], &bridge);
    }
    assert_int_equal(dbr_peer_store_add_record(&store, &record, false, 0), 0);
    store_add(&store, 1, DBR_ADDR_GIVEN, A, 0);
    store_connected(&store, 1, A, 0);
    encode(0);
    restart(0, WALL);
    assert_int_equal(store_find(&store, 1)->addrs.n, DBR_ADDRS_LEARNED);
    assert_memory_equal(store_dial(&store, 1, 0), A " ", sizeof(A));
}

static void what_we_know_ourselves_survives(void **state)
{
    (void)state;
    fill();
    encode(HOUR);
    restart(5, WALL + 3 * HOUR);
    assert_int_equal(store.n, 3);
    const struct dbr_stored_peer *peer = store_find(&store, 1);
    assert_false(peer->is_connected);
    assert_int_equal(peer->seen_ms, WALL);
    assert_int_equal(peer->rtt_us, 1234);
    assert_int_equal(peer->successes, 1);
    assert_string_equal(store_dial(&store, 1, 5 + 22 * HOUR - 1), A);
    assert_string_equal(store_dial(&store, 1, 5 + 22 * HOUR), "");
    peer = store_find(&store, 2);
    assert_int_equal(peer->seq, 77);
    assert_int_equal(peer->failures, 1);
    assert_string_equal(store_dial(&store, 2, 5 + 45 * HOUR - 1), B);
    assert_string_equal(store_dial(&store, 2, 5 + 45 * HOUR), "");
    assert_int_equal(store_sign(&store, 2, 76, A, 5), DEBROS_ECONFLICT);
    assert_string_equal(store_dial(&store, 5, 5), C);
    assert_true(store_find(&store, 5)->addrs.items[0]->worked);
    assert_int_equal(store_find(&store, 5)->addrs.items[0]->source, DBR_ADDR_IDENTIFIED);
}

static void what_is_over_or_unfit_by_now_is_skipped(void **state)
{
    (void)state;
    dbr_peer_store_finish(&store);
    config.loopback = true;
    dbr_peer_store_init(&store, &config);
    store_add(&store, 1, DBR_ADDR_IDENTIFIED, A, 0);
    store_add(&store, 2, DBR_ADDR_IDENTIFIED, "/ip4/127.0.0.1/tcp/1", 0);
    store_sign(&store, 3, 1, A, 0);
    encode(0);
    config.loopback = false;
    config.self = id_of(1);
    restart(0, WALL);
    assert_null(store_find(&store, 1));
    assert_null(store_find(&store, 2));
    assert_non_null(store_find(&store, 3));
    config.self = id_of(SELF);
    restart(0, WALL + 24 * HOUR);
    assert_int_equal(store.n, 1);
    /* When the clock has gone back, no address lives longer than allowed. */
    restart(0, WALL - 1000 * HOUR);
    assert_string_equal(store_dial(&store, 1, 24 * HOUR), "");
}

static void damage_is_seen_and_nothing_taken(void **state)
{
    (void)state;
    fill();
    encode(0);
    dbr_peer_store_finish(&store);
    dbr_peer_store_init(&store, &config);
    for (size_t bit = 0; bit < out.len * 8; bit++) {
        out.data[bit / 8] ^= (uint8_t)(1u << bit % 8);
        assert_int_equal(decode(view(&out)), DEBROS_EPROTO);
        out.data[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    for (size_t len = 0; len < out.len; len++) {
        assert_int_equal(decode(dbr_bytes(out.data, len)), DEBROS_EPROTO);
    }
    /* An unreadable frame after a readable one, with a correct checksum. */
    out.len -= 4;
    dbr_buf_add(&out, "\x02\x0a\x7f", 3);
    dbr_buf_le32(&out, dbr_crc32c(0, out.data, out.len));
    assert_int_equal(decode(view(&out)), DEBROS_EPROTO);
    assert_int_equal(store.n, 0);
    assert_int_equal(decode(dbr_bytes(out.data, DBR_PEER_STORE_BYTES_MAX + 1)),
                     DEBROS_ELIMIT);
}

static void an_empty_peer_store_is_a_peer_store(void **state)
{
    (void)state;
    encode(0);
    restart(0, WALL);
    assert_int_equal(store.n, 0);
}

static void short_memory_is_an_answer(void **state)
{
    (void)state;
    fill();
    encode(0);
    for (size_t n = 0;; n++) {
        struct dbr_peer_store read;
        struct dbr_buf again = {0};
        dbr_peer_store_init(&read, &config);
        fault_after(n);
        int err = dbr_peer_store_decode(&read, view(&out), 0, WALL);
        int other = dbr_peer_store_encode(&again, &store, 0, WALL);
        bool failed = fault_off();
        dbr_peer_store_finish(&read);
        dbr_buf_finish(&again);
        if (!failed) {
            assert_int_equal(err, 0);
            assert_int_equal(other, 0);
            break;
        }
        assert_true(err != 0 || other == DEBROS_ENOMEM);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_we_know_ourselves_survives),
        TEST(of_too_many_the_address_that_works_survives),
        TEST(what_is_over_or_unfit_by_now_is_skipped),
        TEST(damage_is_seen_and_nothing_taken),
        TEST(an_empty_peer_store_is_a_peer_store),
        TEST(short_memory_is_an_answer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

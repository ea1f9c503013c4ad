#include "peer_store_fixture.h"

#include "fault.h"

#define A "/ip4/1.2.3.4/tcp/1"
#define B "/ip4/1.2.3.4/tcp/2"
#define C "/ip4/1.2.3.4/tcp/3"

static void sources_have_their_times(void **state)
{
    (void)state;
    struct dbr_peer_store_config config = store_config();
    struct dbr_peer_store store;
    dbr_peer_store_init(&store, &config);
    assert_int_equal(dbr_peer_store_deadline(&store), DBR_TIME_NEVER);
    assert_int_equal(store_add(&store, 1, DBR_ADDR_HINT, A, 0), 0);
    assert_int_equal(store_add(&store, 2, DBR_ADDR_IDENTIFIED, A, 0), 0);
    assert_int_equal(store_sign(&store, 3, 1, A, 0), 0);
    assert_int_equal(store_add(&store, 4, DBR_ADDR_GIVEN, A, 0), 0);
    static const dbr_time ends[] = {10 * MINUTE, 24 * HOUR, 48 * HOUR};
    for (uint32_t i = 0; i < 3; i++) {
        assert_string_equal(store_dial(&store, i + 1, ends[i] - 1), A);
        assert_string_equal(store_dial(&store, i + 1, ends[i]), "");
        dbr_peer_store_expire(&store, ends[i] - 1);
        assert_non_null(store_find(&store, i + 1));
        dbr_peer_store_expire(&store, ends[i] + MINUTE);
        assert_null(store_find(&store, i + 1));
    }
    dbr_peer_store_expire(&store, 10000 * (dbr_time)HOUR);
    assert_string_equal(store_dial(&store, 4, 10000 * (dbr_time)HOUR), A);
    dbr_peer_store_finish(&store);
}

static void a_sweep_comes_now_and_then_only(void **state)
{
    (void)state;
    struct dbr_peer_store_config config = store_config();
    struct dbr_peer_store store;
    dbr_peer_store_init(&store, &config);
    store_add(&store, 1, DBR_ADDR_HINT, A, 0);
    dbr_peer_store_expire(&store, 10 * MINUTE - 1);
    assert_int_equal(dbr_peer_store_deadline(&store), 11 * MINUTE - 1);
    dbr_peer_store_expire(&store, 10 * MINUTE);
    assert_non_null(store_find(&store, 1));
    dbr_peer_store_expire(&store, 11 * MINUTE - 1);
    assert_null(store_find(&store, 1));
    dbr_peer_store_finish(&store);
}

static size_t known(const struct dbr_peer_store *store, uint32_t peer, dbr_time now)
{
    struct dbr_multiaddr out[DBR_ADDRS_MAX];
    struct dbr_peer_id id = id_of(peer);
    return dbr_peer_store_known_addrs(store, &id, out, DBR_ADDRS_MAX, now);
}

static void hints_are_for_dialing_and_never_passed_on(void **state)
{
    (void)state;
    struct dbr_peer_store_config config = store_config();
    struct dbr_peer_store store;
    dbr_peer_store_init(&store, &config);
    store_add(&store, 1, DBR_ADDR_HINT, A, 0);
    store_add(&store, 1, DBR_ADDR_HINT, B, 0);
    assert_string_equal(store_dial(&store, 1, 0), B " " A);
    assert_int_equal(known(&store, 1, 0), 0);
    store_failed(&store, 1, B); /* it has had its one dial */
    assert_string_equal(store_dial(&store, 1, 0), A);
    assert_int_equal(store_connected(&store, 1, A, 0), 0); /* now we know ourselves */
    assert_int_equal(known(&store, 1, 0), 1);
    store_failed(&store, 2, A); /* nobody */
    /* An address that only this node can reach is not passed on either. */
    store_add(&store, 3, DBR_ADDR_GIVEN, "/ip4/127.0.0.1/tcp/1", 0);
    store_add(&store, 3, DBR_ADDR_GIVEN, "/dns4/a.example/tcp/1", 0);
    assert_string_equal(store_dial(&store, 3, 0),
                        "/dns4/a.example/tcp/1 /ip4/127.0.0.1/tcp/1");
    assert_int_equal(known(&store, 3, 0), 1);
    store.config.loopback = true;
    assert_int_equal(known(&store, 3, 0), 2);
    assert_int_equal(known(&store, 4, 0), 0);
    dbr_peer_store_finish(&store);
}

static void a_record_replaces_what_is_less_and_never_goes_back(void **state)
{
    (void)state;
    struct dbr_peer_store_config config = store_config();
    struct dbr_peer_store store;
    dbr_peer_store_init(&store, &config);
    store_add(&store, 1, DBR_ADDR_HINT, A, 0);
    store_add(&store, 1, DBR_ADDR_IDENTIFIED, B, 0);
    assert_string_equal(store_dial(&store, 1, 0), B " " A);
    assert_int_equal(store_sign(&store, 1, 7, C, 0), 0);
    assert_string_equal(store_dial(&store, 1, 0), C);
    assert_int_equal(store_sign(&store, 1, 6, A, 0), DEBROS_ECONFLICT);
    assert_int_equal(store.stats.old_records, 1);
    assert_string_equal(store_dial(&store, 1, 0), C);
    assert_int_equal(store_sign(&store, 1, 7, C, 0), 0);
    assert_int_equal(store_sign(&store, 1, 8, A, 0), 0);
    assert_string_equal(store_dial(&store, 1, 0), A);
    assert_int_equal(store_add(&store, 1, DBR_ADDR_IDENTIFIED, B, 0), 0);
    assert_string_equal(store_dial(&store, 1, 0), A " " B);
    assert_int_equal(store_add(&store, 1, DBR_ADDR_IDENTIFIED, C, 0), 0);
    assert_string_equal(store_dial(&store, 1, 0), A " " C);
    dbr_peer_store_finish(&store);
}

static void an_order_that_a_peer_names_is_kept(void **state)
{
    (void)state;
    struct dbr_peer_store_config config = store_config();
    struct dbr_peer_store store;
    struct dbr_multiaddr addrs[] = {addr_of(A), addr_of(B), addr_of(A), addr_of(C)};
    struct dbr_peer_id id = id_of(1);
    dbr_peer_store_init(&store, &config);
    assert_int_equal(
        dbr_peer_store_add(&store, &id, DBR_ADDR_IDENTIFIED, addrs, 4, false, 0), 0);
    assert_string_equal(store_dial(&store, 1, 0), A " " B " " C);
    dbr_peer_store_finish(&store);
}

static void ten_thousand_addresses_are_eight(void **state)
{
    (void)state;
    enum { N = 10000 };
    static struct dbr_multiaddr addrs[N];
    static const enum dbr_addr_source sources[] = {DBR_ADDR_HINT, DBR_ADDR_IDENTIFIED};
    struct dbr_peer_store_config config = store_config();
    struct dbr_peer_store store;
    dbr_peer_store_init(&store, &config);
    for (unsigned i = 0; i < N; i++) {
        struct dbr_endpoint endpoint = {.ip = {1, 2, 3, 4}, .port = (uint16_t)(i + 1)};
        dbr_multiaddr_from_endpoint(&addrs[i], &endpoint);
    }
    for (uint32_t i = 0; i < 3; i++) {
        struct dbr_peer_id id = id_of(i);
        struct dbr_peer_record record = {
            .peer = id, .seq = 1, .addrs = addrs, .n_addrs = N};
        store.stats = (struct dbr_peer_store_stats){0};
        int err = i < 2 ? dbr_peer_store_add(&store, &id, sources[i], addrs, N, false, 0)
                        : dbr_peer_store_add_record(&store, &record, false, 0);
        assert_int_equal(err, 0);
        assert_int_equal(store_find(&store, i)->addrs.n, DBR_ADDRS_LEARNED);
        assert_int_equal(store.stats.excess, N - DBR_ADDRS_LEARNED);
        assert_int_equal(store.stats.fit[DBR_ADDR_FILTER_PASS], config.limits.addrs_read);
        assert_memory_equal(store_dial(&store, i, 0), A " " B " " C, 3 * sizeof(A) - 1);
    }
    dbr_peer_store_finish(&store);
}

static void what_is_not_fit_is_refused_and_counted(void **state)
{
    (void)state;
    struct dbr_peer_store_config config = store_config();
    struct dbr_peer_store store;
    struct dbr_peer_id other = id_of(2);
    struct dbr_multiaddr foreign = addr_of(A);
    struct dbr_peer_id id = id_of(1);
    dbr_peer_store_init(&store, &config);
    assert_int_equal(store_add(&store, SELF, DBR_ADDR_HINT, A, 0), DEBROS_EINVAL);
    assert_int_equal(store_add(&store, SELF, DBR_ADDR_GIVEN, A, 0), DEBROS_EINVAL);
    assert_int_equal(store_sign(&store, SELF, 1, A, 0), DEBROS_EINVAL);
    assert_int_equal(store_connected(&store, SELF, A, 0), DEBROS_EINVAL);
    assert_int_equal(store.stats.self, 4);
    assert_int_equal(dbr_multiaddr_set_peer(&foreign, &other), 0);
    assert_int_equal(
        dbr_peer_store_add(&store, &id, DBR_ADDR_GIVEN, &foreign, 1, false, 0), 0);
    assert_int_equal(store.stats.fit[DBR_ADDR_FILTER_FOREIGN], 1);
    store_add(&store, 1, DBR_ADDR_HINT, "/ip4/0.0.0.0/tcp/1", 0);
    assert_int_equal(store.stats.fit[DBR_ADDR_FILTER_NOWHERE], 1);
    store_add(&store, 1, DBR_ADDR_IDENTIFIED, "/dns4/a.example/tcp/1", 0);
    assert_int_equal(store.stats.fit[DBR_ADDR_FILTER_STRANGE], 1);
    store_sign(&store, 1, 9, "/ip4/127.0.0.1/tcp/1", 0);
    assert_int_equal(store.stats.fit[DBR_ADDR_FILTER_LOOPBACK], 1);
    assert_null(store_find(&store, 1)); /* nor is the peer worth a place */
    /* A loopback address counts if it was reported over loopback, or if the cluster is
     * there. */
    struct dbr_multiaddr loopback = addr_of("/ip4/127.0.0.1/tcp/1");
    dbr_peer_store_add(&store, &id, DBR_ADDR_IDENTIFIED, &loopback, 1, true, 0);
    assert_string_equal(store_dial(&store, 1, 0), "/ip4/127.0.0.1/tcp/1");
    store.config.loopback = true;
    store_add(&store, 2, DBR_ADDR_HINT, "/ip4/127.0.0.1/tcp/1", 0);
    assert_string_equal(store_dial(&store, 2, 0), "/ip4/127.0.0.1/tcp/1");
    store.config.is_public = true;
    store_add(&store, 3, DBR_ADDR_HINT, "/ip4/10.0.0.1/tcp/1", 0);
    assert_int_equal(store.stats.fit[DBR_ADDR_FILTER_PRIVATE], 1);
    store_add(&store, 3, DBR_ADDR_GIVEN, "/ip4/10.0.0.1/tcp/1", 0);
    assert_string_equal(store_dial(&store, 3, 0), "/ip4/10.0.0.1/tcp/1");
    dbr_peer_store_finish(&store);
}

static void what_happened_is_remembered(void **state)
{
    (void)state;
    struct dbr_peer_store_config config = store_config();
    struct dbr_peer_store store;
    struct dbr_peer_id id = id_of(1);
    dbr_peer_store_init(&store, &config);
    store_add(&store, 1, DBR_ADDR_IDENTIFIED, A, 0);
    store_add(&store, 1, DBR_ADDR_HINT, B, 0);
    store_failed(&store, 1, A);
    assert_int_equal(store_find(&store, 1)->failures, 1);
    assert_string_equal(store_dial(&store, 1, 0), B " " A);
    assert_int_equal(store_connected(&store, 1, A, HOUR), 0);
    dbr_peer_store_rtt(&store, &id, 1234);
    const struct dbr_stored_peer *peer = store_find(&store, 1);
    assert_int_equal(peer->failures, 0);
    assert_int_equal(peer->successes, 1);
    assert_int_equal(peer->seen_ms, WALL + HOUR);
    assert_int_equal(peer->rtt_us, 1234);
    /* The addresses of a connected peer do not expire; their time begins when it
     * leaves. */
    assert_string_equal(store_dial(&store, 1, 100 * HOUR), A " " B);
    dbr_peer_store_expire(&store, 100 * HOUR);
    assert_int_equal(store_find(&store, 1)->addrs.n, 2);
    store_disconnected(&store, 1, 100 * HOUR);
    store_disconnected(&store, 1, 101 * HOUR); /* once is enough */
    assert_int_equal(store_find(&store, 1)->seen_ms, WALL + 100 * HOUR);
    assert_string_equal(store_dial(&store, 1, 124 * HOUR - 1), A);
    assert_string_equal(store_dial(&store, 1, 124 * HOUR), "");
    dbr_peer_store_finish(&store);
}

static void a_given_address_can_be_taken_back(void **state)
{
    (void)state;
    struct dbr_peer_store_config config = store_config();
    struct dbr_peer_store store;
    struct dbr_peer_id id = id_of(1);
    struct dbr_multiaddr ab[] = {addr_of(A), addr_of(B)};
    struct dbr_multiaddr c = addr_of(C);
    dbr_peer_store_init(&store, &config);
    assert_int_equal(dbr_peer_store_give(&store, &id, ab, 2, 0), 0);
    assert_string_equal(store_dial(&store, 1, 0), A " " B);
    store_connected(&store, 1, A, 0);
    store_disconnected(&store, 1, 0);
    assert_int_equal(dbr_peer_store_give(&store, &id, &c, 1, 0), 0);
    assert_string_equal(store_dial(&store, 1, 0), A " " C); /* it was found there */
    assert_int_equal(dbr_peer_store_give(&store, &id, NULL, 0, 0), 0);
    assert_string_equal(store_dial(&store, 1, 0), A);
    assert_string_equal(store_dial(&store, 1, 24 * HOUR), "");
    dbr_peer_store_finish(&store);
}

static void hinted_peers_move_nobody_but_each_other(void **state)
{
    (void)state;
    struct dbr_peer_store_config config = store_config();
    struct dbr_peer_store store;
    config.limits.peers = 8;
    config.limits.hinted = 3;
    dbr_peer_store_init(&store, &config);
    for (uint32_t i = 0; i < 100; i++) {
        assert_int_equal(store_add(&store, i, DBR_ADDR_HINT, A, 0), 0);
        assert_true(store.n <= 3);
    }
    assert_non_null(store_find(&store, 97));
    assert_null(store_find(&store, 96));
    assert_int_equal(store.stats.evicted, 97);
    for (uint32_t i = 100; i < 108; i++) { /* others move them */
        assert_int_equal(store_add(&store, i, DBR_ADDR_IDENTIFIED, A, 0), 0);
        assert_true(store.n <= 8);
    }
    assert_int_equal(store.n_hinted, 0);
    assert_int_equal(store_add(&store, 1, DBR_ADDR_HINT, A, 0), DEBROS_ELIMIT);
    assert_int_equal(store.stats.full, 1);
    assert_int_equal(store.n, 8);
    dbr_peer_store_finish(&store);
}

static void the_worst_makes_room_and_pinned_ones_never_do(void **state)
{
    (void)state;
    struct dbr_peer_store_config config = store_config();
    struct dbr_peer_store store;
    struct dbr_peer_id protected_one = id_of(1);
    config.limits.peers = 6;
    dbr_peer_store_init(&store, &config);
    assert_int_equal(dbr_peer_store_protect(&store, &protected_one, true), 0);
    store_connected(&store, 2, A, 0);
    store_add(&store, 3, DBR_ADDR_GIVEN, A, 0);
    for (uint32_t i = 4; i < 7; i++) { /* 4 was seen first, 5 fails, 6 last */
        store_connected(&store, i, A, i * HOUR);
        store_disconnected(&store, i, i * HOUR);
    }
    store_failed(&store, 5, A);
    /* The record of an unknown peer replaces a peer that fails, but not one that
     * works. */
    assert_int_equal(store_sign(&store, 10, 1, A, 0), 0);
    assert_null(store_find(&store, 5));
    assert_int_equal(store_sign(&store, 11, 1, A, 0), 0);
    assert_null(store_find(&store, 10)); /* never connected: cheap */
    assert_int_equal(store_connected(&store, 12, A, 9 * HOUR), 0);
    assert_null(store_find(&store, 11));
    assert_int_equal(store_sign(&store, 13, 1, A, 0), DEBROS_ELIMIT);
    assert_int_equal(store_connected(&store, 14, A, 9 * HOUR), 0);
    assert_null(store_find(&store, 4));
    assert_int_equal(store_connected(&store, 15, A, 9 * HOUR), 0);
    assert_null(store_find(&store, 6));
    assert_int_equal(store_connected(&store, 16, A, 9 * HOUR), DEBROS_ELIMIT);
    for (uint32_t i = 1; i <= 3; i++) {
        assert_non_null(store_find(&store, i));
    }
    assert_int_equal(dbr_peer_store_protect(&store, &protected_one, false), 0);
    assert_null(store_find(&store, 1)); /* nothing is known of it */
    store_disconnected(&store, 2, 9 * HOUR);
    assert_int_equal(store_connected(&store, 17, A, 9 * HOUR), 0);
    assert_non_null(store_find(&store, 2)); /* in the place of 1 */
    assert_int_equal(store_connected(&store, 18, A, 9 * HOUR), 0);
    assert_null(store_find(&store, 2));
    dbr_peer_store_finish(&store);
}

static size_t length(const struct dbr_list *list)
{
    size_t n = 0;
    for (const struct dbr_list *item = list->next; item != list; item = item->next) {
        n++;
    }
    return n;
}

static void assert_balanced(const struct dbr_peer_store *store)
{
    const struct dbr_stored_peer *peer;
    const struct dbr_stored_peer *tmp;
    size_t n = 0;
    size_t hinted = 0;
    size_t pinned = 0;
    HASH_ITER(hh, store->table, peer, tmp)
    {
        enum dbr_addr_source source = dbr_addrs_source(&peer->addrs);
        bool is_pinned =
            peer->is_protected || peer->is_connected || source == DBR_ADDR_GIVEN;
        n++;
        pinned += is_pinned ? 1 : 0;
        hinted += !is_pinned && source == DBR_ADDR_HINT ? 1 : 0;
        assert_true(is_pinned || peer->addrs.n > 0);
        assert_true(peer->addrs.n <= 3 * store->config.limits.addrs);
        assert_int_equal(is_pinned, dbr_list_is_empty(&peer->in_order));
    }
    assert_int_equal(n, store->n);
    assert_int_equal(hinted, store->n_hinted);
    assert_int_equal(length(&store->hinted), hinted);
    assert_int_equal(length(&store->known), n - hinted - pinned);
    assert_true(n <= store->config.limits.peers);
}

static void everything_adds_up(void **state)
{
    (void)state;
    static const char *const addrs[] = {A, B, C, "/ip4/10.0.0.1/tcp/1",
                                        "/ip4/127.0.0.1/tcp/1"};
    struct dbr_peer_store_config config = store_config();
    struct dbr_peer_store store;
    struct dbr_rng rng;
    dbr_time now = 0;
    dbr_rng_seed(&rng, 7);
    config.limits.peers = 12;
    config.limits.hinted = 4;
    config.limits.addrs = 3;
    dbr_peer_store_init(&store, &config);
    for (int i = 0; i < 20000; i++) {
        uint32_t peer = (uint32_t)dbr_rng_below(&rng, 40);
        const char *addr = addrs[dbr_rng_below(&rng, DBR_COUNT(addrs))];
        struct dbr_peer_id id = id_of(peer);
        struct dbr_multiaddr given = addr_of(addr);
        switch (dbr_rng_below(&rng, 10)) {
        case 0:
        case 1:
            store_add(&store, peer, DBR_ADDR_HINT, addr, now);
            break;
        case 2:
            store_add(&store, peer, DBR_ADDR_IDENTIFIED, addr, now);
            break;
        case 3:
            store_sign(&store, peer, dbr_rng_below(&rng, 100), addr, now);
            break;
        case 4:
            store_connected(&store, peer, peer % 2 == 0 ? addr : NULL, now);
            break;
        case 5:
            store_disconnected(&store, peer, now);
            break;
        case 6:
            store_failed(&store, peer, addr);
            break;
        case 7:
            dbr_peer_store_protect(&store, &id, dbr_rng_below(&rng, 10) == 0);
            break;
        case 8:
            if (peer < 3) {
                store_add(&store, peer, DBR_ADDR_GIVEN, addr, now);
            }
            dbr_peer_store_give(&store, &id, &given, peer == 0, now);
            break;
        default:
            now += dbr_rng_below(&rng, HOUR);
            dbr_peer_store_expire(&store, now);
        }
        assert_balanced(&store);
    }
    assert_true(store.stats.evicted > 900);
    dbr_peer_store_finish(&store);
}

static void short_memory_is_an_answer(void **state)
{
    (void)state;
    for (size_t n = 0;; n++) {
        struct dbr_peer_store_config config = store_config();
        struct dbr_peer_store store;
        dbr_peer_store_init(&store, &config);
        fault_after(n);
        int err = store_add(&store, 1, DBR_ADDR_HINT, A, 0);
        int other = store_connected(&store, 2, A, 0);
        bool failed = fault_off();
        assert_int_equal(store_find(&store, 1) != NULL, err == 0);
        dbr_peer_store_finish(&store);
        if (!failed) {
            assert_int_equal(err, 0);
            assert_int_equal(other, 0);
            break;
        }
        assert_true(err == DEBROS_ENOMEM || other == DEBROS_ENOMEM);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sources_have_their_times),
        cmocka_unit_test(a_sweep_comes_now_and_then_only),
        cmocka_unit_test(hints_are_for_dialing_and_never_passed_on),
        cmocka_unit_test(a_record_replaces_what_is_less_and_never_goes_back),
        cmocka_unit_test(an_order_that_a_peer_names_is_kept),
        cmocka_unit_test(ten_thousand_addresses_are_eight),
        cmocka_unit_test(what_is_not_fit_is_refused_and_counted),
        cmocka_unit_test(what_happened_is_remembered),
        cmocka_unit_test(a_given_address_can_be_taken_back),
        cmocka_unit_test(hinted_peers_move_nobody_but_each_other),
        cmocka_unit_test(the_worst_makes_room_and_pinned_ones_never_do),
        cmocka_unit_test(everything_adds_up),
        cmocka_unit_test(short_memory_is_an_answer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

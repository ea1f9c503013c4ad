#include "bench.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include "driver/conn.h"

/* Linux takes this address for its own machine, but it is not a loopback address. */
static struct dbr_endpoint outer(uint16_t port)
{
    return (struct dbr_endpoint){.port = port};
}

static struct dbr_endpoint listen_at(struct bench *bench, struct dbr_endpoint endpoint)
{
    assert_int_equal(dbr_tcp_listen(bench->loop, &endpoint, NULL), 0);
    return endpoint;
}

/* `phase` is the number of dials; their ids are 2, 4 and so on. */
static bool until_dials_end(struct bench *bench)
{
    for (uint64_t id = 2; id <= 2 * (uint64_t)bench->phase; id += 2) {
        if (!bench_conn(bench, id)->dialed && !bench_conn(bench, id)->dial_failed) {
            return false;
        }
    }
    return true;
}

/* Returns the port of the dial, or 0 if it has failed at once. */
static uint16_t dial(struct bench *bench, struct dbr_endpoint to,
                     enum dbr_dial_source source)
{
    struct sockaddr_in address;
    int len = sizeof(address);
    uint64_t id = 2 * (uint64_t)++bench->phase;
    dbr_tcp_dial_from(bench->loop, id, &to, source);
    struct tcp_conn *conn = dbr_tcp_find(bench->loop, id);
    if (conn == NULL) {
        assert_true(bench_conn(bench, id)->dial_failed);
        return 0;
    }
    assert_int_equal(uv_tcp_getsockname(&conn->handle, (struct sockaddr *)&address, &len),
                     0);
    return ntohs(address.sin_port);
}

static void a_second_dial_of_an_address_takes_any_port(void **state)
{
    (void)state;
    struct bench bench;
    bench_init(&bench, until_dials_end);
    uint16_t own = listen_at(&bench, outer(0)).port;
    struct dbr_endpoint peer = outer(listen_at(&bench, bench_loopback()).port);
    assert_int_equal(dial(&bench, peer, DBR_DIAL_LISTEN_PORT), own);
    assert_int_not_equal(dial(&bench, peer, DBR_DIAL_LISTEN_PORT), own);
    assert_int_equal(dial(&bench, peer, DBR_DIAL_ONLY_LISTEN_PORT), 0);
    bench_run(&bench);
    assert_true(bench_conn(&bench, 2)->dialed && bench_conn(&bench, 4)->dialed);
    bench_finish(&bench);
}

static void other_dials_take_any_port(void **state)
{
    (void)state;
    struct bench bench;
    bench_init(&bench, until_dials_end);
    struct dbr_endpoint peer = listen_at(&bench, bench_loopback());
    assert_int_equal(dial(&bench, outer(peer.port), DBR_DIAL_ONLY_LISTEN_PORT), 0);
    uint16_t own = listen_at(&bench, outer(0)).port;
    assert_int_not_equal(dial(&bench, peer, DBR_DIAL_LISTEN_PORT), own);
    assert_int_not_equal(dial(&bench, outer(peer.port), DBR_DIAL_ANY_PORT), own);
    bench_run(&bench);
    assert_true(bench_conn(&bench, 4)->dialed && bench_conn(&bench, 6)->dialed);
    bench_finish(&bench);
}

static void the_port_stays_in_use_and_is_free_after_the_end(void **state)
{
    (void)state;
    struct bench bench;
    bench_init(&bench, until_dials_end);
    struct dbr_endpoint own = listen_at(&bench, outer(0));
    struct dbr_endpoint peer = outer(listen_at(&bench, bench_loopback()).port);
    assert_int_equal(dial(&bench, peer, DBR_DIAL_LISTEN_PORT), own.port);
    assert_int_equal(dbr_tcp_listen(bench.loop, &own, NULL), DEBROS_EBUSY);
    dbr_tcp_stop_listening(bench.loop);
    assert_int_equal(dbr_tcp_listen(bench.loop, &own, NULL), 0); /* beside the dial */
    assert_int_equal(dbr_tcp_listen(bench.loop, &own, NULL), DEBROS_EBUSY);
    bench_run(&bench);
    bench_finish(&bench);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_second_dial_of_an_address_takes_any_port),
        cmocka_unit_test(other_dials_take_any_port),
        cmocka_unit_test(the_port_stays_in_use_and_is_free_after_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "bench.h"

static bool step_refused(struct bench *bench)
{
    return bench_conn(bench, 2)->dial_failed;
}

static void a_refused_dial_says_so(void **state)
{
    (void)state;
    struct bench bench;
    struct dbr_endpoint endpoint = bench_loopback();
    bench_init(&bench, step_refused);
    assert_int_equal(dbr_tcp_listen(bench.loop, &endpoint, NULL), 0);
    bench_finish(&bench); /* the port was free a moment ago */
    bench_init(&bench, step_refused);
    dbr_tcp_dial(bench.loop, 2, &endpoint);
    bench_run(&bench);
    assert_string_equal(bench_conn(&bench, 2)->detail, "connection refused");
    assert_int_equal(bench_conn(&bench, 2)->reason, DEBROS_REASON_CONNECTION_REFUSED);
    bench_finish(&bench);
}

static bool step_two_closes(struct bench *bench)
{
    return bench_accepted(bench) != NULL && dbr_tcp_count(bench->loop) <= 1;
}

static void a_dial_can_be_closed_and_its_id_used_again(void **state)
{
    (void)state;
    struct bench bench;
    struct dbr_endpoint endpoint = bench_loopback();
    bench_init(&bench, step_two_closes);
    assert_int_equal(dbr_tcp_listen(bench.loop, &endpoint, NULL), 0);
    dbr_tcp_dial(bench.loop, 2, &endpoint);
    dbr_tcp_close(bench.loop, 2);
    dbr_tcp_close(bench.loop, 2);
    dbr_tcp_dial(bench.loop, 2, &endpoint);
    dbr_tcp_close(bench.loop, 2);
    bench_run(&bench);
    assert_int_equal(bench_conn(&bench, 2)->dialed, false);
    assert_int_equal(bench_conn(&bench, 2)->dial_failed, false);
    bench_finish(&bench);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refused_dial_says_so),
        cmocka_unit_test(a_dial_can_be_closed_and_its_id_used_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

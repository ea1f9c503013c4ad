#define _DEFAULT_SOURCE /* syscall */
#include <errno.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "test.h"

#include "driver/udp_socket.h"
#include "files/clofork.h"

#define DEADLINE_MS 20000u /* generous, so that only a failure reaches it */
#define SEGMENT     1000

static struct world {
    struct dbr_loop *loop;
    void (*step)(void); /* at the end of each turn */
    dbr_time end;
    struct dbr_endpoint listens;
    struct dbr_path dialed;
    size_t n_routed;
    bool has_more;
    struct dbr_path arrived; /* of the last datagram */
    size_t n_datagrams;
    size_t n_bytes;
    int reason;
    char quote[8];
    int send_error; /* of each sendmsg(); EIO: only with several datagrams */
} w;

/* Loopback is never full, and every kernel of today can segment. */
ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    if (w.send_error == EAGAIN ||
        (w.send_error == EIO && message->msg_iov->iov_len > SEGMENT)) {
        errno = w.send_error;
        return -1;
    }
    return syscall(SYS_sendmsg, fd, message, flags);
}

static dbr_time on_tick(void *data, dbr_time now)
{
    (void)data;
    assert_true(now < w.end);
    w.step();
    return w.end;
}

static void on_routed(void *data, uint64_t conn, const struct dbr_path *path,
                      bool has_more)
{
    (void)data;
    assert_int_equal(conn, 2);
    w.dialed = *path;
    w.has_more = has_more;
    w.n_routed++;
}

static void on_datagrams(void *data, const struct dbr_datagrams *datagrams)
{
    (void)data;
    w.arrived = datagrams->path;
    w.n_bytes += datagrams->bytes.len;
    w.n_datagrams += (datagrams->bytes.len + datagrams->segment - 1) / datagrams->segment;
}

static void on_unreachable(void *data, const struct dbr_datagrams *sent, int reason,
                           const char *detail)
{
    (void)data;
    assert_string_equal(detail, "connection refused");
    assert_true(dbr_endpoint_same_place(&sent->path.remote, &w.dialed.remote));
    memcpy(w.quote, sent->bytes.data, sizeof(w.quote) - 1);
    w.reason = reason;
}

static void begin(struct dbr_endpoint listens)
{
    static const struct dbr_loop_handler handler = {.tick = on_tick,
                                                    .routed = on_routed,
                                                    .datagrams = on_datagrams,
                                                    .unreachable = on_unreachable};
    w = (struct world){.listens = listens, .end = dbr_loop_now() + DEADLINE_MS};
    assert_int_equal(dbr_loop_create(&w.loop, &handler, NULL), 0);
    assert_int_equal(dbr_udp_listen(w.loop, &w.listens, NULL), 0);
    assert_int_not_equal(w.listens.port, 0);
}

static void run(void (*step)(void))
{
    w.step = step;
    dbr_loop_run(w.loop);
    dbr_loop_destroy(w.loop);
}

static struct dbr_endpoint loopback(uint8_t last, uint16_t port)
{
    return (struct dbr_endpoint){.ip = {127, 0, 0, last}, .port = port, .is_quic = true};
}

static void send_bytes(const struct dbr_path *path, size_t len)
{
    static const uint8_t bytes[64 * SEGMENT] = "a quote";
    struct dbr_datagrams datagrams = {
        .path = *path, .bytes = dbr_bytes(bytes, len), .segment = SEGMENT};
    dbr_udp_send(w.loop, &datagrams);
}

static void until_a_batch_has_arrived(void)
{
    if (w.n_bytes == (10 * SEGMENT) + 1) {
        assert_int_equal(w.n_datagrams, 11);
        assert_true(w.arrived.is_listener);
        assert_true(dbr_endpoint_same_place(&w.arrived.remote, &w.listens));
        dbr_loop_end(w.loop);
    }
}

static void a_dial_sends_batches_from_the_listening_port(void **state)
{
    (void)state;
    for (int kind = 0; kind < 3; kind++) {
        struct dbr_endpoint ip6 = {.is_ip6 = true, .ip = {[15] = 1}, .is_quic = true};
        begin(kind == 2 ? ip6 : loopback(1, 0));
        w.send_error = kind == 1 ? EIO : 0;
        dbr_udp_dial(w.loop, 2, &w.listens);
        send_bytes(&w.dialed, (10 * SEGMENT) + 1);
        run(until_a_batch_has_arrived);
    }
}

static void until_answered(void)
{
    if (w.n_datagrams == 1) {
        assert_int_equal(w.arrived.local.ip[3], 7);
        send_bytes(&w.arrived, 1);
    } else if (w.n_datagrams > 1) {
        assert_int_equal(w.arrived.remote.ip[3], 7);
        dbr_loop_end(w.loop);
    }
}

static void a_wildcard_answers_from_the_address_that_was_dialed(void **state)
{
    (void)state;
    begin((struct dbr_endpoint){.is_quic = true});
    struct dbr_endpoint other = loopback(7, w.listens.port);
    dbr_udp_dial(w.loop, 2, &other);
    send_bytes(&w.dialed, 1);
    run(until_answered);
}

static void until_the_queue_is_empty(void)
{
    if (dbr_udp_socket_find(w.loop, w.dialed.socket)->queued == 0 && w.n_bytes > 0) {
        dbr_loop_end(w.loop);
    }
}

static void a_full_socket_keeps_a_limited_queue(void **state)
{
    (void)state;
    size_t batch = (size_t)64 * SEGMENT;
    begin(loopback(1, 0));
    dbr_udp_dial(w.loop, 2, &w.listens);
    w.send_error = EAGAIN;
    for (int i = 0; i < 100; i++) {
        send_bytes(&w.dialed, batch);
    }
    assert_in_range(dbr_udp_socket_find(w.loop, w.dialed.socket)->queued,
                    DBR_UDP_QUEUE_MAX - (2 * batch), DBR_UDP_QUEUE_MAX);
    w.send_error = 0;
    run(until_the_queue_is_empty);
}

/* The name has 127.0.0.2, where the port is closed, and then 127.0.0.1. */
static void until_the_second_address_answers(void)
{
    struct dbr_name name = {.text = "two.test", .port = w.listens.port, .is_quic = true};
    if (w.n_routed == 1 && w.reason == 0) {
        assert_true(w.has_more);
        send_bytes(&w.dialed, 100);
    } else if (w.n_routed < 2) {
        dbr_udp_dial_name(w.loop, 2, &name);
    }
    if (w.n_routed == 2 && w.n_bytes == 0) {
        assert_int_equal(w.reason, DEBROS_REASON_CONNECTION_REFUSED);
        assert_string_equal(w.quote, "a quote");
        assert_false(w.has_more);
        send_bytes(&w.dialed, 100);
    } else if (w.n_routed == 2) {
        dbr_loop_end(w.loop);
    }
}

static void a_closed_port_is_reported_and_a_name_has_more_addresses(void **state)
{
    (void)state;
    begin(loopback(1, 0));
    run(until_the_second_address_answers);
}

static bool is_open_in_child(int fd)
{
    int status = -1;
    pid_t pid = fork();
    if (pid == 0) {
        dbr_clofork_close_all();
        _exit(dup(fd) >= 0);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return status != 0;
}

static void a_dial_without_a_listener_has_its_own_socket(void **state)
{
    (void)state;
    struct dbr_endpoint ip4 = loopback(1, 9);
    debros_detail detail;
    begin((struct dbr_endpoint){.is_ip6 = true, .ip = {[15] = 1}, .is_quic = true});
    assert_int_equal(dbr_udp_listen(w.loop, &w.listens, &detail), DEBROS_EBUSY);
    assert_non_null(strstr(detail.text, "UDP port"));
    dbr_udp_dial(w.loop, 2, &ip4);
    assert_int_equal(w.dialed.socket, 2);
    assert_false(is_open_in_child(dbr_udp_socket_find(w.loop, 1)->fd));
    assert_false(is_open_in_child(dbr_udp_socket_find(w.loop, 2)->fd));
    dbr_udp_close(w.loop, 1); /* an accepted connection of TCP */
    dbr_udp_close(w.loop, 2);
    assert_non_null(dbr_udp_socket_find(w.loop, 1));
    assert_null(dbr_udp_socket_find(w.loop, 2));
    dbr_loop_destroy(w.loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_dial_sends_batches_from_the_listening_port),
        cmocka_unit_test(a_wildcard_answers_from_the_address_that_was_dialed),
        cmocka_unit_test(a_full_socket_keeps_a_limited_queue),
        cmocka_unit_test(a_closed_port_is_reported_and_a_name_has_more_addresses),
        cmocka_unit_test(a_dial_without_a_listener_has_its_own_socket),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

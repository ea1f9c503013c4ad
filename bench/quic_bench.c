/* QUIC beside TCP, in processor time for each byte: two swarms on the real driver, each
 * in its thread, on loopback. One sends messages of 64 KiB on one stream, as a snapshot
 * does. The time is that of both sides, with the kernel. QUIC sends large datagrams to
 * 127.0.0.1, and those of Ethernet to another address of this machine.
 *
 *   quic_bench [MEBIBYTES [IPV4_ADDRESS]] */
#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/check.h"
#include "crypto/aead_context.h"
#include "crypto/system.h"
#include "driver/tcp.h"
#include "driver/udp.h"
#include "swarm/udp.h"
#include "tls/tls.h"

#define MESSAGE (64u << 10)
#define MIB     (1u << 20)
#define ROUNDS  3

struct side {
    struct dbr_loop *loop;
    struct dbr_swarm *swarm;
    struct dbr_quic *quic;
    struct dbr_aead_library *aead;
    struct dbr_keypair key;
    struct dbr_rng rng;
    uint64_t stream; /* of the sender */
    size_t left;     /* messages to send, or to receive */
    bool is_done;
};

static void on_accepted(void *data, uint64_t conn, const struct dbr_endpoint *remote,
                        dbr_time now)
{
    struct dbr_multiaddr addr;
    dbr_multiaddr_from_endpoint(&addr, remote);
    dbr_swarm_accepted(((struct side *)data)->swarm, conn, &addr, now);
}

static void on_dialed(void *data, uint64_t conn, dbr_time now)
{
    dbr_swarm_dialed(((struct side *)data)->swarm, conn, now);
}

static void on_received(void *data, uint64_t conn, debros_bytes bytes, dbr_time now)
{
    dbr_swarm_recv(((struct side *)data)->swarm, conn, bytes, now);
}

static void on_written(void *data, uint64_t conn, size_t len, dbr_time now)
{
    dbr_swarm_written(((struct side *)data)->swarm, conn, len, now);
}

static void on_closed(void *data, uint64_t conn, dbr_time now)
{
    dbr_swarm_closed(((struct side *)data)->swarm, conn, now);
}

static void on_routed(void *data, uint64_t conn, const struct dbr_path *path,
                      bool has_more)
{
    dbr_swarm_routed(((struct side *)data)->swarm, conn, path, has_more, dbr_loop_now());
}

static void on_datagrams(void *data, const struct dbr_datagrams *datagrams)
{
    dbr_swarm_datagram(((struct side *)data)->swarm, datagrams, dbr_loop_now());
}

static void on_unreachable(void *data, const struct dbr_datagrams *sent, int reason,
                           const char *detail)
{
    dbr_swarm_unreachable(((struct side *)data)->swarm, sent, reason, detail,
                          dbr_loop_now());
}

static void send_more(struct side *side, dbr_time now)
{
    static const uint8_t message[MESSAGE];
    while (side->left > 0 && dbr_swarm_send(side->swarm, side->stream,
                                            dbr_bytes(message, MESSAGE), now) == 0) {
        side->left--;
    }
}

static void handle(struct side *side, const struct dbr_swarm_event *event, dbr_time now)
{
    struct dbr_endpoint endpoint;
    if (event->type == DBR_SWARM_DIAL &&
        dbr_multiaddr_endpoint(&event->addr, &endpoint)) {
        (endpoint.is_quic ? dbr_udp_dial : dbr_tcp_dial)(side->loop, event->conn,
                                                         &endpoint);
    } else if (event->type == DBR_SWARM_WRITE) {
        struct dbr_buf out = dbr_swarm_take_output(side->swarm, event->conn);
        dbr_tcp_write(side->loop, event->conn, &out);
    } else if (event->type == DBR_SWARM_CONNECT_DONE) {
        dbr_assert(event->status == 0);
        dbr_assert(dbr_swarm_open(side->swarm, &side->stream, &event->peer, 0, now) == 0);
        send_more(side, now);
    } else if (event->type == DBR_SWARM_STREAM_WRITABLE) {
        send_more(side, now);
    } else if (event->type == DBR_SWARM_STREAM_MESSAGE) {
        side->is_done = --side->left == 0;
    } else if (event->type == DBR_SWARM_DISCONNECTED) {
        dbr_assert(side->left == 0);
        side->is_done = true;
    }
}

static dbr_time on_tick(void *data, dbr_time now)
{
    struct side *side = data;
    struct dbr_swarm_event event;
    const struct dbr_datagrams *datagrams;
    if (dbr_swarm_deadline(side->swarm) <= now) {
        dbr_swarm_expire(side->swarm, now);
    }
    do {
        while (dbr_swarm_poll(side->swarm, &event)) {
            handle(side, &event, now);
        }
        datagrams = dbr_swarm_take_datagrams(side->swarm, dbr_loop_now());
        if (datagrams != NULL) {
            dbr_udp_send(side->loop, datagrams);
        }
    } while (datagrams != NULL || dbr_tcp_flush(side->loop));
    if (side->is_done) {
        dbr_loop_end(side->loop);
    }
    return dbr_swarm_deadline(side->swarm);
}

static void side_init(struct side *side, size_t messages)
{
    static const struct dbr_swarm_protocol bulk = {"/bench/bulk", DBR_PEER_STRANGER,
                                                   MESSAGE, MIB, false};
    static const struct dbr_loop_handler handler = {.tick = on_tick,
                                                    .accepted = on_accepted,
                                                    .dialed = on_dialed,
                                                    .received = on_received,
                                                    .written = on_written,
                                                    .closed = on_closed,
                                                    .routed = on_routed,
                                                    .datagrams = on_datagrams,
                                                    .unreachable = on_unreachable};
    *side = (struct side){.left = messages, .aead = dbr_aead_library_create()};
    dbr_rng_system(&side->rng);
    dbr_keypair_generate(&side->key, &side->rng);
    side->quic = dbr_tls_quic_create(&side->key);
    struct dbr_swarm_config config = {.identity = &side->key,
                                      .aead = side->aead,
                                      .quic = side->quic,
                                      .agent = "bench",
                                      .open = true,
                                      .protocols = &bulk,
                                      .n_protocols = 1};
    dbr_swarm_limits_default(&config.limits);
    dbr_assert(dbr_swarm_create(&side->swarm, &config, &side->rng, dbr_loop_now()) == 0);
    dbr_assert(dbr_loop_create(&side->loop, &handler, side) == 0);
}

static void *side_run(void *data)
{
    struct side *side = data;
    dbr_loop_run(side->loop);
    dbr_loop_destroy(side->loop);
    dbr_swarm_destroy(side->swarm);
    dbr_tls_quic_destroy(side->quic);
    dbr_aead_library_destroy(side->aead);
    return NULL;
}

static double seconds(clockid_t clock)
{
    struct timespec time;
    dbr_assert(clock_gettime(clock, &time) == 0);
    return (double)time.tv_sec + ((double)time.tv_nsec / 1e9);
}

/* Returns nanoseconds of the processor for each byte. */
static double transfer(struct dbr_endpoint endpoint, size_t mib)
{
    bool is_quic = endpoint.is_quic;
    struct dbr_multiaddr addr;
    struct side sender;
    struct side receiver;
    pthread_t thread;
    side_init(&sender, mib * MIB / MESSAGE);
    side_init(&receiver, sender.left);
    dbr_assert(
        (is_quic ? dbr_udp_listen : dbr_tcp_listen)(receiver.loop, &endpoint, NULL) == 0);
    dbr_multiaddr_from_endpoint(&addr, &endpoint);
    dbr_swarm_connect(sender.swarm, &addr, 1, dbr_loop_now());
    double cpu = seconds(CLOCK_PROCESS_CPUTIME_ID);
    double wall = seconds(CLOCK_MONOTONIC);
    dbr_assert(pthread_create(&thread, NULL, side_run, &sender) == 0);
    (void)side_run(&receiver);
    wall = seconds(CLOCK_MONOTONIC) - wall;
    dbr_assert(pthread_join(thread, NULL) == 0);
    double ns = (seconds(CLOCK_PROCESS_CPUTIME_ID) - cpu) * 1e9 / (double)(mib * MIB);
    printf("%-4s %5.2f ns for each byte, %5.0f MiB/s\n", is_quic ? "QUIC" : "TCP", ns,
           (double)mib / wall);
    return ns;
}

int main(int argc, char **argv)
{
    size_t mib = argc > 1 ? strtoul(argv[1], NULL, 10) : 1024;
    double best[2] = {0};
    struct dbr_endpoint endpoint = {0};
    if (inet_pton(AF_INET, argc > 2 ? argv[2] : "127.0.0.1", endpoint.ip) != 1 ||
        mib == 0 || !dbr_tls_has_quic() || dbr_crypto_init() != 0) {
        (void)fputs(
            "usage: quic_bench [MEBIBYTES [IPV4_ADDRESS]], in a build with QUIC\n",
            stderr);
        return 2;
    }
    for (int i = 0; i < 2 * ROUNDS; i++) {
        endpoint.is_quic = i % 2 == 1;
        double ns = transfer(endpoint, mib);
        best[i % 2] = i < 2 || ns < best[i % 2] ? ns : best[i % 2];
    }
    printf("QUIC needs %.2f times the processor time of TCP\n", best[1] / best[0]);
    return 0;
}

/* Two swarms with QUIC in one process, and the datagrams between them. Node N listens on
 * /ip4/10.0.0.N/udp/4001/quic-v1, and N begins at 1. Dials by TCP get no answer. A name
 * has the addresses 10.0.0.9 and 10.0.0.2. Fuzz targets use it too. */
#ifndef DBR_TEST_SWARM_UDP_NET_H
#define DBR_TEST_SWARM_UDP_NET_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "crypto/system.h"
#include "swarm/udp.h"
#include "tls/tls.h"

#define UDP_NET_MTU     1500
#define UDP_NET_PACKETS 128

struct udp_packet {
    struct dbr_endpoint from;
    struct dbr_endpoint to;
    size_t len;
    uint8_t bytes[UDP_NET_MTU];
};

struct udp_node {
    struct dbr_swarm *swarm; /* NULL: its process is gone */
    struct dbr_quic *quic;
    struct dbr_keypair key;
    struct dbr_peer_id id;
    struct dbr_endpoint endpoint;
    struct dbr_multiaddr addr; /* with /p2p */
    size_t n_tcp_dials;
    size_t n_quic_dials;
    size_t n_sent;
    struct dbr_swarm_event done; /* the last CONNECT_DONE, without its texts */
    struct udp_packet last;      /* that it has sent */
};

struct udp_net {
    struct udp_node a, b;
    struct dbr_swarm_limits limits;
    struct dbr_rng rng;
    dbr_time now;
    bool drops_icmp;
    struct udp_packet packets[UDP_NET_PACKETS]; /* on their way, the oldest first */
    size_t n_packets;
};

static inline struct dbr_endpoint udp_host(uint8_t number)
{
    return (struct dbr_endpoint){.ip = {10, 0, 0, number}, .port = 4001, .is_quic = true};
}

static inline void udp_kill(struct udp_node *node)
{
    dbr_swarm_destroy(node->swarm);
    dbr_tls_quic_destroy(node->quic);
    node->swarm = NULL;
    node->quic = NULL;
}

static inline void udp_boot(struct udp_net *net, struct udp_node *node)
{
    uint8_t seed[32] = {node == &net->a ? 1 : 2};
    udp_kill(node);
    dbr_keypair_from_seed(&node->key, seed);
    dbr_peer_id_from_key(&node->id, node->key.public_key);
    node->endpoint = udp_host(seed[0]);
    dbr_multiaddr_from_endpoint(&node->addr, &node->endpoint);
    dbr_assert(dbr_multiaddr_set_peer(&node->addr, &node->id) == 0);
    node->quic = dbr_tls_quic_create(&node->key);
    struct dbr_swarm_config config = {.identity = &node->key,
                                      .quic = node->quic,
                                      .agent = "test",
                                      .open = true,
                                      .limits = net->limits};
    dbr_assert(dbr_swarm_create(&node->swarm, &config, &net->rng, net->now) == 0);
    dbr_swarm_listening(node->swarm, &node->addr);
}

static inline struct udp_net *udp_net_create(void)
{
    struct udp_net *net = calloc(1, sizeof(*net));
    dbr_assert(net != NULL && dbr_crypto_init() == 0);
    net->now = 1000000;
    dbr_rng_seed(&net->rng, 1);
    dbr_swarm_limits_default(&net->limits);
    udp_boot(net, &net->a);
    udp_boot(net, &net->b);
    return net;
}

static inline void udp_net_destroy(struct udp_net *net)
{
    udp_kill(&net->a);
    udp_kill(&net->b);
    free(net);
}

static inline void udp_dial(struct udp_net *net, struct udp_node *node,
                            const struct dbr_swarm_event *event)
{
    struct dbr_path path = {.socket = 1, .local = node->endpoint};
    bool has_more = false;
    if (!dbr_multiaddr_is_quic(&event->addr)) {
        node->n_tcp_dials++;
        return;
    }
    if (!dbr_multiaddr_endpoint(&event->addr, &path.remote)) {
        has_more = node->n_quic_dials % 2 == 0;
        path.remote = udp_host(has_more ? 9 : 2);
    }
    node->n_quic_dials++;
    dbr_swarm_routed(node->swarm, event->conn, &path, has_more, net->now);
}

/* Handles the events of the node, and puts what it sends on the way. */
static inline void udp_drain(struct udp_net *net, struct udp_node *node)
{
    const struct dbr_datagrams *out = NULL;
    struct dbr_swarm_event event;
    while (node->swarm != NULL) {
        while (dbr_swarm_poll(node->swarm, &event)) {
            if (event.type == DBR_SWARM_DIAL) {
                udp_dial(net, node, &event);
            } else if (event.type == DBR_SWARM_CONNECT_DONE) {
                node->done = event;
            }
        }
        out = dbr_swarm_take_datagrams(node->swarm, net->now);
        if (out == NULL) {
            return;
        }
        for (size_t at = 0; at < out->bytes.len; at += out->segment) {
            debros_bytes one = dbr_datagrams_at(out, at);
            node->n_sent++;
            if (one.len <= UDP_NET_MTU && net->n_packets < UDP_NET_PACKETS) {
                node->last = (struct udp_packet){
                    .from = node->endpoint, .to = out->path.remote, .len = one.len};
                memcpy(node->last.bytes, one.data, one.len);
                net->packets[net->n_packets++] = node->last;
            }
        }
    }
}

static inline struct dbr_swarm *udp_swarm_at(const struct udp_net *net,
                                             const struct dbr_endpoint *endpoint)
{
    return dbr_endpoint_same_place(endpoint, &net->a.endpoint)   ? net->a.swarm
           : dbr_endpoint_same_place(endpoint, &net->b.endpoint) ? net->b.swarm
                                                                 : NULL;
}

/* ICMP tells the sender that the port is closed. */
static inline void udp_bounce(struct udp_net *net, const struct udp_packet *packet)
{
    struct dbr_datagrams sent = {.path = {.socket = 1, .remote = packet->to},
                                 .bytes = dbr_bytes(packet->bytes, packet->len)};
    struct dbr_swarm *sender = udp_swarm_at(net, &packet->from);
    if (sender != NULL) {
        dbr_swarm_unreachable(sender, &sent, DEBROS_REASON_CONNECTION_REFUSED,
                              "connection refused", net->now);
    }
}

static inline void udp_deliver(struct udp_net *net, const struct udp_packet *packet)
{
    struct dbr_datagrams in = {
        .path = {.socket = 1, .is_listener = true, .remote = packet->from},
        .bytes = dbr_bytes(packet->bytes, packet->len),
        .segment = UDP_NET_MTU};
    struct dbr_swarm *receiver = udp_swarm_at(net, &packet->to);
    if (receiver != NULL) {
        dbr_swarm_datagram(receiver, &in, net->now);
    } else if (!net->drops_icmp) {
        udp_bounce(net, packet);
    }
    udp_drain(net, &net->a);
    udp_drain(net, &net->b);
}

/* Takes the oldest datagram off its way. False: there is none. */
static inline bool udp_take(struct udp_net *net, struct udp_packet *packet)
{
    udp_drain(net, &net->a);
    udp_drain(net, &net->b);
    if (net->n_packets == 0) {
        return false;
    }
    *packet = net->packets[0];
    memmove(net->packets, net->packets + 1, --net->n_packets * sizeof(*packet));
    return true;
}

static inline dbr_time udp_deadline(const struct udp_node *node)
{
    return node->swarm != NULL ? dbr_swarm_deadline(node->swarm) : DBR_TIME_NEVER;
}

static inline void udp_expire(struct udp_net *net, struct udp_node *node)
{
    if (udp_deadline(node) <= net->now) {
        dbr_swarm_expire(node->swarm, net->now);
    }
}

/* Delivers everything, and lets `ms` pass from deadline to deadline. */
static inline void udp_sleep(struct udp_net *net, uint32_t ms)
{
    struct udp_packet packet;
    for (dbr_time end = net->now + ms;;) {
        while (udp_take(net, &packet)) {
            udp_deliver(net, &packet);
        }
        if (net->now == end) {
            return;
        }
        dbr_time next = dbr_time_min(udp_deadline(&net->a), udp_deadline(&net->b));
        net->now = dbr_time_min(end, next > net->now ? next : net->now + 1);
        udp_expire(net, &net->a);
        udp_expire(net, &net->b);
    }
}

#endif

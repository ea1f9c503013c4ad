/* The entrance of the swarm for datagrams. One swarm dials another by QUIC, and the input
 * is the network between them. Each command is a byte: its low three bits say what
 * happens to the oldest datagram, and the rest is a number. */
#include "fuzz.h"

#include "../net/swarm/udp_net.h"
#include "base/reader.h"

enum command { DELIVER, CHANGE, CUT, FORGE_SENDER, INVENT, BOUNCE, WAIT, RESTART };

#define COMMANDS_MAX 256

/* A false sender gets no more bytes than RFC 9000 8 allows. */
static void deliver_from(struct udp_net *net, struct udp_packet packet, uint8_t host)
{
    size_t before = net->n_packets;
    size_t answered = 0;
    packet.from = udp_host(host);
    udp_deliver(net, &packet);
    for (size_t i = before; i < net->n_packets; i++) {
        bool is_answer = dbr_endpoint_same_place(&net->packets[i].to, &packet.from);
        answered += is_answer ? net->packets[i].len : 0;
    }
    dbr_assert(answered <= 3 * packet.len);
}

/* The input gives its first bytes, and the size up to which zeroes follow. */
static void invent(struct udp_net *net, struct dbr_reader *in, unsigned n, uint8_t host)
{
    struct udp_packet packet = {.to = net->b.endpoint, .len = (size_t)n * 48};
    size_t len = dbr_reader_u8(in);
    for (size_t i = 0; i < len; i++) {
        packet.bytes[i] = dbr_reader_u8(in);
    }
    packet.len = packet.len > len ? packet.len : len;
    deliver_from(net, packet, host);
}

static void treat(struct udp_net *net, struct dbr_reader *in, enum command command,
                  unsigned n, uint8_t host)
{
    struct udp_packet packet;
    if (!udp_take(net, &packet)) {
        return;
    }
    struct udp_packet changed = packet;
    if (command == CHANGE) {
        changed.bytes[dbr_reader_u8(in) * (size_t)(n / 4 + 1) % packet.len] ^=
            dbr_reader_u8(in);
        udp_deliver(net, &changed);
    } else if (command == CUT) {
        changed.len = dbr_reader_u8(in) % packet.len;
        udp_deliver(net, &changed);
    } else if (command == FORGE_SENDER) {
        deliver_from(net, packet, host);
    } else if (command == BOUNCE) {
        udp_bounce(net, &packet);
    }
    /* Then the true one is lost, or it arrives once, twice or three times. */
    for (unsigned i = 0; i < n % 4; i++) {
        udp_deliver(net, &packet);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_reader in;
    struct udp_net *net = udp_net_create();
    dbr_reader_init(&in, dbr_bytes(data, size));
    dbr_swarm_give_addrs(net->a.swarm, &net->b.id, &net->b.addr, 1, net->now);
    dbr_swarm_keep(net->a.swarm, &net->b.id, true, net->now);
    udp_expire(net, &net->a);
    for (unsigned i = 3; i < COMMANDS_MAX && dbr_reader_left(&in) > 0; i++) {
        unsigned byte = dbr_reader_u8(&in);
        enum command command = (enum command)(byte & 7u);
        unsigned n = byte >> 3u;
        udp_drain(net, &net->a);
        udp_drain(net, &net->b);
        if (command == INVENT) {
            invent(net, &in, n, (uint8_t)i);
        } else if (command == WAIT) {
            udp_sleep(net, n * n * 10);
        } else if (command == RESTART) {
            udp_boot(net, &net->b);
        } else {
            treat(net, &in, command, n, (uint8_t)i);
        }
    }
    udp_net_destroy(net);
    return 0;
}

/* Node 1 sends requests to others: for the tests of link/requests.c, link/dials.c and
 * link/peers.c. */
#ifndef DBR_TEST_DHT_ASK_H
#define DBR_TEST_DHT_ASK_H

#include "dht/link/requests.h"
#include "net.h"

/* Request numbers that the machine does not know, so it ignores the results. */
#define REQUEST 1000000

static inline struct dbr_dht_link *link_of(size_t number)
{
    return net_node(number)->link;
}

/* Node 1 sends a request to `to`, with its address or without one. */
static inline void ask(uint64_t n, size_t to, bool with_addr, bool one_way)
{
    static const uint8_t find[] = {0x08, 4, 0x12, 1, 'x'}; /* FIND_NODE "x" */
    struct dbr_dht_event event = {.type = DBR_DHT_EVENT_SEND,
                                  .request = REQUEST + n,
                                  .one_way = one_way,
                                  .peer = pipe_node(net_world, to)->id,
                                  .data = dbr_bytes(find, sizeof(find)),
                                  .addrs = &pipe_node(net_world, to)->addr,
                                  .n_addrs = with_addr};
    dbr_dht_link_request_begin(link_of(1), &event, net_world->now);
}

static inline void lone_link(size_t n, const struct dbr_dht_link_limits *limits)
{
    net_up(n, 0, true);
    net_join(1, true, limits);
}

static inline struct dbr_dht_link_limits defaults(void)
{
    struct dbr_dht_link_limits limits;
    dbr_dht_link_limits_default(&limits);
    return limits;
}

/* A bare swarm without the protocol is not tested by node 1. */
static inline void hide(size_t number)
{
    dbr_swarm_offer(pipe_node(net_world, number)->swarm, 0, false);
}

static inline size_t n_pending(void)
{
    return HASH_COUNT(link_of(1)->pending);
}

static inline bool connected(size_t a, size_t b)
{
    return dbr_swarm_is_connected(pipe_node(net_world, a)->swarm,
                                  &pipe_node(net_world, b)->id);
}

#endif

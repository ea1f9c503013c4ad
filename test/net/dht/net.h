/* Swarms in one process with the hash table above them, for the tests of the link. */
#ifndef DBR_TEST_DHT_NET_H
#define DBR_TEST_DHT_NET_H

#include "../swarm/pipe.h"
#include "dht/link/link.h"

#define NET_WALL_MS 1790000000000
#define NET_DONE    16

struct net_done {
    uint64_t token;
    int status;
    size_t n_peers;
    size_t n_addrs;
    uint32_t stored;
    char data[512];
};

struct net_node {
    struct dbr_dht_link *link; /* NULL: a bare swarm */
    struct net_done done[NET_DONE];
    size_t n_done;
};

static struct pipe_world *net_world;
static struct net_node net_nodes[PIPE_NODES];
static struct dbr_dht_limits net_dht_limits; /* limits of the links that are created
                                                next */
static struct dbr_swarm_protocol net_protocol = {DBR_DHT_PROTOCOL, DBR_PEER_STRANGER,
                                                 DBR_DHT_MESSAGE_MAX, DBR_DHT_SEND_QUEUE};

static inline struct net_node *net_node(size_t number)
{
    return &net_nodes[number - 1];
}

static inline void net_drain(size_t number)
{
    struct net_node *node = net_node(number);
    struct dbr_dht_event event;
    while (node->link != NULL && dbr_dht_link_poll(node->link, &event, net_world->now)) {
        if (event.type == DBR_DHT_EVENT_DONE) {
            assert_true(node->n_done < NET_DONE);
            struct net_done *done = &node->done[node->n_done++];
            *done = (struct net_done){event.token,   event.status, event.n_peers,
                                      event.n_addrs, event.stored, ""};
            assert_true(event.data.len < sizeof(done->data));
            if (event.data.len > 0) {
                memcpy(done->data, event.data.data, event.data.len);
            }
        }
    }
}

static inline void net_above(struct pipe_world *world, struct pipe_node *pipe,
                             const struct dbr_swarm_event *event)
{
    size_t number = (size_t)(pipe - world->nodes) + 1;
    struct net_node *node = net_node(number);
    if (node->link != NULL) {
        dbr_dht_link_swarm(node->link, event, world->now);
        net_drain(number);
    }
}

static inline dbr_time net_deadline(struct pipe_world *world)
{
    dbr_time at = DBR_TIME_NEVER;
    (void)world;
    for (size_t i = 0; i < PIPE_NODES; i++) {
        if (net_nodes[i].link != NULL) {
            at = dbr_time_min(at, dbr_dht_link_deadline(net_nodes[i].link));
        }
    }
    return at;
}

static inline void net_expire(struct pipe_world *world)
{
    for (size_t i = 0; i < PIPE_NODES; i++) {
        if (net_nodes[i].link != NULL &&
            dbr_dht_link_deadline(net_nodes[i].link) <= world->now) {
            dbr_dht_link_expire(net_nodes[i].link, world->now);
            net_drain(i + 1);
        }
    }
}

/* Creates the link of a node; `open` selects an open network. */
static inline void net_join(size_t number, bool open,
                            const struct dbr_dht_link_limits *limits)
{
    struct pipe_node *pipe = pipe_node(net_world, number);
    struct dbr_dht_link_config config = {.swarm = pipe->swarm,
                                         .protocol_id = net_protocol.id,
                                         .open = open,
                                         .identity = &pipe->key,
                                         .wall_ms = NET_WALL_MS,
                                         .limits = *limits,
                                         .dht = net_dht_limits};
    assert_int_equal(
        dbr_dht_link_create(&net_node(number)->link, &config, &pipe->rng, net_world->now),
        0);
    dbr_dht_link_set_addrs(net_node(number)->link, &pipe->full_addr, 1);
}

/* Creates `n` swarms; the first `links` have the hash table. */
static inline void net_up(size_t n, size_t links, bool open)
{
    struct dbr_dht_link_limits limits;
    dbr_dht_link_limits_default(&limits);
    dbr_dht_limits_default(&net_dht_limits);
    memset(net_nodes, 0, sizeof(net_nodes));
    net_world = pipe_prepare();
    net_protocol.min_class = open ? DBR_PEER_STRANGER : DBR_PEER_CLIENT;
    net_world->config.protocols = &net_protocol;
    net_world->config.n_protocols = 1;
    net_world->config.open = open;
    net_world->above = net_above;
    net_world->above_deadline = net_deadline;
    net_world->above_expire = net_expire;
    pipe_start(net_world, n);
    for (size_t i = 1; i <= links; i++) {
        net_join(i, open, &limits);
    }
}

static inline void net_down(void)
{
    for (size_t i = 0; i < PIPE_NODES; i++) {
        dbr_dht_link_destroy(net_nodes[i].link);
    }
    pipe_destroy(net_world);
}

static inline void net_connect(size_t a, size_t b)
{
    pipe_connect(net_world, a, b);
    pipe_forget(net_world);
}

static inline struct dbr_dht *net_dht(size_t number)
{
    return net_node(number)->link->dht;
}

/* Lets time pass until the last request of the node is answered. */
static inline const struct net_done *net_wait(size_t number, int begun)
{
    struct net_node *node = net_node(number);
    size_t before = node->n_done;
    assert_int_equal(begun, 0);
    net_drain(number);
    for (int i = 0; i < 700 && node->n_done == before; i++) {
        pipe_sleep(net_world, 100);
    }
    assert_int_equal(node->n_done, before + 1);
    return &node->done[before];
}

#endif

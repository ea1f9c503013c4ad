/* Four members that relay. Nodes 1 and 4 are public; nobody can dial 2 and 3. */
#ifndef DBR_TEST_SWARM_HOMES_H
#define DBR_TEST_SWARM_HOMES_H

#include "pipe.h"

static inline void homes_set_class(struct pipe_world *world, size_t node, size_t peer,
                                   enum dbr_peer_class cls)
{
    dbr_swarm_set_class(pipe_node(world, node)->swarm, &pipe_node(world, peer)->id, cls,
                        world->now);
}

static inline void homes_keep(struct pipe_world *world, size_t node, size_t peer)
{
    struct dbr_swarm *swarm = pipe_node(world, node)->swarm;
    const struct pipe_node *other = pipe_node(world, peer);
    dbr_swarm_give_addrs(swarm, &other->id, &other->addr, 1, world->now);
    dbr_swarm_keep(swarm, &other->id, true, world->now);
}

/* `world` comes from pipe_prepare(). Links 0 and 1 lead from the homes to node 1. */
static inline struct pipe_world *homes_start(struct pipe_world *world)
{
    world->config.relays = true;
    pipe_start(world, PIPE_NODES);
    for (size_t a = 1; a <= PIPE_NODES; a++) {
        for (size_t b = 1; b <= PIPE_NODES; b++) {
            if (a != b) {
                homes_set_class(world, a, b, DBR_PEER_MEMBER);
            }
        }
    }
    for (size_t home = 2; home <= 3; home++) {
        pipe_node(world, home)->down = true;
        homes_keep(world, home, 1);
    }
    pipe_sleep(world, 10);
    return world;
}

/* The number of the relay; 0: a direct connection; -1: none. */
static inline int homes_route(struct pipe_world *world, size_t node, size_t peer)
{
    struct dbr_route route;
    if (!dbr_swarm_route(pipe_node(world, node)->swarm, &pipe_node(world, peer)->id,
                         &route)) {
        return -1;
    }
    for (int i = 0; i < PIPE_NODES && route.kind == DBR_CONN_CIRCUIT; i++) {
        if (dbr_peer_id_equal(&route.relay, &world->nodes[i].id)) {
            return i + 1;
        }
    }
    return 0;
}

/* The same, and node 2 has asked node 1 for a circuit to node 3. */
static inline struct pipe_world *homes_join(struct pipe_world *world)
{
    homes_keep(homes_start(world), 2, 3);
    pipe_sleep(world, 1500);
    assert_int_equal(homes_route(world, 2, 3), 1);
    assert_int_equal(homes_route(world, 3, 2), 1);
    pipe_forget(world);
    return world;
}

static inline struct dbr_swarm_stats homes_stats(struct pipe_world *world, size_t node)
{
    struct dbr_swarm_stats stats;
    dbr_swarm_get_stats(pipe_node(world, node)->swarm, &stats);
    return stats;
}

static inline uint64_t homes_open(struct pipe_world *world, size_t node, size_t peer)
{
    uint64_t stream = 0;
    assert_int_equal(dbr_swarm_open(pipe_node(world, node)->swarm, &stream,
                                    &pipe_node(world, peer)->id, PIPE_CLIENT, world->now),
                     0);
    return stream;
}

#endif

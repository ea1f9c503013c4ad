/* Several swarms in one process. A small driver carries the bytes between them, and time
 * is a number. Node N listens on /ip4/10.0.0.N/tcp/4001; N begins at 1. */
#ifndef DBR_TEST_SWARM_PIPE_H
#define DBR_TEST_SWARM_PIPE_H

#include "test.h"

#include "base/rng.h"
#include "crypto/keypair.h"
#include "swarm/swarm.h"

#define PIPE_NODES  4
#define PIPE_LINKS  512
#define PIPE_EVENTS 2048

struct pipe_event {
    struct dbr_swarm_event event;
    dbr_time at;
    struct dbr_buf message;
    char detail[512];
};

struct pipe_node {
    struct dbr_swarm *swarm;
    struct dbr_keypair key;
    struct dbr_rng rng;
    struct dbr_peer_id id;
    struct dbr_multiaddr addr;      /* without /p2p */
    struct dbr_multiaddr full_addr; /* with /p2p */
    bool down;                      /* refuses connections */
    bool silent;                    /* does not answer connection attempts */
    bool stalled;                   /* handles events but never output */
    bool unwritten;                 /* takes output that never arrives */
    bool not_polled;
    uint64_t next_conn;
    struct pipe_event events[PIPE_EVENTS];
    size_t n_events;
};

struct pipe_world;

/* One TCP connection. End 0 has opened it. */
struct pipe_link {
    struct pipe_node *node[2];
    uint64_t conn[2];
    bool open[2];
    struct dbr_buf wire[2]; /* on the way to that end */
    bool cut;               /* drops everything */
};

struct pipe_world {
    struct pipe_node nodes[PIPE_NODES];
    struct pipe_link links[PIPE_LINKS];
    size_t n_links;
    size_t n_dials;
    dbr_time now;
    size_t chunk;  /* bytes delivered at once; 0: all */
    bool hold;     /* delivers nothing */
    bool loopback; /* the nodes have addresses 127.0.0.N */
    struct dbr_swarm_config config;
    uint64_t raw_conn; /* connection of node 1 to something that is not a swarm: see
                          raw.h */
    bool raw_closed;
    struct dbr_buf raw_out;
    /* A machine above the swarms; may be NULL. */
    void (*above)(struct pipe_world *world, struct pipe_node *node,
                  const struct dbr_swarm_event *event);
    dbr_time (*above_deadline)(struct pipe_world *world);
    void (*above_expire)(struct pipe_world *world);
    char log[64][600];
    size_t n_log;
    struct dbr_logger logger;
};

/* The protocols of pipe_create(): */
enum {
    PIPE_ANYBODY, /* "/test/anybody": for all peers, 1,000 bytes, queue 4,000 */
    PIPE_CLIENT,  /* "/test/client": for clients, 1,000,000 bytes, queue 1,000,000 */
    PIPE_MEMBER   /* "/test/member": for members */
};

/* A world without nodes: change its configuration, then call pipe_start(). */
struct pipe_world *pipe_prepare(void);
void pipe_start(struct pipe_world *world, size_t n);
/* The usual world: n open swarms that treat each other as members. */
struct pipe_world *pipe_create(size_t n);
/* The same with nodes 1 and 2. An argument may be NULL. */
struct pipe_world *pipe_pair(struct pipe_node **a, struct pipe_node **b);
struct pipe_world *pipe_connected_pair(struct pipe_node **a, struct pipe_node **b);
void pipe_destroy(struct pipe_world *world);
/* `number` is from 1 to n. */
struct pipe_node *pipe_node(struct pipe_world *world, size_t number);
/* Starts another node with this key seed, or starts it again. */
void pipe_boot(struct pipe_world *world, struct pipe_node *node);
/* Runs until nothing moves. */
void pipe_run(struct pipe_world *world);
/* Runs, and lets `ms` pass from deadline to deadline. */
void pipe_sleep(struct pipe_world *world, uint64_t ms);
/* Both ends of a connection learn that the socket is closed. */
void pipe_break(struct pipe_world *world, size_t link);

/* The n-th event of a type, from 0, or NULL. */
const struct pipe_event *pipe_event(const struct pipe_node *node,
                                    enum dbr_swarm_event_type type, size_t n);
size_t pipe_count(const struct pipe_node *node, enum dbr_swarm_event_type type);
void pipe_forget(struct pipe_world *world); /* forgets all events */
size_t pipe_open_links(const struct pipe_world *world);
/* Connects a to b; a failure fails the test. */
void pipe_connect(struct pipe_world *world, size_t a, size_t b);
/* The addresses at which `node` would try to reach `peer`, separated by spaces. */
const char *pipe_addrs(const struct pipe_node *node, const struct dbr_peer_id *peer);
bool pipe_logged(const struct pipe_world *world, const char *part);

#endif

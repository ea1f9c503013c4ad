/* Swarms behind routers, in virtual time. Unlike pipe.h, packets take time, and a dial is
 * a SYN that a router can drop, refuse, or join with a dial in the other direction.
 *
 * Host N has the outer address 203.0.113.N, and listens on port 4001. All hosts are
 * members, and keep connections with each other. N begins at 1. */
#ifndef DBR_TEST_SWARM_ROUTERS_H
#define DBR_TEST_SWARM_ROUTERS_H

#include "test.h"

#include "swarm/swarm.h"

#define ROUTERS_HOSTS   3
#define ROUTERS_SOCKETS 4096
#define ROUTERS_PORT    4001

enum router_kind {
    ROUTER_NONE,     /* a public host */
    ROUTER_KEEPS,    /* the outer port is the inner one */
    ROUTER_SHIFTS,   /* another outer port, but the same one for all peers */
    ROUTER_RANDOM,   /* a new outer port for each connection */
    ROUTER_FORWARDS, /* like KEEPS, and it lets each dial of the listen port in */
};

struct router {
    enum router_kind kind;
    bool resets; /* it answers an unsolicited SYN; else it drops it */
};

struct routed_host {
    struct dbr_swarm *swarm; /* NULL: it has ended */
    struct dbr_keypair key;
    struct dbr_rng rng;
    struct dbr_peer_id id;
    struct router router;
    bool has_busy_port; /* only punching can dial from the listen port */
    uint32_t slow_ms;   /* its SYN reaches its own router so late */
    uint64_t next_conn;
    size_t n_punches; /* dials that need the listen port */
    size_t n_disconnected;
    size_t n_messages;
    size_t n_closed; /* streams */
};

struct routed_socket {
    struct routed_host *host; /* NULL: closed */
    uint64_t conn;
    dbr_time mapped_at; /* by its router */
    uint16_t outer_port;
    struct dbr_endpoint remote;
    struct routed_socket *other; /* NULL: it is dialing */
};

struct routers {
    struct routed_host hosts[ROUTERS_HOSTS];
    struct routed_socket sockets[ROUTERS_SOCKETS];
    size_t n_sockets;
    struct routed_packet *packets; /* the earliest first */
    uint32_t latency_ms;
    dbr_time now;
    size_t n_met; /* pairs of dials that became one connection */
    size_t n_warnings;
    struct dbr_logger logger;
};

/* Protocol 0 of the swarms is for members. */
struct routers *routers_create(const struct router routers[ROUTERS_HOSTS],
                               uint32_t latency_ms);
void routers_destroy(struct routers *world);
struct routed_host *routers_host(struct routers *world, size_t n);
void routers_sleep(struct routers *world, uint64_t ms);
/* The host ends, and closes nothing. */
void routers_kill(struct routers *world, size_t n);

#endif

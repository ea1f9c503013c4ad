/* One swarm that is connected to a bare stack: a peer that sends whatever a test
 * needs. */
#ifndef DBR_TEST_SWARM_RAW_H
#define DBR_TEST_SWARM_RAW_H

#include "test.h"

#include "base/buf.h"
#include "conn/stack.h"
#include "pipe.h"

#define RAW_STREAMS 128

struct raw_stream {
    uint32_t id;
    char protocol[100];
    bool inbound; /* the swarm has opened it */
    bool opened;
    bool finished;
    bool reset;
    bool closed;
    struct dbr_buf data;
};

struct raw {
    struct pipe_world *world; /* its node 1 is the swarm */
    struct pipe_node *node;
    struct dbr_stack *stack;
    struct dbr_keypair key;
    struct dbr_peer_id id;
    struct dbr_rng rng;
    uint64_t conn;
    bool refuse_all;  /* refuses all streams of the swarm */
    bool keep_window; /* sends no window updates */
    int err;
    struct raw_stream streams[RAW_STREAMS];
    size_t n_streams;
};

/* Creates a peer that is a member. It connects to the swarm, or the swarm connects to
 * it. */
struct raw *raw_create(bool dialer);
/* The same in a world that the test has prepared, after pipe_start(). */
struct raw *raw_attach(struct pipe_world *world, bool dialer);
void raw_destroy(struct raw *raw); /* also destroys its world */
void raw_run(struct raw *raw);
/* Like pipe_sleep(). */
void raw_sleep(struct raw *raw, uint64_t ms);
struct raw_stream *raw_open(struct raw *raw, const char *protocol);
void raw_send(struct raw *raw, struct raw_stream *stream, debros_bytes data);
/* The n-th stream of `protocol` that the swarm has opened, or NULL. */
struct raw_stream *raw_find(struct raw *raw, const char *protocol, size_t n);

#endif

/* Machines of pubsub/ in one process, with pipes instead of streams. Time passes only
 * when the test changes it. */
#ifndef DBR_TEST_PUBSUB_MESH_H
#define DBR_TEST_PUBSUB_MESH_H

#include "pubsub/internal.h"
#include "test.h"

#define MESH_NODES 8
#define MESH_PIPES 64
#define MESH_TEXT  4096
#define MESH_POSTS 16

struct mesh_frame {
    struct dbr_list link;
    size_t len;
    uint8_t data[];
};

/* The number of a pipe, from 1, is the id of the stream at both ends. */
struct mesh_pipe {
    bool is_open;
    int node[2];
    struct dbr_list frames[2]; /* on the way to that end */
    size_t waiting[2];
    size_t room[2];     /* 0: no limit for waiting bytes */
    bool is_stopped[2]; /* that end reads nothing */
    bool is_full[2];    /* the other end has received EBUSY */
};

struct mesh_answer {
    bool is_there;
    int status;
    uint32_t subscribers;
    uint32_t peers;
    char topics[MESH_TEXT]; /* "PATTERN=PEERS;" */
};

struct mesh {
    struct dbr_pubsub *nodes[MESH_NODES];
    struct mesh_end {
        struct mesh *mesh;
        int node;
    } ends[MESH_NODES];
    struct mesh_pipe pipes[MESH_PIPES];
    int n_pipes;
    struct dbr_rng rng;
    dbr_time now;
    uint64_t token;
    debros_post posts[MESH_POSTS];
    struct dbr_pubsub_wish wish; /* options of the next subscriptions */
    struct mesh_answer answer;   /* result of the last request */
    char reply[64];              /* the last reply to dbr_pubsub_ask() */
    /* For each node: "FEED:TOPIC=PAYLOAD;" for a message, "FEED!COUNT;" for lost
     * messages, "FEED#;" for the end. */
    char got[MESH_NODES][MESH_TEXT];
    uint64_t frames; /* number of messages of all kinds that have arrived */
    int silences[MESH_NODES]; /* how often each node has reported a silent stream */
    /* Called for each event; may be NULL. */
    void (*event)(void *data, int node, const debros_event *event);
    void *data;
};

/* Creates `n` machines; the last `n_clients` are clients. */
void mesh_up(struct mesh *mesh, int n, int n_clients, struct dbr_pubsub_limits *limits);
void mesh_down(struct mesh *mesh);
/* Connects two nodes with the right kind of stream; returns its id. */
uint64_t mesh_link(struct mesh *mesh, int a, int b);
void mesh_link_all(struct mesh *mesh, int n);
void mesh_cut(struct mesh *mesh, uint64_t stream);
/* Carries messages until none is on its way. */
void mesh_run(struct mesh *mesh);
void mesh_later(struct mesh *mesh, uint32_t ms); /* and tells all machines */
void mesh_rest(struct mesh *mesh);               /* until the beats have ended */

/* Each function returns its error, or the status of the answer after a run; EAGAIN: there
 * was none. */
int mesh_subscribe(struct mesh *mesh, int node, debros_feed feed, const char *pattern);
int mesh_publish(struct mesh *mesh, int node, const char *topic, const char *text);
int mesh_topics(struct mesh *mesh, int node);
/* Compares the events that `node` has received since the last check. */
#define mesh_assert_got(mesh, n, text)                                                   \
    do {                                                                                 \
        mesh_run(mesh);                                                                  \
        assert_string_equal((mesh)->got[n], text);                                       \
        (mesh)->got[n][0] = '\0';                                                        \
    } while (0)

#endif

/* Many pub/sub machines in virtual time, over links of 1 to 80 ms. The network also does
 * what messaging/pubsub_link.c and the swarm do: it opens streams, and ends silent ones.
 */
#ifndef DBR_TEST_SIM_TREE_NET_H
#define DBR_TEST_SIM_TREE_NET_H

#include "pubsub/pubsub.h"
#include "timeline.h"

#define TREE_NODES_MAX 2048
#define TREE_LINKS_MAX 65536

struct tree_node {
    struct dbr_pubsub *machine; /* NULL: not started, or dead */
    struct dbr_peer_id id;
    bool is_client;
    bool is_listed; /* a member in the table */
    bool is_leaf;
    int server; /* the last one */
    int x, y;
    dbr_time timer;
    dbr_time away_until; /* it gets no new stream before */
};

/* Its index is the id of the stream at both ends. */
struct tree_link {
    int node[2];
    bool is_open[2];
    bool is_cut;
    bool is_probed;
    dbr_time stalled_until; /* new frames wait so long; it must not decrease */
    size_t waiting[2];      /* bytes on the way to that end */
    bool is_full[2];
};

extern struct tree {
    struct tree_node nodes[TREE_NODES_MAX];
    struct tree_link links[TREE_LINKS_MAX];
    int n_nodes;
    int n_links; /* links[0] is not used */
    int n_hubs;
    struct dbr_pubsub_limits limits; /* of new nodes */
    size_t room;                     /* bytes that fill a stream */
    struct timeline timeline;
    struct dbr_rng rng;
    dbr_time now;
    uint64_t frames;
    uint64_t bytes;
    uint64_t sends; /* frames that contain a message */
    void (*event)(int node, const struct dbr_pubsub_event *event);
} tree;

void tree_init(uint64_t seed, int n_hubs);
void tree_finish(void);
/* Starts a node, and returns its number. */
int tree_add(bool is_client);
/* The node dies without a sign. It stays in the table until it is removed. */
void tree_kill(int node);
void tree_remove(int node);
void tree_cut(int link, bool is_silent);
/* Call it after each call of the node's machine. */
void tree_poll(int node);
void tree_run(uint32_t ms);

#endif

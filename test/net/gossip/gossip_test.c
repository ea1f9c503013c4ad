/* Fifty machines in a random network, with links of 1 to 80 ms. */
#include "gossip/gossip.h"

#include <stdlib.h>

#include "test.h"
#include "timeline.h"

#define NODES    50
#define LINKS    400
#define MESSAGES 120 /* in one minute */

/* A stream is 1 + 2 * link + the side that writes. */
static struct link {
    int node[2];
    dbr_time delay_ms;
    bool is_cut;
} links[LINKS];

static struct node {
    struct dbr_gossip *gossip;
    struct dbr_keypair key;
    struct dbr_peer_id id;
} nodes[NODES];

struct rpc {
    uint64_t stream;
    uint8_t *data;
    size_t len;
};

static struct timeline timeline;
static struct dbr_rng rng;
static dbr_time clock_ms = 1000;
static int had[NODES][MESSAGES];

static uint64_t open_stream(void *user, const struct dbr_peer_id *peer,
                            enum dbr_gossip_version version, dbr_time now)
{
    (void)version, (void)now;
    for (uint64_t i = 0; i < 2 * LINKS; i++) {
        const int *ends = links[i / 2].node;
        if (&nodes[ends[i % 2]] == user &&
            dbr_peer_id_equal(&nodes[ends[1 - i % 2]].id, peer)) {
            return i + 1;
        }
    }
    return 0;
}

static int send_rpc(void *user, uint64_t stream, debros_bytes bytes, dbr_time now)
{
    struct rpc *rpc = timeline_add(&timeline, now + links[(stream - 1) / 2].delay_ms);
    (void)user;
    *rpc = (struct rpc){stream, malloc(bytes.len), bytes.len};
    memcpy(rpc->data, bytes.data, bytes.len);
    return 0;
}

static void ignore(void *user, uint64_t number, dbr_time now)
{
    (void)user, (void)number, (void)now;
}

static bool may(void *user, const struct dbr_peer_id *peer, enum dbr_gossip_right right)
{
    (void)user, (void)peer, (void)right;
    return true;
}

static bool deliver(void *user, const struct dbr_gossip_message *message, dbr_time now)
{
    (void)now;
    had[(struct node *)user - nodes][message->id.seqno]++;
    return true;
}

static uint64_t subscribe(void *user, debros_bytes topic, dbr_time now)
{
    (void)user, (void)topic, (void)now;
    return 1;
}

static void pass(uint32_t ms)
{
    for (dbr_time end = clock_ms + ms; clock_ms < end; clock_ms += 10) {
        while (timeline_next(&timeline) <= clock_ms) {
            struct rpc rpc;
            timeline_take(&timeline, &rpc);
            const struct link *link = &links[(rpc.stream - 1) / 2];
            if (!link->is_cut) {
                dbr_gossip_recv(nodes[link->node[rpc.stream % 2]].gossip,
                                &nodes[link->node[1 - rpc.stream % 2]].id, rpc.stream,
                                dbr_bytes(rpc.data, rpc.len), clock_ms);
            }
            free(rpc.data);
        }
        for (int i = 0; i < NODES; i++) {
            dbr_gossip_expire(nodes[i].gossip, clock_ms);
        }
    }
}

static void start(void)
{
    const debros_bytes topic = dbr_bytes_str("t");
    for (struct node *node = nodes; node < nodes + NODES; node++) {
        const struct dbr_gossip_config config = {node, open_stream, send_rpc,  ignore,
                                                 may,  deliver,     subscribe, ignore};
        dbr_keypair_generate(&node->key, &rng);
        dbr_peer_id_from_key(&node->id, node->key.public_key);
        assert_int_equal(dbr_gossip_create(&node->gossip, &config, &rng), 0);
        dbr_gossip_want(node->gossip, &topic, 1, clock_ms);
    }
    for (int i = 0; i < LINKS; i++) {
        int a = i % NODES;
        int b = (a + 1 + 3 * (i / NODES) + (int)dbr_rng_below(&rng, 3)) % NODES;
        links[i] = (struct link){.node = {a, b}, .delay_ms = 1 + dbr_rng_below(&rng, 80)};
        dbr_gossip_meet(nodes[a].gossip, &nodes[b].id, DBR_GOSSIP_1_2, "js-libp2p",
                        2 * (uint64_t)i + 2, clock_ms);
        dbr_gossip_meet(nodes[b].gossip, &nodes[a].id, DBR_GOSSIP_1_1, NULL,
                        2 * (uint64_t)i + 1, clock_ms);
    }
    pass(2000);
}

static void messages_arrive_while_a_tenth_of_the_links_fall_silent(void **state)
{
    (void)state;
    dbr_rng_seed(&rng, 1);
    timeline_init(&timeline, sizeof(struct rpc));
    start();
    for (uint64_t i = 0; i < MESSAGES; i++) {
        struct dbr_gossip_message message;
        struct dbr_buf bytes = {0};
        dbr_gossip_message_sign(&bytes, &nodes[i % NODES].key, i, dbr_bytes_str("t"),
                                dbr_bytes_str("x"));
        dbr_gossip_message_decode(&message, dbr_bytes(bytes.data, bytes.len));
        dbr_gossip_give(nodes[i % NODES].gossip, &message, clock_ms);
        dbr_buf_finish(&bytes);
        if (i % 3 == 0) {
            links[dbr_rng_below(&rng, LINKS)].is_cut = true;
        }
        pass(500);
    }
    pass(10000);
    for (int node = 0; node < NODES; node++) {
        for (int i = 0; i < MESSAGES; i++) {
            assert_int_equal(had[node][i], i % NODES != node);
        }
        dbr_gossip_destroy(nodes[node].gossip);
    }
    for (size_t i = 0; i < timeline.n; i++) {
        free(((struct rpc *)timeline_event(&timeline, i))->data);
    }
    timeline_finish(&timeline);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages_arrive_while_a_tenth_of_the_links_fall_silent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

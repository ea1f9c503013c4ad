/* One gossipsub machine, and peers whose RPCs a test writes. */
#ifndef DBR_TEST_GOSSIP_RIG_H
#define DBR_TEST_GOSSIP_RIG_H

#include "gossip/internal.h"
#include "test.h"

#define RIG_PEERS 16

enum rig_control { RIG_IHAVE = 1, RIG_IWANT, RIG_GRAFT, RIG_PRUNE, RIG_IDONTWANT };

extern struct rig {
    struct dbr_gossip *gossip;
    struct dbr_rng rng;
    dbr_time now;
    struct rig_peer {
        struct dbr_keypair key;
        struct dbr_peer_id id;
        bool is_denied[2]; /* by enum dbr_gossip_right */
        bool is_full;
        int resets;
        /* A letter for each RPC: Subscribe, Unsubscribe, Message, iHave, iWant, Graft,
         * Prune, iDontwant. */
        char got[512];
        struct dbr_buf last;
    } peers[RIG_PEERS];
    struct dbr_buf message;
    int delivered;     /* to the cluster */
    int subscriptions; /* in the cluster */
} rig;

int rig_up(void **state);
int rig_down(void **state);
#define RIG_TEST(name) cmocka_unit_test_setup_teardown(name, rig_up, rig_down)

/* A peer writes on this stream, and reads the one with the next number. */
#define RIG_STREAM(peer) (2 * (uint64_t)(peer) + 2)
void rig_meet(int peer);
/* So many peers come and subscribe to "t". The first six are the mesh. */
void rig_join(int n);
void rig_pass(uint32_t ms);
void rig_rpc(int peer, debros_bytes rpc);
void rig_subscribe(int peer, const char *topic, bool is_on);
/* On the topic "t". `id` is not used for GRAFT and PRUNE. */
void rig_control(int peer, enum rig_control kind, debros_bytes id);
void rig_publish(int peer, debros_bytes message);
/* A message on "t" with `size` bytes of data, and its id; valid until the next call. */
debros_bytes rig_message(int author, uint64_t seqno, size_t size);
debros_bytes rig_id(int author, uint64_t seqno, enum dbr_gossip_form form);
void rig_give(debros_bytes message);
struct dbr_gossip_stats rig_stats(int peer);

#define RIG_NO_ID dbr_bytes("", 0)
#define assert_got(peer, text)                                                           \
    do {                                                                                 \
        assert_string_equal(rig.peers[peer].got, text);                                  \
        memset(rig.peers[peer].got, 0, sizeof(rig.peers[peer].got));                     \
    } while (0)

#endif

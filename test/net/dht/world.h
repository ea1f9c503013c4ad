/* A network of DHT machines in virtual time, created from one seed. Messages have delays
 * and get lost, connections need a correct address, nodes fail, and some nodes lie.
 *
 * The number of a peer is part of its id and its address, so that the world finds it at
 * once. A hash replaces its signature. */
#ifndef DBR_TEST_DHT_WORLD_H
#define DBR_TEST_DHT_WORLD_H

#include <stdbool.h>
#include <stdint.h>

#include "dht/dht.h"
#include "lib/timeline.h"

enum world_character {
    WORLD_HONEST,
    WORLD_FRIENDS, /* names peers of its own kind, the closest to the requested key */
    WORLD_GROUP,   /* the same, with all of them in one IP group */
    WORLD_INVENTS, /* names peers that do not exist, next to the requested key */
    WORLD_SLANDER, /* names honest peers with wrong addresses */
    WORLD_SILENT,  /* accepts requests and never answers */
    WORLD_FLOODS,  /* invents four times as many peers, and sends requests as answers */
    WORLD_CHARACTERS
};
/* All of these except SILENT also lie about values and providers, and claim to have
 * stored what they receive: see world_liars.c. */

struct world_config {
    uint64_t seed;
    uint32_t n_nodes;
    uint32_t delay_min_ms; /* of one message in one direction */
    uint32_t delay_max_ms;
    uint32_t loss_per_1000;    /* lost messages */
    uint32_t hostile_per_1000; /* hostile nodes, with all the behaviours in turn */
    uint32_t paths;
    uint32_t numbers; /* the most peers that ever exist; 0: n_nodes */
    uint32_t records; /* values that a node stores, and keys with providers; one writer
                         may have a quarter of them; 0: the defaults */
};

#define WORLD_KEY_SIZE 128

/* The first version of a value. Liars return it after the value has changed. */
struct world_first {
    char key[WORLD_KEY_SIZE];
    size_t len;
    struct dbr_buf envelope;
};

struct world_node {
    struct dbr_dht *dht;
    struct dbr_rng rng;
    struct dbr_keypair pair; /* only its public key is used */
    struct dbr_dht_signer signer;
    struct dbr_peer_id id;
    struct dbr_dht_key key;
    uint32_t number;
    enum world_character character;
    dbr_time born;
    dbr_time timer;
    uint64_t messages; /* number of messages received */
    uint8_t *known;    /* one bit for each number: the addresses that this node knows */
    uint8_t *connected;
    struct world *world;
};

struct world_lookup {
    uint64_t token;
    uint32_t node; /* its slot */
    uint32_t number;
    struct dbr_dht_key target;
    dbr_time begun;
    dbr_time ended; /* 0: still running */
    int status;
    uint32_t stored;
    uint32_t crc; /* of the data */
    size_t n_found;
    struct dbr_peer_id found[DBR_DHT_MESSAGE_PEERS_MAX];
    struct dbr_dht_query_stats stats;
};

struct world {
    struct world_config config;
    struct dbr_rng rng;
    dbr_time now;
    struct world_node *nodes; /* config.n_nodes slots */
    uint32_t *slots;          /* by number: slot + 1, or 0: not running */
    uint32_t next_number;
    struct timeline timeline; /* struct world_item */
    uint64_t next_seq;
    struct world_lookup *lookups;
    size_t n_lookups;
    size_t cap_lookups;
    struct world_first *firsts;
    size_t n_firsts;
    uint64_t n_messages;
    uint64_t trace; /* a hash of everything that has happened */
};

/* Nodes join through the first one, at random times in the first `join_ms`. */
struct world *world_create(const struct world_config *config, uint32_t join_ms);
void world_destroy(struct world *world);
void world_run(struct world *world, dbr_time until);

/* The node in a slot fails, and a new one starts there that knows one running node. */
void world_replace(struct world *world, uint32_t slot);
/* Begins a lookup of the peers closest to `text`. */
void world_look(struct world *world, uint32_t slot, debros_bytes key);
/* Stores a value of this node under a key that only it may write, and returns the CRC of
 * its envelope. Another node reads the value. */
uint32_t world_put(struct world *world, uint32_t slot, unsigned name, uint64_t version);
void world_get(struct world *world, uint32_t slot, uint32_t writer, unsigned name);
void world_provide(struct world *world, uint32_t slot, debros_bytes key);
void world_find_providers(struct world *world, uint32_t slot, debros_bytes key);
bool world_is_connected(const struct world_node *node, uint32_t number);
/* Returns the slot of a random honest node. */
uint32_t world_honest(struct world *world);
/* Returns at most `n` slots of running nodes that are closest to `target`. `honest`: only
 * honest ones; `except`: without this slot; `born`: only nodes that were started
 * before. */
size_t world_closest(const struct world *world, uint32_t *out, size_t n,
                     const struct dbr_dht_key *target, bool honest, uint32_t except,
                     dbr_time born);
/* The correct address of a number. */
struct dbr_multiaddr world_addr(const struct world *world, uint32_t number);
enum world_character world_character(const struct world *world, uint32_t number);

/* The Unix time at which a value expires if it is written now. */
uint64_t world_end_of_life(const struct world *world);

/* world_liars.c: what one that is not honest answers. False: nothing. */
bool world_lie(struct world *world, const struct world_node *node,
               const struct dbr_dht_message *request, struct dbr_buf *answer);
/* The i-th of the requests that one who floods sends to `victim`: garbage, questions, and
 * puts of values and providers, good ones and forged ones. */
void world_flood(struct world *world, const struct world_node *node,
                 const struct world_node *victim, size_t i, struct dbr_buf *request);

#endif

/* Shared by the scenarios that run networks in virtual time. */
#ifndef DBR_TEST_DHT_SIM_H
#define DBR_TEST_DHT_SIM_H

#include "world.h"

/* By how many bits each request comes closer to the target. The peers in an answer are
 * the closest of a bucket with k = 20. They share at least one bit more with the target
 * than the answering peer, and the closest of 20 random keys shares log2(20) further bits
 * on average. */
#define SIM_BITS_PER_HOP 5.3

struct run {
    const char *name;
    uint32_t n;
    uint64_t seed;
    bool failed;
};

struct tally {
    size_t lookups;
    size_t done;
    size_t closest; /* lookups that found the closest peer of all */
    size_t in_set;  /* of the closest twenty */
    size_t set;
    uint64_t hops;
    uint32_t most_hops;
    uint64_t ms;
    uint64_t asked;
};

/* Reports a failure and how to repeat the run. */
void expect(struct run *run, bool ok, const char *what);
struct world_config config_of(const struct run *run);

/* sim_look.c. settle waits until each node knows nine tenths of the peers that it has
 * room for. */
void settle(struct run *run, struct world *world);
/* Runs `n` lookups, one every `each_ms`. Before each, so many thousandths of a node are
 * replaced. */
struct tally look(struct world *world, size_t n, uint32_t each_ms, uint32_t replace,
                  uint32_t age_ms);
void print_tally(const struct run *run, const struct tally *tally);
double mean_hops(const struct tally *tally);
double log2_of(double n);
bool has_found(const struct world_lookup *lookup, const struct dbr_peer_id *id);

/* sim_attack.c: a fifth of the nodes is hostile. */
void hostile(struct run *run);

#endif

/* Counts what each simulated node sends and receives. The linker puts traffic.c between
 * the layers of the library (--wrap), so the library has no counters for this. */
#ifndef DBR_BENCH_TRAFFIC_H
#define DBR_BENCH_TRAFFIC_H

#include "core/parts.h"
#include "world.h"

#define TRAFFIC_KINDS (DBR_PROTOCOLS + 1) /* the last one is ping and identify */

/* Both directions together. */
struct traffic {
    uint64_t messages;
    uint64_t bytes; /* on its sockets, so with all frames and the encryption */
    struct {
        uint64_t messages, bytes;
    } kinds[TRAFFIC_KINDS];
    uint64_t marked; /* messages with the mark that it has sent */
};

/* Begins to count from 0. `mark` is a text, or NULL. */
void traffic_reset(const struct sim_world *w, const char *mark);
const struct traffic *traffic_of(int node);
uint64_t traffic_flushes(const struct sim_world *w, int node);
/* Of a kind that was counted. */
const char *traffic_name(size_t kind);

#endif

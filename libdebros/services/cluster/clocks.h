/* No single wall clock decides on what cannot be undone. Time counts for a deletion only
 * if it is *proven*: most clocks agree on it, and at least two; or the monotonic clock of
 * the leader has measured it. drops.h and expired.h apply this rule. That clock can jump
 * too, as in a virtual machine. So a long gap between two looks at it proves nothing.
 *
 * This file compares wall clocks. Each one is kept as its *base*, what it shows less the
 * monotonic time of this node. So a reading stays right when the own clock jumps. */
#ifndef DBR_CLUSTER_CLOCKS_H
#define DBR_CLUSTER_CLOCKS_H

#include "base/buf.h"
#include "base/bytes.h"

#define DBR_CLOCKS_MAX         16U  /* that a member compares, with its own */
#define DBR_CLOCKS_AGREE_MS    5000 /* clocks that differ by no more agree */
#define DBR_CLOCKS_MESSAGE_MAX 64U  /* bytes */

/* What a member can prove. */
struct dbr_proven_time {
    uint64_t agreed_s; /* the Unix time of most clocks; 0: there is none */
    uint64_t own_s;    /* of its own clock, */
    uint64_t steady_s; /* which has not jumped for so long, while the member has led */
};

static inline uint64_t dbr_clocks_distance(int64_t a, int64_t b)
{
    return a > b ? (uint64_t)a - (uint64_t)b : (uint64_t)b - (uint64_t)a;
}

/* The first of the `n` bases with which most clocks agree, or NULL. `n_unknown` further
 * clocks agree with none. */
const int64_t *dbr_clocks_agreed(const int64_t *bases, size_t n, size_t n_unknown);

/* The question and the answer of /debros/clock/1.0.0. */
void dbr_clocks_encode(struct dbr_buf *out, int64_t wall_ms);
/* False: it is malformed. Sums of such times do not overflow. */
bool dbr_clocks_decode(int64_t *wall_ms, debros_bytes message);

#endif

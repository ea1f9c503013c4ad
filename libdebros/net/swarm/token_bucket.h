/* A token bucket that needs only one number: the time when it will be full again (the
 * "generic cell rate algorithm" of ATM). It has `burst` tokens, and gets one back every
 * `every_us`. */
#ifndef DBR_SWARM_TOKEN_BUCKET_H
#define DBR_SWARM_TOKEN_BUCKET_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"

struct dbr_token_bucket {
    uint64_t full_us; /* in microseconds; if it is in the past, the bucket is full */
};

static inline bool dbr_token_bucket_take(struct dbr_token_bucket *bucket, uint32_t burst,
                                         uint64_t every_us, dbr_time now)
{
    uint64_t now_us = now * 1000;
    uint64_t full_us = bucket->full_us > now_us ? bucket->full_us : now_us;
    if (full_us - now_us + every_us > burst * every_us) {
        return false;
    }
    bucket->full_us = full_us + every_us;
    return true;
}

/* When there will be a token, if none is taken before. */
static inline dbr_time dbr_token_bucket_next(const struct dbr_token_bucket *bucket,
                                             uint32_t burst, uint64_t every_us,
                                             dbr_time now)
{
    uint64_t room_us = (burst - 1) * every_us;
    uint64_t at_us = bucket->full_us > room_us ? bucket->full_us - room_us : 0;
    dbr_time at = (at_us + 999) / 1000;
    return at > now ? at : now;
}

/* Returns a token. */
static inline void dbr_token_bucket_refund(struct dbr_token_bucket *bucket,
                                           uint64_t every_us)
{
    bucket->full_us -= bucket->full_us < every_us ? bucket->full_us : every_us;
}

#endif

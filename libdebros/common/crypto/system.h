/* The random source of the system (libsodium) as a dbr_rng, and the initialization of
 * libsodium. */
#ifndef DBR_CRYPTO_SYSTEM_H
#define DBR_CRYPTO_SYSTEM_H

#include "base/rng.h"

/* Call it before any other function of crypto/. You can call it on any thread, several
 * times. Returns 0 or DEBROS_EINTERNAL. */
int dbr_crypto_init(void);
void dbr_rng_system(struct dbr_rng *rng);

/* The same source, but many numbers of 8 bytes share one system call. Keys are longer, so
 * none waits here. For one thread at a time, and not on both sides of a fork(). */
struct dbr_rng_buffered {
    struct dbr_rng rng;
    size_t n_left;
    uint64_t numbers[32];
};

void dbr_rng_buffered_init(struct dbr_rng_buffered *buffered);

#endif

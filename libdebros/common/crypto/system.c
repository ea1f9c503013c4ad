#include "system.h"

#include <sodium.h>
#include <string.h>

#include "base/check.h"
#include "debros.h"

int dbr_crypto_init(void)
{
    return sodium_init() < 0 ? DEBROS_EINTERNAL : 0;
}

static void system_fill(struct dbr_rng *rng, void *out, size_t len)
{
    (void)rng;
    randombytes_buf(out, len);
}

void dbr_rng_system(struct dbr_rng *rng)
{
    *rng = (struct dbr_rng){.fill = system_fill};
}

static void buffered_fill(struct dbr_rng *rng, void *out, size_t len)
{
    struct dbr_rng_buffered *b = DBR_CONTAINER_OF(rng, struct dbr_rng_buffered, rng);
    if (len != sizeof(*b->numbers)) {
        randombytes_buf(out, len);
        return;
    }
    if (b->n_left == 0) {
        randombytes_buf(b->numbers, sizeof(b->numbers));
        b->n_left = DBR_COUNT(b->numbers);
    }
    memcpy(out, &b->numbers[--b->n_left], len);
    b->numbers[b->n_left] = 0;
}

void dbr_rng_buffered_init(struct dbr_rng_buffered *buffered)
{
    *buffered = (struct dbr_rng_buffered){.rng.fill = buffered_fill};
}

/* The seeds of a test: DEBROS_FIRST_SEED and DEBROS_SEEDS choose other ones. */
#ifndef DBR_TEST_SIM_SEEDS_H
#define DBR_TEST_SIM_SEEDS_H

#include <stdlib.h>

#include "sample.h"
#include "test.h"

#define SEEDS_BRIEF 5 /* tests choose their variants by the seed modulo 3 or 5 */

static inline void seeds_run(void (*run)(uint64_t seed), uint64_t usual_count)
{
    const char *seeds = getenv("DEBROS_SEEDS");
    const char *first = getenv("DEBROS_FIRST_SEED");
    uint64_t n = seeds != NULL ? strtoull(seeds, NULL, 10) : usual_count;
    n = seeds == NULL && test_is_brief() && n > SEEDS_BRIEF ? SEEDS_BRIEF : n;
    for (uint64_t seed = first != NULL ? strtoull(first, NULL, 10) : 1; n-- > 0; seed++) {
        print_message("seed %d\n", (int)seed);
        run(seed);
    }
}

#endif

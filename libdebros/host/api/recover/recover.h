/* debros_recover(), for any file system. */
#ifndef DBR_API_RECOVER_RECOVER_H
#define DBR_API_RECOVER_RECOVER_H

#include "base/rng.h"
#include "crypto/keypair.h"
#include "store/store.h"

struct dbr_recover_config {
    struct dbr_store_config store;
    const uint8_t *node_key;
    const uint8_t *operator_key; /* NULL: there is none */
    struct dbr_rng *rng;
    int64_t wall_ms;
    /* See recover/guard.h; can be NULL. `addresses` are lines from the table of members,
     * for group 0. */
    int (*guard)(const struct dbr_recover_config *config, const debros_recovery *recovery,
                 const char *addresses, debros_detail *detail);
};

int dbr_recover(const struct dbr_recover_config *config, debros_recovery *recovery,
                debros_detail *detail);

#endif

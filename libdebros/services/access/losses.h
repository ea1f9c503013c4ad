/* What a change of the access table takes from a key. */
#ifndef DBR_ACCESS_LOSSES_H
#define DBR_ACCESS_LOSSES_H

#include "access/access.h"

/* EACCES with DEBROS_REASON_UNKNOWN_KEY, for a key without any role. */
int dbr_access_refuse_unknown(debros_detail *why);

/* Whether a feed or a transaction of `key` in `ns` may go on. EACCES: the key has lost
 * its last role or the rights `needs`, or the namespace was dropped. `needs` can be 0. */
int dbr_access_check_kept(const struct dbr_access *before, const struct dbr_access *after,
                          const struct dbr_peer_id *key, uint32_t needs, debros_bytes ns,
                          debros_detail *why);

#endif

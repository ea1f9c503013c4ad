/* The advertised addresses of this node: what it tells others, and writes to the table of
 * members, with its marks. */
#ifndef DBR_MEMBERSHIP_ADVERTISED_H
#define DBR_MEMBERSHIP_ADVERTISED_H

#include <stdbool.h>
#include <stddef.h>

#include "base/clock.h"
#include "cluster/members/duplicate_identity.h"
#include "membership/reach.h"

struct dbr_core;

struct dbr_advertised_addrs {
    dbr_time announce_at; /* when to compare them with the table; NEVER: not needed */
    bool is_announcing;
    struct dbr_duplicate_listed duplicate;
    struct dbr_own_reach reach;
    bool lacks_room; /* see directory/own_disk.h */
    bool has_slow_disk;
    uint32_t max_namespaces; /* only as an old member: directory/loads.h */
};

/* The addresses that others can dial, with /p2p. Returns their number. */
size_t dbr_advertised_addrs(const struct dbr_core *core, struct dbr_multiaddr *out,
                            size_t max);
/* The result of writing them to the table of members. */
void dbr_advertised_announced(struct dbr_core *core, int status, dbr_time now);
dbr_time dbr_advertised_deadline(const struct dbr_core *core);
void dbr_advertised_expire(struct dbr_core *core, dbr_time now);

#endif

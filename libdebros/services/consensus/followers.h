/* What a leader knows of each other server in its term, beside what libraft knows. */
#ifndef DBR_CONSENSUS_FOLLOWERS_H
#define DBR_CONSENSUS_FOLLOWERS_H

#include <stddef.h>
#include <stdint.h>

#include "consensus/configuration.h"
#include "consensus/consensus.h"
#include "consensus/log/retention.h"
#include "consensus/replication.h"

struct dbr_follower {
    uint64_t id;
    struct dbr_replication replication;
    struct dbr_retention_need need;
    struct dbr_disk_room room; /* as it has told last */
    uint32_t faults;           /* the same: faults.h */
    bool takes_pulses;         /* the same: pulse.h */
    dbr_time spoke_at;         /* its last answer; 0: none */
    dbr_time pulsed_at;        /* its last pulse; the same */
    uint32_t lease_ms;         /* of its last ack: read_lease.h */
    dbr_time lease_until;      /* its promises count before this, by the lease's clock */
};

struct dbr_followers {
    uint64_t term;
    uint64_t changes; /* of the members, when the table was last compared with them */
    struct dbr_follower items[DBR_CONFIGURATION_SERVERS_MAX];
    size_t n;
};

/* Finds or adds it. NULL: this server does not lead, or `id` is not another member. Valid
 * until the next call. */
struct dbr_follower *dbr_follower_of(struct dbr_consensus *c, uint64_t id);
/* When this server leads: `id` has not answered for three election timeouts. */
bool dbr_follower_is_silent(const struct dbr_consensus *c, uint64_t id);
/* NULL also if it is silent, or installs a snapshot. */
const struct dbr_follower *dbr_follower_heard(const struct dbr_consensus *c, uint64_t id);

#endif

/* The list of health checks while it is made, and what the checks look at. */
#ifndef DBR_HEALTH_CHECKS_H
#define DBR_HEALTH_CHECKS_H

#include "base/arena.h"
#include "base/logger.h"
#include "cluster/members/name_text.h"
#include "cluster/members/quorum_faults.h"
#include "consensus/consensus.h"
#include "group/status.h"
#include "health/health.h"

#define DBR_CHECKS_MAX        32U
#define DBR_CHECK_REASON_SIZE 768
#define DBR_SHORT_IDS_MAX     4 /* peers named in a reason; the others are only counted */

struct dbr_checks {
    const struct dbr_core *core;
    const struct dbr_group *group; /* of which `raft` and `replica` are */
    const struct dbr_health_limits *limits;
    const struct dbr_host *host;
    const struct dbr_caller *caller;
    struct dbr_arena *arena;
    struct dbr_consensus_status raft; /* no servers: other members have all places */
    struct dbr_replica_status replica;
    struct dbr_quorum_faults faults;
    bool has_place;
    dbr_time now;
    uint64_t election_ms;
    debros_check checks[DBR_CHECKS_MAX];
    size_t n;
    bool failed; /* out of memory */
};

/* Adds a measurement, which is healthy until it is judged. */
void dbr_checks_add(struct dbr_checks *v, const char *name, const char *unit,
                    uint64_t value, uint64_t limit);
/* The same for a measurement that is bad below its limit. */
void dbr_checks_add_floor(struct dbr_checks *v, const char *name, const char *unit,
                          uint64_t value, uint64_t limit);
/* Judges the last measurement. */
#ifdef __GNUC__
__attribute__((format(printf, 3, 4)))
#endif
void dbr_checks_judge(struct dbr_checks *v, enum debros_health_state state,
                      const char *reason, ...);

/* A text like "abcd1234, db2 (efgh5678) and 3 more". */
struct dbr_short_ids {
    char text[DBR_SHORT_IDS_MAX * (DBR_MEMBER_NAME_SIZE + DBR_LOG_PEER_LEN + 4) + 32];
    size_t len;
    size_t n;
};

void dbr_short_ids_add(const struct dbr_checks *v, struct dbr_short_ids *names,
                       const char *id);
const char *dbr_short_ids_text(struct dbr_short_ids *names);

#endif

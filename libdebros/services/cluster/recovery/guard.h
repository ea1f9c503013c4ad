/* The rule for each recovery of a group above 0: it must not lose a write that a member
 * in reach may have. debros_recover() asks it, and the member again before it acts. */
#ifndef DBR_CLUSTER_RECOVERY_GUARD_H
#define DBR_CLUSTER_RECOVERY_GUARD_H

#include "debros.h"

/* What the successor would begin with. */
struct dbr_successor_source {
    uint64_t group;
    const char *member;
    bool is_empty;
    uint64_t replica; /* 0: the one of `member` that has not stopped */
    /* Of its last entry. They count if the survey does not know them. */
    uint64_t term;
    uint64_t index;
};

/* 0; ECONFLICT: it can lose such a write; EBUSY: ask again later; ENOTFOUND: the survey
 * lacks the group. All with `why`. */
int dbr_successor_guard(const debros_survey *survey,
                        const struct dbr_successor_source *source, debros_detail *why);

#endif

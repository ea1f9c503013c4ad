/* Members of one zone can fail together. A member without a zone ("") is one of its own.
 *
 * voters.h and placement.h give each vote to the member with the lowest *cost*, and move
 * it if another member costs less. Each such move lowers twice the pairs of the group's
 * voters that share a zone, plus its voters outside the leaders' zone. So the moves end,
 * with the voters spread as evenly as the members allow. */
#ifndef DBR_CLUSTER_MEMBERS_ZONES_H
#define DBR_CLUSTER_MEMBERS_ZONES_H

#include <stdbool.h>
#include <string.h>

#define DBR_ZONE_COST_MAX 63U

/* Here and below, NULL counts as "". */
static inline bool dbr_zone_is_shared(const char *a, const char *b)
{
    return a != NULL && b != NULL && a[0] != '\0' && strcmp(a, b) == 0;
}

/* The leaders have a zone, and this is another one. */
static inline bool dbr_zone_is_far(const char *zone, const char *leader_zone)
{
    return leader_zone != NULL && leader_zone[0] != '\0' &&
           !dbr_zone_is_shared(zone, leader_zone);
}

/* Of a voter that shares its zone with `n_mates` others. */
static inline unsigned dbr_zone_cost(unsigned n_mates, bool is_far)
{
    return 2 * n_mates < DBR_ZONE_COST_MAX ? 2 * n_mates + is_far : DBR_ZONE_COST_MAX;
}

#endif

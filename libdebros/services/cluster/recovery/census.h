/* Makes one debros_survey of the tables of a member, which may be old, and of what all
 * members say now. It borrows all texts and reports.
 *
 * The *report* of a member is a debros_survey too. It has a group for each of its
 * folders: the own replica first, then the other servers that its log lists. The best log
 * of a group says who its voters are. */
#ifndef DBR_CLUSTER_RECOVERY_CENSUS_H
#define DBR_CLUSTER_RECOVERY_CENSUS_H

#include <string.h>

#include "base/arena.h"
#include "base/buf.h"
#include "debros.h"

/* Zeroed: empty. */
struct dbr_census {
    debros_survey survey; /* its owner fills all but the groups */
    struct dbr_buf rows;
    const debros_survey *freshest; /* the report that has last heard group 0's leader */
};

/* Its rows are a group that was lost, and its successor (recovery.h). */
extern const char dbr_census_successors_query[];

/* From the tables: a group without its replicas, and then each of these. The role of a
 * assignment counts only if no log tells the roles. */
void dbr_census_add_group(struct dbr_census *c, const debros_survey_group *group);
void dbr_census_add_assignment(struct dbr_census *c, uint64_t group,
                               debros_survey_replica assignment);
void dbr_census_add_report(struct dbr_census *c, const debros_survey *report);
/* Whether a report has a group that the tables lack. */
bool dbr_census_has_unlisted(struct dbr_census *c);
/* The folders of these groups count as stopped ones of their successors. */
void dbr_census_add_successors(struct dbr_census *c, const debros_result *rows);
/* Fills the groups of `survey`. 0 or ENOMEM. */
int dbr_census_complete(struct dbr_census *c, struct dbr_arena *arena);
void dbr_census_finish(struct dbr_census *c);

/* NULL: there is none. */
const debros_survey_group *dbr_census_group(const debros_survey *survey, uint64_t id);
const debros_survey_member *dbr_census_member(const debros_survey *survey,
                                              const char *id);

static inline bool dbr_census_is(const char *state, const char *word)
{
    return strcmp(state, word) == 0;
}

static inline bool dbr_census_votes(const debros_survey_replica *replica)
{
    return replica->role == DEBROS_ROLE_LEADER || replica->role == DEBROS_ROLE_FOLLOWER;
}

/* Raft, 5.4.1. A longer log of an older term ends in entries that were not committed. */
static inline bool dbr_census_is_ahead(const debros_survey_replica *a,
                                       const debros_survey_replica *b)
{
    return a->term != b->term ? a->term > b->term : a->index > b->index;
}

#endif

/* What this member knows by itself, for cluster/recovery/census.h. */
#ifndef DBR_REQUESTS_MEMBERS_CENSUS_FACTS_H
#define DBR_REQUESTS_MEMBERS_CENSUS_FACTS_H

#include "cluster/recovery/census.h"

#define DBR_CENSUS_NAMES 5U /* of the namespaces of a group */

struct dbr_core;

/* Its report. NULL: out of memory. */
const debros_survey *dbr_census_report(const struct dbr_core *core,
                                       struct dbr_arena *arena);
/* Adds its tables. Returns the members of the survey, which are all "silent". NULL: out
 * of memory. */
debros_survey_member *dbr_census_add_tables(struct dbr_census *c,
                                            const struct dbr_core *core,
                                            struct dbr_arena *arena);

#endif

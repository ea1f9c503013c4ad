/* The SQLite version and the mathematical functions of each member. Members report them
 * in identify: "debros/0.6.0 sqlite/3.40.1 math/1a2b3c4d". */
#ifndef DBR_GROUP_VERSIONS_SQLITE_BUILDS_H
#define DBR_GROUP_VERSIONS_SQLITE_BUILDS_H

#include "base/clock.h"
#include "sql/write/unequal.h"

struct dbr_consensus_status;
struct dbr_group;
struct dbr_peer_id;
struct dbr_unreadable_schemas;

/* 3040001 for "sqlite/3.40.1"; 0: the agent string, which may be NULL, has none. */
uint32_t dbr_sqlite_version_of(const char *agent);
/* All replicas whose version this node knows, including itself. Members before 0.6 do not
 * report it: *n_silent is their number. */
void dbr_sqlite_builds(const struct dbr_group *group, struct dbr_sql_builds *out,
                       uint32_t *n_silent);
/* Collects them again, and passes them to sql. */
void dbr_sqlite_builds_look(struct dbr_group *group);
/* Takes what the databases report. While this member cannot read a schema, it does not
 * report its SQLite, so no leader of any version hands over to it. */
void dbr_sqlite_builds_set_unreadable(struct dbr_group *group,
                                      const struct dbr_unreadable_schemas *unreadable,
                                      dbr_time now);
/* Of a leader: the voter with the oldest SQLite that can read all schemas is to lead.
 * What it accepts, all can read. */
void dbr_sqlite_builds_hand_over(struct dbr_group *group,
                                 const struct dbr_consensus_status *status, dbr_time now);
/* Whether the member has the SQLite of this one, so that it would not hand back. */
bool dbr_sqlite_builds_is_ours(const struct dbr_group *group,
                               const struct dbr_peer_id *peer);
/* Whether the member says that it cannot read a schema, so that it would hand back. */
bool dbr_sqlite_builds_cannot_read(const struct dbr_group *group, const char *address);
/* Whether the member may get a copy of the group's files. If not, it logs why. */
bool dbr_group_may_copy_to(struct dbr_group *group, const struct dbr_peer_id *peer,
                           dbr_time now);

#endif

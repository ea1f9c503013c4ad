/* The voters of the raft group that this node can reach. */
#ifndef DBR_GROUP_QUORUM_H
#define DBR_GROUP_QUORUM_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "cluster/members/quorum_faults.h"

#define DBR_QUORUM_STUCK_MS 10000U

struct dbr_group;
struct dbr_consensus_status;
struct dbr_server;

bool dbr_quorum_reaches(const struct dbr_group *group,
                        const struct dbr_consensus_status *status,
                        const struct dbr_server *server, dbr_time now);
/* For a leader: the server holds nearly all of the log. A new one holds no entry. */
bool dbr_quorum_is_current(const struct dbr_group *group,
                           const struct dbr_consensus_status *status, uint64_t server);
/* For a leader: the group may depend on this server. It answers, is current, and has no
 * more damage than the leader. It also holds the last change of _system, so it has run
 * after the command that asks for a change of the voters. */
bool dbr_quorum_is_proven(const struct dbr_group *group,
                          const struct dbr_consensus_status *status,
                          const struct dbr_server *server, dbr_time now);
/* It votes, and its member is not removed. That one would hand back at once, and each
 * new leader begins the snapshot for its successor again. */
bool dbr_quorum_may_lead(const struct dbr_group *group, const struct dbr_server *server);
/* For a leader: of the others that may lead and answer, the one with most of the log.
 * 0: there is none. */
uint64_t dbr_quorum_next_leader(const struct dbr_group *group, dbr_time now);
/* Includes this node. 0 of 0: this node is not in the group. */
void dbr_quorum_count(const struct dbr_group *group, uint32_t *reachable,
                      uint32_t *voters, dbr_time now);

/* At each tick of the log. A change of the faults is news for the node. */
void dbr_quorum_look(struct dbr_group *group, dbr_time now);
struct dbr_quorum_faults dbr_quorum_faults(const struct dbr_group *group, dbr_time now);
/* Those of the last tick. Tell others only these: no news corrects a fault that has come
 * and gone between two ticks. */
struct dbr_quorum_faults dbr_quorum_last_faults(const struct dbr_group *group);

#endif

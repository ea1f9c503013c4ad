/* The SQL requests of a group: where they go from here, and who gets the answers. */
#ifndef DBR_GROUP_SQL_PART_H
#define DBR_GROUP_SQL_PART_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "multi/peer_id.h"

struct dbr_group;
struct dbr_group_event;

struct dbr_group_route {
    struct dbr_peer_id gateway; /* see dbr_group_set_gateway() */
    bool gateway_votes;
    struct dbr_peer_id near;    /* see dbr_group_set_near() */
    bool near_votes;
    uint64_t servers_sum;           /* checksum of the servers that the node knows of */
    uint64_t leader;                /* the last leader that was looked up, and */
    struct dbr_peer_id leader_peer; /* its peer id */
};

int dbr_sql_part_create(struct dbr_group *group);
dbr_time dbr_sql_part_deadline(const struct dbr_group *group);
void dbr_sql_part_expire(struct dbr_group *group, dbr_time now);
/* Before each flush: who leads, and who is connected, decides. */
void dbr_sql_part_route(struct dbr_group *group, dbr_time now);
/* Handles one event of sql, and fills `out` if it concerns the node. False: there is
 * none. */
bool dbr_sql_part_step(struct dbr_group *group, struct dbr_group_event *out,
                       dbr_time now);

#endif

/* The transactions of placement (placement.h). Its rows in the table `cluster`:
 *
 *   placement:groups         1 if the setting is auto
 *   placement:replace_after  the setting, in ms
 *   placement:leader_zone    the setting; members.h reads it, also without groups
 *   placement:voted:GROUP    the assignments up to this number that stay have had a vote
 *   placement:pinned:GROUP   the operator has moved a replica, so the balance moves none
 *   placement:move:REPLICA   the target of the operator's move, until that begins */
#ifndef DBR_CLUSTER_PLACEMENT_ROWS_H
#define DBR_CLUSTER_PLACEMENT_ROWS_H

#include "cluster/placement/placement.h"

void dbr_placement_write_step(struct dbr_commands *c,
                              const struct dbr_placement_step *step);
/* It also ends all pins. */
void dbr_placement_set_auto(struct dbr_commands *c, bool is_auto);
/* 0: the default. */
void dbr_placement_set_replace_after(struct dbr_commands *c, uint64_t ms);
/* "": none. */
void dbr_placement_set_leader_zone(struct dbr_commands *c, const char *zone);
/* The operator's move. The peers are texts. */
void dbr_placement_request(struct dbr_commands *c, uint64_t group, const char *from,
                           const char *to);
/* A report of the group's leader. It needs no dbr_groups_begin(). */
void dbr_placement_voted(struct dbr_commands *c, uint32_t group, uint64_t number);

#endif

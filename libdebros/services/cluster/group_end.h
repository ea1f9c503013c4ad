/* The transactions that end groups. Their members then delete the folders.
 *
 * Only an *idle* group ends. It has no name, not even that of an erased namespace, whose
 * versions must go on rising. And it is not the source of a move, which may have the only
 * files. And the archive has its last writes, or has had a day to fetch them. */
#ifndef DBR_CLUSTER_GROUP_END_H
#define DBR_CLUSTER_GROUP_END_H

#include "cluster/commands.h"

/* A namespace has moved out of the group. */
void dbr_group_end_note_move(struct dbr_commands *c, uint32_t source);
/* It is erased, with its partitions. */
void dbr_group_end_note_erasure(struct dbr_commands *c, const char *ns);

/* This and dbr_group_end_surplus() need a directory. The oldest one, if there is one. */
void dbr_group_end_one_idle(struct dbr_commands *c);
/* How many groups a cluster keeps when it shrinks to so many members. */
uint32_t dbr_group_end_kept(uint32_t n_members, uint32_t voters, bool is_auto);
/* The newest ones, while there are more groups than that. */
void dbr_group_end_surplus(struct dbr_commands *c, uint32_t n_members, uint32_t voters);
/* The operator's command. `forgets` the names of its erased namespaces. */
void dbr_group_end_named(struct dbr_commands *c, uint64_t group, bool forgets);

#endif

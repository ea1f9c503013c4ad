/* Each namespace keeps files open on the members of its group. A member that cannot open
 * them stops the writes of all its groups, and no command mends that. So a member with a
 * low limit says how many namespaces it can hold, as a mark in the table of members
 * (cluster/members.h). New namespaces and replicas keep within this number.
 *
 * The mark is a total, and not what is left. So it stays true while namespaces come. */
#ifndef DBR_DIRECTORY_OWN_FILES_H
#define DBR_DIRECTORY_OWN_FILES_H

#include <stdint.h>

#include "base/clock.h"

struct dbr_core;

/* With room for so many further namespaces, a member has no mark. */
#define DBR_OWN_FILES_PLENTY 4096U

/* In a cluster with groups: this member could open the files of `room` more namespaces.
 */
void dbr_own_files_look(struct dbr_core *core, uint64_t room, dbr_time now);
/* Counts the namespaces of each group in the directory, if placement needs that. */
void dbr_own_files_count_groups(struct dbr_core *core);

#endif

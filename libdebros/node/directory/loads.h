/* How many namespaces each group has, by this member's access table.
 *
 * Up to 0.9.5, each namespace keeps files open. Such a member with a low limit says how
 * many it can hold, as a mark in the table of members (cluster/members/members.h). New
 * namespaces and replicas keep within this number. */
#ifndef DBR_DIRECTORY_LOADS_H
#define DBR_DIRECTORY_LOADS_H

struct dbr_commands;
struct dbr_core;
struct dbr_operation;

/* Counts the namespaces of each group in the directory, if placement needs that. */
void dbr_loads_count_groups(struct dbr_core *core);
/* Before a new namespace is placed in any group. With many namespaces this member chooses
 * the group, because all writes of group 0 would wait while SQL counts them. */
void dbr_loads_suggest(struct dbr_commands *commands, struct dbr_core *core,
                       struct dbr_operation *op);

#endif

/* The transactions that change the directory (directory.h). */
#ifndef DBR_CLUSTER_GROUPS_H
#define DBR_CLUSTER_GROUPS_H

#include "cluster/commands.h"
#include "cluster/directory.h"

/* With the setting `groups`, a small cluster has so many. Its data can then spread over
 * three times as many members. Each of 1, 2, 3 or 6 members leads the same share. */
#define DBR_GROUPS_AUTO_MIN 6U

/* Refuses the transaction unless all members with a replica know groups. */
void dbr_groups_need_level(struct dbr_commands *c);
/* The same, and then the cluster has a directory. */
void dbr_groups_make_tables(struct dbr_commands *c);
/* How many groups above 0 these members have room for. */
uint32_t dbr_groups_max(const struct dbr_members *members, uint32_t voters);
uint32_t dbr_groups_max_of(uint32_t n, uint32_t voters);
/* Comes before the creation of a namespace. If the setting `groups` is auto, its name
 * gets the group with the fewest namespaces, unless it has a group. */
void dbr_groups_place_anywhere(struct dbr_commands *c, const char *ns);
/* Before that: it gets this group, if that takes namespaces. Then nothing is counted. */
void dbr_groups_suggest(struct dbr_commands *c, const char *ns, uint32_t group);
/* Comes after a new group. */
void dbr_groups_need_room(struct dbr_commands *c, uint32_t max_groups);
/* Comes before the creation of a namespace in `group`. With DEBROS_NEW_GROUP that is a
 * group without namespaces; one is added if there is none, up to `max_groups` above 0. */
void dbr_groups_place_namespace(struct dbr_commands *c, const char *ns, uint64_t group,
                                uint32_t max_groups);
/* Comes after the namespace and its partitions have their groups. Refuses them if a
 * member would pass its mark `max_namespaces`. The cluster must have a directory. */
void dbr_groups_need_files(struct dbr_commands *c, const char *ns);
/* Makes the directory, so that old members no longer change namespaces. A change of a
 * parent then raises `changed` of the groups with its partitions. */
void dbr_groups_allow_partitions(struct dbr_commands *c);

/* Comes before each change of the rows of a group, and raises its `changed`. It fails
 * unless that is still `changed`: the change was decided with these rows. */
void dbr_groups_begin(struct dbr_commands *c, uint32_t group, uint64_t changed);
/* Only raises it. */
void dbr_groups_raise(struct dbr_commands *c, uint32_t group);
/* It has its voters. The target of a move becomes `ready` instead. */
void dbr_groups_open(struct dbr_commands *c, uint32_t group);
/* A founder also becomes the `leader`. All earlier assignments of its group are left,
 * unless they are lost: those keep their folders. */
void dbr_groups_add_assignment(struct dbr_commands *c, uint32_t group,
                               const struct dbr_peer_id *peer,
                               enum dbr_assignment_state state);
void dbr_groups_set_assignment(struct dbr_commands *c, uint64_t number,
                               enum dbr_assignment_state state);
/* Deletes the row of an assignment that is not live. It needs no dbr_groups_begin(). */
void dbr_groups_forget_assignment(struct dbr_commands *c, uint64_t number);
/* The assignments of `peer`, a text, that have voted and have not left yet stay. Their
 * successors leave, unless they vote already. It needs no dbr_groups_begin(). */
void dbr_groups_keep_assignments(struct dbr_commands *c, const char *peer,
                                 uint32_t voters);

/* The id of each group, and whether it has a name. */
extern const char dbr_groups_in_use[];
/* The id and `changed` of the open groups that copy the rows of the namespace ?1. */
extern const char dbr_groups_concerned[];

#endif

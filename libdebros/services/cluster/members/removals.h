/* A removal deletes the row in `members` at once, and so ends the rights. The replicas
 * leave later: see voters.h and placement.h. What a cancel needs stays in a table, which
 * appears when it is first needed:
 *
 *   removals(peer, addrs, added, age, admin)   `age` was its rowid, `admin` its key */
#ifndef DBR_CLUSTER_MEMBERS_REMOVALS_H
#define DBR_CLUSTER_MEMBERS_REMOVALS_H

#include "cluster/commands.h"

#define DBR_REMOVALS_KEPT 1024 /* the newest rows */

/* One row: whether the cluster has the table, and whether it has a directory. */
extern const char dbr_removals_tables_query[];
/* Rows for dbr_members_take(): the members, and then the removed ones as clients. */
const char *dbr_removals_roster_query(bool has_table);

/* Comes before dbr_commands_remove(). It was judged with `n_members`. With another
 * number, the transaction is refused with EBUSY. */
void dbr_removals_note(struct dbr_commands *c, const char *peer, uint32_t n_members,
                       const char *caller);
/* The member and its admin key come back. The cluster must have the table. */
void dbr_removals_cancel(struct dbr_commands *c, const char *peer);
/* No cancel brings the admin key `admin` back any more. */
void dbr_removals_end_key(struct dbr_commands *c, const char *admin);
/* Before a statement that reads the table. */
void dbr_removals_make_table(struct dbr_commands *c);

#endif

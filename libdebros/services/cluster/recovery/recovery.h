/* The transactions of the two recoveries of a cluster with groups.
 *
 * A group that has lost its majority gets a *successor*: a group with a new number,
 * which one replica founds with its data. The old group's row is deleted, and its
 * assignments are `lost`.
 *
 * Group 0 is recovered from one folder, and may then be behind the other groups. So each
 * group is `away`: nothing changes its assignments, and it copies nothing, until its
 * leader has reported what it holds (report.h). The rows in the table `cluster` of group
 * 0:
 *
 *   recovered     the index of the last recovery. Older rows have a lower rowid
 *   recovery:N    the leap of the recovery at index N. Later copies have at least this
 *                 `changed`. A run that only repeats the one before has no such row
 *   old_numbers   groups and replicas up to this number are from before the last one
 *   away:GROUP    its `changed` at the recovery
 *   sure:GROUP    the same, without the entries that may never have been committed
 *   absent:PEER   it has an assignment, and has not joined again
 *   ended:KEY     the row KEY was deleted after a recovery; no older copy brings it back
 *   lost:GROUP    its successor; 0: it had no namespace, or had ended before
 *   heir:REPLICA  the replica whose folder this founder takes; 0: it begins empty
 *
 * recovery/moves.h has those for moves that were under way. */
#ifndef DBR_CLUSTER_RECOVERY_RECOVERY_H
#define DBR_CLUSTER_RECOVERY_RECOVERY_H

#include "cluster/commands.h"
#include "cluster/recovery/leap.h"

/* ---- Group 0 is lost ---- */

/* In any group: notes that its log skips the entries up to `index`. */
void dbr_recovery_skip(struct dbr_commands *c, uint64_t index);
/* In a group above 0 that goes on with this replica alone. The others may have another
 * log by now, so their assignments end: here, and by its report in group 0. The row
 * `alone` of its copy counts while it equals `copied`. */
void dbr_recovery_go_alone(struct dbr_commands *c, uint64_t replica);
/* Without a row, that does nothing: the group is not open yet. */
extern const char dbr_recovery_is_open_query[];
/* The last statements of the transaction of dbr_commands_recover(). The log then goes on
 * behind `index`. */
void dbr_recovery_mark(struct dbr_commands *c, uint64_t index);
/* For the databases before the recovery. Its one value is `sure` below; it fails in a
 * cluster without groups. */
extern const char dbr_recovery_sure_query[];
/* The transaction after that one. It fails in a cluster without groups. */
void dbr_recovery_send_away(struct dbr_commands *c, const char *sure);

/* These come before the deletion of such a row, in a cluster with a directory. A
 * group that is away can have this row although group 0 lacks it. So the row is made, and
 * its deletion counts against the report. */
void dbr_recovery_assume_grant(struct dbr_commands *c, const char *ns, const char *peer);
void dbr_recovery_assume_setting(struct dbr_commands *c, const char *ns,
                                 const char *name);

/* ---- Another group is lost ---- */

/* Gives the group a successor, which `peer` founds from its replica `from`; with 0 it
 * begins empty. If `from_group` is 0, `from` must have a live assignment. Else it is of
 * that group, and may have stopped: `group` is that one, or has followed it as a
 * successor. ECONFLICT: the group has a successor already, or `from` is no such
 * replica. */
void dbr_recovery_add_successor(struct dbr_commands *c, uint32_t group, uint64_t from,
                                uint32_t from_group, const struct dbr_peer_id *peer);

struct dbr_successor {
    uint32_t group;
    uint64_t number;     /* of its founder */
    uint32_t from_group; /* 0: it begins empty */
    uint32_t level;      /* the feature level of group 0, for an empty one */
    uint64_t from_number;
    struct dbr_peer_id peer;
};

/* The first transaction in the _system of the successor. It may be repeated. The log then
 * goes on behind `index`. */
void dbr_recovery_inherit(struct dbr_commands *c, const struct dbr_successor *successor,
                          uint64_t index);

/* Which of the replicas in a list of "(GROUP, NUMBER)" must stop. The list is between the
 * two texts. The columns:
 *
 *   its number
 *   1: its group has a successor, has ended, or goes on without it. 0: another replica
 *      from before the recovery has had a vote, so a sole voter may be an old copy
 *   the row `away` of its group, or NULL. A later copy may have removed that other one */
extern const char dbr_recovery_strays_begin[];
extern const char dbr_recovery_strays_end[];

#endif

/* Pieces of SQL about the rows of recovery.h, for the files of this folder. */
#ifndef DBR_CLUSTER_RECOVERY_SQL_H
#define DBR_CLUSTER_RECOVERY_SQL_H

#include "cluster/internal.h"
#include "cluster/recovery.h"

/* clang-format off */
#define ROW(key)         "(SELECT r.value FROM cluster AS r WHERE r.key = " key ")"
#define ROW_OF(kind, id) ROW("'" kind ":' || " id)
#define AT(name)         "ifnull(" ROW_OF("at", name) ", 0)"
#define OLD_NUMBERS      "ifnull(" ROW("'old_numbers'") ", 0)"
#define IS_OLD(rowid) \
    rowid " < (SELECT r.rowid FROM cluster AS r WHERE r.key = 'recovered')"

/* No group has copied so high a `changed`. So each SYNC waits until it has reported. */
#define HIGH_CHANGED "max(unixepoch('now') << 20, ifnull(" ROW("'gap_to'") ", 0))"

/* A group that group 0 has never heard of. */
#define IS_UNKNOWN(group) \
    "(" group " NOT IN (SELECT id FROM groups) AND " ROW_OF("lost", group) " IS NULL " \
    "AND " group " <= " OLD_NUMBERS ")"

/* About a row of `cluster`. */
#define IS_OF_MOVE(key) \
    "(" key " GLOB 'ns:*:moves_to' OR " key " GLOB 'ns:*:moving' OR " \
    key " GLOB 'ns:*:moved')"
#define NAME_IN(key) "substr(" key ", 4, instr(substr(" key ", 4), ':') - 1)"
/* clang-format on */

/* Creates the triggers that keep the rows `absent` and `ended` true. */
void dbr_recovery_triggers(struct dbr_commands *c);
/* Adds the rows `absent` for the seats of those who are no members. */
void dbr_recovery_note_absent(struct dbr_commands *c, uint32_t group);
/* Ends the group in the row `lost`, which must exist: its heir gets its namespaces. */
void dbr_recovery_retire(struct dbr_commands *c, uint32_t group);

#endif

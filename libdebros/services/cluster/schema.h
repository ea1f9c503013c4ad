/* The rows of the table cluster(key, value) in _system. Only this file and access/ know
 * how a key is spelled; test/tidy checks that. Each kind has a builder KEY_*() to find or
 * write one row, and a subquery with named columns to read all. Look up by the builder: a
 * condition on a column of a subquery reads all rows of its kind.
 *
 * Released versions read these rows, so they stay. New state gets a table of its own.
 * invariants.c says what holds between them. The arguments are SQL expressions. */
#ifndef DBR_CLUSTER_SCHEMA_H
#define DBR_CLUSTER_SCHEMA_H

/* clang-format off */
/* NULL: there is no such row. In `key`, name the table of a column `key` or `value`. */
#define VALUE_OF(key) "(SELECT r.value FROM cluster AS r WHERE r.key = " key ")"
#define HAS_ROW(key)  "EXISTS(SELECT 1 FROM cluster AS r WHERE r.key = " key ")"
/* About a row of `cluster`: it is among `rows`, a subquery and perhaps its WHERE. */
#define IS_AMONG(rows) "key IN (SELECT row_key FROM " rows ")"
#define DELETE_ALL(rows) "DELETE FROM cluster WHERE " IS_AMONG(rows)

#define SCHEMA_REST(prefix) "substr(key, 1 + length('" prefix "'))"
#define SCHEMA_ROWS(pattern, columns) \
    "(SELECT key AS row_key, " columns " FROM cluster WHERE key GLOB '" pattern "')"
#define SCHEMA_NAMED(prefix, name, value) \
    SCHEMA_ROWS(prefix "*", SCHEMA_REST(prefix) " AS " name ", value AS " value)
#define SCHEMA_NUMBERED(prefix, number, value) \
    SCHEMA_ROWS(prefix "*", \
                "CAST(" SCHEMA_REST(prefix) " AS INTEGER) AS " number ", value AS " value)
#define SCHEMA_UNDER(prefix, ns) \
    "(key > '" prefix "' || " ns " || ':' AND key < '" prefix "' || " ns " || ';')"
#define SCHEMA_TAIL(text) "substr(" text ", instr(" text ", ':') + 1)"
#define SCHEMA_HEAD(text) "substr(" text ", 1, instr(" text " || ':', ':') - 1)"

/* ---- Partitions: access/partitions.h ----------------------------------------------- */

#define PARENT_OF(ns) "substr(" ns ", 1, instr(" ns " || '~', '~') - 1)"
#define IS_PARTITION_OF(name, ns) \
    "(" name " > " ns " || '~' AND " name " < " ns " || '~:')"

/* ---- Grants and settings: access/access.h ------------------------------------------ */

/* The namespace in the key of either. */
#define NS_IN(key) SCHEMA_HEAD(SCHEMA_TAIL(key))

#define KEY_GRANT(ns, peer) "'may:' || " ns " || ':' || " peer
/* The two that give `peer` roles in `ns`. */
#define KEYS_OF_ROLES(ns, peer) "(" KEY_GRANT(ns, peer) ", " KEY_GRANT("'*'", peer) ")"
#define GRANTS \
    SCHEMA_ROWS("may:*", NS_IN("key") " AS ns, " GRANT_PEER " AS peer, value")
/* About the columns `key` and `value`. */
#define IS_GRANT          "key GLOB 'may:*'"
#define IS_GRANT_IN(ns)   SCHEMA_UNDER("may:", ns)
#define IS_GRANT_OF(peer) \
    IS_GRANT " AND substr(key, -length(" peer ") - 1) = ':' || " peer
#define GRANT_PEER        SCHEMA_TAIL(SCHEMA_REST("may:"))
#define ROLES             "substr(value, 1, instr(value, ' '))"
#define EXPIRES           "instr(" ROLES ", '@')"
#define GRANT_END         "CAST(substr(value, " EXPIRES " + 1) AS INTEGER)"
#define GRANT_SINCE       "CAST(substr(value, instr(value, ' ') + 1) AS INTEGER)"
#define ADDED_BY(peer)    "'(and a code of ' || " peer " || ')'"
/* By one clock: enough for a refusal, but not for a deletion (expired.h). */
#define HAS_EXPIRED       "(" EXPIRES " AND " GRANT_END " <= unixepoch('now'))"

/* `word` is the name of a setting without quotes, and `setting` an expression for it. */
#define KEY_SETTING(ns, word)        "'ns:' || " ns " || ':" word "'"
#define KEY_ANY_SETTING(ns, setting) "'ns:' || " ns " || ':' || " setting
#define IS_SETTING(key, word)        key " GLOB 'ns:*:" word "'"
#define IS_SETTING_IN(ns)            SCHEMA_UNDER("ns:", ns)
#define IS_SETTING_IN_PARTITION(ns)  IS_PARTITION_OF("key", "'ns:' || " ns)
#define SETTINGS(word, value) \
    SCHEMA_ROWS("ns:*:" word, SCHEMA_HEAD(SCHEMA_REST("ns:")) " AS name, value AS " value)
#define ALL_SETTINGS \
    SCHEMA_ROWS("ns:*", NS_IN("key") " AS ns, " SCHEMA_TAIL(SCHEMA_REST("ns:")) \
                        " AS setting, value")
#define DROPPED_NAMESPACES SETTINGS("dropped", "time")
/* What `created` of a dropped namespace was. */
#define KEY_CREATED(ns) "'created:' || " ns
/* Its name stays taken. */
#define IS_DROPPED(ns) \
    "EXISTS(SELECT 1 FROM cluster AS r WHERE r.key IN (" KEY_SETTING(ns, "dropped") ", " \
    KEY_SETTING(ns, "erasing") "))"

/* Whether the other groups copy the row: see copy.h. */
#define IS_COPIED(key) \
    "(" key " GLOB 'may:*' OR " key " GLOB 'ns:*' AND " key " NOT GLOB '*:last_backup')"

/* ---- Members ----------------------------------------------------------------------- */

/* The admin key that came with a member. */
#define KEY_OPERATOR(member) "'operator:' || " member
#define OPERATOR_KEYS        SCHEMA_NAMED("operator:", "member", "admin")
/* The admin that has made a join token. `token` is the hex() of its public key. */
#define KEY_INVITE(public_key) "'invite:' || hex(" public_key ")"
#define INVITE_MAKERS          SCHEMA_NAMED("invite:", "token", "maker")

/* ---- The directory: directory.h ---------------------------------------------------- */

/* The group of a name, if that is not 0. The row outlives the namespace. */
#define KEY_PLACE(name) "'at:' || " name
#define PLACES          SCHEMA_NAMED("at:", "name", "place")
#define PLACE_OF(name)  VALUE_OF(KEY_PLACE(name))
#define GROUP_OF(name)  "ifnull(" PLACE_OF(name) ", 0)"
#define IS_PLACE(key)   key " GLOB 'at:*'"
/* The column `place` of the partitions of `ns`; and of them and `ns` itself. */
#define PLACES_OF_PARTITIONS(ns) \
    "(SELECT value AS place FROM cluster WHERE " IS_PARTITION_OF("key", KEY_PLACE(ns)) ")"
#define PLACES_OF_ALL(ns) \
    "(SELECT value AS place FROM cluster WHERE key = " KEY_PLACE(ns) " OR " \
    IS_PARTITION_OF("key", KEY_PLACE(ns)) ")"
/* With an archive: the Unix time at which a namespace has last left the group. */
#define KEY_VACATED(group) "'vacated:' || " group
#define VACATED_GROUPS     SCHEMA_NUMBERED("vacated:", "id", "time")

/* See placement/rows.h. `id` is the group or replica in `what`, or 0. */
#define PLACEMENT \
    SCHEMA_ROWS("placement:*", SCHEMA_REST("placement:") " AS what, value, CAST(" \
                SCHEMA_TAIL(SCHEMA_REST("placement:")) " AS INTEGER) AS id")
#define KEY_AUTO_GROUPS          "'placement:groups'"
#define KEY_REPLACE_AFTER        "'placement:replace_after'"
#define KEY_LEADER_ZONE          "'placement:leader_zone'"
#define KEY_VOTED(group)         "'placement:voted:' || " group
#define VOTED_GROUPS             SCHEMA_NUMBERED("placement:voted:", "id", "voted")
#define KEY_PINNED(group)        "'placement:pinned:' || " group
#define PINNED_GROUPS            SCHEMA_NUMBERED("placement:pinned:", "id", "pinned")
#define KEY_REPLICA_MOVE(number) "'placement:move:' || " number
#define REPLICA_MOVES            SCHEMA_NUMBERED("placement:move:", "replica", "taker")

/* ---- Moves of namespaces: ns_move.h ------------------------------------------------ */

#define MOVING_NAMESPACES SETTINGS("moves_to", "target")
#define IS_OF_MOVE(key) \
    "(" IS_SETTING(key, "moves_to") " OR " IS_SETTING(key, "moving") " OR " \
    IS_SETTING(key, "moved") ")"
/* Deletes these three for the column `name` of a subquery. */
#define DELETE_MOVE_OF(names) \
    "DELETE FROM cluster WHERE key IN (SELECT " KEY_ANY_SETTING("name", "column1") \
    " FROM " names ", (VALUES('moves_to'), ('moving'), ('moved')))"

/* The files that sources have not erased yet. In its own copy, a giver is 0. */
#define KEY_GONE(name, giver) \
    "'gone:' || " name " || iif(" giver ", ':' || " giver ", '')"
#define GONE \
    "(SELECT *, CAST(substr(row_key, length('gone::' || name) + 1) AS INTEGER) " \
    "AS giver " \
    "FROM " SCHEMA_ROWS("gone:*", SCHEMA_HEAD(SCHEMA_REST("gone:")) " AS name, " \
                                  "value AS taker") ")"
#define KEY_SWITCHED(target) "'switched:' || " target
#define SWITCHED_TARGETS     SCHEMA_NUMBERED("switched:", "target", "since")

/* ---- Only in the other groups: copy.h ---------------------------------------------- */

#define KEY_KEPT(name)    "'kept:' || " name
#define KEPT_NAMES        SCHEMA_NAMED("kept:", "name", "kept")
#define KEY_FIRST(target) "'first:' || " target
#define FIRST_ASSIGNMENTS       SCHEMA_NUMBERED("first:", "target", "seat")

/* ---- Recoveries: recovery/recovery.h and recovery/moves.h -------------------------- */

#define KEY_AWAY(group)    "'away:' || " group
#define AWAY_GROUPS        SCHEMA_NUMBERED("away:", "id", "changed")
#define KEY_SURE(group)    "'sure:' || " group
#define KEY_HANDED(group)  "'handed:' || " group
/* These three, which end when the group opens. */
#define KEYS_OF_AWAY(group) KEY_AWAY(group) ", " KEY_SURE(group) ", " KEY_HANDED(group)
#define KEY_ABSENT(peer)   "'absent:' || " peer
#define ABSENT_PEERS       SCHEMA_NAMED("absent:", "peer", "absent")
#define KEY_ENDED(key)     "'ended:' || " key
#define KEY_RECOVERY(index) "'recovery:' || " index
#define RECOVERIES         SCHEMA_NUMBERED("recovery:", "entry", "leap")
#define KEY_LOST(group)    "'lost:' || " group
#define LOST_GROUPS        SCHEMA_NUMBERED("lost:", "lost", "heir")
#define SUCCESSOR_OF_GROUP(id)  VALUE_OF(KEY_LOST(id))
#define KEY_SUCCESSOR(replica)  "'heir:' || " replica
#define KEY_EMPTIED(group) "'emptied:' || " group
#define EMPTIED_GROUPS     SCHEMA_NUMBERED("emptied:", "emptied", "again")
/* clang-format on */

#endif

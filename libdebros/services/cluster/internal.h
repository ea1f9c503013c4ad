/* What the transactions and queries on _system share: pieces of SQL, builder.c and
 * revocation.c. In the macros, `ns` and `peer` are SQL expressions. */
#ifndef DBR_CLUSTER_INTERNAL_H
#define DBR_CLUSTER_INTERNAL_H

#include "cluster/commands.h"
#include "cluster/schema.h"

/* clang-format off */
/* The tables that the other groups have too. */
#define CREATE_CLUSTER "CREATE TABLE cluster(key TEXT PRIMARY KEY, value)"
#define CREATE_CLIENTS \
    "CREATE TABLE clients(peer TEXT PRIMARY KEY, added INTEGER NOT NULL)"
#define CREATE_NAMESPACES \
    "CREATE TABLE namespaces(name TEXT PRIMARY KEY, created INTEGER NOT NULL)"
#define CREATE_REPLICAS \
    "CREATE TABLE IF NOT EXISTS replicas(number INTEGER PRIMARY KEY AUTOINCREMENT, " \
    "group_id INTEGER NOT NULL, peer TEXT NOT NULL, state TEXT NOT NULL)"
#define IS_LIVE "state NOT IN ('left', 'lost')" /* about a row of `replicas` */
/* After a recovery, the first rows of the directory get new numbers: see recovery.h. */
#define SEED_NUMBERS \
    "INSERT INTO sqlite_sequence SELECT column1, value FROM cluster, " \
    "(VALUES('groups'), ('replicas')) WHERE key = 'old_numbers' " \
    "AND column1 NOT IN (SELECT name FROM sqlite_sequence)"

/* The mark `max_namespaces` of a member is a line with this start, and the number. */
#define FILES_MARK "files for "

/* Whether the setting `groups` is auto. */
#define IS_AUTO HAS_ROW(KEY_AUTO_GROUPS)
/* The column `id` of the groups above 0 that take new namespaces, those with the fewest
 * first. Requests for a group that is still new wait until it opens. */
#define GROUPS_BY_LOAD \
    "SELECT id FROM groups LEFT JOIN (SELECT place, count(*) AS n FROM " PLACES " " \
    "JOIN namespaces USING(name) GROUP BY place) ON place = id " \
    "WHERE state IN ('new', 'open') ORDER BY ifnull(n, 0), state = 'new', id"

/* Changes one row if the condition that follows is true. */
#define REQUIRE "UPDATE cluster SET value = value WHERE key = 'id' AND "

/* A namespace has the name, or can come back. */
#define IS_TAKEN(ns) \
    "(" ns " IN (SELECT name FROM namespaces) OR " IS_DROPPED(PARENT_OF(ns)) ")"

/* About the namespace ?1. */
#define IS_LISTED     "EXISTS(SELECT 1 FROM namespaces WHERE name = ?1)"
#define SETTING(word) KEY_SETTING("?1", word)
#define HAS(word)     HAS_ROW(SETTING(word))
#define IS_BUILT_IN   "?1 IN ('*', '" DEBROS_RAW_TOPICS "')"
#define GRANT_KEY     KEY_GRANT("?1", "?2")

/* The columns i and name, for the partitions of ?1. */
#define PARTITIONS \
    "(WITH RECURSIVE numbers(i, n) AS (SELECT 0, value FROM cluster WHERE key = " \
    SETTING("partitions") " UNION ALL SELECT i + 1, n FROM numbers WHERE i + 1 < n) " \
    "SELECT i, printf('%s~%02d', ?1, i) AS name FROM numbers)"
#define LIST_PARTITIONS \
    DBR_SQL_ADD_NAMESPACE " SELECT name, debros_index() FROM " PARTITIONS

#define IS_OPERATOR(peer) \
    peer " IN (SELECT peer FROM clients UNION ALL SELECT peer FROM members)"
#define IS_ADMIN_IF(ns, peer, condition) \
    "(" IS_OPERATOR(peer) " OR EXISTS(SELECT 1 FROM cluster WHERE key IN " \
    KEYS_OF_ROLES(ns, peer) " AND instr(" ROLES ", 'admin')" condition "))"
#define IS_ADMIN(ns, peer) IS_ADMIN_IF(ns, peer, " AND NOT " HAS_EXPIRED)
/* For deletions: the clock by which its grant has expired may be wrong. */
#define MAY_BE_ADMIN(ns, peer) IS_ADMIN_IF(ns, peer, "")
/* Whether a grant makes a key an admin of the cluster for ever. */
#define HAS_LASTING_ADMIN \
    "EXISTS(SELECT 1 FROM cluster WHERE " IS_GRANT_IN("'*'") " " \
    "AND instr(" ROLES ", 'admin') AND NOT " EXPIRES ")"

/* The id of a token or a code: see dbr_invite_id(). */
#define ID_OF(key) "lower(hex(substr(" key ", 1, 8)))"

/* About a row of `invites`. Tokens of versions before 0.8 have no maker. */
#define IS_OPEN   "used_by IS NULL AND expires > unixepoch('now')"
#define MAKER_ROW "FROM cluster AS maker WHERE maker.key = " KEY_INVITE("invites.key")
#define MAKER_IS_GONE \
    "EXISTS(SELECT 1 " MAKER_ROW " AND NOT " IS_ADMIN("'*'", "maker.value") ")"

/* About a row of `codes`. A mark before its roles keeps version 0.7 from accepting a code
 * from which a key is barred: that version would not check it. */
#define CODE_ROLES "ltrim(roles, '!')"
/* When it was made; 0 for a code of a version before 0.9.6. */
#define CODE_SINCE \
    "ifnull((SELECT since FROM code_times WHERE code = codes.public_key), 0)"
/* clang-format on */

/* Adds a statement that must change `expect` rows, or the result is ECONFLICT. */
void dbr_commands_expect(struct dbr_commands *c, int32_t expect, const char *sql,
                         const debros_value *params, size_t n_params);

/* A key that loses a right must not get it back with an access code that it has. So it is
 * barred from the codes that exist at this time. The table `barred` has one row for each
 * namespace and key, with the rowid of the newest code. */
#define DBR_BARRED_MAX 16384

/* Creates the tables `codes` and `barred`, which a cluster has only when it needs them.
 */
void dbr_revocation_tables(struct dbr_commands *c);
/* The same, and the table for CODE_SINCE. */
void dbr_revocation_code_times(struct dbr_commands *c);
/* Comes before the change. `losers` is BAR and a query for namespace, peer and NULL. */
#define BAR "REPLACE INTO barred "
void dbr_revocation_begin(struct dbr_commands *c, const char *losers,
                          const debros_value *params, size_t n_params);
/* Comes after the change. Cancels the codes and join tokens of former admins. */
void dbr_revocation_end(struct dbr_commands *c);
/* Refuses the change unless an admin of the cluster is left that does not expire. */
void dbr_revocation_keep_an_admin(struct dbr_commands *c);

#endif

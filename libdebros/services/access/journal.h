/* The table `journal` of _system has the keys of the rows that have changed last. So a
 * replica need not read all namespaces again after each new one, or each grant. A leader
 * adds it when there are many. Triggers fill it, so older versions keep it right.
 *
 * A new row of `namespaces` has the key new:NAME. The empty key stands for any other
 * change of `namespaces` or `clients`. */
#ifndef DBR_ACCESS_JOURNAL_H
#define DBR_ACCESS_JOURNAL_H

#include "access/access.h"

/* After so many changes a replica reads all rows, which frees what patches have left. */
#define DBR_JOURNAL_RENEW 8192U

/* clang-format off */
#define DBR_JOURNAL_ON(name, event, keys) \
    "CREATE TRIGGER IF NOT EXISTS journal_" name " AFTER " event " BEGIN " \
    "INSERT INTO journal(key) " keys "; " \
    "DELETE FROM journal WHERE id <= (SELECT max(id) FROM journal) - 256; END;"

#define DBR_JOURNAL_CREATE \
    "CREATE TABLE IF NOT EXISTS journal(id INTEGER PRIMARY KEY, key TEXT);" \
    "INSERT INTO journal(key) VALUES('');" \
    DBR_JOURNAL_ON("row_added", "INSERT ON cluster", "VALUES(NEW.key)") \
    DBR_JOURNAL_ON("row_deleted", "DELETE ON cluster", "VALUES(OLD.key)") \
    DBR_JOURNAL_ON("row_changed", "UPDATE ON cluster " \
                   "WHEN OLD.value IS NOT NEW.value OR OLD.key <> NEW.key", \
                   "VALUES(iif(OLD.key = NEW.key, NEW.key, ''))") \
    DBR_JOURNAL_ON("name_added", "INSERT ON namespaces", "VALUES('new:' || NEW.name)") \
    DBR_JOURNAL_ON("name_deleted", "DELETE ON namespaces", "VALUES('')") \
    DBR_JOURNAL_ON("name_changed", "UPDATE ON namespaces", "VALUES('')") \
    DBR_JOURNAL_ON("client_added", "INSERT ON clients", "VALUES('')") \
    DBR_JOURNAL_ON("client_deleted", "DELETE ON clients", "VALUES('')") \
    DBR_JOURNAL_ON("client_changed", "UPDATE ON clients", "VALUES('')")

/* The columns key and name, of the rows behind ?1: the grants, and all others. */
#define DBR_JOURNAL_ROWS(which) \
    "(SELECT key, substr(rest, 1, instr(rest || ':', ':') - 1) AS name FROM " \
    "(SELECT key, substr(key, instr(key, ':') + 1) AS rest FROM journal " \
    "WHERE id > ?1 AND " which "))"
#define DBR_JOURNAL_GRANTS \
    "(SELECT DISTINCT key, name FROM " DBR_JOURNAL_ROWS("key GLOB 'may:*'") ")"
#define DBR_JOURNAL_NEWS DBR_JOURNAL_ROWS("key <> 'copied' AND key NOT GLOB 'may:*'")
#define DBR_JOURNAL_NAMES "(SELECT DISTINCT name FROM " DBR_JOURNAL_NEWS ")"

/* A partition of news.name has such a row. */
#define DBR_JOURNAL_HAS_PART(table, column, prefix) \
    "EXISTS(SELECT 1 FROM " table " AS r WHERE " column " BETWEEN " \
    "'" prefix "' || news.name || '~' AND '" prefix "' || news.name || '~:')"

/* The last id, and whether each change behind ?1 is known and *plain*: it is of a
 * grant; or of one listed namespace without partitions, and no drop and no move. */
#define DBR_JOURNAL_LOOK \
    "SELECT (SELECT max(id) FROM journal), " \
    "EXISTS(SELECT 1 FROM journal WHERE id = ?1) AND " \
    "NOT EXISTS(SELECT 1 FROM " DBR_JOURNAL_NEWS " AS news WHERE " \
    "NOT (key GLOB 'new:*' OR key GLOB 'at:*' OR key GLOB 'ns:*') OR " \
    "key GLOB 'ns:*:mov*' OR key GLOB 'ns:*:dropped' OR key GLOB 'ns:*:partitions' OR " \
    "key GLOB 'ns:*:erasing' OR instr(name, '~') OR " \
    "NOT EXISTS(SELECT 1 FROM namespaces AS n WHERE n.name = news.name) OR " \
    DBR_JOURNAL_HAS_PART("namespaces", "r.name", "") " OR " \
    DBR_JOURNAL_HAS_PART("cluster", "r.key", "at:") " OR " \
    DBR_JOURNAL_HAS_PART("cluster", "r.key", "ns:") " OR " \
    "EXISTS(SELECT 1 FROM cluster AS r WHERE r.key IN ('ns:' || name || ':partitions', " \
    "'ns:' || name || ':moving', 'ns:' || name || ':moved')))"

/* Whether the changes behind ?1 are known, and only add namespaces or change grants. */
#define DBR_JOURNAL_ONLY_ADDS \
    "EXISTS(SELECT 1 FROM journal WHERE id = ?1) AND " \
    "NOT EXISTS(SELECT 1 FROM " DBR_JOURNAL_NEWS " GROUP BY name HAVING " \
    "instr(name, '~') OR NOT max(key GLOB 'new:*') OR " \
    "NOT min(key GLOB 'new:*' OR key GLOB 'at:*'))"

/* After plain changes: the rows of DBR_ACCESS_QUERY for what they concern. */
#define DBR_JOURNAL_ACCESS \
    "WITH names AS MATERIALIZED " DBR_JOURNAL_NAMES " " \
    "SELECT 7, substr(key, 5), ifnull(" DBR_ACCESS_GRANT_VALUE ", '') " \
    "FROM " DBR_JOURNAL_GRANTS " LEFT JOIN cluster USING(key) UNION ALL " \
    "SELECT 3, substr(key, 4), value FROM names CROSS JOIN cluster " \
    "ON key > 'ns:' || name || ':' AND key < 'ns:' || name || ';' UNION ALL " \
    "SELECT 5, name, value FROM names CROSS JOIN cluster ON key = 'at:' || name " \
    "UNION ALL SELECT 6, key, value FROM cluster WHERE key = 'copied' UNION ALL " \
    "SELECT 4, name, created FROM names CROSS JOIN namespaces USING(name)"

/* The same for store_queries.h: name, `created` or 0 in another group, limit of size. */
#define DBR_JOURNAL_REGISTRY \
    "SELECT name, iif(EXISTS(SELECT 1 FROM cluster WHERE key = 'at:' || name), 0, " \
    "created), (SELECT min(value) FROM cluster WHERE key IN ('ns:' || name || " \
    "':max_size', 'ns:' || name || ':max_size" DBR_CEILING_SUFFIX "')) " \
    "FROM " DBR_JOURNAL_NAMES " CROSS JOIN namespaces USING(name)"
/* clang-format on */

#endif

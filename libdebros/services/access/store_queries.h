/* What a store asks its _system about the rows of access.h. */
#ifndef DBR_ACCESS_STORE_QUERIES_H
#define DBR_ACCESS_STORE_QUERIES_H

#include "access/limits.h"

/* clang-format off */
/* Those of group 0. */
#define DBR_QUERY_OWN_NAMESPACES \
    "SELECT name, created FROM namespaces WHERE NOT EXISTS(" \
    "SELECT 1 FROM cluster WHERE key = 'at:' || name)"

/* Each name with a limit, that limit, and the partitions that share it. */
#define DBR_QUERY_SIZE_LIMITS \
    "SELECT name, min(value), iif(name = parent, 0, (SELECT value FROM cluster WHERE " \
    "key = 'ns:' || parent || ':partitions')) FROM (SELECT name, substr(name, 1, " \
    "instr(name || '~', '~') - 1) AS parent FROM namespaces) CROSS JOIN cluster ON " \
    "key IN ('ns:' || parent || ':max_size', 'ns:' || parent || " \
    "':max_size" DBR_CEILING_SUFFIX "') GROUP BY name"

/* A row if the file of ?1 may be erased. */
#define DBR_QUERY_IS_ERASING \
    "SELECT 1 FROM cluster WHERE key IN ('gone:' || ?1, " \
    "'ns:' || substr(?1, 1, instr(?1 || '~', '~') - 1) || ':erasing')"

/* A row if the group has no use for the file of ?1. A group that is not open may not list
 * its files yet. `gone` keeps the file for a target that gets lost. */
#define DBR_QUERY_IS_UNUSED \
    "SELECT 1 FROM (SELECT 'ns:' || substr(?1, 1, instr(?1 || '~', '~') - 1) " \
    "AS parent) " \
    "WHERE ('open' IN (SELECT key FROM cluster) " \
    "OR 'copied' NOT IN (SELECT key FROM cluster)) " \
    "AND 'gone:' || ?1 NOT IN (SELECT key FROM cluster) " \
    "AND ('at:' || ?1 IN (SELECT key FROM cluster) " \
    "OR ?1 NOT IN (SELECT name FROM namespaces) AND NOT EXISTS(SELECT 1 FROM cluster " \
    "WHERE key IN (parent || ':dropped', parent || ':erasing')))"

/* The names whose writes wait for a move. */
#define DBR_QUERY_MOVING \
    "SELECT name, max(value) FROM namespaces CROSS JOIN cluster ON key IN " \
    "('ns:' || name || ':moving', 'ns:' || name || ':moved') WHERE EXISTS(" \
    "SELECT 1 FROM cluster WHERE key IN ('groups', 'copied')) GROUP BY name"
/* clang-format on */

#endif

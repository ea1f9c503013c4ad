/* Pieces of SQL about the rows of ns_move.h, for the files of this folder. */
#ifndef DBR_CLUSTER_NS_MOVE_SQL_H
#define DBR_CLUSTER_NS_MOVE_SQL_H

#include "cluster/internal.h"

/* clang-format off */
#define CREATE_MOVES \
    "CREATE TABLE IF NOT EXISTS moves(target INTEGER PRIMARY KEY, " \
    "source INTEGER NOT NULL, state TEXT NOT NULL, attempts INTEGER NOT NULL, " \
    "bytes INTEGER NOT NULL, status INTEGER NOT NULL, note TEXT NOT NULL)"

#define GONE_KEY(name, source) \
    "'gone:' || " name " || iif(" source ", ':' || " source ", '')"
/* The files that sources have not erased yet: the columns gone (the key), name, giver and
 * taker. */
#define GONE \
    "(SELECT gone, name, CAST(substr(gone, length(name) + 7) AS INTEGER) AS giver, " \
    "taker FROM (SELECT key AS gone, value AS taker, " \
    "substr(key, 6, instr(substr(key, 6) || ':', ':') - 1) AS name " \
    "FROM cluster WHERE key GLOB 'gone:*'))"

/* The seats of earlier founders have lower numbers. */
#define FIRST_SEAT(group) \
    "(SELECT ifnull(min(number), 0) FROM replicas " \
    "WHERE group_id = " group " AND " IS_LIVE ")"
/* clang-format on */

#endif

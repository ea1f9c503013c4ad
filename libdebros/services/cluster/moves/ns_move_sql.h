/* Pieces of SQL about the rows of ns_move.h, for the files of this folder. */
#ifndef DBR_CLUSTER_MOVES_NS_MOVE_SQL_H
#define DBR_CLUSTER_MOVES_NS_MOVE_SQL_H

#include "cluster/internal.h"

/* clang-format off */
#define CREATE_MOVES \
    "CREATE TABLE IF NOT EXISTS moves(target INTEGER PRIMARY KEY, " \
    "source INTEGER NOT NULL, state TEXT NOT NULL, attempts INTEGER NOT NULL, " \
    "bytes INTEGER NOT NULL, status INTEGER NOT NULL, note TEXT NOT NULL)"

/* The column `name` of the namespaces that move to this group. */
#define NAMES_OF(group) \
    "(SELECT name FROM " MOVING_NAMESPACES " WHERE target = " group ")"

/* The assignments of earlier founders have lower numbers. */
#define FIRST_ASSIGNMENT(group) \
    "(SELECT ifnull(min(number), 0) FROM replicas " \
    "WHERE group_id = " group " AND " IS_LIVE ")"
/* clang-format on */

#endif

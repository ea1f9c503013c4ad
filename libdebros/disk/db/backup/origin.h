/* Where a backup comes from, by _debros_backup and _debros_backup_partitions. */
#ifndef DBR_DB_BACKUP_ORIGIN_H
#define DBR_DB_BACKUP_ORIGIN_H

#include <stdbool.h>
#include <stdint.h>

#include "access/partitions.h"
#include "command/types.h"

struct sqlite3;

struct dbr_backup_origin {
    char ns[DBR_SQL_MAX_NAME + 1];
    char cluster_id[33]; /* hex; "": a backup before 0.9.2, which names no group */
    int64_t time_ms;
    uint32_t partitions;
    /* Of each partition, or only of the namespace. An unknown group is 0. */
    uint64_t indexes[DBR_PARTITIONS_MAX];
    uint32_t groups[DBR_PARTITIONS_MAX];
};

/* ENOTFOUND: the file is no backup. EIO: it cannot be read. */
int dbr_backup_origin_read(struct dbr_backup_origin *out, struct sqlite3 *sql);

#endif

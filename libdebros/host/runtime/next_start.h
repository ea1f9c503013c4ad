/* Reads the small files that only a start needs. Nothing else would notice that another
 * program has deleted or changed them. It also looks for files and folders with the wrong
 * owner or mode. */
#ifndef DBR_RUNTIME_NEXT_START_H
#define DBR_RUNTIME_NEXT_START_H

#include "base/clock.h"
#include "debros.h"
#include "files/path.h"

struct dbr_host;

struct dbr_next_start {
    dbr_time look_at;
    const char *bad_file; /* static, or `path` */
    bool is_of_replica;   /* it stops only one replica above group 0 */
    char path[DBR_PATH_MAX];
    bool is_denied;
    debros_detail denied;
};

/* Sets `bad_file`, `denied` and `cannot_start`. It reads the files at most once in a
 * second. Node thread only. */
void dbr_next_start_measure(debros_node *node, struct dbr_host *host, dbr_time now);

#endif

/* Backups for callers inside the library. */
#ifndef DBR_API_BACKUP_BACKUP_H
#define DBR_API_BACKUP_BACKUP_H

#include "debros.h"

struct dbr_atomic_file;

/* debros_backup_make() into an open file, which the caller commits. `backup->path` is
 * only for messages. It is for a thread of the library: it runs none of the application's
 * callbacks while it waits. */
int dbr_backup_fill(struct dbr_atomic_file *to, debros_node *node, debros_backup *backup,
                    debros_detail *detail);

#endif

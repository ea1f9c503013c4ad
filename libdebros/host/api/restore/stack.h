/* SQLite recurses over the schema of a file. So a thread of ours takes these steps of a
 * restore, within the limit of db/depth.h. Callbacks stay on the caller's. */
#ifndef DBR_API_RESTORE_STACK_H
#define DBR_API_RESTORE_STACK_H

#include "api/talk.h"
#include "db/backup/unload.h"

/* As dbr_unload_open(), for the file of the backup. `t` must live as long as *out. */
int dbr_restore_open(struct dbr_unload **out, struct dbr_talk *t);
/* Returns step(from, t->detail). */
int dbr_restore_step(const struct dbr_talk *t, struct dbr_unload *from,
                     int (*step)(struct dbr_unload *from, debros_detail *detail));

#endif

/* Compares the file of a restore with the namespace, before the restore and after it. */
#ifndef DBR_API_RESTORE_CHECKS_H
#define DBR_API_RESTORE_CHECKS_H

#include "api/talk.h"

struct dbr_unload;

/* EEXISTS: the namespace has a key of the file. It uses the batches of `from`. */
int dbr_restore_check_keys(const struct dbr_talk *t, struct dbr_unload *from);
/* EEXISTS: the finished write `req` has met a key that came after that check. */
int dbr_restore_check_created(const struct dbr_talk *t, const debros_sql *req);
/* ESTATE: the file has streams, and not all members with a replica know them. */
int dbr_restore_check_streams(const struct dbr_talk *t, struct dbr_unload *from);
/* ECONFLICT: a table has fewer rows than in the file. It can have more, from an
 * application that writes already. */
int dbr_restore_check_rows(const struct dbr_talk *t, struct dbr_unload *from);

#endif

/* Sends the pages of a backup to the leader. store/backup/upload.h is the other side. */
#ifndef DBR_API_RESTORE_PAGES_H
#define DBR_API_RESTORE_PAGES_H

#include "api/talk.h"

struct dbr_unload;

/* *id names the upload. After an error, the leader has nothing. */
int dbr_restore_send_pages(const struct dbr_talk *t, struct dbr_unload *from,
                           uint64_t *id);
/* For an upload that no write has used. */
void dbr_restore_drop_pages(const struct dbr_talk *t, uint64_t id);

#endif

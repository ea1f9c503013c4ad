/* Backups: a copy of one namespace for somebody who keeps it. Commands make it and
 * read it, a few megabytes at a time. So they travel and are answered as any other
 * query, and others have their turn in between:
 *
 *   BACKUP_BEGIN               freezes the namespace: id, index of the log
 *   BACKUP_COPY   id           copies some more of it: left, size. 0 left: it is ready
 *   BACKUP_READ   id, at, len  bytes of the copy, none at its end
 *   BACKUP_END    id           it is not needed any more
 *
 * A restore by pages (upload.h) takes the other way. Its file has the same pool and the
 * same end as a copy:
 *
 *   UPLOAD_BEGIN  trailer         id
 *   UPLOAD_WRITE  id, at, part
 *   RESTORE       id              a write: restore.h
 *
 * The copy is in tmp/, in a file of its own. A writer notices a longer WAL until it is
 * ready. It goes when nobody has asked for it for a minute. */
#ifndef DBR_STORE_BACKUP_BACKUP_H
#define DBR_STORE_BACKUP_BACKUP_H

#include <stdbool.h>

#include "command/job.h"
#include "os/mutex.h"

#define DBR_BACKUPS_MAX    4u         /* the size of their pool: slots.h */
#define DBR_BACKUP_READ    (4u << 20) /* bytes of one answer */
#define DBR_BACKUP_KEEP_MS 60000      /* without a question */
/* A larger file is synced as it grows, so that the flushes of the log never wait for much
 * of it. A smaller one is mostly removed before the kernel writes it. */
#define DBR_BACKUP_UNSYNCED (64u << 20)

struct dbr_backup;
struct dbr_store;
struct dbr_upload;

struct dbr_backups {
    struct dbr_mutex lock; /* held while one of them is at work */
    struct dbr_backup *list;
};

void dbr_backups_init(struct dbr_backups *backups);
/* All threads have left. */
void dbr_backups_finish(struct dbr_store *store);

/* Reader thread, in a query: fills job->reply. */
void dbr_backup_query(struct dbr_store *store, struct dbr_query_job *job);
/* Any thread. No query finds it any more, and the caller destroys it. NULL: `ns` has no
 * such upload. */
struct dbr_backup *dbr_backup_take_upload(struct dbr_store *store, const char *ns,
                                          int64_t id, struct dbr_upload **upload);
void dbr_backup_destroy(struct dbr_store *store, struct dbr_backup *b); /* NULL allowed */
/* Those that nobody has asked for go. Waits for nobody. True: some may be left. */
bool dbr_backups_expire(struct dbr_store *store);
/* Applier thread, with queries stopped: the databases are replaced next. */
void dbr_backups_cancel(struct dbr_store *store);

#endif

/* The pages of a backup on their way to the leader, in a temporary file. The caller is
 * not trusted. So an upload begins only with a trailer that a member of this cluster has
 * signed (db/backup/file.h), or the caller as an admin of all namespaces. It is complete
 * only when its parts have that digest. */
#ifndef DBR_STORE_BACKUP_UPLOAD_H
#define DBR_STORE_BACKUP_UPLOAD_H

#include "command/job.h"
#include "db/backup/file.h"
#include "files/path.h"
#include "vfs/spill.h"

struct dbr_store;

struct dbr_upload {
    struct dbr_store *store;
    char path[DBR_PATH_MAX];
    struct dbr_file *file;
    uint64_t unsynced; /* bytes */
    struct dbr_backup_trailer trailer;
    struct dbr_backup_digest digest;
    struct dbr_spill spill; /* the whole file, from the start */
};

/* For the query UPLOAD_BEGIN. The caller removes the file at `path`. */
int dbr_upload_create(struct dbr_upload **out, struct dbr_store *store,
                      const struct dbr_query_job *job, const char *path,
                      debros_detail *detail);
void dbr_upload_destroy(struct dbr_upload *upload); /* NULL allowed */
/* EINVAL: these bytes are not one part. After any error, destroy the upload. */
int dbr_upload_write(struct dbr_upload *upload, uint64_t at, debros_bytes part,
                     debros_detail *detail);
/* Closes the file. True: it has exactly what was signed. */
bool dbr_upload_end(struct dbr_upload *upload);

#endif

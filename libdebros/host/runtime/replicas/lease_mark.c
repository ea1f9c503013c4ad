#include "runtime/replicas/lease_mark.h"

#include <poll.h>

#include "base/bytes.h"
#include "consensus/read_lease.h"
#include "driver/loop.h"

/* A run that has created the file may have ended before it was durable. */
int dbr_lease_mark_set(struct dbr_fs *fs)
{
    return fs->ops->exists(fs, DBR_LEASE_MARK_FILE)
               ? fs->ops->sync_dir(fs, ".")
               : dbr_fs_write_file(fs, DBR_LEASE_MARK_FILE, dbr_bytes_str(""));
}

void dbr_lease_mark_outlast(struct dbr_fs *fs)
{
    if (!fs->ops->exists(fs, DBR_LEASE_MARK_FILE)) {
        return;
    }
    dbr_time now = dbr_loop_now();
    for (dbr_time end = now + DBR_READ_LEASE_MAX_MS + 1; now < end;
         now = dbr_loop_now()) {
        (void)poll(NULL, 0, (int)(end - now));
    }
    (void)fs->ops->remove(fs, DBR_LEASE_MARK_FILE); /* or the next start waits again */
}

#include "runtime/replicas/lease_mark.h"

#include "base/bytes.h"
#include "consensus/read_lease.h"
#include "os/clock.h"

/* A run that has created the file may have ended before it was durable. */
int dbr_lease_mark_set(struct dbr_fs *fs)
{
    return dbr_fs_is_there(fs, DBR_LEASE_MARK_FILE)
               ? fs->ops->sync_dir(fs, ".")
               : dbr_fs_write_file(fs, DBR_LEASE_MARK_FILE, dbr_bytes_str(""));
}

void dbr_lease_mark_outlast(struct dbr_fs *fs)
{
    if (dbr_fs_is_missing(fs, DBR_LEASE_MARK_FILE)) {
        return;
    }
    dbr_clock_sleep_us((DBR_READ_LEASE_MAX_MS + UINT64_C(1)) * 1000);
    (void)fs->ops->remove(fs, DBR_LEASE_MARK_FILE); /* or the next start waits again */
}

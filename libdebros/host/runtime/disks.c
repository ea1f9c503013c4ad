#include "runtime/disks.h"

#include <string.h>

#include "log/log.h"
#include "runtime/replicas/folders.h"
#include "store/disk.h"

size_t dbr_data_disks(struct dbr_data_disk out[DBR_DATA_DISKS_MAX], struct dbr_fs *fs,
                      uint64_t reserve)
{
    static const char *const parts[DBR_DATA_DISKS_MAX] = {
        "", DBR_DB_FOLDER, DBR_LOG_FOLDER, DBR_GROUPS_FOLDER};
    size_t n = 0;
    for (size_t i = 0; i < DBR_DATA_DISKS_MAX; i++) {
        struct dbr_data_disk *disk = &out[n];
        if (fs->ops->space(fs, i == 0 ? "." : parts[i], &disk->space) == 0 &&
            (i == 0 || (disk->space.is_elsewhere && disk->space.total != 0))) {
            disk->part = parts[i];
            /* Writes keep no reserve on a disk that has only the log. */
            disk->reserve = strcmp(parts[i], DBR_LOG_FOLDER) == 0
                                ? 0
                                : dbr_disk_reserve(reserve, disk->space.total);
            n++;
        }
    }
    return n;
}

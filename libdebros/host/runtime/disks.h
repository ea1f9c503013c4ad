/* The disks of a data folder. A mount or a link can put a part of it on another one. */
#ifndef DBR_RUNTIME_DISKS_H
#define DBR_RUNTIME_DISKS_H

#include "files/fs.h"

#define DBR_DATA_DISKS_MAX 4

struct dbr_data_disk {
    const char *part; /* such as "db"; "" for the data folder itself */
    struct dbr_fs_space space;
    uint64_t reserve;
};

/* Returns how many could be measured. `reserve` is the setting. Any thread. */
size_t dbr_data_disks(struct dbr_data_disk out[DBR_DATA_DISKS_MAX], struct dbr_fs *fs,
                      uint64_t reserve);

#endif

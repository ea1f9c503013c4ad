/* Checksums of a temporary file, in memory: 4 bytes for each block. What a leader sorts
 * or journals there becomes pages of all replicas. So a read gives what was written, or
 * EIO. */
#ifndef DBR_VFS_TEMP_SUMS_H
#define DBR_VFS_TEMP_SUMS_H

#include "base/buf.h"
#include "base/bytes.h"
#include "files/fs.h"

/* All zero: the file is empty. */
struct dbr_temp_sums {
    struct dbr_buf sums; /* uint32_t each; 0: not known */
    uint8_t *block;      /* the last one that was used in part */
    uint64_t block_end;  /* in the file; 0: `block` has none */
};

int dbr_temp_sums_write(struct dbr_temp_sums *t, struct dbr_fs *fs, struct dbr_file *file,
                        debros_bytes data, uint64_t offset);
/* Behind the end of the file it gives zeros. */
int dbr_temp_sums_read(struct dbr_temp_sums *t, struct dbr_fs *fs, struct dbr_file *file,
                       uint8_t *out, size_t len, uint64_t offset);
/* The file was cut. With 0 it frees all. */
void dbr_temp_sums_cut(struct dbr_temp_sums *t, uint64_t size);

#endif

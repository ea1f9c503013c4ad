/* Bytes that live as long as a transaction: in memory up to a limit, those behind it in a
 * file of tmp/. Functions return SQLite's codes; the applier's VFS notes what was short.
 */
#ifndef DBR_VFS_SCRATCH_H
#define DBR_VFS_SCRATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct vfs_file;
struct vfs_side;

#define DBR_SCRATCH_CHUNK  (64u << 10)
#define DBR_SCRATCH_CHUNKS 256u /* in memory: 16 MiB */
#define DBR_SCRATCH_MEMORY ((uint64_t)DBR_SCRATCH_CHUNK * DBR_SCRATCH_CHUNKS)

struct dbr_scratch {
    struct vfs_side *side;
    uint8_t *chunks[DBR_SCRATCH_CHUNKS]; /* NULL: nothing was written there */
    size_t n_chunks;
    struct vfs_file *file; /* NULL: there is none yet */
    uint8_t *waiting;      /* for their write to it, DBR_SCRATCH_CHUNK at most */
    size_t n_waiting;
    uint64_t waiting_at;
    uint64_t size;
    bool is_metered; /* its file counts for the running statement: meter.h */
};

void dbr_scratch_init(struct dbr_scratch *scratch, struct vfs_side *side);
/* Forgets everything, and gives back what it takes. */
void dbr_scratch_clear(struct dbr_scratch *scratch);
/* Gives back the room behind `size`, which is not below the part in memory. */
int dbr_scratch_cut(struct dbr_scratch *scratch, uint64_t size);
int dbr_scratch_write(struct dbr_scratch *scratch, const void *data, size_t len,
                      uint64_t offset);
/* SQLITE_IOERR_SHORT_READ where it ends before, with zeroes in the place of the rest. */
int dbr_scratch_read(struct dbr_scratch *scratch, void *out, size_t len, uint64_t offset);
/* The bytes themselves, until the next write. NULL: they are not together in memory. */
const uint8_t *dbr_scratch_peek(const struct dbr_scratch *scratch, size_t len,
                                uint64_t offset);

#endif

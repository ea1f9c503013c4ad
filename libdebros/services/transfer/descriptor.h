/* The short description of a snapshot. The replicated log carries it in place of the
 * snapshot. */
#ifndef DBR_TRANSFER_DESCRIPTOR_H
#define DBR_TRANSFER_DESCRIPTOR_H

#include "base/buf.h"
#include "base/bytes.h"
#include "crypto/hash.h"

#define DBR_SNAPSHOT_ID_SIZE    16
#define DBR_DESCRIPTOR_FILES    65536u
#define DBR_DESCRIPTOR_MAX      (8u << 20) /* bytes of one descriptor */
#define DBR_DESCRIPTOR_NAME_MAX 63u
#define DBR_DESCRIPTOR_FILE_MAX ((uint64_t)1 << 48) /* bytes of one file */

struct dbr_descriptor_file {
    char name[DBR_DESCRIPTOR_NAME_MAX + 1]; /* the namespace's; any bytes but NUL */
    uint64_t size;                          /* of the file; at least 1 */
    uint8_t hash[DBR_BLAKE2B_SIZE];         /* not by ranges */
    uint64_t sum;                           /* by ranges: of its pages */
    uint64_t index;                         /* by ranges: of its last change */
};

struct dbr_descriptor {
    uint8_t id[DBR_SNAPSHOT_ID_SIZE];
    uint64_t index;
    uint64_t total; /* bytes of all files */
    bool by_ranges; /* its files are whole pages, and a receiver gets only some */
    size_t n_files;
    struct dbr_descriptor_file *files; /* names ascend */
};

/* Appends the index and the files. The id is not written: it is the hash of the bytes.
 * Returns 0 or ENOMEM. */
int dbr_descriptor_encode(struct dbr_buf *out, uint64_t index,
                          const struct dbr_descriptor_file *files, size_t n_files);
int dbr_descriptor_encode_ranges(struct dbr_buf *out, uint64_t index,
                                 const struct dbr_descriptor_file *files, size_t n_files);
/* 0, EPROTO or ENOMEM. */
int dbr_descriptor_decode(struct dbr_descriptor *out, debros_bytes bytes);
void dbr_descriptor_finish(struct dbr_descriptor *descriptor);
/* The id of the snapshot that `bytes` describe. */
void dbr_descriptor_id(uint8_t out[DBR_SNAPSHOT_ID_SIZE], debros_bytes bytes);
/* The file with this name; n_files: there is none. */
size_t dbr_descriptor_find(const struct dbr_descriptor *descriptor, const char *name);
/* Finds the file that contains byte `offset` of the snapshot, and the place of the byte
 * in that file. Returns n_files at the end of the snapshot. */
size_t dbr_descriptor_at(const struct dbr_descriptor *descriptor, uint64_t offset,
                         uint64_t *inside);

#endif

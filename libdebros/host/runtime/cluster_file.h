/* DATA_DIR/cluster.json: the cluster that the data folder belongs to, and the addresses
 * of its members at the time of joining. A folder belongs to a member when it contains
 * this file, so the file is written last. */
#ifndef DBR_RUNTIME_CLUSTER_FILE_H
#define DBR_RUNTIME_CLUSTER_FILE_H

#include "core/core.h"
#include "files/fs.h"

#define DBR_CLUSTER_FILE             "cluster.json"
#define DBR_CLUSTER_FILE_MAX_MEMBERS 64u

struct dbr_cluster_file {
    uint8_t cluster_id[DBR_CLUSTER_ID_SIZE];
    struct dbr_multiaddr members[DBR_CLUSTER_FILE_MAX_MEMBERS]; /* each ends with
                                                                   /p2p/ID */
    size_t n_members;
};

/* Errors, with detail: ENOTFOUND, EINVAL the file is damaged, EIO, ENOMEM. */
int dbr_cluster_file_read(struct dbr_cluster_file *out, struct dbr_fs *fs,
                          debros_detail *detail);
/* The same for a copy with another name. */
int dbr_cluster_file_read_from(struct dbr_cluster_file *out, struct dbr_fs *fs,
                               const char *name, debros_detail *detail);
/* Errors, with detail: ENOSPC, EIO, ENOMEM. */
int dbr_cluster_file_write(const struct dbr_cluster_file *file, struct dbr_fs *fs,
                           debros_detail *detail);

#endif

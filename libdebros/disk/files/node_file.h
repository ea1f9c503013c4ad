/* A path that a user gives can lead into the folder of a node. */
#ifndef DBR_FILES_NODE_FILE_H
#define DBR_FILES_NODE_FILE_H

#include "debros.h"

/* Before a file is replaced. EEXISTS: it is a part of a node's state, or a copy that the
 * node has kept. Links are not resolved, so db/ may be a link to another disk. */
int dbr_node_file_refuse(const char *path, debros_detail *detail);
/* The program is stricter. EEXISTS: a running node uses this place, whether or not a file
 * is there. `resolved` is `path` without links. */
int dbr_node_file_refuse_new(const char *path, const char *resolved,
                             debros_detail *detail);

/* Before a file is replaced. `err` and `why` are from debros_identity_read(). EEXISTS: it
 * is a key, or it cannot be read and has the size of one. EIO: even that is unknown. */
int dbr_node_file_refuse_key(const char *path, int err, const debros_detail *why,
                             debros_detail *detail);

#endif

/* A member joins the cluster that was recovered from its own, and keeps its key and its
 * folder groups/. Meanwhile cluster.json has the name cluster.before.json, and the files
 * of group 0 move to the folder before-ID/, with the id of the old cluster.
 *
 * A recovered cluster keeps the second half of its id. So a folder can tell whether a
 * join token is for it: replicas must never enter a cluster with other groups. */
#ifndef DBR_RUNTIME_REPLICAS_REJOIN_H
#define DBR_RUNTIME_REPLICAS_REJOIN_H

#include "core/core.h"
#include "files/fs.h"

#define DBR_REJOIN_FILE "cluster.before.json"

#define DBR_CLUSTER_ID_CHANGES (DBR_CLUSTER_ID_SIZE / 2) /* bytes, in a recovery */

/* Locks the folder. It may be repeated. `invite` can be NULL. */
int dbr_rejoin_prepare(struct dbr_fs *fs, const char *invite, debros_detail *detail);
/* Before each join. EEXISTS: the folder has replicas, and was not prepared. */
int dbr_rejoin_check(struct dbr_fs *fs, const struct dbr_log_state *log,
                     const char *invite, debros_detail *detail);
/* The folder has its new cluster.json. */
void dbr_rejoin_end(struct dbr_fs *fs);

#endif

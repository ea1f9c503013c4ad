/* Opens and closes all that a member keeps on disk. The caller holds the three parts: the
 * log and the store belong to its raft group, the peer cache belongs to the node. */
#ifndef DBR_RUNTIME_STORAGE_H
#define DBR_RUNTIME_STORAGE_H

#include "log/log.h"
#include "peer_cache/peer_cache.h"
#include "store/store.h"

/* Of replicas/log_leap.h. `join --keep-groups` moves it away with the log. */
#define DBR_RECOVERY_MARK DBR_LOG_FOLDER "/recovering"

/* Locks the data folder, and opens or creates the parts, which must be NULL or zeroed.
 * After an error nothing is open. EBUSY: another process holds the folder or a database.
 * EIO: damage; `detail` names file and offset. */
int dbr_storage_open(struct dbr_log **log, struct dbr_store **store,
                     struct dbr_peer_cache_db *peer_cache,
                     const struct dbr_store_config *config, debros_detail *detail);
/* All threads must have left. Afterwards the parts are NULL or zeroed; they may be so
 * before. */
void dbr_storage_close(struct dbr_log **log, struct dbr_store **store,
                       struct dbr_peer_cache_db *peer_cache);
/* For work without other servers, which could repair _system. EIO: it differs. */
int dbr_storage_check_system(const struct dbr_store *store, debros_detail *detail);
/* EINVAL: a file at `path` would not last. It does not follow links or "..". */
int dbr_storage_check_place(const char *data_dir, const char *path,
                            debros_detail *detail);

#endif

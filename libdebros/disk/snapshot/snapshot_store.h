/* The snapshots in a data folder: those that this node sends (take.h for whole files,
 * send_pages.h for ranges), receives (receive.h, receive_pages.h) and installs
 * (install.h). The caller knows which databases exist, and closes them for a swap. */
#ifndef DBR_SNAPSHOT_SNAPSHOT_STORE_H
#define DBR_SNAPSHOT_SNAPSHOT_STORE_H

#include "files/fs.h"
#include "transfer/job.h"

struct dbr_snapshot_store;
struct dbr_stage;
struct dbr_vfs;

struct dbr_snapshot_store_config {
    struct dbr_vfs *vfs;    /* borrowed: that of the databases */
    _Atomic size_t *n_pins; /* counts open read transactions: they hold back the WALs */
    size_t bulk_step;       /* bytes that one bulk job copies or hashes */
    size_t bulk_sync;       /* bytes between two syncs */
    /* Bulk thread. NULL: the namespace has no such stage. */
    struct dbr_stage *(*borrow_stage)(void *data, const char *ns, struct dbr_stage_id id);
    void (*give_back_stage)(void *data, struct dbr_stage *stage);
    void *data;
};

/* Touches no file. `fs` is borrowed. 0 or ENOMEM. */
int dbr_snapshot_store_create(struct dbr_snapshot_store **out, struct dbr_fs *fs,
                              const struct dbr_snapshot_store_config *config);
/* All threads have left. Removes the copies that were taken; received files stay. */
void dbr_snapshot_store_destroy(struct dbr_snapshot_store *store);

/* Bulk thread: fills the job's outputs. */
void dbr_snapshot_store_run(struct dbr_snapshot_store *store, struct dbr_bulk_job *job);

#endif

/* The databases of a raft group: one SQLite file for each namespace, over file operations
 * that are handed in. Its owner also holds the log, and lends it to the store. Functions
 * block; in life these threads call them: one log thread, one applier, a few readers, one
 * for bulk jobs. They wait for each other only for SQLite's own file of a namespace, and
 * to open an idle one (idle.h).
 *
 *   log/    segments: records with CRC-32C, preallocated, one sync for each batch
 *   db/     NAME.db (SQLite, WAL) for each namespace, _system.db for the cluster's
 *           tables; each page has a checksum; checkpoint says what they must hold
 *   image/  copies that members fetch, snapshots that are received or wait for their swap
 *   tmp/    what sorts and indexes need beside memory; emptied at start
 */
#ifndef DBR_STORE_STORE_H
#define DBR_STORE_STORE_H

#include "access/pools.h"
#include "base/logger.h"
#include "command/job.h"
#include "consensus/log_op.h"
#include "files/fs.h"
#include "transfer/job.h"

#define DBR_STORE_CHECKPOINT_PAGES 2048        /* of a node: 8 MiB */
#define DBR_STORE_DIRTY_BYTES      (40u << 20) /* of a node: see write_back.h */
#define DBR_STORE_DIRTY_PAGES      (DBR_STORE_DIRTY_BYTES / 4096)

#define DBR_STORE_MAX_OPEN 2048u /* databases of a node: see idle.h */
/* A larger change is staged. */
#define DBR_STORE_STAGE_BYTES (16U << 20U)

struct dbr_keypair;
struct dbr_log;
struct dbr_store;

struct dbr_store_config {
    struct dbr_fs *fs;        /* borrowed */
    /* Another store of this node; borrowed, may be NULL. Both use its pools. */
    struct dbr_store *neighbor;
    size_t segment_size;      /* bytes of one log segment, default 16 MiB */
    size_t log_bytes;         /* of the log's entries, usually; default 16 MiB */
    uint64_t disk_reserve;    /* bytes; 0, the default: by the size of the disk */
    size_t n_readers;         /* reader connections per namespace, default 2 */
    size_t n_local;           /* the same for threads of others, default 0 */
    size_t max_open;          /* databases, with those of the neighbors; default 2,048 */
    uint32_t journal_from;    /* namespaces: access/journal.h; default 64 */
    uint64_t request_horizon; /* a request id is remembered for so many log indexes;
                                 default 100,000 */
    unsigned max_steps; /* a transaction that takes more million steps of SQLite's virtual
                           machine fails with ELIMIT; the same on every replica, as the
                           horizon above; default 300 (some seconds) */
    int wal_pages;      /* a namespace's WAL of so many pages is long: queries make room
                           for its new beginning; default 16,384 (64 MiB) */
    int checkpoint_pages; /* a WAL with so many new pages is work for the checkpoint
                             thread; 0, the default: the applier does it all itself */
    size_t dirty_pages;   /* so many pages may be dirty (vfs/dirty.h); 0, the default:
                             each commit writes its pages to the WAL */
    uint64_t max_database_size; /* bytes; whatever namespace has as many is told of (see
                                   command/full.h) and goes on; 0, the default: none is */
    size_t part_size; /* bytes of an entry with pages: a change that is larger takes
                         several entries; default 1 MiB */
    uint32_t stage_pages; /* a change of more pages is staged, if its jobs allow that;
                             default 4,096 (16 MiB) */
    bool loads_old_sqlite; /* for old entries: vfs/old_sqlite.h; default false */
    uint64_t seed;         /* of random() in queries, and of ids; new for each open */
    size_t bulk_step; /* bytes that one bulk job copies or hashes; default 8 MiB */
    size_t bulk_sync; /* bytes received between two syncs; default 16 MiB */
    int64_t (*wall_ms)(void *clock_data); /* unix time that queries see; NULL: 0 */
    int64_t (*now_ms)(
        void *clock_data);           /* monotonic, for their deadlines; NULL: none pass */
    /* Monotonic, for the budget of writes (budget.h). NULL: they have none. */
    int64_t (*budget_ms)(void *clock_data);
    void *clock_data;                /* both may be called from any reader thread */
    const struct dbr_logger *logger; /* borrowed, may be NULL */
    const struct dbr_keypair *identity; /* the same; it signs backups */
    const uint8_t *cluster_id;          /* the same; 16 bytes, which backups name */
    uint32_t group;                     /* they name it too */
};
void dbr_store_config_default(struct dbr_store_config *config);

/* Opens or creates the databases in a folder that folder.h has prepared, and finishes an
 * interrupted swap. A database that is damaged, old or missing is no error: it differs
 * (fault.h). `log` stays open as long as the store, which reads large entries from it
 * and counts its size. */
int dbr_store_open(struct dbr_store **out, const struct dbr_store_config *config,
                   struct dbr_log *log, debros_detail *detail);
/* Before the first job, and before dbr_log_forget_state(): finds out what is applied,
 * removes old snapshots and measures the disk. Open the other files of the folder first,
 * so that they count. After an error the caller closes the store. */
int dbr_store_start(struct dbr_store *store, debros_detail *detail);
/* All threads must have left. Checkpoints what it can. */
void dbr_store_close(struct dbr_store *store);

/* Index of the last entry that the databases hold, at open. */
uint64_t dbr_store_applied(const struct dbr_store *store);
/* The newest entry that any of them holds, at open: all up to it were committed. */
uint64_t dbr_store_committed(const struct dbr_store *store);
/* Why _system differs, at open; "": it does not. */
const char *dbr_store_system_fault(const struct dbr_store *store);
/* The feature level that the cluster uses, as _system said at open; see
 * command/feature_gates.h. */
uint32_t dbr_store_feature_level(const struct dbr_store *store);
/* What expires next, as the databases said at open. */
struct dbr_expiry dbr_store_expiry(struct dbr_store *store);
/* The namespaces whose schema SQLite could not read at open. */
struct dbr_unreadable_schemas dbr_store_unreadable(struct dbr_store *store);
/* The namespaces that have reached max_database_size, at open; the caller's. */
struct dbr_full *dbr_store_full(struct dbr_store *store);
/* The access table, at open; the caller's. NULL: _system is empty, or memory is short. */
struct dbr_access *dbr_store_access(struct dbr_store *store);
/* Whether max_memory holds in this process, once a store is open: see vfs/meter.h. */
bool dbr_store_counts_memory(void);
/* The prepared stages, at open: see command/staged.h. The caller's. 0 or ENOMEM. */
int dbr_store_stages(struct dbr_staged_list **out, struct dbr_store *store);
size_t dbr_store_log_bytes(const struct dbr_store *store); /* of its config */
/* The disk, at open. */
struct dbr_disk dbr_store_disk(const struct dbr_store *store);

/* Log thread: makes all ops of the list durable with one sync. 0; a shortage
 * (base/exhaustion.h): nothing was lost, call again with the same list later; EIO: the
 * log must not be used again, the node stops. Also EIO, and nothing written: the files of
 * an INSTALL are not here, or it describes a state older than the operation's index. It
 * may be newer: each database knows what it holds, and the entries in between are
 * skipped. */
int dbr_store_write_log(struct dbr_store *store, struct dbr_log_op *ops,
                        debros_detail *detail);
/* Applier thread: fills the job's outputs. After a shortage the same job may be given
 * again; outcomes that it holds already stay. */
void dbr_store_apply(struct dbr_store *store, struct dbr_apply_job *job);
/* Writer thread: a job of the type LONG. */
void dbr_store_write_long(struct dbr_store *store, struct dbr_apply_job *job);
/* Any thread, while the applier's has nothing to do: entries of short statements that
 * were short before, done in a moment, without a sync. False: it would take longer,
 * nothing was done, the job is the applier's. A trial may be gone then: write/light.h. */
bool dbr_store_apply_inline(struct dbr_store *store, struct dbr_apply_job *job);
/* The `max_open` for a process with this limit of open files. */
size_t dbr_store_max_open(size_t max_files);
/* Any thread. It counts for the neighbors too. */
void dbr_store_set_max_open(struct dbr_store *store, size_t max_open);
/* Reader thread number `reader` < n_readers: fills job->reply. */
void dbr_store_query(struct dbr_store *store, struct dbr_query_job *job, size_t reader);
/* Any thread, while the readers have nothing to do: a query that was short before, done
 * in a moment. False: it would take longer, nothing was done, the job is a reader's. */
bool dbr_store_query_quick(struct dbr_store *store, struct dbr_query_job *job);

/* Any thread, for the connection `reader` < n_local, one at a time: a query that takes a
 * moment. Without job->reply: it would take longer, or cannot be now. */
void dbr_store_query_local(struct dbr_store *store, struct dbr_query_job *job,
                           size_t reader);

/* Checkpoint thread: a job of the type CHECKPOINT_STEP, after another job has said
 * `needs_step`. */
void dbr_store_checkpoint_step(struct dbr_store *store, struct dbr_apply_job *job);

/* Bulk thread: fills the job's outputs. */
void dbr_store_bulk(struct dbr_store *store, struct dbr_bulk_job *job);

/* Any thread. */
void dbr_store_view_pools(struct dbr_pool_view out[DBR_STORE_POOLS],
                          struct dbr_store *store, const struct dbr_access *access);

#endif

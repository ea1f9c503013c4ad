/* How much room the disk of the node has. The applier measures it after its jobs, so a
 * measurement belongs to an index of the log. */
#ifndef DBR_STORE_DISK_H
#define DBR_STORE_DISK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "command/job.h"
#include "files/fs.h"

#define DBR_DISK_KEPT_SHARE  8u /* of the reserve, which only committed entries take */
#define DBR_DISK_RESERVE_MIN (32u << 20)
#define DBR_DISK_RESERVE_MAX (1u << 30)
#define DBR_DISK_LOG_MAX (64u << 20) /* of the usual entries; two segments come on top */
#define DBR_DISK_SEGMENT_MIN (1u << 20)
#define DBR_DISK_IDLE_WAL    (1u << 20)  /* bytes that a namespace without writes keeps */
#define DBR_DISK_SMALL_TEMP  (32u << 20) /* temporary files that need not leave room */

struct dbr_log;
struct dbr_namespace;
struct dbr_store;
struct dbr_store_config;

/* The reserve of a disk of `total` bytes. `given` is the setting; 0: none. */
uint64_t dbr_disk_reserve(uint64_t given, uint64_t total);
/* The log needs about three segments, so a small disk gets smaller ones than `wanted`. */
size_t dbr_disk_segment_size(struct dbr_fs *fs, size_t wanted);
/* A longer log needs fewer checkpoints. So a disk with much room gets more than
 * config->log_bytes, but not more than `max_retained`, unless that is 0. */
size_t dbr_disk_log_bytes(const struct dbr_store_config *config, uint64_t max_retained);
/* Updates store->disk; unless `must`, only if that is older than a moment. */
void dbr_disk_measure(struct dbr_store *store, bool must);
/* What the proposal of entry `index` needs; `job` has its first parts. */
struct dbr_room_need dbr_disk_need(const struct dbr_store *store, uint64_t index,
                                   const struct dbr_apply_job *job);
/* Whether the pages of a WAL fit into their database. A checkpoint that stops halfway
 * would keep the last free byte. */
bool dbr_disk_fits_checkpoint(const struct dbr_store *store,
                              const struct dbr_namespace *ns);
/* Whether the WAL takes so much of the free room that it must not grow further. */
bool dbr_disk_is_wal_large(const struct dbr_store *store, const struct dbr_namespace *ns);
/* Whether the log and the WALs should do without the room that only makes them faster. */
bool dbr_disk_is_short(const struct dbr_store_config *config, const struct dbr_log *log);
/* Bytes that the disk lacks for the pages that entries have brought so far. */
uint64_t dbr_disk_missing(const struct dbr_store *store);
/* Tells the operator of a committed entry that has found no room. Returns ENOSPC. */
int dbr_disk_explain(const struct dbr_store *store, debros_detail *detail);
/* What a staged change takes of the disk of each member. */
struct dbr_room_need dbr_disk_need_of_stage(const struct dbr_staged *staged);

#endif

/* Where the files of snapshots lie:
 *
 *   image/out-TAKE-N     file N of a copy that members fetch; gone at the next start
 *   image/in-ID          what describes a snapshot that is being received
 *   db/in-ID-N           file N of it, whole or the beginning; kept over restarts, until
 *                        another snapshot is received or this node has caught up
 *                        otherwise. In db/, because it becomes a database by a rename,
 *                        and only within a folder no crash can lose both names
 *   image/INDEX.img      describes the one that the log says is installed at INDEX
 *   image/swap           the same file, renamed: the swap has begun and must be finished
 */
#ifndef DBR_SNAPSHOT_SNAPSHOT_FILE_H
#define DBR_SNAPSHOT_SNAPSHOT_FILE_H

#include "db/namespace_file.h"
#include "files/fs.h"
#include "files/path.h"
#include "transfer/descriptor.h"

/* Of store/checkpoint/checkpoint.h. A swap ends what it says. */
#define DBR_CHECKPOINT_COPY "log/checkpoint"

#define DBR_SWAP_PATH DBR_IMAGE_FOLDER "/swap"

void dbr_snapshot_file_out_path(char out[DBR_PATH_MAX], uint64_t take, size_t file);
void dbr_snapshot_file_in_path(char out[DBR_PATH_MAX], const uint8_t *id);
void dbr_snapshot_file_in_file_path(char out[DBR_PATH_MAX], const uint8_t *id,
                                    size_t file);
void dbr_snapshot_file_noted_path(char out[DBR_PATH_MAX], uint64_t index);
/* EPROTO unless it is whole and names databases that a node can have, _system too. */
int dbr_snapshot_file_decode(struct dbr_descriptor *out, debros_bytes bytes);
/* Reads and decodes; EIO with a detail: damaged. */
int dbr_snapshot_file_read(struct dbr_fs *fs, const char *path,
                           struct dbr_descriptor *out, debros_detail *detail);
/* Is the name that of a file of the snapshot `id`? */
bool dbr_snapshot_file_is_in(const char *name, const uint8_t *id);
/* Whether this file in db/ was received for any snapshot. */
bool dbr_snapshot_file_is_received(struct dbr_fs *fs, const char *file);
/* Removes what `wants` answers true for, of the names in image/ or of the received files
 * in both folders. */
int dbr_snapshot_file_sweep(struct dbr_fs *fs,
                            bool (*wants)(void *data, const char *name), void *data);
int dbr_snapshot_file_sweep_in(struct dbr_fs *fs,
                               bool (*wants)(void *data, const char *name), void *data);

#endif

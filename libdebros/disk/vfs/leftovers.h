/* Bytes that nobody needs any more: the pages of a dropped stage (tail.h), and temporary
 * files. A file system needs about a second to free a GB. So the applier frees only one
 * *piece* of a file, and leaves a longer one to the checkpoint thread. A writer thread
 * frees piece after piece, until the applier waits for it. On a disk that is short of
 * room, each thread frees all at once.
 *
 * Dropped pages do not count for the size of their database file. They are cut before
 * the file is written again. */
#ifndef DBR_VFS_LEFTOVERS_H
#define DBR_VFS_LEFTOVERS_H

#include "vfs/vfs_file.h"

/* Before other threads come. Without this call, each file is cut at once. */
void dbr_leftovers_enable(struct dbr_vfs *vfs, uint64_t piece_bytes);

/* ---- The thread that has the connection ---- */

/* Gives a database file, or a WAL, the smaller `size`: now, or with a later TIDY. */
void dbr_leftovers_cut(struct vfs_file *file, uint64_t size);
/* Whether dbr_leftovers_close() may leave this temporary file to another thread. */
bool dbr_leftovers_is_large(const struct vfs_file *file);
/* Closes a temporary file: now, or with dbr_leftovers_step(). */
void dbr_leftovers_close(const struct vfs_file *file);

/* ---- Applier thread ---- */

/* Whether the files of this database wait for dbr_wal_checkpoint_leftovers(). */
bool dbr_leftovers_need_tidy(const struct dbr_wal *wal);
/* The same for any database. It can be wrong only by saying yes. */
bool dbr_leftovers_need_plan(struct dbr_vfs *vfs);
void dbr_leftovers_set_need_plan(struct dbr_vfs *vfs, bool need_plan);

/* ---- Any thread ---- */

/* Whether dbr_leftovers_step() has work. */
bool dbr_leftovers_have_files(struct dbr_vfs *vfs);
/* Frees one piece of a temporary file. */
void dbr_leftovers_step(struct dbr_vfs *vfs);
/* Frees all temporary files. */
void dbr_leftovers_close_all(struct dbr_vfs *vfs);

/* What counts of a database file of `size` bytes. */
uint64_t dbr_leftovers_size(const struct vfs_node *node, uint64_t size);
/* Cuts up to `max_bytes` of its dropped pages. False: it had none. */
bool dbr_leftovers_cut_pages(const struct vfs_file *database, uint64_t max_bytes);

#endif

/* A disk in memory, with the habits of a real one when the power goes: each 512-byte
 * sector that was written since its file's last sync, and the file's size, is as any of
 * these writes left it or as before; names that were made, moved or removed without a
 * sync of their folder may be as before. And with the habits of Linux when a sync fails:
 * what it should have written stays readable and is not written by a later sync, unless
 * somebody writes the same pages again. All from one seed. */
#ifndef DBR_TEST_SIM_DISK_H
#define DBR_TEST_SIM_DISK_H

#include "files/fs.h"

struct sim_disk;

struct sim_disk *sim_disk_create(uint64_t seed);
void sim_disk_destroy(struct sim_disk *disk); /* NULL is allowed */
/* The same content, as if all were synced. */
struct sim_disk *sim_disk_clone(const struct sim_disk *disk, uint64_t seed);
struct dbr_fs *sim_disk_fs(struct sim_disk *disk);

/* Operations that change something, so far. */
uint64_t sim_disk_ops(const struct sim_disk *disk);
/* After `n` more such operations one fails with `err` (once), or all fail with EIO and
 * have no effect until revive. UINT64_MAX: never. */
void sim_disk_fail_after(struct sim_disk *disk, uint64_t n, int err);
void sim_disk_crash_after(struct sim_disk *disk, uint64_t n);
/* After `n` more syncs of files one fails with `err`; `is_last`: and then all operations
 * that change something, until revive, as for a process that dies there. */
void sim_disk_fail_sync_after(struct sim_disk *disk, uint64_t n, int err, bool is_last);
/* Opening, reading and listing are operations too from now on. */
void sim_disk_count_reads(struct sim_disk *disk);
/* After `n` more calls of find(), `count` of them fail with `err`. Returns how many of
 * the faults of the last call have not struck. */
uint64_t sim_disk_fail_finds(struct sim_disk *disk, uint64_t n, uint64_t count, int err);
/* Full: what would grow a file fails with ENOSPC. */
void sim_disk_set_full(struct sim_disk *disk, bool is_full);
/* The disk has so many bytes; 0, as at first: it has room for anything. */
void sim_disk_set_size(struct sim_disk *disk, uint64_t bytes);
/* Syncs of files and folders, so far. */
uint64_t sim_disk_syncs(const struct sim_disk *disk);
/* Bytes of all files, also of open ones without a name. */
uint64_t sim_disk_used(struct sim_disk *disk);
/* The fewest bytes that were free since the size was set. */
uint64_t sim_disk_least_free(const struct sim_disk *disk);

/* The power goes. Every operation fails until revive. */
void sim_disk_crash(struct sim_disk *disk);
/* The same for a process that is killed: the cache of the system stays. */
void sim_disk_kill(struct sim_disk *disk);
/* The power is back: files as the crash left them, no locks. */
void sim_disk_revive(struct sim_disk *disk);

/* A file's content, to look at and to damage; NULL: no such file. */
uint8_t *sim_disk_data(struct sim_disk *disk, const char *path, size_t *len);

/* ---- A bad disk ---- */

/* The path of file `i`; NULL: there are not so many. */
const char *sim_disk_path(const struct sim_disk *disk, size_t i);
/* The file has this content now, durably, also for those who have it open. */
void sim_disk_put(struct sim_disk *disk, const char *path, debros_bytes content);

struct sim_disk_io {
    const char *path; /* the last one that the file has had */
    bool is_write;
    size_t len, file_len;
    uint64_t offset; /* the hook may send a write to another place */
    /* Out. */
    bool fails;      /* a read with EIO, a write silently */
    uint64_t bad_at; /* from 1: the sector of this byte is unreadable until its write */
};
/* `hook` sees each read and write before it happens, and must not use the disk. */
void sim_disk_set_hook(struct sim_disk *disk,
                       void (*hook)(void *data, struct sim_disk_io *io), void *data);

#endif

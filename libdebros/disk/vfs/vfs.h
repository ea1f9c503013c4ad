/* SQLite's files over struct dbr_fs, in life and in simulations. One process and one
 * store per folder, so locks and the WAL's shared memory live on the heap. Programs with
 * a SQLite of their own wait until the databases are closed; what they find then, also
 * after a crash, they can read and not write. The applier and the readers see different
 * clocks: an entry's time, and the wall's. */
#ifndef DBR_VFS_VFS_H
#define DBR_VFS_VFS_H

#include "base/rng.h"
#include "files/fs.h"

struct dbr_spill;
struct dbr_vfs;

struct dbr_vfs_clock {
    int64_t (*wall_ms)(void *data); /* unix time; NULL: 0 */
    void *data;
};

/* Makes the folder, or removes what a process that died has left in it. */
int dbr_vfs_make_temporary(struct dbr_fs *fs);
int dbr_vfs_create(struct dbr_vfs **out, struct dbr_fs *fs,
                   const struct dbr_vfs_clock *clock);
void dbr_vfs_destroy(struct dbr_vfs *vfs); /* no connection is open */
/* What sqlite3_open_v2() wants. */
const char *dbr_vfs_applier(const struct dbr_vfs *vfs);
const char *dbr_vfs_reader(const struct dbr_vfs *vfs);

/* The applier's busy timeout: so long it waits for other programs that have a database
 * open. */
#define DBR_VFS_HOLD_MS 5000

/* A database that was received, or written by an earlier version, says that others may
 * write it: not any more. 0 or DEBROS_E*. */
int dbr_vfs_guard(struct dbr_fs *fs, struct dbr_file *file);

/* For sqlite3_file_control(): *(bool *) says that the WAL is an earlier version's, whose
 * pages another SQLite must not move to the database. */
#define DBR_VFS_HAS_OLD_WAL 1145196119

/* For sqlite3_file_control(): the connection calls *(struct dbr_vfs_progress *) before it
 * reads a page of the database. A code other than SQLITE_OK ends the statement. */
#define DBR_VFS_SET_PROGRESS 1145196120
struct dbr_vfs_progress {
    int (*call)(void *data); /* NULL: nothing */
    void *data;
};

/* What was found damaged last, in words with file and offset; "": nothing. Or, when a
 * database is locked at its opening, who has it open. Any thread. */
#define DBR_VFS_DAMAGE 384
const char *dbr_vfs_damage(struct dbr_vfs *vfs, char out[DBR_VFS_DAMAGE]);

/* Temporary files and copies leave so many bytes of the disk free: entries that are
 * committed need them. Any thread. */
void dbr_vfs_keep_free(struct dbr_vfs *vfs, uint64_t bytes);
/* Whether such a file may grow by `bytes`. Any thread. */
bool dbr_vfs_has_room(struct dbr_vfs *vfs, uint64_t bytes);
uint64_t dbr_vfs_missing(struct dbr_vfs *vfs, uint64_t bytes); /* for that; 0: it has */
/* SQLite keeps the journal of savepoints until the connection is closed. This empties a
 * large one. The connection must have no transaction that writes. */
void dbr_vfs_trim_journals(struct dbr_spill *spill);

/* What belongs to the thread that uses a connection of the applier. */
struct dbr_vfs_thread {
    bool is_proposing;
    int64_t time_ms;
    int error;
    const _Atomic bool *is_awaited; /* the applier waits for this thread; may be NULL */
};

/* Another thread than the applier's uses such a connection between these two calls. It
 * must not open or close one, nor append to a WAL. `state` starts zeroed. */
void dbr_vfs_enter(struct dbr_vfs_thread *state);
void dbr_vfs_leave(void);

/* Applier thread, or one that has entered: */

/* While it is on, the applier's temporary files are of work that can still be refused. */
void dbr_vfs_set_proposing(struct dbr_vfs *vfs, bool is_on);
/* The time that SQL sees from now on. */
void dbr_vfs_set_time(struct dbr_vfs *vfs, int64_t time_ms);
/* The time for the queries of this thread; 0: the clock again. */
void dbr_vfs_set_reader_time(int64_t time_ms);
/* While it is on, the queries of this thread read the clock only once. So all date
 * functions of a statement agree, also those of date_call.h. */
void dbr_vfs_hold_reader_time(bool is_on);
/* The first error of a file since the last call with `clear`; 0: none. */
int dbr_vfs_error(struct dbr_vfs *vfs, bool clear);

/* Bytes that large statements hold: db/usage.h. Any thread. */
struct dbr_vfs_memory {
    _Atomic int64_t all;
    _Atomic int64_t writes;
    _Atomic int64_t prepared; /* a pool of its own: db/statements/cache.h */
};
struct dbr_vfs_memory *dbr_vfs_memory(struct dbr_vfs *vfs);
/* Before its first connection: `vfs` uses the pools of `first`, which lives longer. */
void dbr_vfs_share_memory(struct dbr_vfs *vfs, struct dbr_vfs *first);

/* Applier thread: */

/* Makes everything durable that the applier's connections have written. */
int dbr_vfs_sync(struct dbr_vfs *vfs);
/* Where db/build.c keeps its number for the life of the VFS; 0 at first. */
int64_t *dbr_vfs_build(struct dbr_vfs *vfs);
/* Bytes of all files that the applier's connections have open. */
uint64_t dbr_vfs_size(const struct dbr_vfs *vfs);
/* The same of their temporary files, which that does not count. */
uint64_t dbr_vfs_temporary_size(const struct dbr_vfs *vfs);

#endif

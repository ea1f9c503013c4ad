/* Locks on open files: on a data folder, and on a database, against other programs that
 * use SQLite.
 *
 * Both locks belong to the open file, not to the process. Two nodes in one process
 * exclude each other, and closing another descriptor of the same file does not release
 * the lock. A forked child shares the open file; so each lock is released by its unlock
 * function, not by close(). */
#ifndef DBR_FILES_LOCK_H
#define DBR_FILES_LOCK_H

#include <stdbool.h>

#include "fs.h"

/* Locks a data folder with flock() and writes the process id into the file, for people,
 * unless the file has other content.
 * Returns 0 or errno; EWOULDBLOCK: another node has the lock. */
int dbr_lock_folder(int fd);
void dbr_unlock_folder(int fd);

/* Takes the locks that SQLite uses. False: `holder` says which process has them. */
bool dbr_lock_database(int fd, char holder[DBR_FS_HOLDER]);
void dbr_unlock_database(int fd);

#endif

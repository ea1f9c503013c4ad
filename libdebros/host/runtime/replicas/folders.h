/* The folder groups/ of a member. It does not exist until the first replica of a group
 * above 0 is created.
 *
 *   7-41/         replica 41, of group 7
 *   7-41.partial  empty: the folder is being made or deleted, and nothing in it counts
 *   7-41.stopped  empty: the replica does not run any more
 *   7.recover     the operator asks for a successor for group 7, from its replica here.
 *                 It has the time of the request as a line, or nothing
 *   7.from-38     the same, from the folder of replica 38
 *   7.empty       the same, for a successor without data
 *   made          the highest number of a replica that was ever whole here, as a line
 *
 * The folder can be lost or old as a whole. So log/ has a copy of `made`, and of
 * the counts of runs.h.
 *
 * Only a mark lets a folder be deleted: a file that is missing never does. The caller
 * holds the lock of the data folder. */
#ifndef DBR_RUNTIME_REPLICAS_FOLDERS_H
#define DBR_RUNTIME_REPLICAS_FOLDERS_H

#include "files/fs.h"
#include "files/path.h"
#include "frame/replicas.h"

#define DBR_GROUPS_FOLDER "groups"
#define DBR_MADE_FILE     DBR_GROUPS_FOLDER "/made"
/* The ending of an ended replica whose log/vote cannot tell whether it is a fork. */
#define DBR_REPLICA_DAMAGED ".damaged"

struct dbr_replica_folders {
    struct dbr_replica_info *items; /* by number: STARTING, STOPPED or DELETING */
    size_t n;
    uint64_t made;
    struct dbr_recovery_request *recovery_requests;
    size_t n_recovery_requests;
};

/* Finds the replicas, and raises `made` to the whole ones. ESTATE: they cannot all run,
 * or their disk is not there. After an error `out` is empty. */
int dbr_replica_folders_find(struct dbr_replica_folders *out, struct dbr_fs *fs,
                             debros_detail *detail);
void dbr_replica_folders_finish(struct dbr_replica_folders *folders);
/* For init and join. EEXISTS: replicas of an earlier member are here. They would take the
 * place of the groups with the same ids. */
int dbr_replica_folders_check_none(struct dbr_fs *fs, debros_detail *detail);
/* Reads a name in groups/. False: it belongs to no replica. */
bool dbr_replica_folders_parse(struct dbr_replica_info *out, const char *name);
/* The same for the name of a request. */
bool dbr_recovery_request_parse(struct dbr_recovery_request *out, const char *name);
/* Reads the content of `made`, or of a request. 0: it is no line with a number. */
uint64_t dbr_replica_line_parse(debros_bytes content);
/* A file with such a line. `out` is 0 if it is missing, and after an error. EIO also if
 * it is damaged. */
int dbr_replica_line_read(uint64_t *out, struct dbr_fs *fs, const char *path);
int dbr_replica_line_write(struct dbr_fs *fs, const char *path, uint64_t number);

/* Both are durable. A group has one request; with `group` 0, all are removed. */
int dbr_recovery_request_set(struct dbr_fs *fs,
                             const struct dbr_recovery_request *request);
int dbr_recovery_requests_clear(struct dbr_fs *fs, uint32_t group);

void dbr_recovery_request_path(char out[DBR_PATH_MAX],
                               const struct dbr_recovery_request *request);
void dbr_replica_folder_path(char out[DBR_PATH_MAX], uint32_t group, uint64_t number);

/* The next functions take this path. Each is durable when it returns, and may be repeated
 * after an error. */

int dbr_replica_folder_is_whole(bool *out, struct dbr_fs *fs, const char *path,
                                debros_detail *detail);
/* Makes an empty folder that is marked as partial. */
int dbr_replica_folder_begin(struct dbr_fs *fs, const char *path);
/* Removes this mark, and raises `made`. */
int dbr_replica_folder_complete(struct dbr_fs *fs, const char *path, uint64_t number);
/* The stopped folder `from` gets this path. */
int dbr_replica_folder_inherit(struct dbr_fs *fs, const char *path, const char *from);
int dbr_replica_folder_stop(struct dbr_fs *fs, const char *path);
int dbr_replica_folder_delete(struct dbr_fs *fs, const char *path);

#endif

#include "runtime/replicas/storage.h"

#include "base/check.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "base/reader.h"
#include "db/namespace_file.h"
#include "runtime/replicas/folders.h"
#include "runtime/replicas/runs.h"
#include "runtime/replicas/successor_log.h"
#include "store/checkpoint/checkpoint.h"
#include "store/folder.h"
#include "store/keep_files.h"

struct work {
    struct dbr_replica_storage *storage;
    struct dbr_replica_job *job;
    struct dbr_fs *data_dir;        /* the data folder */
    struct dbr_store_config config; /* with the folder of the replica */
    char path[DBR_PATH_MAX];
};

void dbr_replica_storage_close(struct dbr_replica_storage *storage)
{
    dbr_store_close(storage->store);
    dbr_log_close(storage->log); /* last: the store has borrowed it */
    dbr_subfolder_finish(&storage->folder);
    *storage = (struct dbr_replica_storage){0};
}

static int explain(const struct work *w, int err, const char *what)
{
    return err == 0 ? 0
                    : dbr_detail_set(&w->job->detail, err, "%s/%s cannot be %s: %s",
                                     w->data_dir->root, w->path, what,
                                     dbr_exhaustion_text(err));
}

static int open_log(struct work *w)
{
    int err = dbr_folder_prepare(w->config.fs, &w->job->detail);
    return err != 0 ? err
                    : dbr_folder_open_log(&w->storage->log, &w->config, &w->job->detail);
}

/* The files are durable. */
static int take_seed(struct work *w)
{
    const struct dbr_replica_seed *seed = &w->job->seed;
    char source[DBR_PATH_MAX];
    char file[DBR_PATH_MAX];
    char from[DBR_PATH_MAX];
    char to[DBR_PATH_MAX];
    struct dbr_reader names;
    int err = 0;
    dbr_replica_folder_path(source, seed->group, seed->number);
    dbr_reader_init(&names, dbr_bytes_str(seed->names));
    while (err == 0 && dbr_reader_left(&names) > 0) {
        debros_bytes name = dbr_reader_until(&names, ' ');
        dbr_folder_export_path(file, seed->export, name);
        dbr_path_format(from, "%s/%s", source, file);
        dbr_path_format(to, "%s/" DBR_DB_FOLDER "/%.*s.db", w->path, (int)name.len,
                        (const char *)name.data);
        err = dbr_fs_move(w->data_dir, seed->group != 0 ? from : file, to);
    }
    /* Each start compares the files with this one. It also syncs the new names. */
    struct dbr_buf checkpoint = {0};
    if (seed->checkpoint.len > 0) {
        dbr_buf_add(&checkpoint, seed->checkpoint.data, seed->checkpoint.len);
    } else {
        dbr_checkpoint_encode(&checkpoint, NULL);
    }
    err = err != 0 ? err : dbr_checkpoint_write(w->config.fs, &checkpoint, NULL);
    dbr_buf_finish(&checkpoint);
    return explain(w, err, "filled");
}

static int build(struct work *w)
{
    int err = explain(w, dbr_replica_folder_begin(w->data_dir, w->path), "made");
    err = err != 0 ? err : open_log(w);
    err = err != 0 ? err : dbr_log_write(w->storage->log, w->job->first, &w->job->detail);
    dbr_log_close(w->storage->log);
    w->storage->log = NULL;
    return err == 0 && w->job->seed.names != NULL ? take_seed(w) : err;
}

/* The old folder is marked as stopped, so it never runs with the new log and its old
 * number. */
static int inherit(struct work *w)
{
    const struct dbr_successor *successor = &w->job->successor;
    char from[DBR_PATH_MAX];
    struct dbr_subfolder folder = {0};
    struct dbr_store_config config = w->config;
    if (successor->from_group == 0) {
        int failed = explain(w, dbr_replica_folder_begin(w->data_dir, w->path), "made");
        return failed != 0 ? failed : dbr_successor_log_write(w->job, &config);
    }
    dbr_replica_folder_path(from, successor->from_group, successor->from_number);
    int err = dbr_fs_find(w->data_dir, from);
    err = err != 0 ? err : dbr_subfolder_init(&folder, w->data_dir, from);
    config.fs = &folder.fs;
    err = err != 0 ? explain(w, err, "made") : dbr_successor_log_write(w->job, &config);
    dbr_subfolder_finish(&folder);
    return err != 0 ? err
                    : explain(w, dbr_replica_folder_inherit(w->data_dir, w->path, from),
                              "made");
}

/* A whole folder is left from an attempt that has failed later. */
static int create(struct work *w)
{
    bool is_whole = false;
    int err = explain(
        w, dbr_replica_folder_is_whole(&is_whole, w->data_dir, w->path, NULL), "made");
    if (err == 0 && !is_whole) {
        err = w->job->successor.group != 0 ? inherit(w) : build(w);
    }
    if (err != 0) {
        return err;
    }
    return explain(w, dbr_replica_folder_complete(w->data_dir, w->path, w->job->number),
                   "made");
}

static int read_content(struct work *w)
{
    struct dbr_store *store = w->storage->store;
    struct dbr_access *access = dbr_store_access(store);
    bool has_roles = dbr_level_is_set(dbr_store_feature_level(store)) &&
                     dbr_store_system_fault(store)[0] == '\0';
    if ((access == NULL && has_roles) || dbr_store_stages(&w->job->stages, store) != 0) {
        dbr_access_destroy(access);
        return explain(w, DEBROS_ENOMEM, "opened");
    }
    w->job->content =
        (struct dbr_replica_content){.log_state = dbr_log_state(w->storage->log),
                                     .stages = w->job->stages,
                                     .log_bytes = dbr_store_log_bytes(store),
                                     .applied = dbr_store_applied(store),
                                     .committed = dbr_store_committed(store),
                                     .feature_level = dbr_store_feature_level(store),
                                     .expiry = dbr_store_expiry(store),
                                     .disk = dbr_store_disk(store),
                                     .unreadable = dbr_store_unreadable(store),
                                     .full = dbr_store_full(store),
                                     .access = access};
    return 0;
}

/* Each log begins with a term. A replica that has lost it has also lost its votes. */
static int open_all(struct work *w)
{
    struct dbr_replica_storage *storage = w->storage;
    debros_detail *detail = &w->job->detail;
    bool lacks_vote = dbr_fs_is_missing(w->config.fs, DBR_LOG_VOTE_PATH);
    int err = open_log(w);
    if (err == 0 ? dbr_log_state(storage->log)->term == 0
                 : err == DEBROS_EIO && lacks_vote) {
        err = dbr_detail_set(detail, DEBROS_EIO,
                             "%s has lost its log: move this folder away, and the member "
                             "gets a new replica",
                             w->config.fs->root);
    }
    err = err != 0 ? err
                   : dbr_store_open(&storage->store, &w->config, storage->log, detail);
    if (err == 0 && w->job->seed.checkpoint.len > 0) {
        err = dbr_checkpoint_compare(storage->store, w->job->seed.checkpoint, detail);
    }
    err = err != 0 ? err : dbr_checkpoint_check_log(storage->store, detail);
    err = err != 0 ? err : dbr_store_start(storage->store, detail);
    return err != 0 ? err : read_content(w);
}

static int start(struct work *w)
{
    dbr_assert(w->storage->log == NULL);
    int err = explain(w, dbr_subfolder_init(&w->storage->folder, w->data_dir, w->path),
                      "opened");
    w->config.fs = &w->storage->folder.fs;
    if (err == 0 && w->job->type == DBR_REPLICA_CREATE) {
        err = create(w);
    }
    err = err != 0 ? err : open_all(w);
    if (err != 0) {
        dbr_replica_storage_close(w->storage);
    } else if (w->job->type == DBR_REPLICA_CREATE) {
        dbr_replica_runs_count(w->data_dir, w->job->group, w->job->number, false);
        const struct dbr_successor *heir = &w->job->successor;
        if (heir->from_group != 0) {
            dbr_replica_runs_forget(w->data_dir, heir->from_group, heir->from_number);
        }
    }
    return err;
}

static int stop(const struct work *w)
{
    char vote[DBR_PATH_MAX];
    dbr_path_format(vote, "%s/" DBR_LOG_VOTE_PATH, w->path);
    if (w->job->needs_deleted_log) {
        if (!dbr_fs_is_missing(w->data_dir, vote) ||
            dbr_folder_check_disk(w->data_dir, DBR_GROUPS_FOLDER, DBR_MADE_FILE, NULL) !=
                0) {
            return DEBROS_ESTATE;
        }
        dbr_replica_runs_count(w->data_dir, w->job->group, w->job->number, true);
    }
    return explain(w, dbr_replica_folder_stop(w->data_dir, w->path), "stopped");
}

static int delete_folder(const struct work *w)
{
    char kept[DBR_PATH_MAX];
    int err = dbr_replica_folder_delete(w->data_dir, w->path);
    if (err == 0) {
        dbr_replica_runs_forget(w->data_dir, w->job->group, w->job->number);
        dbr_keep_tell_ended(w->data_dir, w->path, w->config.logger);
    }
    dbr_path_format(kept, "%s" DBR_REPLICA_DAMAGED, w->path);
    if (err == 0 && dbr_fs_is_there(w->data_dir, kept)) {
        dbr_log(w->config.logger, DEBROS_LOG_WARN, "store",
                "the ended replica stays as %s/%s: its log/vote is damaged (check the "
                "disk). Delete this folder, unless members have gone back to older "
                "copies of their folders",
                w->data_dir->root, kept);
    }
    return explain(w, err, "deleted");
}

void dbr_replica_storage_run(struct dbr_replica_storage *storage,
                             struct dbr_replica_job *job,
                             const struct dbr_store_config *config)
{
    struct work w = {
        .storage = storage, .job = job, .data_dir = config->fs, .config = *config};
    w.config.group = job->group;
    dbr_replica_folder_path(w.path, job->group, job->number);
    job->detail = (debros_detail){.text = ""};
    if (job->type == DBR_REPLICA_CREATE || job->type == DBR_REPLICA_OPEN) {
        job->status = start(&w);
        return;
    }
    dbr_replica_storage_close(storage);
    job->status = job->type == DBR_REPLICA_STOP ? stop(&w) : delete_folder(&w);
}

#include "snapshot/legacy/receive.h"

#include <inttypes.h>
#include <string.h>

#include "base/alloc.h"
#include "base/detail.h"
#include "snapshot/inbox.h"
#include "snapshot/internal.h"
#include "vfs/vfs.h"

struct dbr_snapshot_receive {
    struct dbr_descriptor descriptor;
    size_t at;       /* the file under way */
    uint64_t inside; /* bytes of it that are there */
    uint64_t offset; /* of all files */
    struct dbr_file *file; /* open: the one under way */
    /* verifying */
    size_t hashing;
    uint64_t hashed;
    struct dbr_file *reading;
    struct dbr_blake2b hash;
};

static void close_file(struct dbr_snapshot_store *store, struct dbr_file **file)
{
    if (*file != NULL) {
        store->fs->ops->close(store->fs, *file);
        *file = NULL;
    }
}

void dbr_snapshot_receive_finish(struct dbr_snapshot_store *store)
{
    struct dbr_snapshot_receive *receive = store->receive;
    if (receive != NULL) {
        close_file(store, &receive->file);
        close_file(store, &receive->reading);
        dbr_descriptor_finish(&receive->descriptor);
        dbr_free(receive);
        store->receive = NULL;
    }
}

static void file_path(const struct dbr_snapshot_receive *receive, size_t file,
                      char out[DBR_PATH_MAX])
{
    dbr_snapshot_file_in_file_path(out, receive->descriptor.id, file);
}

static int failed(struct dbr_snapshot_store *store, size_t file, int err,
                  debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    file_path(store->receive, file, path);
    return dbr_detail_set(detail, err, "%s/%s: %s", store->fs->root, path,
                          debros_strerror(err));
}

static int lack_room(struct dbr_snapshot_store *store, struct dbr_bulk_job *job)
{
    uint64_t rest = store->receive->descriptor.total - store->receive->offset;
    return dbr_snapshot_inbox_lack_room(store, rest, job);
}

/* ---- Beginning ------------------------------------------------------------------------
 */

/* Where the window between two syncs begins that ends at `end`. */
static uint64_t window_of(const struct dbr_snapshot_store *store, uint64_t end)
{
    uint64_t last = end > 0 ? end - 1 : 0;
    return last - last % store->config.bulk_sync;
}

/* What a crash may have spoiled of the last file is after the last sync, which may have
 * failed. */
static int look_at_file(struct dbr_snapshot_store *store, size_t i, bool is_last,
                        uint64_t *out)
{
    struct dbr_snapshot_receive *receive = store->receive;
    struct dbr_fs *fs = store->fs;
    char path[DBR_PATH_MAX];
    uint64_t want = receive->descriptor.files[i].size;
    uint64_t size = 0;
    file_path(receive, i, path);
    int err = dbr_fs_open(fs, &receive->file, path, DBR_FS_CREATE);
    if (err == 0) {
        err = fs->ops->size(fs, receive->file, &size);
    }
    uint64_t keep = size < want ? size : want;
    if (is_last || size != want) {
        keep -= keep % store->config.bulk_sync;
    }
    if (err == 0 && keep != size) {
        err = fs->ops->truncate(fs, receive->file, keep);
    }
    if (err == 0 && is_last) {
        err = dbr_fs_write_again(fs, receive->file, window_of(store, keep), keep);
        keep = err == DEBROS_EIO ? 0 : keep; /* it may have a bad sector */
        err = err == DEBROS_EIO ? fs->ops->truncate(fs, receive->file, 0) : err;
    }
    *out = keep;
    if (err != 0 || keep == want) {
        close_file(store, &receive->file);
    }
    return err;
}

/* Files are written one after the other. */
static int look_at_files(struct dbr_snapshot_store *store)
{
    struct dbr_snapshot_receive *receive = store->receive;
    struct dbr_fs *fs = store->fs;
    const struct dbr_descriptor *d = &receive->descriptor;
    char path[DBR_PATH_MAX];
    for (; receive->at < d->n_files; receive->at++) {
        file_path(receive, receive->at, path);
        bool exists = false;
        bool has_next = false;
        int err = dbr_fs_look(&exists, fs, path, NULL);
        if (err != 0 || !exists) {
            return err;
        }
        file_path(receive, receive->at + 1, path);
        err = receive->at + 1 < d->n_files ? dbr_fs_look(&has_next, fs, path, NULL) : 0;
        err = err == 0 ? look_at_file(store, receive->at, !has_next, &receive->inside)
                       : err;
        if (err != 0) {
            return err;
        }
        receive->offset += receive->inside;
        if (receive->inside < d->files[receive->at].size) {
            return 0;
        }
        receive->inside = 0;
    }
    return 0;
}

static int begin_receive(struct dbr_snapshot_store *store, struct dbr_bulk_job *job)
{
    struct dbr_fs *fs = store->fs;
    char path[DBR_PATH_MAX];
    debros_bytes bytes = dbr_bytes(job->data.data, job->data.len);
    store->receive = dbr_calloc(1, sizeof(*store->receive));
    if (store->receive == NULL) {
        return dbr_detail_set(&job->detail, DEBROS_ENOMEM, "stage: out of memory");
    }
    int err = dbr_snapshot_file_decode(&store->receive->descriptor, bytes);
    if (err != 0) {
        return dbr_detail_set(&job->detail, err,
                              "what describes the snapshot is not what a node can have");
    }
    dbr_snapshot_file_in_path(path, store->receive->descriptor.id);
    err = dbr_snapshot_inbox_claim(store, store->receive->descriptor.id, bytes);
    err = err == 0 ? look_at_files(store) : err;
    job->offset = store->receive->offset;
    uint64_t rest = store->receive->descriptor.total - job->offset;
    if (err == DEBROS_ENOSPC ||
        (err == 0 && rest > 0 && !dbr_vfs_has_room(store->config.vfs, rest))) {
        return lack_room(store, job);
    }
    return err == 0 ? 0
                    : dbr_detail_set(&job->detail, err, "%s/%s: %s", fs->root, path,
                                     debros_strerror(err));
}

void dbr_snapshot_receive_begin(struct dbr_snapshot_store *store,
                                struct dbr_bulk_job *job)
{
    dbr_snapshot_receive_finish(store);
    job->offset = 0;
    if (job->data.len == 0) {
        int err = dbr_snapshot_inbox_sweep(store, NULL);
        if (err != 0) {
            dbr_detail_set(&job->detail, err, "%s/%s: %s", store->fs->root,
                           DBR_IMAGE_FOLDER, debros_strerror(err));
        }
        job->status = err;
        return;
    }
    job->status = begin_receive(store, job);
    if (job->status != 0) {
        dbr_snapshot_receive_finish(store);
    }
}

/* ---- Writing --------------------------------------------------------------------------
 */

static int open_file(struct dbr_snapshot_store *store)
{
    struct dbr_snapshot_receive *receive = store->receive;
    char path[DBR_PATH_MAX];
    if (receive->file != NULL) {
        return 0;
    }
    file_path(receive, receive->at, path);
    return dbr_fs_open(store->fs, &receive->file, path, DBR_FS_CREATE);
}

/* Bytes up to `end` are there; those of the last window are not durable. */
static int sync_file(struct dbr_snapshot_store *store, uint64_t end)
{
    struct dbr_fs *fs = store->fs;
    int err = fs->ops->sync(fs, store->receive->file);
    if (err != 0) { /* the next sync is to cover the same bytes */
        (void)dbr_fs_write_again(fs, store->receive->file, window_of(store, end), end);
    }
    return err;
}

/* As much as belongs to the file under way. */
static int write_some(struct dbr_snapshot_store *store, debros_bytes *data)
{
    struct dbr_snapshot_receive *receive = store->receive;
    struct dbr_fs *fs = store->fs;
    uint64_t size = receive->descriptor.files[receive->at].size;
    uint64_t room = size - receive->inside;
    /* Syncs fall on multiples: look_at_file() relies on it. */
    uint64_t step = store->config.bulk_sync - receive->inside % store->config.bulk_sync;
    size_t len = data->len < room ? data->len : (size_t)room;
    len = len < step ? len : (size_t)step;
    int err = open_file(store);
    if (err == 0) {
        err = fs->ops->write(fs, receive->file, data->data, len, receive->inside);
    }
    if (err == 0 && (len == step || len == room)) {
        err = sync_file(store, receive->inside + len);
    }
    if (err != 0) {
        return err;
    }
    receive->inside += len;
    receive->offset += len;
    *data = dbr_bytes(data->data + len, data->len - len);
    if (receive->inside == size) {
        close_file(store, &receive->file);
        receive->at++;
        receive->inside = 0;
    }
    return 0;
}

void dbr_snapshot_receive_write(struct dbr_snapshot_store *store,
                                struct dbr_bulk_job *job)
{
    struct dbr_snapshot_receive *receive = store->receive;
    debros_bytes data = dbr_bytes(job->data.data, job->data.len);
    if (receive == NULL || job->offset != receive->offset ||
        data.len > receive->descriptor.total - receive->offset) {
        job->status = dbr_detail_set(&job->detail, DEBROS_ECANCELED,
                                     "bytes at %" PRIu64 " of a snapshot do not follow",
                                     job->offset);
        return;
    }
    int err = 0;
    while (err == 0 && data.len > 0) {
        err = write_some(store, &data);
    }
    if (err == DEBROS_ENOSPC) {
        job->status = lack_room(store, job);
        return;
    }
    job->status = err == 0 ? 0 : failed(store, receive->at, err, &job->detail);
}

/* ---- Verifying ------------------------------------------------------------------------
 */

/* From this file on everything is fetched anew. */
static int throw_away(struct dbr_snapshot_store *store, size_t file,
                      debros_detail *detail)
{
    struct dbr_snapshot_receive *receive = store->receive;
    char path[DBR_PATH_MAX];
    receive->at = file;
    receive->inside = receive->offset = 0;
    for (size_t i = 0; i < file; i++) {
        receive->offset += receive->descriptor.files[i].size;
    }
    for (size_t i = receive->descriptor.n_files; i-- > file;) {
        file_path(receive, i, path);
        int err = store->fs->ops->remove(store->fs, path);
        if (err != 0 && err != DEBROS_ENOTFOUND) {
            return failed(store, i, err, detail);
        }
    }
    receive->hashing = 0;
    receive->hashed = 0;
    return dbr_detail_set(
        detail, DEBROS_EPROTO,
        "the file of namespace %s in a received snapshot is damaged: it "
        "is fetched once more",
        receive->descriptor.files[file].name);
}

static int end_hash(struct dbr_snapshot_store *store, debros_detail *detail)
{
    struct dbr_snapshot_receive *receive = store->receive;
    const struct dbr_descriptor_file *file = &receive->descriptor.files[receive->hashing];
    uint8_t hash[DBR_BLAKE2B_SIZE];
    dbr_blake2b_end(&receive->hash, hash);
    close_file(store, &receive->reading);
    if (receive->hashed != file->size || memcmp(hash, file->hash, sizeof(hash)) != 0) {
        return throw_away(store, receive->hashing, detail);
    }
    receive->hashing++;
    receive->hashed = 0;
    return 0;
}

static int hash_some(struct dbr_snapshot_store *store, uint64_t *budget,
                     debros_detail *detail)
{
    struct dbr_snapshot_receive *receive = store->receive;
    struct dbr_fs *fs = store->fs;
    uint8_t *bytes = dbr_snapshot_buffer(store);
    int err = bytes == NULL ? DEBROS_ENOMEM : 0;
    if (err == 0 && receive->reading == NULL) {
        char path[DBR_PATH_MAX];
        file_path(receive, receive->hashing, path);
        err = fs->ops->open(fs, &receive->reading, path, DBR_FS_READONLY);
        dbr_blake2b_begin(&receive->hash);
    }
    int64_t got = err;
    if (err == 0) {
        got = fs->ops->read(fs, receive->reading, bytes, DBR_SNAPSHOT_BUFFER,
                            receive->hashed);
    }
    if (got == DEBROS_EIO || got == DEBROS_ENOTFOUND) {
        close_file(store, &receive->reading);
        return throw_away(store, receive->hashing, detail);
    }
    if (got < 0) {
        return failed(store, receive->hashing, (int)got, detail);
    }
    *budget -= *budget < DBR_SNAPSHOT_BUFFER ? *budget : DBR_SNAPSHOT_BUFFER;
    dbr_blake2b_add(&receive->hash, dbr_bytes(bytes, (size_t)got));
    receive->hashed += (uint64_t)got;
    return got < (int64_t)DBR_SNAPSHOT_BUFFER ? end_hash(store, detail) : 0;
}

void dbr_snapshot_receive_verify(struct dbr_snapshot_store *store,
                                 struct dbr_bulk_job *job)
{
    struct dbr_snapshot_receive *receive = store->receive;
    uint64_t budget = store->config.bulk_step;
    int err = 0;
    if (receive == NULL || receive->offset != receive->descriptor.total) {
        job->status = dbr_detail_set(&job->detail, DEBROS_ECANCELED,
                                     "the snapshot is not whole yet");
        return;
    }
    while (err == 0 && budget > 0 && receive->hashing < receive->descriptor.n_files) {
        err = hash_some(store, &budget, &job->detail);
    }
    job->offset = receive->offset;
    if (err == 0 && receive->hashing == receive->descriptor.n_files) {
        /* The names of the files, too, before the log says that they are here. */
        err = store->fs->ops->sync_dir(store->fs, DBR_DB_FOLDER);
        job->done = err == 0;
        if (err != 0) {
            dbr_detail_set(&job->detail, err, "%s/%s: %s", store->fs->root, DBR_DB_FOLDER,
                           debros_strerror(err));
        }
    }
    job->status = err;
}

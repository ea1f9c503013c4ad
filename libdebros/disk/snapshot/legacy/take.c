#include "snapshot/legacy/take.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/detail.h"
#include "db/backup/copy.h"
#include "db/run.h"
#include "pages/pages.h"
#include "snapshot/internal.h"

/* A database on its way into a file. */
struct pinned {
    struct dbr_db *pin;           /* its read transaction; NULL: copied */
    uint8_t first[DBR_PAGE_SIZE]; /* page */
};

struct dbr_snapshot_take {
    struct dbr_snapshot_take *next;
    uint64_t number;
    uint64_t index;
    bool canceled; /* guarded by the store's lock */
    size_t n_files;
    struct pinned *pinned;
    struct dbr_descriptor_file *files;
    /* the bulk thread's */
    size_t at; /* the file under way; n_files: ready */
    struct dbr_copy copy;
    struct dbr_file *reading; /* the copy, while it is hashed */
    uint64_t hashed;
    struct dbr_blake2b hash;
};

/* ---- The applier's part --------------------------------------------------------------
 */

static void free_take(struct dbr_snapshot_store *store, struct dbr_snapshot_take *take)
{
    if (take == NULL) {
        return;
    }
    dbr_copy_finish(&take->copy);
    for (size_t i = 0; i < take->n_files; i++) {
        if (take->pinned[i].pin != NULL) {
            dbr_db_close(take->pinned[i].pin);
            atomic_fetch_sub(store->config.n_pins, 1);
        }
    }
    if (take->reading != NULL) {
        store->fs->ops->close(store->fs, take->reading);
    }
    dbr_free(take->pinned);
    dbr_free(take->files);
    dbr_free(take);
}

static int pin(struct dbr_snapshot_store *store, struct dbr_snapshot_take *take,
               const struct dbr_snapshot_source *source, debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    struct pinned *f = &take->pinned[take->n_files];
    dbr_namespace_path(path, source->name);
    int err = dbr_db_open(&f->pin, store->config.vfs, DBR_DB_READER, path, false, detail);
    if (err != 0) {
        return err;
    }
    atomic_fetch_add(store->config.n_pins, 1);
    dbr_assert(dbr_namespace_name_ok(source->name)); /* so it fits */
    memcpy(take->files[take->n_files++].name, source->name, strlen(source->name) + 1);
    int rc = dbr_builtin_exec(f->pin, DBR_DB_PIN);
    if (source->pages == NULL) {
        memcpy(f->first, source->first_page, sizeof(f->first));
    } else if (rc == SQLITE_OK) {
        rc = dbr_pages_get(source->pages, DBR_PAGES_COMMITTED, 1, f->first);
    }
    if (rc == SQLITE_OK) {
        return 0;
    }
    err = dbr_run_trouble(rc, dbr_db_below(f->pin, rc));
    return dbr_detail_set(detail, err == 0 ? DEBROS_EIO : err,
                          "%s/%s: cannot be frozen: %s", store->fs->root, path,
                          sqlite3_errmsg(f->pin->sql));
}

static struct dbr_snapshot_take *create_take(uint64_t number, uint64_t index,
                                             size_t n_files)
{
    struct dbr_snapshot_take *take = dbr_calloc(1, sizeof(*take));
    if (take == NULL) {
        return NULL;
    }
    take->number = number;
    take->index = index;
    take->pinned = dbr_calloc(n_files + 1, sizeof(*take->pinned));
    take->files = dbr_calloc(n_files + 1, sizeof(*take->files));
    if (take->pinned == NULL || take->files == NULL) {
        dbr_free(take->pinned);
        dbr_free(take->files);
        dbr_free(take);
        return NULL;
    }
    return take;
}

static size_t count_takes(const struct dbr_snapshot_store *store)
{
    size_t n = 0;
    for (const struct dbr_snapshot_take *f = store->takes; f != NULL; f = f->next) {
        n++;
    }
    return n;
}

int dbr_snapshot_take_begin(struct dbr_snapshot_store *store, uint64_t number,
                            uint64_t index, const struct dbr_snapshot_source *sources,
                            size_t count, debros_detail *detail)
{
    struct dbr_snapshot_take *take = create_take(number, index, count);
    if (take == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "freeze: out of memory");
    }
    int err = 0;
    for (size_t i = 0; err == 0 && i < count; i++) {
        dbr_assert(i == 0 || strcmp(sources[i - 1].name, sources[i].name) < 0);
        err = pin(store, take, &sources[i], detail);
    }
    dbr_mutex_lock(&store->lock);
    if (err == 0 && count_takes(store) >= DBR_SNAPSHOT_TAKES_MAX) {
        err = dbr_detail_set(detail, DEBROS_EBUSY, "freeze: there are too many");
    }
    if (err == 0) {
        take->next = store->takes;
        store->takes = take;
    }
    dbr_mutex_unlock(&store->lock);
    if (err != 0) {
        free_take(store, take);
    }
    return err;
}

void dbr_snapshot_take_cancel(struct dbr_snapshot_store *store)
{
    dbr_mutex_lock(&store->lock);
    for (struct dbr_snapshot_take *f = store->takes; f != NULL; f = f->next) {
        f->canceled = true;
    }
    while (store->copying) {
        dbr_cond_wait(&store->changed, &store->lock);
    }
    for (struct dbr_snapshot_take *f = store->takes; f != NULL; f = f->next) {
        dbr_copy_finish(&f->copy);
        for (size_t i = 0; i < f->n_files; i++) {
            if (f->pinned[i].pin != NULL) {
                dbr_db_close(f->pinned[i].pin);
                f->pinned[i].pin = NULL;
                atomic_fetch_sub(store->config.n_pins, 1);
            }
        }
    }
    dbr_mutex_unlock(&store->lock);
}

/* ---- The bulk thread's part: copying --------------------------------------------------
 */

static struct dbr_snapshot_take *find_take(struct dbr_snapshot_store *store,
                                           uint64_t number)
{
    struct dbr_snapshot_take *f = store->takes;
    while (f != NULL && f->number != number) {
        f = f->next;
    }
    return f;
}

/* From here to leave() the applier does not take the files away. */
static struct dbr_snapshot_take *enter(struct dbr_snapshot_store *store,
                                       struct dbr_bulk_job *job)
{
    dbr_mutex_lock(&store->lock);
    struct dbr_snapshot_take *take = find_take(store, job->freeze);
    if (take == NULL || (take->canceled && take->at < take->n_files)) {
        job->status = dbr_detail_set(
            &job->detail, take == NULL ? DEBROS_ENOTFOUND : DEBROS_ECANCELED,
            take == NULL ? "there is no such copy of the databases"
                         : "the databases are replaced by a snapshot");
        take = NULL;
    }
    store->copying = take != NULL;
    dbr_mutex_unlock(&store->lock);
    return take;
}

static void leave(struct dbr_snapshot_store *store)
{
    dbr_mutex_lock(&store->lock);
    store->copying = false;
    dbr_cond_broadcast(&store->changed);
    dbr_mutex_unlock(&store->lock);
}

static int copy_failed(struct dbr_snapshot_store *store, struct dbr_snapshot_take *take,
                       int rc, debros_detail *detail)
{
    char path[DBR_PATH_MAX];
    dbr_snapshot_file_out_path(path, take->number, take->at);
    int err = (rc & 0xff) == SQLITE_FULL    ? DEBROS_ENOSPC
              : (rc & 0xff) == SQLITE_NOMEM ? DEBROS_ENOMEM
                                            : DEBROS_EIO;
    return dbr_detail_set(detail, err, "%s/%s: copying the namespace %s: %s",
                          store->fs->root, path, take->files[take->at].name,
                          sqlite3_errstr(rc));
}

/* One step of the database under way. */
static int copy_some(struct dbr_snapshot_store *store, struct dbr_snapshot_take *take,
                     uint64_t *budget, debros_detail *detail)
{
    struct pinned *f = &take->pinned[take->at];
    int rc = SQLITE_OK;
    if (take->copy.to == NULL) {
        char path[DBR_PATH_MAX];
        dbr_snapshot_file_out_path(path, take->number, take->at);
        rc = dbr_copy_begin(&take->copy, store->config.vfs, store->fs, path, f->pin);
    }
    if (rc == SQLITE_OK) {
        rc = dbr_copy_step(&take->copy, f->pin, store->config.bulk_sync);
    }
    *budget -= *budget < DBR_COPY_STEP ? *budget : DBR_COPY_STEP;
    if (rc == SQLITE_DONE) {
        char path[DBR_PATH_MAX];
        dbr_snapshot_file_out_path(path, take->number, take->at);
        dbr_db_close(f->pin);
        f->pin = NULL;
        atomic_fetch_sub(store->config.n_pins, 1);
        int err = dbr_copy_mend(store->fs, path, f->first);
        rc = err == 0               ? SQLITE_OK
             : err == DEBROS_ENOSPC ? SQLITE_FULL
                                    : SQLITE_IOERR_WRITE;
    }
    return rc == SQLITE_OK ? 0 : copy_failed(store, take, rc, detail);
}

/* ---- Hashing ------------------------------------------------------------------------
 */

static int begin_hash(struct dbr_snapshot_store *store, struct dbr_snapshot_take *take)
{
    char path[DBR_PATH_MAX];
    dbr_snapshot_file_out_path(path, take->number, take->at);
    take->hashed = 0;
    dbr_blake2b_begin(&take->hash);
    return store->fs->ops->open(store->fs, &take->reading, path, DBR_FS_READONLY);
}

/* The hash would vouch for whatever the disk has made of the copy. */
static bool are_pages(const uint8_t *bytes, size_t len, uint64_t offset)
{
    size_t at = 0;
    while (at + DBR_PAGE_SIZE <= len &&
           dbr_page_ok(bytes + at, (uint32_t)((offset + at) / DBR_PAGE_SIZE) + 1)) {
        at += DBR_PAGE_SIZE;
    }
    return at == len;
}

static int hash_some(struct dbr_snapshot_store *store, struct dbr_snapshot_take *take,
                     uint64_t *budget, debros_detail *detail)
{
    uint8_t *bytes = dbr_snapshot_buffer(store);
    int err = bytes == NULL ? DEBROS_ENOMEM : 0;
    if (err == 0 && take->reading == NULL) {
        err = begin_hash(store, take);
    }
    int64_t got = err;
    if (err == 0) {
        got = store->fs->ops->read(store->fs, take->reading, bytes, DBR_SNAPSHOT_BUFFER,
                                   take->hashed);
        got = got > 0 && !are_pages(bytes, (size_t)got, take->hashed) ? DEBROS_EIO : got;
    }
    if (got < 0) {
        char path[DBR_PATH_MAX];
        dbr_snapshot_file_out_path(path, take->number, take->at);
        return dbr_detail_set(detail, (int)got, "%s/%s: %s", store->fs->root, path,
                              debros_strerror((int)got));
    }
    *budget -= *budget < DBR_SNAPSHOT_BUFFER ? *budget : DBR_SNAPSHOT_BUFFER;
    dbr_blake2b_add(&take->hash, dbr_bytes(bytes, (size_t)got));
    take->hashed += (uint64_t)got;
    if (got < (int64_t)DBR_SNAPSHOT_BUFFER) {
        struct dbr_descriptor_file *file = &take->files[take->at];
        dbr_blake2b_end(&take->hash, file->hash);
        file->size = take->hashed;
        store->fs->ops->close(store->fs, take->reading);
        take->reading = NULL;
        take->at++;
    }
    return 0;
}

void dbr_snapshot_take_copy(struct dbr_snapshot_store *store, struct dbr_bulk_job *job)
{
    struct dbr_snapshot_take *take = enter(store, job);
    uint64_t budget = store->config.bulk_step;
    int err = 0;
    if (take == NULL) {
        return;
    }
    while (err == 0 && budget > 0 && take->at < take->n_files) {
        bool copied = take->pinned[take->at].pin == NULL;
        err = copied ? hash_some(store, take, &budget, &job->detail)
                     : copy_some(store, take, &budget, &job->detail);
    }
    job->done = err == 0 && take->at == take->n_files;
    if (job->done) {
        job->index = take->index;
        err = dbr_descriptor_encode(&job->data, take->index, take->files, take->n_files);
    }
    job->status = err;
    leave(store);
}

/* ---- Reading, dropping ---------------------------------------------------------------
 */

static int read_chunk(struct dbr_snapshot_store *store,
                      const struct dbr_snapshot_take *take, struct dbr_bulk_job *job)
{
    struct dbr_fs *fs = store->fs;
    const struct dbr_descriptor d = {.n_files = take->n_files, .files = take->files};
    char path[DBR_PATH_MAX];
    struct dbr_file *file = NULL;
    uint64_t inside = 0;
    size_t n = dbr_descriptor_at(&d, job->offset, &inside);
    if (n == take->n_files) {
        return dbr_detail_set(&job->detail, DEBROS_EINVAL, "the copy ends before");
    }
    uint64_t left = take->files[n].size - inside;
    size_t len = left < job->len ? (size_t)left : job->len;
    dbr_snapshot_file_out_path(path, take->number, n);
    uint8_t *place = dbr_buf_reserve(&job->data, len);
    if (place == NULL) {
        return dbr_detail_set(&job->detail, DEBROS_ENOMEM, "out of memory for a chunk");
    }
    int err = fs->ops->open(fs, &file, path, DBR_FS_READONLY);
    if (err == 0) {
        int64_t got = fs->ops->read(fs, file, place, len, inside);
        err = got < 0 ? (int)got : (size_t)got < len ? DEBROS_EIO : 0;
        fs->ops->close(fs, file);
    }
    job->data.len = err == 0 ? len : 0;
    return err == 0 ? 0
                    : dbr_detail_set(&job->detail, err, "%s/%s: %s", fs->root, path,
                                     debros_strerror(err));
}

void dbr_snapshot_take_read(struct dbr_snapshot_store *store, struct dbr_bulk_job *job)
{
    struct dbr_snapshot_take *take = enter(store, job);
    if (take != NULL) {
        job->status = read_chunk(store, take, job);
        leave(store);
    }
}

static void remove_files(struct dbr_snapshot_store *store,
                         const struct dbr_snapshot_take *take)
{
    char path[DBR_PATH_MAX];
    for (size_t i = 0; i < take->n_files; i++) {
        dbr_snapshot_file_out_path(path, take->number, i);
        (void)store->fs->ops->remove(store->fs, path);
    }
}

static void take_out(struct dbr_snapshot_store *store, struct dbr_snapshot_take *take)
{
    struct dbr_snapshot_take **at = &store->takes;
    while (*at != take) {
        at = &(*at)->next;
    }
    *at = take->next;
}

void dbr_snapshot_take_drop(struct dbr_snapshot_store *store, struct dbr_bulk_job *job)
{
    dbr_mutex_lock(&store->lock);
    struct dbr_snapshot_take *take = find_take(store, job->freeze);
    if (take != NULL) {
        take_out(store, take);
        store->copying = true;
    }
    dbr_mutex_unlock(&store->lock);
    if (take != NULL) {
        remove_files(store, take);
        free_take(store, take);
        leave(store);
    }
}

void dbr_snapshot_take_finish(struct dbr_snapshot_store *store)
{
    while (store->takes != NULL) {
        struct dbr_snapshot_take *take = store->takes;
        store->takes = take->next;
        remove_files(store, take);
        free_take(store, take);
    }
}

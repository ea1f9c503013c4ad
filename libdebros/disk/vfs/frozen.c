#include "vfs/frozen.h"

#include <inttypes.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "vfs/internal.h"
#include "vfs/wal_checkpoint.h"

#define BLOCK_PAGES 1024U
#define ROOM_PAGES  256U /* are saved between two looks at the disk */

/* The place of a page: its kind, and the number of a frame or of a saved page. */
#define KIND_MASK   (3U << 30)
#define IN_DATABASE 0U
#define IN_WAL      (1U << 30)
#define SAVED       (2U << 30)
#define LOST        (3U << 30)

struct frozen_file {
    struct frozen_file *next; /* of the same database */
    struct dbr_frozen *owner;
    /* At most one of these two is set. None: it has ended. */
    struct vfs_node *node;
    struct dbr_checks *parked_at;
    uint32_t n_pages;
    uint32_t n_in_wal;
    uint64_t wal_end;  /* of their frames */
    uint32_t **blocks; /* of places; NULL: all of the block are in the database */
};

/* The database that was read last stays open. */
struct open_files {
    const struct frozen_file *of;
    struct dbr_file *database;
    struct dbr_file *wal;
};

/* Guarded by the VFS's `frozen_lock`. */
struct dbr_frozen {
    struct dbr_vfs *vfs;
    struct dbr_frozen_config config;
    struct frozen_file *files;
    size_t n_files;
    int status;
    struct dbr_file *saved;
    uint32_t n_saved;
    struct open_files reading;
    struct open_files saving;
};

void dbr_frozen_lock(struct dbr_frozen *frozen)
{
    dbr_mutex_lock(&frozen->vfs->frozen_lock);
}

void dbr_frozen_unlock(struct dbr_frozen *frozen)
{
    dbr_mutex_unlock(&frozen->vfs->frozen_lock);
}

/* ---- Places ---- */

static uint32_t place_of(const struct frozen_file *f, uint32_t page)
{
    const uint32_t *block = f->blocks[(page - 1) / BLOCK_PAGES];
    return block == NULL ? IN_DATABASE : block[(page - 1) % BLOCK_PAGES];
}

static int set_place(struct frozen_file *f, uint32_t page, uint32_t place)
{
    uint32_t **block = &f->blocks[(page - 1) / BLOCK_PAGES];
    if (*block == NULL && (*block = dbr_calloc(BLOCK_PAGES, sizeof(**block))) == NULL) {
        return DEBROS_ENOMEM;
    }
    uint32_t *at = &(*block)[(page - 1) % BLOCK_PAGES];
    f->n_in_wal -= (*at & KIND_MASK) == IN_WAL;
    f->n_in_wal += (place & KIND_MASK) == IN_WAL;
    *at = place;
    return 0;
}

/* The first page behind `after` whose place has this kind; 0: none. */
static uint32_t next_of_kind(const struct frozen_file *f, uint32_t after, uint32_t kind)
{
    for (uint64_t i = after; i < f->n_pages; i++) {
        const uint32_t *block = f->blocks[i / BLOCK_PAGES];
        if (block == NULL) {
            i |= BLOCK_PAGES - 1;
        } else if ((block[i % BLOCK_PAGES] & KIND_MASK) == kind) {
            return (uint32_t)i + 1;
        }
    }
    return 0;
}

uint32_t dbr_frozen_next_lost(const struct dbr_frozen *frozen, size_t file,
                              uint32_t after)
{
    return next_of_kind(&frozen->files[file], after, LOST);
}

/* Tells writers which bytes they cannot change without the lock. */
static void protect(struct vfs_node *node)
{
    uint64_t database_end = 0;
    uint64_t wal_end = 0;
    for (const struct frozen_file *f = node->frozen; f != NULL; f = f->next) {
        uint64_t end = (uint64_t)f->n_pages * DBR_PAGE_SIZE;
        database_end = end > database_end ? end : database_end;
        wal_end = f->n_in_wal > 0 && f->wal_end > wal_end ? f->wal_end : wal_end;
    }
    atomic_store(&node->frozen_database_end, database_end);
    atomic_store(&node->frozen_wal_end, wal_end);
}

/* ---- Begin and end ---- */

int dbr_frozen_create(struct dbr_frozen **out, struct dbr_vfs *vfs,
                      const struct dbr_frozen_config *config)
{
    struct dbr_frozen *frozen = dbr_calloc(1, sizeof(*frozen));
    struct frozen_file *files = dbr_calloc(config->n_files + 1, sizeof(*files));
    if (frozen == NULL || files == NULL) {
        dbr_free(frozen);
        dbr_free(files);
        return DEBROS_ENOMEM;
    }
    *frozen = (struct dbr_frozen){.vfs = vfs, .config = *config, .files = files};
    *out = frozen;
    return 0;
}

static int set_frames(struct frozen_file *f, const struct dbr_wal_frames *frames)
{
    int err = 0;
    for (uint32_t i = 0; err == 0 && i < frames->n; i++) {
        uint32_t page = frames->pages[i];
        err = page <= f->n_pages ? set_place(f, page, IN_WAL | (frames->first + i)) : 0;
    }
    f->wal_end = VFS_WAL_HEAD + ((uint64_t)frames->first + frames->n - 1) * VFS_FRAME;
    return err;
}

/* NULL: out of memory. Otherwise the caller has the lock. */
static struct frozen_file *add_file(struct dbr_frozen *frozen, uint32_t n_pages)
{
    dbr_assert(frozen->n_files < frozen->config.n_files);
    uint32_t **blocks = dbr_calloc(n_pages / BLOCK_PAGES + 1, sizeof(*blocks));
    if (blocks == NULL) {
        return NULL;
    }
    dbr_frozen_lock(frozen);
    struct frozen_file *f = &frozen->files[frozen->n_files++];
    *f = (struct frozen_file){.owner = frozen, .n_pages = n_pages, .blocks = blocks};
    return f;
}

int dbr_frozen_add_parked(struct dbr_frozen *frozen, struct dbr_checks *checks,
                          uint32_t n_pages)
{
    struct frozen_file *f = add_file(frozen, n_pages);
    if (f == NULL) {
        return DEBROS_ENOMEM;
    }
    if (frozen->status == 0) {
        f->parked_at = checks;
        f->next = checks->parked;
        checks->parked = f;
    }
    dbr_frozen_unlock(frozen);
    return 0;
}

/* A checkpoint that runs now writes only pages of these frames. The WAL cannot begin
 * anew, because only this thread lets it. */
int dbr_frozen_add(struct dbr_frozen *frozen, const struct dbr_wal_frames *frames,
                   uint32_t n_pages)
{
    struct frozen_file *f = add_file(frozen, n_pages);
    if (f == NULL) {
        return DEBROS_ENOMEM;
    }
    int err = 0;
    if (frozen->status == 0) {
        f->node = frames->node;
        f->next = f->node->frozen;
        f->node->frozen = f;
        err = set_frames(f, frames);
        protect(f->node);
    }
    dbr_frozen_unlock(frozen);
    return err;
}

static void close_file(struct dbr_fs *fs, struct dbr_file **file)
{
    if (*file != NULL) {
        fs->ops->close(fs, *file);
        *file = NULL;
    }
}

static void close_files(struct dbr_fs *fs, struct open_files *files)
{
    close_file(fs, &files->database);
    close_file(fs, &files->wal);
    if (files->of != NULL && files->of->parked_at != NULL) {
        dbr_checksums_release(&files->of->parked_at->checksums);
    }
}

static void unlink_file(struct frozen_file **at, const struct frozen_file *f)
{
    while (*at != f) {
        at = &(*at)->next;
    }
    *at = f->next;
}

/* A file keeps its `next`, because a writer may be in this list. */
static void end(struct dbr_frozen *frozen, int status)
{
    struct dbr_fs *fs = frozen->vfs->fs;
    frozen->status = frozen->status == 0 ? status : frozen->status;
    close_files(fs, &frozen->reading);
    close_files(fs, &frozen->saving);
    for (size_t i = 0; i < frozen->n_files; i++) {
        struct frozen_file *f = &frozen->files[i];
        if (f->node != NULL) {
            unlink_file(&f->node->frozen, f);
            protect(f->node);
            f->node = NULL;
        } else if (f->parked_at != NULL) {
            unlink_file(&f->parked_at->parked, f);
            f->parked_at = NULL;
        }
    }
    close_file(fs, &frozen->saved);
}

void dbr_frozen_cancel(struct dbr_frozen *frozen)
{
    dbr_frozen_lock(frozen);
    end(frozen, DEBROS_ECANCELED);
    dbr_frozen_unlock(frozen);
}

void dbr_frozen_give_room(struct dbr_frozen *frozen)
{
    dbr_frozen_lock(frozen);
    if (frozen->saved != NULL) {
        end(frozen, DEBROS_ENOSPC);
    }
    dbr_frozen_unlock(frozen);
}

void dbr_frozen_destroy(struct dbr_frozen *frozen)
{
    if (frozen == NULL) {
        return;
    }
    dbr_frozen_cancel(frozen);
    for (size_t i = 0; i < frozen->n_files; i++) {
        struct frozen_file *f = &frozen->files[i];
        for (size_t k = 0; k <= f->n_pages / BLOCK_PAGES; k++) {
            dbr_free(f->blocks[k]);
        }
        dbr_free((void *)f->blocks);
    }
    dbr_free(frozen->files);
    dbr_free(frozen);
}

int dbr_frozen_status(struct dbr_frozen *frozen)
{
    dbr_frozen_lock(frozen);
    int status = frozen->status;
    dbr_frozen_unlock(frozen);
    return status;
}

/* ---- Reading ---- */

static int open_place(struct dbr_file **out, struct open_files *files,
                      const struct frozen_file *f, bool is_wal)
{
    struct dbr_fs *fs = f->owner->vfs->fs;
    struct dbr_file **file = is_wal ? &files->wal : &files->database;
    int err = 0;
    if (files->of != f) {
        close_files(fs, files);
        files->of = f;
    }
    if (*file == NULL) {
        char path[DBR_PATH_MAX];
        dbr_path_format(path, "%s%s",
                        f->node != NULL ? f->node->path
                                        : f->parked_at->checksums.database,
                        is_wal ? "-wal" : "");
        err = fs->ops->open(fs, file, path, DBR_FS_READONLY);
        *file = err == 0 ? *file : NULL;
    }
    if (err == DEBROS_ENOTFOUND && f->parked_at != NULL) {
        dbr_checks_lose(f->parked_at);
        err = DEBROS_EIO;
    }
    *out = *file;
    return err;
}

static int read_parked(struct dbr_checks *checks, struct dbr_file *file, uint32_t page,
                       uint8_t out[DBR_PAGE_SIZE])
{
    int err = dbr_checks_read(checks, file, page, out);
    if (err == DEBROS_EIO) {
        dbr_checks_note(checks, page);
    }
    return err;
}

static int read_page(struct open_files *files, const struct frozen_file *f, uint32_t page,
                     uint8_t out[DBR_PAGE_SIZE])
{
    struct dbr_fs *fs = f->owner->vfs->fs;
    struct dbr_file *file = f->owner->saved;
    uint32_t kind = place_of(f, page) & KIND_MASK;
    uint64_t number = place_of(f, page) & ~KIND_MASK;
    if (kind == LOST) {
        return DEBROS_ENOTFOUND;
    }
    int err = kind == SAVED ? 0 : open_place(&file, files, f, kind == IN_WAL);
    if (err != 0) {
        return err;
    }
    if (kind == SAVED) {
        int64_t got = fs->ops->read(fs, file, out, DBR_PAGE_SIZE, number * DBR_PAGE_SIZE);
        return got < 0                                          ? (int)got
               : got == DBR_PAGE_SIZE && dbr_page_ok(out, page) ? 0
                                                                : DEBROS_EIO;
    }
    err = f->node == NULL  ? read_parked(f->parked_at, file, page, out)
          : kind == IN_WAL ? dbr_vfs_read_frame(f->node, file, (uint32_t)number, out)
                           : dbr_vfs_read_page(f->node, file, page, out);
    if (err == DEBROS_ENOTFOUND) { /* it was never written */
        dbr_page_seal(out, page);
        return 0;
    }
    return err;
}

int dbr_frozen_read(struct dbr_frozen *frozen, size_t file, uint32_t page,
                    uint8_t out[DBR_PAGE_SIZE])
{
    const struct frozen_file *f = &frozen->files[file];
    dbr_frozen_lock(frozen);
    dbr_assert(file < frozen->n_files && page >= 1 && page <= f->n_pages);
    int err = frozen->status != 0 ? DEBROS_ENOTFOUND
                                  : read_page(&frozen->reading, f, page, out);
    dbr_frozen_unlock(frozen);
    return err;
}

/* ---- Saving ---- */

/* As a status, ELIMIT says that too many pages were saved. */
static int as_status(int err)
{
    return err == DEBROS_ELIMIT ? DEBROS_ENOMEM : err;
}

/* The file has no name, so it ends with the process. */
static int open_saved(struct dbr_frozen *frozen)
{
    struct dbr_fs *fs = frozen->vfs->fs;
    char path[DBR_PATH_MAX];
    dbr_path_format(path, DBR_VFS_TEMPORARY "/frozen-%" PRIu64,
                    atomic_fetch_add(&frozen->vfs->n_temporary, 1));
    int err = dbr_fs_open(fs, &frozen->saved, path, DBR_FS_CREATE);
    frozen->saved = err == 0 ? frozen->saved : NULL;
    return err == 0 ? dbr_fs_remove_if_there(fs, path) : as_status(err);
}

static int write_saved(struct dbr_frozen *frozen, const uint8_t data[DBR_PAGE_SIZE])
{
    struct dbr_fs *fs = frozen->vfs->fs;
    uint64_t at = (uint64_t)frozen->n_saved * DBR_PAGE_SIZE;
    if (at >= frozen->config.max_saved || frozen->n_saved == ~KIND_MASK) {
        return DEBROS_ELIMIT;
    }
    if (frozen->n_saved % ROOM_PAGES == 0 &&
        !dbr_vfs_has_room(frozen->vfs, (uint64_t)ROOM_PAGES * DBR_PAGE_SIZE)) {
        return DEBROS_ENOSPC;
    }
    int err = frozen->saved == NULL ? open_saved(frozen) : 0;
    return err == 0 ? fs->ops->write(fs, frozen->saved, data, DBR_PAGE_SIZE, at) : err;
}

/* The page is about to be destroyed in its place. */
static void save(struct frozen_file *f, uint32_t page)
{
    struct dbr_frozen *frozen = f->owner;
    uint8_t data[DBR_PAGE_SIZE];
    int err = 0;
    if (frozen->config.is_needed(frozen->config.data, (size_t)(f - frozen->files),
                                 page)) {
        err = as_status(read_page(&frozen->saving, f, page, data));
        err = err == 0 ? write_saved(frozen, data) : err;
        err = err == 0 ? set_place(f, page, SAVED | frozen->n_saved++) : err;
    } else {
        err = set_place(f, page, LOST);
    }
    if (err != 0) {
        end(frozen, err == DEBROS_ENOTFOUND ? DEBROS_EIO : err);
    }
}

/* Before the bytes from `from` up to `to` of the database change. */
static void save_database(struct frozen_file *f, uint64_t from, uint64_t to)
{
    for (uint64_t i = from / DBR_PAGE_SIZE;
         f->node != NULL && i < f->n_pages && i * DBR_PAGE_SIZE < to; i++) {
        if (place_of(f, (uint32_t)i + 1) == IN_DATABASE) {
            save(f, (uint32_t)i + 1);
        }
    }
}

/* The WAL begins anew. Pages that are still there were not backfilled, because the
 * database has shrunk, or were backfilled while the frozen state began. */
static void save_wal(struct frozen_file *f, uint64_t from)
{
    uint32_t page = 0;
    while (f->node != NULL && f->n_in_wal > 0 && from < f->wal_end &&
           (page = next_of_kind(f, page, IN_WAL)) != 0) {
        save(f, page);
    }
}

void dbr_frozen_park(struct dbr_checks *checks)
{
    struct vfs_node *node = checks->node;
    dbr_mutex_lock(&checks->vfs->frozen_lock);
    for (struct frozen_file *f = node->frozen; f != NULL; f = f->next) {
        dbr_assert(f->n_in_wal == 0);
        f->node = NULL;
        f->parked_at = checks;
    }
    checks->parked = node->frozen;
    node->frozen = NULL;
    protect(node);
    dbr_mutex_unlock(&checks->vfs->frozen_lock);
}

void dbr_frozen_unpark(struct dbr_checks *checks)
{
    dbr_mutex_lock(&checks->vfs->frozen_lock);
    for (struct frozen_file *f = checks->parked; f != NULL; f = f->next) {
        f->node = checks->node;
        f->parked_at = NULL;
    }
    checks->node->frozen = checks->parked;
    checks->parked = NULL;
    protect(checks->node);
    dbr_mutex_unlock(&checks->vfs->frozen_lock);
}

/* Such pages fill the gaps of a database, until a checkpoint brings the real ones. */
static bool is_empty(const uint8_t *page)
{
    return page[0] == 0 &&
           memcmp(page, page + 1, DBR_PAGE_SIZE - DBR_PAGE_RESERVED - 1) == 0;
}

/* A checkpoint has written `data`. If this is the frozen page, the WAL may lose it. */
static void note_backfilled(struct frozen_file *f, uint32_t page, const void *data)
{
    uint8_t frozen[DBR_PAGE_SIZE];
    if (page > f->n_pages || (place_of(f, page) & KIND_MASK) != IN_WAL) {
        return;
    }
    if (read_page(&f->owner->saving, f, page, frozen) == 0 &&
        memcmp(frozen, data, DBR_PAGE_SIZE) == 0) {
        (void)set_place(f, page, IN_DATABASE); /* its block is there */
    } else if (!is_empty(data)) {
        save(f, page);
    }
}

static bool is_protected(const struct vfs_file *file, uint64_t offset)
{
    return file->node != NULL &&
           offset < atomic_load(file->kind == VFS_WAL ? &file->node->frozen_wal_end
                                                      : &file->node->frozen_database_end);
}

static void save_all(struct vfs_file *file, uint64_t from, uint64_t to)
{
    for (struct frozen_file *f = file->node->frozen; f != NULL; f = f->next) {
        if (file->kind == VFS_WAL) {
            save_wal(f, from);
        } else {
            save_database(f, from, to);
        }
    }
}

static int write_bytes(struct vfs_file *file, const void *data, size_t len,
                       uint64_t offset)
{
    struct dbr_fs *fs = file->side->vfs->fs;
    if (file->kind != VFS_DATABASE) {
        return fs->ops->write(fs, file->file, data, len, offset);
    }
    dbr_assert(len == DBR_PAGE_SIZE && offset % DBR_PAGE_SIZE == 0);
    return dbr_vfs_store_page(file->node, file->file,
                              (uint32_t)(offset / DBR_PAGE_SIZE) + 1, data);
}

int dbr_frozen_write(struct vfs_file *file, const void *data, size_t len, uint64_t offset)
{
    struct dbr_vfs *vfs = file->side->vfs;
    if (!is_protected(file, offset)) {
        return write_bytes(file, data, len, offset);
    }
    dbr_mutex_lock(&vfs->frozen_lock);
    save_all(file, offset, offset + len);
    int err = write_bytes(file, data, len, offset);
    bool has_pages =
        err == 0 && file->kind == VFS_DATABASE && offset % DBR_PAGE_SIZE == 0;
    for (size_t at = 0; has_pages && at + DBR_PAGE_SIZE <= len; at += DBR_PAGE_SIZE) {
        uint32_t page = (uint32_t)((offset + at) / DBR_PAGE_SIZE + 1);
        for (struct frozen_file *f = file->node->frozen; f != NULL; f = f->next) {
            note_backfilled(f, page, (const uint8_t *)data + at);
        }
    }
    protect(file->node);
    dbr_mutex_unlock(&vfs->frozen_lock);
    return err;
}

int dbr_frozen_truncate(struct vfs_file *file, uint64_t size)
{
    struct dbr_vfs *vfs = file->side->vfs;
    if (is_protected(file, size)) {
        dbr_mutex_lock(&vfs->frozen_lock);
        save_all(file, size, UINT64_MAX);
        protect(file->node);
        dbr_mutex_unlock(&vfs->frozen_lock);
    }
    if (file->kind == VFS_DATABASE) {
        dbr_vfs_forget_pages(file->node, size);
    }
    return vfs->fs->ops->truncate(vfs->fs, file->file, size);
}

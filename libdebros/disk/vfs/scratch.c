#include "vfs/scratch.h"

#include <string.h>

#include "base/alloc.h"
#include "vfs/internal.h"

#define IN_MEMORY DBR_SCRATCH_MEMORY

void dbr_scratch_init(struct dbr_scratch *scratch, struct vfs_side *side)
{
    *scratch = (struct dbr_scratch){.side = side};
}

/* ---- Memory ----------------------------------------------------------------------- */

/* Each commit needs some, so the applier keeps a few that are free. */
static bool is_applier(struct dbr_vfs *vfs)
{
    return dbr_vfs_state(vfs) == &vfs->state;
}

static uint8_t *take_chunk(struct dbr_vfs *vfs)
{
    if (is_applier(vfs) && vfs->n_chunks > 0) {
        return vfs->chunks[--vfs->n_chunks];
    }
    return dbr_malloc(DBR_SCRATCH_CHUNK);
}

static void give_chunk(struct dbr_vfs *vfs, uint8_t *chunk)
{
    if (is_applier(vfs) && vfs->n_chunks < VFS_CHUNKS_KEPT) {
        vfs->chunks[vfs->n_chunks++] = chunk;
    } else {
        dbr_free(chunk);
    }
}

static int grow(struct dbr_scratch *scratch, uint64_t end)
{
    while ((uint64_t)scratch->n_chunks * DBR_SCRATCH_CHUNK < end) {
        uint8_t *chunk = take_chunk(scratch->side->vfs);
        if (chunk == NULL) {
            return dbr_vfs_failure(scratch->side, DEBROS_ENOMEM, SQLITE_IOERR_NOMEM);
        }
        scratch->chunks[scratch->n_chunks++] = chunk;
    }
    return SQLITE_OK;
}

/* ---- The file --------------------------------------------------------------------- */

static int open_file(struct dbr_scratch *scratch)
{
    sqlite3_vfs *vfs = &scratch->side->vfs->applier;
    struct vfs_file *file = dbr_calloc(1, sizeof(*file));
    if (file == NULL) {
        return dbr_vfs_failure(scratch->side, DEBROS_ENOMEM, SQLITE_IOERR_NOMEM);
    }
    int rc = vfs->xOpen(vfs, NULL, &file->base, SQLITE_OPEN_TRANSIENT_DB, NULL);
    if (rc != SQLITE_OK) {
        dbr_free(file);
        return rc;
    }
    file->is_metered = scratch->is_metered;
    scratch->file = file;
    return SQLITE_OK;
}

static int flush(struct dbr_scratch *scratch)
{
    int len = (int)scratch->n_waiting;
    if (len == 0) {
        return SQLITE_OK;
    }
    int rc = scratch->file == NULL ? open_file(scratch) : SQLITE_OK;
    if (rc == SQLITE_OK) {
        sqlite3_file *file = &scratch->file->base;
        rc = file->pMethods->xWrite(file, scratch->waiting, len,
                                    (sqlite3_int64)scratch->waiting_at);
    }
    scratch->n_waiting = rc == SQLITE_OK ? 0 : scratch->n_waiting;
    return rc;
}

/* SQLite writes a journal in small pieces that follow each other. At most a chunk. */
static int write_file(struct dbr_scratch *scratch, const void *data, size_t len,
                      uint64_t offset)
{
    uint64_t end = scratch->waiting_at + scratch->n_waiting;
    if (scratch->n_waiting == 0 || offset < scratch->waiting_at || offset > end ||
        offset + len > scratch->waiting_at + DBR_SCRATCH_CHUNK) {
        int rc = flush(scratch);
        if (rc != SQLITE_OK) {
            return rc;
        }
        scratch->waiting_at = end = offset;
    }
    if (scratch->waiting == NULL) {
        scratch->waiting = take_chunk(scratch->side->vfs);
        if (scratch->waiting == NULL) {
            return dbr_vfs_failure(scratch->side, DEBROS_ENOMEM, SQLITE_IOERR_NOMEM);
        }
    }
    memcpy(scratch->waiting + (offset - scratch->waiting_at), data, len);
    end = offset + len > end ? offset + len : end;
    scratch->n_waiting = (size_t)(end - scratch->waiting_at);
    return SQLITE_OK;
}

/* What waits is read where it is: a full disk must not keep a journal from being read. */
static int read_file(struct dbr_scratch *scratch, uint8_t *out, size_t len,
                     uint64_t offset)
{
    uint64_t from = scratch->waiting_at;
    uint64_t to = from + scratch->n_waiting;
    int rc = SQLITE_OK;
    while (rc == SQLITE_OK && len > 0) {
        bool waits = offset >= from && offset < to;
        uint64_t left = waits ? to - offset : offset < from ? from - offset : len;
        size_t n = left < len ? (size_t)left : len;
        if (waits) {
            memcpy(out, scratch->waiting + (offset - from), n);
        } else if (scratch->file == NULL) {
            memset(out, 0, n);
        } else {
            rc = scratch->file->base.pMethods->xRead(&scratch->file->base, out, (int)n,
                                                     (sqlite3_int64)offset);
            rc = rc == SQLITE_IOERR_SHORT_READ ? SQLITE_OK : rc; /* a gap */
        }
        out += n;
        offset += n;
        len -= n;
    }
    return rc;
}

/* ---- Both ------------------------------------------------------------------------- */

void dbr_scratch_clear(struct dbr_scratch *scratch)
{
    while (scratch->n_chunks > 0) {
        give_chunk(scratch->side->vfs, scratch->chunks[--scratch->n_chunks]);
    }
    if (scratch->file != NULL) {
        (void)scratch->file->base.pMethods->xClose(&scratch->file->base);
        dbr_free(scratch->file);
        scratch->file = NULL;
    }
    if (scratch->waiting != NULL) {
        give_chunk(scratch->side->vfs, scratch->waiting);
        scratch->waiting = NULL;
    }
    scratch->n_waiting = 0;
    scratch->size = 0;
}

int dbr_scratch_cut(struct dbr_scratch *scratch, uint64_t size)
{
    uint64_t end = size - IN_MEMORY;
    uint64_t waits = end > scratch->waiting_at ? end - scratch->waiting_at : 0;
    struct vfs_file *file = scratch->file;
    scratch->n_waiting = waits < scratch->n_waiting ? (size_t)waits : scratch->n_waiting;
    scratch->size = size;
    return file == NULL || file->size <= end
               ? SQLITE_OK
               : file->base.pMethods->xTruncate(&file->base, (sqlite3_int64)end);
}

/* How many of `len` bytes at `offset` lie together. */
static size_t together(uint64_t offset, size_t len)
{
    uint64_t left = DBR_SCRATCH_CHUNK - offset % DBR_SCRATCH_CHUNK;
    return offset < IN_MEMORY && left < len ? (size_t)left : len;
}

/* A chunk may hold what it had before. */
static void clear_gap(struct dbr_scratch *scratch, uint64_t end)
{
    uint64_t at = scratch->size;
    end = end < IN_MEMORY ? end : IN_MEMORY;
    while (at < end) {
        size_t n = together(at, (size_t)(end - at));
        memset(scratch->chunks[at / DBR_SCRATCH_CHUNK] + at % DBR_SCRATCH_CHUNK, 0, n);
        at += n;
    }
}

int dbr_scratch_write(struct dbr_scratch *scratch, const void *data, size_t len,
                      uint64_t offset)
{
    const uint8_t *from = data;
    uint64_t end = offset + len;
    int rc = grow(scratch, end < IN_MEMORY ? end : IN_MEMORY);
    if (rc == SQLITE_OK) {
        clear_gap(scratch, offset);
    }
    while (rc == SQLITE_OK && offset < end) {
        size_t n = together(offset, (size_t)(end - offset));
        if (offset < IN_MEMORY) {
            memcpy(scratch->chunks[offset / DBR_SCRATCH_CHUNK] +
                       offset % DBR_SCRATCH_CHUNK,
                   from, n);
        } else {
            rc = write_file(scratch, from, n, offset - IN_MEMORY);
        }
        from += n;
        offset += n;
    }
    if (rc == SQLITE_OK && end > scratch->size) {
        scratch->size = end;
    }
    return rc;
}

int dbr_scratch_read(struct dbr_scratch *scratch, void *out, size_t len, uint64_t offset)
{
    uint8_t *to = out;
    uint64_t size = scratch->size;
    size_t left = offset >= size        ? 0
                  : size - offset < len ? (size_t)(size - offset)
                                        : len;
    bool is_short = left < len;
    int rc = SQLITE_OK;
    memset(to + left, 0, len - left);
    while (rc == SQLITE_OK && left > 0) {
        size_t n = together(offset, left);
        if (offset < IN_MEMORY) {
            memcpy(to,
                   scratch->chunks[offset / DBR_SCRATCH_CHUNK] +
                       offset % DBR_SCRATCH_CHUNK,
                   n);
        } else {
            rc = read_file(scratch, to, n, offset - IN_MEMORY);
        }
        to += n;
        offset += n;
        left -= n;
    }
    return rc == SQLITE_OK && is_short ? SQLITE_IOERR_SHORT_READ : rc;
}

const uint8_t *dbr_scratch_peek(const struct dbr_scratch *scratch, size_t len,
                                uint64_t offset)
{
    if (offset >= IN_MEMORY || offset + len > scratch->size ||
        together(offset, len) < len) {
        return NULL;
    }
    return scratch->chunks[offset / DBR_SCRATCH_CHUNK] + offset % DBR_SCRATCH_CHUNK;
}

#include "vfs/temp_sums.h"

#include <string.h>

#include "base/alloc.h"
#include "crypto/hash.h"

#define BLOCK ((size_t)4096)

static uint64_t covered(const struct dbr_temp_sums *t)
{
    return (uint64_t)t->sums.len / sizeof(uint32_t) * BLOCK;
}

static uint32_t *sum_at(const struct dbr_temp_sums *t, uint64_t offset)
{
    return (uint32_t *)(void *)t->sums.data + offset / BLOCK;
}

/* How many of `len` bytes are in the block of `offset`. */
static size_t part_of(uint64_t offset, size_t len)
{
    size_t left = BLOCK - (size_t)(offset % BLOCK);
    return left < len ? left : len;
}

static int read_block(const struct dbr_temp_sums *t, struct dbr_fs *fs,
                      struct dbr_file *file, uint8_t *out, uint64_t offset)
{
    bool is_there = offset < covered(t);
    int64_t got = is_there ? fs->ops->read(fs, file, out, BLOCK, offset) : 0;
    if (got < 0) {
        return (int)got;
    }
    memset(out + got, 0, BLOCK - (size_t)got);
    uint32_t expected = is_there ? *sum_at(t, offset) : 0;
    return expected == 0 || expected == dbr_crc32c(0, out, BLOCK) ? 0 : DEBROS_EIO;
}

static int load_block(struct dbr_temp_sums *t, struct dbr_fs *fs, struct dbr_file *file,
                      uint64_t offset)
{
    uint64_t begin = offset - offset % BLOCK;
    if (t->block_end == begin + BLOCK) {
        return 0;
    }
    if (t->block == NULL && (t->block = dbr_malloc(BLOCK)) == NULL) {
        return DEBROS_ENOMEM;
    }
    int err = read_block(t, fs, file, t->block, begin);
    t->block_end = err == 0 ? begin + BLOCK : 0;
    return err;
}

int dbr_temp_sums_read(struct dbr_temp_sums *t, struct dbr_fs *fs, struct dbr_file *file,
                       uint8_t *out, size_t len, uint64_t offset)
{
    int err = 0;
    for (size_t at = 0, n = 0; err == 0 && at < len; at += n) {
        n = part_of(offset + at, len - at);
        err = n == BLOCK ? read_block(t, fs, file, out + at, offset + at)
                         : load_block(t, fs, file, offset + at);
        if (err == 0 && n < BLOCK) {
            memcpy(out + at, t->block + (offset + at) % BLOCK, n);
        }
    }
    return err;
}

static int note(struct dbr_temp_sums *t, struct dbr_fs *fs, struct dbr_file *file,
                debros_bytes part, uint64_t offset)
{
    int err = part.len < BLOCK ? load_block(t, fs, file, offset) : 0;
    while (err == 0 && covered(t) <= offset) {
        dbr_buf_le32(&t->sums, 0);
        err = t->sums.failed ? DEBROS_ENOMEM : 0;
        t->sums.failed = false;
    }
    if (err != 0) {
        return err;
    }
    if (t->block_end == offset - offset % BLOCK + BLOCK) {
        memcpy(t->block + offset % BLOCK, part.data, part.len);
    }
    *sum_at(t, offset) = dbr_crc32c(0, part.len < BLOCK ? t->block : part.data, BLOCK);
    return 0;
}

int dbr_temp_sums_write(struct dbr_temp_sums *t, struct dbr_fs *fs, struct dbr_file *file,
                        debros_bytes data, uint64_t offset)
{
    size_t n_noted = 0;
    int err = 0;
    while (err == 0 && n_noted < data.len) {
        size_t n = part_of(offset + n_noted, data.len - n_noted);
        err = note(t, fs, file, dbr_bytes(data.data + n_noted, n), offset + n_noted);
        n_noted += err == 0 ? n : 0;
    }
    err = err == 0 ? fs->ops->write(fs, file, data.data, data.len, offset) : err;
    /* A rollback on a full disk still needs the other bytes of these blocks. */
    for (size_t at = 0; err != 0 && at < n_noted; at += part_of(offset + at, BLOCK)) {
        *sum_at(t, offset + at) = 0;
        t->block_end = 0;
    }
    return err;
}

void dbr_temp_sums_cut(struct dbr_temp_sums *t, uint64_t size)
{
    t->block_end = 0;
    if (size == 0) {
        dbr_buf_finish(&t->sums);
        dbr_free(t->block);
        t->block = NULL;
    } else if (size < covered(t)) {
        *sum_at(t, size) = 0;
        t->sums.len = (size_t)(size / BLOCK + 1) * sizeof(uint32_t);
    }
}

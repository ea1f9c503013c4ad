/* Where the index of a WAL has the page of a frame: SQLite's "WAL-mode File Format". For
 * wal_append.c and vfs_dirty.c. */
#ifndef DBR_VFS_WAL_INDEX_H
#define DBR_VFS_WAL_INDEX_H

#include "vfs/internal.h"

/* A block of the index: numbers of pages by frame, then a hash table of the frames. In
 * the first block two headers and the marks take the place of some numbers. */
#define BLOCK       32768
#define BLOCK_PAGES 4096u
#define BLOCK_SLOTS 8192u
#define HEAD_PAGES  34u /* numbers that are missing in the first */

/* NULL: it is not there, or there is no memory for it. */
static inline uint8_t *block_at(struct dbr_wal *wal, uint32_t number, bool extend)
{
    void volatile *block = NULL;
    (void)dbr_vfs_shm_map(&wal->database->base, (int)number, BLOCK, extend, &block);
    return (uint8_t *)(uintptr_t)block;
}

/* The block of a frame, and the frame's number in it, from 1. */
static inline uint32_t place_of(uint32_t frame, uint32_t *at)
{
    uint32_t number = (frame + HEAD_PAGES - 1) / BLOCK_PAGES;
    *at = number == 0 ? frame : (frame + HEAD_PAGES - 1) % BLOCK_PAGES + 1;
    return number;
}

static inline uint32_t *pages_of(uint8_t *block, uint32_t number)
{
    return (uint32_t *)(void *)block + (number == 0 ? HEAD_PAGES : 0);
}

static inline uint32_t page_of(struct dbr_wal *wal, uint32_t frame)
{
    uint32_t at = 0;
    uint32_t number = place_of(frame, &at);
    return pages_of(block_at(wal, number, false), number)[at - 1];
}

#endif

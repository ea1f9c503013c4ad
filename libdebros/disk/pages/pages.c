#include "pages/pages.h"

#include <sqlite3.h>
#include <string.h>

#include "base/reader.h"
#include "pages/page_set.h"
#include "pages/proposals.h"
#include "pages/stage.h"
#include "vfs/vfs_file.h"
#include "vfs/wal_dirty.h"

#define FREE_PAGES 36 /* in page 1: be32, how many */
#define MOVE_PAGES 256u /* that are in tmp/ and in the WAL at the same time */

/* ---- Reading ---------------------------------------------------------------------- */

static struct dbr_proposal *proposal_below(const struct dbr_pages *pages, uint64_t index)
{
    struct dbr_proposal *p =
        pages->is_shadow ? NULL : pages->wal.database->node->proposals;
    while (p != NULL && p->index >= index) {
        p = p->below;
    }
    return p;
}

static bool has_stage_below(const struct dbr_pages *pages, uint64_t index)
{
    return index != DBR_PAGES_COMMITTED && !pages->is_shadow &&
           pages->wal.database->node->stage_at != 0;
}

static int read_staged(struct dbr_pages *pages, uint32_t number, void *out, size_t from,
                       size_t len)
{
    uint8_t data[DBR_PAGE_SIZE];
    int err = dbr_stage_read(dbr_stage_of(pages), number, data);
    memcpy(out, data + from, err == 0 ? len : 0);
    return err == 0 ? SQLITE_OK : dbr_vfs_failure(pages->side, err, SQLITE_IOERR_READ);
}

int dbr_pages_count(struct dbr_pages *pages, uint64_t index, uint32_t *out)
{
    const struct dbr_proposal *p = proposal_below(pages, index);
    if (p == NULL && !has_stage_below(pages, index)) {
        return dbr_wal_count_pages(&pages->wal, out);
    }
    *out = p != NULL ? p->n_pages : pages->wal.database->node->stage_pages;
    return SQLITE_OK;
}

int dbr_pages_read(struct dbr_pages *pages, uint64_t index, uint32_t number, void *out,
                   size_t from, size_t len)
{
    struct dbr_proposal *p = proposal_below(pages, index);
    for (; p != NULL; p = p->below) {
        const struct dbr_set_page *page = dbr_page_set_find(&p->pages, number);
        if (page != NULL) {
            return dbr_page_set_read(&p->pages, page, out, from, len);
        }
    }
    if (has_stage_below(pages, index) && dbr_stage_has(dbr_stage_of(pages), number)) {
        return read_staged(pages, number, out, from, len);
    }
    return dbr_wal_read(&pages->wal, out, number, from, len);
}

int dbr_pages_get(struct dbr_pages *pages, uint64_t index, uint32_t number, uint8_t *out)
{
    int rc = dbr_pages_read(pages, index, number, out, 0, DBR_PAGE_SIZE);
    return rc == SQLITE_IOERR_SHORT_READ ? SQLITE_OK : rc;
}

int dbr_pages_used(struct dbr_pages *pages, uint64_t *out)
{
    uint8_t unused[4];
    uint32_t n_pages = 0;
    struct dbr_reader r;
    int rc = dbr_pages_count(pages, DBR_PAGES_COMMITTED, &n_pages);
    if (rc == SQLITE_OK) {
        rc = dbr_pages_read(pages, DBR_PAGES_COMMITTED, 1, unused, FREE_PAGES,
                            sizeof(unused));
    }
    dbr_reader_init(&r, dbr_bytes(unused, rc == SQLITE_OK ? sizeof(unused) : 0));
    *out = (uint64_t)(n_pages - dbr_reader_be32(&r)) * DBR_PAGE_SIZE;
    return rc;
}

/* The size of the database file after a checkpoint; after an error its present one. */
static uint64_t committed_size(struct dbr_pages *pages)
{
    uint32_t n_pages = 0;
    int rc = dbr_pages_count(pages, DBR_PAGES_COMMITTED, &n_pages);
    return rc == SQLITE_OK ? (uint64_t)n_pages * DBR_PAGE_SIZE
                           : pages->wal.database->size;
}

uint64_t dbr_pages_spare_bytes(struct dbr_pages *pages)
{
    uint64_t needed = committed_size(pages);
    uint64_t size = pages->wal.database->size;
    return size > needed ? size - needed : 0;
}

uint64_t dbr_pages_missing_bytes(struct dbr_pages *pages)
{
    uint64_t needed = committed_size(pages);
    uint64_t size = pages->wal.database->size;
    return needed > size ? needed - size : 0;
}

uint64_t dbr_pages_wal_bytes(const struct dbr_pages *pages)
{
    return pages->wal.file->size;
}

/* ---- Writing ---------------------------------------------------------------------- */

static int code_of(struct dbr_pages *pages, int err)
{
    return err == 0 ? SQLITE_OK : dbr_vfs_failure(pages->side, err, SQLITE_IOERR_WRITE);
}

int dbr_pages_write_dirty(struct dbr_pages *pages)
{
    int err = dbr_wal_write_dirty(&pages->wal);
    dbr_pages_catch_up(pages);
    return code_of(pages, err);
}

void dbr_pages_catch_up(struct dbr_pages *pages)
{
    if (dbr_wal_catch_up(&pages->wal) && pages->frames != NULL) {
        *pages->frames = (int)dbr_wal_count_frames(&pages->wal);
    }
}

static int begin(struct dbr_pages *pages)
{
    int rc = dbr_pages_write_dirty(pages);
    return rc == SQLITE_OK ? code_of(pages, dbr_wal_begin(&pages->wal)) : rc;
}

static bool belongs(const struct dbr_set_page *page, uint32_t n_pages)
{
    return page->number != 0 && page->number <= n_pages;
}

/* Adds the pages at the places from `from` up to `to`. */
static int append(struct dbr_pages *pages, struct dbr_page_set *set, uint32_t from,
                  uint32_t to, uint32_t n_pages)
{
    int rc = SQLITE_OK;
    for (uint32_t i = from; rc == SQLITE_OK && i < to; i++) {
        const struct dbr_set_page *page = &set->pages[i];
        uint8_t *data = NULL;
        if (belongs(page, n_pages)) {
            rc = code_of(pages, dbr_wal_add(&pages->wal, page->number, &data));
            rc = rc == SQLITE_OK ? dbr_page_set_read(set, page, data, 0, DBR_PAGE_SIZE)
                                 : rc;
        }
    }
    return rc;
}

/* Adds the first `n_places`, with the mark of the commit. `rc`: of the steps before. */
static int finish(struct dbr_pages *pages, struct dbr_page_set *set, uint32_t n_places,
                  uint32_t n_pages, int rc)
{
    rc = rc == SQLITE_OK ? append(pages, set, 0, n_places, n_pages) : rc;
    rc = rc == SQLITE_OK ? code_of(pages, dbr_wal_write(&pages->wal, n_pages)) : rc;
    if (rc != SQLITE_OK) {
        dbr_wal_drop(&pages->wal);
    }
    return rc;
}

int dbr_pages_write(struct dbr_pages *pages, struct dbr_page_set *set, uint32_t n_pages)
{
    dbr_wal_drop(&pages->wal);
    return finish(pages, set, set->n_places, n_pages, begin(pages));
}

/* The places that go last: those in memory, and a page for the mark of the commit. */
static uint32_t count_last(const struct dbr_page_set *set, uint32_t n_pages)
{
    const uint32_t in_memory = DBR_SCRATCH_MEMORY / DBR_PAGE_SIZE;
    uint32_t n = 1;
    while (n < set->n_places && !belongs(&set->pages[n - 1], n_pages)) {
        n++;
    }
    return n > in_memory ? n : in_memory;
}

/* A file can only be cut at its end, so the last pages go first. */
int dbr_pages_move(struct dbr_pages *pages, struct dbr_page_set *set, uint32_t n_pages)
{
    struct dbr_wal *wal = &pages->wal;
    if (!dbr_page_set_is_large(set)) {
        return dbr_pages_write(pages, set, n_pages);
    }
    uint32_t n_last = count_last(set, n_pages);
    bool has_begun = set->moved.n_left != 0;
    uint32_t n_left = has_begun ? set->moved.n_left : set->n_places;
    dbr_wal_drop(wal);
    int rc =
        has_begun ? code_of(pages, dbr_wal_resume(wal, &set->moved.end)) : begin(pages);
    while (rc == SQLITE_OK && n_left > n_last) {
        uint32_t from = n_left - n_last > MOVE_PAGES ? n_left - MOVE_PAGES : n_last;
        rc = append(pages, set, from, n_left, n_pages);
        rc = rc == SQLITE_OK ? code_of(pages, dbr_wal_flush(wal)) : rc;
        if (rc == SQLITE_OK) {
            set->moved.n_left = n_left = from;
            set->moved.end = wal->end;
            rc = dbr_scratch_cut(&set->bytes, (uint64_t)from * DBR_PAGE_SIZE);
        }
    }
    return finish(pages, set, n_left, n_pages, rc);
}

void dbr_pages_show(struct dbr_pages *pages)
{
    dbr_wal_show(&pages->wal);
    pages->wal.database->node->has_sum = false; /* whoever knows it says so */
    if (pages->frames != NULL) {
        *pages->frames = (int)dbr_wal_count_frames(&pages->wal);
    }
}

/* ---- Commits ---------------------------------------------------------------------- */

static bool may_stay_dirty(struct dbr_pages *pages, const struct dbr_page_set *set,
                           uint32_t n_pages)
{
    return !dbr_page_set_is_large(set) && dbr_wal_may_stay_dirty(&pages->wal, n_pages);
}

bool dbr_pages_must_write_dirty(struct dbr_pages *pages, const struct dbr_page_set *set,
                                uint32_t n_pages)
{
    struct dbr_dirty_pool *pool = dbr_vfs_dirty_pool(pages->side->vfs);
    return dbr_wal_has_dirty(&pages->wal) &&
           (atomic_load(&pool->n_used) + set->n > pool->allowed ||
            !may_stay_dirty(pages, set, n_pages));
}

/* False: more than `max` pages would be in memory. */
static bool keep(struct dbr_pages *pages, struct dbr_page_set *set, uint32_t n_pages,
                 size_t max)
{
    struct dbr_dirty_pool *pool = dbr_vfs_dirty_pool(pages->side->vfs);
    struct dbr_version *list = dbr_dirty_pool_take(pool, set->n, max);
    const struct dbr_set_page *page = NULL;
    for (struct dbr_version *v = list; v != NULL; v = v->next) {
        page = dbr_page_set_next(set, page);
        v->page = page->number;
        if (dbr_page_set_read(set, page, v->data, 0, DBR_PAGE_SIZE) != SQLITE_OK) {
            dbr_dirty_pool_give(pool, list);
            return false;
        }
    }
    if (list == NULL || !dbr_wal_commit_dirty(&pages->wal, list, n_pages)) {
        return false;
    }
    pages->wal.database->node->has_sum = false;
    return true;
}

int dbr_pages_commit(struct dbr_pages *pages, struct dbr_page_set *set, uint32_t n_pages)
{
    const struct dbr_dirty_pool *pool = dbr_vfs_dirty_pool(pages->side->vfs);
    dbr_wal_drop(&pages->wal);
    if (has_stage_below(pages, DBR_PAGES_STAGED)) {
        return code_of(pages, dbr_stage_commit(dbr_stage_of(pages), pages, set, n_pages));
    }
    dbr_assert(dbr_stage_of(pages) == NULL);
    if (may_stay_dirty(pages, set, n_pages)) {
        if (keep(pages, set, n_pages, pool->allowed)) {
            return SQLITE_OK;
        }
        /* On a full disk the commits go on while there is memory: they may make room. */
        int err = dbr_wal_write_dirty(&pages->wal);
        bool is_full = err == DEBROS_ENOSPC;
        if ((err == 0 || is_full) &&
            keep(pages, set, n_pages, is_full ? pool->max : pool->allowed)) {
            return SQLITE_OK;
        }
        if (err != 0) {
            return code_of(pages, err);
        }
    }
    int rc = dbr_pages_move(pages, set, n_pages);
    if (rc == SQLITE_OK) {
        dbr_pages_show(pages);
    }
    return rc;
}

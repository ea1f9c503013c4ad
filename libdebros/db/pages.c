#include "pages.h"

#include <sqlite3.h>
#include <string.h>

#include "base/reader.h"
#include "db.h"
#include "page_set.h"
#include "proposals.h"
#include "vfs_internal.h"

#define FREE_PAGES 36 /* in page 1: be32, how many */

/* ---- Reading ---------------------------------------------------------------------- */

static struct dbr_proposal *proposal_below(const struct dbr_pages *pages, uint64_t index)
{
    struct dbr_proposal *p = pages->wal.database->node->proposals;
    while (p != NULL && p->index >= index) {
        p = p->below;
    }
    return p;
}

int dbr_pages_count(struct dbr_pages *pages, uint64_t index, uint32_t *out)
{
    const struct dbr_proposal *p = proposal_below(pages, index);
    if (p == NULL) {
        return dbr_wal_count_pages(&pages->wal, out);
    }
    *out = p->n_pages;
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
    return rc == SQLITE_OK ? (uint64_t)n_pages * DBR_PAGE_SIZE : pages->wal.database->size;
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

static int append(struct dbr_pages *pages, struct dbr_page_set *set, uint32_t n_pages)
{
    int err = dbr_wal_begin(&pages->wal);
    int rc = SQLITE_OK;
    for (const struct dbr_set_page *page = set->pages; err == 0 && page != NULL;
         page = page->hh.next) {
        uint8_t *data = NULL;
        if (page->number > n_pages) {
            continue;
        }
        err = dbr_wal_add(&pages->wal, page->number, &data);
        if (err == 0) {
            rc = dbr_page_set_read(set, page, data, 0, DBR_PAGE_SIZE);
        }
        if (rc != SQLITE_OK) {
            return rc;
        }
    }
    if (err == 0) {
        err = dbr_wal_write(&pages->wal, n_pages);
    }
    return err == 0 ? SQLITE_OK : dbr_vfs_failure(pages->side, err, SQLITE_IOERR_WRITE);
}

int dbr_pages_write(struct dbr_pages *pages, struct dbr_page_set *set, uint32_t n_pages)
{
    dbr_wal_drop(&pages->wal);
    int rc = append(pages, set, n_pages);
    if (rc != SQLITE_OK) {
        dbr_wal_drop(&pages->wal);
    }
    return rc;
}

void dbr_pages_show(struct dbr_pages *pages)
{
    dbr_wal_show(&pages->wal);
    pages->wal.database->node->has_sum = false; /* whoever knows it says so */
    if (pages->frames != NULL) {
        *pages->frames = (int)dbr_wal_count_frames(&pages->wal);
    }
}

#include "page_set.h"

#include "base/alloc.h"
#include "vfs_internal.h"

void dbr_page_set_init(struct dbr_page_set *set, struct vfs_side *side)
{
    set->pages = NULL;
    dbr_scratch_init(&set->bytes, side);
}

void dbr_page_set_cut(struct dbr_page_set *set, uint32_t n_pages)
{
    struct dbr_set_page *page = NULL;
    struct dbr_set_page *next = NULL;
    HASH_ITER(hh, set->pages, page, next)
    {
        if (page->number > n_pages) {
            HASH_DEL(set->pages, page);
            dbr_free(page);
        }
    }
}

void dbr_page_set_clear(struct dbr_page_set *set)
{
    dbr_page_set_cut(set, 0);
    dbr_scratch_clear(&set->bytes);
}

struct dbr_set_page *dbr_page_set_find(const struct dbr_page_set *set, uint32_t number)
{
    struct dbr_set_page *page = NULL;
    HASH_FIND(hh, set->pages, &number, sizeof(number), page);
    return page;
}

static struct dbr_set_page *add_page(struct dbr_page_set *set, uint32_t number)
{
    struct dbr_set_page *page = dbr_calloc(1, sizeof(*page));
    if (page == NULL) {
        return NULL;
    }
    page->number = number;
    page->place = (uint32_t)(set->bytes.size / DBR_PAGE_SIZE);
    HASH_ADD(hh, set->pages, number, sizeof(page->number), page);
    if (!dbr_hash_added(page)) {
        dbr_free(page);
        return NULL;
    }
    return page;
}

int dbr_page_set_write(struct dbr_page_set *set, uint32_t number, const void *data)
{
    struct dbr_set_page *page = dbr_page_set_find(set, number);
    bool is_new = page == NULL;
    if (is_new && (page = add_page(set, number)) == NULL) {
        return dbr_vfs_failure(set->bytes.side, DEBROS_ENOMEM, SQLITE_IOERR_NOMEM);
    }
    int rc = dbr_scratch_write(&set->bytes, data, DBR_PAGE_SIZE,
                               (uint64_t)page->place * DBR_PAGE_SIZE);
    if (rc != SQLITE_OK && is_new) {
        HASH_DEL(set->pages, page); /* its place has nothing */
        dbr_free(page);
    }
    return rc;
}

int dbr_page_set_fill(struct dbr_page_set *set, uint32_t from, uint32_t to)
{
    static const uint8_t empty[DBR_PAGE_SIZE];
    int rc = SQLITE_OK;
    for (uint32_t i = from; rc == SQLITE_OK && i <= to; i++) {
        if (dbr_page_set_find(set, i) == NULL) {
            rc = dbr_page_set_write(set, i, empty);
        }
    }
    return rc;
}

int dbr_page_set_read(struct dbr_page_set *set, const struct dbr_set_page *page,
                      void *out, size_t from, size_t len)
{
    return dbr_scratch_read(&set->bytes, out, len,
                            (uint64_t)page->place * DBR_PAGE_SIZE + from);
}

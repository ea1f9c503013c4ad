#include "pages/page_set.h"

#include "base/alloc.h"
#include "vfs/vfs_file.h"

#define FIRST_BITS 5u

void dbr_page_set_init(struct dbr_page_set *set, struct vfs_side *side)
{
    *set = (struct dbr_page_set){0};
    dbr_scratch_init(&set->bytes, side);
}

void dbr_page_set_clear(struct dbr_page_set *set)
{
    dbr_free(set->pages);
    dbr_free(set->slots);
    dbr_scratch_clear(&set->bytes);
    set->pages = NULL;
    set->slots = NULL;
    set->n = set->n_places = set->bits = set->moved.n_left = 0;
}

void dbr_page_set_cut(struct dbr_page_set *set, uint32_t n_pages)
{
    for (uint32_t i = 0; i < set->n_places; i++) {
        if (set->pages[i].number > n_pages) {
            set->pages[i].number = 0;
            set->n--;
        }
    }
}

/* ---- The table -------------------------------------------------------------------- */

/* The slot of the page, or the free one for it. Those of pages that were cut stay taken.
 */
static uint32_t *slot_of(const struct dbr_page_set *set, uint32_t number)
{
    uint32_t mask = (uint32_t)(((uint64_t)1 << set->bits) - 1);
    uint32_t at = number * 0x9e3779b1u >> (32 - set->bits);
    while (set->slots[at] != 0 && set->pages[set->slots[at] - 1].number != number) {
        at = (at + 1) & mask;
    }
    return &set->slots[at];
}

struct dbr_set_page *dbr_page_set_find(const struct dbr_page_set *set, uint32_t number)
{
    uint32_t slot = set->n > 0 && number != 0 ? *slot_of(set, number) : 0;
    return slot != 0 ? &set->pages[slot - 1] : NULL;
}

void dbr_page_set_remove(struct dbr_page_set *set, uint32_t number)
{
    struct dbr_set_page *page = dbr_page_set_find(set, number);
    if (page != NULL) {
        page->number = 0;
        set->n--;
    }
}

const struct dbr_set_page *dbr_page_set_next(const struct dbr_page_set *set,
                                             const struct dbr_set_page *page)
{
    for (size_t i = page == NULL ? 0 : (size_t)(page - set->pages) + 1; i < set->n_places;
         i++) {
        if (set->pages[i].number != 0) {
            return &set->pages[i];
        }
    }
    return NULL;
}

/* The pages for which 2^bits slots are enough. */
static size_t capacity(unsigned bits)
{
    return (size_t)(((uint64_t)3 << bits) / 4);
}

static bool grow(struct dbr_page_set *set)
{
    unsigned bits = set->bits == 0 ? FIRST_BITS : set->bits + 1;
    void *pages = bits < 32
                      ? dbr_realloc_array(set->pages, capacity(bits), sizeof(*set->pages))
                      : NULL;
    set->pages = pages != NULL ? pages : set->pages;
    uint32_t *slots =
        pages != NULL ? dbr_calloc((size_t)1 << bits, sizeof(*slots)) : NULL;
    if (slots == NULL) {
        return false;
    }
    dbr_free(set->slots);
    set->slots = slots;
    set->bits = bits;
    for (uint32_t i = 0; i < set->n_places; i++) {
        if (set->pages[i].number != 0) {
            *slot_of(set, set->pages[i].number) = i + 1;
        }
    }
    return true;
}

/* ---- Pages ------------------------------------------------------------------------ */

static uint64_t offset_of(const struct dbr_page_set *set, const struct dbr_set_page *page)
{
    return (uint64_t)(page - set->pages) * DBR_PAGE_SIZE;
}

int dbr_page_set_write(struct dbr_page_set *set, uint32_t number, const void *data)
{
    const struct dbr_set_page *page = dbr_page_set_find(set, number);
    if (page != NULL) {
        return dbr_scratch_write(&set->bytes, data, DBR_PAGE_SIZE, offset_of(set, page));
    }
    if (set->n_places == capacity(set->bits) && !grow(set)) {
        return dbr_vfs_failure(set->bytes.side, DEBROS_ENOMEM, SQLITE_IOERR_NOMEM);
    }
    int rc = dbr_scratch_write(&set->bytes, data, DBR_PAGE_SIZE,
                               (uint64_t)set->n_places * DBR_PAGE_SIZE);
    if (rc == SQLITE_OK) {
        set->pages[set->n_places].number = number;
        *slot_of(set, number) = ++set->n_places;
        set->n++;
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
    return dbr_scratch_read(&set->bytes, out, len, offset_of(set, page) + from);
}

const uint8_t *dbr_page_set_peek(const struct dbr_page_set *set,
                                 const struct dbr_set_page *page)
{
    return dbr_scratch_peek(&set->bytes, DBR_PAGE_SIZE, offset_of(set, page));
}

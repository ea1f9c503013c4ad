#include "pages/value_places.h"

#include <sqlite3.h>
#include <string.h>

#include "base/alloc.h"
#include "base/reader.h"
#include "command/command.h"
#include "pages/page_delta.h"
#include "pages/page_set.h"
#include "pages/pages.h"
#include "pages/proposals.h"

/* SQLite's file format, 1.6 and 2.1. */
#define INDEX_INTERIOR 2u
#define INDEX_LEAF     10u
#define POINTER        4u /* bytes of the number of a page */
#define OVERFLOW_DATA  (DBR_PAGE_BODY - POINTER)
#define LOCAL_MAX      ((DBR_PAGE_BODY - 12) * 64 / 255 - 23)
#define LOCAL_MIN      ((DBR_PAGE_BODY - 12) * 32 / 255 - 23)
#define NUMBER_MAX     4u  /* bytes of a varint that are read */
#define BLOB_TYPE      12u /* and twice the length */

/* ---- The bytes at a place --------------------------------------------------------- */

/* The database after an entry. */
struct source {
    struct dbr_pages *pages;
    struct dbr_page_set *set;
    uint64_t below;    /* for the pages that `set` does not have */
    uint32_t n_others; /* so many of these may still be read */
    uint32_t n_pages;
    uint8_t copy[DBR_PAGE_SIZE];
};

static int get_page(const uint8_t **out, struct source *s, uint32_t number)
{
    if (number == 0 || number > s->n_pages) {
        return SQLITE_MISMATCH;
    }
    const struct dbr_set_page *page = dbr_page_set_find(s->set, number);
    *out = page != NULL ? dbr_page_set_peek(s->set, page) : NULL;
    if (*out != NULL) {
        return SQLITE_OK;
    }
    if (page == NULL && s->n_others == 0) {
        return SQLITE_MISMATCH;
    }
    s->n_others -= page == NULL;
    *out = s->copy;
    return page != NULL ? dbr_page_set_read(s->set, page, s->copy, 0, DBR_PAGE_SIZE)
                        : dbr_pages_get(s->pages, s->below, number, s->copy);
}

/* A value that is read piece by piece. */
struct walk {
    struct dbr_value_place next;
    size_t left;
    bool has_begun;
};

/* *out is valid until the next call. */
static int next_piece(debros_bytes *out, struct source *s, struct walk *w)
{
    const uint8_t *page = NULL;
    struct dbr_reader r;
    uint32_t next = 0;
    int rc = get_page(&page, s, w->next.page);
    if (rc != SQLITE_OK) {
        return rc;
    }
    dbr_reader_init(&r, dbr_bytes(page, DBR_PAGE_BODY));
    if (w->has_begun) {
        next = dbr_reader_be32(&r);
        *out = dbr_reader_bytes(&r, w->left < OVERFLOW_DATA ? w->left : OVERFLOW_DATA);
    } else {
        (void)dbr_reader_bytes(&r, w->next.offset);
        *out = dbr_reader_bytes(&r, w->next.len);
        next = out->len < w->left ? dbr_reader_be32(&r) : 0;
    }
    *w = (struct walk){.next.page = next, .left = w->left - out->len, .has_begun = true};
    return r.bad || out->data == NULL ? SQLITE_MISMATCH : SQLITE_OK;
}

static bool is_at(struct source *s, struct dbr_value_place place, debros_bytes value)
{
    struct walk w = {.next = place, .left = value.len};
    while (w.left > 0) {
        const uint8_t *expected = value.data + (value.len - w.left);
        debros_bytes piece;
        if (next_piece(&piece, s, &w) != SQLITE_OK ||
            memcmp(piece.data, expected, piece.len) != 0) {
            return false;
        }
    }
    return true;
}

static int fill(struct source *s, struct dbr_change *change)
{
    struct walk w = {.next = change->place, .left = change->value.len};
    uint8_t *to = change->data + change->path.len;
    while (w.left > 0) {
        debros_bytes piece;
        int rc = next_piece(&piece, s, &w);
        if (rc != SQLITE_OK) {
            return rc;
        }
        memcpy(to, piece.data, piece.len);
        to += piece.len;
    }
    return SQLITE_OK;
}

static void source_init(struct source *s, struct dbr_pages *pages,
                        struct dbr_page_set *set, uint64_t below, uint32_t n_pages)
{
    s->pages = pages;
    s->set = set;
    s->below = below;
    s->n_others = UINT32_MAX;
    s->n_pages = n_pages;
}

int dbr_value_places_fill(struct dbr_changes *changes, struct dbr_pages *pages,
                          struct dbr_page_set *set, uint32_t n_pages)
{
    struct source s;
    int rc = SQLITE_OK;
    source_init(&s, pages, set, DBR_PAGES_STAGED, n_pages);
    for (struct dbr_change *c = changes->first; rc == SQLITE_OK && c != NULL;
         c = c->next) {
        rc = c->place.page != 0 ? fill(&s, c) : SQLITE_OK;
    }
    return rc;
}

/* ---- The search ------------------------------------------------------------------- */

struct search {
    struct dbr_change **wanted; /* in the order of their versions */
    size_t n_wanted;
    size_t n_missing;
    uint8_t version[DBR_MOMENT_SIZE]; /* all of the entry begin with these 8 bytes */
    struct source source;
};

/* SQLite's varint. One of more than 28 bits gives a wrong number. */
static size_t read_number(const uint8_t **at)
{
    size_t value = 0;
    uint8_t byte = 0x80;
    for (size_t i = 0; i < NUMBER_MAX && byte >= 0x80; i++) {
        byte = *(*at)++;
        value = value << 7 | (byte & 0x7f);
    }
    return value;
}

/* The bytes of a record that are in its cell. */
static size_t local_size(size_t size)
{
    if (size <= LOCAL_MAX) {
        return size;
    }
    size_t rest = LOCAL_MIN + (size - LOCAL_MIN) % OVERFLOW_DATA;
    return rest <= LOCAL_MAX ? rest : LOCAL_MIN;
}

static struct dbr_change *find_wanted(const struct search *s, debros_bytes version)
{
    struct dbr_moment at;
    size_t from = 0;
    size_t to = s->n_wanted;
    if (memcmp(version.data, s->version, sizeof(at.index)) != 0 ||
        !dbr_moment_read(&at, version)) {
        return NULL;
    }
    while (to - from > 1) {
        size_t middle = from + (to - from) / 2;
        if (s->wanted[middle]->at.write <= at.write) {
            from = middle;
        } else {
            to = middle;
        }
    }
    return s->wanted[from]->at.write == at.write ? s->wanted[from] : NULL;
}

/* A record of the table of keys begins with key and version, and ends with the value. */
static void search_cell(struct search *s, uint32_t number, const uint8_t *page,
                        size_t offset)
{
    if (offset + 3 * (size_t)NUMBER_MAX > DBR_PAGE_BODY) {
        return; /* too short for a value */
    }
    const uint8_t *at = page + offset;
    size_t size = read_number(&at);
    size_t begin = (size_t)(at - page);
    size_t local = local_size(size);
    size_t head_size = read_number(&at);
    size_t key_type = read_number(&at);
    size_t version = head_size + (key_type - BLOB_TYPE) / 2;
    if (key_type < BLOB_TYPE || begin + local > DBR_PAGE_BODY ||
        version + DBR_KV_VERSION_SIZE > local) {
        return;
    }
    struct dbr_change *c =
        find_wanted(s, dbr_bytes(page + begin + version, DBR_KV_VERSION_SIZE));
    if (c == NULL || c->place.page != 0 || c->value.len > size ||
        size - c->value.len > local) {
        return;
    }
    size_t before = size - c->value.len;
    struct dbr_value_place place = {number, (uint16_t)(begin + before),
                                    (uint16_t)(local - before)};
    if (is_at(&s->source, place, c->value)) {
        c->place = place;
        s->n_missing--;
    }
}

static void search_page(struct search *s, uint32_t number, const uint8_t *page)
{
    struct dbr_reader r;
    dbr_reader_init(&r, dbr_bytes(page, DBR_PAGE_BODY));
    uint8_t type = dbr_reader_u8(&r);
    if (type != INDEX_LEAF && type != INDEX_INTERIOR) {
        return;
    }
    size_t child = type == INDEX_INTERIOR ? POINTER : 0;
    (void)dbr_reader_be16(&r);
    uint16_t n_cells = dbr_reader_be16(&r);
    (void)dbr_reader_bytes(&r, 3 + child);
    debros_bytes cells = dbr_reader_bytes(&r, 2 * (size_t)n_cells);
    for (size_t i = 0; i < cells.len; i += 2) {
        size_t offset = (size_t)cells.data[i] << 8 | cells.data[i + 1];
        search_cell(s, number, page, offset + child);
    }
}

/* Returns how many they are. `out` may be NULL. */
static size_t list_wanted(struct dbr_change **out, const struct dbr_changes *changes,
                          const char *ns)
{
    size_t n = 0;
    size_t left = DBR_PLACED_MAX;
    for (struct dbr_change *c = changes->first; c != NULL; c = c->next) {
        if (c->value.len < DBR_PLACED_MIN || c->value.len > left ||
            strcmp(c->ns, ns) != 0) {
            continue;
        }
        left -= c->value.len;
        if (out != NULL) {
            out[n] = c;
        }
        n++;
    }
    return n;
}

void dbr_value_places_find(struct dbr_changes *changes, const char *ns,
                           struct dbr_pages *pages, uint64_t index)
{
    struct dbr_proposal *p = dbr_proposals_find(pages, index);
    size_t n = dbr_page_set_is_large(&p->pages) ? 0 : list_wanted(NULL, changes, ns);
    struct search s;
    s.wanted = n == 0 ? NULL : dbr_calloc(n, sizeof(struct dbr_change *));
    if (s.wanted == NULL) {
        return;
    }
    s.n_wanted = s.n_missing = list_wanted(s.wanted, changes, ns);
    (void)dbr_moment_write((struct dbr_moment){.index = index}, s.version);
    source_init(&s.source, pages, &p->pages, index, p->n_pages);
    s.source.n_others = p->pages.n;
    const struct dbr_set_page *page = NULL;
    while (s.n_missing > 0 && (page = dbr_page_set_next(&p->pages, page)) != NULL) {
        const uint8_t *bytes = dbr_page_set_peek(&p->pages, page);
        if (bytes != NULL) {
            search_page(&s, page->number, bytes);
        }
    }
    dbr_free(s.wanted);
}

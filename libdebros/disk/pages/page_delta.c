#include "pages/page_delta.h"

#include <string.h>

#include "base/reader.h"

#define BODY  DBR_PAGE_BODY
#define WORD  8u    /* fewer bytes are not worth a piece */
#define BLOCK 256u  /* memcmp() is faster than words from this length on */
#define SLOTS 4096u /* of the table, 2 to the SLOT_BITS */

#define SLOT_BITS 12
#define FIRST     5 /* bytes of a change at which what has moved is looked for at once */
#define LONG      128  /* a change of so many bytes is worth the table, */
#define VERY_LONG 1024 /* or so many where cells were written over */

enum piece { STAYS, IS_NEW, MOVED, NEAR };

static const uint8_t zeroes[BODY];

struct encoder {
    struct dbr_buf *out;
    const uint8_t *old;
    const uint8_t *next;
    bool searches; /* the old page may have what is new here at another place */
    size_t worth;  /* a change of so many bytes is worth the table */
    size_t gap;    /* bytes before it have nothing that could move */
    size_t last;   /* where the last piece that moved ended in the old page */
    bool has_table;
    uint16_t *table; /* 1 + offset of a word in the old page, by its hash */
};

static uint64_t word_at(const uint8_t *at)
{
    uint64_t word;
    memcpy(&word, at, sizeof(word));
    return word;
}

static uint32_t slot_of(const uint8_t *at)
{
    return (uint32_t)((word_at(at) * 0x9e3779b97f4a7c15u) >> (64 - SLOT_BITS));
}

/* How many bytes are the same, `max` at most. */
static size_t count_same(const uint8_t *a, const uint8_t *b, size_t max)
{
    size_t n = 0;
    while (n + BLOCK <= max && word_at(a + n) == word_at(b + n) &&
           memcmp(a + n, b + n, BLOCK) == 0) {
        n += BLOCK;
    }
    while (n + WORD <= max && word_at(a + n) == word_at(b + n)) {
        n += WORD;
    }
    while (n < max && a[n] == b[n]) {
        n++;
    }
    return n;
}

/* ---- What has moved --------------------------------------------------------------- */

/* The head of a b-tree page (SQLite's file format, 1.6). NULL: it is another page. */
static const uint8_t *head_of(const uint8_t *page)
{
    static const char first[] = "SQLite format 3";
    const uint8_t *head = page + (memcmp(page, first, sizeof(first)) == 0 ? 100 : 0);
    return head[0] == 2 || head[0] == 5 || head[0] == 10 || head[0] == 13 ? head : NULL;
}

/* Where the cells begin: the room before them is free. 0: it is no b-tree page. */
static size_t end_of_gap(const uint8_t *page)
{
    const uint8_t *head = head_of(page);
    return head != NULL ? (size_t)head[5] << 8 | head[6] : 0;
}

/* Whether a b-tree page has the same head and the same list of cells as before. Then
 * cells were written over in their places. */
static bool is_overwritten(const uint8_t *old, const uint8_t *next)
{
    const uint8_t *head = head_of(old);
    if (head == NULL) {
        return false;
    }
    size_t n_cells = (size_t)head[3] << 8 | head[4];
    size_t end = (size_t)(head - old) + (head[0] < 10 ? 12 : 8) + 2 * n_cells;
    return end <= BODY && memcmp(old, next, end) == 0;
}

static void fill_table(struct encoder *e)
{
    memset(e->table, 0, SLOTS * sizeof(*e->table));
    for (size_t i = 0; i + WORD <= BODY; i += 4) {
        e->table[slot_of(e->old + i)] = (uint16_t)(i + 1);
    }
    e->has_table = true;
}

/* Bytes of the old page that stand at `i` now: those behind the last that moved; those
 * that a number more or less in a page's list of cells has shifted; or the table's. 0:
 * fewer than a word. */
static size_t find_moved(const struct encoder *e, size_t i, size_t *from)
{
    size_t places[4] = {e->last, i - 2, i + 2, BODY};
    if (i + WORD > BODY) {
        return 0;
    }
    if (e->has_table) {
        places[3] = (size_t)e->table[slot_of(e->next + i)] - 1;
    }
    for (size_t k = 0; k < 4; k++) {
        size_t at = places[k];
        if (at <= BODY - WORD && word_at(e->old + at) == word_at(e->next + i)) {
            *from = at;
            return count_same(e->old + at, e->next + i, BODY - (at > i ? at : i));
        }
    }
    return 0;
}

/* ---- Encoding --------------------------------------------------------------------- */

static void put_piece(struct encoder *e, enum piece kind, size_t len)
{
    dbr_buf_uvarint(e->out, (uint64_t)len << 2 | kind);
}

static bool is_alike(const struct encoder *e, size_t i)
{
    return i + WORD <= BODY && word_at(e->old + i) == word_at(e->next + i);
}

/* The first place behind `i` from where the pages are alike for a word or more, or `end`.
 * Looks at every eighth. */
static size_t find_alike(const struct encoder *e, size_t i, size_t end)
{
    size_t at = (i | (WORD - 1)) + 1;
    while (at < end && !is_alike(e, at)) {
        at += WORD;
    }
    while (at < end && at > i + 1 && e->old[at - 1] == e->next[at - 1]) {
        at--;
    }
    return at < end ? at : end;
}

/* Where what is new at `start` ends: the pages are alike again, or there are *moved bytes
 * from another place. */
static size_t find_end(struct encoder *e, size_t start, size_t *moved, size_t *from)
{
    size_t far = start + e->worth > e->gap ? start + e->worth : e->gap;
    size_t i = start;
    *moved = 0;
    while (i < BODY && (i == start || !is_alike(e, i))) {
        bool is_far = i >= far;
        size_t end = BODY;
        if (e->searches && is_far && !e->has_table) {
            fill_table(e);
        }
        if (e->searches && (is_far || i < start + FIRST)) {
            *moved = find_moved(e, i, from);
            if (*moved > 0) {
                return i;
            }
            end = i + 1 + (i - start) / 16; /* faster where everything is new */
        } else if (e->searches) {
            end = far;
        }
        i = find_alike(e, i, end < BODY ? end : BODY);
    }
    return i;
}

/* False: it would be longer than the page. */
static bool encode_pieces(struct encoder *e)
{
    size_t begin = e->out->len;
    size_t i = 0;
    while (!e->out->failed) {
        size_t stays = count_same(e->old + i, e->next + i, BODY - i);
        if (i + stays == BODY) {
            return true;
        }
        if (stays > 0) {
            put_piece(e, STAYS, stays);
        }
        i += stays;
        size_t moved = 0;
        size_t from = 0;
        size_t end = find_end(e, i, &moved, &from);
        if (e->out->len - begin + (end - i) + WORD > BODY) {
            return false;
        }
        if (end > i) {
            put_piece(e, IS_NEW, end - i);
            dbr_buf_add(e->out, e->next + i, end - i);
        }
        if (moved > 0) {
            put_piece(e, MOVED, moved);
            dbr_buf_uvarint(e->out, from);
            e->last = from + moved;
        }
        i = end + moved;
    }
    return true;
}

void dbr_page_delta_encode(struct dbr_buf *out, const uint8_t *old, const uint8_t *next)
{
    uint16_t table[SLOTS]; /* most changes never fill it */
    struct encoder e = {.out = out,
                        .table = table,
                        .old = old == NULL ? zeroes : old,
                        .next = next,
                        .searches = old != NULL,
                        .gap = old == NULL ? 0 : end_of_gap(old)};
    size_t begin = out->len;
    e.worth = old != NULL && is_overwritten(old, next) ? VERY_LONG : LONG;
    if (!encode_pieces(&e)) {
        out->len = begin;
        put_piece(&e, IS_NEW, BODY);
        dbr_buf_add(out, next, BODY);
    }
}

/* ---- Decoding --------------------------------------------------------------------- */

/* The bytes of a piece; NULL: they are not there. */
static const uint8_t *find_piece(struct dbr_reader *r, enum piece kind, size_t len,
                                 const uint8_t *old, const struct dbr_page_near *near)
{
    if (kind == IS_NEW) {
        const uint8_t *data = dbr_reader_bytes(r, len).data;
        return r->bad ? NULL : data;
    }
    uint64_t from = dbr_reader_uvarint(r);
    uint64_t page = from / BODY;
    size_t at = (size_t)(from % BODY);
    if (r->bad || at > BODY - len || page >= (kind == MOVED ? old != NULL : near->n)) {
        return NULL;
    }
    return (kind == MOVED ? old : near->pages[page]) + at;
}

int dbr_page_delta_decode(uint8_t *next, const uint8_t *old,
                          const struct dbr_page_near *near, debros_bytes change)
{
    struct dbr_reader r;
    size_t i = 0;
    dbr_reader_init(&r, change);
    memcpy(next, old == NULL ? zeroes : old, BODY);
    while (dbr_reader_left(&r) > 0) {
        uint64_t head = dbr_reader_uvarint(&r);
        enum piece kind = (enum piece)(head & 3);
        if (r.bad || head >> 2 == 0 || head >> 2 > BODY - i) {
            return DEBROS_EPROTO;
        }
        size_t len = (size_t)(head >> 2);
        if (kind != STAYS) {
            const uint8_t *data = find_piece(&r, kind, len, old, near);
            if (data == NULL) {
                return DEBROS_EPROTO;
            }
            memcpy(next + i, data, len);
        }
        i += len;
    }
    return 0;
}

#include "pages/incoming.h"

#include <sqlite3.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "base/reader.h"
#include "command/types.h"
#include "pages/page_decoder.h"
#include "pages/page_set.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "pages/ranges.h"
#include "pages/stage.h"
#include "pages/value_places.h"
#include "vfs/vfs_file.h"

#define SCHEMA_VERSION 40 /* in page 1: be32 */

struct dbr_incoming {
    struct dbr_page_set pages;
    uint32_t n_pages; /* of the database with them */
    uint64_t sum;
    bool has_stage; /* they lie on top of the stage of the database */
    uint64_t entry; /* the newest that has begun */
    size_t taken;   /* bytes of its changes: should it come again, the rest is new */
    /* of the change under way */
    bool is_partial;
    bool is_image;
    uint32_t n_before;
    struct dbr_page_decoder decoder;
};

static struct vfs_node *node_of(const struct dbr_pages *pages)
{
    return pages->wal.database->node;
}

/* ---- One page --------------------------------------------------------------------- */

/* As entries before this one have left it. */
static int read_old(struct dbr_pages *pages, struct dbr_incoming *in, uint32_t number,
                    uint8_t *out)
{
    const struct dbr_set_page *page = dbr_page_set_find(&in->pages, number);
    return page == NULL ? dbr_pages_get(pages, DBR_PAGES_STAGED, number, out)
                        : dbr_page_set_read(&in->pages, page, out, 0, DBR_PAGE_SIZE);
}

static int take_page(struct dbr_pages *pages, struct dbr_incoming *in,
                     const struct dbr_page_change *change)
{
    uint8_t next[DBR_PAGE_SIZE] = {0};
    uint8_t *old = dbr_page_decoder_old(&in->decoder);
    uint32_t number = change->number;
    bool was_there = !in->is_image && number <= in->n_before;
    if (!was_there &&
        (!change->is_whole || dbr_page_set_find(&in->pages, number) != NULL)) {
        return SQLITE_MISMATCH; /* a change of nothing, or the page comes twice */
    }
    int rc = was_there ? read_old(pages, in, number, old) : SQLITE_OK;
    if (rc != SQLITE_OK) {
        return rc;
    }
    if (!dbr_page_decoder_build(next, &in->decoder, change)) {
        return SQLITE_MISMATCH;
    }
    rc = dbr_page_set_write(&in->pages, number, next);
    if (rc == SQLITE_OK) {
        in->sum -=
            was_there ? dbr_page_sum_of(number, dbr_page_checksum(old, number)) : 0;
        in->sum += dbr_page_sum_of(number, change->checksum);
        dbr_page_decoder_advance(&in->decoder, change);
    }
    return rc;
}

static int take_changes(struct dbr_pages *pages, struct dbr_incoming *in,
                        const struct dbr_sql_pages *part)
{
    struct dbr_reader r;
    int rc = SQLITE_OK;
    dbr_reader_init(&r, part->changes);
    (void)dbr_reader_bytes(&r, in->taken);
    while (rc == SQLITE_OK && dbr_reader_left(&r) > 0) {
        struct dbr_page_change change;
        rc = dbr_page_change_read(&change, &r, part->n_pages)
                 ? take_page(pages, in, &change)
                 : SQLITE_MISMATCH;
        in->taken = rc == SQLITE_OK ? part->changes.len - dbr_reader_left(&r) : in->taken;
    }
    return rc;
}

uint32_t dbr_incoming_count(const struct dbr_sql_pages *part)
{
    struct dbr_reader r;
    uint32_t n = 0;
    dbr_reader_init(&r, part->changes);
    for (; !r.bad && dbr_reader_left(&r) > 0; n++) {
        (void)dbr_reader_uvarint(&r);
        (void)dbr_reader_le32(&r);
        (void)dbr_reader_bytes(&r, dbr_reader_uvarint(&r));
    }
    return n;
}

/* ---- Entries ---------------------------------------------------------------------- */

static struct dbr_incoming *create(struct dbr_pages *pages, int *rc)
{
    uint32_t n_pages = 0;
    *rc = dbr_pages_count(pages, DBR_PAGES_COMMITTED, &n_pages);
    if (*rc != SQLITE_OK) {
        return NULL;
    }
    struct dbr_incoming *in = dbr_calloc(1, sizeof(*in));
    if (in == NULL) {
        *rc = dbr_vfs_failure(pages->side, DEBROS_ENOMEM, SQLITE_IOERR_NOMEM);
        return NULL;
    }
    dbr_page_set_init(&in->pages, pages->side);
    in->n_pages = n_pages;
    node_of(pages)->incoming = in;
    return in;
}

/* The stage is a change of what is committed, so nothing may have gathered. */
static int begin_commit_record(struct dbr_pages *pages, struct dbr_incoming *in,
                               const struct dbr_sql_pages *part)
{
    struct vfs_node *node = node_of(pages);
    const struct dbr_staged *staged =
        node->stage != NULL ? dbr_stage_prepared(node->stage) : NULL;
    if (staged == NULL || !dbr_stage_id_equal(staged->id, part->staged) ||
        in->entry != 0 || part->is_image) {
        return SQLITE_MISMATCH;
    }
    in->has_stage = true;
    in->sum = staged->sum;
    in->n_pages = node->stage_pages = staged->n_pages;
    node->stage_at = part->number;
    return SQLITE_OK;
}

static int begin(struct dbr_pages *pages, struct dbr_incoming *in,
                 const struct dbr_sql_pages *part)
{
    int rc = SQLITE_OK;
    if (part->staged.number != 0) {
        rc = begin_commit_record(pages, in, part);
    } else if (part->is_image) {
        in->sum = 0;
        dbr_page_set_clear(&in->pages);
    } else if (in->entry == 0) {
        rc = dbr_page_sum(pages, DBR_PAGES_COMMITTED, &in->sum);
    }
    if (rc == SQLITE_OK && in->sum != part->sum_before) {
        rc = SQLITE_MISMATCH;
    }
    in->n_before = in->n_pages;
    in->is_image = part->is_image;
    in->is_partial = rc == SQLITE_OK;
    return rc;
}

/* Pages behind the end of the database are gone, also for its sum. */
static int cut(struct dbr_pages *pages, struct dbr_incoming *in, uint32_t n_pages)
{
    uint8_t data[DBR_PAGE_SIZE];
    uint64_t gone = 0;
    int rc = SQLITE_OK;
    for (uint32_t i = n_pages + 1; !in->is_image && rc == SQLITE_OK && i <= in->n_before;
         i++) {
        rc = read_old(pages, in, i, data);
        gone += dbr_page_sum_of(i, dbr_page_checksum(data, i));
    }
    if (rc == SQLITE_OK) {
        in->sum -= gone;
        dbr_page_set_cut(&in->pages, n_pages);
    }
    return rc;
}

/* Each page that the database did not have has come. It cannot change its size alone:
 * page 1 says it. */
static bool is_complete(const struct dbr_incoming *in, uint32_t n_pages)
{
    uint32_t n = in->is_image ? 0 : in->n_before;
    while (n < n_pages && dbr_page_set_find(&in->pages, n + 1) != NULL) {
        n++;
    }
    return n >= n_pages && (n_pages == in->n_before || in->pages.n > 0);
}

static int end(struct dbr_pages *pages, struct dbr_incoming *in,
               const struct dbr_sql_pages *part)
{
    int rc =
        is_complete(in, part->n_pages) ? cut(pages, in, part->n_pages) : SQLITE_MISMATCH;
    if (rc != SQLITE_OK) {
        return rc;
    }
    in->n_pages = part->n_pages;
    in->is_partial = false;
    return in->sum == part->sum_after ? SQLITE_OK : SQLITE_MISMATCH;
}

int dbr_incoming_add(struct dbr_pages *pages, uint64_t index,
                     const struct dbr_sql_pages *part)
{
    DBR_FAILPOINT("db.incoming.add");
    struct dbr_incoming *in = node_of(pages)->incoming;
    int rc = SQLITE_OK;
    dbr_assert(node_of(pages)->proposals == NULL);
    if (in == NULL) {
        in = create(pages, &rc);
    }
    if (rc == SQLITE_OK && in->entry != index) {
        rc = in->is_partial == part->is_first ? SQLITE_MISMATCH /* a part is missing */
             : part->is_first                 ? begin(pages, in, part)
                                              : SQLITE_OK;
        in->entry = rc == SQLITE_OK ? index : in->entry;
        in->taken = 0;
        dbr_page_decoder_begin(&in->decoder);
    }
    if (rc == SQLITE_OK) {
        rc = take_changes(pages, in, part);
    }
    /* Where it is not partial, an attempt before has ended it. */
    return rc == SQLITE_OK && part->is_last && in->is_partial ? end(pages, in, part) : rc;
}

int dbr_incoming_fill_values(struct dbr_pages *pages, struct dbr_changes *changes)
{
    struct dbr_incoming *in = node_of(pages)->incoming;
    const struct dbr_change *c = changes->first;
    while (c != NULL && c->place.page == 0) {
        c = c->next;
    }
    if (c == NULL) {
        return SQLITE_OK;
    }
    return in == NULL || in->is_partial
               ? SQLITE_MISMATCH
               : dbr_value_places_fill(changes, pages, &in->pages, in->n_pages);
}

bool dbr_incoming_is_partial(const struct dbr_pages *pages)
{
    const struct dbr_incoming *in = node_of(pages)->incoming;
    return in != NULL && in->is_partial;
}

bool dbr_incoming_is_there(const struct dbr_pages *pages)
{
    return node_of(pages)->incoming != NULL;
}

bool dbr_incoming_is_large(const struct dbr_pages *pages)
{
    const struct dbr_incoming *in = node_of(pages)->incoming;
    return in->has_stage || dbr_page_set_is_large(&in->pages);
}

bool dbr_incoming_is_slow(struct dbr_pages *pages)
{
    const struct dbr_incoming *in = node_of(pages)->incoming;
    return dbr_incoming_is_large(pages) ||
           dbr_pages_must_write_dirty(pages, &in->pages, in->n_pages);
}

bool dbr_incoming_changes_schema(struct dbr_pages *pages)
{
    struct dbr_incoming *in = node_of(pages)->incoming;
    const struct dbr_set_page *first = dbr_page_set_find(&in->pages, 1);
    uint8_t before[4];
    uint8_t after[4];
    if (in->has_stage) {
        return true;
    }
    return first != NULL &&
           (in->is_image ||
            dbr_page_set_read(&in->pages, first, after, SCHEMA_VERSION, 4) != SQLITE_OK ||
            dbr_pages_read(pages, DBR_PAGES_COMMITTED, 1, before, SCHEMA_VERSION, 4) !=
                SQLITE_OK ||
            memcmp(before, after, 4) != 0);
}

void dbr_incoming_note(const struct dbr_pages *pages, struct dbr_ranges *ranges,
                       uint64_t applied, uint64_t index)
{
    const struct dbr_incoming *in = node_of(pages)->incoming;
    dbr_ranges_begin(ranges, applied, index, in->n_pages);
    dbr_ranges_note_set(ranges, &in->pages);
    if (in->has_stage) {
        dbr_ranges_note_stage(ranges, node_of(pages)->stage);
    }
}

int dbr_incoming_show(struct dbr_pages *pages)
{
    DBR_FAILPOINT("db.incoming.show");
    struct vfs_node *node = node_of(pages);
    struct dbr_incoming *in = node->incoming;
    dbr_assert(in != NULL && !in->is_partial);
    if (in->pages.n > 0 || in->has_stage) {
        int rc = dbr_pages_commit(pages, &in->pages, in->n_pages);
        if (rc != SQLITE_OK) {
            return rc;
        }
    }
    node->has_sum = true;
    node->sum = in->sum;
    dbr_incoming_drop(pages);
    return SQLITE_OK;
}

void dbr_incoming_drop(struct dbr_pages *pages)
{
    struct vfs_node *node = node_of(pages);
    if (node->incoming != NULL) {
        node->stage_at = node->incoming->has_stage ? 0 : node->stage_at;
        dbr_page_set_clear(&node->incoming->pages);
        dbr_free(node->incoming);
        node->incoming = NULL;
    }
}

#include "pages/examine.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/exhaustion.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "vfs/checks.h"
#include "vfs/vfs_file.h"

struct exam {
    struct dbr_wal *wal;
    struct dbr_checks *checks;
    struct dbr_checksums *checksums;
    uint32_t n_pages;
    uint32_t n_in_file;
    uint8_t *in_wal; /* a bit for each page */
    uint64_t sum_of_wal;
    uint32_t n_unsure; /* pages that cannot tell their checksum */
    uint32_t n_other;  /* pages that have another one than expected */
};

/* Where a count takes the checksums of the pages in the database file from. */
enum source { EXPECTED, PAGES, PAGES_FOR_GOOD };

static bool is_in_wal(const struct exam *e, uint32_t page)
{
    return (e->in_wal[page / 8] >> (page % 8) & 1) != 0;
}

static int begin(struct exam *e, struct dbr_pages *pages)
{
    struct vfs_node *node = pages->wal.database->node;
    *e = (struct exam){.wal = &pages->wal,
                       .checks = node->checks,
                       .checksums = &node->checks->checksums,
                       .n_in_file = node->checks->checksums.n_pages};
    dbr_assert(!dbr_dirty_has_pages(&node->dirty));
    if (dbr_wal_count_pages(e->wal, &e->n_pages) != SQLITE_OK) {
        int err = dbr_vfs_error(node->vfs, true);
        return dbr_is_exhaustion(err) ? err : DEBROS_EIO;
    }
    e->in_wal = dbr_calloc(e->n_pages / 8 + 1, 1);
    if (e->in_wal == NULL) {
        return DEBROS_ENOMEM;
    }
    for (uint32_t i = dbr_wal_count_frames(e->wal); i > 0; i--) {
        struct vfs_frame frame = dbr_vfs_frame(node, i);
        if (frame.page <= e->n_pages && !is_in_wal(e, frame.page)) {
            e->in_wal[frame.page / 8] |= (uint8_t)(1U << (frame.page % 8));
            e->sum_of_wal += dbr_page_sum_of(frame.page, frame.checksum);
        }
    }
    return 0;
}

/* A damaged page keeps its expected checksum. Without one, its own is the best guess. */
static int read_checksum(struct exam *e, uint32_t page, bool replaces, uint32_t *checksum)
{
    uint8_t data[DBR_PAGE_SIZE] = {0};
    uint32_t expected = *checksum;
    int err = replaces ? dbr_checksums_set(e->checksums, page, 0) : 0;
    err = err == 0 ? dbr_checks_read(e->checks, e->wal->database->file, page, data) : err;
    if (dbr_is_exhaustion(err) || atomic_load(&e->checks->is_lost)) {
        return err;
    }
    if (err != 0) {
        e->n_unsure++;
        dbr_checks_note(e->checks, page);
    }
    *checksum = err != 0 && expected != 0 ? expected : dbr_page_stored_checksum(data);
    e->n_other += expected != 0 && *checksum != expected;
    return replaces || expected == 0 ? dbr_checksums_set(e->checksums, page, *checksum)
                                     : 0;
}

static int count(struct exam *e, enum source source, uint64_t *out)
{
    static const uint8_t never_written[DBR_PAGE_SIZE];
    int err = 0;
    *out = e->sum_of_wal;
    for (uint32_t page = 1; err == 0 && page <= e->n_pages; page++) {
        uint32_t checksum = 0;
        if (is_in_wal(e, page)) {
            continue;
        }
        err = dbr_checksums_get(e->checksums, page, &checksum);
        if (page > e->n_in_file) {
            checksum = dbr_page_checksum(never_written, page);
        } else if (err == 0 && source != EXPECTED) {
            err = read_checksum(e, page, source == PAGES_FOR_GOOD, &checksum);
        }
        *out += dbr_page_sum_of(page, checksum);
    }
    return err;
}

/* If only one guess is wrong, what the sum lacks tells the right checksum. */
static int solve(struct exam *e, uint64_t lacking)
{
    uint32_t page = 0;
    for (uint32_t i = 0; (page = dbr_checks_damaged(e->checks, i)) != 0; i++) {
        uint32_t checksum = 0;
        int err = dbr_checksums_get(e->checksums, page, &checksum);
        if (err != 0) {
            return err;
        }
        if (dbr_page_sum_solve(page, dbr_page_sum_of(page, checksum) + lacking,
                               &checksum)) {
            return dbr_checksums_set(e->checksums, page, checksum);
        }
    }
    return DEBROS_EPROTO;
}

/* The expected checksums are replaced only when the pages have proved right. Otherwise a
 * repair needs them. */
static int count_pages(struct exam *e, struct dbr_pages *pages)
{
    uint64_t committed = 0;
    uint64_t sum = 0;
    bool is_known = dbr_page_sum_get(pages, &committed);
    int err = count(e, PAGES, &sum);
    if (err == 0 && is_known && sum != committed) {
        return e->n_other == 0 ? solve(e, committed - sum) : DEBROS_EPROTO;
    }
    if (err == 0 && e->n_other > 0) {
        dbr_checks_forget_all(e->checks);
        err = count(e, PAGES_FOR_GOOD, &committed);
        err = err == 0 && committed != sum ? DEBROS_EPROTO : err;
    }
    if (err == 0 && e->n_unsure == 0) {
        dbr_page_sum_set(pages, sum);
    }
    return err;
}

/* A crash may have torn the pages that the WAL has too, and those behind the end. */
static int forget_unused(struct exam *e)
{
    int err = 0;
    for (uint32_t page = 1; err == 0 && page <= e->n_in_file; page++) {
        if (page > e->n_pages || is_in_wal(e, page)) {
            err = dbr_checksums_set(e->checksums, page, 0);
        }
    }
    return err;
}

int dbr_examine(struct dbr_pages *pages)
{
    struct exam e;
    uint64_t committed = 0;
    uint64_t sum = 0;
    int err = begin(&e, pages);
    err = err == 0 ? count(&e, EXPECTED, &sum) : err;
    if (err == 0 && dbr_page_sum_get(pages, &committed) && sum == committed) {
        err = e.checks->n_damaged > 0 ? DEBROS_EPROTO : 0; /* SQLite has read them */
    } else if (err == 0 && (err = count_pages(&e, pages)) == 0) {
        dbr_checksums_flush(e.checksums);
    }
    err = err == 0 ? forget_unused(&e) : err;
    e.checks->is_trusted = err == 0;
    dbr_free(e.in_wal);
    return err == 0 || dbr_is_exhaustion(err) ? err : DEBROS_EPROTO;
}

int dbr_examine_sum(struct dbr_pages *pages, uint64_t *out)
{
    struct exam e;
    int err = begin(&e, pages);
    err = err == 0 ? count(&e, EXPECTED, out) : err;
    dbr_free(e.in_wal);
    return err;
}

int dbr_examine_again(struct dbr_pages *pages)
{
    uint64_t committed = 0;
    uint64_t sum = 0;
    if (!dbr_page_sum_get(pages, &committed)) {
        return 0;
    }
    int err = dbr_examine_sum(pages, &sum);
    return err == 0 && sum != committed ? DEBROS_EPROTO : err;
}

uint64_t dbr_examine_sum_of_file(struct dbr_checks *checks)
{
    uint64_t sum = 0;
    int err = 0;
    for (uint32_t page = 1; err == 0 && page <= checks->checksums.n_pages; page++) {
        uint32_t checksum = 0;
        err = dbr_checksums_get(&checks->checksums, page, &checksum);
        sum += dbr_page_sum_of(page, checksum);
    }
    return sum;
}

/* Entries of changed pages, as the store makes them from what a database proposes. */
#ifndef DBR_TEST_PAGES_PAGES_FIXTURE_H
#define DBR_TEST_PAGES_PAGES_FIXTURE_H

#include "pages/page_delta.h"
#include "pages/page_encoder.h"
#include "pages/page_sum.h"
#include "pages/pages.h"
#include "pages/proposals.h"
#include "vfs/vfs_file.h"
#include "db/db_fixture.h"
#include "command/types.h"

#define PAGES_PARTS 512u

struct pages_entry {
    size_t n_parts;
    struct dbr_buf changes[PAGES_PARTS];
    struct dbr_sql_pages parts[PAGES_PARTS];
};

/* Equal pages for the same schema. */
static inline void pages_open(struct db_fixture *f, const char *schema)
{
    db_open(f);
    dbr_rng_seed(&f->db->rng, 1);
    f->db->units_left = 100000;
    (void)sqlite3_limit(f->db->sql, SQLITE_LIMIT_ATTACHED, 1); /* for VACUUM */
    assert_int_equal(dbr_builtin_exec(f->db, schema), SQLITE_OK);
}

/* What the text commits belongs to the entry `index`. SQLite's code. */
static inline int pages_propose(struct db_fixture *f, uint64_t index, const char *text)
{
    f->db->proposes = index;
    f->db->units_left = 100000;
    int rc = dbr_builtin_exec(f->db, text);
    f->db->proposes = 0;
    return rc;
}

/* Parts of `size` bytes or a little more. */
static inline void pages_encode(struct dbr_pages *pages, uint64_t index, bool is_image,
                                size_t size, struct pages_entry *out)
{
    struct dbr_page_encoder e;
    out->n_parts = 0;
    assert_int_equal(dbr_page_encoder_begin(&e, pages, index, is_image), SQLITE_OK);
    while (!e.is_done) {
        size_t i = out->n_parts++;
        assert_true(i < PAGES_PARTS);
        out->changes[i] = (struct dbr_buf){0};
        assert_int_equal(dbr_page_encoder_run(&e, &out->changes[i], size), SQLITE_OK);
        out->parts[i] = (struct dbr_sql_pages){
            .ns = "x",
            .is_first = i == 0,
            .is_last = e.is_done,
            .is_image = is_image,
            .number = index,
            .n_pages = e.n_pages,
            .sum_before = e.sum_before,
            .sum_after = e.is_done ? e.sum_after : 0,
            .changes = dbr_bytes(out->changes[i].data, out->changes[i].len)};
    }
}

static inline void pages_forget(struct pages_entry *entry)
{
    for (size_t i = 0; i < entry->n_parts; i++) {
        dbr_buf_finish(&entry->changes[i]);
    }
    entry->n_parts = 0;
}

static inline uint32_t pages_count(struct dbr_pages *pages, uint64_t index)
{
    uint32_t n_pages = 0;
    assert_int_equal(dbr_pages_count(pages, index, &n_pages), SQLITE_OK);
    return n_pages;
}

static inline uint64_t pages_sum(struct dbr_pages *pages, uint64_t index)
{
    uint64_t sum = 0;
    assert_int_equal(dbr_page_sum(pages, index, &sum), SQLITE_OK);
    return sum;
}

/* Of what is committed, from the pages themselves. */
static inline uint64_t pages_sum_anew(struct dbr_pages *pages)
{
    uint8_t data[DBR_PAGE_SIZE];
    uint64_t sum = 0;
    for (uint32_t i = pages_count(pages, DBR_PAGES_COMMITTED); i > 0; i--) {
        assert_int_equal(dbr_pages_get(pages, DBR_PAGES_COMMITTED, i, data), SQLITE_OK);
        sum += dbr_page_sum_of(i, dbr_page_checksum(data, i));
    }
    return sum;
}

#endif

#include "pages/page_encoder.h"

#include "base/reader.h"
#include "pages/pages_fixture.h"

static struct pages_entry entry;

/* Numbers of the pages in all parts, in their order; *whole: how many are. */
static size_t list(uint32_t *out, size_t max, size_t *whole)
{
    size_t n = 0;
    *whole = 0;
    for (size_t i = 0; i < entry.n_parts; i++) {
        struct dbr_reader r;
        dbr_reader_init(&r, entry.parts[i].changes);
        while (dbr_reader_left(&r) > 0) {
            uint64_t head = dbr_reader_uvarint(&r);
            (void)dbr_reader_le32(&r);
            (void)dbr_reader_bytes(&r, dbr_reader_uvarint(&r));
            assert_false(r.bad); /* no page is in two parts */
            assert_true(n < max);
            out[n++] = (uint32_t)(head / 2);
            *whole += head & 1;
        }
    }
    return n;
}

static void begin(struct db_fixture *f)
{
    pages_open(f, "CREATE TABLE t(a); CREATE TABLE u(a); CREATE TABLE v(a);"
                  "INSERT INTO t VALUES(zeroblob(50000)); INSERT INTO v VALUES(1)");
}

static void finish(struct db_fixture *f)
{
    pages_forget(&entry);
    (void)dbr_proposals_drop(dbr_pages_of(f->db), 0);
    db_close(f);
}

static void an_entry_has_the_pages_that_it_changes(void **state)
{
    (void)state;
    struct db_fixture f;
    uint32_t numbers[8];
    size_t whole = 0;
    begin(&f);
    struct dbr_pages *pages = dbr_pages_of(f.db);
    assert_int_equal(pages_propose(&f, 1, "INSERT INTO u VALUES('a row')"), SQLITE_OK);
    pages_encode(pages, 1, false, 1000, &entry);
    assert_int_equal(entry.n_parts, 1);
    assert_int_equal(list(numbers, 8, &whole), 1);
    assert_int_equal(whole, 0);
    assert_in_range(entry.parts[0].changes.len, 10, 40);
    pages_forget(&entry);
    /* One that ends as it was is left out. */
    assert_int_equal(pages_propose(&f, 2,
                                   "INSERT INTO u VALUES('another');"
                                   "UPDATE v SET a = 2; UPDATE v SET a = 1"),
                     SQLITE_OK);
    assert_int_equal(dbr_proposals_find(pages, 2)->pages.n, 2);
    pages_encode(pages, 2, false, 1000, &entry);
    assert_int_equal(list(numbers, 8, &whole), 1);
    finish(&f);
}

static void new_pages_are_whole(void **state)
{
    (void)state;
    struct db_fixture f;
    uint32_t numbers[40];
    size_t whole = 0;
    begin(&f);
    struct dbr_pages *pages = dbr_pages_of(f.db);
    uint32_t before = pages_count(pages, 1);
    assert_int_equal(pages_propose(&f, 1, "INSERT INTO u VALUES(randomblob(40000))"),
                     SQLITE_OK);
    pages_encode(pages, 1, false, 10000, &entry);
    assert_in_range(entry.n_parts, 3, 5);
    for (size_t i = 0; i + 1 < entry.n_parts; i++) {
        assert_in_range(entry.parts[i].changes.len, 10000, 10000 + 4200);
    }
    (void)list(numbers, 40, &whole);
    assert_int_equal(whole, pages_count(pages, 2) - before);
    finish(&f);
}

static void an_image_has_all_pages(void **state)
{
    (void)state;
    struct db_fixture f;
    uint32_t numbers[40];
    size_t whole = 0;
    begin(&f);
    struct dbr_pages *pages = dbr_pages_of(f.db);
    assert_int_equal(pages_propose(&f, 1, "INSERT INTO u VALUES('a row')"), SQLITE_OK);
    uint32_t n = pages_count(pages, 2);
    for (size_t size = 1; size < 10000; size += 3333) {
        pages_encode(pages, 1, true, size, &entry);
        assert_int_equal(list(numbers, 40, &whole), n);
        assert_int_equal(whole, n);
        for (uint32_t i = 0; i < n; i++) {
            assert_int_equal(numbers[i], i + 1);
        }
        assert_int_equal(entry.parts[0].sum_before, 0);
        pages_forget(&entry);
    }
    /* The entries after it go on from its sum. */
    uint64_t sum = pages_sum(pages, 2);
    assert_int_equal(dbr_proposals_commit(pages, 1), SQLITE_OK);
    assert_int_equal(sum, pages_sum_anew(pages));
    finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_entry_has_the_pages_that_it_changes),
        cmocka_unit_test(new_pages_are_whole),
        cmocka_unit_test(an_image_has_all_pages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

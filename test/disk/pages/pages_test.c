#include "pages/pages.h"

#include "pages/pages_fixture.h"

/* A set with one page, full of `word`, as an entry leaves it. */
static void add_page(struct dbr_pages *pages, uint64_t index, uint32_t number, int word,
                     uint32_t n_pages)
{
    struct dbr_page_set set;
    uint8_t data[DBR_PAGE_SIZE];
    memset(data, word, sizeof(data));
    dbr_page_set_init(&set, pages->side);
    assert_int_equal(dbr_page_set_write(&set, number, data), SQLITE_OK);
    assert_int_equal(dbr_proposals_add(pages, index, &set, n_pages), SQLITE_OK);
}

static int read_word(struct dbr_pages *pages, uint64_t index, uint32_t number)
{
    uint8_t words[2] = {0};
    assert_int_equal(dbr_pages_read(pages, index, number, words, 4000, 2), SQLITE_OK);
    assert_int_equal(words[0], words[1]);
    return words[0];
}

static void a_page_is_as_the_entries_below_left_it(void **state)
{
    (void)state;
    struct db_fixture f;
    uint8_t data[DBR_PAGE_SIZE];
    pages_open(&f, "CREATE TABLE t(a); INSERT INTO t VALUES(zeroblob(20000))");
    struct dbr_pages *pages = dbr_pages_of(f.db);
    uint32_t n = pages_count(pages, DBR_PAGES_COMMITTED);
    assert_true(n > 4);
    add_page(pages, 3, 4, 'a', n);
    add_page(pages, 7, 4, 'b', n + 1);
    add_page(pages, 9, 2, 'c', 4);
    assert_int_equal(read_word(pages, DBR_PAGES_COMMITTED, 4), 0);
    assert_int_equal(read_word(pages, 3, 4), 0);
    assert_int_equal(read_word(pages, 4, 4), 'a');
    assert_int_equal(read_word(pages, 7, 4), 'a');
    assert_int_equal(read_word(pages, 8, 4), 'b');
    assert_int_equal(read_word(pages, DBR_PAGES_NEWEST, 4), 'b');
    assert_int_equal(read_word(pages, DBR_PAGES_NEWEST, 2), 'c');
    assert_int_equal(pages_count(pages, 7), n);
    assert_int_equal(pages_count(pages, 8), n + 1);
    assert_int_equal(pages_count(pages, DBR_PAGES_NEWEST), 4);
    /* One that nobody has written. */
    memset(data, 'x', sizeof(data));
    assert_int_equal(dbr_pages_read(pages, 3, n + 9, data, 0, sizeof(data)),
                     SQLITE_IOERR_SHORT_READ);
    assert_int_equal(dbr_pages_get(pages, 3, n + 9, data), SQLITE_OK);
    assert_int_equal(data[0] | data[DBR_PAGE_SIZE - 1], 0);
    assert_true(dbr_proposals_drop(pages, 0));
    db_close(&f);
}

static void free_pages_are_not_used(void **state)
{
    (void)state;
    struct db_fixture f;
    uint64_t before = 0;
    uint64_t used = 0;
    pages_open(&f, "CREATE TABLE t(a)");
    struct dbr_pages *pages = dbr_pages_of(f.db);
    assert_int_equal(dbr_pages_used(pages, &before), SQLITE_OK);
    assert_int_equal(before, (uint64_t)pages_count(pages, 0) * DBR_PAGE_SIZE);
    assert_int_equal(dbr_builtin_exec(f.db, "INSERT INTO t VALUES(zeroblob(90000))"),
                     SQLITE_OK);
    assert_int_equal(dbr_pages_used(pages, &used), SQLITE_OK);
    assert_in_range(used, before + 90000, before + 100000);
    assert_int_equal(dbr_builtin_exec(f.db, "DELETE FROM t"), SQLITE_OK);
    assert_int_equal(dbr_pages_used(pages, &used), SQLITE_OK);
    assert_int_equal(used, before);
    assert_true(pages_count(pages, 0) > 20);
    db_close(&f);
}

/* All pages of a database as they once were, after the WAL's frames of several writes. */
static void a_set_is_seen_when_it_is_shown(void **state)
{
    (void)state;
    struct db_fixture f;
    struct dbr_page_set set;
    uint8_t data[DBR_PAGE_SIZE];
    char text[64];
    pages_open(&f, "CREATE TABLE t(a); INSERT INTO t VALUES(zeroblob(90000))");
    struct dbr_pages *pages = dbr_pages_of(f.db);
    uint32_t n = pages_count(pages, 0);
    dbr_page_set_init(&set, pages->side);
    for (uint32_t i = n + 1; i > 0; i--) { /* the last one is not the database's */
        assert_int_equal(dbr_pages_get(pages, 0, i, data), SQLITE_OK);
        assert_int_equal(dbr_page_set_write(&set, i, data), SQLITE_OK);
    }
    assert_int_equal(dbr_builtin_exec(f.db, "UPDATE t SET a = 'new'"), SQLITE_OK);
    db_open_reader(&f);
    assert_true(pages_sum(pages, 1) == pages_sum_anew(pages));
    int frames = f.db->wal_pages;
    assert_int_equal(dbr_pages_write(pages, &set, n), SQLITE_OK);
    assert_string_equal(db_ask(f.reader, "SELECT length(a) FROM t", text), "3");
    dbr_wal_drop(&pages->wal);
    assert_string_equal(db_ask(f.reader, "SELECT length(a) FROM t", text), "3");
    assert_int_equal(dbr_pages_write(pages, &set, n), SQLITE_OK);
    dbr_pages_show(pages);
    assert_string_equal(db_ask(f.reader, "SELECT length(a) FROM t", text), "90000");
    assert_string_equal(db_ask(f.reader, "PRAGMA integrity_check", text), "ok");
    assert_int_equal(f.db->wal_pages, frames + (int)n);
    assert_int_equal(pages_sum(pages, 1), pages_sum_anew(pages));
    dbr_page_set_clear(&set);
    db_close(&f);
}

/* 24 MiB, of which 8 are in tmp/. The disk fills on the way. */
static void a_large_set_is_never_twice_on_the_disk(void **state)
{
    (void)state;
    const uint32_t n = 6144;
    struct db_fixture f;
    struct dbr_page_set set;
    uint8_t data[DBR_PAGE_SIZE];
    pages_open(&f, "CREATE TABLE t(a)");
    struct dbr_pages *pages = dbr_pages_of(f.db);
    uint64_t empty = sim_disk_used(f.disk);
    dbr_page_set_init(&set, pages->side);
    for (uint32_t i = 3; i <= n; i++) {
        memset(data, (int)(i % 251), sizeof(data));
        assert_int_equal(dbr_page_set_write(&set, i, data), SQLITE_OK);
    }
    assert_true(dbr_page_set_is_large(&set));
    for (uint64_t mib = 8; mib < 24; mib += 5) {
        sim_disk_set_size(f.disk, empty + (mib << 20));
        assert_int_equal(dbr_pages_move(pages, &set, n), SQLITE_FULL);
        assert_int_equal(pages_count(pages, DBR_PAGES_COMMITTED), 2);
    }
    sim_disk_set_size(f.disk, empty + (25 << 20));
    assert_int_equal(dbr_pages_move(pages, &set, n), SQLITE_OK);
    dbr_pages_show(pages);
    assert_int_equal(pages_count(pages, DBR_PAGES_COMMITTED), n);
    for (uint32_t i = 3; i <= n; i++) {
        assert_int_equal(read_word(pages, DBR_PAGES_COMMITTED, i), i % 251);
    }
    dbr_page_set_clear(&set);
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_page_is_as_the_entries_below_left_it),
        cmocka_unit_test(free_pages_are_not_used),
        cmocka_unit_test(a_set_is_seen_when_it_is_shown),
        cmocka_unit_test(a_large_set_is_never_twice_on_the_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "pages/proposals.h"

#include "pages/pages_fixture.h"

#define COUNT "SELECT count(*) FROM t"

static void begin(struct db_fixture *f)
{
    pages_open(f, "CREATE TABLE t(a, b)");
    db_open_reader(f);
}

/* Both may have begun a read transaction of an older state: each asks anew. */
static void check(struct db_fixture *f, const char *applier, const char *reader)
{
    char text[64];
    assert_string_equal(db_ask(f->db, COUNT, text), applier);
    assert_string_equal(db_ask(f->reader, COUNT, text), reader);
}

/* As the store does after dbr_proposals_drop(). */
static void open_anew(struct db_fixture *f)
{
    dbr_db_close(f->db);
    assert_int_equal(dbr_db_open(&f->db, f->vfs, DBR_DB_APPLIER, "db/x.db", false, NULL),
                     0);
    f->db->max_steps = 100;
}

static void readers_see_what_is_committed(void **state)
{
    (void)state;
    struct db_fixture f;
    begin(&f);
    struct dbr_pages *pages = dbr_pages_of(f.db);
    assert_int_equal(pages_propose(&f, 5, "INSERT INTO t(a) VALUES(1)"), SQLITE_OK);
    assert_int_equal(pages_propose(&f, 6, "INSERT INTO t(a) VALUES(2)"), SQLITE_OK);
    assert_int_equal(pages_propose(&f, 8, "INSERT INTO t(a) VALUES(3)"), SQLITE_OK);
    check(&f, "3", "0");
    assert_int_equal(dbr_proposals_find(pages, 6)->index, 6);
    assert_null(dbr_proposals_find(pages, 7));
    assert_int_equal(dbr_proposals_commit(pages, 5), SQLITE_OK);
    check(&f, "3", "1");
    assert_null(dbr_proposals_find(pages, 5));
    assert_int_equal(dbr_proposals_commit(pages, 6), SQLITE_OK);
    assert_int_equal(dbr_proposals_commit(pages, 8), SQLITE_OK);
    check(&f, "3", "3");
    assert_false(dbr_proposals_drop(pages, 0));
    db_close(&f);
}

static void later_ones_are_dropped(void **state)
{
    (void)state;
    struct db_fixture f;
    char text[64];
    begin(&f);
    for (uint64_t i = 1; i <= 4; i++) {
        assert_int_equal(pages_propose(&f, i, "INSERT INTO t(a) VALUES(1)"), SQLITE_OK);
    }
    assert_false(dbr_proposals_drop(dbr_pages_of(f.db), 5));
    assert_true(dbr_proposals_drop(dbr_pages_of(f.db), 3));
    assert_null(dbr_proposals_find(dbr_pages_of(f.db), 3));
    assert_non_null(dbr_proposals_find(dbr_pages_of(f.db), 2));
    open_anew(&f);
    check(&f, "2", "0");
    assert_int_equal(pages_propose(&f, 3, "INSERT INTO t(a) VALUES(1), (2), (3)"),
                     SQLITE_OK);
    for (uint64_t i = 1; i <= 3; i++) {
        assert_int_equal(dbr_proposals_commit(dbr_pages_of(f.db), i), SQLITE_OK);
    }
    check(&f, "5", "5");
    assert_string_equal(db_ask(f.reader, "PRAGMA integrity_check", text), "ok");
    db_close(&f);
}

/* They share one set, so the WAL gets each page once. */
static void transactions_of_one_entry_are_committed_together(void **state)
{
    (void)state;
    struct db_fixture f;
    begin(&f);
    int before = f.db->wal_pages;
    assert_int_equal(pages_propose(&f, 1,
                                   "INSERT INTO t(a) VALUES(1);"
                                   "INSERT INTO t(a) VALUES(2);"
                                   "BEGIN; DELETE FROM t; ROLLBACK;"
                                   "INSERT INTO t(a) VALUES(3)"),
                     SQLITE_OK);
    check(&f, "3", "0");
    assert_int_equal(f.db->wal_pages, before);
    assert_int_equal(dbr_proposals_commit(dbr_pages_of(f.db), 1), SQLITE_OK);
    check(&f, "3", "3");
    assert_int_equal(f.db->wal_pages, before + 2);
    db_close(&f);
}

static void a_database_shrinks_and_grows(void **state)
{
    (void)state;
    static const char *const works[] = {
        "INSERT INTO t VALUES(1, zeroblob(90000)), (2, zeroblob(90000))",
        "DELETE FROM t; VACUUM",
        "INSERT INTO t VALUES(3, zeroblob(50000))",
        "DELETE FROM t; VACUUM; INSERT INTO t VALUES(4, zeroblob(120000))",
    };
    struct db_fixture f;
    uint32_t sizes[DBR_COUNT(works) + 1];
    char text[64];
    begin(&f);
    struct dbr_pages *pages = dbr_pages_of(f.db);
    for (size_t i = 0; i < DBR_COUNT(works); i++) {
        assert_int_equal(pages_propose(&f, i + 1, works[i]), SQLITE_OK);
    }
    for (size_t i = 0; i <= DBR_COUNT(works); i++) {
        sizes[i] = pages_count(pages, i + 1); /* below that entry */
    }
    assert_true(sizes[0] < 10 && sizes[1] > 40 && sizes[2] == sizes[0]);
    assert_true(sizes[3] > 12 && sizes[3] < 20 && sizes[4] > 30 && sizes[4] < 40);
    assert_string_equal(db_ask(f.db, "PRAGMA integrity_check", text), "ok");
    for (size_t i = 0; i < DBR_COUNT(works); i++) {
        assert_int_equal(dbr_proposals_commit(pages, i + 1), SQLITE_OK);
        assert_int_equal(pages_count(pages, DBR_PAGES_COMMITTED), sizes[i + 1]);
        assert_string_equal(db_ask(f.reader, "PRAGMA integrity_check", text), "ok");
    }
    assert_string_equal(db_ask(f.reader, "SELECT a || length(b) FROM t", text),
                        "4120000");
    db_close(&f);
}

/* SQLite did not write them. Their place had other bytes once. */
static void pages_that_were_passed_over_are_empty(void **state)
{
    (void)state;
    static const uint8_t empty[DBR_PAGE_SIZE];
    struct db_fixture f;
    struct dbr_page_set set;
    uint8_t data[DBR_PAGE_SIZE];
    begin(&f);
    struct dbr_pages *pages = dbr_pages_of(f.db);
    uint32_t n = pages_count(pages, DBR_PAGES_COMMITTED);
    dbr_page_set_init(&set, pages->side);
    memset(data, 'x', sizeof(data));
    assert_int_equal(dbr_page_set_write(&set, n + 3, data), SQLITE_OK);
    assert_int_equal(dbr_proposals_add(pages, 1, &set, n + 4), SQLITE_OK);
    assert_null(set.pages);
    const struct dbr_page_set *kept = &dbr_proposals_find(pages, 1)->pages;
    assert_int_equal(kept->n, 4);
    assert_int_equal(dbr_pages_read(pages, 2, n + 2, data, 0, sizeof(data)), SQLITE_OK);
    assert_memory_equal(data, empty, sizeof(data));
    assert_true(dbr_proposals_drop(pages, 1));
    db_close(&f);
}

static void a_full_disk_commits_nothing(void **state)
{
    (void)state;
    struct db_fixture f;
    unsigned failures = 0;
    begin(&f);
    struct dbr_pages *pages = dbr_pages_of(f.db);
    assert_int_equal(pages_propose(&f, 1, "INSERT INTO t VALUES(1, zeroblob(200000))"),
                     SQLITE_OK);
    assert_int_equal(pages_propose(&f, 2, "INSERT INTO t(a) VALUES(2)"), SQLITE_OK);
    for (uint64_t n = 0;; n++) {
        sim_disk_fail_after(f.disk, n, DEBROS_ENOSPC);
        int rc = dbr_proposals_commit(pages, 1);
        sim_disk_fail_after(f.disk, UINT64_MAX, 0);
        if (rc == SQLITE_OK) {
            break;
        }
        assert_int_equal(dbr_vfs_error(f.vfs, true), DEBROS_ENOSPC);
        check(&f, "2", "0");
        failures++;
    }
    assert_in_range(failures, 3, 20);
    check(&f, "2", "1");
    assert_int_equal(dbr_proposals_commit(pages, 2), SQLITE_OK);
    check(&f, "2", "2");
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(readers_see_what_is_committed),
        cmocka_unit_test(later_ones_are_dropped),
        cmocka_unit_test(transactions_of_one_entry_are_committed_together),
        cmocka_unit_test(a_database_shrinks_and_grows),
        cmocka_unit_test(pages_that_were_passed_over_are_empty),
        cmocka_unit_test(a_full_disk_commits_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

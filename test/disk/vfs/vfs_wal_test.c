/* The node's databases and WALs in the hands of another SQLite (lib/look.h). */
#include <stdio.h>

#include "db/db_fixture.h"
#include "lib/look.h"
#include "vfs/page.h"

#define SUM "SELECT count(*) || ' ' || total(length(b)) || ' ' || total(a) FROM t"

/* Every page of the database has its own sum. */
static void check_pages(struct sim_disk *disk)
{
    size_t len = 0;
    const uint8_t *data = sim_disk_data(disk, "db/x.db", &len);
    assert_true(len >= 2 * DBR_PAGE_SIZE && len % DBR_PAGE_SIZE == 0);
    assert_int_equal(data[DBR_PAGE_WRITER], DBR_PAGE_GUARDED);
    for (size_t i = 0; i < len / DBR_PAGE_SIZE; i++) {
        assert_true(dbr_page_ok(data + i * DBR_PAGE_SIZE, (uint32_t)i + 1));
    }
}

static const char *ask_node(struct db_fixture *f, const char *text, char out[64])
{
    struct look look = {.sql = f->db->sql};
    f->db->trusted = true;
    (void)look_ask(&look, text, out);
    f->db->trusted = false;
    return out;
}

/* What somebody does who looks after a crash of the process, and is the last to close the
 * database. */
static void look_after_a_crash(struct db_fixture *f)
{
    char expected[64];
    char text[64];
    struct look look;
    struct sim_disk *disk = sim_disk_clone(f->disk, 1);
    (void)ask_node(f, SUM, expected);
    look_open(&look, disk, "db/x.db");
    assert_string_equal(look_ask(&look, SUM, text), expected);
    assert_string_equal(look_ask(&look, "PRAGMA integrity_check", text), "ok");
    assert_string_equal(look_ask(&look, "INSERT INTO t(b) VALUES(1)", text),
                        "attempt to write a readonly database");
    look_close(&look, disk, "db/x.db");
    assert_false(dbr_fs_is_there(sim_disk_fs(disk), "db/x.db-wal"));
    check_pages(disk);
    sim_disk_destroy(disk);
}

/* Transactions that are larger than the cache write pages twice, into the same frame;
 * what is rolled back leaves frames that are written over. */
static void others_read_everything_and_leave_whole_pages(void **state)
{
    (void)state;
    static const char *const works[] = {
        "BEGIN; INSERT INTO t(b) SELECT zeroblob(9000) FROM t LIMIT 12;"
        "UPDATE t SET b = zeroblob(7000); UPDATE t SET b = zeroblob(6000 + a); COMMIT",
        "INSERT INTO t(b) VALUES('small')",
        "BEGIN; INSERT INTO t(b) SELECT zeroblob(9000) FROM t; ROLLBACK",
        "BEGIN; SAVEPOINT s; INSERT INTO t(b) SELECT zeroblob(8000) FROM t LIMIT 20;"
        "ROLLBACK TO s; RELEASE s; INSERT INTO t(b) VALUES(zeroblob(30000)); COMMIT",
        "DELETE FROM t WHERE a % 4 = 3",
        "BEGIN; CREATE TABLE u(a); INSERT INTO u VALUES(zeroblob(100000)); DROP TABLE u;"
        "COMMIT",
        "PRAGMA wal_checkpoint(PASSIVE); INSERT INTO t(b) VALUES('at the beginning')",
    };
    struct db_fixture f;
    char text[64];
    db_open(&f);
    assert_string_equal(
        ask_node(&f,
                 "PRAGMA cache_size = 10; CREATE TABLE t(a INTEGER "
                 "PRIMARY KEY, b); INSERT INTO t(b) VALUES(1), (2), (3), (4), "
                 "(5), (6), (7), (8)",
                 text),
        "");
    for (size_t i = 0; i < 3 * DBR_COUNT(works); i++) {
        f.db->units_left = 1000;
        (void)ask_node(&f, works[i % DBR_COUNT(works)], text);
        assert_int_equal(sqlite3_errcode(f.db->sql), SQLITE_OK);
        look_after_a_crash(&f);
    }
    db_close(&f);
}

/* ---- What earlier versions left ------------------------------------------------------
 */

/* A database of which page 1 has a sum and lets others write, and a WAL without sums. */
static struct sim_disk *make_old(void)
{
    char text[64];
    struct look look;
    int reserved = DBR_PAGE_RESERVED;
    size_t len = 0;
    struct sim_disk *disk = sim_disk_create(1);
    look_open(&look, disk, "db/x.db");
    assert_int_equal(
        sqlite3_file_control(look.sql, "main", SQLITE_FCNTL_RESERVE_BYTES, &reserved),
        SQLITE_OK);
    assert_string_equal(look_ask(&look, "PRAGMA journal_mode = WAL", text), "wal");
    assert_string_equal(look_ask(&look,
                                 "CREATE TABLE t(a INTEGER PRIMARY KEY, b);"
                                 "INSERT INTO t(b) VALUES(zeroblob(20000)), (2)",
                                 text),
                        "");
    assert_int_equal(
        sqlite3_db_config(look.sql, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL),
        SQLITE_OK);
    look_close(&look, disk, "db/x.db");
    uint8_t *data = sim_disk_data(disk, "db/x.db", &len);
    assert_int_equal(len, DBR_PAGE_SIZE);
    assert_int_equal(data[DBR_PAGE_WRITER], DBR_PAGE_OPEN);
    dbr_page_seal(data, 1);
    return disk;
}

static void an_old_wal_is_read_and_replaced(void **state)
{
    (void)state;
    struct db_fixture f = {.disk = make_old()};
    struct dbr_vfs_clock clock = {0};
    char text[64];
    size_t len = 0;
    assert_int_equal(dbr_vfs_create(&f.vfs, sim_disk_fs(f.disk), &clock), 0);
    assert_int_equal(dbr_db_open(&f.db, f.vfs, DBR_DB_APPLIER, "db/x.db", false, NULL),
                     0);
    (void)sim_disk_data(f.disk, "db/x.db-wal", &len);
    assert_int_equal(len, 0);
    check_pages(f.disk);
    assert_string_equal(ask_node(&f, SUM, text), "2 20001.0 3.0");
    db_close(&f);
}

/* A copy from another member says so too. */
static void a_database_that_others_may_write_is_guarded(void **state)
{
    (void)state;
    struct db_fixture f;
    size_t len = 0;
    char text[64];
    db_open(&f);
    assert_string_equal(ask_node(&f, "CREATE TABLE t(a, b)", text), "");
    dbr_db_close(f.db);
    uint8_t *data = sim_disk_data(f.disk, "db/x.db", &len);
    assert_int_equal(data[DBR_PAGE_WRITER], DBR_PAGE_GUARDED);
    data[DBR_PAGE_WRITER] = DBR_PAGE_OPEN;
    assert_int_equal(dbr_db_open(&f.db, f.vfs, DBR_DB_APPLIER, "db/x.db", false, NULL),
                     0);
    data = sim_disk_data(f.disk, "db/x.db", &len);
    assert_int_equal(data[DBR_PAGE_WRITER], DBR_PAGE_GUARDED);
    assert_string_equal(ask_node(&f, "INSERT INTO t VALUES(1, 2)", text), "");
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(others_read_everything_and_leave_whole_pages),
        cmocka_unit_test(an_old_wal_is_read_and_replaced),
        cmocka_unit_test(a_database_that_others_may_write_is_guarded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

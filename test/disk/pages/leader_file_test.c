/* What SQLite does with the leader's files, beside a database in its own memory. */
#include "pages/leader_file.h"

#include <stdio.h>

#include "vfs/vfs_file.h"
#include "db/db_fixture.h"
#include "lib/look.h"

#define STATE                                                                            \
    "SELECT count(*) || ' ' || total(a) || ' ' || total(length(b)) || ' ' || "           \
    "ifnull(max(b), '') FROM t"

struct pair {
    struct db_fixture f;
    sqlite3 *twin;
    struct dbr_rng rng;
};

static void pair_open(struct pair *p, uint64_t seed)
{
    db_open(&p->f);
    db_open_reader(&p->f);
    dbr_rng_seed(&p->rng, seed);
    assert_int_equal(sqlite3_open(":memory:", &p->twin), SQLITE_OK);
    (void)sqlite3_extended_result_codes(p->twin, 1);
}

static void pair_close(struct pair *p)
{
    assert_int_equal(sqlite3_close(p->twin), SQLITE_OK);
    db_close(&p->f);
}

/* The same for both, with the same result. */
static int run(struct pair *p, const char *text)
{
    int rc = dbr_builtin_exec(p->f.db, text);
    assert_int_equal(sqlite3_exec(p->twin, text, NULL, NULL, NULL), rc);
    return rc;
}

static void compare(struct pair *p, const char *sql)
{
    struct look twin = {.sql = p->twin};
    char expected[64];
    char text[64];
    (void)look_ask(&twin, sql, expected);
    p->f.db->units_left = 1000;
    assert_string_equal(db_ask(p->f.db, sql, text), expected);
    assert_string_equal(db_ask(p->f.reader, sql, text), expected);
}

static unsigned below(struct pair *p, unsigned bound)
{
    return (unsigned)dbr_rng_below(&p->rng, bound);
}

static void run_some(struct pair *p)
{
    static const char *const texts[] = {
        "INSERT INTO t(b) SELECT printf('%%.*c', %u * 7, 'x') FROM t LIMIT 40",
        "INSERT INTO t(b) VALUES(printf('%%.*c', %u * 97, 'y'))",
        "UPDATE t SET b = 'z' || substr(b, 1, %u * 9) WHERE a %% 7 = 3",
        "DELETE FROM t WHERE a %% 50 < %u / 30",
        "INSERT INTO t SELECT a + 1, 'twice' FROM t WHERE a > %u", /* fails mostly */
        "CREATE TABLE IF NOT EXISTS u(a); INSERT INTO u VALUES(zeroblob(%u * 300))",
        "DROP TABLE IF EXISTS u",
        "CREATE INDEX IF NOT EXISTS i ON t(b)",
        "DROP INDEX IF EXISTS i",
    };
    char text[200];
    (void)snprintf(text, sizeof(text), texts[below(p, DBR_COUNT(texts))], below(p, 1000));
    (void)run(p, text);
}

/* A cache of ten pages: most are written before the commit, and read again. */
static void transactions_are_as_in_memory(void **state)
{
    (void)state;
    struct pair p;
    pair_open(&p, 1);
    assert_int_equal(dbr_builtin_exec(p.f.db, "PRAGMA cache_size = 10"), SQLITE_OK);
    (void)sqlite3_limit(p.f.db->sql, SQLITE_LIMIT_ATTACHED, 1); /* for VACUUM */
    assert_int_equal(run(&p, "CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT);"
                             "INSERT INTO t(b) VALUES('1'), ('2'), ('3')"),
                     SQLITE_OK);
    for (int i = 0; i < 100; i++) {
        bool has_savepoint = below(&p, 2) == 0;
        (void)run(&p, "BEGIN");
        for (unsigned n = below(&p, 4); n > 0; n--) {
            run_some(&p);
        }
        (void)run(&p, has_savepoint ? "SAVEPOINT s" : "SELECT 1");
        run_some(&p);
        (void)run(&p, has_savepoint ? "ROLLBACK TO s" : "SELECT 1");
        run_some(&p);
        (void)run(&p, below(&p, 4) == 0 ? "ROLLBACK" : "COMMIT");
        compare(&p, STATE);
        if (below(&p, 20) == 0) {
            assert_int_equal(run(&p, "VACUUM"), SQLITE_OK);
            compare(&p, STATE);
        }
        if (below(&p, 10) == 0) {
            char words[DBR_VFS_DAMAGE];
            const char *why = NULL;
            assert_int_equal(dbr_db_checkpoint(p.f.db, &why, words), SQLITE_OK);
        }
    }
    compare(&p, "PRAGMA integrity_check");
    pair_close(&p);
}

/* A disk that is full at each operation of a large transaction, in tmp/ and in the WAL:
 * it did not happen, and happens when it comes again. */
static void a_full_disk_undoes_a_transaction(void **state)
{
    (void)state;
    static const char grow[] = "UPDATE t SET b = zeroblob(9000000)";
    struct db_fixture f;
    char text[64];
    unsigned failures = 0;
    db_open(&f);
    db_open_reader(&f);
    assert_int_equal(dbr_builtin_exec(f.db, "CREATE TABLE t(a, b);"
                                            "INSERT INTO t(a) VALUES(1), (2), (3)"),
                     SQLITE_OK);
    for (uint64_t n = 0;; n = n < 3 ? n + 1 : n * 2) {
        sim_disk_fail_after(f.disk, n, DEBROS_ENOSPC);
        int rc = dbr_builtin_exec(f.db, grow);
        sim_disk_fail_after(f.disk, UINT64_MAX, 0);
        if (rc == SQLITE_OK) {
            break;
        }
        assert_int_equal(rc, SQLITE_FULL);
        assert_int_equal(dbr_vfs_error(f.vfs, true), DEBROS_ENOSPC);
        assert_string_equal(db_ask(f.db, "SELECT count(*) FROM t WHERE b IS NULL", text),
                            "3");
        assert_string_equal(
            db_ask(f.reader, "SELECT count(*) FROM t WHERE b IS NULL", text), "3");
        failures++;
    }
    assert_in_range(failures, 6, 100);
    assert_string_equal(db_ask(f.reader, "SELECT sum(length(b)) FROM t", text),
                        "27000000");
    assert_string_equal(db_ask(f.reader, "PRAGMA integrity_check", text), "ok");
    db_close(&f);
}

/* Nothing but the pages that have changed, each once. */
static void a_commit_writes_each_page_once(void **state)
{
    (void)state;
    struct db_fixture f;
    db_open(&f);
    assert_int_equal(dbr_builtin_exec(f.db, "CREATE TABLE t(a); CREATE TABLE u(a)"),
                     SQLITE_OK);
    int before = f.db->wal_pages;
    assert_int_equal(dbr_builtin_exec(f.db, "BEGIN; INSERT INTO t VALUES(1);"
                                            "INSERT INTO u VALUES(1); DELETE FROM t;"
                                            "INSERT INTO t VALUES(2); COMMIT"),
                     SQLITE_OK);
    assert_int_equal(f.db->wal_pages, before + 2);
    assert_int_equal(dbr_builtin_exec(f.db, "BEGIN IMMEDIATE; COMMIT"), SQLITE_OK);
    assert_int_equal(dbr_builtin_exec(f.db, "BEGIN; DELETE FROM u; ROLLBACK"), SQLITE_OK);
    assert_int_equal(f.db->wal_pages, before + 2);
    db_close(&f);
}

static void to_users_there_is_a_wal(void **state)
{
    (void)state;
    struct db_fixture f;
    sqlite3_stmt *stmt = NULL;
    bool more = false;
    char text[64];
    db_open(&f);
    f.db->script.is_known = true;
    assert_int_equal(dbr_db_prepare(f.db, "pragma Journal_Mode", &stmt, &more),
                     SQLITE_OK);
    assert_int_equal(sqlite3_step(stmt), SQLITE_ROW);
    assert_string_equal((const char *)sqlite3_column_text(stmt, 0), "wal");
    assert_string_equal(sqlite3_column_name(stmt, 0), "journal_mode");
    (void)sqlite3_reset(stmt);
    assert_string_equal(
        db_ask(f.db, "SELECT journal_mode || 1 FROM pragma_journal_mode", text), "wal1");
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(transactions_are_as_in_memory),
        cmocka_unit_test(a_full_disk_undoes_a_transaction),
        cmocka_unit_test(a_commit_writes_each_page_once),
        cmocka_unit_test(to_users_there_is_a_wal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

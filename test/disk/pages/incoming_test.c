/* A leader's database and a replica's, which gets its changed pages. */
#include "pages/incoming.h"

#include <stdio.h>

#include "pages/pages_fixture.h"

struct pair {
    struct db_fixture leader;
    struct db_fixture replica;
    struct dbr_pages *from;
    struct dbr_pages *to;
    struct dbr_rng rng;
    uint64_t index; /* of the next entry */
    struct pages_entry entry;
};

static struct pair p;

static void pair_open(const char *schema)
{
    memset(&p, 0, sizeof(p));
    dbr_rng_seed(&p.rng, 1);
    p.index = 1;
    pages_open(&p.leader, schema);
    pages_open(&p.replica, schema);
    db_open_reader(&p.replica);
    p.from = dbr_pages_of(p.leader.db);
    p.to = dbr_pages_of(p.replica.db);
}

static void pair_close(void)
{
    pages_forget(&p.entry);
    dbr_incoming_drop(p.to);
    dbr_incoming_drop(p.to);
    db_close(&p.leader);
    db_close(&p.replica);
}

/* The leader's next entry, which is committed there. */
static void lead(const char *text, bool is_image, size_t size)
{
    pages_forget(&p.entry);
    (void)pages_propose(&p.leader, p.index, text); /* some break a constraint */
    if (dbr_proposals_find(p.from, p.index) != NULL) {
        pages_encode(p.from, p.index, is_image, size, &p.entry);
        assert_int_equal(dbr_proposals_commit(p.from, p.index), SQLITE_OK);
    }
}

static int add(size_t i)
{
    return dbr_incoming_add(p.to, p.index + i, &p.entry.parts[i]);
}

/* All its parts, some of them twice: as after an error behind dbr_incoming_add(). */
static void follow(void)
{
    for (size_t i = 0; i < p.entry.n_parts; i++) {
        assert_int_equal(add(i), SQLITE_OK);
        if (dbr_rng_below(&p.rng, 3) == 0) {
            assert_int_equal(add(i), SQLITE_OK);
        }
        assert_int_equal(dbr_incoming_is_partial(p.to), i + 1 < p.entry.n_parts);
    }
    p.index += p.entry.n_parts;
}

static void compare(void)
{
    uint8_t a[DBR_PAGE_SIZE];
    uint8_t b[DBR_PAGE_SIZE];
    char text[64];
    uint32_t n = pages_count(p.from, 0);
    assert_int_equal(pages_count(p.to, 0), n);
    for (uint32_t i = 1; i <= n; i++) {
        assert_int_equal(dbr_pages_get(p.from, 0, i, a), SQLITE_OK);
        assert_int_equal(dbr_pages_get(p.to, 0, i, b), SQLITE_OK);
        assert_memory_equal(a, b, DBR_PAGE_BODY);
    }
    assert_int_equal(pages_sum(p.from, p.index), pages_sum_anew(p.from));
    assert_int_equal(pages_sum(p.to, p.index), pages_sum_anew(p.to));
    assert_string_equal(db_ask(p.replica.reader, "PRAGMA integrity_check", text), "ok");
}

static void show(void)
{
    assert_int_equal(dbr_incoming_show(p.to), SQLITE_OK);
    assert_false(dbr_incoming_is_there(p.to));
    compare();
}

static void checkpoint(struct dbr_db *db)
{
    char words[DBR_VFS_DAMAGE];
    const char *why = NULL;
    assert_int_equal(dbr_db_checkpoint(db, &why, words), SQLITE_OK);
}

static const char *random_text(char out[200])
{
    static const char *const texts[] = {
        "INSERT INTO t(b) SELECT printf('%%.*c', %u * 7, 'x') FROM t LIMIT 40",
        "INSERT INTO t(b) VALUES(hex(randomblob(%u * 37)))",
        "UPDATE t SET b = 'z' || substr(b, 1, %u * 9) WHERE a %% 7 = 3",
        "DELETE FROM t WHERE a %% 50 < %u / 30",
        "CREATE TABLE IF NOT EXISTS u(a); INSERT INTO u VALUES(zeroblob(%u * 100))",
        "DROP TABLE IF EXISTS u; VACUUM",
        "DELETE FROM t WHERE a > 90; VACUUM; INSERT INTO t(b) VALUES(zeroblob(%u * 50))",
        "CREATE INDEX IF NOT EXISTS i ON t(b)",
        "DROP INDEX IF EXISTS i",
    };
    const char *text = texts[dbr_rng_below(&p.rng, DBR_COUNT(texts))];
    (void)snprintf(out, 200, text, (unsigned)dbr_rng_below(&p.rng, 1000));
    return out;
}

static void random_entries_lead_to_equal_pages(void **state)
{
    (void)state;
    char text[200];
    size_t n_parts = 0;
    pair_open("CREATE TABLE t(a INTEGER PRIMARY KEY, b TEXT);"
              "INSERT INTO t(b) VALUES('1'), ('2'), ('3')");
    compare();
    for (int i = 0; i < 120; i++) {
        size_t size = dbr_rng_below(&p.rng, 2) == 0
                          ? SIZE_MAX
                          : 2000 + (size_t)dbr_rng_below(&p.rng, 8000);
        lead(random_text(text), dbr_rng_below(&p.rng, 20) == 0, size);
        follow();
        n_parts += p.entry.n_parts;
        if (dbr_incoming_is_there(p.to) && dbr_rng_below(&p.rng, 3) == 0) {
            show();
        }
        if (dbr_rng_below(&p.rng, 20) == 0) {
            checkpoint(p.leader.db);
            checkpoint(p.replica.db);
        }
    }
    assert_true(n_parts > 160);
    lead("INSERT INTO t(b) VALUES('the last')", false, SIZE_MAX);
    follow();
    show();
    pair_close();
}

/* The new bytes are the polynomial of CRC-32C: a page that differs by them has the same
 * checksum, and so has the whole database. */
static void a_change_may_keep_the_checksum(void **state)
{
    (void)state;
    char text[64];
    pair_open("CREATE TABLE t(a); INSERT INTO t VALUES(zeroblob(8))");
    lead("UPDATE t SET a = x'f176ec0501000000'", false, SIZE_MAX);
    assert_int_equal(p.entry.parts[0].sum_before, p.entry.parts[0].sum_after);
    follow();
    show();
    assert_string_equal(db_ask(p.replica.reader, "SELECT hex(a) FROM t", text),
                        "F176EC0501000000");
    pair_close();
}

static void an_image_fits_any_database(void **state)
{
    (void)state;
    static const char *const others[] = {
        "CREATE TABLE other(a); INSERT INTO other VALUES(randomblob(200000))",
        "DROP TABLE t"};
    for (size_t i = 0; i < DBR_COUNT(others); i++) {
        pair_open("CREATE TABLE t(a); INSERT INTO t VALUES(randomblob(30000))");
        assert_int_equal(dbr_builtin_exec(p.replica.db, others[i]), SQLITE_OK);
        lead("INSERT INTO t VALUES('one')", true, 5000);
        assert_true(p.entry.n_parts > 4);
        follow();
        lead("INSERT INTO t VALUES('two')", false, 5000);
        follow();
        show();
        pair_close();
    }
}

/* Whoever gets SQLITE_MISMATCH drops all that has gathered. */
static void refuse(size_t i)
{
    char text[64];
    assert_int_equal(add(i), SQLITE_MISMATCH);
    dbr_incoming_drop(p.to);
    assert_string_equal(db_ask(p.replica.reader, "SELECT count(*) FROM t", text), "1");
    assert_int_equal(pages_sum(p.to, 1), pages_sum_anew(p.to));
}

static void another_database_is_left_alone(void **state)
{
    (void)state;
    pair_open("CREATE TABLE t(a); INSERT INTO t VALUES(1)");
    assert_int_equal(dbr_builtin_exec(p.replica.db, "UPDATE t SET a = 2"), SQLITE_OK);
    uint64_t sum = pages_sum(p.to, 1);
    lead("INSERT INTO t VALUES('one')", false, SIZE_MAX);
    refuse(0);
    assert_int_equal(pages_sum(p.to, 1), sum);
    pair_close();
}

/* Each has one thing that is wrong, and fits otherwise. */
static void what_is_no_whole_change_is_refused(void **state)
{
    (void)state;
    pair_open("CREATE TABLE t(a); INSERT INTO t VALUES(1)");
    lead("INSERT INTO t VALUES(randomblob(30000))", false, 9000);
    size_t last = p.entry.n_parts - 1;
    assert_true(last > 1);
    refuse(1); /* the first part is missing */
    assert_int_equal(add(0), SQLITE_OK);
    refuse(0 + last); /* nor do parts between fit: pages are missing */
    struct dbr_sql_pages *part = &p.entry.parts[0];
    const struct dbr_sql_pages good = *part;
    assert_int_equal(add(0), SQLITE_OK);
    p.index++; /* begins while another one is there in part */
    refuse(0);
    p.index--;
    part->changes.len--;
    refuse(0);
    *part = good;
    part->n_pages = 2; /* pages behind the end */
    refuse(0);
    *part = good;
    p.entry.changes[0].data[1] ^= 1; /* the checksum of a page */
    refuse(0);
    p.entry.changes[0].data[1] ^= 1;
    for (size_t i = 0; i < last; i++) {
        assert_int_equal(add(i), SQLITE_OK);
    }
    p.entry.parts[last].sum_after++;
    refuse(last);
    p.entry.parts[last].sum_after--;
    follow();
    show();
    pair_close();
}

/* The sums say nothing of pages that did not come. */
static void a_database_does_not_grow_without_pages(void **state)
{
    (void)state;
    pair_open("CREATE TABLE t(a); INSERT INTO t VALUES(1)");
    uint64_t sum = pages_sum(p.to, 1);
    p.entry.parts[0] = (struct dbr_sql_pages){.is_first = true,
                                              .is_last = true,
                                              .n_pages = UINT32_MAX,
                                              .sum_before = sum,
                                              .sum_after = sum};
    refuse(0);
    p.entry.parts[0].is_image = true;
    p.entry.parts[0].sum_before = p.entry.parts[0].sum_after = 0;
    refuse(0);
    pair_close();
}

/* Each read and write fails once. The entry makes the database smaller. */
static void a_part_that_failed_comes_again(void **state)
{
    (void)state;
    unsigned failures = 0;
    pair_open("CREATE TABLE t(a, b); INSERT INTO t VALUES(1, zeroblob(90000))");
    checkpoint(p.replica.db);
    lead("UPDATE t SET b = randomblob(20000); VACUUM", false, 3000);
    assert_true(p.entry.n_parts > 1);
    sim_disk_count_reads(p.replica.disk);
    for (size_t i = 0; i < p.entry.n_parts; i++) {
        int rc = SQLITE_IOERR;
        for (uint64_t n = 0; rc != SQLITE_OK; n++) {
            sim_disk_fail_after(p.replica.disk, n, DEBROS_ENOMEM);
            rc = add(i);
            sim_disk_fail_after(p.replica.disk, UINT64_MAX, 0);
            failures += rc != SQLITE_OK;
            assert_true(rc == SQLITE_OK || (rc & 0xff) == SQLITE_IOERR);
        }
    }
    assert_true(failures > 20);
    p.index += p.entry.n_parts;
    for (uint64_t n = 0, ends = 0; ends == 0; n++) {
        sim_disk_fail_after(p.replica.disk, n, DEBROS_ENOSPC);
        ends = dbr_incoming_show(p.to) == SQLITE_OK;
        sim_disk_fail_after(p.replica.disk, UINT64_MAX, 0);
    }
    (void)dbr_vfs_error(p.replica.vfs, true);
    compare();
    pair_close();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_entries_lead_to_equal_pages),
        cmocka_unit_test(a_change_may_keep_the_checksum),
        cmocka_unit_test(an_image_fits_any_database),
        cmocka_unit_test(another_database_is_left_alone),
        cmocka_unit_test(what_is_no_whole_change_is_refused),
        cmocka_unit_test(a_database_does_not_grow_without_pages),
        cmocka_unit_test(a_part_that_failed_comes_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "pages/page_delta.h"

#include "vfs/vfs_file.h"
#include "db/db_fixture.h"

/* There and back, in at most `max` bytes. */
static void check(const uint8_t *old, const uint8_t *next, size_t max)
{
    static struct dbr_buf buf;
    uint8_t page[DBR_PAGE_SIZE];
    const struct dbr_page_near near = {.n = 0};
    dbr_buf_clear(&buf);
    dbr_buf_u8(&buf, 7); /* it stands behind something */
    dbr_page_delta_encode(&buf, old, next);
    assert_false(buf.failed);
    assert_in_range(buf.len - 1, 0, max);
    assert_int_equal(
        dbr_page_delta_decode(page, old, &near, dbr_bytes(buf.data + 1, buf.len - 1)), 0);
    assert_memory_equal(page, next, DBR_PAGE_BODY);
    if (max == 0) { /* the last call */
        dbr_buf_finish(&buf);
    }
}

static void change_some(struct dbr_rng *rng, uint8_t *page)
{
    size_t len = (size_t)dbr_rng_below(rng, 300);
    size_t at = (size_t)dbr_rng_below(rng, DBR_PAGE_BODY - len);
    size_t from = (size_t)dbr_rng_below(rng, DBR_PAGE_BODY - len);
    switch (dbr_rng_below(rng, 4)) {
    case 0:
        memmove(page + at, page + from, len);
        break;
    case 1:
        dbr_rng_fill(rng, page + at, len);
        break;
    case 2:
        memset(page + at, 0, len);
        break;
    default:
        memmove(page + at + (at + len + 2 <= DBR_PAGE_BODY ? 2 : 0), page + at, len);
    }
}

static void random_changes_come_back(void **state)
{
    (void)state;
    struct dbr_rng rng;
    uint8_t old[DBR_PAGE_SIZE];
    uint8_t next[DBR_PAGE_SIZE];
    dbr_rng_seed(&rng, 1);
    for (int i = 0; i < 30000; i++) {
        if (i % 50 == 0) {
            dbr_rng_fill(&rng, old, sizeof(old));
            memset(old + 1000, 0, (size_t)dbr_rng_below(&rng, 3000));
            old[0] = i % 100 == 0 ? 13 : 1;
        }
        memcpy(next, old, sizeof(next));
        for (uint64_t n = dbr_rng_below(&rng, 6); n > 0; n--) {
            change_some(&rng, next);
        }
        check(i % 10 == 0 ? NULL : old, next, DBR_PAGE_DELTA_MAX);
    }
    check(old, old, 0);
}

/* What SQLite does to a page of rows when one comes into their middle, or goes. */
static void a_row_costs_little_more_than_its_bytes(void **state)
{
    (void)state;
    static const char *const works[] = {
        "INSERT INTO t VALUES(101, printf('%.*c', 90, 'n'))",
        "DELETE FROM t WHERE a = 40", "UPDATE t SET b = upper(b) WHERE a = 60",
        "INSERT INTO t VALUES(35, 'in between')"};
    struct db_fixture f;
    struct vfs_file *file = NULL;
    uint8_t old[DBR_PAGE_SIZE];
    uint8_t next[DBR_PAGE_SIZE];
    db_open(&f);
    assert_int_equal(
        dbr_builtin_exec(f.db, "CREATE TABLE t(a INTEGER PRIMARY KEY, b);"
                               "WITH r(i) AS (SELECT 2 UNION ALL SELECT i + 2 FROM r "
                               "WHERE i < 100) INSERT INTO t SELECT i, 'row ' || i || "
                               "' of fifty' FROM r"),
        SQLITE_OK);
    assert_int_equal(
        sqlite3_file_control(f.db->sql, "main", SQLITE_FCNTL_FILE_POINTER, &file),
        SQLITE_OK);
    for (size_t i = 0; i < DBR_COUNT(works); i++) {
        assert_int_equal(
            file->base.pMethods->xRead(&file->base, old, DBR_PAGE_SIZE, DBR_PAGE_SIZE),
            SQLITE_OK);
        assert_int_equal(dbr_builtin_exec(f.db, works[i]), SQLITE_OK);
        assert_int_equal(
            file->base.pMethods->xRead(&file->base, next, DBR_PAGE_SIZE, DBR_PAGE_SIZE),
            SQLITE_OK);
        assert_memory_not_equal(old, next, DBR_PAGE_BODY);
        check(old, next, 130);
    }
    check(next, next, 0);
    db_close(&f);
}

/* Kind 3, which the encoder does not use yet. */
static void bytes_of_pages_nearby(void **state)
{
    (void)state;
    static const uint8_t change[] = {2 << 2 | 0, 3 << 2 | 3, 5,
                                     /* 4088 + 6: the second page's */
                                     4 << 2 | 3, 0xfe, 0x1f, 1 << 2 | 1, 'x'};
    uint8_t pages[2][DBR_PAGE_SIZE];
    uint8_t old[DBR_PAGE_SIZE];
    uint8_t next[DBR_PAGE_SIZE];
    struct dbr_page_near near = {.pages = {pages[0], pages[1]}, .n = 2};
    memset(old, 'o', sizeof(old));
    memset(pages[0], 'a', sizeof(pages[0]));
    memset(pages[1], 'b', sizeof(pages[1]));
    assert_int_equal(
        dbr_page_delta_decode(next, old, &near, dbr_bytes(change, sizeof(change))), 0);
    assert_memory_equal(next, "ooaaabbbbxoo", 12);
    near.n = 1;
    assert_int_equal(
        dbr_page_delta_decode(next, old, &near, dbr_bytes(change, sizeof(change))),
        DEBROS_EPROTO);
}

static void what_is_no_change_is_refused(void **state)
{
    (void)state;
    static const struct {
        uint8_t bytes[4];
        size_t len;
    } wrong[] = {
        {{0}, 1},                      /* nothing */
        {{5 << 2 | 1, 'a', 'b'}, 3},   /* fewer bytes than it says */
        {{0x80}, 1},                   /* half a number */
        {{0xe4, 0x7f}, 2},             /* 4089 bytes stay */
        {{9 << 2 | 2, 0xf0, 0x1f}, 3}, /* from behind the old page's end */
        {{9 << 2 | 3, 0}, 2},          /* there is no page nearby */
    };
    const struct dbr_page_near near = {.n = 0};
    uint8_t old[DBR_PAGE_SIZE] = {0};
    uint8_t next[DBR_PAGE_SIZE];
    for (size_t i = 0; i < DBR_COUNT(wrong); i++) {
        assert_int_equal(dbr_page_delta_decode(next, old, &near,
                                               dbr_bytes(wrong[i].bytes, wrong[i].len)),
                         DEBROS_EPROTO);
    }
    const uint8_t moved[] = {9 << 2 | 2, 0};
    assert_int_equal(dbr_page_delta_decode(next, old, &near, dbr_bytes(moved, 2)), 0);
    assert_int_equal(dbr_page_delta_decode(next, NULL, &near, dbr_bytes(moved, 2)),
                     DEBROS_EPROTO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_changes_come_back),
        cmocka_unit_test(a_row_costs_little_more_than_its_bytes),
        cmocka_unit_test(bytes_of_pages_nearby),
        cmocka_unit_test(what_is_no_change_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "db/dedup/saved_answers.h"

#include "dedup_fixture.h"

static const char other[] = "somebody else...";

/* Its answer is the number itself. */
static void save(struct dbr_db *db, const char *client, uint64_t seq, uint64_t confirmed)
{
    struct dbr_sql_key key = {.seq = seq};
    memcpy(key.client, client, sizeof(key.client));
    assert_int_equal(
        dbr_saved_answers_add(db, &key, confirmed, dbr_bytes(&seq, sizeof(seq))),
        SQLITE_OK);
}

static bool has(struct dbr_db *db, const char *client, uint64_t seq)
{
    struct dbr_sql_key key = {.seq = seq};
    sqlite3_stmt *stmt = NULL;
    debros_bytes reply = {0};
    memcpy(key.client, client, sizeof(key.client));
    int rc = dbr_saved_answers_find(db, &key, &reply, &stmt);
    if (rc == SQLITE_ROW) {
        assert_int_equal(reply.len, sizeof(seq));
        assert_memory_equal(reply.data, &seq, sizeof(seq));
    } else {
        assert_int_equal(rc, SQLITE_DONE);
    }
    assert_int_equal(sqlite3_reset(stmt), SQLITE_OK);
    return rc == SQLITE_ROW;
}

static void an_answer_is_found_by_its_request(void **state)
{
    (void)state;
    struct db_fixture f;
    db_open(&f);
    assert_false(has(f.db, dedup_one, 7)); /* there is no table */
    save(f.db, dedup_one, 7, 0);
    save(f.db, dedup_one, 7, 0); /* it was forgotten, and ran once more */
    assert_true(has(f.db, dedup_one, 7));
    assert_false(has(f.db, dedup_one, 8));
    assert_false(has(f.db, other, 7));
    db_close(&f);
}

static void a_transaction_that_is_undone_takes_it_along(void **state)
{
    (void)state;
    struct db_fixture f;
    db_open(&f);
    for (uint64_t i = 1; i <= 2; i++) { /* the first one also takes the table */
        assert_int_equal(dbr_builtin_run(f.db, DBR_BUILTIN_BEGIN), SQLITE_OK);
        save(f.db, dedup_one, i, 0);
        assert_true(has(f.db, dedup_one, i));
        assert_int_equal(dbr_builtin_run(f.db, DBR_BUILTIN_ROLLBACK), SQLITE_OK);
        assert_false(has(f.db, dedup_one, i));
        save(f.db, dedup_one, 9, 0);
    }
    assert_true(has(f.db, dedup_one, 9));
    db_close(&f);
}

static void what_the_client_has_goes(void **state)
{
    (void)state;
    struct db_fixture f;
    db_open(&f);
    save(f.db, other, 1, 1);
    for (uint64_t i = 1; i <= 4; i++) {
        save(f.db, dedup_one, i, 1);
    }
    save(f.db, dedup_one, 5, 4);
    assert_false(has(f.db, dedup_one, 3));
    assert_true(has(f.db, dedup_one, 4));
    assert_true(has(f.db, dedup_one, 5));
    assert_true(has(f.db, other, 1));
    db_close(&f);
}

static void the_oldest_make_room(void **state)
{
    (void)state;
    struct db_fixture f;
    char n[64];
    db_open(&f);
    assert_int_equal(dbr_builtin_run(f.db, DBR_BUILTIN_BEGIN), SQLITE_OK);
    for (uint64_t i = 1; i <= DBR_SAVED_ANSWERS_MAX + 3; i++) {
        save(f.db, i % 2 == 0 ? dedup_one : other, i, 0);
    }
    f.db->trusted = true;
    assert_string_equal(db_ask(f.db, "SELECT count(*) FROM _debros_answers", n), "4096");
    f.db->trusted = false;
    assert_false(has(f.db, other, 3));
    assert_true(has(f.db, dedup_one, 4));
    assert_int_equal(dbr_builtin_run(f.db, DBR_BUILTIN_COMMIT), SQLITE_OK);
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_is_found_by_its_request),
        cmocka_unit_test(a_transaction_that_is_undone_takes_it_along),
        cmocka_unit_test(what_the_client_has_goes),
        cmocka_unit_test(the_oldest_make_room),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

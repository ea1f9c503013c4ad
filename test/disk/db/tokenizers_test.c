#include "db/tokenizers.h"

#include "db_fixture.h"

static int run(struct db_fixture *f, const char *sql)
{
    return sqlite3_exec(f->db->sql, sql, NULL, NULL, NULL);
}

static void an_option_without_a_value_is_an_error(void **state)
{
    static const char *const faulty[] = {
        "CREATE VIRTUAL TABLE p USING fts5(a, tokenize='trigram case_sensitive')",
        "CREATE VIRTUAL TABLE p USING fts5(a, tokenize=\"trigram case_sensitive 1 "
        "case_sensitive\")",
        "CREATE VIRTUAL TABLE p USING fts5(a, tokenize='porter trigram case_sensitive')",
    };
    struct db_fixture f;
    (void)state;
    db_open(&f);
    for (size_t i = 0; i < DBR_COUNT(faulty); i++) {
        assert_int_equal(run(&f, faulty[i]) & 0xff, SQLITE_ERROR);
    }
    db_close(&f);
}

static void trigrams_are_found(void **state)
{
    char out[64];
    struct db_fixture f;
    (void)state;
    db_open(&f);
    assert_int_equal(
        run(&f, "CREATE VIRTUAL TABLE p USING fts5(a, tokenize='trigram');"
                "CREATE VIRTUAL TABLE q USING fts5(a, tokenize='trigram "
                "case_sensitive 1');"
                "INSERT INTO p VALUES('Solaris'); INSERT INTO q SELECT a FROM p"),
        SQLITE_OK);
    assert_string_equal(db_ask(f.db, "SELECT count(*) FROM p('LAR')", out), "1");
    assert_string_equal(db_ask(f.db, "SELECT count(*) FROM q('LAR')", out), "0");
    assert_string_equal(db_ask(f.db, "SELECT count(*) FROM q('lar')", out), "1");
    db_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_option_without_a_value_is_an_error),
        cmocka_unit_test(trigrams_are_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

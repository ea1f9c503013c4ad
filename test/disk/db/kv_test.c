#include "store/fixture.h"

#include <stdio.h>

static debros_value blob(const char *text)
{
    return (debros_value){.type = DEBROS_BLOB, .as.bytes = dbr_bytes(text, strlen(text))};
}

/* One entry writes a key twice: who has read the first version must not pass for up to
 * date. */
static void each_write_has_a_version_of_its_own(void **state)
{
    (void)state;
    debros_value params[] = {blob("k"), blob("v")};
    const debros_statement put[] = {{DBR_COMMAND(DBR_CMD_KV_PUT), params, 2},
                                    {DBR_COMMAND(DBR_CMD_KV_PUT), params, 2}};
    struct fixture f;
    fixture_init_default(&f);
    struct dbr_sql_transaction t[] = {fixture_transaction(&f, "default", put, 2),
                                      fixture_transaction(&f, "default", put, 1)};
    assert_int_equal(fixture_apply(&f, fixture_entry(f.index + 1, t, 2)), 0);
    const struct dbr_apply_outcome *first = f.job->outcomes;
    debros_bytes versions[] = {first->reply->results[0].cells[0].as.bytes,
                               first->reply->results[1].cells[0].as.bytes,
                               first->next->reply->results[0].cells[0].as.bytes};
    for (int i = 0; i < 3; i++) {
        assert_int_equal(versions[i].len, 12);
        assert_false(dbr_bytes_equal(versions[i], versions[(i + 1) % 3]));
    }
    fixture_finish(&f);
}

/* Prepared once for a request that may, it is not there for one that may not. */
static void its_own_words_are_refused_as_sql(void **state)
{
    (void)state;
    debros_value key[] = {blob("k")};
    const debros_statement named = {DBR_COMMAND(DBR_CMD_KV_DELETE), key, 1};
    const debros_statement text = {"DELETE FROM _debros_kv WHERE key = ?1", key, 1};
    struct fixture f;
    fixture_init_default(&f);
    assert_int_equal(fixture_exec_list(&f, "default", &named, 1)->status, 0);
    assert_int_equal(fixture_exec_list(&f, "default", &text, 1)->status, DEBROS_EACCES);
    fixture_must(&f, "default", "CREATE TABLE t(a)");
    assert_int_equal(fixture_exec_list(&f, "default", &named, 1)->status, 0);
    fixture_finish(&f);
}

static void old_rules_know_no_names(void **state)
{
    (void)state;
    debros_value params[] = {blob("k"), blob("v")};
    const debros_statement put = {DBR_COMMAND(DBR_CMD_KV_PUT), params, 2};
    struct fixture f;
    fixture_init_default(&f);
    f.feature_level = DBR_FEATURE_FIRST;
    assert_int_equal(fixture_exec_list(&f, "default", &put, 1)->status, DEBROS_ESQL);
    f.feature_level = DBR_FEATURE_KNOWN;
    assert_int_equal(fixture_exec_list(&f, "default", &put, 1)->status, 0);
    fixture_finish(&f);
}

/* ---- What expires ---------------------------------------------------------------------
 */

static debros_value number(int64_t n)
{
    return (debros_value){.type = DEBROS_INTEGER, .as.integer = n};
}

static int exec(struct fixture *f, const char *name, debros_value *params, size_t n)
{
    const debros_statement statement = {name, params, n};
    return fixture_exec_list(f, "default", &statement, 1)->status;
}

static int put_for(struct fixture *f, const char *key, int64_t ttl_ms)
{
    debros_value params[] = {blob(key), blob("v"), number(ttl_ms)};
    return exec(f, DBR_COMMAND(DBR_CMD_KV_PUT_TTL), params, 3);
}

static int put(struct fixture *f, const char *key)
{
    debros_value params[] = {blob(key), blob("v")};
    return exec(f, DBR_COMMAND(DBR_CMD_KV_PUT), params, 2);
}

/* "KEY LEFT;" of all keys, LEFT without its last three digits. */
static const char *list(struct fixture *f)
{
    static char text[256];
    debros_value params[] = {blob(""), blob(""), blob("\xff"), number(100), number(0)};
    const debros_statement statement = {DBR_COMMAND(DBR_CMD_KV_LIST), params, 5};
    struct dbr_query_job *job = dbr_query_job_create(1, "default", &statement);
    dbr_store_query(f->store, job, 0);
    assert_int_equal(job->reply->status, 0);
    const debros_result *rows = &job->reply->results[0];
    text[0] = '\0';
    for (size_t i = 0; i < rows->n_rows; i++) {
        const debros_value *row = &rows->cells[i * rows->n_columns];
        bool ends = rows->n_columns == 4 && row[3].type == DEBROS_INTEGER;
        size_t at = strlen(text);
        snprintf(text + at, sizeof(text) - at, "%.*s %lld;", (int)row[0].as.bytes.len,
                 (const char *)row[0].as.bytes.data,
                 ends ? (long long)row[3].as.integer / 1000 : -1);
    }
    dbr_query_job_destroy(job);
    return text;
}

static void expire(struct fixture *f, int64_t by_ms)
{
    debros_value params[] = {number(by_ms), number(2)};
    assert_int_equal(exec(f, DBR_COMMAND(DBR_CMD_KV_EXPIRE), params, 2), 0);
}

/* The clock is that of the entry, FIXTURE_CLOCK further with each. */
static void keys_end_in_order_and_never_before(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    uint64_t begin = FIXTURE_CLOCK * (f.index + 1);
    assert_int_equal(put_for(&f, "c", 30000), 0);
    assert_int_equal(put_for(&f, "a", 10000), 0);
    assert_int_equal(put_for(&f, "b", 10000), 0);
    assert_int_equal(put(&f, "d"), 0);
    assert_true(f.job->report.expiry.due_ms == begin + 11000);
    assert_true(f.job->report.expiry.clock_ms == begin + 2000);
    assert_string_equal(f.job->report.expiry.ns, "default");
    assert_string_equal(list(&f), "a 8;b 9;c 27;d -1;");
    expire(&f, INT64_MAX); /* whoever says so: the entry's clock counts */
    assert_string_equal(list(&f), "a 7;b 8;c 26;d -1;");
    fixture_reopen(&f);
    f.index += 100;
    expire(&f, (int64_t)begin + 11999);
    assert_string_equal(list(&f), "b 0;c 0;d -1;");
    expire(&f, INT64_MAX);
    assert_string_equal(list(&f), "d -1;");
    assert_true(f.job->report.expiry.due_ms == 0);
    fixture_finish(&f);
}

static void each_write_says_anew_how_long(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    assert_int_equal(put_for(&f, "k", 10000), 0);
    assert_int_equal(put(&f, "k"), 0);
    assert_string_equal(list(&f), "k -1;");
    debros_value touch[] = {blob("k"), number(20000), {.type = DEBROS_NULL}};
    assert_int_equal(exec(&f, DBR_COMMAND(DBR_CMD_KV_TOUCH), touch, 3), 0);
    assert_string_equal(list(&f), "k 20;");
    touch[1].type = DEBROS_NULL;
    touch[2] = blob("another vers");
    assert_int_equal(exec(&f, DBR_COMMAND(DBR_CMD_KV_TOUCH), touch, 3), 0);
    assert_string_equal(list(&f), "k 19;");
    touch[2].type = DEBROS_NULL;
    assert_int_equal(exec(&f, DBR_COMMAND(DBR_CMD_KV_TOUCH), touch, 3), 0);
    assert_string_equal(list(&f), "k -1;");
    fixture_finish(&f);
}

/* What 0.2 has written goes on, and can expire from then on. Its members' entries may
 * still come behind the first by newer rules. */
static void an_older_table_is_extended(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    f.feature_level = DBR_FEATURE_DATES;
    assert_int_equal(put(&f, "old"), 0);
    assert_string_equal(list(&f), "old -1;");
    assert_int_equal(put_for(&f, "new", 10000), DEBROS_ESQL);
    f.feature_level = DBR_FEATURE_KNOWN;
    assert_int_equal(put_for(&f, "new", 10000), 0);
    assert_int_equal(put_for(&f, "old", 10000), 0);
    assert_string_equal(list(&f), "new 9;old 10;");
    f.feature_level = DBR_FEATURE_DATES;
    assert_int_equal(put(&f, "old"), 0);
    assert_string_equal(list(&f), "new 9;old -1;");
    fixture_reopen(&f);
    assert_string_equal(list(&f), "new 9;old -1;");
    fixture_finish(&f);
}

static void its_functions_are_not_for_sql(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    assert_int_equal(fixture_exec(&f, "default", "SELECT debros_clock()")->status,
                     DEBROS_EACCES);
    assert_int_equal(fixture_query(&f, "default", "SELECT debros_left(1)")->status,
                     DEBROS_EACCES);
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_write_has_a_version_of_its_own),
        cmocka_unit_test(its_own_words_are_refused_as_sql),
        cmocka_unit_test(old_rules_know_no_names),
        cmocka_unit_test(keys_end_in_order_and_never_before),
        cmocka_unit_test(each_write_says_anew_how_long),
        cmocka_unit_test(an_older_table_is_extended),
        cmocka_unit_test(its_functions_are_not_for_sql),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "store/fixture.h"

static debros_value blob(const char *text)
{
    return (debros_value){.type = DEBROS_BLOB, .as.bytes = dbr_bytes(text, strlen(text))};
}

static const struct dbr_change *only_change(const struct fixture *f)
{
    assert_non_null(f->job->changes.first);
    assert_ptr_equal(f->job->changes.first, f->job->changes.last);
    return f->job->changes.first;
}

static void assert_change(const struct dbr_change *c, const char *ns, const char *key,
                          const char *value)
{
    assert_non_null(c);
    assert_string_equal(c->ns, ns);
    assert_true(dbr_bytes_equal(c->key, dbr_bytes_str(key)));
    assert_int_equal(c->is_deletion, value == NULL);
    if (value != NULL) {
        assert_true(dbr_bytes_equal(c->value, dbr_bytes_str(value)));
    }
}

static void each_change_is_told_in_its_place(void **state)
{
    (void)state;
    debros_value a1[] = {blob("a"), blob("1")};
    debros_value b2[] = {blob("b"), blob("")};
    const debros_statement statements[] = {
        {DBR_COMMAND(DBR_CMD_KV_DELETE), b2, 1}, /* is not there */
        {DBR_COMMAND(DBR_CMD_KV_PUT), a1, 2},
        {DBR_COMMAND(DBR_CMD_KV_DELETE), a1, 1},
        {DBR_COMMAND(DBR_CMD_KV_CREATE), b2, 2},
        {DBR_COMMAND(DBR_CMD_KV_CREATE), b2, 2}, /* is there */
        {DBR_COMMAND(DBR_CMD_KV_TAKE), b2, 1}};
    struct fixture f;
    fixture_init_default(&f);
    struct dbr_sql_transaction t = fixture_transaction(&f, "default", statements, 6);
    uint64_t index = f.index + 1;
    assert_int_equal(fixture_apply(&f, fixture_entry(index, &t, 1)), 0);
    const struct dbr_change *c = f.job->changes.first;
    assert_change(c, "default", "a", "1");
    assert_change(c->next, "default", "a", NULL);
    assert_change(c->next->next, "default", "b", "");
    assert_change(c->next->next->next, "default", "b", NULL);
    assert_ptr_equal(c->next->next->next, f.job->changes.last);
    for (; c->next != NULL; c = c->next) {
        assert_true(dbr_moment_compare(c->at, c->next->at) < 0);
        assert_true(dbr_moment_compare(dbr_moment_after(index - 1), c->at) < 0);
    }
    assert_true(dbr_moment_compare(c->at, dbr_moment_after(index)) < 0);
    fixture_finish(&f);
}

/* A watch gets the version that the writer gets. */
static void each_way_to_write_is_told(void **state)
{
    (void)state;
    uint8_t version[DBR_MOMENT_SIZE];
    struct fixture f;
    fixture_init_default(&f);
    f.feature_level = DBR_FEATURE_KNOWN;
    const debros_value number = {DEBROS_INTEGER, .as.integer = 5000};
    const debros_value last = {DEBROS_BLOB, .as.bytes = {version, DBR_KV_VERSION_SIZE}};
    const struct {
        enum dbr_command_type type;
        debros_value params[4];
        size_t n;
        const char *told; /* NULL: nothing */
    } steps[] = {{DBR_CMD_KV_CREATE_TTL, {blob("k"), blob("1"), number}, 3, "1"},
                 {DBR_CMD_KV_CAS, {blob("k"), blob("2"), last}, 3, "2"},
                 {DBR_CMD_KV_CAS, {blob("other"), blob("x"), last}, 3, NULL},
                 {DBR_CMD_KV_CAS_TTL, {blob("k"), blob("3"), number, last}, 4, "3"},
                 {DBR_CMD_KV_TOUCH, {blob("k"), number, last}, 3, NULL},
                 {DBR_CMD_KV_PUT_TTL, {blob("k"), blob("4"), number}, 3, "4"},
                 {DBR_CMD_KV_ADD, {blob("k"), number}, 2, "5004"},
                 {DBR_CMD_KV_PUT, {blob("k"), blob("text")}, 2, "text"},
                 {DBR_CMD_KV_ADD, {blob("k"), number}, 2, NULL}};
    for (size_t i = 0; i < DBR_COUNT(steps); i++) {
        debros_statement s = {DBR_COMMAND(steps[i].type), steps[i].params, steps[i].n};
        const struct dbr_sql_reply *reply = fixture_exec_list(&f, "default", &s, 1);
        assert_int_equal(reply->status, 0);
        if (steps[i].told == NULL) {
            assert_null(f.job->changes.first);
            continue;
        }
        const debros_result *rows = &reply->results[0];
        assert_change(only_change(&f), "default", "k", steps[i].told);
        assert_int_equal(rows->n_rows, 1);
        assert_string_equal(rows->columns[rows->n_columns - 1], "version");
        assert_true(dbr_bytes_equal(rows->cells[rows->n_columns - 1].as.bytes,
                                    dbr_moment_write(only_change(&f)->at, version)));
    }
    fixture_finish(&f);
}

/* The first transaction fails behind its write, the second does not. */
static void what_is_rolled_back_is_not_told(void **state)
{
    (void)state;
    debros_value a[] = {blob("a"), blob("1")};
    debros_value b[] = {blob("b"), blob("2")};
    const debros_statement bad[] = {{DBR_COMMAND(DBR_CMD_KV_PUT), a, 2},
                                    {"INSERT INTO nowhere VALUES(1)"}};
    const debros_statement good = {DBR_COMMAND(DBR_CMD_KV_PUT), b, 2};
    struct fixture f;
    fixture_init_default(&f);
    struct dbr_sql_transaction t[] = {fixture_transaction(&f, "default", bad, 2),
                                      fixture_transaction(&f, "default", &good, 1)};
    assert_int_equal(fixture_apply(&f, fixture_entry(f.index + 1, t, 2)), 0);
    assert_int_equal(f.job->outcomes->reply->status, DEBROS_ESQL);
    assert_change(only_change(&f), "default", "b", "2");
    fixture_finish(&f);
}

/* The statement that fails comes last. */
static void write_anything(struct fixture *f, struct dbr_rng *rng)
{
    const debros_value pair[] = {blob("k"), blob("v")};
    const debros_statement kinds[] = {{DBR_COMMAND(DBR_CMD_KV_PUT), pair, 2},
                                      {DBR_COMMAND(DBR_CMD_KV_CREATE), pair, 2},
                                      {DBR_COMMAND(DBR_CMD_KV_DELETE), pair, 1},
                                      {DBR_COMMAND(DBR_CMD_KV_TAKE), pair, 1},
                                      {"CREATE TABLE IF NOT EXISTS t(n)"},
                                      {"DROP TABLE IF EXISTS t"}};
    debros_statement all[2][3];
    struct dbr_sql_transaction t[2];
    for (size_t i = 0; i < 2; i++) {
        all[i][0] = kinds[dbr_rng_below(rng, DBR_COUNT(kinds))];
        all[i][1] = kinds[dbr_rng_below(rng, DBR_COUNT(kinds))];
        all[i][2] = (debros_statement){"INSERT INTO nowhere VALUES(1)"};
        t[i] = fixture_transaction(f, "default", all[i], 1 + dbr_rng_below(rng, 3));
    }
    size_t n = 1 + dbr_rng_below(rng, 2);
    assert_int_equal(fixture_apply(f, fixture_entry(++f->index, t, n)), 0);
}

static void a_copy_from_the_changes_stays_equal(void **state)
{
    (void)state;
    const debros_value pair[] = {blob("k"), blob("v")};
    const debros_statement put = {DBR_COMMAND(DBR_CMD_KV_PUT), pair, 2};
    const debros_statement get = {DBR_COMMAND(DBR_CMD_KV_GET), pair, 1};
    struct fixture f;
    struct dbr_rng rng;
    bool has_key = true;
    dbr_rng_seed(&rng, 1);
    fixture_init_default(&f);
    assert_int_equal(fixture_exec_list(&f, "default", &put, 1)->status, 0);
    for (int i = 0; i < 400; i++) {
        if (dbr_rng_below(&rng, 5) == 0) {
            fixture_reopen(&f);
        }
        write_anything(&f, &rng);
        for (const struct dbr_change *c = f.job->changes.first; c != NULL; c = c->next) {
            has_key = !c->is_deletion;
        }
        const struct dbr_sql_reply *reply = fixture_exec_list(&f, "default", &get, 1);
        assert_string_equal(reply->detail, "");
        assert_int_equal(reply->results->n_rows, has_key);
    }
    fixture_finish(&f);
}

static void sql_can_tell_nothing(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    debros_statement lie = {"SELECT debros_changed(x'61')"};
    assert_int_equal(fixture_exec_list(&f, "default", &lie, 1)->status, DEBROS_EACCES);
    assert_null(f.job->changes.first);
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_change_is_told_in_its_place),
        cmocka_unit_test(each_way_to_write_is_told),
        cmocka_unit_test(what_is_rolled_back_is_not_told),
        cmocka_unit_test(a_copy_from_the_changes_stays_equal),
        cmocka_unit_test(sql_can_tell_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

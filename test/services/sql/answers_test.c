#include "sql/write/answers.h"

#include "test.h"

static struct dbr_answers answers;

static int set_up(void **state)
{
    (void)state;
    dbr_answers_init(&answers);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    dbr_answers_finish(&answers);
    assert_null(answers.clients);
    assert_int_equal(answers.pool.used, 0);
    return 0;
}

static struct dbr_sql_key key_of(uint8_t client, uint64_t seq)
{
    return (struct dbr_sql_key){.client = {client}, .seq = seq};
}

static const char *ns = "a";

/* One row with one text of `len` bytes. */
static void keep(uint8_t client, uint64_t seq, size_t len, dbr_time now)
{
    static uint8_t text[DBR_ANSWERS_CLIENT_SIZE];
    static const char *const names[] = {"a"};
    const debros_value cell = {.type = DEBROS_TEXT, .as.bytes = dbr_bytes(text, len)};
    debros_result result = {.columns = names,
                            .types = names,
                            .cells = &cell,
                            .n_columns = 1,
                            .n_rows = 1,
                            .rows_affected = (int64_t)seq};
    struct dbr_sql_reply reply = {
        .detail = "", .index = 7, .results = &result, .n_results = 1};
    struct dbr_sql_key key = key_of(client, seq);
    dbr_answers_keep(&answers, &key, ns, &reply, now);
}

/* How many bytes its text has; -1: it is not there. */
static int64_t find(uint8_t client, uint64_t seq)
{
    struct dbr_sql_key key = key_of(client, seq);
    struct dbr_sql_reply *reply = dbr_answers_find(&answers, &key);
    int64_t len = -1;
    if (reply != NULL) {
        assert_int_equal(reply->index, 7);
        assert_int_equal(reply->results[0].rows_affected, seq);
        len = (int64_t)reply->results[0].cells[0].as.bytes.len;
    }
    dbr_sql_reply_destroy(reply);
    return len;
}

static void an_answer_is_given_until_it_is_confirmed(void **state)
{
    (void)state;
    keep(1, 4, 40, 0);
    keep(1, 5, 50, 0);
    keep(2, 4, 60, 0);
    assert_int_equal(find(1, 4), 40);
    assert_int_equal(find(1, 4), 40);
    assert_int_equal(find(1, 6), -1);
    assert_int_equal(find(3, 4), -1);
    dbr_answers_confirm(&answers, key_of(1, 0).client, 5);
    assert_int_equal(find(1, 4), -1);
    assert_int_equal(find(1, 5), 50);
    assert_int_equal(find(2, 4), 60);
    dbr_answers_confirm(&answers, key_of(1, 0).client, 100);
    dbr_answers_confirm(&answers, key_of(3, 0).client, 100);
    assert_int_equal(find(1, 5), -1);
}

static void the_oldest_of_a_client_make_room(void **state)
{
    (void)state;
    size_t third = DBR_ANSWERS_CLIENT_SIZE / 3;
    keep(2, 1, third, 0);
    for (uint64_t seq = 1; seq <= 3; seq++) {
        keep(1, seq, third, 0);
    }
    assert_int_equal(find(1, 1), -1);
    assert_int_equal(find(1, 3), third);
    assert_int_equal(find(2, 1), third);
    keep(1, 4, DBR_ANSWERS_CLIENT_SIZE, 0); /* with what is around it, too large */
    assert_int_equal(find(1, 4), -1);
    assert_int_equal(find(1, 3), third);
}

static void the_oldest_of_a_namespace_make_room(void **state)
{
    (void)state;
    size_t half = DBR_ANSWERS_CLIENT_SIZE / 2;
    ns = "other";
    keep(99, 1, half, 0);
    ns = "a";
    for (int client = 0; client < 40; client++) {
        keep((uint8_t)client, 1, half, 0);
        assert_true(answers.pool.used <= DBR_ANSWERS_SIZE / 2 + half);
    }
    assert_int_equal(find(0, 1), -1);
    assert_int_equal(find(39, 1), half);
    assert_true(answers.pool.used > DBR_ANSWERS_SIZE / 4);
    assert_int_equal(find(99, 1), half);
}

static void what_nobody_waits_for_any_more_goes(void **state)
{
    (void)state;
    keep(1, 1, 10, 5);
    keep(2, 1, 10, 5 + DBR_ANSWERS_MS - 1);
    assert_int_equal(find(1, 1), 10);
    keep(3, 1, 10, 5 + DBR_ANSWERS_MS);
    assert_int_equal(find(1, 1), -1);
    assert_int_equal(find(2, 1), 10);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_answer_is_given_until_it_is_confirmed),
        TEST(the_oldest_of_a_client_make_room),
        TEST(the_oldest_of_a_namespace_make_room),
        TEST(what_nobody_waits_for_any_more_goes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

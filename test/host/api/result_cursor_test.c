/* Results of any size through the public API: at a node and at a light client. */

#include "runtime/node.h"
#include "harness.h"
#include "sample.h"
#include "store/internal.h"

static struct harness_pair pair;
static debros_node *node;
static debros_node *client;

/* 30,000 rows, some 3 MB. */
#define ROWS 30000
#define TEXT "SELECT n, pad FROM big ORDER BY n"

static int set_up(void **state)
{
    (void)state;
    harness_pair_make(&pair);
    node = pair.node;
    client = pair.client;
    assert_int_equal(
        harness_exec(node, "CREATE TABLE big AS WITH RECURSIVE c(n) AS (SELECT 1 UNION "
                           "ALL SELECT n + 1 FROM c WHERE n < 30000) SELECT n, "
                           "printf('%090d', n) AS pad FROM c"),
        0);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    harness_pair_end(&pair);
    return 0;
}

static debros_feed open_stream(debros_node *at, debros_stream req)
{
    assert_int_equal(debros_sql_stream(at, &req, NULL), 0);
    assert_int_equal(debros_wait(at, &req.base), 0);
    assert_true(req.index > 0);
    debros_feed feed = req.feed;
    debros_release(at, &req.base);
    assert_int_not_equal(feed, 0);
    return feed;
}

static debros_feed begin(debros_node *at, const char *sql, enum debros_level level)
{
    const debros_statement statement = {.sql = sql};
    return open_stream(at, (debros_stream){.statement = &statement, .level = level});
}

/* Follows the rows by their first column. */
static void count_rows(const debros_result *rows, int64_t *n)
{
    assert_int_equal(rows->n_columns, 2);
    assert_string_equal(rows->columns[0], "n");
    for (size_t i = 0; i < rows->n_rows; i++) {
        assert_int_equal(rows->cells[2 * i].as.integer, ++*n);
        assert_int_equal(rows->cells[2 * i + 1].as.bytes.len, 90);
    }
}

static const debros_event *next(debros_node *at, debros_feed feed)
{
    const debros_event *event;
    assert_int_equal(debros_next(at, feed, &event, 20000), 0);
    return event;
}

static void expect_all(debros_node *at, debros_feed feed, int64_t n)
{
    const debros_event *event;
    size_t parts = 0;
    while ((event = next(at, feed))->type == DEBROS_EVENT_ROWS) {
        count_rows(event->rows, &n);
        parts++;
    }
    assert_int_equal(event->type, DEBROS_EVENT_CLOSED);
    assert_int_equal(event->status, 0);
    assert_int_equal(n, ROWS);
    assert_true(parts > 5);
}

/* Answers run on the node's thread and on readers': it takes a moment. */
static void expect_cursors(bool are_there)
{
    struct dbr_cursors *cursors = &node->store->cursors;
    bool found = !are_there;
    for (int i = 0; i < 2000 && found != are_there; i++) {
        harness_sleep_ms(5);
        dbr_mutex_lock(&cursors->lock);
        found = cursors->list != NULL;
        dbr_mutex_unlock(&cursors->lock);
    }
    assert_int_equal(found, are_there);
}

static void all_rows_come_once_and_in_order(void **state)
{
    (void)state;
    for (int level = DEBROS_LINEARIZABLE; level <= (int)DEBROS_AUTO; level++) {
        expect_all(node, begin(node, TEXT, (enum debros_level)level), 0);
    }
    expect_all(client, begin(client, TEXT, DEBROS_LINEARIZABLE), 0);
    expect_all(client, begin(client, TEXT, DEBROS_NONE), 0);
    expect_cursors(false);
}

static void parameters_are_bound_until_the_end(void **state)
{
    (void)state;
    char text[] = "30000";
    const debros_value params[] = {
        {.type = DEBROS_INTEGER, .as.integer = 10},
        {.type = DEBROS_TEXT, .as.bytes = {(const uint8_t *)text, 5}}};
    const debros_statement statement = {
        "SELECT n, pad FROM big WHERE n > ? AND n <= CAST(? AS INTEGER) ORDER BY n",
        params, 2};
    debros_feed feed = open_stream(client, (debros_stream){.statement = &statement});
    memset(text, '0', 5);
    expect_all(client, feed, 10);
}

/* What is written while somebody reads is not in the result. */
static void all_rows_are_of_one_state(void **state)
{
    (void)state;
    int64_t n = 0;
    debros_feed feed = begin(client, TEXT, DEBROS_LINEARIZABLE);
    count_rows(next(client, feed)->rows, &n);
    assert_int_equal(harness_exec(node, "UPDATE big SET pad = 'other' WHERE n > 10"), 0);
    expect_cursors(true);
    expect_all(client, feed, n);
    assert_int_equal(harness_exec(node, "UPDATE big SET pad = printf('%090d', n)"), 0);
}

static void who_closes_lets_the_member_go(void **state)
{
    (void)state;
    debros_node *places[] = {node, client};
    for (int i = 0; i < 2; i++) {
        int64_t n = 0;
        debros_feed feed = begin(places[i], TEXT, DEBROS_LINEARIZABLE);
        count_rows(next(places[i], feed)->rows, &n);
        expect_cursors(true);
        debros_close(places[i], feed);
        const debros_event *event = next(places[i], feed);
        assert_int_equal(event->type, DEBROS_EVENT_CLOSED);
        assert_int_equal(event->status, 0);
        expect_cursors(false);
    }
}

static void a_result_without_rows_has_columns(void **state)
{
    (void)state;
    debros_feed feed = begin(client, "SELECT n, pad FROM big WHERE n < 0", DEBROS_WEAK);
    const debros_event *event = next(client, feed);
    assert_int_equal(event->type, DEBROS_EVENT_ROWS);
    assert_int_equal(event->rows->n_rows, 0);
    assert_string_equal(event->rows->columns[1], "pad");
    assert_int_equal(next(client, feed)->type, DEBROS_EVENT_CLOSED);
}

struct seen {
    debros_node *at;
    int64_t n;
    int64_t until; /* then it closes the feed itself */
    int ended;
};

static void on_event(void *data, const debros_event *event)
{
    struct seen *seen = data;
    if (event->type == DEBROS_EVENT_CLOSED) {
        assert_int_equal(event->status, 0);
        seen->ended++;
        return;
    }
    count_rows(event->rows, &seen->n);
    if (seen->n >= seen->until) {
        debros_close(seen->at, event->feed);
    }
}

static void callbacks_get_them_and_may_close(void **state)
{
    (void)state;
    struct seen all = {.at = client, .until = INT64_MAX};
    struct seen some = {.at = client, .until = 1};
    const debros_statement statement = {.sql = TEXT};
    open_stream(client, (debros_stream){.statement = &statement,
                                        .event = on_event,
                                        .event_data = &all});
    harness_dispatch_until(client, &all.ended, 1);
    assert_int_equal(all.n, ROWS);
    open_stream(client, (debros_stream){.statement = &statement,
                                        .event = on_event,
                                        .event_data = &some});
    harness_dispatch_until(client, &some.ended, 1);
    assert_true(some.n < ROWS);
    expect_cursors(false);
}

static void expect_refusal(debros_node *at, const char *ns, const char *sql, int err)
{
    const debros_statement statement = {.sql = sql};
    debros_stream req = {.ns = ns, .statement = &statement};
    assert_int_equal(debros_sql_stream(at, &req, NULL), 0);
    assert_int_equal(debros_wait(at, &req.base), err);
    assert_non_null(req.base.detail);
    assert_int_equal(req.feed, 0);
    debros_release(at, &req.base);
}

static void what_is_wrong_is_told_at_once(void **state)
{
    (void)state;
    debros_node *places[] = {node, client};
    for (int i = 0; i < 2; i++) {
        expect_refusal(places[i], NULL, "SELECT nothing FROM nowhere", DEBROS_ESQL);
        expect_refusal(places[i], NULL, "DELETE FROM big", DEBROS_EINVAL);
        expect_refusal(places[i], NULL, "@kv.get", DEBROS_ESQL);
        expect_refusal(places[i], "nobody-made-it", "SELECT 1", DEBROS_ENOTFOUND);
    }
    debros_stream req = {0};
    assert_int_equal(debros_sql_stream(node, &req, NULL), DEBROS_EINVAL);
}

/* The error comes behind the rows that were there before it. */
static void an_error_in_the_middle_is_the_end(void **state)
{
    (void)state;
    size_t n = 0;
    const debros_event *event;
    debros_feed feed = begin(client,
                             "SELECT n, pad, abs(-9223372036854775807 - (n >= 20000)) "
                             "FROM big",
                             DEBROS_LINEARIZABLE);
    while ((event = next(client, feed))->type == DEBROS_EVENT_ROWS) {
        n += event->rows->n_rows;
    }
    assert_int_equal(event->status, DEBROS_ESQL);
    assert_non_null(strstr(event->detail, "integer overflow"));
    assert_in_range(n, 1, 19999);
    expect_cursors(false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST_THREAD_SOAK(cmocka_unit_test(all_rows_come_once_and_in_order)),
        cmocka_unit_test(parameters_are_bound_until_the_end),
        cmocka_unit_test(all_rows_are_of_one_state),
        cmocka_unit_test(who_closes_lets_the_member_go),
        cmocka_unit_test(a_result_without_rows_has_columns),
        cmocka_unit_test(callbacks_get_them_and_may_close),
        cmocka_unit_test(what_is_wrong_is_told_at_once),
        cmocka_unit_test(an_error_in_the_middle_is_the_end),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}

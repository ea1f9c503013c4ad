#include "command/codec.h"

#include "base/alloc.h"
#include "fault.h"
#include "sample.h"
#include "test.h"

static const debros_value params[] = {
    {.type = DEBROS_INTEGER, .as.integer = INT64_MIN},
    {.type = DEBROS_INTEGER, .as.integer = 0},
    {.type = DEBROS_REAL, .as.real = -0.5},
    {.type = DEBROS_NULL},
    {.type = DEBROS_TEXT, .as.bytes = {(const uint8_t *)"a\0b", 3}},
    {.type = DEBROS_TEXT, .as.bytes = {NULL, 0}},
    {.type = DEBROS_BLOB, .as.bytes = {(const uint8_t *)"\xff\0", 2}},
    {.type = DEBROS_BLOB, .as.bytes = {NULL, 0}},
};
static const debros_statement statements[] = {
    {.sql = "INSERT INTO t VALUES(?, ?)",
     .params = params,
     .n_params = DBR_COUNT(params)},
    {.sql = "DELETE FROM t"},
};
static const int32_t expect[] = {-1, 2147483647};

static struct dbr_sql_transaction sample(void)
{
    return (struct dbr_sql_transaction){.key = {.client = "0123456789abcde", .seq = 9},
                                        .ns = "default",
                                        .statements = statements,
                                        .n_statements = 2,
                                        .expect = expect};
}

static void assert_statement(const debros_statement *a, const debros_statement *b)
{
    assert_string_equal(a->sql, b->sql);
    assert_int_equal(a->n_params, b->n_params);
    for (size_t i = 0; i < a->n_params; i++) {
        assert_int_equal(a->params[i].type, b->params[i].type);
        if (a->params[i].type == DEBROS_INTEGER) {
            assert_true(a->params[i].as.integer == b->params[i].as.integer);
        } else if (a->params[i].type == DEBROS_REAL) {
            assert_true(a->params[i].as.real == b->params[i].as.real);
        } else if (a->params[i].type != DEBROS_NULL) {
            assert_true(dbr_bytes_equal(a->params[i].as.bytes, b->params[i].as.bytes));
        }
    }
}

static void assert_sample(const struct dbr_sql_transaction *t)
{
    struct dbr_sql_transaction want = sample();
    assert_memory_equal(t->key.client, want.key.client, DBR_SQL_CLIENT_SIZE);
    assert_int_equal(t->key.seq, 9);
    assert_string_equal(t->ns, "default");
    assert_int_equal(t->n_statements, 2);
    assert_statement(&t->statements[0], &statements[0]);
    assert_statement(&t->statements[1], &statements[1]);
    assert_int_equal(t->expect[0], -1);
    assert_int_equal(t->expect[1], 2147483647);
}

static void entries_are_put_together(void **state)
{
    (void)state;
    struct dbr_buf buf = {0};
    struct dbr_arena arena;
    struct dbr_sql_entry entry;
    struct dbr_sql_transaction t = sample();
    dbr_arena_init(&arena, 0);
    dbr_sql_entry_head(&buf, DBR_FEATURE_KNOWN, -5, UINT64_MAX);
    dbr_sql_entry_clock(&buf, 77);
    dbr_sql_entry_add(&buf, &t);
    t.expect = NULL;
    t.n_statements = 1;
    t.confirmed = 5;
    dbr_sql_entry_add(&buf, &t);
    assert_int_equal(dbr_sql_entry_decode(&entry, &arena, dbr_bytes(buf.data, buf.len)),
                     0);
    assert_int_equal(entry.time_ms, -5);
    assert_true(entry.seed == UINT64_MAX);
    assert_true(entry.clock_ms == 77);
    assert_int_equal(entry.n_transactions, 2);
    assert_sample(&entry.transactions[0]);
    assert_int_equal(entry.transactions[0].confirmed, 0);
    assert_int_equal(entry.transactions[1].confirmed, 5);
    assert_null(entry.transactions[1].expect);
    assert_int_equal(entry.transactions[1].n_statements, 1);
    dbr_arena_finish(&arena);
    dbr_buf_finish(&buf);
}

static void what_is_not_known_is_said(void **state)
{
    (void)state;
    struct dbr_buf newer = {0};
    struct dbr_buf field = {0};
    struct dbr_arena arena;
    struct dbr_sql_entry entry;
    struct dbr_sql_transaction t = sample();
    dbr_arena_init(&arena, 0);
    dbr_sql_entry_head(&newer, DBR_FEATURE_KNOWN + 1, 1, 2);
    dbr_sql_entry_add(&newer, &t);
    assert_int_equal(dbr_sql_entry_decode(&entry, &arena, test_view(newer)),
                     DEBROS_ESTATE);
    assert_int_equal(entry.feature_level, DBR_FEATURE_KNOWN + 1);
    /* Field 100 of the entry, a number. */
    dbr_sql_entry_head(&field, 0, 1, 2);
    dbr_sql_entry_add(&field, &t);
    dbr_buf_add(&field, "\xa0\x06\x01", 3);
    assert_int_equal(dbr_sql_entry_decode(&entry, &arena, test_view(field)),
                     DEBROS_ESTATE);
    dbr_arena_finish(&arena);
    dbr_buf_finish(&newer);
    dbr_buf_finish(&field);
}

static int decode_frame(const struct dbr_buf *buf, struct dbr_sql_frame *frame,
                        struct dbr_arena *arena)
{
    dbr_arena_init(arena, 1 << 20);
    return dbr_sql_frame_decode(frame, arena, dbr_bytes(buf->data, buf->len));
}

static void a_write_travels(void **state)
{
    (void)state;
    struct dbr_buf buf = {0};
    struct dbr_arena arena;
    struct dbr_sql_frame frame;
    struct dbr_sql_transaction t = sample();
    dbr_sql_frame_exec(&buf, 77, 5000, 1, &t);
    assert_int_equal(decode_frame(&buf, &frame, &arena), 0);
    assert_int_equal(frame.id, 77);
    assert_int_equal(frame.kind, DBR_SQL_FRAME_EXEC);
    assert_int_equal(frame.timeout_ms, 5000);
    assert_int_equal(frame.hops, 1);
    assert_sample(&frame.transaction);
    dbr_arena_finish(&arena);
    dbr_buf_finish(&buf);
}

static void a_query_travels(void **state)
{
    (void)state;
    struct dbr_buf buf = {0};
    struct dbr_arena arena;
    struct dbr_sql_frame frame;
    struct dbr_sql_read read = {"ns", statements[0], DEBROS_AUTO, 250, UINT64_MAX};
    read.group = 300;
    read.min_copied = UINT64_MAX - 1;
    dbr_sql_frame_query(&buf, 78, 1, 0, &read);
    assert_int_equal(decode_frame(&buf, &frame, &arena), 0);
    assert_int_equal(frame.kind, DBR_SQL_FRAME_QUERY);
    assert_true(frame.query.group == 300 && frame.query.min_copied == UINT64_MAX - 1);
    assert_string_equal(frame.query.ns, "ns");
    assert_int_equal(frame.query.level, DEBROS_AUTO);
    assert_int_equal(frame.query.freshness_ms, 250);
    assert_true(frame.query.min_index == UINT64_MAX);
    assert_statement(&frame.query.statement, &statements[0]);
    dbr_arena_finish(&arena);
    dbr_buf_finish(&buf);
}

static void an_answer_travels(void **state)
{
    (void)state;
    static const char *const columns[] = {"a", ""};
    static const char *const types[] = {"TEXT", ""};
    debros_result results[] = {{.columns = columns,
                                .types = types,
                                .cells = params,
                                .n_columns = 2,
                                .n_rows = 4,
                                .rows_affected = INT64_MAX,
                                .last_insert_id = INT64_MIN},
                               {.rows_affected = 3}};
    struct dbr_sql_reply reply = {
        .detail = "", .index = 12, .results = results, .n_results = 2};
    struct dbr_buf buf = {0};
    struct dbr_arena arena;
    struct dbr_sql_frame frame;
    dbr_sql_frame_reply(&buf, 79, &reply);
    assert_int_equal(decode_frame(&buf, &frame, &arena), 0);
    dbr_arena_finish(&arena); /* the reply has its own memory */
    assert_int_equal(frame.kind, DBR_SQL_FRAME_REPLY);
    assert_int_equal(frame.reply->index, 12);
    assert_int_equal(frame.reply->n_results, 2);
    const debros_result *r = &frame.reply->results[0];
    assert_string_equal(r->columns[0], "a");
    assert_string_equal(r->types[0], "TEXT");
    assert_int_equal(r->n_rows, 4);
    assert_true(r->rows_affected == INT64_MAX && r->last_insert_id == INT64_MIN);
    debros_statement got = {"", r->cells, 8};
    debros_statement want = {"", params, 8};
    assert_statement(&got, &want);
    assert_int_equal(frame.reply->results[1].n_columns, 0);
    dbr_sql_reply_destroy(frame.reply);
    dbr_buf_finish(&buf);
}

static void a_failure_travels(void **state)
{
    (void)state;
    struct dbr_sql_reply reply = {.status = DEBROS_ESQL, .detail = "words", .failed = 2};
    struct dbr_buf buf = {0};
    struct dbr_arena arena;
    struct dbr_sql_frame frame;
    dbr_sql_frame_reply(&buf, 1, &reply);
    assert_int_equal(decode_frame(&buf, &frame, &arena), 0);
    assert_int_equal(frame.reply->status, DEBROS_ESQL);
    assert_string_equal(frame.reply->detail, "words");
    assert_int_equal(frame.reply->failed, 2);
    dbr_sql_reply_destroy(frame.reply);
    dbr_arena_finish(&arena);
    dbr_buf_finish(&buf);
}

/* Short memory is never taken for a malformed entry: another replica has more. */
static void short_memory_is_told_from_malformed(void **state)
{
    (void)state;
    struct dbr_buf buf = {0};
    struct dbr_sql_transaction t = sample();
    dbr_sql_entry_head(&buf, 0, 1, 2);
    dbr_sql_entry_add(&buf, &t);
    for (size_t n = 0;; n++) {
        struct dbr_arena arena;
        struct dbr_sql_entry entry;
        dbr_arena_init(&arena, 0);
        fault_after(n);
        int err = dbr_sql_entry_decode(&entry, &arena, dbr_bytes(buf.data, buf.len));
        bool failed = fault_off();
        assert_int_equal(err, failed ? DEBROS_ENOMEM : 0);
        dbr_arena_finish(&arena);
        if (!failed) {
            break;
        }
    }
    struct dbr_buf out = {0};
    fault_after(0);
    dbr_sql_entry_add(&out, &t);
    (void)fault_off();
    assert_true(out.failed);
    dbr_buf_finish(&out);
    dbr_buf_finish(&buf);
}

/* To the byte, for an entry of our days. */
static void what_fits_into_an_entry(void **state)
{
    (void)state;
    uint8_t *bytes = dbr_calloc(1, DBR_SQL_MAX_REQUEST);
    debros_value value = {.type = DEBROS_BLOB, .as.bytes = dbr_bytes(bytes, 1u << 22)};
    debros_statement statement = {.sql = "x", .params = &value, .n_params = 1};
    struct dbr_sql_transaction transaction = {
        .key.seq = 1, .ns = "default", .statements = &statement, .n_statements = 1};
    size_t n_fit = 0;
    for (size_t less = 0; less < 100; less += test_stride(5)) {
        struct dbr_buf entry = {0};
        value.as.bytes.len = DBR_SQL_MAX_REQUEST - less;
        dbr_sql_entry_head(&entry, DBR_FEATURE_KNOWN, INT64_C(1800000000000), 1);
        dbr_sql_entry_clock(&entry, UINT64_C(1) << 41);
        dbr_sql_entry_add(&entry, &transaction);
        bool fits = entry.len <= DBR_SQL_MAX_REQUEST;
        assert_int_equal(dbr_sql_entry_fits(&transaction), fits);
        n_fit += fits;
        dbr_buf_finish(&entry);
    }
    assert_true(n_fit > 0 && n_fit < 100);
    dbr_free(bytes);
}

static void pages_of_each_length_come_back(void **state)
{
    (void)state;
    static const size_t lengths[] = {0, 1, 127, 128, 4000, 4095, 4096, 16384, 3 << 20};
    static uint8_t bytes[(3 << 20) + 1];
    for (size_t i = 0; i < sizeof(bytes); i++) {
        bytes[i] = (uint8_t)(i % 251);
    }
    for (size_t i = 0; i < DBR_COUNT(lengths) * DBR_COUNT(lengths); i++) {
        const struct dbr_sql_pages pages = {
            .ns = "shop",
            .number = 7,
            .n_pages = 9,
            .sum_after = 11,
            .changes = dbr_bytes(bytes, lengths[i / DBR_COUNT(lengths)]),
            .keys = dbr_bytes(bytes + 1, lengths[i % DBR_COUNT(lengths)])};
        struct dbr_buf encoded = {0};
        struct dbr_arena memory = {0};
        struct dbr_sql_entry entry;
        dbr_sql_entry_add_pages(&encoded, &pages);
        dbr_sql_entry_add_pages(&encoded, &pages);
        assert_int_equal(
            dbr_sql_entry_decode(&entry, &memory, dbr_bytes(encoded.data, encoded.len)),
            0);
        assert_int_equal(entry.n_pages, 2);
        assert_string_equal(entry.pages[1].ns, "shop");
        assert_int_equal(entry.pages[1].sum_after, 11);
        assert_true(dbr_bytes_equal(entry.pages[1].changes, pages.changes));
        assert_true(dbr_bytes_equal(entry.pages[1].keys, pages.keys));
        dbr_arena_finish(&memory);
        dbr_buf_finish(&encoded);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pages_of_each_length_come_back),
        cmocka_unit_test(entries_are_put_together),
        cmocka_unit_test(what_is_not_known_is_said),
        cmocka_unit_test(a_write_travels),
        cmocka_unit_test(a_query_travels),
        cmocka_unit_test(an_answer_travels),
        cmocka_unit_test(a_failure_travels),
        cmocka_unit_test(what_fits_into_an_entry),
        cmocka_unit_test(short_memory_is_told_from_malformed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* What a peer may not say: each is one change of a good message. */
#include "command/codec/pb.h"

#include "base/proto.h"
#include "test.h"
#include "command/codec.h"
#include "command/codec/reply.h"

/* A message of each kind that decodes. */
struct good {
    DbrPb__Value value;
    DbrPb__Value *values[4];
    ProtobufCBinaryData statements[2];
    DbrPb__Transaction transaction;
    ProtobufCBinaryData texts[2];
    DbrPb__Result result;
    DbrPb__Result *results[1];
    DbrPb__Reply reply;
    int32_t expect[2];
};

static ProtobufCBinaryData text(const char *chars)
{
    return dbr_proto_bytes(dbr_bytes_str(chars));
}

static void good_init(struct good *g)
{
    memset(g, 0, sizeof(*g));
    dbr_pb__value__init(&g->value);
    for (size_t i = 0; i < 4; i++) {
        g->values[i] = &g->value;
    }
    g->statements[0] = g->statements[1] = text("\x0a\x08SELECT 1");
    dbr_pb__transaction__init(&g->transaction);
    g->transaction.client = text("0123456789abcdef");
    g->transaction.ns = text("ns");
    g->transaction.statements = g->statements;
    g->transaction.n_statements = 2;
    g->transaction.expect = g->expect;
    g->texts[0] = text("a");
    g->texts[1] = text("b");
    dbr_pb__result__init(&g->result);
    g->result.columns = g->texts;
    g->result.n_columns = 2;
    g->result.types = g->texts;
    g->result.n_types = 2;
    g->result.cells = g->values;
    g->result.n_cells = 4;
    g->result.n_rows = 2;
    g->results[0] = &g->result;
    dbr_pb__reply__init(&g->reply);
    g->reply.results = g->results;
    g->reply.n_results = 1;
}

static int read_transaction(const struct good *g)
{
    struct dbr_arena arena;
    struct dbr_sql_transaction out;
    dbr_arena_init(&arena, 0);
    int err = dbr_sql_pb_read_transaction(&out, &arena, &g->transaction);
    /* The same in a frame, which has its own reader. */
    struct dbr_buf buf = {0};
    struct dbr_sql_frame read;
    DbrPb__Frame frame = DBR_PB__FRAME__INIT;
    frame.body_case = DBR_PB__FRAME__BODY_EXEC;
    frame.exec = (DbrPb__Transaction *)&g->transaction;
    if (g->transaction.n_statements <= DBR_SQL_MAX_STATEMENTS) {
        dbr_proto_pack(&frame.base, &buf);
        assert_int_equal(
            dbr_sql_frame_decode(&read, &arena, dbr_bytes(buf.data, buf.len)), err);
    }
    dbr_buf_finish(&buf);
    dbr_arena_finish(&arena);
    return err;
}

/* As it would come from a peer. */
static int read_reply(const struct good *g)
{
    struct dbr_buf buf = {0};
    struct dbr_sql_reply *reply = NULL;
    DbrPb__Frame frame = DBR_PB__FRAME__INIT;
    uint64_t id = 0;
    frame.id = 7;
    frame.body_case = DBR_PB__FRAME__BODY_REPLY;
    frame.reply = (DbrPb__Reply *)&g->reply;
    dbr_proto_pack(&frame.base, &buf);
    int err = dbr_sql_reply_decode(&reply, &id, dbr_bytes(buf.data, buf.len));
    dbr_buf_finish(&buf);
    if (err == 1) {
        assert_int_equal(id, 7);
        dbr_sql_reply_destroy(reply);
    }
    return err == 1 ? 0 : err;
}

#define expect_bad(read, change)                                                         \
    do {                                                                                 \
        struct good g;                                                                   \
        good_init(&g);                                                                   \
        assert_int_equal(read(&g), 0);                                                   \
        change;                                                                          \
        assert_int_equal(read(&g), DEBROS_EPROTO);                                       \
    } while (0)

static void transactions(void **state)
{
    (void)state;
    expect_bad(read_transaction, g.transaction.client.len = 15);
    expect_bad(read_transaction, g.transaction.client.len = 0);
    expect_bad(read_transaction, g.transaction.n_statements = 0);
    expect_bad(read_transaction, g.transaction.n_statements = DBR_SQL_MAX_STATEMENTS + 1);
    expect_bad(read_transaction, g.transaction.n_expect = 1);
    expect_bad(read_transaction,
               (g.transaction.ns = text("n"), g.transaction.ns.len = 2));
    expect_bad(read_transaction, g.statements[1].len--);
    static char name[DBR_SQL_MAX_NAME + 2];
    memset(name, 'n', sizeof(name) - 1);
    expect_bad(read_transaction, g.transaction.ns = text(name));
}

static void a_query_has_the_bytes_of_protobuf_c(void **state)
{
    (void)state;
    const struct dbr_sql_read read = {
        .ns = "shop",
        .statement = {.sql = "SELECT 1"},
        .level = DEBROS_AUTO,
        .lease = DBR_LEASE_ALIVE,
        .caller = {.kind = DBR_CALLER_TENANT, .peer = {.len = 3}},
        .freshness_ms = 1003,
        .min_index = 1004,
        .own_index = 1005,
        .min_log = 1016,
        .route_epoch = 1006,
        .owner = 1007,
        .group = 1008,
        .min_copied = 1009,
        .partitions = 1010,
        .scope = {.tag = 1011, .max_pause_ms = 1012, .pass_ms = 1013,
                  .outer = {1014, 0, 1015}}};
    struct dbr_buf ours = {0};
    struct dbr_buf theirs = {0};
    dbr_sql_frame_query(&ours, 1000, 1001, 1002, &read);
    DbrPb__Frame *f = dbr_pb__frame__unpack(NULL, ours.len, ours.data);
    const DbrPb__Query *q = f->query;
    const uint64_t numbers[] = {
        f->id, f->timeout_ms, f->hops, q->freshness_ms, q->min_index, q->own_index,
        f->route_epoch, f->owner, f->group, f->min_copied, f->partitions, f->tx_tag,
        f->max_pause_ms, f->pass_ms, f->outer_tags, f->more_outer_tags, q->min_log};
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        assert_int_equal(numbers[i], 1000 + i);
    }
    assert_true(q->level == DEBROS_AUTO && q->ns.len == 4 && q->n_statement == 1);
    assert_true(f->lease == DBR_LEASE_ALIVE && f->takes_notices);
    assert_true(f->caller_kind == DBR_CALLER_TENANT && f->caller.len == 3);
    dbr_proto_pack(&f->base, &theirs);
    assert_int_equal(ours.len, theirs.len);
    assert_memory_equal(ours.data, theirs.data, ours.len);
    dbr_pb__frame__free_unpacked(f, NULL);
    dbr_buf_finish(&ours);
    dbr_buf_finish(&theirs);
}

static void a_write_tells_where_it_has_seen_its_namespace(void **state)
{
    (void)state;
    const struct dbr_sql_transaction t = {.ns = "shop",
                                          .statements = &(debros_statement){"SELECT 1"},
                                          .n_statements = 1,
                                          .seen = {1ULL << 40, 301}};
    struct dbr_buf bytes = {0};
    struct dbr_arena arena;
    struct dbr_sql_frame read;
    dbr_arena_init(&arena, 0);
    dbr_sql_frame_exec(&bytes, 77, 5000, 1, &t);
    DbrPb__Frame *f = dbr_pb__frame__unpack(NULL, bytes.len, bytes.data);
    assert_true(f->exec->seen_index == t.seen.index && f->exec->seen_log == 301);
    assert_int_equal(
        dbr_sql_frame_decode(&read, &arena, dbr_bytes(bytes.data, bytes.len)), 0);
    assert_int_equal(read.transaction.seen.index, t.seen.index);
    assert_int_equal(read.transaction.seen.log, 301);
    dbr_pb__frame__free_unpacked(f, NULL);
    dbr_buf_finish(&bytes);
    dbr_arena_finish(&arena);
}

static void a_request_has_the_bytes_of_protobuf_c(void **state)
{
    (void)state;
    static const int32_t expect[] = {-1, 300, 0};
    const debros_value params[] = {dbr_sql_text("INSERT INTO t VALUES(?)"),
                                   {DEBROS_INTEGER, .as.integer = -5}};
    const debros_statement statements[] = {
        {DBR_COMMAND(DBR_CMD_RAW), params, 2}, {""}, {"SELECT ?", params + 1, 1}};
    struct dbr_sql_transaction t = {.key = {{1, 2}, 1u << 20},
                                    .ns = "shop",
                                    .statements = statements,
                                    .n_statements = 3,
                                    .expect = expect,
                                    .confirmed = 700,
                                    .for_user = true,
                                    .is_repeated = true,
                                    .age_ms = 70000,
                                    .knows_groups = true,
                                    .group = 300,
                                    .lease = DBR_LEASE_ANNOUNCED,
                                    .scope = {1, 2, {3, 4, 5, UINT32_MAX}, 7},
                                    .caller = {{.len = 34}, DBR_CALLER_TENANT}};
    memcpy(t.caller.peer.bytes, "\x12\x20", 2);
    struct dbr_arena arena;
    struct dbr_buf ours = {0};
    struct dbr_buf theirs = {0};
    dbr_arena_init(&arena, 0);
    DbrPb__Frame frame = DBR_PB__FRAME__INIT;
    frame.id = 77;
    frame.timeout_ms = 5000;
    frame.hops = frame.tx_tag = 1;
    frame.confirmed = t.confirmed;
    frame.for_user = frame.takes_notices = frame.follows_groups = true;
    frame.repeated_write = 70001;
    frame.group = t.group;
    frame.lease = t.lease;
    frame.max_pause_ms = 2;
    frame.outer_tags = 0x400000003;
    frame.more_outer_tags = 0xffffffff00000005;
    frame.pass_ms = 7;
    frame.caller = (ProtobufCBinaryData){t.caller.peer.len, t.caller.peer.bytes};
    frame.caller_kind = t.caller.kind;
    frame.body_case = DBR_PB__FRAME__BODY_EXEC;
    frame.exec = dbr_sql_pb_transaction(&arena, &t);
    dbr_proto_pack(&frame.base, &theirs);
    for (int round = 0; round < 2; round++) { /* then with what was read from them */
        struct dbr_sql_frame read;
        dbr_buf_clear(&ours);
        dbr_sql_frame_exec(&ours, 77, 5000, 1, &t);
        assert_int_equal(ours.len, theirs.len);
        assert_memory_equal(ours.data, theirs.data, theirs.len);
        assert_int_equal(
            dbr_sql_frame_decode(&read, &arena, dbr_bytes(theirs.data, theirs.len)), 0);
        assert_true(read.id == 77 && read.timeout_ms == 5000 && read.hops == 1);
        t = read.transaction;
    }
    dbr_buf_finish(&ours);
    dbr_buf_finish(&theirs);
    dbr_arena_finish(&arena);
}

static void replies(void **state)
{
    (void)state;
    expect_bad(read_reply, g.reply.status = 1);
    expect_bad(read_reply, g.reply.failed = DBR_SQL_MAX_STATEMENTS + 1);
    expect_bad(read_reply, (g.reply.detail = text("x"), g.reply.detail.len = 2));
    expect_bad(read_reply, g.result.n_types = 1);
    expect_bad(read_reply, g.result.n_cells = 3);
    expect_bad(read_reply, g.result.n_rows = 3);
    expect_bad(read_reply, g.result.n_rows = UINT64_MAX);
    expect_bad(read_reply, (g.result.n_columns = 0, g.result.n_types = 0));
    expect_bad(read_reply, (g.texts[1].len = 2));
}

static void what_is_no_message_at_all(void **state)
{
    (void)state;
    struct dbr_arena arena;
    void *out = NULL;
    dbr_arena_init(&arena, sizeof(DbrPb__Entry) + 8);
    assert_int_equal(dbr_sql_pb_unpack(&out, &dbr_pb__entry__descriptor, &arena,
                                       dbr_bytes("\xff\xff", 2)),
                     DEBROS_EPROTO);
    assert_int_equal(dbr_sql_pb_unpack(&out, &dbr_pb__reply__descriptor, &arena,
                                       dbr_bytes("\x12\x01x", 3)),
                     DEBROS_ENOMEM); /* the arena's cap */
    dbr_arena_finish(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(transactions),
        cmocka_unit_test(a_query_has_the_bytes_of_protobuf_c),
        cmocka_unit_test(a_write_tells_where_it_has_seen_its_namespace),
        cmocka_unit_test(a_request_has_the_bytes_of_protobuf_c),
        cmocka_unit_test(replies),
        cmocka_unit_test(what_is_no_message_at_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

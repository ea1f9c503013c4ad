#include "command/bound_key.h"
#include "base/check.h"
#include "frame/frame.h"
#include "group/group.h"
#include "sim/tenant.h"
#include "sql/internal.h"

#define FRAMES 2000

static struct fixture f;
static uint8_t client; /* the first byte in the request keys of send_as() */

static int up(void **state)
{
    (void)state;
    return tenant_up(&f);
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static int exec(int node, const char *sql)
{
    return tenant_sql(&f, node, DBR_REQUEST_EXEC, "shop", sql);
}

/* Commands go out without parameters, as a client with its own code can send them. */
static void every_statement_with_every_role_in_every_namespace(void **state)
{
    (void)state;
    static const char *const roles[] = {"reader", "publisher", "writer", "admin"};
    static const struct {
        bool writes;
        const char *sql;
        const char *allowed; /* the first letters of the roles */
    } cases[] = {
        {false, "SELECT * FROM t", "rwa"},
        {false, "PRAGMA table_info(t)", "rwa"},
        {false, DBR_COMMAND(DBR_CMD_KV_GET), "rwa"},
        {false, DBR_COMMAND(DBR_CMD_KV_WATCH), "rwa"},
        {false, DBR_COMMAND(DBR_CMD_KV_USAGE), "rwa"},
        {false, DBR_COMMAND(DBR_CMD_ROWS_BEGIN), "rwa"},
        {false, DBR_COMMAND(DBR_CMD_BACKUP_READ), "rwa"},
        {true, "INSERT INTO t(id) VALUES(random())", "wa"},
        {true, "WITH a AS (SELECT 1) DELETE FROM t", "wa"},
        {true, DBR_COMMAND(DBR_CMD_KV_PUT), "wa"},
        {true, "PRAGMA foreign_keys = ON", "wa"},
        {true, "CREATE TABLE u(a)", "a"},
        {true, "ALTER TABLE t ADD b", "a"},
        {true, "CREATE VIRTUAL TABLE v USING fts5(a)", "a"},
        {true, "PRAGMA user_version = 3", "a"},
        {true, "ANALYZE", "a"},
        {true, "VACUUM", "a"},
        {false, DBR_COMMAND(DBR_CMD_UPLOAD_BEGIN), "a"},
        {false, DBR_COMMAND(DBR_CMD_UPLOAD_WRITE), "a"},
        {true, DBR_COMMAND(DBR_CMD_RESTORE), "a"},
        {true, DBR_COMMAND(DBR_CMD_KV_EXPIRE), ""},
        {false, DBR_COMMAND(DBR_CMD_ROWS_SWEEP), ""},
        {true, DBR_COMMAND(DBR_CMD_IMAGE), ""},
        {true, DBR_COMMAND(DBR_CMD_ERASE), ""},
        {true, "WITH a AS (SELECT 1) DELETE FROM _debros_meta", ""},
        {true,
         "\xef\xbb\xbf"
         "ALTER TABLE t RENAME TO [_Debros_answers]",
         ""},
        {true, "CREATE TABLE w(a REFERENCES _debros_requests)", ""},
    };
    for (size_t r = 0; r < DBR_COUNT(roles); r++) {
        tenant_become(&f, "shop", roles[r]);
        for (size_t i = 0; i < DBR_COUNT(cases); i++) {
            enum dbr_request_type type =
                cases[i].writes ? DBR_REQUEST_EXEC : DBR_REQUEST_QUERY;
            const char *sql = cases[i].sql;
            int status = tenant_sql(&f, f.client, type, "shop", sql);
            bool has_run = status == 0 || (sql[0] == '@' && status != DEBROS_EACCES);
            if (strchr(cases[i].allowed, roles[r][0]) != NULL ? !has_run
                                                              : status != DEBROS_EACCES) {
                fail_msg("%s, %s: %s", roles[r], sql, debros_err_name(status));
            }
            assert_int_equal(tenant_sql(&f, f.client, type, "default", sql),
                             DEBROS_EACCES);
            assert_int_equal(tenant_sql(&f, f.client, type, "missing", sql),
                             DEBROS_EACCES);
        }
    }
}

static int run_with_pair(int node, const char *sql, debros_value key, size_t value_size)
{
    static const uint8_t value[DBR_KV_VALUE_MAX + 1];
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_EXEC);
    op->params[0] = key;
    op->params[1] = dbr_sql_blob(value, value_size);
    op->statements[0] = (debros_statement){sql, op->params, 2};
    op->request.ns = "shop";
    int status = sim_test_run(&f.world, op, 5000);
    sim_op_free(op);
    return status;
}

/* The node of the caller checks nothing here, like that of an old client. */
static void the_member_checks_commands_and_no_text_is_one(void **state)
{
    (void)state;
    const char *put = DBR_COMMAND(DBR_CMD_KV_PUT);
    const debros_value key = dbr_sql_blob("k", 1);
    const int nodes[] = {f.client, 0};
    tenant_become(&f, "shop", "writer");
    for (size_t i = 0; i < DBR_COUNT(nodes); i++) {
        assert_int_equal(run_with_pair(nodes[i], put, key, 1), 0);
        assert_int_equal(run_with_pair(nodes[i], put, dbr_sql_text("k"), 1),
                         DEBROS_EINVAL);
        assert_int_equal(run_with_pair(nodes[i], put, key, DBR_KV_VALUE_MAX + 1),
                         DEBROS_ELIMIT);
        assert_int_equal(run_with_pair(nodes[i], "@kv.put", key, 1), DEBROS_ESQL);
        assert_int_equal(
            tenant_sql(&f, nodes[i], DBR_REQUEST_QUERY, "shop", "@backup.begin"),
            DEBROS_ESQL);
    }
}

static void a_writer_cannot_hide_a_change_of_the_schema(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "writer");
    assert_int_equal(exec(f.client, ";DROP TABLE t"), DEBROS_EACCES);
    assert_int_equal(exec(f.client, "\xef\xbb\xbf"
                                    "DROP TABLE t"),
                     DEBROS_EACCES);
    assert_int_equal(exec(f.client, "/* INSERT */ DROP TABLE t"), DEBROS_EACCES);
    /* The statement of the admin stays prepared. */
    assert_int_equal(exec(0, "PRAGMA user_version = 7"), 0);
    assert_int_equal(exec(f.client, "PRAGMA user_version = 7"), DEBROS_EACCES);
    assert_int_equal(exec(0, "CREATE VIRTUAL TABLE v USING fts5(a)"), 0);
    assert_int_equal(exec(f.client, "INSERT INTO v SELECT value FROM json_each('[1]')"),
                     0);
}

/* A frame of the client arrives at `node`. It claims to run for a member. */
static void send_as(enum dbr_caller_kind kind, int node, uint64_t seq, const char *sql)
{
    struct dbr_buf frame = {0};
    debros_statement statement = {.sql = sql};
    struct dbr_sql_transaction t = {.key = {.client = {client}, .seq = seq},
                                    .caller.peer = f.world.nodes[0].id,
                                    .ns = "shop",
                                    .statements = &statement,
                                    .n_statements = 1};
    struct dbr_caller from = {f.world.nodes[f.client].id, kind};
    if (kind == DBR_CALLER_MEMBER) { /* an older one, which has bound the request key */
        t.caller = (struct dbr_caller){from.peer, DBR_CALLER_TENANT};
        dbr_sql_bind_client(t.key.client, t.key.client, &from.peer);
        from.peer = f.world.nodes[(node + 1) % 3].id;
    }
    dbr_sql_frame_exec(&frame, seq, 20000, 1, &t);
    dbr_router_recv(f.world.nodes[node].core->router, 999999, &from,
                    dbr_bytes(frame.data, frame.len), f.world.now);
    dbr_buf_finish(&frame);
    sim_drain(&f.world, node);
}

static void send_raw(int node, uint64_t seq, const char *sql)
{
    send_as(DBR_CALLER_TENANT, node, seq, sql);
}

static void assert_rows(int node, size_t n)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct sim_op *op = tenant_op(&f, node, DBR_REQUEST_QUERY, "shop");
    op->statements[0].sql = "SELECT id FROM t";
    tenant_wait(&f, 5000);
    assert_int_equal(sim_test_run(&f.world, op, 5000), 0);
    const debros_result *rows = op->request.sql->results;
    assert_int_equal(rows->n_rows, n);
    assert_true(dbr_bytes_equal(
        rows->cells[n - 1].as.bytes,
        dbr_bytes_str(dbr_peer_id_text(&f.world.nodes[f.client].id, id))));
    sim_op_free(op);
}

#define SIGN "INSERT INTO t VALUES(debros_caller())"

static void the_caller_travels_to_the_leader(void **state)
{
    (void)state;
    int follower = (fixture_leader(&f) + 1) % 3;
    tenant_become(&f, "shop", "writer");
    send_raw(follower, 1, SIGN);
    send_raw(follower, 2, "DROP TABLE t");
    send_raw(fixture_leader(&f), 1, SIGN);
    assert_rows(0, 1);
    /* The same request key of another tenant is another request. */
    tenant_become(&f, "shop", "writer");
    send_raw(follower, 1, SIGN);
    assert_rows(0, 2);
    assert_int_equal(exec(0, "CREATE TABLE u(a CHECK(a = debros_caller()))"),
                     DEBROS_EACCES);
    assert_int_equal(exec(0, "CREATE TABLE u(a)"), 0);
    assert_int_equal(exec(0, "ALTER TABLE u ADD b CHECK((b) IS [Debros_Caller] ())"),
                     DEBROS_EACCES);
    assert_int_equal(exec(0, "ALTER TABLE u ADD CHECK(a = debros_caller \v())"),
                     DEBROS_EACCES);
    assert_int_equal(exec(0, "ALTER TABLE u ADD b CHECK(b <> sqlite_log(1, 'x'))"),
                     DEBROS_EACCES);
    assert_int_equal(exec(0, "ALTER TABLE u ADD b CHECK(b <> 'debros_caller(') "
                             "DEFAULT (debros_caller())"),
                     0);
}

/* In both directions, at the leader and through a follower, in one batch and in two. */
static void a_write_runs_once_when_the_role_of_its_key_changes(void **state)
{
    (void)state;
    static const enum dbr_caller_kind kinds[] = {DBR_CALLER_OPERATOR, DBR_CALLER_TENANT};
    const int nodes[] = {fixture_leader(&f), (fixture_leader(&f) + 1) % 3};
    tenant_become(&f, "shop", "writer");
    for (uint32_t i = 0; i < 16; i++) {
        send_as(kinds[i % 2], nodes[i / 2 % 2], i + 1, SIGN);
        if (i >= 8) {
            tenant_wait(&f, 200);
        }
        send_as(kinds[1 - i % 2], nodes[i / 4 % 2], i + 1, SIGN);
    }
    assert_rows(0, 16);
    sim_crash_node(&f.world, nodes[0], false);
    send_as(DBR_CALLER_TENANT, nodes[1], 15, SIGN);
    send_as(DBR_CALLER_OPERATOR, nodes[1], 16, SIGN);
    send_as(DBR_CALLER_OPERATOR, nodes[1], 17, SIGN);
    assert_rows(nodes[1], 17);
}

static void an_older_member_does_not_repeat_the_write_of_an_admin_key(void **state)
{
    (void)state;
    send_as(DBR_CALLER_OPERATOR, fixture_leader(&f), 1, SIGN);
    send_as(DBR_CALLER_MEMBER, fixture_leader(&f), 1, SIGN);
    assert_rows(0, 1);
    tenant_become(&f, "shop", "writer");
    send_as(DBR_CALLER_MEMBER, fixture_leader(&f), 2, SIGN);
    assert_rows(0, 2);
}

/* In both directions, and at the next leader, which has only the file. */
static void an_older_member_repeats_no_write_when_a_role_changes(void **state)
{
    (void)state;
    static const enum dbr_caller_kind kinds[] = {DBR_CALLER_OPERATOR, DBR_CALLER_MEMBER};
    int leader = fixture_leader(&f);
    tenant_become(&f, "shop", "writer");
    for (client = 0; client < 4; client++) {
        for (uint32_t seq = 1; seq <= 2; seq++) {
            send_as(kinds[(client + seq) % 2], leader, seq, SIGN);
            send_as(kinds[(client + seq + 1) % 2], leader, seq, SIGN);
        }
    }
    assert_rows(0, 8);
    sim_crash_node(&f.world, leader, false);
    for (client = 0; client < 4; client++) {
        for (uint32_t seq = 1; seq <= 3; seq++) {
            send_as(DBR_CALLER_MEMBER, (leader + 1) % 3, seq, SIGN);
        }
    }
    assert_rows((leader + 1) % 3, 12);
}

static void a_new_leader_honours_the_last_revocation(void **state)
{
    (void)state;
    int leader = fixture_leader(&f);
    tenant_become(&f, "shop", "writer");
    assert_int_equal(exec(f.client, SIGN), 0);
    assert_int_equal(tenant_grant(&f, leader, "shop", ""), 0);
    sim_crash_node(&f.world, leader, false);
    send_raw((leader + 1) % 3, 1, SIGN);
    send_raw((leader + 2) % 3, 2, SIGN);
    assert_rows((leader + 1) % 3, 1);
}

/* Mostly of the kind that the command wants, and often at or above a limit. */
static debros_value any_value(struct dbr_rng *rng, enum dbr_param param)
{
    static uint8_t bytes[DBR_KV_KEY_MAX + 2];
    static const char *const texts[] = {"SELECT 1", "@kv.get", "@backup.begin", "",
                                        "INSERT INTO _debros_kv(key) VALUES(1)"};
    static const size_t sizes[] = {0, 1, 12, 34, 42, DBR_KV_KEY_MAX, sizeof(bytes)};
    static const uint64_t numbers[] = {0, 1, 1, 5000, INT64_MAX, UINT64_MAX};
    if (dbr_rng_u64(rng) % 8 == 0 || param == DBR_PARAM_NONE || param == DBR_PARAM_ANY) {
        param = (enum dbr_param)(dbr_rng_u64(rng) % DBR_PARAM_ANY);
    }
    uint64_t n = dbr_rng_u64(rng);
    bytes[0] = (uint8_t)(n % 5); /* the step of a transaction, */
    bytes[2] = 1;                /* and its seed */
    switch (param) {
    case DBR_PARAM_NONE:
        return (debros_value){.type = DEBROS_NULL};
    case DBR_PARAM_SQL:
        return dbr_sql_text(texts[n % DBR_COUNT(texts)]);
    case DBR_PARAM_TTL:
    case DBR_PARAM_COUNT:
    case DBR_PARAM_NUMBER:
        return dbr_sql_integer(numbers[n % DBR_COUNT(numbers)]);
    default:
        return dbr_sql_blob(bytes, sizes[n % DBR_COUNT(sizes)]);
    }
}

static debros_statement any_statement(struct dbr_rng *rng,
                                      debros_value params[DBR_COMMAND_PARAMS])
{
    static const char *const texts[] = {
        "SELECT 1", "DELETE FROM t", "@raw INSERT ", "@kv.newer", "@tx", "@tx", "@tx"};
    size_t type = dbr_rng_u64(rng) % (DBR_COMMANDS + DBR_COUNT(texts));
    if (type == DBR_CMD_RAW) {
        type = DBR_COMMANDS; /* only its text on the wire can be wrong */
    }
    const char *sql =
        type < DBR_COMMANDS ? DBR_COMMAND(type) : texts[type - DBR_COMMANDS];
    const struct dbr_command *command =
        &dbr_commands[dbr_command_named(dbr_bytes_str(sql))];
    size_t n = 0;
    for (size_t i = 0; i < DBR_COMMAND_PARAMS; i++) {
        params[i] = any_value(rng, command->params[i]);
        n += command->params[i] != DBR_PARAM_NONE && command->params[i] != DBR_PARAM_ANY;
    }
    n = dbr_rng_u64(rng) % 4 == 0 ? dbr_rng_u64(rng) % (DBR_COMMAND_PARAMS + 1) : n;
    return (debros_statement){sql, params, n};
}

static void any_frame(struct dbr_buf *frame, struct dbr_rng *rng, uint64_t id)
{
    debros_value params[2][DBR_COMMAND_PARAMS];
    debros_statement two[2];
    two[0] = any_statement(rng, params[0]);
    two[1] = any_statement(rng, params[1]);
    uint64_t n = dbr_rng_u64(rng);
    enum dbr_lease_request lease =
        (enum dbr_lease_request)(n % 32 <= DBR_LEASE_ALIVE ? n % 32 : 0);
    if (dbr_rng_u64(rng) % 2 == 0) {
        struct dbr_sql_read read = {
            .ns = "shop",
            .statement = two[0],
            .lease = lease,
            .level = (enum debros_level)(dbr_rng_u64(rng) % (DEBROS_AUTO + 1))};
        dbr_sql_frame_query(frame, id, 200, 1, &read);
        return;
    }
    struct dbr_sql_transaction t = {.key.seq = id,
                                    .ns = "shop",
                                    .lease = lease,
                                    .statements = two,
                                    .n_statements = 1 + dbr_rng_u64(rng) % 2};
    dbr_sql_frame_exec(frame, id, 200, 1, &t);
}

static struct sim_op *ask(debros_statement statement)
{
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_QUERY, "shop");
    op->statements[0] = statement;
    assert_int_equal(sim_test_run(&f.world, op, 5000), 0);
    return op;
}

/* The code behind the check asserts what the table of commands promises. */
static void no_frame_stops_a_member_or_hides_a_key(void **state)
{
    (void)state;
    struct dbr_rng rng;
    dbr_rng_seed(&rng, 1);
    tenant_become(&f, "shop", "admin");
    struct dbr_caller from = {f.world.nodes[f.client].id, DBR_CALLER_TENANT};
    for (uint64_t id = 1; id <= FRAMES; id++) {
        struct dbr_buf frame = {0};
        int node = (int)(id % 3);
        any_frame(&frame, &rng, id);
        dbr_router_recv(f.world.nodes[node].core->router, 999999, &from,
                        dbr_bytes(frame.data, frame.len), f.world.now);
        dbr_buf_finish(&frame);
        sim_drain(&f.world, node);
        if (id % 4 == 0) {
            tenant_wait(&f, 10);
        }
    }
    tenant_wait(&f, 20000);
    static uint8_t end[DBR_KV_KEY_MAX + 1] = {0xff};
    const debros_value all[] = {dbr_sql_blob("", 0), dbr_sql_blob("", 0),
                                dbr_sql_blob(end, sizeof(end)),
                                dbr_sql_integer(DBR_KV_LIST_MAX), dbr_sql_integer(0)};
    struct sim_op *list =
        ask((debros_statement){DBR_COMMAND(DBR_CMD_KV_LIST), all, DBR_COUNT(all)});
    struct sim_op *usage = ask((debros_statement){DBR_COMMAND(DBR_CMD_KV_USAGE)});
    assert_true(list->request.sql->results->n_rows > 0);
    assert_int_equal(list->request.sql->results->n_rows,
                     usage->request.sql->results->cells[2].as.integer);
    sim_op_free(list);
    sim_op_free(usage);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            every_statement_with_every_role_in_every_namespace, up, down),
        cmocka_unit_test_setup_teardown(the_member_checks_commands_and_no_text_is_one, up,
                                        down),
        cmocka_unit_test_setup_teardown(a_writer_cannot_hide_a_change_of_the_schema, up,
                                        down),
        cmocka_unit_test_setup_teardown(no_frame_stops_a_member_or_hides_a_key, up, down),
        cmocka_unit_test_setup_teardown(the_caller_travels_to_the_leader, up, down),
        cmocka_unit_test_setup_teardown(
            a_write_runs_once_when_the_role_of_its_key_changes, up, down),
        cmocka_unit_test_setup_teardown(
            an_older_member_does_not_repeat_the_write_of_an_admin_key, up, down),
        cmocka_unit_test_setup_teardown(
            an_older_member_repeats_no_write_when_a_role_changes, up, down),
        cmocka_unit_test_setup_teardown(a_new_leader_honours_the_last_revocation, up,
                                        down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

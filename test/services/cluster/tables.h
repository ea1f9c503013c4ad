/* The tables of a new cluster in a plain SQLite database, with a clock that tests move.
 * "ann" is an admin of the namespace default. */
#ifndef DBR_TEST_CLUSTER_TABLES_H
#define DBR_TEST_CLUSTER_TABLES_H

#include <sqlite3.h>

#include "access/access.h"
#include "cluster/expired.h"
#include "cluster/tenancy.h"
#include "fixture.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)

enum { NODE = 1, KEY }; /* for id(): the first member, and its admin key */

static sqlite3 *db;
static struct dbr_arena memory;
static struct dbr_commands c;
static int64_t unix_time;
static uint8_t n_codes;

static inline const char *id(uint8_t n)
{
    struct dbr_peer_id peer = fixture_peer(n);
    return dbr_peer_id_text(&peer, dbr_arena_alloc(&memory, DBR_PEER_ID_TEXT_SIZE));
}

/* Of a token or a code. Its id is `n` in hex, 8 times. */
static inline const uint8_t *key_of(uint8_t n)
{
    return memset(dbr_arena_alloc(&memory, 32), n, 32);
}

static inline void sql(const char *text)
{
    assert_int_equal(sqlite3_exec(db, text, NULL, NULL, NULL), SQLITE_OK);
}

static inline sqlite3_stmt *prepare(const debros_statement *s)
{
    sqlite3_stmt *stmt;
    if (sqlite3_prepare_v2(db, s->sql, -1, &stmt, NULL) != SQLITE_OK) {
        fail_msg("%s: %s", sqlite3_errmsg(db), s->sql);
    }
    assert_int_equal(sqlite3_bind_parameter_count(stmt), s->n_params);
    for (int i = 0; i < (int)s->n_params; i++) {
        const debros_value *v = &s->params[i];
        if (v->type == DEBROS_INTEGER) {
            sqlite3_bind_int64(stmt, i + 1, v->as.integer);
        } else if (v->type == DEBROS_BLOB) {
            sqlite3_bind_blob(stmt, i + 1, v->as.bytes.data, (int)v->as.bytes.len, NULL);
        } else if (v->type == DEBROS_TEXT) {
            sqlite3_bind_text(stmt, i + 1,
                              v->as.bytes.len > 0 ? (const char *)v->as.bytes.data : "",
                              (int)v->as.bytes.len, NULL);
        }
    }
    return stmt;
}

static inline int64_t number(const char *query)
{
    sqlite3_stmt *stmt = prepare(&(debros_statement){.sql = query});
    assert_int_equal(sqlite3_step(stmt), SQLITE_ROW);
    int64_t value = sqlite3_column_int64(stmt, 0);
    sqlite3_finalize(stmt);
    return value;
}

/* Runs the commands as one transaction; returns the status of the refusal. */
static inline int run(void)
{
    int status = 0;
    assert_false(c.failed);
    sql("SAVEPOINT run");
    for (size_t i = 0; status == 0 && i < c.n; i++) {
        sqlite3_stmt *stmt = prepare(&c.statements[i]);
        assert_int_equal(sqlite3_step(stmt), SQLITE_DONE);
        sqlite3_finalize(stmt);
        if (c.expect[i] >= 0 && sqlite3_changes(db) != c.expect[i]) {
            status = c.refusals[i] != NULL ? c.refusals[i]->status : DEBROS_ECONFLICT;
        }
    }
    sql(status == 0 ? "RELEASE run" : "ROLLBACK TO run; RELEASE run");
    dbr_commands_init(&c, &memory);
    return status;
}

/* All clocks are right. */
static inline struct dbr_proven_time agreed_time(void)
{
    return (struct dbr_proven_time){(uint64_t)unix_time, (uint64_t)unix_time, 0};
}

static inline bool is_admin(const char *ns, const char *peer)
{
    dbr_tenancy_need_admin(&c, ns, peer);
    return run() == 0;
}

static inline int grant(const char *ns, const char *peer, uint32_t rights, uint32_t ttl_s)
{
    dbr_tenancy_grant(&c, ns, peer, rights, "root", "", ttl_s);
    return run();
}

static inline int revoke_key(const char *ns, const char *peer)
{
    dbr_tenancy_revoke(&c, ns, peer);
    return run();
}

/* It is valid for 600 seconds. Its maker is ann, if she may. */
static inline struct dbr_code add_code(const char *ns, uint32_t rights, uint32_t uses)
{
    struct dbr_code code = {key_of(++n_codes), dbr_bytes_str(ns), rights, 600, uses};
    dbr_tenancy_add_code(&c, &code, strcmp(ns, "default") == 0 ? "ann" : id(KEY));
    assert_int_equal(run(), 0);
    return code;
}

static inline int redeem(const char *peer, const struct dbr_code *code)
{
    dbr_tenancy_redeem(&c, code, peer);
    return run();
}

static inline void invite(uint8_t token, const char *by)
{
    dbr_commands_invite(&c, key_of(token), (uint64_t)unix_time + 600, by);
    assert_int_equal(run(), 0);
}

static inline int join(uint8_t token, uint8_t node, uint8_t key)
{
    struct dbr_peer_id ids[] = {fixture_peer(node), fixture_peer(key)};
    dbr_commands_join(&c, key_of(token), &ids[0], &ids[1]);
    return run();
}

static inline int remove_member(uint8_t node, uint8_t caller)
{
    struct dbr_peer_id ids[] = {fixture_peer(node), fixture_peer(caller)};
    dbr_commands_remove(&c, &ids[0], &ids[1]);
    return run();
}

static inline void give_time(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    (void)argv;
    sqlite3_result_int64(context, unix_time);
}

static inline int up(void **state)
{
    (void)state;
    struct dbr_peer_id ids[] = {fixture_peer(NODE), fixture_peer(KEY)};
    unix_time = 1000;
    n_codes = 0;
    sqlite3_open(":memory:", &db);
    sqlite3_create_function(db, "debros_index", 0, SQLITE_UTF8, NULL, give_time, NULL,
                            NULL);
    sqlite3_create_function(db, "unixepoch", 1, SQLITE_UTF8, NULL, give_time, NULL, NULL);
    dbr_arena_init(&memory, 0);
    dbr_commands_init(&c, &memory);
    dbr_commands_bootstrap(&c, key_of(0), &ids[0], &ids[1]);
    assert_int_equal(run(), 0);
    return grant("default", "ann", DBR_RIGHTS_ALL, 0);
}

static inline int down(void **state)
{
    (void)state;
    dbr_arena_finish(&memory);
    return sqlite3_close(db);
}

#endif

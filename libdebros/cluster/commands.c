#include "commands.h"

#include "base/buf.h"

#define EXPECT_ANY (-1)
#define PARAMS_MAX 3

const char dbr_commands_ns_list[] =
    "SELECT name FROM namespaces WHERE ?1 IS NULL OR EXISTS(SELECT 1 FROM cluster WHERE "
    "key IN ('may:' || name || ':' || ?1, 'may:*:' || ?1)) ORDER BY name";

void dbr_commands_init(struct dbr_commands *commands, struct dbr_arena *arena)
{
    *commands = (struct dbr_commands){.arena = arena};
}

static void add_statement(struct dbr_commands *c, int32_t expect, const char *sql,
                          const debros_value *params, size_t n_params)
{
    debros_statement statement = {.sql = sql, .params = params, .n_params = n_params};
    if (c->n == DBR_COMMANDS_MAX ||
        !dbr_sql_statement_copy(c->arena, &c->statements[c->n], &statement)) {
        c->failed = true;
        return;
    }
    c->expect[c->n++] = expect;
}

void dbr_commands_add(struct dbr_commands *c, const struct dbr_refusal *refusal,
                      const char *sql, const debros_value *params, size_t n_params)
{
    add_statement(c, refusal != NULL ? 1 : EXPECT_ANY, sql, params, n_params);
    if (!c->failed) {
        c->refusals[c->n - 1] = refusal;
    }
}

static void add_peer(struct dbr_commands *c, const char *sql,
                     const struct dbr_peer_id *peer)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    debros_value params[] = {dbr_sql_text(dbr_peer_id_text(peer, id))};
    add_statement(c, EXPECT_ANY, sql, params, 1);
}

static const char add_member[] =
    "INSERT INTO members(peer, added) VALUES(?, unixepoch('now')) ON CONFLICT DO NOTHING";
static const char add_client[] =
    "INSERT INTO clients(peer, added) VALUES(?, unixepoch('now')) ON CONFLICT DO NOTHING";

/* Stores which admin key came with which node, so that both are removed together. */
static void add_operator(struct dbr_commands *c, const struct dbr_peer_id *node,
                         const struct dbr_peer_id *operator_id)
{
    char ids[2][DBR_PEER_ID_TEXT_SIZE];
    debros_value params[] = {dbr_sql_text(dbr_peer_id_text(node, ids[0])),
                             dbr_sql_text(dbr_peer_id_text(operator_id, ids[1]))};
    add_peer(c, add_client, operator_id);
    add_statement(
        c, EXPECT_ANY,
        "INSERT OR REPLACE INTO cluster(key, value) VALUES('operator:' || ?, ?)", params,
        2);
}

void dbr_commands_bootstrap(struct dbr_commands *c, const uint8_t cluster_id[16],
                            const struct dbr_peer_id *node,
                            const struct dbr_peer_id *operator_id)
{
    static const char *const tables[] = {
        "CREATE TABLE cluster(key TEXT PRIMARY KEY, value)",
        "CREATE TABLE members(peer TEXT PRIMARY KEY, addrs TEXT NOT NULL DEFAULT '', "
        "added INTEGER NOT NULL)",
        "CREATE TABLE clients(peer TEXT PRIMARY KEY, added INTEGER NOT NULL)",
        "CREATE TABLE invites(key BLOB PRIMARY KEY, expires INTEGER NOT NULL, used_by "
        "TEXT)",
        "CREATE TABLE namespaces(name TEXT PRIMARY KEY, created INTEGER NOT NULL)",
    };
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        add_statement(c, EXPECT_ANY, tables[i], NULL, 0);
    }
    debros_value id[] = {dbr_sql_blob(cluster_id, 16)};
    add_statement(c, EXPECT_ANY, "INSERT INTO cluster(key, value) VALUES('id', ?)", id,
                  1);
    dbr_commands_feature_level(c, DBR_FEATURE_KNOWN);
    add_peer(c, add_member, node);
    add_operator(c, node, operator_id);
    dbr_commands_ns_create(c, "default");
}

void dbr_commands_recover(struct dbr_commands *c, const uint8_t cluster_id[16],
                          const struct dbr_peer_id *node,
                          const struct dbr_peer_id *operator_id)
{
    debros_value id[] = {dbr_sql_blob(cluster_id, 16)};
    add_statement(c, 1, "UPDATE cluster SET value = ? WHERE key = 'id'", id, 1);
    add_statement(c, EXPECT_ANY, "DELETE FROM members", NULL, 0);
    add_statement(c, EXPECT_ANY, "DELETE FROM invites", NULL, 0);
    add_statement(c, EXPECT_ANY, "DELETE FROM cluster WHERE key LIKE 'operator:%'", NULL,
                  0);
    dbr_commands_feature_level(c, DBR_FEATURE_KNOWN);
    add_peer(c, add_member, node);
    add_operator(c, node, operator_id);
}

void dbr_commands_invite(struct dbr_commands *c, const uint8_t key[32], uint64_t expires)
{
    debros_value params[] = {dbr_sql_blob(key, 32), dbr_sql_integer(expires)};
    add_statement(c, EXPECT_ANY,
                  "DELETE FROM invites WHERE expires < unixepoch('now') - 604800", NULL,
                  0);
    add_statement(c, 1, "INSERT INTO invites(key, expires) VALUES(?, ?)", params, 2);
}

void dbr_commands_join(struct dbr_commands *c, const uint8_t key[32],
                       const struct dbr_peer_id *node,
                       const struct dbr_peer_id *operator_id)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    debros_value params[] = {dbr_sql_text(dbr_peer_id_text(node, id)),
                             dbr_sql_blob(key, 32)};
    add_statement(
        c, 1,
        "UPDATE invites SET used_by = ?1 WHERE key = ?2 AND expires > unixepoch('now') "
        "AND (used_by IS NULL OR used_by = ?1)",
        params, 2);
    add_peer(c, add_member, node);
    if (!dbr_peer_id_is_none(operator_id)) {
        add_operator(c, node, operator_id);
    }
}

void dbr_commands_remove(struct dbr_commands *c, const struct dbr_peer_id *node,
                         const struct dbr_peer_id *caller)
{
    char ids[2][DBR_PEER_ID_TEXT_SIZE] = {"", ""};
    if (!dbr_peer_id_is_none(caller)) {
        dbr_peer_id_text(caller, ids[1]);
    }
    debros_value params[] = {dbr_sql_text(dbr_peer_id_text(node, ids[0])),
                             dbr_sql_text(ids[1])};
    add_statement(
        c, EXPECT_ANY,
        "DELETE FROM clients WHERE peer <> ?2 AND peer IN (SELECT value FROM cluster "
        "WHERE "
        "key = 'operator:' || ?1) AND peer NOT IN (SELECT value FROM cluster WHERE key "
        "LIKE 'operator:%' AND key <> 'operator:' || ?1)",
        params, 2);
    add_statement(c, EXPECT_ANY, "DELETE FROM cluster WHERE key = 'operator:' || ?1",
                  params, 1);
    add_statement(
        c, 1,
        "DELETE FROM members WHERE peer = ?1 AND (SELECT count(*) FROM members) > 1",
        params, 1);
}

void dbr_commands_announce(struct dbr_commands *c, const struct dbr_peer_id *node,
                           const struct dbr_multiaddr *addrs, size_t n_addrs)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_buf lines = {0};
    for (size_t i = 0; i < n_addrs; i++) {
        char line[DBR_MULTIADDR_TEXT_SIZE];
        dbr_buf_str(&lines, dbr_multiaddr_text(&addrs[i], line));
        dbr_buf_u8(&lines, '\n');
    }
    debros_value params[] = {
        {.type = DEBROS_TEXT, .as.bytes = dbr_bytes(lines.data, lines.len)},
        dbr_sql_text(dbr_peer_id_text(node, id))};
    add_statement(c, 1, "UPDATE members SET addrs = ? WHERE peer = ?", params, 2);
    c->failed = c->failed || lines.failed;
    dbr_buf_finish(&lines);
}

void dbr_commands_feature_level(struct dbr_commands *c, uint32_t feature_level)
{
    debros_value params[] = {dbr_sql_integer(feature_level)};
    add_statement(
        c, EXPECT_ANY,
        "INSERT INTO cluster(key, value) VALUES('rules', ?1) ON CONFLICT(key) DO UPDATE "
        "SET value = ?1 WHERE value < ?1",
        params, 1);
}

void dbr_commands_ns_create(struct dbr_commands *c, const char *name)
{
    debros_value params[] = {dbr_sql_text(name)};
    add_statement(c, 1,
                  "INSERT INTO namespaces(name, created) VALUES(?, debros_index()) "
                  "ON CONFLICT DO NOTHING",
                  params, 1);
}

static bool is_name_byte(char c, bool first)
{
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
           (!first && (c == '_' || c == '-'));
}

bool dbr_namespace_is_valid(const char *name)
{
    size_t len = strnlen(name, 64);
    if (len == 0 || len == 64) {
        return false;
    }
    for (size_t i = 0; i < len; i++) {
        if (!is_name_byte(name[i], i == 0)) {
            return false;
        }
    }
    return true;
}

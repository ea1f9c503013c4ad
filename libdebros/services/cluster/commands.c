#include "commands.h"

#include "base/buf.h"
#include "cluster/internal.h"

/* clang-format off */
const char dbr_commands_ns_list[] =
    "SELECT name FROM namespaces WHERE NOT instr(name, '~') AND "
    "(?1 IS NULL OR EXISTS(SELECT 1 FROM cluster WHERE "
    "key IN " KEYS_OF_ROLES("name", "?1") " AND NOT " HAS_EXPIRED
    ")) ORDER BY name";

/* The admin keys that came with the node ?1, and with the other nodes. */
#define OWN_KEY    VALUE_OF(KEY_OPERATOR("?1"))
#define OTHERS     OPERATOR_KEYS " WHERE member <> ?1"
#define OTHER_KEYS "(SELECT admin FROM " OTHERS ")"
/* About a row of `clients`. The key ?2 stays in both cases. */
#define ENDS_WITH_NODE \
    "(peer <> ?2 AND peer IN " OWN_KEY " AND peer NOT IN " OTHER_KEYS ")"
#define ENDS_WITH_OTHERS \
    "(peer <> ?2 AND peer IN " OTHER_KEYS " AND peer NOT IN " OWN_KEY ")"

/* Only for a node that the old cluster has removed. The key of a member is an admin
 * already, or it was revoked and must stay so. */
static const char admit_again[] =
    "INSERT OR IGNORE INTO clients(peer, added) SELECT ?2, unixepoch('now') "
    "WHERE ?2 <> '' AND ?1 NOT IN (SELECT peer FROM members)";
static const char link_again[] =
    "INSERT OR IGNORE INTO cluster(key, value) SELECT " KEY_OPERATOR("?1") ", peer "
    "FROM clients WHERE peer = ?2";
static const char end_lost_keys[] =
    "DELETE FROM clients WHERE " ENDS_WITH_OTHERS " AND (" HAS_LASTING_ADMIN
    " OR EXISTS(SELECT 1 FROM clients WHERE NOT " ENDS_WITH_OTHERS "))";
static const char forget_others[] = DELETE_ALL(OTHERS) " OR " IS_AMONG(INVITE_MAKERS);

/* A member that has run may have voted. With an empty log it must not do so again. */
static const char use_invite[] =
    "UPDATE invites SET used_by = ?1 WHERE key = ?2 AND expires > unixepoch('now') "
    "AND (used_by IS NULL OR used_by = ?1 AND ?1 IN (SELECT peer FROM members)) "
    "AND NOT EXISTS(SELECT 1 FROM members WHERE peer = ?1 AND addrs <> '') "
    "AND NOT " MAKER_IS_GONE;
/* Each attempt of a node has a new admin key, and only the last one is saved. */
static const char end_earlier_attempt[] =
    "DELETE FROM clients WHERE " ENDS_WITH_NODE
    " AND EXISTS(SELECT 1 FROM invites WHERE key = ?3 AND used_by = ?1)";
static const char bar_removed[] =
    BAR "SELECT '*', ?1, NULL UNION ALL "
    "SELECT '*', peer, NULL FROM clients WHERE " ENDS_WITH_NODE;
/* clang-format on */

static void add_peer(struct dbr_commands *c, const char *sql,
                     const struct dbr_peer_id *peer)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    debros_value params[] = {dbr_sql_text(dbr_peer_id_text(peer, id))};
    dbr_commands_add(c, NULL, sql, params, 1);
}

/* A peer that is none becomes "". */
static debros_value id_of(const struct dbr_peer_id *peer, char id[DBR_PEER_ID_TEXT_SIZE])
{
    return dbr_sql_text(dbr_peer_id_is_none(peer) ? "" : dbr_peer_id_text(peer, id));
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
    dbr_commands_add(c, NULL, "REPLACE INTO cluster VALUES(" KEY_OPERATOR("?1") ", ?2)",
                     params, 2);
}

void dbr_commands_bootstrap(struct dbr_commands *c, const uint8_t cluster_id[16],
                            const struct dbr_peer_id *node,
                            const struct dbr_peer_id *operator_id)
{
    static const char *const tables[] = {
        CREATE_CLUSTER,
        "CREATE TABLE members(peer TEXT PRIMARY KEY, addrs TEXT NOT NULL DEFAULT '', "
        "added INTEGER NOT NULL)",
        CREATE_CLIENTS,
        "CREATE TABLE invites(key BLOB PRIMARY KEY, expires INTEGER NOT NULL, used_by "
        "TEXT)",
        CREATE_NAMESPACES,
    };
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        dbr_commands_add(c, NULL, tables[i], NULL, 0);
    }
    debros_value id[] = {dbr_sql_blob(cluster_id, 16)};
    dbr_commands_add(c, NULL, "INSERT INTO cluster(key, value) VALUES('id', ?)", id, 1);
    dbr_commands_feature_level(c, DBR_FEATURE_KNOWN);
    add_peer(c, add_member, node);
    add_operator(c, node, operator_id);
    dbr_commands_ns_create(c, "default");
}

void dbr_commands_recover(struct dbr_commands *c, const uint8_t cluster_id[16],
                          const struct dbr_peer_id *node,
                          const struct dbr_peer_id *operator_id)
{
    char ids[2][DBR_PEER_ID_TEXT_SIZE];
    debros_value id[] = {dbr_sql_blob(cluster_id, 16)};
    debros_value keys[] = {id_of(node, ids[0]), id_of(operator_id, ids[1])};
    dbr_commands_expect(c, 1, "UPDATE cluster SET value = ? WHERE key = 'id'", id, 1);
    dbr_commands_add(c, NULL, admit_again, keys, 2);
    dbr_commands_add(c, NULL, link_again, keys, 2);
    dbr_commands_add(c, NULL, end_lost_keys, keys, 2);
    dbr_commands_add(c, NULL, forget_others, keys, 1);
    dbr_commands_add(c, NULL, "DELETE FROM members", NULL, 0);
    dbr_commands_add(c, NULL, "DELETE FROM invites", NULL, 0);
    dbr_revocation_tables(c);
    dbr_commands_add(c, NULL, "DELETE FROM codes", NULL, 0); /* of the old id */
    dbr_commands_feature_level(c, DBR_LEVEL_FOR_GROUPS); /* the leader raises it */
    add_peer(c, add_member, node);
}

void dbr_commands_invite(struct dbr_commands *c, const uint8_t key[32], uint64_t expires,
                         const char *by)
{
    static const struct dbr_refusal too_many = {
        DEBROS_ELIMIT, 0,
        "a cluster has at most 16,384 open join tokens: cancel some (debros invite "
        "--list)"};
    debros_value params[] = {dbr_sql_blob(key, 32), dbr_sql_integer(expires),
                             dbr_sql_integer(DBR_INVITES_MAX)};
    debros_value maker[] = {params[0], dbr_sql_text(by)};
    dbr_commands_add(c, NULL,
                     DELETE_ALL(INVITE_MAKERS
                                " WHERE token NOT IN (SELECT hex(key) FROM invites)"),
                     NULL, 0);
    dbr_commands_add(c, &too_many,
                     "INSERT INTO invites(key, expires) SELECT ?1, ?2 WHERE "
                     "(SELECT count(*) FROM invites WHERE " IS_OPEN ") < ?3",
                     params, 3);
    dbr_commands_add(c, NULL, "REPLACE INTO cluster VALUES(" KEY_INVITE("?1") ", ?2)",
                     maker, 2);
}

void dbr_commands_cancel_invite(struct dbr_commands *c, const char *id)
{
    static const struct dbr_refusal no_token = {
        DEBROS_ENOTFOUND, 0,
        "there is no such join token: it is used, has expired, or was canceled"};
    debros_value param = dbr_sql_text(id);
    dbr_commands_add(c, &no_token,
                     "DELETE FROM invites WHERE " IS_OPEN " AND " ID_OF("key") " = ?1",
                     &param, 1);
}

void dbr_commands_join(struct dbr_commands *c, const uint8_t key[32],
                       const struct dbr_peer_id *node,
                       const struct dbr_peer_id *operator_id)
{
    char ids[2][DBR_PEER_ID_TEXT_SIZE];
    bool has_key = !dbr_peer_id_is_none(operator_id);
    debros_value params[] = {id_of(node, ids[0]), dbr_sql_blob(key, 32)};
    if (has_key) {
        debros_value attempt[] = {params[0], id_of(operator_id, ids[1]), params[1]};
        dbr_commands_add(c, NULL, end_earlier_attempt, attempt, 3);
    }
    dbr_commands_expect(c, 1, use_invite, params, 2);
    add_peer(c, add_member, node);
    if (has_key) {
        add_operator(c, node, operator_id);
    }
}

void dbr_commands_remove(struct dbr_commands *c, const struct dbr_peer_id *node,
                         const struct dbr_peer_id *caller)
{
    char ids[2][DBR_PEER_ID_TEXT_SIZE];
    debros_value params[] = {id_of(node, ids[0]), id_of(caller, ids[1])};
    dbr_commands_expect(
        c, 1,
        "DELETE FROM members WHERE peer = ?1 AND (SELECT count(*) FROM members) > 1",
        params, 1);
    dbr_revocation_begin(c, bar_removed, params, 2);
    dbr_commands_add(c, NULL, "DELETE FROM clients WHERE " ENDS_WITH_NODE, params, 2);
    dbr_commands_add(c, NULL, "DELETE FROM cluster WHERE key = " KEY_OPERATOR("?1"),
                     params, 1);
    /* An old member would let the node in again with its token. */
    dbr_commands_add(c, NULL, "DELETE FROM invites WHERE used_by = ?1", params, 1);
    dbr_revocation_keep_an_admin(c);
    dbr_revocation_end(c);
}

void dbr_commands_announce(struct dbr_commands *c, const struct dbr_peer_id *node,
                           const struct dbr_multiaddr *addrs, size_t n_addrs,
                           const char *http_url, struct dbr_member_marks marks)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_buf lines = {0};
    for (size_t i = 0; i < n_addrs; i++) {
        char line[DBR_MULTIADDR_TEXT_SIZE];
        dbr_buf_str(&lines, dbr_multiaddr_text(&addrs[i], line));
        dbr_buf_u8(&lines, '\n');
    }
    if (http_url[0] != '\0') {
        dbr_buf_str(&lines, http_url);
        dbr_buf_u8(&lines, '\n');
    }
    dbr_member_marks_write(&lines, marks);
    debros_value params[] = {
        {.type = DEBROS_TEXT, .as.bytes = dbr_bytes(lines.data, lines.len)},
        dbr_sql_text(dbr_peer_id_text(node, id))};
    dbr_commands_expect(c, 1, "UPDATE members SET addrs = ? WHERE peer = ?", params, 2);
    c->failed = c->failed || lines.failed;
    dbr_buf_finish(&lines);
}

void dbr_commands_feature_level(struct dbr_commands *c, uint32_t feature_level)
{
    debros_value params[] = {dbr_sql_integer(feature_level)};
    dbr_commands_add(
        c, NULL,
        "INSERT INTO cluster(key, value) VALUES('rules', ?1) ON CONFLICT(key) DO UPDATE "
        "SET value = ?1 WHERE value < ?1",
        params, 1);
}

void dbr_commands_ns_create(struct dbr_commands *c, const char *name)
{
    debros_value params[] = {dbr_sql_text(name)};
    dbr_commands_expect(c, 1,
                        DBR_SQL_ADD_NAMESPACE
                        "(name, created) "
                        "VALUES(?, debros_index()) ON CONFLICT DO NOTHING",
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
